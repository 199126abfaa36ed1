/* SPDX-License-Identifier: Apache-2.0 */
/* Transactions in one Region and between Regions: all or nothing whatever the disk does, and real
 * conflicts while one is under way. */

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "conflict/base/alloc.h"
#include "conflict/ledger.h"
#include "region/store/keyspace.h"
#include "tests/lib/core/fixture_transaction.h"

static struct op *get_two(struct fixture *f)
{
    struct op *op = fixture_transaction(f, OP_TRANSACT_GET_ITEMS, 2, 0);
    fixture_action(op, OP_GET_ITEM, "tbl", "a", NULL);
    fixture_action(op, OP_GET_ITEM, "tbl", "b", NULL);
    return op;
}

static enum api_error reason(const struct op *op, uint32_t index)
{
    assert_int_equal(op->result.error, API_TRANSACTION_CANCELED);
    assert_int_equal(op->result.outcome, OP_OUTCOME_NOT_DONE);
    return op->transaction->actions[index].op.result.error;
}

/* The text of attribute v that a TransactGetItems returned. */
static struct bytes returned(const struct op *op, uint32_t index)
{
    struct value value;
    struct bytes item = op->transaction->actions[index].op.result.attributes;
    return item.len > 0 && item_find(item, bytes_literal("v"), &value) ? value.payload : BYTES_NONE;
}

static void all_or_nothing(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 1);
    uint64_t batches = region_counters(f.nodes[0].core).batches;
    accept(&f, 0, put_three(&f, "1", 1));
    assert_int_equal(region_counters(f.nodes[0].core).batches - batches, 1);
    expect_values(&f, 0, "1");
    assert_int_equal(fixture_table(&f, 0, "tbl")->item_count, 3);
    struct op *op = put_three(&f, "2", 0);
    fixture_condition(&op->transaction->actions[1].op, "attribute_not_exists(pk)");
    assert_int_equal(fixture_do(&f, 0, op), API_TRANSACTION_CANCELED);
    assert_int_equal(reason(op, 0), API_OK);
    assert_int_equal(reason(op, 1), API_CONDITION_FAILED);
    expect_values(&f, 0, "1");
    fixture_deinit(&f);
}

/* Its batch is durable, or it is not: there is nothing between. */
static void a_crash_leaves_all_or_nothing(void **state)
{
    (void)state;
    for (uint32_t durable = 0; durable < 2; durable++) {
        struct fixture f;
        begin(&f, 1);
        f.nodes[0].hold_disk = true;
        struct op *op = put_three(&f, "1", 0);
        fixture_send(&f, 0, op);
        fixture_run(&f);
        assert_int_equal(fixture_replied(&f, op), 0);
        fixture_sync(&f, 0, durable);
        fixture_kill(&f, 0);
        f.nodes[0].hold_disk = false;
        fixture_start(&f, 0);
        fixture_run(&f);
        expect_values(&f, 0, durable ? "1" : NULL);
        fixture_deinit(&f);
    }
}

static void other_writers_meet_a_claim(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 1);
    accept(&f, 0, put_three(&f, "1", 0));
    f.nodes[0].hold_disk = true;
    struct op *first = put_three(&f, "2", 0);
    fixture_send(&f, 0, first);
    fixture_run(&f);
    struct op *put = fixture_put(&f, "tbl", "a", "3");
    assert_int_equal(fixture_do(&f, 0, put), API_TRANSACTION_CONFLICT);
    assert_int_equal(put->result.outcome, OP_OUTCOME_NOT_DONE);
    assert_string_equal(put->result.message, "Transaction is ongoing for the item");
    struct op *second = fixture_transaction(&f, OP_TRANSACT_WRITE_ITEMS, 2, 0);
    fixture_action(second, OP_PUT_ITEM, "tbl", "free", "3");
    fixture_action(second, OP_PUT_ITEM, "tbl", "b", "3");
    fixture_do(&f, 0, second);
    assert_int_equal(reason(second, 0), API_OK);
    assert_int_equal(reason(second, 1), API_TRANSACTION_CONFLICT);
    struct op *get = get_two(&f);
    fixture_do(&f, 0, get);
    assert_int_equal(reason(get, 0), API_TRANSACTION_CONFLICT);
    assert_int_equal(reason(get, 1), API_TRANSACTION_CONFLICT);
    assert_int_equal(region_counters(f.nodes[0].core).transaction_conflicts, 1 + 1 + 2);
    expect_values(&f, 0, "1"); /* plain reads go on */
    fixture_sync(&f, 0, UINT32_MAX);
    assert_int_not_equal(fixture_replied(&f, first), 0);
    f.nodes[0].hold_disk = false;
    accept(&f, 0, put_three(&f, "3", 0));
    accept(&f, 0, fixture_put(&f, "tbl", "a", "3"));
    fixture_deinit(&f);
}

/* The item of a ConditionCheck is protected like the others. */
static void a_checked_item_is_claimed(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 1);
    accept(&f, 0, put_three(&f, "1", 0));
    f.nodes[0].hold_disk = true;
    struct op *op = fixture_transaction(&f, OP_TRANSACT_WRITE_ITEMS, 2, 0);
    fixture_condition(fixture_action(op, OP_DELETE_ITEM, "tbl", "a", NULL), "attribute_exists(pk)");
    op->transaction->actions[0].check = true;
    fixture_action(op, OP_PUT_ITEM, "tbl", "b", "2");
    fixture_send(&f, 0, op);
    fixture_run(&f);
    assert_int_equal(fixture_do(&f, 0, fixture_delete(&f, "tbl", "a")), API_TRANSACTION_CONFLICT);
    fixture_sync(&f, 0, UINT32_MAX);
    assert_int_equal(op->result.error, API_OK);
    assert_string_equal(fixture_value(&f, 0, "tbl", "a"), "1");
    fixture_deinit(&f);
}

static void a_batch_leaves_claimed_items_unprocessed(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 1);
    f.nodes[0].hold_disk = true;
    struct op *op = fixture_transaction(&f, OP_TRANSACT_WRITE_ITEMS, 1, 0);
    fixture_action(op, OP_PUT_ITEM, "tbl", "pk1", "transaction");
    fixture_send(&f, 0, op);
    fixture_run(&f);
    struct op *batch = fixture_batch(&f, "tbl", 3, "batch");
    fixture_send(&f, 0, batch);
    fixture_run(&f);
    fixture_sync(&f, 0, UINT32_MAX);
    assert_int_equal(batch->result.error, API_OK);
    assert_false(batch->keys[0].unprocessed);
    assert_true(batch->keys[1].unprocessed);
    assert_false(batch->keys[2].unprocessed);
    assert_string_equal(fixture_value(&f, 0, "tbl", "pk1"), "transaction");
    assert_string_equal(fixture_value(&f, 0, "tbl", "pk2"), "batch");
    fixture_deinit(&f);
}

/* The numbers of each partition are as if it had not been: what is written later puts them on the
 * disk, and they must fit the items there. */
static void a_full_disk_undoes_all_partitions(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 1);
    accept(&f, 0, put_three(&f, "1", 0));
    f.nodes[0].hold_disk = true;
    struct op *op = put_three(&f, "longer", 7);
    fixture_send(&f, 0, op);
    fixture_run(&f);
    fixture_fail(&f, 0);
    fixture_run(&f);
    assert_int_equal(op->result.error, API_INTERNAL);
    assert_int_equal(op->result.outcome, OP_OUTCOME_NOT_DONE);
    f.nodes[0].hold_disk = false;
    expect_values(&f, 0, "1");
    static const char *const keys[] = {"a", "b", "c"};
    for (int i = 0; i < 3; i++)
        accept(&f, 0, fixture_put(&f, "tbl", keys[i], "2")); /* no claim is left */
    fixture_restart(&f, 0);
    fixture_run(&f);
    assert_int_equal(fixture_table(&f, 0, "tbl")->item_count, 3);
    assert_int_equal(fixture_table(&f, 0, "tbl")->size_bytes, 3 * 5);
    fixture_deinit(&f);
}

/* A condition that failed on a write that is void has not failed. */
static void a_cancellation_that_rests_on_a_void_write_is_taken_back(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 1);
    f.nodes[0].hold_disk = true;
    struct op *put = fixture_put(&f, "tbl", "a", "1");
    fixture_send(&f, 0, put);
    fixture_run(&f);
    struct op *op = fixture_transaction(&f, OP_TRANSACT_WRITE_ITEMS, 1, 0);
    fixture_condition(fixture_action(op, OP_PUT_ITEM, "tbl", "a", "2"), "attribute_not_exists(pk)");
    fixture_send(&f, 0, op);
    struct op *get = get_two(&f);
    fixture_send(&f, 0, get);
    fixture_run(&f);
    assert_int_equal(fixture_replied(&f, op), 0);
    assert_int_equal(fixture_replied(&f, get), 0);
    fixture_fail(&f, 0);
    f.nodes[0].hold_disk = false;
    fixture_run(&f);
    fixture_sync(&f, 0, UINT32_MAX);
    assert_int_equal(put->result.error, API_INTERNAL);
    assert_int_not_equal(fixture_replied(&f, op), 0);
    assert_int_equal(op->result.error, API_OK);
    assert_string_equal(fixture_value(&f, 0, "tbl", "a"), "2");
    assert_int_not_equal(fixture_replied(&f, get), 0);
    fixture_deinit(&f);
}

static void a_read_shows_one_instant(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 1);
    accept(&f, 0, put_three(&f, "1", 0));
    fixture_restart(&f, 0); /* no item is known */
    fixture_run(&f);
    f.nodes[0].hold_reads = true;
    struct op *get = get_two(&f);
    fixture_send(&f, 0, get);
    struct op *put = fixture_put(&f, "tbl", "b", "2");
    fixture_send(&f, 0, put);
    fixture_run(&f);
    fixture_release_reads(&f, 0);
    fixture_run(&f);
    assert_int_equal(put->result.error, API_OK);
    if (get->result.error == API_OK)
        assert_true(bytes_is(returned(get, 1), "1")); /* it was before the write */
    else
        assert_int_equal(reason(get, 1), API_TRANSACTION_CONFLICT);
    f.nodes[0].hold_reads = false;
    get = get_two(&f);
    accept(&f, 0, get);
    assert_true(bytes_is(returned(get, 0), "1"));
    assert_true(bytes_is(returned(get, 1), "2"));
    fixture_deinit(&f);
}

static void set_hold(struct fixture *f, uint64_t ms)
{
    struct region_input in = {.kind = REGION_HOLD, .ms = ms};
    fixture_step(f, 0, &in);
}

static void a_shorter_hold_frees_transactions_under_way(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 1);
    set_hold(&f, 60000);
    struct op *write = put_three(&f, "1", 0);
    fixture_send(&f, 0, write);
    fixture_advance(&f, 100);
    set_hold(&f, 500);
    fixture_advance(&f, 100);
    assert_int_equal(fixture_replied(&f, write), 0);
    set_hold(&f, 0);
    fixture_advance(&f, 10);
    assert_int_not_equal(fixture_replied(&f, write), 0);
    expect_values(&f, 0, "1");
    fixture_deinit(&f);
}

static void a_hold_stretches_transactions(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 1);
    accept(&f, 0, put_three(&f, "1", 0));
    set_hold(&f, 500);
    struct op *write = put_three(&f, "2", 0);
    fixture_send(&f, 0, write);
    fixture_advance(&f, 400);
    assert_int_equal(fixture_replied(&f, write), 0);
    assert_int_equal(fixture_do(&f, 0, fixture_put(&f, "tbl", "a", "3")), API_TRANSACTION_CONFLICT);
    expect_values(&f, 0, "1");
    fixture_advance(&f, 200);
    assert_int_not_equal(fixture_replied(&f, write), 0);
    expect_values(&f, 0, "2");
    /* A read is cancelled by a write that comes meanwhile. */
    struct op *get = get_two(&f);
    fixture_send(&f, 0, get);
    fixture_advance(&f, 100);
    accept(&f, 0, fixture_put(&f, "tbl", "a", "3"));
    fixture_advance(&f, 500);
    assert_int_equal(reason(get, 0), API_TRANSACTION_CONFLICT);
    assert_int_equal(reason(get, 1), API_OK);
    set_hold(&f, 0);
    accept(&f, 0, put_three(&f, "4", 0));
    fixture_deinit(&f);
}

/* ---- Several Regions ---- */

static void other_regions_get_the_items(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f, 2);
    fixture_global(&f);
    accept(&f, 0, put_three(&f, "1", 1));
    fixture_advance(&f, 1000);
    expect_values(&f, 1, "1");
    fixture_deinit(&f);
}

/* What a peer sends is never refused. It came before the items were written, so the transaction has
 * seen it and nothing is lost. */
static void a_peers_write_meets_no_claim(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f, 2);
    fixture_global(&f);
    set_hold(&f, 1000);
    struct op *write = put_three(&f, "transaction", 0);
    fixture_send(&f, 0, write);
    accept(&f, 1, fixture_put(&f, "tbl", "a", "peer"));
    fixture_advance(&f, 500);
    assert_int_equal(fixture_replied(&f, write), 0);
    assert_string_equal(fixture_value(&f, 0, "tbl", "a"), "peer");
    fixture_advance(&f, 2000);
    assert_int_equal(write->result.error, API_OK);
    for (uint32_t node = 0; node < 2; node++) {
        struct fixture_loss loss;
        expect_values(&f, node, "transaction");
        assert_int_equal(fixture_ledger(&f, node, &loss, 1), 0);
    }
    fixture_deinit(&f);
}

static struct version version_of(struct fixture *f, const char *pk)
{
    struct buf rows;
    buf_init(&rows);
    fixture_dump(f, 0, KEYSPACE_ITEM, &rows);
    struct bytes rest = buf_view(&rows), key, body;
    struct version version = {0};
    while (bytes_take_prefixed(&rest, &key) && bytes_take_prefixed(&rest, &body)) {
        struct record record;
        struct value value;
        assert_true(record_decode_body(body, &record));
        if (item_find(record.item, bytes_literal("pk"), &value) && bytes_is(value.payload, pk))
            version = record.version;
    }
    buf_deinit(&rows);
    return version;
}

/* All items have one time; one that a wrong clock wrote keeps its own. */
static void items_share_a_time(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f, 2);
    fixture_global(&f);
    f.nodes[1].wall_offset_ms = 3600 * 1000;
    accept(&f, 1, fixture_put(&f, "tbl", "b", "ahead"));
    fixture_advance(&f, 1000);
    assert_string_equal(fixture_value(&f, 0, "tbl", "b"), "ahead");
    accept(&f, 0, put_three(&f, "1", 1));
    expect_values(&f, 0, "1");
    uint64_t time = version_of(&f, "a").hlc;
    assert_int_equal(version_of(&f, "c").hlc, time);
    assert_true(version_of(&f, "b").hlc > time);
    assert_true(hlc_ms(time) < f.wall_ms + 60 * 1000);
    fixture_advance(&f, 1000);
    expect_values(&f, 1, "1");
    fixture_deinit(&f);
}

/* Each item for itself: the later write wins one, and the ledger has what was lost. Two partitions
 * may give equal versions, so they must not share a row. */
static void a_later_write_elsewhere_wins_its_item(void **state)
{
    (void)state;
    enum { KEYS = 20 };
    struct fixture f;
    fixture_init(&f, 2);
    fixture_global(&f);
    fixture_cut(&f, 0, 1, true);
    fixture_cut(&f, 1, 0, true);
    for (uint32_t node = 0; node < 2; node++) {
        struct op *op = fixture_transaction(&f, OP_TRANSACT_WRITE_ITEMS, KEYS, 0);
        for (int i = 0; i < KEYS; i++) {
            char pk[16];
            snprintf(pk, sizeof(pk), "k%d", i);
            fixture_action(op, OP_PUT_ITEM, "tbl", pk, node == 0 ? "lost" : "won");
        }
        accept(&f, node, op);
        fixture_advance(&f, 100);
    }
    fixture_cut(&f, 0, 1, false);
    fixture_cut(&f, 1, 0, false);
    fixture_advance(&f, 5000);
    for (uint32_t node = 0; node < 2; node++) {
        struct fixture_loss losses[KEYS + 1];
        assert_string_equal(fixture_value(&f, node, "tbl", "k7"), "won");
        assert_int_equal(fixture_ledger(&f, node, losses, KEYS + 1), KEYS);
        for (int i = 1; i < KEYS; i++) /* by this a reader knows what was written together */
            assert_int_equal(losses[i].loser_time, losses[0].loser_time);
    }
    fixture_deinit(&f);
}

static uint32_t count_records(struct fixture *f)
{
    struct buf rows;
    buf_init(&rows);
    fixture_dump(f, 0, KEYSPACE_HISTORY, &rows);
    struct bytes rest = buf_view(&rows), one;
    uint32_t count = 0;
    while (bytes_take_prefixed(&rest, &one))
        count++;
    buf_deinit(&rows);
    return count / 2;
}

/* None for an item that was only checked, written as it was, or deleted although it is not there.
 */
static void each_changed_item_has_a_stream_record(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f, 1);
    struct op *create = fixture_create(&f, "tbl");
    create->control->stream_given = create->control->stream_enabled = true;
    create->control->stream = STREAM_BOTH;
    accept(&f, 0, create);
    accept(&f, 0, put_three(&f, "1", 0));
    assert_int_equal(count_records(&f), 3);
    struct op *op = fixture_transaction(&f, OP_TRANSACT_WRITE_ITEMS, 4, 0);
    fixture_condition(fixture_action(op, OP_DELETE_ITEM, "tbl", "a", NULL), "attribute_exists(pk)");
    op->transaction->actions[0].check = true;
    fixture_action(op, OP_PUT_ITEM, "tbl", "b", "1");
    fixture_action(op, OP_DELETE_ITEM, "tbl", "none", NULL);
    fixture_action(op, OP_PUT_ITEM, "tbl", "c", "2");
    accept(&f, 0, op);
    assert_int_equal(count_records(&f), 4);
    fixture_deinit(&f);
}

/* A strong table begins empty, so none is made while a transaction is about to write. */
static void a_table_does_not_become_strong_meanwhile(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 3);
    set_hold(&f, 500);
    struct op *write = put_three(&f, "1", 0);
    fixture_send(&f, 0, write);
    struct op *strong = fixture_strong(&f, "tbl", "eu-west-1", "ap-northeast-1", NULL);
    assert_int_equal(fixture_do(&f, 0, strong), API_VALIDATION);
    fixture_advance(&f, 600);
    assert_int_equal(write->result.error, API_OK);
    expect_values(&f, 0, "1");
    fixture_deinit(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_or_nothing),
        cmocka_unit_test(a_crash_leaves_all_or_nothing),
        cmocka_unit_test(other_writers_meet_a_claim),
        cmocka_unit_test(a_checked_item_is_claimed),
        cmocka_unit_test(a_batch_leaves_claimed_items_unprocessed),
        cmocka_unit_test(a_full_disk_undoes_all_partitions),
        cmocka_unit_test(a_cancellation_that_rests_on_a_void_write_is_taken_back),
        cmocka_unit_test(a_read_shows_one_instant),
        cmocka_unit_test(a_hold_stretches_transactions),
        cmocka_unit_test(a_shorter_hold_frees_transactions_under_way),
        cmocka_unit_test(each_changed_item_has_a_stream_record),
        cmocka_unit_test(a_table_does_not_become_strong_meanwhile),
        cmocka_unit_test(other_regions_get_the_items),
        cmocka_unit_test(a_peers_write_meets_no_claim),
        cmocka_unit_test(items_share_a_time),
        cmocka_unit_test(a_later_write_elsewhere_wins_its_item),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
