/* SPDX-License-Identifier: Apache-2.0 */
/* Deletes a Region's files, or has its rows in PostgreSQL erased. A wipe of rows leaves the
 * Region's directory as it is. By the number in there, the next process knows that no other owner
 * has had the store, and need not wait for one. */

#include <errno.h>
#include <signal.h>

#include "chaos/live/cluster/store_action.h"
#include "chaos/live/control/control.h"

/* `failure` is NULL if the data is deleted. */
static void finish(struct control_request *request, const char *failure)
{
    struct region_process *region = request->region;
    const char *interruption = cluster_interruption(region->cluster);
    if (failure == NULL) {
        region->wiped = true;
        control_note(request, "wipe", region, "The data of %s is deleted.", region->name);
        control_reply(request, cluster_api_region(region));
    } else {
        control_refuse(request, interruption != NULL ? 503 : 500, "region %s is dead, but %s: %s",
                       region->name,
                       region_store_url(region) != NULL ? "its rows could not be erased"
                                                        : "its data could not all be deleted",
                       interruption != NULL ? interruption : failure);
    }
}

static void erase_rows(struct control_request *request);

static void on_line(void *context, struct bytes line)
{
    const struct control_request *request = context;
    region_store_take_line(request->region, line);
}

static void on_exited(void *context, int code, int signal)
{
    struct control_request *request = context;
    struct region_process *region = request->region;
    enum store_action_kind action = region->store.action;
    region->store.eraser = NULL;
    region->store.action = STORE_ACTION_NONE;
    if (!store_action_end(region, action, code, signal))
        finish(request, region->store.trouble[0] != 0 ? region->store.trouble
                                                      : "the log of `tidemark up` says why");
    else if (action == STORE_ACTION_ERASE)
        finish(request, NULL);
    else
        erase_rows(request);
    if (cluster_interruption(region->cluster) != NULL)
        region->cluster->changed(region->cluster->changed_context, region, NULL);
}

static void erase_rows(struct control_request *request)
{
    struct region_process *region = request->region;
    if (region->store.eraser != NULL || region->forgetting != NULL ||
        cluster_interruption(region->cluster) != NULL) {
        finish(request, "another `tidemark region wipe` or `forget` has not ended yet");
        return;
    }
    enum store_action_kind due = store_action_due(region);
    enum store_action_kind action = due != STORE_ACTION_NONE ? due : STORE_ACTION_ERASE;
    region->store.trouble[0] = 0;
    region->store.eraser = store_action_start(
        region, action,
        (struct process_events){.exited = on_exited, .context = request, .line = on_line});
    if (region->store.eraser != NULL)
        region->store.action = action;
    else
        finish(request, strerror(errno));
}

static void on_dead(struct cluster_wait *wait, bool reached)
{
    struct control_request *request = container_of(wait, struct control_request, region_wait);
    (void)reached; /* a wait for REGION_DEAD ends in no other state */
    if (region_store_url(request->region) != NULL)
        erase_rows(request);
    else
        finish(request, region_wipe(request->region) ? NULL : strerror(errno));
}

void wipe_api(struct control_request *request)
{
    struct region_process *region = request->region;
    if (region_store_url(region) != NULL)
        region->restarting = false; /* a new process would take the store before the erase */
    request->region_wait = (struct cluster_wait){.wanted = REGION_DEAD, .done = on_dead};
    region_wait(region, &request->region_wait);
}

void wipe_stop(struct cluster *cluster)
{
    for (uint32_t i = 0; i < cluster->region_count; i++)
        if (cluster->regions[i].store.eraser != NULL)
            process_signal(cluster->regions[i].store.eraser, SIGKILL);
}
