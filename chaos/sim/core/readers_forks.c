/* SPDX-License-Identifier: Apache-2.0 */
/* Cuts key ranges, and follows the shards that DescribeStream has named for one generation. The
 * reader knows nothing of where the cuts lie. Each record that all these shards have passed must
 * have come from exactly one of them. An item must stay in one shard, and then go to a child. */

#include "chaos/sim/core/readers.h"

static void cut(struct sim_cluster *cluster, struct reader *reader, const struct table *table)
{
    struct sim_readers *all = cluster->readers;
    uint64_t generation = cluster->nodes[reader->node].generation;
    if (reader->generation == generation && reader->order.outcome == CUT_PENDING)
        return;
    reader->generation = generation;
    reader->order = (struct cut_order){.table = table->number};
    struct region_input in = {.kind = REGION_CUT, .cut = &reader->order};
    if (all->change_count > 0 && !rng_one_in(&all->rng, 8))
        in.bytes = all->changes[rng_below(&all->rng, all->change_count)].key;
    sim_log_mark(cluster->sim.log, cluster->sim.now_ns, reader->node, "key ranges are split");
    sim_cluster_input(cluster, reader->node, &in);
}

struct op *readers_forks_ask(struct sim_cluster *cluster, struct reader *reader,
                             const struct table *table)
{
    if (rng_one_in(&cluster->readers->rng, 20)) {
        cut(cluster, reader, table);
        return NULL;
    }
    if (reader->step != READER_DESCRIBES) {
        reader->turn = (reader->turn + 1) % reader->fork_count;
        reader->shard = reader->forks[reader->turn].shard;
        reader->iterator = reader->forks[reader->turn].iterator;
        reader->step = reader->iterator.born_ms == 0 ? READER_SEEKS : READER_POLLS;
    }
    struct op *op = readers_stream_ask(cluster, reader, table);
    if (!op)
        return NULL;
    op->stream->type = ITERATOR_TRIM_HORIZON;
    if (op->kind == OP_DESCRIBE_STREAM)
        op->stream->limit = UINT32_MAX;
    return op;
}

static void choose_generation(struct rng *rng, struct reader *reader,
                              const struct op_stream *answer)
{
    uint64_t chosen =
        rng_one_in(rng, 2) ? answer->shard_count - 1 : rng_below(rng, answer->shard_count);
    reader->fork_count = 0;
    for (uint32_t i = 0; i < answer->shard_count; i++) {
        if (answer->shards[i].first != answer->shards[chosen].first)
            continue;
        check(reader->fork_count < RANGES_MAX);
        reader->forks[reader->fork_count++] = (struct reader_fork){.shard = answer->shards[i]};
    }
    reader->reading++;
    reader->step = READER_POLLS;
}

static bool is_sibling(struct shard_name a, struct shard_name b)
{
    return a.opened_ms == b.opened_ms && a.mark != b.mark;
}

static const char *judge_record(const struct sim_readers *all, const struct reader *reader,
                                const struct op_record *record)
{
    struct readers_row *row = readers_find_record(all, reader, record->number);
    if (!row || !bytes_equal(row->old, record->old) || !bytes_equal(row->new, record->new))
        return "a stream shows a record that is not durable";
    if (row->reading == reader->reading)
        return "a stream's reader gets a record twice";
    for (const struct readers_row *at = all->records; at <= row; at++)
        if (at->reading > 0 && at->node == row->node && at->table == row->table &&
            bytes_equal(at->key, row->key) &&
            (is_sibling(at->shard, reader->shard.name) ||
             is_sibling(at->shard, reader->shard.parent)))
            return "an item's records are in two shards, and neither descends from the other";
    row->reading = reader->reading;
    row->shard = reader->shard.name;
    return NULL;
}

static const char *judge_generation(const struct sim_readers *all, struct reader *reader)
{
    uint64_t base = reader->shard.first - reader->shard.first % STREAM_SEQUENCE_SPAN;
    uint64_t from = 0, to = UINT64_MAX;
    bool ended = true;
    for (uint32_t i = 0; i < reader->fork_count; i++) {
        const struct reader_fork *fork = &reader->forks[i];
        from = fork->from > from ? fork->from : from;
        to = fork->iterator.next < to ? fork->iterator.next : to;
        ended &= fork->ended;
    }
    reader->step = ended ? READER_DESCRIBES : READER_POLLS;
    for (uint64_t number = from; number < to; number++) {
        const struct readers_row *row = readers_find_record(all, reader, base + number);
        if (!row || row->reading != reader->reading)
            return "a reader of all shards of a generation misses a record";
    }
    return NULL;
}

const char *readers_forks_judge(struct sim_cluster *cluster, struct reader *reader, struct op *op)
{
    const struct op_stream *answer = op->stream;
    if (op->result.error != API_OK)
        return readers_stream_judge(cluster, reader, op);
    if (op->kind == OP_DESCRIBE_STREAM) {
        if (answer->shard_count > 0)
            choose_generation(&cluster->readers->rng, reader, answer);
        return NULL;
    }
    struct reader_fork *fork = &reader->forks[reader->turn];
    fork->iterator = answer->iterator;
    fork->ended = answer->ended;
    if (fork->from == 0)
        fork->from = fork->iterator.next;
    if (op->kind == OP_GET_RECORDS && answer->record_count == 0 && !answer->ended &&
        fork->iterator.next <= reader->last % STREAM_SEQUENCE_SPAN)
        return "a page of a stream is empty before the end of its shard";
    SOMETIMES_IF(&cluster->sim, SHARD_FORKED, answer->record_count > 0 && reader->fork_count > 1);
    const char *wrong = NULL;
    for (uint32_t i = 0; i < answer->record_count && !wrong; i++)
        wrong = judge_record(cluster->readers, reader, &answer->records[i]);
    return wrong ? wrong : judge_generation(cluster->readers, reader);
}
