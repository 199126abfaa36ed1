/* SPDX-License-Identifier: Apache-2.0 */
/* See copies_directory.h. A store that has lost some of its files can still open, and call itself
 * whole. So the file ERASING exists from before the first file goes until after the last.
 *
 * Files are named by whole paths, because the harness's disk shim follows only those. */

#include "region/process/store/copies_directory.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdio.h>
#include <unistd.h>

#include "conflict/base/alloc.h"
#include "region/copies/member_names.h"
#include "region/process/base/directories.h"
#include "region/process/store/store_open.h"

#define MARK "ZONES\n"
#define ERASING "ERASING"

static const char *join(struct buf *path, const char *directory, const char *name)
{
    buf_reset(path);
    buf_printf(path, "%s/%s", directory, name);
    return buf_text(path);
}

static bool fail(const char *directory, char *error, size_t error_len)
{
    char reason[128];
    snprintf(error, error_len, "cannot change data directory %s: %s", directory,
             strerror_r(errno, reason, sizeof(reason)));
    return false;
}

/* Not every file system can sync a directory. */
static bool sync_directory(const char *directory)
{
    int file = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (file < 0)
        return false;
    bool synced = fsync(file) == 0 || errno == EINVAL;
    close(file);
    return synced;
}

static bool write_file(const char *directory, const char *name, struct bytes content)
{
    struct buf path cleanup(buf_deinit) = {0};
    int file = open(join(&path, directory, name), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
    if (file < 0)
        return false;
    errno = ENOSPC; /* a short write sets none */
    bool written = write(file, content.at, content.len) == (ssize_t)content.len && fsync(file) == 0;
    close(file);
    return written && sync_directory(directory);
}

bool copies_directory_is_marked(const char *directory)
{
    struct buf path cleanup(buf_deinit) = {0};
    char content[sizeof(MARK)];
    int file = open(join(&path, directory, "CURRENT"), O_RDONLY | O_CLOEXEC);
    if (file < 0)
        return false;
    ssize_t len = read(file, content, sizeof(content));
    close(file);
    return len > 0 && bytes_is(bytes_make(content, (size_t)len), MARK);
}

static bool make_members(const char *directory, char *error, size_t error_len)
{
    struct buf path cleanup(buf_deinit) = {0};
    if (!copies_directory_is_marked(directory) &&
        !write_file(directory, "CURRENT", bytes_literal(MARK)))
        return fail(directory, error, error_len);
    for (uint32_t i = 0; i < COPIES_MEMBERS; i++)
        if (!directories_make(join(&path, directory, copies_member_name(i)), error, error_len))
            return false;
    return sync_directory(directory) || fail(directory, error, error_len);
}

int copies_directory_claim(const char *directory, char *error, size_t error_len)
{
    if (!directories_make(directory, error, error_len))
        return -1;
    int lock = store_take_lock(directory);
    if (lock >= 0 && make_members(directory, error, error_len))
        return lock;
    if (lock >= 0)
        close(lock);
    else if (errno == EAGAIN)
        snprintf(error, error_len, "data directory %s is in use by another process", directory);
    else
        fail(directory, error, error_len);
    return -1;
}

bool copies_directory_condemn(const char *directory, char *error, size_t error_len)
{
    return directories_make(directory, error, error_len) &&
           (write_file(directory, ERASING, bytes_literal("")) || fail(directory, error, error_len));
}

/* Leaves directories alone, such as the lost+found of a disk that is mounted here. */
static bool erase(const char *directory)
{
    struct buf path cleanup(buf_deinit) = {0};
    DIR *entries = opendir(directory);
    if (!entries)
        return false;
    bool good = true;
    for (const struct dirent *entry; good && (entry = readdir(entries)) != NULL;)
        good = strcmp(entry->d_name, ERASING) == 0 ||
               unlink(join(&path, directory, entry->d_name)) == 0 || errno == EISDIR;
    closedir(entries);
    return good && sync_directory(directory) && unlink(join(&path, directory, ERASING)) == 0 &&
           sync_directory(directory);
}

static bool has_file(const char *directory, const char *pattern)
{
    DIR *entries = opendir(directory);
    if (!entries)
        return false;
    bool found = false;
    for (const struct dirent *entry; !found && (entry = readdir(entries)) != NULL;)
        found = fnmatch(pattern, entry->d_name, 0) == 0;
    closedir(entries);
    return found;
}

struct store *copies_directory_open(const struct store_leveldb_config *config, bool reads_all,
                                    char *error, size_t error_len, bool *ret_damaged)
{
    const char *directory = config->directory;
    *ret_damaged = false;
    if (has_file(directory, ERASING) && !erase(directory)) {
        fail(directory, error, error_len);
        return NULL;
    }
    /* LevelDB would begin a new store, and take the old one's position from its log. */
    if (has_file(directory, "*.log") && !has_file(directory, "CURRENT")) {
        snprintf(error, error_len, "%s: the file CURRENT is missing", directory);
        *ret_damaged = true;
        return NULL;
    }
    return store_try_open(config, reads_all, error, error_len, ret_damaged);
}
