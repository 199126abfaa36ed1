/* SPDX-License-Identifier: Apache-2.0 */
/* See heal_answer.h. */

#include "chaos/control/monitor/heal_answer.h"

#include "chaos/aws/kms/kms.h"
#include "chaos/base/text/text_output.h"
#include "chaos/cluster/positions_wait.h"
#include "chaos/control/routes.h"
#include "chaos/service/instances.h"

enum { CATCH_UP_MS_MAX = 10000 };

/* What healing leaves of earlier faults, as sentences. */
static json_t *list_leftovers(const struct cluster *cluster)
{
    json_t *notes = json_array();
    cluster_each(region, cluster) {
        uint64_t now_ms = cluster->loop->wall_ms;
        if (region_is_forgotten(region))
            json_array_append_new(notes,
                                  json_sprintf("%s was forgotten, so it stays dead", region->name));
        instances_note_leftovers(region, notes);
        kms_note_leftovers(region, notes);
        if (region->ttl_held)
            json_array_append_new(notes, json_sprintf("%s keeps its hold of TTL", region->name));
        if (region->clock_high_ms > now_ms)
            json_array_append_new(
                notes,
                json_sprintf("the clock of %s was ahead, so earlier writes may beat later "
                             "ones for %s more; `tidemark reset` ends that",
                             region->name,
                             text_duration((region->clock_high_ms - now_ms) * 1000000).text));
    }
    return notes;
}

static void on_caught_up(void *context, const struct positions_result *result)
{
    struct control_request *request = context;
    const struct cluster *cluster = request->control->cluster;
    if (result == NULL) {
        control_refuse(request, REFUSAL_INTERRUPTED, "%s", cluster_interruption(cluster));
        return;
    }
    json_t *notes = list_leftovers(cluster);
    positions_note_halted(result->now, notes);
    if (!result->gap.closed)
        json_array_append_new(notes, json_sprintf("not all replicas have caught up within %d s; "
                                                  "`tidemark wait converged` names them",
                                                  CATCH_UP_MS_MAX / 1000));
    control_reply(request, json_pack("{s:o, s:o}", "regions", cluster_api_all_regions(cluster),
                                     "notes", notes));
}

/* A Region that was wiped serves its tables only when it has them back. */
void heal_answer(struct control_request *request)
{
    positions_wait_all(request->control->cluster, CATCH_UP_MS_MAX, on_caught_up, request);
}
