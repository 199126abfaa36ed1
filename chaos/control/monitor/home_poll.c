/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/control/monitor/home_poll.h"

#include <inttypes.h>
#include <signal.h>

#include "chaos/base/os/paths.h"
#include "chaos/base/text/text.h"
#include "chaos/cluster/baseline_files.h"
#include "chaos/cluster/store_reader.h"
#include "conflict/base/alloc.h"

#define COPY_SUFFIX ".counting"

struct copy_read {
    struct home_poll *poll; /* NULL: it has ended */
    struct region_process *region;
    char *directory, *path;
};

bool home_poll_is_open(const struct home_poll *poll)
{
    return poll->read_count > 0 || region_call_is_open(&poll->calls, NULL);
}

static void notify_if_done(void *context)
{
    struct home_poll *poll = context;
    if (poll->done != NULL && !home_poll_is_open(poll))
        poll->done(poll);
}

/* ---- Regions that do not run ---- */

static const char *take_from_copy(void *context, const struct http_answer *answer)
{
    const struct copy_read *read = context;
    struct home_poll *poll = read->poll;
    uint32_t index = read->region->index;
    if (poll == NULL)
        return NULL;
    if (poll->response[index] != NULL) {
        poll->late[index] = region_call_json(answer);
        return NULL;
    }
    poll->response[index] = region_call_json(answer);
    return poll->response[index] != NULL ? poll->late_path : NULL;
}

static void free_read(struct copy_read *read)
{
    (void)paths_remove(read->directory);
    free(read->directory);
    free(read->path);
    free(read);
}

static void on_copy_read(void *context, const char *failure)
{
    struct copy_read *read = context;
    struct region_process *region = read->region;
    struct home_poll *poll = read->poll;
    (void)failure; /* then there is no response */
    region->copy_reader = NULL;
    free_read(read);
    if (poll != NULL) {
        poll->reads[region->index] = NULL;
        poll->read_count--;
        notify_if_done(poll);
    }
    if (cluster_interruption(region->cluster) != NULL)
        region->cluster->changed(region->cluster->changed_context, region, NULL);
}

/* Whether the Region's files hold counts that nothing else has, and no process changes them. */
static bool has_idle_store(const struct region_process *region)
{
    return (region->state == REGION_DEAD || region->state == REGION_PAUSED) && !region->witness &&
           region_store_url(region) == NULL && region_has_store(region) &&
           region->store.eraser == NULL && region->forgetting == NULL &&
           !region_is_forgotten(region) && !homes_counts_are_saved(region);
}

static void read_copy(struct home_poll *poll, struct region_process *region, const char *path)
{
    if (!has_idle_store(region) || region->copy_reader != NULL ||
        cluster_interruption(region->cluster) != NULL)
        return;
    char *store cleanup(text_release) = text_new("%s/%s", region->cluster->data, region->name);
    struct copy_read *read = xmalloc(sizeof(*read));
    *read = (struct copy_read){poll, region, text_new("%s" COPY_SUFFIX, store), xstrdup(path)};
    (void)paths_remove(read->directory); /* of a cluster that was killed */
    if (baseline_files_copy_store(store, read->directory))
        region->copy_reader =
            store_reader_start(region, (struct store_read){COPY_SUFFIX, read->path, take_from_copy,
                                                           on_copy_read, read});
    if (region->copy_reader == NULL) {
        free_read(read);
        return;
    }
    poll->reads[region->index] = read;
    poll->read_count++;
}

/* ---- Asking ---- */

static void keep_late(void *context, struct region_process *region,
                      const struct http_answer *answer)
{
    ((struct home_poll *)context)->late[region->index] = region_call_json(answer);
}

static void keep_response(void *context, struct region_process *region,
                          const struct http_answer *answer)
{
    struct home_poll *poll = context;
    poll->response[region->index] = region_call_json(answer);
    if (poll->late_path != NULL && poll->response[region->index] != NULL &&
        region->state == REGION_RUNNING)
        region_call(&poll->calls, region,
                    (struct region_call){poll->late_path, .timeout_ms = HOME_POLL_MS_MAX},
                    keep_late);
}

void home_poll_end(struct home_poll *poll)
{
    region_call_cancel(&poll->calls);
    for (uint32_t i = 0; i < CLUSTER_MAX; i++) {
        json_decref(poll->response[i]);
        json_decref(poll->late[i]);
        if (poll->reads[i] == NULL)
            continue;
        poll->reads[i]->poll = NULL;
        process_signal(poll->reads[i]->region->copy_reader, SIGKILL);
    }
    free(poll->late_path);
    *poll = (struct home_poll){.calls = {.context = poll, .done = notify_if_done}};
}

void home_poll_ask(struct home_poll *poll, struct cluster *cluster, bool rows, uint64_t since_ms)
{
    char *path cleanup(text_release) =
        text_new("/tidemark/%s?since_ms=%" PRIu64, rows ? "strays" : "homes", since_ms);
    home_poll_end(poll);
    poll->late_path = rows ? text_new("%s&kind=late", path) : NULL;
    region_call_all(&poll->calls, cluster,
                    (struct region_call){path, .timeout_ms = HOME_POLL_MS_MAX}, keep_response);
    cluster_each(region, cluster)
        if (rows)
            read_copy(poll, region, path);
}
