/* SPDX-License-Identifier: Apache-2.0 */
/* Sums up the rows of a drill. Rows with the same reason or warning share one entry, because a
 * single mistake often shows in several outages. */

#include "chaos/run/compare/comparison.h"

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/run/campaign/campaign.h"
#include "chaos/verdict/report/report.h"
#include "conflict/base/alloc.h"

/* Appends the row's name to the list of names in a member, which may be absent. */
static void add_name(json_t *object, const char *member, const json_t *row)
{
    const char *before = json_get_text_or(object, member, "");
    json_object_set_new(
        object, member,
        json_sprintf("%s%s%s", before, *before != 0 ? ", " : "", json_get_text(row, "name")));
}

static bool share_member(const json_t *a, const json_t *b, const char *member)
{
    return json_equal(json_object_get(a, member), json_object_get(b, member));
}

/* Adds the row's name, and the last line of its output if that is new. */
static void join_finding(json_t *finding, const json_t *row)
{
    json_t *all = json_object_get(finding, "output"), *own = json_object_get(row, "output");
    json_t *last = json_array_get(own, json_array_size(own) - 1);
    add_name(finding, "name", row);
    json_each(line, all)
        if (json_equal(line, last))
            return;
    if (last != NULL)
        json_array_append_new(
            all, json_sprintf("(%s) %s", json_get_text(row, "name"), json_string_value(last)));
}

/* Keeps the gravest finding first, and otherwise the order of the rows. */
static void add_finding(json_t *findings, json_t *row)
{
    size_t place = json_array_size(findings);
    json_each(finding, findings) {
        if (share_member(finding, row, "reason") &&
            json_has_text(finding, "advice", json_get_text_or(row, "advice", ""))) {
            join_finding(finding, row);
            return;
        }
        if (finding_at < place && !share_member(finding, row, "exit_code") &&
            row_is_worse(row, finding))
            place = finding_at;
    }
    json_t *finding = json_pack("{sn,sn,sn,sn,sn,sn}", "name", "exit_code", "reason", "advice",
                                "output", "command");
    json_object_update_existing_new(finding, json_deep_copy(row));
    json_array_insert_new(findings, place, finding);
}

void comparison_mark_estimates(const json_t *rows, json_t **remarks)
{
    json_each(row, rows) {
        if (!json_get_flag(row, "estimated"))
            continue;
        overview_add(
            remarks, "plain", "Estimate",
            "The program reported no operations, so its failover times are estimated from "
            "its writes alone. To measure them, report operations in TIDEMARK_OPERATIONS.");
        return;
    }
}

/* Takes the lines on the set-up from the first row that has any, as all runs share one set-up. */
static void add_setup(json_t *comparison)
{
    json_each(row, json_object_get(comparison, "rows")) {
        json_t *lines = json_object_get(row, "setup");
        if (json_array_size(lines) > 0) {
            json_object_set(comparison, "setup", lines);
            return;
        }
    }
}

static void append_counts(json_t *counts, const char *adverb, struct buf *to)
{
    json_each_member(harm, count, counts)
        buf_printf(to, "%s%s %s %s%s", to->len > 0 ? ", " : "",
                   text_count((uint64_t)json_integer_value(count)).text,
                   json_integer_value(count) == 1 ? "was" : "were", adverb, harm);
}

static void add_affected(const json_t *rows, json_t **remarks)
{
    json_each(row, rows) {
        struct buf text cleanup(buf_deinit) = {0};
        append_counts(json_object_get(row, "affected"), "", &text);
        append_counts(json_object_get(row, "perhaps_affected"), "perhaps ", &text);
        if (text.len == 0)
            continue;
        char *line cleanup(text_release) =
            text_new("%s: of the operations that succeeded, %s. See %s/" REPORT_AFFECTED_NAME ".",
                     json_get_text(row, "name"), buf_text(&text), json_get_text(row, "folder"));
        overview_add(remarks, "plain", "Affected", line);
    }
}

static void add_remarks(json_t *comparison, const char *own_warning)
{
    json_t *remarks = NULL, *warned cleanup(json_decrefp) = json_object();
    const json_t *settings = json_object_get(comparison, "settings");
    const char *assumed = NULL, *thresholds = json_get_text(settings, "thresholds");
    json_each(row, json_object_get(comparison, "rows")) {
        assumed = assumed != NULL ? assumed : json_get_text(row, "assumed");
        if (strchr(json_get_text_or(json_object_get(row, "cells"), "lost", ""), '*') != NULL)
            note_set_text(comparison, "footnote",
                          "* Not judged by --rpo, because the outage itself decides this figure.");
        json_each(warning, json_object_get(row, "warnings"))
            add_name(warned, json_string_value(warning), row);
    }
    char *setup cleanup(text_release) =
        text_new("Each outage lasts %s.%s%s", json_get_text(settings, "for"),
                 assumed != NULL ? " " : "", assumed != NULL ? assumed : "");
    add_affected(json_object_get(comparison, "rows"), &remarks);
    overview_add(&remarks, "plain", "Thresholds",
                 *thresholds != 0 ? thresholds
                                  : "None. Add your objectives, such as --rto 60s --rpo 2s.");
    if (json_get_text(settings, "tables") != NULL)
        overview_add(&remarks, "plain", "Tables", json_get_text(settings, "tables"));
    overview_add(&remarks, "plain", "Assumed", setup);
    comparison_mark_estimates(json_object_get(comparison, "rows"), &remarks);
    if (own_warning != NULL)
        overview_add(&remarks, "warning", "Warning", own_warning);
    json_each_member(warning, names, warned) {
        char *text cleanup(text_release) = text_new("%s: %s", json_string_value(names), warning);
        overview_add(&remarks, "warning", "Warning", text);
    }
    json_object_set_new(comparison, "remarks", remarks);
}

enum outcome_exit comparison_conclude(json_t *comparison, bool interrupted, const char *warning)
{
    const json_t *rows = json_object_get(comparison, "rows");
    struct buf verdict cleanup(buf_deinit) = {0};
    json_t *findings = json_array();
    uint64_t results[OUTCOME_SLOW + 1] = {[OUTCOME_HARNESS] = interrupted}, warned = 0;
    json_each(row, rows) {
        results[json_get_whole(row, "exit_code")]++;
        warned += json_has_text(row, "conclusion", "warning");
        if (json_get_text(row, "reason") != NULL)
            add_finding(findings, row);
    }
    enum outcome_exit exit = campaign_gravest(results);
    buf_printf(&verdict, "%s%s of %s passed", interrupted ? "The drill was interrupted. " : "",
               text_count(results[OUTCOME_PASS]).text,
               text_counted(json_array_size(rows), "outage").text);
    if (warned > 0)
        buf_printf(&verdict, ", %s with a warning", text_count(warned).text);
    if (json_array_size(findings) > 0)
        buf_printf(&verdict, ". Fix first: %s", json_get_text(json_array_get(findings, 0), "name"));
    json_object_update_new(
        comparison, json_pack("{si,ss,ss+,so}", "exit_code", (int)exit, "conclusion",
                              exit == OUTCOME_PASS && warned > 0 ? "warning" : facts_exit(exit),
                              "verdict", buf_text(&verdict), ".", "findings", findings));
    add_setup(comparison);
    add_remarks(comparison, warning);
    return exit;
}
