/* SPDX-License-Identifier: Apache-2.0 */
/* Files are shared by hard links where nobody will write to them, and copied otherwise.
 *
 * LevelDB never changes a finished table file. An unfinished one is named by no manifest of the
 * baseline, so its content does not matter. LevelDB appends to the log and the manifest of an open
 * store, so a take copies these. When it opens a store, it only reads the old log, manifest and
 * CURRENT, and then replaces them (`reuse_logs` is off). So a restore links these too. */

#include "chaos/cluster/baseline_files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include "chaos/base/text/file.h"
#include "chaos/base/text/text.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/region_id.h"
#include "region/copies/member_names.h"

#define DRAFT "tidemark.baseline.new"
#define GROUPS "GROUPS" /* of a store in PostgreSQL; a reset does not take its number back */
#define LOGS "[0-9]*.log"

enum { HELD_OPEN_MAX = 512, COPY_STEP_BYTES = 1 << 30 };
/* Below LOW_SPACE_BYTES, a reset counts its space. A file may take FILE_SLACK_BYTES beyond its
 * size, for whole blocks and for the files that a starting Region adds. */
enum { LOW_SPACE_BYTES = 256 * 1024 * 1024, FILE_SLACK_BYTES = 16 * 1024 };

static const struct baseline_names {
    const char *directory, *mark;
} levels[BASELINE_LEVEL_COUNT] = {
    [BASELINE_OWN] = {"tidemark.baseline", "tidemark.resetting"},
    [BASELINE_PUSHED] = {"tidemark.baseline.pushed", "tidemark.resetting.pushed"},
    [BASELINE_LATER] = {"tidemark.baseline.later", "tidemark.resetting.later"},
};

/* One pass over a directory tree. Functions that return false have set errno and `failed`. */
struct file_pass {
    struct baseline_files *files;
    enum baseline_level level; /* of the baseline that the pass works on */
    bool restoring;
    bool low_space;
    uint64_t log_bytes;
    off_t needed_bytes; /* that a reset writes, less those that it frees */
    char failed[NAME_MAX + 1];
};

/* `to` is the directory that corresponds to `from`, or -1 if the pass has none. */
typedef bool file_visit(struct file_pass *pass, int from, int to, const char *name);

static bool fail(struct file_pass *pass, const char *name)
{
    int reason = errno;
    if (pass->failed[0] == 0)
        snprintf(pass->failed, sizeof(pass->failed), "%s", name);
    errno = reason;
    return false;
}

static int open_directory(int parent, const char *name)
{
    return openat(parent, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

/* Not every file system can sync a directory. */
static bool sync_file(int file)
{
    return fsync(file) == 0 || errno == EINVAL;
}

static bool each_entry(struct file_pass *pass, int from, int to, file_visit *visit)
{
    struct dirent **entries;
    int count = scandirat(from, ".", &entries, NULL, NULL);
    if (count < 0)
        return false;
    bool good = true;
    for (int i = 0; i < count; i++) {
        const char *name = entries[i]->d_name;
        if (good && strcmp(name, ".") != 0 && strcmp(name, "..") != 0)
            good = visit(pass, from, to, name) || fail(pass, name);
        free(entries[i]);
    }
    free(entries);
    return good;
}

/* ---- Names ---- */

/* `patterns` ends with NULL. */
static bool matches(const char *name, const char *const *patterns)
{
    while (*patterns != NULL && fnmatch(*patterns, name, 0) != 0)
        patterns++;
    return *patterns != NULL;
}

static bool is_region(const char *name, size_t len)
{
    return region_id_find(bytes_make(name, len)) != REGION_ID_NONE;
}

/* For an entry of the data directory. */
static bool holds_data(const char *name)
{
    static const char *const of_cluster[] = {"homes.json", "forgotten.json", "lost", NULL};
    static const char *const of_region[] = {
        "", ".epoch", ".status", ".aws", ".forgotten-[0-9]*", ".damaged-[0-9]*", ".due-*", NULL};
    size_t len = strcspn(name, ".");
    return matches(name, of_cluster) || (is_region(name, len) && matches(name + len, of_region));
}

/* For an entry of a store: the subdirectories of --copies 3, which are stores themselves. */
static bool is_member(const char *name)
{
    for (uint32_t i = 0; i < COPIES_MEMBERS; i++)
        if (strcmp(name, copies_member_name(i)) == 0)
            return true;
    return false;
}

/* -1: it is none. */
static int open_member(int store, const char *name)
{
    return is_member(name) ? open_directory(store, name) : -1;
}

static bool is_shared(const struct file_pass *pass, const char *name)
{
    static const char *const tables[] = {"[0-9]*.ldb", "[0-9]*.sst", NULL};
    static const char *const replaced[] = {LOGS, "MANIFEST-[0-9]*", "CURRENT", NULL};
    return matches(name, tables) || (pass->restoring && matches(name, replaced));
}

/* Files of a store that hold none of its data. Their owner makes them anew. */
static bool is_scratch(const char *name)
{
    static const char *const names[] = {"LOCK", "LOG", "LOG.old", "*.dbtmp", "spare", NULL};
    return matches(name, names);
}

/* ---- Removing ---- */

uint32_t baseline_files_open_max(void)
{
    uint32_t affordable = (uint32_t)getdtablesize() / 16;
    return affordable < HELD_OPEN_MAX ? affordable : HELD_OPEN_MAX;
}

/* Leaves directories alone, such as the lost+found of a disk that is mounted as a store. */
static bool remove_file(struct file_pass *pass, int directory, int unused, const char *name)
{
    (void)unused;
    struct buf *removed = &pass->files->removed;
    struct stat status;
    if (fstatat(directory, name, &status, AT_SYMLINK_NOFOLLOW) != 0)
        return errno == ENOENT;
    if (S_ISDIR(status.st_mode))
        return true;
    if (!pass->low_space && status.st_nlink == 1 && status.st_size > 0 &&
        removed->len < baseline_files_open_max() * sizeof(int)) {
        int file = openat(directory, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
        if (file >= 0)
            buf_append(removed, &file, sizeof(file));
    }
    return unlinkat(directory, name, 0) == 0;
}

/* Follows no symbolic link. A missing entry is no failure. */
static bool remove_tree(struct file_pass *pass, int parent, int unused, const char *name)
{
    int directory cleanup(file_close) =
        openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (directory < 0)
        return remove_file(pass, parent, unused, name);
    return each_entry(pass, directory, -1, remove_tree) &&
           unlinkat(parent, name, AT_REMOVEDIR) == 0;
}

static file_visit remove_store_file;

/* The directory stays: it may be a mount point or a link to another disk. */
static bool empty_store(struct file_pass *pass, int parent, const char *name)
{
    int store cleanup(file_close) = open_directory(parent, name);
    if (store < 0)
        return errno == ENOTDIR ? remove_file(pass, parent, -1, name) : errno == ENOENT;
    return each_entry(pass, store, -1, remove_store_file);
}

static bool remove_store_file(struct file_pass *pass, int store, int unused, const char *name)
{
    if (is_member(name))
        return empty_store(pass, store, name);
    return strcmp(name, GROUPS) == 0 || remove_file(pass, store, unused, name);
}

static bool remove_data(struct file_pass *pass, int data, int unused, const char *name)
{
    if (!holds_data(name))
        return true;
    if (!is_region(name, strlen(name)))
        return remove_tree(pass, data, unused, name);
    return empty_store(pass, data, name);
}

static void close_removed(struct buf *removed)
{
    for (size_t at = 0; at < removed->len; at += sizeof(int)) {
        int file;
        memcpy(&file, removed->at + at, sizeof(file));
        close(file);
    }
    buf_deinit(removed);
}

struct file_release {
    uv_work_t work;
    struct buf removed;
};

static void release(uv_work_t *work)
{
    close_removed(&container_of(work, struct file_release, work)->removed);
}

static void on_released(uv_work_t *work, int status)
{
    check(status == 0);
    free(container_of(work, struct file_release, work));
}

void baseline_files_release(struct baseline_files *files, struct loop *loop)
{
    if (files->removed.len == 0)
        return;
    struct file_release *job = xmalloc(sizeof(*job));
    job->removed = files->removed;
    buf_init(&files->removed);
    check(uv_queue_work(&loop->uv, &job->work, release, on_released) == 0);
}

/* ---- Mirroring ---- */

static bool copy_file(const struct file_pass *pass, int from, int to, const char *name, mode_t mode)
{
    int source cleanup(file_close) = openat(from, name, O_RDONLY | O_CLOEXEC);
    if (source < 0)
        return false;
    int target cleanup(file_close) =
        openat(to, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
    if (target < 0)
        return false;
    for (ssize_t len; (len = sendfile(target, source, NULL, COPY_STEP_BYTES)) != 0;)
        if (len < 0 && errno != EINTR)
            return false;
    return !pass->restoring || !pass->files->durable || sync_file(target);
}

static bool mirror_file(struct file_pass *pass, int from, int to, const char *name)
{
    struct stat status;
    if (is_scratch(name) || strcmp(name, GROUPS) == 0)
        return true;
    if (fstatat(from, name, &status, 0) != 0)
        return errno == ENOENT; /* a link to nothing */
    if (!S_ISREG(status.st_mode))
        return true;
    if (is_shared(pass, name) && linkat(from, name, to, name, AT_SYMLINK_FOLLOW) == 0)
        return true;
    return copy_file(pass, from, to, name, status.st_mode & 0777);
}

static file_visit mirror_store;

static bool mirror_store_entry(struct file_pass *pass, int from, int to, const char *name)
{
    return (is_member(name) ? mirror_store : mirror_file)(pass, from, to, name);
}

static bool mirror_store(struct file_pass *pass, int from, int to, const char *name)
{
    int source cleanup(file_close) = open_directory(from, name);
    if (source < 0)
        return errno == ENOTDIR ? mirror_file(pass, from, to, name) : errno == ENOENT;
    if (mkdirat(to, name, 0700) != 0 && errno != EEXIST)
        return false;
    int target cleanup(file_close) = open_directory(to, name);
    return target >= 0 && each_entry(pass, source, target, mirror_store_entry);
}

static bool mirror_data(struct file_pass *pass, int from, int to, const char *name)
{
    return !holds_data(name) || mirror_store(pass, from, to, name);
}

bool baseline_files_copy_store(const char *from, const char *to)
{
    int source cleanup(file_close) = open_directory(AT_FDCWD, from);
    if (source < 0 || mkdir(to, 0700) != 0)
        return false;
    int target cleanup(file_close) = open_directory(AT_FDCWD, to);
    return target >= 0 && each_entry(&(struct file_pass){0}, source, target, mirror_store_entry);
}

bool baseline_files_copy_region(const char *from, const char *to, const char *region)
{
    struct file_pass pass = {0};
    char *epoch cleanup(text_release) = text_new("%s.epoch", region);
    int source cleanup(file_close) = open_directory(AT_FDCWD, from);
    int target cleanup(file_close) = open_directory(AT_FDCWD, to);
    return source >= 0 && target >= 0 && mirror_store(&pass, source, target, region) &&
           mirror_file(&pass, source, target, epoch);
}

/* ---- Syncing ---- */

static bool sync_tree(struct file_pass *pass, int parent, int unused, const char *name)
{
    (void)unused;
    struct stat status;
    int file cleanup(file_close) = openat(parent, name, O_RDONLY | O_CLOEXEC);
    return file >= 0 && fstat(file, &status) == 0 &&
           (!S_ISDIR(status.st_mode) || each_entry(pass, file, -1, sync_tree)) && sync_file(file);
}

static bool sync_data_directory(struct file_pass *pass, int data, int unused, const char *name)
{
    int directory cleanup(file_close) =
        holds_data(name) ? open_directory(data, name) : open_member(data, name);
    return directory < 0 ||
           (each_entry(pass, directory, unused, sync_data_directory) && sync_file(directory));
}

/* ---- Space ---- */

/* Counts the baseline's files that are copied, or that a starting Region writes anew. */
static bool count_written(struct file_pass *pass, int parent, int unused, const char *name)
{
    struct stat status;
    int directory cleanup(file_close) = open_directory(parent, name);
    if (directory >= 0)
        return each_entry(pass, directory, unused, count_written);
    if (!is_shared(pass, name) && fstatat(parent, name, &status, 0) == 0)
        pass->needed_bytes += status.st_size + FILE_SLACK_BYTES;
    return true;
}

/* Subtracts the files of a store that share no blocks with a baseline. */
static bool count_freed(struct file_pass *pass, int store, int unused, const char *name)
{
    struct stat status;
    if (fstatat(store, name, &status, AT_SYMLINK_NOFOLLOW) == 0 && S_ISREG(status.st_mode) &&
        status.st_nlink == 1)
        pass->needed_bytes -= status.st_size;
    int member cleanup(file_close) = open_member(store, name);
    return member < 0 || each_entry(pass, member, unused, count_freed);
}

static bool count_freed_data(struct file_pass *pass, int data, int unused, const char *name)
{
    int store cleanup(file_close) = holds_data(name) ? open_directory(data, name) : -1;
    return store < 0 || each_entry(pass, store, unused, count_freed);
}

/* Checks that a reset fits the disk, since one that fails halfway ends the cluster. It tries to
 * allocate the space, because root may use more than is reported as free. */
static bool has_space_for_reset(struct file_pass *pass, int data)
{
    if (!count_written(pass, data, -1, levels[pass->level].directory) ||
        !each_entry(pass, data, -1, count_freed_data))
        return false;
    if (pass->needed_bytes <= 0)
        return true;
    int trial cleanup(file_close) = openat(data, DRAFT, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (trial >= 0 && unlinkat(data, DRAFT, 0) == 0)
        errno = posix_fallocate(trial, 0, pass->needed_bytes);
    return errno != ENOSPC && errno != EDQUOT;
}

/* ---- The steps ---- */

static bool take(struct file_pass *pass, int data)
{
    const struct baseline_names *names = &levels[pass->level];
    if (!remove_tree(pass, data, -1, DRAFT) || mkdirat(data, DRAFT, 0700) != 0)
        return fail(pass, DRAFT);
    int draft cleanup(file_close) = open_directory(data, DRAFT);
    if (draft < 0 || !each_entry(pass, data, draft, mirror_data)) {
        int reason = errno;
        (void)remove_tree(pass, data, -1, DRAFT);
        errno = reason;
        return fail(pass, DRAFT);
    }
    pass->files->synced[pass->level] = false;
    pass->files->taken[pass->level] = remove_tree(pass, data, -1, names->directory) &&
                                      renameat(data, DRAFT, data, names->directory) == 0;
    return pass->files->taken[pass->level] || fail(pass, names->directory);
}

/* The baseline is synced here, and not when it is taken: most clusters are never reset. */
static bool mark(struct file_pass *pass, int data)
{
    const struct baseline_names *names = &levels[pass->level];
    struct baseline_files *files = pass->files;
    if (faccessat(data, names->directory, X_OK, 0) != 0)
        return fail(pass, names->directory);
    if (pass->low_space && !has_space_for_reset(pass, data))
        return false;
    if (files->durable && !files->synced[pass->level] &&
        !(sync_tree(pass, data, -1, names->directory) && sync_file(data)))
        return fail(pass, names->directory);
    files->synced[pass->level] = true;
    int file cleanup(file_close) = openat(data, names->mark, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    files->marked = file >= 0 && (!files->durable || sync_file(data));
    if (files->marked)
        return true;
    int reason = errno;
    (void)unlinkat(data, names->mark, 0);
    errno = reason;
    return fail(pass, names->mark);
}

static bool restore(struct file_pass *pass, int data)
{
    const struct baseline_names *names = &levels[pass->level];
    bool durable = pass->files->durable;
    int baseline cleanup(file_close) = open_directory(data, names->directory);
    if (baseline < 0)
        return fail(pass, names->directory);
    pass->restoring = true;
    if (!each_entry(pass, data, -1, remove_data) || !each_entry(pass, baseline, data, mirror_data))
        return false;
    if (durable && !(each_entry(pass, data, -1, sync_data_directory) && sync_file(data)))
        return false;
    /* A mark that came back after a power cut would undo the writes that follow the reset. */
    if (unlinkat(data, names->mark, 0) != 0 || (durable && !sync_file(data)))
        return fail(pass, names->mark);
    pass->files->marked = false;
    return true;
}

/* Removes the baseline of the pass and those above it. */
static bool discard(struct file_pass *pass, int data)
{
    for (unsigned level = pass->level; level < BASELINE_LEVEL_COUNT; level++)
        if (!remove_tree(pass, data, -1, levels[level].directory))
            return false;
    return remove_tree(pass, data, -1, DRAFT);
}

static bool recover(struct file_pass *pass, int data)
{
    for (unsigned level = 0; level < BASELINE_LEVEL_COUNT; level++) {
        pass->level = level;
        if (faccessat(data, levels[level].mark, F_OK, 0) == 0 && !restore(pass, data))
            return false;
    }
    pass->level = BASELINE_OWN;
    return discard(pass, data);
}

static bool run(struct baseline_files *files, enum baseline_level level,
                bool (*step)(struct file_pass *pass, int data), const char *failure,
                struct buf *error)
{
    struct file_pass pass = {.files = files,
                             .level = level,
                             .low_space = file_free_bytes(files->data) < LOW_SPACE_BYTES};
    int data cleanup(file_close) = open_directory(AT_FDCWD, files->data);
    if (data >= 0 && step(&pass, data))
        return true;
    return text_fail(error, "%s in %s: %s%s%s", failure, files->data, pass.failed,
                     pass.failed[0] != 0 ? ": " : "", strerror(errno));
}

bool baseline_files_recover(const char *data, struct buf *error)
{
    struct baseline_files files = {.data = data, .durable = true};
    bool good =
        run(&files, BASELINE_OWN, recover, "the last cluster's reset can't be finished", error);
    close_removed(&files.removed);
    return good;
}

static bool count_log(struct file_pass *pass, int store, int unused, const char *name)
{
    (void)unused;
    struct stat status;
    if (fnmatch(LOGS, name, 0) == 0 && fstatat(store, name, &status, 0) == 0)
        pass->log_bytes += (uint64_t)status.st_size;
    int member cleanup(file_close) = open_member(store, name);
    return member < 0 || each_entry(pass, member, -1, count_log);
}

uint64_t baseline_files_log_bytes(struct baseline_files *files, const char *region)
{
    struct file_pass pass = {.files = files};
    int data cleanup(file_close) = open_directory(AT_FDCWD, files->data);
    int store cleanup(file_close) = open_directory(data, region);
    return store >= 0 && each_entry(&pass, store, -1, count_log) ? pass.log_bytes : 0;
}

const char *baseline_files_name(const struct baseline_files *files)
{
    return levels[files->level].directory;
}

/* A failure only costs space: a take replaces what it finds. */
static void discard_from(struct baseline_files *files, enum baseline_level level)
{
    struct buf error cleanup(buf_deinit) = {0};
    if (!run(files, level, discard, "the baseline can't be removed", &error))
        fprintf(stderr, "tidemark: %s\n", buf_text(&error));
}

void baseline_files_drop_above(struct baseline_files *files, enum baseline_level level)
{
    check(!files->marked);
    if (files->level <= level)
        return;
    files->level = level;
    discard_from(files, level + 1);
}

bool baseline_files_take(struct baseline_files *files, enum baseline_level level, struct buf *error)
{
    check(!files->marked);
    if (!run(files, level, take, "no baseline can be taken", error))
        return false;
    baseline_files_drop_above(files, level);
    files->level = level;
    return true;
}

bool baseline_files_mark(struct baseline_files *files, struct buf *error)
{
    if (files->taken[files->level])
        return run(files, files->level, mark, "no reset can begin", error);
    return text_fail(error,
                     "the cluster has no baseline, for a reason in the log of `tidemark up`; "
                     "POST /v1/baseline takes one");
}

bool baseline_files_restore(struct baseline_files *files, struct buf *error)
{
    check(files->marked);
    return run(files, files->level, restore, "the baseline can't be put back", error);
}

void baseline_files_close(struct baseline_files *files)
{
    if (!files->marked)
        discard_from(files, BASELINE_OWN);
    close_removed(&files->removed);
}
