/* SPDX-License-Identifier: Apache-2.0 */
/* Users' texts stand in code spans. Names of tables and indexes have only harmless characters, and
 * condition.h escapes all others, so no text can end its span or its cell. */

#include "chaos/tables/access/survey.h"

#include "chaos/base/text/json_get.h"
#include "chaos/tables/access/condition.h"
#include "chaos/tables/access/verdict.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/json/json.h"
#include "region/monitor/sighting.h"

/* Objects whose keys tell their values apart. Each value is the first such sighting, with sums. */
struct survey {
    json_t *patterns, *indexes, *hot_keys;
    json_t *entities; /* only its keys matter */
    const char *gap;
};

static const char *text_of(const json_t *object, const char *member)
{
    const char *text = json_get_text(object, member);
    return text ? text : "";
}

/* ---- Taking ---- */

/* The sighting that is equal to this one, which is added if there is none. NULL: no room. */
static json_t *intern(json_t *all, size_t count_max, json_t *sighting)
{
    char *key = json_dumps(sighting, JSON_COMPACT);
    json_t *known = json_object_get(all, key);
    if (!known && json_object_size(all) < count_max && json_object_set(all, key, sighting) == 0)
        known = sighting;
    free(key);
    return known;
}

/* Takes a number out of a sighting, so that it does not tell sightings apart. */
static json_int_t take_count(json_t *sighting, const char *member)
{
    json_int_t count = json_get_integer(sighting, member);
    json_object_del(sighting, member);
    return count;
}

static void add_count(json_t *object, const char *member, json_int_t count)
{
    json_object_set_new(object, member, json_integer(json_get_integer(object, member) + count));
}

static void take_operation(struct survey *survey, json_t *sighting)
{
    json_int_t read = take_count(sighting, "read"), kept = take_count(sighting, "kept");
    const char *entity = text_of(sighting, "entity");
    if (json_object_size(survey->entities) < SURVEY_ENTITIES_MAX)
        json_object_set_new(survey->entities, entity, json_true());
    if (!json_object_get(survey->entities, entity))
        json_object_del(sighting, "entity");
    json_t *pattern = intern(survey->patterns, SURVEY_PATTERNS_MAX, sighting);
    if (!pattern) {
        survey_note_gap(survey, "There were more than 2,000 patterns.");
        return;
    }
    add_count(pattern, "count", 1);
    add_count(pattern, "read", read);
    add_count(pattern, "kept", kept);
}

static void take_hot_key(struct survey *survey, const char *region, json_t *sighting)
{
    json_int_t units = take_count(sighting, "units");
    json_t *known = intern(survey->hot_keys, SURVEY_HOT_KEYS_MAX, sighting);
    if (!known || units <= json_get_integer(known, "units"))
        return;
    json_object_set_new(known, "units", json_integer(units));
    json_object_set_new(known, "region", json_string(region));
}

void survey_take(struct survey *survey, const char *region, struct bytes line)
{
    json_t *sighting cleanup(json_release) =
        json_loadb((const char *)line.at, line.len, JSON_ALLOW_NUL, NULL);
    if (json_object_get(sighting, "operation"))
        take_operation(survey, sighting);
    else if (json_object_get(sighting, "hot"))
        take_hot_key(survey, region, sighting);
    else if (!json_object_get(sighting, "declared"))
        survey_note_gap(survey, "A Region has sent a line that is not understood.");
    else if (!intern(survey->indexes, SURVEY_INDEXES_MAX, sighting))
        survey_note_gap(survey, "There were more than 100,000 indexes.");
}

void survey_note_gap(struct survey *survey, const char *why)
{
    survey->gap = why;
}

struct survey *survey_new(void)
{
    struct survey *survey = xmalloc(sizeof(*survey));
    *survey = (struct survey){json_object(), json_object(), json_object(), json_object(), NULL};
    return survey;
}

struct survey *survey_free(struct survey *survey)
{
    if (!survey)
        return NULL;
    json_decref(survey->patterns);
    json_decref(survey->indexes);
    json_decref(survey->hot_keys);
    json_decref(survey->entities);
    free(survey);
    return NULL;
}

/* ---- Patterns ---- */

static json_t *take_string(struct buf *text)
{
    json_t *string = text->len > 0 ? json_stringn((const char *)text->at, text->len) : json_null();
    buf_reset(text);
    return string;
}

static void write_names(const json_t *list, struct buf *to)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *name = json_array_get(list, i);
        buf_append_text(to, i > 0 ? ", " : "");
        condition_write_name(json_text(json_is_array(name) ? json_array_get(name, 0) : name), to);
    }
}

static void write_condition(const json_t *key, struct buf *to)
{
    for (size_t i = 0; i < json_array_size(key); i++) {
        const json_t *term = json_array_get(key, i);
        struct bytes test = json_text(json_array_get(term, 1));
        bool function = bytes_is(test, "begins_with");
        buf_printf(to, "%s%s", i > 0 ? " AND " : "", function ? "begins_with(" : "");
        condition_write_name(json_text(json_array_get(term, 0)), to);
        if (function)
            buf_append_text(to, ", ?)");
        else
            buf_printf(to, " %.*s ?%s", (int)test.len, (const char *)test.at,
                       bytes_is(test, "BETWEEN") ? " AND ?" : "");
    }
}

static const char *subject_of(const json_t *pattern)
{
    return text_of(pattern, json_object_get(pattern, "entity") ? "entity" : "table");
}

static json_t *describe_pattern(const json_t *pattern, double seconds)
{
    struct buf text cleanup(buf_deinit) = {0};
    const json_t *key = json_object_get(pattern, "key"),
                 *filter = json_object_get(pattern, "filter");
    json_int_t count = json_get_integer(pattern, "count");
    json_t *row = json_object();
    buf_printf(&text, "%s %s%s", text_of(pattern, "operation"), subject_of(pattern),
               json_array_size(key) > 0 ? " by " : "");
    write_names(key, &text);
    json_object_set_new(row, "pattern", take_string(&text));
    json_object_set_new(row, "entity", json_string(subject_of(pattern)));
    write_condition(key, &text);
    json_object_set_new(row, "key_condition", take_string(&text));
    json_object_set_new(row, "read_or_write",
                        json_string(json_get_flag(pattern, "writes") ? "write" : "read"));
    json_object_set_new(row, "frequency",
                        json_sprintf("%lld (%.1f/s)", count, (double)count / seconds));
    json_object_set_new(row, "served_by",
                        json_sprintf("%s%s", text_of(pattern, "operation"),
                                     json_get_flag(pattern, "partiql") ? " (PartiQL)" : ""));
    json_object_set(row, "table", json_object_get(pattern, "table"));
    buf_append_text(&text, text_of(pattern, "index"));
    json_object_set_new(row, "index", take_string(&text));
    write_names(filter, &text);
    json_object_set_new(row, "filter", take_string(&text));
    if (filter)
        buf_printf(&text, "%lld of %lld", json_get_integer(pattern, "kept"),
                   json_get_integer(pattern, "read"));
    json_object_set_new(row, "items_kept", take_string(&text));
    json_object_set_new(row, "count", json_integer(count));
    return row;
}

static int by_table_and_count(const void *one, const void *other)
{
    const json_t *a = *(const json_t *const *)one, *b = *(const json_t *const *)other;
    int order = strcmp(text_of(a, "table"), text_of(b, "table"));
    if (order == 0 && json_get_integer(a, "count") != json_get_integer(b, "count"))
        return json_get_integer(a, "count") > json_get_integer(b, "count") ? -1 : 1;
    order = order != 0 ? order : strcmp(text_of(a, "operation"), text_of(b, "operation"));
    return order != 0 ? order : strcmp(subject_of(a), subject_of(b));
}

/* ---- Findings ---- */

/* The finding's text is its table and index, and then `what`, which is taken. */
static void add_finding(json_t *findings, const char *kind, const json_t *sighting, json_t *what)
{
    const char *table = text_of(sighting, "table"), *index = text_of(sighting, "index");
    json_t *text = *index != 0 ? json_sprintf("The index `%s` of `%s` %s", index, table,
                                              json_string_value(what))
                               : json_sprintf("The table `%s` %s", table, json_string_value(what));
    json_array_append_new(findings, json_pack("{s:s, s:s, s:s?, s:o}", "kind", kind, "table", table,
                                              "index", *index != 0 ? index : NULL, "text", text));
    json_decref(what);
}

static void judge_pattern(const json_t *pattern, const json_t *row, json_t *findings)
{
    json_int_t count = json_get_integer(pattern, "count");
    if (strcmp(text_of(pattern, "operation"), "Scan") == 0)
        add_finding(findings, "scan", pattern,
                    json_sprintf("was scanned, in %lld request%s.", count, plural(count)));
    else if (strcmp(text_of(pattern, "operation"), "Query") == 0 &&
             filter_is_wasteful(json_get_integer(pattern, "kept"),
                                json_get_integer(pattern, "read")))
        add_finding(findings, "filter", pattern,
                    json_sprintf("was queried with a filter on `%s` that kept %s items.",
                                 text_of(row, "filter"), text_of(row, "items_kept")));
}

static void judge_hot_key(const json_t *hot, json_t *findings)
{
    struct buf key cleanup(buf_deinit) = {0};
    bool writes = json_get_flag(hot, "writes");
    condition_write_json(json_text(json_object_get(hot, "hot")), &key);
    add_finding(findings, "hot_key", hot,
                json_sprintf("has a hot key: `%.*s` took %lld %s units in one second in %s. A "
                             "partition serves %d.",
                             (int)key.len, (const char *)key.at, json_get_integer(hot, "units"),
                             writes ? "write" : "read", text_of(hot, "region"),
                             writes ? PARTITION_WRITE_UNITS : PARTITION_READ_UNITS));
}

static void judge_indexes(const struct survey *survey, json_t *findings)
{
    json_t *read cleanup(json_release) = json_object(), *value;
    const char *key;
    json_t *const lists[] = {survey->patterns, survey->indexes};
    for (size_t i = 0; i < array_len(lists); i++) {
        json_object_foreach(lists[i], key, value)
        {
            json_t *name cleanup(json_release) =
                json_sprintf("%s/%s", text_of(value, "table"), text_of(value, "index"));
            if (lists[i] == survey->patterns)
                json_object_set_new(read, json_string_value(name), json_true());
            else if (!json_object_get(read, json_string_value(name)))
                add_finding(findings, "unread_index", value, json_string("was never read."));
        }
    }
}

json_t *survey_report(const struct survey *survey, double seconds)
{
    json_t **sorted = xcalloc(json_object_size(survey->patterns), sizeof(json_t *)), *value;
    json_t *rows = json_array(), *findings = json_array();
    size_t count = 0;
    const char *key;
    json_object_foreach(survey->patterns, key, value)
    {
        sorted[count++] = value;
    }
    qsort(sorted, count, sizeof(json_t *), by_table_and_count);
    for (size_t i = 0; i < count; i++) {
        json_t *row = describe_pattern(sorted[i], seconds);
        judge_pattern(sorted[i], row, findings);
        json_array_append_new(rows, row);
    }
    free(sorted);
    json_object_foreach(survey->hot_keys, key, value)
    {
        judge_hot_key(value, findings);
    }
    if (!survey->gap) /* else a request that was not seen may have read the index */
        judge_indexes(survey, findings);
    const char *gap = survey->gap ? survey->gap : count == 0 ? "No request was seen." : NULL;
    json_t *passes = json_array_size(findings) > 0 ? json_false() : gap ? json_null() : json_true();
    return json_pack("{s:o, s:f, s:o, s:o, s:s?}", "passes", passes, "seconds", seconds, "patterns",
                     rows, "findings", findings, "incomplete", gap);
}

/* ---- Markdown ---- */

void survey_write_markdown(json_t *report, struct buf *to)
{
    static const struct {
        const char *heading, *member, *quote;
    } columns[] = {{"Pattern", "pattern", "`"},
                   {"Entity", "entity", "`"},
                   {"Key condition", "key_condition", "`"},
                   {"Read or write", "read_or_write", ""},
                   {"Frequency", "frequency", ""},
                   {"Served by", "served_by", ""},
                   {"Table", "table", "`"},
                   {"Index", "index", "`"},
                   {"Filter", "filter", "`"},
                   {"Items kept", "items_kept", ""}};
    const json_t *rows = json_object_get(report, "patterns");
    const json_t *findings = json_object_get(report, "findings");
    buf_printf(to, "# Access patterns\n\nSeen in %.1f seconds.\n\n|",
               json_get_number(report, "seconds"));
    for (size_t i = 0; i < array_len(columns); i++)
        buf_printf(to, " %s |", columns[i].heading);
    buf_append_text(to, "\n|");
    for (size_t i = 0; i < array_len(columns); i++)
        buf_append_text(to, "---|");
    for (size_t row = 0; row < json_array_size(rows); row++) {
        buf_append_text(to, "\n|");
        for (size_t i = 0; i < array_len(columns); i++) {
            const char *cell = text_of(json_array_get(rows, row), columns[i].member);
            const char *quote = *cell != 0 ? columns[i].quote : "";
            buf_printf(to, " %s%s%s |", quote, cell, quote);
        }
    }
    buf_append_text(to, "\n\n## Findings\n\n");
    for (size_t i = 0; i < json_array_size(findings); i++)
        buf_printf(to, "- %s\n", text_of(json_array_get(findings, i), "text"));
    if (json_array_size(findings) == 0)
        buf_append_text(to, "None.\n");
    if (*text_of(report, "incomplete") != 0)
        buf_printf(to, "\nThe table is incomplete. %s\n", text_of(report, "incomplete"));
}
