/* SPDX-License-Identifier: Apache-2.0 */
/* Gathers for a drill's row what its run has seen: the notes that a summary shows, and the logs of
 * the user's commands. A user then need not open the run's own page. */

#include <unistd.h>

#include "chaos/base/os/program_output.h"
#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/checker/measure/measure.h"
#include "chaos/checker/measure/untested.h"
#include "chaos/drill/summary/row.h"
#include "chaos/run/run.h"
#include "conflict/base/alloc.h"

enum { LINE_BYTES_MAX = 300 };

/* ---- Logs ---- */

void row_add_log(struct row *row, const char *path)
{
    struct buf end cleanup(buf_deinit) = {0};
    program_output_end(path, 0, &end);
    if (end.len == 0)
        return;
    char *heading cleanup(text_release) = text_new("==> %s <==", path);
    json_array_append_new(row->logs, text_json_new(path));
    json_array_append_new(row->output, text_json_new(heading));
    const char *rest = buf_text(&end);
    for (size_t len; *rest != 0; rest += len + (rest[len] != 0)) {
        struct buf line cleanup(buf_deinit) = {0};
        text_line(bytes_make(rest, len = strcspn(rest, "\n")), LINE_BYTES_MAX, &line);
        if (line.len > 0)
            json_array_append_new(row->output, json_string(buf_text(&line)));
    }
}

/* NULL: Tidemark runs no instance in this Region. */
static char *instance_log_new(const struct row_reader *reader, uint8_t region)
{
    const struct service_settings *service = &reader->outcome->scenario->service;
    return service->exec == NULL || service->addresses[region] != NULL
               ? NULL
               : text_new(SERVICE_LOG_FORMAT, reader->row->folder,
                          facts_region(reader->outcome, region));
}

static void add_named_log(struct row *row, const char *name)
{
    char *path cleanup(text_release) = text_new("%s/%s", row->folder, name);
    row_add_log(row, path);
}

/* Adds the logs that may explain a crash, a failed check, or a run that ended before its outage. */
static void add_logs(const struct row_reader *reader)
{
    const struct outcome *outcome = reader->outcome;
    const struct balancer_event *crash = measure_find_instance_crash(outcome);
    struct row *row = reader->row;
    row->logs = json_array();
    row->output = json_array();
    if (outcome->evidence->began_ns == 0 && outcome->scenario->setup != NULL)
        add_named_log(row, RUN_SETUP_LOG_NAME);
    for (uint8_t i = 0; i < outcome->scenario->cluster.data_count; i++) {
        char *path cleanup(text_release) = instance_log_new(reader, i);
        if (path != NULL && (!row->began || (crash != NULL && crash->region == i)))
            row_add_log(row, path);
    }
    if (outcome->scenario->workload.exec != NULL &&
        (!row->began || outcome->evidence->crashed_ns != 0))
        add_named_log(row, "exec.log");
    if (row->check != VERDICT_OK && row->began)
        add_named_log(row, RUN_CHECK_LOG_NAME);
    const bool runbook_failed = evidence_has_event(outcome->evidence, EVIDENCE_RUNBOOK_FAILED);
    for (uint32_t i = 0; i < outcome->scenario->phase_count && runbook_failed; i++)
        add_named_log(row, text_phrase(RUN_STEP_LOG_FORMAT, i + 1).text);
}

/* ---- The set-up ---- */

static const char *sentence_of(struct row_reader *reader, const json_t *note)
{
    struct buf text cleanup(buf_deinit) = {0};
    row_append_sentence(json_get_text(note, "text"), &text);
    return row_keep(reader->row, buf_text(&text));
}

static void add_to_setup(struct row_reader *reader, enum note_use use)
{
    json_each(note, reader->outcome->notes) {
        if (note_row_of(note)->use != use)
            continue;
        const char *advice = row_keep(reader->row, json_get_text(note, "advice"));
        json_array_append_new(reader->row->setup, json_sprintf("%s%s%s", sentence_of(reader, note),
                                                               advice != NULL ? " " : "",
                                                               advice != NULL ? advice : ""));
    }
}

/* Lists what failed before the outage, and the paths of the logs. Returns whether anything did. */
static bool add_setup(struct row_reader *reader)
{
    const struct scenario *scenario = reader->outcome->scenario;
    struct row *row = reader->row;
    struct buf logs cleanup(buf_deinit) = {0};
    row->setup = json_array();
    add_to_setup(reader, NOTE_USE_SETUP);
    if (json_array_size(row->setup) == 0 && row->began)
        return false;
    add_to_setup(reader, NOTE_USE_CLUE);
    if (scenario->setup != NULL)
        buf_printf(&logs, ", %s/" RUN_SETUP_LOG_NAME, row->folder);
    if (scenario->workload.exec != NULL)
        buf_printf(&logs, ", %s/exec.log", row->folder);
    for (uint8_t i = 0; i < scenario->cluster.data_count; i++) {
        char *path cleanup(text_release) = instance_log_new(reader, i);
        if (path != NULL && access(path, F_OK) == 0)
            buf_printf(&logs, ", %s", path);
    }
    char *line cleanup(text_release) = text_new("Logs:%s", buf_text(&logs) + (logs.len > 0));
    if (logs.len > 0)
        json_array_append_new(row->setup, text_json_new(line));
    return true;
}

/* ---- Remarks, and what was not tested ---- */

/* Whether the row gives this note as a reason. */
static bool is_problem(const struct row *row, const char *code)
{
    for (uint32_t i = 0; i < row->problem_count; i++)
        if (row->problems[i].code != NULL && strcmp(row->problems[i].code, code) == 0)
            return true;
    return false;
}

/* Lists the journeys that have a crossing to make, and have made none or not all. Where the users
 * stayed in one Region, there was no failback to miss. */
static json_t *list_uncrossed(const struct outcome *outcome)
{
    const struct scenario_journeys journeys = outcome->scenario->workload.journeys;
    const struct operation_log *log = &outcome->evidence->journeys;
    json_t *names = json_array();
    for (uint32_t i = 0; i < journeys.count && outcome->users.moved; i++) {
        const struct scenario_journey *journey = &journeys.at[i];
        bool crossed = journey->step_count == 1 && journey->steps->retry_ns == 0, failed = false;
        operations_each(row, log)
            if (row->crosses && strcmp(operation_name(log, row), journey->name) == 0)
                *(row->outcome == OPERATION_FAILED ? &failed : &crossed) = true;
        if (failed || !crossed)
            json_array_append_new(names, json_string(journey->name));
    }
    return names;
}

/* Lists the streams' functions whose triggers have taken no change. */
static json_t *list_uncalled(const struct evidence *evidence)
{
    json_t *names = json_array();
    for (uint32_t i = 0; i < evidence->function_count; i++) {
        const struct evidence_function *function = &evidence->functions[i];
        bool is_called = function->gap != NULL; /* it may have been */
        for (uint32_t j = 0; j < function->change_count; j++)
            is_called |= function->changes[j].takers != 0 || function->changes[j].never;
        if (!is_called)
            json_array_append_new(names, json_string(function->name));
    }
    return names;
}

/* A run that has not reached its outage has no figure that a remark could be about. */
static void add_remarks(struct row_reader *reader, bool has_setup)
{
    const struct outcome *outcome = reader->outcome;
    struct row *row = reader->row;
    const struct scenario_workload *workload = &outcome->scenario->workload;
    json_t *notes cleanup(json_decrefp) = json_copy(outcome->notes);
    if (row->outage->fails_connects && row->began && !untested_uses_endpoints(outcome) &&
        !untested_lacks_sandbox(outcome))
        json_array_append_new(notes, note_new(NOTE_CONNECTS_UNTESTED));
    if (outcome->affected.successes == 0 && outcome->evidence->tally.promised > 0 &&
        outcome->operations.figures.counts[OPERATION_OK] > 0)
        json_array_append_new(notes, note_new(NOTE_IDS_UNTESTED, scenario_has_sender(workload),
                                              !scenario_has_sender(workload)));
    json_t *uncrossed cleanup(json_decrefp) = list_uncrossed(outcome);
    if (json_array_size(uncrossed) > 0)
        json_array_append_new(notes, note_new(NOTE_CROSSINGS_UNTESTED, json_incref(uncrossed)));
    json_t *uncalled cleanup(json_decrefp) = list_uncalled(outcome->evidence);
    if (json_array_size(uncalled) > 0)
        json_array_append_new(notes, note_new(NOTE_FUNCTIONS_UNTESTED, json_incref(uncalled)));
    row->remarks = arena_array(&row->arena, struct row_remark, json_array_size(notes));
    json_each(note, notes) {
        const enum note_use use = note_row_of(note)->use;
        const char *code = json_get_text(note, "code");
        bool shown = use == NOTE_USE_UNTESTED || use == NOTE_USE_REMARK ||
                     (use == NOTE_USE_CLUE && !has_setup);
        if (!shown || !row->began || is_problem(row, code))
            continue;
        row->remarks[row->remark_count++] = (struct row_remark){
            bytes_copy_text(&row->arena, bytes_text(code)), sentence_of(reader, note),
            row_keep(reader->row, json_get_text(note, "advice")), use == NOTE_USE_UNTESTED};
    }
}

void row_quote_evidence(struct row_reader *reader)
{
    add_remarks(reader, add_setup(reader));
    if (reader->row->exit != OUTCOME_PASS)
        add_logs(reader);
}
