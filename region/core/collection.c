/* SPDX-License-Identifier: Apache-2.0 */
/* Item collections: the items of one partition key in a table with local indexes, and their entries
 * there. AWS takes 10 GB of each. Here the limit is a setting, and there is none unless it is
 * given.
 *
 *      write -> its collections are read -> each key knows how much it may add -> the write begins
 *
 * What counts is what is durable when it is read. So writes that come together may go beyond the
 * limit together, and the next one is refused. */

#include "conflict/record.h"
#include "region/core/core.h"
#include "region/core/transaction.h"
#include "region/state/fetch.h"

enum { PAGE_ROWS_MAX = 512, PAGE_BYTES_READ_MAX = 1024 * 1024 };

static read_rows take_rows;

static void begin_write(struct region *region, struct op *op, uint64_t token)
{
    if (op_shape(op->kind) == OP_SHAPE_TRANSACTION)
        transaction_begin(region, op, token);
    else
        write_begin(region, op, token);
}

/* One collection is known, or cannot be read. */
static void settle(struct region *region, struct request *request)
{
    if (request->pending > 1 || request->op->result.error != API_OK) {
        request_settle(region, request);
        return;
    }
    begin_write(region, request->op, request->token);
    request_hand_over(region, request);
}

/* Reads on from this row key. */
static void read_page(struct region *region, struct request *request, uint32_t index,
                      struct bytes from)
{
    const struct op_key *key = &request->op->keys[index];
    struct table_state *table = table_of(key->table);
    uint32_t number = table->d.table.number;
    struct buf end cleanup(buf_deinit);
    uint64_t id;
    buf_init(&end);
    bool bounded = key_prefix_end(key_hash_part(key->key, 1), &end);
    read_new(region, take_rows, request, table, &id)->index = index;
    read_emit_range(
        region, id, keyspace_item(&region->key_scratch, number, from),
        keyspace_item(&region->end_scratch, bounded ? number : number + 1, buf_view(&end)), false,
        PAGE_ROWS_MAX, PAGE_BYTES_READ_MAX);
}

/* Takes what these rows hold from the room of a key. False: one of them is damaged. */
static bool take_room(struct op_key *key, const struct store_rows *rows)
{
    for (uint32_t i = 0; i < rows->count && key->collection_room > 0; i++) {
        struct bytes row_key = rows->at[i].key;
        struct record record;
        if (!record_decode_body(rows->at[i].value, &record))
            return false;
        if (record_is_tombstone(&record))
            continue;
        row_key = bytes_make(row_key.at + KEYSPACE_ITEM_PREFIX, row_key.len - KEYSPACE_ITEM_PREFIX);
        size_t size = op_collected_bytes(key->schema, row_key, record.item);
        key->collection_room -= size < key->collection_room ? size : key->collection_room;
    }
    return true;
}

static void take_rows(struct region *region, const struct read *read, const struct region_input *in)
{
    struct request *request = read->owner;
    struct op_key *key = &request->op->keys[read->index];
    if (in->outcome != STORE_OK || !take_room(key, in->rows)) {
        request_fail(request, API_INTERNAL,
                     read_failure(in->outcome != STORE_OK ? in->outcome : STORE_CORRUPT));
    } else if (in->rows->more && key->collection_room > 0) {
        struct buf next cleanup(buf_deinit);
        struct bytes last = in->rows->at[in->rows->count - 1].key;
        buf_init(&next);
        buf_append(&next, last.at + KEYSPACE_ITEM_PREFIX, last.len - KEYSPACE_ITEM_PREFIX);
        buf_append_u8(&next, 0);
        read_page(region, request, read->index, buf_view(&next));
        return;
    }
    settle(region, request);
}

bool collection_begin(struct region *region, struct op *op, uint64_t token)
{
    uint32_t limited = 0;
    for (uint32_t i = 0; region->config.collection_bytes_max > 0 && i < op->key_count; i++) {
        struct op_key *key = &op->keys[i];
        key->collection_limited = key->schema && key->schema->local_count > 0;
        key->collection_room = region->config.collection_bytes_max;
        limited += key->collection_limited;
    }
    if (limited == 0)
        return false;
    struct request *request = request_new(region, op, token, 0);
    request->pending = limited;
    request->user_count = op->key_count;
    for (uint32_t i = 0; i < op->key_count; i++)
        table_of(op->keys[i].table)->users++;
    for (uint32_t i = 0; i < op->key_count; i++) {
        if (op->keys[i].collection_limited)
            read_page(region, request, i, key_hash_part(op->keys[i].key, 1));
    }
    return true;
}
