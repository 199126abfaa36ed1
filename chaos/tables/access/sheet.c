/* SPDX-License-Identifier: Apache-2.0 */
/* A table of patterns as a spreadsheet saves or copies it: with tabs, semicolons or commas. The
 * delimiter is the first of these that gives a row of headings. Rows above that one are titles. A
 * misplaced quote is text, because copied cells are not quoted. */

#include <ctype.h>

#include "chaos/tables/access/pattern.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/format/csv_scan.h"

struct sheet {
    struct csv_scan scan;
    struct bytes rest;
    uint32_t line;
};

struct sheet_row {
    struct arena arena;
    struct bytes cells[PATTERN_COLUMNS_MAX];
    uint32_t count; /* up to the last cell that is filled, which may be beyond `cells` */
};

/* An empty line is a row without cells. False: a quote is not closed. */
static bool take_row(struct sheet *sheet, struct sheet_row *to)
{
    struct buf text cleanup(buf_deinit) = {0};
    for (uint32_t cell = 0;;) {
        uint8_t byte = '\n';
        bool more = bytes_take_u8(&sheet->rest, &byte);
        if (byte == '\r' && bytes_starts_with(sheet->rest, bytes_literal("\n")))
            continue;
        sheet->line += byte == '\n' || byte == '\r';
        enum csv_byte kind = csv_scan_byte(&sheet->scan, byte);
        if (kind == CSV_TEXT || kind == CSV_MISPLACED) {
            buf_append_u8(&text, byte);
            to->count = isspace(byte) ? to->count : cell + 1;
        } else if (kind != CSV_MARK) {
            if (cell < PATTERN_COLUMNS_MAX)
                to->cells[cell] = bytes_copy(&to->arena, buf_view(&text));
            cell++;
            buf_reset(&text);
        }
        if (!more || sheet->scan.place == CSV_BEFORE_ROW)
            return sheet->scan.place == CSV_BEFORE_ROW;
    }
}

/* A sheet may stand in a code block of Markdown. */
static bool is_fence(const struct sheet_row *row)
{
    return row->count == 1 && bytes_is(row->cells[0], "```");
}

/* From a heading of Markdown on, lines of one cell are the document's text. */
static bool is_prose(const struct sheet_row *row, bool after_prose)
{
    struct bytes first = row->cells[0];
    return row->count <= 1 && (after_prose || bytes_starts_with(first, bytes_literal("##")) ||
                               bytes_starts_with(first, bytes_literal("# ")));
}

static bool read_rows(struct pattern_reader *reader, struct sheet sheet)
{
    struct pattern_heading heading = {0};
    for (bool prose = false; sheet.rest.len > 0;) {
        struct sheet_row row = {0};
        uint32_t line = sheet.line;
        bool closed = take_row(&sheet, &row), good = true;
        struct pattern_heading own = pattern_heading_of(row.cells, row.count);
        prose = is_prose(&row, prose);
        if (!closed && heading.of_patterns)
            good = pattern_refuse(reader, line, "a double quote is not closed");
        else if (heading.of_patterns ? own.is_sure : own.of_patterns)
            heading = own;
        else if (heading.of_patterns && row.count > heading.count)
            good = pattern_refuse(reader, line,
                                  "the row has more cells than its table has headings; put a cell "
                                  "that holds the delimiter between double quotes");
        else if (heading.of_patterns && !is_fence(&row) && !prose)
            good = pattern_add(reader, line, heading.columns, row.cells, heading.count);
        arena_deinit(&row.arena);
        if (!good)
            return false;
    }
    return true;
}

bool sheet_read_patterns(struct pattern_reader *reader, struct bytes text)
{
    for (const char *delimiter = "\t;,"; *delimiter && reader->patterns->count == 0; delimiter++) {
        if (!read_rows(reader, (struct sheet){{.delimiter = (uint8_t)*delimiter}, text, 1}))
            return false;
    }
    return true;
}
