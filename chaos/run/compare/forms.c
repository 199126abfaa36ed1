/* SPDX-License-Identifier: Apache-2.0 */
/* Writes a comparison for a terminal, and as JSON, Markdown and JUnit. */

#include "chaos/run/compare/comparison.h"

#include <errno.h>
#include <libgen.h>

#include "chaos/base/os/terminal.h"
#include "chaos/base/text/file.h"
#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/cluster/render/render_notes.h"
#include "chaos/run/campaign/folder.h"
#include "chaos/run/campaign/present.h"
#include "chaos/run/campaign/publish.h"
#include "chaos/verdict/report/junit.h"
#include "conflict/base/alloc.h"

static const struct comparison_column columns[] = {{"name", "Outage"},
                                                   {"folder", "Run"},
                                                   {"failover", "Failover (RTO)"},
                                                   {"lost", "Lost or stranded (RPO)"},
                                                   {"overwritten", "Overwritten"},
                                                   {"check", "Check"},
                                                   {"write_p50", "Write p50"},
                                                   {"write_p99", "p99"},
                                                   {"runs", "Runs passed"},
                                                   {"result", "Result"},
                                                   {0}};

const struct comparison_column *comparison_next_column(const json_t *rows,
                                                       const struct comparison_column *column)
{
    for (column = column == NULL ? columns : column + 1; column->cell != NULL; column++)
        json_each(row, rows)
            if (*comparison_cell(row, column) != 0)
                return column;
    return NULL;
}

const char *comparison_cell(const json_t *row, const struct comparison_column *column)
{
    return row == NULL ? column->heading
                       : json_get_text_or(json_object_get(row, "cells"), column->cell, "");
}

struct overview_verdict comparison_banner(const json_t *judged)
{
    return overview_verdict((enum outcome_exit)json_get_whole(judged, "exit_code"),
                            json_has_text(judged, "conclusion", "warning"));
}

bool comparison_link(const json_t *row, const char *base, struct buf *to)
{
    struct arena arena cleanup(arena_deinit) = {0};
    const char *path = folder_path_between(&arena, base, json_get_text_or(row, "folder", ""));
    if (path != NULL)
        present_page_url(path, to);
    return path != NULL;
}

json_t *comparison_setup_new(const json_t *comparison)
{
    json_t *lines = NULL;
    json_each(line, json_object_get(comparison, "setup"))
        overview_add(&lines, "warning", "Set-up", json_string_value(line));
    return lines;
}

/* ---- A terminal ---- */

/* A row that is NULL stands for the headings. */
static void print_row(const json_t *rows, const json_t *row)
{
    int gap = 0;
    comparison_each_column(column, rows) {
        struct buf cell cleanup(buf_deinit) = {0};
        size_t width = strlen(column->heading);
        json_each(other, rows)
            if (strlen(comparison_cell(other, column)) > width)
                width = strlen(comparison_cell(other, column));
        text_line(bytes_text(comparison_cell(row, column)), SIZE_MAX, &cell);
        printf("%*s%s", gap, "", buf_text(&cell));
        gap = (int)(width > cell.len ? width - cell.len : 0) + 2;
    }
    putchar('\n');
}

/* Prints lines of overview_add as the figures of a report, after an empty line. */
static void print_lines(const json_t *lines)
{
    json_t *notes cleanup(json_decrefp) = json_deep_copy(lines);
    json_each(note, notes)
        note_set_text(note, "part", "figures");
    putchar('\n');
    render_print_notes(notes, (struct note_style){0});
}

static void print_finding(const json_t *finding, bool first)
{
    json_t *lines cleanup(json_decrefp) = NULL;
    char *reason cleanup(text_release) =
        text_new("%s: %s", json_get_text(finding, "name"), json_get_text(finding, "reason"));
    overview_add(&lines, "bad", first ? "Fix first" : "Then", reason);
    json_each(line, json_object_get(finding, "output")) {
        char *quoted cleanup(text_release) = text_new("| %s", json_string_value(line));
        overview_add(&lines, "plain", "", quoted);
    }
    if (json_get_text(finding, "advice") != NULL)
        overview_add(&lines, "plain", "To do", json_get_text(finding, "advice"));
    print_lines(lines);
    if (json_get_text(finding, "command") != NULL) /* on one line, so that it can be copied */
        printf("Repeat it    %s\n", json_get_text(finding, "command"));
}

void comparison_print(json_t *comparison, bool as_json)
{
    const json_t *rows = json_object_get(comparison, "rows");
    enum outcome_exit exit = (enum outcome_exit)json_get_whole(comparison, "exit_code");
    if (as_json) {
        struct buf text cleanup(buf_deinit) = {0};
        comparison_json(comparison, NULL, &text);
        fputs(buf_text(&text), stdout);
        return;
    }
    json_t *setup cleanup(json_decrefp) = comparison_setup_new(comparison);
    puts(json_get_text(comparison, "title"));
    if (setup != NULL)
        print_lines(setup);
    putchar('\n');
    print_row(rows, NULL);
    json_each(row, rows)
        print_row(rows, row);
    if (json_get_text(comparison, "footnote") != NULL)
        puts(json_get_text(comparison, "footnote"));
    print_lines(json_object_get(comparison, "remarks"));
    json_each(finding, json_object_get(comparison, "findings"))
        print_finding(finding, finding_at == 0);
    if (json_get_text(comparison, "verdict") != NULL)
        printf("\ndrill: %s: %s\n", exit == OUTCOME_HARNESS ? "error" : facts_exit_text(exit),
               json_get_text(comparison, "verdict"));
}

/* ---- Markdown ---- */

static void put_member(const char *before, const json_t *object, const char *member,
                       const char *after, struct buf *to)
{
    if (json_get_text(object, member) != NULL)
        overview_markdown_text(before, bytes_text(json_get_text(object, member)), after, to);
}

static void put_row(const json_t *rows, const json_t *row, const char *base, struct buf *to)
{
    buf_append_text(to, "\n|");
    comparison_each_column(column, rows) {
        struct buf url cleanup(buf_deinit) = {0};
        bool linked = column == columns && comparison_link(row, base, &url);
        overview_markdown_text(linked ? " [" : " ", bytes_text(comparison_cell(row, column)), "",
                               to);
        buf_printf(to, linked ? "](%s) |" : "%s |", buf_text(&url));
    }
}

void comparison_markdown(json_t *comparison, const char *base, struct buf *to)
{
    const json_t *rows = json_object_get(comparison, "rows");
    put_member("## ", comparison, "title", "\n", to);
    put_member(text_phrase("\n**%s**: ", comparison_banner(comparison).word).text, comparison,
               "verdict", "\n", to);
    json_each(line, json_object_get(comparison, "setup"))
        overview_markdown_text(line_at == 0 ? "\n- **Set-up**: " : "- **Set-up**: ",
                               bytes_text(json_string_value(line)), "\n", to);
    put_row(rows, NULL, base, to);
    comparison_each_column(column, rows)
        buf_append_text(to, column == columns ? "\n|---|" : "---|");
    json_each(row, rows)
        put_row(rows, row, base, to);
    put_member("\n\n", comparison, "footnote", "", to);
    json_each(remark, json_object_get(comparison, "remarks")) {
        put_member(remark_at == 0 ? "\n\n- **" : "- **", remark, "label", "**: ", to);
        put_member("", remark, "text", "\n", to);
    }
    json_each(finding, json_object_get(comparison, "findings")) {
        put_member("\n**", finding, "name", "**: ", to);
        put_member("", finding, "reason", "\n\n", to);
        json_each(line, json_object_get(finding, "output"))
            overview_markdown_text("- Output: ", bytes_text(json_string_value(line)), "\n", to);
        put_member("- To do: ", finding, "advice", "\n", to);
        put_member("- Repeat it: ", finding, "command", "\n", to);
    }
}

/* ---- JUnit ---- */

static void add_case(struct junit *junit, const json_t *rows, const json_t *row)
{
    static const enum junit_result results[] = {[OUTCOME_PASS] = JUNIT_PASSED,
                                                [OUTCOME_WRONG] = JUNIT_FAILURE,
                                                [OUTCOME_HARNESS] = JUNIT_ERROR,
                                                [OUTCOME_UNKNOWN] = JUNIT_SKIPPED,
                                                [OUTCOME_SLOW] = JUNIT_FAILURE};
    struct buf details cleanup(buf_deinit) = {0};
    uint64_t ms = (uint64_t)(json_get_number(row, "seconds") * 1e3);
    json_each(line, json_object_get(row, "setup"))
        buf_printf(&details, "Set-up: %s\n", json_string_value(line));
    json_each(line, json_object_get(row, "output"))
        buf_printf(&details, "| %s\n", json_string_value(line));
    comparison_each_column(column, rows)
        buf_printf(&details, "%s: %s\n", column->heading, comparison_cell(row, column));
    if (json_get_flag(row, "estimated"))
        buf_append_text(&details, "The failover time is estimated from writes.\n");
    json_each(warning, json_object_get(row, "warnings"))
        buf_printf(&details, "Warning: %s\n", json_string_value(warning));
    if (json_get_text(row, "folder") != NULL)
        buf_printf(&details, "report: %s/" REPORT_PAGE_NAME "\nagain: %s\n",
                   json_get_text(row, "folder"), json_get_text(row, "command"));
    junit->ms += ms;
    junit_add_case(junit, (struct junit_case){.kind = "outage",
                                              .name = json_get_text(row, "name"),
                                              .ms = ms,
                                              .result = results[json_get_whole(row, "exit_code")],
                                              .type = json_get_text(row, "conclusion"),
                                              .message = bytes_text(json_get_text_or(
                                                  row, "reason", "It was not run.")),
                                              .details = buf_view(&details),
                                              .output = &details});
}

/* Adds a case for a drill that fails without a failed row, because CI shows skipped cases as green.
 */
void comparison_junit(json_t *comparison, const char *base, struct buf *to)
{
    struct junit junit = {.title = "tidemark", .suite = "drill"};
    const json_t *rows = json_object_get(comparison, "rows");
    char *page cleanup(text_release) = text_new("%s/" REPORT_PAGE_NAME, base);
    junit_add_property(&junit, "report", page);
    json_each(row, rows)
        add_case(&junit, rows, row);
    if (json_get_whole(comparison, "exit_code") != OUTCOME_PASS &&
        junit.counts[JUNIT_FAILURE] + junit.counts[JUNIT_ERROR] == 0)
        junit_add_case(&junit, (struct junit_case){
                                   .kind = "run",
                                   .name = "drill",
                                   .result = JUNIT_ERROR,
                                   .type = json_get_text(comparison, "conclusion"),
                                   .message = bytes_text(json_get_text(comparison, "verdict"))});
    junit_finish(&junit, to);
}

/* ---- Files ---- */

void comparison_json(json_t *comparison, const char *base, struct buf *to)
{
    (void)base;
    text_document_take(json_incref(comparison), to);
}

static void render_for(const char *path, json_t *comparison, comparison_form *form, struct buf *to)
{
    char *copy cleanup(text_release) = xstrdup(path);
    form(comparison, dirname(copy), to);
}

bool comparison_write(json_t *comparison, comparison_form *form, const char *path)
{
    struct buf text cleanup(buf_deinit) = {0};
    render_for(path, comparison, form, &text);
    if (file_write(path, buf_view(&text)))
        return true;
    fprintf(stderr, "tidemark: %s can't be written: %s\n", path, strerror(errno));
    return false;
}

bool comparison_publish(json_t *comparison, const struct publish *publish)
{
    struct buf text cleanup(buf_deinit) = {0};
    if (publish->markdown != NULL)
        render_for(publish->markdown, comparison, comparison_markdown, &text);
    return publish_markdown(publish, buf_view(&text));
}
