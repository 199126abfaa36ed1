/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/tables/access/verdict.h"

#include <ctype.h>

#include "chaos/base/text/json_get.h"
#include "chaos/tables/access/fit.h"
#include "conflict/base/alloc.h"
#include "region/api/json/json.h"

/* ---- Without schemas ---- */

static struct fit fit_search_words(const struct key_condition *condition)
{
    for (const struct condition_term *term = condition->terms;
         term < condition->terms + condition->count; term++) {
        if (term->test == TERM_PREFIX || term->test == TERM_OTHER)
            return (struct fit){
                .served = BY_NOTHING, "A search cannot test %s in this way.", term->name};
    }
    return (struct fit){.served = BY_OTHER_MEANS};
}

/* What a Query refuses whatever the keys are. */
static struct fit fit_query_words(const struct claim *claim)
{
    const struct condition_term *terms = claim->condition.terms;
    if (claim->condition.has_not)
        return (struct fit){.served = BY_NOTHING, "A key condition cannot have NOT."};
    for (uint32_t i = 0; i < claim->condition.count; i++) {
        if (terms[i].test == TERM_IN)
            return (struct fit){
                .served = claim->query ? BY_NOTHING : BY_UNKNOWN,
                claim->query ? "A key condition cannot test %s with IN; use BatchGetItem, PartiQL, "
                               "or one Query for each value."
                             : "Only PartiQL and batches can test %s with IN; name the operation.",
                terms[i].name};
        for (uint32_t j = 0; j < i; j++) {
            if (terms[i].test <= TERM_RANGE && terms[i].unnamed == terms[j].unnamed &&
                strcmp(terms[i].name, terms[j].name) == 0)
                return (struct fit){
                    .served = BY_NOTHING,
                    "A key condition can test %s only once; use BETWEEN for two bounds.",
                    terms[i].name};
        }
    }
    return (struct fit){.served = BY_KEY};
}

static struct fit fit_terms(const struct claim *claim)
{
    const struct key_condition *condition = &claim->condition;
    bool has_value = false, of_item = claim_is_of_item(claim);
    if (condition->has_or && (claim->partiql || claim->many))
        return (struct fit){.served = BY_UNKNOWN,
                            "OR is not compared with the keys; write IN, or one row for each key."};
    if (condition->has_or)
        return (struct fit){.served = BY_NOTHING, "A key condition cannot have OR."};
    if (condition->repeats && !claim->many && !claim->item_write && !condition->has_not)
        return (struct fit){.served = BY_UNKNOWN,
                            "The row tests %s twice; write one row for each request.",
                            condition->terms->name};
    struct fit fit =
        of_item || claim->partiql ? (struct fit){.served = BY_KEY} : fit_query_words(claim);
    if (fit.served != BY_KEY)
        return fit;
    for (const struct condition_term *term = condition->terms;
         term < condition->terms + condition->count; term++) {
        has_value |=
            term->test == TERM_EQUAL || (term->test == TERM_IN && (claim->partiql || claim->many));
        if (term->test >= TERM_UNEQUAL && fit.served == BY_KEY && !(of_item && claim->item_write))
            fit = (struct fit){
                .served = BY_FILTER, "Only a filter can test %s in this way.", term->name};
    }
    if (has_value || condition->has_prose || (condition->count == 0 && !condition->of_select))
        return fit;
    if (of_item && claim->item_write && condition->terms->test >= TERM_UNEQUAL)
        return (struct fit){.served = BY_UNKNOWN,
                            "The row has only the write's condition; add its key."};
    if (claim->partiql && !claim->many && !of_item)
        return (struct fit){.served = BY_SCAN,
                            "A SELECT without = or IN on a partition key is a Scan."};
    return (struct fit){.served = BY_NOTHING, "The condition tests no partition key with =."};
}

static struct fit fit_words(const struct access_pattern *pattern, const struct claim *claim)
{
    const struct key_condition *condition = &claim->condition;
    const char *const *cells = pattern->cells;
    if (claim->scan && claim->query)
        return (struct fit){.served = BY_UNKNOWN, "The row names both Query and Scan; name one."};
    if (claim->may_scan)
        return (struct fit){
            .served = BY_UNKNOWN,
            "The condition speaks of a scan; name Query or Scan in a column Served by."};
    if (claim->scan)
        return (struct fit){.served = BY_SCAN, "A Scan reads the whole table."};
    if (cells[COLUMN_SERVED_BY] && pattern_is_blank(cells[COLUMN_SERVED_BY]) &&
        pattern_is_blank(cells[COLUMN_INDEX]))
        return (struct fit){.served = BY_NOTHING, "The row names nothing that serves it."};
    if (claim_is_of_stream(claim))
        return (struct fit){.served = BY_OTHER_MEANS};
    if (condition->too_long)
        return (struct fit){.served = BY_UNKNOWN,
                            "The condition has too many terms or parentheses to be checked."};
    if (condition->has_foreign_test)
        return (struct fit){
            .served = BY_UNKNOWN,
            "A test of a key is not understood; write it as name = value, with <, >, "
            "BETWEEN or begins_with, and a value of several words as <user id>."};
    if (condition->unread)
        return (struct fit){.served = BY_UNKNOWN,
                            "The key condition is not understood at %s; write only tests such as "
                            "name = value, and remarks in a column Notes.",
                            condition->unread};
    if (claim->search)
        return fit_search_words(condition);
    if (claim_is_of_item(claim) && !claim->item_write && claim->of_index && !claim->of_table)
        return (struct fit){.served = BY_NOTHING, "GetItem cannot read an index; use Query."};
    if (claim_is_of_item(claim) && claim->item_write && claim->index && !claim->of_table &&
        cells[COLUMN_PARTITION_KEY])
        return (struct fit){.served = BY_UNKNOWN,
                            "Only a Query or Scan can use an index; name the table, and its key."};
    if (claim->consistent && claim->global && !claim->local && !claim_is_of_item(claim))
        return (struct fit){.served = BY_NOTHING, FIT_NOT_CONSISTENT};
    for (enum pattern_column column = COLUMN_SERVED_BY; column <= COLUMN_INDEX; column++)
        if (condition->count == 0 && !condition->of_select && cells[column] &&
            strpbrk(cells[column], "=#") && !claim_is_of_item(claim))
            return (struct fit){
                .served = BY_UNKNOWN,
                "%s may hold the key condition; move that to a column Key condition.",
                cells[column]};
    if (condition->count == 0 && !condition->has_prose && !condition->of_select &&
        !claim_is_of_item(claim) &&
        (claim->has_condition_column ||
         (!cells[COLUMN_SERVED_BY] && pattern_is_blank(cells[COLUMN_INDEX]))))
        return (struct fit){.served = BY_NOTHING, "The row has no key condition."};
    return fit_terms(claim);
}

/* ---- The verdict ---- */

/* Why a filter is no finding, by a cell such as "3 of 40" or "7.5%". NULL: it is one. */
static const char *excuse_filter(const char *cell)
{
    static const char enough[] = "The filter keeps enough of what is read.";
    char *end;
    if (!cell || !isdigit((unsigned char)*cell))
        return NULL;
    double kept = strtod(cell, &end);
    if (strncmp(end, " of ", 4) != 0)
        return end[strspn(end, " ")] == '%' && kept >= 10 ? enough : NULL;
    double read = strtod(end + 4, &end);
    if (*end != 0 || !(kept <= read && read < 1e18) ||
        filter_is_wasteful((uint64_t)kept, (uint64_t)read))
        return NULL;
    return read < FILTER_READ_MIN ? "Too few items were read to judge the filter; that takes ten."
                                  : enough;
}

static json_t *describe_reason(const struct fit *fit)
{
    struct buf text cleanup(buf_deinit) = {0};
    if (!fit->reason)
        return NULL;
    const char *gap = strstr(fit->reason, "%s"), *index = json_get_text(fit->target, "index");
    if (fit->target)
        buf_printf(&text, "%s%s%s: ", json_get_text(fit->target, "table"), index ? ", index " : "",
                   index ? index : "");
    buf_append(&text, fit->reason, gap ? (size_t)(gap - fit->reason) : strlen(fit->reason));
    if (gap) {
        condition_write_name(bytes_text(fit->subject ? fit->subject : ""), &text);
        buf_append_text(&text, gap + 2);
    }
    return json_stringn((const char *)text.at, text.len);
}

/* Whether the operation may be a description, such as "Get user by e-mail", or a method of HTTP. */
static bool is_loose_operation(const struct claim *claim)
{
    char first[PATTERN_WORD_MAX];
    if (!claim->served_by || claim->query || claim->scan)
        return false;
    struct bytes word = bytes_make(claim->served_by, strcspn(claim->served_by, " "));
    pattern_fold(word, first);
    bool has_words = claim->name_count > claim->cell_count;
    return bytes_is(word, "GET") ||
           (has_words && (pattern_among(first, " get filter put update delete insert ") ||
                          (claim->item_read && claim->of_index && !claim->index)));
}

static struct fit fit_pattern(const struct access_pattern *pattern, struct catalog *catalog,
                              struct claim *claim)
{
    struct fit fit = fit_words(pattern, claim);
    if (catalog->targets && fit.served <= BY_FILTER)
        fit = fit_schemas(claim, catalog);
    if ((fit.served >= BY_FILTER || claim->filter) && is_loose_operation(claim))
        return (struct fit){.served = BY_UNKNOWN,
                            "%s is no operation of DynamoDB; write GetItem or Query, and a "
                            "description in a column Pattern.",
                            claim->served_by};
    bool wasteful = !claim->search && !excuse_filter(pattern->cells[COLUMN_ITEMS_KEPT]);
    if (claim->filter && (fit.served == BY_KEY || (fit.served == BY_UNKNOWN && wasteful)))
        return (struct fit){.served = BY_FILTER, "A filter drops items after they were paid for."};
    if (claim->may_filter && fit.served <= BY_OTHER_MEANS && !claim_is_of_stream(claim))
        return (struct fit){.served = BY_UNKNOWN,
                            "The other conditions are not understood; write tests in a column "
                            "Filter, and remarks in a column Notes."};
    if (claim->may_be_consistent && fit.served == BY_KEY && !claim_is_of_item(claim))
        return (struct fit){.served = BY_UNKNOWN,
                            "The consistency is not understood; write Strong or Eventual."};
    const char *condition = pattern->cells[COLUMN_KEY_CONDITION];
    if (fit.served == BY_NOTHING && !claim->query && !claim->search && !claim->partiql &&
        !claim_is_of_item(claim) && condition && strstr(condition, "_exists("))
        return (struct fit){.served = BY_UNKNOWN,
                            "The condition may be that of a write; name the operation."};
    /* The cell may also hold what the row seems to lack. */
    if (pattern->cells[COLUMN_UNREAD] && (fit.served == BY_KEY || fit.served == BY_NOTHING))
        return (struct fit){.served = BY_UNKNOWN,
                            "A column that is not known says %s; call it Key condition, Served by, "
                            "Index, Filter or Notes.",
                            pattern->cells[COLUMN_UNREAD]};
    if (fit.served == BY_UNKNOWN && !fit.reason)
        fit.reason = "The key condition is not understood; write it as name = value.";
    return fit;
}

json_t *verdict_of_patterns(const struct access_patterns *patterns, const json_t *targets)
{
    static const char *const names[] = {"key", "other", "filter", "unknown", "nothing", "scan"};
    struct catalog catalog cleanup(catalog_deinit) = catalog_make(targets);
    json_t *rows = json_array();
    bool fails = false, unknown = false;
    int unconditioned = 0;
    for (uint32_t i = 0; i < patterns->count; i++) {
        const struct access_pattern *pattern = &patterns->at[i];
        struct arena arena cleanup(arena_deinit) = {0};
        struct claim claim = claim_read(pattern, &arena);
        struct fit fit = fit_pattern(pattern, &catalog, &claim);
        unconditioned += fit.served == BY_KEY && claim.condition.count == 0;
        bool finding = fit.served >= BY_NOTHING || fit.served == BY_FILTER;
        const char *excuse = excuse_filter(pattern->cells[COLUMN_ITEMS_KEPT]);
        if (fit.served == BY_FILTER && excuse) {
            fit = (struct fit){.served = BY_FILTER, excuse};
            finding = false;
        }
        const char *name = pattern->cells[COLUMN_PATTERN];
        json_array_append_new(rows, json_pack("{s:I, s:s, s:s, s:b, s:o*}",
                                              patterns->of_json ? "place" : "line",
                                              (json_int_t)pattern->line, "pattern",
                                              name ? name : "", "served_by", names[fit.served],
                                              "finding", finding, "reason", describe_reason(&fit)));
        fails |= finding;
        unknown |= fit.served == BY_UNKNOWN;
    }
    return json_pack("{s:o, s:i, s:o}", "passes",
                     unknown && !fails ? json_null() : json_boolean(!fails), "without_condition",
                     unconditioned, "patterns", rows);
}
