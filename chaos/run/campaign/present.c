/* SPDX-License-Identifier: Apache-2.0 */
/* The shared words, the summary for the terminal, and JSON. */

#include "chaos/run/campaign/present.h"

#include <inttypes.h>

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/text_output.h"
#include "chaos/checker/measure/measure.h"
#include "chaos/report/facts.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

enum { FAILURES_PRINTED_MAX = 20 };

/* ---- Words ---- */

void present_results(const uint64_t results[OUTCOME_SLOW + 1], struct buf *to)
{
    uint64_t runs = 0;
    for (enum outcome_exit result = OUTCOME_PASS; result <= OUTCOME_SLOW; result++)
        runs += results[result];
    buf_printf(to, "%s of %s passed", text_count(results[OUTCOME_PASS]).text,
               text_counted(runs, "run").text);
    for (enum outcome_exit result = OUTCOME_WRONG; result <= OUTCOME_SLOW; result++)
        if (results[result] > 0)
            buf_printf(to, ", %s %s%s", text_count(results[result]).text, facts_exit_text(result),
                       result == OUTCOME_HARNESS ? plural(results[result]) : "");
}

void present_run_name(const struct campaign *campaign, const struct campaign_failure *failure,
                      struct buf *to)
{
    buf_printf(to, "seed %" PRIu64, failure->seed);
    if (campaign->plan.mode_count > 1) {
        buf_append_text(to, " in ");
        share_text_print(campaign->plan.modes[failure->mode], to);
    }
}

void present_details(const struct campaign_failure *failure, const char *indent, struct buf *to)
{
    buf_printf(to, "%sagain: %s\n", indent, failure->again);
    if (failure->smaller != NULL)
        buf_printf(to, "%ssmaller: %s\n", indent, failure->smaller);
    if (failure->simulator.again != NULL)
        buf_printf(to, "%sin the simulator (%s): %s\n", indent,
                   facts_exit_text(failure->simulator.result), failure->simulator.again);
    else if (failure->simulator.verdict != NULL)
        buf_printf(to, "%sin the simulator: pass\n", indent);
    if (failure->folder != NULL) {
        buf_printf(to, "%sfiles: ", indent);
        share_text_print(failure->folder, to);
        buf_append_u8(to, '\n');
    }
}

struct phrase present_value(enum share_figure figure, uint64_t value)
{
    if (value >= SHARE_NEVER)
        return text_phrase(value == SHARE_NEVER ? "never" : "unknown");
    return figure == SHARE_RPO_COUNT ? text_count(value)
                                     : measure_text(share_figures[figure].metric, (double)value);
}

static void put_reason(const struct campaign *campaign, enum share_figure figure, struct buf *to)
{
    enum share_reason reason = campaign_commonest_reason(campaign, figure);
    uint64_t runs = campaign->reasons[figure][reason];
    if (runs < campaign->figures[figure].unknown)
        buf_printf(to, " (in %s of them, %s)", text_count(runs).text, share_reasons[reason].text);
    else
        buf_printf(to, " (%s)", share_reasons[reason].text);
}

void present_figure(const struct campaign *campaign, enum share_figure figure, struct buf *to)
{
    const struct distribution *distribution = &campaign->figures[figure];
    uint64_t median = distribution_percentile(distribution, 50);
    uint32_t percent = distribution_carries(distribution, 99) ? 99 : 90;
    uint64_t tail = distribution_percentile(distribution, percent);
    if (distribution->known == 0) {
        buf_append_text(to, "unknown in every run");
        put_reason(campaign, figure, to);
        return;
    }
    buf_printf(to, "median %s", present_value(figure, median).text);
    if (figure == SHARE_RPO_COUNT)
        buf_printf(to, " write%s", plural(median));
    if (tail != SHARE_NEVER && distribution_carries(distribution, percent))
        buf_printf(to, ", %u %% at most %s", percent, present_value(figure, tail).text);
    buf_printf(to, ", worst %s (seed %" PRIu64 ")", present_value(figure, distribution->worst).text,
               distribution->worst_seed);
    if (distribution->never > 0)
        buf_printf(to, "; no end seen in %s", text_counted(distribution->never, "run").text);
    if (distribution->unknown > 0) {
        buf_printf(to, "; unknown in %s", text_counted(distribution->unknown, "run").text);
        put_reason(campaign, figure, to);
    }
}

static void put_verdict(const struct campaign *campaign, struct buf *to)
{
    buf_printf(to, "%s: ", facts_exit_text(campaign_gravest(campaign->results)));
    present_results(campaign->results, to);
}

/* ---- The terminal ---- */

void present_summary(const struct campaign *campaign, struct buf *to)
{
    share_text_print(campaign->plan.name, to);
    buf_append_text(to, ": ");
    put_verdict(campaign, to);
    buf_append_u8(to, '\n');
    for (enum share_figure figure = 0;
         figure < SHARE_FIGURE_COUNT && campaign->plan.mode_count == 0; figure++) {
        buf_printf(to, "  %s: ", share_figures[figure].name);
        present_figure(campaign, figure, to);
        buf_append_u8(to, '\n');
    }
    const char *assumed = json_get_text(campaign->spread.first, "assumed");
    if (assumed != NULL) {
        buf_append_text(to, "  Assumed: ");
        text_line(bytes_text(assumed), SIZE_MAX, to);
        buf_append_u8(to, '\n');
    }
    for (uint32_t i = 0; i < campaign->failure_count && i < FAILURES_PRINTED_MAX; i++) {
        const struct campaign_failure *failure = &campaign->failures[i];
        buf_append_text(to, "  ");
        present_run_name(campaign, failure, to);
        buf_printf(to, ": %s\n", failure->verdict);
        present_details(failure, "    ", to);
    }
    if (campaign->failure_count > FAILURES_PRINTED_MAX)
        buf_printf(to, "  and %s more; junit.xml and --json have all\n",
                   text_count(campaign->failure_count - FAILURES_PRINTED_MAX).text);
    for (uint32_t i = 0; i < campaign->note_count; i++)
        buf_printf(to, "note: %s\n", campaign->notes[i]);
}

/* ---- JSON ---- */

json_t *present_results_json(const uint64_t results[OUTCOME_SLOW + 1])
{
    json_t *json = json_object();
    for (enum outcome_exit result = OUTCOME_PASS; result <= OUTCOME_SLOW; result++)
        json_object_set_new(json, facts_exit(result), json_integer((json_int_t)results[result]));
    return json;
}

/* The entry is copied as it is, so that its key stays exact. */
bool present_lost_line(uint64_t seed, struct bytes line, struct buf *to)
{
    line = text_skip_byte_order_mark(line);
    if (line.len > 0 && line.at[line.len - 1] == '\r')
        line.len--;
    if (!bytes_starts_with(line, bytes_literal("{")))
        return false;
    json_t *entry cleanup(json_decrefp) =
        json_loadb((const char *)line.at, line.len, JSON_ALLOW_NUL, NULL);
    if (json_object_get(entry, "key") == NULL || json_object_get(entry, "seed") != NULL)
        return false;
    buf_printf(to, PRESENT_LOST_MARK "%" PRIu64 ",", seed);
    buf_append(to, line.at + 1, line.len - 1);
    buf_append_u8(to, '\n');
    return true;
}

static json_t *reason_json(const struct campaign *campaign, enum share_figure figure)
{
    enum share_reason reason = campaign_commonest_reason(campaign, figure);
    if (campaign->figures[figure].unknown == 0)
        return json_null();
    return json_pack("{ss,ss,sI}", "reason", share_reasons[reason].word, "text",
                     share_reasons[reason].text, "runs",
                     (json_int_t)campaign->reasons[figure][reason]);
}

static json_t *figure_json(const struct campaign *campaign, enum share_figure figure)
{
    const struct distribution *distribution = &campaign->figures[figure];
    static const struct {
        const char *name;
        uint32_t percent;
    } points[] = {{"min", 0}, {"median", 50}, {"p90", 90}, {"p99", 99}, {"max", 100}};
    json_t *json =
        json_pack("{sI,sI,sI}", "known", (json_int_t)distribution->known, "unknown",
                  (json_int_t)distribution->unknown, "never", (json_int_t)distribution->never);
    for (size_t i = 0; i < array_len(points); i++)
        json_object_set_new(
            json, points[i].name,
            share_figure_json(figure, distribution_percentile(distribution, points[i].percent)));
    json_object_set_new(json, "max_seed",
                        distribution->known > 0 ? json_integer((json_int_t)distribution->worst_seed)
                                                : json_null());
    json_object_set_new(json, "why_unknown", reason_json(campaign, figure));
    return json;
}

static json_t *failure_json(const struct campaign *campaign, const struct campaign_failure *failure)
{
    const struct share_plan *plan = &campaign->plan;
    json_t *simulator =
        failure->simulator.verdict == NULL
            ? json_null()
            : json_pack("{ss,ss,ss?}", "result", facts_exit(failure->simulator.result), "verdict",
                        failure->simulator.verdict, "again", failure->simulator.again);
    return json_pack("{sI,so,ss,ss,ss,ss?,so,so}", "seed", (json_int_t)failure->seed, "mode",
                     text_json_new(plan->mode_count > 0 ? plan->modes[failure->mode] : NULL),
                     "result", facts_exit(failure->result), "verdict", failure->verdict, "again",
                     failure->again, "smaller", failure->smaller, "folder",
                     text_json_new(failure->folder), "simulator", simulator);
}

json_t *present_json(const struct campaign *campaign)
{
    const struct share_plan *plan = &campaign->plan;
    struct buf verdict cleanup(buf_deinit) = {0};
    json_t *results = present_results_json(campaign->results), *figures = json_object();
    json_t *failures = json_array(), *notes = json_array();
    put_verdict(campaign, &verdict);
    for (enum share_figure figure = 0; figure < SHARE_FIGURE_COUNT && plan->mode_count == 0;
         figure++)
        json_object_set_new(figures, share_figure_key(figure), figure_json(campaign, figure));
    for (uint32_t i = 0; i < campaign->failure_count; i++)
        json_array_append_new(failures, failure_json(campaign, &campaign->failures[i]));
    for (uint32_t i = 0; i < campaign->note_count; i++)
        json_array_append_new(notes, json_string(campaign->notes[i]));
    json_t *json = json_pack(
        "{so,ss,ss%,so,sb,sI,sI,si,sI,so,so,so,so}", "name", text_json_new(plan->name), "result",
        facts_exit(campaign_gravest(campaign->results)), "verdict", verdict.at, verdict.len,
        "release", text_json_new(plan->release), "simulated", plan->simulated, "first",
        (json_int_t)plan->first, "seeds", (json_int_t)plan->seeds, "shares", (int)plan->place.count,
        "runs", (json_int_t)campaign->runs, "results", results, "figures", figures, "failures",
        failures, "notes", notes);
    check(json != NULL);
    return json;
}
