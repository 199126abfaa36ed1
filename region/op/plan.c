/* SPDX-License-Identifier: Apache-2.0 */
/* The first half of an operation: from what the request says to what is to be read. Here the
 * request meets the table's schema for the first time, so here are AWS's refusals that need it, in
 * AWS's order; after this nothing but a condition, an update or an item's size can refuse an
 * operation. A batch is checked whole before any of it is done. */

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/expr/expr_attributes.h"
#include "region/item/key.h"
#include "region/op/op_internal.h"
#include "region/op/statement.h"
#include "region/op/transact.h"

const char op_no_schema_match[] = "The provided key element does not match the schema";

static const char *message_of(const struct op *op, const char *before, const char *name)
{
    size_t before_len = strlen(before);
    size_t name_len = strlen(name);
    char *message = arena_alloc(op->arena, before_len + name_len + 1);
    memcpy(message, before, before_len);
    memcpy(message + before_len, name, name_len + 1);
    return message;
}

static const char *check_empty(const struct op *op, struct value value, const char *name)
{
    if (value.payload.len > 0)
        return NULL;
    return message_of(op,
                      value.type == VALUE_S
                          ? "One or more parameter values are not valid. The AttributeValue for "
                            "a key attribute cannot contain an empty string value. Key: "
                          : "One or more parameter values are not valid. The AttributeValue for "
                            "a key attribute cannot contain an empty binary value. Key: ",
                      name);
}

const char *op_key_check_empty(const struct op *op, const struct key_schema *schema,
                               struct bytes attributes)
{
    struct value value;
    const char *problem = NULL;
    if (item_find(attributes, bytes_text(schema->hash_name), &value) &&
        value.type == schema->hash_type)
        problem = check_empty(op, value, schema->hash_name);
    if (!problem && schema->has_range &&
        item_find(attributes, bytes_text(schema->range_name), &value) &&
        value.type == schema->range_type)
        problem = check_empty(op, value, schema->range_name);
    return problem;
}

/* What any value of a key attribute must be, once its type is known to be right. */
static const char *check_key_value(const struct op *op, struct value value, const char *name,
                                   bool hash)
{
    if (value.type == VALUE_N)
        return NULL; /* numbers are bounded by themselves */
    const char *empty = check_empty(op, value, name);
    if (empty)
        return empty;
    return hash ? key_hash_problem(value.payload.len, value.payload.len)
                : key_range_problem(value.payload.len);
}

const char *op_key_check(const struct op *op, const struct key_schema *schema,
                         struct bytes attributes, struct buf *row_key)
{
    struct bytes rest = item_attributes(attributes);
    struct attribute attribute;
    uint32_t count = 0;
    while (attribute_take(&rest, &attribute))
        count++;
    struct value hash, range;
    if (count != (schema->has_range ? 2U : 1U) ||
        !item_find(attributes, bytes_text(schema->hash_name), &hash) ||
        hash.type != schema->hash_type)
        return op_no_schema_match;
    if (schema->has_range && (!item_find(attributes, bytes_text(schema->range_name), &range) ||
                              range.type != schema->range_type))
        return op_no_schema_match;
    const char *problem = check_key_value(op, hash, schema->hash_name, true);
    if (!problem && schema->has_range)
        problem = check_key_value(op, range, schema->range_name, false);
    if (problem)
        return problem;
    key_write_hash(row_key, hash);
    if (schema->has_range)
        key_write_range(row_key, range);
    return NULL;
}

static const char *find_key_attribute(const struct op *op, struct bytes item, const char *name,
                                      enum value_type type, struct value *ret)
{
    struct value value;
    if (!item_find(item, bytes_text(name), &value)) {
        if (op->kind == OP_BATCH_WRITE_ITEM)
            return op_no_schema_match;
        const char *message =
            message_of(op, "One or more parameter values were invalid: Missing the key ", name);
        return message_of(op, message, " in the item");
    }
    if (value.type != type) {
        if (op->kind == OP_BATCH_WRITE_ITEM)
            return op_no_schema_match;
        const char *message = message_of(
            op, "One or more parameter values were invalid: Type mismatch for key ", name);
        message = message_of(op, message, " expected: ");
        message = message_of(op, message, value_type_name(type));
        message = message_of(op, message, " actual: ");
        return message_of(op, message, value_type_name(value.type));
    }
    *ret = value;
    return NULL;
}

/* Like op_key_check, for a whole item: AWS words these refusals differently. */
static const char *check_item(const struct op *op, const struct key_schema *schema,
                              struct bytes item, struct buf *row_key)
{
    struct value hash, range;
    const char *problem = find_key_attribute(op, item, schema->hash_name, schema->hash_type, &hash);
    if (!problem)
        problem = check_key_value(op, hash, schema->hash_name, true);
    if (problem)
        return problem;
    if (schema->has_range) {
        problem = find_key_attribute(op, item, schema->range_name, schema->range_type, &range);
        if (!problem)
            problem = check_key_value(op, range, schema->range_name, false);
        if (problem)
            return problem;
    }
    key_write_hash(row_key, hash);
    if (schema->has_range)
        key_write_range(row_key, range);
    return NULL;
}

struct bytes op_key_of_item(struct op *op, const struct key_schema *schema, struct bytes item)
{
    struct attribute attributes[2] = {{.name = bytes_text(schema->hash_name)},
                                      {.name = bytes_text(schema->range_name)}};
    bool found = item_find(item, attributes[0].name, &attributes[0].value);
    check(found);
    if (schema->has_range) {
        found = item_find(item, attributes[1].name, &attributes[1].value);
        check(found);
    }
    struct buf to cleanup(buf_deinit);
    buf_init(&to);
    item_begin(&to);
    bool distinct = attributes_write_sorted(&to, attributes, schema->has_range ? 2 : 1);
    check(distinct);
    return bytes_copy(op->arena, buf_view(&to));
}

const char *op_key_plan(struct op *op, struct op_key *key, bool whole_item)
{
    struct buf row_key cleanup(buf_deinit);
    buf_init(&row_key);
    const struct schema *schema = key->table->schema;
    const char *problem = whole_item ? check_item(op, &schema->key, key->attributes, &row_key)
                                     : op_key_check(op, &schema->key, key->attributes, &row_key);
    if (problem)
        return problem;
    key->key = bytes_copy(op->arena, buf_view(&row_key));
    if (schema->index_count > 0 && op_writes(op->kind))
        key->schema = schema_hold(key->table->schema, op->arena);
    if (!whole_item)
        return NULL;
    problem = index_write_check(op, schema, key->attributes);
    if (!problem && schema->local_count > 0 && !index_write_fits(schema, key->key, key->attributes))
        problem = "Item size has exceeded the maximum allowed size";
    return problem;
}

const char *op_update_check(struct op *op, const struct table *table)
{
    const char *problem = expr_update_check_key(op->update, &table->schema->key, op->arena);
    return problem ? problem : index_write_check_paths(op, table->schema);
}

bool op_check_read_paths(struct op *op, const struct expr_projection *projection,
                         const struct schema *schema)
{
    if (op->statement || (!projection && !op->filter))
        return true;
    for (uint32_t i = 0; i < schema->name_count; i++) {
        struct bytes name = schema->names[i].name;
        if (!expr_reads_inside(projection, op->filter, name))
            continue;
        bool of_table = bytes_is(name, schema->key.hash_name) ||
                        (schema->key.has_range && bytes_is(name, schema->key.range_name));
        return op_fail(op, API_VALIDATION, OP_NOT_SCALAR "%s: %.*s", of_table ? "Key" : "IndexKey",
                       OP_TEXT(name));
    }
    return true;
}

/* Finds the table of one key and writes its row key. */
static bool plan_key(struct op *op, struct op_key *key, bool whole_item, op_find_table *find,
                     void *context)
{
    key->table = find(context, key->table_name);
    if (!key->table)
        return op_fail(op, API_RESOURCE_NOT_FOUND, "Requested resource not found");
    if (whole_item && !item_fits(key->attributes))
        return op_fail(op, API_VALIDATION, "Item size has exceeded the maximum allowed size");
    const char *problem = op_key_plan(op, key, whole_item);
    return !problem || op_fail(op, API_VALIDATION, "%s", problem);
}

static bool plan_batch(struct op *op, op_find_table *find, void *context)
{
    for (uint32_t g = 0; g < op->group_count; g++) {
        const struct op_group *group = &op->groups[g];
        check(group->first + group->count <= op->key_count);
        struct op_key *keys = op->keys + group->first;
        for (uint32_t i = 0; i < group->count; i++) {
            if (!plan_key(op, &keys[i], keys[i].put, find, context))
                return false;
        }
        if (group->count > 0 && !op_check_read_paths(op, group->projection, keys->table->schema))
            return false;
        for (uint32_t i = 1; i < group->count; i++) {
            for (uint32_t before = 0; before < i; before++) {
                if (bytes_equal(keys[i].key, keys[before].key))
                    return op_fail(op, API_VALIDATION,
                                   "Provided list of item keys contains duplicates");
            }
        }
    }
    return true;
}

bool op_plan(struct op *op, op_find_table *find, void *context)
{
    if (op->statement) {
        statement_lower(op, find, context);
        if (op->statement->error != API_OK)
            return op_fail(op, op->statement->error, "%s", op->statement->message);
    }
    switch (op_shape(op->kind)) {
    case OP_SHAPE_STATEMENT: /* each part is planned when it begins */
        capacity_prepare(op);
        return true;
    case OP_SHAPE_KEYS:
        capacity_prepare(op);
        if (op->group_count > 0)
            return plan_batch(op, find, context);
        check(op->key_count == 1);
        if (!plan_key(op, op->keys, op->kind == OP_PUT_ITEM, find, context))
            return false;
        if (op->update) {
            const char *problem = op_update_check(op, op->keys[0].table);
            if (problem)
                return op_fail(op, API_VALIDATION, "%s", problem);
        }
        return op_check_read_paths(op, op->projection, op->keys[0].table->schema);
    case OP_SHAPE_RANGE: {
        const struct table *table = find(context, op->table_name);
        if (!table)
            return op_fail(op, API_RESOURCE_NOT_FOUND, "Requested resource not found");
        capacity_prepare(op);
        return op_plan_range(op, table);
    }
    case OP_SHAPE_TRANSACTION:
        capacity_prepare(op);
        return transact_plan(op, find, context);
    case OP_SHAPE_CONTROL:
    case OP_SHAPE_STREAM:
    case OP_SHAPE_FIXED:
        break;
    }
    check_unreachable();
}

static void copy_table(struct op *op, const struct table *table, struct op_table *to)
{
    to->schema = schema_hold(table->schema, op->arena);
    memcpy(to->id, table->group_id, TABLE_ID_LEN);
    to->mode = table->mode;
    to->partition_count = table->partition_count;
}

void op_note_tables(struct op *op, op_find_table *find, void *context)
{
    op->tables = arena_array(op->arena, struct op_table, op_table_count(op));
    for (uint32_t i = 0; i < op_table_count(op); i++) {
        const struct table *table = find(context, op_table_name(op, i));
        if (table)
            copy_table(op, table, &op->tables[i]);
    }
}

void op_note_table(struct op *op, const struct table *table)
{
    op->tables = arena_new(op->arena, struct op_table);
    copy_table(op, table, op->tables);
}
