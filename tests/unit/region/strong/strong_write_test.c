/* SPDX-License-Identifier: Apache-2.0 */
/* What the answer to a write of a strong table promises about its effect. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "conflict/region_id.h"
#include "region/state/figures.h"
#include "tests/lib/core/fixture_strong.h"

static enum op_outcome outcome(struct fixture *f, struct op *op)
{
    for (int i = 0; i < 100 && fixture_replied(f, op) == 0; i++)
        fixture_advance(f, 50);
    assert_int_not_equal(fixture_replied(f, op), 0);
    return op->result.outcome;
}

static void cut_off(struct fixture *f, uint32_t node, bool cut)
{
    for (uint32_t other = 0; other < 3; other++) {
        if (other == node)
            continue;
        fixture_cut(f, node, other, cut);
        fixture_cut(f, other, node, cut);
    }
}

/* The write was on its way when the Region lost the others. A later one is not even sent. */
static void a_region_that_is_cut_off(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f, 3);
    make(&f, false);
    assert_int_equal(put(&f, 0, "k", "before"), API_OK);
    cut_off(&f, 0, true);
    struct op *sent = fixture_put(&f, "tbl", "k", "sent");
    fixture_send(&f, 0, sent);
    assert_int_equal(region_strong_waiting_count(f.nodes[0].core), 1);
    assert_int_equal(outcome(&f, sent), OP_OUTCOME_UNKNOWN);
    assert_int_equal(region_strong_waiting_count(f.nodes[0].core), 0);
    fixture_advance(&f, 5000);
    struct op *late = fixture_put(&f, "tbl", "k", "late");
    fixture_send(&f, 0, late);
    assert_int_equal(outcome(&f, late), OP_OUTCOME_NOT_DONE);
    assert_int_equal(late->result.error, API_INTERNAL);
    struct op *batch = fixture_batch(&f, "tbl", 5, "y");
    fixture_send(&f, 0, batch);
    assert_int_equal(outcome(&f, batch), OP_OUTCOME_UNKNOWN);
    cut_off(&f, 0, false);
    fixture_advance(&f, 5000);
    assert_string_not_equal(strong_value(&f, 1, "k"), "late");
    fixture_deinit(&f);
}

static void a_condition_that_fails(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f, 3);
    make(&f, false);
    struct op *op = fixture_put(&f, "tbl", "k", "v");
    fixture_condition(op, "attribute_exists(pk)");
    fixture_send(&f, 1, op);
    assert_int_equal(outcome(&f, op), OP_OUTCOME_NOT_DONE);
    assert_int_equal(op->result.error, API_CONDITION_FAILED);
    op = fixture_put(&f, "tbl", "k", "v");
    fixture_send(&f, 1, op);
    assert_int_equal(outcome(&f, op), OP_OUTCOME_DONE);
    fixture_deinit(&f);
}

/* `tidemark wait converged` trusts `stored`, and a Scan reads the store. */
static void a_member_has_stored_an_entry_only_once_its_store_has_the_item(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f, 3);
    make(&f, false);
    f.nodes[2].hold_disk = true;
    assert_int_equal(put(&f, 0, "k", "v"), API_OK);
    bool applied_first = false, lags = true;
    for (int batch = 0; batch < 10; batch++) {
        fixture_advance(&f, 50);
        lags = false;
        for (uint32_t i = 0; i < describe(&f, 2)->partition_count; i++) {
            struct region_group group, leader;
            assert_true(region_group_of(fixture_table(&f, 2, "tbl"), i, &group));
            assert_true(region_group_of(fixture_table(&f, 0, "tbl"), i, &leader));
            lags |= group.stored < leader.last;
            applied_first |= group.applied > group.stored;
        }
        assert_int_equal(rows(&f, 2, KEYSPACE_ITEM), !lags);
        fixture_sync(&f, 2, 1);
    }
    assert_true(applied_first && !lags);
    fixture_deinit(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_region_that_is_cut_off),
        cmocka_unit_test(a_condition_that_fails),
        cmocka_unit_test(a_member_has_stored_an_entry_only_once_its_store_has_the_item),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
