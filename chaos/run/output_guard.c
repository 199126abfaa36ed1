/* SPDX-License-Identifier: Apache-2.0 */
/* The mark is a file of its own, because a run that was killed has no report yet. It is a sentence
 * while a run goes on, and then JSON with a hash of each file. Older releases wrote only the
 * sentence, and the directories of the oldest are known by their result.json. */

#include "chaos/run/output_guard.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "chaos/base/os/paths.h"
#include "chaos/base/text/file.h"
#include "chaos/base/text/json_limit.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/text_output.h"
#include "chaos/run/output.h"
#include "chaos/scenario/service.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/hash.h"
#include "region/api/json/json.h"

#define MARK ".tidemark"
#define INDEX_NAME "outages.json"
#define SCENARIO_NAME "scenario.yaml"
enum { MARK_BYTES_MAX = 1 << 20, CHUNK_BYTES = 1 << 16 };

/* ---- Our files ---- */

enum { ANY_RUN = OUTPUT_RUN | OUTPUT_RETAINED_RUN | OUTPUT_DRILL_RUN };

/* A file that a run writes needs a row, or it is never deleted. */
static const struct {
    const char *pattern;
    unsigned kinds;
} names[] = {
    {"@(report.html|junit.xml)?(.part)", ANY_RUN | OUTPUT_DRILL},
    {"@(" INDEX_NAME "|summary.md|links.css)", OUTPUT_DRILL},
    {"@(" SCENARIO_NAME "|seed|result.json|figures.json)?(.part)", ANY_RUN},
    {"@(events|operations|requests|journeys|lost|affected-operations).ndjson?(.part)", ANY_RUN},
    {"@(history|journal|remains).ndjson.gz?(.part)", ANY_RUN},
    {"@(exec|setup|check|operations|emulator|step-+([0-9])).log", ANY_RUN},
    {"@(service|functions)-*-*-[0-9]?(" SERVICE_FURTHER_SUFFIX ").log", ANY_RUN},
    {"log", ANY_RUN},
    {"campaign.html", OUTPUT_RETAINED_RUN},
    {"run.log", OUTPUT_DRILL_RUN},
};

static bool is_our_name(const char *name, enum output_kind kind)
{
    for (size_t i = 0; i < array_len(names); i++)
        if ((names[i].kinds & kind) != 0 && fnmatch(names[i].pattern, name, FNM_EXTMATCH) == 0)
            return true;
    return false;
}

static bool is_bookkeeping(const char *name)
{
    return fnmatch("@(.|..|" MARK "|" OUTPUT_LOCK "|" OUTPUT_SEAL ")", name, FNM_EXTMATCH) == 0;
}

/* Adds the entries that have our names to `ours`, and returns the number of the user's. */
static uint32_t list_entries(const char *directory, enum output_kind kind, struct text_list *ours)
{
    uint32_t others = 0;
    DIR *folder = opendir(directory);
    if (folder == NULL)
        return 0;
    for (const struct dirent *entry; (entry = readdir(folder)) != NULL;) {
        if (entry->d_type != DT_DIR && is_our_name(entry->d_name, kind))
            text_list_extend(ours, entry->d_name, NULL);
        else if (!is_bookkeeping(entry->d_name))
            others++;
    }
    closedir(folder);
    return others;
}

/* Returns a hash of the file's content as a text. NULL: it is no regular file. */
static json_t *hash_of(const char *directory, const char *name)
{
    char *path cleanup(text_release) = text_new("%s/%s", directory, name);
    uint8_t chunk[CHUNK_BYTES];
    uint64_t hash = 0;
    ssize_t len = -1;
    const int fd cleanup(file_close) = file_open_regular(path, O_RDONLY | O_NOFOLLOW);
    while (fd >= 0 && (len = read(fd, chunk, sizeof(chunk))) > 0)
        hash = XXH64(chunk, (size_t)len, hash);
    return len == 0 ? json_sprintf("%016" PRIx64, hash) : NULL;
}

/* Whether replacing the file loses nothing of the user's. `hashes` is NULL without a seal. A
 * drill's index stays ours if a script has rewritten it, because it is no place for a person's
 * notes. */
static bool is_replaceable(const char *directory, const char *name, const json_t *hashes,
                           const char *scenario)
{
    char *path cleanup(text_release) = text_new("%s/%s", directory, name);
    struct buf text cleanup(buf_deinit) = {0};
    struct stat status;
    if (lstat(path, &status) != 0 || !S_ISREG(status.st_mode))
        return false;
    if (hashes == NULL || status.st_size == 0 ||
        (strcmp(name, INDEX_NAME) == 0 && json_object_get(hashes, name) != NULL))
        return true;
    json_t *hash cleanup(json_release) = hash_of(directory, name);
    return json_equal(hash, json_object_get(hashes, name)) ||
           (scenario != NULL && strcmp(name, SCENARIO_NAME) == 0 &&
            file_read(path, strlen(scenario) + 1, &text) &&
            bytes_equal(buf_view(&text), bytes_text(scenario)));
}

/* ---- Directories ---- */

static bool has_result(const char *directory)
{
    char *path cleanup(text_release) = text_new("%s/result.json", directory);
    int fd = file_open_regular(path, O_RDONLY);
    FILE *file = fd < 0 ? NULL : fdopen(fd, "r");
    if (file == NULL)
        return false;
    json_t *result cleanup(json_release) = json_loadf(file, JSON_REJECT_DUPLICATES, NULL);
    fclose(file);
    const json_t *run = json_object_get(result, "run");
    return json_is_integer(json_object_get(result, "version")) &&
           json_is_string(json_object_get(run, "tidemark"));
}

bool output_guard_check(const char *directory, enum output_kind kind, const char *scenario,
                        struct buf *error)
{
    char *path cleanup(text_release) = text_new("%s/" MARK, directory);
    struct buf mark cleanup(buf_deinit) = {0};
    struct text_list ours cleanup(text_list_deinit) = {0};
    if (paths_is_empty(directory) || errno == ENOENT)
        return true;
    if (errno != ENOTEMPTY)
        return text_fail(error, "directory %s can't be read: %s", directory, strerror(errno));
    if (!file_read_regular(path, MARK_BYTES_MAX, &mark) && !has_result(directory))
        return text_fail(
            error,
            "directory %s holds files that are not of a run, and reports could take the place "
            "of some: choose one that is new or empty with --out DIR",
            directory);
    json_t *seal cleanup(json_release) = json_limit_parse(bytes_text(buf_text(&mark)), 0);
    list_entries(directory, kind, &ours);
    for (uint32_t i = 0; i < ours.count; i++)
        if (!is_replaceable(directory, ours.at[i], json_object_get(seal, "files"), scenario))
            return text_fail(error,
                             "%s/%s is not as Tidemark wrote it, and would be replaced: move it, "
                             "or choose another place with --out DIR",
                             directory, ours.at[i]);
    return true;
}

bool output_guard_mark(const char *directory, struct buf *error)
{
    char *path cleanup(text_release) = text_new("%s/" MARK, directory);
    return file_write(path, bytes_literal("Tidemark writes the reports of a run here.\n")) ||
           text_fail(error, "directory %s can't be written: %s", directory, strerror(errno));
}

/* If the mark cannot be written, the directory counts as that of a killed run. */
void output_guard_seal(const char *directory, enum output_kind kind)
{
    char *path cleanup(text_release) = text_new("%s/" MARK, directory);
    struct text_list ours cleanup(text_list_deinit) = {0};
    struct buf text cleanup(buf_deinit) = {0};
    json_t *hashes = json_object();
    list_entries(directory, kind, &ours);
    for (uint32_t i = 0; i < ours.count; i++)
        json_object_set_new(hashes, ours.at[i], hash_of(directory, ours.at[i]));
    text_document_take(json_pack("{s:o}", "files", hashes), &text);
    (void)file_write(path, buf_view(&text));
}

/* The mark goes last, and stays beside the user's files, so that the next run may use the folder.
 */
bool output_guard_clear(const char *directory, enum output_kind kind, struct buf *error)
{
    struct text_list ours cleanup(text_list_deinit) = {0};
    if (access(directory, F_OK) != 0)
        return true;
    if (!output_guard_mark(directory, error))
        return false;
    const bool all = list_entries(directory, kind, &ours) == 0 && kind != OUTPUT_DRILL;
    if (all)
        text_list_extend(&ours, OUTPUT_LOCK, OUTPUT_SEAL, MARK, NULL);
    for (uint32_t i = 0; i < ours.count; i++) {
        char *path cleanup(text_release) = text_new("%s/%s", directory, ours.at[i]);
        if (unlink(path) != 0 && errno != ENOENT)
            return text_fail(error, "%s can't be removed: %s", path, strerror(errno));
    }
    if (all)
        (void)rmdir(directory); /* a link or a mount stays, and is empty */
    return true;
}

bool output_guard_has_only_ours(const char *directory, enum output_kind kind)
{
    struct text_list ours cleanup(text_list_deinit) = {0};
    return list_entries(directory, kind, &ours) == 0;
}

bool output_guard_check_space(const char *directory, uint64_t space, struct buf *error)
{
    if (space >= OUTPUT_BYTES_MIN)
        return true;
    return text_fail(error,
                     "only %" PRIu64 " MiB are free under %s, and a run begins with %" PRIu64
                     " at least: make room, or choose another place with --out DIR",
                     space >> 20, directory, (uint64_t)OUTPUT_BYTES_MIN >> 20);
}
