/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/template/resources.h"

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/template/template_internal.h"
#include "chaos/template/template_json.h"
#include "chaos/template/unread.h"
#include "conflict/base/alloc.h"
#include "conflict/base/array.h"
#include "conflict/base/check.h"
#include "conflict/base/spelling.h"
#include "conflict/region_id.h"
#include "region/iam/principal.h"
#include "region/table/arn.h"

#define SAM_FUNCTION "AWS::Serverless::Function"

static const struct resource_type {
    const char *name;
    struct template_keys properties;
} types[] = {
    {"AWS::CloudTrail::Trail", {.except = " EnableLogFileValidation "}},
    {"AWS::KMS::Key", {.except = " KeyPolicy BypassPolicyLockoutSafetyCheck PendingWindowInDays "}},
    {"AWS::KMS::Alias", {0}},
    {"AWS::Kinesis::Stream",
     {.except =
          " StreamEncryption DesiredShardLevelMetrics MaxRecordSizeInKiB WarmThroughputMiBps "}},
    {"AWS::CloudWatch::Alarm", {0}},
    {"AWS::CloudWatch::CompositeAlarm", {.only = ""}}, /* it is refused */
    {PLAN_MAPPING, {0}},
    {"AWS::Lambda::Function", {.only = " FunctionName "}},
    {"AWS::Lambda::Alias", {.only = " FunctionName Name "}},
    {SAM_FUNCTION, {.only = " FunctionName AutoPublishAlias "}},
    {"AWS::DAX::Cluster",
     {.except =
          " IAMRoleARN AvailabilityZones NotificationTopicARN SecurityGroupIds SubnetGroupName "}},
    {"AWS::DAX::ParameterGroup", {0}},
};

/* Tidemark never uses these resources, so a name that is made of the logical ID will do. */
static const struct {
    const char *type, *service, *prefix;
    bool regional, ref_is_arn;
} stand_ins[] = {{"AWS::IAM::Role", "iam", "role/", false, false},
                 {"AWS::SNS::Topic", "sns", "", true, true},
                 {"AWS::S3::Bucket", "s3", "", false, false},
                 {"AWS::SQS::Queue", "sqs", "", true, false},
                 {"AWS::EC2::Subnet", "ec2", "subnet/", true, false},
                 {"AWS::EC2::SecurityGroup", "ec2", "security-group/", true, false}};

static const struct resource_type *type_of(const struct node *resource)
{
    for (size_t i = 0; i < array_len(types); i++)
        if (node_has_text(node_find(resource, "Type"), types[i].name))
            return &types[i];
    return NULL;
}

/* Whether the load makes the resource for this stack. Of a further stack, it makes only triggers
 * and the names of their functions. */
static bool is_made(const struct template_scope *scope, const struct node *resource)
{
    const struct resource_type *type = type_of(resource);
    return type != NULL && (!scope->only_functions || strstr(type->name, "::Lambda::") != NULL ||
                            strcmp(type->name, SAM_FUNCTION) == 0);
}

/* Real types, such as the clusters of DAX and EKS, are only three letters apart. */
const char *resources_nearest_type(const char *text)
{
    for (size_t i = 0; i < array_len(types); i++)
        if (spelling_distance(text, types[i].name) < 3)
            return types[i].name;
    return NULL;
}

/* template_scope.refer */
static bool refer(const struct template_scope *scope, const char *name, struct buf *to)
{
    char *id cleanup(text_release) = xstrndup(name, strcspn(name, "."));
    const char *attribute = name + strlen(id);
    const struct node *resource = scope_find_in(scope, "Resources", id);
    if (type_of(resource) != NULL || template_is_table(resource))
        buf_printf(to, PLAN_REFERENCE "%s%s" PLAN_REFERENCE, name, *attribute == 0 ? ".Ref" : "");
    for (size_t i = 0; i < array_len(stand_ins); i++) {
        if (!node_has_text(node_find(resource, "Type"), stand_ins[i].type))
            continue;
        if (*attribute == 0 ? stand_ins[i].ref_is_arn : strstr(attribute, "Arn") != NULL)
            buf_printf(to, "arn:%s:%s:%s:%s:%s", region_id_partition(scope->region)->name,
                       stand_ins[i].service,
                       stand_ins[i].regional ? region_id_name(scope->region) : "",
                       plans_account(scope->plans, scope->region).text, stand_ins[i].prefix);
        buf_append_text(to, id);
    }
    return to->len > 0;
}

/* References to the resources of DependsOn that Tidemark makes. */
static json_t *dependencies(const struct template_scope *scope, const struct node *resource)
{
    const struct node *names = node_find(resource, "DependsOn");
    bool many = names != NULL && names->kind == NODE_LIST;
    json_t *list = json_array();
    for (const struct node *at = many ? names->first : names; at; at = many ? at->next : NULL)
        if (at->text != NULL && is_made(scope, scope_find_in(scope, "Resources", at->text)))
            json_array_append_new(list,
                                  json_sprintf(PLAN_REFERENCE "%s.Ref" PLAN_REFERENCE, at->text));
    return list;
}

static void leave_out(const struct template_scope *scope, const char *file, uint32_t line,
                      const char *id)
{
    char *note cleanup(text_release) = text_new("left out: %s", scope->reason);
    plans_note_at(scope->plans, file, line, id, note);
}

/* Also sets the reason for the one failure of template_json that gives none. */
static bool has_room(struct template_scope *scope, const struct node *resource)
{
    scope_fail(scope, resource, "a text is not UTF-8");
    return scope->plans->resource_count < RESOURCE_PLANS_MAX ||
           scope_fail(scope, resource, "a load makes at most %d resources", RESOURCE_PLANS_MAX);
}

/* Takes `request`, which may be NULL. One plan past the limit tells of a mapping that had no room.
 */
static void add_plan(struct table_plans *plans, struct resource_plan plan, json_t *request)
{
    plan.request = plans_own(plans, request);
    if (request == NULL || plans->resource_count > RESOURCE_PLANS_MAX)
        return;
    const char *region = plans->stack_region;
    char *title cleanup(text_release) =
        text_new("%s%s%s", plan.logical_id, region ? " in " : "", region ? region : "");
    plan.title = bytes_copy_text(&plans->arena, bytes_text(title));
    plan.logical_id = bytes_copy_text(&plans->arena, bytes_text(plan.logical_id));
    *arena_add(&plans->arena, plans->resources, plans->resource_count, plans->resource_cap) = plan;
}

/* A standby's stack gets its stream's ARN as a parameter, but nobody knows the label before the
 * load. So the label `latest` becomes a reference to the table, which gets a plan for that. */
static void refer_to_latest(struct table_plans *plans, struct resource_plan plan, json_t *request)
{
    json_t *properties = json_object_get(request, "Properties");
    const char *source = json_get_text_or(properties, "EventSourceArn", "");
    const char *slash = strchr(source, '/');
    if (slash == NULL || plans->resource_count + 1 >= RESOURCE_PLANS_MAX)
        return;
    char *name cleanup(text_release) = xstrndup(slash + 1, strcspn(slash + 1, "/" PLAN_REFERENCE));
    struct buf latest cleanup(buf_deinit) = {0};
    table_arn_write(&latest, bytes_text(name), arn_scope_of(&plans->accounts, plan.region));
    buf_append_text(&latest, "/stream/latest");
    if (!bytes_is(buf_view(&latest), source))
        return;
    char *id cleanup(text_release) = text_new("table/%s", name);
    json_object_set_new(properties, "EventSourceArn",
                        json_sprintf(PLAN_REFERENCE "%s.StreamArn" PLAN_REFERENCE, id));
    plan.logical_id = id;
    plan.is_table = true;
    add_plan(plans, plan, json_pack("{s:s}", "TableName", name));
}

static bool names_foreign_table(const struct template_scope *scope, json_t *tree)
{
    const char *text = json_is_string(tree) ? json_string_value(tree) : "";
    bool found =
        strstr(text, ":table/") != NULL && plans_is_foreign_arn(scope->plans, scope->region, text);
    json_each(element, tree)
        found |= names_foreign_table(scope, element);
    json_each_member(name, member, tree)
        found |= names_foreign_table(scope, member);
    return found;
}

/* Whether a further stack lacks this trigger, because its table is only in other Regions. `request`
 * may be NULL. */
static bool is_elsewhere(struct template_scope *scope, const json_t *request)
{
    const char *source =
        json_get_text_or(json_object_get(request, "Properties"), "EventSourceArn", "");
    if (!scope->only_functions)
        return false;
    if (!text_skip_prefix(&source, PLAN_REFERENCE))
        return strstr(source, ":dynamodb:") != NULL && strstr(source, scope->given_region) == NULL;
    char *id cleanup(text_release) = xstrndup(source, strcspn(source, "."));
    const struct node *name = scope_named_value(scope, scope->root, id);
    uint64_t regions = 0;
    for (const struct table_plan *table = scope->plans->first; table != NULL; table = table->next)
        if (node_has_text(name, table->name))
            regions |= plan_regions(table) |
                       (table->replica_count == 1 ? scope->plans->functions.replicated : 0);
    return regions != 0 && !(regions >> scope->region & 1);
}

static const struct node *globals_of(const struct template_scope *scope)
{
    return node_find(node_find(scope->root, "Globals"), "Function");
}

/* NULL: there is nothing to send. */
static json_t *read_request(struct template_scope *scope, const char *file,
                            const struct node *resource)
{
    const struct resource_type *type = type_of(resource);
    json_t *properties = NULL;
    bool included = true;
    if (!has_room(scope, resource) || !template_includes(scope, resource, &included))
        included = true;
    else if (included)
        properties = template_json(scope, node_find(resource, "Properties"), &type->properties);
    if (strcmp(type->name, SAM_FUNCTION) == 0)
        json_object_update_missing_new(properties,
                                       template_json(scope, globals_of(scope), &type->properties));
    if (names_foreign_table(scope, properties))
        plans_note_at(scope->plans, file, resource->line, resource->key,
                      "it names a table of another account than the table's Region has; `up "
                      "--account` sets that account");
    if (properties != NULL)
        return json_pack("{s:s, s:s, s:o, s:o}", "Type", type->name, "LogicalId", resource->key,
                         "Properties", json_is_null(properties) ? json_object() : properties,
                         "DependsOn", dependencies(scope, resource));
    if (included)
        leave_out(scope, file, resource->line, resource->key);
    if (!included || strcmp(type->name, PLAN_MAPPING) != 0)
        return NULL;
    json_t *source cleanup(json_release) =
        template_json(scope, node_find(resource, "Properties"),
                      &(struct template_keys){.only = " EventSourceArn "});
    return plan_left_out_mapping(resource->key, source);
}

static json_t *read_table(struct template_scope *scope, const struct node *resource)
{
    const struct node *name = scope_named_value(scope, resource, resource->key);
    return name != NULL ? json_pack("{s:s}", "TableName", name->text) : NULL;
}

/* `map` has the properties of the table whose plan is `table`, or those of one replica. */
static void read_destination(struct template_scope *scope, struct resource_plan table,
                             const struct node *map)
{
    struct table_plans *plans = scope->plans;
    const struct node *wanted = node_find(map, DESTINATION_PROPERTY), *region = NULL;
    json_t *properties = plans_own(plans, template_json(scope, wanted, NULL));
    if (json_is_null(properties))
        return;
    if (template_evaluate(scope, node_find(map, "Region"), &region) && region != NULL &&
        region->text != NULL)
        table.region = region_id_find(bytes_text(region->text));
    char *id cleanup(text_release) = text_new("%s." DESTINATION_PROPERTY, table.logical_id);
    if (properties != NULL && (!json_is_object(properties) || table.region == REGION_ID_NONE))
        scope_fail(scope, wanted, "expected a mapping with a StreamArn, in a Region of AWS");
    if (!json_is_object(properties) || table.region == REGION_ID_NONE || !has_room(scope, wanted)) {
        leave_out(scope, table.file, table.line, id);
        return;
    }
    json_object_update(properties, table.request);
    json_object_set_new(properties, "TableId",
                        json_sprintf(PLAN_REFERENCE "%s.TableId" PLAN_REFERENCE, table.logical_id));
    table.logical_id = id;
    table.is_table = false;
    add_plan(plans, table,
             json_pack("{s:s, s:s, s:O}", "Type", PLAN_DESTINATION, "LogicalId", id, "Properties",
                       properties));
}

static void read_destinations(struct template_scope *scope, const struct node *resource)
{
    const struct resource_plan table = scope->plans->resources[scope->plans->resource_count - 1];
    const struct node *map = node_find(resource, "Properties"), *replicas;
    bool included;
    if (!template_includes(scope, resource, &included) || !included)
        return;
    read_destination(scope, table, map);
    if (!template_evaluate(scope, node_find(map, "Replicas"), &replicas) || replicas == NULL)
        return;
    for (const struct node *at = replicas->first; at != NULL; at = at->next)
        if (template_evaluate(scope, at, &map))
            read_destination(scope, table, map);
}

/* As in SAM, an event of a table's stream is a mapping of its own. `plan` is the function's. */
static void read_event(struct template_scope *scope, struct resource_plan plan,
                       const struct node *entry, const struct node *alias)
{
    struct table_plans *plans = scope->plans;
    const struct node *event;
    json_t *properties = NULL;
    char *id cleanup(text_release) =
        text_new("%s.%s", plan.logical_id, entry->key != NULL ? entry->key : "");
    bool known = template_evaluate(scope, entry, &event);
    const struct node *type = known ? node_find(event, "Type") : NULL;
    if (known && !node_has_text(type, "DynamoDB")) {
        if (node_find(node_find(event, "Properties"), "Stream") == NULL)
            return;
        known = scope_fail(scope, entry, "only an event of the type DynamoDB reads a stream here");
    }
    static const char *const keys[] = {"Type", "Properties"};
    unread_note_keys(plans, plan.file, id, event, keys, array_len(keys));
    if (known && template_evaluate(scope, alias, &alias) && has_room(scope, entry))
        properties = plans_own(plans, template_json(scope, node_find(event, "Properties"), NULL));
    bool has_alias = properties != NULL && alias != NULL && alias->text != NULL;
    json_object_set(properties, "EventSourceArn", json_object_get(properties, "Stream"));
    json_object_del(properties, "Stream");
    json_object_set_new(properties, "FunctionName",
                        json_sprintf(PLAN_REFERENCE "%s.Ref" PLAN_REFERENCE "%s%s", plan.logical_id,
                                     has_alias ? ":" : "", has_alias ? alias->text : ""));
    plan.logical_id = id;
    plan.line = entry->line;
    json_t *request = json_pack("{s:s, s:s, s:O}", "Type", PLAN_MAPPING, "LogicalId", id,
                                "Properties", properties);
    if (request == NULL)
        leave_out(scope, plan.file, plan.line, id);
    refer_to_latest(plans, plan, request);
    if (is_elsewhere(scope, request))
        json_decref(request);
    else if (!node_has_text(type, "Kinesis") && !node_has_text(type, "MSK"))
        add_plan(plans, plan, request != NULL ? request : plan_left_out_mapping(id, NULL));
}

static bool is_stream_event(const struct node *node)
{
    return node_has_text(node_find(node, "Type"), "DynamoDB") && node_find(node, "Properties");
}

static void read_events(struct template_scope *scope, struct resource_plan function,
                        const struct node *resource)
{
    bool included;
    if (template_includes(scope, resource, &included) && !included)
        return;
    const struct node *map, *events;
    bool misplaced = node_find(resource, "Events") != NULL ||
                     node_find(node_find(resource, "Properties"), "events") != NULL;
    if (misplaced)
        scope_fail(scope, resource, "its events belong in Properties.Events");
    if (misplaced || !template_evaluate(scope, node_find(resource, "Properties"), &map) ||
        !template_evaluate(scope, node_find(map, "Events"), &events)) {
        leave_out(scope, function.file, function.line, function.logical_id);
        add_plan(scope->plans, function, plan_left_out_mapping(function.logical_id, NULL));
        return;
    }
    for (const struct node *at = map != NULL ? map->first : NULL; at && at->key; at = at->next) {
        if (strcmp(at->key, "Events") == 0 || strcmp(at->key, "<<") == 0 ||
            !template_holds(at, is_stream_event))
            continue;
        scope_fail(scope, at, "the event under '%.64s' belongs in Properties.Events", at->key);
        leave_out(scope, function.file, at->key_line, function.logical_id);
        add_plan(scope->plans, function, plan_left_out_mapping(function.logical_id, NULL));
    }
    const struct node *alias = node_find(map, "AutoPublishAlias");
    for (const struct node *at = events != NULL ? events->first : NULL; at != NULL; at = at->next)
        read_event(scope, function, at,
                   alias != NULL ? alias : node_find(globals_of(scope), "AutoPublishAlias"));
}

bool resources_is_read(const struct node *node)
{
    const struct node *type = node_find(node, "Type");
    return type_of(node) != NULL || (type != NULL && type->text != NULL &&
                                     strstr(type->text, "::ApplicationAutoScaling::") != NULL);
}

static bool is_trigger(const struct node *node)
{
    const struct node *type = node_find(node, "Type");
    return node_has_text(type, PLAN_MAPPING) || node_has_text(type, "DynamoDB") ||
           node_find(node, "EventSourceArn") != NULL || node_find(node, "Stream") != NULL;
}

/* Notes the loops, merge keys and repeated keys that hide a resource, or a part of one. */
static void note_hidden(struct template_scope *scope, struct resource_plan plan,
                        const struct node *node, bool in_resource)
{
    bool merges = node->key != NULL && strcmp(node->key, "<<") == 0;
    bool loops = node->key != NULL && strncmp(node->key, "Fn::ForEach", 11) == 0;
    if (!merges && !loops && !node->repeated) {
        in_resource |= resources_is_read(node);
        for (const struct node *at = node->first; at != NULL; at = at->next)
            note_hidden(scope, plan, at, in_resource);
        return;
    }
    if (!in_resource && !template_holds(node, resources_is_read))
        return;
    char *note cleanup(text_release) = text_new(
        node->repeated ? "the key '%.64s' is here twice, so one of its values may be left out"
                       : "left out: what is under '%.64s', which Tidemark does not expand",
        node->key);
    plans_note_at(scope->plans, plan.file, node->key_line, plan.logical_id, note);
    bool hides_type = merges && !in_resource && !node->repeated;
    if (!template_holds(hides_type ? node->parent : node, is_trigger))
        return;
    json_t *request = plan_left_out_mapping(plan.logical_id, NULL);
    json_object_set_new(json_object_get(request, "Properties"), "Perhaps", json_true());
    add_plan(scope->plans, plan, request);
}

/* For a resource of an unknown type, which may be a misspelt mapping. */
static void note_misspelt(struct template_scope *scope, struct resource_plan plan,
                          const struct node *resource)
{
    if (node_find(node_find(resource, "Properties"), "EventSourceArn") == NULL)
        return;
    scope_fail(scope, resource, "its Type is not " PLAN_MAPPING);
    leave_out(scope, plan.file, plan.line, plan.logical_id);
    add_plan(scope->plans, plan, plan_left_out_mapping(plan.logical_id, NULL));
}

/* Has steps and memory of its own, so that the tables' limits stay theirs. */
void resources_read(struct template_scope *of_tables, const char *file)
{
    struct table_plans *plans = of_tables->plans;
    const struct node *resources = node_find(of_tables->root, "Resources");
    if (!template_holds(resources, resources_is_read) && !of_tables->has_destination)
        return;
    struct arena arena cleanup(arena_deinit);
    arena_init(&arena);
    struct template_scope scope = *of_tables;
    scope.arena = &arena;
    scope.steps = plans->resource_steps;
    scope.refer = refer;
    json_t *values = plans_own(plans, json_object());
    file = bytes_copy_text(&plans->arena, bytes_text(file));
    for (const struct node *at = resources->first; at != NULL; at = at->next) {
        bool is_table = template_is_table(at) && plans->resource_count < RESOURCE_PLANS_MAX;
        json_t *request = is_table              ? read_table(&scope, at)
                          : is_made(&scope, at) ? read_request(&scope, file, at)
                                                : NULL;
        if (is_elsewhere(&scope, request))
            json_release(&request);
        const struct resource_plan plan = {.logical_id = at->key,
                                           .file = file,
                                           .line = at->line,
                                           .region = scope.region,
                                           .is_table = is_table,
                                           .values = values};
        refer_to_latest(plans, plan, request);
        add_plan(plans, plan, request);
        if (request != NULL && is_table && scope.has_destination && !scope.only_functions)
            read_destinations(&scope, at);
        if (node_has_text(node_find(at, "Type"), SAM_FUNCTION))
            read_events(&scope, plan, at);
        if (type_of(at) == NULL && !scope.only_functions)
            note_misspelt(&scope, plan, at);
        if (!is_table && !scope.only_functions)
            note_hidden(&scope, plan, at, false);
    }
    plans->resource_steps = scope.steps;
    of_tables->named_stack = scope.named_stack;
}
