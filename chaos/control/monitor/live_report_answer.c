/* SPDX-License-Identifier: Apache-2.0 */
/* Puts a judged outcome into the form that its job asks for. Where the list of missing writes is
 * not complete, an empty list and a count of 0 are told as null, so that no test passes by them. */

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/text_output.h"
#include "chaos/control/assertion.h"
#include "chaos/control/monitor/live_report_internal.h"
#include "chaos/report/facts.h"
#include "chaos/report/findings.h"
#include "chaos/report/lost.h"
#include "chaos/report/report.h"
#include "conflict/base/alloc.h"
#include "conflict/base/array.h"
#include "region/api/json/json.h"

static json_t *counts_of(const struct outcome *outcome)
{
    const struct missing_writes *missing = &outcome->missing;
    bool complete = outcome->incomplete == NULL;
    uint32_t counts[MISSING_REASON_COUNT + 1] = {0};
    json_t *json = json_object();
    for (uint32_t i = 0; i < missing->count; i++)
        counts[missing->at[i].doubtful ? MISSING_REASON_COUNT : missing->at[i].reason]++;
    for (uint32_t i = 0; i < outcome->recalled_count; i++)
        counts[outcome->recalled[i].reason]++;
    for (enum missing_reason i = 0; i <= MISSING_REASON_COUNT; i++)
        json_object_set_new(json, i == MISSING_REASON_COUNT ? "doubtful" : lost_reason_name(i),
                            complete || counts[i] > 0 ? json_integer(counts[i]) : json_null());
    return json;
}

/* The members that both kinds of JSON answer have. `why` they are not complete, or NULL. */
static json_t *head_of(const struct outcome *outcome, const char *why)
{
    const struct evidence *evidence = outcome->evidence;
    uint64_t writes =
        evidence->left_out_regions != 0 ? outcome->missing.acknowledged : evidence->tally.promised;
    /* Null for a part, because writes outside the journal have no Region and no exact time. */
    json_t *kept = evidence->left_out_regions != 0 || evidence->recent
                       ? json_null()
                       : json_integer((json_int_t)outcome->accounting.all.counts[ACCOUNTING_KEPT]);
    return json_pack("{s:b, s:s?, s:I, s:I, s:I, s:I, s:o, s:o}", "complete", why == NULL,
                     "why_incomplete", why, "since_ms", (json_int_t)evidence->began_wall_ms,
                     "until_ms", (json_int_t)facts_wall_ms(outcome, evidence->ended_ns),
                     "judged_writes", (json_int_t)writes, "all_writes",
                     (json_int_t)evidence->tally.promised, "kept_writes", kept, "counts",
                     counts_of(outcome));
}

/* ---- /v1/lost ---- */

static void write_lost(struct live_report_job *job, struct buf *to)
{
    const struct outcome *outcome = &job->outcome;
    uint32_t count = outcome->missing.count, listed = 0;
    bool judged = outcome->incomplete == NULL, unknown = count == 0 && !judged;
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
    json_t *cut cleanup(json_release) =
        note_new(NOTE_LIST_CUT, listed < count, outcome->incomplete, listed, count);
    json_t *head = job->members =
        head_of(outcome, json_get_text_or(cut, "text", outcome->incomplete));
    json_object_update_new(head, findings_json(outcome, judged));
    json_object_set_new(head, "summary", report_words(outcome, "topics", "missing"));
    json_object_set_new(head, "notes", note_select(outcome->notes, "topics", "missing"));
    char *members cleanup(text_release) = json_dumps(head, JSON_COMPACT | JSON_EMBED);
    buf_append_text(to, unknown ? "," : "],");
    buf_append_text(to, members);
    buf_append_u8(to, '}');
}

/* ---- /v1/live-report ---- */

static void write_figures(struct live_report_job *job, struct buf *to)
{
    struct buf text cleanup(buf_deinit) = {0};
    const struct outcome *outcome = &job->outcome;
    json_t *all = report_figures_new(outcome);
    check(json_object_update_new(all, head_of(outcome, outcome->incomplete)) == 0);
    json_object_set_new(all, "findings", findings_json(outcome, outcome->incomplete == NULL));
    note_layout(outcome->notes, (struct note_style){0}, &text);
    json_object_set_new(all, "text", json_string(buf_text(&text)));
    if (job->kind == LIVE_REPORT_BOTH) {
        buf_reset(&text);
        report_html(&job->outcome, &text);
        json_object_set_new(all, "html", json_stringn((const char *)text.at, text.len));
        buf_reset(&text);
        report_markdown(outcome, &text);
        json_object_set_new(all, "markdown", json_string(buf_text(&text)));
    }
    assertion_add_readings(all);
    job->members = json_incref(all);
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
static struct cost cost_of(const struct outcome *outcome, const struct evidence_loss *loss)
{
    struct cost cost = {.others = outcome->recalled_count};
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

static void write_cost(const struct outcome *outcome, const struct evidence_loss *loss,
                       struct buf *to)
{
    const struct evidence *evidence = outcome->evidence;
    const struct cost cost = cost_of(outcome, loss);
    bool gap = evidence->tally.has_gap || gaps_find(&outcome->gaps, GAP_FORGOTTEN) != NULL,
         direct = evidence->direct_writes > 0;
    json_t *note cleanup(json_release) = note_new(
        NOTE_LOSSES_COST,
        note_new(NOTE_LOSS_COST, facts_region(outcome, loss->region), cost.doubtful > 0,
                 cost.writes == 0, cost.writes, cost.items, evidence->tally.table_count > 0, gap,
                 !gap && direct, !gap && !direct && evidence->resumed),
        cost.others > 0 ? cost.others + cost.writes - cost.doubtful : 0, cost.waiting,
        note_new(NOTE_HELD_BY, false, lost_holders(outcome, NULL, cost.held_by), cost.or_witness));
    buf_append(to, json_get_text(note, "text"), strlen(json_get_text(note, "text")) + 1);
}

void live_report_answer(struct live_report_job *job)
{
    if (job->kind != LIVE_REPORT_LOSSES)
        report_summarize(&job->outcome);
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
    case LIVE_REPORT_ITEM:
        live_report_item(job);
        return;
    case LIVE_REPORT_LOSSES:
        for (uint32_t i = 0; i < job->loss_count; i++)
            write_cost(&job->outcome, &job->losses[i], &job->answer);
        return;
    case LIVE_REPORT_JOURNAL: /* it is not judged */
        break;
    }
    check_unreachable();
}
