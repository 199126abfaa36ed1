/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the share files. They are read in the order of their names, so that messages do not depend
 * on the file system. */

#include "chaos/campaign/folder.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <fts.h>
#include <inttypes.h>
#include <sys/stat.h>
#include <unistd.h>

#include "chaos/base/text/text_output.h"
#include "chaos/campaign/ndjson.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

static bool take_line(void *campaign, struct bytes line, bool ended)
{
    return campaign_add_line(campaign, line, ended);
}

static void read_share(struct campaign *campaign, const FTSENT *entry)
{
    campaign_begin_file(campaign, entry->fts_path);
    int fd = entry->fts_info == FTS_F ? ndjson_open(entry->fts_path, O_RDONLY) : -1;
    const char *reason = fd >= 0                    ? ndjson_read(fd, take_line, campaign)
                         : entry->fts_info == FTS_F ? strerror(errno)
                                                    : "not a regular file; merge follows no link";
    if (reason != NULL)
        campaign_refuse_file(campaign, reason);
    campaign_end_file(campaign);
    if (fd >= 0)
        close(fd);
}

static int by_name(const FTSENT **a, const FTSENT **b)
{
    return strverscmp((*a)->fts_name, (*b)->fts_name);
}

/* A folder below that can't be read, such as a volume's lost+found, is passed over. A share in it
 * is then missing. */
bool folder_read(struct campaign *campaign, const char *directory, struct buf *error)
{
    char *roots[] = {xstrdup(directory), NULL};
    FTS *tree = fts_open(roots, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR, by_name);
    int failure = tree == NULL ? errno : 0;
    bool found = false;
    for (const FTSENT *entry; tree != NULL && (entry = fts_read(tree)) != NULL;) {
        bool folder = entry->fts_info == FTS_D || entry->fts_info == FTS_DP;
        if (entry->fts_level == FTS_ROOTLEVEL && !folder) {
            failure = entry->fts_errno != 0 ? entry->fts_errno : ENOTDIR;
        } else if (!folder && fnmatch("share-*.ndjson", entry->fts_name, 0) == 0) {
            read_share(campaign, entry);
            found = true;
        }
    }
    if (tree != NULL)
        fts_close(tree);
    free(roots[0]);
    if (found)
        return true;
    share_text_print(directory, error);
    if (failure != 0)
        buf_printf(error, " can't be read: %s", strerror(failure));
    else
        buf_append_text(error, " holds no share-I-of-N.ndjson; --shard I/N --out DIR writes them");
    return false;
}

void folder_note_runs(struct campaign *campaign, const char *before, struct folder_runs runs)
{
    struct buf note cleanup(buf_deinit) = {0};
    if (runs.count == 0)
        return;
    buf_printf(&note, "%s ", before);
    text_counted(runs.count, "failed run", &note);
    buf_printf(&note, ", first for seed %" PRIu64 ".", runs.first_seed);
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
    struct folder_runs absent = {0}, foreign = {0};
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
            folder_count_run(&absent, failure->seed);
        else if (is_of_another_run(failure, folder))
            folder_count_run(&foreign, failure->seed);
        else
            failure->folder = folder;
    }
    folder_note_runs(campaign, "No folder seed-N lies beside the share's file for", absent);
    folder_note_runs(
        campaign, "The folder seed-N is of another run of the seed, and is left out, for", foreign);
}
