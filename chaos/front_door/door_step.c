/* SPDX-License-Identifier: Apache-2.0 */
/* The replicas are asked while the write is on its way to them. Each responses in the round in
 * which the write becomes visible, so a wait takes little longer than replication itself. */

#include "chaos/front_door/door_step.h"

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/cluster/region_call.h"
#include "conflict/base/alloc.h"
#include "conflict/region_id.h"
#include "region/api/json/json.h"

enum { WAIT_MS_MAX = 2000, LAGGING_WAIT_MS_MAX = 50 }; /* beyond a link's configured delay */

struct step_wait {
    struct list link;
    uint32_t *lagging;
    void (*done)(void *context);
    void *context;
    struct region_calls calls;
};

void door_step_name(const struct item_write *write, json_t *to)
{
    uint64_t epoch = version_epoch(write->version.seq);
    json_array_append_new(
        to, json_pack("{s:s, s:I, s:s, s:I, s:I}", "table", write->table, "partition",
                      (json_int_t)write->partition, "origin", region_id_name(write->version.origin),
                      "epoch", (json_int_t)epoch, "number",
                      (json_int_t)(write->version.seq - version_epoch_base(epoch))));
}

void door_step_init(struct door_step *step, struct cluster *cluster)
{
    *step = (struct door_step){.cluster = cluster};
    list_init(&step->waits);
}

/* Whether the write is still to arrive there. Raises *delay_ms to the delay and lag of its link. */
static bool is_awaited(const struct item_write *write, const struct region_process *region,
                       uint64_t *delay_ms)
{
    /* The origin of a strong write may answer before its own store has the item. */
    if (write->version.origin == region->id)
        return write->strong;
    cluster_each_link(link, region->cluster) {
        if (link->from->id != write->version.origin || link->to != region)
            continue;
        if (link->from->state != REGION_RUNNING || link_has_fault(link))
            return false;
        uint64_t longest_ms =
            link_delay_ms(link) + 2 * link_configured(link).lag_ms + region->cluster->story_lag_ms;
        if (longest_ms > *delay_ms)
            *delay_ms = longest_ms;
    }
    return true;
}

bool door_step_reaches(const struct item_write *write, const struct region_process *region)
{
    return is_awaited(write, region, &(uint64_t){0});
}

static void take_response(void *context, struct region_process *region,
                          const struct http_answer *response)
{
    const struct step_wait *wait = context;
    *wait->lagging &= ~(UINT32_C(1) << region->index);
    *wait->lagging |= (uint32_t)response->timed_out << region->index;
}

static void ask(struct step_wait *wait, struct region_process *region,
                const struct item_write *writes, uint32_t count)
{
    json_t *list = json_array();
    json_t *root cleanup(json_release) = json_pack("{s:o}", "writes", list);
    uint64_t delay_ms = 0;
    for (uint32_t i = 0; i < count; i++)
        if (is_awaited(&writes[i], region, &delay_ms))
            door_step_name(&writes[i], list);
    if (json_array_size(list) == 0)
        return;
    char *body cleanup(text_release) = json_dumps(root, JSON_COMPACT);
    uint64_t limit_ms = *wait->lagging >> region->index & 1 ? LAGGING_WAIT_MS_MAX : WAIT_MS_MAX;
    region_call(&wait->calls, region,
                (struct region_call){"/tidemark/replication-wait", delay_ms + limit_ms, .put = true,
                                     .body = bytes_text(body)},
                take_response);
}

static void finish(void *context)
{
    struct step_wait *wait = context;
    list_remove(&wait->link);
    wait->done(wait->context);
    free(wait);
}

void door_step_wait(struct door_step *step, const struct region_process *written,
                    const struct item_write *writes, uint32_t count, void (*done)(void *context),
                    void *context)
{
    struct step_wait *wait = xmalloc(sizeof(*wait));
    *wait = (struct step_wait){.lagging = &step->lagging[written->index],
                               .done = done,
                               .context = context,
                               .calls = {wait, .done = finish}};
    list_append(&step->waits, &wait->link);
    cluster_each(region, step->cluster)
        if (region->state == REGION_RUNNING && !region->witness &&
            cluster_interruption(step->cluster) == NULL)
            ask(wait, region, writes, count);
    if (!region_call_is_open(&wait->calls, NULL))
        finish(wait);
}

void door_step_cancel(struct door_step *step, const void *context)
{
    list_each_of(struct step_wait, wait, &step->waits) {
        if (context != NULL && wait->context != context)
            continue;
        region_call_cancel(&wait->calls);
        list_remove(&wait->link);
        free(wait);
    }
}
