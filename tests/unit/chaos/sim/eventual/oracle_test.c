/* SPDX-License-Identifier: Apache-2.0 */
/* The checker is checked: it accepts a true ledger and refuses each kind of false or missing row.
 */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chaos/sim/eventual/oracle.h"

static struct record make(uint16_t origin, uint64_t seq, uint64_t hlc, const char *item)
{
    return (struct record){.key = bytes_literal("k"),
                           .kind = RECORD_PUT,
                           .version = {hlc, origin, seq},
                           .item = bytes_text(item)};
}

static void the_last_version_is_expected(void **state)
{
    (void)state;
    struct oracle *oracle = oracle_new();
    struct record a = make(1, 1, 10, "a"), b = make(2, 1, 10, "b");
    oracle_add(oracle, &a, 7);
    oracle_add(oracle, &b, 8);
    oracle_add(oracle, &a, 7);
    assert_int_equal(oracle_live_count(oracle), 1);
    assert_true(bytes_is(oracle_last(oracle, a.key)->record.item, "b"));
    assert_int_equal(oracle_find_writer(oracle, 7)->record.version.origin, 1);
    assert_null(oracle_find_writer(oracle, 9));
    oracle_free(oracle);
}

static void a_lost_write_must_be_named(void **state)
{
    (void)state;
    struct oracle *oracle = oracle_new();
    struct record a = make(1, 1, 10, "a"), b = make(2, 1, 11, "b");
    oracle_add(oracle, &a, 1);
    oracle_add(oracle, &b, 2);
    assert_int_equal(oracle_unaccounted(oracle, true)->writer, 1);
    assert_int_equal(oracle_unaccounted(oracle, false)->writer, 1);
    assert_null(oracle_ledger(oracle, a.key, &b, &a));
    assert_null(oracle_unaccounted(oracle, true));
    assert_null(oracle_unaccounted(oracle, false));
    oracle_free(oracle);
}

/* What only a lost disk had is not expected, unless it turns up again; a deletion that was let go
 * of is, whoever loses what. */
static void a_lost_disk_takes_its_writes(void **state)
{
    (void)state;
    struct oracle *oracle = oracle_new();
    struct record a = make(1, 1, 10, "a"), b = make(2, 1, 11, "b"), c = make(1, 2, 12, "");
    oracle_hold(oracle, &a, 1, 0);
    oracle_hold(oracle, &a, 1, 1);
    oracle_hold(oracle, &b, 2, 0);
    assert_int_equal(oracle_lose(oracle, 0), 1);
    assert_int_equal(oracle_last(oracle, a.key)->writer, 1);
    assert_null(oracle_unaccounted(oracle, false)); /* b is lost, not beaten */
    oracle_hold(oracle, &b, 2, 2);
    assert_int_equal(oracle_last(oracle, a.key)->writer, 2);
    assert_int_equal(oracle_lose(oracle, 1), 1);
    assert_int_equal(oracle_lose(oracle, 2), 1);
    assert_null(oracle_last(oracle, a.key));
    c.kind = RECORD_DELETE;
    oracle_hold(oracle, &c, 0, 1);
    oracle_settle(oracle, c.key, 0); /* which does not have it */
    assert_int_equal(oracle_lose(oracle, 1), 1);
    oracle_hold(oracle, &c, 0, 1);
    oracle_settle(oracle, c.key, 1);
    assert_int_equal(oracle_lose(oracle, 1), 0);
    assert_int_equal(oracle_last(oracle, a.key)->record.version.seq, 2);
    assert_true(oracle_has(oracle, a.key, b.version));
    oracle_forget(oracle, a.key);
    assert_false(oracle_has(oracle, a.key, b.version));
    oracle_free(oracle);
}

static void false_rows_are_refused(void **state)
{
    (void)state;
    struct oracle *oracle = oracle_new();
    struct record a = make(1, 1, 10, "a"), b = make(2, 1, 11, "b"), c = make(1, 2, 12, "c");
    assert_true(vv_raise(&c.dep, 2, 1)); /* c's writer had seen b */
    oracle_add(oracle, &a, 1);
    oracle_add(oracle, &b, 2);
    oracle_add(oracle, &c, 3);
    struct record forged = b;
    forged.item = bytes_literal("x");
    struct record stranger = make(3, 9, 9, "s");
    assert_non_null(oracle_ledger(oracle, a.key, &a, &b));
    assert_non_null(oracle_ledger(oracle, a.key, &forged, &a));
    assert_non_null(oracle_ledger(oracle, a.key, &c, &stranger));
    assert_non_null(oracle_ledger(oracle, a.key, &c, &b));
    assert_null(oracle_ledger(oracle, a.key, &b, &a));
    assert_null(oracle_unaccounted(oracle, true));
    oracle_free(oracle);
}

static void a_write_that_was_built_upon_is_not_lost(void **state)
{
    (void)state;
    struct oracle *oracle = oracle_new();
    struct record a = make(1, 1, 10, "a"), b = make(2, 1, 11, "b");
    assert_true(vv_raise(&b.dep, 1, 1));
    oracle_add(oracle, &a, 1);
    oracle_add(oracle, &b, 2);
    assert_null(oracle_unaccounted(oracle, true));
    assert_null(oracle_unaccounted(oracle, false));
    oracle_free(oracle);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_last_version_is_expected),
        cmocka_unit_test(a_lost_write_must_be_named),
        cmocka_unit_test(a_lost_disk_takes_its_writes),
        cmocka_unit_test(false_rows_are_refused),
        cmocka_unit_test(a_write_that_was_built_upon_is_not_lost),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
