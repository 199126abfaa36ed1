/* SPDX-License-Identifier: Apache-2.0 */
/* A finished operation to JSON, in one pass over the encoded items: no tree, and no allocation but
 * the growth of the answer's buffer. */

#include <inttypes.h>

#include "conflict/base/check.h"
#include "conflict/region_id.h"
#include "region/api/answer/respond.h"
#include "region/item/item_json.h"
#include "region/op/transact.h"

struct buf *answer_member(struct answer *answer, const char *name)
{
    buf_append_text(answer->to, answer->any ? ",\"" : "\"");
    buf_append_text(answer->to, name);
    buf_append_text(answer->to, "\":");
    answer->any = true;
    return answer->to;
}

static void write_units(struct buf *to, uint64_t half_units)
{
    buf_printf(to, "%" PRIu64 ".%c", half_units / 2, half_units % 2 ? '5' : '0');
}

/* Transactions say as well whether the units are of reads or of writes. */
static void write_unit_members(struct buf *to, const struct op *op, bool read, uint64_t half_units)
{
    buf_append_text(to, "\"CapacityUnits\":");
    write_units(to, half_units);
    if (!op->transaction)
        return;
    buf_append_text(to, read ? ",\"ReadCapacityUnits\":" : ",\"WriteCapacityUnits\":");
    write_units(to, half_units);
}

static void write_index_capacity(struct buf *to, const struct op *op,
                                 const struct op_capacity *capacity, bool local)
{
    const char *before = local ? ",\"LocalSecondaryIndexes\":{" : ",\"GlobalSecondaryIndexes\":{";
    bool any = false;
    for (uint32_t i = 0; i < capacity->index_count; i++) {
        const struct op_index_capacity *index = &capacity->indexes[i];
        if (index->local != local)
            continue;
        buf_append_text(to, any ? "," : before);
        any = true;
        json_write_string(to, index->name);
        buf_append_text(to, ":{");
        write_unit_members(to, op, capacity->read, index->half_units);
        buf_append_text(to, "}");
    }
    if (any)
        buf_append_text(to, "}");
}

static void write_capacity(struct buf *to, const struct op *op, const struct op_capacity *capacity)
{
    uint64_t half_units = capacity->half_units;
    for (uint32_t i = 0; i < capacity->index_count; i++)
        half_units += capacity->indexes[i].half_units;
    buf_append_text(to, "{\"TableName\":");
    respond_table_as_given(to, op, capacity->table_name);
    buf_append_text(to, ",");
    write_unit_members(to, op, capacity->read, half_units);
    if (op->return_capacity == CAPACITY_INDEXES) {
        buf_append_text(to, ",\"Table\":{");
        write_unit_members(to, op, capacity->read, capacity->half_units);
        buf_append_text(to, "}");
        write_index_capacity(to, op, capacity, true);
        write_index_capacity(to, op, capacity, false);
        vector_capacity_write(to, capacity);
    }
    buf_append_text(to, "}");
}

void respond_capacity(struct answer *answer, const struct op *op)
{
    if (op->return_capacity == CAPACITY_NONE || op->result.capacity_count == 0)
        return;
    struct buf *to = answer_member(answer, "ConsumedCapacity");
    if (op->group_count == 0) {
        write_capacity(to, op, op->result.capacity);
        return;
    }
    buf_append_text(to, "[");
    for (uint32_t i = 0; i < op->result.capacity_count; i++) {
        if (i > 0)
            buf_append_text(to, ",");
        write_capacity(to, op, &op->result.capacity[i]);
    }
    buf_append_text(to, "]");
}

static void respond_one(struct answer *answer, const struct op *op, const char *name)
{
    if (op->result.attributes.len > 0)
        item_write_json(answer_member(answer, name), op->result.attributes);
    respond_capacity(answer, op);
}

/* Only an item collection that nears 10 GB would have another size. */
static void write_collection(struct buf *to, const struct op_key *key)
{
    buf_append_text(to, "{\"ItemCollectionKey\":");
    item_write_json(to, key->collection);
    buf_append_text(to, ",\"SizeEstimateRangeGB\":[0,1]}");
}

/* The item collections that a batch or a transaction wrote to in one table, each once. False: there
 * are none. */
static bool write_collections(struct buf *to, const struct op *op, uint32_t group,
                              const char *before)
{
    const struct op_key *keys = op->keys;
    bool any = false;
    for (uint32_t i = 0; i < op->key_count; i++) {
        bool written = keys[i].group == group && keys[i].collection.len > 0 && !keys[i].unprocessed;
        for (uint32_t j = 0; j < i && written; j++)
            written = keys[j].group != group || keys[j].unprocessed ||
                      !bytes_equal(keys[j].collection, keys[i].collection);
        if (!written)
            continue;
        buf_append_text(to, any ? "," : before);
        if (!any) {
            json_write_string(to, op->groups[group].table_name);
            buf_append_text(to, ":[");
        }
        write_collection(to, &keys[i]);
        any = true;
    }
    if (any)
        buf_append_text(to, "]");
    return any;
}

static void respond_collections(struct answer *answer, const struct op *op)
{
    bool any = false;
    for (uint32_t i = 0; i < op->key_count && !any; i++)
        any = op->keys[i].collection.len > 0 && !op->keys[i].unprocessed;
    if (!any)
        return;
    any = false;
    struct buf *to = answer_member(answer, "ItemCollectionMetrics");
    buf_append_text(to, "{");
    for (uint32_t g = 0; g < op->group_count; g++)
        any = write_collections(to, op, g, any ? "," : "") || any;
    buf_append_text(to, "}");
}

void respond_item(struct answer *answer, const struct op *op)
{
    respond_one(answer, op, "Item");
}

void respond_attributes(struct answer *answer, const struct op *op)
{
    respond_one(answer, op, "Attributes");
    if (op->keys[0].collection.len > 0)
        write_collection(answer_member(answer, "ItemCollectionMetrics"), &op->keys[0]);
}

void respond_page(struct answer *answer, const struct op *op)
{
    const struct op_result *result = &op->result;
    if (op->select != SELECT_COUNT) {
        struct buf *to = answer_member(answer, "Items");
        buf_append_text(to, "[");
        for (uint32_t i = 0; i < result->row_count; i++) {
            if (i > 0)
                buf_append_text(to, ",");
            item_write_json(to, result->rows[i].item);
        }
        buf_append_text(to, "]");
    }
    buf_printf(answer_member(answer, "Count"), "%u", result->count);
    buf_printf(answer_member(answer, "ScannedCount"), "%u", result->scanned_count);
    if (result->last_key_given)
        item_write_json(answer_member(answer, "LastEvaluatedKey"), result->last_key);
    respond_capacity(answer, op);
}

static void write_responses(struct buf *to, const struct op *op)
{
    buf_append_text(to, "{");
    for (uint32_t g = 0; g < op->group_count; g++) {
        const struct op_group *group = &op->groups[g];
        if (g > 0)
            buf_append_text(to, ",");
        respond_table_as_given(to, op, group->table_name);
        buf_append_text(to, ":[");
        bool any = false;
        for (uint32_t i = group->first; i < group->first + group->count; i++) {
            if (op->keys[i].item.len == 0)
                continue;
            if (any)
                buf_append_text(to, ",");
            item_write_json(to, op->keys[i].item);
            any = true;
        }
        buf_append_text(to, "]");
    }
    buf_append_text(to, "}");
}

/* UnprocessedKeys or UnprocessedItems: a request of its own, to be sent again as it is. A table of
 * which all was processed must not appear, or clients' retry loops never end. */
static void write_unprocessed(struct buf *to, const struct op *op)
{
    bool get = op->kind == OP_BATCH_GET_ITEM;
    bool any_group = false;
    buf_append_text(to, "{");
    for (uint32_t g = 0; g < op->group_count; g++) {
        const struct op_group *group = &op->groups[g];
        bool any = false;
        for (uint32_t i = group->first; i < group->first + group->count; i++) {
            const struct op_key *key = &op->keys[i];
            if (!key->unprocessed)
                continue;
            if (any) {
                buf_append_text(to, ",");
            } else {
                if (any_group)
                    buf_append_text(to, ",");
                respond_table_as_given(to, op, group->table_name);
                buf_append_text(to, get ? ":{\"Keys\":[" : ":[");
            }
            any = any_group = true;
            if (!get)
                buf_append_text(to, key->put ? "{\"PutRequest\":{\"Item\":"
                                             : "{\"DeleteRequest\":{\"Key\":");
            item_write_json(to, key->attributes);
            if (!get)
                buf_append_text(to, "}}");
        }
        if (!any)
            continue;
        buf_append_text(to, "]");
        if (get) {
            buf_append_bytes(to, group->members);
            buf_append_text(to, "}");
        }
    }
    buf_append_text(to, "}");
}

void respond_batch_get(struct answer *answer, const struct op *op)
{
    write_responses(answer_member(answer, "Responses"), op);
    write_unprocessed(answer_member(answer, "UnprocessedKeys"), op);
    respond_capacity(answer, op);
}

void respond_batch_write(struct answer *answer, const struct op *op)
{
    write_unprocessed(answer_member(answer, "UnprocessedItems"), op);
    respond_collections(answer, op);
    respond_capacity(answer, op);
}

/* An item that is not there has no member, nor has one of which the projection leaves nothing. */
void respond_transact_get(struct answer *answer, const struct op *op)
{
    struct buf *to = answer_member(answer, "Responses");
    for (uint32_t i = 0; i < op->key_count; i++) {
        struct bytes item = op->transaction->actions[i].op.result.attributes;
        buf_append_text(to, i > 0 ? ",{" : "[{");
        if (item.len > 0 && item_attributes(item).len > 0) {
            buf_append_text(to, "\"Item\":");
            item_write_json(to, item);
        }
        buf_append_text(to, "}");
    }
    buf_append_text(to, "]");
    respond_capacity(answer, op);
}

void respond_transact_write(struct answer *answer, const struct op *op)
{
    respond_collections(answer, op);
    respond_capacity(answer, op);
}

void respond_table(struct answer *answer, const struct op *op)
{
    table_write_json(answer_member(answer, "Table"), op);
}

void respond_description(struct answer *answer, const struct op *op)
{
    table_write_json(answer_member(answer, "TableDescription"), op);
}

void respond_table_names(struct answer *answer, const struct op *op)
{
    const struct op_result *result = &op->result;
    struct buf *to = answer_member(answer, "TableNames");
    buf_append_text(to, "[");
    for (uint32_t i = 0; i < result->name_count; i++) {
        if (i > 0)
            buf_append_text(to, ",");
        json_write_string(to, result->names[i]);
    }
    buf_append_text(to, "]");
    if (result->names_more && result->name_count > 0)
        json_write_string(answer_member(answer, "LastEvaluatedTableName"),
                          result->names[result->name_count - 1]);
}

void respond_tags(struct answer *answer, const struct op *op)
{
    const struct op_result *result = &op->result;
    struct buf *to = answer_member(answer, "Tags");
    buf_append_text(to, "[");
    for (uint32_t i = 0; i < result->tag_count; i++) {
        buf_append_text(to, i > 0 ? ",{\"Key\":" : "{\"Key\":");
        json_write_string(to, result->tags[i].key);
        buf_append_text(to, ",\"Value\":");
        json_write_string(to, result->tags[i].value);
        buf_append_text(to, "}");
    }
    buf_append_text(to, "]");
}

void respond_endpoints(struct answer *answer, const struct op *op)
{
    struct buf *to = answer_member(answer, "Endpoints");
    buf_append_text(to, "[{\"Address\":");
    /* A client that discovers endpoints goes where this says, so it must lead back here. */
    if (op->host.len > 0) {
        json_write_string(to, op->host);
    } else {
        buf_printf(to, "\"dynamodb.%s.%s\"", region_id_name(op->region),
                   region_id_partition(op->region)->domain);
    }
    buf_append_text(to, ",\"CachePeriodInMinutes\":1440}]");
}

void respond_limits(struct answer *answer, const struct op *op)
{
    (void)op;
    buf_append_text(answer_member(answer, "AccountMaxReadCapacityUnits"), "80000");
    buf_append_text(answer_member(answer, "AccountMaxWriteCapacityUnits"), "80000");
    buf_append_text(answer_member(answer, "TableMaxReadCapacityUnits"), "40000");
    buf_append_text(answer_member(answer, "TableMaxWriteCapacityUnits"), "40000");
}

void respond_global_tables(struct answer *answer, const struct op *op)
{
    (void)op;
    buf_append_text(answer_member(answer, "GlobalTables"), "[]");
}

static void write_error_start(struct buf *to, enum api_error error)
{
    buf_append_text(to, "{\"__type\":\"");
    buf_append_text(to, api_error_prefix(error));
    buf_append_text(to, api_error_name(error));
    buf_append_text(to, "\"");
}

/* The models of these exceptions spell it with a capital; SDKs read both. */
static bool has_capital_message(enum api_error error)
{
    return error == API_SERIALIZATION || error == API_ACCESS_DENIED ||
           error == API_TRANSACTION_CANCELED || error == API_TRANSACTION_IN_PROGRESS ||
           error == API_IDEMPOTENT_MISMATCH;
}

static void write_reasons(struct buf *to, const struct op *op)
{
    buf_append_text(to, ",\"CancellationReasons\":[");
    for (uint32_t i = 0; i < op->key_count; i++) {
        const struct op_result *result = &op->transaction->actions[i].op.result;
        buf_append_text(to, i > 0 ? ",{\"Code\":" : "{\"Code\":");
        json_write_string(to, bytes_text(transact_reason(result->error)));
        if (result->error != API_OK) {
            buf_append_text(to, ",\"Message\":");
            json_write_string(to, bytes_text(result->message));
        }
        if (result->error_item.len > 0) {
            buf_append_text(to, ",\"Item\":");
            item_write_json(to, result->error_item);
        }
        buf_append_text(to, "}");
    }
    buf_append_text(to, "]");
}

static void write_error_message(struct buf *to, enum api_error error, const char *message)
{
    if (message) {
        buf_append_text(to, has_capital_message(error) ? ",\"Message\":" : ",\"message\":");
        json_write_string(to, bytes_text(message));
    }
    buf_append_text(to, "}");
}

void respond_error(enum api_error error, const char *message, struct buf *body)
{
    write_error_start(body, error);
    write_error_message(body, error, message);
}

void respond_failure(const struct op *op, struct buf *body)
{
    if (op->statement)
        op = statement_refusal(op);
    const struct op_result *result = &op->result;
    write_error_start(body, result->error);
    if (result->error_item.len > 0) {
        buf_append_text(body, ",\"Item\":");
        item_write_json(body, result->error_item);
    }
    if (result->error == API_TRANSACTION_CANCELED)
        write_reasons(body, op);
    respond_throttling_reasons(body, op);
    write_error_message(body, result->error, result->message);
}
