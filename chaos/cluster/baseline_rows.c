/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/cluster/baseline_rows.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <sysexits.h>

#include "chaos/base/text/text.h"
#include "chaos/cluster/store_action.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

static void reach(struct region_process *region, enum keeper_stage stage)
{
    region->store.keeper_stage = stage;
    region->cluster->changed(region->cluster->changed_context, region, NULL);
}

static void on_line(void *context, struct bytes line)
{
    if (bytes_is(line, "connected"))
        reach(context, KEEPER_CONNECTED);
    else if (bytes_is(line, "fixed"))
        reach(context, KEEPER_FIXED);
}

static void on_exited(void *context, int code, int signal)
{
    struct region_process *region = context;
    bool good = code == 0 && signal == 0;
    region->store.keeper = NULL;
    region->store.kept |= good;
    reach(region, good ? KEEPER_DONE : KEEPER_FAILED);
}

void baseline_rows_begin(struct cluster *cluster)
{
    cluster->keeps_rows = true;
    cluster_each(region, cluster) {
        check(region->store.keeper == NULL);
        region->store.keeper_stage = KEEPER_NONE;
        if (region_store_url(region) == NULL || !region->store.used ||
            store_action_due(region) == STORE_ACTION_RESTORE)
            continue;
        region->store.keeper = store_action_start(
            region, STORE_ACTION_KEEP_LIVE,
            (struct process_events){.exited = on_exited, .line = on_line, .context = region});
        if (region->store.keeper != NULL)
            continue;
        fprintf(stderr, "tidemark: no process can be started: %s\n", strerror(errno));
        region->store.keeper_stage = KEEPER_FAILED;
    }
}

void baseline_rows_fix(struct cluster *cluster)
{
    cluster_each(region, cluster) {
        struct region_store *store = &region->store;
        if (store->keeper == NULL)
            continue;
        store->kept = false;
        process_signal(store->keeper, SIGUSR1);
    }
}

void baseline_rows_cancel(struct cluster *cluster)
{
    cluster_each(region, cluster)
        if (region->store.keeper != NULL)
            process_signal(region->store.keeper, SIGKILL);
}

void baseline_rows_notice_change(struct cluster *cluster)
{
    cluster_each(region, cluster)
        if (region->store.keeper != NULL && region->restarts.exit_code == EX_TEMPFAIL)
            process_signal(region->store.keeper, SIGKILL);
}

const struct region_process *baseline_rows_find_behind(const struct cluster *cluster,
                                                       enum keeper_stage stage)
{
    cluster_each(region, cluster)
        if (region->store.keeper != NULL && region->store.keeper_stage < stage)
            return region;
    return NULL;
}

const struct region_process *baseline_rows_find_failed(const struct cluster *cluster)
{
    cluster_each(region, cluster)
        if (region->store.keeper_stage == KEEPER_FAILED)
            return region;
    return NULL;
}

bool baseline_rows_mark(const struct cluster *cluster, const char *name, struct buf *error)
{
    char *directory cleanup(text_release) = text_new("%s/%s", cluster->data, name);
    struct buf reason cleanup(buf_deinit) = {0};
    cluster_each(region, cluster) {
        if (reason.len > 0 || region_store_url(region) == NULL || !region->store.used)
            continue;
        if (region->store.kept)
            (void)store_action_mark(region, STORE_ACTION_RESTORE, directory, &reason);
        else
            buf_printf(&reason,
                       "the baseline lacks the rows of region %s; the log of `tidemark up` says "
                       "why, and POST /v1/baseline takes a new one",
                       region->name);
    }
    return reason.len == 0 || text_fail(error, "no reset can begin: %s", buf_text(&reason));
}
