/* SPDX-License-Identifier: Apache-2.0 */
/* The head of a request. The parser's callbacks for its pieces note where they lie, and
 * h1_head_complete judges the whole.
 *
 * http_parser spends about twenty instructions on each byte of a value, and most of a signed head
 * is a few long values. It acts on the values of five headers only. In any other value it only
 * looks for control characters. So h1.c passes over the printable front of such a value, and the
 * parser goes on at its last byte. The parser still sees every name and every control character,
 * and it alone decides where a line and a request end.
 *
 *     Authorization: AWS4-HMAC-SHA256 Credential=... Signature=5d67 CR LF
 *                  ^ the parser pauses                            ^ and goes on */

#include "net/h1_internal.h"

#include <string.h>

/* To pause the parser costs as much as to let it read about so many bytes. */
enum { SKIP_BYTES_MIN = 12 };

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

static bool parser_reads_value(struct bytes name)
{
    return http_is_framing(name) || bytes_is(name, "upgrade") || bytes_is(name, "proxy-connection");
}

/* Begins the header's value with what need not be parsed of `rest`, the input behind its colon. */
static void skip_printable(struct h1 *h1, struct http_header *header, struct bytes rest)
{
    struct bytes value = http_trim(bytes_make(rest.at, http_printable_end(rest, 0)));
    if (value.len <= SKIP_BYTES_MIN || parser_reads_value(header->name))
        return;
    header->value = bytes_make(value.at, value.len - 1);
    h1->skip = (size_t)(value.at - rest.at) + header->value.len;
    http_parser_pause(&h1->parser, 1);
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
    struct block *block = h1->block;
    size_t end = h1_offset(h1, at) + len;
    if (end == block->len)
        return 0; /* else the parser has stopped at the name's colon */
    if (!http_lower_name(block->at + h1_offset(h1, header->name.at), header->name.len))
        return h1_fail(h1, 400);
    skip_printable(h1, header, bytes_make(block->at + end + 1, block->len - end - 1));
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
        if (!http_is_value(header->value))
            return 400;
        header->value = http_trim(header->value);
        if (header->name.len == 4 && memcmp(header->name.at, "host", 4) == 0) {
            host = header->value;
            host_count++;
        } else if (header->name.len == 6 && memcmp(header->name.at, "expect", 6) == 0) {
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
