/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/verdict/operations/flat_json.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

enum { NUMBER_BYTES_MAX = 48 };

struct cursor {
    const uint8_t *at, *end;
};

/* ---- In place. A function that returns false leaves the line to jansson. ---- */

static bool take(struct cursor *cursor, char wanted)
{
    bool found = cursor->at < cursor->end && *cursor->at == wanted;
    cursor->at += found;
    return found;
}

static void skip_spaces(struct cursor *cursor)
{
    while (take(cursor, ' '))
        continue;
}

static bool take_mark(struct cursor *cursor, char wanted)
{
    skip_spaces(cursor);
    return take(cursor, wanted);
}

static size_t take_digits(struct cursor *cursor)
{
    const uint8_t *first = cursor->at;
    while (cursor->at < cursor->end && *cursor->at >= '0' && *cursor->at <= '9')
        cursor->at++;
    return (size_t)(cursor->at - first);
}

/* Takes the rest of a string, after its opening quote. */
static bool take_text(struct cursor *cursor, struct bytes *ret)
{
    const uint8_t *first = cursor->at;
    while (cursor->at < cursor->end && *cursor->at >= ' ' && *cursor->at <= '~' &&
           *cursor->at != '"' && *cursor->at != '\\')
        cursor->at++;
    *ret = bytes_make(first, (size_t)(cursor->at - first));
    return take(cursor, '"');
}

/* Takes a number without an exponent. */
static bool take_number(struct cursor *cursor, struct flat_value *ret)
{
    const uint8_t *first = cursor->at;
    char copy[NUMBER_BYTES_MAX];
    (void)take(cursor, '-');
    if (!take(cursor, '0') && take_digits(cursor) == 0)
        return false;
    bool has_fraction = take(cursor, '.');
    if ((has_fraction && take_digits(cursor) == 0) || cursor->at - first >= NUMBER_BYTES_MAX)
        return false;
    size_t len = (size_t)(cursor->at - first);
    memcpy(copy, first, len);
    copy[len] = 0;
    *ret = (struct flat_value){FLAT_NUMBER, bytes_make(first, has_fraction ? 0 : len),
                               strtod(copy, NULL)};
    return true;
}

static bool take_value(struct cursor *cursor, struct flat_value *ret)
{
    static const struct {
        const char *word;
        enum flat_kind kind;
    } constants[] = {{"true", FLAT_TRUE}, {"false", FLAT_FALSE}, {"null", FLAT_ABSENT}};
    *ret = (struct flat_value){.kind = FLAT_TEXT};
    if (take_mark(cursor, '"'))
        return take_text(cursor, &ret->text);
    const struct bytes rest = bytes_make(cursor->at, (size_t)(cursor->end - cursor->at));
    for (size_t i = 0; i < array_len(constants); i++) {
        if (!bytes_starts_with(rest, bytes_text(constants[i].word)))
            continue;
        ret->kind = constants[i].kind;
        cursor->at += strlen(constants[i].word);
        return true;
    }
    return take_number(cursor, ret);
}

static bool scan(struct flat_object *object, const char *const *keys, struct bytes line)
{
    struct cursor cursor = {line.at, line.at + line.len};
    if (!take_mark(&cursor, '{'))
        return false;
    do {
        struct bytes key;
        struct flat_value value;
        if (!take_mark(&cursor, '"') || !take_text(&cursor, &key) || !take_mark(&cursor, ':') ||
            !take_value(&cursor, &value))
            return false;
        for (size_t i = 0; keys[i] != NULL; i++)
            if (keys[i][0] == *key.at && bytes_equal(key, bytes_text(keys[i])))
                object->values[i] = value;
    } while (take_mark(&cursor, ','));
    return take(&cursor, '}') && cursor.at == cursor.end;
}

/* ---- By jansson ---- */

static struct flat_value value_of(const json_t *json, char *digits, size_t digits_size)
{
    if (json_is_string(json))
        return (struct flat_value){
            FLAT_TEXT, .text = bytes_make(json_string_value(json), json_string_length(json))};
    digits[0] = 0;
    if (json_is_integer(json))
        snprintf(digits, digits_size, "%" JSON_INTEGER_FORMAT, json_integer_value(json));
    if (json_is_number(json))
        return (struct flat_value){FLAT_NUMBER, bytes_text(digits), json_number_value(json)};
    if (json_is_boolean(json))
        return (struct flat_value){.kind = json_is_true(json) ? FLAT_TRUE : FLAT_FALSE};
    return (struct flat_value){.kind =
                                   json == NULL || json_is_null(json) ? FLAT_ABSENT : FLAT_NESTED};
}

bool flat_object_read(struct flat_object *object, const char *const *keys, struct bytes line)
{
    flat_object_deinit(object);
    memset(object->values, 0, sizeof(object->values));
    if (line.len == 0)
        return false;
    if (scan(object, keys, line))
        return true;
    object->tree = json_loadb((const char *)line.at, line.len, JSON_ALLOW_NUL, NULL);
    for (size_t i = 0; keys[i] != NULL; i++)
        object->values[i] = value_of(json_object_get(object->tree, keys[i]), object->digits[i],
                                     sizeof(object->digits[i]));
    return json_is_object(object->tree);
}

void flat_object_deinit(struct flat_object *object)
{
    json_decref(steal(&object->tree));
}
