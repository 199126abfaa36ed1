/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/cluster/store_action.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sysexits.h>
#include <unistd.h>

#include "chaos/base/text/file.h"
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
    char *path cleanup(text_release) = mark_path(region, action, region->cluster->data);
    return access(path, F_OK) == 0;
}

/* A temporary data directory need not survive a power cut. Not every file system can sync a
 * directory. */
static bool sync_directory(const struct region_process *region, const char *path)
{
    if (region->cluster->config->data == NULL)
        return true;
    int directory cleanup(file_close) = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return directory >= 0 && (fsync(directory) == 0 || errno == EINVAL);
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
    char *path cleanup(text_release) = mark_path(region, action, directory);
    if (access(path, F_OK) == 0)
        return true;
    int file = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    return (file >= 0 && close(file) == 0 && sync_directory(region, directory)) ||
           text_fail(error, "%s can't be written: %s", path, strerror(errno));
}

struct process *store_action_start(const struct region_process *region,
                                   enum store_action_kind action, struct process_events events)
{
    const struct cluster *cluster = region->cluster;
    check(action != STORE_ACTION_NONE);
    struct text_list argv cleanup(text_list_deinit) = {0};
    text_list_add(&argv, "%stidemark-region", cluster->programs);
    text_list_add(&argv, "--region=%s", region->name);
    text_list_add(&argv, "--data=%s/%s", cluster->data, region->name);
    text_list_add(&argv, "--log-level=%s", cluster->config->log_level);
    text_list_add(&argv, "--durability=%s",
                  cluster->config->durability == DURABILITY_OS ? "os" : "fsync");
    text_list_add(&argv, "--store-action=%s", names[action]);
    region_store_arguments(region, &argv);
    events.errors = cluster->log_fd;
    const char *const environment[] = {STORE_LINE_VARIABLE "=1", NULL};
    return process_start(cluster->loop, argv.at, environment, &events);
}

/* A mark that came back after a power cut would undo the writes that follow the action. */
static bool end_marked(const struct region_process *region, enum store_action_kind action, int code,
                       int signal)
{
    char *path cleanup(text_release) = mark_path(region, action, region->cluster->data);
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
