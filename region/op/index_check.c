/* SPDX-License-Identifier: Apache-2.0 */
/* See index_check.h. */

#include "region/op/index_check.h"

#include "region/op/op_internal.h"
#include "region/table/throughput.h"

#define INVALID "One or more parameter values were invalid: "

bool index_check_refuse_several(struct op *op)
{
    return op_fail(op, API_LIMIT_EXCEEDED,
                   "Subscriber limit exceeded: Only 1 online index can be created or deleted "
                   "simultaneously per table");
}

bool index_check_units(struct op *op, struct bytes name, const struct op_units *units,
                       enum billing_mode billing)
{
    if (billing == BILLING_PROVISIONED && !units->given)
        return op_fail(op, API_VALIDATION,
                       INVALID "ProvisionedThroughput is not specified for index: %.*s",
                       OP_TEXT(name));
    if (billing == BILLING_PAY_PER_REQUEST && units->given)
        return op_fail(op, API_VALIDATION,
                       INVALID "ProvisionedThroughput should not be specified for index: %.*s when "
                               "BillingMode is PAY_PER_REQUEST",
                       OP_TEXT(name));
    return op_limits_check_new(op, name, units, billing);
}

static bool check_projected(struct op *op, uint32_t projected)
{
    return projected <= PROJECTED_NAMES_TABLE_MAX ||
           op_fail(op, API_VALIDATION,
                   INVALID "The number of projected attributes exceeds the per-table limit of %d",
                   PROJECTED_NAMES_TABLE_MAX);
}

/* The vector and the filters of a vector index count as projected attributes. */
static uint32_t projected_count(const struct index_definition *index)
{
    return index->included_count + (index->vector ? 1U + index->vector->filter_count : 0);
}

bool index_check_projected(struct op *op, const struct index_definition *indexes, uint32_t count)
{
    uint32_t projected = 0;
    for (uint32_t i = 0; i < count; i++)
        projected += projected_count(&indexes[i]);
    return check_projected(op, projected);
}

/* ---- CreateTable's rules for an index that comes later ---- */

static const char *schema_text(const struct op *op, const struct index_definition *index)
{
    const char *text = "Schema:[";
    for (uint32_t i = 0; i < index_attribute_count(index); i++) {
        const struct key_attribute *attribute = index_attribute(index, i);
        text = op_message(op, "%s%sSchemaElement: key{%.*s:%s:%s}", text, i > 0 ? ", " : "",
                          OP_TEXT(attribute->name), value_type_name(attribute->type),
                          i < index->hash_count ? "HASH"
                          : index->vector       ? "INLINE_FILTER"
                                                : "RANGE");
    }
    return op_message(op, "%s]", text);
}

/* What a refusal shows of an index that contradicts another: its vector, if that is at fault. */
static const char *contradiction_text(const struct op *op, const struct index_definition *index,
                                      const struct index_definition *other)
{
    const struct vector_definition *vector = index->vector;
    return vector && index_vectors_clash(index, other) &&
                   !(other->vector && index_find_attribute(index, other->vector->attribute))
               ? vector_schema_text(op, vector)
               : schema_text(op, index);
}

/* An attribute has one type in all keys and indexes of a table. */
static bool check_types(struct op *op, const struct index_definition *existing,
                        const struct index_definition *index)
{
    return !index_contradicts(existing, index) ||
           op_fail(op, API_VALIDATION,
                   INVALID "Attributes cannot be redefined. Please check that your attribute has "
                           "the same type as previously defined. Existing schema: %s New schema: "
                           "%s",
                   contradiction_text(op, existing, index),
                   contradiction_text(op, index, existing));
}

static bool check_definition(struct op *op, const struct schema *schema,
                             const struct index_definition *index)
{
    struct index_definition table = index_of_table_key(&schema->key);
    uint32_t projected = projected_count(index);
    if (!check_types(op, &table, index))
        return false;
    for (uint32_t i = 0; i < schema->index_count; i++) {
        if (!check_types(op, &schema->indexes[i], index))
            return false;
        projected += projected_count(&schema->indexes[i]);
    }
    return check_projected(op, projected);
}

/* ---- GlobalSecondaryIndexUpdates and VectorIndexUpdates ---- */

/* An index but this one is being created or deleted. */
static bool others_change(const struct table *table, const struct index_definition *but)
{
    for (uint32_t i = 0; i < table->schema->index_count; i++) {
        enum index_status status = table->indexes[i].status;
        if (&table->schema->indexes[i] != but &&
            (status == INDEX_CREATING || status == INDEX_DELETING))
            return true;
    }
    return false;
}

static bool check_creation(struct op *op, const struct table *table,
                           const struct op_index_update *update, enum billing_mode billing)
{
    const struct schema *schema = table->schema;
    const struct index_definition *index = &update->definition;
    if (schema_find_index(schema, index->name))
        return op_fail(op, API_VALIDATION, "Attempting to create an index which already exists");
    if (others_change(table, NULL))
        return index_check_refuse_several(op);
    if (index->vector && !vector_check_billing(op, billing))
        return false;
    if (index->vector && schema->vector_count >= INDEXES_VECTOR_MAX)
        return op_fail(op, API_LIMIT_EXCEEDED,
                       "Subscriber limit exceeded: Number of vector secondary indexes exceeds "
                       "per-table limit of %d",
                       INDEXES_VECTOR_MAX);
    if (schema->index_count - schema->local_count >= INDEXES_GLOBAL_MAX)
        return op_fail(op, API_LIMIT_EXCEEDED,
                       "Subscriber limit exceeded: Number of global secondary indexes exceeds "
                       "per-table limit of %d",
                       INDEXES_GLOBAL_MAX);
    return check_definition(op, schema, index) &&
           index_check_units(op, index->name, &update->units, billing);
}

static bool refuse_busy(struct op *op, const struct table *table, struct bytes index,
                        const char *reason)
{
    return op_fail(op, API_RESOURCE_IN_USE,
                   "Attempt to change a resource which is still in use: %s Table: %s Index: %.*s",
                   reason, table->name, OP_TEXT(index));
}

static bool check_deletion(struct op *op, const struct table *table, uint32_t at)
{
    const struct index_definition *index = &table->schema->indexes[at];
    const struct index_shown *shown = &table->indexes[at];
    if (shown->status == INDEX_CREATING && !shown->backfilling)
        return refuse_busy(op, table, index->name,
                           "Index creation is in resource allocation phase. Retry deletion during "
                           "backfilling phase or when the index is active.");
    if (shown->status == INDEX_UPDATING)
        return refuse_busy(op, table, index->name, "Index is being updated.");
    if (shown->status == INDEX_DELETING || others_change(table, index))
        return index_check_refuse_several(op);
    return true;
}

static bool check_change(struct op *op, const struct table *table, uint32_t at,
                         const struct op_units *units, enum billing_mode billing)
{
    struct bytes name = table->schema->indexes[at].name;
    const struct index_shown *shown = &table->indexes[at];
    if (shown->status != INDEX_ACTIVE)
        return refuse_busy(op, table, name,
                           shown->status == INDEX_CREATING   ? "Index is being created."
                           : shown->status == INDEX_DELETING ? "Index is being deleted."
                                                             : "Index is being updated.");
    if (!op_limits_check_change(op, table, at, &units->limits, billing))
        return false;
    if (!units->given)
        return true;
    if (billing == BILLING_PAY_PER_REQUEST)
        return op_fail(op, API_VALIDATION,
                       INVALID "The only Updates for index: %.*s when TableThroughputMode is "
                               "PAY_PER_REQUEST can be to OnDemandThroughput, WarmThroughput",
                       OP_TEXT(name));
    struct throughput now = throughput_of_index(table, at);
    if (units->read != now.read_units || units->write != now.write_units)
        return true;
    unsigned long long read = units->read, write = units->write;
    return op_fail(op, API_VALIDATION,
                   "The provisioned throughput for the index %.*s will not change. The requested "
                   "value equals the current value. Current ReadCapacityUnits provisioned for the "
                   "index: %llu. Requested ReadCapacityUnits: %llu. Current WriteCapacityUnits "
                   "provisioned for the index: %llu. Requested WriteCapacityUnits: %llu. Refer to "
                   "the Amazon DynamoDB Developer Guide for current limits and how to request "
                   "higher limits.",
                   OP_TEXT(name), read, read, write, write);
}

static bool check_one(struct op *op, const struct table *table,
                      const struct op_index_update *update, enum billing_mode billing)
{
    struct bytes name = update->definition.name;
    if (update->kind == INDEX_UPDATE_CREATE)
        return check_creation(op, table, update, billing);
    const struct index_definition *index = schema_find_index(table->schema, name);
    if (!index || (update->of_vectors && !index->vector))
        return op_fail(op, API_RESOURCE_NOT_FOUND,
                       "Requested resource not found: Index %.*s for table %s", OP_TEXT(name),
                       table->name);
    bool deletes = update->kind == INDEX_UPDATE_DELETE;
    if (!update->of_vectors && !index_is_global(index))
        return op_fail(op, API_VALIDATION,
                       "Cannot %s an index that is not a GlobalSecondaryIndex: %.*s",
                       deletes ? "delete" : "update", OP_TEXT(name));
    uint32_t at = (uint32_t)(index - table->schema->indexes);
    return deletes ? check_deletion(op, table, at)
                   : check_change(op, table, at, &update->units, billing);
}

/* A table that gets throughput of its own needs some for each index that it keeps. */
static bool check_all_provisioned(struct op *op, const struct schema *schema)
{
    const struct op_control *control = op->control;
    for (uint32_t i = 0; i < schema->index_count; i++) {
        const struct index_definition *index = &schema->indexes[i];
        bool fine = index->local;
        for (uint32_t j = 0; j < control->index_update_count && !fine; j++) {
            const struct op_index_update *update = &control->index_updates[j];
            fine = bytes_equal(update->definition.name, index->name) &&
                   (update->kind == INDEX_UPDATE_DELETE || update->units.given);
        }
        if (!fine && index->vector)
            return vector_check_billing(op, BILLING_PROVISIONED);
        if (!fine)
            return op_fail(op, API_VALIDATION,
                           INVALID "ProvisionedThroughput must be specified for index: %.*s",
                           OP_TEXT(index->name));
    }
    return true;
}

bool index_check_update(struct op *op, const struct table *table)
{
    const struct op_control *control = op->control;
    enum billing_mode billing = control->billing_given ? control->billing : table->billing;
    for (uint32_t i = 0; i < control->index_update_count; i++) {
        if (!check_one(op, table, &control->index_updates[i], billing))
            return false;
    }
    return billing == table->billing || billing == BILLING_PAY_PER_REQUEST ||
           check_all_provisioned(op, table->schema);
}

bool index_check_delete_table(struct op *op, const struct table *table)
{
    for (uint32_t i = 0; i < table->schema->index_count; i++) {
        if (table->indexes[i].status != INDEX_ACTIVE)
            return op_fail(op, API_RESOURCE_IN_USE,
                           "Attempt to change a resource which is still in use: Cannot delete "
                           "table while indexes are being created, updated, or deleted.");
    }
    return true;
}
