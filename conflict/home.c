/* SPDX-License-Identifier: Apache-2.0 */

#include "conflict/home.h"

#include "conflict/base/alloc.h"
#include "conflict/base/arena.h"
#include "conflict/base/check.h"

_Static_assert(REGION_ID_MAX < 64, "a set of Regions is one word");
_Static_assert(HOME_RULES_MAX < UINT16_MAX, "a node holds a rule's index in 16 bits");

/* A pattern is a run of symbols: bytes, and these two. */
enum { SYMBOL_REGION = 256, SYMBOL_STAR, NO_RULE = UINT16_MAX };

struct parsed_rule {
    uint8_t name[HOME_RULE_BYTES_MAX];
    uint16_t symbols[HOME_RULE_BYTES_MAX];
    size_t name_len, symbol_count;
    uint16_t home; /* REGION_ID_NONE: the pattern names it */
};

/* Siblings are in descending order of symbols, so `*` and {region} are found without a search. */
struct trie_node {
    uint32_t child, sibling; /* 0: none */
    uint16_t symbol;
    uint16_t rule, home; /* of the first pattern that ends here */
};

/* The texts between the stars of a pattern. A rule with {region} has one glob for each Region. */
struct glob {
    struct glob *next;
    struct bytes *pieces;
    size_t piece_count;  /* two or more; the first and the last may be empty */
    size_t region_piece; /* holds the Region's name */
    struct home_fit fit;
};

struct attribute_rules {
    struct bytes name;
    uint32_t root;
    uint32_t first_rule;
    struct glob *globs, **globs_end; /* in the order of the rules */
};

struct home_rules {
    uint64_t regions, named, of_patterns;
    uint32_t count, glob_count;
    size_t bytes;
    struct home_fit fallback;
    struct attribute_rules attributes[HOME_ATTRIBUTES_MAX];
    uint32_t attribute_count;
    struct trie_node *nodes; /* the first is a root, so no link points to it */
    uint32_t node_count, node_cap;
    struct arena arena;
};

const char *home_mode_name(enum home_mode mode)
{
    static const char *const names[] = {"observe", "reject", "forward"};
    check(mode < HOME_MODE_COUNT);
    return names[mode];
}

enum home_mode home_mode_find(struct bytes name)
{
    enum home_mode mode = HOME_OBSERVE;
    while (mode < HOME_MODE_COUNT && !bytes_is(name, home_mode_name(mode)))
        mode++;
    return mode;
}

struct home_rules *home_rules_new(uint64_t regions)
{
    struct home_rules *rules = xcalloc(1, sizeof(*rules));
    rules->regions = regions;
    rules->fallback.rule = NO_RULE;
    arena_init(&rules->arena);
    return rules;
}

struct home_rules *home_rules_free(struct home_rules *rules)
{
    if (!rules)
        return NULL;
    arena_deinit(&rules->arena);
    free(rules->nodes);
    free(rules);
    return NULL;
}

uint32_t home_rules_count(const struct home_rules *rules)
{
    return rules->count;
}

uint64_t home_rules_named(const struct home_rules *rules)
{
    return rules->named;
}

uint64_t home_rules_homes(const struct home_rules *rules)
{
    return rules->named | rules->of_patterns;
}

/* ---- Reading a rule ---- */

void home_escape(struct bytes text, struct buf *to)
{
    for (size_t i = 0; i < text.len; i++) {
        if (text.at[i] != 0 && strchr("\\*{=:", text.at[i]))
            buf_append_u8(to, '\\');
        buf_append_u8(to, text.at[i]);
    }
}

static bool take_name(struct bytes *text, struct parsed_rule *rule)
{
    uint8_t byte;
    rule->name_len = 0;
    while (bytes_take_u8(text, &byte)) {
        if (byte == '=')
            return rule->name_len > 0;
        if (byte == '\\' && !bytes_take_u8(text, &byte))
            return false;
        rule->name[rule->name_len++] = byte;
    }
    return false;
}

static const char *parse_pattern(struct bytes text, struct parsed_rule *rule)
{
    struct bytes word;
    uint32_t homes = 0;
    uint8_t byte;
    rule->symbol_count = 0;
    rule->home = REGION_ID_NONE;
    while (bytes_take_u8(&text, &byte)) {
        uint16_t symbol = byte == '*' ? SYMBOL_STAR : byte;
        if (byte == ':' && region_id_find(text) != REGION_ID_NONE) {
            rule->home = region_id_find(text);
            homes++;
            break;
        }
        if (byte == '\\') {
            if (!bytes_take_u8(&text, &byte))
                return "a character must follow '\\'";
            symbol = byte;
        } else if (byte == '{') {
            if (!bytes_take(&text, strlen("region}"), &word) || !bytes_is(word, "region}"))
                return "'{' must begin {region}; write \\{ for the character itself";
            symbol = SYMBOL_REGION;
            homes++;
        }
        rule->symbols[rule->symbol_count++] = symbol;
    }
    if (homes == 0)
        return "the rule names no home: end it with a Region, as in :eu-west-1, or use {region}";
    return homes > 1 ? "the rule names its home twice: use one {region} or one :REGION" : NULL;
}

/* ---- Adding a rule ---- */

static uint32_t add_node(struct home_rules *rules, uint16_t symbol, uint32_t sibling)
{
    if (rules->node_count == rules->node_cap) {
        rules->node_cap = rules->node_cap * 2 + 64;
        rules->nodes = xrealloc(rules->nodes, sizeof(*rules->nodes) * rules->node_cap);
    }
    rules->nodes[rules->node_count] =
        (struct trie_node){.sibling = sibling, .symbol = symbol, .rule = NO_RULE};
    return rules->node_count++;
}

static uint32_t get_child(struct home_rules *rules, uint32_t parent, uint16_t symbol)
{
    uint32_t before = 0, at = rules->nodes[parent].child;
    for (; at && rules->nodes[at].symbol > symbol; at = rules->nodes[at].sibling)
        before = at;
    if (at && rules->nodes[at].symbol == symbol)
        return at;
    uint32_t added = add_node(rules, symbol, at);
    if (before)
        rules->nodes[before].sibling = added;
    else
        rules->nodes[parent].child = added;
    return added;
}

static void add_to_trie(struct home_rules *rules, uint32_t at, const struct parsed_rule *rule)
{
    for (size_t i = 0; i < rule->symbol_count; i++)
        at = get_child(rules, at, rule->symbols[i]);
    if (rules->nodes[at].rule != NO_RULE)
        return;
    rules->nodes[at].rule = (uint16_t)rules->count;
    rules->nodes[at].home = rule->home;
}

static size_t count_stars(const struct parsed_rule *rule, size_t symbol_count)
{
    size_t stars = 0;
    for (size_t i = 0; i < symbol_count; i++)
        stars += rule->symbols[i] == SYMBOL_STAR;
    return stars;
}

static void add_glob(struct home_rules *rules, struct attribute_rules *attribute,
                     const struct parsed_rule *rule, uint16_t home)
{
    struct buf piece cleanup(buf_deinit) = {0};
    struct glob *glob = arena_new(&rules->arena, struct glob);
    glob->fit = (struct home_fit){home, .rule = rules->count};
    glob->pieces =
        arena_array(&rules->arena, struct bytes, count_stars(rule, rule->symbol_count) + 1);
    for (size_t i = 0; i <= rule->symbol_count; i++) {
        if (i == rule->symbol_count || rule->symbols[i] == SYMBOL_STAR) {
            glob->pieces[glob->piece_count++] = bytes_copy(&rules->arena, buf_view(&piece));
            buf_reset(&piece);
        } else if (rule->symbols[i] == SYMBOL_REGION) {
            glob->region_piece = glob->piece_count;
            buf_append_text(&piece, region_id_name(home));
        } else {
            buf_append_u8(&piece, (uint8_t)rule->symbols[i]);
        }
    }
    *attribute->globs_end = glob;
    attribute->globs_end = &glob->next;
}

/* NULL: there are too many. */
static struct attribute_rules *get_attribute(struct home_rules *rules, struct bytes name)
{
    for (uint32_t i = 0; i < rules->attribute_count; i++)
        if (bytes_equal(rules->attributes[i].name, name))
            return &rules->attributes[i];
    if (rules->attribute_count == HOME_ATTRIBUTES_MAX)
        return NULL;
    struct attribute_rules *added = &rules->attributes[rules->attribute_count++];
    added->name = bytes_copy(&rules->arena, name);
    added->root = add_node(rules, 0, 0);
    added->first_rule = rules->count;
    added->globs_end = &added->globs;
    return added;
}

static const char *add_pattern(struct home_rules *rules, struct bytes text)
{
    struct parsed_rule rule;
    if (!take_name(&text, &rule))
        return "expected ATTRIBUTE=PATTERN:REGION, or the name of a Region";
    const char *problem = parse_pattern(text, &rule);
    if (problem)
        return problem;
    bool is_glob = rule.symbol_count > 0 && count_stars(&rule, rule.symbol_count - 1) > 0;
    if (is_glob && rules->glob_count == HOME_GLOBS_MAX)
        return "at most 64 patterns of a table may have a '*' before their end";
    struct attribute_rules *attribute = get_attribute(rules, bytes_make(rule.name, rule.name_len));
    if (!attribute)
        return "the rules of a table may name at most 16 attributes";
    uint64_t homes = rule.home ? home_region_bit(rule.home) : rules->regions;
    rules->named |= rule.home ? homes : 0;
    rules->of_patterns |= homes;
    if (!is_glob) {
        add_to_trie(rules, attribute->root, &rule);
        return NULL;
    }
    rules->glob_count++;
    for (; homes; homes &= homes - 1)
        add_glob(rules, attribute, &rule, (uint16_t)__builtin_ctzll(homes));
    return NULL;
}

const char *home_rules_add(struct home_rules *rules, struct bytes text)
{
    if (rules->fallback.home)
        return "the rule before it is a Region alone, which fits every item and must come last";
    if (text.len > HOME_RULE_BYTES_MAX)
        return "a rule may have at most 4096 bytes";
    if (rules->count == HOME_RULES_MAX || rules->bytes + text.len > HOME_RULES_BYTES_MAX)
        return "a table may have at most 10000 rules, of 1 MiB together";
    uint16_t region = region_id_find(text);
    const char *problem = region ? NULL : add_pattern(rules, text);
    if (problem)
        return problem;
    if (region) {
        rules->fallback = (struct home_fit){region, .rule = rules->count};
        rules->named |= home_region_bit(region);
    }
    rules->count++;
    rules->bytes += text.len;
    return NULL;
}

/* ---- Finding a home ---- */

/* No Region's name begins with that of another, so at most one fits. */
static uint16_t take_region(uint64_t regions, struct bytes *text)
{
    for (; regions; regions &= regions - 1) {
        uint16_t region = (uint16_t)__builtin_ctzll(regions);
        struct bytes name = bytes_text(region_id_name(region));
        if (bytes_starts_with(*text, name) && bytes_take(text, name.len, &name))
            return region;
    }
    return REGION_ID_NONE;
}

static void keep_earlier(const struct trie_node *node, uint16_t named, struct home_fit *best)
{
    if (node->rule < best->rule)
        *best = (struct home_fit){named ? named : node->home, .rule = node->rule};
}

/* `named`: what {region} stood for on the way to this node. A pattern has at most one {region}, so
 * the recursion is one call deep. */
static void walk_trie(const struct home_rules *rules, uint32_t node, struct bytes text,
                      uint16_t named, struct home_fit *best)
{
    const struct trie_node *nodes = rules->nodes;
    for (;; text.at++, text.len--) {
        uint32_t child = nodes[node].child;
        for (; child && nodes[child].symbol > UINT8_MAX; child = nodes[child].sibling) {
            if (nodes[child].symbol == SYMBOL_STAR) {
                keep_earlier(&nodes[child], named, best);
                continue;
            }
            struct bytes rest = text;
            uint16_t region = take_region(rules->regions, &rest);
            if (region)
                walk_trie(rules, child, rest, region, best);
        }
        if (text.len == 0) {
            keep_earlier(&nodes[node], named, best);
            return;
        }
        while (child && nodes[child].symbol != text.at[0])
            child = nodes[child].sibling;
        if (!child)
            return;
        node = child;
    }
}

/* Where the piece with the Region's name lies in the text; SIZE_MAX if the glob does not fit. Each
 * piece takes its leftmost place, which leaves most room for the rest: nothing is tried twice. */
static size_t place_glob(const struct glob *glob, struct bytes text)
{
    check(glob->piece_count >= 2);
    if (!bytes_starts_with(text, glob->pieces[0]))
        return SIZE_MAX;
    size_t from = glob->pieces[0].len, region_at = 0;
    for (size_t i = 1; i < glob->piece_count; i++) {
        struct bytes piece = glob->pieces[i];
        if (piece.len == 0)
            continue;
        if (piece.len > text.len - from)
            return SIZE_MAX;
        if (i == glob->piece_count - 1)
            from = text.len - piece.len;
        const uint8_t *found = memmem(text.at + from, text.len - from, piece.at, piece.len);
        if (!found)
            return SIZE_MAX;
        if (i == glob->region_piece)
            region_at = (size_t)(found - text.at);
        from = (size_t)(found - text.at) + piece.len;
    }
    return region_at;
}

static void try_globs(const struct glob *glob, struct bytes text, struct home_fit *best)
{
    for (size_t leftmost = SIZE_MAX; glob && glob->fit.rule <= best->rule; glob = glob->next) {
        size_t at = place_glob(glob, text);
        if (at < leftmost) {
            leftmost = at;
            *best = glob->fit;
        }
    }
}

struct home_fit home_rules_find(const struct home_rules *rules, home_attribute *attribute,
                                void *item)
{
    struct home_fit best = rules->fallback;
    uint32_t first_skipped = NO_RULE;
    for (uint32_t i = 0; i < rules->attribute_count; i++) {
        struct bytes text;
        if (!attribute(item, rules->attributes[i].name, &text)) {
            if (first_skipped == NO_RULE)
                first_skipped = rules->attributes[i].first_rule;
            continue;
        }
        walk_trie(rules, rules->attributes[i].root, text, REGION_ID_NONE, &best);
        try_globs(rules->attributes[i].globs, text, &best);
    }
    best.lacks_attribute = first_skipped < best.rule;
    return best;
}
