/* SPDX-License-Identifier: Apache-2.0 */
/* The check `recovery`: the users are served again within the RTO, or else before the outage ends,
 * and still are when the run ends. */

#include "chaos/checker/checks/checks.h"
#include "chaos/checker/measure/instant.h"
#include "chaos/checker/measure/untested.h"
#include "conflict/base/array.h"
#include "conflict/base/numbers.h"
#include "conflict/base/time_units.h"

#define FAILING_NS SECOND_NS /* a shorter run of failures may be a hiccup */
#define FAILBACK_ADVICE                                                                            \
    "Look for the errors in your service's logs. If the failed Region only needs more time to "    \
    "work again, keep its health check failing until then, and let the run go on for longer "      \
    "(--after)."

struct untested_names { /* those that were rejected and never worked */
    const char *at[NAMES_MAX];
    uint32_t count;
    uint64_t chosen; /* the bits of the chosen names that stand for no others */
};

static void add_doubt(struct check_finding *finding, const char *name, const char *text,
                      const char *advice)
{
    check_add(finding, (struct check_problem){CHECK_UNKNOWN, name, .text = text, .advice = advice,
                                              .metric = SCENARIO_METRIC_COUNT});
}

/* ---- Thresholds ---- */

/* Returns the chosen name that bounds the failover time, or else one that has not recovered. */
static uint8_t find_worst(const struct operation_figures *found)
{
    uint8_t name = 0;
    if (found->figures.most.name < found->naming.count)
        return found->figures.most.name;
    while (name < found->naming.count && found->figures.names[name].recovery_ns != RECOVERY_NEVER)
        name++;
    return name;
}

/* Whether the threshold holds without these names' operations, or with NULL whether all others have
 * recovered. If not, `ret_worst` gets the name that is then in the way, or NULL. */
static bool holds_without(const struct outcome *outcome, const struct outcome_expect *threshold,
                          struct scenario_texts names, const char **ret_worst)
{
    struct outcome rest = *outcome;
    rest.arena = (struct arena){0};
    measure_operations_without(&rest, names);
    const struct naming *naming = &outcome->operations.naming;
    const uint8_t worst = find_worst(&rest.operations);
    const bool holds = threshold == NULL
                           ? measure_find_unrecovered(&rest) == NULL
                           : instant_compare(&rest, measure_expect(&rest, threshold->expect),
                                             threshold->expect) == THRESHOLD_HOLDS;
    *ret_worst = worst < naming->count ? naming->names[worst] : NULL;
    arena_deinit(&rest.arena);
    return holds;
}

/* Adds a problem of all operations once for each name that causes it, so that a waiver can name
 * those. It leaves out the worst name until the problem is gone. If that never happens, the problem
 * has no subject. If only the untested names cause it, their own problems stand for it. */
static void add_by_name(struct check_finding *finding, const struct untested_names *untested,
                        struct check_problem problem)
{
    const struct outcome *outcome = finding->outcome;
    const uint32_t first = untested->count, name_count = outcome->operations.naming.count;
    const char *names[2 * NAMES_MAX], *worst = NULL;
    memcpy(names, untested->at, first * sizeof(*names));
    for (uint32_t count = first; outcome_has_operations(outcome) && first + name_count > 1;
         names[count++] = worst) {
        if (holds_without(outcome, problem.threshold, (struct scenario_texts){names, count},
                          &worst)) {
            if (count == 0)
                break; /* no name has a part in it */
            for (uint32_t i = first; i < count; i++) {
                problem.subject = names[i];
                check_add(finding, problem);
            }
            return;
        }
        if (worst == NULL || count - first + 1 >= name_count ||
            (count > first && worst == names[count - 1]))
            break;
    }
    check_add(finding, problem);
}

/* ---- Names ---- */

static bool is_rejected(const struct operation *row)
{
    return row->outcome == OPERATION_REJECTED || row->status / 100 == 4;
}

static void judge_untested(struct check_finding *finding, struct untested_names *ret)
{
    struct outcome *outcome = finding->outcome;
    const struct operation_log *log = &outcome->evidence->operations;
    struct {
        bool worked, rejected;
    } seen[OPERATION_TEXTS_MAX + 1] = {0};
    uint64_t rejected = 0, working = 0;
    operations_each(row, log) {
        seen[row->name].worked |= row->outcome == OPERATION_OK;
        seen[row->name].rejected |= is_rejected(row);
    }
    for (uint16_t i = 1; i <= OPERATION_TEXTS_MAX; i++) {
        const uint64_t bit = UINT64_C(1) << outcome->operations.naming.of[i].name;
        working |= seen[i].worked ? bit : 0;
        if (seen[i].worked || !seen[i].rejected)
            continue;
        const char *name = operation_texts_get(&log->names, i);
        rejected |= bit;
        if (ret->count < NAMES_MAX)
            ret->at[ret->count++] = name;
        add_doubt(finding, name,
                  outcome_text(outcome,
                               "The operation %s was rejected each time, so it was not tested.",
                               name),
                  "Give that request what it needs to succeed, such as a login or the right path.");
    }
    check_sort_since(finding, 0);
    ret->chosen = rejected & ~working;
}

static void judge_name(struct check_finding *finding, uint8_t name)
{
    struct outcome *outcome = finding->outcome;
    const struct operation_figures *found = &outcome->operations;
    const char *text = found->naming.names[name];
    const uint32_t before = finding->count;
    const uint64_t rto_ns = measure_failover_threshold_ns(&outcome->scenario->expect);
    for (uint32_t i = 0; i < found->disturbance_count && found->required; i++) {
        const struct disturbance *outage = &found->disturbances[i];
        const uint64_t ns = outage->to_ns - outage->from_ns;
        if (outage->unserved_names >> name & 1 && ns >= rto_ns)
            check_add(finding,
                      (struct check_problem){
                          CHECK_FAILED, text,
                          .text = outcome_text(outcome,
                                               "The operation %s had not recovered when the outage "
                                               "ended after %.1f s.",
                                               text, (double)ns / 1e9),
                          .metric = METRIC_FAILOVER, .margin_ns = (double)(ns - rto_ns)});
    }
    const struct recovery_failures last = found->figures.names[name].last_failures;
    const uint64_t failing_ns = last.to_ns - last.from_ns;
    /* A name that has never worked needs no second problem. */
    if (last.to_ns != 0 &&
        (finding->count == before || found->figures.names[name].counts[OPERATION_OK] > 0))
        check_add(finding,
                  (struct check_problem){
                      failing_ns > FAILING_NS ? CHECK_FAILED : CHECK_UNKNOWN, text,
                      .text = outcome_text(
                          outcome,
                          "%s was still failing at the end of the run, after the outage was over. "
                          "It had been failing for %s.",
                          text, text_duration(failing_ns).text),
                      .advice = FAILBACK_ADVICE, .metric = SCENARIO_METRIC_COUNT,
                      .margin_ns = (double)numbers_since(FAILING_NS, failing_ns)});
    const uint64_t hang_ns = found->figures.names[name].last_hang_ns;
    if (hang_ns != 0 && finding->count == before)
        add_doubt(
            finding, text,
            outcome_text(outcome,
                         "When the run ended, an operation named %s had got no response for %s. "
                         "So Tidemark cannot tell whether it would have succeeded.",
                         text, text_duration(hang_ns).text),
            FAILBACK_ADVICE);
}

/* ---- All ---- */

static void judge_evidence(struct check_finding *finding, const struct untested_names *untested)
{
    struct outcome *outcome = finding->outcome;
    const struct foreign_table foreign = outcome_has_threshold(outcome, METRIC_FAILED_OVER)
                                             ? untested_find_foreign_table(outcome)
                                             : (struct foreign_table){0};
    if (foreign.name != NULL)
        add_doubt(
            finding, NULL,
            outcome_text(outcome,
                         "During the outage, writes went to table %s in %s. That is a separate "
                         "table and no replica, so it has none of the failed Region's items.",
                         foreign.name, outcome->scenario->cluster.region[foreign.other].name),
            "Make it one global table with a replica in each Region.");
    const struct check_problem doubt = {CHECK_UNKNOWN, .metric = METRIC_FAILOVER};
    if (!outcome_has_check(outcome, CHECK_RECOVERY))
        return; /* `load` has these doubts then */
    if (measure_lacks_operations(outcome) || untested_lacks_sandbox(outcome))
        check_add(finding, doubt);
    else if (measure_doubts_operations(outcome))
        add_by_name(finding, untested, doubt);
}

static void judge_runbook(struct check_finding *finding)
{
    const struct evidence *evidence = finding->outcome->evidence;
    for (uint32_t i = 0; i < evidence->event_count; i++)
        if (strcmp(evidence->events[i].kind, EVIDENCE_RUNBOOK_FAILED) == 0)
            check_add(finding,
                      (struct check_problem){
                          CHECK_FAILED, .text = evidence->events[i].text,
                          .advice =
                              "Read that command's output. It must not need the failed Region, "
                              "so use the surviving Region's STS, and try ARC's endpoints in turn.",
                          .metric = SCENARIO_METRIC_COUNT, .cause = CHECK_CAUSE_RUNBOOK,
                          .margin_ns = INFINITY, .has_output = true});
}

/* Returns when a change of Route 53's records first got through, or UINT64_MAX. A runbook that has
 * failed on the empty Route 53 of the emulator is taken to have wanted one from the start. */
static uint64_t find_record_change_ns(const struct outcome *outcome)
{
    const struct needs *needs = &outcome->evidence->needs;
    const struct blame *of_runbook = blame_of(outcome, BLAME_RUNBOOK, SCENARIO_REGION_ALL);
    if (of_runbook != NULL && of_runbook->kind == NEED_UNSIMULATED)
        return 0;
    needs_each_failure(failure, needs)
        if (failure->kind == NEED_UNSIMULATED && needs->at[failure->need].operation != NULL &&
            strcmp(needs->at[failure->need].operation, NEED_ROUTE53_CHANGE) == 0)
            return failure->at_ns;
    return UINT64_MAX;
}

/* On AWS, a change during the outage might have moved the users. So no failure stands then. */
static void judge_record_changes(struct check_finding *finding)
{
    const struct evidence_fault *outage = measure_find_outage(finding->outcome);
    const uint64_t changed_ns = find_record_change_ns(finding->outcome);
    if (outage == NULL || changed_ns == UINT64_MAX)
        return;
    if (outage->to_ns == 0 || changed_ns < outage->to_ns)
        finding->count = 0;
    add_doubt(
        finding, NULL,
        "Your code moves users by changing Route 53's records, and Tidemark does not "
        "simulate such changes.",
        "Move users with health checks or with ARC's routing controls. Unlike Route 53's API, "
        "these work while us-east-1 is down.");
}

void check_of_recovery(struct check_finding *finding)
{
    struct outcome *outcome = finding->outcome;
    struct untested_names untested = {0};
    const struct check_finding of_thresholds = *finding;
    if (!outcome_is_program(outcome) && !outcome_has_check(outcome, CHECK_RECOVERY))
        return; /* a built-in workload is no code of the user's to warn of */
    *finding = (struct check_finding){outcome, .check = CHECK_RECOVERY};
    for (size_t i = 0; i < OPERATION_OUTCOME_COUNT; i++)
        finding->checked += outcome->operations.figures.counts[i];
    judge_untested(finding, &untested);
    judge_runbook(finding);
    check_each_problem(problem, &of_thresholds)
        add_by_name(finding, &untested, *problem);
    for (uint8_t name = 0; name < outcome->operations.naming.count; name++)
        if (!(untested.chosen >> name & 1))
            judge_name(finding, name);
    judge_evidence(finding, &untested);
    judge_record_changes(finding);
}
