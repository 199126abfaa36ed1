/* SPDX-License-Identifier: Apache-2.0 */
/* The routes of Terraform's JSON. In a state, a record has the ID of its check. A plan lacks new
 * IDs, so the references of its `configuration` are followed through the modules' variables and
 * outputs. A plan does not show what a local value refers to. */

#include "chaos/template/route53_readers.h"

#include "chaos/base/text/text.h"
#include "chaos/template/route53.h"
#include "conflict/base/alloc.h"

#define CHECK_TYPE "aws_route53_health_check"

struct tracer {
    struct table_plans *plans;
    const char *file;
    struct route53_resource *route; /* gets the names */
};

/* Counts steps against TEMPLATE_STEPS_MAX. False: they are used up. */
static bool spend(struct table_plans *plans, size_t steps)
{
    plans->lacks_routes |= plans->route_steps + steps > TEMPLATE_STEPS_MAX;
    plans->route_steps += plans->lacks_routes ? 0 : (uint32_t)steps;
    return !plans->lacks_routes;
}

/* ---- Addresses, such as module.a["b"].type.name[0] ---- */

/* Returns what follows the index at the text's start, if there is one. */
static const char *skip_index(const char *text)
{
    const char *close = text[0] == '[' && text[1] == '"' ? "\"]" : "]";
    const char *end = *text == '[' ? strstr(text + 1, close) : NULL;
    return end != NULL ? end + strlen(close) : text;
}

/* Finds the member that the address's next word names, and skips that word with its index. */
static const struct node *take_member(const struct node *map, const char **address)
{
    char *word cleanup(text_release) = xstrndup(*address, strcspn(*address, ".["));
    *address = skip_index(*address + strlen(word));
    *address += **address == '.';
    return node_find(map, word);
}

/* Returns the configuration of the address's module, or NULL. The address keeps only the rest. */
static const struct node *take_module(const struct node *document, const char **address)
{
    const struct node *module = node_find(node_find(document, "configuration"), "root_module");
    while (module != NULL && text_skip_prefix(address, "module."))
        module = node_find(take_member(node_find(module, "module_calls"), address), "module");
    return module;
}

static const struct node *find_expressions(struct table_plans *plans, const struct node *module,
                                           const char *address)
{
    const struct node *resources = node_find(module, "resources");
    char *bare cleanup(text_release) = xstrndup(address, strcspn(address, "["));
    if (resources == NULL || !spend(plans, resources->count / 16))
        return NULL;
    for (const struct node *at = resources->first; at != NULL; at = at->next)
        if (node_has_text(node_find(at, "address"), bare))
            return node_find(at, "expressions");
    return NULL;
}

/* ---- The names of checks ---- */

/* Adds the name of a check in the module. Without its index, it names all instances. */
static void add_name(struct tracer *tracer, const struct node *module, const char *address,
                     bool with_index)
{
    struct buf name cleanup(buf_deinit) = {0};
    const char *end = address + strcspn(address, ".");
    end += *end == '.' ? 1 + strcspn(end + 1, ".[") : 0;
    end = with_index ? skip_index(end) : end;
    node_path(module, &name);
    buf_printf(&name, " %s %.*s", tracer->file, (int)(end - address), address);
    if (spend(tracer->plans, name.len / 64))
        route53_add_name(tracer->route, buf_text(&name));
}

static void trace(struct tracer *tracer, const struct node *module, const struct node *expression,
                  uint32_t depth);

/* A reference to a whole module, as in module.a[each.key].id, may mean any of its outputs. */
static void trace_outputs(struct tracer *tracer, const struct node *caller, const char *reference,
                          uint32_t depth)
{
    const struct node *module =
        node_find(take_member(node_find(caller, "module_calls"), &reference), "module");
    const struct node *outputs = node_find(module, "outputs");
    const struct node *named = take_member(outputs, &reference);
    for (const struct node *at = outputs != NULL ? outputs->first : NULL;
         at != NULL && spend(tracer->plans, named == NULL); at = at->next)
        if (named == NULL || at == named)
            trace(tracer, module, node_find(at, "expression"), depth);
}

/* Adds the names of the checks that an expression of the module refers to. */
static void trace(struct tracer *tracer, const struct node *module, const struct node *expression,
                  uint32_t depth)
{
    const struct node *references = node_find(expression, "references");
    if (references == NULL || depth == TEMPLATE_DEPTH_MAX)
        return;
    const char *previous = "";
    for (const struct node *at = references->first; at && at->text && spend(tracer->plans, 1);
         previous = at->text, at = at->next) {
        const char *rest = at->text;
        if (text_skip_prefix(&previous, rest) && (*previous == '.' || *previous == '['))
            continue; /* each reference is followed by its prefixes */
        if (text_skip_prefix(&rest, CHECK_TYPE "."))
            add_name(tracer, module, at->text, true);
        else if (text_skip_prefix(&rest, "module."))
            trace_outputs(tracer, module, rest, depth + 1);
        else if (text_skip_prefix(&rest, "each.value"))
            trace(tracer, module, node_find(expression->parent->parent, "for_each_expression"),
                  depth + 1);
        else if (text_skip_prefix(&rest, "var.") && strcmp(module->key, "module") == 0)
            trace(tracer, module->parent->parent->parent,
                  take_member(node_find(module->parent, "expressions"), &rest), depth + 1);
    }
}

/* ---- Resources ---- */

/* A plan leaves out a value that only an apply knows. It does so too for a default that AWS
 * chooses, which has no expression. A block is a list of at most one mapping. */
static struct route53_value read_value(const struct node *values, const struct node *expressions,
                                       const char *path)
{
    const char *rest = path;
    const struct node *node = take_member(values, &rest);
    bool is_unknown = node == NULL && take_member(expressions, &path) != NULL;
    if (node != NULL && node->first != NULL && *rest != 0)
        is_unknown = (node = take_member(node->first, &rest)) == NULL;
    if (is_unknown)
        return (struct route53_value){.doubt = "only an apply knows the value"};
    if (node == NULL || node_is_null(node) || (node->text ? *node->text == 0 : node->count == 0))
        return (struct route53_value){0};
    return (struct route53_value){node->text ? node->text : ROUTE53_COLLECTION, .line = node->line};
}

void route53_read_terraform(struct table_plans *plans, const struct terraform_instance *instance)
{
    const struct node *values = instance->values;
    bool is_check = strcmp(instance->type, CHECK_TYPE) == 0;
    if (values == NULL || (!is_check && strcmp(instance->type, "aws_route53_record") != 0))
        return;
    const char *address = instance->address;
    const struct node *module = take_module(instance->document, &address);
    const struct node *expressions = find_expressions(plans, module, address);
    struct route53_resource route = {instance->file, instance->address, values->line,
                                     .is_check = is_check};
    for (uint32_t i = 0; i < ROUTE53_FIELD_COUNT; i++)
        if (route53_paths[i].of_check == is_check)
            route.values[i] = read_value(values, expressions, route53_paths[i].in_terraform);
    struct tracer tracer = {plans, instance->file, route53_add(plans, &route)};
    if (tracer.route == NULL)
        return;
    route53_add_name(
        tracer.route,
        (is_check ? read_value(values, NULL, "id") : route.values[ROUTE53_CHECK]).text);
    if (route.values[ROUTE53_CHECK].doubt != NULL)
        trace(&tracer, module, node_find(expressions, "health_check_id"), 0);
    if (is_check && module != NULL) {
        add_name(&tracer, module, address, false);
        add_name(&tracer, module, address, true);
    }
}
