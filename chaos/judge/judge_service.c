/* SPDX-License-Identifier: Apache-2.0 */
/* The parts of the verdict's sentence that tell how clients were served. */

#include <inttypes.h>

#include "chaos/judge/judge.h"
#include "chaos/judge/measure.h"

static void say_time(const char *before, uint64_t ns, struct buf *to)
{
    buf_printf(to, "%s%s", before, measure_text(METRIC_FAILOVER, measure_time(ns)).text);
}

void judge_say_table(const struct outcome *outcome, const char *before, uint16_t table,
                     const char *after, struct buf *to)
{
    if (outcome->versions == NULL || table == HISTORY_TABLE_NONE)
        buf_printf(to, "%s a table%s", before, after);
    else
        buf_printf(to, "%s table %s%s", before, outcome->versions->names[table].text, after);
}

static void say_unjudged(const struct outcome *outcome, struct buf *to)
{
    const struct journal_tally *tally = &outcome->unjudged.tally;
    buf_append_text(to, tally->too_many
                            ? "the tables that are not judged need more `budgets.operations`"
                        : tally->has_gap || tally->keyless_failure
                            ? "a failed write to a table that is not judged was too large"
                            : "writes may have waited for a table that is not judged");
}

void judge_say_failover_doubt(const struct outcome *outcome, struct buf *to)
{
    static const char *const doubts[] = {
        [FAILOVER_SURE] = "",
        [FAILOVER_PERHAPS_RETRY] =
            "a write after a pause may be a retry or a new write of its item",
        [FAILOVER_PERHAPS_IDLE] =
            "the program sent no write for a while, and may have had none to send",
        [FAILOVER_PERHAPS_OUTAGE] =
            "writes kept failing in one Region without a retry, while another took writes",
        [FAILOVER_NO_WRITE] = "no write has succeeded since a request failed or hung",
        [FAILOVER_WAITING] = "a request is still waiting for its answer",
        [FAILOVER_CUT_OFF] = "the wait may have begun before the time that was judged"};
    const struct failover_wait *most = &outcome->failover.time.most;
    if (most->doubt == FAILOVER_UNJUDGED)
        say_unjudged(outcome, to);
    else if (most->doubt == FAILOVER_NO_WRITE && most->from.op == NULL)
        buf_printf(to, "no write has succeeded or failed since the fault %s began",
                   most->from.stop.verb);
    else
        buf_append_text(to, doubts[most->doubt]);
}

static void say_item_doubt(const struct outcome *outcome, struct buf *to)
{
    uint32_t never = outcome->failover.items.never;
    if (never > 0)
        buf_printf(to, "%u item%s never written again", never, never == 1 ? " was" : "s were");
    else if (outcome->failover.time.most.ns == RTO_UNKNOWN)
        judge_say_failover_doubt(outcome, to);
    else
        buf_append_text(to, "an item may have waited in a read or health check before its write");
}

static void say_failover(const struct outcome *outcome, struct buf *to)
{
    const struct failover_figures *failover = &outcome->failover;
    const struct failover_wait *least = &failover->time.least, *most = &failover->time.most;
    if (failover->writes == failover->bad_writes)
        return;
    if (most->ns == RTO_NEVER) {
        buf_append_text(to, ", writes");
        if (outcome->versions != NULL)
            judge_say_table(outcome, " to", most->from.op->table, "", to);
        uint64_t at_ns = most->from.at_ns;
        say_time(" did not recover from a failure at ",
                 at_ns > outcome->began_ns ? at_ns - outcome->began_ns : 0, to);
    } else if (most->ns == RTO_UNKNOWN) {
        say_time(", failover time at least ", least->ns, to);
    } else if (least->ns < most->ns) {
        say_time(", failover time between ", least->ns, to);
        say_time(" and ", most->ns, to);
    } else {
        say_time(failover_is_latency(failover) ? ", no write took longer than "
                                               : ", failover time ",
                 most->ns, to);
    }
    if (failover->error_span_ns > 0)
        say_time(", errors over ", failover->error_span_ns, to);
    if (failover->unretried > 0)
        buf_printf(to, ", %u failed write%s without a retry", failover->unretried,
                   plural(failover->unretried));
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

static const char *outage_doubt(const struct scenario_expect *expect, uint64_t most_ns)
{
    if (expect->metric == METRIC_ERROR_SPAN)
        return "a request is still waiting for its answer";
    if (most_ns != RTO_UNKNOWN)
        return "nobody asked the Region in between";
    return expect->metric == METRIC_CATCH_UP
               ? "nobody asked the Region again, or one of its faults has no known end"
               : "nobody asked the Region again for long enough to see it recover";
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
        buf_append_text(to, outage_doubt(expect, bounds.most_ns));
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
