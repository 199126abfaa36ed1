/* SPDX-License-Identifier: Apache-2.0 */
/* The attributes of Terraform's resources, under the names of the API. Terraform writes a nested
 * block as a list, and writes "" or 0 for what is not set. */

#include "chaos/template/translate.h"

#include "chaos/base/text/json_get.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

bool terraform_concerns_tables(const char *type, const struct node *values)
{
    static const struct {
        const char *type, *key, *part; /* a plan may not know the attribute `key` yet */
    } others[] = {{"aws_appautoscaling_target", "service_namespace", "dynamodb"},
                  {"aws_appautoscaling_policy", "service_namespace", "dynamodb"},
                  {"aws_lambda_event_source_mapping", "event_source_arn", ":dynamodb:"},
                  {"aws_pipes_pipe", "source", ":dynamodb:"},
                  {"aws_cloudwatch_metric_alarm", "namespace", "AWS/DynamoDB"}};
    for (size_t i = 0; i < array_len(others); i++) {
        if (strcmp(type, others[i].type) != 0)
            continue;
        const struct node *value = node_find(values, others[i].key);
        return value == NULL || value->text == NULL || node_is_null(value) || *value->text == 0 ||
               strstr(value->text, others[i].part) != NULL;
    }
    return strstr(type, "_dynamodb_") != NULL || strcmp(type, "aws_dax_cluster") == 0;
}

/* A new reference. NULL: the attribute is not set. */
static json_t *get(const json_t *values, const char *key)
{
    json_t *value = json_object_get(values, key);
    return json_is_string(value) && json_string_length(value) == 0 ? NULL : json_incref(value);
}

static json_t *get_units(const json_t *values, const char *key)
{
    const char *text = json_get_text(values, key);
    return text != NULL && *text != '0' && *text != '-' ? get(values, key) : NULL;
}

static const json_t *block(const json_t *values, const char *key)
{
    return json_array_get(json_object_get(values, key), 0);
}

static json_t *each(const json_t *values, const char *key, json_t *(*translate)(const json_t *))
{
    const json_t *blocks = json_object_get(values, key);
    json_t *list = json_array();
    for (size_t i = 0; i < json_array_size(blocks); i++)
        json_array_append_new(list, translate(json_array_get(blocks, i)));
    return list;
}

static json_t *attribute(const json_t *values)
{
    return json_pack("{s:o*, s:o*}", "AttributeName", get(values, "name"), "AttributeType",
                     get(values, "type"));
}

static json_t *key_part(const json_t *values)
{
    return json_pack("{s:o*, s:o*}", "AttributeName", get(values, "attribute_name"), "KeyType",
                     get(values, "key_type"));
}

static json_t *key_schema(const json_t *values)
{
    if (block(values, "key_schema") != NULL)
        return each(values, "key_schema", key_part);
    return json_pack(
        "[o*, o*]",
        json_pack("{s:o, s:s}", "AttributeName", get(values, "hash_key"), "KeyType", "HASH"),
        json_pack("{s:o, s:s}", "AttributeName", get(values, "range_key"), "KeyType", "RANGE"));
}

static json_t *local_index(const json_t *values)
{
    return json_pack("{s:o*, s:o, s:{s:o*, s:o*}}", "IndexName", get(values, "name"), "KeySchema",
                     key_schema(values), "Projection", "ProjectionType",
                     get(values, "projection_type"), "NonKeyAttributes",
                     get(values, "non_key_attributes"));
}

/* A state shows the warm throughput that every table has. With a Status, only more is asked for. */
static json_t *with_throughput(json_t *to, const json_t *values)
{
    static const char *const names[][6] = {
        {"ProvisionedThroughput", NULL, "ReadCapacityUnits", "read_capacity", "WriteCapacityUnits",
         "write_capacity"},
        {"OnDemandThroughput", "on_demand_throughput", "MaxReadRequestUnits",
         "max_read_request_units", "MaxWriteRequestUnits", "max_write_request_units"},
        {"WarmThroughput", "warm_throughput", "ReadUnitsPerSecond", "read_units_per_second",
         "WriteUnitsPerSecond", "write_units_per_second"}};
    for (size_t i = 0; i < array_len(names); i++) {
        const char *const *name = names[i];
        const json_t *from = name[1] != NULL ? block(values, name[1]) : values;
        json_t *units cleanup(json_release) = json_pack(
            "{s:o*, s:o*}", name[2], get_units(from, name[3]), name[4], get_units(from, name[5]));
        if (json_object_size(units) > 0)
            json_object_set(to, name[0], units);
    }
    json_object_set_new(json_object_get(to, "WarmThroughput"), "Status", json_string("ACTIVE"));
    return to;
}

static json_t *global_index(const json_t *values)
{
    return with_throughput(local_index(values), values);
}

static json_t *tags(const json_t *values)
{
    return get(values, json_object_size(json_object_get(values, "tags_all")) ? "tags_all" : "tags");
}

json_t *terraform_replica(const json_t *values, const char *region)
{
    return json_pack("{s:s*, s:o*, s:o*, s:o*, s:o*, s:{s:o*}}", "RegionName", region,
                     "KMSMasterKeyId", get(values, "kms_key_arn"), "TableClass",
                     get(values, "table_class_override"), "Tags", tags(values),
                     "DeletionProtectionEnabled", get(values, "deletion_protection_enabled"),
                     "PointInTimeRecoverySpecification", "PointInTimeRecoveryEnabled",
                     get(values, "point_in_time_recovery"));
}

static json_t *witness(const json_t *values)
{
    return json_pack("{s:o}", "RegionName", get(values, "region_name"));
}

static void add_replicas(json_t *table, const json_t *values)
{
    const json_t *blocks = json_object_get(values, "replica");
    json_t *replicas = json_array();
    for (size_t i = 0; i < json_array_size(blocks); i++) {
        const json_t *from = json_array_get(blocks, i);
        json_t *replica = terraform_replica(from, json_get_text(from, "region_name"));
        if (json_get_flag(from, "propagate_tags"))
            json_object_set_new(replica, "Tags", tags(values));
        json_object_set_new(table, "MultiRegionConsistency", get(from, "consistency_mode"));
        json_array_append_new(replicas, replica);
    }
    json_object_set_new(table, "Replicas", replicas);
    json_object_set_new(table, "GlobalTableWitnesses",
                        each(values, "global_table_witness", witness));
}

static json_t *local_indexes(const json_t *values)
{
    json_t *indexes = each(values, "local_secondary_index", local_index);
    json_t *key cleanup(json_release) = key_schema(values);
    for (size_t i = 0; i < json_array_size(indexes); i++)
        json_array_insert(json_object_get(json_array_get(indexes, i), "KeySchema"), 0,
                          json_array_get(key, 0));
    return indexes;
}

json_t *terraform_table(const json_t *values)
{
    const json_t *expiry = block(values, "ttl"),
                 *recovery = block(values, "point_in_time_recovery");
    const json_t *encryption = block(values, "server_side_encryption");
    json_t *table = json_pack(
        "{s:o, s:o, s:o, s:o, s:o*, s:o*, s:o*, s:o*}", "AttributeDefinitions",
        each(values, "attribute", attribute), "KeySchema", key_schema(values),
        "GlobalSecondaryIndexes", each(values, "global_secondary_index", global_index),
        "LocalSecondaryIndexes", local_indexes(values), "BillingMode", get(values, "billing_mode"),
        "TableClass", get(values, "table_class"), "Tags", tags(values), "DeletionProtectionEnabled",
        get(values, "deletion_protection_enabled"));
    if (json_get_flag(values, "stream_enabled"))
        json_object_set_new(table, "StreamSpecification",
                            json_pack("{s:o*}", "StreamViewType", get(values, "stream_view_type")));
    if (json_get_flag(expiry, "enabled"))
        json_object_set_new(table, "TimeToLiveSpecification",
                            json_pack("{s:b, s:o*}", "Enabled", true, "AttributeName",
                                      get(expiry, "attribute_name")));
    if (json_get_flag(recovery, "enabled"))
        json_object_set_new(table, "PointInTimeRecoverySpecification",
                            json_pack("{s:b, s:o*}", "PointInTimeRecoveryEnabled", true,
                                      "RecoveryPeriodInDays",
                                      get_units(recovery, "recovery_period_in_days")));
    if (json_get_flag(encryption, "enabled"))
        json_object_set_new(table, "SSESpecification",
                            json_pack("{s:b, s:o*}", "Enabled", true, "KMSMasterKeyId",
                                      get(encryption, "kms_key_arn")));
    add_replicas(table, values);
    return with_throughput(table, values);
}
