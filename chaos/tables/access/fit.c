/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/tables/access/fit.h"

#include <ctype.h>
#include <strings.h>

#include "chaos/base/text/json_get.h"
#include "chaos/tables/access/token.h"
#include "conflict/base/alloc.h"
#include "region/api/json/json.h"

/* A claim beside one table or index. */
struct match {
    const struct claim *claim;
    const json_t *target, *partition, *sort;
    /* The attribute of each term: its name, or the key that the name stands for. */
    const char *attributes[CONDITION_TERMS_MAX];
    bool used[CONDITION_TERMS_MAX];
    uint32_t closeness; /* rises with the terms on keys, and more if they have the keys' names */
};

/* ---- Names ---- */

static bool same(const char *a, const char *b)
{
    return a && b && strcasecmp(a, b) == 0;
}

static const char *name_at(const json_t *names, size_t at)
{
    return json_string_value(json_array_get(names, at));
}

static bool is_vector_index(const json_t *target)
{
    return json_object_get(target, "filters") != NULL;
}

/* The name in this list of the target. NULL: it has none. An alias may differ in case. */
static const char *find_name(const json_t *target, const char *list, const char *name, bool alias)
{
    const json_t *names = json_object_get(target, list);
    const char *found = NULL;
    for (size_t i = 0; i < json_array_size(names); i++) {
        if (name_at(names, i) && strcmp(name_at(names, i), name) == 0)
            return name_at(names, i);
        found = alias && same(name_at(names, i), name) ? name_at(names, i) : found;
    }
    return found;
}

static const char *find_attribute(const json_t *target, const struct condition_term *term)
{
    const char *name = find_name(target, "partition", term->name, term->alias);
    name = name ? name : find_name(target, "sort", term->name, term->alias);
    return name ? name : find_name(target, "filters", term->name, term->alias);
}

static bool name_among(const char *name, const char *words)
{
    char word[PATTERN_WORD_MAX];
    pattern_fold(bytes_text(name), word);
    return pattern_among(word, words);
}

/* `literal`: PK and SK are names of attributes, and stand for no other key. */
static struct match match_terms(const struct claim *claim, const json_t *target, bool literal)
{
    struct match match = {.claim = claim,
                          .target = target,
                          .partition = json_object_get(target, "partition"),
                          .sort = json_object_get(target, "sort")};
    for (uint32_t i = 0; i < claim->condition.count; i++) {
        const struct condition_term *term = &claim->condition.terms[i];
        const char *name = term->unnamed && !literal ? NULL : find_attribute(target, term);
        match.closeness += name != NULL;
        if (!name && !literal && name_among(term->name, PARTITION_WORDS))
            name = name_at(match.partition, 0);
        else if (!name && !literal && name_among(term->name, SORT_WORDS))
            name = name_at(match.sort, 0);
        match.closeness += name != NULL;
        match.attributes[i] = name ? name : term->name;
    }
    return match;
}

/* ---- One table or index ---- */

/* Marks the first term that makes this test of the attribute. */
static bool use_term(struct match *match, const char *attribute, enum term_test test)
{
    const struct key_condition *condition = &match->claim->condition;
    for (uint32_t i = 0; attribute && i < condition->count; i++) {
        if (condition->terms[i].test == test && !condition->terms[i].optional &&
            strcmp(match->attributes[i], attribute) == 0)
            return match->used[i] = true;
    }
    return false;
}

static bool use_value(struct match *match, const char *attribute)
{
    return use_term(match, attribute, TERM_EQUAL) ||
           ((match->claim->partiql || match->claim->many) && use_term(match, attribute, TERM_IN));
}

/* The first attribute of the list that the condition gives no value. NULL: all have one. */
static const char *use_values(struct match *match, const json_t *names)
{
    for (size_t i = 0; i < json_array_size(names); i++) {
        if (!use_value(match, name_at(names, i)))
            return name_at(names, i);
    }
    return NULL;
}

static struct fit refuse(const struct match *match, const char *reason, const char *subject)
{
    return (struct fit){BY_NOTHING, reason, subject, match->target};
}

static struct fit fit_search(struct match *match)
{
    static const char once[] =
        "A search must test the HASH attribute %s once with =, outside OR and NOT.";
    const struct key_condition *condition = &match->claim->condition;
    const char *hash = name_at(match->partition, 0);
    if (hash && !use_term(match, hash, TERM_EQUAL) && match->claim->has_condition_column)
        return (struct fit){condition->has_prose ? BY_UNKNOWN : BY_NOTHING, once, hash,
                            match->target};
    for (uint32_t i = 0; i < condition->count; i++) {
        const char *name = match->attributes[i];
        if (match->used[i])
            continue;
        if (hash && strcmp(name, hash) == 0)
            return refuse(match, once, hash);
        if (!find_name(match->target, "filters", name, false))
            return refuse(match, "The SearchSchema has no attribute %s.", name);
        if (condition->terms[i].test == TERM_RANGE &&
            !find_name(match->target, "numbers", name, false))
            return refuse(match, "A search can test a range only of a number, and %s is none.",
                          name);
    }
    return (struct fit){.served = BY_OTHER_MEANS};
}

/* Further terms are the condition of a write, or the keys of a batch's other items. */
static struct fit fit_item(struct match *match)
{
    const struct claim *claim = match->claim;
    const char *missing = use_values(match, match->sort);
    if (missing)
        return refuse(match, "One item needs the sort key %s too, tested with =.", missing);
    for (uint32_t i = 0; i < claim->condition.count && !claim->item_write && !claim->partiql; i++) {
        if (!match->used[i] && !(claim->many && claim->condition.terms[i].test <= TERM_IN))
            return refuse(match, "GetItem takes only the key, and cannot test %s in this way.",
                          match->attributes[i]);
    }
    return (struct fit){.served = BY_KEY};
}

static struct fit fit_query(struct match *match)
{
    const struct claim *claim = match->claim;
    const char *last = use_values(match, match->sort); /* it may have bounds */
    if (last && !use_term(match, last, TERM_RANGE) &&
        !find_name(match->target, "numbers", last, false))
        use_term(match, last, TERM_PREFIX);
    struct fit fit = {.served = BY_KEY};
    for (uint32_t i = 0; i < claim->condition.count; i++) {
        const struct condition_term *term = &claim->condition.terms[i];
        const char *name = match->attributes[i];
        bool is_bound =
            claim->partiql && same(name, last) && term->test == TERM_RANGE && !term->optional;
        if (match->used[i] || is_bound)
            continue;
        if (!claim->partiql &&
            find_attribute(match->target, &(struct condition_term){.name = name}))
            return refuse(
                match, "The key cannot test %s in this way, and a filter cannot test a key.", name);
        if (json_array_size(match->sort) == 0 && name_among(name, SORT_WORDS))
            return refuse(match, "There is no sort key for %s to stand for.", name);
        if (catalog_is_local(match->target) && name_among(name, SORT_WORDS))
            return (struct fit){
                .served = BY_UNKNOWN,
                "%s may be the sort key of the table or of its local index; name the index's.",
                name};
        if (fit.served == BY_KEY)
            fit = (struct fit){BY_FILTER, "The key cannot test %s, so a filter must.", name,
                               match->target};
    }
    return fit;
}

static struct fit fit_target(struct match *match)
{
    const struct claim *claim = match->claim;
    if (claim->search)
        return fit_search(match);
    if (claim->condition.count == 0 && !claim->condition.has_prose && !claim->condition.of_select)
        return (struct fit){.served = BY_KEY};
    const char *missing = use_values(match, match->partition);
    if (!missing)
        return claim_is_of_item(claim) ? fit_item(match) : fit_query(match);
    if (claim->condition.has_prose)
        return (struct fit){.served = BY_UNKNOWN};
    if (claim->partiql && !claim->many && !claim_is_of_item(claim))
        return (struct fit){BY_SCAN, "A SELECT without = or IN on the partition key %s is a Scan.",
                            missing, match->target};
    return refuse(match, "The condition does not test the partition key %s with =.", missing);
}

/* ---- All tables and indexes ---- */

/* Gives the claim the table and the index that its further words name. */
static void resolve_names(struct claim *claim, const struct catalog *catalog)
{
    if (claim->table && !claim->index && catalog_has_index(catalog, claim->table))
        claim->index = steal(&claim->table);
    if (claim->index && !catalog_has_index(catalog, claim->index) &&
        catalog_has_table(catalog, claim->index) && !claim->of_index) { /* in the column Index */
        claim->index = NULL;
        claim->of_table = true;
    }
    for (uint32_t i = 0; i < claim->name_count; i++) {
        if (catalog_has_index(catalog, claim->names[i]))
            claim->index = claim->names[i];
        if (!claim->table && catalog_has_table(catalog, claim->names[i])) {
            claim->table = claim->names[i];
            claim->served_by_table = i >= claim->cell_count;
        }
    }
}

/* As in ByStatus, by-status and GSI2. */
static bool looks_like_name(const char *word)
{
    for (const char *at = word + 1; isalpha((unsigned char)*word) && *at != 0; at++) {
        if (!isalpha((unsigned char)*at) ||
            (isupper((unsigned char)*at) && islower((unsigned char)at[-1])))
            return true;
    }
    return false;
}

/* A word that is no name may be an operation that is not known here, or a name with a mistake. */
static struct fit fit_names(const struct claim *claim, struct catalog *catalog)
{
    struct fit fit = {.served = BY_KEY};
    for (uint32_t i = claim->cell_count; i < claim->name_count; i++) {
        const char *word = claim->names[i];
        bool near = false;
        if (same(word, claim->index) || catalog_has_table(catalog, word) ||
            catalog_has_index(catalog, word) || catalog_has_attribute(catalog, word))
            continue;
        if (!claim->index && looks_like_name(word) && catalog_is_near(catalog, word, &near) && near)
            return (struct fit){.served = BY_NOTHING, "There is no table or index %s.", word};
        if (fit.served == BY_KEY)
            fit = (struct fit){.served = BY_UNKNOWN,
                               "No operation, table or index is named %s; name those that serve "
                               "the row, and put remarks into a column Notes.",
                               word};
    }
    return fit;
}

static bool is_candidate(const struct claim *claim, const json_t *target)
{
    const char *index = json_get_text(target, "index");
    if (claim->search != is_vector_index(target))
        return false;
    if (claim_is_of_item(claim))
        return !index;
    if (index && !claim->search && claim->global != claim->local &&
        claim->local != catalog_is_local(target))
        return false;
    if (claim->index)
        return same(claim->index, index);
    return claim->of_index || claim->search ? index != NULL : !index || !claim->of_table;
}

static struct fit explain_no_candidate(const struct claim *claim, const json_t *targets)
{
    const char *reason = claim->index                    ? "There is no index %s."
                         : claim->search                 ? "There is no vector index."
                         : claim->local == claim->global ? "There is no index."
                         : claim->local                  ? "There is no local secondary index."
                                                         : "There is no global secondary index.";
    for (size_t i = 0; i < json_array_size(targets); i++) {
        const json_t *target = json_array_get(targets, i);
        if (same(claim->index, json_get_text(target, "index")))
            reason = claim->search             ? "The index %s is no vector index."
                     : is_vector_index(target) ? "Only SearchVectors can read the vector index %s."
                     : claim->local            ? "The index %s is global, not local."
                                               : "The index %s is local, not global.";
    }
    return (struct fit){.served = BY_NOTHING, reason, claim->index};
}

/* No candidate has a key that the condition names. `several`: they are of several tables. */
static struct fit explain_other_key(const struct claim *claim, const json_t *targets,
                                    struct fit fit, bool several)
{
    for (size_t i = 0; i < json_array_size(targets); i++) {
        struct match match = match_terms(claim, json_array_get(targets, i), true);
        if (!is_vector_index(match.target) && !use_values(&match, match.partition))
            return refuse(&match,
                          json_get_text(match.target, "index")
                              ? "The key %s belongs to this index, which the row does not use."
                              : "The key %s belongs to this table, which the row does not use.",
                          name_at(match.partition, 0));
    }
    return several ? (struct fit){.served = BY_NOTHING,
                                  "The condition tests the partition key of no table or index."}
                   : fit;
}

/* Whether a candidate has a partition key that is called PK, and the row says PK. */
static bool means_pk_literally(const struct claim *claim, const json_t *targets)
{
    for (uint32_t i = 0; i < claim->condition.count; i++) {
        const struct condition_term *term = &claim->condition.terms[i];
        for (size_t j = 0; j < json_array_size(targets) && name_among(term->name, PARTITION_WORDS);
             j++) {
            const json_t *target = json_array_get(targets, j);
            if (is_candidate(claim, target) &&
                find_name(target, "partition", term->name, term->alias))
                return true;
        }
    }
    return false;
}

/* A word that was taken for a value, or for "the sort key", may be the name of another key. */
static struct fit fit_other_keys(const struct match *match, const struct catalog *catalog)
{
    const struct condition_term *terms = match->claim->condition.terms;
    for (uint32_t i = 0; i < match->claim->condition.count; i++) {
        const char *word =
            terms[i].unnamed ? terms[i].value
            : condition_names_role(terms->name) || !json_get_text(match->target, "index")
                ? NULL
                : terms[i].name;
        const char *key = match->attributes[i];
        /* A key such as GSI1PK holds the values of any attribute. */
        bool may_be_name = word && terms[i].unnamed && islower((unsigned char)*word) &&
                           !strchr(word, '#') && *token_skip_name(word) == 0 &&
                           !strcasestr(key, "pk") && !strcasestr(key, "sk");
        if (word && !same(word, key) && (may_be_name || catalog_has_attribute(catalog, word)))
            return (struct fit){
                BY_UNKNOWN,
                "%s may name another attribute; name this key, and write a value as <value>.", word,
                match->target};
    }
    return (struct fit){.served = BY_KEY};
}

/* The best fit of any candidate. Of those that fail, the closest one is named. */
static struct fit fit_candidates(const struct claim *claim, const struct catalog *catalog)
{
    json_t *targets cleanup(json_release) = catalog_select(catalog, claim);
    struct fit best = {0};
    const json_t *first = NULL;
    uint32_t closeness = 0;
    bool literal = means_pk_literally(claim, targets), several = false;
    for (size_t i = 0; i < json_array_size(targets); i++) {
        const json_t *target = json_array_get(targets, i);
        if (!is_candidate(claim, target))
            continue;
        struct match match = match_terms(claim, target, literal);
        struct fit fit = fit_target(&match);
        if (fit.served < BY_NOTHING && claim->transaction && json_get_flag(target, "strong"))
            fit = refuse(&match, "A strong table takes no transactions.", NULL);
        if (fit.served < BY_NOTHING && claim->consistent && !claim->search &&
            json_get_text(target, "index") && !catalog_is_local(target))
            fit = refuse(&match, FIT_NOT_CONSISTENT, NULL);
        for (uint32_t j = 0; j < claim->filter_terms.count && fit.served < BY_NOTHING; j++)
            if ((claim->query || (!claim->partiql && !claim_is_of_item(claim))) &&
                find_attribute(target, &claim->filter_terms.terms[j]))
                fit = refuse(&match, "A filter cannot test the key %s.",
                             claim->filter_terms.terms[j].name);
        fit = fit.served == BY_KEY ? fit_other_keys(&match, catalog) : fit;
        if (fit.served == BY_KEY && claim->served_by_table && !claim->index && !claim->of_index &&
            json_get_text(target, "index"))
            fit = (struct fit){BY_UNKNOWN, "This index fits, but the row names only its table.",
                               NULL, target};
        if (!first || fit.served < best.served ||
            (fit.served == best.served && match.closeness > closeness)) {
            best = fit;
            closeness = match.closeness;
        }
        first = first ? first : target;
        several |= !same(json_get_text(first, "table"), json_get_text(target, "table"));
    }
    if (!first)
        return explain_no_candidate(claim, targets);
    for (uint32_t i = 0; i < claim->condition.count && best.served >= BY_FILTER; i++) {
        const struct condition_term *term = &claim->condition.terms[i];
        if (catalog_has_attribute(catalog, term->name) || condition_names_role(term->name))
            continue;
        if (term->label ||
            (term->bare && (claim->condition.count > 1 || claim->condition.says_filter)))
            return (struct fit){.served = BY_UNKNOWN,
                                "%s is no key, and may be a remark; write a test as name = value.",
                                term->name};
        if (term->alias)
            return (struct fit){
                .served = BY_UNKNOWN,
                "The alias #%s may stand for any attribute; write the attribute's name.",
                term->name};
    }
    return best.served == BY_NOTHING && closeness == 0 && !claim->search
               ? explain_other_key(claim, targets, best, several)
               : best;
}

/* A row may name several tables or indexes. It is served by a key only if that holds for each. */
static struct fit fit_further_names(const struct claim *claim, const struct catalog *catalog)
{
    for (uint32_t i = 0; i < claim->name_count; i++) {
        const char *name = claim->names[i];
        struct claim other = *claim;
        if (same(name, claim->index) || same(name, claim->table))
            continue;
        if (catalog_has_table(catalog, name) && !claim->index)
            other.table = name;
        else if (catalog_has_index(catalog, name))
            other.index = name;
        else
            continue;
        if (fit_candidates(&other, catalog).served > BY_OTHER_MEANS)
            return (struct fit){.served = BY_UNKNOWN,
                                "The row also names %s, which does not serve this condition; write "
                                "one row for each request.",
                                name};
    }
    return (struct fit){.served = BY_KEY};
}

struct fit fit_schemas(struct claim *claim, struct catalog *catalog)
{
    resolve_names(claim, catalog);
    if (claim->table && !catalog_has_table(catalog, claim->table))
        return (struct fit){.served = BY_NOTHING, "There is no table %s.", claim->table};
    if (claim_is_of_stream(claim))
        return (struct fit){.served = BY_OTHER_MEANS};
    if (claim_is_of_item(claim) && !claim->item_write && claim->index)
        return (struct fit){
            .served = BY_NOTHING, "GetItem cannot read the index %s.", claim->index};
    struct fit of_names = fit_names(claim, catalog), fit = fit_candidates(claim, catalog);
    if (of_names.served == BY_KEY && fit.served == BY_KEY)
        return fit_further_names(claim, catalog);
    /* A word that is not understood may also explain a misfit. */
    return of_names.served != BY_KEY ? of_names : fit;
}
