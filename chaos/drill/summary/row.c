/* SPDX-License-Identifier: Apache-2.0 */
/* Judges a saved run again, and takes its figures into a row. */

#include "chaos/drill/summary/row.h"

#include <ctype.h>
#include <fnmatch.h>

#include "chaos/base/text/document.h"
#include "chaos/base/text/json_get.h"
#include "chaos/checker/judge.h"
#include "chaos/checker/measure/measure.h"
#include "chaos/cluster/config/config_scenario.h"
#include "chaos/report/report.h"
#include "chaos/report/summary/needs.h"
#include "conflict/base/alloc.h"
#include "conflict/base/numbers.h"

enum { ROW_STEPS = 50 };

/* ---- Texts ---- */

const char *row_keep(struct row *row, const char *text)
{
    struct buf clean cleanup(buf_deinit) = {0};
    if (text == NULL)
        return NULL;
    text_clean(bytes_text(text), &clean);
    return bytes_copy_text(&row->arena, buf_view(&clean));
}

/* A name such as eu-west-1 or exec.log gets no capital. */
void row_append_sentence(const char *text, struct buf *to)
{
    const size_t letters = strspn(text, "abcdefghijklmnopqrstuvwxyz'");
    if (*text == 0)
        return;
    buf_append_text(to, to->len > 0 ? " " : "");
    const size_t start = to->len;
    buf_append_text(to, text);
    if (letters > 0 && strchr(" ,:", text[letters]) != NULL)
        to->at[start] = (uint8_t)toupper(to->at[start]);
    buf_append_text(to, to->at[to->len - 1] == '.' ? "" : ".");
}

/* ---- Figures ---- */

/* `table` may be NULL. The range does not borrow the outcome. */
static struct range range_of(const struct outcome *outcome, enum scenario_metric metric,
                             enum scenario_class class, const char *table)
{
    struct range range = measure_expect(
        outcome,
        &(struct scenario_expect){metric, class, .region = SCENARIO_REGION_ALL, .table = table});
    range.gap = NULL;
    return range;
}

static struct range whole(const struct outcome *outcome, enum scenario_metric metric)
{
    return range_of(outcome, metric, SCENARIO_CLASS_ANY, NULL);
}

static enum row_failover failover_kind_of(const struct outcome *outcome, struct range time)
{
    if (outcome->evidence->crashed_ns != 0 && isinf(time.most))
        return ROW_CRASHED;
    if (isfinite(time.most) && note_find(outcome->notes, NOTE_FAILOVER_NONE) != NULL)
        return ROW_NO_ERRORS;
    return json_get_flag(note_find(outcome->notes, NOTE_FAILOVER), "stayed") ? ROW_STAYED
                                                                             : ROW_TIMED;
}

/* Returns the longest lag of a link, or 0 if the run used only strong tables. */
static uint64_t lag_of(const struct outcome *outcome)
{
    const struct scenario_cluster *cluster = &outcome->scenario->cluster;
    json_t *eventual cleanup(json_decrefp) =
        note_select(outcome->table_rows, "consistency", "eventual");
    uint64_t ns = 0;
    for (uint8_t from = 0; from < cluster->data_count; from++)
        for (uint8_t to = 0; to < cluster->data_count; to++)
            numbers_raise(&ns, from != to ? cluster->link[from][to].lag_ns : 0);
    return json_array_size(eventual) > 0 ? ns : 0;
}

static void take_figures(struct row *row, const struct outcome *outcome)
{
    const struct evidence *evidence = outcome->evidence;
    const struct outcome_check *own = measure_check(outcome, CHECKER_USER);
    const bool program = outcome_is_program(outcome);
    row->began = evidence->fault_count > 0;
    row->overloaded = outcome->overloaded;
    row->length_ns = evidence->began_ns != 0 ? evidence->ended_ns - evidence->began_ns : 0;
    row->lag_ns = lag_of(outcome);
    row->failover = whole(outcome, METRIC_FAILOVER);
    row->failover_kind = failover_kind_of(outcome, row->failover);
    row->stayed_ns = (uint64_t)(1e9 * json_number_value(json_object_get(
                                          note_find(outcome->notes, NOTE_FAILOVER), "outage")));
    row->failover_is_wait =
        row->failover.most > 0 &&
        row->failover.most == (double)outcome->operations.figures.slowest.wait_ns;
    row->lost = whole(outcome, program ? METRIC_STRANDED_COUNT : METRIC_RPO_COUNT);
    row->lost_age = whole(outcome, program ? METRIC_STRANDED_TIME : METRIC_RPO_TIME);
    row->overwritten = whole(outcome, METRIC_LOST_UPDATES);
    row->missing = whole(outcome, METRIC_MISSING);
    row->write_p50 = range_of(outcome, METRIC_LATENCY_P50, SCENARIO_CLASS_WRITE, NULL);
    row->write_p99 = range_of(outcome, METRIC_LATENCY_P99, SCENARIO_CLASS_WRITE, NULL);
    for (size_t i = 0; i < OPERATION_OUTCOME_COUNT; i++)
        row->operations += outcome->operations.figures.counts[i];
    row->failed_operations = outcome->operations.figures.counts[OPERATION_FAILED];
    memcpy(row->affected, outcome->affected.counts, sizeof(row->affected));
    row->has_check = own != NULL;
    row->check = own != NULL ? own->verdict.kind : VERDICT_OK;
    row->bounds = json_object();
    row->figures = summary_figures_json(outcome, SCENARIO_REGION_ALL, NULL, row->bounds);
}

/* The timeline ends with the last phase, as the load does. */
static void take_timeline(struct row *row, const struct outcome *outcome)
{
    const struct evidence *evidence = outcome->evidence;
    const struct evidence_fault *outage = measure_find_outage(outcome);
    const uint64_t to_ns =
        evidence->phase_count > 0 ? evidence->phases[evidence->phase_count - 1].to_ns : 0;
    const uint64_t step_ns = numbers_since(evidence->began_ns, to_ns) / ROW_STEPS;
    if (outage == NULL || step_ns == 0)
        return;
    row->steps = (struct step_counts){evidence->began_ns, step_ns * ROW_STEPS, .step_ns = step_ns};
    row->outage_span =
        (struct user_span){outage->from_ns, outage->to_ns != 0 ? outage->to_ns : to_ns};
    steps_count(&row->steps, outcome, NAMES_MAX);
}

/* ---- Objectives ---- */

static void keep_higher(struct range *kept, struct range other, bool first)
{
    if (first || other.least > kept->least)
        *kept = other;
}

static void take_threshold(struct row *row, const struct outcome *outcome,
                           const struct outcome_expect *found)
{
    static const enum objective_result results[] = {[THRESHOLD_HOLDS] = OBJECTIVE_MET,
                                                    [THRESHOLD_UNKNOWN] = OBJECTIVE_UNKNOWN,
                                                    [THRESHOLD_BROKEN] = OBJECTIVE_MISSED};
    const struct scenario_expect *expect = found->expect;
    const bool of_rto = expect->metric == METRIC_FAILOVER;
    struct row_objective *objective = &row->objectives[judge_objective_of(expect->metric)];
    const bool first = objective->threshold == NULL;
    struct buf text cleanup(buf_deinit) = {0};
    buf_printf(&text, "%s%s%s%s%s", first ? "" : objective->threshold, first ? "" : " and ",
               scenario_metric_info(expect->metric)->unit == METRIC_UNIT_TIME
                   ? facts_limit_text(expect->limit).text
                   : text_counted((uint64_t)expect->limit, "write").text,
               expect->table != NULL ? " for table " : "",
               expect->table != NULL ? expect->table : "");
    objective->threshold = row_keep(row, buf_text(&text));
    if (results[found->result] > objective->result) {
        objective->result = results[found->result];
        objective->reason = found->result != found->compared && found->problem != NULL &&
                                    found->problem->metric != METRIC_FAILED_OVER
                                ? row_keep(row, found->problem->text)
                                : NULL;
    }
    keep_higher(&objective->time,
                range_of(outcome, of_rto ? METRIC_FAILOVER : METRIC_STRANDED_TIME,
                         SCENARIO_CLASS_ANY, expect->table),
                first);
    if (of_rto)
        row->rto_ns = (uint64_t)expect->limit;
    else
        keep_higher(&objective->count,
                    range_of(outcome, METRIC_STRANDED_COUNT, SCENARIO_CLASS_ANY, expect->table),
                    first);
}

static void take_objectives(struct row *row, const struct outcome *outcome)
{
    row->objectives[OBJECTIVE_RTO].time = row->failover;
    row->objectives[OBJECTIVE_RPO].time = row->lost_age;
    row->objectives[OBJECTIVE_RPO].count = row->lost;
    for (uint32_t i = 0; i < outcome->expect_count; i++)
        if (judge_objective_of(outcome->expects[i].expect->metric) != OBJECTIVE_COUNT)
            take_threshold(row, outcome, &outcome->expects[i]);
}

/* ---- Settings ---- */

static bool is_command_or_request(const char *path)
{
    return fnmatch("@(workload.exec|workload.requests|workload.journeys*|service.exec|setup|check|"
                   "phases*.run)",
                   path, FNM_EXTMATCH) == 0;
}

/* Only says that a command or a request differs, because it may hold a secret. */
static void add_setting(const char *path, const char *value, json_t *to)
{
    json_object_set_new(
        to, path,
        json_pack("[oo]", text_json_new(value),
                  text_json_new(is_command_or_request(path) ? "see scenario.yaml" : value)));
}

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
        add_setting(buf_text(&path), buf_text(&value), to);
}

static void add_settings(struct outcome *outcome, json_t *settings)
{
    struct buf ignored cleanup(buf_deinit) = {0}; /* report_read has parsed the same text */
    struct node *documents[DOCUMENTS_MAX];
    uint32_t count;
    const char *text = /* an older release has saved them */
        config_without_values(bytes_text(outcome->evidence->scenario_text), NULL, &outcome->arena);
    if (document_parse(&outcome->arena, "", bytes_text(text), 0, documents, &count, &ignored))
        flatten(*documents, settings);
    json_each(table, outcome->table_rows)
        add_setting(outcome_text(outcome, "table %s", json_get_text(table, "table")),
                    json_get_text(table, "consistency"), settings);
    add_setting("seed", outcome_text(outcome, "%llu", (unsigned long long)outcome->evidence->seed),
                settings);
    add_setting("tidemark", outcome->evidence->version, settings);
}

/* ---- Rows ---- */

void row_init(struct row *row, const struct outcome *outcome, const struct row_outage *outage,
              const char *folder)
{
    const struct evidence *evidence = outcome->evidence;
    struct row_reader *reader = &(struct row_reader){row, outcome};
    struct buf command cleanup(buf_deinit) = {0}, assumed cleanup(buf_deinit) = {0};
    struct buf reason cleanup(buf_deinit) = {0};
    *row = (struct row){.outage = outage};
    row->name = row_keep(row, outcome->scenario->name);
    row->about = row_keep(row, outcome->scenario->about);
    row->folder = bytes_copy_text(&row->arena, bytes_text(folder));
    json_each(note, outcome->notes)
        if (note_row_of(note)->use == NOTE_USE_ASSUMED)
            row_append_sentence(json_get_text(note, "text"), &assumed);
    row->assumed = assumed.len > 0 ? row_keep(row, buf_text(&assumed)) : NULL;
    row->has_median_lag =
        json_get_number(note_find(outcome->notes, NOTE_ASSUMED), "median_lag") > 0;
    take_figures(row, outcome);
    take_timeline(row, outcome);
    row->has_verdict = row->outage != NULL || evidence_is_of_drill(evidence);
    if (row->has_verdict) {
        row->exit = outcome->exit;
        row_take_checks(reader);
    }
    if (row->outage == NULL) {
        if (evidence->harness != NULL || evidence->crashed_ns != 0)
            row_append_sentence(
                evidence->harness != NULL ? evidence->harness : "the program crashed", &reason);
        row->reason = reason.len > 0 ? row_keep(row, buf_text(&reason)) : NULL;
        return;
    }
    facts_command(outcome, &command);
    row->command = row_keep(row, buf_text(&command));
    row_find_problems(reader);
    take_objectives(row, outcome);
    row_quote_evidence(reader);
    row->needs = needs_list(outcome);
    needs_add_emulated(outcome, row->emulated = json_object());
    row->emulator = row_keep(row, evidence_find_event(evidence, EVIDENCE_EMULATOR));
}

bool row_read(const char *folder, const struct row_outage *outage, json_t *settings,
              struct buf *error, struct row *ret)
{
    struct scenario scenario cleanup(scenario_deinit);
    struct evidence evidence cleanup(evidence_deinit);
    struct outcome outcome cleanup(outcome_deinit) = {0};
    if (!report_read(folder, &scenario, &evidence, error))
        return false;
    outcome_judge(&evidence, NULL, &outcome);
    report_summarize(&outcome);
    if (settings != NULL)
        add_settings(&outcome, settings);
    row_init(ret, &outcome, outage, folder);
    return true;
}

void row_init_without_run(struct row *row, const struct row_outage *outage, const char *log)
{
    *row = (struct row){.outage = outage,
                        .name = outage->name,
                        .about = outage->about,
                        .has_verdict = true,
                        .exit = log != NULL ? OUTCOME_HARNESS : OUTCOME_UNKNOWN};
    for (enum scenario_check check = 0; check < CHECK_NAMED_COUNT; check++)
        row->checks[check] = (struct row_check){CHECK_UNKNOWN, .exit = OUTCOME_UNKNOWN};
    if (log == NULL)
        return;
    row->reason = "The run ended without a whole report.";
    row->problems = arena_array(&row->arena, struct row_problem, 1);
    row->problems[row->problem_count++] = (struct row_problem){.key = row->reason,
                                                               .text = row->reason,
                                                               .check = CHECK_COUNT,
                                                               .exit = row->exit,
                                                               .has_output = true};
    row->logs = json_array();
    row->output = json_array();
    row_add_log(row, log);
}

void row_deinit(struct row *row)
{
    for (enum scenario_check check = 0; check < CHECK_COUNT; check++) {
        json_decref(row->checks[check].json);
        json_decref(row->checks[check].waivers);
    }
    json_decref(row->strangers);
    json_decref(row->figures);
    json_decref(row->bounds);
    json_decref(row->needs);
    json_decref(row->emulated);
    json_decref(row->setup);
    json_decref(row->logs);
    json_decref(row->output);
    arena_deinit(&row->arena);
}

bool row_is_worse(const struct row *row, const struct row *other)
{
    if (row->exit != other->exit)
        return judge_graver(row->exit, other->exit) == row->exit;
    if (row->missing.most != other->missing.most)
        return row->missing.most > other->missing.most;
    return row->failover.most > other->failover.most;
}
