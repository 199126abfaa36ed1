/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TABLES_ACCESS_TOKEN_H
#define TABLES_ACCESS_TOKEN_H

/* Reads the names, tests and groups of a key condition's text. A function that takes something
 * moves *at behind it; one that skips returns the place behind it. */

#include "chaos/tables/access/condition.h"

struct test_spelling {
    const char *text;
    enum term_test test;
};

bool token_is_name_byte(char byte);
const char *token_skip_spaces(const char *at);
const struct test_spelling *token_take_test(const char **at);
/* Behind the mark that closes the one at `at`, or behind that one alone if none does. */
const char *token_skip_group(const char *at);
/* A # may stand within a name, as in State#Date. */
const char *token_skip_name(const char *at);
/* NULL: no name begins here. */
const char *token_take_name(const char **at, struct arena *arena);
bool token_take_word(const char **at, const char *word);

#endif
