/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/template/definition.h"

#include "chaos/base/text/json_get.h"
#include "chaos/scenario/fields.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/region_id.h"

static bool is_of_type(const struct definition *definition, const char *type)
{
    return node_has_text(node_find(definition->resource, "Type"), type);
}

static const char *keep(const struct definition *definition, const char *text)
{
    return bytes_copy_text(&definition->scope->plans->arena, bytes_text(text));
}

static void check_keys(struct definition *definition)
{
    static const char *const known[] = {
        "TableName",
        "TableArn",
        "ResourcePolicy",
        "AttributeDefinitions",
        "KeySchema",
        "PrimaryKey",
        "GlobalSecondaryIndexes",
        "LocalSecondaryIndexes",
        "VectorIndexes",
        "BillingMode",
        "BillingModeSummary",
        "ProvisionedThroughput",
        "OnDemandThroughput",
        "StreamSpecification",
        "TimeToLiveSpecification",
        "SSESpecification",
        "SSEDescription",
        "TableClass",
        "TableClassSummary",
        "Tags",
        "PointInTimeRecoverySpecification",
        "DeletionProtectionEnabled",
        "DisassociationProtectionEnabled",
        "Replicas",
        "MultiRegionConsistency",
        "GlobalTableWitnesses",
        "GlobalTableSourceArn",
        INSIGHTS_PROPERTY,
    };
    static const char *const of_resource[] = {"Type", "Properties", "Condition"};
    static const char *const beside[] = {"Table",
                                         "TableDescription",
                                         "TimeToLiveDescription",
                                         "Tags",
                                         "ItemsPath",
                                         "ContinuousBackupsDescription",
                                         "ScalableTargets",
                                         "ScalingPolicies",
                                         "ResourcePolicy",
                                         "StreamResourcePolicy",
                                         INSIGHTS_SAVED};
    definition_check_keys(definition, definition->table, known, array_len(known));
    definition_check_spelling(definition, definition->resource, of_resource,
                              array_len(of_resource));
    for (size_t i = 0; i < array_len(known) && definition->resource != NULL; i++)
        if (node_find(definition->resource, known[i]) != NULL)
            reader_fail(definition->reader, node_find(definition->resource, known[i]),
                        "this belongs under Properties: indent it further");
    definition_check_spelling(definition, definition->beside, beside, array_len(beside));
}

static void read_name(struct definition *definition)
{
    struct table_plan *plan = definition->plan;
    const char *name = definition_text(definition, definition->table, "TableName");
    if (definition->resource != NULL)
        plan->logical_id = keep(definition, definition->resource->key);
    if (name == NULL && plan->logical_id != NULL)
        name = template_default_name(definition->scope->arena, plan->logical_id);
    plan->name = keep(definition, name != NULL ? name : "");
    json_object_set_new(plan->create, "TableName", json_string(name));
}

/* The key of SAM's SimpleTable is a string named id, unless PrimaryKey says otherwise. */
static void read_primary_key(struct definition *definition)
{
    static const char *const types[][2] = {{"String", "S"}, {"Number", "N"}, {"Binary", "B"}};
    const struct node *key =
        definition_member(definition, definition->table, "PrimaryKey", NODE_MAP);
    const char *name = key != NULL ? definition_text(definition, key, "Name") : "id";
    const char *type = key != NULL ? definition_text(definition, key, "Type") : "String";
    for (size_t i = 0; type != NULL && i < array_len(types); i++)
        type = strcmp(type, types[i][0]) == 0 ? types[i][1] : type;
    json_t *create = definition->plan->create;
    json_object_set_new(create, "AttributeDefinitions",
                        json_pack("[{s:s?, s:s?}]", "AttributeName", name, "AttributeType", type));
    json_object_set_new(create, "KeySchema",
                        json_pack("[{s:s?, s:s}]", "AttributeName", name, "KeyType", "HASH"));
}

/* A description of an on-demand table shows a throughput of 0, which CreateTable refuses. */
static void read_billing(struct definition *definition)
{
    struct table_plan *plan = definition->plan;
    const struct node *summary = node_find(definition->table, "BillingModeSummary");
    const char *mode =
        definition_text(definition, summary != NULL ? summary : definition->table, "BillingMode");
    const json_t *units = json_object_get(plan->create, "ProvisionedThroughput");
    bool has_units = json_get_integer(units, "ReadCapacityUnits") > 0 ||
                     json_get_integer(units, "WriteCapacityUnits") > 0;
    bool needs_no_units = units != NULL || is_of_type(definition, "AWS::Serverless::SimpleTable");
    if (mode == NULL && json_object_get(plan->create, "GlobalTableSourceArn") != NULL)
        return;
    if (mode == NULL)
        mode = !has_units && needs_no_units ? "PAY_PER_REQUEST" : "PROVISIONED";
    json_object_set_new(plan->create, "BillingMode", json_string(mode));
    if (strcmp(mode, "PROVISIONED") == 0 && is_of_type(definition, "AWS::DynamoDB::GlobalTable"))
        definition_supply_units(definition);
    if (strcmp(mode, "PAY_PER_REQUEST") != 0)
        return;
    if (has_units && definition->resource != NULL)
        definition_leave_out(definition, "ProvisionedThroughput", "the table is on demand");
    const json_t *indexes = json_object_get(plan->create, "GlobalSecondaryIndexes");
    json_object_del(plan->create, "ProvisionedThroughput");
    for (size_t i = 0; i < json_array_size(indexes); i++)
        json_object_del(json_array_get(indexes, i), "ProvisionedThroughput");
}

/* A template has no StreamEnabled. Each replica of a strong table has a stream of its own,
 * which only a template sets for all. A description or a state speaks of its own Region. */
static void read_stream(struct definition *definition)
{
    static const char *const known[] = {"StreamEnabled", "StreamViewType", "ResourcePolicy"};
    struct table_plan *plan = definition->plan;
    const struct node *stream =
        definition_member(definition, definition->table, "StreamSpecification", NODE_MAP);
    definition_check_keys(definition, stream, known, array_len(known));
    bool enabled = stream != NULL && (node_find(stream, "StreamEnabled") == NULL ||
                                      definition_truth(definition, stream, "StreamEnabled"));
    const char *view = enabled ? definition_text(definition, stream, "StreamViewType") : NULL;
    json_t *json cleanup(json_release) =
        json_pack("{s:b, s:s*}", "StreamEnabled", enabled, "StreamViewType", view);
    if (enabled)
        json_object_set(plan->create, "StreamSpecification", json);
    for (uint32_t i = 0; plan->strong && i < plan->replica_count; i++)
        if (plan->replicas[i].described)
            json_object_set(plan->replicas[i].settings, "StreamSpecification", json);
}

static void read_expiry(struct definition *definition)
{
    static const char *const known[] = {"AttributeName", "Enabled", "TimeToLiveStatus"};
    const struct node *map =
        definition_member(definition, definition->table, "TimeToLiveSpecification", NODE_MAP);
    if (map == NULL)
        map = definition_member(definition, definition->beside, "TimeToLiveDescription", NODE_MAP);
    definition_check_keys(definition, map, known, array_len(known));
    const char *status = definition_text(definition, map, "TimeToLiveStatus");
    if (map != NULL && status == NULL && node_find(map, "Enabled") == NULL)
        definition_fail(definition, map, "the key 'Enabled' is missing");
    if (status != NULL ? strncmp(status, "ENABL", 5) != 0
                       : !definition_truth(definition, map, "Enabled"))
        return;
    uint32_t errors = definition->reader->errors;
    const char *name = definition_text(definition, map, "AttributeName");
    if (name != NULL && *name != 0 && strlen(name) <= TABLE_KEY_NAME_MAX)
        definition->plan->expiry = keep(definition, name);
    else if (definition->reader->errors == errors)
        definition_fail(definition, map, "expected an AttributeName of 1 to 255 bytes");
}

/* The path is relative to the file that names it. */
static void read_items_path(struct definition *definition)
{
    const char *path = definition_text(definition, definition->beside, "ItemsPath");
    const char *file = definition->reader->file, *slash = strrchr(file, '/');
    struct buf whole cleanup(buf_deinit) = {0};
    if (path == NULL || *path == 0)
        return;
    if (definition->scope->plans->texts != NULL) {
        reader_fail(definition->reader, node_find(definition->beside, "ItemsPath"),
                    "the cluster reads no file for a request: send the text of %.120s in `items`",
                    path);
        return;
    }
    buf_printf(&whole, "%.*s%s", slash != NULL && *path != '/' ? (int)(slash + 1 - file) : 0, file,
               path);
    json_array_append_new(definition->plan->item_paths,
                          json_stringn_nocheck((const char *)whole.at, whole.len));
}

static void read_source(struct definition *definition)
{
    const char *key = "GlobalTableSourceArn";
    if (json_object_get(definition->plan->create, "KeySchema") == NULL)
        json_object_set_new(definition->plan->create, key,
                            json_string(definition_text(definition, definition->table, key)));
    else if (node_find(definition->table, key) != NULL)
        definition_leave_out(definition, key, "a table that joins another has no keys of its own");
}

static void read_members(struct definition *definition)
{
    static const char *const copied[] = {"AttributeDefinitions",
                                         "KeySchema",
                                         "GlobalSecondaryIndexes",
                                         "LocalSecondaryIndexes",
                                         "VectorIndexes",
                                         "ProvisionedThroughput",
                                         "TableClass",
                                         "OnDemandThroughput",
                                         "WarmThroughput"};
    const struct node *class = node_find(definition->table, "TableClassSummary");
    read_name(definition);
    for (size_t i = 0; i < array_len(copied); i++)
        definition_copy(definition, copied[i]);
    json_object_set_new(definition->plan->create, "TableClass",
                        json_string(definition_text(definition, class, "TableClass")));
    if (is_of_type(definition, "AWS::Serverless::SimpleTable"))
        read_primary_key(definition);
    read_source(definition);
    definition_read_replicas(definition);
    definition_read_encryption(definition);
    read_billing(definition);
    definition_trim_warm(definition);
    definition_read_scaling(definition);
    read_stream(definition);
    read_expiry(definition);
    read_items_path(definition);
    check_keys(definition);
}

void definition_read(struct definition *definition)
{
    struct table_plans *plans = definition->scope->plans;
    const struct node *at = definition->resource != NULL ? definition->resource : definition->table;
    struct buf origin cleanup(buf_deinit) = {0};
    json_t *left_out cleanup(json_release) = json_object();
    uint32_t errors = definition->reader->errors;
    uint32_t line = at->key != NULL ? at->key_line : at->line;
    buf_printf(&origin, "%s:%u", definition->reader->file, line);
    definition->left_out = left_out;
    definition->plan = plan_new(plans);
    definition->plan->origin = bytes_copy_text(&plans->arena, buf_view(&origin));
    read_members(definition);
    if (definition->reader->errors > errors)
        return;
    const char *refusal = plan_check(plans, definition->plan);
    if (refusal == NULL)
        refusal = plans_add(plans, definition->plan);
    struct node named = *at; /* its value may begin in a later line */
    named.line = line;
    if (refusal != NULL) {
        definition_fail(definition, &named, refusal);
        return;
    }
    json_each_member(note, value, left_out)
        plans_note(plans, definition->plan, "%s", note);
}
