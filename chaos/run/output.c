/* SPDX-License-Identifier: Apache-2.0 */
/* The lock is flock's, which ends with the process however it ends; what the file says is only for
 * whoever comes next. */

#include "chaos/run/output.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "chaos/base/os/owner.h"
#include "chaos/base/os/paths.h"
#include "chaos/base/os/terminal.h"
#include "chaos/base/text/file.h"
#include "chaos/base/text/text.h"
#include "chaos/cluster/baseline_files.h"
#include "chaos/fault/undo.h"
#include "conflict/base/alloc.h"

enum { HOLDER_MAX = 4400 };

static bool make_directories(const char *path, struct buf *error)
{
    return owner_make_path(path, 0755) ||
           text_fail(error, "directory %s can't be made: %s", path, strerror(errno));
}

static void remove_tree(const char *path)
{
    if (!paths_remove(path) && errno != ENOENT)
        fprintf(stderr, "tidemark: %s could not be removed: %s\n", path, strerror(errno));
}

/* "PID\nDATA\nMARK\n", or nothing if the last run has ended well. */
static size_t read_holder(const struct output *output, char *to)
{
    ssize_t len = pread(output->lock_fd, to, HOLDER_MAX - 1, 0);
    to[len < 0 ? 0 : len] = 0;
    return strcspn(to, "\n");
}

static bool take_lock(struct output *output, struct buf *error)
{
    char holder[HOLDER_MAX];
    output->lock_fd = open(output->lock, O_RDWR | O_CREAT | O_CLOEXEC, 0644);
    if (output->lock_fd < 0)
        return text_fail(error, "%s can't be written: %s", output->lock, strerror(errno));
    bool taken = flock(output->lock_fd, LOCK_EX | LOCK_NB) == 0;
    size_t len = read_holder(output, holder);
    if (strspn(holder, "0123456789") != len)
        return text_fail(error, "%s is not of a run: choose another place with --out DIR",
                         output->lock);
    if (taken)
        return true;
    return text_fail(
        error,
        "another run is under way here (process %.*s): wait for it, or choose another place "
        "with --out DIR",
        len == 0 ? 1 : (int)len, len == 0 ? "?" : holder);
}

/* The line that begins here, ended; moves on to the next. */
static char *take_line(char **rest)
{
    static char none[] = "";
    char *line = strsep(rest, "\n");
    return line == NULL ? none : line;
}

/* The data directory that the file names is removed only if its name is of our own making. */
static bool clear_leftovers(struct output *output, const char *home, struct buf *error)
{
    char holder[HOLDER_MAX], *rest = holder;
    int undone = access(output->undo, F_OK) == 0 ? undo_recover(output->undo, error) : 0;
    if (undone < 0)
        return false;
    if (undone > 0)
        fprintf(stderr,
                "tidemark: cleaned up what faults of a run that was killed had left: %d %s; links "
                "and clocks had ended with it\n",
                undone, undone == 1 ? "file or process" : "files and processes");
    size_t home_len = strlen(home);
    if (read_holder(output, holder) == 0)
        return true;
    take_line(&rest); /* its number: it is dead, or it would hold the lock */
    const char *data = take_line(&rest), *end = strrchr(data, '/');
    int ended = leftovers_kill(take_line(&rest));
    if (ended > 0)
        fprintf(stderr, "tidemark: ended %d process%s of a run that was killed\n", ended,
                ended == 1 ? "" : "es");
    bool ours = strncmp(data, home, home_len) == 0 && data[home_len] == '/' &&
                strstr(data, "..") == NULL && end != NULL && strcmp(end + 1, OUTPUT_DATA) == 0;
    if (ours && access(data, F_OK) == 0)
        remove_tree(data);
    return true;
}

static bool name_holder(struct output *output, struct buf *error)
{
    char holder[HOLDER_MAX];
    leftovers_begin(output->mark);
    int len =
        snprintf(holder, sizeof(holder), "%d\n%s\n%s\n", (int)getpid(), output->data, output->mark);
    if (len < (int)sizeof(holder) && ftruncate(output->lock_fd, 0) == 0 &&
        pwrite(output->lock_fd, holder, (size_t)len, 0) == len)
        return true;
    return text_fail(error, "%s can't be written: %s", output->lock, strerror(errno));
}

static void name_files(struct output *output, const char *home, const char *directory)
{
    *output = (struct output){.directory = xstrdup(directory),
                              .data = text_new("%s/" OUTPUT_DATA, directory),
                              .undo = text_new("%s/.undo", home),
                              .lock = text_new("%s/" OUTPUT_LOCK, home),
                              .lock_fd = -1};
}

static void release(struct output *output)
{
    file_close(&output->lock_fd);
    free(output->directory);
    free(output->data);
    free(output->undo);
    free(output->lock);
}

static void forget_holder(struct output *output)
{
    if (ftruncate(output->lock_fd, 0) != 0)
        fprintf(stderr, "tidemark: %s can't be written: %s\n", output->lock, strerror(errno));
}

void output_recover(const char *home)
{
    struct output output;
    struct stat lock;
    struct buf error cleanup(buf_deinit) = {0};
    name_files(&output, home, home);
    /* A lock that names nobody is left alone: a run that begins may be about to take it. */
    if (lstat(output.lock, &lock) == 0 && S_ISREG(lock.st_mode) && lock.st_size > 0 &&
        take_lock(&output, &error)) {
        if (clear_leftovers(&output, home, &error))
            forget_holder(&output);
        terminal_print_lines(buf_view(&error));
    }
    release(&output);
}

bool output_open(struct output *output, const char *home, const char *directory,
                 enum output_kind kind, const char *scenario, struct buf *error)
{
    name_files(output, home, directory);
    output->kind = kind;
    if (!output_guard_check(directory, kind, scenario, error) || !make_directories(home, error) ||
        !take_lock(output, error) || !clear_leftovers(output, home, error))
        return false;
    if (access(output->data, F_OK) == 0)
        return text_fail(error,
                         "%s is there already, from a run with --keep-data: remove it, or choose "
                         "another place with --out DIR",
                         output->data);
    return make_directories(directory, error) && output_guard_mark(directory, error) &&
           output_guard_check_space(directory, file_free_bytes(directory), error) &&
           name_holder(output, error) && make_directories(output->data, error);
}

bool output_make_data(struct output *output, const char *region, const char *from,
                      struct buf *error)
{
    char *path cleanup(text_release) = text_new("%s/%s", output->data, region);
    if (from == NULL)
        return make_directories(path, error);
    return baseline_files_copy_region(from, output->data, region) ||
           text_fail(error, "the loaded tables can't be copied to %s: %s", path, strerror(errno));
}

static bool is_named(const struct output *output)
{
    char holder[HOLDER_MAX];
    return output->lock_fd >= 0 && read_holder(output, holder) > 0 &&
           strtol(holder, NULL, 10) == getpid();
}

void output_drop_data(struct output *output)
{
    if (!is_named(output))
        return;
    leftovers_kill(output->mark);
    if (access(output->data, F_OK) == 0)
        remove_tree(output->data);
}

void output_close(struct output *output, bool keep_data)
{
    bool named = is_named(output);
    if (named && keep_data)
        leftovers_kill(output->mark);
    else
        output_drop_data(output);
    if (named) {
        output_guard_seal(output->directory, output->kind);
        forget_holder(output);
        owner_give_files(output->directory);
    }
    release(output);
}
