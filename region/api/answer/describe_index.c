/* SPDX-License-Identifier: Apache-2.0 */
/* The secondary indexes of a TableDescription. Lists of indexes and keys stand in the order in
 * which they were submitted; attributes that were defined or projected are sorted by name. */

#include <inttypes.h>
#include <stdlib.h>

#include "conflict/base/check.h"
#include "region/api/answer/respond.h"
#include "region/item/item_json.h"
#include "region/item/vector.h"

const char *index_status_name(enum index_status status)
{
    switch (status) {
    case INDEX_CREATING:
        return "CREATING";
    case INDEX_ACTIVE:
        return "ACTIVE";
    case INDEX_UPDATING:
        return "UPDATING";
    case INDEX_DELETING:
        return "DELETING";
    }
    check_unreachable();
}

void describe_definitions(struct buf *to, const struct schema *schema)
{
    buf_append_text(to, "\"AttributeDefinitions\":[");
    for (uint32_t i = 0; i < schema->name_count; i++) {
        buf_append_text(to, i > 0 ? ",{\"AttributeName\":" : "{\"AttributeName\":");
        json_write_string(to, schema->names[i].name);
        buf_printf(to, ",\"AttributeType\":\"%s\"}", value_type_name(schema->names[i].type));
    }
    buf_append_text(to, "]");
}

static void write_key(struct buf *to, const struct index_definition *index)
{
    buf_append_text(to, ",\"KeySchema\":[");
    for (int i = 0; i < index->hash_count + index->range_count; i++) {
        buf_append_text(to, i > 0 ? ",{\"AttributeName\":" : "{\"AttributeName\":");
        json_write_string(to, index->key[i].name);
        buf_printf(to, ",\"KeyType\":\"%s\"}", i < index->hash_count ? "HASH" : "RANGE");
    }
    buf_append_text(to, "]");
}

static int name_order(const void *a, const void *b)
{
    const struct bytes *left = a, *right = b;
    return bytes_compare(*left, *right);
}

static void write_projection(struct buf *to, const struct index_definition *index)
{
    static const char *const types[] = {[PROJECTION_ALL] = "ALL",
                                        [PROJECTION_KEYS_ONLY] = "KEYS_ONLY",
                                        [PROJECTION_INCLUDE] = "INCLUDE"};
    struct bytes names[PROJECTED_NAMES_MAX];
    buf_printf(to, ",\"Projection\":{\"ProjectionType\":\"%s\"", types[index->projection]);
    if (index->projection == PROJECTION_INCLUDE) {
        check(index->included_count <= PROJECTED_NAMES_MAX);
        memcpy(names, index->included, sizeof(*names) * index->included_count);
        qsort(names, index->included_count, sizeof(*names), name_order);
        buf_append_text(to, ",\"NonKeyAttributes\":[");
        for (uint32_t i = 0; i < index->included_count; i++) {
            if (i > 0)
                buf_append_text(to, ",");
            json_write_string(to, names[i]);
        }
        buf_append_text(to, "]");
    }
    buf_append_text(to, "}");
}

static void write_search_schema(struct buf *to, const struct index_definition *index)
{
    const struct vector_definition *vector = index->vector;
    const struct key_attribute *filter = vector->filters;
    uint32_t count = index_attribute_count(index);
    for (uint32_t i = 0; i < count; i++) {
        bool hash = index->hash_count > 0 && i == vector->hash_position;
        buf_append_text(to, i > 0 ? "," : ",\"SearchSchema\":[");
        buf_append_text(to, "{\"AttributeName\":");
        json_write_string(to, hash ? index->key[0].name : filter++->name);
        buf_printf(to, ",\"SearchSchemaElementType\":\"%s\"}", hash ? "HASH" : "INLINE_FILTER");
    }
    if (count > 0)
        buf_append_text(to, "]");
}

void describe_index_definition(struct buf *to, const struct index_definition *index)
{
    const struct vector_definition *vector = index->vector;
    buf_append_text(to, "\"IndexName\":");
    json_write_string(to, index->name);
    if (vector)
        write_search_schema(to, index);
    else
        write_key(to, index);
    write_projection(to, index);
    if (!vector)
        return;
    buf_append_text(to, ",\"VectorAttribute\":{\"AttributeName\":");
    json_write_string(to, vector->attribute);
    buf_printf(to, "},\"Dimensions\":%u,\"DistanceFunction\":\"%s\"", vector->dimensions,
               vector_distance_name(vector->distance));
}

/* An index that came with its table never shows whether entries are being made. */
static void write_status(struct buf *to, const struct table *table, uint32_t at)
{
    const struct index_shown *shown = &table->indexes[at];
    buf_printf(to, ",\"IndexStatus\":\"%s\"", index_status_name(shown->status));
    if (shown->status == INDEX_CREATING && table->status != TABLE_CREATING)
        buf_printf(to, ",\"Backfilling\":%s", shown->backfilling ? "true" : "false");
}

static void write_index(struct buf *to, const struct op *op, uint32_t at)
{
    const struct table *table = op->result.table;
    const struct index_definition *index = &table->schema->indexes[at];
    const struct index_shown *shown = &table->indexes[at];
    buf_append_text(to, "{");
    describe_index_definition(to, index);
    if (!index->local)
        write_status(to, table, at);
    if (index_is_global(index)) {
        describe_units(to, table, at);
        if (op->kind != OP_CREATE_TABLE)
            describe_warm(to, table, at, false);
    }
    buf_printf(to, ",\"IndexSizeBytes\":%" PRIu64 ",\"ItemCount\":%" PRIu64 ",\"IndexArn\":\"",
               shown->bytes, shown->items);
    describe_arn(to, table, op_scope(op));
    buf_append_text(to, "/index/");
    buf_append_bytes(to, index->name); /* its letters need no escaping */
    buf_append_text(to, "\"}");
}

static const char *list_of(const struct index_definition *index)
{
    return index->local    ? "LocalSecondaryIndexes"
           : index->vector ? "VectorIndexes"
                           : "GlobalSecondaryIndexes";
}

static void write_list(struct buf *to, const struct op *op, const char *list)
{
    const struct schema *schema = op->result.table->schema;
    bool any = false;
    for (uint32_t i = 0; i < schema->index_count; i++) {
        if (strcmp(list_of(&schema->indexes[i]), list) != 0)
            continue;
        if (any)
            buf_append_text(to, ",");
        else
            buf_printf(to, ",\"%s\":[", list);
        write_index(to, op, i);
        any = true;
    }
    if (any)
        buf_append_text(to, "]");
}

void describe_indexes(struct buf *to, const struct op *op)
{
    write_list(to, op, "LocalSecondaryIndexes");
    write_list(to, op, "GlobalSecondaryIndexes");
    write_list(to, op, "VectorIndexes");
}
