/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TABLES_ACCESS_CLAIM_H
#define TABLES_ACCESS_CLAIM_H

/* What the words of a row say: its operation, its table and index, and its condition. */

#include "chaos/tables/access/condition.h"
#include "chaos/tables/access/pattern.h"

enum { CLAIM_NAMES_MAX = 16 };

struct claim {
    bool scan, filter, keyless, query, search, partiql, item_read, item_write;
    bool many; /* a batch or a transaction */
    bool transaction, may_scan;
    bool of_table, of_index;
    bool served_by_table;      /* the name of `table` stands among the words of the operation */
    bool global, local;        /* it says GSI, or LSI */
    bool consistent;           /* it asks for a strongly consistent read */
    bool may_be_consistent;    /* its cell on that is not understood */
    const char *table, *index; /* NULL: it names none */
    /* Further words, which may be names of tables and indexes. */
    const char *names[CLAIM_NAMES_MAX];
    uint32_t name_count;
    uint32_t cell_count;   /* so many of the first names are whole cells */
    const char *served_by; /* the cell */
    bool has_condition_column;
    bool may_filter;                   /* its other conditions are not understood */
    struct key_condition filter_terms; /* of the column Filter */
    struct key_condition condition;    /* of a search, with the terms of its filter */
};

struct claim claim_read(const struct access_pattern *pattern, struct arena *arena);
/* GetItem and writes take the whole primary key, whatever indexes the row also names. */
static inline bool claim_is_of_item(const struct claim *claim)
{
    return !claim->query && !claim->search && (claim->item_read || claim->item_write);
}

/* A stream, or Time to Live. */
static inline bool claim_is_of_stream(const struct claim *claim)
{
    return claim->keyless && !claim->query && !claim->search && claim->condition.count == 0;
}

#endif
