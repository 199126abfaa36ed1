/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps a Region's standing faults equal to region->api.faults. A new process gets them in its
 * environment. A running one gets the whole list, one request at a time, so that an older list
 * never overtakes a newer one. */

#include "chaos/live/cluster/region_call.h"

#include "conflict/base/alloc.h"

enum { ANSWER_MS_MAX = 5000 };

static void end_waits(struct region_process *region, bool answered)
{
    outages_update(region);
    for (struct list *link; (link = list_take(&region->api.waits)) != NULL;) {
        struct cluster_wait *wait = container_of(link, struct cluster_wait, link);
        wait->done(wait, answered);
    }
}

bool region_api_settled(const struct region_process *region)
{
    return region->process == NULL || (!region->api.untold && !region->api.telling);
}

static void on_answer(void *context, const struct http_answer *answer)
{
    struct region_process *region = context;
    region->api.telling = false;
    if (answer->status == 200) {
        region_api_tell(region, NULL);
        return;
    }
    region->api.untold = true;
    end_waits(region, region_api_settled(region));
}

void region_api_tell(struct region_process *region, struct cluster_wait *wait)
{
    if (wait != NULL)
        list_append(&region->api.waits, &wait->link);
    if (region_api_settled(region)) {
        end_waits(region, true);
        return;
    }
    if (region->api.telling)
        return;
    char *rules = api_fault_rules(&region->api.faults);
    const struct region_call call = {"/tidemark/standing-faults", ANSWER_MS_MAX, .put = true,
                                     .body = bytes_text(rules)};
    region->api.untold = false;
    region->api.telling = true;
    outages_update(region);
    region_call_send(region, call, on_answer, region);
    free(rules);
}
