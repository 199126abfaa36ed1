/* SPDX-License-Identifier: Apache-2.0 */
/* Writes of a strong table that share a turn: they share batches too, and meet no conflict that
 * they would not meet one by one. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "tests/lib/core/fixture_strong.h"

/* Returns the node that leads the table's one group. */
static uint32_t set_up(struct fixture *f)
{
    fixture_init(f, 3);
    f->config.partitions_per_table = 1;
    for (uint32_t node = 0; node < 3; node++)
        fixture_restart(f, node);
    make(f, false);
    uint32_t leader = 0;
    while (!region_group_at(f->nodes[leader].core, 0).leads)
        leader++;
    return leader;
}

static struct op *put_in_turn(struct fixture *f, uint32_t node, const char *pk, const char *v)
{
    struct op *op = fixture_put(f, "tbl", pk, v);
    f->more = true;
    fixture_send(f, node, op);
    f->more = false;
    return op;
}

static void end_turn(struct fixture *f, uint32_t node)
{
    assert_true(region_deadline(f->nodes[node].core) <= f->mono_ns);
    fixture_step(f, node, &(struct region_input){.kind = REGION_TIMEOUT});
}

static void expect_done(const struct fixture *f, const struct op *op)
{
    assert_int_not_equal(fixture_replied(f, op), 0);
    assert_int_equal(op->result.error, API_OK);
}

static void writes_of_one_turn_share_their_batches(void **state)
{
    (void)state;
    struct fixture f;
    uint32_t leader = set_up(&f);
    for (uint32_t origin = 0; origin < 3; origin++) {
        char pk[16];
        snprintf(pk, sizeof(pk), "k%u", origin);
        uint64_t before = region_counters(f.nodes[leader].core).batches;
        struct op *ops[20];
        for (size_t i = 0; i < array_len(ops); i++)
            ops[i] = put_in_turn(&f, origin, pk, i % 2 ? "odd" : "even");
        assert_int_equal(region_counters(f.nodes[leader].core).batches, before);
        end_turn(&f, origin);
        fixture_run(&f);
        for (size_t i = 0; i < array_len(ops); i++)
            expect_done(&f, ops[i]);
        /* One of the log, and one of the items. */
        assert_int_equal(region_counters(f.nodes[leader].core).batches, before + 2);
        assert_string_equal(fixture_value(&f, leader, "tbl", pk), "odd");
    }
    fixture_deinit(&f);
}

static bool drop_to(void *context, uint32_t from, uint32_t to)
{
    (void)from;
    return to == *(const uint32_t *)context;
}

static void a_write_that_the_origin_has_applied_is_no_conflict(void **state)
{
    (void)state;
    struct fixture f;
    uint32_t leader = set_up(&f), follower = (leader + 1) % 3;
    f.drop = drop_to; /* so the followers apply the write, and the leader does not */
    f.context = &leader;
    struct op *first = fixture_put(&f, "tbl", "k", "1");
    fixture_send(&f, leader, first);
    fixture_run(&f);
    assert_int_equal(fixture_replied(&f, first), 0);
    assert_string_equal(fixture_value(&f, follower, "tbl", "k"), "1");
    f.drop = NULL;
    assert_int_equal(put(&f, follower, "k", "2"), API_OK);
    expect_done(&f, first);
    fixture_deinit(&f);
}

static void a_proposal_waits_for_the_entries_of_its_turn(void **state)
{
    (void)state;
    struct fixture f;
    uint32_t leader = set_up(&f), follower = (leader + 1) % 3;
    assert_int_equal(put(&f, leader, "k", "0"), API_OK);
    f.nodes[follower].hold_disk = true;
    assert_int_equal(put(&f, leader, "k", "1"), API_OK);
    f.nodes[follower].hold_disk = false;
    f.more = true;
    fixture_sync(&f, follower, UINT32_MAX);
    fixture_run(&f); /* it applies "1" at the end of this turn */
    f.more = false;
    struct op *op = put_in_turn(&f, follower, "k", "2");
    end_turn(&f, follower);
    fixture_run(&f);
    expect_done(&f, op);
    fixture_deinit(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(writes_of_one_turn_share_their_batches),
        cmocka_unit_test(a_write_that_the_origin_has_applied_is_no_conflict),
        cmocka_unit_test(a_proposal_waits_for_the_entries_of_its_turn),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
