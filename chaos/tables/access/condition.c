/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/tables/access/condition.h"

#include <ctype.h>
#include <strings.h>

#include "chaos/tables/access/option.h"
#include "chaos/tables/access/pattern.h"
#include "chaos/tables/access/token.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/json/json.h"
#include "region/item/item_json.h"

#define JOINERS " and or scan filter filterexpression filtered filters "
#define LABELS " keyconditionexpression keycondition where query getitem "

/* The test of a term that names its attribute and begins here. NULL: this may be a value, such as
 * ORDER#<id> or between a and b. */
static const struct test_spelling *find_term(const char *at)
{
    const char *after = at;
    const struct test_spelling *spelling = token_take_test(&after);
    if (spelling) {
        after = token_skip_spaces(after);
        if (!isalpha((unsigned char)*at) || *after != '(' || spelling->test < TERM_PREFIX)
            return NULL;
        if (spelling->test == TERM_UNEQUAL) /* attribute_exists(name) */
            return spelling;
        return memchr(after, ',', (size_t)(token_skip_group(after) - after)) ? spelling : NULL;
    }
    const char *end = *at == '"' ? token_skip_group(at) : token_skip_name(at + (*at == '#'));
    after = token_skip_spaces(end);
    bool is_placeholder =
        *after == '<' && isalnum((unsigned char)after[1]) && token_skip_group(after) > after + 1;
    return end > at && !is_placeholder ? token_take_test(&after) : NULL;
}

/* A semicolon may also stand between the parts of a value, as in Town;Street. */
static bool ends_value(const char *at)
{
    char word[PATTERN_WORD_MAX];
    if (*at != ';')
        return *at == 0 || strchr(" ,)", *at);
    pattern_fold(bytes_make(at + 1, (size_t)(token_skip_name(at + 1) - at - 1)), word);
    return at[1] == ' ' || find_term(at + 1) || pattern_among(word, JOINERS) ||
           pattern_among(word, PARTITION_WORDS SORT_WORDS);
}

static const char *skip_value(const char *at)
{
    for (at = token_skip_spaces(at); !ends_value(at);)
        at = strchr("\"'({[<", *at) ? token_skip_group(at) : at + 1;
    return at;
}

/* `written`: where the name begins in the text. */
static struct condition_term *add_term(struct key_condition *to, const char *name,
                                       const char *written, enum term_test test)
{
    if (to->count < CONDITION_TERMS_MAX)
        to->terms[to->count++] = (struct condition_term){name, test, .alias = *written == '#'};
    else
        to->too_long = true;
    return &to->terms[to->count - 1];
}

static void note_unread(struct key_condition *to, const char *text)
{
    to->unread = to->unread ? to->unread : text;
}

/* Takes the operands of a test. `SK = begins_with(x)` and `SK = ORDER#*` are ranges. */
static enum term_test take_operands(const char **at, const struct test_spelling *spelling,
                                    bool *ret_whole)
{
    const char *after = *at;
    const struct test_spelling *second =
        spelling->test == TERM_EQUAL ? token_take_test(&after) : NULL;
    if (second && isalpha((unsigned char)second->text[0]) &&
        (second->test != TERM_IN || *token_skip_spaces(after) == '(')) {
        spelling = second;
        *at = after;
    }
    const char *start = *at;
    *at = skip_value(start);
    after = token_skip_spaces(*at);
    bool wants_and = strcmp(spelling->text, "between") == 0 && *token_skip_spaces(start) != '(';
    *ret_whole = !wants_and || strncasecmp(after, "and ", 4) == 0;
    if (wants_and && *ret_whole)
        *at = skip_value(after + 4);
    return *at > start && (*at)[-1] == '*' && spelling->test == TERM_EQUAL ? TERM_PREFIX
                                                                           : spelling->test;
}

/* begins_with(name, value), or size(name) > value */
static bool take_function(const char **at, struct arena *arena, struct key_condition *to)
{
    static const struct test_spelling size = {"size", TERM_OTHER};
    const char *open = *at;
    const struct test_spelling *spelling = token_take_word(&open, size.text) ? &size
                                           : isalpha((unsigned char)**at) ? token_take_test(&open)
                                                                          : NULL;
    open = token_skip_spaces(open);
    if (!spelling || *open != '(')
        return false;
    const char *written = token_skip_spaces(open + 1), *inside = written,
               *name = token_take_name(&inside, arena);
    bool named = name && (*token_skip_spaces(inside) == ',' || spelling->test >= TERM_UNEQUAL) &&
                 (spelling->test >= TERM_PREFIX || !strchr(name, '#'));
    add_term(to, named ? name : "SK", named ? written : "", spelling->test);
    *at = token_skip_group(open);
    bool has_two = memchr(open, ',', (size_t)(*at - open)) != NULL;
    if (!named && spelling->test == TERM_PREFIX &&
        (has_two || (name && condition_names_role(name))))
        note_unread(to, spelling->text); /* the name comes second, or has no value */
    if (spelling == &size && token_take_test(at))
        *at = skip_value(*at);
    return true;
}

/* :value < name */
static bool take_reversed(const char **at, struct arena *arena, struct key_condition *to)
{
    const char *end = *at + 1;
    if (**at != ':' && **at != '?')
        return false;
    while (token_is_name_byte(*end))
        end++;
    const struct test_spelling *spelling = token_take_test(&end);
    const char *written = end = token_skip_spaces(end),
               *name = spelling ? token_take_name(&end, arena) : NULL;
    if (!name)
        return false;
    add_term(to, name, written, spelling->test);
    *at = end;
    return true;
}

/* SELECT ... FROM table.index. Returns what follows. */
static const char *take_select(const char *text, struct arena *arena, struct key_condition *to)
{
    const char *at = text;
    if (!token_take_word(&at, "select") || !(at = strcasestr(at, " from ")))
        return text;
    if (memchr(text, '(', (size_t)(at - text))) /* as in COUNT(*) */
        note_unread(to, "(");
    at = token_skip_spaces(at + strlen(" from "));
    bool quoted = *at == '"';
    to->of_select = true;
    to->table = token_take_name(&at, arena);
    const char *dot = to->table && !quoted ? strchr(to->table, '.') : NULL;
    if (dot) {
        at -= strlen(dot);
        to->table = bytes_copy_text(arena, bytes_make(to->table, (size_t)(dot - to->table)));
    }
    if (*at == '.') {
        at++;
        to->index = token_take_name(&at, arena);
    }
    return at;
}

static bool ends_term(const char *at)
{
    at = token_skip_spaces(at);
    return *at == 0 || strchr(",;+&/()", *at) || strncasecmp(at, "and ", 4) == 0;
}

struct condition_reader {
    const char *at;
    struct arena *arena;
    struct key_condition *to;
    enum { OF_CONDITION, OF_KEY, OF_REMARK } cell; /* only in the first is a name alone a term */
    bool at_start;                                 /* of a term */
    bool after_not;                                /* the last word was NOT */
    bool after_and;                                /* likewise AND */
    bool negated; /* the last word was NOT or the like, as in "no scan" */
    /* The whole text, and each parenthesis that is open. */
    struct {
        uint32_t first_term;
        bool optional;
    } groups[CONDITION_DEPTH_MAX];
    uint32_t depth;
};

static void make_optional(struct key_condition *condition, uint32_t first_term)
{
    for (uint32_t i = first_term; i < condition->count; i++)
        condition->terms[i].optional = true;
}

static void close_group(struct condition_reader *reader)
{
    if (reader->groups[--reader->depth].optional)
        make_optional(reader->to, reader->groups[reader->depth].first_term);
}

static void open_group(struct condition_reader *reader, bool optional)
{
    if (reader->depth == CONDITION_DEPTH_MAX) {
        reader->to->too_long = true;
        return;
    }
    reader->groups[reader->depth].first_term = reader->to->count;
    reader->groups[reader->depth++].optional = optional;
}

/* Takes what follows a name and its test, which may be NULL. An option is no term. */
static void take_term(struct condition_reader *reader, const char *name, const char *written,
                      const char *word, const struct test_spelling *spelling)
{
    const char *start = reader->at, *value = token_skip_spaces(start);
    if (!spelling) {
        if (!option_is_name(word))
            add_term(reader->to, name, written, TERM_EQUAL)->bare = true;
        return;
    }
    bool placeholder =
        start[-1] == '<' && start == value && token_skip_group(start - 1) > start; /* Limit <n> */
    bool whole;
    enum term_test test = take_operands(&reader->at, spelling, &whole);
    if (!whole && reader->cell == OF_CONDITION)
        note_unread(reader->to, "BETWEEN");
    if (test == TERM_EQUAL && *value == '[' && memchr(value, ',', (size_t)(reader->at - value)))
        note_unread(reader->to, "["); /* a list of values */
    const char *function = value + strspn(value, "abcdefghijklmnopqrstuvwxyz_");
    if (test == TERM_EQUAL && ((function > value && *function == '(') || *value == '>'))
        note_unread(reader->to, name); /* gte(x) is a test, and hash(x) a value */
    reader->to->repeats |= reader->to->count > 0 && test == TERM_EQUAL && !reader->after_and &&
                           reader->cell == OF_CONDITION &&
                           strcmp(reader->to->terms->name, name) == 0;
    enum option_reading reading =
        option_read(word, spelling->test == TERM_EQUAL || placeholder ? "=" : spelling->text,
                    bytes_make(value, (size_t)(reader->at - value)));
    if (reading == OPTION_NONE || (reading == OPTION_DOUBTFUL && reader->after_and))
        add_term(reader->to, name, written, test)->label = spelling->text[0] == ':';
    else
        reader->to->has_prose |= reading == OPTION_DOUBTFUL;
}

/* Takes a mark outside of terms. One that is no punctuation may be an operator, as ! and || are. */
static void take_mark(struct condition_reader *reader, bool at_start, bool after_not)
{
    const char *mark = reader->at;
    size_t len = (uint8_t)*mark == 0xe2 && mark[1] != 0 && mark[2] != 0 ? 3 : *mark != 0;
    bool typographic = len == 3 && (uint8_t)mark[1] == 0x80; /* dashes and quotes */
    if (*mark == '(')
        open_group(reader, after_not);
    else if (*mark == ')' && reader->depth > 1)
        close_group(reader);
    else if (!typographic && !strchr(",;+&/){}[]:\"'", *mark) && !(*mark == '=' && at_start) &&
             reader->cell != OF_KEY)
        note_unread(reader->to, bytes_copy_text(reader->arena, bytes_make(mark, len)));
    reader->to->has_not |= after_not && *mark == '(';
    reader->at_start = strchr(",;+&/", *mark) || (at_start && *mark == '(');
    reader->at += len;
}

/* Takes a term, a word or a mark. Returns whether a NOT applies to it. */
static bool take_part(struct condition_reader *reader)
{
    struct key_condition *to = reader->to;
    const char *written = reader->at, **at = &reader->at;
    char word[PATTERN_WORD_MAX] = "";
    bool at_start = reader->at_start, after_not = reader->after_not;
    reader->at_start = reader->after_not = false;
    if (take_function(at, reader->arena, to) || (at_start && take_reversed(at, reader->arena, to)))
        return after_not;
    const char *name = token_take_name(at, reader->arena);
    if (!name) {
        take_mark(reader, at_start, after_not);
        return false;
    }
    if (!strchr("\"'#", *written))
        pattern_fold(bytes_text(name), word);
    option_take_words(at, word);
    bool joins = pattern_among(word, JOINERS), is_not = strcmp(word, "not") == 0;
    const char *after = *at;
    bool inverse = token_take_word(&after, "not"); /* name NOT IN (...) */
    const struct test_spelling *spelling = joins || is_not ? NULL : token_take_test(&after);
    *at = spelling ? after : *at;
    if (is_not) {
        reader->at_start = at_start;
        reader->after_not = true;
    } else if (joins || pattern_among(word, LABELS)) {
        reader->groups[reader->depth - 1].optional |= strcmp(word, "or") == 0;
        to->has_or |= strcmp(word, "or") == 0;
        reader->negated |= joins && option_take_none(at);
        to->scan_after_terms |=
            strcmp(word, "scan") == 0 && !reader->negated && to->count > 0 && !to->terms->bare;
        to->says_scan |= strcmp(word, "scan") == 0 && !reader->negated;
        to->says_filter |= strncmp(word, "filter", strlen("filter")) == 0 && !reader->negated;
        reader->at_start = true;
    } else if (spelling || (at_start && !after_not && ends_term(*at) && **at != '(' &&
                            reader->cell == OF_CONDITION && (*word == 0 || !strchr(name, '#')))) {
        take_term(reader, name, written, word, spelling);
    } else {
        bool of_value = reader->cell == OF_KEY && !pattern_among(word, " orderby sortby ");
        bool harmless = of_value || (option_is_manner(word) && !to->of_select);
        to->has_prose |= reader->cell != OF_REMARK || !harmless;
        if (!harmless)
            note_unread(to, name);
        *at = **at == ' ' ? *at : skip_value(*at);
    }
    reader->after_and = strcmp(word, "and") == 0;
    reader->negated = pattern_among(word, " no not without ") ||
                      (reader->negated && pattern_among(word, " a any the "));
    return after_not || inverse;
}

static void read_terms(struct condition_reader *reader)
{
    struct key_condition *to = reader->to;
    reader->at_start = true;
    open_group(reader, false);
    while (*(reader->at = token_skip_spaces(reader->at)) != 0 && !to->says_filter) {
        uint32_t before = to->count;
        if (take_part(reader) && to->count > before) {
            to->has_not = true;
            make_optional(to, before);
        }
    }
    while (reader->depth > 0)
        close_group(reader);
}

void condition_read(const char *text, struct arena *arena, struct key_condition *to)
{
    read_terms(
        &(struct condition_reader){take_select(text, arena, to), arena, to, .cell = OF_CONDITION});
}

void condition_read_remark(const char *text, struct arena *arena, struct key_condition *to)
{
    read_terms(&(struct condition_reader){text, arena, to, .cell = OF_REMARK});
}

bool condition_names_role(const char *name)
{
    char word[PATTERN_WORD_MAX];
    pattern_fold(bytes_text(name), word);
    return pattern_among(word, PARTITION_WORDS SORT_WORDS);
}

static enum term_test test_of_value(const char *text)
{
    enum term_test test = text[strlen(text) - 1] == '*' ? TERM_PREFIX : TERM_EQUAL;
    for (const char *at = text; *at != 0; at++) {
        const char *after = at;
        bool starts = at == text || at[-1] == ' ' || at[-1] == '(';
        const struct test_spelling *spelling = starts ? token_take_test(&after) : NULL;
        bool placeholder = *at == '<' && isalpha((unsigned char)at[1]);
        bool is_word = spelling && spelling->test == TERM_IN && at != text; /* <id in cart> */
        if (spelling && !placeholder && !is_word && spelling->test > test)
            test = spelling->test;
        while (at[0] == ' ' && at[1] == ' ')
            at++;
    }
    return test;
}

/* As in "not begins_with A", "SK not between" and "does not start with". */
static bool has_negated_test(const char *text)
{
    for (const char *at = text; *at != 0; at++) {
        const char *after = at + (*at == '!');
        bool starts = *at != ' ' && (at == text || at[-1] == ' ');
        if (starts &&
            (*at == '!' ? isalpha((unsigned char)*after) : token_take_word(&after, "not")) &&
            (token_take_test(&after) || token_take_word(&after, "begin") ||
             token_take_word(&after, "start")))
            return true;
    }
    return false;
}

/* Whether the cell of a key begins with "Scan", "filter" or "where". In capitals that may be a
 * value. */
static bool begins_with_keyword(const char *text)
{
    char word[PATTERN_WORD_MAX];
    text += *text == '(';
    const char *end = token_skip_name(text);
    pattern_fold(bytes_make(text, (size_t)(end - text)), word);
    return pattern_among(word, " scan filter filterexpression filtered where ") &&
           islower((unsigned char)end[-1]) && strchr(" )", *end);
}

void condition_read_key(const char *text, const char *role, struct arena *arena,
                        struct key_condition *to)
{
    const char *start = text;
    const struct test_spelling *spelling = find_term(text);
    bool negated = (!spelling || token_take_word(&start, "not")) && has_negated_test(text);
    /* User:17 is a value. */
    if (begins_with_keyword(text) ||
        (spelling && !negated && (spelling->text[0] != ':' || strchr(text, ':')[1] == ' '))) {
        read_terms(&(struct condition_reader){text, arena, to, .cell = OF_KEY});
        return;
    }
    /* A value may be followed by a remark, but by no further test. */
    for (const char *at = text; (at = strpbrk(at, " (\"'<{")) != NULL;) {
        bool is_gap = strchr(" (", *at);
        at = is_gap ? at + 1 : token_skip_group(at);
        const struct test_spelling *further = is_gap && !negated ? find_term(at) : NULL;
        const char *name = further ? token_take_name(&at, arena) : NULL;
        char word[PATTERN_WORD_MAX];
        pattern_fold(bytes_text(name ? name : ""), word);
        if (name && !option_is_name(word) && !option_is_manner(word))
            note_unread(to, name);
        else if (is_gap && begins_with_keyword(at))
            note_unread(to, token_take_name(&at, arena));
    }
    struct condition_term *term = add_term(to, role, "", test_of_value(text));
    term->unnamed = true;
    term->value = text;
    term->optional = negated;
    to->has_not |= negated;
}

void condition_write_json(struct bytes json, struct buf *to)
{
    for (size_t i = 0; i < json.len; i++) {
        const uint8_t *at = json.at + i;
        size_t left = json.len - i;
        if (*at == '|' || *at == '`' || *at == 0x7f) {
            buf_printf(to, "\\u%04x", *at);
        } else if (*at == 0xc2 && left >= 2 && at[1] <= 0xa0) {
            buf_printf(to, "\\u%04x", at[1]);
            i++;
        } else if (*at == 0xe2 && left >= 3 && at[1] <= 0x81) { /* U+2000 to U+207F */
            buf_printf(to, "\\u%04x", 0x2000 | (at[1] & 1) << 6 | (at[2] & 63));
            i += 2;
        } else {
            buf_append_u8(to, *at);
        }
    }
}

void condition_write_name(struct bytes name, struct buf *to)
{
    struct buf quoted cleanup(buf_deinit) = {0};
    char word[PATTERN_WORD_MAX];
    pattern_fold(name, word);
    bool plain = name.len > 0 && isalpha(name.at[0]) && !pattern_among(word, JOINERS) &&
                 !option_is_name(word) && !pattern_among(word, LABELS) && !pattern_is_blank(word) &&
                 !pattern_among(word, " not select orderby sortby ");
    for (size_t i = 0; i < name.len; i++)
        plain &= isalnum(name.at[i]) || name.at[i] == '_';
    if (plain) {
        buf_append_bytes(to, name);
        return;
    }
    json_write_string(&quoted, name);
    condition_write_json(buf_view(&quoted), to);
}
