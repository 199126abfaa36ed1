/* SPDX-License-Identifier: Apache-2.0 */
/* See large_json.h. This file only follows brackets, commas and colons. Each escaped name, each
 * value without the content of its list or map, and at last the rest of the text go through
 * json_read and the usual checks. So a large text obeys the rules of a small one, and one tree
 * exists at a time.
 *
 * A client cannot send an encoded value of its own: whatever stands in the place of a value is
 * checked as an AttributeValue here, and a string is none. */

#include "region/api/shape/large_json.h"

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/hash.h"
#include "conflict/base/hex.h"
#include "conflict/base/span.h"
#include "region/api/json/json_scan.h"
#include "region/api/json/value_json.h"

static const char NOT_JSON[] = "The text is not valid JSON in UTF-8, or has a name twice";

enum { REMEMBERED_MAX = 256, REMEMBERED_TEXT_BYTES_MAX = 32 };

/* A short value that has passed the checks. A text has the most values if they are short, and few
 * short values exist. Without their content, all lists are the same value, and so are all maps. */
struct remembered {
    struct buf text, encoded;
};

struct encoder {
    struct bytes rest;    /* of the text */
    const uint8_t *kept;  /* up to here the text is in `shortened` */
    struct buf shortened; /* the text with strings for its values */
    struct buf encoded;   /* the item or value that is being read */
    struct buf part;      /* for json_read */
    struct json_reader *reader;
    struct arena scratch; /* for one value */
    struct large_json_refusal refusal;
    struct remembered remembered[REMEMBERED_MAX]; /* by the text's hash */
};

static void encoder_deinit(struct encoder *encoder)
{
    buf_deinit(&encoder->shortened);
    buf_deinit(&encoder->encoded);
    buf_deinit(&encoder->part);
    json_reader_free(encoder->reader);
    arena_deinit(&encoder->scratch);
    for (size_t i = 0; i < REMEMBERED_MAX; i++) {
        buf_deinit(&encoder->remembered[i].text);
        buf_deinit(&encoder->remembered[i].encoded);
    }
}

static bool refuse(struct encoder *encoder, enum api_error error, const char *message)
{
    encoder->refusal = (struct large_json_refusal){error, message};
    return false;
}

static bool expect(struct encoder *encoder, char wanted)
{
    return json_take(&encoder->rest, wanted) || refuse(encoder, API_SERIALIZATION, NOT_JSON);
}

static json_t *parse(struct encoder *encoder, struct json_reader *reader, struct bytes text)
{
    json_t *json = json_read(reader, text);
    if (!json)
        refuse(encoder, API_SERIALIZATION,
               json_is_within_bounds(text) ? NOT_JSON : LARGE_JSON_TOO_MUCH);
    return json;
}

/* Takes a member's name and its colon. The name is valid until the next part is read. */
static bool take_name(struct encoder *encoder, struct bytes *ret)
{
    if (!json_is_next(&encoder->rest, '"'))
        return refuse(encoder, API_SERIALIZATION, NOT_JSON);
    struct bytes quoted = json_take_value(&encoder->rest);
    const struct span_set plain = {' ', 0x7f, {'"', '\\'}};
    if (span_end(quoted, 1, plain) == quoted.len - 1 && quoted.at[quoted.len - 1] == '"') {
        *ret = bytes_make(quoted.at + 1, quoted.len - 2);
        return expect(encoder, ':');
    }
    buf_reset(&encoder->part);
    buf_append_u8(&encoder->part, '[');
    buf_append_bytes(&encoder->part, quoted);
    buf_append_u8(&encoder->part, ']');
    json_t *list cleanup(json_release) = parse(encoder, encoder->reader, buf_view(&encoder->part));
    if (!list)
        return false;
    buf_reset(&encoder->part);
    buf_append_bytes(&encoder->part, json_text(json_array_get(list, 0)));
    *ret = buf_view(&encoder->part);
    return expect(encoder, ':');
}

/* ---- Values ---- */

static bool encode_value(struct encoder *encoder, uint32_t depth);

static bool encode_elements(struct encoder *encoder, uint32_t depth)
{
    check(json_take(&encoder->rest, '['));
    for (bool more = !json_is_next(&encoder->rest, ']'); more;
         more = json_take(&encoder->rest, ','))
        if (!encode_value(encoder, depth))
            return false;
    return expect(encoder, ']');
}

/* Sorts the attributes at the end of `encoded`. False if a name comes twice. */
static bool sort_attributes(struct buf *encoded, size_t start, size_t count)
{
    if (count < 2)
        return true;
    struct buf unsorted cleanup(buf_deinit) = {0};
    buf_append(&unsorted, encoded->at + start, encoded->len - start);
    struct attribute *attributes = xmalloc(count * sizeof(*attributes));
    struct bytes rest = buf_view(&unsorted);
    for (size_t i = 0; i < count; i++)
        check(attribute_take(&rest, &attributes[i]));
    encoded->len = start;
    bool distinct = attributes_write_sorted(encoded, attributes, count);
    free(attributes);
    return distinct;
}

static bool encode_attributes(struct encoder *encoder, uint32_t depth)
{
    size_t start = encoder->encoded.len, count = 0;
    if (!json_take(&encoder->rest, '{'))
        return refuse(encoder, API_SERIALIZATION, "Unexpected field type");
    for (bool more = !json_is_next(&encoder->rest, '}'); more;
         more = json_take(&encoder->rest, ','), count++) {
        struct bytes name;
        if (!take_name(encoder, &name))
            return false;
        if (attribute_name_problem(name))
            return refuse(encoder, API_VALIDATION, attribute_name_problem(name));
        buf_append_prefixed(&encoder->encoded, name);
        if (!encode_value(encoder, depth))
            return false;
    }
    return expect(encoder, '}') && (sort_attributes(&encoder->encoded, start, count) ||
                                    refuse(encoder, API_SERIALIZATION, NOT_JSON));
}

/* Takes the members of an AttributeValue, and encodes its list or map if it has one. *ret_content
 * is then the text between the brackets of that list or map. */
static bool take_members(struct encoder *encoder, uint32_t depth, struct bytes *ret_content)
{
    struct bytes *rest = &encoder->rest, name;
    for (bool more = !json_is_next(rest, '}'); more; more = json_take(rest, ',')) {
        if (!take_name(encoder, &name))
            return false;
        bool list = bytes_is(name, "L") && json_is_next(rest, '[');
        if (ret_content->at || !(list || (bytes_is(name, "M") && json_is_next(rest, '{')))) {
            json_take_value(rest);
            continue;
        }
        const uint8_t *content = rest->at + 1;
        size_t start = value_begin(&encoder->encoded, list ? VALUE_L : VALUE_M);
        if (!(list ? encode_elements : encode_attributes)(encoder, depth + 1))
            return false;
        value_end(&encoder->encoded, start);
        *ret_content = bytes_make(content, (size_t)(rest->at - 1 - content));
    }
    return expect(encoder, '}');
}

/* Checks and encodes the only value of a JSON list. *ret is valid until the next call. */
static bool read_value(struct encoder *encoder, struct bytes text, struct bytes *ret)
{
    struct remembered *slot =
        text.len > REMEMBERED_TEXT_BYTES_MAX
            ? NULL
            : &encoder->remembered[XXH3_64bits(text.at, text.len) % REMEMBERED_MAX];
    if (slot && bytes_equal(buf_view(&slot->text), text)) {
        *ret = buf_view(&slot->encoded);
        return true;
    }
    json_t *list cleanup(json_release) = parse(encoder, encoder->reader, text);
    if (!list)
        return false;
    if (json_array_size(list) != 1)
        return refuse(encoder, API_SERIALIZATION, NOT_JSON);
    arena_reset(&encoder->scratch);
    const char *problem = shape_check_value(json_array_get(list, 0), &encoder->scratch);
    if (problem)
        return refuse(encoder, API_SERIALIZATION, problem);
    struct value value;
    problem = value_from_json(&encoder->scratch, json_array_get(list, 0), &value);
    if (problem)
        return refuse(encoder, API_VALIDATION, problem);
    if (slot) {
        buf_reset(&slot->text);
        buf_append_bytes(&slot->text, text);
        buf_reset(&slot->encoded);
        buf_append_bytes(&slot->encoded, value.whole);
    }
    *ret = value.whole;
    return true;
}

/* depth: the lists and maps around the value. */
static bool encode_value(struct encoder *encoder, uint32_t depth)
{
    if (depth >= ITEM_DEPTH_MAX)
        return refuse(encoder, API_VALIDATION, VALUE_TOO_DEEP);
    const uint8_t *from = encoder->rest.at;
    struct bytes content = {0};
    if (!json_take(&encoder->rest, '{'))
        json_take_value(&encoder->rest);
    else if (!take_members(encoder, depth, &content))
        return false;
    struct buf *part = &encoder->part;
    buf_reset(part);
    buf_append_u8(part, '['); /* the parser takes no bare scalar */
    if (content.at) {
        buf_append(part, from, (size_t)(content.at - from));
        from = content.at + content.len;
    }
    buf_append(part, from, (size_t)(encoder->rest.at - from));
    buf_append_u8(part, ']');
    struct bytes encoded;
    if (!read_value(encoder, buf_view(part), &encoded))
        return false;
    if (!content.at)
        buf_append_bytes(&encoder->encoded, encoded);
    return true;
}

/* ---- The text around them ---- */

static bool replace(struct encoder *encoder, bool is_item)
{
    buf_append(&encoder->shortened, encoder->kept, (size_t)(encoder->rest.at - encoder->kept));
    buf_reset(&encoder->encoded);
    if (is_item)
        item_begin(&encoder->encoded);
    if (!(is_item ? encode_attributes : encode_value)(encoder, 0))
        return false;
    buf_append_u8(&encoder->shortened, '"');
    hex_encode(buf_view(&encoder->encoded), &encoder->shortened);
    buf_append_u8(&encoder->shortened, '"');
    encoder->kept = encoder->rest.at;
    return true;
}

/* Takes one JSON value, and replaces the items and values in it. shape: NULL if it is unknown. */
static bool shorten(struct encoder *encoder, const struct shape *shape)
{
    struct bytes *rest = &encoder->rest, name = BYTES_NONE;
    if (shape && (shape->is_item || shape->kind == SHAPE_VALUE) && !json_is_next(rest, 'n'))
        return replace(encoder, shape->is_item);
    bool list = shape && shape->kind == SHAPE_LIST && json_take(rest, '[');
    if (!list && !(shape && (shape->kind == SHAPE_MAP || shape->kind == SHAPE_STRUCT) &&
                   json_take(rest, '{'))) {
        json_take_value(rest);
        return true;
    }
    char end = list ? ']' : '}';
    for (bool more = !json_is_next(rest, end); more; more = json_take(rest, ',')) {
        if (!list && !take_name(encoder, &name))
            return false;
        const struct shape_member *member = shape->members ? shape_find_member(shape, name) : NULL;
        if (!shorten(encoder, member ? member->shape : shape->element))
            return false;
    }
    return expect(encoder, end);
}

static json_t *read_shortened(struct encoder *encoder, const struct shape *shape)
{
    if (!shorten(encoder, shape))
        return NULL;
    buf_append(&encoder->shortened, encoder->kept,
               (size_t)(encoder->rest.at - encoder->kept) + encoder->rest.len);
    json_t *json cleanup(json_release) = parse(encoder, NULL, buf_view(&encoder->shortened));
    const char *problem = json ? shape_check_encoded(shape, json, &encoder->scratch) : NULL;
    if (problem)
        refuse(encoder, API_SERIALIZATION, problem);
    return problem ? NULL : steal(&json);
}

json_t *large_json_read(const struct shape *shape, struct bytes text, struct arena *arena,
                        struct large_json_refusal *ret)
{
    struct encoder encoder cleanup(encoder_deinit) = {
        .rest = text, .kept = text.at, .reader = json_reader_new()};
    arena_init(&encoder.scratch);
    json_t *json = read_shortened(&encoder, shape);
    if (!json)
        *ret = (struct large_json_refusal){
            encoder.refusal.error, bytes_copy_text(arena, bytes_text(encoder.refusal.message))};
    return json;
}

json_t *large_json_read_answer(struct bytes text)
{
    json_t *json = text.len > 0 ? json_read(NULL, text) : NULL;
    if (json || json_is_within_bounds(text))
        return json;
    struct arena arena cleanup(arena_deinit);
    arena_init(&arena);
    return large_json_read(&shape_answer, text, &arena, &(struct large_json_refusal){0});
}
