/* SPDX-License-Identifier: Apache-2.0 */
/* The ledger: a row outlives its table and its Region, and never keeps writes from a peer. */

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "region/data/ledger_rows.h"
#include "tests/lib/core/fixture.h"

static void expect_row(struct fixture *f)
{
    struct fixture_loss loss[2];
    assert_int_equal(fixture_ledger(f, 1, loss, 2), 1);
    assert_string_equal(loss[0].loser, "lost");
    assert_string_equal(loss[0].key, "pk");
}

/* The table goes, and another of its name has another key. */
static void a_row_keeps_the_key_of_its_table(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f, 2);
    fixture_global(&f);
    fixture_cut(&f, 0, 1, true);
    fixture_cut(&f, 1, 0, true);
    fixture_do(&f, 1, fixture_put(&f, "tbl", "a", "lost"));
    fixture_advance(&f, 100);
    fixture_do(&f, 0, fixture_put(&f, "tbl", "a", "won"));
    fixture_cut(&f, 0, 1, false);
    fixture_cut(&f, 1, 0, false);
    fixture_advance(&f, 5000);
    expect_row(&f);
    assert_int_equal(fixture_do(&f, 0, fixture_replica(&f, "tbl", false, "eu-west-1")), API_OK);
    fixture_advance(&f, 2000);
    assert_null(fixture_table(&f, 1, "tbl"));
    expect_row(&f);
    struct op *op = fixture_create(&f, "tbl");
    memcpy(op->control->key.hash_name, "id", 3);
    assert_int_equal(fixture_do(&f, 1, op), API_OK);
    expect_row(&f);
    fixture_restart(&f, 1);
    expect_row(&f);
    fixture_deinit(&f);
}

/* A batch of strays, one for each letter. The letter is the row's time and its value. */
static void add_strays(struct fixture *f, uint32_t node, const char *letters)
{
    struct region *core = f->nodes[node].core;
    struct store *store = f->nodes[node].store;
    struct batch *batch = batch_begin(core, NULL, NULL, NULL);
    for (const char *at = letters; *at; at++)
        ledger_add(core, batch, LEDGER_STRAY, (uint64_t)*at, bytes_make(at, 1));
    batch_emit(core, batch);
    struct region_input in = {
        .kind = REGION_PERSIST_FAILED, .id = batch->id, .outcome = STORE_FULL};
    if (!f->nodes[node].disk_full) {
        in.kind = REGION_PERSISTED;
        in.outcome = store->ops->write(store, buf_view(&batch->bytes), true);
    }
    fixture_step(f, node, &in);
    fixture_run(f);
}

static void expect_listed(struct fixture *f, uint32_t node, struct ledger_query query,
                          const char *letters)
{
    struct arena arena cleanup(arena_deinit) = {0};
    struct buf all cleanup(buf_deinit) = {0};
    query.kind = LEDGER_STRAY;
    query.rows_max = 2;
    do {
        struct ledger_page page;
        assert_true(ledger_list(f->nodes[node].store, &query, &arena, &page));
        for (uint32_t i = 0; i < page.count; i++) {
            assert_int_equal(page.at[i].time, page.at[i].value.at[0]);
            buf_append_bytes(&all, page.at[i].value);
        }
        query.after = page.next;
    } while (query.after.len > 0);
    buf_append_u8(&all, 0);
    assert_string_equal((const char *)all.at, letters);
}

static void expect_strays(struct fixture *f, uint32_t node, const char *letters)
{
    expect_listed(f, node, (struct ledger_query){0}, letters);
    assert_int_equal(region_ledger_figures(f->nodes[node].core, LEDGER_STRAY).rows,
                     strlen(letters));
}

static void rows_are_listed_by_time_and_the_oldest_go(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f, 1);
    add_strays(&f, 0, "badbc");
    expect_strays(&f, 0, "abbcd");
    expect_listed(&f, 0, (struct ledger_query){.since = 'b'}, "bbcd");
    expect_listed(&f, 0, (struct ledger_query){.newest = true}, "dc");
    expect_listed(&f, 0, (struct ledger_query){.after = bytes_literal("\x01")}, "abbcd");
    expect_listed(&f, 0, (struct ledger_query){.after = bytes_literal("\x42")}, "");
    assert_int_equal(fixture_ledger(&f, 0, NULL, 0), 0);
    f.nodes[0].disk_full = true;
    add_strays(&f, 0, "x");
    f.nodes[0].disk_full = false;
    expect_strays(&f, 0, "abbcd");
    f.config.ledger_rows_max = 4;
    fixture_restart(&f, 0);
    add_strays(&f, 0, "e");
    expect_strays(&f, 0, "bcde");
    assert_int_equal(region_ledger_figures(f.nodes[0].core, LEDGER_STRAY).trimmed, 2);
    fixture_deinit(&f);
}

/* ---- Copies ---- */

static void wipe(struct fixture *f, uint32_t node)
{
    fixture_kill(f, node);
    fixture_lose_disk(f, node);
    fixture_start(f, node);
    fixture_run(f);
}

static void rows_reach_all_but_witnesses_and_then_cost_nothing(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f, 4);
    f.nodes[3].witness_only = true;
    fixture_restart(&f, 3);
    fixture_cut_both(&f, 0, 2, true);
    add_strays(&f, 0, "ac");
    add_strays(&f, 2, "b");
    fixture_advance(&f, 4000);
    wipe(&f, 0);
    add_strays(&f, 0, "d");
    fixture_advance(&f, 4000);
    for (uint32_t i = 0; i < 4; i++)
        expect_strays(&f, i, i < 3 ? "abcd" : "");
    uint64_t reads = f.reads, batches = region_counters(f.nodes[1].core).batches;
    fixture_advance(&f, 10000);
    assert_int_equal(f.reads, reads);
    assert_int_equal(region_counters(f.nodes[1].core).batches, batches);
    fixture_deinit(&f);
}

/* Node 0 keeps two rows of each Region, node 1 all that it gets. */
static void dropped_rows_do_not_come_back(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f, 2);
    f.config.ledger_rows_max = 2;
    fixture_restart(&f, 0);
    add_strays(&f, 0, "abc");
    add_strays(&f, 1, "wxyz");
    fixture_advance(&f, 4000);
    fixture_restart(&f, 0);
    fixture_advance(&f, 4000);
    assert_int_equal(region_counters(f.nodes[0].core).batches, 0);
    expect_strays(&f, 0, "bcyz");
    expect_strays(&f, 1, "bcwxyz");
    assert_int_equal(region_ledger_figures(f.nodes[0].core, LEDGER_STRAY).trimmed, 3);
    assert_int_equal(region_ledger_figures(f.nodes[1].core, LEDGER_STRAY).trimmed, 1);
    fixture_deinit(&f);
}

/* Node 1 alone notices a loss and writes over it. It can send nothing to node 0 yet. */
static void hide_a_loss(struct fixture *f)
{
    fixture_global(f);
    fixture_cut_both(f, 0, 2, true);
    fixture_cut_both(f, 0, 1, true);
    fixture_do(f, 0, fixture_put(f, "tbl", "a", "lost"));
    fixture_advance(f, 100);
    fixture_do(f, 2, fixture_put(f, "tbl", "a", "won"));
    fixture_cut(f, 0, 1, false);
    fixture_run(f);
    fixture_do(f, 1, fixture_put(f, "tbl", "a", "hides"));
}

static bool expect_row_with_write(struct fixture *f, uint32_t node)
{
    struct fixture_loss loss;
    if (strcmp(fixture_value(f, node, "tbl", "a"), "hides") != 0)
        return false;
    assert_int_equal(fixture_ledger(f, node, &loss, 1), 1);
    assert_int_equal(loss.detected_in, f->nodes[1].region);
    return true;
}

static bool drop_nth(void *context, uint32_t from, uint32_t to)
{
    return from == 1 && to == 0 && (*(int *)context)-- == 0;
}

/* By the log and by a snapshot, whichever message is lost. */
static void no_write_arrives_before_the_row_that_it_hides(void **state)
{
    (void)state;
    for (int turn = 0; turn < 24; turn++) {
        struct fixture f;
        int nth = turn / 2;
        fixture_init(&f, 3);
        f.config.replication.log_bytes_max = turn % 2 ? 1 : 1 << 20;
        fixture_restart(&f, 1);
        hide_a_loss(&f);
        assert_true(expect_row_with_write(&f, 2)); /* no time has passed */
        f.drop = drop_nth;
        f.context = &nth;
        fixture_cut(&f, 1, 0, false);
        fixture_run(&f);
        for (int ms = 0; !expect_row_with_write(&f, 0); ms += 50) {
            assert_true(ms < 20000);
            fixture_advance(&f, 50);
        }
        fixture_deinit(&f);
    }
}

/* The write waits for a read while the row's batch fails. */
static void no_write_is_stored_behind_a_row_that_met_a_full_disk(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f, 3);
    hide_a_loss(&f);
    fixture_restart(&f, 0);
    f.nodes[0].hold_disk = f.nodes[0].hold_reads = true;
    fixture_cut(&f, 1, 0, false);
    fixture_run(&f);
    fixture_fail(&f, 0);
    f.nodes[0].hold_disk = f.nodes[0].hold_reads = false;
    fixture_release_reads(&f, 0);
    fixture_run(&f);
    assert_false(expect_row_with_write(&f, 0));
    fixture_advance(&f, 5000);
    assert_true(expect_row_with_write(&f, 0));
    fixture_deinit(&f);
}

/* Node 0 starts while it is cut off, so it has not seen node 2 catch up. A snapshot would bring
 * node 2 only the last of node 1's writes, and past their cut link. */
static void a_restart_makes_no_active_replica_new(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f, 3);
    fixture_global(&f);
    fixture_cut_both(&f, 0, 2, true);
    fixture_cut_both(&f, 1, 2, true);
    fixture_restart(&f, 0);
    fixture_do(&f, 1, fixture_put(&f, "tbl", "a", "first"));
    fixture_do(&f, 1, fixture_put(&f, "tbl", "a", "second"));
    fixture_advance(&f, 100);
    fixture_do(&f, 2, fixture_put(&f, "tbl", "a", "won"));
    fixture_do(&f, 1, fixture_put(&f, "tbl", "b", "v"));
    fixture_cut(&f, 0, 2, false);
    fixture_advance(&f, 4000);
    assert_null(fixture_value(&f, 2, "tbl", "b"));
    fixture_cut(&f, 1, 2, false);
    fixture_advance(&f, 4000);
    assert_int_equal(fixture_ledger(&f, 2, NULL, 0), 2);
    fixture_deinit(&f);
}

static void writes_go_on_when_there_are_too_many_feeds(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f, 2);
    for (uint32_t i = 0; i < FEEDS_MAX + 1; i++) {
        fixture_cut(&f, 1, 0, true);
        wipe(&f, 0);
        add_strays(&f, 0, "a");
        fixture_advance(&f, 250);
    }
    fixture_cut(&f, 1, 0, false);
    fixture_global(&f);
    fixture_do(&f, 0, fixture_put(&f, "tbl", "a", "v"));
    assert_string_equal(fixture_value(&f, 1, "tbl", "a"), "v");
    assert_int_equal(region_ledger_figures(f.nodes[1].core, LEDGER_STRAY).rows, FEEDS_MAX);
    fixture_deinit(&f);
}

static const struct store_ops *sound_ops;

static enum store_outcome read_damaged(struct store *store, const struct store_read *read,
                                       struct store_rows *ret)
{
    enum store_outcome outcome = sound_ops->read(store, read, ret);
    for (uint32_t i = 0; i < ret->count; i++)
        if (ret->at[i].key.at[0] == KEYSPACE_LEDGER_ROW && ledger_key_number(ret->at[i].key) == 2)
            return STORE_CORRUPT;
    return outcome;
}

static void writes_go_on_behind_a_damaged_row(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f, 2);
    fixture_global(&f);
    sound_ops = f.nodes[0].store->ops;
    struct store_ops damaged = *sound_ops;
    damaged.read = read_damaged;
    f.nodes[0].store->ops = &damaged;
    add_strays(&f, 0, "abc");
    fixture_do(&f, 0, fixture_put(&f, "tbl", "a", "v"));
    assert_string_equal(fixture_value(&f, 1, "tbl", "a"), "v");
    expect_strays(&f, 1, "ac");
    assert_int_equal(region_ledger_figures(f.nodes[1].core, LEDGER_STRAY).trimmed, 1);
    fixture_deinit(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_row_keeps_the_key_of_its_table),
        cmocka_unit_test(rows_are_listed_by_time_and_the_oldest_go),
        cmocka_unit_test(rows_reach_all_but_witnesses_and_then_cost_nothing),
        cmocka_unit_test(dropped_rows_do_not_come_back),
        cmocka_unit_test(no_write_arrives_before_the_row_that_it_hides),
        cmocka_unit_test(no_write_is_stored_behind_a_row_that_met_a_full_disk),
        cmocka_unit_test(a_restart_makes_no_active_replica_new),
        cmocka_unit_test(writes_go_on_when_there_are_too_many_feeds),
        cmocka_unit_test(writes_go_on_behind_a_damaged_row),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
