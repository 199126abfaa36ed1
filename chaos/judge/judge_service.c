/* SPDX-License-Identifier: Apache-2.0 */
/* The parts of the verdict's sentence that tell how clients were served. */

#include <inttypes.h>

#include "chaos/judge/judge.h"
#include "chaos/judge/measure.h"

static void say_time(const char *before, uint64_t ns, struct buf *to)
{
    buf_printf(to, "%s%s", before, measure_text(METRIC_FAILOVER, measure_time(ns)).text);
}

void judge_say_stuck(const struct outcome *outcome, struct buf *to)
{
    const struct failover_figures *failover = &outcome->failover;
    if (outcome->versions == NULL)
        return;
    uint16_t table = outcome->history.ops[failover->slowest_op].table;
    if (table == HISTORY_TABLE_NONE)
        return;
    buf_printf(to, " to table %s", outcome->versions->names[table].text);
    if (failover->stuck_tables > 1)
        buf_printf(to, " and %u more", failover->stuck_tables - 1);
}

void judge_say_throttled(const struct outcome *outcome, struct buf *to)
{
    uint32_t count = outcome->failover.throttled_items;
    buf_printf(to, "%u item%s sent", count, plural(count));
    judge_say_stuck(outcome, to);
    /* A batch does not say why it gives a key back: its range may have had no leader. */
    buf_printf(to, " %s %s and not written afterwards", count == 1 ? "was" : "were",
               outcome->tally.unprocessed > 0 ? "turned away" : "throttled");
    if (outcome->failover.given_up > count)
        buf_append_text(to, ", and perhaps more");
}

void judge_say_table(const struct outcome *outcome, const char *before, uint16_t table,
                     const char *after, struct buf *to)
{
    if (outcome->versions == NULL || table == HISTORY_TABLE_NONE)
        buf_printf(to, "%s a table%s", before, after);
    else
        buf_printf(to, "%s table %s%s", before, outcome->versions->names[table].text, after);
}

/* Whether a request that was refused whole names this table and another, or has a check. */
static bool failed_with_others(const struct history *history, uint16_t table)
{
    for (uint32_t i = 0; i < history->count; i++) {
        const struct history_op *op = &history->ops[i], *before = i > 0 ? op - 1 : op;
        if (op->outcome == HISTORY_OK || history_is_mistake(op))
            continue;
        if ((op->table == table && op->checked != 0) ||
            (history_share_request(op, before) && before->outcome != HISTORY_OK &&
             (op->table == table) != (before->table == table)))
            return true;
    }
    return false;
}

/* A healthy table's requests fail too, if they also name a table that has a fault. */
static void say_failed_table(const struct outcome *outcome, const char *before, uint16_t table,
                             const char *after, struct buf *to)
{
    judge_say_table(outcome, before, table, after, to);
    if (failed_with_others(&outcome->history, table))
        buf_append_text(to, " (the cause may be another table of those requests)");
}

/* The table that lacked its KMS key; HISTORY_TABLE_NONE if several did. */
static uint16_t find_keyless(const struct versions *versions)
{
    uint16_t name = 0;
    for (uint32_t i = 1; versions != NULL && i < versions->table_count; i++)
        if (versions->tables[i].final.keyless.regions != 0 && versions->tables[i].name != name)
            name = name == 0 ? versions->tables[i].name : HISTORY_TABLE_NONE;
    return name == 0 ? HISTORY_TABLE_NONE : name;
}

void judge_say_failover_doubt(const struct outcome *outcome, struct buf *to)
{
    const struct failover_figures *failover = &outcome->failover;
    if (failover->waiting > 0) {
        buf_append_text(to, "a write is still waiting for its answer");
    } else if (failover->last_failed && failover->withheld == WITHHELD_NONE) {
        buf_append_text(to, "a write failed, and its table has taken none since");
    } else if (failover->cut_off) {
        buf_append_text(to, "the wait may have begun before the time that was judged");
    } else if (failover->unended) {
        uint16_t table = failover->unended_outage.table;
        if (outcome->versions == NULL || table == HISTORY_TABLE_NONE)
            buf_append_text(to, "reads or health checks failed or hung, and no write followed");
        else
            say_failed_table(outcome, "reads of", table,
                             " failed or hung, and no write to it followed", to);
    } else if (failover->untried) {
        enum scenario_verb verb = measure_deciding_stop(outcome)->verb;
        buf_append_text(to, "no write has succeeded or failed since ");
        if (scenario_verb_has(verb, VERB_KILLS | VERB_PAUSES))
            buf_append_text(to, "a Region stopped");
        else
            buf_printf(to, "the fault %s began", scenario_verb_info(verb)->name);
    } else if (failover->withheld == WITHHELD_UNJUDGED || failover->cause == FAILOVER_UNJUDGED) {
        buf_append_text(to, outcome->unjudged.doubt);
    } else if (failover->withheld == WITHHELD_RETRIED) {
        say_failed_table(outcome, "some writes to", failover->withheld_table,
                         " failed, and the later ones do not prove their recovery", to);
    } else if (failover->withheld == WITHHELD_FOR_READS) {
        say_failed_table(outcome, "failed reads were not seen to recover on",
                         failover->withheld_table, ", so more writes may have been held back", to);
    } else if (failover->withheld != WITHHELD_NONE) {
        static const char *const reasons[] = {
            [WITHHELD_FOR_ITEMS] =
                "the new Region repeatedly missed writes or failed conditions in requests to",
            [WITHHELD_IN_REGION] =
                "no retry shows that the clients of a failed Region moved their writes to",
            [WITHHELD_AT_FAILURE] = "a failure, a fault or a move came with the last write to",
            [WITHHELD_CHECK] = " was unusable after the last transaction that checked",
            [WITHHELD_FOR_KEY] = " was unusable in the Region of the last write to"};
        if (failover->withheld == WITHHELD_CHECK || failover->withheld == WITHHELD_FOR_KEY)
            judge_say_table(outcome, "the KMS key of", find_keyless(outcome->versions), "", to);
        judge_say_table(outcome, reasons[failover->withheld], failover->withheld_table,
                        ", so more writes may have been held back", to);
    } else if (failover->cause == FAILOVER_HELD) {
        judge_say_table(outcome, "writes to", failover->cause_table,
                        " may have been held back after a failed request or a fault", to);
    } else if (failover->cause == FAILOVER_MISSED) {
        say_failed_table(outcome, "requests to", failover->cause_table,
                         " missed writes or failed their conditions in the new Region", to);
    } else if (failover->cause == FAILOVER_RETRIED) {
        say_failed_table(outcome, "some writes to", failover->cause_table,
                         " failed, and the next good answers do not prove their recovery", to);
    } else if (failover->cause == FAILOVER_REREAD) {
        say_failed_table(outcome, "a write may have waited for the failed reads of",
                         failover->cause_table, "", to);
    } else if (failover->cause == FAILOVER_KEY) {
        judge_say_table(outcome, "writes or checks of", failover->cause_table,
                        " paused or failed their conditions, perhaps for lack of a KMS key", to);
    } else if (failover->idle) {
        buf_printf(to, "the program sent no %swrite",
                   outcome->tally.table_count > 0 ? "judged " : "");
        if (failover->cause == FAILOVER_READ && failover->cause_table != HISTORY_TABLE_NONE)
            judge_say_table(outcome, " to", failover->cause_table, "", to);
        buf_append_text(to, " for a while, and may have had none to send");
    } else {
        buf_append_text(to, "a write after a pause may be a retry or a new write of its item");
    }
}

static void say_item_doubt(const struct outcome *outcome, struct buf *to)
{
    uint32_t never = outcome->failover.items.never;
    if (never > 0)
        buf_printf(to, "%u item%s never written again", never, never == 1 ? " was" : "s were");
    else if (failover_is_open(&outcome->failover))
        judge_say_failover_doubt(outcome, to);
    else
        buf_append_text(to, "an item may have waited in a read or health check before its write");
}

static void say_failover(const struct outcome *outcome, struct buf *to)
{
    const struct failover_figures *failover = &outcome->failover;
    if (failover->tries == failover->bad_tries)
        return;
    if (failover->throttled_items > 0) {
        buf_append_text(to, ", ");
        judge_say_throttled(outcome, to);
        return;
    }
    if (failover->slowest_ns == RTO_NEVER) {
        uint64_t at_ns = outcome->history.ops[failover->slowest_op].intended_ns;
        buf_append_text(to, ", writes");
        judge_say_stuck(outcome, to);
        say_time(" did not recover from a failure at ",
                 at_ns > outcome->began_ns ? at_ns - outcome->began_ns : 0, to);
        if (failover->stuck_tables > 0 && failover->others_ns > 0)
            say_time(", other tables waited up to ", failover->others_ns, to);
        return;
    }
    if (failover_is_open(failover)) {
        say_time(", failover time at least ", failover->surely_ns, to);
        return;
    }
    if (failover_all_ended(failover) && failover->bad_tries == 0 && !failover->unmatched) {
        say_time(", no write took longer than ", failover->slowest_ns, to);
    } else if (failover->surely_ns < failover->slowest_ns) {
        say_time(", failover time between ", failover->surely_ns, to);
        say_time(" and ", failover->slowest_ns, to);
    } else {
        say_time(", failover time ", failover->slowest_ns, to);
    }
    if (failover->cause != FAILOVER_WRITE && failover->cause < FAILOVER_HELD)
        buf_printf(to, " (from %s)",
                   failover->cause == FAILOVER_READ ? "a failed read or health check"
                                                    : "the fault or a write during it");
    if (failover_omits_reads(failover)) {
        judge_say_table(outcome, " (not counting reads of", failover->health_checks.table, "", to);
        say_time(" that failed for ", failover->health_checks.ns, to);
        buf_append_text(to, " and look like health checks)");
    }
    if (failover->given_up > 0)
        buf_printf(to, ", %u failed write%s given up", failover->given_up,
                   plural(failover->given_up));
    if (failover_may_omit_wait(failover))
        buf_append_text(to, ", perhaps a longer wait after a failure without a traceable retry");
}

static void say_users(const struct outcome *outcome, struct buf *to)
{
    const struct user_figures *users = &outcome->users;
    bool sure = measure_user_doubt(outcome) == NULL;
    if (users->bad > 0)
        say_time(sure ? ", users' outage " : ", users' outage at least ",
                 users->outage.to_ns - users->outage.from_ns, to);
    else
        buf_append_text(to, sure ? ", users had no errors" : ", users' outage not known");
    if (users->crashed != 0)
        buf_append_text(to, ", a copy of the service failed by itself");
    if (users->move_unseen)
        buf_append_text(to, ", the cost of the users' move not known");
}

/* Built-in clients stay with their Region, so the slowest write alone would hide their outage. */
void judge_say_service(const struct outcome *outcome, struct buf *to)
{
    const struct scenario_expect rto = {.metric = METRIC_RTO, .region = SCENARIO_REGION_ALL};
    const struct measure_bounds bounds = measure_bounds(outcome, &rto);
    uint64_t rto_ns = bounds.most_ns;
    say_failover(outcome, to);
    if (outcome->tally.unprocessed > 0)
        buf_printf(to, ", %" PRIu64 " item%s left unprocessed by batches",
                   outcome->tally.unprocessed, plural(outcome->tally.unprocessed));
    if (outcome_has_service(outcome))
        say_users(outcome, to);
    if (outcome_is_program(outcome))
        return;
    if (rto_ns == RTO_NEVER)
        buf_append_text(to, ", RTO not seen");
    else if (rto_ns > 0)
        say_time(bounds.least_ns < rto_ns ? ", RTO at most " : ", RTO ", rto_ns, to);
}

static const char *outage_doubt(const struct outcome *outcome, const struct scenario_expect *expect,
                                uint64_t most_ns)
{
    for (uint32_t i = 0; i < outcome->rto.count && expect->metric != METRIC_CATCH_UP; i++) {
        const struct rto_row *row = &outcome->rto.rows[i];
        if (!measure_selects(expect, row->region, row->class))
            continue;
        if (row->unjudged)
            return outcome->unjudged.doubt;
        if (row->partial)
            return "pages or batches were served only in part";
        if (row->spared && expect->metric == METRIC_RTO && row->rto_ns == most_ns)
            return "the next good answers were for other requests, or from DAX";
    }
    if (expect->metric == METRIC_CATCH_UP)
        return most_ns == RTO_UNKNOWN
                   ? "nobody asked the Region again, or one of its faults has no known end"
                   : "nobody asked the Region in between, or a lesser fault followed its stop";
    return most_ns == RTO_UNKNOWN
               ? "nobody asked the Region again for long enough to see it recover"
               : "nobody asked the Region in between";
}

bool judge_say_bounds(const struct outcome *outcome, const struct scenario_expect *expect,
                      struct buf *to)
{
    const struct measure_bounds bounds = measure_bounds(outcome, expect);
    if (!bounds.measured || bounds.least_ns == bounds.most_ns)
        return false;
    say_time("at least ", bounds.least_ns, to);
    if (bounds.most_ns < RTO_UNKNOWN)
        say_time(" and at most ", bounds.most_ns, to);
    if (scenario_metric_is_of_homes(expect->metric)) {
        judge_say_homes_doubt(outcome, expect, to);
        return true;
    }
    buf_append_text(to, ": ");
    if (expect->metric == METRIC_FAILOVER && !outcome_has_service(outcome))
        judge_say_failover_doubt(outcome, to);
    else if (expect->metric == METRIC_FAILOVER || expect->metric == METRIC_USER_OUTAGE)
        buf_append_text(to, measure_user_doubt(outcome));
    else if (expect->metric == METRIC_BOTH_WROTE)
        buf_append_text(to, outcome->users.move_unseen ? outcome->users.move_unseen
                                                       : "not all writes could be judged");
    else if (expect->metric == METRIC_LAG)
        buf_append_text(to, "a Region was down while it may have had writes to send");
    else if (expect->metric == METRIC_ITEM_FAILOVER)
        say_item_doubt(outcome, to);
    else
        buf_append_text(to, outage_doubt(outcome, expect, bounds.most_ns));
    return true;
}

static bool is_struck(const struct outcome *outcome, uint64_t at_ns, uint32_t *last)
{
    for (uint32_t i = 0; i < outcome->fault_count; i++) {
        uint32_t at = (*last + i) % outcome->fault_count; /* it is mostly the one of before */
        const struct outcome_fault *fault = &outcome->faults[at];
        if (!measure_may_hurt(fault) || at_ns < fault->from_ns ||
            (fault->to_ns != 0 && at_ns > fault->to_ns))
            continue;
        *last = at;
        return true;
    }
    return false;
}

struct served {
    uint64_t begun, answered;
};

/* Where nothing was done, that nothing went wrong says little. */
void judge_say_served(const struct outcome *outcome, struct buf *to)
{
    enum { ENOUGH = 20 };
    struct served all = {0}, calm = {0};
    uint32_t last = 0;
    for (uint32_t i = 0; i < outcome->history.count; i++) {
        const struct history_op *op = &outcome->history.ops[i];
        bool answered = history_is_good(op);
        if (!history_is_request(op))
            continue;
        all.begun++;
        all.answered += answered;
        if (is_struck(outcome, op->intended_ns, &last))
            continue;
        calm.begun++;
        calm.answered += answered;
    }
    bool is_calm = calm.begun >= ENOUGH && !outcome_has_event(outcome, OUTCOME_AWS_KEY);
    const struct served *shown = is_calm ? &calm : &all;
    if (all.answered == 0 && outcome_is_program(outcome))
        return; /* judge_say_no_write tells more */
    if (all.begun == 0)
        buf_append_text(to, "; no operation was begun");
    else if (all.answered == 0)
        buf_append_text(to, "; no operation succeeded");
    else if (2 * shown->answered < shown->begun)
        buf_printf(to, "; of %" PRIu64 " operations%s %" PRIu64 " succeeded", shown->begun,
                   is_calm ? " outside of faults" : "", shown->answered);
}
