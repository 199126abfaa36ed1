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
    struct site *site = answer->site;
    const char *interruption = cluster_interruption(site->cluster);
    if (failure == NULL) {
        char *command = text_new("tidemark region wipe %s", site->name);
        site->wiped = true;
        events_add(site->cluster, "wipe", site, command, "The data of %s is deleted.", site->name);
        free(command);
        control_answer(answer->control, answer->exchange, 200, cluster_api_site(site));
    } else {
        control_fail(answer->control, answer->exchange, interruption != NULL ? 503 : 500,
                     "region %s is dead, but %s: %s", site->name,
                     site_store_url(site) != NULL ? "its rows could not be erased"
                                                  : "its data could not all be deleted",
                     interruption != NULL ? interruption : failure);
    }
    free(answer);
}

static void erase_rows(struct region_answer *answer);

static void on_line(void *context, struct bytes line)
{
    const struct region_answer *answer = context;
    site_store_take_line(answer->site, line);
}

static void on_exited(void *context, int code, int signal)
{
    struct region_answer *answer = context;
    struct site *site = answer->site;
    enum site_action action = site->store.action;
    site->store.eraser = NULL;
    site->store.action = SITE_ACTION_NONE;
    if (!store_action_end(site, action, code, signal))
        finish(answer, site->store.trouble[0] != 0 ? site->store.trouble
                                                   : "the log of `tidemark up` says why");
    else if (action == SITE_ACTION_ERASE)
        finish(answer, NULL);
    else
        erase_rows(answer);
    if (cluster_interruption(site->cluster) != NULL)
        site->cluster->changed(site->cluster->changed_context, site, NULL);
}

static void erase_rows(struct region_answer *answer)
{
    struct site *site = answer->site;
    if (site->store.eraser != NULL || site->forgetting != NULL ||
        cluster_interruption(site->cluster) != NULL) {
        finish(answer, "another `tidemark region wipe` or `forget` has not ended yet");
        return;
    }
    enum site_action due = store_action_due(site);
    enum site_action action = due != SITE_ACTION_NONE ? due : SITE_ACTION_ERASE;
    site->store.trouble[0] = 0;
    site->store.eraser = store_action_start(
        site, action,
        (struct process_events){.exited = on_exited, .context = answer, .line = on_line});
    if (site->store.eraser != NULL)
        site->store.action = action;
    else
        finish(answer, strerror(errno));
}

static void on_dead(struct cluster_wait *wait, bool reached)
{
    struct region_answer *answer = container_of(wait, struct region_answer, wait);
    (void)reached; /* a wait for SITE_DEAD ends in no other state */
    if (site_store_url(answer->site) != NULL)
        erase_rows(answer);
    else
        finish(answer, site_wipe(answer->site) ? NULL : strerror(errno));
}

void wipe_api(struct control_request *request, struct site *site)
{
    if (site_store_url(site) != NULL)
        site->restarting = false; /* a new process would take the store before the erase */
    site_wait(site, cluster_api_wait(request, site, SITE_DEAD, on_dead));
}

void wipe_stop(struct cluster *cluster)
{
    for (uint32_t i = 0; i < cluster->site_count; i++)
        if (cluster->sites[i].store.eraser != NULL)
            process_signal(cluster->sites[i].store.eraser, SIGKILL);
}
