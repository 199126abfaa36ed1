/* SPDX-License-Identifier: Apache-2.0 */
/* Deletes a Region's files, or has its rows in PostgreSQL erased. A wipe of rows leaves the
 * Region's directory as it is. By the number in there, the next process knows that no other owner
 * has had the store, and need not wait for one. */

#include "chaos/cluster/wipe.h"

#include <errno.h>
#include <signal.h>

#include "chaos/cluster/region_call.h"
#include "chaos/cluster/store_action.h"
#include "chaos/cluster/store_reader.h"
#include "conflict/base/alloc.h"

/* With a full page of the newest strays: no other Region may have these. */
#define COUNTS_PATH "/tidemark/strays?newest=1000"

struct wipe {
    struct cluster_wait death;
    struct region_process *region;
    char *command;
    wipe_done *done;
    void *context;
    json_t *counts;    /* for homes_note_wipe */
    struct list later; /* the `death` of each wipe that came during the read */
    bool start_due;    /* after the read */
};

static void finish(struct wipe *wipe, const char *failure)
{
    struct region_process *region = wipe->region;
    if (failure == NULL) {
        homes_note_wipe(region, wipe->counts);
        region->wiped = true;
        region_notify(region, NOTICE_WIPED);
        events_add(region->cluster, "wipe", region, wipe->command, "The data of %s is deleted.",
                   region->name);
    }
    wipe->done(wipe->context, failure);
    json_decref(wipe->counts);
    free(wipe->command);
    free(wipe);
}

static void erase_rows(struct wipe *wipe);

static void on_line(void *context, struct bytes line)
{
    const struct wipe *wipe = context;
    region_store_take_line(wipe->region, line);
}

static void on_exited(void *context, int code, int signal)
{
    struct wipe *wipe = context;
    struct region_process *region = wipe->region;
    enum store_action_kind action = region->store.action;
    region->store.eraser = NULL;
    region->store.action = STORE_ACTION_NONE;
    if (!store_action_end(region, action, code, signal))
        finish(wipe, region->store.trouble[0] != 0 ? region->store.trouble
                                                   : "the log of `tidemark up` says why");
    else if (action == STORE_ACTION_ERASE)
        finish(wipe, NULL);
    else
        erase_rows(wipe);
    if (cluster_interruption(region->cluster) != NULL)
        region->cluster->changed(region->cluster->changed_context, region, NULL);
}

static void erase_rows(struct wipe *wipe)
{
    struct region_process *region = wipe->region;
    if (region->store.eraser != NULL || region->forgetting != NULL ||
        cluster_interruption(region->cluster) != NULL) {
        finish(wipe, "another `tidemark region wipe` or `forget` has not ended yet");
        return;
    }
    enum store_action_kind due = store_action_due(region);
    enum store_action_kind action = due != STORE_ACTION_NONE ? due : STORE_ACTION_ERASE;
    region->store.trouble[0] = 0;
    region->store.eraser = store_action_start(
        region, action,
        (struct process_events){.exited = on_exited, .context = wipe, .line = on_line});
    if (region->store.eraser != NULL)
        region->store.action = action;
    else
        finish(wipe, strerror(errno));
}

static void delete_data(struct wipe *wipe)
{
    if (region_store_url(wipe->region) != NULL)
        erase_rows(wipe);
    else
        finish(wipe, region_wipe(wipe->region) ? NULL : strerror(errno));
}

/* ---- Home counts ---- */

static const char *take_counts(void *context, const struct http_answer *answer)
{
    struct wipe *wipe = context;
    wipe->counts = region_call_json(answer);
    return NULL;
}

static void on_counted(void *context, const char *failure)
{
    struct wipe *wipe = context;
    struct region_process *region = wipe->region;
    struct buf error cleanup(buf_deinit) = {0};
    bool start_due = wipe->start_due;
    struct list later;
    (void)failure; /* then there are no counts */
    list_init(&later);
    for (struct list *link; (link = list_take(&wipe->later)) != NULL;)
        list_append(&later, link);
    region->store.eraser = NULL;
    region->counting = NULL;
    delete_data(wipe);
    cluster_end_waits(&later, true);
    bool interrupted = cluster_interruption(region->cluster) != NULL;
    if (start_due && (interrupted || !region_restart(region, &error)))
        region_end_waits(region);
    if (interrupted)
        region->cluster->changed(region->cluster->changed_context, region, NULL);
}

/* Starts the reader, unless there is nothing to save, the store is in use, or an action on it is
 * due. The reader runs as the eraser, so that a stop, a reset and a baseline know of it. */
static bool read_counts(struct wipe *wipe)
{
    struct region_process *region = wipe->region;
    if (region->witness || json_object_size(region->cluster->homes.tables) == 0 ||
        homes_counts_are_saved(region) || region->store.eraser != NULL ||
        region->forgetting != NULL || cluster_interruption(region->cluster) != NULL ||
        !region_has_store(region) || store_action_due(region) != STORE_ACTION_NONE)
        return false;
    list_init(&wipe->later);
    region->store.eraser = store_reader_start(
        region, (struct store_read){"", COUNTS_PATH, take_counts, on_counted, wipe});
    region->counting = region->store.eraser != NULL ? wipe : NULL;
    return region->counting != NULL;
}

bool wipe_defer_start(struct region_process *region)
{
    if (region->counting == NULL || region_store_url(region) != NULL)
        return false;
    region->counting->start_due = true;
    return true;
}

/* ---- Beginning and stopping ---- */

static void on_dead(struct cluster_wait *wait, bool reached)
{
    struct wipe *wipe = container_of(wait, struct wipe, death);
    (void)reached; /* a wait for REGION_DEAD ends in no other state */
    if (wipe->region->counting != NULL)
        list_append(&wipe->region->counting->later, &wait->link);
    else if (!read_counts(wipe))
        delete_data(wipe);
}

void wipe_begin(struct region_process *region, const char *command, wipe_done *done, void *context)
{
    struct wipe *wipe = xmalloc(sizeof(*wipe));
    *wipe = (struct wipe){{.wanted = REGION_DEAD, .done = on_dead},
                          region,
                          xstrdup(command),
                          done,
                          .context = context};
    if (region_store_url(region) != NULL)
        region->restarting = false; /* a new process would take the store before the erase */
    region_wait(region, &wipe->death);
}

void wipe_stop(struct cluster *cluster)
{
    cluster_each(region, cluster) {
        if (region->store.eraser != NULL)
            process_signal(region->store.eraser, SIGKILL);
        if (region->copy_reader != NULL)
            process_signal(region->copy_reader, SIGKILL);
    }
}
