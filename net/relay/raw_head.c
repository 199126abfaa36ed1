/* SPDX-License-Identifier: Apache-2.0 */

#include "net/relay/raw_head.h"

#include <strings.h>

#include "net/http.h"

/* With its line break. */
static struct bytes take_line(struct bytes *from)
{
    const uint8_t *end = memchr(from->at, '\n', from->len);
    struct bytes line = BYTES_NONE;
    (void)bytes_take(from, end == NULL ? from->len : (size_t)(end + 1 - from->at), &line);
    return line;
}

static bool is_blank(struct bytes line)
{
    return line.len == 0 || line.at[0] == '\r' || line.at[0] == '\n';
}

/* Blank lines may come before a message. */
static struct bytes take_first_line(struct bytes *from)
{
    while (from->len > 0 && is_blank(*from))
        from->at++, from->len--;
    return take_line(from);
}

static bool is_header(struct bytes line, const char *name)
{
    size_t len = strlen(name);
    return line.len > len && line.at[len] == ':' &&
           strncasecmp((const char *)line.at, name, len) == 0;
}

struct bytes raw_head_find(struct bytes head, const char *name)
{
    for (take_first_line(&head); !is_blank(head);) {
        struct bytes line = take_line(&head);
        if (!is_header(line, name))
            continue;
        while (line.at[line.len - 1] == '\n' || line.at[line.len - 1] == '\r')
            line.len--;
        return http_trim(bytes_make(line.at + strlen(name) + 1, line.len - strlen(name) - 1));
    }
    return BYTES_NONE;
}

void raw_head_mark(struct bytes *from, const char *mark, bool last, struct buf *to)
{
    buf_append_bytes(to, take_first_line(from));
    buf_append_text(to, mark);
    while (last && !is_blank(*from)) {
        struct bytes line = take_line(from);
        if (!is_header(line, "connection") && !is_header(line, "keep-alive"))
            buf_append_bytes(to, line);
    }
    buf_append_text(to, last ? "connection: close\r\n" : "");
}
