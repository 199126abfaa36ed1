/* SPDX-License-Identifier: Apache-2.0 */
/* ClientRequestToken: a transaction that succeeded is not carried out again for ten minutes, also
 * after a crash. */

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "region/store/keyspace.h"
#include "tests/lib/core/fixture_transaction.h"

enum { TEN_MINUTES_MS = 10 * 60 * 1000 };

static void a_token_counts_once(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 1);
    accept(&f, 0, put_three(&f, "1", 1));
    accept(&f, 0, fixture_put(&f, "tbl", "a", "later"));
    struct op *again = put_three(&f, "1", 1);
    accept(&f, 0, again);
    assert_string_equal(fixture_value(&f, 0, "tbl", "a"), "later");
    assert_true(again->result.capacity[0].read);
    assert_int_equal(again->result.capacity[0].half_units, 3 * 2 * 2);
    struct op *other = put_three(&f, "1", 1);
    other->transaction->request[0] = 1;
    assert_int_equal(fixture_do(&f, 0, other), API_IDEMPOTENT_MISMATCH);
    fixture_restart(&f, 0); /* tokens are on the disk */
    fixture_run(&f);
    accept(&f, 0, put_three(&f, "1", 1));
    assert_string_equal(fixture_value(&f, 0, "tbl", "a"), "later");
    accept(&f, 0, put_three(&f, "2", 2));
    expect_values(&f, 0, "2");
    fixture_deinit(&f);
}

static void a_token_ends_after_ten_minutes(void **state)
{
    (void)state;
    /* Wherever the window begins, and whether the clock was ahead after a restart. */
    for (uint64_t minute = 0; minute < 20; minute += 3) {
        struct fixture f;
        begin(&f, 1);
        f.wall_ms += minute * 60 * 1000;
        accept(&f, 0, put_three(&f, "1", 1));
        accept(&f, 0, fixture_put(&f, "tbl", "a", "later"));
        f.wall_ms += TEN_MINUTES_MS - 100;
        fixture_restart(&f, 0);
        fixture_run(&f);
        accept(&f, 0, put_three(&f, "1", 1));
        assert_string_equal(fixture_value(&f, 0, "tbl", "a"), "later");
        f.wall_ms += 200;
        accept(&f, 0, put_three(&f, "1", 1));
        assert_string_equal(fixture_value(&f, 0, "tbl", "a"), "1");
        fixture_deinit(&f);
    }
}

static uint32_t count_tokens(struct fixture *f)
{
    struct buf rows;
    buf_init(&rows);
    fixture_dump(f, 0, KEYSPACE_TOKEN, &rows);
    struct bytes rest = buf_view(&rows), one;
    uint32_t count = 0;
    while (bytes_take_prefixed(&rest, &one))
        count++;
    buf_deinit(&rows);
    return count / 2;
}

static void old_tokens_are_removed(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 1);
    for (uint8_t token = 1; token <= 50; token++)
        accept(&f, 0, put_three(&f, "1", token));
    assert_int_equal(count_tokens(&f), 50);
    f.wall_ms += 5 * TEN_MINUTES_MS;
    accept(&f, 0, put_three(&f, "1", 51));
    assert_int_equal(count_tokens(&f), 1);
    fixture_deinit(&f);
}

static void a_cancelled_transaction_leaves_no_token(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 1);
    for (uint32_t round = 0; round < 2; round++) {
        struct op *op = put_three(&f, "1", 1);
        fixture_condition(&op->transaction->actions[0].op, "attribute_exists(pk)");
        assert_int_equal(fixture_do(&f, 0, op), round == 0 ? API_TRANSACTION_CANCELED : API_OK);
        if (round == 0)
            accept(&f, 0, fixture_put(&f, "tbl", "a", "0"));
    }
    expect_values(&f, 0, "1");
    fixture_deinit(&f);
}

static void a_second_call_waits_for_the_first(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 1);
    f.nodes[0].hold_disk = true;
    struct op *first = put_three(&f, "1", 1);
    struct op *second = put_three(&f, "1", 1);
    fixture_send(&f, 0, first);
    fixture_run(&f);
    fixture_send(&f, 0, second);
    fixture_run(&f);
    assert_int_equal(fixture_replied(&f, second), 0);
    fixture_sync(&f, 0, UINT32_MAX);
    fixture_run(&f);
    assert_int_not_equal(fixture_replied(&f, first), 0);
    assert_int_not_equal(fixture_replied(&f, second), 0);
    assert_int_equal(second->result.error, API_OK);
    assert_true(second->result.capacity[0].read);
    /* But not for ever. */
    f.nodes[0].hold_disk = true;
    first = put_three(&f, "2", 2);
    second = put_three(&f, "2", 2);
    fixture_send(&f, 0, first);
    fixture_send(&f, 0, second);
    fixture_advance(&f, 11000);
    assert_int_equal(second->result.error, API_TRANSACTION_IN_PROGRESS);
    assert_int_equal(second->result.outcome, OP_OUTCOME_UNKNOWN);
    fixture_sync(&f, 0, UINT32_MAX);
    assert_int_equal(first->result.error, API_OK);
    fixture_deinit(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_token_counts_once),
        cmocka_unit_test(a_token_ends_after_ten_minutes),
        cmocka_unit_test(old_tokens_are_removed),
        cmocka_unit_test(a_cancelled_transaction_leaves_no_token),
        cmocka_unit_test(a_second_call_waits_for_the_first),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
