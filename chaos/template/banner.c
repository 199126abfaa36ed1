/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/template/banner.h"

#include <ctype.h>

#define LEFT_OUT "left out: it is neither JSON nor YAML"

/* LINE_LABELLED has several words before a colon. It may be a log line, or a key of YAML. */
enum line_kind { LINE_BLANK, LINE_LOG, LINE_LABELLED, LINE_INDENTED, LINE_DATA };

static enum line_kind classify(struct bytes line)
{
    while (line.len > 0 && isspace(line.at[line.len - 1]))
        line.len--;
    if (line.len == 0)
        return LINE_BLANK;
    if (isspace(line.at[0]))
        return LINE_INDENTED;
    bool has_tag = line.len > 1 && line.at[0] == '[' && isalnum(line.at[1]); /* as in [INFO] */
    if (!has_tag && strchr("{}[]-#%\"'?&!/", line.at[0]) != NULL)
        return LINE_DATA;
    bool several_words = false;
    for (size_t i = 1; i < line.len && !(has_tag && line.at[i] == ']'); i++) {
        /* A key that lacks the space after its colon is a mistake, which the parser reports. */
        bool is_name = isalpha(line.at[0]) && !several_words;
        if (line.at[i] == ':' && (is_name || i + 1 == line.len || isspace(line.at[i + 1])))
            return several_words ? LINE_LABELLED : LINE_DATA;
        several_words |= isspace(line.at[i - 1]) && !isspace(line.at[i]);
    }
    return LINE_LOG;
}

struct cursor {
    struct bytes text;
    size_t begin, end; /* of the current line, with its line break */
    uint32_t number;
    enum line_kind kind;
};

/* Moves to the next line that is not blank. False: there is none. */
static bool advance(struct cursor *line)
{
    for (line->kind = LINE_BLANK; line->kind == LINE_BLANK && line->end < line->text.len;) {
        const uint8_t *at = line->text.at + line->end;
        const uint8_t *newline = memchr(at, '\n', line->text.len - line->end);
        line->begin = line->end;
        line->end = newline != NULL ? (size_t)(newline + 1 - line->text.at) : line->text.len;
        line->number++;
        line->kind = classify(bytes_make(at, line->end - line->begin));
    }
    return line->kind != LINE_BLANK;
}

struct bytes banner_skip(struct table_plans *plans, struct arena *arena, const char *file,
                         struct bytes text)
{
    struct cursor first = {.text = text};
    if (!advance(&first) || first.kind != LINE_LOG)
        return text;
    uint32_t banner_line = first.number;
    while (first.kind == LINE_LOG || first.kind == LINE_LABELLED)
        advance(&first);
    if (first.kind != LINE_DATA)
        return text;
    struct cursor last = first;
    for (struct cursor line = first; advance(&line);)
        if (line.kind != LINE_LOG)
            last = line;
    uint8_t *copy = arena_copy(arena, text.at, last.end);
    size_t begin = first.begin - (first.number - 1);
    memset(copy + begin, '\n', first.number - 1);
    const struct bytes document = bytes_make(copy + begin, last.end - begin);
    plans_note_at(plans, file, banner_line, "the text above the document", LEFT_OUT);
    if (advance(&last))
        plans_note_at(plans, file, last.number, "the text below the document", LEFT_OUT);
    return document;
}
