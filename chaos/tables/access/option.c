/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/tables/access/option.h"

#include <ctype.h>

#include "conflict/base/check.h"

#define MEMBERS                                                                                    \
    " scanindexforward consistentread indexname tablename projectionexpression exclusivestartkey " \
    "expressionattributenames expressionattributevalues returnconsumedcapacity "                   \
    "lastevaluatedkey attributestoget "
/* These may also be names of attributes. */
#define SETTINGS " limit index pagesize maxitems "
#define DIRECTIONS " asc desc ascending descending reverse "
#define MANNERS                                                                                    \
    " no without a any the none true false sort sorted order newest oldest latest first last "     \
    "backwards strongly eventually consistent read reads paginated pagination select count "

bool option_is_manner(const char *word)
{
    return isdigit((unsigned char)*word) || option_is_name(word) || pattern_among(word, MANNERS);
}

bool option_is_name(const char *word)
{
    return pattern_among(word, MEMBERS SETTINGS DIRECTIONS);
}

enum option_reading option_read(const char *word, const char *test, struct bytes value)
{
    static const char *const choices[][2] = {
        {" select ", " count allattributes allprojectedattributes specificattributes "},
        {" order sort sortorder orderby direction ", DIRECTIONS "newest oldest latest "},
        {DIRECTIONS, " true false yes no "},
        {" consistent consistency ", " true false strong eventual "},
        {" projection ", " all keysonly include "},
        {" conditionexpression ", " none "},
    };
    char folded[PATTERN_WORD_MAX];
    pattern_fold(value, folded);
    bool equal = strcmp(test, "=") == 0;
    bool of_expression = bytes_starts_with(value, bytes_literal(":"));
    if (pattern_among(word, MEMBERS))
        return OPTION_SURE;
    if (equal && pattern_among(word, SETTINGS))
        return of_expression ? OPTION_DOUBTFUL : OPTION_SURE;
    if (strcmp(test, "<=") == 0 && !of_expression && pattern_among(word, SETTINGS))
        return OPTION_DOUBTFUL;
    for (size_t i = 0; equal && !of_expression && i < array_len(choices); i++) {
        if (pattern_among(word, choices[i][0]) && pattern_among(folded, choices[i][1]))
            return OPTION_SURE;
    }
    return equal && pattern_among(word, " orderby sortby ") ? OPTION_DOUBTFUL : OPTION_NONE;
}

void option_take_words(const char **at, char word[PATTERN_WORD_MAX])
{
    enum { FURTHER_WORDS_MAX = 2 };
    char joined[PATTERN_WORD_MAX];
    size_t len = strlen(word);
    const char *end = *at;
    memcpy(joined, word, len + 1);
    for (int i = 0; i < FURTHER_WORDS_MAX && len > 0 && *end == ' '; i++) {
        while (isalpha((unsigned char)*++end) && len + 1 < PATTERN_WORD_MAX)
            joined[len++] = (char)tolower((unsigned char)*end);
        joined[len] = 0;
        if (strcmp(joined, word) != 0 &&
            pattern_among(joined, MEMBERS SETTINGS "sortorder orderby sortby ")) {
            memcpy(word, joined, len + 1);
            *at = end;
            return;
        }
    }
}

bool option_take_none(const char **at)
{
    const char *mark = *at + strspn(*at, " ");
    if (*mark != ':' && *mark != '=')
        return false;
    const char *value = mark + 1 + strspn(mark + 1, " ");
    char word[PATTERN_WORD_MAX];
    size_t len = 0;
    while (len < PATTERN_WORD_MAX && value[len] != 0 && !strchr(",;&)", value[len]))
        len++;
    pattern_fold(bytes_make(value, len), word);
    if (!pattern_among(word, " none no na null false ") && !(len == 1 && *value == '-'))
        return false;
    *at = value + len;
    return true;
}

bool option_asks_consistency(const char *cell)
{
    char words[5][PATTERN_WORD_MAX] = {0}; /* the one in the middle is judged */
    for (size_t beyond = 0; cell && beyond < 2;) {
        size_t len = 0;
        while (*cell != 0 && !isalnum((unsigned char)*cell))
            cell++;
        while (isalnum((unsigned char)cell[len]))
            len++;
        memmove(words, words + 1, sizeof(words) - sizeof(words[0]));
        pattern_fold(bytes_make(cell, len), words[4]);
        cell += len;
        beyond += len == 0;
        bool strongly = strcmp(words[1], "strongly") == 0;
        bool reads = pattern_among(words[3], " read reads ");
        bool asks = pattern_among(words[2], " consistent consistentread ") ||
                    (strcmp(words[2], "consistency") == 0 &&
                     (strcmp(words[1], "strong") == 0 || strcmp(words[3], "strong") == 0));
        bool denied = pattern_among(words[strongly || strcmp(words[1], "strong") == 0 ? 0 : 1],
                                    " no not without never non eventual eventually ") ||
                      pattern_among(words[reads ? 4 : 3], " false no not 0 off ");
        if (asks && !denied)
            return true;
    }
    return false;
}
