/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/tables/access/pattern.h"

#include <ctype.h>

#include "chaos/base/text/json_limit.h"
#include "chaos/base/text/text.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/json/json.h"
#include "region/item/item.h"

/* ---- Words ---- */

void pattern_fold(struct bytes text, char ret[PATTERN_WORD_MAX])
{
    size_t len = 0;
    for (size_t i = 0; i < text.len && len + 1 < PATTERN_WORD_MAX; i++) {
        if (isalnum(text.at[i]))
            ret[len++] = (char)tolower(text.at[i]);
    }
    ret[len] = 0;
}

bool pattern_among(const char *folded, const char *words)
{
    size_t len = strlen(folded);
    for (const char *at = words; len > 0 && (at = strstr(at + 1, folded)) != NULL;) {
        if (at[-1] == ' ' && at[len] == ' ')
            return true;
    }
    return false;
}

bool pattern_is_blank(const char *cell)
{
    char folded[PATTERN_WORD_MAX];
    if (cell && strpbrk(cell, "=\""))
        return false;
    pattern_fold(bytes_text(cell ? cell : ""), folded);
    if (*folded != 0)
        return pattern_among(folded, " none no na nil null false nothing tbd tbc todo unknown open "
                                     "notyet missing unsupported notsupported notserved nofilter "
                                     "nofilters notneeded notapplicable notrequired notused "
                                     "empty blank noskfilter noskcondition ");
    /* Dashes and crosses begin with 0xe2 in UTF-8. The letters of other scripts do not. */
    for (; cell && *cell != 0; cell++) {
        if ((uint8_t)*cell >= 0xc3 && (uint8_t)*cell < 0xef && (uint8_t)*cell != 0xe2)
            return false;
    }
    return true;
}

/* ---- Columns ---- */

/* A heading is one of `names`, or else it holds one of `parts`. The first row that fits wins. */
static const struct {
    enum pattern_column column;
    const char *names;
    const char *parts[6];
} headings[] = {
    {COLUMN_OTHER, " id no nr number ", {"note", "comment", "remark", "patternid", "example"}},
    {COLUMN_ITEMS_KEPT, " kept selectivity ", {"itemskept"}},
    {COLUMN_SERVED_BY,
     " operation operations op api call method action command how via solution access ",
     {"servedby", "servedvia", "servedwith", "implement", "dynamodbop", "apicall"}},
    {COLUMN_SERVED_BY,
     " target source tableindex tableorindex indextable indexortable tablegsi tableorgsi ",
     {"tablegsi", "accesspath", "accessmethod", "apioperation", "ddbop"}},
    {COLUMN_SERVED_BY,
     " dynamodbapi dynamodbcall dynamodbaction dynamodbmethod keyindex indexkey tablesindexes ",
     {0}},
    {COLUMN_KEY_CONDITION,
     " key keys condition conditions keyexpression parameters params pksk keysused lookup ",
     {"keycond"}},
    {COLUMN_CONDITIONS,
     " conditionsfilters conditionfilter conditionsorfilters conditionsandfilters filtersort "
     "sortfilter ",
     {"othercond", "otherfilter", "additionalcond"}},
    {COLUMN_UNCLEAR, " ", {"filtergsi", "gsifilter", "filterindex", "indexfilter"}},
    {COLUMN_FILTER, " ", {"filter"}},
    {COLUMN_CONSISTENCY, " ", {"consisten"}},
    {COLUMN_PARTITION_KEY,
     " pk pkvalue pkpattern pkcondition hash partitionkeycondition hashkeycondition ",
     {"partitionkey", "hashkey"}},
    {COLUMN_SORT_KEY,
     " sk skvalue skpattern skcondition range sortkeycondition sortkeyconditions "
     "rangekeycondition skfilter skorfilter skconditionfilter skkeycondition sortkeyfilter "
     "sortkeyorfilter ",
     {"sortkey", "rangekey"}},
    {COLUMN_READ_OR_WRITE,
     " rw type kind mode accesstype querytype operationtype ",
     {"readwrite", "readorwrite"}},
    {COLUMN_FREQUENCY, " freq rate volume rps tps qps ", {"frequency", "persec"}},
    {COLUMN_ENTITY, " item itemtype model ", {"entit"}},
    {COLUMN_TABLE, " table tables tablename basetable ", {0}},
    {COLUMN_INDEX,
     " index indexes indexname indexused gsi gsiname gsilsi lsi ",
     {"secondaryindex"}},
    {COLUMN_PATTERN,
     " pattern patterns name description requirement question need ",
     {"accesspattern", "patternname", "patterndesc", "usecase"}},
    {COLUMN_REQUEST, " query request ", {"pattern"}},
    {COLUMN_UNCLEAR, " ", {"index", "indices", "gsi", "lsi", "table", "key"}},
};

/* What a heading has in parentheses is a remark, as in "Frequency (per second)". */
enum pattern_column pattern_column_of(struct bytes heading)
{
    char folded[PATTERN_WORD_MAX];
    const uint8_t *remark = heading.len > 0 ? memchr(heading.at, '(', heading.len) : NULL;
    pattern_fold(remark ? bytes_make(heading.at, (size_t)(remark - heading.at)) : heading, folded);
    for (size_t i = 0; i < array_len(headings); i++) {
        if (pattern_among(folded, headings[i].names))
            return headings[i].column;
    }
    for (size_t i = 0; i < array_len(headings); i++) {
        for (size_t j = 0; j < array_len(headings[i].parts) && headings[i].parts[j]; j++) {
            if (strstr(folded, headings[i].parts[j]))
                return headings[i].column;
        }
    }
    return COLUMN_UNREAD;
}

bool pattern_columns_suffice(uint32_t columns)
{
    const uint32_t served = 1U << COLUMN_SERVED_BY, condition = 1U << COLUMN_KEY_CONDITION;
    const uint32_t any = served | condition | 1U << COLUMN_INDEX | 1U << COLUMN_PARTITION_KEY;
    const uint32_t name = 1U << COLUMN_PATTERN | 1U << COLUMN_REQUEST;
    return (columns & name) ? (columns & any) != 0
                            : (columns & served) && (columns & any) != served;
}

struct pattern_heading pattern_heading_of(const struct bytes *cells, uint32_t count)
{
    enum { SURE_HEADINGS = 3 };
    struct pattern_heading heading = {.count = count};
    uint32_t columns = 0;
    if (count > PATTERN_COLUMNS_MAX)
        heading.count = PATTERN_COLUMNS_MAX;
    for (uint32_t i = 0; i < heading.count; i++) {
        heading.columns[i] = pattern_column_of(cells[i]);
        columns |= 1U << heading.columns[i];
    }
    /* "Access pattern | Query" is a table of patterns, and "Name | Query" may be any. */
    for (uint32_t i = 1; i < heading.count && !pattern_columns_suffice(columns); i++) {
        char before[PATTERN_WORD_MAX];
        pattern_fold(cells[i - 1], before);
        if (heading.columns[i] == COLUMN_REQUEST && strstr(before, "accesspattern"))
            columns |= 1U << (heading.columns[i] = COLUMN_KEY_CONDITION);
    }
    heading.of_patterns = pattern_columns_suffice(columns);
    heading.is_sure =
        heading.of_patterns && count >= SURE_HEADINGS &&
        !(columns & (1U << COLUMN_UNREAD | 1U << COLUMN_UNCLEAR | 1U << COLUMN_OTHER));
    return heading;
}

/* ---- Rows ---- */

bool pattern_refuse(struct pattern_reader *reader, uint32_t line, const char *reason)
{
    buf_append_text(reader->error, reader->file);
    if (line > 0)
        buf_printf(reader->error, reader->patterns->of_json ? ": pattern %u" : ":%u", line);
    buf_printf(reader->error, ": %s\n", reason);
    return false;
}

/* Control characters and no-break spaces become spaces, and bytes that are not UTF-8 become '?'. */
static void append_clean(struct bytes text, struct buf *to)
{
    while (text.len > 0) {
        struct bytes good = utf8_prefix(text, text.len), taken;
        for (size_t i = 0; i < good.len; i++) {
            bool wide = good.at[i] == 0xc2 && good.at[i + 1] <= 0xa0;
            bool space = wide || good.at[i] <= ' ' || good.at[i] == 0x7f;
            if (!space || to->len > 0)
                buf_append_u8(to, space ? ' ' : good.at[i]);
            i += wide;
        }
        if (good.len < text.len)
            buf_append_u8(to, '?');
        check(bytes_take(&text, good.len + (good.len < text.len), &taken));
    }
    while (to->len > 0 && to->at[to->len - 1] == ' ')
        to->len--;
}

/* Whether a cell has a test, a key such as USER#7, an index, or an operation that may be a finding.
 */
static bool tells_of_request(struct bytes cell)
{
    for (size_t at = 0, end = 0; at < cell.len; at = ++end) {
        char word[PATTERN_WORD_MAX];
        while (end < cell.len && (isalpha(cell.at[end]) || cell.at[end] == '_'))
            end++;
        pattern_fold(bytes_make(cell.at + at, end - at), word);
        uint8_t next = end < cell.len ? cell.at[end] : 0;
        bool compares = next == '=' && end > 1; /* "<= 10 ms" compares no attribute */
        if (compares || (next == '#' && end > at) ||
            pattern_among(word, " scan scans filter filters filtered filterexpression getitem "
                                "batchgetitem beginswith contains gsi lsi pk sk "))
            return true;
    }
    return false;
}

/* The column that a cell belongs to, where its heading leaves that open. `columns` has a bit for
 * each column of the table. */
static enum pattern_column column_of_cell(enum pattern_column column, struct bytes cell,
                                          uint32_t columns)
{
    const uint32_t keys = 1U << COLUMN_KEY_CONDITION | 1U << COLUMN_PARTITION_KEY;
    char folded[PATTERN_WORD_MAX];
    if (column < COLUMN_UNREAD && column != COLUMN_READ_OR_WRITE)
        return column;
    if (column == COLUMN_REQUEST && !(columns >> COLUMN_PATTERN & 1))
        return COLUMN_PATTERN;
    pattern_fold(cell, folded);
    if (pattern_among(folded, " scan fullscan tablescan fulltablescan "))
        return COLUMN_SERVED_BY;
    if (column == COLUMN_UNCLEAR)
        return pattern_is_blank(folded) ? COLUMN_OTHER : COLUMN_UNREAD;
    if (column == COLUMN_OTHER || !tells_of_request(cell))
        return column == COLUMN_READ_OR_WRITE ? column : COLUMN_OTHER;
    if (column != COLUMN_UNREAD && !memchr(cell.at, '=', cell.len) &&
        (column == COLUMN_READ_OR_WRITE || pattern_among(folded, " getitem batchgetitem ")))
        return COLUMN_SERVED_BY;
    return column == COLUMN_REQUEST && !(columns & keys) ? COLUMN_KEY_CONDITION : COLUMN_UNREAD;
}

bool pattern_add(struct pattern_reader *reader, uint32_t line, const enum pattern_column *columns,
                 const struct bytes *cells, uint32_t count)
{
    struct access_patterns *patterns = reader->patterns;
    struct access_pattern pattern = {.line = line};
    struct buf text cleanup(buf_deinit) = {0};
    bool any = false;
    uint32_t all = 0;
    for (uint32_t i = 0; i < count; i++)
        all |= 1U << columns[i];
    for (uint32_t i = 0; i < count; i++) {
        enum pattern_column column = column_of_cell(columns[i], cells[i], all);
        all |= (uint32_t)(column == COLUMN_PATTERN && cells[i].len > 0) << COLUMN_PATTERN;
        if (column == COLUMN_OTHER)
            continue;
        const char *before = pattern.cells[column];
        buf_reset(&text);
        if (!pattern_is_blank(before))
            buf_printf(&text, "%s ", before);
        append_clean(cells[i], &text);
        if (text.len > PATTERN_CELL_BYTES_MAX)
            return pattern_refuse(reader, line, "a cell is longer than 32 KiB");
        any |= text.len > 0 && column != COLUMN_UNREAD;
        pattern.cells[column] = bytes_copy_text(&patterns->arena, buf_view(&text));
    }
    if (!any)
        return true;
    if (patterns->count == PATTERNS_MAX)
        return pattern_refuse(reader, line, "there are more than 10,000 patterns");
    patterns->at = arena_grow(&patterns->arena, patterns->at, patterns->count, &patterns->cap,
                              sizeof(pattern));
    patterns->at[patterns->count++] = pattern;
    return true;
}

/* ---- JSON ---- */

/* {"operation": "Query", "index": "a"} reads as "operation Query index a". jansson bounds the
 * depth. */
static void flatten(json_t *value, struct buf *to)
{
    const char *name;
    json_t *member;
    if (json_is_string(value))
        buf_append_bytes(to, json_text(value));
    else if (json_is_number(value))
        buf_printf(to, "%g", json_number_value(value));
    else if (json_is_true(value))
        buf_append_text(to, "yes");
    for (size_t i = 0; i < json_array_size(value); i++) {
        buf_append_text(to, i > 0 ? ", " : "");
        flatten(json_array_get(value, i), to);
    }
    json_object_foreach(value, name, member)
    {
        if (json_is_null(member) || json_is_false(member) ||
            (json_is_string(member) && pattern_is_blank(json_string_value(member))))
            continue;
        buf_printf(to, "%s: ", name);
        flatten(member, to);
        buf_append_text(to, "; ");
    }
}

static uint32_t columns_of(json_t *list)
{
    uint32_t columns = 0;
    const char *name;
    json_t *member;
    for (size_t i = 0; i < json_array_size(list); i++) {
        json_object_foreach(json_array_get(list, i), name, member)
        {
            columns |= 1U << pattern_column_of(bytes_text(name));
        }
    }
    return columns;
}

/* A member that other rows of the list have counts as an empty cell. */
static bool read_row(struct pattern_reader *reader, json_t *row, uint32_t place, uint32_t of_list)
{
    enum pattern_column columns[PATTERN_COLUMNS_MAX + COLUMN_OTHER];
    struct bytes cells[array_len(columns)] = {0};
    struct arena arena cleanup(arena_deinit) = {0};
    uint32_t count = 0;
    const char *name;
    json_t *member;
    if (!json_is_object(row) || json_object_size(row) > PATTERN_COLUMNS_MAX)
        return pattern_refuse(reader, place, "expected an object of at most 64 members");
    for (enum pattern_column column = 0; column < COLUMN_OTHER; column++) {
        if (of_list >> column & 1)
            columns[count++] = column;
    }
    json_object_foreach(row, name, member)
    {
        struct buf text cleanup(buf_deinit) = {0};
        flatten(member, &text);
        columns[count] = pattern_column_of(bytes_text(name));
        cells[count++] = bytes_copy(&arena, buf_view(&text));
    }
    return pattern_add(reader, place, columns, cells, count);
}

/* Reads every list of patterns, wherever the document has it. */
static bool read_lists(struct pattern_reader *reader, json_t *value)
{
    uint32_t columns = columns_of(value);
    bool is_list = pattern_columns_suffice(columns);
    const char *name;
    json_t *member;
    for (size_t i = 0; i < json_array_size(value); i++) {
        member = json_array_get(value, i);
        if (!(is_list ? read_row(reader, member, reader->patterns->count + 1, columns)
                      : read_lists(reader, member)))
            return false;
    }
    json_object_foreach(value, name, member)
    {
        if (!read_lists(reader, member))
            return false;
    }
    return true;
}

static bool read_json(struct pattern_reader *reader, struct bytes text)
{
    struct buf clean cleanup(buf_deinit) = {0};
    json_error_t syntax;
    if (json_limit_exceeded(text))
        return text_fail(reader->error, "%s: the file has " JSON_LIMIT_REFUSAL "\n", reader->file);
    json_t *document cleanup(json_release) =
        json_loadb((const char *)text.at, text.len, JSON_REJECT_DUPLICATES, &syntax);
    if (!document) {
        append_clean(bytes_text(syntax.text), &clean);
        buf_printf(reader->error, "%s:%d: not JSON: %.*s\n", reader->file, syntax.line,
                   (int)clean.len, (const char *)clean.at);
        return false;
    }
    reader->patterns->of_json = true;
    return read_lists(reader, document);
}

/* Markdown may begin with a bracket too, as in a link. */
static bool is_json(struct bytes text)
{
    uint8_t marks[2] = {0};
    for (size_t i = 0, count = 0; i < text.len && count < 2; i++) {
        if (!isspace(text.at[i]))
            marks[count++] = text.at[i];
    }
    return (marks[0] == '{' && marks[1] != '%' && marks[1] != '{') ||
           (marks[0] == '[' && marks[1] != 0 && strchr("{[]\"", marks[1]));
}

bool patterns_read(const char *file, struct bytes text, struct access_patterns *ret,
                   struct buf *error)
{
    struct pattern_reader reader = {file, ret, error};
    if (!(is_json(text) ? read_json(&reader, text) : markdown_read_patterns(&reader, text)))
        return false;
    if (ret->count == 0 && !ret->of_json && !sheet_read_patterns(&reader, text))
        return false;
    return ret->count > 0 ||
           pattern_refuse(
               &reader, 0,
               "no access patterns were found. Expected a Markdown table, CSV, or a JSON "
               "list of objects, with the columns Pattern, Key condition and Served by");
}

void patterns_deinit(struct access_patterns *patterns)
{
    arena_deinit(&patterns->arena);
}
