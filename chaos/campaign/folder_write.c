/* SPDX-License-Identifier: Apache-2.0 */
/* The files of `merge` have common names. A file of such a name is replaced only if its beginning
 * shows that `merge` wrote it: `tidemark merge .` must not replace a project's own junit.xml. */

#include "chaos/campaign/folder.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "chaos/base/os/paths.h"
#include "chaos/base/text/text.h"
#include "chaos/campaign/ndjson.h"
#include "chaos/campaign/present.h"
#include "chaos/report/report.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

enum { MARK_WITHIN = 1024 };

/* ---- lost.ndjson ---- */

struct lost_copy {
    FILE *to;
    uint64_t seed, lines;
};

static bool copy_lost_line(void *context, struct bytes line, bool ended)
{
    (void)ended;
    struct lost_copy *copy = context;
    struct buf text cleanup(buf_deinit) = {0};
    if (present_lost_line(copy->seed, line, &text)) {
        fwrite(text.at, 1, text.len, copy->to);
        copy->lines++;
    }
    return true;
}

/* Whether all lines that the run had were there. A list that is not the run's is left out. */
static bool copy_lost(const struct campaign_failure *failure, FILE *to)
{
    struct lost_copy copy = {.to = to, .seed = failure->seed};
    char hash[SHARE_HASH_SIZE];
    if (failure->lost == 0 || failure->folder == NULL)
        return failure->lost == 0;
    ndjson_hash(failure->folder, REPORT_LOST_NAME, hash);
    if (strcmp(hash, failure->lost_hash) != 0)
        return false;
    char *path = text_new("%s/" REPORT_LOST_NAME, failure->folder);
    int fd = ndjson_open(path, O_RDONLY);
    free(path);
    if (fd < 0)
        return false;
    bool read = ndjson_read(fd, copy_lost_line, &copy) == NULL;
    close(fd);
    return read && copy.lines == failure->lost;
}

static void fill_lost(struct campaign *campaign, const char *directory, FILE *to)
{
    (void)directory;
    struct folder_runs incomplete = {0}, unknown = {0};
    for (uint32_t i = 0; i < campaign->failure_count; i++) {
        const struct campaign_failure *failure = &campaign->failures[i];
        if (failure->lost == SHARE_UNKNOWN)
            folder_count_run(&unknown, failure->seed);
        else if (!copy_lost(failure, to))
            folder_count_run(&incomplete, failure->seed);
    }
    folder_note_runs(campaign, "Losses are unknown, and so not in " REPORT_LOST_NAME ", for",
                     unknown);
    folder_note_runs(campaign,
                     REPORT_LOST_NAME
                     " is incomplete: the list is absent, changed or of another run for",
                     incomplete);
}

/* ---- All files ---- */

static void fill_junit(struct campaign *campaign, const char *directory, FILE *to)
{
    (void)directory;
    struct buf text cleanup(buf_deinit) = {0};
    present_junit(campaign, &text);
    fwrite(text.at, 1, text.len, to);
}

/* The path from one directory to another; NULL: one of them is gone. */
static const char *path_between(struct arena *arena, const char *from, const char *to)
{
    struct buf path cleanup(buf_deinit) = {0};
    char *start = realpath(from, NULL), *end = realpath(to, NULL);
    if (start != NULL && end != NULL) {
        size_t shared = 0; /* up to a slash */
        for (size_t i = 0; end[i] != 0 && (i == 0 || start[i - 1] == end[i - 1]); i++) {
            if (end[i] == '/' && (start[i] == '/' || start[i] == 0))
                shared = i;
        }
        for (const char *at = start + shared; *at != 0; at++)
            if (at[0] == '/' && at[1] != 0)
                buf_append_text(&path, "../");
        buf_append_text(&path, end + shared + 1);
    }
    free(start);
    free(end);
    return path.len > 0 ? bytes_copy_text(arena, buf_view(&path)) : NULL;
}

static void fill_page(struct campaign *campaign, const char *directory, FILE *to)
{
    struct buf text cleanup(buf_deinit) = {0};
    for (uint32_t i = 0; i < campaign->failure_count; i++) {
        struct campaign_failure *failure = &campaign->failures[i];
        if (failure->folder != NULL)
            failure->link = path_between(&campaign->arena, directory, failure->folder);
    }
    present_page(campaign, &text);
    fwrite(text.at, 1, text.len, to);
}

/* The list comes first, as it may add a note to the page. */
static const struct merged_file {
    const char *name, *mark;
    void (*fill)(struct campaign *campaign, const char *directory, FILE *to);
} files[] = {
    {REPORT_LOST_NAME, PRESENT_LOST_MARK, fill_lost},
    {FOLDER_JUNIT_NAME, PRESENT_JUNIT_MARK, fill_junit},
    {REPORT_PAGE_NAME, "<title>" PRESENT_PAGE_TITLE ": ", fill_page},
};

static bool is_replaceable(const char *path, const char *mark)
{
    char head[MARK_WITHIN];
    int fd = ndjson_open(path, O_RDONLY);
    if (fd < 0)
        return errno == ENOENT || errno == ENOTDIR;
    ssize_t len = read(fd, head, sizeof(head));
    close(fd);
    return len == 0 || (len > 0 && memmem(head, (size_t)len, mark, strlen(mark)) != NULL);
}

bool folder_clear(const char *directory, struct buf *error)
{
    size_t before = error->len;
    for (size_t i = 0; i < array_len(files); i++) {
        char *path = text_new("%s/%s", directory, files[i].name);
        if (!is_replaceable(path, files[i].mark)) {
            share_text_print(path, error);
            buf_append_text(error, " was not written by `tidemark merge`: move it, or choose "
                                   "another place with --out DIR\n");
        } else {
            (void)unlink(
                path); /* in a folder that can't be written, folder_write fails and tells */
        }
        free(path);
    }
    return error->len == before;
}

/* False: errno. */
static bool write_draft(struct campaign *campaign, const char *directory,
                        const struct merged_file *file, const char *draft)
{
    (void)unlink(draft);
    FILE *to = fopen(draft, "wxe");
    if (to == NULL)
        return false;
    file->fill(campaign, directory, to);
    bool good = fflush(to) == 0 && !ferror(to) && fsync(fileno(to)) == 0;
    int reason = errno;
    if (fclose(to) != 0)
        return false;
    errno = reason;
    return good;
}

bool folder_write(struct campaign *campaign, const char *directory, struct buf *error)
{
    bool good = true;
    for (size_t i = 0; good && i < array_len(files); i++) {
        if (files[i].fill == fill_lost && !campaign->has_lost)
            continue; /* an empty list would say that nothing is missing */
        char *path = text_new("%s/%s", directory, files[i].name);
        char *draft = text_new("%s.%d.part", path, (int)getpid());
        good = paths_make(directory, 0777) && write_draft(campaign, directory, &files[i], draft) &&
               rename(draft, path) == 0;
        if (!good) {
            const char *reason = strerror(errno);
            share_text_print(path, error);
            buf_printf(error, " can't be written: %s\n", reason);
            (void)unlink(draft);
        }
        free(draft);
        free(path);
    }
    return good;
}
