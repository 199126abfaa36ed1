/* SPDX-License-Identifier: Apache-2.0 */
/* The routes of a template. Only a deployment knows a check's ID, so its evaluation fails, and the
 * name that it failed on says which check is meant. A check also gets the names of the outputs and
 * exports that carry its ID to other stacks. */

#include "chaos/template/route53_readers.h"

#include "chaos/base/text/text.h"
#include "chaos/template/route53.h"
#include "chaos/template/template_internal.h"
#include "conflict/base/alloc.h"

#define CHECK_TYPE "AWS::Route53::HealthCheck"
#define GROUP_TYPE "AWS::Route53::RecordSetGroup"

struct stack {
    struct template_scope scope;
    const char *file;
    uint32_t first; /* the index of its first route, which also tells the stack from others */
};

static bool has_type(const struct node *resource, const char *type)
{
    return node_has_text(node_find(resource, "Type"), type);
}

static bool is_route(const struct node *resource)
{
    return has_type(resource, CHECK_TYPE) || has_type(resource, GROUP_TYPE) ||
           has_type(resource, "AWS::Route53::RecordSet");
}

static const char *copy_reason(struct stack *stack)
{
    return bytes_copy_text(stack->scope.arena, bytes_text(stack->scope.reason));
}

/* Evaluates the value at a path below the mapping. */
static struct route53_value read_value(struct stack *stack, const struct node *node,
                                       const char *path)
{
    uint32_t line = 0;
    while (node != NULL && *path != 0) {
        char *key cleanup(text_release) = xstrndup(path, strcspn(path, "."));
        path += strlen(key) + (path[strlen(key)] == '.');
        node = node_find_merged(node, key);
        line = node != NULL ? node->key_line : 0;
        if (node != NULL && node->repeated)
            return (struct route53_value){NULL, "a key is here twice", line};
        if (!template_evaluate(&stack->scope, node, &node))
            return (struct route53_value){NULL, copy_reason(stack), line};
    }
    const char *text = node == NULL         ? NULL
                       : node->text != NULL ? template_scalar_text(&stack->scope, node)
                                            : ROUTE53_COLLECTION;
    return (struct route53_value){text != NULL && *text != 0 ? text : NULL, NULL, line};
}

/* ---- The names of checks ---- */

static const char *join_name(struct stack *stack, const char *prefix, const char *name)
{
    char *text cleanup(text_release) = text_new("%s.%.256s", prefix, name);
    return bytes_copy_text(stack->scope.arena, bytes_text(text));
}

static const char *own_name(struct stack *stack, const char *logical_id)
{
    char *prefix cleanup(text_release) = text_new("stack %u", stack->first);
    return join_name(stack, prefix, logical_id);
}

/* Returns the name of the check whose ID the node gives. NULL: that is not known. */
static const char *trace(struct stack *stack, const struct node *node)
{
    struct template_scope *scope = &stack->scope;
    const struct node *value;
    scope->unknown_name = NULL;
    if (template_evaluate(scope, node, &value))
        return NULL;
    const struct node *output = node_find(scope->failed, "OutputName"); /* Fn::GetStackOutput */
    if (output != NULL && output->text != NULL)
        return join_name(stack, "Outputs", output->text);
    const char *name = scope->unknown_name;
    if (name == NULL)
        return NULL;
    char *id cleanup(text_release) = xstrndup(name, strcspn(name, "."));
    const struct node *resource = scope_find_in(scope, "Resources", id);
    if (has_type(resource, CHECK_TYPE))
        return own_name(stack, id);
    /* A nested stack has the attribute Outputs.NAME, and the CDK's reader one for each export. */
    return resource != NULL && name[strlen(id)] == '.' ? name + strlen(id) + 1 : name;
}

/* Gives a further name to the check of this stack whose ID the node gives, if there is one. */
static void add_name(struct stack *stack, const struct node *node, const char *name)
{
    struct table_plans *plans = stack->scope.plans;
    const char *own = trace(stack, node);
    for (uint32_t i = stack->first; own != NULL && i < plans->route_count; i++)
        if (plans->routes[i].is_check && json_object_get(plans->routes[i].check_names, own) != NULL)
            route53_add_name(&plans->routes[i], name);
}

/* The CDK exports to another Region through a custom resource with WriterProps. */
static void add_exports(struct stack *stack, const struct node *resources)
{
    const struct node *outputs = node_find(stack->scope.root, "Outputs");
    for (const struct node *at = outputs ? outputs->first : NULL; at && at->key; at = at->next) {
        add_name(stack, node_find(at, "Value"), join_name(stack, "Outputs", at->key));
        add_name(stack, node_find(at, "Value"), read_value(stack, at, "Export.Name").text);
    }
    for (const struct node *writer = resources->first; writer != NULL; writer = writer->next) {
        const struct node *exports =
            node_find(node_find(node_find(writer, "Properties"), "WriterProps"), "exports");
        for (const struct node *at = exports ? exports->first : NULL; at != NULL; at = at->next)
            add_name(stack, at, at->key);
    }
}

/* ---- Resources ---- */

/* `route` has the place of the resource, and any doubt about its Condition. */
static void read_route(struct stack *stack, struct route53_resource route,
                       const struct node *written)
{
    const struct node *properties;
    bool is_known = template_evaluate(&stack->scope, written, &properties);
    for (uint32_t i = 0; i < ROUTE53_FIELD_COUNT; i++)
        if (route53_paths[i].of_check == route.is_check)
            route.values[i] = read_value(stack, properties, route53_paths[i].in_template);
    if (!is_known)
        route.doubt = copy_reason(stack);
    else if (!route.is_check && !route53_fails_over(&route))
        route.doubt = NULL; /* it does not count either way */
    struct route53_resource *kept = route53_add(stack->scope.plans, &route);
    if (kept != NULL)
        route53_add_name(kept, route.is_check
                                   ? own_name(stack, route.name)
                                   : trace(stack, node_find_merged(properties, "HealthCheckId")));
}

static void read_resource(struct stack *stack, const struct node *resource)
{
    struct template_scope *scope = &stack->scope;
    const struct node *properties = node_find(resource, "Properties"), *records;
    struct route53_resource route = {stack->file, resource->key, resource->key_line,
                                     .is_check = has_type(resource, CHECK_TYPE)};
    bool included;
    if (!template_includes(scope, resource, &included))
        route.doubt = copy_reason(stack);
    else if (!included)
        return;
    if (!has_type(resource, GROUP_TYPE)) {
        read_route(stack, route, properties);
    } else if (template_evaluate(scope, properties, &properties) &&
               template_evaluate(scope, node_find_merged(properties, "RecordSets"), &records)) {
        for (const struct node *at = records ? records->first : NULL; at != NULL; at = at->next) {
            route.line = at->line;
            read_route(stack, route, at);
        }
    } else {
        route.doubt = copy_reason(stack);
        route53_add(scope->plans, &route);
    }
}

/* Has steps and memory of its own, so that the limits of tables and resources stay theirs. */
void route53_read_template(const struct template_scope *of_tables, const char *file)
{
    struct table_plans *plans = of_tables->plans;
    const struct node *resources = node_find(of_tables->root, "Resources");
    struct arena arena cleanup(arena_deinit);
    arena_init(&arena);
    struct stack stack = {*of_tables, file, plans->route_count};
    stack.scope.arena = &arena;
    stack.scope.steps = plans->route_steps;
    for (const struct node *at = resources->first; at != NULL; at = at->next) {
        if (is_route(at))
            read_resource(&stack, at);
        else if (strncmp(at->key, "Fn::ForEach", 11) == 0 && template_holds(at, is_route))
            route53_add(
                plans, &(struct route53_resource){file, at->key, at->key_line,
                                                  .doubt = "Tidemark does not expand Fn::ForEach"});
    }
    if (plans->route_count > stack.first)
        add_exports(&stack, resources);
    plans->route_steps = stack.scope.steps;
}
