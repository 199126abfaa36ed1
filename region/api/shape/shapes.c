/* SPDX-License-Identifier: Apache-2.0 */
/* The second walker of shapes.h: constraints, gathered by violations.h. */

#include "region/api/shape/shapes.h"

#include <stdio.h>

#include "conflict/base/alloc.h"
#include "region/api/shape/violations.h"

bool shape_is_name(struct bytes text)
{
    for (size_t i = 0; i < text.len; i++) {
        uint8_t c = text.at[i];
        if (!((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
              c == '_' || c == '.' || c == '-'))
            return false;
    }
    return text.len > 0;
}

size_t shape_text_length(struct bytes text)
{
    size_t characters = 0;
    for (size_t i = 0; i < text.len; i++)
        characters += (text.at[i] & 0xc0) != 0x80;
    return characters;
}

static int64_t length_of(const json_t *json)
{
    if (json_is_array(json))
        return (int64_t)json_array_size(json);
    if (json_is_object(json))
        return (int64_t)json_object_size(json);
    return (int64_t)shape_text_length(json_text(json));
}

static bool excused(const struct shape *shape, struct bytes text)
{
    return shape->pattern == PATTERN_NAME_OR_ARN && bytes_starts_with(text, bytes_literal("arn:"));
}

bool shape_has_value(const struct shape *shape, struct bytes text)
{
    for (const char *const *value = shape->values; *value; value++) {
        if (bytes_is(text, *value))
            return true;
    }
    return false;
}

static int64_t integer_of(const json_t *json)
{
    if (json_is_integer(json))
        return json_integer_value(json);
    double real = json_real_value(json);
    return real >= 9e18 ? INT64_MAX : real <= -9e18 ? INT64_MIN : (int64_t)real;
}

static void check_bounds(struct violations *violations, const struct shape *shape,
                         const json_t *json)
{
    bool number = shape->kind == SHAPE_INTEGER || shape->kind == SHAPE_LONG;
    int64_t measure = number ? integer_of(json) : length_of(json);
    if (shape->min_given && measure < shape->min)
        violations_add_bound(violations, shape, json, false, shape->min);
    if (shape->max_given && measure > shape->max)
        violations_add_bound(violations, shape, json, true, shape->max);
}

static bool bounds_hold(const struct shape *shape, int64_t measure)
{
    return !(shape->min_given && measure < shape->min) &&
           !(shape->max_given && measure > shape->max);
}

/* "Map keys must satisfy constraint: [...]": once for the map, however many keys offend. */
static void check_map_keys(struct violations *violations, const struct shape *map,
                           const json_t *json)
{
    const struct shape *key = map->key;
    const char *name;
    size_t len;
    json_t *element;
    json_object_keylen_foreach((json_t *)(uintptr_t)json, name, len, element)
    {
        struct bytes text = bytes_make(name, len);
        if (excused(key, text) || (bounds_hold(key, (int64_t)len) && shape_is_name(text)))
            continue;
        violations_begin(violations, map, json);
        buf_printf(&violations->text,
                   "Map keys must satisfy constraint: [Member must have length less than or equal "
                   "to %lld, Member must have length greater than or equal to %lld, Member must "
                   "satisfy regular expression pattern: %s]",
                   (long long)key->max, (long long)key->min, SHAPE_NAME_PATTERN);
        return;
    }
}

static void check_map_values(struct violations *violations, const struct shape *map,
                             const json_t *json)
{
    const char *name;
    json_t *element;
    json_object_foreach((json_t *)(uintptr_t)json, name, element)
    {
        if (json_is_null(element) || bounds_hold(map->element, length_of(element)))
            continue;
        violations_begin(violations, map, json);
        buf_printf(&violations->text,
                   "Map value must satisfy constraint: [Member must have length less than or equal "
                   "to %lld, Member must have length greater than or equal to %lld]",
                   (long long)map->element->max, (long long)map->element->min);
        return;
    }
}

static void check_shape(struct violations *violations, const struct shape *shape,
                        const json_t *json, bool bounds_done);

static void check_members(struct violations *violations, const struct shape *shape,
                          const json_t *json)
{
    size_t unseen = json_object_size(json); /* most members are absent from most requests */
    for (const struct shape_member *member = shape->members; member->name; member++) {
        if (violations->count >= VIOLATIONS_MAX)
            return;
        json_t *value = unseen > 0 ? json_member(json, member->name) : NULL;
        unseen -= value != NULL;
        if (!value && !member->required)
            continue;
        size_t before = violations_enter(violations, bytes_text(member->name), true);
        if (value) {
            check_shape(violations, member->shape, value, false);
        } else {
            violations_begin(violations, NULL, NULL);
            buf_append_text(&violations->text, "Member must not be null");
        }
        violations_leave(violations, before);
    }
}

static bool has_constraints(const struct shape *shape)
{
    return shape->kind != SHAPE_VALUE &&
           (shape->kind != SHAPE_STRING || shape->values || shape->pattern || shape->min_given);
}

static void check_elements(struct violations *violations, const struct shape *shape,
                           const json_t *json)
{
    if (!has_constraints(shape->element))
        return;
    size_t i = 0;
    json_t *element;
    char number[24];
    if (shape->kind == SHAPE_LIST) {
        json_array_foreach(json, i, element)
        {
            int len = snprintf(number, sizeof(number), "%zu", i + 1);
            size_t before = violations_enter(violations, bytes_make(number, (size_t)len), false);
            violations_enter(violations, bytes_literal("member"), false);
            if (!json_is_null(element) && violations->count < VIOLATIONS_MAX)
                check_shape(violations, shape->element, element, false);
            violations_leave(violations, before);
        }
        return;
    }
    const char *name;
    size_t name_len;
    json_object_keylen_foreach((json_t *)(uintptr_t)json, name, name_len, element)
    {
        size_t before = violations_enter(violations, bytes_make(name, name_len), false);
        violations_enter(violations, bytes_literal("member"), false);
        if (!json_is_null(element) && violations->count < VIOLATIONS_MAX)
            check_shape(violations, shape->element, element, shape->element_together);
        violations_leave(violations, before);
    }
}

static void check_string(struct violations *violations, const struct shape *shape,
                         const json_t *json)
{
    struct bytes text = json_text(json);
    if (excused(shape, text))
        return;
    if (shape->min_given || shape->max_given)
        check_bounds(violations, shape, json);
    if (violations->newer)
        return;
    if (shape->values && !shape_has_value(shape, text))
        violations_add_enumeration(violations, shape, json);
    if (shape->pattern != PATTERN_NONE && !shape_is_name(text))
        violations_add_pattern(violations, json);
}

static void check_shape(struct violations *violations, const struct shape *shape,
                        const json_t *json, bool bounds_done)
{
    if (shape->kind == SHAPE_STRING) {
        check_string(violations, shape, json);
        return;
    }
    if (!bounds_done && (shape->min_given || shape->max_given))
        check_bounds(violations, shape, json);
    if (shape->kind == SHAPE_MAP && shape->key && !violations->newer)
        check_map_keys(violations, shape, json);
    if (shape->kind == SHAPE_MAP && shape->element_together)
        check_map_values(violations, shape, json);
    if (shape->kind == SHAPE_LIST || shape->kind == SHAPE_MAP)
        check_elements(violations, shape, json);
    if (shape->kind == SHAPE_STRUCT)
        check_members(violations, shape, json);
}

void shape_check(const struct shape *shape, const json_t *body, struct violations *to)
{
    check_members(to, shape, body);
}

void shape_check_member(const struct shape *shape, const json_t *body, const char *name,
                        struct violations *to)
{
    const struct shape_member *member = shape_find_member(shape, bytes_text(name));
    const json_t *value = member ? json_member(body, name) : NULL;
    if (!value)
        return;
    size_t before = violations_enter(to, bytes_text(name), true);
    check_shape(to, member->shape, value, false);
    violations_leave(to, before);
}
