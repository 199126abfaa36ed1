/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/live/cluster/store_action.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sysexits.h>
#include <unistd.h>

#include "chaos/base/text/text.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

static const char *const names[] = {
    [STORE_ACTION_RESTORE] = "restore",     [STORE_ACTION_KEEP] = "keep",
    [STORE_ACTION_SET_ASIDE] = "set-aside", [STORE_ACTION_KEEP_LIVE] = "keep-live",
    [STORE_ACTION_ERASE] = "erase",
};

static char *mark_path(const struct region_process *region, enum store_action_kind action,
                       const char *directory)
{
    check(action == STORE_ACTION_RESTORE || action == STORE_ACTION_SET_ASIDE);
    return text_new("%s/%s.due-%s", directory, region->name, names[action]);
}

static bool is_marked(const struct region_process *region, enum store_action_kind action)
{
    char *path = mark_path(region, action, region->cluster->data);
    bool marked = access(path, F_OK) == 0;
    free(path);
    return marked;
}

/* A temporary data directory need not survive a power cut. Not every file system can sync a
 * directory. */
static bool sync_directory(const struct region_process *region, const char *path)
{
    if (region->cluster->config->data == NULL)
        return true;
    int directory = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (directory < 0)
        return false;
    int reason = fsync(directory) == 0 ? 0 : errno;
    close(directory);
    errno = reason;
    return reason == 0 || reason == EINVAL;
}

enum store_action_kind store_action_due(const struct region_process *region)
{
    if (region_store_url(region) == NULL)
        return STORE_ACTION_NONE;
    if (is_marked(region, STORE_ACTION_RESTORE))
        return STORE_ACTION_RESTORE;
    if (region->cluster->keeps_rows && !region->store.kept && !region->store.used)
        return STORE_ACTION_KEEP;
    return is_marked(region, STORE_ACTION_SET_ASIDE) ? STORE_ACTION_SET_ASIDE : STORE_ACTION_NONE;
}

bool store_action_mark(const struct region_process *region, enum store_action_kind action,
                       const char *directory, struct buf *error)
{
    char *path = mark_path(region, action, directory);
    bool good = access(path, F_OK) == 0;
    if (!good) {
        int file = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
        good = file >= 0 && close(file) == 0 && sync_directory(region, directory);
    }
    if (!good)
        buf_printf(error, "%s can't be written: %s", path, strerror(errno));
    free(path);
    return good;
}

struct process *store_action_start(const struct region_process *region,
                                   enum store_action_kind action, struct process_events events)
{
    const struct cluster *cluster = region->cluster;
    check(action != STORE_ACTION_NONE);
    char *argv[6 + REGION_STORE_ARGUMENTS_MAX + 1] = {
        text_new("%stidemark-region", cluster->programs),
        text_new("--region=%s", region->name),
        text_new("--data=%s/%s", cluster->data, region->name),
        text_new("--log-level=%s", cluster->config->log_level),
        text_new("--durability=%s", cluster->config->durability == DURABILITY_OS ? "os" : "fsync"),
        text_new("--store-action=%s", names[action])};
    (void)region_store_arguments(region, &argv[6]);
    events.errors = cluster->log_fd;
    const char *const environment[] = {STORE_LINE_VARIABLE "=1", NULL};
    struct process *process = process_start_with(cluster->loop, argv, environment, &events);
    int reason = errno;
    for (size_t i = 0; i < array_len(argv); i++)
        free(argv[i]);
    errno = reason;
    return process;
}

/* A mark that came back after a power cut would undo the writes that follow the action. */
static bool end_marked(const struct region_process *region, enum store_action_kind action, int code,
                       int signal)
{
    char *path = mark_path(region, action, region->cluster->data);
    bool done = code == 0 && signal == 0;
    bool good = done && (unlink(path) == 0 || errno == ENOENT) &&
                sync_directory(region, region->cluster->data);
    if (done && !good)
        fprintf(stderr, "tidemark: %s can't be removed: %s\n", path, strerror(errno));
    else if (code != 0 && code != EX_TEMPFAIL)
        fprintf(stderr,
                "tidemark: the store action %s of region %s has failed; each start tries it again "
                "until you delete %s\n",
                names[action], region->name, path);
    free(path);
    return good;
}

bool store_action_end(struct region_process *region, enum store_action_kind action, int code,
                      int signal)
{
    bool good = action == STORE_ACTION_RESTORE || action == STORE_ACTION_SET_ASIDE
                    ? end_marked(region, action, code, signal)
                    : code == 0 && signal == 0;
    if (action == STORE_ACTION_KEEP)
        region->store.kept = good;
    else if (action != STORE_ACTION_RESTORE) /* it may have committed before it failed */
        region->store.used = true;
    return good;
}
