/* SPDX-License-Identifier: Apache-2.0 */
/* A process is known by its number and the time at which it began, as the kernel counts it, and by
 * the name of its program: numbers are used again. A file is removed only if it is a shim's control
 * file by its first bytes: an undo list that somebody has edited is no way to remove others. */

#include "chaos/fault/undo.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <jansson.h>

#include "chaos/base/os/identity.h"
#include "chaos/base/text/file.h"
#include "chaos/base/text/json_get.h"
#include "chaos/fault/shim/disk.h"
#include "conflict/base/alloc.h"
#include "region/api/json/json.h"

enum { UNDO_BYTES_MAX = 1 << 20 };

struct undo_list {
    FILE *file;
    char *path;
};

struct undo_list *undo_open(const char *path)
{
    FILE *file = fopen(path, "we");
    if (file == NULL)
        return NULL;
    setvbuf(file, NULL, _IOLBF, 0);
    struct undo_list *undo = xcalloc(1, sizeof(*undo));
    undo->file = file;
    undo->path = xstrdup(path);
    return undo;
}

void undo_close(struct undo_list *undo)
{
    if (undo == NULL)
        return;
    fclose(undo->file);
    unlink(undo->path);
    free(undo->path);
    free(undo);
}

/* Of a live process, in ticks since the machine came up; 0: there is none. */
static uint64_t began(pid_t pid)
{
    struct process_identity found;
    return identity_find(pid, &found) ? found.start_ticks : 0;
}

static void add(struct undo_list *undo, json_t *line)
{
    json_dumpf(line, undo->file, JSON_COMPACT);
    fputc('\n', undo->file);
    fflush(undo->file);
    json_decref(line);
}

void undo_add_process(struct undo_list *undo, pid_t pid)
{
    if (undo != NULL)
        add(undo, json_pack("{s:s, s:I, s:I}", "undo", "process", "pid", (json_int_t)pid, "began",
                            (json_int_t)began(pid)));
}

void undo_add_file(struct undo_list *undo, const char *path)
{
    if (undo != NULL)
        add(undo, json_pack("{s:s, s:s}", "undo", "file", "path", path));
}

/* ---- Recovering ---- */

static bool is_ours(pid_t pid, uint64_t since)
{
    char link[64], program[4096];
    snprintf(link, sizeof(link), "/proc/%d/exe", (int)pid);
    ssize_t len = pid > 1 && since != 0 && began(pid) == since
                      ? readlink(link, program, sizeof(program) - 1)
                      : -1;
    if (len <= 0)
        return false;
    program[len] = 0;
    const char *name = strrchr(program, '/');
    return name != NULL && strncmp(name + 1, "tidemark-", strlen("tidemark-")) == 0;
}

static bool undo_file(const char *path)
{
    uint64_t magic = 0;
    int fd cleanup(file_close) = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    return fd >= 0 && read(fd, &magic, sizeof(magic)) == (ssize_t)sizeof(magic) &&
           magic == DISK_MAGIC && unlink(path) == 0;
}

/* 1: undone; 0: there was nothing to undo; -1: not a line of ours. */
static int undo_line(const char *line, size_t len)
{
    json_t *root cleanup(json_release) = json_loadb(line, len, JSON_REJECT_DUPLICATES, NULL);
    const char *path = json_get_text(root, "path");
    json_int_t pid = json_get_integer(root, "pid");
    json_int_t since = json_get_integer(root, "began");
    if (json_has_text(root, "undo", "process") && pid > 1 && pid <= INT32_MAX)
        return is_ours((pid_t)pid, (uint64_t)since) && kill((pid_t)pid, SIGKILL) == 0;
    return json_has_text(root, "undo", "file") && path != NULL ? undo_file(path) : -1;
}

int undo_recover(const char *path, struct buf *error)
{
    int count = 0, number = 0;
    struct buf list cleanup(buf_deinit) = {0};
    bool read = file_read(path, UNDO_BYTES_MAX, &list);
    if (!read && errno == ENOENT)
        return 0;
    if (!read) {
        buf_printf(error, "%s cannot be read: %s", path, strerror(errno));
        return -1;
    }
    const char *text = buf_text(&list);
    size_t len = list.len;
    for (size_t at = 0; at < len && count >= 0;) {
        const char *end = memchr(text + at, '\n', len - at);
        if (end == NULL) /* torn by the crash: what it tells of had not been done yet */
            break;
        size_t line_len = (size_t)(end - (text + at));
        int undone = undo_line(text + at, line_len);
        number++;
        if (undone < 0)
            buf_printf(error,
                       "%s:%d: not a list of faults to undo: remove it if you know it is not one",
                       path, number);
        count = undone < 0 ? -1 : count + undone;
        at += line_len + 1;
    }
    if (count >= 0)
        unlink(path);
    return count;
}
