/* SPDX-License-Identifier: Apache-2.0 */
/* A function's settings and code, and the triggers and alarms that call it. SAM's functions and
 * Lambda's own have few keys that differ, so one reader takes both. */

#include "chaos/template/functions.h"

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/text_output.h"
#include "chaos/base/text/value.h"
#include "chaos/template/emulated.h"
#include "chaos/template/exports.h"
#include "chaos/template/functions_internal.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/region_id.h"

enum { TIMEOUT_S_MAX = 900 };

struct function {
    struct function_stack *stack;
    const struct node *resource;
    const struct node *own, *globals; /* its Properties, and SAM's; each may be NULL */
    const char *name;
    json_t *json;
};

/* Keeps the first problem. */
static void refuse(struct function *function, const char *clause)
{
    if (json_object_get(function->json, "problem") == NULL)
        json_object_set_new(
            function->json, "problem",
            text_json_new(functions_format(function->stack, "%s:%u: function %s cannot run: %s.",
                                           function->stack->file, function->resource->key_line,
                                           function->name, clause)));
}

static const char *setting(struct function *function, const char *path, const char *otherwise)
{
    const char *own = functions_text(function->stack, function->own, path, NULL);
    return own != NULL ? own : functions_text(function->stack, function->globals, path, otherwise);
}

/* ---- Code ---- */

/* Paths are relative to the template. */
static json_t *path_of(struct function_stack *stack, const char *path)
{
    const char *slash = strrchr(stack->file, '/');
    const int len = *path != '/' && slash != NULL ? (int)(slash + 1 - stack->file) : 0;
    return json_string(functions_format(stack, "%.*s%s", len, stack->file, path));
}

/* Returns where the code of a function or a layer lies, or NULL. `key` is Code or Content. The
 * Serverless Framework leaves its zips beside the template that names them in S3. */
static const char *find_code(struct function_stack *stack, const struct node *resource,
                             const char *key)
{
    const struct node *properties = functions_find(stack, resource, "Properties");
    const char *path = functions_text(stack, resource, "Metadata.aws:asset:path", NULL);
    if (path == NULL)
        path = functions_text(stack, properties, functions_format(stack, "%sUri", key), NULL);
    if (path == NULL)
        path = functions_text(stack, properties, key, NULL);
    const char *in_s3 =
        path == NULL
            ? functions_text(stack, properties, functions_format(stack, "%s.S3Key", key), NULL)
        : strncmp(path, "s3://", strlen("s3://")) == 0 ? path
                                                       : NULL;
    return in_s3 == NULL ? path : strrchr(in_s3, '/') != NULL ? strrchr(in_s3, '/') + 1 : in_s3;
}

/* A plain text needs no evaluation, and so has no limit on its length. */
static const char *find_inline(struct function *function)
{
    const struct node *node = node_find(function->own, "InlineCode");
    if (node == NULL)
        node = node_find(functions_find(function->stack, function->own, "Code"), "ZipFile");
    return node != NULL && node->text != NULL && node->tag == NULL
               ? node->text
               : functions_text(function->stack, node, "", NULL);
}

static void read_code(struct function *function)
{
    struct function_stack *stack = function->stack;
    const char *text = find_inline(function);
    const char *path = text == NULL ? find_code(stack, function->resource, "Code") : NULL;
    if (path == NULL && functions_has_type(function->resource, "Serverless::Function") &&
        node_find(function->own, "CodeUri") == NULL)
        path = setting(function, "CodeUri", ".");
    if (node_find(function->own, "ImageUri") != NULL ||
        strcmp(setting(function, "PackageType", ""), "Image") == 0)
        refuse(function, "it is a container image");
    else if (text != NULL)
        json_object_set_new(function->json, "inline", functions_unmarked(text));
    else if (path != NULL)
        json_object_set_new(function->json, "code", path_of(stack, path));
    else if (stack->doubt == NULL)
        refuse(function, "its code is not on this machine");
}

static void add_layers(struct function *function, const struct node *properties, json_t *layers)
{
    struct function_stack *stack = function->stack;
    const struct node *list = functions_find(stack, properties, "Layers");
    for (const struct node *at = list != NULL ? list->first : NULL; at != NULL; at = at->next) {
        const struct node *layer = functions_resource_at(stack, at, "");
        const char *path = layer != NULL ? find_code(stack, layer, "Content") : NULL;
        if (path != NULL)
            json_array_append_new(layers, path_of(stack, path));
        else
            json_object_set_new(function->json, "lacks_layers", json_true());
    }
}

/* ---- Settings ---- */

static void add_variables(struct function *function, const struct node *properties,
                          json_t *variables)
{
    struct function_stack *stack = function->stack;
    const struct node *map = functions_find(stack, properties, "Environment.Variables");
    stack->scope.keeps_references = true;
    for (const struct node *at = map != NULL ? map->first : NULL; at && at->key; at = at->next) {
        const struct node *value;
        stack->scope.plans->emulated.awaits = false;
        const bool is_known = template_evaluate(&stack->scope, at, &value);
        const char *text = !is_known ? FUNCTIONS_MADE_UP "placeholder"
                           : value != NULL && value->text != NULL
                               ? template_scalar_text(&stack->scope, value)
                               : NULL;
        json_t *made_up = json_object_get(function->json, "made_up");
        json_object_del(made_up, at->key);
        if (text == NULL || strcmp(at->key, "<<") == 0)
            continue;
        json_object_set_new(variables, at->key, functions_unmarked(text));
        if (strchr(text, *FUNCTIONS_MADE_UP) != NULL)
            json_object_set_new(made_up, at->key, json_true());
        else if (stack->scope.plans->emulated.awaits || strstr(text, TEMPLATE_REFERENCE) != NULL)
            json_object_set_new(made_up, at->key, json_false());
    }
    stack->scope.keeps_references = false;
}

static void read_variables(struct function *function)
{
    static const char *const reserved[] = {"AWS_REGION", "AWS_DEFAULT_REGION", "AWS_ACCESS_KEY_ID",
                                           "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"};
    json_t *variables = json_pack("{s:s}", "AWS_LAMBDA_FUNCTION_MEMORY_SIZE",
                                  setting(function, "MemorySize", "128"));
    json_object_set_new(function->json, "made_up", json_object());
    add_variables(function, function->globals, variables);
    add_variables(function, function->own, variables);
    for (size_t i = 0; i < array_len(reserved); i++)
        if (json_object_get(variables, reserved[i]) != NULL)
            refuse(function, functions_format(function->stack, "Lambda lets no function set %s",
                                              reserved[i]));
    json_object_set_new(function->json, "variables", variables);
}

static void read_settings(struct function *function)
{
    const char *runtime = setting(function, "Runtime", ""), *version = runtime;
    const char *handler = setting(function, "Handler", "");
    const char *reserved = setting(function, "ReservedConcurrentExecutions", NULL);
    uint64_t timeout_s = 0, concurrency = 0;
    const bool is_known = text_skip_prefix(&version, "python3") ||
                          text_skip_prefix(&version, "nodejs") ||
                          text_skip_prefix(&version, "provided");
    if (!text_parse_whole(setting(function, "Timeout", "3"), TIMEOUT_S_MAX, &timeout_s) ||
        timeout_s == 0)
        refuse(function, "its Timeout must be from 1 to 900 seconds");
    if (reserved != NULL && text_parse_whole(reserved, UINT32_MAX, &concurrency))
        json_object_set_new(function->json, "concurrency", json_integer((json_int_t)concurrency));
    if (function->stack->doubt != NULL)
        refuse(function, function->stack->doubt);
    if (!is_known)
        refuse(function,
               functions_format(
                   function->stack,
                   "its runtime is '%.40s', and Tidemark runs only Python, Node.js and provided",
                   runtime));
    json_object_update_new(function->json,
                           json_pack("{s:s, s:s, s:I}", "runtime", runtime, "handler", handler,
                                     "timeout", (json_int_t)timeout_s));
}

static void read_function(struct function_stack *stack, const struct node *resource)
{
    const struct node *globals = node_find(node_find(stack->scope.root, "Globals"), "Function");
    json_t *all = json_object_get(stack->json, "functions"), *layers = json_array();
    struct function function = {stack,
                                resource,
                                functions_find(stack, resource, "Properties"),
                                functions_has_type(resource, "Serverless::Function") ? globals
                                                                                     : NULL,
                                functions_name_of(stack, resource),
                                json_pack("{s:o}", "layers", layers)};
    json_object_set_new(function.json, "name", json_string(function.name));
    if (json_object_get(all, function.name) != NULL)
        refuse(&function, "another stack of its Region has a function of that name; give one of "
                          "them a FunctionName, or name only one file in `tables`");
    const struct plan_functions *of_plans = &stack->scope.plans->functions;
    if (of_plans->stale_build != NULL &&
        bytes_starts_with(bytes_text(stack->file), bytes_text(of_plans->stale_build)))
        refuse(&function, of_plans->staleness);
    read_code(&function);
    read_settings(&function);
    read_variables(&function);
    add_layers(&function, function.globals, layers);
    add_layers(&function, function.own, layers);
    json_object_set_new(all, function.name, function.json);
    json_object_set_new(json_object_get(stack->json, "files"), stack->file, json_true());
}

/* ---- Callers ---- */

static void add_trigger(struct function_stack *stack, const char *function, const char *source)
{
    if (function != NULL && strstr(source, ":dynamodb:") != NULL)
        json_object_set_new(json_object_get(stack->json, "callers"), function,
                            json_string("trigger"));
}

static void read_callers(struct function_stack *stack, const struct node *resource)
{
    static const char *const actions[] = {"AlarmActions", "OKActions", "InsufficientDataActions"};
    const struct node *properties = functions_find(stack, resource, "Properties");
    const struct node *events = functions_has_type(resource, "Serverless::Function")
                                    ? functions_find(stack, properties, "Events")
                                    : NULL;
    for (const struct node *at = events != NULL ? events->first : NULL; at != NULL; at = at->next)
        add_trigger(stack, functions_name_of(stack, resource),
                    functions_text(stack, at, "Properties.Stream", ""));
    if (functions_has_type(resource, "Lambda::EventSourceMapping"))
        add_trigger(stack, functions_name_at(stack, properties, "FunctionName"),
                    functions_text(stack, properties, "EventSourceArn", ""));
    for (size_t i = 0; i < array_len(actions) && functions_has_type(resource, "CloudWatch::Alarm");
         i++) {
        const struct node *list = functions_find(stack, properties, actions[i]);
        for (const struct node *at = list != NULL ? list->first : NULL; at != NULL; at = at->next)
            if (strstr(functions_text(stack, at, "", ""), ":function:") != NULL)
                json_object_update_missing_new(
                    json_object_get(stack->json, "callers"),
                    json_pack("{s:s}", functions_name_at(stack, at, ""), "alarm"));
    }
}

/* ---- The stack ---- */

static bool is_function_or_trigger(const struct node *node)
{
    return functions_is_function(node) || functions_has_type(node, "Lambda::EventSourceMapping");
}

bool functions_are_in(const struct node *root)
{
    return root != NULL && template_holds(root, is_function_or_trigger);
}

/* Has steps and memory of its own, so that the limits of tables and resources stay theirs. */
void functions_read_template(const struct template_scope *of_tables, const char *file)
{
    struct table_plans *plans = of_tables->plans;
    const char *region = region_id_name(of_tables->region);
    if (plans->functions.stacks == NULL)
        return;
    struct arena arena cleanup(arena_deinit) = {0};
    json_object_update_missing_new(
        plans->functions.stacks, json_pack("{s:{s:s, s:{}, s:{}, s:[], s:{}, s:{}}}", region,
                                           "account", plans_account(plans, of_tables->region).text,
                                           "files", "functions", "routes", "callers", "untested"));
    struct function_stack stack = {*of_tables, &stack, file,
                                   .json = json_object_get(plans->functions.stacks, region)};
    stack.scope.arena = &arena;
    stack.scope.steps = plans->functions.steps;
    stack.scope.refer = functions_refer;
    stack.scope.import = exports_import;
    for (const struct node *at = node_find_first(of_tables->root, "Resources"); at != NULL;
         at = at->next) {
        bool is_included = true;
        stack.doubt = template_includes(&stack.scope, at, &is_included)
                          ? NULL
                          : functions_format(&stack, "%s", stack.scope.reason);
        if (!is_included && stack.doubt == NULL)
            continue;
        emulated_read(&stack, at);
        if (functions_is_function(at))
            read_function(&stack, at);
        if (plans->functions.with_routes)
            functions_read_routes(&stack, at);
        read_callers(&stack, at);
    }
    exports_add(&stack.scope);
    plans->functions.steps = stack.scope.steps;
}
