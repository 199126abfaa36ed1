/* SPDX-License-Identifier: Apache-2.0 */
/* Quotes for a drill's row what its run has seen of a wrong set-up or a crash: the run's notes, and
 * the logs of the program and the instances. A user then need not open the run's own page. */

#include "chaos/run/compare/comparison.h"

#include <unistd.h>

#include "chaos/base/os/option.h"
#include "chaos/base/os/program_output.h"
#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/run/run.h"
#include "chaos/verdict/judge/measure.h"
#include "chaos/verdict/report/facts.h"
#include "chaos/verdict/report/note.h"
#include "conflict/base/alloc.h"

enum { LINE_BYTES_MAX = 300 };

/* The notes of other topics that may explain why something failed without a fault. */
#define CAUSES                                                                                     \
    "unknown_names|handshake_failed|mistakes|all_refused|unknown_regions|unknown_services"

json_t *row_split_lines(const char *output)
{
    json_t *lines = json_array();
    for (size_t len; output != NULL && *output != 0; output += len + (output[len] != 0)) {
        struct buf line cleanup(buf_deinit) = {0};
        text_line(bytes_make(output, len = strcspn(output, "\n")), LINE_BYTES_MAX, &line);
        if (line.len > 0)
            json_array_append_new(lines, json_string(buf_text(&line)));
    }
    return lines;
}

json_t *row_last_lines(const char *path)
{
    struct buf output cleanup(buf_deinit) = {0};
    program_output_end(path, 0, &output);
    return row_split_lines(buf_text(&output));
}

/* NULL: Tidemark runs no instance in this Region. */
static char *instance_log_new(const struct outcome *outcome, const char *folder, uint8_t region)
{
    const struct service_settings *service = &outcome->scenario->service;
    return service->exec == NULL || service->addresses[region] != NULL
               ? NULL
               : text_new(SERVICE_LOG_FORMAT, folder, facts_region(outcome, region));
}

static void quote_log(const char *path, bool with_heading, json_t *to)
{
    json_t *lines cleanup(json_decrefp) = path != NULL ? row_last_lines(path) : NULL;
    if (json_array_size(lines) == 0)
        return;
    char *heading cleanup(text_release) = text_new("==> %s <==", path);
    if (with_heading)
        json_array_append_new(to, text_json_new(heading));
    json_array_extend(to, lines);
}

json_t *row_output(const struct outcome *outcome, const char *folder)
{
    const struct evidence *evidence = outcome->evidence;
    const struct user_row *crash = measure_find_instance_crash(outcome);
    char *of_program cleanup(text_release) = text_new("%s/exec.log", folder);
    char *of_setup cleanup(text_release) = text_new("%s/" RUN_SETUP_LOG_NAME, folder);
    json_t *lines = json_array();
    if (evidence->began_ns == 0 && outcome->scenario->setup != NULL)
        quote_log(of_setup, true, lines);
    for (uint8_t i = 0; i < outcome->scenario->cluster.data_count; i++) {
        char *path cleanup(text_release) = instance_log_new(outcome, folder, i);
        if (evidence->fault_count == 0 || (crash != NULL && crash->region == i))
            quote_log(path, true, lines);
    }
    if (outcome->scenario->workload.exec != NULL &&
        (evidence->fault_count == 0 || evidence->crashed_ns != 0))
        quote_log(of_program, json_array_size(lines) > 0, lines);
    return lines;
}

static void quote_note(const json_t *note, json_t *to)
{
    const char *advice = json_get_text(note, "advice");
    json_array_append_new(
        to, json_sprintf("%s%s%s%s", note_has(note, "code", "mistakes") ? "DynamoDB refused " : "",
                         json_get_text(note, "text"), advice != NULL ? " " : "",
                         advice != NULL ? advice : ""));
}

json_t *row_setup(const struct outcome *outcome, const char *folder)
{
    struct buf logs cleanup(buf_deinit) = {0};
    json_t *lines = json_array();
    json_each(note, outcome->notes)
        if (note_has(note, "topics", "setup"))
            quote_note(note, lines);
    if (json_array_size(lines) == 0 && outcome->evidence->fault_count > 0)
        return lines;
    json_each(note, outcome->notes)
        if (option_is_among(json_get_text(note, "code"), bytes_literal(CAUSES)))
            quote_note(note, lines);
    if (outcome->scenario->setup != NULL)
        buf_printf(&logs, ", %s/" RUN_SETUP_LOG_NAME, folder);
    if (outcome->scenario->workload.exec != NULL)
        buf_printf(&logs, ", %s/exec.log", folder);
    for (uint8_t i = 0; i < outcome->scenario->cluster.data_count; i++) {
        char *path cleanup(text_release) = instance_log_new(outcome, folder, i);
        if (path != NULL && access(path, F_OK) == 0)
            buf_printf(&logs, ", %s", path);
    }
    char *line cleanup(text_release) = text_new("Logs:%s", buf_text(&logs) + (logs.len > 0));
    if (logs.len > 0)
        json_array_append_new(lines, text_json_new(line));
    return lines;
}
