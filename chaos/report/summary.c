/* SPDX-License-Identifier: Apache-2.0 */
/* The summary with which a report begins, for a reader who does not know Tidemark. This file joins
 * its three parts and writes the second: how clients were served. */

#include "chaos/report/summary.h"

#include "chaos/base/text/text_output.h"
#include "chaos/judge/judge.h"
#include "chaos/judge/measure.h"
#include "chaos/report/facts.h"
#include "chaos/report/findings.h"
#include "chaos/report/report.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

void summary_limits(const struct outcome *outcome, enum scenario_metric metric, struct buf *to)
{
    bool any = false;
    for (uint32_t i = 0; i < outcome->expect_count; i++) {
        const struct outcome_expect *found = &outcome->expects[i];
        if (found->expect->metric != metric)
            continue;
        /* The text begins with the metric's name. */
        buf_printf(to, "%sexpected%s: %s", any ? "; " : " (",
                   found->expect->text + strcspn(found->expect->text, " "),
                   !found->known  ? "not decided"
                   : found->holds ? "kept"
                                  : "broken");
        any = true;
    }
    buf_append_text(to, any ? ")" : "");
}

struct requests {
    uint64_t count, bad;
    uint64_t throttled; /* of the bad ones */
    uint64_t waiting;   /* bad ones whose client still waits */
    uint64_t probes;    /* bad calls without items, which are not in `count` */
};

static struct requests count_requests(const struct outcome *outcome, const struct history *history)
{
    struct requests requests = {0};
    for (uint32_t i = 0; i < history->count; i++) {
        const struct history_op *op = &history->ops[i];
        requests.probes += op->probe && !history_is_good(op);
        if (!history_is_request(op))
            continue;
        requests.count++;
        requests.bad += !history_is_good(op);
        requests.throttled += op->reason == HISTORY_REASON_THROTTLED;
        requests.waiting += outcome->ongoing && op->reason == HISTORY_REASON_UNFINISHED;
    }
    return requests;
}

/* "3 of them were throttled. " */
static void say_part(uint64_t count, const char *one, const char *many, struct buf *to)
{
    if (count > 0)
        buf_printf(to, "%s of them %s. ", text_count(count).text, count == 1 ? one : many);
}

static void say_requests(const struct outcome *outcome, const struct requests *requests,
                         uint64_t unprocessed, struct buf *to)
{
    buf_printf(to, "%s of %s failed or got no answer. ", text_count(requests->bad).text,
               text_counted(requests->count, outcome_has_event(outcome, OUTCOME_AWS_UNSEEN)
                                                 ? "recorded request"
                                                 : "request")
                   .text);
    say_part(requests->throttled, "was throttled", "were throttled", to);
    say_part(requests->waiting, "is still waiting", "are still waiting", to);
    if (count_requests(outcome, &outcome->unjudged.history).bad > requests->bad)
        buf_append_text(to, "That leaves out the failed requests to tables that are not judged. ");
    if (requests->probes > 0)
        buf_printf(to, "%s without items, such as DescribeTable, failed too. ",
                   text_counted(requests->probes, "call").text);
    if (unprocessed > 0)
        buf_printf(to, "Batches left %s unprocessed. ", text_counted(unprocessed, "item").text);
}

static void say_refusal(const char *which, const char *refusal, struct buf *to)
{
    buf_printf(to, "The first %s was: %s%s ", which, refusal,
               refusal[strlen(refusal) - 1] == '.' ? "" : ".");
}

static void say_mistakes(const struct outcome *outcome, struct buf *to)
{
    const struct journal_tally *tally = &outcome->tally;
    const char *why =
        tally->mistakes == 1 ? " as the program's own mistake" : " as the program's own mistakes";
    for (uint32_t i = 0; i < outcome->table_count; i++)
        if (findings_is_lost(&outcome->tables[i]) &&
            strstr(tally->mistake, "ResourceNotFound") != NULL)
            why = ", perhaps because a table is lost";
    bool has_other = tally->promised == 0 && tally->refusal[0] != 0 &&
                     strcmp(tally->refusal, tally->mistake) != 0;
    if (has_other)
        say_refusal("refusal", tally->refusal, to);
    if (tally->mistakes > 0) {
        buf_printf(to, "%s %s refused%s. ", text_counted(tally->mistakes, "further request").text,
                   tally->mistakes == 1 ? "was" : "were", why);
        say_part(tally->denied, "was denied by a policy", "were denied by a policy", to);
        say_refusal(has_other ? "such refusal" : "refusal", tally->mistake, to);
    }
    if (tally->refused_statements > 0) {
        buf_printf(to, "Batches refused at least %s as the program's own mistake",
                   text_counted(tally->refused_statements, "statement").text);
        judge_say_table(outcome, ", first on", tally->refused_table, ". ", to);
    }
}

/* Clients that have left a Region after a failure do not wait for it. */
static uint64_t wait_of(const struct rto_row *row)
{
    return row->rto_ns == RTO_UNKNOWN ? 0 : row->rto_ns;
}

/* The Region whose own clients waited longest, and those whose errors lasted longer still. */
static void say_recovery(const struct outcome *outcome, struct buf *to)
{
    const struct rto_row *worst = NULL;
    uint64_t unknown = 0; /* the Regions in which some kind of request has no known wait */
    for (uint32_t i = 0; i < outcome->rto.count; i++) {
        const struct rto_row *row = &outcome->rto.rows[i];
        unknown |= (uint64_t)(row->rto_ns == RTO_UNKNOWN) << row->region;
        if (wait_of(row) > (worst == NULL ? 0 : wait_of(worst)))
            worst = row;
    }
    if (worst == NULL)
        return;
    buf_printf(to, "Clients of %s ", facts_region(outcome, worst->region));
    if (worst->rto_ns == RTO_NEVER)
        buf_printf(to,
                   "were not seen to get normal service again: their last %s failed or got no "
                   "answer. ",
                   worst->class == RTO_WRITE         ? "write"
                   : worst->class == RTO_READ_STRONG ? "strong read"
                                                     : "eventual read");
    else if (unknown >> worst->region & 1)
        buf_printf(to,
                   "met an outage of at least %s, and were not seen to get normal service for all "
                   "requests. ",
                   text_duration(worst->rto_least_ns).text);
    else /* the outage may be older than their first request */
        buf_printf(to, "waited up to %s for normal service there. ",
                   text_duration(worst->rto_ns).text);
    uint64_t longer = 0;
    for (uint32_t i = 0; i < outcome->rto.count; i++) {
        const struct rto_row *row = &outcome->rto.rows[i];
        if (row->region != worst->region && row->rto_least_ns > wait_of(worst))
            longer |= UINT64_C(1) << row->region;
    }
    if (longer == 0)
        return;
    buf_append_text(to, "The outage of ");
    facts_regions(outcome, longer, to);
    buf_append_text(to, " was longer, and was not seen to end. ");
}

static void say_repeated(const struct outcome *outcome, struct buf *to)
{
    double count = facts_figure(outcome, METRIC_REPEATED_WRITES, SCENARIO_REGION_ALL).least;
    uint32_t perhaps = outcome->missing.perhaps_repeated;
    if (count == 0 && perhaps > 0)
        buf_printf(to, "%s without a full success may have been sent again and carried out twice. ",
                   text_counted(perhaps, "write").text);
    if (!(count > 0))
        return;
    buf_printf(to, "%s%s took effect more than once", perhaps > 0 ? "At least " : "",
               text_counted((uint64_t)count, "write").text);
    summary_limits(outcome, METRIC_REPEATED_WRITES, to);
    if (outcome->versions != NULL) {
        buf_append_text(to, ", for example on ");
        findings_name_item(outcome, outcome->missing.first_repeated, to);
    }
    buf_append_text(to, ". A request was sent again, with its token or for want of a full answer, "
                        "and was carried out again. ");
}

static void say_stale(const struct outcome *outcome, struct buf *to)
{
    const struct journal_tally *tally = &outcome->tally;
    const char *before = ": ";
    if (tally->stale.count == 0)
        return;
    buf_printf(to, "%s%s missed an earlier write",
               measure_doubt(outcome, METRIC_STALE_READS) > 0 ? "At least " : "",
               text_counted(tally->stale.count, "stale read").text);
    summary_limits(outcome, METRIC_STALE_READS, to);
    for (enum op_kind kind = 0; kind < OP_KIND_COUNT; kind++) {
        if (tally->stale.by_operation[kind] == 0)
            continue;
        buf_printf(to, "%s%s %s", before, text_count(tally->stale.by_operation[kind]).text,
                   op_name(kind));
        before = ", ";
    }
    if (tally->stale.table[0] != 0)
        buf_printf(to, ", for example of table %s", tally->stale.table);
    buf_append_text(
        to,
        ". ConsistentRead sees all writes of its Region, but a global index does not take it. ");
}

/* The latest event of each table and Region, which stand before its first comma. */
static void say_ranges(const struct outcome *outcome, struct buf *to)
{
    enum { TABLES_NAMED_MAX = 4 };
    const char *said[TABLES_NAMED_MAX];
    uint32_t count = 0;
    for (uint32_t i = outcome->event_count; i-- > 0;) {
        const char *text = outcome->events[i].text;
        bool wanted = strcmp(outcome->events[i].kind, "ranges") == 0;
        for (uint32_t j = 0; wanted && j < count; j++)
            wanted = strncmp(text, said[j], strcspn(text, ",") + 1) != 0;
        if (!wanted)
            continue;
        if (count == TABLES_NAMED_MAX) {
            buf_append_text(to, "Only the latest changes of key ranges are named here. ");
            return;
        }
        said[count++] = text;
        buf_printf(to, "%s ", text);
    }
}

static void say_hits(const struct outcome *outcome, struct buf *to)
{
    const struct journal_tally *tally = &outcome->tally;
    if (tally->hits.count == 0)
        return;
    buf_printf(to, "DAX answered %s from its caches", text_counted(tally->hits.count, "read").text);
    if (tally->hits.stale > 0) {
        buf_printf(to, ", and %s%s of them missed an earlier write",
                   measure_doubt(outcome, METRIC_STALE_READS) > 0 ? "at least " : "",
                   text_count(tally->hits.stale).text);
        summary_limits(outcome, METRIC_STALE_READS, to);
        buf_append_text(to, ". DAX sees neither replicated writes nor others that go around it. "
                            "A write counts even if it changed no value");
    }
    buf_append_text(to, ". ");
    uint64_t age_ns = 0;
    for (uint32_t i = 0; i < outcome->staleness.count && tally->hits.stale > 0; i++)
        if (outcome->staleness.rows[i].age_max_ns > age_ns)
            age_ns = outcome->staleness.rows[i].age_max_ns;
    if (age_ns > 0)
        buf_printf(
            to, "The oldest write that a read of DAX or of a table was seen to miss was %s old. ",
            text_duration(age_ns).text);
    if (tally->hits.doubtful > 0)
        buf_printf(to, "The staleness of %s is not known. ",
                   text_counted(tally->hits.doubtful, "hit").text);
}

static void say_events(const struct outcome *outcome, const char *kind, struct buf *to)
{
    for (uint32_t i = 0; i < outcome->event_count; i++)
        if (strcmp(outcome->events[i].kind, kind) == 0)
            buf_printf(to, "%s ", outcome->events[i].text);
}

static void summary_service(const struct outcome *outcome, struct buf *to)
{
    struct requests requests = count_requests(outcome, &outcome->history);
    if (requests.count > 0 && outcome_has_service(outcome))
        buf_append_text(to, "At DynamoDB, ");
    if (requests.count > 0)
        say_requests(outcome, &requests, outcome->tally.unprocessed, to);
    if (requests.count > 0 && requests.bad == 0 && outcome->tally.promised == 0 &&
        outcome->tally.refusal[0] != 0)
        buf_append_text(to, "That counts only reads and writes of items. ");
    if (outcome->tally.unread > 0)
        buf_printf(to, "The front door refused %s unread, because it held too many large bodies. ",
                   text_counted(outcome->tally.unread, "further request").text);
    if (outcome->tally.keyless_failure)
        buf_append_text(to, "A failed write was too large for the journal, which found no key. ");
    say_events(outcome, OUTCOME_AWS_UNSEEN, to);
    say_events(outcome, OUTCOME_FAULTS_UNSEEN, to);
    if (!measure_has_all_requests(outcome))
        buf_append_text(to, "Waiting times are not known, as not all requests could be judged. ");
    else if (requests.count == 0)
        buf_append_text(to, "No request to read or write items was measured. ");
    say_mistakes(outcome, to);
    summary_waits(outcome, to);
    say_recovery(outcome, to);
    say_ranges(outcome, to);
    say_repeated(outcome, to);
    say_stale(outcome, to);
    say_hits(outcome, to);
    say_events(outcome, OUTCOME_AWS_KEY, to);
    say_events(outcome, OUTCOME_AWS_TROUBLE, to);
    say_events(outcome, OUTCOME_AWS_SUMMARY, to);
    report_ignored_headers(outcome, to);
}

void report_sentence(const struct outcome *outcome, enum report_topic topic, struct buf *to)
{
    static void (*const parts[])(const struct outcome *, struct buf *) = {
        [REPORT_FAULTS] = summary_faults,
        [REPORT_SERVICE] = summary_service,
        [REPORT_MISSING] = summary_missing,
    };
    struct buf text cleanup(buf_deinit) = {0};
    parts[topic](outcome, &text);
    check(text.len > 0);
    text_line(bytes_make(text.at, text.len - 1), SIZE_MAX, to);
}
