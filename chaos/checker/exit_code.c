/* SPDX-License-Identifier: Apache-2.0 */
/* Compares the measurements with their thresholds, and gives the verdict. The exit code, each form
 * of the report and the helpers' assertions only pass that verdict on. */

#include "chaos/checker/checks/checks.h"
#include "chaos/checker/judge.h"
#include "chaos/checker/measure/instant.h"
#include "chaos/checker/measure/measure.h"
#include "chaos/checker/measure/untested.h"

/* ---- Thresholds ---- */

bool judge_is_incomplete(const struct outcome *outcome)
{
    const struct range missing = measure(outcome, METRIC_MISSING);
    return !range_is_exact(missing) && (missing.gap != NULL || measure_any_write(outcome));
}

bool judge_needs_complete(const struct outcome *outcome)
{
    return outcome->evidence->ongoing && !outcome_has_threshold(outcome, METRIC_MISSING) &&
           !(outcome_has_threshold(outcome, METRIC_RPO_COUNT) &&
             range_is_exact(measure(outcome, METRIC_LOST_UPDATES)));
}

/* ---- The verdict ---- */

/* A fault that was drawn may hit nothing: it may come in the way of another. */
static bool is_excused(const struct outcome *outcome, const struct evidence_fault *fault)
{
    const struct scenario_fault *asked = scenario_find_fault(outcome->scenario, fault->id);
    return asked != NULL && asked->drawn;
}

const struct evidence_fault *judge_dud(const struct outcome *outcome)
{
    for (uint32_t i = 0; i < outcome->evidence->fault_count; i++) {
        const struct evidence_fault *fault = &outcome->evidence->faults[i];
        if ((fault->refused || !fault->effective) && !is_excused(outcome, fault))
            return fault;
    }
    return NULL;
}

const struct outcome_check *judge_first_check(const struct outcome *outcome, enum verdict_kind kind)
{
    for (uint32_t i = 0; i < outcome->check_count; i++)
        if (outcome->checks[i].verdict.kind == kind && !outcome->checks[i].waived)
            return &outcome->checks[i];
    return NULL;
}

const struct outcome_check *judge_disagreement(const struct outcome *outcome)
{
    const struct outcome_check *found = measure_check(outcome, CHECKER_RECOUNT);
    return outcome->evidence->has_journal && found != NULL && found->verdict.kind == VERDICT_WRONG
               ? found
               : NULL;
}

enum outcome_exit judge_limit(const struct outcome *outcome, const struct outcome_expect *found)
{
    return found->result == THRESHOLD_HOLDS || found->waived ? OUTCOME_PASS
           : found->result == THRESHOLD_UNKNOWN              ? OUTCOME_UNKNOWN
           : measure_is_timing(outcome, found->expect)       ? OUTCOME_SLOW
                                                             : OUTCOME_WRONG;
}

enum outcome_exit judge_graver(enum outcome_exit a, enum outcome_exit b)
{
    static const uint8_t ranks[] = {
        [OUTCOME_UNKNOWN] = 1, [OUTCOME_SLOW] = 2, [OUTCOME_WRONG] = 3, [OUTCOME_HARNESS] = 4};
    return ranks[b] > ranks[a] ? b : a;
}

/* Among a scenario's own thresholds, a doubt about the data outranks a missed time. */
static enum outcome_exit graver(enum outcome_exit a, enum outcome_exit b)
{
    const enum outcome_exit exit = judge_graver(a, b);
    return exit == OUTCOME_SLOW && (a == OUTCOME_UNKNOWN || b == OUTCOME_UNKNOWN) ? OUTCOME_UNKNOWN
                                                                                  : exit;
}

/* Whether the threshold only asks for proof that the program has worked. A drill sets such ones. */
static bool asks_for_proof(const struct outcome *outcome, const struct scenario_expect *expect)
{
    return expect->metric == METRIC_FAILED_OVER || expect->metric == METRIC_SURVIVED ||
           (expect->metric == METRIC_USER_OUTAGE && expect->comparison == SCENARIO_AT_LEAST &&
            evidence_is_of_drill(outcome->evidence));
}

/* A missing proof, or a doubt about the operations, decides only if all else holds, so that a
 * broken threshold keeps its exit code. */
static enum outcome_exit result_of_thresholds(const struct outcome *outcome)
{
    enum outcome_exit others = OUTCOME_PASS;
    const bool in_doubt = !outcome_has_check(outcome, CHECK_RECOVERY) && /* else that has it */
                          (measure_doubts_operations(outcome) || untested_lacks_sandbox(outcome));
    enum outcome_exit unproven = in_doubt ? OUTCOME_UNKNOWN : OUTCOME_PASS;
    for (uint32_t i = 0; i < outcome->expect_count; i++) {
        const struct outcome_expect *found = &outcome->expects[i];
        if (judge_limit(outcome, found) == OUTCOME_UNKNOWN &&
            asks_for_proof(outcome, found->expect))
            unproven = OUTCOME_UNKNOWN;
        else
            others = graver(others, judge_limit(outcome, found));
    }
    return others != OUTCOME_PASS ? others : unproven;
}

struct scenario_until judge_awaited(const struct outcome *outcome, uint32_t phase)
{
    const struct scenario *scenario = outcome->scenario;
    return phase < scenario->phase_count ? scenario->phases[phase].until
                                         : (struct scenario_until){0};
}

static enum outcome_exit result_of_checkers(const struct outcome *outcome)
{
    const struct evidence *evidence = outcome->evidence;
    if (evidence->harness != NULL || judge_disagreement(outcome) != NULL ||
        judge_dud(outcome) != NULL)
        return OUTCOME_HARNESS;
    if (judge_first_check(outcome, VERDICT_WRONG) != NULL)
        return OUTCOME_WRONG;
    if (judge_first_check(outcome, VERDICT_UNKNOWN) != NULL ||
        outcome->scenario->removed_threshold != NULL ||
        (judge_needs_complete(outcome) && judge_is_incomplete(outcome)))
        return OUTCOME_UNKNOWN;
    bool slow = evidence->stopped != NULL;
    for (uint32_t i = 0; i < evidence->phase_count; i++) {
        if (evidence->phases[i].timed_out && judge_awaited(outcome, i).regions != 0)
            return OUTCOME_UNKNOWN; /* the program does not use these Regions */
        slow |= evidence->phases[i].timed_out;
    }
    return slow ? OUTCOME_SLOW : OUTCOME_PASS;
}

/* Whether a check has failed by anything but a threshold. */
static bool has_own_failure(const struct outcome *outcome)
{
    for (uint32_t i = 0; i < outcome->finding_count; i++)
        check_each_problem(problem, &outcome->findings[i])
            if (problem->result == CHECK_FAILED && !problem->waiver && !problem->threshold)
                return true;
    return false;
}

bool judge_blames_stall(const struct outcome *outcome)
{
    if (!evidence_is_of_drill(outcome->evidence) || result_of_thresholds(outcome) != OUTCOME_SLOW ||
        result_of_checkers(outcome) != OUTCOME_PASS || has_own_failure(outcome))
        return false;
    const double stall_ns = (double)untested_stall_ns(outcome);
    for (uint32_t i = 0; i < outcome->expect_count; i++) {
        const struct outcome_expect *found = &outcome->expects[i];
        if (found->result == THRESHOLD_BROKEN && !found->waived &&
            (scenario_metric_info(found->expect->metric)->unit != METRIC_UNIT_TIME ||
             !scenario_expect_holds(found->expect, found->range.least - stall_ns)))
            return false;
    }
    return true;
}

enum outcome_exit judge_with_checks(const struct outcome *outcome)
{
    if (judge_blames_stall(outcome))
        return OUTCOME_HARNESS;
    enum outcome_exit exit = graver(result_of_thresholds(outcome), result_of_checkers(outcome));
    for (uint32_t i = 0; i < outcome->finding_count; i++)
        exit =
            judge_graver(exit, check_exit(outcome->findings[i].check, outcome->findings[i].result));
    return exit;
}

/* Writes outside the journal can meet a threshold, and so can the operations of a program that
 * only reads. Without a threshold, they leave nothing to report. */
bool judge_is_empty(const struct outcome *outcome)
{
    uint64_t kept = outcome->expect_count > 0 ? outcome->accounting.all.counts[ACCOUNTING_KEPT] : 0;
    bool timed = outcome_has_operations(outcome) && outcome_has_threshold(outcome, METRIC_FAILOVER);
    return outcome->evidence->ongoing && !timed &&
           outcome->evidence->tally.promised + kept + outcome->users.good + outcome->users.bad == 0;
}

/* A run must pass its checks too. A live report answers only what its user has asked, so a check
 * that does not pass is a warning there. */
static enum outcome_exit verdict_of(const struct outcome *outcome)
{
    if (!outcome->evidence->ongoing)
        return judge_with_checks(outcome);
    return graver(result_of_thresholds(outcome),
                  judge_is_empty(outcome) ? OUTCOME_UNKNOWN : OUTCOME_PASS);
}

/* Widens the figure of a run that was cut short to what the whole run might have shown. The skipped
 * phases could have raised any number, and made anything that is true false. */
static struct range widen_to_whole_run(enum scenario_metric metric, struct range range)
{
    if (scenario_metric_info(metric)->unit == METRIC_UNIT_BOOL)
        return range.most == 0 ? range : range_unknown(RANGE_CUT_SHORT);
    if (!range.measured || isinf(range.most) || metric == METRIC_EXIT_CODE)
        return range;
    return range_between(range.least, INFINITY, RANGE_CUT_SHORT);
}

void judge_thresholds(struct outcome *outcome)
{
    const struct scenario_expects *thresholds = &outcome->scenario->expect;
    outcome->expects = arena_array(&outcome->arena, struct outcome_expect, thresholds->count + 1);
    outcome->expect_count = thresholds->count;
    for (uint32_t i = 0; i < thresholds->count; i++) {
        struct outcome_expect *found = &outcome->expects[i];
        found->expect = &thresholds->at[i];
        found->range = measure_expect(outcome, found->expect);
        if (evidence_cut_ns(outcome->evidence) != 0)
            found->range = widen_to_whole_run(found->expect->metric, found->range);
        found->result = instant_compare(outcome, found->range, found->expect);
    }
    checks_judge(outcome);
    outcome->exit = verdict_of(outcome);
}
