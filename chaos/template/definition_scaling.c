/* SPDX-License-Identifier: Apache-2.0 */
/* A table's auto scaling. A template has it in resources of Application Auto Scaling, and a saved
 * description has that service's responses beside it; both use the same names. The members of an
 * AWS::DynamoDB::GlobalTable come through definition_throughput.c. */

#include "chaos/template/definition.h"

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/scenario/fields.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/op/op_scaling.h"

#define TARGET_TYPE "AWS::ApplicationAutoScaling::ScalableTarget"
#define POLICY_TYPE "AWS::ApplicationAutoScaling::ScalingPolicy"
#define TRACKING "TargetTrackingScalingPolicyConfiguration"

enum {
    TARGETS_MAX = 2 * (1 + INDEXES_GLOBAL_MAX), /* of one replica */
    DEFAULT_UTILIZATION = 70
};

static json_t *address_of(const struct table_plan *plan, struct plan_dimension dimension)
{
    const char *index = dimension.index;
    return json_pack("{s:s, s:o?, s:s}", "ServiceNamespace", "dynamodb", "ResourceId",
                     json_sprintf("table/%s%s%s", plan->name, index != NULL ? "/index/" : "",
                                  index != NULL ? index : ""),
                     "ScalableDimension", scaling_dimension_name(index != NULL, dimension.writes));
}

/* Takes `tracking`. `name` may be NULL. */
static json_t *policy_of(const struct table_plan *plan, struct plan_dimension dimension,
                         const char *name, json_t *tracking)
{
    const char *metric = scaling_metric_name(dimension.writes);
    json_t *policy = address_of(plan, dimension);
    json_object_set_new(tracking, "PredefinedMetricSpecification",
                        json_pack("{s:s}", "PredefinedMetricType", metric));
    json_object_set_new(policy, "PolicyName", json_string(name != NULL ? name : metric));
    json_object_set_new(policy, "PolicyType", json_string("TargetTrackingScaling"));
    json_object_set_new(policy, TRACKING, tracking);
    return policy;
}

/* Takes both requests; `policy` may be NULL. */
static void add(struct replica_plan *replica, bool writes, json_t *target, json_t *policy)
{
    json_t *calls = writes ? replica->write_scaling : replica->read_scaling;
    json_array_append_new(calls, target);
    json_array_append_new(calls, policy);
}

static json_t *truth_of(struct definition *definition, const struct node *map, const char *key)
{
    return definition_text(definition, map, key) != NULL
               ? json_boolean(definition_truth(definition, map, key))
               : NULL;
}

/* `known` is of the form " A B ". */
static void note_unread(struct definition *definition, const struct node *map, const char *known)
{
    for (const struct node *at = map->first; at != NULL; at = at->next) {
        char *word cleanup(text_release) = text_new(" %s ", at->key);
        if (strstr(known, word) == NULL)
            definition_leave_out(definition, at->key, DEFINITION_LACKED);
    }
}

static json_t *read_policy(struct definition *definition, struct plan_dimension dimension,
                           const struct node *policy)
{
    const struct node *map = definition_member(definition, policy, TRACKING, NODE_MAP);
    if (map == NULL)
        return NULL;
    note_unread(definition, map,
                " TargetValue ScaleInCooldown ScaleOutCooldown DisableScaleIn "
                "PredefinedMetricSpecification ");
    const char *metric =
        definition_try_text(definition, node_find(node_find(map, "PredefinedMetricSpecification"),
                                                  "PredefinedMetricType"));
    if (metric != NULL && strcmp(metric, scaling_metric_name(dimension.writes)) != 0)
        plans_note(definition->scope->plans, definition->plan,
                   "a scaling policy gets the metric %s of its target: AWS would refuse %.64s",
                   scaling_metric_name(dimension.writes), metric);
    json_t *tracking =
        json_pack("{s:o*, s:o*, s:o*, s:o*}", "TargetValue",
                  definition_number(definition, map, "TargetValue"), "ScaleInCooldown",
                  definition_number(definition, map, "ScaleInCooldown"), "ScaleOutCooldown",
                  definition_number(definition, map, "ScaleOutCooldown"), "DisableScaleIn",
                  truth_of(definition, map, "DisableScaleIn"));
    return policy_of(definition->plan, dimension,
                     definition_try_text(definition, node_find(policy, "PolicyName")), tracking);
}

void definition_add_target(struct definition *definition, struct replica_plan *replica,
                           struct plan_dimension dimension, const struct node *target,
                           const struct node *policy)
{
    static const char *const flags[] = {"DynamicScalingInSuspended", "DynamicScalingOutSuspended",
                                        "ScheduledScalingSuspended"};
    json_t *request = address_of(definition->plan, dimension), *suspended = json_object();
    const struct node *state = definition_member(definition, target, "SuspendedState", NODE_MAP);
    for (size_t i = 0; i < array_len(flags); i++)
        json_object_set_new(suspended, flags[i], truth_of(definition, state, flags[i]));
    json_object_set_new(request, "MinCapacity",
                        definition_number(definition, target, "MinCapacity"));
    json_object_set_new(request, "MaxCapacity",
                        definition_number(definition, target, "MaxCapacity"));
    json_object_set_new(request, "RoleARN",
                        json_string(definition_try_text(definition, node_find(target, "RoleARN"))));
    json_object_set_new(request, "SuspendedState", suspended);
    if (node_find(target, "ScheduledActions") != NULL)
        definition_leave_out(definition, "ScheduledActions", DEFINITION_LACKED);
    add(replica, dimension.writes, request, read_policy(definition, dimension, policy));
}

/* ---- Targets and policies beside the table ---- */

/* False: the map's ResourceId and ScalableDimension are not of this table. */
static bool read_dimension(struct definition *definition, const struct node *map,
                           struct plan_dimension *ret)
{
    const char *id = definition_try_text(definition, node_find(map, "ResourceId"));
    const char *name = definition->plan->name;
    if (id == NULL || strncmp(id, "table/", 6) != 0 || strncmp(id + 6, name, strlen(name)) != 0)
        return false;
    const char *rest = id + 6 + strlen(name);
    const char *dimension = definition_try_text(definition, node_find(map, "ScalableDimension"));
    if (dimension == NULL || (*rest != 0 && strncmp(rest, "/index/", 7) != 0))
        return false;
    *ret =
        (struct plan_dimension){*rest != 0 ? rest + 7 : NULL, strstr(dimension, "Write") != NULL};
    return true;
}

/* The members of an element of a saved list, or the properties of a resource of that type. */
static const struct node *members_of(struct definition *definition, const struct node *at,
                                     const char *type)
{
    bool included;
    if (definition->resource == NULL)
        return at->kind == NODE_MAP ? at : NULL;
    if (!node_has_text(node_find(at, "Type"), type) ||
        !template_includes(definition->scope, at, &included) || !included)
        return NULL;
    return node_find(at, "Properties");
}

/* The logical ID that a policy's ScalingTargetId refers to; NULL: it has none. */
static const struct node *target_id_of(const struct node *policy)
{
    const struct node *id = node_find(policy, "ScalingTargetId");
    return id != NULL && id->kind == NODE_MAP ? node_find(id, "Ref") : id;
}

static bool is_policy_of(struct definition *definition, const struct node *policy,
                         const struct node *target, struct plan_dimension dimension)
{
    const struct node *id = target_id_of(policy);
    struct plan_dimension own;
    if (id != NULL)
        return target->key != NULL && node_has_text(id, target->key);
    return read_dimension(definition, policy, &own) && own.writes == dimension.writes &&
           strcmp(own.index != NULL ? own.index : "",
                  dimension.index != NULL ? dimension.index : "") == 0;
}

static const struct node *first_of(struct definition *definition, const char *saved)
{
    const struct node *list =
        definition->resource != NULL
            ? definition->resource->parent
            : definition_member(definition, definition->beside, saved, NODE_LIST);
    return list != NULL ? list->first : NULL;
}

static const struct node *find_policy(struct definition *definition, const struct node *target,
                                      struct plan_dimension dimension)
{
    for (const struct node *at = first_of(definition, "ScalingPolicies"); at; at = at->next) {
        const struct node *policy = members_of(definition, at, POLICY_TYPE);
        if (node_find(policy, TRACKING) == NULL ||
            !is_policy_of(definition, policy, target, dimension))
            continue;
        json_object_set_new(definition->scope->read_by_tables, at->key, json_true());
        return policy;
    }
    return NULL;
}

/* Raises the units to the target's minimum, as AWS does when the target is registered. */
static void raise_units(struct definition *definition, const struct node *target,
                        struct plan_dimension dimension)
{
    const char *member = dimension.writes ? "WriteCapacityUnits" : "ReadCapacityUnits";
    json_t *units = json_object_get(definition_find_created(definition, dimension.index),
                                    "ProvisionedThroughput");
    json_t *minimum cleanup(json_release) = definition_number(definition, target, "MinCapacity");
    if (json_integer_value(minimum) > json_get_integer(units, member))
        json_object_set(units, member, minimum);
}

static void read_targets(struct definition *definition)
{
    uint32_t left = TARGETS_MAX;
    for (const struct node *at = first_of(definition, "ScalableTargets"); at; at = at->next) {
        const struct node *target = members_of(definition, at, TARGET_TYPE);
        struct plan_dimension dimension;
        if (target == NULL || !read_dimension(definition, target, &dimension))
            continue;
        if (left-- == 0) {
            reader_fail(definition->reader, at, "a table can have at most %d scalable targets",
                        TARGETS_MAX);
            return;
        }
        json_object_set_new(definition->scope->read_by_tables, at->key, json_true());
        definition_add_target(definition, definition->plan->replicas, dimension, target,
                              find_policy(definition, at, dimension));
        raise_units(definition, target, dimension);
    }
}

/* NULL: the resource scales something else than a table, such as a service of ECS. */
static const char *why_unread(struct template_scope *scope, const struct node *resource,
                              bool is_policy)
{
    const struct node *map = node_find(resource, "Properties"), *id = target_id_of(map), *value;
    if (id != NULL && id->text != NULL)
        map = node_find(node_find(resource->parent, id->text), "Properties");
    if (template_evaluate(scope, node_find(map, "ServiceNamespace"), &value) && value != NULL &&
        !node_has_text(value, "dynamodb"))
        return NULL;
    if (!template_evaluate(scope, node_find(map, "ResourceId"), &value) ||
        !template_evaluate(scope, node_find(map, "ScalableDimension"), &value))
        return scope->reason;
    if (node_find(node_find(resource, "Properties"), "ScalingTargetId") != NULL &&
        node_find(map, "ResourceId") == NULL)
        return "its ScalingTargetId is no Ref to a target of this template";
    return is_policy ? "Tidemark takes one target tracking policy for each target that this "
                       "template makes"
                     : "it names no provisioned table that this stack makes; a table of another "
                       "stack or Region gets its auto scaling only there";
}

void definition_note_unread_scaling(struct template_scope *scope, const char *file)
{
    for (const struct node *at = node_find(scope->root, "Resources")->first; at; at = at->next) {
        bool is_policy = node_has_text(node_find(at, "Type"), POLICY_TYPE), included;
        if ((!is_policy && !node_has_text(node_find(at, "Type"), TARGET_TYPE)) ||
            json_get_flag(scope->read_by_tables, at->key))
            continue;
        const char *why = !template_includes(scope, at, &included) ? scope->reason
                          : included ? why_unread(scope, at, is_policy)
                                     : NULL;
        if (why == NULL)
            continue;
        char *note cleanup(text_release) = text_new("left out: %s", why);
        plans_note_at(scope->plans, file, at->line, at->key, note);
    }
}

/* ---- What a global table needs ---- */

/* True: the subject had no policy for writes, and now has one that keeps its units. */
static bool supply_write_policy(struct table_plan *plan, const json_t *created, const char *index)
{
    const json_t *calls = plan->replicas[0].write_scaling;
    struct plan_dimension dimension = {index, true};
    json_t *target cleanup(json_release) = address_of(plan, dimension);
    bool registered = false;
    for (size_t i = 0; i < json_array_size(calls); i++) {
        const json_t *call = json_array_get(calls, i);
        if (!json_equal(json_object_get(call, "ResourceId"), json_object_get(target, "ResourceId")))
            continue;
        if (json_object_get(call, "PolicyName") != NULL)
            return false;
        registered = true;
    }
    json_t *units =
        json_object_get(json_object_get(created, "ProvisionedThroughput"), "WriteCapacityUnits");
    json_object_set(target, "MinCapacity", units);
    json_object_set(target, "MaxCapacity", units);
    add(plan->replicas, true, registered ? NULL : steal(&target),
        policy_of(plan, dimension, NULL, json_pack("{s:i}", "TargetValue", DEFAULT_UTILIZATION)));
    return true;
}

void definition_read_scaling(struct definition *definition)
{
    struct table_plan *plan = definition->plan;
    if (plan->replica_count == 0)
        return;
    if (!bytes_is(json_text(json_object_get(plan->create, "BillingMode")), "PROVISIONED")) {
        for (uint32_t i = 0; i < plan->replica_count; i++) {
            if (definition->resource != NULL && (json_array_size(plan->replicas[i].write_scaling) ||
                                                 json_array_size(plan->replicas[i].read_scaling)))
                definition_leave_out(definition, "auto scaling", "the table is on demand");
            json_array_clear(plan->replicas[i].write_scaling);
            json_array_clear(plan->replicas[i].read_scaling);
        }
        return;
    }
    read_targets(definition);
    if (plan->replica_count == 1)
        return;
    /* The CDK adds the replicas of a Table after its policies, so they inherit those for reads. */
    bool inherit = node_has_text(node_find(definition->resource, "Type"), "AWS::DynamoDB::Table");
    for (uint32_t i = 1; i < plan->replica_count && inherit; i++)
        json_array_extend(plan->replicas[i].read_scaling, plan->replicas[0].read_scaling);
    bool supplied = supply_write_policy(plan, plan->create, NULL);
    const json_t *indexes = json_object_get(plan->create, "GlobalSecondaryIndexes");
    for (size_t i = 0; i < json_array_size(indexes) && i < INDEXES_GLOBAL_MAX; i++) {
        const json_t *index = json_array_get(indexes, i);
        const char *name = json_get_text(index, "IndexName");
        supplied |= name != NULL && supply_write_policy(plan, index, name);
    }
    if (supplied)
        plans_note(definition->scope->plans, plan,
                   "gets auto scaling that keeps its write capacity: a provisioned global table "
                   "needs it, and the file has none");
}
