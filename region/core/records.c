/* SPDX-License-Identifier: Apache-2.0 */
/* See records.h. */

#include "region/core/records.h"

#include "conflict/base/plant.h"
#include "region/core/holding.h"
#include "region/data/history.h"
#include "region/op/op_stream.h"
#include "region/state/range.h"

const char RECORDS_TRIMMED[] = "The data you are trying to access has been trimmed.";

void records_read(struct region *region, struct request *request, uint32_t partition, uint64_t last,
                  uint32_t count_max, read_rows *take)
{
    uint64_t id, first = request->op->stream->iterator.next;
    uint32_t number = request->table->d.table.number;
    read_new(region, take, request, request->table, &id);
    read_emit_numbered(region, id, keyspace_history(&region->key_scratch, number, partition, first),
                       keyspace_history(&region->end_scratch, number, partition, last + 1), first,
                       last, count_max, STREAM_BYTES_MAX);
}

static size_t keys_size(const struct key_schema *key, struct bytes item)
{
    struct value value;
    size_t size = 0;
    if (item_find(item, bytes_text(key->hash_name), &value))
        size += strlen(key->hash_name) + value_size(value);
    if (key->has_range && item_find(item, bytes_text(key->range_name), &value))
        size += strlen(key->range_name) + value_size(value);
    return size;
}

/* Leaves what the stream's view does not show out of the count, but not out of the record: the keys
 * are taken from there. */
size_t records_size(const struct op_stream *ask, const struct op_record *record)
{
    size_t size = keys_size(&ask->schema->key, record->new.len > 0 ? record->new : record->old);
    if (record->new.len > 0 && (ask->view == STREAM_NEW_IMAGE || ask->view == STREAM_BOTH))
        size += item_size(record->new);
    if (record->old.len > 0 && (ask->view == STREAM_OLD_IMAGE || ask->view == STREAM_BOTH))
        size += item_size(record->old);
    return size;
}

static bool is_of_shard(const struct request *request, struct bytes key)
{
    const struct shard_reading *shard = &request->op->stream->reading;
    const struct partition *partition = &request->table->partitions[shard->partition];
    uint32_t ordinal = range_ordinal(partition, shard->range_count, key);
    if (planted(PLANT_CUT_KEY_TWICE) && bytes_equal(key, range_first_key(partition, ordinal)) &&
        range_ordinal(partition, ordinal, key) == shard->ordinal)
        return true;
    if (planted(PLANT_CUT_KEY_SKIPPED) && bytes_equal(key, range_first_key(partition, ordinal)))
        return false;
    return ordinal == shard->ordinal;
}

static struct op_write write_of(const struct table *table, const struct history_record *row)
{
    struct op_write write = {holding_family(table), 0, row->version, row->expired_hlc};
    if (row->log_index > 0) {
        write.strong_log = holding_strong_log(table, row->epoch);
        write.version.seq = row->log_index;
    }
    return write;
}

/* Moves the iterator over the rows that it takes or leaves to other shards. False: a row is
 * damaged. */
static bool collect(const struct request *request, const struct store_rows *rows)
{
    struct op *op = request->op;
    struct op_stream *ask = op->stream;
    uint64_t base = ask->reading.partition * STREAM_SEQUENCE_SPAN;
    size_t bytes = 0;
    for (uint32_t i = 0; i < rows->count && ask->record_count < ask->limit;
         i++, ask->iterator.next++) {
        struct history_record row;
        if (ask->reading.range_count > 1 && history_decode(rows->at[i].value, NULL, &row) &&
            !is_of_shard(request, row.key))
            continue;
        if (!history_decode(rows->at[i].value, op->arena, &row))
            return false;
        struct op_record record = {.number = base + ask->iterator.next,
                                   .ms = row.ms,
                                   .expired = row.kind == HISTORY_EXPIRY,
                                   .new = row.new,
                                   .old = row.old};
        if (ask->with_writes)
            record.write = write_of(&request->table->d.table, &row);
        record.size = records_size(ask, &record);
        bytes += record.size;
        if (ask->record_count == 0)
            ask->records = arena_array(op->arena, struct op_record, rows->count - i);
        else if (bytes > STREAM_BYTES_MAX)
            break;
        record.new = bytes_copy(op->arena, row.new);
        ask->records[ask->record_count++] = record;
    }
    return true;
}

static void take_records(struct region *region, const struct read *read,
                         const struct region_input *in)
{
    struct request *request = read->owner;
    struct op_stream *ask = request->op->stream;
    const struct shard_reading *shard = &ask->reading;
    uint64_t number;
    if (in->outcome != STORE_OK) {
        request_fail(request, API_INTERNAL, read_failure(in->outcome));
    } else if (in->rows->count == 0 || !keyspace_history_number(in->rows->at[0].key, &number) ||
               number != ask->iterator.next) {
        request_fail(request, API_TRIMMED_DATA, RECORDS_TRIMMED); /* since it was asked for */
    } else if (!collect(request, in->rows)) {
        request_fail(request, API_INTERNAL, read_failure(STORE_CORRUPT));
    } else if (ask->record_count > 0 && request->op->strike == OP_STRIKE_SHORT_PAGE) {
        /* A stream's short page ends before its first record. */
        ask->iterator.next = number;
        ask->record_count = 0;
        request->op->result.struck = true;
    } else if (ask->iterator.next > shard->last) {
        ask->ended = shard->closed;
    } else if (ask->record_count == 0) {
        records_read(region, request, shard->partition, shard->last, STREAM_RECORDS_MAX,
                     take_records);
        return;
    }
    request_settle(region, request);
}

void records_begin(struct region *region, struct request *request)
{
    const struct op_stream *ask = request->op->stream;
    records_read(region, request, ask->reading.partition, ask->reading.last,
                 ask->limit * ask->reading.range_count, take_records);
}
