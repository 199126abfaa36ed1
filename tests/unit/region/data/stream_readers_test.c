/* SPDX-License-Identifier: Apache-2.0 */
/* Readers of a stream race with its trimming, in an order that a seed draws. Each reader gets every
 * record from where it began, or is told that records were trimmed. In a strong table, the readers'
 * member is also away at times, and returns by a snapshot. The simulator's readers
 * (chaos/sim/core/readers_stream.c) meet more kinds of fault, but seldom such a snapshot. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

#include "conflict/base/rng.h"
#include "region/item/item.h"
#include "tests/lib/core/consumer.h"
#include "tests/lib/core/fixture_strong.h"

enum { SEEDS = 40, STEPS = 40, READERS = 6, BURST_MAX = 60, SETTLE_MS = 5000 };

struct reader {
    struct shard_iterator iterator;
    uint32_t shard;
    uint32_t next; /* the write whose record it must get next, from 1; 0: it has not begun */
};

struct world {
    struct fixture f;
    struct rng rng;
    uint32_t node; /* of the readers; node 0 takes the writes */
    uint64_t label_ms;
    struct op_shard shards[2];
    uint32_t written; /* to one item, so all records are in one shard */
    struct reader readers[READERS];
};

static uint32_t records_read, readers_refused;

static void write_burst(struct world *world)
{
    for (uint64_t left = rng_between(&world->rng, 1, BURST_MAX); left > 0; left--) {
        char value[16];
        snprintf(value, sizeof(value), "%u", ++world->written);
        assert_int_equal(put(&world->f, 0, "a", value), API_OK);
    }
    fixture_advance(&world->f, world->node > 0 ? 200 : 0);
}

static void restart(struct world *world)
{
    fixture_kill(&world->f, world->node);
    if (world->node > 0) {
        fixture_advance(&world->f, SETTLE_MS);
        write_burst(world);
        write_burst(world);
    }
    fixture_start(&world->f, world->node);
    fixture_advance(&world->f, world->node > 0 ? SETTLE_MS : 0);
}

/* Only before the first write does a reader from the oldest record know which one that is. */
static void begin_reader(struct world *world, struct reader *reader)
{
    bool oldest = world->written == 0 && rng_one_in(&world->rng, 2);
    reader->shard = (uint32_t)rng_below(&world->rng, 2);
    reader->next = world->written + 1;
    reader->iterator = consumer_iterate(&world->f, world->node, "tbl", world->label_ms,
                                        world->shards[reader->shard].name,
                                        oldest ? ITERATOR_TRIM_HORIZON : ITERATOR_LATEST);
}

static void poll_reader(struct world *world, struct reader *reader)
{
    const struct op *op =
        consumer_read(&world->f, world->node, "tbl", world->label_ms, reader->iterator);
    if (op->result.error == API_TRIMMED_DATA) {
        readers_refused++;
        reader->next = 0;
        return;
    }
    assert_int_equal(op->result.error, API_OK);
    for (uint32_t i = 0; i < op->stream->record_count; i++, reader->next++) {
        const struct op_record *record = &op->stream->records[i];
        struct value value;
        char wanted[16];
        snprintf(wanted, sizeof(wanted), "%u", reader->next);
        assert_true(item_find(record->new, bytes_literal("v"), &value));
        assert_true(bytes_is(value.payload, wanted));
        if (world->node == 0) /* a member gives no numbers to the records that it has missed */
            assert_int_equal(record->number, world->shards[reader->shard].first + reader->next - 1);
    }
    records_read += op->stream->record_count;
    reader->iterator = op->stream->iterator;
}

static void run_seed(struct world *world, bool strong)
{
    struct fixture *f = &world->f;
    world->node = strong ? 2 : 0;
    fixture_init(f, world->node + 1);
    f->config.history_bytes_max = 4000;
    f->config.strong.log_bytes_max = 2000;
    f->config.strong.trim_entries = 1;
    for (uint32_t node = 0; node <= world->node; node++)
        fixture_restart(f, node);
    if (strong)
        make(f, false);
    struct op *op = strong ? fixture_op(f, OP_UPDATE_TABLE, "tbl") : fixture_create(f, "tbl");
    op->control = strong ? arena_new(op->arena, struct op_control) : op->control;
    op->control->stream_given = op->control->stream_enabled = true;
    op->control->stream = STREAM_BOTH;
    accept(f, world->node, op);
    world->label_ms = fixture_table(f, world->node, "tbl")->stream_wall_ms;
    const struct op_stream *stream = consumer_describe(f, world->node, "tbl", world->label_ms);
    assert_int_equal(stream->shard_count, 2);
    memcpy(world->shards, stream->shards, sizeof(world->shards));
    for (uint32_t step = 0; step < STEPS; step++) {
        struct reader *reader = &world->readers[rng_below(&world->rng, READERS)];
        if (rng_one_in(&world->rng, 4))
            write_burst(world);
        else if (rng_one_in(&world->rng, 20))
            restart(world);
        else
            (reader->next == 0 ? begin_reader : poll_reader)(world, reader);
    }
    fixture_deinit(f);
}

static void run_seeds(bool strong)
{
    records_read = readers_refused = 0;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct world world = {0};
        rng_init(&world.rng, seed);
        run_seed(&world, strong);
    }
    assert_true(records_read > 0 && readers_refused > 0);
}

static void no_reader_misses_a_record_in_silence(void **state)
{
    (void)state;
    run_seeds(false);
}

static void nor_does_one_at_a_member_of_a_strong_table(void **state)
{
    (void)state;
    run_seeds(true);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_reader_misses_a_record_in_silence),
        cmocka_unit_test(nor_does_one_at_a_member_of_a_strong_table)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
