/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/template/unread.h"

#include "chaos/base/text/text.h"
#include "chaos/scenario/fields.h"
#include "chaos/template/resources.h"
#include "chaos/template/template_internal.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

static bool has_prefix(const char *text, const char *prefix)
{
    return text != NULL && strncmp(text, prefix, strlen(prefix)) == 0;
}

/* `name` begins with a logical ID, as in Orders.Arn. */
static bool is_table(struct template_scope *scope, const char *name)
{
    const struct node *resources = node_find(scope->root, "Resources");
    if (resources == NULL || !scope_spend(scope, resources))
        return false;
    char *id cleanup(text_release) = xstrndup(name, strcspn(name, ".}$"));
    return template_is_table(node_find(resources, id));
}

static bool is_argument(const struct node *node)
{
    return has_prefix(node->tag, "!Ref") || has_prefix(node->tag, "!GetAtt") ||
           has_prefix(node->key, "Fn::GetAtt") || (node->key && strcmp(node->key, "Ref") == 0);
}

static bool refers_to_table(struct template_scope *scope, const struct node *node)
{
    const struct node *name = node->kind == NODE_LIST ? node->first : node;
    if (is_argument(node) && name != NULL && name->text != NULL && is_table(scope, name->text))
        return true;
    for (const char *at = node->text; at != NULL && (at = strstr(at, "${")) != NULL; at += 2)
        if (is_table(scope, at + 2))
            return true;
    /* A text may hold a whole request, as in the CDK's AwsCustomResource. */
    return node->text != NULL && (strstr(node->text, ":dynamodb:") != NULL ||
                                  strstr(node->text, "\"TableName\"") != NULL);
}

bool unread_names_table(struct template_scope *scope, const struct node *node, const json_t *names)
{
    if (node == NULL)
        return false;
    const struct node *value;
    const char *key = node->key != NULL || node->parent == NULL ? node->key : node->parent->key;
    if (node->key != NULL && strcmp(key, "Value") == 0 &&
        node_has_text(node_find(node->parent, "Name"), "TableName"))
        key = "TableName";
    bool found =
        refers_to_table(scope, node) || (key != NULL && strcasestr(key, "table") != NULL &&
                                         template_evaluate(scope, node, &value) && value != NULL &&
                                         json_object_get(names, value->text) != NULL);
    for (const struct node *at = node->first; at != NULL && !found; at = at->next)
        found = unread_names_table(scope, at, names);
    return found;
}

void unread_note_keys(struct table_plans *plans, const char *file, const char *name,
                      const struct node *map, const char *const *known, uint32_t known_count)
{
    for (const struct node *at = map != NULL ? map->first : NULL; at && at->key; at = at->next) {
        /* Merge keys and functions are no mistakes, and are told where they are read. */
        bool is_known = strcmp(at->key, "<<") == 0 || has_prefix(at->key, "Fn::");
        for (uint32_t i = 0; i < known_count; i++)
            is_known |= strcmp(at->key, known[i]) == 0;
        if (is_known)
            continue;
        bool is_shown = plans->note_count < PLAN_NOTES_MAX;
        const char *meant = is_shown ? field_nearest(at->key, known, known_count) : NULL;
        struct buf note cleanup(buf_deinit) = {0};
        buf_printf(&note, "left out: Tidemark reads no key '%.64s' at this level", at->key);
        if (meant != NULL)
            buf_printf(&note, "; did you mean '%s'?", meant);
        plans_note_at(plans, file, at->key_line, name, buf_text(&note));
    }
}

/* The note on a resource that may hide tables or triggers. Empty: it needs none. NULL: it is no
 * such resource. */
static const char *find_hidden(const struct template_scope *scope, const struct node *resource)
{
    const struct node *type = node_find(resource, "Type");
    if (strcmp(resource->key, "Fn::Transform") == 0)
        return "left out: Tidemark runs no macro, so name an included template too";
    if (node_has_text(type, "AWS::Pipes::Pipe"))
        return "left out: Tidemark runs no EventBridge pipe";
    if (!node_has_text(type, "AWS::CloudFormation::Stack") &&
        !node_has_text(type, "AWS::Serverless::Application"))
        return NULL;
    if (strstr(resource->key, "awscdk") != NULL) /* the CDK's own helpers have no tables */
        return "";
    if (!scope->with_nested)
        return "a nested stack is not followed: name its template too, and give its Parameters "
               "with --parameters";
    return node_find(node_find(resource, "Properties"), "Parameters") != NULL
               ? "a nested stack's Parameters are not passed on: give them with --parameters"
               : "";
}

/* Whether another reader has taken the resource, or has given it a note. */
static bool is_read(const struct template_scope *scope, const struct node *resource)
{
    return template_is_table(resource) || template_holds(resource, resources_is_read) ||
           node_find(node_find(resource, "Properties"), "EventSourceArn") != NULL ||
           json_object_get(scope->read_by_tables, resource->key) != NULL;
}

static void note_resource(struct template_scope *scope, const char *file,
                          const struct node *resource, const json_t *names)
{
    /* CloudFormation's, and then SAM's. A function's misplaced Events have a note of their own. */
    static const char *const attributes[] = {"Type",
                                             "Properties",
                                             "Condition",
                                             "DependsOn",
                                             "Metadata",
                                             "Description",
                                             "Version",
                                             "CreationPolicy",
                                             "DeletionPolicy",
                                             "UpdatePolicy",
                                             "UpdateReplacePolicy",
                                             "Connectors",
                                             "IgnoreGlobals",
                                             "Events"};
    const struct node *written = node_find(resource, "Type");
    const char *type = written != NULL && written->text != NULL ? written->text : "";
    const char *hidden = find_hidden(scope, resource);
    bool included, is_loop = has_prefix(resource->key, "Fn::ForEach");
    if (template_includes(scope, resource, &included) && !included)
        return;
    if (template_is_table(resource) || resources_is_read(resource))
        unread_note_keys(scope->plans, file, resource->key, resource, attributes,
                         array_len(attributes));
    if (hidden != NULL && *hidden != 0)
        plans_note_at(scope->plans, file, resource->line, resource->key, hidden);
    if (hidden != NULL || is_read(scope, resource) || has_prefix(type, "AWS::IAM::") ||
        strcmp(type, "AWS::Serverless::Connector") == 0)
        return;
    const char *meant = resources_nearest_type(type);
    if (meant == NULL && strcasestr(type, "DynamoDB") == NULL &&
        !unread_names_table(scope, is_loop ? resource : node_find(resource, "Properties"), names))
        return;
    bool is_custom = has_prefix(type, "Custom::") || strstr(type, "::CustomResource") != NULL;
    char *note cleanup(text_release) =
        is_custom ? text_new("left out: it names a table, but Tidemark runs no custom resource; "
                             "write any replicas or settings that it adds into the table")
        : meant   ? text_new("left out: there is no Type '%s'; did you mean '%s'?", type, meant)
        : is_loop ? text_new("left out: it names a table, but Tidemark expands no Fn::ForEach")
                  : text_new("left out: it names a table, but Tidemark does not make the Type '%s'",
                             type);
    plans_note_at(scope->plans, file, resource->line, resource->key, note);
}

/* Whether a key or value below the node is a key of `ids`. A plugin edits the template, so it needs
 * no Ref to name a resource. */
static bool has_logical_id(const struct node *node, const json_t *ids)
{
    for (const struct node *at = node->first; at != NULL; at = at->next)
        if (json_object_get(ids, at->key) != NULL || json_object_get(ids, at->text) != NULL ||
            has_logical_id(at, ids))
            return true;
    return false;
}

/* Shares the steps of resources.c, so that the tables' limits stay theirs. */
void unread_note_resources(const struct template_scope *of_tables, const char *file)
{
    struct table_plans *plans = of_tables->plans;
    const struct node *resources = node_find(of_tables->root, "Resources");
    const struct node *plugins = node_find(of_tables->root, UNREAD_PLUGINS), *name;
    struct arena arena cleanup(arena_deinit);
    arena_init(&arena);
    struct template_scope scope = *of_tables;
    scope.arena = &arena;
    scope.steps = plans->resource_steps + plans->count / STEP_BYTES;
    json_t *names cleanup(json_release) = json_object();
    for (const struct table_plan *plan = plans->first; plan && !template_exhausted(&scope);
         plan = plan->next)
        json_object_set(names, plan->name, json_true());
    json_t *ids cleanup(json_release) = json_object();
    for (const struct node *at = resources->first; at != NULL; at = at->next) {
        if (!template_is_table(at))
            continue;
        json_object_set(ids, at->key, json_true());
        if ((name = scope_named_value(&scope, at, at->key)) != NULL)
            json_object_set(names, name->text, json_true());
    }
    for (const struct node *at = resources->first; at != NULL; at = at->next)
        note_resource(&scope, file, at, names);
    for (const struct node *at = plugins != NULL ? plugins->first : NULL; at; at = at->next)
        if (has_logical_id(at, ids) || unread_names_table(&scope, at, names))
            plans_note_at(plans, file, at->key_line, at->key,
                          "left out: it names a table, but Tidemark runs no plugin");
    if (template_exhausted(&scope))
        plans_note_at(plans, file, resources->line, "Resources",
                      "further resources may be left out: " TEMPLATE_EXHAUSTED);
    plans->resource_steps = scope.steps;
}
