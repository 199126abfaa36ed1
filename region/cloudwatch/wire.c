/* SPDX-License-Identifier: Apache-2.0 */
/* The Query protocol: forms in, XML out. */

#include "region/cloudwatch/wire.h"

#include "conflict/base/alloc.h"
#include "conflict/base/calendar.h"
#include "conflict/base/hex.h"
#include "region/api/json/json.h"

/* ---- Forms ---- */

/* Takes the bytes before the separator, and the separator. */
static struct bytes take_until(struct bytes *from, uint8_t separator)
{
    const uint8_t *end = from->len > 0 ? memchr(from->at, separator, from->len) : NULL;
    struct bytes part = bytes_make(from->at, end ? (size_t)(end - from->at) : from->len);
    *from = end ? bytes_make(end + 1, from->len - part.len - 1) : BYTES_NONE;
    return part;
}

static bool decode(struct bytes text, struct buf *to)
{
    buf_reset(to);
    buf_reserve(to, 1);
    for (uint8_t byte; bytes_take_u8(&text, &byte);) {
        struct bytes digits;
        if (byte == '+') {
            byte = ' ';
        } else if (byte == '%') {
            if (!bytes_take(&text, 2, &digits))
                return false;
            const uint8_t lower[] = {digits.at[0] > '9' ? digits.at[0] | 0x20 : digits.at[0],
                                     digits.at[1] > '9' ? digits.at[1] | 0x20 : digits.at[1]};
            if (!hex_decode(bytes_make(lower, 2), &byte))
                return false;
        }
        buf_append_u8(to, byte);
    }
    return true;
}

static bool put(json_t *object, struct bytes path, struct bytes value, uint32_t *values)
{
    for (uint32_t depth = 0; depth < FORM_DEPTH_MAX && json_is_object(object); depth++) {
        struct bytes step = take_until(&path, '.');
        const char *name = (const char *)step.at;
        json_t *member = step.len > 0 ? json_object_getn(object, name, step.len) : NULL;
        if (step.len == 0 || memchr(name, 0, step.len) || (member && path.len == 0))
            return false;
        if (!member) {
            if (++*values > WIRE_VALUES_MAX)
                return false;
            member = path.len > 0 ? json_object() : json_stringn((const char *)value.at, value.len);
            if (json_object_setn_new(object, name, step.len, member) != 0)
                return false;
        }
        if (path.len == 0)
            return true;
        object = member;
    }
    return false;
}

/* A copy in which each {"member": {"1": a, "2": b}} is [a, b]. */
static json_t *with_lists(json_t *tree)
{
    if (!json_is_object(tree))
        return json_incref(tree);
    json_t *elements = json_object_get(tree, "member"), *member;
    json_t *copy cleanup(json_release) = elements ? json_array() : json_object();
    const char *name;
    if (elements) {
        for (size_t i = 1; i <= json_object_size(elements); i++) {
            char number[DECIMAL_LEN_MAX];
            member = json_object_getn(elements, number, decimal_encode(number, i));
            if (json_array_append_new(copy, with_lists(member)) != 0)
                return NULL;
        }
        return steal(&copy);
    }
    json_object_foreach(tree, name, member)
    {
        if (json_object_set_new(copy, name, with_lists(member)) != 0)
            return NULL;
    }
    return steal(&copy);
}

json_t *form_read(struct bytes body)
{
    json_t *tree cleanup(json_release) = json_object();
    struct buf path cleanup(buf_deinit) = {0}, value cleanup(buf_deinit) = {0};
    uint32_t values = 0;
    while (body.len > 0) {
        struct bytes pair = take_until(&body, '&');
        if (pair.len == 0)
            continue;
        if (!decode(take_until(&pair, '='), &path) || !decode(pair, &value) ||
            !put(tree, buf_view(&path), buf_view(&value), &values))
            return NULL;
    }
    return with_lists(tree);
}

/* ---- XML ---- */

/* XML 1.0 cannot carry most control characters, U+FFFE and U+FFFF. They become U+FFFD. */
static void write_text(struct bytes text, struct buf *to)
{
    for (size_t i = 0; i < text.len; i++) {
        uint8_t byte = text.at[i];
        bool forbidden = i >= 2 && text.at[i - 2] == 0xef && text.at[i - 1] == 0xbf && byte > 0xbd;
        if (byte == '<' || byte == '>' || byte == '&' || byte == '\r')
            buf_printf(to, "&#%u;", byte);
        else if (byte < ' ' && byte != '\t' && byte != '\n')
            buf_append_text(to, "\xef\xbf\xbd");
        else
            buf_append_u8(to, forbidden ? 0xbd : byte);
    }
}

static void write_element(const char *name, const json_t *tree, bool is_time, struct buf *to);

/* ExtendedStatistics is the only map of an answer; every other object is a structure. */
static void write_members(json_t *object, bool is_map, struct buf *to)
{
    const char *name;
    json_t *member;
    json_object_foreach(object, name, member)
    {
        if (is_map) {
            buf_append_text(to, "<entry><key>");
            write_text(bytes_text(name), to);
            buf_append_text(to, "</key>");
        }
        write_element(is_map ? "value" : name, member, wire_is_time(name), to);
        if (is_map)
            buf_append_text(to, "</entry>");
    }
}

static void write_element(const char *name, const json_t *tree, bool is_time, struct buf *to)
{
    buf_printf(to, "<%s>", name);
    if (json_is_object(tree)) {
        write_members((json_t *)(uintptr_t)tree, strcmp(name, "ExtendedStatistics") == 0, to);
    } else if (json_is_array(tree)) {
        for (size_t i = 0; i < json_array_size(tree); i++)
            write_element("member", json_array_get(tree, i), is_time, to);
    } else if (json_is_string(tree)) {
        write_text(json_text(tree), to);
    } else if (json_is_boolean(tree)) {
        buf_append_text(to, json_is_true(tree) ? "true" : "false");
    } else if (is_time) {
        calendar_write(to, (uint64_t)json_integer_value(tree) * 1000);
        to->len -= strlen(".000");
        buf_append_u8(to, 'Z');
    } else {
        buf_printf(to, "%.17g", json_number_value(tree));
    }
    buf_printf(to, "</%s>", name);
}

void xml_write(const char *name, const json_t *tree, struct buf *to)
{
    write_element(name, tree, false, to);
}

void xml_write_answer(const char *space, const char *operation, const json_t *tree,
                      const char *request_id, struct buf *to)
{
    buf_printf(to, "<%sResponse xmlns=\"%s\">", operation ? operation : "Error", space);
    if (!operation) {
        xml_write("Error", tree, to);
        buf_printf(to, "<RequestId>%s</RequestId></ErrorResponse>", request_id);
        return;
    }
    json_t *result cleanup(json_release) = json_sprintf("%sResult", operation);
    xml_write(json_string_value(result), tree, to);
    buf_printf(to, "<ResponseMetadata><RequestId>%s</RequestId></ResponseMetadata></%sResponse>",
               request_id, operation);
}
