/* SPDX-License-Identifier: Apache-2.0 */
/* Puts a judged outcome into the form that its job asks for. Where the list of missing writes is
 * not complete, an empty list and a count of 0 are told as null, so that no test passes by them. */

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/text_output.h"
#include "chaos/judge/judge.h"
#include "chaos/judge/measure.h"
#include "chaos/live/monitor/live_report_internal.h"
#include "chaos/report/facts.h"
#include "chaos/report/findings.h"
#include "chaos/report/lost.h"
#include "chaos/report/report.h"
#include "conflict/base/alloc.h"
#include "conflict/base/array.h"
#include "region/api/json/json.h"

/* ---- What is not known ---- */

/* Why writes that passed the front door were not looked at; appends nothing if all were. */
static void say_unseen(const struct live_report_job *job, struct buf *to)
{
    if (job->lack != NULL)
        buf_append_text(to, job->lack);
    else if (job->outcome.tally.has_gap)
        judge_say_gap(&job->outcome, to);
    else if (job->outcome.shortened)
        buf_append_text(to, LIVE_REPORT_SHORTENED);
}

/* Appends nothing if outcome->missing is exactly the writes that are missing. Without any
 * acknowledged write the empty list is exact, although the RPO is unknown. */
static void say_incomplete(const struct live_report_job *job, struct buf *to)
{
    const struct outcome *outcome = &job->outcome;
    double count;
    say_unseen(job, to);
    if (to->len > 0)
        return;
    if (outcome_has_event(outcome, OUTCOME_UNREADABLE))
        buf_append_text(to, outcome_find_event(outcome, OUTCOME_UNREADABLE));
    else if (measure_doubt(outcome, METRIC_RPO_COUNT) > 0 ||
             measure_doubt(outcome, METRIC_LOST_UPDATES) > 0)
        buf_append_text(
            to, job->stalled
                    ? "a Region without a quorum may hold the doubtful writes: start its zones"
                : job->unsettled
                    ? "writes of a lost Region or replica are still on their way: ask again shortly"
                    : "the Regions can't tell whether the doubtful writes are missing");
    else if (outcome->direct_writes > 0)
        buf_append_text(to,
                        "writes were sent straight to a Region's port, and those are not judged");
    else if (outcome->missing.count == 0 && findings_find_emptied(outcome) != NULL)
        buf_printf(to, "table %s is lost, and the writes of its items are not known",
                   findings_find_emptied(outcome)->name);
    else if (measure_any_write(outcome) && !measure_data(outcome, METRIC_RPO_COUNT, &count))
        buf_append_text(to, outcome->verdict);
}

static json_t *counts_of(const struct missing_writes *missing, bool complete)
{
    uint32_t counts[MISSING_REASON_COUNT + 1] = {0};
    json_t *json = json_object();
    for (uint32_t i = 0; i < missing->count; i++)
        counts[missing->at[i].doubtful ? MISSING_REASON_COUNT : missing->at[i].reason]++;
    for (enum missing_reason i = 0; i <= MISSING_REASON_COUNT; i++)
        json_object_set_new(json, i == MISSING_REASON_COUNT ? "doubtful" : lost_reason_name(i),
                            complete || counts[i] > 0 ? json_integer(counts[i]) : json_null());
    return json;
}

/* The members that both kinds of JSON answer have. `judged`: all writes could be judged. */
static json_t *head_of(const struct outcome *outcome, const struct buf *why, bool judged)
{
    json_t *reason = why->len == 0 ? NULL : json_stringn((const char *)why->at, why->len);
    uint64_t writes =
        outcome->left_out_regions != 0 ? outcome->missing.acknowledged : outcome->tally.promised;
    return json_pack("{s:b, s:o?, s:I, s:I, s:I, s:I, s:o}", "complete", why->len == 0,
                     "why_incomplete", reason, "since_ms", (json_int_t)outcome->began_wall_ms,
                     "until_ms", (json_int_t)facts_wall_ms(outcome, outcome->ended_ns),
                     "judged_writes", (json_int_t)writes, "all_writes",
                     (json_int_t)outcome->tally.promised, "counts",
                     counts_of(&outcome->missing, judged));
}

/* ---- /v1/lost ---- */

static void write_lost(const struct live_report_job *job, struct buf *to)
{
    const struct outcome *outcome = &job->outcome;
    struct buf text cleanup(buf_deinit) = {0};
    uint32_t count = outcome->missing.count, listed = 0;
    say_incomplete(job, &text);
    bool judged = text.len == 0, unknown = count == 0 && !judged;
    buf_append_text(to, unknown ? "{\"lost\":null" : "{\"lost\":[");
    for (size_t images = 0;
         listed < count && listed < LIVE_REPORT_LOST_MAX && to->len < LIVE_REPORT_LOST_BYTES_MAX;
         listed++) {
        struct missing_write loss = outcome->missing.at[listed];
        images += loss.image == NULL ? 0 : strlen(loss.image);
        loss.image = images > LIVE_REPORT_LOST_BYTES_MAX / 8 ? NULL : loss.image;
        buf_append_text(to, listed == 0 ? "" : ",");
        report_lost_entry(outcome, &loss, to);
    }
    if (listed < count)
        buf_printf(&text, "%sonly the first %u of %u writes are listed", judged ? "" : "; ", listed,
                   count);
    json_t *head cleanup(json_release) = head_of(outcome, &text, judged);
    json_object_update_new(head, findings_json(outcome, judged));
    buf_reset(&text);
    report_sentence(outcome, REPORT_MISSING, &text);
    json_object_set_new(head, "summary", json_stringn((const char *)text.at, text.len));
    char *members cleanup(text_release) = json_dumps(head, JSON_COMPACT | JSON_EMBED);
    buf_append_text(to, unknown ? "," : "],");
    buf_append_text(to, members);
    buf_append_u8(to, '}');
}

/* ---- /v1/live-report ---- */

/* A report that is not complete cannot pass, and cannot say that no write is missing. */
static void doubt_figures(json_t *all, const char *why)
{
    static const enum scenario_metric counts[] = {METRIC_MISSING,   METRIC_RPO_COUNT,
                                                  METRIC_RPO_ITEMS, METRIC_RPO_TIME,
                                                  METRIC_RPO_BYTES, METRIC_LOST_UPDATES};
    json_t *figures = json_object_get(all, "figures");
    for (size_t i = 0; i < array_len(counts); i++)
        if (json_number_value(json_object_get(figures, scenario_metric_name(counts[i]))) == 0)
            json_object_set_new(figures, scenario_metric_name(counts[i]), json_null());
    if (json_has_text(all, "result", facts_exit(OUTCOME_PASS))) {
        json_object_set_new(all, "result", json_string(facts_exit(OUTCOME_UNKNOWN)));
        json_object_set_new(all, "verdict", json_sprintf("unknown: %s", why));
    }
}

static void write_figures(const struct live_report_job *job, struct buf *to)
{
    struct buf text cleanup(buf_deinit) = {0};
    report_figures(&job->outcome, &text);
    json_t *all = json_loadb((const char *)text.at, text.len, JSON_ALLOW_NUL, NULL);
    buf_reset(&text);
    say_incomplete(job, &text);
    check(json_object_update_new(all, head_of(&job->outcome, &text, text.len == 0)) == 0);
    json_object_set_new(all, "findings", findings_json(&job->outcome, text.len == 0));
    if (text.len > 0)
        doubt_figures(all, buf_text(&text));
    if (job->kind == LIVE_REPORT_BOTH) {
        buf_reset(&text);
        report_html(&job->outcome, &text);
        json_object_set_new(all, "html", json_stringn((const char *)text.at, text.len));
    }
    text_document_take(all, to);
}

/* ---- One loss ---- */

struct cost {
    uint32_t writes, items, doubtful;
    uint32_t others;  /* writes whose last copy another loss took */
    uint32_t waiting; /* writes that only Regions have which do not serve */
    uint64_t held_by;
    bool or_witness;
};

/* A doubtful write may belong to any loss after it began. */
static struct cost cost_of(const struct outcome *outcome, const struct outcome_loss *loss)
{
    struct cost cost = {0};
    bool *counted cleanup(array_free) = xcalloc(outcome->versions->item_count, sizeof(*counted));
    for (uint32_t i = 0; i < outcome->missing.count; i++) {
        const struct missing_write *write = &outcome->missing.at[i];
        const struct history_op *op = &outcome->history.ops[write->op];
        bool own = write->reason == MISSING_DISK && write->lost_in == loss->region &&
                   write->lost_ns == loss->at_ns;
        if (lost_is_in(write, LOST_DOWN)) {
            cost.waiting++;
            cost.held_by |= write->held_by;
            cost.or_witness |= write->or_witness;
        }
        if (!own && !(write->doubtful && missing_is_rpo(write) && op->invoke_ns <= loss->at_ns)) {
            cost.others += lost_is_in(write, 1 << MISSING_DISK);
            continue;
        }
        cost.writes++;
        cost.doubtful += write->doubtful;
        cost.items += !counted[op->key];
        counted[op->key] = true;
    }
    return cost;
}

static void say_cost(const struct live_report_job *job, const struct outcome_loss *loss,
                     struct buf *to)
{
    const char *region = facts_region(&job->outcome, loss->region);
    const struct cost cost = cost_of(&job->outcome, loss);
    struct buf unseen cleanup(buf_deinit) = {0};
    say_unseen(job, &unseen);
    buf_printf(to, "%s lost %s", region, cost.doubtful > 0 ? "up to " : "");
    if (cost.writes == 0) {
        buf_append_text(to, "no acknowledged write");
    } else {
        buf_printf(to, "%s of %s", text_counted(cost.writes, "acknowledged write").text,
                   text_counted(cost.items, "item").text);
    }
    if (job->outcome.tally.table_count > 0)
        buf_append_text(to, " in `workload.tables`");
    if (unseen.len > 0)
        buf_printf(to, " among those that could be judged (%s)", buf_text(&unseen));
    else if (job->outcome.direct_writes > 0)
        buf_append_text(to, " among those that passed the front door");
    else if (job->outcome.resumed)
        buf_append_text(to, " among those since this start of `tidemark up`");
    if (cost.others > 0)
        buf_printf(to, "; with the other losses of this cluster, the count is at least %s",
                   text_count(cost.others + cost.writes - cost.doubtful).text);
    if (cost.waiting > 0) {
        buf_printf(to, "; %s %s only in ", text_counted(cost.waiting, "write").text,
                   cost.waiting == 1 ? "is" : "are");
        lost_holders(&job->outcome, NULL, cost.held_by, to);
        buf_append_text(to, cost.or_witness ? LOST_OR_WITNESS : "");
    }
}

void live_report_answer(struct live_report_job *job)
{
    switch (job->kind) {
    case LIVE_REPORT_HTML:
        report_html(&job->outcome, &job->answer);
        return;
    case LIVE_REPORT_JSON:
    case LIVE_REPORT_BOTH:
        write_figures(job, &job->answer);
        return;
    case LIVE_REPORT_LOST:
        write_lost(job, &job->answer);
        return;
    case LIVE_REPORT_LOSSES:
        for (uint32_t i = 0; i < job->loss_count; i++) {
            say_cost(job, &job->losses[i], &job->answer);
            buf_append_u8(&job->answer, 0);
        }
        return;
    case LIVE_REPORT_JOURNAL: /* it is not judged */
        break;
    }
    unreachable();
}
