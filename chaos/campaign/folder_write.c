/* SPDX-License-Identifier: Apache-2.0 */
/* The files of `merge` have common names. A file of such a name is replaced only if its beginning
 * shows that `merge` wrote it: `tidemark merge .` must not replace a project's own junit.xml. */

#include "chaos/campaign/folder.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "chaos/campaign/ndjson.h"
#include "chaos/campaign/present.h"
#include "chaos/live/paths.h"
#include "chaos/live/text.h"
#include "chaos/report/report.h"
#include "chaos/report/text.h"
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

/* Whether all lines that the run had were there. */
static bool copy_lost(const struct campaign_failure *failure, FILE *to)
{
    struct lost_copy copy = {.to = to, .seed = failure->seed};
    if (failure->lost == 0 || failure->lost == SHARE_UNKNOWN || failure->folder == NULL)
        return failure->lost == 0;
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
    struct buf note cleanup(buf_deinit) = {0};
    uint64_t incomplete = 0, first = 0;
    for (uint32_t i = 0; i < campaign->failure_count; i++)
        if (!copy_lost(&campaign->failures[i], to) && incomplete++ == 0)
            first = campaign->failures[i].seed;
    if (incomplete == 0)
        return;
    buf_append_text(&note, REPORT_LOST_NAME " is incomplete: the list is absent or damaged for ");
    text_counted(incomplete, "failed run", &note);
    buf_printf(&note, ", first for seed %" PRIu64 ".", first);
    campaign_note(campaign, buf_view(&note));
}

/* ---- All files ---- */

static void fill_junit(struct campaign *campaign, const char *directory, FILE *to)
{
    (void)directory;
    struct buf text cleanup(buf_deinit) = {0};
    present_junit(campaign, &text);
    fwrite(text.at, 1, text.len, to);
}

static void fill_page(struct campaign *campaign, const char *directory, FILE *to)
{
    struct buf text cleanup(buf_deinit) = {0};
    present_page(campaign, directory, &text);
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
