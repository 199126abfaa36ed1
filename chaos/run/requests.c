/* SPDX-License-Identifier: Apache-2.0 */
/* Connects the sender of `workload.requests` to the run's phases, its load balancer and its
 * evidence. */

#include "chaos/base/text/text.h"
#include "chaos/run/run_internal.h"
#include "conflict/base/alloc.h"

bool requests_load(struct run *run, struct buf *error)
{
    struct buf reason cleanup(buf_deinit) = {0};
    return request_list_load(&run->requests, &run->scenario->workload, &reason) ||
           text_fail(error, "workload.requests: %s\n", buf_text(&reason));
}

static void on_turned_away(void *instances, uint64_t user, struct bytes line)
{
    instances_turn_away(instances, user, line);
}

void requests_set_running(struct run *run, bool running)
{
    const struct scenario_workload *workload = &run->scenario->workload;
    for (uint32_t i = 0; i < run->requests.count && running; i++)
        if (run->requests.at[i].has_id)
            run_search_for_ids(run, 0);
    if (run->sender == NULL && running && run->requests.count > 0)
        run->sender = sender_new(&(struct sender_config){
            &run->loop, instances_url(run->cluster.instances) + strlen("http://"), &run->requests,
            workload->rate, workload->timeout_ns, run->options->seed, on_turned_away,
            run->cluster.instances});
    if (run->sender != NULL)
        sender_set_running(run->sender, running);
}

void requests_end(struct run *run)
{
    if (run->sender == NULL)
        return;
    sender_set_running(run->sender, false);
    run->evidence.requests_due = sender_counts(run->sender).due;
    run->evidence.requests_late = sender_counts(run->sender).late;
    sender_free(steal(&run->sender));
}
