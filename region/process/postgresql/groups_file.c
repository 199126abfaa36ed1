/* SPDX-License-Identifier: Apache-2.0 */
/* See groups_file.h. The file is overwritten in place, within one sector:
 *
 *   format 1 | durable 8 | owner 8 | timeline 4 | CRC-32C 4 */

#include "region/process/postgresql/groups_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <unistd.h>

#include "conflict/base/alloc.h"
#include "conflict/base/crc32c.h"
#include "region/process/store/store_postgresql.h"

enum { FORMAT = 1, READ_BYTES_MAX = 64 };

void groups_record_encode(const struct groups_record *record, struct buf *to)
{
    buf_reset(to);
    buf_append_u8(to, FORMAT);
    buf_append_be64(to, record->durable);
    buf_append_be64(to, record->owner);
    buf_append_be32(to, record->timeline);
    buf_append_be32(to, crc32c(0, buf_view(to)));
}

bool groups_record_decode(struct bytes from, struct groups_record *ret)
{
    struct groups_record record;
    struct bytes rest = from;
    uint8_t format;
    uint32_t crc;
    if (!bytes_take_u8(&rest, &format) || format != FORMAT ||
        !bytes_take_be64(&rest, &record.durable) || !bytes_take_be64(&rest, &record.owner) ||
        !bytes_take_be32(&rest, &record.timeline) || !bytes_take_be32(&rest, &crc) ||
        rest.len > 0 || crc != crc32c(0, bytes_make(from.at, from.len - sizeof(crc))))
        return false;
    *ret = record;
    return true;
}

/* NULL, or why the file cannot be used. */
static const char *load(struct groups_file *file)
{
    uint8_t content[READ_BYTES_MAX];
    if (file->descriptor < 0)
        return strerror(errno);
    if (flock(file->descriptor, LOCK_EX | LOCK_NB) != 0)
        return errno == EWOULDBLOCK
                   ? "another process uses this data directory; a spare needs a --data of its own"
                   : strerror(errno);
    ssize_t len = read(file->descriptor, content, sizeof(content));
    if (len < 0)
        return strerror(errno);
    if (len > 0 && !groups_record_decode(bytes_make(content, (size_t)len), &file->record))
        return "the file is damaged. Delete it to go on with the rows that the server has";
    return NULL;
}

static char *path_in(const char *directory)
{
    struct buf path = {0};
    buf_printf(&path, "%s/" STORE_GROUPS_FILE, directory);
    buf_append_u8(&path, 0);
    return (char *)path.at;
}

struct groups_record groups_file_peek(const char *directory)
{
    struct groups_record record = {0};
    uint8_t content[READ_BYTES_MAX];
    char *path = path_in(directory);
    int descriptor = open(path, O_RDONLY | O_CLOEXEC);
    free(path);
    if (descriptor < 0)
        return record;
    ssize_t len = read(descriptor, content, sizeof(content));
    if (len > 0)
        (void)groups_record_decode(bytes_make(content, (size_t)len), &record);
    close(descriptor);
    return record;
}

bool groups_file_open(struct groups_file *file, const char *directory, char *error,
                      size_t error_len)
{
    *file = (struct groups_file){.path = path_in(directory)};
    file->descriptor = open(file->path, O_RDWR | O_CREAT | O_CLOEXEC, 0644);
    const char *problem = load(file);
    if (problem) {
        snprintf(error, error_len, "%s: %s", file->path, problem);
        groups_file_close(file);
    }
    return !problem;
}

bool groups_file_save(struct groups_file *file, bool sync)
{
    struct buf *encoded = &file->encoded;
    groups_record_encode(&file->record, encoded);
    errno = ENOSPC; /* a short write sets none */
    return pwrite(file->descriptor, encoded->at, encoded->len, 0) == (ssize_t)encoded->len &&
           (!sync || fdatasync(file->descriptor) == 0);
}

void groups_file_close(struct groups_file *file)
{
    if (file->descriptor >= 0)
        close(file->descriptor);
    free(file->path);
    buf_deinit(&file->encoded);
}
