/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the shares in a campaign's folder, and writes the merged files. The shares are read in the
 * order of their names, so that messages do not depend on the file system.
 *
 * The files of `merge` have common names. A file of such a name is replaced only if its beginning
 * shows that `merge` wrote it: `tidemark merge .` must not replace a project's own junit.xml. */

#include "chaos/run/campaign/folder.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <fts.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "chaos/base/os/paths.h"
#include "chaos/base/text/file.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/text_output.h"
#include "chaos/report/report.h"
#include "chaos/run/campaign/ndjson.h"
#include "chaos/run/campaign/present.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

enum { MARK_WITHIN = 1024 };

/* ---- Shares ---- */

static bool take_line(void *campaign, struct bytes line, bool ended)
{
    return campaign_add_line(campaign, line, ended);
}

static void read_share(void *campaign, const char *path, int fd, const char *reason)
{
    campaign_begin_file(campaign, path);
    if (fd >= 0)
        reason = ndjson_read(fd, take_line, campaign);
    if (reason != NULL)
        campaign_refuse_file(campaign, reason);
    campaign_end_file(campaign);
}

static int by_name(const FTSENT **a, const FTSENT **b)
{
    return strverscmp((*a)->fts_name, (*b)->fts_name);
}

static void visit_file(const FTSENT *entry, folder_visitor *visit, void *context)
{
    bool regular = entry->fts_info == FTS_F;
    int fd cleanup(file_close) = regular ? ndjson_open(entry->fts_path, O_RDONLY) : -1;
    visit(context, entry->fts_path, fd,
          regular ? strerror(errno) : "not a regular file; merge follows no link");
}

/* A folder below that can't be read, such as a volume's lost+found, is passed over. A share in it
 * is then missing. */
bool folder_visit(const char *directory, const char *pattern, folder_visitor *visit, void *context)
{
    char *roots[] = {xstrdup(directory), NULL};
    FTS *tree = fts_open(roots, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR, by_name);
    int failure = tree == NULL ? errno : 0;
    bool found = false;
    for (const FTSENT *entry; tree != NULL && (entry = fts_read(tree)) != NULL;) {
        bool folder = entry->fts_info == FTS_D || entry->fts_info == FTS_DP;
        if (entry->fts_level == FTS_ROOTLEVEL && !folder) {
            failure = entry->fts_errno != 0 ? entry->fts_errno : ENOTDIR;
        } else if (!folder && fnmatch(pattern, entry->fts_name, 0) == 0) {
            if (visit != NULL)
                visit_file(entry, visit, context);
            found = true;
        }
    }
    if (tree != NULL)
        fts_close(tree);
    free(roots[0]);
    errno = failure;
    return found;
}

bool folder_read(struct campaign *campaign, const char *directory, struct buf *error)
{
    if (folder_visit(directory, FOLDER_SHARES, read_share, campaign))
        return true;
    int failure = errno;
    share_text_print(directory, error);
    if (failure != 0)
        buf_printf(error, " can't be read: %s", strerror(failure));
    else
        buf_append_text(error, " holds no share-I-of-N.ndjson; --shard I/N --out DIR writes them");
    return false;
}

/* ---- The folders of failed runs ---- */

struct runs {
    uint64_t count, first_seed;
};

static void count_run(struct runs *runs, uint64_t seed)
{
    if (runs->count++ == 0)
        runs->first_seed = seed;
}

/* Notes "`before` 3 failed runs, first for seed 7.", unless the count is 0. */
static void note_runs(struct campaign *campaign, const char *before, struct runs runs)
{
    struct buf note cleanup(buf_deinit) = {0};
    if (runs.count == 0)
        return;
    buf_printf(&note, "%s %s, first for seed %" PRIu64 ".", before,
               text_counted(runs.count, "failed run").text, runs.first_seed);
    campaign_note(campaign, buf_view(&note));
}

/* A file that is absent proves nothing: CI may keep only some files. */
static bool is_of_another_run(const struct campaign_failure *failure, const char *folder)
{
    char hash[SHARE_HASH_SIZE];
    ndjson_hash(folder, SHARE_FIGURES_NAME, hash);
    return *hash != 0 && *failure->figures_hash != 0 && strcmp(hash, failure->figures_hash) != 0;
}

void folder_find_runs(struct campaign *campaign)
{
    struct buf text cleanup(buf_deinit) = {0};
    struct runs absent = {0}, foreign = {0};
    for (uint32_t i = 0; i < campaign->failure_count && !campaign->plan.simulated; i++) {
        struct campaign_failure *failure = &campaign->failures[i];
        const char *share = campaign->shares[failure->share - 1].path, *slash = strrchr(share, '/');
        struct stat status;
        check(slash != NULL);
        buf_reset(&text);
        buf_printf(&text, "%.*s/" SHARE_FOLDER_FORM, (int)(slash - share), share,
                   (unsigned long long)failure->seed);
        const char *folder = bytes_copy_text(&campaign->arena, buf_view(&text));
        if (lstat(folder, &status) != 0 || !S_ISDIR(status.st_mode))
            count_run(&absent, failure->seed);
        else if (is_of_another_run(failure, folder))
            count_run(&foreign, failure->seed);
        else
            failure->folder = folder;
    }
    note_runs(campaign, "No directory seed-N lies beside the shard's file for", absent);
    note_runs(campaign, "The directory seed-N is of another run of the seed, and is left out, for",
              foreign);
}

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
    return strcmp(hash, failure->lost_hash) == 0 &&
           ndjson_read_in(failure->folder, REPORT_LOST_NAME, copy_lost_line, &copy) &&
           copy.lines == failure->lost;
}

struct writing {
    struct campaign *campaign;
    const char *directory;
};

static void fill_lost(const void *context, FILE *to)
{
    struct campaign *campaign = ((const struct writing *)context)->campaign;
    struct runs incomplete = {0}, unknown = {0};
    for (uint32_t i = 0; i < campaign->failure_count; i++) {
        const struct campaign_failure *failure = &campaign->failures[i];
        if (failure->lost == SHARE_UNKNOWN)
            count_run(&unknown, failure->seed);
        else if (!copy_lost(failure, to))
            count_run(&incomplete, failure->seed);
    }
    note_runs(campaign, "Losses are unknown, and so not in " REPORT_LOST_NAME ", for", unknown);
    note_runs(campaign,
              REPORT_LOST_NAME " is incomplete: the list is absent, changed or of another run for",
              incomplete);
}

/* ---- All files ---- */

static void fill_junit(const void *context, FILE *to)
{
    struct campaign *campaign = ((const struct writing *)context)->campaign;
    struct buf text cleanup(buf_deinit) = {0};
    present_junit(campaign, &text);
    fwrite(text.at, 1, text.len, to);
}

/* The path from one directory to another; NULL: one of them is gone. */
const char *folder_path_between(struct arena *arena, const char *from, const char *to)
{
    struct buf path cleanup(buf_deinit) = {0};
    char *start cleanup(text_release) = realpath(from, NULL);
    char *end cleanup(text_release) = realpath(to, NULL);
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
    return path.len > 0 ? bytes_copy_text(arena, buf_view(&path)) : NULL;
}

static void fill_page(const void *context, FILE *to)
{
    const struct writing *writing = context;
    struct campaign *campaign = writing->campaign;
    struct buf text cleanup(buf_deinit) = {0};
    for (uint32_t i = 0; i < campaign->failure_count; i++) {
        struct campaign_failure *failure = &campaign->failures[i];
        if (failure->folder != NULL)
            failure->link =
                folder_path_between(&campaign->arena, writing->directory, failure->folder);
    }
    present_page(campaign, &text);
    fwrite(text.at, 1, text.len, to);
}

/* The list comes first, as it may add a note to the page. */
static const struct merged_file {
    const char *name, *mark;
    folder_filler *fill;
} files[] = {
    {REPORT_LOST_NAME, PRESENT_LOST_MARK, fill_lost},
    {FOLDER_JUNIT_NAME, PRESENT_JUNIT_MARK, fill_junit},
    {REPORT_PAGE_NAME, PRESENT_PAGE_MARK, fill_page},
};

static bool is_replaceable(const char *path, const char *mark)
{
    char head[MARK_WITHIN];
    int fd cleanup(file_close) = ndjson_open(path, O_RDONLY);
    if (fd < 0)
        return errno == ENOENT || errno == ENOTDIR;
    ssize_t len = read(fd, head, sizeof(head));
    return len == 0 || (len > 0 && memmem(head, (size_t)len, mark, strlen(mark)) != NULL);
}

bool folder_clear_file(const char *directory, const char *name, const char *mark,
                       const char *command, struct buf *error)
{
    char *path cleanup(text_release) = text_new("%s/%s", directory, name);
    if (is_replaceable(path, mark)) {
        (void)unlink(path); /* if this fails, writing fails too, and says why */
        return true;
    }
    share_text_print(path, error);
    return text_fail(error,
                     " was not written by `tidemark %s`: move it, or choose another place with "
                     "--out DIR\n",
                     command);
}

bool folder_clear(const char *directory, struct buf *error)
{
    bool good = true;
    for (size_t i = 0; i < array_len(files); i++)
        good &= folder_clear_file(directory, files[i].name, files[i].mark, "merge", error);
    return good;
}

/* False: errno. */
static bool write_draft(const char *draft, folder_filler *fill, const void *context)
{
    (void)unlink(draft);
    FILE *to = fopen(draft, "wxe");
    if (to == NULL)
        return false;
    fill(context, to);
    bool good = fflush(to) == 0 && !ferror(to) && fsync(fileno(to)) == 0;
    int reason = errno;
    if (fclose(to) != 0)
        return false;
    errno = reason;
    return good;
}

bool folder_write_file(const char *directory, const char *name, folder_filler *fill,
                       const void *context, struct buf *error)
{
    char *path cleanup(text_release) = text_new("%s/%s", directory, name);
    char *draft cleanup(text_release) = text_new("%s.%d.part", path, (int)getpid());
    if (paths_make(directory, 0777) && write_draft(draft, fill, context) &&
        rename(draft, path) == 0)
        return true;
    const char *reason = strerror(errno);
    share_text_print(path, error);
    (void)unlink(draft);
    return text_fail(error, " can't be written: %s\n", reason);
}

bool folder_write(struct campaign *campaign, const char *directory, struct buf *error)
{
    const struct writing writing = {campaign, directory};
    bool good = true;
    for (size_t i = 0; good && i < array_len(files); i++)
        if (files[i].fill != fill_lost || campaign->has_lost) /* else it says: nothing is missing */
            good = folder_write_file(directory, files[i].name, files[i].fill, &writing, error);
    return good;
}

bool folder_write_page(struct campaign *campaign, const char *directory, const char *name,
                       struct buf *error)
{
    return folder_clear_file(directory, name, PRESENT_PAGE_MARK, "chaos run", error) &&
           folder_write_file(directory, name, fill_page, &(struct writing){campaign, directory},
                             error);
}
