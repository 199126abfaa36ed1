/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/access/condition.h"

#include <ctype.h>
#include <strings.h>

#include "chaos/access/option.h"
#include "chaos/access/pattern.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/json/json.h"
#include "region/item/item_json.h"

#define JOINERS " and or scan filter filterexpression filtered filters "
/* Words of a remark that tell how a read is made, and not which items it keeps. */
#define MANNERS                                                                                    \
    " no without a any the none true false sort sorted order newest oldest latest first last "     \
    "backwards "                                                                                   \
    "strongly eventually consistent read reads paginated pagination select count "
#define LABELS " keyconditionexpression keycondition where query getitem "

/* A spelling stands before those that it begins with. */
static const struct test_spelling {
    const char *text;
    enum term_test test;
} spellings[] = {
    {"==", TERM_EQUAL},
    {"=", TERM_EQUAL},
    {":", TERM_EQUAL},
    {"<>", TERM_UNEQUAL},
    {"!=", TERM_UNEQUAL},
    {"\u2260", TERM_UNEQUAL},
    {"<=", TERM_RANGE},
    {">=", TERM_RANGE},
    {"<", TERM_RANGE},
    {">", TERM_RANGE},
    {"\u2264", TERM_RANGE},
    {"\u2265", TERM_RANGE},
    {"between", TERM_RANGE},
    {"begins_with", TERM_PREFIX},
    {"begins with", TERM_PREFIX},
    {"beginswith", TERM_PREFIX},
    {"starts_with", TERM_PREFIX},
    {"starts with", TERM_PREFIX},
    {"startswith", TERM_PREFIX},
    {"contains", TERM_OTHER},
    {"ends_with", TERM_OTHER},
    {"ends with", TERM_OTHER},
    {"attribute_exists", TERM_UNEQUAL},
    {"attribute_not_exists", TERM_UNEQUAL},
    {"equals", TERM_EQUAL},
    {"in", TERM_IN},
    {"attribute_type", TERM_OTHER},
};

static bool is_name_byte(char byte)
{
    return isalnum((unsigned char)byte) || (byte != 0 && strchr("_.-", byte)) ||
           ((uint8_t)byte >= 0x80 && (uint8_t)byte != 0xe2);
}

static const char *skip_spaces(const char *at)
{
    return at + strspn(at, " ");
}

static const struct test_spelling *take_test(const char **at)
{
    const char *start = skip_spaces(*at);
    for (size_t i = 0; i < array_len(spellings); i++) {
        size_t len = strlen(spellings[i].text);
        if (strncasecmp(start, spellings[i].text, len) == 0 &&
            !(isalpha((unsigned char)*start) && (is_name_byte(start[len]) || start[len] == '#'))) {
            *at = start + len;
            return &spellings[i];
        }
    }
    return NULL;
}

/* Behind the mark that closes the one at `at`, or behind that one alone if none does. */
static const char *skip_group(const char *at)
{
    enum { GROUP_LEN_MAX = 2048 };
    static const char opening[] = "\"'({[<", closing[] = "\"')}]>";
    char close = closing[strchr(opening, *at) - opening];
    for (size_t i = 1; i < GROUP_LEN_MAX && at[i] != 0 && (close != '>' || at[i] != '='); i++) {
        if (at[i] == close)
            return at + i + 1;
        i += at[i] == '\\' && at[i + 1] != 0;
    }
    return at + 1;
}

/* A # may stand within a name, as in State#Date. */
static const char *skip_name(const char *at)
{
    const char *start = at;
    while (is_name_byte(*at) || (*at == '#' && at > start && isalpha((unsigned char)at[1])))
        at++;
    return at;
}

/* The test of a term that names its attribute and begins here. NULL: this may be a value, such as
 * ORDER#<id> or between a and b. */
static const struct test_spelling *find_term(const char *at)
{
    const char *after = at;
    const struct test_spelling *spelling = take_test(&after);
    if (spelling) {
        after = skip_spaces(after);
        if (!isalpha((unsigned char)*at) || *after != '(' || spelling->test < TERM_PREFIX)
            return NULL;
        return memchr(after, ',', (size_t)(skip_group(after) - after)) ? spelling : NULL;
    }
    const char *end = *at == '"' ? skip_group(at) : skip_name(at + (*at == '#'));
    after = skip_spaces(end);
    bool is_placeholder =
        *after == '<' && isalnum((unsigned char)after[1]) && skip_group(after) > after + 1;
    return end > at && !is_placeholder ? take_test(&after) : NULL;
}

/* A semicolon may also stand between the parts of a value, as in Town;Street. */
static bool ends_value(const char *at)
{
    char word[PATTERN_WORD_MAX];
    if (*at != ';')
        return *at == 0 || strchr(" ,)", *at);
    pattern_fold(bytes_make(at + 1, (size_t)(skip_name(at + 1) - at - 1)), word);
    return at[1] == ' ' || find_term(at + 1) || pattern_among(word, JOINERS) ||
           pattern_among(word, PARTITION_WORDS SORT_WORDS);
}

static const char *skip_value(const char *at)
{
    for (at = skip_spaces(at); !ends_value(at);)
        at = strchr("\"'({[<", *at) ? skip_group(at) : at + 1;
    return at;
}

/* NULL: no name begins here. */
static const char *take_name(const char **at, struct arena *arena)
{
    const char *start = *at + (**at == '#'), *end = start;
    if (*start == '"' || *start == '\'') {
        *at = end = skip_group(start);
        json_t *text cleanup(json_release) =
            json_loadb(start, (size_t)(end - start), JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
        return end == start + 1 ? NULL
               : text           ? bytes_copy_text(arena, json_text(text))
                      : bytes_copy_text(arena, bytes_make(start + 1, (size_t)(end - start) - 2));
    }
    if ((uint8_t)*start < 0x80 || (uint8_t)*start >= 0xc0)
        end = skip_name(start);
    if (end == start)
        return NULL;
    *at = end;
    return bytes_copy_text(arena, bytes_make(start, (size_t)(end - start)));
}

/* `written`: where the name begins in the text. */
static void add_term(struct key_condition *to, const char *name, const char *written,
                     enum term_test test)
{
    if (to->count < CONDITION_TERMS_MAX)
        to->terms[to->count++] = (struct condition_term){name, test, .alias = *written == '#'};
    else
        to->too_long = true;
}

/* Takes the operands of a test. `SK = begins_with(x)` and `SK = ORDER#*` are ranges. */
static enum term_test take_operands(const char **at, const struct test_spelling *spelling)
{
    const char *after = *at;
    const struct test_spelling *second = spelling->test == TERM_EQUAL ? take_test(&after) : NULL;
    if (second && isalpha((unsigned char)second->text[0]) &&
        (second->test != TERM_IN || *skip_spaces(after) == '(')) {
        spelling = second;
        *at = after;
    }
    const char *start = *at;
    *at = skip_value(start);
    after = skip_spaces(*at);
    if (strcmp(spelling->text, "between") == 0 && strncasecmp(after, "and ", 4) == 0 &&
        *skip_spaces(start) != '(')
        *at = skip_value(after + 4);
    return *at > start && (*at)[-1] == '*' && spelling->test == TERM_EQUAL ? TERM_PREFIX
                                                                           : spelling->test;
}

static bool take_word(const char **at, const char *word)
{
    const char *start = skip_spaces(*at);
    if (strncasecmp(start, word, strlen(word)) != 0 || is_name_byte(start[strlen(word)]))
        return false;
    *at = skip_spaces(start + strlen(word));
    return true;
}

/* begins_with(name, value), or size(name) > value */
static bool take_function(const char **at, struct arena *arena, struct key_condition *to)
{
    static const struct test_spelling size = {"size", TERM_OTHER};
    const char *open = *at;
    const struct test_spelling *spelling = take_word(&open, size.text)    ? &size
                                           : isalpha((unsigned char)**at) ? take_test(&open)
                                                                          : NULL;
    open = skip_spaces(open);
    if (!spelling || *open != '(')
        return false;
    const char *written = skip_spaces(open + 1), *inside = written,
               *name = take_name(&inside, arena);
    bool named = name && (*skip_spaces(inside) == ',' || spelling->test >= TERM_UNEQUAL) &&
                 (spelling->test >= TERM_PREFIX || !strchr(name, '#'));
    add_term(to, named ? name : "SK", named ? written : "", spelling->test);
    *at = skip_group(open);
    if (spelling == &size && take_test(at))
        *at = skip_value(*at);
    return true;
}

/* :value < name */
static bool take_reversed(const char **at, struct arena *arena, struct key_condition *to)
{
    const char *end = *at + 1;
    if (**at != ':' && **at != '?')
        return false;
    while (is_name_byte(*end))
        end++;
    const struct test_spelling *spelling = take_test(&end);
    const char *written = end = skip_spaces(end), *name = spelling ? take_name(&end, arena) : NULL;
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
    if (!take_word(&at, "select") || !(at = strcasestr(at, " from ")))
        return text;
    at = skip_spaces(at + strlen(" from "));
    bool quoted = *at == '"';
    to->of_select = true;
    to->table = take_name(&at, arena);
    const char *dot = to->table && !quoted ? strchr(to->table, '.') : NULL;
    if (dot) {
        at -= strlen(dot);
        to->table = bytes_copy_text(arena, bytes_make(to->table, (size_t)(dot - to->table)));
    }
    if (*at == '.') {
        at++;
        to->index = take_name(&at, arena);
    }
    return at;
}

static bool ends_term(const char *at)
{
    at = skip_spaces(at);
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
    const char *start = reader->at, *value = skip_spaces(start);
    if (!spelling) {
        if (!option_is_name(word))
            add_term(reader->to, name, written, TERM_EQUAL);
        return;
    }
    bool placeholder =
        start[-1] == '<' && start == value && skip_group(start - 1) > start; /* Limit <n> */
    enum term_test test = take_operands(&reader->at, spelling);
    enum option_reading reading =
        option_read(word, spelling->test == TERM_EQUAL || placeholder ? "=" : spelling->text,
                    bytes_make(value, (size_t)(reader->at - value)));
    if (reading == OPTION_NONE || (reading == OPTION_DOUBTFUL && reader->after_and))
        add_term(reader->to, name, written, test);
    else
        reader->to->has_prose |= reading == OPTION_DOUBTFUL;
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
    const char *name = take_name(at, reader->arena);
    if (!name) {
        if (**at == '(')
            open_group(reader, after_not);
        else if (**at == ')' && reader->depth > 1)
            close_group(reader);
        to->has_not |= after_not && **at == '(';
        reader->at_start = strchr(",;+&/", **at) || (at_start && **at == '(');
        *at += **at != 0;
        return false;
    }
    if (!strchr("\"'#", *written))
        pattern_fold(bytes_text(name), word);
    option_take_words(at, word);
    bool joins = pattern_among(word, JOINERS), is_not = strcmp(word, "not") == 0;
    const char *after = *at;
    bool inverse = take_word(&after, "not"); /* name NOT IN (...) */
    const struct test_spelling *spelling = joins || is_not ? NULL : take_test(&after);
    *at = spelling ? after : *at;
    if (is_not) {
        reader->at_start = at_start;
        reader->after_not = true;
    } else if (joins || pattern_among(word, LABELS)) {
        reader->groups[reader->depth - 1].optional |= strcmp(word, "or") == 0;
        to->has_or |= strcmp(word, "or") == 0;
        reader->negated |= joins && option_take_none(at);
        to->says_scan |= strcmp(word, "scan") == 0 && !reader->negated;
        to->says_filter |= strncmp(word, "filter", strlen("filter")) == 0 && !reader->negated;
        reader->at_start = true;
    } else if (spelling || (at_start && !after_not && ends_term(*at) &&
                            reader->cell == OF_CONDITION && (*word == 0 || !strchr(name, '#')))) {
        take_term(reader, name, written, word, spelling);
    } else {
        to->has_prose |=
            reader->cell != OF_REMARK || !(isdigit((unsigned char)*word) || option_is_name(word) ||
                                           pattern_among(word, MANNERS));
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
    while (*(reader->at = skip_spaces(reader->at)) != 0 && !to->says_filter) {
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
        bool starts = at == text || at[-1] == ' ';
        const struct test_spelling *spelling = starts ? take_test(&after) : NULL;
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
        if (starts && (*at == '!' ? isalpha((unsigned char)*after) : take_word(&after, "not")) &&
            (take_test(&after) || take_word(&after, "begin") || take_word(&after, "start")))
            return true;
    }
    return false;
}

void condition_read_key(const char *text, const char *role, struct arena *arena,
                        struct key_condition *to)
{
    const char *start = text;
    const struct test_spelling *spelling = find_term(text);
    bool negated = (!spelling || take_word(&start, "not")) && has_negated_test(text);
    /* User:17 is a value. */
    if (spelling && !negated && (spelling->text[0] != ':' || strchr(text, ':')[1] == ' ')) {
        read_terms(&(struct condition_reader){text, arena, to, .cell = OF_KEY});
        return;
    }
    add_term(to, role, "", test_of_value(text));
    to->terms[to->count - 1].unnamed = true;
    to->terms[to->count - 1].optional = negated;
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
