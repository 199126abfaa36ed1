/* SPDX-License-Identifier: Apache-2.0 */
/* The check that an old owner has answered nothing after its spare took over. */

#include "tests/lib/outcome_make.h"

#include "chaos/checker/judge.h"
#include "tests/lib/check/named_figure.h"

static void an_answer_of_the_old_owner_is_wrong(void **state)
{
    (void)state;
    struct made made;
    struct verdict verdict;
    make_run(&made, "eventual", "{kind: swap-register}", "{}");
    assert_false(judge_owners(&made.outcome, &verdict));
    verdict_deinit(&verdict);

    made.scenario.cluster.spares = 1;
    evidence_event(&made.evidence, 1, 0, EVIDENCE_TAKEOVER, "taken");
    evidence_event(&made.evidence, 2, 0, EVIDENCE_FENCED, "silent");
    evidence_event(&made.evidence, 3, 0, EVIDENCE_TAKEOVER, "taken");
    assert_true(judge_owners(&made.outcome, &verdict));
    assert_int_equal(verdict.kind, VERDICT_OK);
    assert_int_equal(named_figure(&verdict, "takeovers"), 2);
    assert_int_equal(named_figure(&verdict, "old_owners_silent"), 1);
    verdict_deinit(&verdict);

    evidence_event(&made.evidence, 4, 0, EVIDENCE_TWO_OWNERS, "it answered");
    judge(&made);
    expect_exit(
        &made, OUTCOME_WRONG,
        "check_failed {'check':'owners','finding':'*us-east-1 had two owners: it answered'}");
    free_run(&made);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(an_answer_of_the_old_owner_is_wrong)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
