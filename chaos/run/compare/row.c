/* SPDX-License-Identifier: Apache-2.0 */
/* Makes one row of a saved run: its figures, and for a drill the reason why it did not pass. The
 * sentences come from the run's own notes, so a row and its page agree. */

#include "chaos/run/compare/comparison.h"

#include <ctype.h>

#include "chaos/base/os/option.h"
#include "chaos/base/text/document.h"
#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/run/campaign/campaign.h"
#include "chaos/verdict/judge/judge.h"
#include "chaos/verdict/judge/measure.h"
#include "chaos/verdict/report/report.h"
#include "chaos/verdict/report/summary.h"
#include "conflict/base/alloc.h"

static const json_t *find_note(const struct outcome *outcome, const char *code)
{
    json_each(note, outcome->notes)
        if (json_has_text(note, "code", code))
            return note;
    return NULL;
}

/* ---- Cells ---- */

static struct phrase range_text(enum scenario_metric metric, struct range range)
{
    if (facts_is_exact(metric, range) || isinf(range.most))
        return facts_range_text(metric, range);
    return text_phrase("%s to %s", facts_text(metric, range.least).text,
                       facts_text(metric, range.most).text);
}

static struct phrase failover_cell(const struct outcome *outcome)
{
    const struct range time = measure(outcome, METRIC_FAILOVER);
    if (outcome->evidence->crashed_ns != 0 && isinf(time.most))
        return text_phrase("program crashed");
    if (find_note(outcome, "failover_none") != NULL || find_note(outcome, "no_errors") != NULL)
        return text_phrase("no errors");
    if (find_note(outcome, "did_not_fail_over") != NULL &&
        outcome->worst_outage.conduct != FAILOVER_MOVED &&
        judge_has_threshold(outcome, METRIC_FAILED_OVER))
        return text_phrase("none in %s",
                           facts_text(METRIC_FAILOVER, (double)(outcome->worst_outage.to_ns -
                                                                outcome->worst_outage.from_ns))
                               .text);
    return range_text(METRIC_FAILOVER, time);
}

static struct phrase lost_cell(const struct outcome *outcome, const struct row_outage *outage)
{
    bool program = outcome_is_program(outcome);
    const struct range count = measure(outcome, program ? METRIC_STRANDED_COUNT : METRIC_RPO_COUNT);
    const struct range age = measure(outcome, program ? METRIC_STRANDED_TIME : METRIC_RPO_TIME);
    const struct phrase writes = range_text(METRIC_RPO_COUNT, count);
    const char *mark = outage != NULL && !outage->judges_rpo ? " *" : "";
    if (count.least == 0)
        return text_phrase("%s%s", writes.text, mark);
    return text_phrase("%s (%s)%s", writes.text, range_text(METRIC_RPO_TIME, age).text, mark);
}

static const char *check_cell(const struct outcome *outcome)
{
    static const char *const words[] = {
        [VERDICT_OK] = "passed", [VERDICT_UNKNOWN] = "no result", [VERDICT_WRONG] = "failed"};
    const struct outcome_check *found = measure_check(outcome, CHECKER_USER);
    return found != NULL ? words[found->verdict.kind] : NULL;
}

static void add_latency(const struct outcome *outcome, enum scenario_metric metric,
                        const char *name, json_t *row)
{
    const struct range range =
        measure_expect(outcome, &(struct scenario_expect){(uint8_t)metric, SCENARIO_CLASS_WRITE,
                                                          .region = SCENARIO_REGION_ALL});
    note_set_text(json_object_get(row, "cells"), name, range_text(metric, range).text);
    json_object_set_new(row, name,
                        range_is_exact(range) ? facts_value(metric, range.least) : json_null());
}

/* ---- The reason ---- */

struct reason {
    struct buf text;
    const char *advice; /* of the first part that has one */
};

/* Appends the text with a capital, unless it begins with a name such as eu-west-1 or exec.log. */
static void append_sentence(const char *text, struct buf *to)
{
    size_t start = to->len, letters = strspn(text, "abcdefghijklmnopqrstuvwxyz'");
    buf_append_text(to, text);
    if (letters > 0 && strchr(" ,:", text[letters]) != NULL)
        to->at[start] = (uint8_t)toupper(to->at[start]);
}

static void add_part(struct reason *reason, const char *text, const char *advice)
{
    if (text == NULL)
        return;
    if (reason->text.len > 0 && reason->text.at[reason->text.len - 1] == '.') {
        buf_append_u8(&reason->text, ' ');
        append_sentence(text, &reason->text);
    } else {
        buf_printf(&reason->text, "%s%s", reason->text.len > 0 ? "; " : "", text);
    }
    reason->advice = reason->advice != NULL ? reason->advice : advice;
}

static void add_note(struct reason *reason, const json_t *note)
{
    add_part(reason, json_get_text(note, "text"), json_get_text(note, "advice"));
}

/* Points to what may explain wrong data. Only the user's check knows what is wrong. */
static const char *data_advice(const struct outcome *outcome)
{
    if (measure(outcome, METRIC_LOST_UPDATES).least > 0)
        return "Look at the overwritten writes on the run's page. Before you write an item in "
               "another Region, wait until that Region has its earlier writes.";
    if (measure(outcome, METRIC_RPO_COUNT).least > 0)
        return "Look at the lost writes on the run's page. An eventual table loses those that have "
               "not replicated; a check finds them in $TIDEMARK_LOST.";
    if (outcome->failover.bad_writes > 0 || outcome->users.bad > 0)
        return "If the data is wrong, look at the program's retries. A write that fails or times "
               "out may still have taken effect, so retry it with the same id.";
    return NULL;
}

static const char *threshold_advice(const struct outcome *outcome, enum scenario_metric metric,
                                    const struct history_op *hung, const struct row_outage *outage)
{
    if (measure_risk_of_loss(metric) != SCENARIO_METRIC_COUNT)
        return "The replication lag decides the RPO. Allow for it, or use a strong table.";
    if (metric == METRIC_MISSING)
        return data_advice(outcome);
    if (metric == METRIC_STRAYS || metric == METRIC_ROUTED || metric == METRIC_FAILBACK)
        return "Write each item in its home Region while that serves. The run's page lists the "
               "strays.";
    if (metric == METRIC_UNRETRIED)
        return "Retry each write that fails.";
    if (metric == METRIC_USER_OUTAGE || (metric == METRIC_FAILOVER && outcome_has_service(outcome)))
        return "Let the health check fail in this outage, and sooner. The run's page shows when "
               "the users moved.";
    if (metric == METRIC_FAILOVER && hung != NULL && hung->connect)
        return "Give each client a short connect timeout.";
    return metric == METRIC_FAILOVER || metric == METRIC_TAKEOVER ? outage->remedy : NULL;
}

/* Finds a request or a connect that took over half of the longest wait; or returns NULL. */
static const struct history_op *find_hung(const struct outcome *outcome)
{
    const struct failover_wait *wait = &outcome->failover.time.least;
    const struct operation *slowest = &outcome->operations.figures.slowest;
    struct user_span span = {wait->from.at_ns, wait->to.at_ns};
    uint64_t ns = wait->ns;
    if (outcome->evidence->operations.source == OPERATIONS_OF_PROGRAM) {
        span = (struct user_span){slowest->start_ns, slowest->end_ns};
        ns = outcome->operations.figures.least_ns;
    }
    for (uint32_t i = 0; i < outcome->history.count; i++) {
        const struct history_op *op = &outcome->history.ops[i];
        if (op->return_ns > span.from_ns && op->invoke_ns < span.to_ns &&
            op->return_ns > op->invoke_ns + ns / 2)
            return op;
    }
    return NULL;
}

/* Names the operation that gives the failover time, if one does. */
static void add_operation(struct reason *reason, const struct outcome *outcome)
{
    const char *waited = json_get_text(find_note(outcome, "operation_waited"), "name");
    const struct recovery_name *names = outcome->operations.figures.names;
    uint32_t unrecovered = 0;
    if (waited != NULL) {
        buf_printf(&reason->text, ": one %s waited that long", waited);
        return;
    }
    while (unrecovered < NAMES_MAX && names[unrecovered].recovery_ns != RECOVERY_NEVER)
        unrecovered++;
    if (unrecovered < NAMES_MAX)
        buf_printf(&reason->text, ": %s did not recover",
                   outcome->operations.naming.names[unrecovered]);
}

static void add_broken(struct reason *reason, const struct outcome *outcome,
                       const struct outcome_expect *found, const struct row_outage *outage)
{
    enum scenario_metric metric = found->expect->metric;
    const struct history_op *hung =
        metric == METRIC_FAILOVER && found->expect->table == NULL ? find_hung(outcome) : NULL;
    add_part(reason, "the threshold ", threshold_advice(outcome, metric, hung, outage));
    buf_printf(&reason->text, "%s is broken", note_label(found->note));
    if (scenario_metric_info(metric)->unit != METRIC_UNIT_BOOL)
        buf_printf(&reason->text, " (%s)", range_text(metric, found->range).text);
    if (hung != NULL)
        buf_printf(&reason->text, ": one %s to %s took %s", hung->connect ? "connect" : "request",
                   facts_region(outcome, hung->region),
                   facts_text(metric, (double)(hung->return_ns - hung->invoke_ns)).text);
    else if (metric == METRIC_FAILOVER && found->expect->table == NULL)
        add_operation(reason, outcome);
}

/* Adds the first doubt about a threshold that has no result. */
static void add_doubt(struct reason *reason, const struct outcome *outcome)
{
    for (uint32_t i = 0; i < outcome->expect_count; i++) {
        const struct outcome_expect *found = &outcome->expects[i];
        json_each(note, outcome->notes) {
            if (found->result != THRESHOLD_UNKNOWN || json_get_text(note, "advice") == NULL ||
                !note_has(note, "about", scenario_metric_name(found->expect->metric)))
                continue;
            if (*note_label(found->note) == '-') {
                add_part(reason, "the threshold ", NULL);
                buf_printf(&reason->text, "%s cannot be judged.", note_label(found->note));
            }
            add_note(reason, note);
            return;
        }
    }
    json_each(note, outcome->notes)
        if (note_has(note, "topics", "operations") && note_has(note, "label", "Unsure"))
            add_note(reason, note);
}

/* An error of the run, or a crash of the program, explains all that follows. */
static void find_reason(const struct outcome *outcome, const struct row_outage *outage,
                        struct reason *ret)
{
    json_t *verdict cleanup(json_decrefp) = note_select(outcome->notes, "part", "verdict");
    add_note(ret, outcome->exit == OUTCOME_HARNESS || outcome->evidence->crashed_ns != 0 ||
                          find_note(outcome, "instance_crashed") != NULL
                      ? json_array_get(verdict, 0)
                      : find_note(outcome, "phase_timed_out"));
    if (ret->text.len > 0)
        return;
    const json_t *failed = find_note(outcome, "check_failed");
    if (!note_has(failed, "check", "operations"))
        add_part(ret, json_get_text(failed, "finding"), data_advice(outcome));
    add_note(ret, find_note(outcome, "operations_dropped"));
    for (uint32_t i = 0; i < outcome->expect_count; i++)
        if (outcome->expects[i].result == THRESHOLD_BROKEN)
            add_broken(ret, outcome, &outcome->expects[i], outage);
    if (outcome->exit != OUTCOME_UNKNOWN)
        return;
    add_part(ret, json_get_text(find_note(outcome, "check_unknown"), "finding"), NULL);
    if (outcome->worst_outage.conduct == FAILOVER_STAYED &&
        judge_has_threshold(outcome, METRIC_FAILED_OVER) && !outcome_has_service(outcome))
        ret->advice = outage->remedy;
    add_doubt(ret, outcome);
}

static json_t *sentence_of(const char *text)
{
    struct buf sentence cleanup(buf_deinit) = {0};
    append_sentence(text, &sentence);
    if (sentence.len == 0 || sentence.at[sentence.len - 1] != '.')
        buf_append_u8(&sentence, '.');
    return text_json_new(buf_text(&sentence));
}

/* ---- The verdict ---- */

static bool has_used_endpoint(const struct history *history)
{
    for (uint32_t i = 0; i < history->count; i++)
        if (history->ops[i].at_endpoint)
            return true;
    return false;
}

/* Whether the estimate has met a threshold that the span of the bad requests exceeds. */
static bool has_outlasting_errors(const struct outcome *outcome)
{
    for (uint32_t i = 0; i < outcome->expect_count; i++) {
        const struct scenario_expect *expect = outcome->expects[i].expect;
        if (expect->metric == METRIC_FAILOVER && outcome->exit == OUTCOME_PASS &&
            outcome_is_estimate(outcome) &&
            !scenario_expect_holds(expect, (double)outcome->failover.error_span_ns))
            return true;
    }
    return false;
}

static json_t *warnings_of(const struct outcome *outcome, const struct row_outage *outage)
{
    json_t *warnings = json_array();
    json_each(note, outcome->notes)
        if (json_get_flag(note, "caveat"))
            json_array_append_new(warnings,
                                  json_sprintf("%s%s%s", json_get_text(note, "text"),
                                               json_get_text(note, "advice") != NULL ? " " : "",
                                               json_get_text_or(note, "advice", "")));
        else if (!outcome->warned &&
                 option_is_among(json_get_text(note, "code"),
                                 bytes_literal("torn|resurrected|granted_twice")))
            json_array_append(warnings, json_object_get(note, "text"));
        else if (note_has(note, "code", "unlimited")) /* the row has the counts */
            json_array_append_new(warnings,
                                  json_string("No threshold covers the lost or overwritten writes. "
                                              "To fail on them, add --missing 0."));
        else if (outcome->warned && note_has(note, "part", "verdict") &&
                 !note_has(note, "code", "warned") && !note_has(note, "code", "caveats"))
            json_array_append_new(warnings, sentence_of(json_get_text(note, "text")));
    if (has_outlasting_errors(outcome))
        json_array_append_new(
            warnings, json_string("Requests kept failing for longer than --failover allows, so the "
                                  "estimate may be too low. Report your operations."));
    if (outage->fails_connects && outcome->evidence->fault_count > 0 &&
        !has_used_endpoint(&outcome->history))
        json_array_append_new(
            warnings,
            json_string("Connecting could not fail, because the program used the front door that "
                        "all Regions share. Add `--sandbox`, and set no endpoint."));
    return warnings;
}

/* Counts the operations of each harm that is certain, or else doubtful. NULL: none was affected.
 */
static json_t *affected_of(const struct outcome *outcome, bool doubtful)
{
    json_t *counts = outcome->affected.count > 0 ? json_object() : NULL;
    for (size_t harm = 0; harm < HARM_COUNT; harm++)
        if (outcome->affected.counts[harm][doubtful] > 0)
            json_object_set_new(counts, affected_harms[harm],
                                json_integer(outcome->affected.counts[harm][doubtful]));
    return counts;
}

static void set_result(json_t *row, enum outcome_exit exit)
{
    static const char *const words[] = {[OUTCOME_PASS] = "passed",
                                        [OUTCOME_WRONG] = "FAILED",
                                        [OUTCOME_HARNESS] = "ERROR",
                                        [OUTCOME_UNKNOWN] = "UNKNOWN",
                                        [OUTCOME_SLOW] = "TOO SLOW"};
    bool warned = exit == OUTCOME_PASS && json_array_size(json_object_get(row, "warnings")) > 0;
    json_object_set_new(row, "exit_code", json_integer(exit));
    note_set_text(row, "conclusion", warned ? "warning" : facts_exit(exit));
    note_set_text(json_object_get(row, "cells"), "result",
                  warned ? "passed, warning" : words[exit]);
}

static void add_verdict(const struct outcome *outcome, const struct row_outage *outage,
                        const char *folder, json_t *row)
{
    const struct evidence *evidence = outcome->evidence;
    struct reason reason = {0};
    struct buf command cleanup(buf_deinit) = {0};
    const struct outcome_check *own = measure_check(outcome, CHECKER_USER);
    facts_command(outcome, &command);
    note_set_text(row, "command", buf_text(&command));
    json_object_set_new(row, "began", json_boolean(evidence->fault_count > 0));
    json_object_set_new(row, "warnings", warnings_of(outcome, outage));
    json_object_set_new(row, "setup", row_setup(outcome, folder));
    json_object_set_new(row, "affected", affected_of(outcome, false));
    json_object_set_new(row, "perhaps_affected", affected_of(outcome, true));
    set_result(row, outcome->exit);
    if (outcome->exit == OUTCOME_PASS)
        return;
    find_reason(outcome, outage, &reason);
    json_object_set_new(
        row, "reason",
        sentence_of(reason.text.len > 0 ? buf_text(&reason.text) : outcome->verdict));
    if (reason.advice != NULL)
        note_set_text(row, "advice", reason.advice);
    json_t *output = row_output(outcome, folder);
    json_t *of_check cleanup(json_decrefp) = row_split_lines(evidence->user_check.output);
    if (own != NULL && own->verdict.kind != VERDICT_OK && evidence->fault_count > 0)
        json_array_extend(output, of_check);
    json_object_set_new(row, "output", output);
    buf_deinit(&reason.text);
}

/* ---- Settings ---- */

/* Adds each value under its path. A list of words is one value. */
static void flatten(const struct node *node, json_t *to)
{
    struct buf path cleanup(buf_deinit) = {0}, value cleanup(buf_deinit) = {0};
    buf_append_text(&value, node->text != NULL ? node->text : "");
    for (const struct node *at = node->first; at != NULL; at = at->next)
        if (node->kind == NODE_LIST && at->text != NULL)
            buf_printf(&value, "%s%s", value.len > 0 ? " " : "", at->text);
        else
            flatten(at, to);
    node_path(node, &path);
    if (value.len > 0)
        note_set_text(to, buf_text(&path), buf_text(&value));
}

static void add_settings(struct outcome *outcome, json_t *settings)
{
    struct buf ignored cleanup(buf_deinit) = {0}; /* report_read has parsed the same text */
    struct node *documents[DOCUMENTS_MAX];
    uint32_t count;
    if (document_parse(&outcome->arena, "", bytes_text(outcome->evidence->scenario_text), 0,
                       documents, &count, &ignored))
        flatten(*documents, settings);
    json_each(table, outcome->table_rows)
        json_object_set(settings, outcome_text(outcome, "table %s", json_get_text(table, "table")),
                        json_object_get(table, "consistency"));
    note_set_text(settings, "seed",
                  outcome_text(outcome, "%llu", (unsigned long long)outcome->evidence->seed));
    note_set_text(settings, "tidemark", outcome->evidence->version);
}

/* ---- Rows ---- */

static json_t *row_new(const char *name, const char *about)
{
    return json_pack("{so,so,s{so}}", "name", text_json_new(name), "about", text_json_new(about),
                     "cells", "name", text_json_new(name));
}

/* NULL: the run has assumed nothing. */
static json_t *assumed_of(const struct outcome *outcome)
{
    const char *links = json_get_text(find_note(outcome, "assumed"), "text");
    const char *replicas = json_get_text(find_note(outcome, "replicas_assumed"), "text");
    return links != NULL && replicas != NULL ? json_sprintf("%s %s", links, replicas)
                                             : json_string(links != NULL ? links : replicas);
}

static json_t *row_of(struct outcome *outcome, const char *folder, const struct row_outage *outage)
{
    const struct evidence *evidence = outcome->evidence;
    json_t *row = row_new(outcome->scenario->name, outcome->scenario->about),
           *bounds = json_object();
    json_object_update_new(
        row,
        json_pack("{so,sf,so,so,so*}", "folder", text_json_new(folder), "seconds",
                  (double)(evidence->began_ns != 0 ? evidence->ended_ns - evidence->began_ns : 0) /
                      1e9,
                  "figures", summary_figures_json(outcome, SCENARIO_REGION_ALL, NULL, bounds),
                  "bounds", bounds, "assumed", assumed_of(outcome)));
    if (outage == NULL || evidence->fault_count > 0)
        json_object_update_new(
            json_object_get(row, "cells"),
            json_pack("{ss,ss,ss,ss*}", "failover", failover_cell(outcome).text, "lost",
                      lost_cell(outcome, outage).text, "overwritten",
                      range_text(METRIC_LOST_UPDATES, measure(outcome, METRIC_LOST_UPDATES)).text,
                      "check", check_cell(outcome)));
    json_object_set_new(row, "estimated",
                        json_boolean(outcome_is_estimate(outcome) &&
                                     (outage == NULL || evidence->fault_count > 0)));
    if (outage != NULL) {
        add_verdict(outcome, outage, folder, row);
        return row;
    }
    add_latency(outcome, METRIC_LATENCY_P50, "write_p50", row);
    add_latency(outcome, METRIC_LATENCY_P99, "write_p99", row);
    if (evidence->harness != NULL || evidence->crashed_ns != 0)
        json_object_set_new(
            row, "reason",
            sentence_of(evidence->harness != NULL ? evidence->harness : "the program crashed"));
    return row;
}

json_t *row_read(const char *folder, const struct row_outage *outage, json_t *settings,
                 struct buf *error)
{
    struct scenario scenario cleanup(scenario_deinit);
    struct evidence evidence cleanup(evidence_deinit);
    struct outcome outcome cleanup(outcome_deinit) = {0};
    if (!report_read(folder, &scenario, &evidence, error))
        return NULL;
    outcome_judge(&evidence, NULL, &outcome);
    report_summarize(&outcome);
    if (settings != NULL)
        add_settings(&outcome, settings);
    return row_of(&outcome, folder, outage);
}

json_t *row_without_run(const struct row_outage *outage, const char *log)
{
    json_t *row = row_new(outage->name, outage->about);
    set_result(row, log != NULL ? OUTCOME_HARNESS : OUTCOME_UNKNOWN);
    if (log != NULL)
        json_object_update_new(row, json_pack("{ss,so}", "reason",
                                              "The run ended without a whole report.", "output",
                                              row_last_lines(log)));
    else
        note_set_text(json_object_get(row, "cells"), "result", "not run");
    return row;
}

/* Returns a figure's upper bound, or INFINITY. */
static double most_of(const json_t *row, const char *figure)
{
    const json_t *value = json_object_get(json_object_get(row, "figures"), figure);
    if (!json_is_number(value))
        value = json_object_get(json_object_get(json_object_get(row, "bounds"), figure), "at_most");
    return json_is_number(value) ? json_number_value(value) : INFINITY;
}

bool row_is_worse(const json_t *row, const json_t *other)
{
    uint64_t exit = json_get_whole(row, "exit_code"), both[OUTCOME_SLOW + 1] = {0};
    both[exit]++;
    if (both[json_get_whole(other, "exit_code")]++ == 0)
        return campaign_gravest(both) == exit;
    if (!json_has_text(row, "conclusion", json_get_text(other, "conclusion")))
        return json_has_text(row, "conclusion", "warning");
    if (most_of(row, "missing") != most_of(other, "missing"))
        return most_of(row, "missing") > most_of(other, "missing");
    return most_of(row, "failover") > most_of(other, "failover");
}
