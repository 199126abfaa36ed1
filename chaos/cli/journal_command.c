/* SPDX-License-Identifier: Apache-2.0 */
/* `tidemark journal` asks for the journal page by page, and prints each page before it asks for the
 * next. So it holds one page at a time, and the table's columns can only grow from page to page. */

#include <inttypes.h>

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/text_output.h"
#include "chaos/cli/command_table.h"
#include "chaos/live/door/call_name.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/crc32c.h"
#include "region/api/json/json.h"

/* A longer text is cut. A text above PADDED_MAX moves only the rest of its own row. */
enum { CELL_BYTES_MAX = 300, PADDED_MAX = 50 };

static const char *const headings[] = {"START", "TOOK", "REGION", "OPERATION",
                                       "TABLE", "KEY",  "RESULT", "UNIT OR TRACE"};

struct output {
    uint64_t began_ms, line_count;
    uint32_t crc;
    struct buf rows; /* cells that end with a tab; a row ends with a newline, and so does a note */
    size_t widths[array_len(headings)];
};

/* ---- The table ---- */

static size_t count_letters(struct bytes text)
{
    size_t count = 0;
    for (size_t i = 0; i < text.len; i++)
        count += (text.at[i] & 0xc0) != 0x80;
    return count;
}

static void add_row(struct output *output, const char *const cells[array_len(headings)])
{
    struct buf *rows = &output->rows;
    for (size_t i = 0; i < array_len(headings); i++) {
        size_t from = rows->len;
        text_line(bytes_text(*cells[i] != 0 ? cells[i] : "-"), CELL_BYTES_MAX, rows);
        size_t width = count_letters(bytes_make(rows->at + from, rows->len - from));
        if (width > output->widths[i] && width <= PADDED_MAX)
            output->widths[i] = width;
        buf_append_u8(rows, i + 1 < array_len(headings) ? '\t' : '\n');
    }
}

static void print_rows(struct output *output)
{
    const char *at = buf_text(&output->rows);
    for (size_t column = 0, len; *at != 0; at += len + 1) {
        len = strcspn(at, "\t\n");
        size_t width = count_letters(bytes_make(at, len)), wanted = output->widths[column];
        if (at[len] == '\n')
            printf("%.*s\n", (int)len, at);
        else
            printf("%.*s%*s  ", (int)len, at, width < wanted ? (int)(wanted - width) : 0, "");
        column = at[len] == '\n' ? 0 : column + 1;
    }
    buf_reset(&output->rows);
}

/* The table and the key that stand for a request: the first that is bad, or else the first. */
struct subject {
    const json_t *table, *item;
    size_t item_count;
    bool bad; /* that part has its own grade */
};

static struct subject find_subject(const json_t *line)
{
    struct subject subject = {0};
    json_each(table, json_object_get(line, "tables")) {
        const json_t *items = json_object_get(table, "items"), *item = NULL;
        json_each(each, items)
            item = item == NULL && json_has_text(each, "grade", "bad") ? each : item;
        bool bad = item != NULL || json_has_text(table, "grade", "bad");
        if (subject.table == NULL || (bad && !subject.bad))
            subject = (struct subject){table, bad ? item : json_array_get(items, 0),
                                       subject.item_count, bad};
        subject.item_count += json_array_size(items);
    }
    return subject;
}

static void write_result(const json_t *line, const struct subject *subject, struct buf *to)
{
    const char *why = json_get_text(line, "error");
    if (json_get_flag(line, "under_way"))
        why = "no answer yet";
    else if (json_get_integer(line, "status") == 0)
        why = "no answer";
    else if (json_has_text(line, "outcome", "untold"))
        why = "answer not received";
    else if (why == NULL && subject->bad)
        why = json_get_text_or(subject->item, "error", "unprocessed");
    else if (why == NULL && json_get_integer(line, "status") != 200)
        why = "refused";
    if (json_has_text(line, "grade", "bad"))
        buf_append_text(to, "bad: ");
    else if (subject->bad)
        buf_append_text(to, "partly bad: ");
    buf_append_text(to, why != NULL ? why : "ok");
}

static void add_line(struct output *output, struct bytes text)
{
    json_t *line cleanup(json_release) =
        json_loadb((const char *)text.at, text.len, JSON_ALLOW_NUL, NULL);
    if (json_has_text(line, "type", "gap")) {
        uint64_t count = json_get_whole(line, "requests");
        buf_printf(&output->rows, "(gap: the journal lacks %s here)\n",
                   count > 0 ? text_counted(count, "request").text : "requests");
        return;
    }
    struct buf key cleanup(buf_deinit) = {0}, result cleanup(buf_deinit) = {0};
    const struct subject subject = find_subject(line);
    call_name_key(json_object_get(subject.item, "key"), &key);
    if (subject.item != NULL && subject.item_count > 1)
        buf_printf(&key, " and %zu more", subject.item_count - 1);
    write_result(line, &subject, &result);
    /* A start may lie before the zero, and the client's wait ends when it leaves. */
    uint64_t start_ns = (uint64_t)json_get_integer(line, "start_ns");
    json_int_t end_ns = json_get_integer(line, "end_ns"),
               left_ns = json_get_integer(line, "left_ns");
    const struct phrase start = text_date((output->began_ms * 1000000 + start_ns) / 1000000);
    const struct phrase took =
        text_duration((uint64_t)(left_ns != 0 && left_ns < end_ns ? left_ns : end_ns) - start_ns);
    add_row(output,
            (const char *[]){start.text, took.text, json_get_text_or(line, "region", ""),
                             json_get_text_or(line, "operation", ""),
                             json_get_text_or(subject.table, "name", ""), buf_text(&key),
                             buf_text(&result),
                             json_get_text_or(line, "unit", json_get_text_or(line, "trace", ""))});
}

/* ---- The command ---- */

static void print_page(struct output *output, const json_t *page, bool as_json)
{
    output->began_ms = json_get_whole(page, "began_ms");
    json_each(line, json_object_get(page, "lines")) {
        output->line_count++;
        output->crc = crc32c(crc32c(output->crc, json_text(line)), bytes_literal("\n"));
        if (as_json)
            printf("%.*s\n", (int)json_string_length(line), json_string_value(line));
        else
            add_line(output, json_text(line));
    }
    print_rows(output);
}

static void output_deinit(struct output *output)
{
    buf_deinit(&output->rows);
}

int journal_command(struct invocation *invocation)
{
    struct buf path cleanup(buf_deinit) = {0};
    struct output output cleanup(output_deinit) = {0};
    struct command_reply reply;
    const struct command_request request = {.control = invocation->request.control,
                                            .reply = &reply};
    buf_printf(&path, "%s?bad=%s", invocation->command->route, invocation->bad ? "true" : "false");
    if (!command_add_since(invocation, &path))
        return EXIT_USAGE;
    if (!invocation->json)
        add_row(&output, headings);
    for (bool more = true; more && ferror(stdout) == 0;) {
        json_t *page cleanup(json_release) = command_fetch(&request, "GET", buf_text(&path), "");
        if (page == NULL)
            return reply.status == 409 ? EXIT_UNKNOWN : EXIT_USAGE;
        if (!json_is_array(json_object_get(page, "lines")))
            return terminal_refuse(COMMAND_FOREIGN_ANSWER);
        print_page(&output, page, invocation->json);
        buf_reset(&path);
        buf_append_text(&path, invocation->command->route);
        text_add_parameter(&path, "cursor", json_get_text(page, "next"));
        more = json_get_text(page, "next") != NULL;
    }
    if (invocation->json)
        printf("{\"type\":\"end\",\"lines\":%" PRIu64 ",\"crc32c\":%" PRIu32
               ",\"began_ms\":%" PRIu64 "}\n",
               output.line_count, output.crc, output.began_ms);
    return EXIT_DONE;
}
