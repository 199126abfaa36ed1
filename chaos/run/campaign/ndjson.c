/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/run/campaign/ndjson.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "chaos/base/text/file.h"
#include "chaos/base/text/text.h"
#include "conflict/base/alloc.h"

enum { CHUNK = 1 << 16 };

int ndjson_open(const char *path, int flags)
{
    return file_open_regular(path, flags | O_NOFOLLOW);
}

const char *ndjson_read(int fd, bool (*take)(void *context, struct bytes line, bool ended),
                        void *context)
{
    struct buf line cleanup(buf_deinit) = {0};
    uint8_t chunk[CHUNK];
    for (ssize_t len; (len = read(fd, chunk, sizeof(chunk))) != 0;) {
        if (len < 0 && errno == EINTR)
            continue;
        if (len < 0)
            return strerror(errno);
        for (const uint8_t *at = chunk, *end = chunk + len; at < end;) {
            const uint8_t *newline = memchr(at, '\n', (size_t)(end - at));
            buf_append(&line, at, (size_t)((newline != NULL ? newline : end) - at));
            if (line.len > SHARE_LINE_MAX)
                return "a line is longer than 8 MiB";
            if (newline == NULL)
                break;
            if (!take(context, buf_view(&line), true))
                return NULL;
            buf_reset(&line);
            at = newline + 1;
        }
    }
    if (line.len > 0)
        take(context, buf_view(&line), false);
    return NULL;
}

bool ndjson_read_in(const char *folder, const char *name,
                    bool (*take)(void *context, struct bytes line, bool ended), void *context)
{
    char *path cleanup(text_release) = text_new("%s/%s", folder, name);
    int fd cleanup(file_close) = ndjson_open(path, O_RDONLY);
    return fd >= 0 && ndjson_read(fd, take, context) == NULL;
}

static bool hash_line(void *hash, struct bytes line, bool ended)
{
    (void)ended;
    struct buf text cleanup(buf_deinit) = {0};
    buf_append_text(&text, hash);
    buf_append_bytes(&text, text_skip_byte_order_mark(line));
    buf_append_u8(&text, '\n');
    share_hash(buf_view(&text), hash);
    return true;
}

void ndjson_hash(const char *folder, const char *name, char ret[SHARE_HASH_SIZE])
{
    share_hash(bytes_literal(""), ret);
    if (!ndjson_read_in(folder, name, hash_line, ret))
        *ret = 0;
}
