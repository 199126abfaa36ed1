/* SPDX-License-Identifier: Apache-2.0 */
/* The routing resources of Terraform's JSON. A state has all values. A plan lacks those that only
 * an apply knows, so the references of its `configuration` are followed through the modules'
 * variables and outputs, up to a resource that gets a stand-in. A plan does not show what a local
 * value refers to. */

#include "chaos/template/route53_readers.h"

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/template/route53.h"
#include "conflict/base/alloc.h"
#include "conflict/region_id.h"

struct tracer {
    struct table_plans *plans;
    const struct terraform_file *file;
    json_t *found;  /* the stand-ins */
    bool is_unsure; /* a reference leads nowhere, or to an instance that the plan does not tell */
};

/* Where an expression stands. */
struct place {
    const struct node *module, *block; /* the second has its for_each_expression */
    struct bytes prefix;               /* the address of the module's instance, with a dot */
    struct bytes index;                /* of the block's instance, with its brackets */
    struct bytes wanted;               /* the index that has been chosen by each.key, so far */
    uint32_t depth;
};

/* Counts steps against TEMPLATE_STEPS_MAX. False: they are used up. */
static bool spend(struct table_plans *plans, size_t steps)
{
    plans->routes.lacks_some |= plans->routes.steps + steps > TEMPLATE_STEPS_MAX;
    plans->routes.steps += plans->routes.lacks_some ? 0 : (uint32_t)steps;
    return !plans->routes.lacks_some;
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

static struct bytes last_index(struct bytes address)
{
    const uint8_t *open = address.len > 0 && address.at[address.len - 1] == ']'
                              ? memrchr(address.at, '[', address.len)
                              : NULL;
    return open != NULL ? bytes_make(open, (size_t)(address.at + address.len - open)) : BYTES_NONE;
}

static struct place find_place(struct tracer *tracer, const char *address)
{
    const char *rest = address;
    struct place place = {.module = take_module(tracer->file->document, &rest)};
    const struct node *resources = node_find(place.module, "resources");
    char *bare cleanup(text_release) = xstrndup(rest, strcspn(rest, "["));
    place.prefix = bytes_make(address, (size_t)(rest - address));
    place.index = last_index(bytes_text(rest));
    if (resources != NULL && spend(tracer->plans, resources->count / 16))
        for (const struct node *at = resources->first; at != NULL; at = at->next)
            place.block = node_has_text(node_find(at, "address"), bare) ? at : place.block;
    return place;
}

/* Whether the reference names an attribute of the instance. Where the reference has no index, the
 * instance must have the wanted one, if any is. */
static bool names(const char *reference, const char *address, struct bytes wanted)
{
    while (*address != 0) {
        const struct bytes index = bytes_make(address, (size_t)(skip_index(address) - address));
        if (index.len > 0 && *reference != '[' && (wanted.len == 0 || bytes_equal(index, wanted)))
            address += index.len;
        else if (*reference++ != *address++)
            return false;
    }
    return *reference == 0 || *reference == '.';
}

/* ---- References ---- */

static const char *text_at(const struct node *map, const char *key)
{
    const struct node *node = node_find(map, key);
    return node != NULL && node->text != NULL && !node_is_null(node) ? node->text : "";
}

static const char *find_region(struct tracer *tracer, const struct terraform_instance *instance)
{
    const struct terraform_file *file = tracer->file;
    if (*text_at(instance->values, "region") != 0)
        return text_at(instance->values, "region");
    return file->find_region(
        file->context, text_at(find_place(tracer, instance->address).block, "provider_config_key"));
}

static void make_up(struct tracer *tracer, const struct terraform_instance *instance,
                    struct buf *to)
{
    const struct route53_type *type = route53_find_type(instance->type);
    const bool is_rest = strncmp(instance->type, "aws_api_gateway_", 16) == 0 &&
                         strstr(instance->type, "domain_name") == NULL;
    char *label cleanup(text_release) =
        text_new("%s%s", instance->address, is_rest ? ROUTE53_REST_API : "");
    if (type != NULL && type->kind == ROUTE53_RECORD)
        buf_append_text(to, text_at(instance->values, "name"));
    else
        route53_make_up(type, label, "", find_region(tracer, instance), to);
}

static void add_instances(struct tracer *tracer, struct place place, const char *reference)
{
    const struct terraform_file *file = tracer->file;
    char *whole cleanup(text_release) =
        text_new("%.*s%s", (int)place.prefix.len, (const char *)place.prefix.at, reference);
    const size_t count = json_array_size(tracer->found);
    for (uint32_t i = 0; i < file->count && (i % 16 != 0 || spend(tracer->plans, 1)); i++) {
        struct buf text cleanup(buf_deinit) = {0};
        if (!names(whole, file->instances[i].address, place.wanted))
            continue;
        make_up(tracer, &file->instances[i], &text);
        json_array_append_new(tracer->found, json_string(buf_text(&text)));
    }
    tracer->is_unsure |= json_array_size(tracer->found) == count;
}

static void trace(struct tracer *tracer, struct place place, const struct node *expression);

/* A reference to a whole module, as in module.a[each.key].id, does not tell which output is meant.
 * All are followed, and the field takes those of its kind. */
static void trace_outputs(struct tracer *tracer, struct place place, const char *reference)
{
    const char *rest = reference;
    const struct node *call = take_member(node_find(place.module, "module_calls"), &rest);
    const int len = (int)(rest - reference) - (rest > reference && rest[-1] == '.');
    char *prefix cleanup(text_release) = text_new("%.*smodule.%.*s.", (int)place.prefix.len,
                                                  (const char *)place.prefix.at, len, reference);
    const struct node *outputs = node_find(node_find(call, "module"), "outputs");
    const struct node *named = take_member(outputs, &rest);
    const bool was_unsure = tracer->is_unsure;
    place.module = node_find(call, "module");
    place.prefix = bytes_text(prefix);
    for (const struct node *at = outputs != NULL ? outputs->first : NULL;
         at != NULL && spend(tracer->plans, 1); at = at->next)
        if (named == NULL || at == named)
            trace(tracer, place, node_find(at, "expression"));
    tracer->is_unsure = named != NULL ? tracer->is_unsure : was_unsure;
}

static void trace_variable(struct tracer *tracer, struct place place, const char *name)
{
    const struct node *call = place.module->parent;
    const struct bytes instance = bytes_make(place.prefix.at, place.prefix.len - 1);
    place.index = last_index(instance);
    const uint8_t *dot = memrchr(instance.at, '.', instance.len - place.index.len);
    place.prefix.len = (size_t)(dot - instance.at) - strlen("module");
    place.block = call;
    place.module = call->parent->parent;
    trace(tracer, place, take_member(node_find(call, "expressions"), &name));
}

static void trace(struct tracer *tracer, struct place place, const struct node *expression)
{
    const struct node *first = node_find_first(expression, "references");
    const char *previous = "";
    tracer->is_unsure |= ++place.depth == TEMPLATE_DEPTH_MAX;
    for (const struct node *at = first; at != NULL; at = at->next)
        if (node_has_text(at, "each.key") || node_has_text(at, "count.index"))
            place.wanted = place.index;
    for (const struct node *at = first;
         at && at->text && place.depth < TEMPLATE_DEPTH_MAX && spend(tracer->plans, 1);
         previous = at->text, at = at->next) {
        const char *rest = at->text;
        struct place each = place;
        each.wanted = place.index;
        if (text_skip_prefix(&previous, rest) && (*previous == '.' || *previous == '['))
            continue; /* each reference is followed by its prefixes */
        if (text_skip_prefix(&rest, "module."))
            trace_outputs(tracer, place, rest);
        else if (text_skip_prefix(&rest, "each.value"))
            trace(tracer, each, node_find(place.block, "for_each_expression"));
        else if (text_skip_prefix(&rest, "var.") && place.prefix.len > 0)
            trace_variable(tracer, place, rest);
        else if (strncmp(at->text, "aws_", 4) == 0)
            add_instances(tracer, place, at->text);
        else
            tracer->is_unsure |= strncmp(at->text, "local.", 6) == 0;
    }
}

/* ---- Resources ---- */

/* Whether the stand-in can be the field's value. */
static bool fits(enum route53_field field, const char *text)
{
    const bool is_check = strstr(text, "aws_route53_health_check.") != NULL;
    if (field == ROUTE53_CHECK || field == ROUTE53_CHILDREN)
        return is_check;
    return !is_check &&
           (field == ROUTE53_BALANCER || field == ROUTE53_FORWARDS ||
            field == ROUTE53_RULE_LISTENER || field == ROUTE53_VALUES || field == ROUTE53_ALIAS ||
            field == ROUTE53_HOST || field == ROUTE53_ADDRESS || field == ROUTE53_CONTROL);
}

/* Finds a value that only an apply knows. */
static struct route53_value find_unknown(struct tracer *tracer, struct place place,
                                         const struct node *expression, enum route53_field field,
                                         const char *name)
{
    json_t *found cleanup(json_release) = tracer->found = json_array();
    json_t *fitting = plans_own(tracer->plans, json_array());
    tracer->is_unsure = false;
    trace(tracer, place, expression);
    json_each(text, found)
        if (fits(field, json_string_value(text)) && !json_equal(text, json_array_get(fitting, 0)))
            json_array_append(fitting, text);
    const size_t count = json_array_size(fitting);
    if (!tracer->is_unsure && (count == 1 || (count > 1 && field == ROUTE53_CHILDREN)))
        return (struct route53_value){json_string_value(json_array_get(fitting, 0)),
                                      .list = fitting};
    const json_t *doubt = plans_own(
        tracer->plans, json_sprintf("only an apply knows this: give the state, or the value with "
                                    "--parameters '%s=VALUE'",
                                    name));
    return (struct route53_value){.doubt = doubt != NULL ? json_string_value(doubt) : "not UTF-8"};
}

/* Takes a list of texts, or a mapping of dimensions. False: one of its values is not known. */
static bool read_collection(const struct node *node, json_t *to)
{
    for (const struct node *at = node->first; at != NULL; at = at->next) {
        if (at->text == NULL || node_is_null(at))
            return false;
        json_array_append_new(to, at->key != NULL ? json_sprintf("%s=%s", at->key, at->text)
                                                  : json_string(at->text));
    }
    return true;
}

/* A plan leaves out a value that only an apply knows. It does so too for a default that AWS
 * chooses, which has no expression. A block is a list of mappings. */
static struct route53_value read_value(struct tracer *tracer, const struct terraform_instance *of,
                                       struct place place, enum route53_field field)
{
    struct table_plans *plans = tracer->plans;
    const char *path = route53_paths[field].in_terraform, *rest = path, *same = path;
    char *name cleanup(text_release) = text_new("%s.%s", of->address, path);
    const struct node *node = take_member(of->values, &rest);
    const struct node *expression = take_member(node_find(place.block, "expressions"), &same);
    bool is_unknown = node == NULL && expression != NULL;
    if (json_get_text(plans->parameters, name) != NULL) {
        json_object_set_new_nocheck(plans->used_parameters, name, json_true());
        return (struct route53_value){.text = json_get_text(plans->parameters, name)};
    }
    if (*same != 0)
        expression = node_find(expression != NULL ? expression->first : NULL, same);
    if (node != NULL && node->first != NULL && *rest != 0)
        is_unknown = (node = node_find(node->first, rest)) == NULL &&
                     (expression != NULL || route53_paths[field].kind == ROUTE53_RECORD);
    json_t *list = node != NULL && node->first != NULL ? plans_own(plans, json_array()) : NULL;
    if (is_unknown || (list != NULL && !read_collection(node, list)))
        return find_unknown(tracer, place, expression, field, name);
    if (node == NULL || node_is_null(node) || (node->text ? *node->text == 0 : node->count == 0))
        return (struct route53_value){0};
    return (struct route53_value){list ? json_string_value(json_array_get(list, 0)) : node->text,
                                  NULL, node->line, list};
}

/* CloudFront takes an origin for a bucket unless it is configured as another kind. */
static bool is_bucket(struct tracer *tracer, const struct node *values, const char *id)
{
    for (const struct node *at = node_find_first(values, "origin");
         at != NULL && *id != 0 && spend(tracer->plans, 1); at = at->next)
        if (strcmp(text_at(at, "origin_id"), id) == 0)
            return (node_find_first(at, "custom_origin_config") == NULL &&
                    node_find_first(at, "vpc_origin_config") == NULL) ||
                   strstr(text_at(at, "domain_name"), ROUTE53_WEBSITE) != NULL;
    return false;
}

static bool groups_only_buckets(struct tracer *tracer, const struct node *values)
{
    const struct node *group = node_find_first(values, "origin_group");
    bool only = group != NULL;
    for (; only && group != NULL; group = group->next) {
        const struct node *member = node_find_first(group, "member");
        for (only = member != NULL; only && member != NULL; member = member->next)
            only = is_bucket(tracer, values, text_at(member, "origin_id"));
    }
    return only;
}

/* Searches all below the node, because a plan's steps may hold further steps. */
static void list_switched(const struct node *node, json_t *to)
{
    const char *name = text_at(node_find_first(node, "route53_health_check_config"), "record_name");
    if (*name != 0)
        json_array_append_new(to, json_string(name));
    for (const struct node *at = node->first; at != NULL; at = at->next)
        list_switched(at, to);
}

static void read_instance(struct tracer *tracer, const struct terraform_instance *instance,
                          enum route53_kind kind)
{
    const struct place place = find_place(tracer, instance->address);
    const char *id = text_at(instance->values,
                             kind == ROUTE53_HEALTH_CHECK || kind == ROUTE53_API ? "id" : "arn");
    const char *fqdn = kind == ROUTE53_RECORD ? text_at(instance->values, "fqdn") : "";
    struct buf stand_in cleanup(buf_deinit) = {0};
    make_up(tracer, instance, &stand_in);
    struct route53_resource route = {.kind = kind,
                                     .file = tracer->file->name,
                                     .name = instance->address,
                                     .line = instance->values->line,
                                     .id = *id != 0 ? id : buf_text(&stand_in),
                                     .region =
                                         region_id_find(bytes_text(find_region(tracer, instance))),
                                     .is_relative = *fqdn == 0};
    for (enum route53_field field = 0; field < ROUTE53_FIELD_COUNT; field++)
        if (route53_paths[field].kind == kind)
            route.values[field] = read_value(tracer, instance, place, field);
    if (kind == ROUTE53_DISTRIBUTION && groups_only_buckets(tracer, instance->values))
        route.values[ROUTE53_ORIGIN_GROUP] = (struct route53_value){0};
    if (kind == ROUTE53_REGION_SWITCH)
        list_switched(instance->values,
                      route.values[ROUTE53_SWITCHED].list = plans_own(tracer->plans, json_array()));
    if (*fqdn != 0)
        route.values[ROUTE53_NAME].text = fqdn;
    route53_add(tracer->plans, &route);
}

void route53_read_terraform(struct table_plans *plans, const struct terraform_file *file)
{
    struct tracer tracer = {.plans = plans, .file = file};
    for (uint32_t i = 0; i < file->count; i++) {
        const struct route53_type *type = route53_find_type(file->instances[i].type);
        if (type != NULL && file->instances[i].values != NULL)
            read_instance(&tracer, &file->instances[i], type->kind);
    }
}
