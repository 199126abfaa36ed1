/* SPDX-License-Identifier: Apache-2.0 */
/* Values and names; the functions are in template_functions.c. */

#include "chaos/template/template_internal.h"

#include <stdarg.h>
#include <strings.h>

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/scenario/fields.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/region_id.h"
#include "region/api/api.h"

#define GIVE_IT ": give it with --parameters %.250s=VALUE"

enum {
    NAME_LEN_MIN = 3,        /* of a table */
    ALLOWED_BYTES_MAX = 160, /* a message lists no further values after so many bytes */
};

const struct node template_no_value = {.kind = NODE_SCALAR, .text = ""};

const struct node *scope_fail(struct template_scope *scope, const struct node *node,
                              const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(scope->reason, sizeof(scope->reason), format, arguments);
    va_end(arguments);
    scope->failed = node;
    return NULL;
}

bool template_exhausted(const struct template_scope *scope)
{
    return scope->steps >= TEMPLATE_STEPS_MAX || scope->arena->used >= TEMPLATE_MEMORY_MAX;
}

bool scope_spend(struct template_scope *scope, const struct node *node)
{
    if (template_exhausted(scope))
        return scope_fail(scope, node, TEMPLATE_EXHAUSTED);
    scope->steps++;
    return true;
}

/* ---- Making and reading values ---- */

static struct node *make_node(struct template_scope *scope, const struct node *at,
                              enum node_kind kind)
{
    struct node *node = arena_new(scope->arena, struct node);
    *node = (struct node){.kind = kind,
                          .quoted = true,
                          .line = at->line,
                          .index = at->index,
                          .key = at->key,
                          .parent = at->parent};
    return node;
}

const struct node *scope_make_text(struct template_scope *scope, const struct node *at,
                                   struct bytes text)
{
    if (text.len > TEMPLATE_TEXT_MAX)
        return scope_fail(scope, at, "the text is too long (more than %d bytes)",
                          TEMPLATE_TEXT_MAX);
    struct node *node = make_node(scope, at, NODE_SCALAR);
    node->text = bytes_copy_text(scope->arena, text);
    return node;
}

const struct node *scope_make_truth(struct template_scope *scope, const struct node *at, bool is)
{
    return scope_make_text(scope, at, bytes_text(is ? "true" : "false"));
}

const struct node *scope_make_list(struct template_scope *scope, const struct node *at,
                                   const char *text, const char *separator, bool trim)
{
    struct node *list = make_node(scope, at, NODE_LIST);
    for (const char *end; scope_spend(scope, at); text = end + strlen(separator)) {
        end = strstr(text, separator);
        struct bytes part = bytes_make(text, end != NULL ? (size_t)(end - text) : strlen(text));
        while (trim && part.len > 0 && part.at[0] == ' ')
            part = bytes_make(part.at + 1, part.len - 1);
        while (trim && part.len > 0 && part.at[part.len - 1] == ' ')
            part.len--;
        struct node *element = make_node(scope, at, NODE_SCALAR);
        element->text = bytes_copy_text(scope->arena, part);
        *(list->last != NULL ? &list->last->next : &list->first) = element;
        list->last = element;
        list->count++;
        if (end == NULL)
            return list;
    }
    return NULL;
}

static bool is_too_long(const struct node *value)
{
    return value->text != NULL && strnlen(value->text, TEMPLATE_TEXT_MAX + 1) > TEMPLATE_TEXT_MAX;
}

const char *scope_text_of(struct template_scope *scope, const struct node *node)
{
    const struct node *value = scope_evaluate(scope, node);
    if (value != NULL && (value->kind != NODE_SCALAR || is_too_long(value)))
        value = scope_fail(scope, node, "expected a text of at most %d bytes", TEMPLATE_TEXT_MAX);
    return value != NULL ? value->text : NULL;
}

const struct node *scope_list_of(struct template_scope *scope, const struct node *node)
{
    const struct node *value = scope_evaluate(scope, node);
    return value == NULL || value->kind == NODE_LIST ? value
                                                     : scope_fail(scope, node, "expected a list");
}

bool template_read_truth(const char *text, bool *ret)
{
    *ret = strcasecmp(text, "true") == 0;
    return *ret || strcasecmp(text, "false") == 0;
}

const char *template_scalar_text(const struct template_scope *scope, const struct node *scalar)
{
    static const char *const words[][2] = {{"true", "false"}, {"yes", "no"}, {"on", "off"}};
    for (size_t i = 0; i < (scope->of_service ? 1 : array_len(words)) && !scalar->quoted; i++)
        for (size_t j = 0; j < 2; j++)
            if (strcasecmp(scalar->text, words[i][j]) == 0)
                return words[0][j];
    return scalar->text;
}

bool scope_truth_of(struct template_scope *scope, const struct node *node, bool *ret)
{
    const char *text = scope_text_of(scope, node);
    return text != NULL &&
           (template_read_truth(text, ret) || scope_fail(scope, node, "expected a condition"));
}

/* ---- Names ---- */

static const char *const table_types[] = {"AWS::DynamoDB::Table", "AWS::DynamoDB::GlobalTable",
                                          "AWS::Serverless::SimpleTable"};

void template_note_misplaced(struct template_scope *scope, const char *file, const struct node *map)
{
    for (const struct node *at = map->kind == NODE_MAP ? map->first : NULL; at; at = at->next)
        if (template_is_table(at))
            plans_note_at(scope->plans, file, at->line, at->key,
                          "left out: this table belongs directly under Resources");
}

bool template_is_table(const struct node *resource)
{
    const struct node *type = node_find(resource, "Type");
    for (size_t i = 0; i < array_len(table_types); i++)
        if (node_has_text(type, table_types[i]))
            return true;
    return false;
}

const char *template_default_name(struct arena *arena, const char *logical_id)
{
    struct buf name cleanup(buf_deinit) = {0};
    buf_printf(&name, "%s%s", logical_id, strlen(logical_id) < NAME_LEN_MIN ? "-table" : "");
    return bytes_copy_text(arena, buf_view(&name));
}

bool template_holds(const struct node *node, bool (*test)(const struct node *))
{
    bool holds = test(node);
    for (const struct node *at = node->first; at != NULL && !holds; at = at->next)
        holds = template_holds(at, test);
    return holds;
}

const char *template_nearest_type(const char *text)
{
    return field_nearest(text, table_types, array_len(table_types));
}

const struct node *scope_find_in(const struct template_scope *scope, const char *section,
                                 const char *name)
{
    return node_find(node_find(scope->root, section), name);
}

static const char *use_parameter(struct table_plans *plans, const char *name)
{
    const char *value = json_get_text(plans->parameters, name);
    if (value != NULL)
        json_object_set_new_nocheck(plans->used_parameters, name, json_true());
    return value;
}

const char *scope_find_given(struct template_scope *scope, const char *name)
{
    if (strcmp(name, "AWS::Region") == 0) {
        scope->used_region = true;
        return scope->given_region;
    }
    char *regional cleanup(text_release) = text_new("%s:%s", region_id_name(scope->region), name);
    const char *own = use_parameter(scope->plans, regional);
    const char *shared = use_parameter(scope->plans, name);
    /* Only `serverless deploy --region` puts one service into several Regions. */
    if (shared == NULL && strcmp(name, "opt:region") == 0)
        shared = scope->plans->stack_region;
    return own != NULL ? own : shared;
}

static bool is_allowed(struct template_scope *scope, const struct node *parameter,
                       const char *value)
{
    const struct node *allowed = node_find(parameter, "AllowedValues");
    scope->steps += allowed != NULL ? allowed->count : 0;
    for (const struct node *at = allowed != NULL ? allowed->first : NULL; at != NULL; at = at->next)
        if (node_has_text(at, value))
            return true;
    return allowed == NULL;
}

static const struct node *fail_not_allowed(struct template_scope *scope,
                                           const struct node *parameter, const char *value)
{
    struct buf list cleanup(buf_deinit) = {0};
    const struct node *at = node_find(parameter, "AllowedValues")->first;
    for (; at != NULL && list.len < ALLOWED_BYTES_MAX; at = at->next)
        buf_printf(&list, "%s %.80s", list.len == 0 ? ":" : ",", at->text != NULL ? at->text : "?");
    return scope_fail(scope, parameter, "'%.80s' is not among the AllowedValues%s%s", value,
                      buf_text(&list), at != NULL ? " and more" : "");
}

/* What the stack is deployed with. *ret stays NULL if that leaves the parameter its default. */
static bool find_stack_value(struct template_scope *scope, const char *name, const char **ret)
{
    if (scope->stack_parameters == NULL || node_is_null(scope->stack_parameters))
        return true;
    const struct node *list = scope_list_of(scope, scope->stack_parameters);
    for (const struct node *at = list != NULL ? list->first : NULL; at != NULL; at = at->next) {
        const struct node *key = node_find(at, "ParameterKey");
        const struct node *value = node_find(at, "ParameterValue");
        if (key == NULL)
            return scope_evaluate(scope, at) && scope_fail(scope, at, "ParameterKey is missing");
        const char *text = scope_text_of(scope, key);
        if (text == NULL)
            return false;
        if (strcmp(text, name) != 0)
            continue;
        if (value == NULL || node_is_null(value))
            return scope_fail(scope, at, "parameter %.80s has no ParameterValue" GIVE_IT, name,
                              name);
        return (*ret = scope_text_of(scope, value)) != NULL;
    }
    return list != NULL;
}

static const struct node *parameter_value(struct template_scope *scope, const struct node *at,
                                          const struct node *parameter)
{
    const struct node *type = node_find(parameter, "Type");
    const struct node *standard = node_find(parameter, "Default");
    const char *kind = type != NULL && type->text != NULL ? type->text : "";
    const char *name = parameter->key, *value = scope_find_given(scope, name);
    bool list = strstr(kind, "List") != NULL;
    const bool is_stored = value == NULL && strstr(kind, "::Parameter::Value") != NULL;
    if (is_stored && scope->keeps_references && !list && standard != NULL &&
        standard->text != NULL) {
        char *reference cleanup(text_release) =
            text_new(TEMPLATE_REFERENCE "ssm:%s}}", standard->text);
        return scope_make_text(scope, at, bytes_text(reference));
    }
    if (is_stored)
        return scope_fail(scope, at, "parameter %.80s is stored in Systems Manager" GIVE_IT, name,
                          name);
    if (value == NULL && !find_stack_value(scope, name, &value))
        return NULL;
    if (value != NULL && !list && !is_allowed(scope, parameter, value))
        return fail_not_allowed(scope, parameter, value);
    if (value == NULL && (standard == NULL || standard->text == NULL))
        return scope_fail(scope, at, "parameter %.80s has no default" GIVE_IT, name, name);
    value = value != NULL ? value : template_scalar_text(scope, standard);
    return list ? scope_make_list(scope, at, value, ",", true)
                : scope_make_text(scope, at, bytes_text(value));
}

/* NULL: the name is no pseudo parameter with a fixed value. */
static const char *pseudo_value(struct template_scope *scope, const char *name)
{
    scope->named_stack |= strcmp(name, "AWS::StackName") == 0;
    const struct region_partition *partition = region_id_partition(scope->region);
    if (strcmp(name, "AWS::AccountId") == 0)
        return bytes_copy_text(scope->arena,
                               bytes_text(plans_account(scope->plans, scope->region).text));
    const char *const pseudo[][2] = {
        {"AWS::Region", region_id_name(scope->region)},
        {"AWS::Partition", partition->name},
        {"AWS::URLSuffix", partition->domain},
        {"AWS::StackName", scope->stack_name},
    };
    for (size_t i = 0; i < array_len(pseudo); i++)
        if (strcmp(name, pseudo[i][0]) == 0)
            return pseudo[i][1];
    return NULL;
}

const struct node *scope_given_value(struct template_scope *scope, const struct node *at,
                                     const char *name)
{
    const char *value = scope_find_given(scope, name);
    if (value == NULL)
        value = pseudo_value(scope, name);
    struct buf reference cleanup(buf_deinit) = {0};
    if (value == NULL && scope->refer != NULL && scope->refer(scope, name, &reference))
        value = buf_text(&reference);
    if (value != NULL)
        return scope_make_text(scope, at, bytes_text(value));
    return scope_fail(scope, at, "only a deployment knows %.80s" GIVE_IT, name, name);
}

const struct node *scope_named_value(struct template_scope *scope, const struct node *at,
                                     const char *name)
{
    if (!scope_spend(scope, at))
        return NULL;
    if (strcmp(name, "AWS::NoValue") == 0)
        return &template_no_value;
    const struct node *parameter = scope_find_in(scope, "Parameters", name);
    if (parameter != NULL)
        return parameter_value(scope, at, parameter);
    const struct node *resource = scope_find_in(scope, "Resources", name);
    if (!template_is_table(resource))
        return scope_given_value(scope, at, name);
    const struct node *table = node_find(node_find(resource, "Properties"), "TableName");
    table = table != NULL ? scope_evaluate(scope, table) : &template_no_value;
    if (table != &template_no_value)
        return table;
    return scope_make_text(scope, at, bytes_text(template_default_name(scope->arena, name)));
}

/* The function that a node calls, or NULL. */
static const char *function_of(struct template_scope *scope, const struct node *node,
                               const struct node **ret_argument)
{
    if (node->tag != NULL && node->tag[0] == '!' && node->tag[1] != 0) {
        struct node *untagged = arena_copy(scope->arena, node, sizeof(*node));
        untagged->tag = NULL;
        *ret_argument = untagged;
        return node->tag + 1;
    }
    if (node->kind != NODE_MAP || node->count != 1)
        return NULL;
    const char *key = node->first->key;
    *ret_argument = node->first;
    if (strncmp(key, "Fn::", 4) == 0)
        return key + 4;
    return strcmp(key, "Ref") == 0 || strcmp(key, "Condition") == 0 ? key : NULL;
}

const struct node *scope_evaluate(struct template_scope *scope, const struct node *node)
{
    const struct node *argument;
    if (!scope_spend(scope, node))
        return NULL;
    const char *function = function_of(scope, node, &argument);
    if (function == NULL)
        return node;
    if (argument->text != NULL && node_find(node, TEMPLATE_UNRESOLVED) != NULL)
        return scope_fail(scope, node, "%s", argument->text);
    if (scope->depth == TEMPLATE_DEPTH_MAX)
        return scope_fail(scope, node, TEMPLATE_TOO_DEEP);
    scope->depth++;
    const struct node *value = scope_call(scope, function, argument);
    scope->depth--;
    return value;
}

/* IAM's variables, such as ${aws:username}, are none of these. */
static bool has_serverless_variable(const char *text)
{
    static const char *const sources[] = {
        "${self:", "${opt:", "${env:", "${sls:", "${param:", "${file("};
    for (size_t i = 0; i < array_len(sources); i++)
        if (strstr(text, sources[i]) != NULL)
            return true;
    return false;
}

bool template_evaluate(struct template_scope *scope, const struct node *node,
                       const struct node **ret)
{
    *ret = NULL;
    const struct node *value =
        node != NULL && scope->root != NULL ? scope_evaluate(scope, node) : node;
    if (value == NULL)
        return node == NULL;
    if (value->tag != NULL && value->tag[0] == '!' && value->tag[1] != 0)
        return scope_fail(scope, node, "%s needs a whole template, with Resources", value->tag);
    if (value == &template_no_value || node_is_null(value))
        return true;
    if (is_too_long(value))
        return scope_fail(scope, node, "the text is too long (more than %d bytes)",
                          TEMPLATE_TEXT_MAX);
    scope->steps += value->text != NULL ? (uint32_t)strlen(value->text) / STEP_BYTES : 0;
    if (scope->root != NULL && value->text != NULL && !scope->keeps_references &&
        strstr(value->text, TEMPLATE_REFERENCE) != NULL)
        return scope_fail(scope, node,
                          "only a deployment knows a dynamic reference: use a parameter");
    if (scope->root != NULL && value->text != NULL && has_serverless_variable(value->text))
        return scope_fail(scope, node,
                          "this is a variable of the Serverless Framework: give the serverless.yml "
                          "that includes this file");
    if (value != node) {
        struct node *placed = make_node(scope, node, value->kind);
        placed->text = value->text;
        placed->first = value->first;
        placed->last = value->last;
        placed->count = value->count;
        value = placed;
    }
    *ret = value;
    return true;
}

bool template_find(struct template_scope *scope, const struct node *node, const char *path,
                   const struct node **ret)
{
    while (template_evaluate(scope, node, ret)) {
        if (*ret == NULL || *path == 0)
            return true;
        char *key cleanup(text_release) = xstrndup(path, strcspn(path, "."));
        path += strlen(key) + (path[strlen(key)] == '.');
        node = node_find_merged(*ret, key);
    }
    return false;
}

bool template_includes(struct template_scope *scope, const struct node *resource, bool *ret)
{
    const struct node *name = node_find(resource, "Condition");
    const struct node *holds = name != NULL ? scope_call(scope, "Condition", name) : NULL;
    *ret = name == NULL || node_has_text(holds, "true");
    return name == NULL || holds != NULL;
}
