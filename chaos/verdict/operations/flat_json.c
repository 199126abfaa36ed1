/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/verdict/operations/flat_json.h"

#include <stdio.h>
#include <string.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

enum { DIGITS_MAX = 40 }; /* enough for an id of 128 bits */

struct cursor {
    const uint8_t *at, *end;
};

/* ---- In place. A function that returns false leaves the line to jansson. ---- */

static bool take(struct cursor *cursor, char wanted)
{
    bool found = cursor->at < cursor->end && *cursor->at == (uint8_t)wanted;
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

/* Takes digits, and returns their value. *ret_scale is ten to the power of their number. */
static double take_digits(struct cursor *cursor, double *ret_scale)
{
    const uint8_t *at = cursor->at;
    double value = 0, scale = 1;
    for (; at < cursor->end && *at >= '0' && *at <= '9' && at - cursor->at < DIGITS_MAX; at++) {
        value = 10 * value + (*at - '0');
        scale *= 10;
    }
    cursor->at = at;
    *ret_scale = scale;
    return value;
}

/* Takes the rest of a string, after its opening quote. */
static bool take_text(struct cursor *cursor, struct bytes *ret)
{
    const uint8_t *at = cursor->at;
    while (at < cursor->end && *at >= ' ' && *at <= '~' && *at != '"' && *at != '\\')
        at++;
    *ret = bytes_make(cursor->at, (size_t)(at - cursor->at));
    cursor->at = at;
    return take(cursor, '"');
}

/* Takes a number without an exponent. Its last bits may differ from that of the slower strtod. */
static bool take_number(struct cursor *cursor, struct flat_value *ret)
{
    const uint8_t *first = cursor->at;
    const double sign = take(cursor, '-') ? -1 : 1;
    double scale = 10, number = take(cursor, '0') ? 0 : take_digits(cursor, &scale);
    if (scale > 1 && take(cursor, '.')) {
        const double fraction = take_digits(cursor, &scale);
        number += fraction / scale;
    }
    *ret = (struct flat_value){FLAT_NUMBER, bytes_make(first, (size_t)(cursor->at - first)),
                               sign * number};
    return scale > 1;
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
    for (size_t i = 0; i < array_len(constants) && rest.len > 0 && *rest.at >= 'a'; i++) {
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
        size_t i = 0;
        while (keys[i] != NULL && ((uint8_t)keys[i][0] != *key.at || !bytes_is(key, keys[i])))
            i++;
        if (keys[i] != NULL)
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
    if (json_is_real(json))
        snprintf(digits, digits_size, "%#.17g", json_real_value(json));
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
