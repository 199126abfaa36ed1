/* SPDX-License-Identifier: Apache-2.0 */
/* Groups the problems of a drill's rows by their causes, because one mistake often shows in several
 * outages. A failed call to another Region comes first. Then proven failures come before errors of
 * the run and doubts. */

#include "chaos/drill/summary/comparison.h"

#include "chaos/base/text/json_get.h"
#include "conflict/base/alloc.h"
#include "conflict/base/array.h"

static const uint8_t ranks[] = {
    [OUTCOME_WRONG] = 4, [OUTCOME_SLOW] = 3, [OUTCOME_HARNESS] = 2, [OUTCOME_UNKNOWN] = 1};

static unsigned rank_of(const struct finding *finding)
{
    return ranks[finding->exit] + (finding->problem->is_need ? ranks[OUTCOME_WRONG] : 0);
}

static struct finding *find_or_add(struct comparison *comparison, const struct row *row,
                                   const struct row_problem *problem)
{
    for (uint32_t i = 0; i < comparison->finding_count; i++)
        if (comparison->findings[i].problem->check == problem->check &&
            strcmp(comparison->findings[i].problem->key, problem->key) == 0)
            return &comparison->findings[i];
    struct finding *finding =
        array_add(comparison->findings, comparison->finding_count, comparison->finding_cap);
    *finding = (struct finding){row, problem, problem->exit, .outages = json_array()};
    return finding;
}

/* Takes the logs of the first row that has any. A further row adds its logs and its last line, if
 * that line is new. */
static void add_output(struct finding *finding, const struct row *row)
{
    const json_t *last = json_array_get(row->output, json_array_size(row->output) - 1);
    if (json_array_size(finding->output) == 0) {
        json_decref(finding->output);
        json_decref(finding->logs);
        finding->output = json_copy(row->output);
        finding->logs = json_copy(row->logs);
        return;
    }
    json_each(line, finding->output)
        if (json_equal(line, last))
            return;
    if (last == NULL)
        return;
    json_array_extend(finding->logs, row->logs);
    json_array_append_new(finding->output,
                          json_sprintf("(%s) %s", row->name, json_string_value(last)));
}

/* A finding quotes the row with the gravest result, and of those the one that knows most. */
static void add_problem(struct comparison *comparison, const struct row *row,
                        const struct row_problem *problem)
{
    if (row->was_repeated && problem->exit == OUTCOME_UNKNOWN)
        return;
    struct finding *finding = find_or_add(comparison, row, problem);
    const json_t *last = json_array_get(finding->outages, json_array_size(finding->outages) - 1);
    if (ranks[problem->exit] > ranks[finding->exit] ||
        (problem->exit == finding->exit && problem->details > finding->problem->details))
        *finding = (struct finding){row,
                                    problem,
                                    problem->exit,
                                    finding->outages,
                                    .logs = finding->logs,
                                    .output = finding->output};
    if (last != NULL && strcmp(json_string_value(last), row->name) == 0)
        return;
    json_array_append_new(finding->outages, json_string(row->name));
    if (problem->has_output)
        add_output(finding, row);
}

static bool is_told_alike(struct rows rows, const struct row_problem *shown)
{
    rows_each(row, rows)
        for (uint32_t i = 0; i < row->problem_count; i++)
            if (strcmp(row->problems[i].key, shown->key) == 0 &&
                strcmp(row->problems[i].text, shown->text) != 0)
                return false;
    return true;
}

/* If the outages' texts differ, the finding is told of one outage, and then names the others. */
static void write_texts(struct comparison *comparison, struct finding *finding)
{
    struct buf names cleanup(buf_deinit) = {0}, subject cleanup(buf_deinit) = {0};
    struct buf text cleanup(buf_deinit) = {0};
    json_t *told cleanup(json_decrefp) = json_object(),
                 *others cleanup(json_decrefp) = json_object();
    const bool alike = is_told_alike(comparison->rows, finding->problem);
    json_each(outage, finding->outages) {
        const char *name = json_string_value(outage);
        buf_printf(&names, "%s%s", outage_at > 0 ? ", " : "", name);
        json_object_set(alike || strcmp(name, finding->row->name) == 0 ? told : others, name,
                        json_true());
    }
    buf_printf(&subject, "Outage%s ", plural(json_object_size(told)));
    comparison_append_names(told, &subject);
    buf_append_text(&text, finding->problem->text);
    if (json_object_size(others) > 0) {
        buf_append_text(&text, " The same problem also occurred in ");
        comparison_append_names(others, &text);
        buf_append_u8(&text, '.');
    }
    finding->accept = comparison_waiver_line(comparison, finding, 1);
    finding->names = bytes_copy_text(&comparison->arena, buf_view(&names));
    finding->subject = bytes_copy_text(&comparison->arena, buf_view(&subject));
    finding->text = bytes_copy_text(&comparison->arena, buf_view(&text));
}

/* Joins the findings' lines, because a file can have only one key `accept`. */
static const char *join_waiver_lines(struct comparison *comparison)
{
    const char *all =
        comparison_waiver_line(comparison, comparison->findings, comparison->finding_count);
    for (uint32_t i = 0; i < comparison->finding_count; i++)
        if (comparison->findings[i].accept != NULL &&
            strcmp(comparison->findings[i].accept, all) == 0)
            return NULL;
    return all;
}

void comparison_add_findings(struct comparison *comparison)
{
    rows_each(row, comparison->rows) {
        for (uint32_t i = 0; i < row->problem_count; i++)
            add_problem(comparison, row, &row->problems[i]);
        rows_each(run, ((struct rows){row->runs, row->run_count}))
            for (uint32_t i = 0; i < run->problem_count; i++)
                add_problem(comparison, run, &run->problems[i]);
    }
    for (uint32_t i = 0; i < comparison->finding_count; i++) { /* a stable sort */
        struct finding finding = comparison->findings[i];
        uint32_t at = i;
        for (; at > 0 && rank_of(&comparison->findings[at - 1]) < rank_of(&finding); at--)
            comparison->findings[at] = comparison->findings[at - 1];
        write_texts(comparison, &finding);
        comparison->findings[at] = finding;
    }
    comparison->accept = join_waiver_lines(comparison);
}
