/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/aws/dax/core/expression.h"

#include <inttypes.h>
#include <stdlib.h>

#include "conflict/base/array.h"
#include "region/item/item_json.h"

enum { AND = 6, OR, NOT, VALUE = 17, PATH, SET, REMOVE = 22, TAG_POSITION = 3324, VERSION = 1 };
#define TOO_LARGE "Invalid expression: Expression size has exceeded the maximum allowed size"

/* By a node's code. @ is an operand, and * an array of them. */
static const char *const forms[] = {"@=@",
                                    "@<>@",
                                    "@<@",
                                    "@>=@",
                                    "@>@",
                                    "@<=@",
                                    "@ AND @",
                                    "@ OR @",
                                    "NOT @",
                                    "@ BETWEEN @ AND @",
                                    "@ IN (*)",
                                    "attribute_exists(@)",
                                    "attribute_not_exists(@)",
                                    "attribute_type(@,@)",
                                    "begins_with(@,@)",
                                    "contains(@,@)",
                                    "size(@)",
                                    [SET] = "@=@",
                                    "@ @",
                                    "@ @",
                                    "@",
                                    "if_not_exists(@,@)",
                                    "list_append(@,@)",
                                    "@+@",
                                    "@-@"};

struct printer {
    struct dax_reader from;
    struct dax_placeholders *placeholders;
};

static void print_name(struct dax_placeholders *placeholders, struct bytes name, struct buf *to)
{
    dax_json_next(&placeholders->names);
    buf_printf(&placeholders->names, "\"#%u\":", placeholders->name_count);
    json_write_string(&placeholders->names, name);
    buf_printf(to, "#%u", placeholders->name_count++);
}

static bool take_position(struct dax_reader *from, uint64_t *ret)
{
    if (dax_peek(from) != DAX_TAG)
        return false;
    dax_require(from, dax_take(from, DAX_TAG) == TAG_POSITION);
    *ret = dax_take(from, DAX_UNSIGNED);
    return true;
}

static void print_path(struct printer *printer, uint64_t left, struct buf *to)
{
    struct dax_reader *from = &printer->from;
    uint64_t position;
    if (left > DAX_DEPTH_MAX)
        dax_fail(from, "Invalid expression: The document path has too many nesting levels");
    for (const char *dot = ""; dax_more(from, &left); dot = ".") {
        if (take_position(from, &position)) {
            buf_printf(to, "[%" PRIu64 "]", position);
        } else {
            buf_append_text(to, dot);
            print_name(printer->placeholders, dax_take_text(from), to);
        }
    }
}

/* `above` is the code of the node's parent. */
static void print_node(struct printer *printer, uint64_t above, uint32_t depth, struct buf *to)
{
    struct dax_reader *from = &printer->from;
    uint64_t left = dax_take(from, DAX_ARRAY), code = dax_take(from, DAX_UNSIGNED);
    dax_require(from, dax_more(from, &left) && code < array_len(forms));
    if (depth > DAX_EXPRESSION_DEPTH_MAX || to->len > DAX_EXPRESSION_BYTES_MAX)
        dax_fail(from, TOO_LARGE);
    if (*from->problem != NULL)
        return;
    if (code == PATH) {
        print_path(printer, left, to);
        return;
    }
    if (code == VALUE) {
        dax_require(from, left == 1);
        buf_printf(to, ":%" PRIu64,
                   printer->placeholders->value_count + dax_take(from, DAX_UNSIGNED));
        return;
    }
    bool enclosed = (above == NOT && code >= AND && code <= NOT) || (above == AND && code == OR);
    buf_append_text(to, enclosed ? "(" : "");
    for (const char *at = forms[code]; *at != 0; at++) {
        if (*at != '@' && *at != '*') {
            buf_append_u8(to, (uint8_t)*at);
            continue;
        }
        dax_require(from, dax_more(from, &left));
        uint64_t operands = *at == '*' ? dax_take(from, DAX_ARRAY) : 1;
        for (const char *comma = ""; dax_more(from, &operands); comma = ",") {
            buf_append_text(to, comma);
            print_node(printer, code, depth + 1, to);
        }
    }
    buf_append_text(to, enclosed ? ")" : "");
    dax_require(from, !dax_more(from, &left));
}

static void print_update(struct printer *printer, struct buf *to)
{
    static const char *const words[] = {" SET ", " ADD ", " DELETE ", " REMOVE "};
    struct buf clauses[array_len(words)] = {0};
    for (uint64_t left = dax_take(&printer->from, DAX_ARRAY); dax_more(&printer->from, &left);) {
        struct dax_reader ahead = printer->from;
        dax_take(&ahead, DAX_ARRAY);
        uint64_t clause = dax_take(&ahead, DAX_UNSIGNED) - SET;
        if (clause > REMOVE - SET) {
            dax_fail(&ahead, DAX_MALFORMED);
            break;
        }
        buf_append_text(&clauses[clause], clauses[clause].len == 0 ? words[clause] : ",");
        print_node(printer, 0, 0, &clauses[clause]);
    }
    for (size_t i = 0; i < array_len(clauses); i++) {
        buf_append_bytes(to, buf_view(&clauses[i]));
        buf_deinit(&clauses[i]);
    }
}

void dax_expression_to_json(struct dax_reader *from, const char *member,
                            struct dax_placeholders *placeholders, struct buf *json)
{
    if (dax_take_if(from, DAX_NULL))
        return;
    struct printer printer = {dax_take_wrapped(from), placeholders};
    struct buf text cleanup(buf_deinit) = {0};
    from = &printer.from;
    dax_require(from, dax_take(from, DAX_ARRAY) == 3 && dax_take(from, DAX_UNSIGNED) == VERSION);
    if (strcmp(member, "UpdateExpression") == 0)
        print_update(&printer, &text);
    else
        print_node(&printer, 0, 0, &text);
    dax_json_member(json, member);
    buf_printf(json, "\"%s\"", buf_text(&text));
    for (uint64_t left = dax_take(from, DAX_ARRAY); dax_more(from, &left);) {
        dax_json_next(&placeholders->values);
        buf_printf(&placeholders->values, "\":%u\":", placeholders->value_count++);
        dax_value_to_json(from, 1, &placeholders->values);
    }
}

void dax_placeholders_end(struct dax_placeholders *placeholders, struct buf *json)
{
    if (placeholders->name_count > 0)
        buf_printf(json, ",\"ExpressionAttributeNames\":{%s}", buf_text(&placeholders->names));
    if (placeholders->value_count > 0)
        buf_printf(json, ",\"ExpressionAttributeValues\":{%s}", buf_text(&placeholders->values));
    buf_deinit(&placeholders->names);
    buf_deinit(&placeholders->values);
}

/* ---- Projections ---- */

#define CLASH(verb)                                                                                \
    "Invalid ProjectionExpression: Two document paths " verb                                       \
    " with each other; must remove or rewrite one of these paths"

static struct bytes take_path(struct dax_reader *from, uint32_t *elements)
{
    uint64_t left = dax_take(from, DAX_ARRAY), position;
    dax_require(from, left >= 2 && left <= DAX_DEPTH_MAX && dax_take(from, DAX_UNSIGNED) == PATH &&
                          dax_peek(from) == DAX_TEXT);
    struct bytes path = from->rest;
    for (left--; dax_more(from, &left);) {
        if (++*elements > DAX_ELEMENTS_MAX)
            dax_fail(from, TOO_LARGE);
        else if (!take_position(from, &position))
            dax_take_text(from);
    }
    return bytes_make(path.at, path.len - from->rest.len);
}

/* Sets the clash to NULL if both paths may stand in one projection. If any two paths clash, two
 * neighbours in this order do. */
static int compare_paths(struct bytes one, struct bytes other, const char **ret_clash)
{
    const char *problem = NULL;
    struct dax_reader a = {one, &problem}, b = {other, &problem};
    while (a.rest.len > 0 && b.rest.len > 0 && problem == NULL) {
        uint64_t at_a, at_b;
        bool in_list = take_position(&a, &at_a), agree = in_list == take_position(&b, &at_b);
        int order = !agree    ? (in_list ? -1 : 1)
                    : in_list ? (at_a > at_b) - (at_a < at_b)
                              : bytes_compare(dax_take_text(&a), dax_take_text(&b));
        *ret_clash = agree ? NULL : CLASH("conflict");
        if (order != 0)
            return order;
    }
    *ret_clash = CLASH("overlap");
    return (a.rest.len > 0) - (b.rest.len > 0);
}

static int order_paths(const void *one, const void *other)
{
    const char *clash;
    return compare_paths(**(const struct bytes *const *)one, **(const struct bytes *const *)other,
                         &clash);
}

struct dax_projection dax_take_projection(struct dax_reader *from, struct arena *arena)
{
    struct dax_projection projection = {0};
    uint32_t cap = 0, elements = 0;
    if (dax_take_if(from, DAX_NULL))
        return projection;
    struct dax_reader tree = dax_take_wrapped(from);
    dax_require(from, dax_take(&tree, DAX_ARRAY) == 2 && dax_take(&tree, DAX_UNSIGNED) == VERSION);
    for (uint64_t left = dax_take(&tree, DAX_ARRAY); dax_more(&tree, &left);) {
        struct bytes path = take_path(&tree, &elements);
        *arena_add(arena, projection.paths, projection.count, cap) = path;
    }
    if (*from->problem != NULL || projection.count == 0)
        return (struct dax_projection){0};
    projection.sorted = arena_array(arena, const struct bytes *, projection.count);
    for (uint32_t i = 0; i < projection.count; i++)
        projection.sorted[i] = &projection.paths[i];
    qsort(projection.sorted, projection.count, sizeof(*projection.sorted), order_paths);
    for (uint32_t i = 1; i < projection.count; i++) {
        const char *clash;
        compare_paths(*projection.sorted[i - 1], *projection.sorted[i], &clash);
        if (clash != NULL)
            dax_fail(from, clash);
    }
    return projection;
}

void dax_projection_to_json(struct dax_projection projection, struct dax_placeholders *placeholders,
                            struct buf *json)
{
    struct bytes last = BYTES_NONE;
    if (projection.count == 0)
        return;
    dax_json_member(json, "ProjectionExpression");
    for (uint32_t i = 0; i < projection.count; i++) {
        const char *problem = NULL;
        struct bytes name = dax_take_text(&(struct dax_reader){*projection.sorted[i], &problem});
        if (i > 0 && bytes_equal(name, last))
            continue;
        last = name;
        buf_append_u8(json, i == 0 ? '"' : ',');
        print_name(placeholders, name, json);
    }
    buf_append_u8(json, '"');
}

/* Where the last path has stopped in a list or a map. The next one goes on from there. */
struct cursor {
    const uint8_t *container;
    struct bytes rest;
    uint64_t position;
};

static bool descend(struct dax_reader *path, struct cursor *cursor, struct value *value)
{
    uint64_t position;
    struct attribute attribute;
    bool in_list = take_position(path, &position);
    if (value->type != (in_list ? VALUE_L : VALUE_M))
        return false;
    if (cursor->container != value->payload.at)
        *cursor = (struct cursor){value->payload.at, value->payload, 0};
    struct bytes rest = cursor->rest, name = in_list ? BYTES_NONE : dax_take_text(path);
    for (; in_list && value_take(&rest, value); cursor->rest = rest, cursor->position++)
        if (cursor->position == position)
            return true;
    for (; !in_list && attribute_take(&rest, &attribute); cursor->rest = rest) {
        int order = bytes_compare(attribute.name, name);
        *value = attribute.value;
        if (order >= 0)
            return order == 0;
    }
    return false;
}

bool dax_put_projected(struct buf *to, struct dax_projection projection, struct bytes item)
{
    struct cursor cursors[DAX_DEPTH_MAX] = {0};
    size_t start = to->len;
    uint32_t count = 0;
    for (uint32_t i = 0; i < projection.count; i++) {
        const char *problem = NULL;
        struct dax_reader path = {*projection.sorted[i], &problem};
        struct value value = {.type = VALUE_M, .payload = item_attributes(item)};
        bool found = true;
        for (struct cursor *cursor = cursors; found && path.rest.len > 0; cursor++)
            found = descend(&path, cursor, &value);
        if (!found)
            continue;
        dax_put(to, DAX_UNSIGNED, (uint64_t)(projection.sorted[i] - projection.paths));
        dax_put_value(to, value);
        count++;
    }
    dax_put_before(to, start, DAX_MAP, count);
    return count > 0;
}
