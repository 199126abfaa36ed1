/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TABLES_ACCESS_CATALOG_H
#define TABLES_ACCESS_CATALOG_H

/* The tables and indexes, by their names and by those of their keys. A row is compared only with a
 * few of them, so its cost does not grow with the number of tables. Names are found in any case. */

#include <jansson.h>

#include "chaos/tables/access/claim.h"

enum { CATALOG_SPELLINGS_MAX = 1000000 }; /* comparisons of a word with a name, for all rows */

struct catalog {
    const json_t *targets; /* those of key_report_schema */
    json_t *tables;        /* for each table, the places of its targets */
    json_t *groups;        /* for an index and up to two attributes, places of targets with them */
    json_t *near;          /* the answers of catalog_is_near so far */
    size_t spellings;
};

struct catalog catalog_make(const json_t *targets);
void catalog_deinit(struct catalog *catalog);

/* Whether the target is a local secondary index. */
bool catalog_is_local(const json_t *target);
bool catalog_has_table(const struct catalog *catalog, const char *name);
bool catalog_has_index(const struct catalog *catalog, const char *name);
bool catalog_has_attribute(const struct catalog *catalog, const char *name);
/* Whether the word may be a mistyped name of a table or index. False: the limit is reached. */
bool catalog_is_near(struct catalog *catalog, const char *word, bool *ret);

/* A new list, in the order of `targets`: those of the claim's table, if it names one. Otherwise
 * targets that differ only in names which the claim lacks are alike, and two stand for them all.
 * Those hold the key that serves the row, if any does. A row that none serves may miss a filter. */
json_t *catalog_select(const struct catalog *catalog, const struct claim *claim);

#endif
