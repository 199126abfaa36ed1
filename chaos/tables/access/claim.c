/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/tables/access/claim.h"

#include <ctype.h>
#include <strings.h>

#include "chaos/tables/access/option.h"
#include "chaos/tables/access/token.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

#define ITEM_READS " get getitem batchget batchgetitem transactget transactgetitems "
#define ITEM_WRITES                                                                                \
    " put putitem update updateitem delete deleteitem batchwrite batchwriteitem transactwrite "    \
    "transactwriteitems transaction insert conditioncheck "
#define SCANS " scan scans scanning scanned fullscan tablescan fulltablescan parallelscan "
#define FILTERS " filter filters filtered filtering filterexpression "
#define THE_TABLE " table base basetable main maintable primary primarykey "
#define ANY_INDEX " index gsi lsi "
#define FILLERS                                                                                    \
    " on of by with and or for the a an in using via then query name only global local "           \
    "secondary operation pk sk key read write item items full any condition conditional "          \
    "conditionexpression dynamodb keyconditionexpression scanindexforward "                        \
    "consistentread projectionexpression exclusivestartkey lastevaluatedkey indexname "
/* Tests that DynamoDB lacks. */
#define FOREIGN_TESTS                                                                              \
    " like ilike is exists matches matching regex includes including containing except "           \
    "excluding before after since until greater less newer older "
#define BATCHES " batchget batchgetitem batchwrite batchwriteitem batchexecutestatement "
#define TRANSACTIONS                                                                               \
    " transactget transactgetitems transactwrite transactwriteitems transaction "                  \
    "executetransaction "

static bool looks_like_index(const char *name)
{
    char word[PATTERN_WORD_MAX];
    pattern_fold(bytes_text(name), word);
    size_t len = strlen(word), suffix = strlen("index");
    return (len > 3 && (strncmp(word, "gsi", 3) == 0 || strncmp(word, "lsi", 3) == 0)) ||
           (len > suffix && strcmp(word + len - suffix, "index") == 0);
}

/* False: the word is none that has a meaning here. */
static bool take_keyword(const char *word, bool negated, struct claim *to)
{
    const struct {
        const char *words;
        bool *flag;
    } meanings[] = {{SCANS, &to->scan},
                    {FILTERS, &to->filter},
                    {" stream streams getrecords ttl ", &to->keyless},
                    {" searchvectors ", &to->search},
                    {" partiql executestatement batchexecutestatement executetransaction select ",
                     &to->partiql},
                    {" query queries ", &to->query},
                    {ITEM_READS, &to->item_read},
                    {ITEM_WRITES, &to->item_write},
                    {THE_TABLE, &to->of_table},
                    {ANY_INDEX, &to->of_index}};
    to->global |= !negated && strcmp(word, "gsi") == 0;
    to->local |= !negated && strcmp(word, "lsi") == 0;
    to->transaction |= !negated && pattern_among(word, TRANSACTIONS);
    to->many |= to->transaction || (!negated && pattern_among(word, BATCHES));
    for (size_t i = 0; i < array_len(meanings); i++) {
        if (pattern_among(word, meanings[i].words)) {
            *meanings[i].flag |= !negated;
            return true;
        }
    }
    return pattern_among(word, FILLERS);
}

static void add_name(struct bytes name, bool of_index, struct arena *arena, struct claim *to)
{
    if (to->name_count == CLAIM_NAMES_MAX)
        return;
    const char *copy = to->names[to->name_count++] = bytes_copy_text(arena, name);
    if (!to->index && (of_index || looks_like_index(copy)))
        to->index = copy;
}

/* "GSI 1" is GSI1. `end` is behind the word. Returns what follows the number, or else `end`. */
static const char *take_numbered(struct bytes word, const char *end, struct arena *arena,
                                 struct claim *to)
{
    size_t digits = *end == ' ' ? strspn(end + 1, "0123456789") : 0;
    if (digits == 0 || isalpha((unsigned char)end[1 + digits]) ||
        strspn(end + 1 + digits, "_-") > 0)
        return end;
    struct buf name cleanup(buf_deinit) = {0};
    buf_append_bytes(&name, word);
    buf_append(&name, end + 1, digits);
    add_name(buf_view(&name), true, arena, to);
    return end + 1 + digits;
}

/* ScanCommand, ScanAsync and paginateScan are Scans. */
static void drop_sdk_affixes(char word[PATTERN_WORD_MAX])
{
    static const char prefix[] = "paginate", *const suffixes[] = {"command", "async"};
    if (pattern_among(word, " paginatescan paginatequery "))
        memmove(word, word + strlen(prefix), strlen(word) - strlen(prefix) + 1);
    for (size_t i = 0; i < array_len(suffixes); i++) {
        char *suffix = strstr(word + 1, suffixes[i]);
        if (suffix && strcmp(suffix, suffixes[i]) == 0)
            *suffix = 0;
    }
}

static void read_words(const char *text, struct arena *arena, struct claim *to)
{
    static const char letters[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-";
    bool negated = false, after_index = false;
    for (const char *at = text; *at != 0;) {
        char word[PATTERN_WORD_MAX];
        size_t len = strspn(at, letters);
        struct bytes name = bytes_make(at, len - (len > 0 && at[len - 1] == '.'));
        negated &= !strchr(",;.()", *at);
        after_index &= !strchr(",;+", *at);
        at += len > 0 ? len : 1;
        pattern_fold(name, word);
        if (*word == 0)
            continue;
        option_take_words(&at, word);
        drop_sdk_affixes(word);
        if (pattern_among(word, SCANS FILTERS) && option_take_none(&at))
            continue;
        if (!negated && pattern_among(word, ANY_INDEX))
            at = take_numbered(name, at, arena, to);
        bool negates = pattern_among(word, " no not without never avoid avoids instead replaces ");
        if (!take_keyword(word, negated, to) && !negates && !option_is_manner(word))
            add_name(name, after_index, arena, to);
        negated = negates || (negated && pattern_among(word, " a an of the full table any "));
        after_index = pattern_among(word, ANY_INDEX);
    }
}

static bool is_one_name(const char *cell)
{
    return cell[strcspn(cell, " ,;/(")] == 0;
}

static bool cell_among(const char *cell, const char *words)
{
    char word[PATTERN_WORD_MAX];
    pattern_fold(bytes_text(cell ? cell : ""), word);
    return pattern_among(word, words);
}

/* Whether the cell says more than a dash or "none" with a remark in parentheses. */
static bool is_filled(const char *cell, struct arena *arena)
{
    size_t len = cell ? strcspn(cell, "(") : 0;
    len = len > 0 && strspn(cell, "*_") == len ? 0 : len; /* italics are no dash */
    return !pattern_is_blank(len > 0 ? bytes_copy_text(arena, bytes_make(cell, len)) : cell);
}

/* "None, sorted by date" and "no filter needed" name no filter, unless they go on with a test. */
static bool names_filter(const char *cell, struct arena *arena)
{
    if (!is_filled(cell, arena))
        return false;
    bool denies = (strncasecmp(cell, "none", 4) == 0 && !isalnum((unsigned char)cell[4])) ||
                  strncasecmp(cell, "no filter", strlen("no filter")) == 0;
    return !denies || strpbrk(cell, "=<>") != NULL;
}

/* A key's cell that says "Any" tests nothing. In quotes or capitals, such a word is a value. */
static bool selects(const char *cell, struct arena *arena)
{
    return is_filled(cell, arena) &&
           (strpbrk(cell, "\"'#<{=") || !strpbrk(cell, "aeiouy") ||
            !cell_among(cell, " any all every each anyvalue allvalues allitems allkeys anything "
                              "everything anykey notspecified unspecified notused unused "));
}

/* Whether the cell has one of the words beside others. Words in quotes or brackets are values. */
static bool has_word(const char *cell, const char *words)
{
    static const char opening[] = "\"'<{(", closing[] = "\"'>})";
    for (const char *at = cell; at != NULL; at = *at == 0 ? NULL : at + 1) {
        char word[PATTERN_WORD_MAX];
        size_t len = strcspn(at, " \"'<{(");
        bool alone = at == cell && at[len] == 0;
        pattern_fold(bytes_make(at, len), word);
        if (!alone && strcspn(at, " #:=\"'<{(") == len && pattern_among(word, words))
            return true;
        at += len;
        bool opens = *at != 0 && *at != ' ' && (*at != '<' || isalpha((unsigned char)at[1]));
        if (opens)
            at = strchrnul(at + 1, closing[strchr(opening, *at) - opening]);
    }
    return false;
}

/* Whether the cell has a test without a name, as in "SK > a AND < b", or one without a value, as in
 * "PK = any", or a wildcard before the end of a value. */
static bool has_loose_test(const char *cell)
{
    bool quoted = false;
    for (const char *at = cell; *at != 0; at++) {
        quoted ^= *at == '"';
        at += quoted && *at == '\\' && at[1] != 0;
        if (quoted)
            continue;
        bool joined = strncasecmp(at, " and ", 5) == 0;
        if (*at == '*' && at[1] != 0 && !strchr(" ,;)*\"'", at[1]))
            return true;
        if (!joined && *at != '=')
            continue;
        char word[PATTERN_WORD_MAX];
        const char *next = joined ? at + 5 : at + 1 + (at[1] == ' ');
        size_t len = 0;
        while (len < PATTERN_WORD_MAX && next[len] != 0 && !strchr(" ,;(", next[len]))
            len++;
        pattern_fold(bytes_make(next, len), word);
        if (!joined && (strncasecmp(next, "n/a", 3) == 0 ||
                        (isalpha((unsigned char)*next) && islower((unsigned char)next[1]) &&
                         len == 3 && pattern_among(word, " any all "))))
            return true;
        if (joined &&
            (*next == '>' || (*next == '<' && !isalpha((unsigned char)next[1])) ||
             (next[len] == ' ' &&
              pattern_among(
                  word, " begins beginswith starts startswith ends endswith contains between "))))
            return true;
    }
    return false;
}

/* Whether the cell's value has a word in lower case beside others, as "starting with A#" has. Words
 * in quotes or brackets belong to the value, and so do those that a + joins. */
static bool is_prose(const char *cell)
{
    const char *at = strrchr(cell, '=') ? strrchr(cell, '=') + 1 : cell;
    uint32_t count = 0;
    bool lower = false;
    while (*(at += strspn(at, " ()")) != 0) {
        const char *start = at;
        char word[PATTERN_WORD_MAX];
        while (*at != 0 && !strchr(" ()", *at))
            at = strchr("\"'<{", *at) ? token_skip_group(at) : at + 1;
        pattern_fold(bytes_make(start, (size_t)(at - start)), word);
        bool plain = start + strspn(start, "abcdefghijklmnopqrstuvwxyz") == at;
        if (plain && option_is_manner(word))
            continue;
        count++;
        lower |= plain || (start > cell + 1 && start[-1] == '(' && start[-2] == ' ' &&
                           !option_is_manner(word));
    }
    return count > 1 && lower && !strchr(cell, '+');
}

/* The first word of the cell that seems to name an index, as in "EMAIL#<address> (GSI1)". A name
 * such as GSI1PK is that of a key. */
static const char *find_index_word(const char *cell, struct arena *arena)
{
    for (const char *at = cell; *(at += strspn(at, " ()[]:,")) != 0;) {
        char word[PATTERN_WORD_MAX];
        const char *name = bytes_copy_text(arena, bytes_make(at, strcspn(at, " ()[]:,")));
        at += strlen(name);
        pattern_fold(bytes_text(name), word);
        if (*token_skip_name(name) == 0 && !strchr(name, '#') && strcmp(name, cell) != 0 &&
            !strstr(word, "pk") && !strstr(word, "sk") && *token_skip_spaces(at) != '=' &&
            (looks_like_index(name) || pattern_among(word, " gsi lsi ")))
            return name;
    }
    return NULL;
}

static void read_key(const char *cell, const char *role, struct arena *arena,
                     struct key_condition *to)
{
    /* These words mean "nothing yet" in other columns, and may be values here. */
    bool is_word = cell_among(cell, " todo unknown missing null nil false ") ||
                   (cell_among(cell, " no none ") && !strpbrk(cell, "o"));
    to->has_foreign_test |= is_word && !strpbrk(cell, "=\"");
    if (!selects(cell, arena) && !cell_among(cell, " open ")) {
        struct key_condition remark = {0};
        condition_read_remark(cell ? strchrnul(cell, '(') : "", arena, &remark);
        if (remark.says_filter || remark.says_scan || remark.count > 0)
            to->unread = cell;
        return;
    }
    size_t len = strlen(cell);
    bool wildcard = len > 1 && (strchr("*%", *cell) || cell[len - 1] == '%');
    to->has_foreign_test |= wildcard || has_word(cell, FOREIGN_TESTS) || has_loose_test(cell);
    to->has_or |= has_word(cell, " or ");
    to->unread = to->unread ? to->unread : find_index_word(cell, arena);
    condition_read_key(cell, role, arena, to);
    to->has_foreign_test |= !to->has_not && !to->has_or && to->count > 0 &&
                            to->terms[to->count - 1].test == TERM_EQUAL && is_prose(cell);
}

static void read_consistency(const char *cell, struct claim *to)
{
    bool ticked =
        cell && (strstr(cell, "\u2705") || strstr(cell, "\u2713") || strstr(cell, "\u2714"));
    bool strong = ticked || option_asks_consistency(cell) ||
                  cell_among(cell, " true yes y strong strongly required ");
    to->consistent |= strong;
    to->may_be_consistent =
        !strong && !pattern_is_blank(cell) &&
        !cell_among(cell, " n default eventual eventually eventuallyconsistent ");
}

/* The conditions of a write drop no items. */
static void read_other_conditions(const char *cell, struct arena *arena, struct claim *to)
{
    struct key_condition other = {0};
    condition_read_remark(cell, arena, &other);
    to->scan |= other.says_scan;
    if (claim_is_of_item(to) && to->item_write)
        return;
    to->filter |= other.says_filter || other.count > 0;
    to->may_filter = other.has_prose || (to->search && (other.says_filter || other.count > 0));
}

struct claim claim_read(const struct access_pattern *pattern, struct arena *arena)
{
    const char *const *cells = pattern->cells;
    const char *index = cells[COLUMN_INDEX], *table = cells[COLUMN_TABLE];
    struct claim claim = {.served_by = cells[COLUMN_SERVED_BY],
                          .has_condition_column =
                              cells[COLUMN_KEY_CONDITION] || cells[COLUMN_PARTITION_KEY]};
    for (enum pattern_column column = COLUMN_TABLE; column <= COLUMN_INDEX; column++) {
        if (cells[column] && *cells[column] != 0) /* a table may be named like a keyword */
            claim.names[claim.name_count++] = cells[column];
    }
    claim.cell_count = claim.name_count;
    bool served = !pattern_is_blank(cells[COLUMN_SERVED_BY]);
    if (served)
        read_words(cells[COLUMN_SERVED_BY], arena, &claim);
    if (!pattern_is_blank(index) && served && is_one_name(index) && !cell_among(index, THE_TABLE) &&
        !cell_among(index, ANY_INDEX))
        claim.index = index;
    else if (!pattern_is_blank(index))
        read_words(index, arena, &claim);
    if (!pattern_is_blank(table) && is_one_name(table) && !cell_among(table, THE_TABLE))
        claim.table = table;
    else if (!pattern_is_blank(table))
        read_words(table, arena, &claim);
    if (!pattern_is_blank(cells[COLUMN_KEY_CONDITION]))
        condition_read(cells[COLUMN_KEY_CONDITION], arena, &claim.condition);
    if (claim.condition.count > 0 && !claim.condition.of_select)
        claim.condition.has_foreign_test =
            has_loose_test(cells[COLUMN_KEY_CONDITION]) ||
            (claim.condition.has_prose && has_word(cells[COLUMN_KEY_CONDITION], FOREIGN_TESTS));
    read_key(cells[COLUMN_PARTITION_KEY], "PK", arena, &claim.condition);
    read_key(cells[COLUMN_SORT_KEY], "SK", arena, &claim.condition);
    if (claim.search && is_filled(cells[COLUMN_FILTER], arena))
        condition_read(cells[COLUMN_FILTER], arena, &claim.condition);
    else if (is_filled(cells[COLUMN_FILTER], arena))
        condition_read_remark(cells[COLUMN_FILTER], arena, &claim.filter_terms);
    if (claim.condition.of_select) {
        claim.partiql = true;
        claim.table = claim.condition.table;
        claim.index = claim.condition.index;
    }
    claim.of_table |= claim.condition.of_select || (index && pattern_is_blank(index));
    claim.consistent = option_asks_consistency(cells[COLUMN_SERVED_BY]) ||
                       option_asks_consistency(cells[COLUMN_KEY_CONDITION]) ||
                       option_asks_consistency(cells[COLUMN_CONDITIONS]);
    read_consistency(cells[COLUMN_CONSISTENCY], &claim);
    /* Behind a test of a key, the word may mean a "range scan" of one partition. */
    claim.may_scan = claim.condition.scan_after_terms && !claim.scan;
    claim.scan |= claim.condition.says_scan;
    claim.item_write |= !claim.query && cell_among(cells[COLUMN_READ_OR_WRITE], " w write writes ");
    /* "Limit 1" is no filter, but an attribute may have the name of such an option. */
    const struct key_condition *filter = &claim.filter_terms;
    bool named = names_filter(cells[COLUMN_FILTER], arena);
    bool only_options = named && !claim.search && filter->count == 0 && !filter->has_prose &&
                        !filter->says_filter && !filter->unread;
    claim.filter |= claim.condition.says_filter || (named && !only_options);
    claim.filter &= !claim.item_write || !claim_is_of_item(&claim); /* it is a condition there */
    if (is_filled(cells[COLUMN_CONDITIONS], arena))
        read_other_conditions(cells[COLUMN_CONDITIONS], arena, &claim);
    claim.may_filter |= only_options && !claim.item_write;
    return claim;
}
