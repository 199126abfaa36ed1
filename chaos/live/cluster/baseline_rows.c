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

static void reach(struct site *site, enum keeper_stage stage)
{
    site->store.keeper_stage = stage;
    site->cluster->changed(site->cluster->changed_context, site, NULL);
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
    struct site *site = context;
    bool good = code == 0 && signal == 0;
    site->store.keeper = NULL;
    site->store.kept |= good;
    reach(site, good ? KEEPER_DONE : KEEPER_FAILED);
}

void baseline_rows_begin(struct cluster *cluster)
{
    cluster->keeps_rows = true;
    for (uint32_t i = 0; i < cluster->site_count; i++) {
        struct site *site = &cluster->sites[i];
        check(site->store.keeper == NULL);
        site->store.keeper_stage = KEEPER_NONE;
        if (site_store_url(site) == NULL || !site->store.used ||
            store_action_due(site) == SITE_ACTION_RESTORE)
            continue;
        site->store.keeper = store_action_start(
            site, SITE_ACTION_KEEP_LIVE,
            (struct process_events){.exited = on_exited, .line = on_line, .context = site});
        if (site->store.keeper != NULL)
            continue;
        fprintf(stderr, "tidemark: no process can be started: %s\n", strerror(errno));
        site->store.keeper_stage = KEEPER_FAILED;
    }
}

void baseline_rows_fix(struct cluster *cluster)
{
    for (uint32_t i = 0; i < cluster->site_count; i++) {
        struct site_store *store = &cluster->sites[i].store;
        if (store->keeper == NULL)
            continue;
        store->kept = false;
        process_signal(store->keeper, SIGUSR1);
    }
}

void baseline_rows_cancel(struct cluster *cluster)
{
    for (uint32_t i = 0; i < cluster->site_count; i++)
        if (cluster->sites[i].store.keeper != NULL)
            process_signal(cluster->sites[i].store.keeper, SIGKILL);
}

void baseline_rows_notice_change(struct cluster *cluster)
{
    for (uint32_t i = 0; i < cluster->site_count; i++) {
        const struct site *site = &cluster->sites[i];
        if (site->store.keeper != NULL && site->restarts.exit_code == EX_TEMPFAIL)
            process_signal(site->store.keeper, SIGKILL);
    }
}

const struct site *baseline_rows_find_behind(const struct cluster *cluster, enum keeper_stage stage)
{
    for (uint32_t i = 0; i < cluster->site_count; i++)
        if (cluster->sites[i].store.keeper != NULL && cluster->sites[i].store.keeper_stage < stage)
            return &cluster->sites[i];
    return NULL;
}

const struct site *baseline_rows_find_failed(const struct cluster *cluster)
{
    for (uint32_t i = 0; i < cluster->site_count; i++)
        if (cluster->sites[i].store.keeper_stage == KEEPER_FAILED)
            return &cluster->sites[i];
    return NULL;
}

bool baseline_rows_mark(const struct cluster *cluster, struct buf *error)
{
    char *directory = text_new("%s/" BASELINE_DIRECTORY, cluster->data);
    struct buf reason cleanup(buf_deinit) = {0};
    for (uint32_t i = 0; reason.len == 0 && i < cluster->site_count; i++) {
        const struct site *site = &cluster->sites[i];
        if (site_store_url(site) == NULL || !site->store.used)
            continue;
        if (site->store.kept)
            (void)store_action_mark(site, SITE_ACTION_RESTORE, directory, &reason);
        else
            buf_printf(&reason,
                       "the baseline lacks the rows of region %s; the log of `tidemark up` says "
                       "why, and POST /v1/baseline takes a new one",
                       site->name);
    }
    free(directory);
    if (reason.len > 0)
        buf_printf(error, "no reset can begin: %.*s", (int)reason.len, (const char *)reason.at);
    return reason.len == 0;
}
