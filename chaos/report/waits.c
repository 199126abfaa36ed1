/* SPDX-License-Identifier: Apache-2.0 */
/* The failover time with its evidence: the two requests between which it was measured, in words and
 * in JSON. A reader finds them in the journal by their times and keys. */

#include <inttypes.h>

#include "chaos/judge/judge.h"
#include "chaos/judge/measure.h"
#include "chaos/report/facts.h"
#include "chaos/report/lost.h"
#include "chaos/report/report.h"
#include "chaos/report/summary.h"
#include "conflict/base/alloc.h"

/* What is known of the request at one end of a wait. NULL stands for what is not. */
struct evidence {
    const char *region, *operation, *table;
    const char *key; /* in DynamoDB's JSON */
    struct lost_work work;
};

static bool has_mark(const struct failover_mark *mark)
{
    return mark->op != NULL || mark->stop.stops;
}

static struct evidence evidence_of(const struct outcome *outcome, const struct history *history,
                                   const struct failover_mark *mark)
{
    const struct history_op *op = mark->op;
    const struct versions *versions = history->versions;
    uint16_t table = op != NULL ? op->table : mark->stop.table;
    struct evidence found = {0};
    if (versions != NULL && table != 0 && table != HISTORY_TABLE_NONE)
        found.table = versions->names[table].text;
    if (op == NULL) {
        if (__builtin_popcountll(mark->stop.regions) == 1)
            found.region = facts_region(outcome, (uint8_t)__builtin_ctzll(mark->stop.regions));
        return found;
    }
    found.region = facts_region(outcome, op->region);
    found.operation = op->operation != 0 ? op_name((enum op_kind)(op->operation - 1))
                                         : history_kind_text((enum history_kind)op->kind);
    if (versions != NULL && op->key != HISTORY_KEY_NONE && !op->of_many)
        found.key = versions->items[op->key].key;
    found.work = lost_work(history, op);
    return found;
}

/* How long the work had waited before the first mark. */
static uint64_t waited_ms(const struct failover_wait *wait)
{
    return wait->kind == FAILOVER_OF_UNIT ? versions_work_of(wait->history, wait->from.op).waited_ms
                                          : 0;
}

json_t *report_mark_json(const struct outcome *outcome, const struct failover_wait *wait,
                         const struct failover_mark *mark)
{
    if (!has_mark(mark))
        return json_null();
    const struct evidence found = evidence_of(outcome, wait->history, mark);
    const char *trace = found.work.trace.text;
    return json_pack("{sI,sI,ss?,ss?,so,so?,so,ss?,sI,ss?}", "at_ns",
                     (json_int_t)(mark->at_ns - outcome->began_ns), "at_ms",
                     (json_int_t)facts_wall_ms(outcome, mark->at_ns), "region", found.region,
                     "operation", found.operation, "table", text_json_new(found.table), "key",
                     found.key == NULL ? NULL : json_loads(found.key, JSON_ALLOW_NUL, NULL), "unit",
                     text_json_new(found.work.unit), "trace", trace[0] != 0 ? trace : NULL,
                     "waited_ms", (json_int_t)(mark == &wait->from ? waited_ms(wait) : 0), "fault",
                     mark->stop.verb);
}

/* ---- In words ---- */

/* To the millisecond: "5.012 s" of a run; "12:00:05.012 UTC" of a running cluster. */
static struct phrase moment_of(const struct outcome *outcome, uint64_t at_ns)
{
    if (!outcome->ongoing)
        return text_phrase("%.3f s", (double)(int64_t)(at_ns - outcome->began_ns) / 1e9);
    return text_phrase("%.12s UTC", strchr(text_date(facts_wall_ms(outcome, at_ns)).text, 'T') + 1);
}

/* "PutItem of a in table orders (us-east-1, 5.012 s, unit order-7)" */
static void say_mark(const struct outcome *outcome, const struct failover_wait *wait,
                     const struct failover_mark *mark, struct buf *to)
{
    const struct evidence found = evidence_of(outcome, wait->history, mark);
    if (mark->op == NULL)
        buf_printf(to, "the fault %s", mark->stop.verb);
    else
        buf_printf(to, "%s%s", mark->op->operation == 0 ? "a " : "", found.operation);
    if (found.key != NULL) {
        buf_append_text(to, " of ");
        lost_key(wait->history->versions, mark->op->key, found.key, to);
    }
    if (found.table != NULL)
        buf_printf(to, " in table %s", found.table);
    buf_printf(to, " (%s%s%s", found.region != NULL ? found.region : "",
               found.region != NULL ? ", " : "", moment_of(outcome, mark->at_ns).text);
    if (found.work.unit != NULL) {
        buf_append_text(to, ", unit ");
        text_line(bytes_text(found.work.unit), SIZE_MAX, to);
    } else if (found.work.trace.text[0] != 0) {
        buf_printf(to, ", trace %s", found.work.trace.text);
    }
    buf_append_u8(to, ')');
}

/* "the wait of a write, from the start of ... to the end of ..." */
static void say_wait(const struct outcome *outcome, const struct failover_wait *wait,
                     struct buf *to)
{
    static const char *const kinds[] = {[FAILOVER_OF_REQUEST] = "the wait of a request",
                                        [FAILOVER_OF_TABLE] = "the wait of a table",
                                        [FAILOVER_OF_PROGRAM] = "the wait of the program",
                                        [FAILOVER_OF_UNIT] = "the wait of a unit of work",
                                        [FAILOVER_OF_UNRETRIED] =
                                            "a span of writes without a retry"};
    buf_printf(to, "%s, from ", kinds[wait->kind]);
    if (waited_ms(wait) > 0)
        buf_printf(to, "%s before ", text_duration(waited_ms(wait) * 1000000).text);
    buf_append_text(to, "the start of ");
    say_mark(outcome, wait, &wait->from, to);
    if (has_mark(&wait->to)) {
        buf_append_text(to, " to the end of ");
        say_mark(outcome, wait, &wait->to, to);
    }
}

/* One or two sentences, with a space after each. */
static void say_evidence(const struct outcome *outcome, struct buf *to)
{
    const struct failover_wait *least = &outcome->failover.time.least;
    const struct failover_wait *most = &outcome->failover.time.most;
    bool exact = least->ns == most->ns;
    bool tells_least = !exact && least->ns > RTO_FAST_NS; /* a shorter one is mostly a latency */
    if (tells_least) {
        buf_append_text(to, "The lower bound is ");
        say_wait(outcome, least, to);
        buf_append_text(to, ". ");
    }
    if (!has_mark(&most->from) || most->doubt == FAILOVER_CUT_OFF ||
        (tells_least && most->ns == RTO_UNKNOWN && most->from.at_ns == least->from.at_ns))
        return;
    buf_append_text(to, most->ns >= RTO_UNKNOWN ? "No end is known for "
                        : exact                 ? "That is "
                                                : "The upper bound is ");
    say_wait(outcome, most, to);
    buf_append_text(to, ". ");
}

void report_failover_evidence(const struct outcome *outcome, struct buf *to)
{
    if (outcome->failover.writes == 0 || failover_is_latency(&outcome->failover))
        return;
    buf_printf(to, "failover: %s. ", report_figure(outcome, REPORT_FAILOVER).text);
    say_evidence(outcome, to);
    to->at[to->len - 1] = '\n';
}

static void say_failover(const struct outcome *outcome, struct buf *to)
{
    const struct failover_wait *least = &outcome->failover.time.least;
    const struct failover_wait *most = &outcome->failover.time.most;
    bool is_latency = failover_is_latency(&outcome->failover);
    if (most->ns == RTO_NEVER) {
        buf_append_text(to, "Writes");
        if (outcome->versions != NULL)
            judge_say_table(outcome, " to", most->from.op->table, "", to);
        buf_append_text(to, " were not seen to recover from a failure");
    } else if (most->ns == RTO_UNKNOWN) {
        buf_printf(to, "The failover time is at least %s", text_duration(least->ns).text);
    } else {
        buf_append_text(to, is_latency ? "The slowest write took " : "The failover time was ");
        if (least->ns < most->ns)
            buf_printf(to, "between %s and ", text_duration(least->ns).text);
        buf_append_text(to, text_duration(most->ns).text);
    }
    summary_limits(outcome, METRIC_FAILOVER, to);
    if (least->ns < most->ns) {
        buf_append_text(to, ": ");
        judge_say_failover_doubt(outcome, to);
    }
    buf_append_text(to, ". ");
    if (!is_latency)
        say_evidence(outcome, to);
    if (most->ns < RTO_UNKNOWN && measure_begins_under_fault(outcome))
        buf_append_text(
            to,
            "A fault began before the time that was judged, and a wait from then is not counted. ");
}

void summary_waits(const struct outcome *outcome, struct buf *to)
{
    const struct failover_figures *failover = &outcome->failover;
    if (failover->writes > 0)
        say_failover(outcome, to);
    if (failover->error_span_ns > 0) {
        buf_printf(to, "Errors spanned %s%s", failover->waiting > 0 ? "at least " : "",
                   text_duration(failover->error_span_ns).text);
        summary_limits(outcome, METRIC_ERROR_SPAN, to);
        buf_append_text(to, ". ");
    }
    if (failover->unretried > 0 && outcome_is_program(outcome)) {
        buf_printf(to, "%s had no retry", text_counted(failover->unretried, "failed write").text);
        summary_limits(outcome, METRIC_UNRETRIED, to);
        buf_append_text(to, ". ");
    }
}
