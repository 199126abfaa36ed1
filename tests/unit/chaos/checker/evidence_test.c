/* SPDX-License-Identifier: Apache-2.0 */
/* The list of times without a leader, at the start of a report and at its limit. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chaos/checker/measure/outcome.h"

static void add(struct evidence *evidence, uint64_t from_ns, uint64_t to_ns)
{
    evidence_add_leader_gap(evidence,
                            (struct evidence_leader_gap){"orders", from_ns, to_ns, false});
}

static void test_the_longest_and_the_latest_leader_gaps_are_kept(void **state)
{
    (void)state;
    const struct scenario scenario = {0};
    struct evidence evidence;
    evidence_init(&evidence, &scenario);
    evidence.began_ns = 1000;
    add(&evidence, 1, 1000);
    assert_int_equal(evidence.leader_gap_count, 0);
    add(&evidence, 900, 1500);
    for (uint64_t at = 2000; at <= 9000; at++)
        add(&evidence, at, at + 1);
    assert_int_equal(evidence.leader_gap_count, EVIDENCE_LEADER_GAPS_MAX);
    const struct evidence_leader_gap *last = &evidence.leader_gaps[EVIDENCE_LEADER_GAPS_MAX - 1];
    assert_int_equal(evidence_gap_ns(&evidence.leader_gaps[0]), 500);
    assert_int_equal(last->from_ns, 9000);
    assert_ptr_equal(last->table, evidence.leader_gaps[0].table);
    evidence_deinit(&evidence);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_longest_and_the_latest_leader_gaps_are_kept),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
