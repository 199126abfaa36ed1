/* SPDX-License-Identifier: Apache-2.0 */
/* Follows one shard by DescribeStream, GetShardIterator and GetRecords, also across restarts of its
 * node. The reader must get every durable record in order, or be told that records were trimmed. */

#include "chaos/sim/core/readers.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

static const char skipped[] = "a stream's reader misses a record, and is not told of trimming";

struct op *readers_stream_ask(struct sim_cluster *cluster, struct reader *reader,
                              const struct table *table)
{
    static const enum op_kind kinds[] = {OP_DESCRIBE_STREAM, OP_GET_SHARD_ITERATOR, OP_GET_RECORDS};
    struct rng *rng = &cluster->readers->rng;
    if (reader->step == READER_DESCRIBES) {
        if (table->stream == STREAM_NONE)
            return NULL;
        reader->table = table->number;
        reader->label_ms = table->stream_wall_ms;
    }
    struct op *op = sim_workload_op_new(&reader->arena, kinds[reader->step]);
    op->stream = arena_new(op->arena, struct op_stream);
    *op->stream = (struct op_stream){.arn = op->table_name,
                                     .name = {op->table_name, reader->label_ms},
                                     .limit = (uint32_t)rng_between(rng, 1, 20),
                                     .shard = reader->shard.name,
                                     .iterator = reader->iterator};
    op->stream->type = rng_one_in(rng, 3) ? ITERATOR_LATEST : ITERATOR_TRIM_HORIZON;

    struct store *store = cluster->nodes[reader->node].store;
    uint32_t partition = (uint32_t)(reader->shard.first / STREAM_SEQUENCE_SPAN);
    struct buf key cleanup(buf_deinit) = {0};
    struct store_read read = {.begin = keyspace_partition(&key, reader->table, partition)};
    struct store_rows rows;
    struct partition_meta meta = {0};
    check(store->ops->read(store, &read, &rows) == STORE_OK);
    check(rows.count == 0 || partition_meta_decode(rows.at->value, &meta));
    reader->last = partition * STREAM_SEQUENCE_SPAN + meta.history_last;
    bool empty = reader->last < reader->shard.first || meta.history_last < meta.history_first;
    if (reader->step == READER_SEEKS)
        reader->next = empty || op->stream->type == ITERATOR_LATEST ? reader->last + 1 : 0;
    return op;
}

struct readers_row *readers_find_record(const struct sim_readers *all, const struct reader *reader,
                                        uint64_t number)
{
    for (uint32_t i = all->record_count; i-- > 0;) {
        struct readers_row *row = &all->records[i];
        if (row->number == number && row->node == reader->node && row->table == reader->table)
            return row;
    }
    return NULL;
}

static const char *judge_record(const struct sim_readers *all, const struct reader *reader,
                                const struct op_record *record)
{
    if (reader->next != 0 && record->number != reader->next)
        return record->number > reader->next ? skipped : "a stream's reader is taken back";
    const struct readers_row *row = readers_find_record(all, reader, record->number);
    if (!row || !bytes_equal(row->old, record->old) || !bytes_equal(row->new, record->new))
        return "a stream shows a record that is not durable";
    /* A strong member gives no numbers to records that it never got. Other members had them. */
    const struct readers_row *before = readers_find_record(all, reader, record->number - 1);
    if (row->epoch == 0 || record->number == reader->shard.first || !before ||
        before->epoch != row->epoch)
        return NULL;
    for (const struct readers_row *at = all->records; at < row; at++)
        if (at->number / STREAM_SEQUENCE_SPAN == row->number / STREAM_SEQUENCE_SPAN &&
            at->epoch == row->epoch && at->log_index > before->log_index &&
            at->log_index < row->log_index)
            return skipped;
    return NULL;
}

const char *readers_stream_judge(struct sim_cluster *cluster, struct reader *reader, struct op *op)
{
    const struct op_stream *answer = op->stream;
    bool trimmed = op->result.error == API_TRIMMED_DATA;
    SOMETIMES_IF(&cluster->sim, READER_TRIMMED, trimmed);
    if (op->result.error != API_OK) {
        reader->step = READER_DESCRIBES;
        bool wrongly = trimmed && cluster->config.history_bytes_max == 0;
        return wrongly ? "a stream's reader is told of trimming, and nothing is trimmed" : NULL;
    }
    if (op->kind == OP_DESCRIBE_STREAM) {
        if (answer->shard_count == 0)
            return NULL;
        reader->shard = answer->shards[rng_below(&cluster->readers->rng, answer->shard_count)];
        reader->step = READER_SEEKS;
        return NULL;
    }
    reader->iterator = answer->iterator;
    reader->step = answer->ended ? READER_DESCRIBES : READER_POLLS;
    const char *wrong = NULL;
    for (uint32_t i = 0; i < answer->record_count && !wrong; i++) {
        wrong = judge_record(cluster->readers, reader, &answer->records[i]);
        reader->next = answer->records[i].number + 1;
    }
    bool behind = !answer->ended && reader->next != 0 && reader->next <= reader->last;
    return behind && answer->record_count == 0 ? skipped : wrong;
}
