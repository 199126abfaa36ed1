/* SPDX-License-Identifier: Apache-2.0 */
/* Decides which causes a run needs, and finds those of wrong data. */

#include "chaos/report/summary/causes.h"

#include "chaos/base/text/json_get.h"
#include "chaos/checker/checks/checks.h"
#include "chaos/checker/judge.h"
#include "chaos/checker/measure/measure.h"
#include "chaos/report/summary/needs.h"
#include "conflict/base/alloc.h"
#include "conflict/base/numbers.h"

/* ---- Wrong data ---- */

/* Counts the writes that the Region which came back has overwritten. If writes conflicted even
 * before the outage, the failback explains none. */
static uint64_t count_failback_overwrites(const struct summary *summary)
{
    const json_t *counts = note_find(summary->notes, NOTE_OVERWRITTEN_WHEN);
    return json_get_whole(counts, "before") == 0 ? json_get_whole(counts, "failback") : 0;
}

void causes_add_early_failback(struct summary *summary, struct operation failures)
{
    const struct outcome *outcome = summary->outcome;
    note_add(summary, NOTE_CAUSE_EARLY_FAILBACK,
             facts_region(outcome, summary_struck_region(outcome)), (uint32_t)failures.count,
             note_duration(failures.end_ns - failures.start_ns),
             operation_texts_get(&outcome->evidence->operations.errors, failures.error),
             count_failback_overwrites(summary));
}

static uint64_t least_of(const struct summary *summary, enum scenario_metric metric)
{
    return (uint64_t)measure(summary->outcome, metric).least;
}

static void add_overwrites(struct summary *summary)
{
    const uint64_t of_failback = count_failback_overwrites(summary);
    if (of_failback > 0)
        causes_add_early_failback(summary, (struct operation){0});
    note_add(summary, NOTE_CAUSE_OVERWRITES,
             numbers_since(of_failback, least_of(summary, METRIC_LOST_UPDATES)));
}

static void add_lag(struct summary *summary, enum scenario_metric count)
{
    note_add(summary, NOTE_CAUSE_LAG, least_of(summary, count));
}

/* Names the likeliest harm, but gives no advice on it. Only the check knows what it has found: it
 * may excuse losses, or have crashed. */
static void explain_check(struct summary *summary)
{
    const struct outcome *outcome = summary->outcome;
    if (outcome->affected.counts[HARM_DROPPED][false] > 0)
        return;
    summary->topic = "check";
    const uint64_t repeated = least_of(summary, METRIC_REPEATED_WRITES);
    uint64_t unacknowledged = outcome->accounting.all.counts[ACCOUNTING_NOT_ACKNOWLEDGED];
    numbers_raise(&unacknowledged, repeated);
    const size_t first = json_array_size(summary->notes);
    if (least_of(summary, METRIC_LOST_UPDATES) > 0)
        add_overwrites(summary);
    else if (note_add(summary, NOTE_CAUSE_UNACKNOWLEDGED, unacknowledged, repeated) == NULL)
        add_lag(summary, METRIC_RPO_COUNT);
    for (size_t i = first; i < json_array_size(summary->notes); i++)
        note_set_text(
            json_array_get(summary->notes, i), "advice",
            "Read your check's output, and fix what it reports. If the check fails only because "
            "the outage lost writes, make it skip those. The file $TIDEMARK_LOST lists them.");
}

/* The failback explains a table's overwrites only if it has caused at least as many. */
static void explain_wrong_data(struct summary *summary, enum scenario_check check,
                               struct check_problem *problem)
{
    const enum scenario_metric metric = problem->metric;
    summary->topic = "causes";
    summary->problem = problem;
    summary->about = metric < SCENARIO_METRIC_COUNT ? scenario_metric_name(metric) : NULL;
    if (metric == METRIC_MISSING)
        add_overwrites(summary);
    if (metric == METRIC_MISSING || metric == METRIC_RPO_COUNT || metric == METRIC_RPO_TIME)
        add_lag(summary, METRIC_RPO_COUNT);
    else if (scenario_metric_is_stranded(metric))
        add_lag(summary, METRIC_STRANDED_COUNT);
    else if (metric == METRIC_AT_RISK_COUNT || metric == METRIC_AT_RISK_TIME)
        add_lag(summary, METRIC_AT_RISK_COUNT);
    else if (metric == METRIC_STRAYS)
        note_add(summary, NOTE_CAUSE_STRAYS, least_of(summary, metric));
    else if (metric == METRIC_LOST_UPDATES && problem->threshold == NULL &&
             count_failback_overwrites(summary) >= problem->count)
        causes_add_early_failback(summary, (struct operation){0});
    else if (problem->checker != NULL && problem->checker->checker == CHECKER_USER)
        explain_check(summary);
    else if (problem->cause != NULL && strcmp(problem->cause, CHECK_CAUSE_SCALE_OUT) == 0)
        summary_blames(summary, BLAME_SCALE_OUT);
    else if (problem->cause != NULL && strcmp(problem->cause, CHECK_CAUSE_RUNBOOK) == 0)
        summary_blames(summary, BLAME_RUNBOOK);
    else if (problem->cause != NULL && strcmp(problem->cause, CHECK_CAUSE_HELD_UP) == 0)
        summary_blames(summary, BLAME_TRIGGER);
    else if (check == CHECK_RESPONSES)
        summary_blames(summary, BLAME_OPERATIONS);
    summary->problem = NULL;
    summary->about = NULL;
}

/* ---- A slow failover ---- */

static bool times_failover(enum scenario_metric metric)
{
    return metric == METRIC_FAILOVER || metric == METRIC_USER_OUTAGE ||
           metric == METRIC_ERROR_SPAN || metric == METRIC_TAKEOVER;
}

/* Lists the measurements of the failover that did not pass, and finds their tightest threshold. The
 * list is empty if there is only a doubt, and the failover was not seen to be slow. */
static json_t *list_failed_measurements(const struct outcome *outcome, uint64_t *ret_limit_ns)
{
    json_t *names = json_array();
    bool failed = measure_find_unrecovered(outcome) != NULL;
    *ret_limit_ns = UINT64_MAX;
    if (failed)
        json_array_append_new(names, json_string(scenario_metric_name(METRIC_FAILOVER)));
    for (uint32_t i = 0; i < outcome->expect_count; i++) {
        const struct outcome_expect *found = &outcome->expects[i];
        const enum scenario_metric metric = found->expect->metric;
        if (found->compared == THRESHOLD_HOLDS ||
            (!times_failover(metric) && metric != METRIC_FAILED_OVER))
            continue;
        json_array_append_new(names, json_string(scenario_metric_name(metric)));
        failed |= metric == METRIC_FAILED_OVER ? outcome->worst_outage.conduct > FAILOVER_IDLE
                                               : found->compared == THRESHOLD_BROKEN;
        if (metric != METRIC_FAILED_OVER && found->expect->comparison != SCENARIO_AT_LEAST)
            numbers_lower(ret_limit_ns, (uint64_t)found->expect->limit);
    }
    if (!failed)
        json_array_clear(names);
    return names;
}

/* Whether the load balancer has sent a user to another Region during the outage. */
static bool has_users_elsewhere(const struct causes *causes)
{
    return (operation_log_regions(evidence_requests(causes->outcome->evidence),
                                  causes->outage.from_ns, causes->outage.to_ns) &
            ~(UINT64_C(1) << causes->lost)) != 0;
}

/* A service's health checks read in all Regions, so only its writes show a failover of its own. */
static void read_journal(struct causes *causes)
{
    const struct outcome *outcome = causes->outcome;
    const struct evidence *evidence = outcome->evidence;
    causes->went_elsewhere =
        evidence->tally.mistakes + evidence->tally.unknown_regions.requests > 0;
    for (uint32_t i = 0; i < outcome->history.count; i++) {
        const struct history_op *op = &outcome->history.ops[i];
        if (op->invoke_ns < causes->outage.from_ns || op->invoke_ns >= causes->outage.to_ns)
            continue;
        bool elsewhere = op->region != causes->lost;
        causes->felt |= !elsewhere && failover_counts(op) && !rto_was_available(op);
        causes->went_elsewhere |= elsewhere;
        causes->own_failover |= elsewhere && history_is_good(op) &&
                                (!outcome_has_service(outcome) || failover_is_write(op));
    }
    causes->own_failover &= !has_users_elsewhere(causes);
    for (uint32_t i = 0; i < evidence->calls_count; i++)
        causes->own_failover |= evidence->calls[i].from == causes->lost &&
                                evidence->calls[i].to != causes->lost &&
                                evidence->calls[i].count > 0;
}

/* One failover has one set of causes, which all problems about its measurements share. */
static void give_time_cause(struct summary *summary, json_t *cause, json_t *measurements)
{
    json_object_set_new(cause, "about", json_copy(measurements));
    checks_each(finding, summary->outcome)
        check_each_problem(problem, finding)
            if (problem->metric < SCENARIO_METRIC_COUNT &&
                note_has(cause, "about", scenario_metric_name(problem->metric)))
                summary_give_cause(summary, problem, cause);
}

static void explain_failover(struct summary *summary, const struct evidence_fault *fault)
{
    const struct outcome *outcome = summary->outcome;
    struct causes causes = {summary,
                            outcome,
                            {fault->from_ns, fault->to_ns},
                            .lost = summary_struck_region(outcome),
                            .felt = measure_stops_region(fault)};
    json_t *about cleanup(json_decrefp) = list_failed_measurements(outcome, &causes.limit_ns);
    const size_t first = json_array_size(summary->notes);
    if (json_array_size(about) == 0 || fault->to_ns <= fault->from_ns)
        return;
    read_journal(&causes);
    causes_read_routing(&causes);
    causes.own_failover &= !causes.routing.died; /* its calls elsewhere were from another time */
    causes_read_operations(&causes);
    causes.has_need = summary_blames(summary, BLAME_OPERATIONS);
    summary_throttling(summary, NOTE_CAUSE_THROTTLED, causes.outage);
    causes.lacks_replica = causes_of_replicas(&causes);
    bool of_some = causes_of_names(&causes);
    if (outcome_has_service(outcome) && !(of_some && causes.own_failover))
        causes_of_routing(&causes);
    causes_of_pinning(&causes);
    if (!causes_of_wait(&causes) && !outcome_has_service(outcome) && causes.felt &&
        !causes.went_elsewhere && json_array_size(summary->notes) == first)
        note_add(summary, NOTE_CAUSE_NO_FAILOVER, facts_region(outcome, causes.lost));
    causes_of_failback(&causes);
    for (size_t i = first; i < json_array_size(summary->notes); i++)
        give_time_cause(summary, json_array_get(summary->notes, i), about);
    summary->has_time_cause = json_array_size(summary->notes) > first;
    causes_add_last_name(&causes);
}

/* Whether it is a drill's run, or a run of a drill's scenario, which has one outage. */
static bool is_like_drill(const struct outcome *outcome)
{
    const struct evidence *evidence = outcome->evidence;
    uint32_t stops = 0;
    for (uint32_t i = 0; i < evidence->fault_count; i++)
        stops += measure_stops_region(&evidence->faults[i]);
    return evidence_is_of_drill(evidence) ||
           (!evidence->ongoing && outcome_has_threshold(outcome, METRIC_SURVIVED) && stops <= 1);
}

void summary_causes(struct summary *summary)
{
    const struct outcome *outcome = summary->outcome;
    const struct evidence *evidence = outcome->evidence;
    const struct evidence_fault *fault = measure_find_outage(outcome);
    if (!is_like_drill(outcome) || fault == NULL || outcome->exit == OUTCOME_PASS ||
        outcome->exit == OUTCOME_HARNESS)
        return;
    summary->topic = "causes";
    if (evidence->crashed_ns != 0 || measure_find_instance_crash(outcome) != NULL) {
        summary_blames(summary, BLAME_CRASH);
        return;
    }
    if (!outcome->overloaded)
        explain_failover(summary, fault);
    checks_each(finding, outcome)
        check_each_problem(problem, finding)
            if (problem->result == CHECK_FAILED && problem->waiver == NULL)
                explain_wrong_data(summary, finding->check, problem);
}

void summary_replace_guesses(struct summary *summary)
{
    if (!summary->has_time_cause && !summary->outcome->overloaded)
        return;
    json_each(note, summary->notes) {
        const struct note_row *row = note_row_of(note);
        bool of_time = note_has(note, "topics", "operations");
        for (enum scenario_metric metric = 0; metric < SCENARIO_METRIC_COUNT; metric++)
            of_time |= (times_failover(metric) || metric == METRIC_FAILED_OVER) &&
                       note_has(note, "about", scenario_metric_name(metric));
        if (!of_time || row->kind != NOTE_KIND_DOUBT || row->use != NOTE_USE_REASON)
            continue;
        note_set_text(note, "advice",
                      summary->has_time_cause ? "Fix the cause first." : JUDGE_OVERLOAD_ADVICE);
        if (summary->has_time_cause)
            json_object_set_new(note, "implied", json_true());
    }
}
