/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/tables/access/token.h"

#include <ctype.h>
#include <strings.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/json/json.h"

/* A spelling stands before those that it begins with. */
static const struct test_spelling spellings[] = {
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

bool token_is_name_byte(char byte)
{
    return isalnum((unsigned char)byte) || (byte != 0 && strchr("_.-", byte)) ||
           ((uint8_t)byte >= 0x80 && (uint8_t)byte != 0xe2);
}

const char *token_skip_spaces(const char *at)
{
    return at + strspn(at, " ");
}

const struct test_spelling *token_take_test(const char **at)
{
    const char *start = token_skip_spaces(*at);
    for (size_t i = 0; i < array_len(spellings); i++) {
        size_t len = strlen(spellings[i].text);
        if (strncasecmp(start, spellings[i].text, len) == 0 &&
            !(isalpha((unsigned char)*start) &&
              (token_is_name_byte(start[len]) || start[len] == '#'))) {
            *at = start + len;
            return &spellings[i];
        }
    }
    return NULL;
}

const char *token_skip_group(const char *at)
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

const char *token_skip_name(const char *at)
{
    const char *start = at;
    while (token_is_name_byte(*at) || (*at == '#' && at > start && isalpha((unsigned char)at[1])))
        at++;
    return at;
}

const char *token_take_name(const char **at, struct arena *arena)
{
    const char *start = *at + (**at == '#'), *end = start;
    if (*start == '"' || *start == '\'') {
        *at = end = token_skip_group(start);
        json_t *text cleanup(json_release) =
            json_loadb(start, (size_t)(end - start), JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
        return end == start + 1 ? NULL
               : text           ? bytes_copy_text(arena, json_text(text))
                      : bytes_copy_text(arena, bytes_make(start + 1, (size_t)(end - start) - 2));
    }
    if ((uint8_t)*start < 0x80 || (uint8_t)*start >= 0xc0)
        end = token_skip_name(start);
    if (end == start)
        return NULL;
    *at = end;
    return bytes_copy_text(arena, bytes_make(start, (size_t)(end - start)));
}

bool token_take_word(const char **at, const char *word)
{
    const char *start = token_skip_spaces(*at);
    if (strncasecmp(start, word, strlen(word)) != 0 || token_is_name_byte(start[strlen(word)]))
        return false;
    *at = token_skip_spaces(start + strlen(word));
    return true;
}
