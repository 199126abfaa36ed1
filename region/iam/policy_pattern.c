/* SPDX-License-Identifier: Apache-2.0 */
/* Texts of a policy with wildcards (* and ?) and variables (${aws:username}). A match remembers
 * only the last * that it has passed, so it takes at most the product of the two lengths in steps.
 */

#include "region/iam/policy_internal.h"

enum { ARN_COLONS = 5 };

/* ---- Reading ---- */

static struct bytes trim(struct bytes text)
{
    while (text.len > 0 && text.at[0] == ' ')
        text = bytes_make(text.at + 1, text.len - 1);
    while (text.len > 0 && text.at[text.len - 1] == ' ')
        text.len--;
    return text;
}

/* What stands between the braces: a key, and perhaps a comma and a default in single quotes. */
static const char *read_variable(struct bytes text, struct policy_variable *ret)
{
    const uint8_t *comma = text.len > 0 ? memchr(text.at, ',', text.len) : NULL;
    struct bytes name = text;
    if (comma) {
        name.len = (size_t)(comma - text.at);
        struct bytes quoted = trim(bytes_make(comma + 1, text.len - name.len - 1));
        if (quoted.len < 2 || quoted.at[0] != '\'' || quoted.at[quoted.len - 1] != '\'')
            return "The default of a policy variable must stand in single quotes";
        ret->has_default = true;
        ret->otherwise = bytes_make(quoted.at + 1, quoted.len - 2);
    }
    if (!condition_key_find(trim(name), &ret->key))
        return "A policy variable names a key that Tidemark cannot evaluate";
    return ret->key.is_set ? "A key with several values cannot be a policy variable" : NULL;
}

const char *pattern_read(struct bytes text, unsigned flags, struct arena *arena,
                         struct policy_pattern *ret)
{
    struct policy_pattern pattern = {.tokens = arena_array(arena, uint32_t, text.len)};
    uint32_t dollars = 0;
    for (size_t i = 0; (flags & PATTERN_VARIABLES) && i < text.len; i++)
        dollars += text.at[i] == '$';
    pattern.variables = arena_array(arena, struct policy_variable, dollars);
    for (size_t i = 0; i < text.len; i++) {
        uint32_t token = text.at[i];
        if ((flags & PATTERN_WILDCARDS) && (token == '*' || token == '?'))
            token = token == '*' ? TOKEN_ANY_RUN : TOKEN_ANY_CHARACTER;
        if (token == '$' && dollars > 0 && i + 1 < text.len && text.at[i + 1] == '{') {
            const uint8_t *inner = text.at + i + 2, *end = memchr(inner, '}', text.len - i - 2);
            if (!end)
                return "A policy variable lacks its closing brace";
            i = (size_t)(end - text.at);
            if (end - inner == 1 && (*inner == '*' || *inner == '?' || *inner == '$')) {
                pattern.tokens[pattern.len++] = *inner;
                continue;
            }
            const char *problem = read_variable(bytes_make(inner, (size_t)(end - inner)),
                                                &pattern.variables[pattern.variable_count]);
            if (problem)
                return problem;
            token = TOKEN_VARIABLE + pattern.variable_count++;
        }
        pattern.tokens[pattern.len++] = token;
    }
    *ret = pattern;
    return NULL;
}

/* ---- Matching ---- */

struct token_run {
    const uint32_t *at;
    size_t len;
};

static bool same_byte(uint32_t token, uint8_t byte, bool nocase)
{
    if (token == byte)
        return true;
    return nocase && (uint8_t)((byte | 0x20) - 'a') < 26 && token == (byte ^ 0x20U);
}

static size_t skip_character(struct bytes text, size_t at)
{
    for (at++; at < text.len && (text.at[at] & 0xc0) == 0x80;)
        at++;
    return at;
}

static bool run_matches(struct token_run run, struct bytes text, bool nocase,
                        struct evaluation *evaluation)
{
    size_t next = 0, at = 0;
    size_t after_star = 0, star_end = 0; /* in the run, and in the text; after_star 0: no * yet */
    while (at < text.len) {
        if (++evaluation->steps > POLICY_STEPS_MAX)
            return false;
        if (next < run.len && run.at[next] == TOKEN_ANY_RUN) {
            after_star = ++next;
            star_end = at;
            if (next == run.len)
                return true;
        } else if (next < run.len && run.at[next] == TOKEN_ANY_CHARACTER) {
            next++;
            at = skip_character(text, at);
        } else if (next < run.len && same_byte(run.at[next], text.at[at], nocase)) {
            next++;
            at++;
        } else if (after_star > 0) {
            next = after_star;
            at = star_end = skip_character(text, star_end);
        } else {
            return false;
        }
    }
    for (; next < run.len && run.at[next] == TOKEN_ANY_RUN; next++)
        evaluation->steps++;
    return next == run.len;
}

/* Matches from the ARN's field of that number on. A wildcard in one of the first five fields stays
 * in its field, and the pattern's last field takes the rest of the text. IAM's reference has two
 * more rules for a Resource: a * at the end of a field may run on past colons, and missing fields
 * are taken as *. */
static bool fields_match(struct token_run run, struct bytes text, int field, bool of_resource,
                         struct evaluation *evaluation)
{
    size_t len = 0, text_len = 0;
    while (len < run.len && run.at[len] != ':')
        len++;
    while (text_len < text.len && text.at[text_len] != ':')
        text_len++;
    evaluation->steps += len + text_len;
    if ((field == ARN_COLONS || len == run.len) && run_matches(run, text, false, evaluation))
        return true;
    if (field == ARN_COLONS || text_len == text.len ||
        !run_matches((struct token_run){run.at, len}, bytes_make(text.at, text_len), false,
                     evaluation))
        return false;
    if (len == run.len)
        return of_resource;
    bool runs_on = of_resource && len > 0 && run.at[len - 1] == TOKEN_ANY_RUN;
    struct token_run rest = {run.at + len + 1, run.len - len - 1};
    for (size_t at = text_len, end = runs_on ? text.len : at + 1;
         at < end && ++evaluation->steps <= POLICY_STEPS_MAX; at++) {
        if (text.at[at] == ':' &&
            fields_match(rest, bytes_make(text.at + at + 1, text.len - at - 1), field + 1,
                         of_resource, evaluation))
            return true;
    }
    return false;
}

/* False: a variable has no value, or no single one. */
static bool substitute(const struct policy_pattern *pattern, struct evaluation *evaluation,
                       struct token_run *ret)
{
    struct bytes *values = arena_array(&evaluation->scratch, struct bytes, pattern->variable_count);
    size_t len = pattern->len;
    for (uint32_t i = 0; i < pattern->variable_count; i++) {
        const struct policy_variable *variable = &pattern->variables[i];
        struct policy_values found = condition_key_values(&variable->key, evaluation);
        if (found.count > 1 || (found.count == 0 && !variable->has_default))
            return false;
        values[i] = found.count == 1 ? found.at[0] : variable->otherwise;
        len += values[i].len;
    }
    evaluation->steps += len;
    if (evaluation_is_exhausted(evaluation))
        return false;
    uint32_t *tokens = arena_alloc(&evaluation->scratch, len * sizeof(*tokens));
    len = 0;
    for (size_t i = 0; i < pattern->len; i++) {
        if (pattern->tokens[i] < TOKEN_VARIABLE) {
            tokens[len++] = pattern->tokens[i];
            continue;
        }
        struct bytes value = values[pattern->tokens[i] - TOKEN_VARIABLE];
        for (size_t j = 0; j < value.len; j++)
            tokens[len++] = value.at[j];
    }
    *ret = (struct token_run){tokens, len};
    return true;
}

static bool tokens_match(struct token_run run, unsigned flags, struct bytes text,
                         struct evaluation *evaluation)
{
    return flags & PATTERN_ARN ? fields_match(run, text, 0, flags & PATTERN_RESOURCE, evaluation)
                               : run_matches(run, text, flags & PATTERN_NOCASE, evaluation);
}

bool pattern_matches(const struct policy_pattern *pattern, unsigned flags, struct bytes text,
                     struct evaluation *evaluation)
{
    struct token_run run = {pattern->tokens, pattern->len};
    evaluation->steps++;
    if (pattern->variable_count == 0)
        return tokens_match(run, flags, text, evaluation);
    /* A request may have many values. The memory of one match ends with it. */
    struct evaluation inner = {.request = evaluation->request, .steps = evaluation->steps};
    bool matches = substitute(pattern, &inner, &run) && tokens_match(run, flags, text, &inner);
    evaluation->steps = inner.steps;
    arena_deinit(&inner.scratch);
    return matches;
}

bool policy_wildcards_match(const char *pattern, const char *text)
{
    struct evaluation evaluation = {0};
    struct policy_pattern read;
    bool matches =
        !pattern_read(bytes_text(pattern), PATTERN_WILDCARDS, &evaluation.scratch, &read) &&
        pattern_matches(&read, PATTERN_NOCASE, bytes_text(text), &evaluation);
    arena_deinit(&evaluation.scratch);
    return matches;
}
