/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/template/exports.h"

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "conflict/base/alloc.h"
#include "conflict/region_id.h"

#define AWAITED "\036" /* stands before a value that emulated.h calls so */

bool exports_import(const struct template_scope *scope, const char *name, struct buf *to)
{
    struct plan_exports *exports = &scope->plans->exports;
    char *regional cleanup(text_release) = text_new("%s:%s", region_id_name(scope->region), name);
    exports->are_imported = true;
    const char *value =
        json_get_text_or(exports->earlier, regional, json_get_text_or(exports->earlier, name, ""));
    scope->plans->emulated.awaits |= text_skip_prefix(&value, AWAITED);
    buf_append_text(to, value);
    return to->len > 0;
}

/* NULL: the value is absent, empty or unknown. */
static const char *find_text(struct template_scope *scope, const struct node *node,
                             const char *path)
{
    const bool is_known = template_find(scope, node, path, &node);
    return is_known && node != NULL && node->text != NULL && *node->text != 0
               ? template_scalar_text(scope, node)
               : NULL;
}

static void add(struct template_scope *scope, const char *prefix, const char *name,
                const struct node *node)
{
    scope->plans->emulated.awaits = false;
    const char *value = name != NULL ? find_text(scope, node, "") : NULL;
    if (value == NULL)
        return;
    char *text cleanup(text_release) =
        text_new("%s%s", scope->plans->emulated.awaits ? AWAITED : "", value);
    char *key cleanup(text_release) =
        text_new("%s:%s%s", region_id_name(scope->region), prefix, name);
    json_object_update_missing_new(scope->plans->exports.found,
                                   json_pack("{s:s, s:s}", key, text, strchr(key, ':') + 1, text));
}

/* The CDK exports to another Region through a custom resource with WriterProps. */
void exports_add(struct template_scope *scope)
{
    if (scope->plans->exports.found == NULL)
        return;
    for (const struct node *at = node_find_first(scope->root, "Outputs"); at && at->key;
         at = at->next) {
        add(scope, "Outputs.", at->key, node_find(at, "Value"));
        add(scope, "", find_text(scope, at, "Export.Name"), node_find(at, "Value"));
    }
    for (const struct node *writer = node_find_first(scope->root, "Resources"); writer != NULL;
         writer = writer->next)
        for (const struct node *at = node_find_first(
                 node_find(node_find(writer, "Properties"), "WriterProps"), "exports");
             at != NULL; at = at->next)
            add(scope, "", at->key, at);
}
