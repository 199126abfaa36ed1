/* SPDX-License-Identifier: Apache-2.0 */
/* The routing resources of a template. A template without a Region of its own is evaluated for each
 * Region of the service, and route53_routing.c drops the records that this has repeated. */

#include "chaos/template/route53_readers.h"

#include <strings.h>

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/template/exports.h"
#include "chaos/template/route53.h"
#include "chaos/template/serverless.h"
#include "chaos/template/template_internal.h"
#include "chaos/template/unread.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/region_id.h"

#define DOMAIN_WEIGHT "200" /* the Serverless Framework's default */

struct stack {
    struct template_scope scope;
    struct template_scope *own;     /* `scope`, for the hooks that get it as a constant */
    struct route53_resource common; /* what all its resources share */
};

static bool has_type(const struct node *resource, const char *type)
{
    return node_has_text(node_find(resource, "Type"), type);
}

static const struct route53_type *type_of(const struct node *resource)
{
    const struct node *type = node_find(resource, "Type");
    return route53_find_type(type != NULL ? type->text : NULL);
}

static bool is_record(const struct node *resource)
{
    return type_of(resource) != NULL && type_of(resource)->kind == ROUTE53_RECORD;
}

static const char *copy_reason(struct template_scope *scope)
{
    return bytes_copy_text(scope->arena, bytes_text(scope->reason));
}

/* ---- Values ---- */

static struct route53_value read_value(struct template_scope *scope, const struct node *node,
                                       const char *path);

/* An element is a text, or a dimension of a metric. A dimension whose value is in doubt stays in
 * the list, because its name may already show a mistake. */
static struct route53_value read_list(struct template_scope *scope, const struct node *list)
{
    json_t *texts = plans_own(scope->plans, json_array());
    const char *doubt = NULL;
    for (const struct node *at = list->first; at != NULL; at = at->next) {
        const bool is_pair = node_find(at, "Name") != NULL;
        const struct route53_value name = read_value(scope, at, is_pair ? "Name" : ""),
                                   value = is_pair ? read_value(scope, at, "Value") : name;
        if (name.doubt != NULL)
            return name;
        doubt = doubt != NULL ? doubt : value.doubt;
        if (value.doubt != NULL)
            json_array_append_new(texts, json_sprintf("%s=", name.text != NULL ? name.text : ""));
        else if (name.text != NULL && value.text != NULL)
            json_array_append_new(texts, is_pair ? json_sprintf("%s=%s", name.text, value.text)
                                                 : json_string(name.text));
    }
    return (struct route53_value){
        doubt == NULL ? json_string_value(json_array_get(texts, 0)) : NULL, doubt, .list = texts};
}

/* Evaluates the value at a path below the node. */
static struct route53_value read_value(struct template_scope *scope, const struct node *node,
                                       const char *path)
{
    uint32_t line = 0;
    for (;;) {
        if (node != NULL && node->repeated)
            return (struct route53_value){NULL, "a key is here twice", .line = line};
        if (!template_evaluate(scope, node, &node))
            return (struct route53_value){NULL, copy_reason(scope), .line = line};
        if (node == NULL || *path == 0)
            break;
        if (node->kind == NODE_LIST) {
            node = node->first;
            continue;
        }
        char *key cleanup(text_release) = xstrndup(path, strcspn(path, "."));
        path += strlen(key) + (path[strlen(key)] == '.');
        node = node_find_merged(node, key);
        line = node != NULL ? node->key_line : 0;
    }
    struct route53_value value = {0};
    if (node != NULL && node->kind == NODE_LIST)
        value = read_list(scope, node);
    else if (node != NULL && node->text == NULL)
        value.doubt = "expected a text, but this is a mapping";
    else if (node != NULL && *node->text != 0)
        value.text = template_scalar_text(scope, node);
    value.line = line;
    return value;
}

/* ---- References ---- */

/* Returns the property that Ref gives for the resource, if the template itself knows that. */
static const char *find_own_name(struct template_scope *scope, const struct node *resource)
{
    const struct route53_type *type = type_of(resource);
    const char *key = type == NULL                              ? NULL
                      : type->kind == ROUTE53_RECORD            ? "Properties.Name"
                      : type->kind == ROUTE53_METRIC_ALARM      ? "Properties.AlarmName"
                      : strstr(type->in_template, "::Stage")    ? "Properties.StageName"
                      : strstr(type->in_template, "DomainName") ? "Properties.DomainName"
                                                                : NULL;
    return key != NULL ? read_value(scope, resource, key).text : NULL;
}

/* Ref gives a routing control's ARN too. */
static const char *find_given_arn(struct template_scope *scope, const char *id)
{
    char *name cleanup(text_release) = text_new("%s.RoutingControlArn", id);
    return scope_find_given(scope, name);
}

/* template_scope.refer. A nested stack has the attribute Outputs.NAME, the CDK's reader of exports
 * has one for each export, and an API of SAM has Stage and DomainName. */
static bool refer(const struct template_scope *given, const char *name, struct buf *to)
{
    const struct stack *stack = container_of(given, const struct stack, scope);
    char *id cleanup(text_release) = xstrndup(name, strcspn(name, "."));
    const char *attribute = name + strlen(id) + (name[strlen(id)] == '.'), *own = NULL;
    const struct node *resource = scope_find_in(given, "Resources", id);
    const struct route53_type *type = type_of(resource);
    if (strncmp(attribute, "Outputs.", 8) == 0 || *attribute == '/')
        return exports_import(given, attribute, to);
    const bool is_generated =
        resource == NULL && given->of_service && strcmp(id, "ApiGatewayRestApi") == 0;
    if (resource == NULL && (strncmp(id, "Serverless", 10) == 0 || is_generated ||
                             (given->of_service && strcmp(id, "HttpApi") == 0)))
        type = route53_find_type("AWS::Serverless::Api");
    else if (resource == NULL && strstr(attribute, "Url") == NULL) /* SAM makes FUNCTIONUrl */
        return false;
    if (strcmp(name, ROUTE53_IMPLICIT_API ROUTE53_IMPLICIT_STAGE "Stage") == 0 ||
        strcmp(name, ROUTE53_IMPLICIT_API ".Stage") == 0)
        own = ROUTE53_IMPLICIT_STAGE;
    else if (strcmp(attribute, "Stage") == 0)
        own = read_value(stack->own, resource, "Properties.StageName").text;
    else if (*attribute == 0 && type != NULL && type->kind == ROUTE53_ROUTING_CONTROL)
        own = find_given_arn(stack->own, id);
    else if (*attribute == 0)
        own = find_own_name(stack->own, resource);
    if (strcmp(attribute, "DistributionDomainName") == 0)
        type = route53_find_type("AWS::CloudFront::Distribution");
    const bool is_rest = is_generated || strcmp(id, ROUTE53_IMPLICIT_API) == 0 ||
                         has_type(resource, "AWS::Serverless::Api") ||
                         has_type(resource, "AWS::ApiGateway::RestApi");
    char *label cleanup(text_release) =
        text_new("%s-%u%s", id, stack->common.stack, is_rest ? ROUTE53_REST_API : "");
    if (own != NULL)
        buf_append_text(to, own);
    else
        route53_make_up(type, label, attribute, region_id_name(given->region), to);
    return true;
}

/* ---- Values that no single path leads to ---- */

/* Returns the first element of the list at the path. NULL: it has none, or is not known. */
static const struct node *find_first(struct template_scope *scope, const struct node *node,
                                     const char *path)
{
    return template_find(scope, node, path, &node) && node != NULL ? node->first : NULL;
}

static bool names_website(const struct node *node)
{
    return node->text != NULL && strstr(node->text, "WebsiteURL") != NULL;
}

/* CloudFront takes an origin for a bucket unless it is configured as another kind. */
static bool is_bucket(struct template_scope *scope, const struct node *config, const char *id)
{
    for (const struct node *at = find_first(scope, config, "Origins"); at && id; at = at->next) {
        const char *own = read_value(scope, at, "Id").text;
        const struct node *origin;
        if (own == NULL || strcmp(own, id) != 0 || !template_evaluate(scope, at, &origin))
            continue;
        const char *host = read_value(scope, origin, "DomainName").text;
        return (node_find_merged(origin, "CustomOriginConfig") == NULL &&
                node_find_merged(origin, "VpcOriginConfig") == NULL) ||
               (host != NULL && strstr(host, ROUTE53_WEBSITE) != NULL) ||
               template_holds(origin, names_website);
    }
    return false;
}

static bool groups_only_buckets(struct template_scope *scope, const struct node *properties)
{
    const struct node *config;
    if (!template_find(scope, properties, "DistributionConfig", &config))
        return false;
    const struct node *group = find_first(scope, config, "OriginGroups.Items");
    bool only = group != NULL;
    for (; only && group != NULL; group = group->next) {
        const struct node *member = find_first(scope, group, "Members.Items");
        for (only = member != NULL; only && member != NULL; member = member->next)
            only = is_bucket(scope, config, read_value(scope, member, "OriginId").text);
    }
    return only;
}

/* Searches all below the node, because a plan's steps may hold further steps. */
static void list_switched(struct template_scope *scope, const struct node *node, json_t *names)
{
    for (const struct node *at = node != NULL ? node->first : NULL; at != NULL; at = at->next) {
        const char *name =
            at->key != NULL && strcmp(at->key, "Route53HealthCheckConfig") == 0
                ? read_value(scope, node, route53_paths[ROUTE53_SWITCHED].in_template).text
                : NULL;
        json_array_append_new(names, json_string(name));
        list_switched(scope, at, names);
    }
}

/* ---- Resources ---- */

static void add_route(struct stack *stack, struct route53_resource route,
                      const struct node *written)
{
    const struct node *properties;
    if (!template_evaluate(&stack->scope, written, &properties))
        route.doubt = copy_reason(&stack->scope);
    for (uint32_t i = 0; i < ROUTE53_FIELD_COUNT; i++)
        if (route53_paths[i].kind == route.kind)
            route.values[i] = read_value(&stack->scope, properties, route53_paths[i].in_template);
    if (route.kind == ROUTE53_DISTRIBUTION && groups_only_buckets(&stack->scope, properties))
        route.values[ROUTE53_ORIGIN_GROUP] = (struct route53_value){0};
    if (route.kind == ROUTE53_REGION_SWITCH)
        list_switched(&stack->scope, properties,
                      route.values[ROUTE53_SWITCHED].list =
                          plans_own(stack->scope.plans, json_array()));
    if (properties != NULL && route.kind == ROUTE53_RECORD && !route53_has(&route, ROUTE53_SET) &&
        !route53_is_routed(&route))
        route.doubt = NULL; /* it routes nobody either way */
    route53_add(stack->scope.plans, &route);
}

static void add_record_group(struct stack *stack, struct route53_resource route,
                             const struct node *properties)
{
    struct template_scope *scope = &stack->scope;
    const struct node *records = NULL;
    if (!template_evaluate(scope, properties, &properties) ||
        !template_evaluate(scope, node_find_merged(properties, "RecordSets"), &records)) {
        route.doubt = copy_reason(scope);
        route53_add(scope->plans, &route);
    }
    for (const struct node *at = records ? records->first : NULL; at != NULL; at = at->next) {
        route.line = at->line;
        add_route(stack, route, at);
    }
}

/* Adds the record as an alias of a custom domain of API Gateway. */
static void add_alias(struct stack *stack, struct route53_resource route)
{
    struct buf host cleanup(buf_deinit) = {0};
    route53_make_up(route53_find_type("AWS::ApiGateway::DomainName"), route.name, "",
                    region_id_name(route.region), &host);
    route.kind = ROUTE53_RECORD;
    route.values[ROUTE53_ALIAS].text = buf_text(&host);
    route53_add(stack->scope.plans, &route);
}

/* Adds the record that SAM makes of an API's Domain.Route53. */
static void add_domain(struct stack *stack, struct route53_resource route, const struct node *api)
{
    static const struct {
        enum route53_field field;
        const char *path;
    } paths[] = {{ROUTE53_NAME, "Domain.DomainName"},
                 {ROUTE53_SET, "Domain.Route53.SetIdentifier"},
                 {ROUTE53_LATENCY, "Domain.Route53.Region"},
                 {ROUTE53_TARGET_HEALTH, "Domain.Route53.EvaluateTargetHealth"}};
    const struct node *domain;
    if (!template_evaluate(&stack->scope, node_find(api, "Domain"), &domain) ||
        node_find(domain, "Route53") == NULL)
        return;
    for (size_t i = 0; i < array_len(paths); i++)
        route.values[paths[i].field] = read_value(&stack->scope, api, paths[i].path);
    add_alias(stack, route);
}

static void read_resource(struct stack *stack, const struct node *resource)
{
    struct template_scope *scope = &stack->scope;
    const struct node *properties = node_find(resource, "Properties");
    struct route53_resource route = stack->common;
    bool included;
    route.kind = type_of(resource)->kind;
    route.name = resource->key;
    route.line = resource->key_line;
    if (!template_includes(scope, resource, &included))
        route.doubt = copy_reason(scope);
    else if (!included)
        route.absent = read_value(scope, node_find(resource, "Condition"), "").text;
    char *name cleanup(text_release) = text_new(
        "%s%s", resource->key, route.kind == ROUTE53_ROUTING_CONTROL ? ".RoutingControlArn" : "");
    const struct node *id = scope_given_value(scope, resource, name);
    route.id = id != NULL ? id->text : NULL;
    if (has_type(resource, "AWS::Route53::RecordSetGroup"))
        add_record_group(stack, route, properties);
    else
        add_route(stack, route, properties);
    if (strstr(type_of(resource)->in_template, "::Serverless::") != NULL)
        add_domain(stack, route, properties);
}

static void add_globals(struct stack *stack, const struct node *globals)
{
    struct route53_resource route = stack->common;
    route.name = "Globals";
    route.line = globals != NULL ? globals->key_line : 1;
    add_domain(stack, route, node_find(globals, "Api"));
    add_domain(stack, route, node_find(globals, "HttpApi"));
    route.kind = ROUTE53_STAGE;
    route.values[ROUTE53_STAGE_CACHE] =
        read_value(&stack->scope, globals, "Api.CacheClusterEnabled");
    if (route53_has(&route, ROUTE53_STAGE_CACHE))
        route53_add(stack->scope.plans, &route);
}

/* ---- The Serverless Framework ---- */

static struct route53_value read_or(struct template_scope *scope, const struct node *node,
                                    const char *path, struct route53_value otherwise)
{
    const struct route53_value value = read_value(scope, node, path);
    return value.text != NULL || value.doubt != NULL ? value : otherwise;
}

/* Adds the record of one custom domain, if it has a routing policy. The Framework never sets
 * EvaluateTargetHealth. Several APIs may share a name, and `names` has those with a record. */
static void add_service_domain(struct stack *stack, const struct node *domain, json_t *names)
{
    static const char *const switches[] = {"enabled", "createRoute53Record"};
    struct template_scope *scope = &stack->scope;
    struct route53_resource route = stack->common;
    struct route53_value *values = route.values;
    const struct route53_value region = {.text = region_id_name(route.region)},
                               policy = read_or(scope, node_find(domain, "route53Params"),
                                                "routingPolicy",
                                                (struct route53_value){.text = "simple"});
    if (policy.text != NULL && strcasecmp(policy.text, "simple") == 0)
        return;
    route.doubt = policy.doubt;
    for (size_t i = 0; i < array_len(switches); i++) {
        const struct route53_value is_on = read_value(scope, domain, switches[i]);
        if (is_on.text != NULL && (strcasecmp(is_on.text, "false") == 0 || *is_on.text == '0'))
            return;
        route.doubt = route.doubt != NULL ? route.doubt : is_on.doubt;
    }
    values[ROUTE53_NAME] = read_or(scope, domain, "name", read_value(scope, domain, "domainName"));
    route.name = values[ROUTE53_NAME].text != NULL ? values[ROUTE53_NAME].text : "provider.domain";
    route.line = domain->line;
    if (json_object_get(names, route.name) != NULL)
        return;
    json_object_set_new_nocheck(names, route.name, json_true());
    values[ROUTE53_ZONE] = read_value(scope, domain, "hostedZoneId");
    values[ROUTE53_SET] = read_or(scope, domain, "route53Params.setIdentifier", region);
    values[ROUTE53_CHECK] = read_value(scope, domain, "route53Params.healthCheckId");
    if (policy.text != NULL && strcasecmp(policy.text, "latency") == 0)
        values[ROUTE53_LATENCY] = read_or(scope, domain, "route53Region", region);
    else if (policy.text != NULL && strcasecmp(policy.text, "weighted") == 0)
        values[ROUTE53_WEIGHT] = read_or(scope, domain, "route53Params.weight",
                                         (struct route53_value){.text = DOMAIN_WEIGHT});
    else if (policy.text != NULL)
        route.doubt = "the Serverless Framework takes only simple, latency or weighted routing";
    add_alias(stack, route);
}

/* Searches all below the node, because a domain may stand in a list, and under its type of API. */
static void add_service_domains(struct stack *stack, const struct node *node, json_t *names)
{
    for (const struct node *at = node != NULL ? node->first : NULL; at != NULL; at = at->next)
        if (node_find(at, "route53Params") != NULL)
            add_service_domain(stack, at, names);
        else
            add_service_domains(stack, at, names);
}

static bool is_plugins_routing(const struct node *node)
{
    return node->key != NULL && strcmp(node->key, "routingPolicy") == 0 &&
           !node_has_text(node, "simple");
}

/* Adds what the Serverless Framework makes beside the template: its stage, and the records of its
 * domains and of a plugin. */
static void add_service(struct stack *stack)
{
    const struct node *plugins = node_find(stack->scope.root, UNREAD_PLUGINS);
    struct route53_resource route = stack->common;
    json_t *names cleanup(json_release) = json_object();
    add_service_domains(stack, node_find(stack->scope.root, SERVERLESS_DOMAINS), names);
    route.name = "custom";
    route.line = stack->scope.root->line;
    route.doubt = "Tidemark does not play the routingPolicy of a plugin";
    if (plugins != NULL && template_holds(plugins, is_plugins_routing))
        route53_add(stack->scope.plans, &route);
    route.kind = ROUTE53_STAGE;
    route.doubt = NULL;
    route.values[ROUTE53_STAGE_NAME].text = stack->scope.stage;
    route53_add(stack->scope.plans, &route);
}

/* ---- Stacks ---- */

/* Has steps and memory of its own, so that the limits of tables and resources stay theirs. */
static void read_stack(const struct template_scope *of_tables, struct route53_resource common)
{
    struct plan_routes *routes = &of_tables->plans->routes;
    const struct node *resources = node_find(of_tables->root, "Resources");
    struct arena arena cleanup(arena_deinit);
    arena_init(&arena);
    struct stack stack = {*of_tables, &stack.scope, common};
    stack.common.stack = ++routes->stack_count;
    stack.scope.arena = &arena;
    stack.scope.steps = routes->steps;
    stack.scope.region = common.region;
    stack.scope.given_region = NULL;
    stack.scope.refer = refer;
    stack.scope.import = exports_import;
    for (const struct node *at = resources->first; at != NULL; at = at->next) {
        struct route53_resource loop = stack.common;
        loop.name = at->key;
        loop.line = at->key_line;
        loop.doubt = "Tidemark does not expand Fn::ForEach";
        if (type_of(at) != NULL)
            read_resource(&stack, at);
        else if (strncmp(at->key, "Fn::ForEach", 11) == 0 && template_holds(at, is_record))
            route53_add(of_tables->plans, &loop);
    }
    add_globals(&stack, node_find(of_tables->root, "Globals"));
    if (of_tables->of_service)
        add_service(&stack);
    if (routes->regions != 0)
        exports_add(&stack.scope);
    routes->steps = stack.scope.steps;
    routes->lacks_some |= template_exhausted(&stack.scope);
}

/* Returns the Regions that the user has given parameters for, as REGION:NAME. */
static uint64_t find_regions_of_parameters(const struct table_plans *plans)
{
    uint64_t regions = 0;
    json_each_member(name, value, plans->parameters)
        regions |= UINT64_C(1) << region_id_find(bytes_make(name, strcspn(name, ":")));
    return regions & ~(UINT64_C(1) << REGION_ID_NONE);
}

void route53_read_template(const struct template_scope *of_tables, const char *file)
{
    const struct table_plans *plans = of_tables->plans;
    const char *slash = strrchr(file, '/');
    const char *place =
        json_get_text_or(plans->routes.places, slash != NULL ? slash + 1 : file, "");
    const uint16_t placed = region_id_find(bytes_text(place));
    struct route53_resource common = {
        .file = file,
        .is_of_service =
            of_tables->of_service && of_tables->given_region == NULL && placed == REGION_ID_NONE,
        .region = placed != REGION_ID_NONE ? placed : of_tables->region,
        .is_assumed = placed == REGION_ID_NONE && of_tables->given_region == NULL &&
                      of_tables->stack_region == NULL};
    uint64_t others =
        (plans->routes.regions |
         (template_holds(of_tables->root, is_record) ? find_regions_of_parameters(plans) : 0)) &
        ~(UINT64_C(1) << common.region);
    if (placed == REGION_ID_NONE || plans->stack_region == NULL || placed == of_tables->region)
        read_stack(of_tables, common);
    for (; others != 0 && common.is_assumed; others &= others - 1) {
        common.region = (uint16_t)__builtin_ctzll(others);
        read_stack(of_tables, common);
    }
}
