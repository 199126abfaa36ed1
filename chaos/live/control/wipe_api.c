/* SPDX-License-Identifier: Apache-2.0 */
/* A wipe of rows leaves the Region's directory as it is. By the number in there, the next process
 * knows that no other owner has had the store, and need not wait for one. */

#include "chaos/live/control/wipe_api.h"

#include <errno.h>
#include <signal.h>

#include "chaos/base/text/text.h"
#include "chaos/live/cluster/store_action.h"
#include "conflict/base/alloc.h"

/* `failure` is NULL if the data is deleted. */
static void finish(struct region_answer *answer, const char *failure)
{
    struct region_process *region = answer->region;
    const char *interruption = cluster_interruption(region->cluster);
    if (failure == NULL) {
        char *command = text_new("tidemark region wipe %s", region->name);
        region->wiped = true;
        events_add(region->cluster, "wipe", region, command, "The data of %s is deleted.",
                   region->name);
        free(command);
        control_answer(answer->control, answer->exchange, 200, cluster_api_region(region));
    } else {
        control_fail(answer->control, answer->exchange, interruption != NULL ? 503 : 500,
                     "region %s is dead, but %s: %s", region->name,
                     region_store_url(region) != NULL ? "its rows could not be erased"
                                                      : "its data could not all be deleted",
                     interruption != NULL ? interruption : failure);
    }
    free(answer);
}

static void erase_rows(struct region_answer *answer);

static void on_line(void *context, struct bytes line)
{
    const struct region_answer *answer = context;
    region_store_take_line(answer->region, line);
}

static void on_exited(void *context, int code, int signal)
{
    struct region_answer *answer = context;
    struct region_process *region = answer->region;
    enum store_action_kind action = region->store.action;
    region->store.eraser = NULL;
    region->store.action = STORE_ACTION_NONE;
    if (!store_action_end(region, action, code, signal))
        finish(answer, region->store.trouble[0] != 0 ? region->store.trouble
                                                     : "the log of `tidemark up` says why");
    else if (action == STORE_ACTION_ERASE)
        finish(answer, NULL);
    else
        erase_rows(answer);
    if (cluster_interruption(region->cluster) != NULL)
        region->cluster->changed(region->cluster->changed_context, region, NULL);
}

static void erase_rows(struct region_answer *answer)
{
    struct region_process *region = answer->region;
    if (region->store.eraser != NULL || region->forgetting != NULL ||
        cluster_interruption(region->cluster) != NULL) {
        finish(answer, "another `tidemark region wipe` or `forget` has not ended yet");
        return;
    }
    enum store_action_kind due = store_action_due(region);
    enum store_action_kind action = due != STORE_ACTION_NONE ? due : STORE_ACTION_ERASE;
    region->store.trouble[0] = 0;
    region->store.eraser = store_action_start(
        region, action,
        (struct process_events){.exited = on_exited, .context = answer, .line = on_line});
    if (region->store.eraser != NULL)
        region->store.action = action;
    else
        finish(answer, strerror(errno));
}

static void on_dead(struct cluster_wait *wait, bool reached)
{
    struct region_answer *answer = container_of(wait, struct region_answer, wait);
    (void)reached; /* a wait for REGION_DEAD ends in no other state */
    if (region_store_url(answer->region) != NULL)
        erase_rows(answer);
    else
        finish(answer, region_wipe(answer->region) ? NULL : strerror(errno));
}

void wipe_api(struct control_request *request, struct region_process *region)
{
    if (region_store_url(region) != NULL)
        region->restarting = false; /* a new process would take the store before the erase */
    region_wait(region, cluster_api_wait(request, region, REGION_DEAD, on_dead));
}

void wipe_stop(struct cluster *cluster)
{
    for (uint32_t i = 0; i < cluster->region_count; i++)
        if (cluster->regions[i].store.eraser != NULL)
            process_signal(cluster->regions[i].store.eraser, SIGKILL);
}
