/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/live/cluster/baseline_rows.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <sysexits.h>

#include "chaos/base/text/text.h"
#include "chaos/live/cluster/baseline_files.h"
#include "chaos/live/cluster/store_action.h"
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
    for (uint32_t i = 0; i < cluster->region_count; i++) {
        struct region_process *region = &cluster->regions[i];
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
    for (uint32_t i = 0; i < cluster->region_count; i++) {
        struct region_store *store = &cluster->regions[i].store;
        if (store->keeper == NULL)
            continue;
        store->kept = false;
        process_signal(store->keeper, SIGUSR1);
    }
}

void baseline_rows_cancel(struct cluster *cluster)
{
    for (uint32_t i = 0; i < cluster->region_count; i++)
        if (cluster->regions[i].store.keeper != NULL)
            process_signal(cluster->regions[i].store.keeper, SIGKILL);
}

void baseline_rows_notice_change(struct cluster *cluster)
{
    for (uint32_t i = 0; i < cluster->region_count; i++) {
        const struct region_process *region = &cluster->regions[i];
        if (region->store.keeper != NULL && region->restarts.exit_code == EX_TEMPFAIL)
            process_signal(region->store.keeper, SIGKILL);
    }
}

const struct region_process *baseline_rows_find_behind(const struct cluster *cluster,
                                                       enum keeper_stage stage)
{
    for (uint32_t i = 0; i < cluster->region_count; i++)
        if (cluster->regions[i].store.keeper != NULL &&
            cluster->regions[i].store.keeper_stage < stage)
            return &cluster->regions[i];
    return NULL;
}

const struct region_process *baseline_rows_find_failed(const struct cluster *cluster)
{
    for (uint32_t i = 0; i < cluster->region_count; i++)
        if (cluster->regions[i].store.keeper_stage == KEEPER_FAILED)
            return &cluster->regions[i];
    return NULL;
}

bool baseline_rows_mark(const struct cluster *cluster, struct buf *error)
{
    char *directory = text_new("%s/" BASELINE_DIRECTORY, cluster->data);
    struct buf reason cleanup(buf_deinit) = {0};
    for (uint32_t i = 0; reason.len == 0 && i < cluster->region_count; i++) {
        const struct region_process *region = &cluster->regions[i];
        if (region_store_url(region) == NULL || !region->store.used)
            continue;
        if (region->store.kept)
            (void)store_action_mark(region, STORE_ACTION_RESTORE, directory, &reason);
        else
            buf_printf(&reason,
                       "the baseline lacks the rows of region %s; the log of `tidemark up` says "
                       "why, and POST /v1/baseline takes a new one",
                       region->name);
    }
    free(directory);
    if (reason.len > 0)
        buf_printf(error, "no reset can begin: %.*s", (int)reason.len, (const char *)reason.at);
    return reason.len == 0;
}
