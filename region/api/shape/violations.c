/* SPDX-License-Identifier: Apache-2.0 */
/* See violations.h. What is shown of an offending value is cut at 1 KB, as a request may offend
 * with 16 MB. */

#include "region/api/shape/violations.h"

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

enum { ECHO_MAX = 1024 };

void violations_init(struct violations *violations)
{
    buf_init(&violations->text);
    violations_reset(violations);
}

void violations_reset(struct violations *violations)
{
    buf_reset(&violations->text);
    violations->count = 0;
    violations->missing = violations->newer = false;
    violations->path_len = 0;
}

void violations_deinit(struct violations *violations)
{
    buf_deinit(&violations->text);
}

static char java_letter(char letter)
{
    return letter >= 'A' && letter <= 'Z' ? (char)(letter - 'A' + 'a') : letter;
}

size_t violations_enter(struct violations *violations, struct bytes name, bool member)
{
    size_t before = violations->path_len;
    if (before + 1 + name.len > sizeof(violations->path))
        return before;
    if (before > 0)
        violations->path[violations->path_len++] = '.';
    if (name.len > 0)
        memcpy(violations->path + violations->path_len, name.at, name.len);
    if (name.len > 0 && member && !violations->newer)
        violations->path[violations->path_len] =
            java_letter(violations->path[violations->path_len]);
    violations->path_len += name.len;
    return before;
}

void violations_leave(struct violations *violations, size_t before)
{
    violations->path_len = before;
}

static void append_cut(struct buf *to, struct bytes text)
{
    if (text.len > ECHO_MAX) {
        text.len = ECHO_MAX;
        while (text.len > 0 && (text.at[text.len] & 0xc0) == 0x80)
            text.len--; /* not within a character */
    }
    buf_append_bytes(to, text);
}

static int append_text(const char *text, size_t len, void *to)
{
    buf_append(to, text, len);
    return 0;
}

static bool is_flat(const struct shape *shape)
{
    if (!shape || shape->kind != SHAPE_STRUCT)
        return false;
    for (const struct shape_member *member = shape->members; member->name; member++) {
        if (member->shape->kind != SHAPE_STRING)
            return false;
    }
    return true;
}

/* "KeySchemaElement(attributeName=a, keyType=HASH)" */
static void append_flat(struct buf *to, const struct shape *shape, const json_t *json)
{
    buf_printf(to, "%s(", shape->class_name);
    for (const struct shape_member *member = shape->members; member->name; member++) {
        const json_t *value = json_member(json, member->name);
        buf_printf(to, "%s%c%s=", member == shape->members ? "" : ", ",
                   java_letter(member->name[0]), member->name + 1);
        if (value)
            append_cut(to, json_text(value));
        else
            buf_append_text(to, "null");
    }
    buf_append_text(to, ")");
}

static void append_list(struct buf *to, const struct shape *element_shape, const json_t *json)
{
    size_t start = to->len;
    size_t i;
    json_t *element;
    buf_append_text(to, "[");
    json_array_foreach(json, i, element)
    {
        if (i > 0)
            buf_append_text(to, ", ");
        if (json_is_string(element))
            append_cut(to, json_text(element));
        else if (json_is_object(element))
            append_flat(to, element_shape, element);
        else
            buf_append_text(to, "null");
        if (to->len - start > ECHO_MAX)
            break;
    }
    buf_append_text(to, "]");
}

static void append_echo(struct buf *to, const struct shape *shape, const json_t *json);

static void append_map(struct buf *to, const struct shape *element_shape, const json_t *json)
{
    size_t start = to->len;
    const char *name, *separator = "";
    size_t len;
    json_t *element;
    buf_append_text(to, "{");
    json_object_keylen_foreach((json_t *)(uintptr_t)json, name, len, element)
    {
        buf_append_text(to, separator);
        separator = ", ";
        append_cut(to, bytes_make(name, len));
        buf_append_text(to, "=");
        append_echo(to, element_shape, element);
        if (to->len - start > ECHO_MAX)
            break;
    }
    buf_append_text(to, "}");
}

/* What Java's toString says of scalars, of maps, and of lists of strings or of plain structs. Dots
 * stand for other structs, which AWS shows now by their content and now by their address. */
static void append_echo(struct buf *to, const struct shape *shape, const json_t *json)
{
    if (json_is_string(json)) {
        append_cut(to, json_text(json));
    } else if (json_is_array(json)) {
        if (shape && (shape->element->kind == SHAPE_STRING || is_flat(shape->element)))
            append_list(to, shape->element, json);
        else
            buf_append_text(to, json_array_size(json) > 0 ? "[...]" : "[]");
    } else if (json_is_object(json)) {
        if (shape && shape->kind == SHAPE_MAP)
            append_map(to, shape->element, json);
        else
            buf_append_text(to, "...");
    } else {
        json_dump_callback(json, append_text, to, JSON_ENCODE_ANY);
    }
}

void violations_begin_bare(struct violations *violations)
{
    if (violations->count++ > 0)
        buf_append_text(&violations->text, "; ");
}

void violations_begin(struct violations *violations, const struct shape *shape, const json_t *value)
{
    struct buf *text = &violations->text;
    violations_begin_bare(violations);
    /* Names of tables and indexes are shown in either way. */
    bool named_by_java = !violations->newer || json_is_string(value);
    violations->missing = violations->missing || !value;
    if (!value) {
        buf_append_text(text, "Value null at '");
    } else if (named_by_java) {
        buf_append_text(text, "Value '");
        append_echo(text, shape, value);
        buf_append_text(text, "' at '");
    } else {
        buf_append_text(text, "Value at '");
    }
    size_t path = text->len;
    buf_append(text, violations->path, violations->path_len);
    if (named_by_java && violations->path_len > 0)
        text->at[path] = (uint8_t)java_letter((char)text->at[path]);
    buf_append_text(text, "' failed to satisfy constraint: ");
}

void violations_add_enumeration(struct violations *violations, const struct shape *shape,
                                const json_t *value)
{
    violations_begin(violations, shape, value);
    buf_append_text(&violations->text, "Member must satisfy enum value set: [");
    for (const char *const *allowed = shape->values; *allowed; allowed++) {
        if (allowed != shape->values)
            buf_append_text(&violations->text, ", ");
        buf_append_text(&violations->text, *allowed);
    }
    buf_append_text(&violations->text, "]");
}

void violations_add_pattern(struct violations *violations, const json_t *value)
{
    violations_begin(violations, NULL, value);
    buf_append_text(&violations->text,
                    "Member must satisfy regular expression pattern: " SHAPE_NAME_PATTERN);
}

void violations_add_bound(struct violations *violations, const struct shape *shape,
                          const json_t *value, bool beyond, int64_t bound)
{
    bool number = json_is_number(value);
    violations_begin(violations, shape, value);
    buf_printf(&violations->text, "Member must have %s %s than or equal to %lld",
               number ? "value" : "length", beyond ? "less" : "greater", (long long)bound);
}

const char *violations_message(const struct violations *violations, struct arena *arena)
{
    if (violations->count == 0)
        return NULL;
    struct buf message cleanup(buf_deinit);
    buf_init(&message);
    buf_printf(&message, "%u validation error%s detected: ", violations->count,
               plural(violations->count));
    buf_append_bytes(&message, buf_view(&violations->text));
    return bytes_copy_text(arena, buf_view(&message));
}
