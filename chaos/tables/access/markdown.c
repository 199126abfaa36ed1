/* SPDX-License-Identifier: Apache-2.0 */
/* The tables of a Markdown document, as GitHub defines them. A library would drop what people write
 * in such tables: USER#<id> is HTML to it, and a row after an empty line is no row. Here a row is
 * never lost silently. A pipe within `code` does not end a cell. */

#include <ctype.h>
#include <strings.h>

#include "chaos/tables/access/pattern.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

struct row {
    struct bytes cells[PATTERN_COLUMNS_MAX + 1]; /* as written */
    uint32_t count;                              /* 0: the line has no pipe */
};

static void skip(struct bytes *text, size_t len)
{
    *text = bytes_make(text->at + len, text->len - len);
}

static bool take_mark(struct bytes *text, const char *mark)
{
    size_t len = strlen(mark);
    bool found = text->len >= len && strncasecmp((const char *)text->at, mark, len) == 0;
    if (found)
        skip(text, len);
    return found;
}

static struct bytes trim(struct bytes text)
{
    while (text.len > 0 && isspace(text.at[0]))
        skip(&text, 1);
    while (text.len > 0 && isspace(text.at[text.len - 1]))
        text.len--;
    return text;
}

/* Without the marks of a quotation. */
static struct bytes take_line(struct bytes *text)
{
    struct bytes line = bytes_make(text->at, 0);
    while (line.len < text->len && text->at[line.len] != '\n' && text->at[line.len] != '\r')
        line.len++;
    if (text->len == 0)
        return line;
    skip(text, line.len);
    (void)(take_mark(text, "\r\n") || take_mark(text, "\n") || take_mark(text, "\r"));
    for (line = trim(line); take_mark(&line, ">");)
        line = trim(line);
    return line;
}

/* ---- Rows ---- */

static struct row split(struct bytes line)
{
    struct row row = {0};
    size_t ticks = 0;
    for (size_t i = 0; i < line.len; i++)
        ticks += line.at[i] == '`';
    bool in_code = false, any = take_mark(&line, "|");
    size_t start = 0;
    for (size_t i = 0; i < line.len && row.count < PATTERN_COLUMNS_MAX; i++) {
        if (line.at[i] == '\\' && i + 1 < line.len && line.at[i + 1] == '|') {
            i++;
        } else if (line.at[i] == '`' && ticks % 2 == 0) {
            in_code = !in_code;
        } else if (line.at[i] == '|' && !in_code) {
            row.cells[row.count++] = trim(bytes_make(line.at + start, i - start));
            start = i + 1;
            any = true;
        }
    }
    if (any && start < line.len)
        row.cells[row.count++] = trim(bytes_make(line.at + start, line.len - start));
    return row;
}

static bool is_delimiter(struct bytes line)
{
    for (size_t i = 0; i < line.len; i++) {
        if (line.at[i] == 0 || !strchr("|-:+= \t", line.at[i]))
            return false;
    }
    return line.len > 0 && memchr(line.at, '-', line.len) && memchr(line.at, '|', line.len);
}

static bool take_replaced(struct bytes *text, struct buf *to)
{
    static const char *const marks[][2] = {{"**", ""},       {"<br>", "; "},  {"<br/>", "; "},
                                           {"<br />", "; "}, {"<code>", ""},  {"</code>", ""},
                                           {"&lt;", "<"},    {"&gt;", ">"},   {"&amp;", "&"},
                                           {"&quot;", "\""}, {"&nbsp;", " "}, {"&#124;", "|"}};
    for (size_t i = 0; i < array_len(marks); i++) {
        if (take_mark(text, marks[i][0])) {
            buf_append_text(to, marks[i][1]);
            return true;
        }
    }
    return false;
}

/* The cell without markup, and without text that is struck through. */
static struct bytes plain(struct bytes cell, struct arena *arena)
{
    struct buf text cleanup(buf_deinit) = {0};
    size_t struck_from = SIZE_MAX;
    for (bool in_code = false; cell.len > 0;) {
        if (take_mark(&cell, "`")) {
            in_code = !in_code;
        } else if (!in_code && take_mark(&cell, "~~")) {
            text.len = struck_from != SIZE_MAX ? struck_from : text.len;
            struck_from = struck_from != SIZE_MAX ? SIZE_MAX : text.len;
        } else if (in_code || !take_replaced(&cell, &text)) {
            if (cell.len > 1 && cell.at[0] == '\\' &&
                (in_code ? cell.at[1] == '|' : ispunct(cell.at[1]) != 0))
                skip(&cell, 1);
            buf_append_u8(&text, cell.at[0]);
            skip(&cell, 1);
        }
    }
    return bytes_copy(arena, buf_view(&text));
}

/* ---- Tables ---- */

static struct pattern_heading read_heading(struct row row)
{
    struct arena arena cleanup(arena_deinit) = {0};
    for (uint32_t i = 0; i < row.count; i++)
        row.cells[i] = plain(row.cells[i], &arena);
    return pattern_heading_of(row.cells, row.count);
}

/* One cell in bold, and no other: the title of the rows below. */
static bool is_title(const struct row *row)
{
    uint32_t filled = 0, bold = 0;
    for (uint32_t i = 0; i < row->count; i++) {
        filled += row->cells[i].len > 0;
        bold += bytes_starts_with(row->cells[i], bytes_literal("**"));
    }
    return filled == 1 && bold == 1;
}

static bool read_row(struct pattern_reader *reader, const struct pattern_heading *table,
                     struct row *row, uint32_t line)
{
    struct arena arena cleanup(arena_deinit) = {0};
    if (is_title(row))
        return true;
    for (uint32_t i = 0; i < row->count; i++) {
        if (i >= table->count && row->cells[i].len > 0)
            return pattern_refuse(reader, line,
                                  "the row has more cells than its table has headings; write \\| "
                                  "for a pipe within a cell");
        row->cells[i] = plain(row->cells[i], &arena);
    }
    return pattern_add(reader, line, table->columns, row->cells, table->count);
}

bool markdown_read_patterns(struct pattern_reader *reader, struct bytes text)
{
    struct pattern_heading table = {0};
    bool fenced = false, interrupted = false;
    for (uint32_t number = 1; text.len > 0; number++) {
        struct bytes line = take_line(&text), rest = text;
        fenced ^= take_mark(&line, "```") || take_mark(&line, "~~~");
        if (is_delimiter(line))
            continue;
        struct row row = fenced ? (struct row){0} : split(line);
        if (row.count > 0 && line.at[0] == '\033') /* it would count as a cell */
            return pattern_refuse(reader, number,
                                  "the row begins with a terminal's colour code; save the table as "
                                  "plain text");
        struct pattern_heading heading = read_heading(row);
        interrupted |= row.count == 0;
        bool begins = is_delimiter(take_line(&rest))
                          ? interrupted || !table.of_patterns || heading.of_patterns
                          : heading.is_sure;
        if (row.count > 0 && begins) {
            table = heading;
            interrupted = false;
            if (!table.of_patterns && reader->patterns->skipped_count++ == 0)
                reader->patterns->first_skipped_line = number;
        } else if (row.count > 0 && table.of_patterns && (!interrupted || line.at[0] == '|') &&
                   !read_row(reader, &table, &row, number)) {
            return false;
        }
    }
    return true;
}
