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
    [SITE_ACTION_RESTORE] = "restore",     [SITE_ACTION_KEEP] = "keep",
    [SITE_ACTION_SET_ASIDE] = "set-aside", [SITE_ACTION_KEEP_LIVE] = "keep-live",
    [SITE_ACTION_ERASE] = "erase",
};

static char *mark_path(const struct site *site, enum site_action action, const char *directory)
{
    check(action == SITE_ACTION_RESTORE || action == SITE_ACTION_SET_ASIDE);
    return text_new("%s/%s.due-%s", directory, site->name, names[action]);
}

static bool is_marked(const struct site *site, enum site_action action)
{
    char *path = mark_path(site, action, site->cluster->data);
    bool marked = access(path, F_OK) == 0;
    free(path);
    return marked;
}

/* A temporary data directory need not survive a power cut. Not every file system can sync a
 * directory. */
static bool sync_directory(const struct site *site, const char *path)
{
    if (site->cluster->config->data == NULL)
        return true;
    int directory = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (directory < 0)
        return false;
    int reason = fsync(directory) == 0 ? 0 : errno;
    close(directory);
    errno = reason;
    return reason == 0 || reason == EINVAL;
}

enum site_action store_action_due(const struct site *site)
{
    if (site_store_url(site) == NULL)
        return SITE_ACTION_NONE;
    if (is_marked(site, SITE_ACTION_RESTORE))
        return SITE_ACTION_RESTORE;
    if (site->cluster->keeps_rows && !site->store.kept && !site->store.used)
        return SITE_ACTION_KEEP;
    return is_marked(site, SITE_ACTION_SET_ASIDE) ? SITE_ACTION_SET_ASIDE : SITE_ACTION_NONE;
}

bool store_action_mark(const struct site *site, enum site_action action, const char *directory,
                       struct buf *error)
{
    char *path = mark_path(site, action, directory);
    bool good = access(path, F_OK) == 0;
    if (!good) {
        int file = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
        good = file >= 0 && close(file) == 0 && sync_directory(site, directory);
    }
    if (!good)
        buf_printf(error, "%s can't be written: %s", path, strerror(errno));
    free(path);
    return good;
}

struct process *store_action_start(const struct site *site, enum site_action action,
                                   struct process_events events)
{
    const struct cluster *cluster = site->cluster;
    check(action != SITE_ACTION_NONE);
    char *argv[6 + SITE_STORE_ARGUMENTS_MAX + 1] = {
        text_new("%stidemark-region", cluster->programs),
        text_new("--region=%s", site->name),
        text_new("--data=%s/%s", cluster->data, site->name),
        text_new("--log-level=%s", cluster->config->log_level),
        text_new("--durability=%s", cluster->config->durability == DURABILITY_OS ? "os" : "fsync"),
        text_new("--store-action=%s", names[action])};
    (void)site_store_arguments(site, &argv[6]);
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
static bool end_marked(const struct site *site, enum site_action action, int code, int signal)
{
    char *path = mark_path(site, action, site->cluster->data);
    bool done = code == 0 && signal == 0;
    bool good =
        done && (unlink(path) == 0 || errno == ENOENT) && sync_directory(site, site->cluster->data);
    if (done && !good)
        fprintf(stderr, "tidemark: %s can't be removed: %s\n", path, strerror(errno));
    else if (code != 0 && code != EX_TEMPFAIL)
        fprintf(stderr,
                "tidemark: the store action %s of region %s has failed; each start tries it again "
                "until you delete %s\n",
                names[action], site->name, path);
    free(path);
    return good;
}

bool store_action_end(struct site *site, enum site_action action, int code, int signal)
{
    bool good = action == SITE_ACTION_RESTORE || action == SITE_ACTION_SET_ASIDE
                    ? end_marked(site, action, code, signal)
                    : code == 0 && signal == 0;
    if (action == SITE_ACTION_KEEP)
        site->store.kept = good;
    else if (action != SITE_ACTION_RESTORE) /* it may have committed before it failed */
        site->store.used = true;
    return good;
}
