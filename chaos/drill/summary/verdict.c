/* SPDX-License-Identifier: Apache-2.0 */
/* Sums up the rows of a drill: its verdict, its notes, and what it has not tested. */

#include "chaos/drill/summary/comparison.h"

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/checker/judge.h"
#include "chaos/report/report.h"
#include "chaos/report/summary/needs.h"
#include "conflict/base/alloc.h"

void comparison_deinit(struct comparison *comparison)
{
    for (uint32_t i = 0; i < comparison->finding_count; i++) {
        json_decref(comparison->findings[i].outages);
        json_decref(comparison->findings[i].logs);
        json_decref(comparison->findings[i].output);
    }
    free(comparison->findings);
    json_decref(comparison->tested);
    json_decref(comparison->remarks);
    json_decref(comparison->waivers);
    json_decref(comparison->untested);
    json_decref(comparison->setup);
    json_decref(comparison->differences);
    arena_deinit(&comparison->arena);
}

/* ---- Remarks ---- */

static const char *const harm_texts[HARM_COUNT] = {
    [HARM_DROPPED] = "that stored fewer items than usual",
    [HARM_LOST] = "whose writes were lost for good",
    [HARM_OVERWRITTEN] = "whose writes were overwritten by another Region",
    [HARM_STRANDED] = "whose writes were stranded in the failed Region until it was back",
    [HARM_DUPLICATED] = "that stored something twice"};

/* Returns the worst row that has the harm, or NULL. */
static const struct row *add_harm(struct comparison *comparison, enum harm harm)
{
    struct buf text cleanup(buf_deinit) = {0};
    const struct row *worst = NULL;
    buf_printf(&text, "Successful operations %s:", harm_texts[harm]);
    rows_each(row, comparison->rows) {
        const uint32_t *counts = row->affected[harm];
        if (counts[false] + counts[true] == 0)
            continue;
        buf_printf(&text, "%s %s", worst != NULL ? "," : "", text_count(counts[false]).text);
        if (counts[true] > 0)
            buf_printf(&text, " to %s", text_count(counts[false] + counts[true]).text);
        buf_printf(&text, " in \"%s\"", row->name);
        worst = worst == NULL || row_is_worse(row, worst) ? row : worst;
    }
    buf_append_u8(&text, '.');
    if (worst != NULL)
        overview_add(&comparison->remarks, "plain", "Affected", buf_text(&text));
    return worst;
}

/* Returns the column that has another number of writes than the row has affected operations; or
 * NULL. */
static const char *find_differing_column(const struct row *row)
{
    const uint32_t unreplicated =
        row->affected[HARM_LOST][false] + row->affected[HARM_STRANDED][false];
    const uint32_t overwritten = row->affected[HARM_OVERWRITTEN][false];
    if (unreplicated > 0 && unreplicated != row->lost.least)
        return "Lost or stranded";
    return overwritten > 0 && overwritten != row->overwritten.least ? "Overwritten" : NULL;
}

static void add_affected(struct comparison *comparison)
{
    const struct row *worst = NULL;
    const char *column = NULL;
    struct buf text cleanup(buf_deinit) = {0};
    for (enum harm harm = 0; harm < HARM_COUNT; harm++) {
        const struct row *row = add_harm(comparison, harm);
        worst = row != NULL && (worst == NULL || row_is_worse(row, worst)) ? row : worst;
    }
    if (worst == NULL)
        return;
    rows_each(row, comparison->rows)
        column = column != NULL ? column : find_differing_column(row);
    if (column != NULL)
        buf_printf(&text,
                   "The column \"%s\" has other numbers, because it counts writes. Those "
                   "include the writes of failed operations and health checks. ",
                   column);
    buf_printf(&text,
               "Each outage's folder lists its affected operations, as in %s/" REPORT_AFFECTED_NAME
               ".",
               worst->folder);
    overview_add(&comparison->remarks, "plain", "Affected", buf_text(&text));
}

static void add_needs(struct comparison *comparison)
{
    json_t *all cleanup(json_decrefp) = json_array();
    rows_each(row, comparison->rows)
        json_array_extend(all, row->needs);
    json_t *notes cleanup(json_decrefp) = needs_notes(all);
    json_each(note, notes)
        overview_add(&comparison->remarks, "plain", note_label(note), json_get_text(note, "text"));
}

json_t *comparison_object_under(json_t *object, const char *key)
{
    if (json_object_get(object, key) == NULL)
        json_object_set_new(object, key, json_object());
    return json_object_get(object, key);
}

void comparison_append_names(json_t *names, struct buf *to)
{
    uint32_t index = 0;
    json_each_member(name, ignored, names)
        buf_printf(to, "%s\"%s\"", text_separator(index++, (uint32_t)json_object_size(names)),
                   name);
}

static void append_names(json_t *names, struct buf *to)
{
    buf_printf(to, "%sIn the outage%s ", to->len > 0 ? " " : "", plural(json_object_size(names)));
    comparison_append_names(names, to);
}

/* `texts` has the names of the rows under each text. Of many notes, one stands for all. */
static void append_texts(json_t *texts, bool all, struct buf *to)
{
    json_t *others cleanup(json_decrefp) = json_object();
    json_each_member(text, names, texts) {
        if (to->len > 0 && !all) {
            json_object_update(others, names);
            continue;
        }
        append_names(names, to);
        buf_printf(to, ": %s", text);
    }
    json_each_member(name, ignored, json_object_iter_value(json_object_iter(texts)))
        json_object_del(others, name);
    if (json_object_size(others) == 0)
        return;
    buf_append_text(to, " Similar things happened in ");
    comparison_append_names(others, to);
    buf_append_u8(to, '.');
}

/* Gives each code one line: its texts after the rows that have them, and its advice once. */
static void add_notes(struct comparison *comparison, bool untested)
{
    json_t *by_code cleanup(json_decrefp) = json_object();
    rows_each(row, comparison->rows)
        for (const struct row_remark *remark = row->remarks;
             remark != NULL && remark < row->remarks + row->remark_count; remark++) {
            if (remark->untested != untested)
                continue;
            json_t *group = comparison_object_under(by_code, remark->code);
            json_object_set(
                comparison_object_under(comparison_object_under(group, "texts"), remark->text),
                row->name, json_true());
            if (remark->advice != NULL)
                note_set_text(group, "advice", remark->advice);
        }
    json_each_member(code, group, by_code) {
        struct buf line cleanup(buf_deinit) = {0};
        json_t *texts = json_object_get(group, "texts");
        json_t *first = json_object_iter_value(json_object_iter(texts));
        if (json_object_size(texts) == 1 && json_object_size(first) == comparison->rows.count)
            buf_append_text(&line, json_object_iter_key(json_object_iter(texts)));
        else
            append_texts(texts, json_object_size(texts) <= 2, &line);
        if (json_get_text(group, "advice") != NULL)
            buf_printf(&line, " %s", json_get_text(group, "advice"));
        overview_add(untested ? &comparison->untested : &comparison->remarks, "plain",
                     untested ? "Not tested" : "Note", buf_text(&line));
    }
}

/* ---- The verdict ---- */

static void add_unset_objectives(struct comparison *comparison)
{
    for (uint32_t i = 0; i < comparison->objective_count; i++)
        if (comparison->objectives[i].threshold == NULL)
            overview_add(&comparison->untested, "plain", "Not tested",
                         strcmp(comparison->objectives[i].name, "RTO") == 0
                             ? "No RTO is set, so the drill only checked that users were served "
                               "again before each outage ended."
                             : "No RPO is set, so lost or stranded writes do not fail the drill.");
}

static bool has_needed_waiver(const struct row *row)
{
    for (enum scenario_check check = 0; check < CHECK_COUNT; check++)
        if (comparison_has_waived(row, check))
            return true;
    return false;
}

void comparison_conclude(struct comparison *comparison, bool interrupted,
                         struct row_waivers waivers)
{
    comparison->given_waivers = waivers;
    struct buf verdict cleanup(buf_deinit) = {0};
    uint64_t passed = 0, waived = 0, unrun = 0;
    comparison->exit = interrupted ? OUTCOME_HARNESS : OUTCOME_PASS;
    rows_each(row, comparison->rows) {
        passed += row->exit == OUTCOME_PASS;
        waived += row->exit == OUTCOME_PASS && has_needed_waiver(row);
        unrun += row->folder == NULL && row->exit == OUTCOME_UNKNOWN;
        comparison->exit = judge_graver(comparison->exit, row->exit);
        if (comparison->setup == NULL && json_array_size(row->setup) > 0)
            comparison->setup = json_copy(row->setup); /* all runs share one set-up */
        if (comparison_marks_lost(row))
            comparison->footnote =
                "* This outage holds back replication on purpose, so the RPO is not applied to it.";
    }
    const bool refused = !comparison_add_waivers(comparison, waivers);
    comparison->exit = refused ? OUTCOME_HARNESS : comparison->exit;
    comparison_add_objectives(comparison);
    comparison_add_findings(comparison);
    buf_printf(&verdict, "%s%s of %s passed.",
               interrupted ? "The drill was interrupted. "
               : refused   ? "One of your waivers was refused. "
                           : "",
               text_count(passed).text,
               text_counted(comparison->rows.count - unrun, "outage").text);
    if (waived > 0)
        buf_printf(&verdict, " %s passed only with a waiver.", text_counted(waived, "outage").text);
    if (unrun > 0)
        buf_printf(&verdict, " %s did not run.", text_counted(unrun, "more outage").text);
    comparison->verdict = bytes_copy_text(&comparison->arena, buf_view(&verdict));
    add_needs(comparison);
    add_affected(comparison);
    add_notes(comparison, false);
    add_unset_objectives(comparison);
    add_notes(comparison, true);
}
