/* SPDX-License-Identifier: Apache-2.0 */

#include "region/cloudwatch/cbor.h"

#include <math.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/json/json.h"
#include "region/api/json/value_json.h"
#include "region/cloudwatch/wire.h"
#include "region/item/item_json.h"

enum major { UNSIGNED, NEGATIVE, BYTE_STRING, TEXT, ARRAY, MAP, TAG, SIMPLE };
/* The low five bits of an item's first byte. */
enum {
    INFO_FALSE = 20,
    INFO_TRUE,
    INFO_NULL,
    INFO_UNDEFINED,
    INFO_8_BITS,
    INFO_16_BITS,
    INFO_32_BITS,
    INFO_64_BITS,
    INFO_INDEFINITE = 31
};
enum { BREAK = 0xff, TAG_SECONDS = 1 };

struct head {
    enum major major;
    uint8_t info;
    uint64_t argument;
};

/* ---- Reading ---- */

struct reading {
    uint32_t values_left;
    bool kinesis;
};

static bool take_head(struct bytes *from, struct head *ret)
{
    uint8_t first;
    struct bytes rest;
    if (!bytes_take_u8(from, &first))
        return false;
    *ret = (struct head){(enum major)(first >> 5), first & 31, first & 31};
    if (ret->info == INFO_INDEFINITE)
        return ret->major >= BYTE_STRING && ret->major <= MAP;
    if (ret->info < INFO_8_BITS)
        return true;
    if (ret->info > INFO_64_BITS || !bytes_take(from, 1U << (ret->info - INFO_8_BITS), &rest))
        return false;
    ret->argument = 0;
    for (size_t i = 0; i < rest.len; i++)
        ret->argument = ret->argument << 8 | rest.at[i];
    return true;
}

/* Whether an item has another part after `taken` of them. Takes the break that ends it. */
static bool has_more(struct bytes *from, const struct head *head, uint64_t taken)
{
    uint8_t byte;
    if (head->info != INFO_INDEFINITE)
        return taken < head->argument;
    return from->len == 0 || from->at[0] != BREAK || !bytes_take_u8(from, &byte);
}

/* A byte string becomes its base64. */
static json_t *take_text(struct bytes *from, const struct head *head)
{
    struct buf text cleanup(buf_deinit) = {0}, quoted cleanup(buf_deinit) = {0};
    struct bytes piece;
    struct head chunk = *head;
    bool whole = head->info != INFO_INDEFINITE;
    buf_reserve(&text, 1);
    for (bool first = true; whole ? first : has_more(from, head, 0); first = false) {
        if ((!whole && !take_head(from, &chunk)) || chunk.major != head->major ||
            chunk.info == INFO_INDEFINITE || !bytes_take(from, chunk.argument, &piece))
            return NULL;
        buf_append_bytes(&text, piece);
    }
    if (head->major == TEXT)
        return json_stringn((const char *)text.at, text.len);
    json_write_base64(&quoted, buf_view(&text));
    return json_stringn((const char *)quoted.at + 1, quoted.len - 2);
}

static double half_to_double(uint64_t bits)
{
    int exponent = (int)(bits >> 10 & 31);
    double fraction = (double)(bits & 1023);
    double size = exponent == 0    ? ldexp(fraction, -24)
                  : exponent == 31 ? (fraction == 0 ? INFINITY : NAN)
                                   : ldexp(fraction + 1024, exponent - 25);
    return bits >> 15 ? -size : size;
}

static json_t *real_value(double value)
{
    if (isfinite(value))
        return json_real(value);
    return json_string(isnan(value) ? "NaN" : value < 0 ? "-Infinity" : "Infinity");
}

static json_t *simple_value(const struct head *head)
{
    uint32_t narrow = (uint32_t)head->argument;
    float single;
    double wide;
    switch (head->info) {
    case INFO_FALSE:
    case INFO_TRUE:
        return json_boolean(head->info == INFO_TRUE);
    case INFO_NULL:
    case INFO_UNDEFINED:
        return json_null();
    case INFO_16_BITS:
        return real_value(half_to_double(head->argument));
    case INFO_32_BITS:
        memcpy(&single, &narrow, sizeof(single));
        return real_value(single);
    case INFO_64_BITS:
        memcpy(&wide, &head->argument, sizeof(wide));
        return real_value(wide);
    default:
        return NULL;
    }
}

static json_t *take_item(struct bytes *from, uint32_t depth, struct reading *reading);

static json_t *take_array(struct bytes *from, const struct head *head, uint32_t depth,
                          struct reading *reading)
{
    json_t *array cleanup(json_release) = json_array();
    for (uint64_t i = 0; has_more(from, head, i); i++) {
        if (json_array_append_new(array, take_item(from, depth, reading)) != 0)
            return NULL;
    }
    return steal(&array);
}

static json_t *take_map(struct bytes *from, const struct head *head, uint32_t depth,
                        struct reading *reading)
{
    json_t *map cleanup(json_release) = json_object();
    for (uint64_t i = 0; has_more(from, head, i); i++) {
        json_t *key cleanup(json_release) = take_item(from, depth, reading);
        if (!json_is_string(key) ||
            json_object_set_new(map, json_string_value(key), take_item(from, depth, reading)) != 0)
            return NULL;
    }
    return steal(&map);
}

static json_t *take_item(struct bytes *from, uint32_t depth, struct reading *reading)
{
    struct head head;
    if (depth++ == CBOR_DEPTH_MAX || reading->values_left-- == 0 || !take_head(from, &head))
        return NULL;
    switch (head.major) {
    case UNSIGNED:
        return head.argument <= INT64_MAX ? json_integer((json_int_t)head.argument) : NULL;
    case NEGATIVE:
        return head.argument <= INT64_MAX ? json_integer(-1 - (json_int_t)head.argument) : NULL;
    case BYTE_STRING:
        return reading->kinesis ? take_text(from, &head) : NULL;
    case TEXT:
        return take_text(from, &head);
    case ARRAY:
        return take_array(from, &head, depth, reading);
    case MAP:
        return take_map(from, &head, depth, reading);
    case TAG:
        return take_item(from, depth, reading);
    case SIMPLE:
        return simple_value(&head);
    }
    check_unreachable();
}

json_t *cbor_read_up_to(struct bytes from, uint32_t values_max)
{
    json_t *tree cleanup(json_release) =
        take_item(&from, 0, &(struct reading){.values_left = values_max});
    return from.len == 0 ? steal(&tree) : NULL;
}

json_t *cbor_read(struct bytes from)
{
    return cbor_read_up_to(from, WIRE_VALUES_MAX);
}

json_t *cbor_read_kinesis(struct bytes from)
{
    json_t *tree cleanup(json_release) =
        take_item(&from, 0, &(struct reading){WIRE_VALUES_MAX, .kinesis = true});
    const json_t *time = json_object_get(tree, "Timestamp");
    if (json_is_integer(time))
        json_object_set_new(tree, "Timestamp", json_real(json_number_value(time) / 1000));
    return from.len == 0 ? steal(&tree) : NULL;
}

/* ---- Writing ---- */

static void write_head(enum major major, uint64_t argument, struct buf *to)
{
    uint8_t info = argument < INFO_8_BITS   ? (uint8_t)argument
                   : argument <= UINT8_MAX  ? INFO_8_BITS
                   : argument <= UINT16_MAX ? INFO_16_BITS
                   : argument <= UINT32_MAX ? INFO_32_BITS
                                            : INFO_64_BITS;
    buf_append_u8(to, (uint8_t)(major << 5 | info));
    for (int left = info < INFO_8_BITS ? 0 : 1 << (info - INFO_8_BITS); left > 0; left--)
        buf_append_u8(to, (uint8_t)(argument >> 8 * (left - 1)));
}

static void write_text(struct bytes text, struct buf *to)
{
    write_head(TEXT, text.len, to);
    buf_append_bytes(to, text);
}

static void write_real(double value, struct buf *to)
{
    uint64_t bits;
    memcpy(&bits, &value, sizeof(bits));
    buf_append_u8(to, SIMPLE << 5 | INFO_64_BITS);
    buf_append_be64(to, bits);
}

/* False: the member is written as in any other protocol. */
static bool write_kinesis_member(const char *name, const json_t *member, struct buf *to)
{
    if (json_is_real(member)) {
        write_head(TAG, TAG_SECONDS, to);
        write_head(UNSIGNED, (uint64_t)(json_real_value(member) * 2000 + 1) / 2, to);
        return true;
    }
    if (strcmp(name, "Data") != 0)
        return false;
    struct arena arena cleanup(arena_deinit) = {0};
    struct bytes data = blob_from_text(&arena, json_text(member));
    write_head(BYTE_STRING, data.len, to);
    buf_append_bytes(to, data);
    return true;
}

static void write_item(const json_t *item, bool is_time, bool kinesis, struct buf *to)
{
    const char *name;
    json_t *member;
    json_int_t integer = json_integer_value(item);
    switch (json_typeof(item)) {
    case JSON_OBJECT:
        write_head(MAP, json_object_size(item), to);
        json_object_foreach((json_t *)(uintptr_t)item, name, member)
        {
            write_text(bytes_text(name), to);
            if (!kinesis || !write_kinesis_member(name, member, to))
                write_item(member, wire_is_time(name), kinesis, to);
        }
        return;
    case JSON_ARRAY:
        write_head(ARRAY, json_array_size(item), to);
        for (size_t i = 0; i < json_array_size(item); i++)
            write_item(json_array_get(item, i), is_time, kinesis, to);
        return;
    case JSON_STRING:
        write_text(json_text(item), to);
        return;
    case JSON_INTEGER:
        if (is_time)
            write_head(TAG, TAG_SECONDS, to);
        write_head(integer < 0 ? NEGATIVE : UNSIGNED, integer < 0 ? ~integer : integer, to);
        return;
    case JSON_REAL:
        write_real(json_real_value(item), to);
        return;
    case JSON_TRUE:
    case JSON_FALSE:
    case JSON_NULL:
        write_head(SIMPLE, json_is_null(item) ? INFO_NULL : INFO_FALSE + json_is_true(item), to);
        return;
    }
}

void cbor_write(const json_t *tree, struct buf *to)
{
    write_item(tree, false, false, to);
}

void cbor_write_kinesis(const json_t *tree, struct buf *to)
{
    write_item(tree, false, true, to);
}
