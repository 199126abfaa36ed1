/* SPDX-License-Identifier: Apache-2.0 */
/* `failed_over`. The journal shows what the program did with each table during an outage. This file
 * adds what the journal cannot show: the homes of the items, and the users of a dead instance. The
 * measurement is never false, because the program might have failed over in a longer outage.
 * `survived` also judges the outages in which a program need not move. */

#include <string.h>

#include "chaos/checker/measure/measure.h"
#include "conflict/base/numbers.h"

/* Whether the table has items of the stopped home, and none was written elsewhere meanwhile. */
static bool has_home_stayed(const struct takeover_counts *counts, const char *table,
                            const struct failover_outage *outage)
{
    bool is_home = false;
    for (uint32_t i = 0; i < counts->tally_count; i++) {
        const struct takeover_tally *tally = &counts->tallies[i];
        if (tally->class == HOME_NO_RULE || strcmp(tally->table, table) != 0)
            continue;
        is_home |= tally->home == outage->region;
        if ((tally->home == outage->region || tally->move != 0) &&
            tally->region != outage->region && tally->class != HOME_FORWARDED &&
            tally->first_ns < outage->to_ns && tally->last_ns >= outage->from_ns)
            return false;
    }
    return is_home;
}

/* Whether users had errors in the stopped Region during the outage's last second. */
static bool have_users_stayed(const struct outcome *outcome, const struct failover_outage *outage)
{
    const struct operation_log *log = evidence_requests(outcome->evidence);
    uint64_t asked_ns = 0, bad_ns = 0;
    for (uint32_t i = operation_log_find(log, outage->from_ns);
         i < log->count && !failover_is_pause(outage->to_ns, log->rows[i].end_ns); i++) {
        const struct operation *row = &log->rows[i];
        numbers_raise(&asked_ns, row->end_ns);
        if (row->region == outage->region && row->start_ns < outage->to_ns &&
            user_is_bad(measure_user_kind(outcome, row)))
            numbers_raise(&bad_ns, row->end_ns);
    }
    numbers_lower(&asked_ns, outage->to_ns);
    return bad_ns > outage->from_ns && !failover_is_pause(bad_ns, asked_ns);
}

bool measure_waits_on_purpose(const struct outcome *outcome, const char *table)
{
    const struct scenario_workload *workload = &outcome->scenario->workload;
    for (uint32_t i = 0; i < workload->no_failover.count; i++)
        if (strcmp(workload->no_failover.at[i], table) == 0)
            return true;
    return false;
}

void measure_keep_worst(struct failover_outage *worst, struct failover_outage outage)
{
    if (outage.conduct > worst->conduct)
        *worst = outage;
}

void measure_note_outage(void *context, struct failover_outage outage)
{
    struct outcome *outcome = context;
    if (outage.table == 0) {
        if (have_users_stayed(outcome, &outage))
            outage.conduct = FAILOVER_USERS_STAYED;
        measure_keep_worst(&outcome->worst_outage, outage);
        return;
    }
    const char *table = outcome->versions->names[outage.table].text;
    if (outage.conduct == FAILOVER_MOVED && outage.blocked &&
        has_home_stayed(&outcome->evidence->homes.counts, table, &outage))
        outage.conduct = FAILOVER_HOME_STAYED;
    measure_keep_worst(&outcome->tables[outage.table].worst_outage, outage);
    if (!measure_waits_on_purpose(outcome, table))
        measure_keep_worst(&outcome->worst_outage, outage);
}

struct pauses {
    struct outcome *outcome;
    bool met_strong; /* a strong table was tried in one; the tables are reported first */
};

static void note_pause(void *context, struct failover_outage outage)
{
    struct pauses *pauses = context;
    const struct versions *versions = pauses->outcome->versions;
    bool strong = outage.table != 0 &&
                  versions->tables[versions->names[outage.table].table].final.ever_strong;
    pauses->met_strong |= strong;
    if (strong || (outage.table == 0 && pauses->met_strong))
        measure_note_outage(pauses->outcome, outage);
}

void measure_paused_regions(struct outcome *outcome)
{
    const struct evidence *evidence = outcome->evidence;
    struct rto_fault *pauses =
        arena_array(&outcome->arena, struct rto_fault, evidence->fault_count + 1);
    uint32_t count = 0;
    for (uint32_t i = 0; i < evidence->fault_count; i++) {
        const struct evidence_fault *fault = &evidence->faults[i];
        if (fault->verb == VERB_REPLICATION_PAUSE && !fault->refused &&
            evidence_fault_scope(fault) == NULL)
            pauses[count++] =
                (struct rto_fault){fault->from_ns, fault->to_ns != 0 ? fault->to_ns : UINT64_MAX,
                                   fault->regions, .stops = true};
    }
    struct stops stops cleanup(stops_deinit);
    stops_init(&stops, pauses, count);
    if (outcome->tables != NULL)
        outages_measure(&outcome->history, &stops, 0, note_pause,
                        &(struct pauses){.outcome = outcome});
}

const struct failover_outage *measure_worst_outage(const struct outcome *outcome, const char *table)
{
    return table == NULL ? &outcome->worst_outage
                         : &measure_find_table(outcome, table)->worst_outage;
}

struct range measure_of_failed_over(const struct outcome *outcome,
                                    const struct scenario_expect *expect)
{
    return measure_worst_outage(outcome, expect->table)->conduct == FAILOVER_MOVED
               ? range_exact(1)
               : range_unknown(RANGE_OUTAGE);
}

static bool is_under_fault(const struct evidence *evidence, const struct balancer_event *event)
{
    for (uint32_t i = 0; i < evidence->fault_count; i++) {
        const struct evidence_fault *fault = &evidence->faults[i];
        if (measure_may_hurt(fault) && fault->regions >> event->region & 1 &&
            fault->from_ns <= event->at_ns && (fault->to_ns == 0 || event->at_ns < fault->to_ns))
            return true;
    }
    return false;
}

const struct evidence_fault *measure_find_outage(const struct outcome *outcome)
{
    const struct evidence *evidence = outcome->evidence;
    for (uint32_t i = 0; i < evidence->fault_count; i++)
        if (measure_stops_region(&evidence->faults[i]))
            return &evidence->faults[i];
    return evidence->fault_count > 0 ? evidence->faults : NULL;
}

const struct balancer_event *measure_find_instance_crash(const struct outcome *outcome)
{
    unsigned down = 0;
    balancer_log_each(event, &outcome->evidence->balancer_log) {
        balancer_event_track(event, BALANCER_DOWN, &down);
        if (event->kind == BALANCER_CRASHED &&
            (down >> event->region & 1 || !is_under_fault(outcome->evidence, event)))
            return event;
    }
    return NULL;
}

/* Asks for no try during a stop, because a try that fails to connect is not in the journal. */
struct range measure_of_survived(const struct outcome *outcome)
{
    const struct evidence *evidence = outcome->evidence;
    uint64_t from_ns = UINT64_MAX, to_ns = 0, first_ns = UINT64_MAX, last_good_ns = 0;
    bool stopped = false;
    if (evidence->crashed_ns != 0 || measure_find_instance_crash(outcome) != NULL)
        return range_exact(0);
    for (uint32_t i = 0; i < evidence->fault_count; i++) {
        const struct evidence_fault *fault = &evidence->faults[i];
        /* Leave out a runbook's switch, because the users may stay in their new Region for good. */
        if (!measure_may_hurt(fault) ||
            (to_ns != 0 && fault->verb == VERB_ROUTE_OFF && evidence_fault_is_commanded(fault)))
            continue;
        numbers_lower(&from_ns, fault->from_ns);
        numbers_raise(&to_ns, fault->to_ns != 0 ? fault->to_ns : UINT64_MAX);
        stopped |= measure_stops_region(fault);
    }
    bool has_ended = evidence->exited || evidence->requests_due > 0;
    if (to_ns == 0 || !has_ended || !evidence->notes_crashes)
        return range_unknown(RANGE_NOTHING_TO_MEASURE);
    for (uint32_t i = 0; i < outcome->history.count; i++) {
        const struct history_op *op = &outcome->history.ops[i];
        if (!failover_is_write(op) || op->invoke_ns < from_ns)
            continue;
        numbers_lower(&first_ns, op->invoke_ns);
        numbers_raise(&last_good_ns, op->outcome == HISTORY_OK ? op->invoke_ns : 0);
    }
    operations_each(row, &evidence->operations)
        numbers_lower(&first_ns, row->end_ns > from_ns ? row->start_ns : UINT64_MAX);
    numbers_raise(&last_good_ns, outcome->operations.figures.last_success_ns);
    return (stopped || first_ns < to_ns) && last_good_ns >= to_ns
               ? range_exact(1)
               : range_unknown(RANGE_STOPPED_WRITING);
}
