/* SPDX-License-Identifier: Apache-2.0 */
/* Lists why a drill's row did not pass: each cause that its run has found, and each failure or
 * doubt that no cause explains. The sentences come from the run's notes, so a row and its page
 * agree. */

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/checker/judge.h"
#include "chaos/checker/measure/measure.h"
#include "chaos/drill/summary/row.h"
#include "chaos/report/summary/summary.h"
#include "conflict/base/alloc.h"

struct finder {
    struct row_reader *reader;
    const struct outcome *outcome;
    json_t *causes;    /* the notes */
    const char *check; /* what a failed check has found; or NULL */
    struct buf reason; /* of the row: all failures, and then their causes */
};

static const char *text_of(const json_t *note)
{
    return json_get_text_or(note, "text", "");
}

static uint32_t count_details(const json_t *note)
{
    uint32_t count = 0;
    json_each_member(name, value, (json_t *)note)
        count += json_is_string(value) || json_is_true(value) || json_number_value(value) != 0;
    return count;
}

/* `note` may be NULL. Takes its advice. */
static struct row_problem *add_problem(struct finder *finder, const char *key, const json_t *note,
                                       struct buf *text, enum outcome_exit exit)
{
    struct row *row = finder->reader->row;
    struct row_problem *problem = &row->problems[row->problem_count++];
    *problem = (struct row_problem){
        .key = bytes_copy_text(&row->arena, bytes_text(key)),
        .code = note != NULL ? bytes_copy_text(&row->arena, bytes_text(json_get_text(note, "code")))
                             : NULL,
        .text = row_keep(row, buf_text(text)),
        .advice = row_keep(row, json_get_text(note, "advice")),
        .exit = exit,
        .details = count_details(note)};
    return problem;
}

/* Adds a note that is a reason by itself. `before` may be empty. */
static struct row_problem *add_note(struct finder *finder, const char *before, const json_t *note,
                                    enum outcome_exit exit)
{
    struct buf text cleanup(buf_deinit) = {0};
    char *key cleanup(text_release) =
        text_new("%s %s", json_get_text(note, "code"), json_get_text_or(note, "why", ""));
    row_append_sentence(before, &text);
    row_append_sentence(json_get_text_or(note, "finding", text_of(note)), &text);
    row_append_sentence(buf_text(&text), &finder->reason);
    return add_problem(finder, key, note, &text, exit);
}

/* ---- Thresholds ---- */

static const char *metric_of(const struct outcome_expect *found)
{
    return scenario_metric_name(found->expect->metric);
}

static bool is_explained(const struct finder *finder, const char *member, const char *subject)
{
    json_each(cause, finder->causes)
        if (note_has(cause, member, subject))
            return true;
    return false;
}

static void append_threshold(const struct outcome_expect *found, struct buf *to)
{
    const struct scenario_expect *expect = found->expect;
    buf_append_text(to, to->len > 0 ? " " : "");
    if (expect->metric == METRIC_FAILOVER)
        buf_printf(to, "The RTO of %g s", expect->limit / 1e9);
    else
        buf_printf(to, "The threshold %s", note_label(found->note));
    if (found->result == THRESHOLD_UNKNOWN)
        buf_append_text(to, " cannot be judged.");
    else if (scenario_metric_info(expect->metric)->unit == METRIC_UNIT_BOOL)
        buf_append_text(to, " was missed.");
    else
        buf_printf(to, " was missed (%s).", facts_range_text(expect->metric, found->range).text);
}

/* Finds the first note that says why the threshold did not hold; or returns NULL. */
static const json_t *find_explanation(const struct outcome *outcome,
                                      const struct outcome_expect *found)
{
    json_each(note, outcome->notes)
        if (note_row_of(note)->use != NOTE_USE_HIDE && note_has(note, "about", metric_of(found)) &&
            json_get_text(note, "advice") != NULL)
            return note;
    return NULL;
}

/* Says what was seen of a broken threshold. A doubt about its figure is no advice on mending it. */
static void add_unexplained(struct finder *finder, const struct outcome_expect *found)
{
    const enum scenario_metric metric = found->expect->metric;
    const json_t *note = find_explanation(finder->outcome, found);
    struct buf text cleanup(buf_deinit) = {0}, seen cleanup(buf_deinit) = {0};
    json_each(each, finder->outcome->notes)
        if (note_row_of(each)->use == NOTE_USE_SEEN &&
            (metric == METRIC_FAILOVER || metric == METRIC_USER_OUTAGE))
            row_append_sentence(text_of(each), &seen);
    append_threshold(found, &text);
    row_append_sentence(text_of(note), &text);
    if (seen.len > 0)
        buf_printf(&text, " Tidemark found no cause, but saw this: %s", buf_text(&seen));
    add_problem(finder, metric_of(found),
                note != NULL && note_row_of(note)->kind != NOTE_KIND_DOUBT ? note : NULL, &text,
                judge_limit(finder->outcome, found));
}

/* ---- Causes ---- */

/* A cause of wrong data follows the failure that it may explain. The table shows a slow failover.
 */
static void add_cause(struct finder *finder, const json_t *cause)
{
    const struct outcome *outcome = finder->outcome;
    const bool of_check = finder->check != NULL && note_has(cause, "topics", "check");
    enum outcome_exit exit = of_check ? OUTCOME_WRONG : OUTCOME_UNKNOWN;
    struct buf text cleanup(buf_deinit) = {0};
    row_append_sentence(of_check ? finder->check : "", &text);
    for (uint32_t i = 0; i < outcome->expect_count; i++) {
        const struct outcome_expect *found = &outcome->expects[i];
        if (found->result != THRESHOLD_BROKEN || !note_has(cause, "about", metric_of(found)))
            continue;
        exit = exit == OUTCOME_WRONG ? exit : judge_limit(outcome, found);
        if (judge_limit(outcome, found) == OUTCOME_WRONG)
            append_threshold(found, &text);
    }
    buf_printf(&text, "%s%s", text.len > 0 ? " " : "", text_of(cause));
    buf_printf(&finder->reason, "%s%s", finder->reason.len > 0 ? " " : "", text_of(cause));
    char *key cleanup(text_release) =
        text_new("%s %s", json_get_text(cause, "code"), summary_subject(cause));
    struct row_problem *problem = add_problem(finder, key, cause, &text, exit);
    problem->is_cause = true;
    problem->has_output = of_check;
}

/* ---- Doubts ---- */

/* Adds the first doubt that no cause explains. A cause of a slow failover also explains the
 * thresholds that the drill has set by itself. */
static void add_doubt(struct finder *finder)
{
    const struct outcome *outcome = finder->outcome;
    const bool has_cause = json_array_size(finder->causes) > 0;
    for (uint32_t i = 0; i < outcome->expect_count; i++) {
        const struct outcome_expect *found = &outcome->expects[i];
        const json_t *note = find_explanation(outcome, found);
        const bool typed = scenario_metric_info(found->expect->metric)->option != NULL &&
                           found->expect->comparison != SCENARIO_AT_LEAST;
        struct buf threshold cleanup(buf_deinit) = {0};
        if (found->result != THRESHOLD_UNKNOWN || note == NULL ||
            (has_cause && (!typed || is_explained(finder, "about", metric_of(found)))))
            continue;
        if (typed)
            append_threshold(found, &threshold);
        add_note(finder, buf_text(&threshold), note, OUTCOME_UNKNOWN);
        return;
    }
    json_each(note, outcome->notes)
        if (!has_cause && note_row_of(note)->kind == NOTE_KIND_DOUBT &&
            note_has(note, "topics", "operations"))
            add_note(finder, "", note, OUTCOME_UNKNOWN);
}

/* ---- All ---- */

static const json_t *find_fatal(const struct outcome *outcome)
{
    json_each(note, outcome->notes)
        if (note_row_of(note)->use == NOTE_USE_FATAL ||
            (outcome->exit == OUTCOME_HARNESS && note_has(note, "part", "verdict")))
            return note;
    return NULL;
}

static void add_failures(struct finder *finder)
{
    const struct outcome *outcome = finder->outcome;
    const json_t *check = note_find(outcome->notes, NOTE_CHECK_FAILED);
    const json_t *dropped = note_find(outcome->notes, NOTE_OPERATIONS_DROPPED);
    const json_t *undecided = note_find(outcome->notes, NOTE_CHECK_UNKNOWN);
    const json_t *unsandboxed =
        note_find(outcome->notes, outcome->scenario->cluster.sandbox ? NOTE_SANDBOX_BYPASSED
                                                                     : NOTE_SANDBOX_FORBIDDEN);
    const struct outcome_check *first = judge_first_check(outcome, VERDICT_WRONG);
    if (dropped != NULL)
        add_note(finder, "", dropped, OUTCOME_WRONG);
    if (first != NULL && first->checker == CHECKER_USER &&
        is_explained(finder, "topics", "check")) {
        finder->check = json_get_text(check, "finding");
        row_append_sentence(finder->check, &finder->reason);
    } else if (check != NULL && first->checker != CHECKER_OPERATIONS) {
        add_note(finder, "", check, OUTCOME_WRONG)->has_output = true;
    }
    for (uint32_t i = 0; i < outcome->expect_count; i++) {
        const struct outcome_expect *found = &outcome->expects[i];
        if (found->result != THRESHOLD_BROKEN)
            continue;
        append_threshold(found, &finder->reason);
        if (!is_explained(finder, "about", metric_of(found)))
            add_unexplained(finder, found);
    }
    json_each(cause, finder->causes)
        add_cause(finder, cause);
    if (outcome->exit == OUTCOME_UNKNOWN && undecided != NULL)
        add_note(finder, "", undecided, OUTCOME_UNKNOWN)->advice = NULL;
    if (outcome->exit == OUTCOME_UNKNOWN)
        add_doubt(finder);
    if (unsandboxed != NULL)
        add_note(finder, "", unsandboxed, OUTCOME_UNKNOWN);
}

void row_find_problems(struct row_reader *reader)
{
    const struct outcome *outcome = reader->outcome;
    struct row *row = reader->row;
    const json_t *fatal = find_fatal(outcome);
    if (outcome->exit == OUTCOME_PASS)
        return;
    struct finder finder = {reader, outcome, .causes = json_array()};
    row->problems = arena_array(&row->arena, struct row_problem,
                                json_array_size(outcome->notes) + outcome->expect_count + 1);
    json_each(note, outcome->notes)
        if (note_row_of(note)->kind == NOTE_KIND_CAUSE)
            json_array_append(finder.causes, note);
    if (fatal != NULL)
        add_note(&finder, "", fatal, outcome->exit)->has_output = true;
    else
        add_failures(&finder);
    if (row->problem_count == 0) {
        row_append_sentence(outcome->verdict, &finder.reason);
        add_problem(&finder, outcome->verdict, NULL, &finder.reason, outcome->exit);
    }
    row->reason = row_keep(row, buf_text(&finder.reason));
    buf_deinit(&finder.reason);
    json_decref(finder.causes);
}
