/* SPDX-License-Identifier: Apache-2.0 */
/* Gives a run its verdict: it compares the thresholds, runs the checks, and applies the waivers and
 * the machine's load to their problems. The exit code, each form of the report, a drill's summary
 * and the helpers' assertions only pass that verdict on. */

#include "chaos/checker/judge.h"
#include "chaos/checker/measure/instant.h"
#include "chaos/checker/measure/overload.h"

/* ---- Errors of the run ---- */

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

const struct outcome_check *judge_disagreement(const struct outcome *outcome)
{
    const struct outcome_check *found = measure_check(outcome, CHECKER_RECOUNT);
    return outcome->evidence->has_journal && found != NULL && found->verdict.kind == VERDICT_WRONG
               ? found
               : NULL;
}

static bool has_problem(const struct outcome *outcome, enum scenario_check check)
{
    return outcome->findings[check].count > 0;
}

bool judge_blames_emulator(const struct outcome *outcome)
{
    blames_each(blame, outcome)
        if (blame->kind == NEED_UNEMULATED &&
            (has_problem(outcome, CHECK_RECOVERY) || has_problem(outcome, CHECK_CRASHES) ||
             has_problem(outcome, CHECK_RESPONSES)))
            return true;
    return evidence_has_event(outcome->evidence, EVIDENCE_EMULATOR_MISSING) &&
           has_problem(outcome, CHECK_TRIGGERS);
}

static bool has_error(const struct outcome *outcome)
{
    return outcome->evidence->harness != NULL || judge_disagreement(outcome) != NULL ||
           judge_dud(outcome) != NULL || judge_blames_emulator(outcome);
}

/* ---- One problem ---- */

enum outcome_exit judge_graver(enum outcome_exit a, enum outcome_exit b)
{
    static const uint8_t ranks[] = {
        [OUTCOME_UNKNOWN] = 1, [OUTCOME_SLOW] = 2, [OUTCOME_WRONG] = 3, [OUTCOME_HARNESS] = 4};
    return ranks[b] > ranks[a] ? b : a;
}

static bool is_timing(const struct check_finding *finding, const struct check_problem *problem)
{
    return problem->threshold != NULL
               ? measure_is_timing(finding->outcome, problem->threshold->expect)
               : scenario_check_infos[finding->check].timing;
}

static enum outcome_exit exit_of(const struct check_finding *finding,
                                 const struct check_problem *problem)
{
    return problem->waiver != NULL            ? OUTCOME_PASS
           : problem->result == CHECK_UNKNOWN ? OUTCOME_UNKNOWN
           : is_timing(finding, problem)      ? OUTCOME_SLOW
                                              : OUTCOME_WRONG;
}

/* ---- Waivers ---- */

static void apply_waivers(struct check_finding *finding)
{
    const struct scenario_checks *checks = &finding->outcome->scenario->checks;
    if (!outcome_has_check(finding->outcome, finding->check))
        return;
    check_each_problem(problem, finding)
        for (uint32_t i = 0; i < checks->waiver_count && problem->waiver == NULL; i++)
            if (waiver_covers(&checks->waivers[i], finding->check, problem->subject) ||
                waiver_covers(&checks->waivers[i], finding->check, problem->narrower))
                problem->waiver = &checks->waivers[i];
}

/* ---- A busy machine ---- */

/* An RPO of 0 s allows no loss at all, so no delay can have broken it. */
static bool is_about_time(const struct check_finding *finding, const struct check_problem *problem)
{
    const struct outcome_expect *threshold = problem->threshold;
    return problem->waiver == NULL &&
           (is_timing(finding, problem) ||
            (threshold != NULL && threshold->expect->limit > 0 &&
             scenario_metric_info(threshold->expect->metric)->unit == METRIC_UNIT_TIME));
}

/* Makes the check's failures about time unknown, if the machine's delay may explain them all.
 * Returns whether the delay has spoiled the check. */
static bool apply_overload(struct check_finding *finding)
{
    struct outcome *outcome = finding->outcome;
    const double delay_ns = finding->count > 0 ? overload_delay_ns(outcome, finding->check) : 0;
    bool is_spoiled = false;
    check_each_problem(problem, finding) {
        if (!is_about_time(finding, problem))
            continue;
        if (delay_ns == 0 || (problem->result == CHECK_FAILED && problem->margin_ns >= delay_ns))
            return false;
        is_spoiled = true;
    }
    check_each_problem(problem, finding) {
        if (problem->result != CHECK_FAILED || !is_about_time(finding, problem))
            continue;
        problem->result = CHECK_UNKNOWN;
        problem->cause = "overload";
        problem->has_note = false;
        problem->text =
            evidence_missed_rate(outcome->evidence)
                ? "This machine was too busy to measure times: Tidemark could not keep the load's "
                  "rate."
                : outcome_text(outcome,
                               "This machine was too busy to measure times: Tidemark itself held "
                               "the run up for %.1f s.",
                               (isinf(delay_ns) ? (double)overload_stall_ns(outcome) : delay_ns) /
                                   1e9);
        problem->advice = JUDGE_OVERLOAD_ADVICE;
    }
    return is_spoiled;
}

/* ---- Checks ---- */

static void conclude_check(struct check_finding *finding)
{
    struct outcome *outcome = finding->outcome;
    bool has_subject = finding->checked > 0 || finding->count > 0;
    for (uint32_t i = 0; i < outcome->expect_count; i++)
        has_subject |= check_find_owner(&outcome->expects[i]) == finding->check;
    finding->result = has_subject ? CHECK_PASSED : CHECK_NOTHING;
    check_each_problem(problem, finding) {
        const enum outcome_exit exit = exit_of(finding, problem);
        if (problem->waiver == NULL && problem->result > finding->result)
            finding->result = problem->result;
        finding->exit = judge_graver(finding->exit, exit);
        if (!outcome->evidence->ongoing || problem->threshold != NULL || problem->fails_live)
            outcome->exit = judge_graver(outcome->exit, exit);
    }
    outcome->result = judge_graver(outcome->result, finding->exit);
    if (outcome->exit == OUTCOME_HARNESS) { /* an error of the run decides no check */
        finding->result = CHECK_UNKNOWN;
        finding->exit = OUTCOME_UNKNOWN;
    }
}

bool judge_checker_counts(const struct outcome *outcome, const struct outcome_check *checker)
{
    checks_each(finding, outcome)
        check_each_problem(problem, finding)
            if (problem->checker == checker && problem->waiver == NULL)
                return true;
    return false;
}

const struct outcome_check *judge_first_check(const struct outcome *outcome, enum verdict_kind kind)
{
    for (uint32_t i = 0; i < outcome->check_count; i++)
        if (outcome->checks[i].verdict.kind == kind &&
            judge_checker_counts(outcome, &outcome->checks[i]))
            return &outcome->checks[i];
    return NULL;
}

/* ---- Thresholds ---- */

enum objective_kind judge_objective_of(enum scenario_metric metric)
{
    return metric == METRIC_FAILOVER ? OBJECTIVE_RTO
           : metric == METRIC_RPO_COUNT || metric == METRIC_RPO_TIME ||
                   scenario_metric_is_stranded(metric)
               ? OBJECTIVE_RPO
               : OBJECTIVE_COUNT;
}

/* Whether another problem of its check keeps an RTO or an RPO from being met. A wait for the
 * Region's return does, because a longer outage would have broken the RTO. A waiver of a doubt
 * about the whole run lets the run pass, but proves no objective. */
static bool spoils_objective(const struct check_problem *problem,
                             const struct scenario_expect *expect)
{
    return (problem->threshold == NULL || problem->metric == METRIC_FAILED_OVER) &&
           (problem->waiver == NULL ||
            (problem->result == CHECK_UNKNOWN && problem->subject == NULL)) &&
           (problem->subject == NULL || expect->table == NULL ||
            strcmp(problem->subject, expect->table) == 0);
}

static void conclude_threshold(const struct outcome *outcome, struct outcome_expect *found)
{
    const struct check_finding *finding = &outcome->findings[check_find_owner(found)];
    const bool is_objective = outcome_has_check(outcome, finding->check) &&
                              judge_objective_of(found->expect->metric) != OBJECTIVE_COUNT;
    check_each_problem(problem, finding) {
        const bool is_own = problem->threshold == found;
        if (!is_own && !(is_objective && spoils_objective(problem, found->expect)))
            continue;
        found->exit = judge_graver(found->exit, exit_of(finding, problem));
        if (found->problem == NULL || problem->result + is_own > found->problem->result)
            found->problem = problem;
    }
    found->result = is_objective && outcome->exit == OUTCOME_HARNESS ? THRESHOLD_UNKNOWN
                    : found->problem == NULL                         ? found->compared
                    : found->problem->result == CHECK_FAILED         ? THRESHOLD_BROKEN
                                                                     : THRESHOLD_UNKNOWN;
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

static void compare_thresholds(struct outcome *outcome)
{
    const struct scenario_expects *thresholds = &outcome->scenario->expect;
    outcome->expects = arena_array(&outcome->arena, struct outcome_expect, thresholds->count + 1);
    outcome->expect_count = thresholds->count;
    for (uint32_t i = 0; i < thresholds->count; i++) {
        const struct scenario_expect *expect = &thresholds->at[i];
        struct range range = measure_expect(outcome, expect);
        if (evidence_cut_ns(outcome->evidence) != 0)
            range = widen_to_whole_run(expect->metric, range);
        outcome->expects[i] = (struct outcome_expect){
            expect, range, .compared = instant_compare(outcome, range, expect)};
    }
}

/* ---- All ---- */

/* A live report answers only what its user has asked. Its other problems count only in `result`. */
void judge_conclude(struct outcome *outcome)
{
    compare_thresholds(outcome);
    checks_judge(outcome);
    outcome->result = has_error(outcome) ? OUTCOME_HARNESS : OUTCOME_PASS;
    outcome->exit = outcome->evidence->ongoing ? OUTCOME_PASS : outcome->result;
    checks_each(finding, outcome) {
        apply_waivers(finding);
        outcome->overloaded |= apply_overload(finding);
        conclude_check(finding);
    }
    for (uint32_t i = 0; i < outcome->expect_count; i++)
        conclude_threshold(outcome, &outcome->expects[i]);
}
