/* SPDX-License-Identifier: Apache-2.0 */
/* Serves /v1/converged and /v1/rpo. */

#include "chaos/cluster/forgotten_regions.h"
#include "chaos/cluster/positions_wait.h"
#include "chaos/cluster/status/positions.h"
#include "chaos/control/routes.h"
#include "conflict/base/alloc.h"

struct inquiry {
    struct control_request *request;
    uint64_t id_set;
    json_t *(*tell)(const struct inquiry *inquiry, const struct positions_result *result);
};

/* ---- Answers ---- */

static json_t *region_json(const struct region_process *region)
{
    return json_pack("{s:s, s:s, s:o*}", "region", region->name, "state",
                     region_state_name(region->state), "forgotten",
                     region_is_forgotten(region) ? json_true() : NULL);
}

enum replica_trait { DENIED, PAUSED, KEYLESS, DISABLED, SPLIT_OFF };

/* [{table, region}]; NULL: there is none. */
static json_t *replicas_json(const struct positions *sample, enum replica_trait trait)
{
    json_t *list = NULL;
    for (const struct positions_table *table = sample->tables; table; table = table->hh.next) {
        bool split_off = trait == SPLIT_OFF && table->first_id != NULL &&
                         strcmp(table->first_id, table->id) != 0 &&
                         positions_has_relative(sample, table, POSITIONS_ALL);
        for (uint16_t id = 1; id <= REGION_ID_MAX; id++) {
            const struct positions_copy *copy = table->copies[id];
            if (copy == NULL || !(trait == DENIED     ? copy->denied
                                  : trait == PAUSED   ? copy->paused
                                  : trait == KEYLESS  ? copy->keyless
                                  : trait == DISABLED ? copy->disabled
                                                      : split_off))
                continue;
            list = list != NULL ? list : json_array();
            json_array_append_new(
                list, json_pack("{s:s, s:s}", "table", table->name, "region", region_id_name(id)));
        }
    }
    return list;
}

/* Adds the Regions outside the cluster that have a replica. Returns whether there is one. */
static bool add_absent(const struct cluster *cluster, const struct positions *sample,
                       json_t *silent)
{
    uint64_t regions = 0;
    for (const struct positions_table *table = sample->tables; table; table = table->hh.next)
        regions |= table->named & ~(UINT64_C(1) << REGION_ID_NONE);
    cluster_each(region, cluster)
        regions &= ~(UINT64_C(1) << region->id);
    for (uint16_t id = 1; id <= REGION_ID_MAX; id++)
        if (regions >> id & 1)
            json_array_append_new(
                silent, json_pack("{s:s, s:s}", "region", region_id_name(id), "state", "absent"));
    return regions != 0;
}

static json_t *tell_converged(const struct inquiry *inquiry, const struct positions_result *result)
{
    const struct cluster *cluster = inquiry->request->control->cluster;
    const struct positions_gap *gap = &result->gap;
    json_t *silent = json_array();
    cluster_each(region, cluster)
        if (gap->silent >> region->id & 1)
            json_array_append_new(silent, region_json(region));
    bool absent = control_query(inquiry->request, "regions").at == NULL &&
                  add_absent(cluster, result->now, silent);
    bool known = gap->lack_count > 0 || (gap->closed && gap->table_count > 0 && !absent);
    return json_pack(
        "{s:o, s:I, s:I, s:o, s:o, s:o*, s:o*, s:o*, s:o*, s:o*}", "converged",
        known ? json_boolean(gap->closed) : json_null(), "tables", (json_int_t)gap->table_count,
        "waited_ms", (json_int_t)result->waited_ms, "lacking", positions_lacks_json(gap), "silent",
        silent, "denied", replicas_json(result->now, DENIED), "paused",
        replicas_json(result->now, PAUSED), "keyless", replicas_json(result->now, KEYLESS),
        "disabled", replicas_json(result->now, DISABLED), "split_off",
        replicas_json(result->now, SPLIT_OFF));
}

static json_t *tell_rpo(const struct inquiry *inquiry, const struct positions_result *result)
{
    const struct cluster *cluster = inquiry->request->control->cluster;
    struct risk_view view = {
        .sample = result->now, .table = control_table(inquiry->request), .intact = true};
    json_t *regions = json_array();
    cluster_each(region, cluster) {
        view.intact &= region->dead_ns == 0;
        view.wiped |= (uint64_t)region->wiped << region->id;
    }
    cluster_each(region, cluster) {
        if (!(inquiry->id_set >> region->id & 1))
            continue;
        json_t *line = region_json(region);
        json_object_set_new(line, "tables",
                            result->now->heard >> region->id & 1
                                ? writes_at_risk_json(&view, region->id)
                                : json_null());
        json_array_append_new(regions, line);
    }
    return json_pack("{s:o}", "regions", regions);
}

static void on_done(void *context, const struct positions_result *result)
{
    struct inquiry *inquiry = context;
    inquiry->request->control->inquiry_count--;
    if (result == NULL)
        control_refuse(inquiry->request, REFUSAL_INTERRUPTED, "%s",
                       cluster_interruption(inquiry->request->control->cluster));
    else
        control_reply(inquiry->request, inquiry->tell(inquiry, result));
    free(inquiry);
}

/* ---- Requests ---- */

/* NULL: the request has been refused. */
static struct inquiry *inquiry_new(struct control_request *request, const char *regions_name)
{
    uint64_t id_set;
    if (!control_query_table(request) ||
        !control_query_regions(request, regions_name, REFUSAL_BAD_VALUE, &id_set))
        return NULL;
    if (request->control->inquiry_count == CONTROL_INQUIRIES_MAX) {
        control_refuse(request, REFUSAL_OVERLOADED,
                       "%d requests are waiting for the regions already: ask again later",
                       CONTROL_INQUIRIES_MAX);
        return NULL;
    }
    request->control->inquiry_count++;
    struct inquiry *inquiry = xmalloc(sizeof(*inquiry));
    *inquiry = (struct inquiry){request, .id_set = id_set};
    return inquiry;
}

void positions_api_converged(struct control_request *request)
{
    uint64_t timeout_ms = CONTROL_WAIT_MS_DEFAULT;
    if (!control_query_whole(request, "timeout_ms", 0, CONTROL_WAIT_MS_MAX, &timeout_ms))
        return;
    struct inquiry *inquiry = inquiry_new(request, "regions");
    if (inquiry == NULL)
        return;
    const struct positions_goal goal = {.sources = inquiry->id_set,
                                        .holders = inquiry->id_set,
                                        .for_readers = true,
                                        .table = control_table(inquiry->request)};
    inquiry->tell = tell_converged;
    positions_wait(request->control->cluster, &goal, timeout_ms, request->exchange, on_done,
                   inquiry);
}

void positions_api_rpo(struct control_request *request)
{
    struct inquiry *inquiry = inquiry_new(request, "from");
    if (inquiry == NULL)
        return;
    inquiry->tell = tell_rpo;
    positions_ask(request->control->cluster, on_done, inquiry);
}
