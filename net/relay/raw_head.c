/* SPDX-License-Identifier: Apache-2.0 */

#include "net/relay/raw_head.h"

#include <strings.h>

#include "conflict/base/alloc.h"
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

/* Trims the rest of a line after the header's name. */
static struct bytes value_of(struct bytes rest)
{
    while (rest.len > 0 && (rest.at[rest.len - 1] == '\n' || rest.at[rest.len - 1] == '\r'))
        rest.len--;
    return http_trim(rest);
}

struct bytes raw_head_find(struct bytes head, const char *name)
{
    for (take_first_line(&head); !is_blank(head);) {
        struct bytes line = take_line(&head);
        if (is_header(line, name))
            return value_of(bytes_make(line.at + strlen(name) + 1, line.len - strlen(name) - 1));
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

void raw_head_forward(struct bytes *from, const char *client, uint16_t port, struct buf *to)
{
    const struct bytes head = *from;
    struct buf chain cleanup(buf_deinit) = {0};
    bool in_chain = false;
    buf_append_bytes(to, take_first_line(from));
    while (!is_blank(*from)) {
        struct bytes line = take_line(from), name;
        if (*line.at != ' ' && *line.at != '\t') { /* else it continues the line before */
            in_chain = is_header(line, "x-forwarded-for");
            (void)bytes_take(&line, in_chain ? strlen("x-forwarded-for:") : 0, &name);
        }
        if (!in_chain) {
            buf_append_bytes(to, line);
        } else if (value_of(line).len > 0) {
            buf_append_bytes(&chain, value_of(line));
            buf_append_text(&chain, ", ");
        }
    }
    buf_printf(to, "X-Forwarded-For: %s%s\r\n", buf_text(&chain), client);
    if (raw_head_find(head, "x-forwarded-proto").at == NULL)
        buf_append_text(to, "X-Forwarded-Proto: http\r\n");
    if (raw_head_find(head, "x-forwarded-port").at == NULL)
        buf_printf(to, "X-Forwarded-Port: %u\r\n", port);
}
