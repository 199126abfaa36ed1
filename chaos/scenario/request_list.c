/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/scenario/request_list.h"

#include <ctype.h>

#include "chaos/base/text/file.h"
#include "chaos/base/text/json_limit.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/text_output.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

#define SPACES " \t\r\n"
#define CAPITALS "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define NAME_CHARACTERS CAPITALS "abcdefghijklmnopqrstuvwxyz0123456789!#$%&'*+-.^_`|~"
#define HEX_DIGITS "0123456789abcdefABCDEF"
#define SAMPLE_ID "00000000-0000-4000-8000-000000000000"
enum { METHOD_BYTES_MAX = 32, QUOTED_BYTES_MAX = 48 };

void request_list_deinit(struct request_list *list)
{
    arena_deinit(&list->arena);
}

void request_fill(struct bytes text, const char id[REQUEST_ID_LEN], struct buf *to)
{
    const struct bytes mark = bytes_literal(REQUEST_ID_MARK);
    for (const uint8_t *found;
         text.len > 0 && (found = memmem(text.at, text.len, mark.at, mark.len)) != NULL;) {
        size_t len = (size_t)(found - text.at);
        buf_append(to, text.at, len);
        buf_append(to, id, REQUEST_ID_LEN);
        text = bytes_make(found + mark.len, text.len - len - mark.len);
    }
    buf_append_bytes(to, text);
}

static size_t filled_len(struct bytes text)
{
    struct buf filled cleanup(buf_deinit) = {0};
    request_fill(text, SAMPLE_ID, &filled);
    return filled.len;
}

static struct bytes trim(const char *text)
{
    text += strspn(text, SPACES);
    size_t len = strlen(text);
    while (len > 0 && strchr(SPACES, text[len - 1]) != NULL)
        len--;
    return bytes_make(text, len);
}

static bool is_utf8(const char *text)
{
    json_t *string cleanup(json_decrefp) = json_string(text);
    return string != NULL;
}

/* ---- Headers ---- */

const struct listed_header *request_list_find_header(const struct request_list *list,
                                                     const char *name)
{
    for (uint32_t i = 0; i < list->header_count; i++)
        if (bytes_is(list->headers[i].name, name))
            return &list->headers[i];
    return NULL;
}

/* Whether the header decides where a request ends, or who has sent it. */
static bool is_reserved(const char *name)
{
    static const char *const names[] = {"connection",
                                        "content-length",
                                        "expect",
                                        "keep-alive",
                                        "upgrade",
                                        "transfer-encoding",
                                        REQUEST_USER_HEADER,
                                        REQUEST_OPERATION_HEADER};
    for (size_t i = 0; i < array_len(names); i++)
        if (strcmp(name, names[i]) == 0)
            return true;
    return false;
}

/* No refusal quotes the value, because it may be a secret. */
bool request_list_add_header(struct request_list *list, const char *text, struct buf *error)
{
    size_t len = strspn(text, NAME_CHARACTERS), total = 0;
    if (list->header_count == REQUEST_LIST_MAX)
        return text_fail(error, "expected at most %d headers", REQUEST_LIST_MAX);
    if (len == 0 || text[len] != ':')
        return text_fail(error, "expected 'Name: value', such as 'Authorization: Bearer abc'");
    char *name = bytes_copy_text(&list->arena, bytes_make(text, len));
    const struct bytes value = bytes_copy(&list->arena, trim(text + len + 1));
    for (char *at = name; *at != 0; at++)
        *at = (char)tolower(*at);
    if (is_reserved(name))
        return text_fail(error, "leave out %s: Tidemark manages that header itself", name);
    for (size_t i = 0; i < value.len; i++)
        if (iscntrl(value.at[i]) && value.at[i] != '\t')
            return text_fail(error, "the value of %.64s has a line break or a control character",
                             name);
    if (!is_utf8(text))
        return text_fail(error, "the value of %.64s is not UTF-8", name);
    list->headers[list->header_count++] = (struct listed_header){bytes_text(name), value};
    for (uint32_t i = 0; i < list->header_count; i++)
        total += list->headers[i].name.len + filled_len(list->headers[i].value);
    return total <= REQUEST_HEADERS_BYTES_MAX ||
           text_fail(error, "the headers have more than %d KiB", REQUEST_HEADERS_BYTES_MAX >> 10);
}

const char *request_find_host(const struct scenario_workload *workload, struct arena *arena)
{
    struct request_list list cleanup(request_list_deinit) = {0};
    struct buf error cleanup(buf_deinit) = {0}, filled cleanup(buf_deinit) = {0};
    for (uint32_t i = 0; i < workload->headers.count; i++)
        if (!request_list_add_header(&list, workload->headers.at[i], &error))
            return NULL; /* request_list_load reports it */
    const struct listed_header *host = request_list_find_header(&list, "host");
    if (host == NULL)
        return NULL;
    request_fill(host->value, SAMPLE_ID, &filled);
    return bytes_copy_text(arena, buf_view(&filled));
}

/* ---- The parts of a request ---- */

static const char *next_word(const char *text)
{
    text += strcspn(text, SPACES);
    return text + strspn(text, SPACES);
}

const char *request_find_body(const char *text)
{
    return next_word(next_word(text + strspn(text, SPACES)));
}

/* The load balancer would take CONNECT for a tunnel, and PRI for HTTP/2. */
static bool check_method(struct bytes method, struct buf *error)
{
    if (method.len == 0 || method.len > METHOD_BYTES_MAX ||
        strspn((const char *)method.at, CAPITALS) != method.len)
        return text_fail(error, "expected a method in capitals and a path, such as GET /orders");
    return (!bytes_is(method, "CONNECT") && !bytes_is(method, "PRI")) ||
           text_fail(error, "Tidemark does not send this method");
}

/* Encodes the characters that a browser would, and keeps each {id}. Other braces before the query
 * are refused, because they are a route's pattern that nobody has filled in. */
static bool encode_path(struct bytes path, struct buf *to, struct buf *error)
{
    bool in_query = false;
    if (!bytes_starts_with(path, bytes_literal("/")))
        return text_fail(error, "expected a path that begins with /, without a host");
    for (uint8_t byte; path.len > 0;) {
        if (text_take_prefix(&path, REQUEST_ID_MARK)) {
            buf_append_text(to, REQUEST_ID_MARK);
            continue;
        }
        byte = *path.at;
        path = bytes_make(path.at + 1, path.len - 1);
        in_query |= byte == '?';
        if (iscntrl(byte))
            return text_fail(error, "the path has a control character");
        if (byte == '{' && !in_query)
            return text_fail(error, "only {id} is replaced: write a value in the path");
        buf_printf(to, byte > '~' || strchr("\"#<>\\^`{|}", byte) != NULL ? "%%%02X" : "%c", byte);
    }
    return filled_len(buf_view(to)) <= REQUEST_PATH_BYTES_MAX ||
           text_fail(error, "the path has more than %d KiB", REQUEST_PATH_BYTES_MAX >> 10);
}

static bool has_json_bodies(const struct request_list *list)
{
    const struct listed_header *type = request_list_find_header(list, "content-type");
    if (request_list_find_header(list, "content-encoding") != NULL)
        return false;
    if (type == NULL)
        return true;
    struct bytes rest = type->value;
    return text_take_prefix(&rest, "application/json") && (rest.len == 0 || *rest.at == ';');
}

/* Cuts each run of digits to two, and replaces each \u escape. Neither changes whether the text is
 * JSON, but jansson refuses huge numbers, lone surrogates and a NUL in a name. */
static void simplify_json(const char *text, size_t len, struct buf *to)
{
    for (size_t i = 0, digits = 0; i < len; i++) {
        digits = isdigit((uint8_t)text[i]) ? digits + 1 : 0;
        if (strncmp(text + i, "\\u", 2) == 0 && strspn(text + i + 2, HEX_DIGITS) >= 4) {
            buf_append_u8(to, '_');
            i += strlen("u0000");
        } else if (strncmp(text + i, "\\\\", 2) == 0) {
            buf_append(to, text + i++, 2);
        } else if (digits <= 2) {
            buf_append_u8(to, (uint8_t)text[i]);
        }
    }
}

static bool check_json(struct bytes body, struct buf *error)
{
    struct buf filled cleanup(buf_deinit) = {0}, simple cleanup(buf_deinit) = {0};
    json_error_t mistake;
    request_fill(body, SAMPLE_ID, &filled);
    if (json_limit_exceeded(buf_view(&filled)))
        return true; /* it is only checked to help the user */
    simplify_json(buf_text(&filled), filled.len, &simple);
    json_t *value cleanup(json_decrefp) =
        json_loadb((const char *)simple.at, simple.len, JSON_DECODE_ANY, &mistake);
    return value != NULL || json_error_code(&mistake) == json_error_stack_overflow ||
           text_fail(error,
                     "the body is not JSON in UTF-8, from its line %d on. Write {id} within "
                     "quotes, and a space in the path as %%20. For another kind of body, add the "
                     "header Content-Type",
                     mistake.line);
}

static bool read_body(struct request_list *list, const char *text, bool reads_files,
                      struct bytes *ret, struct buf *error)
{
    struct buf content cleanup(buf_deinit) = {0};
    struct bytes body = bytes_text(text);
    if (*text == '@') {
        const char *path = bytes_copy_text(&list->arena, trim(text + 1));
        if (*path == 0)
            return text_fail(error, "expected the path of a file after @");
        if (reads_files && !file_read_regular(path, REQUEST_BODY_BYTES_MAX + 1, &content))
            return text_fail(error, "its body file cannot be read: %s", file_error());
        body = buf_view(&content);
    }
    if (filled_len(body) > REQUEST_BODY_BYTES_MAX)
        return text_fail(error, "the body has more than %d MiB", REQUEST_BODY_BYTES_MAX >> 20);
    if (has_json_bodies(list))
        body = text_skip_byte_order_mark(body); /* servers refuse the mark */
    *ret = bytes_copy(&list->arena, body);
    return body.len == 0 || !has_json_bodies(list) || check_json(body, error);
}

/* ---- Requests ---- */

static bool has_mark(struct bytes text)
{
    return text_contains(text, REQUEST_ID_MARK);
}

static bool read_request(struct request_list *list, const char *text, bool reads_files,
                         struct buf *error)
{
    struct buf path cleanup(buf_deinit) = {0};
    const char *first = text + strspn(text, SPACES), *second = next_word(first);
    const struct bytes method = bytes_make(first, strcspn(first, SPACES));
    struct bytes body;
    if (strlen(text) > REQUEST_TEXT_BYTES_MAX || !is_utf8(text))
        return text_fail(error, "expected at most %d KiB of UTF-8: give the body as @FILE",
                         REQUEST_TEXT_BYTES_MAX >> 10);
    if (!check_method(method, error) ||
        !encode_path(bytes_make(second, strcspn(second, SPACES)), &path, error) ||
        !read_body(list, request_find_body(text), reads_files, &body, error))
        return false;
    bool has_id = has_mark(buf_view(&path)) || has_mark(body);
    for (uint32_t i = 0; i < list->header_count; i++)
        has_id |= has_mark(list->headers[i].value);
    list->at[list->count++] = (struct listed_request){
        bytes_copy(&list->arena, method), bytes_copy(&list->arena, buf_view(&path)), body, has_id};
    return true;
}

bool request_list_add(struct request_list *list, const char *text, bool reads_files,
                      struct buf *error)
{
    struct buf reason cleanup(buf_deinit) = {0}, quoted cleanup(buf_deinit) = {0};
    if (list->count == REQUEST_LIST_MAX)
        return text_fail(error, "expected at most %d requests", REQUEST_LIST_MAX);
    if (read_request(list, text, reads_files, &reason))
        return true;
    text_line(bytes_text(text), *request_find_body(text) == '@' ? 256 : QUOTED_BYTES_MAX, &quoted);
    return text_fail(error, "'%s': %s", buf_text(&quoted), buf_text(&reason));
}

bool request_list_load(struct request_list *list, const struct scenario_workload *workload,
                       struct buf *error)
{
    for (uint32_t i = 0; i < workload->headers.count; i++)
        if (!request_list_add_header(list, workload->headers.at[i], error))
            return false;
    for (uint32_t i = 0; i < workload->requests.count; i++)
        if (!request_list_add(list, workload->requests.at[i], true, error))
            return false;
    return true;
}
