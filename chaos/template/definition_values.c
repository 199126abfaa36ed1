/* SPDX-License-Identifier: Apache-2.0 */
/* Single values of a table's definition, and the keys that nobody reads. */

#include "chaos/template/definition.h"

#include "chaos/base/text/json_limit.h"
#include "chaos/base/text/text.h"
#include "chaos/scenario/fields.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

enum { TOLD_MAX = 32 }; /* more reasons than the reader tells of one file */

void definition_fail(struct definition *definition, const struct node *node, const char *reason)
{
    reader_fail(definition->reader, node, "%s", reason);
}

void definition_fail_evaluation(struct definition *definition)
{
    struct template_scope *scope = definition->scope;
    if (json_object_get(scope->told, scope->reason) != NULL) {
        definition->reader->errors++;
        return;
    }
    if (json_object_size(scope->told) < TOLD_MAX)
        json_object_set_new_nocheck(scope->told, scope->reason, json_true());
    definition_fail(definition, scope->failed, scope->reason);
}

const struct node *definition_value(struct definition *definition, const struct node *node,
                                    enum node_kind kind)
{
    static const char *const kinds[] = {
        [NODE_SCALAR] = "a single value", [NODE_LIST] = "a list", [NODE_MAP] = "a mapping"};
    const struct node *value;
    if (!template_evaluate(definition->scope, node, &value))
        definition_fail_evaluation(definition);
    return value != NULL && reader_wants(definition->reader, value, kind, kinds[kind]) ? value
                                                                                       : NULL;
}

const struct node *definition_member(struct definition *definition, const struct node *map,
                                     const char *key, enum node_kind kind)
{
    return definition_value(definition, node_find(map, key), kind);
}

const char *definition_text(struct definition *definition, const struct node *map, const char *key)
{
    const struct node *value = definition_member(definition, map, key, NODE_SCALAR);
    return value != NULL ? value->text : NULL;
}

bool definition_truth(struct definition *definition, const struct node *map, const char *key)
{
    const struct node *value = definition_member(definition, map, key, NODE_SCALAR);
    bool truth = false;
    if (value != NULL &&
        !template_read_truth(template_scalar_text(definition->scope, value), &truth))
        reader_fail(definition->reader, value, "expected true or false, but this is '%.64s'",
                    value->text);
    return truth;
}

json_t *definition_number(struct definition *definition, const struct node *map, const char *key)
{
    const struct node *value = definition_member(definition, map, key, NODE_SCALAR);
    json_t *number =
        value != NULL ? json_limit_parse(bytes_text(value->text), JSON_DECODE_ANY) : NULL;
    if (value != NULL && !json_is_number(number)) {
        reader_fail(definition->reader, value, "expected a number, but this is '%.64s'",
                    value->text);
        json_release(&number);
    }
    return number;
}

const char *definition_try_text(struct definition *definition, const struct node *node)
{
    const struct node *value;
    return template_evaluate(definition->scope, node, &value) && value != NULL ? value->text : NULL;
}

void definition_leave_out(struct definition *definition, const char *what, const char *why)
{
    char *note cleanup(text_release) = text_new("left out: %s: %s", what, why);
    json_object_set_new(definition->left_out, note, json_true());
}

static bool is_among(const char *key, const char *const *keys, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (strcmp(key, keys[i]) == 0)
            return true;
    return false;
}

/* Members of a description that tell a state, and set nothing. */
static bool tells_state(const char *key)
{
    static const char *const keys[] = {
        "ArchivalSummary",
        "Backfilling",
        "CreationDateTime",
        "GlobalTableSettingsReplicationMode",
        "GlobalTableVersion",
        "IndexArn",
        "IndexSizeBytes",
        "IndexStatus",
        "ItemCount",
        "LastDecreaseDateTime",
        "LatestStreamArn",
        "LastIncreaseDateTime",
        "LatestStreamLabel",
        "NumberOfDecreasesToday",
        "ReplicaArn",
        "ReplicaInaccessibleDateTime",
        "ReplicaStatus",
        "ReplicaStatusDescription",
        "RestoreSummary",
        "ReplicaStatusPercentProgress",
        "Status",
        "TableId",
        "TableSizeBytes",
        "TableStatus",
        "TableType",
    };
    return is_among(key, keys, array_len(keys));
}

/* definition_throughput.c reads these, in tables, replicas and indexes. */
static bool is_of_throughput(const char *key)
{
    static const char *const keys[] = {"OnDemandThroughputOverride",
                                       "ProvisionedThroughputOverride",
                                       "ReadOnDemandThroughputSettings",
                                       "ReadProvisionedThroughputSettings",
                                       "WarmThroughput",
                                       "WriteOnDemandThroughputSettings",
                                       "WriteProvisionedThroughputSettings"};
    return is_among(key, keys, array_len(keys));
}

/* AWS's names that are a few letters from one of ours. */
static bool is_name_of_aws(const char *key)
{
    static const char *const keys[] = {"SSEType", "Keys"};
    return is_among(key, keys, array_len(keys));
}

static bool is_misspelt(const char *key, const char *const *known, uint32_t known_count)
{
    return !is_among(key, known, known_count) && !is_name_of_aws(key) &&
           field_nearest(key, known, known_count) != NULL;
}

void definition_check_spelling(struct definition *definition, const struct node *map,
                               const char *const *known, uint32_t known_count)
{
    for (const struct node *at = map != NULL ? map->first : NULL; at != NULL; at = at->next)
        if (is_misspelt(at->key, known, known_count))
            field_unknown(definition->reader, at, known, known_count);
}

/* Such as {PointInTimeRecoveryEnabled: false}, or AWS::NoValue. */
static bool asks_nothing(struct definition *definition, const struct node *node)
{
    const struct node *value;
    bool truth;
    if (!template_evaluate(definition->scope, node, &value))
        return false;
    const char *only = value != NULL && value->kind == NODE_MAP && value->count == 1
                           ? definition_try_text(definition, value->first)
                           : NULL;
    return value == NULL || (only != NULL && template_read_truth(only, &truth) && !truth);
}

void definition_check_keys(struct definition *definition, const struct node *map,
                           const char *const *known, uint32_t known_count)
{
    for (const struct node *at = map != NULL ? map->first : NULL; at != NULL; at = at->next) {
        if (is_among(at->key, known, known_count) || tells_state(at->key) ||
            is_of_throughput(at->key) || asks_nothing(definition, at))
            continue;
        if (strcmp(at->key, "Fn::Transform") == 0)
            definition_fail(definition, at, "Tidemark runs no macros: write the included keys out");
        else if (strcmp(at->key, "<<") == 0 || strncmp(at->key, "Fn::", 4) == 0)
            definition_fail(definition, at, "Tidemark does not merge keys: write them out");
        else if (strcmp(at->key, DESTINATION_PROPERTY) == 0 && definition->resource != NULL)
            definition->scope->has_destination = true;
        else if (is_misspelt(at->key, known, known_count))
            field_unknown(definition->reader, at, known, known_count);
        else
            definition_leave_out(definition, at->key, DEFINITION_LACKED);
    }
}
