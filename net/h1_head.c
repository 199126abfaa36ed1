/* SPDX-License-Identifier: Apache-2.0 */
/* The head of a request. The parser's callbacks for its pieces note where they lie, and
 * h1_head_complete judges the whole.
 *
 * http_parser spends about twenty instructions on each byte of a header, and it acts on five
 * headers only. So it gets a head line by line, and not the plain lines of other headers: a token,
 * a colon, a printable value, CR LF. It sees every other line, and it alone decides where a request
 * ends.
 *
 *     POST / HTTP/1.1            the parser
 *     Authorization: AWS4-...    h1_take_plain_lines
 *     Content-Length: 61         the parser */

#include "net/h1_internal.h"

#include <string.h>

int h1_url_piece(struct http_parser *parser, const char *at, size_t len)
{
    struct h1 *h1 = parser->data;
    struct bytes *path = &h1->receiving->request.path;
    if (path->len == 0) {
        path->at = (const uint8_t *)at;
        h1->start = h1_offset(h1, at);
    }
    path->len += len;
    return 0;
}

/* The parser also acts on a name that only begins with Transfer-Encoding. */
static bool parser_reads_value(struct bytes name)
{
    return http_is_framing(name) || bytes_is(name, "upgrade") ||
           bytes_is(name, "proxy-connection") ||
           (name.at[0] == 't' && bytes_starts_with(name, bytes_literal("transfer-encoding")));
}

/* The length of the plain line at the front, whose name is then in lower case; 0 if there is none.
 */
static size_t read_plain_line(uint8_t *at, size_t len, struct http_header *ret)
{
    size_t colon = 0;
    for (uint8_t lower; colon < len && (lower = http_token[at[colon]]) != 0; colon++)
        at[colon] = lower;
    if (colon == 0 || colon == len || at[colon] != ':' || parser_reads_value(bytes_make(at, colon)))
        return 0;
    size_t end = http_printable_end(bytes_make(at, len), colon + 1);
    if (len - end < 2 || at[end] != '\r' || at[end + 1] != '\n')
        return 0;
    ret->name = bytes_make(at, colon);
    ret->value = http_trim(bytes_make(at + colon + 1, end - colon - 1));
    return ret->value.len > 0 ? end + 2 : 0;
}

bool h1_before_header(const struct h1 *h1)
{
    /* The parser tells of an empty value only when it has seen the next line. It takes a line end
     * for a letter of "HTTP". */
    return h1->receiving && !h1->receiving->head_done && h1->start != SIZE_MAX && h1->in_value &&
           h1->parser.http_major != 0 && h1->block->at[h1->parsed - 1] == '\n';
}

void h1_take_plain_lines(struct h1 *h1)
{
    struct block *block = h1->block;
    struct exchange *exchange = h1->receiving;
    if (!h1_before_header(h1) || h1->host->limits->verbatim)
        return;
    while (exchange->head.count < HTTP_HEADERS_MAX) {
        struct http_header header;
        size_t len = read_plain_line(block->at + h1->parsed, block->len - h1->parsed, &header);
        if (len == 0)
            return;
        *head_push(&exchange->head) = header;
        h1->parsed += len;
    }
}

int h1_name_piece(struct http_parser *parser, const char *at, size_t len)
{
    struct h1 *h1 = parser->data;
    struct exchange *exchange = h1->receiving;
    if (exchange->head_done)
        return 0; /* trailers: allowed, and of no use to us */
    struct head *head = &exchange->head;
    if (h1->in_value) {
        if (head->count == HTTP_HEADERS_MAX)
            return h1_fail(h1, 431);
        h1->in_value = false;
        head_push(head)->name.at = (const uint8_t *)at;
    }
    struct http_header *header = &head->at[head->count - 1];
    header->name.len += len;
    if (h1->host->limits->verbatim)
        buf_append(&exchange->sent_names, at, len);
    struct block *block = h1->block;
    size_t end = h1_offset(h1, at) + len;
    if (end == block->len)
        return 0; /* else the parser has stopped at the name's colon */
    if (!http_lower_name(block->at + h1_offset(h1, header->name.at), header->name.len))
        return h1_fail(h1, 400);
    return 0;
}

/* Between a name and its value stand a colon and blanks; a line end there, or inside the value, is
 * the folding that RFC 9112 section 5.2 tells servers to refuse. */
static bool is_unfolded(const struct http_header *header, const uint8_t *value)
{
    for (const uint8_t *at = header->name.at + header->name.len; at < value; at++)
        if (*at != ':' && *at != ' ' && *at != '\t')
            return false;
    return true;
}

int h1_value_piece(struct http_parser *parser, const char *text, size_t len)
{
    struct h1 *h1 = parser->data;
    struct exchange *exchange = h1->receiving;
    if (exchange->head_done)
        return 0;
    const uint8_t *at = (const uint8_t *)text;
    struct http_header *header = &exchange->head.at[exchange->head.count - 1];
    h1->in_value = true;
    if (!http_is_value(bytes_make(at, len)))
        return h1_fail(h1, 400);
    if (header->value.len == 0) {
        if (len && !is_unfolded(header, at))
            return h1_fail(h1, 400);
        header->value.at = at;
    } else if (len && at != header->value.at + header->value.len) {
        return h1_fail(h1, 400);
    }
    header->value.len += len;
    return 0;
}

/* "http://host/path" and "*" are legal too; the handler sees a path. */
static bool settle_path(struct exchange *exchange)
{
    struct http_request *request = &exchange->request;
    if (request->path.len == 0)
        return false;
    if (request->path.at[0] == '/' || bytes_is(request->path, "*") ||
        bytes_is(request->method, "CONNECT"))
        return true;
    struct http_parser_url url;
    http_parser_url_init(&url);
    if (request->path.len > UINT16_MAX ||
        http_parser_parse_url((const char *)request->path.at, request->path.len, 0, &url) != 0)
        return false;
    if (!(url.field_set & 1u << UF_HOST))
        return false;
    struct bytes whole = request->path;
    uint32_t host_at = url.field_data[UF_HOST].off;
    uint32_t host_end = host_at + url.field_data[UF_HOST].len;
    if (url.field_set & 1u << UF_PORT)
        host_end = url.field_data[UF_PORT].off + url.field_data[UF_PORT].len;
    request->host = bytes_make(whole.at + host_at, host_end - host_at);
    if (url.field_set & 1u << UF_PATH)
        request->path = bytes_make(whole.at + url.field_data[UF_PATH].off,
                                   whole.len - url.field_data[UF_PATH].off);
    else
        request->path = bytes_literal("/");
    return true;
}

/* The headers that decide how the message is read. Returns 0 or the status to refuse with. */
static int settle_headers(struct h1 *h1, struct exchange *exchange)
{
    uint32_t host_count = 0;
    struct head *head = &exchange->head;
    struct bytes host = BYTES_NONE;
    for (uint32_t i = 0; i < head->count; i++) {
        struct http_header *header = &head->at[i];
        header->value = http_trim(header->value);
        if (header->name.len == 4 && memcmp(header->name.at, "host", 4) == 0) {
            host = header->value;
            host_count++;
        } else if (bytes_is(header->name, "expect") && header->value.len > 0) {
            if (!http_equal_nocase(header->value, "100-continue"))
                return 417;
            exchange->wants_continue = !exchange->is_http10;
        } else if (header->name.len == 17 &&
                   memcmp(header->name.at, "transfer-encoding", 17) == 0) {
            /* HTTP/1.0 knows no chunks: a proxy between may have read another length. */
            if (exchange->is_http10)
                return 400;
            if (!http_equal_nocase(header->value, "chunked"))
                return 501;
        }
    }
    if (host_count > 1 || (host_count == 0 && !exchange->is_http10))
        return 400;
    if (exchange->request.host.len == 0)
        exchange->request.host = host;
    if (!(h1->parser.flags & F_CHUNKED) && h1->parser.content_length != UINT64_MAX &&
        h1->parser.content_length > h1->host->limits->body_bytes_max)
        return 413;
    return 0;
}

int h1_head_complete(struct http_parser *parser)
{
    struct h1 *h1 = parser->data;
    struct exchange *exchange = h1->receiving;
    if (exchange->head_done)
        return 0;
    exchange->head_done = true;
    parser->upgrade = 0; /* an offer (h2c, websocket) that we decline by answering as usual */
    if (parser->http_major != 1)
        return h1_fail(h1, 505);
    exchange->is_http10 = parser->http_minor == 0;
    const char *method = http_method_str((enum http_method)parser->method);
    exchange->request.method = bytes_text(method);
    exchange->is_head = parser->method == HTTP_HEAD;
    exchange->keep_alive = http_should_keep_alive(parser) && parser->method != HTTP_CONNECT;
    if (exchange->head.count) {
        const struct http_header *last = &exchange->head.at[exchange->head.count - 1];
        if (!h1->in_value)
            return h1_fail(h1, 400);
        const uint8_t *end =
            last->value.len ? last->value.at + last->value.len : last->name.at + last->name.len;
        if (h1_offset(h1, end) - h1->start > h1->host->limits->head_bytes_max)
            return h1_fail(h1, 431);
    }
    if (!settle_path(exchange))
        return h1_fail(h1, 400);
    int status = settle_headers(h1, exchange);
    if (status)
        return h1_fail(h1, status);
    if (!(parser->flags & F_CHUNKED) &&
        (parser->content_length == 0 || parser->content_length == UINT64_MAX))
        exchange->wants_continue = false;
    h1_continue(h1);
    return 0;
}
