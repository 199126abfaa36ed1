/* SPDX-License-Identifier: Apache-2.0 */
/* The framework compiles each function, and each of its `stream` events, to a resource. These have
 * the framework's logical IDs and defaults, because `resources` may refer to them or add to them.
 * A function's code and routes take the form that they have in SAM. */

#include "chaos/template/serverless.h"

#include <ctype.h>

#include "chaos/base/text/text.h"
#include "chaos/template/template_internal.h"
#include "chaos/template/translate.h"
#include "chaos/template/unread.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/spelling.h"

enum { COMPILED_MAX = 1000 }; /* functions and mappings; CloudFormation takes 500 resources */

struct function {
    struct service *service;
    struct node *resources;
    const struct node *written;
    const struct node *provider; /* the settings that all functions share */
    const char *stem;            /* of its logical IDs */
    const char *id;
};

static const char *keep(struct service *service, struct buf *text)
{
    return bytes_copy_text(service->scope->arena, buf_view(text));
}

static struct node *add_empty(struct service *service, struct node *parent, const char *key,
                              enum node_kind kind)
{
    return service_add(service, parent, key, &(struct node){.kind = kind});
}

static void add_text(struct service *service, struct node *parent, const char *key,
                     const char *text)
{
    service_add(service, parent, key, &(struct node){.quoted = true, .text = text});
}

/* `value` may be NULL. It shares its children with the new node. */
static void add_value(struct service *service, struct node *parent, const char *key,
                      const struct node *value)
{
    if (value == NULL)
        return;
    struct node *node = service_add(service, parent, key, value);
    node->first = value->first;
    node->last = value->last;
    node->count = value->count;
}

static bool is_unresolved(const struct node *node)
{
    return node_find(node, TEMPLATE_UNRESOLVED) != NULL;
}

/* Whether the node, which may be NULL, is known. If not, a note has said so. */
static bool is_known(struct service *service, const struct node *node, const char *name)
{
    const struct node *reason = node_find(node, TEMPLATE_UNRESOLVED);
    if (reason == NULL || reason->text == NULL)
        return true;
    char *note cleanup(text_release) = text_new("left out: any `stream` event: %s", reason->text);
    plans_note_at(service->scope->plans, service->file, node->line, name, note);
    return false;
}

/* Returns its Properties. NULL: there is no room, and a note has said so. */
static struct node *add_resource(const struct function *function, const char *id, const char *type,
                                 uint32_t line)
{
    struct service *service = function->service;
    if (function->resources->count >= COMPILED_MAX) {
        char *note cleanup(text_release) =
            text_new("left out: a service has at most %d functions and triggers", COMPILED_MAX);
        plans_note_at(service->scope->plans, service->file, line, id, note);
        return NULL;
    }
    struct node *resource = add_empty(service, function->resources, id, NODE_MAP);
    resource->line = resource->key_line = line;
    add_text(service, resource, "Type", type);
    add_value(service, resource, "Condition", node_find(function->written, "condition"));
    return add_empty(service, resource, "Properties", NODE_MAP);
}

/* ---- A stream event ---- */

/* The name of the table, or of what gives the ARN, as the framework puts it into a logical ID. */
static void write_stream_name(const struct node *arn, struct buf *to)
{
    bool is_literal = arn->text != NULL && arn->tag == NULL;
    const struct node *name = arn->kind == NODE_MAP && arn->first != NULL ? arn->first : arn;
    while (name->first != NULL) /* GetAtt's first argument, or the last part of a Join */
        name = name->last->kind == NODE_LIST && name->last->last ? name->last->last : name->first;
    const char *text = name->text != NULL && !is_unresolved(arn) ? name->text : "";
    if (strchr(text, '/') != NULL)
        text = strchr(text, '/') + 1;
    size_t start = to->len, len = strcspn(text, is_literal ? "/" : "./");
    for (size_t i = 0; i < len; i++)
        if (isalnum((unsigned char)text[i]))
            buf_append_u8(to, (uint8_t)(to->len == start ? toupper(text[i]) : text[i]));
}

static const struct node *find_unresolved(const struct node *node)
{
    const struct node *found = is_unresolved(node) ? node : NULL;
    for (const struct node *at = node->first; at != NULL && found == NULL; at = at->next)
        found = find_unresolved(at);
    return found;
}

static void add_filters(struct service *service, struct node *mapping, const struct node *patterns)
{
    struct node *criteria = add_empty(service, mapping, "FilterCriteria", NODE_MAP);
    const struct node *unresolved = find_unresolved(patterns);
    if (patterns->kind != NODE_LIST || unresolved != NULL) { /* the mapping will be left out */
        add_value(service, criteria, "Filters", unresolved != NULL ? unresolved : patterns);
        return;
    }
    struct node *filters = add_empty(service, criteria, "Filters", NODE_LIST);
    for (const struct node *at = patterns->first; at != NULL; at = at->next) {
        struct buf text cleanup(buf_deinit) = {0};
        translate_write_plain(at, &text);
        add_text(service, add_empty(service, filters, NULL, NODE_MAP), "Pattern",
                 keep(service, &text));
    }
}

/* An unknown key keeps its name, so that Lambda refuses the mapping by that name. */
static void add_setting(struct service *service, struct node *mapping, const struct node *setting)
{
    static const char *const names[][2] = {
        {"batchSize", "BatchSize"},
        {"batchWindow", "MaximumBatchingWindowInSeconds"},
        {"bisectBatchOnFunctionError", "BisectBatchOnFunctionError"},
        {"enabled", "Enabled"},
        {"maximumRecordAgeInSeconds", "MaximumRecordAgeInSeconds"},
        {"maximumRetryAttempts", "MaximumRetryAttempts"},
        {"parallelizationFactor", "ParallelizationFactor"},
        {"startingPosition", "StartingPosition"},
        {"tumblingWindowInSeconds", "TumblingWindowInSeconds"}};
    const char *key = setting->key;
    const struct node *on_failure = node_find(setting, "onFailure");
    for (size_t i = 0; i < array_len(names); i++)
        key = strcmp(key, names[i][0]) == 0 ? names[i][1] : key;
    if (strcmp(key, "filterPatterns") == 0) {
        add_filters(service, mapping, setting);
    } else if (strcmp(key, "functionResponseType") == 0) {
        add_value(service, add_empty(service, mapping, "FunctionResponseTypes", NODE_LIST), NULL,
                  setting);
    } else if (strcmp(key, "destinations") == 0 && on_failure != NULL) {
        struct node *config = add_empty(service, mapping, "DestinationConfig", NODE_MAP);
        const struct node *arn = node_find(on_failure, "arn");
        add_value(service, add_empty(service, config, "OnFailure", NODE_MAP), "Destination",
                  arn != NULL ? arn : on_failure);
    } else if (strcmp(key, "arn") != 0 && strcmp(key, "type") != 0) {
        add_value(service, mapping, key, setting);
    }
}

/* `stream` is an ARN, or a mapping with one. */
static void add_mapping(const struct function *function, const struct node *stream)
{
    struct service *service = function->service;
    const struct node *arn = node_find(stream, "arn") != NULL ? node_find(stream, "arn") : stream;
    if (node_has_text(node_find(stream, "type"), "kinesis") ||
        (arn->text != NULL && plan_is_other_source(arn->text))) {
        plans_note_at(service->scope->plans, service->file, stream->line, function->written->key,
                      "left out: only a `stream` event of the type dynamodb makes a trigger here");
        return;
    }
    struct buf id cleanup(buf_deinit) = {0};
    buf_printf(&id, "%sEventSourceMappingDynamodb", function->stem);
    write_stream_name(arn, &id);
    if (function->resources->count < COMPILED_MAX && node_find(function->resources, buf_text(&id)))
        buf_printf(&id, "%u", stream->parent->index + 1);
    struct node *mapping = add_resource(function, keep(service, &id), PLAN_MAPPING, stream->line);
    if (mapping == NULL)
        return;
    add_text(service, add_empty(service, mapping, "FunctionName", NODE_MAP), "Ref", function->id);
    add_value(service, mapping, "EventSourceArn", arn);
    for (const struct node *at = arn != stream ? stream->first : NULL; at != NULL; at = at->next)
        if (!node_is_null(at))
            add_setting(service, mapping, at);
    if (node_find(mapping, "BatchSize") == NULL)
        add_text(service, mapping, "BatchSize", "10");
    if (node_find(mapping, "StartingPosition") == NULL)
        add_text(service, mapping, "StartingPosition", "TRIM_HORIZON");
}

/* ---- Code and routes ---- */

/* Returns the function's own setting, or else the provider's. May be NULL. */
static const struct node *find_setting(const struct function *function, const char *key)
{
    const struct node *own = node_find(function->written, key);
    return own != NULL ? own : node_find(function->provider, key);
}

/* `fallback` may be NULL. */
static void add_or(struct service *service, struct node *parent, const char *key,
                   const struct node *value, const char *fallback)
{
    if (value == NULL && fallback != NULL)
        add_text(service, parent, key, fallback);
    add_value(service, parent, key, value);
}

static void add_code(const struct function *function, struct node *properties)
{
    struct service *service = function->service;
    const struct node *const maps[] = {node_find(function->provider, "environment"),
                                       node_find(function->written, "environment")};
    const struct node *artifact = node_find(node_find(function->written, "package"), "artifact");
    add_value(service, properties, "Handler", node_find(function->written, "handler"));
    add_value(service, properties, "ImageUri", node_find(function->written, "image"));
    add_or(service, properties, "CodeUri",
           artifact != NULL ? artifact
                            : node_find(node_find(function->provider, "package"), "artifact"),
           ".");
    add_or(service, properties, "Runtime", find_setting(function, "runtime"), "nodejs20.x");
    add_or(service, properties, "Timeout", find_setting(function, "timeout"), "6");
    add_or(service, properties, "MemorySize", find_setting(function, "memorySize"), "1024");
    add_value(service, properties, "Layers", find_setting(function, "layers"));
    add_value(service, properties, "ReservedConcurrentExecutions",
              node_find(function->written, "reservedConcurrency"));
    struct node *variables = add_empty(
        service, add_empty(service, properties, "Environment", NODE_MAP), "Variables", NODE_MAP);
    for (size_t i = 0; i < array_len(maps); i++)
        for (const struct node *at = maps[i] != NULL ? maps[i]->first : NULL; at && at->key;
             at = at->next)
            add_value(service, variables, at->key, at);
    const struct node *url = node_find(function->written, "url");
    if (url != NULL && !node_is_null(url) && !node_has_text(url, "false"))
        add_empty(service, properties, "FunctionUrlConfig", NODE_MAP);
}

/* `written` is "METHOD path", "*" or a mapping, under `http` or `httpApi`. */
static void add_route(const struct function *function, struct node *events,
                      const struct node *written)
{
    struct service *service = function->service;
    const bool is_rest = strcmp(written->key, "http") == 0;
    struct node *event = add_empty(service, events, written->key, NODE_MAP);
    add_text(service, event, "Type", is_rest ? "Api" : "HttpApi");
    struct node *route = add_empty(service, event, "Properties", NODE_MAP);
    const char *text = written->text != NULL ? written->text : "",
               *path = text + strcspn(text, " ");
    if (is_unresolved(written))
        add_value(service, route, "Path", written);
    add_or(service, route, "Method", node_find(written, "method"),
           *path != 0
               ? bytes_copy_text(service->scope->arena, bytes_make(text, (size_t)(path - text)))
               : NULL);
    add_or(service, route, "Path", node_find(written, "path"),
           *path != 0 ? path + strspn(path, " ") : NULL);
    add_value(service, route, "Integration", node_find(written, "integration"));
    add_value(service, route, "Authorizer", node_find(written, "authorizer"));
    add_value(service, route, "PayloadFormatVersion",
              node_find(node_find(function->provider, "httpApi"), "payload"));
}

static void add_routes(const struct function *function, struct node *properties)
{
    struct node *events = add_empty(function->service, properties, "Events", NODE_MAP);
    for (const struct node *at = node_find_first(function->written, "events"); at != NULL;
         at = at->next)
        for (const struct node *kind = at->first; kind != NULL && kind->key != NULL;
             kind = kind->next)
            if (strcmp(kind->key, "http") == 0 || strcmp(kind->key, "httpApi") == 0)
                add_route(function, events, kind);
}

/* Copies the settings of `provider`, and `package`, with their variables resolved. */
static const struct node *copy_provider(struct service *service, struct node *holder)
{
    static const char *const keys[] = {"runtime", "timeout",     "memorySize",
                                       "layers",  "environment", "httpApi"};
    struct node *provider = add_empty(service, holder, "provider", NODE_MAP);
    for (size_t i = 0; i < array_len(keys); i++)
        if (service_find_setting(service, keys[i]) != NULL)
            service_copy(service, provider, service_find_setting(service, keys[i]));
    if (node_find(service->root, "package") != NULL)
        service_copy(service, provider, node_find(service->root, "package"));
    return provider;
}

/* ---- A function ---- */

static void name_function(struct function *function)
{
    struct buf id cleanup(buf_deinit) = {0};
    for (const char *at = function->written->key; *at != 0; at++)
        if (*at == '-' || *at == '_')
            buf_append_text(&id, *at == '-' ? "Dash" : "Underscore");
        else
            buf_append_u8(&id, (uint8_t)(id.len == 0 ? toupper((unsigned char)*at) : *at));
    function->stem = keep(function->service, &id);
    buf_append_text(&id, "LambdaFunction");
    function->id = keep(function->service, &id);
}

static bool is_like_stream(const struct node *node)
{
    bool has_arn = node_find(node, "arn") != NULL;
    return (has_arn && node_has_text(node_find(node, "type"), "dynamodb")) ||
           (node->key != NULL && (has_arn || node->parent->key == NULL) &&
            spelling_distance(node->key, "stream") < 2);
}

/* Plugins add keys to functions and events, so only a key that holds a stream event is a mistake.
 */
static void note_stray_streams(const struct function *function, const struct node *map)
{
    for (const struct node *at = map->first; at != NULL && at->key != NULL; at = at->next) {
        if (map == function->written
                ? strcmp(at->key, "events") == 0 || !template_holds(at, is_like_stream)
                : !is_like_stream(at))
            continue;
        char *note cleanup(text_release) = text_new(
            "left out: '%.64s' makes no trigger; write `- stream:` under `events`", at->key);
        plans_note_at(function->service->scope->plans, function->service->file, at->key_line,
                      function->written->key, note);
    }
}

static void add_function(struct service *service, struct node *resources,
                         const struct node *written, const struct node *provider)
{
    struct function function = {service, resources, written, provider, NULL, NULL};
    const struct node *events = node_find(written, "events"), *name = node_find(written, "name");
    name_function(&function);
    struct node *properties =
        add_resource(&function, function.id, "AWS::Lambda::Function", written->key_line);
    if (properties == NULL)
        return;
    if (name == NULL || node_is_null(name)) {
        struct buf text cleanup(buf_deinit) = {0};
        buf_printf(&text, "${self:service}-${sls:stage}-%s", written->key);
        service_copy(service, properties,
                     &(struct node){.key = "FunctionName", .text = keep(service, &text)});
    } else {
        add_value(service, properties, "FunctionName", name);
    }
    add_code(&function, properties);
    add_routes(&function, properties);
    note_stray_streams(&function, written);
    if (events == NULL || !is_known(service, events, written->key))
        return;
    if (events->kind == NODE_MAP && node_find(events, "stream") != NULL)
        plans_note_at(service->scope->plans, service->file, events->line, written->key,
                      "left out: its events must be a list; write `- stream:`");
    for (const struct node *at = events->kind == NODE_LIST ? events->first : NULL; at;
         at = at->next) {
        const struct node *stream = node_find(at, "stream");
        if (is_known(service, at, written->key) && stream != NULL) {
            unread_note_keys(service->scope->plans, service->file, written->key, at, &stream->key,
                             1);
            add_mapping(&function, stream);
        } else {
            note_stray_streams(&function, at);
        }
    }
}

void service_add_functions(struct service *service, struct node *resources)
{
    const struct node *written = node_find(service->root, "functions");
    if (written == NULL)
        return;
    struct node *holder = arena_new(service->scope->arena, struct node);
    *holder = (struct node){.kind = NODE_MAP, .line = written->line};
    const struct node *provider = copy_provider(service, holder);
    const struct node *functions = service_copy(service, holder, written);
    if (template_exhausted(service->scope)) {
        plans_note_at(service->scope->plans, service->file, written->key_line, written->key,
                      "left out: " TEMPLATE_EXHAUSTED);
        return;
    }
    bool list = functions->kind == NODE_LIST;
    for (const struct node *part = list ? functions->first : functions; part;
         part = list ? part->next : NULL) {
        if (part->kind != NODE_MAP || !is_known(service, part, written->key))
            continue;
        for (const struct node *at = part->first; at != NULL; at = at->next)
            if (is_known(service, at, at->key))
                add_function(service, resources, at, provider);
    }
}
