/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/template/translate.h"

#include "chaos/base/text/json_limit.h"
#include "chaos/base/text/text.h"
#include "chaos/scenario/fields.h"
#include "chaos/template/definition.h"
#include "conflict/base/alloc.h"

json_t *translate_node(const struct node *node)
{
    if (node == NULL || node_is_null(node))
        return NULL;
    if (node->kind == NODE_SCALAR) {
        bool truth;
        return !node->quoted && template_read_truth(node->text, &truth) ? json_boolean(truth)
                                                                        : json_string(node->text);
    }
    json_t *json = node->kind == NODE_MAP ? json_object() : json_array();
    for (const struct node *at = node->first; at != NULL; at = at->next)
        if (node->kind == NODE_MAP)
            json_object_set_new(json, at->key, translate_node(at));
        else
            json_array_append_new(json, translate_node(at));
    return json;
}

static void write_text(const char *text, struct buf *to)
{
    json_t *string cleanup(json_release) = json_string(text);
    char *written cleanup(text_release) = json_dumps(string, JSON_ENCODE_ANY);
    buf_append_text(to, written != NULL ? written : "\"\"");
}

static bool is_number(const char *text)
{
    json_t *value cleanup(json_release) =
        json_limit_parse(bytes_text(text), JSON_DECODE_ANY | JSON_DECODE_INT_AS_REAL);
    return json_is_number(value);
}

void translate_write_plain(const struct node *node, struct buf *to)
{
    bool truth;
    if (node->kind != NODE_SCALAR) {
        buf_append_u8(to, node->kind == NODE_MAP ? '{' : '[');
        for (const struct node *at = node->first; at != NULL; at = at->next) {
            if (node->kind == NODE_MAP) {
                write_text(at->key, to);
                buf_append_u8(to, ':');
            }
            translate_write_plain(at, to);
            buf_append_text(to, at->next != NULL ? "," : "");
        }
        buf_append_u8(to, node->kind == NODE_MAP ? '}' : ']');
    } else if (node_is_null(node)) {
        buf_append_text(to, "null");
    } else if (!node->quoted && template_read_truth(node->text, &truth)) {
        buf_append_text(to, truth ? "true" : "false");
    } else if (!node->quoted && is_number(node->text)) {
        buf_append_text(to, node->text);
    } else {
        write_text(node->text, to);
    }
}

/* The node borrows the texts of the JSON. */
static void add_node(struct arena *arena, struct node *parent, const char *key, json_t *json)
{
    struct node *node = arena_new(arena, struct node);
    *node = (struct node){.kind = json_is_object(json)  ? NODE_MAP
                                  : json_is_array(json) ? NODE_LIST
                                                        : NODE_SCALAR,
                          .quoted = true,
                          .line = parent->line,
                          .key_line = parent->line,
                          .index = parent->count++,
                          .key = key,
                          .parent = parent};
    *(parent->last != NULL ? &parent->last->next : &parent->first) = node;
    parent->last = node;
    if (node->kind == NODE_SCALAR)
        node->text = json_is_string(json) ? json_string_value(json)
                     : json_is_true(json) ? "true"
                                          : "false";
    json_t *child;
    json_object_foreach(json, key, child)
    {
        add_node(arena, node, key, child);
    }
    for (size_t i = 0; i < json_array_size(json); i++)
        add_node(arena, node, NULL, json_array_get(json, i));
}

struct table_plan *translate_read(struct reader *reader, struct template_scope *scope,
                                  const json_t *description, const char *name, uint32_t line)
{
    struct arena arena cleanup(arena_deinit);
    arena_init(&arena);
    struct node root = {.kind = NODE_MAP, .line = line}, beside = root;
    add_node(&arena, &root, name, json_object_get(description, "Table"));
    add_node(&arena, &beside, name, (json_t *)(uintptr_t)description);
    struct definition definition = {
        .reader = reader, .scope = scope, .table = root.first, .beside = beside.first};
    uint32_t errors = reader->errors;
    definition_read(&definition);
    return reader->errors == errors ? definition.plan : NULL;
}

void translate_add_item(struct reader *reader, struct table_plan *plan, uint32_t line,
                        struct bytes text)
{
    struct arena arena cleanup(arena_deinit);
    arena_init(&arena);
    struct plan_item item;
    const char *refusal = plan_read_item(plan, text, &arena, &item);
    if (refusal != NULL)
        reader_fail(reader, &(struct node){.line = line}, "an item of %s: %s", plan->name, refusal);
    else
        json_array_append_new(plan->items, json_stringn((const char *)text.at, text.len));
}
