/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/template/template_json.h"

#include "chaos/base/text/text.h"
#include "chaos/template/template_internal.h"
#include "conflict/base/alloc.h"

static bool is_listed(const char *list, const char *key)
{
    char *word cleanup(text_release) = text_new(" %s ", key != NULL ? key : "");
    return list != NULL && strstr(list, word) != NULL;
}

static json_t *scalar_of(const struct template_scope *scope, const struct node *node, bool typed)
{
    const char *text = template_scalar_text(scope, node);
    json_t *bare cleanup(json_release) =
        typed && !node->quoted ? json_loads(text, JSON_DECODE_ANY, NULL) : NULL;
    return json_is_number(bare) || json_is_boolean(bare) ? steal(&bare) : json_string(text);
}

static json_t *evaluate(struct template_scope *scope, const struct node *node,
                        const struct template_keys *keys, bool typed, uint32_t depth)
{
    const struct node *value;
    if (depth == TEMPLATE_DEPTH_MAX) {
        scope_fail(scope, node, TEMPLATE_TOO_DEEP);
        return NULL;
    }
    if (!template_evaluate(scope, node, &value))
        return NULL;
    if (value == NULL || value->kind == NODE_SCALAR)
        return value == NULL ? json_null() : scalar_of(scope, value, typed);
    json_t *tree cleanup(json_release) = value->kind == NODE_MAP ? json_object() : json_array();
    for (const struct node *at = value->first; at != NULL; at = at->next) {
        if (keys != NULL && ((keys->only != NULL && !is_listed(keys->only, at->key)) ||
                             is_listed(keys->except, at->key)))
            continue;
        json_t *child =
            evaluate(scope, at, NULL, typed && (keys == NULL || !is_listed(keys->texts, at->key)),
                     depth + 1);
        if (!json_is_null(child) &&
            (value->kind == NODE_MAP ? json_object_set_new(tree, at->key, child)
                                     : json_array_append_new(tree, child)) != 0)
            return NULL;
    }
    return steal(&tree);
}

json_t *template_json(struct template_scope *scope, const struct node *node,
                      const struct template_keys *keys)
{
    return evaluate(scope, node, keys, keys != NULL && keys->texts != NULL, 0);
}
