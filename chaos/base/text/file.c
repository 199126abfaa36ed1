/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/base/text/file.h"
#include "conflict/base/alloc.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

/* Keeps the errno of the first failure. */
static bool close_file(FILE *file, bool good)
{
    int reason = errno;
    if (fclose(file) != 0 && good)
        return false;
    errno = reason;
    return good;
}

/* Takes the file, which may be NULL. */
static bool read_file(FILE *file, size_t len_max, struct buf *to)
{
    if (file == NULL)
        return false;
    to->len += fread(buf_reserve(to, len_max), 1, len_max, file);
    return close_file(file, ferror(file) == 0);
}

bool file_read(const char *path, size_t len_max, struct buf *to)
{
    return read_file(fopen(path, "re"), len_max, to);
}

int file_open_regular(const char *path, int flags)
{
    struct stat status;
    int fd = open(path, flags | O_NONBLOCK | O_CLOEXEC, 0666);
    if (fd < 0 || (fstat(fd, &status) == 0 && S_ISREG(status.st_mode)))
        return fd;
    close(fd);
    errno = EINVAL;
    return -1;
}

bool file_read_regular(const char *path, size_t len_max, struct buf *to)
{
    int fd = file_open_regular(path, O_RDONLY);
    return fd >= 0 && read_file(fdopen(fd, "r"), len_max, to);
}

const char *file_error(void)
{
    return errno == EINVAL ? "it is not a regular file" : strerror(errno);
}

static bool write_file(const char *path, struct bytes text, bool durable)
{
    FILE *file = fopen(path, "we");
    if (file == NULL)
        return false;
    bool good = text.len == 0 || fwrite(text.at, 1, text.len, file) == text.len;
    return close_file(file, good && (!durable || (fflush(file) == 0 && fsync(fileno(file)) == 0)));
}

bool file_write(const char *path, struct bytes text)
{
    return write_file(path, text, false);
}

bool file_replace(const char *path, const char *text)
{
    struct buf draft cleanup(buf_deinit) = {0};
    buf_printf(&draft, "%s.new", path);
    return write_file(buf_text(&draft), bytes_text(text), true) &&
           rename(buf_text(&draft), path) == 0;
}

uint64_t file_free_bytes(const char *path)
{
    struct statvfs disk;
    if (statvfs(path, &disk) != 0 || disk.f_blocks == 0) /* ramfs has no size */
        return UINT64_MAX;
    return (uint64_t)disk.f_bavail * disk.f_frsize;
}

bool file_write_all(int fd, const void *at, size_t len)
{
    for (size_t done = 0; done < len;) {
        ssize_t written = write(fd, (const char *)at + done, len - done);
        if (written < 0 && errno != EINTR)
            return false;
        done += written < 0 ? 0 : (size_t)written;
    }
    return true;
}

void file_close(const int *fd)
{
    int reason = errno;
    if (*fd >= 0)
        close(*fd);
    errno = reason;
}
