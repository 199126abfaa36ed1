/* SPDX-License-Identifier: Apache-2.0 */
#ifndef SIM_CORE_DERIVED_H
#define SIM_CORE_DERIVED_H

/* All that follows from an item's change (entries of indexes, history, tokens) lies in the batch of
 * that change. So each batch that becomes durable at a simulated node can be judged alone, by what
 * the node's store holds before it:
 *
 *      store before the batch, the batch -> struct derived_batch -> one function for each set of
 *                                                                   rules
 *
 * The functions below read rows as they lie on the disk. They ask the region core nothing. */

#include "chaos/sim/core/cluster.h"
#include "region/table/description.h"

/* One operation of the batch. */
struct derived_row {
    struct bytes key; /* whole, with its tag */
    struct bytes old; /* the value before this operation; empty: there was no row */
    struct bytes new; /* the value after it; empty: the row is deleted */
    uint32_t order;   /* of the operation within the batch */
    bool last;        /* no later operation of the batch writes this key */
};

struct derived_batch {
    struct sim_cluster *cluster;
    uint32_t node;
    struct store *store;      /* without this batch */
    struct derived_row *rows; /* in the order of the batch */
    uint32_t row_count;
    struct derived_row **by_key; /* the same rows by key, then in the order of the batch */
    struct arena memory;         /* ends with the judgement */
};

/* NULL, or what is wrong with a batch that the node's store is about to take. */
const char *derived_check(struct sim_cluster *cluster, uint32_t node, struct bytes batch);

/* ---- For the sets of rules ---- */

/* Whether the row is one of an item: its table, its row key, and the live items before and after;
 * an empty run for none (a tombstone is none). */
struct derived_item {
    uint32_t table;
    struct bytes key;
    struct bytes old, new;
};
bool derived_item(const struct derived_row *row, struct derived_item *ret);
/* The last operation of the batch on a key; NULL: there is none. */
const struct derived_row *derived_find(const struct derived_batch *batch, struct bytes key);
/* What the store holds before the batch, and after it; an empty run for no row. */
struct bytes derived_before(struct derived_batch *batch, struct bytes key);
struct bytes derived_after(struct derived_batch *batch, struct bytes key);
/* The rows that the store holds before the batch from `begin` on, below `end`. */
struct store_rows derived_range(struct derived_batch *batch, struct bytes begin, struct bytes end);
struct store_rows derived_table_rows(struct derived_batch *batch, enum keyspace_tag tag,
                                     uint32_t table);
/* As description_decode, for a table's row. The rules ask for the same few rows at every batch, so
 * the cluster keeps them decoded. */
bool derived_description(struct derived_batch *batch, struct bytes row, struct description *ret);
void derived_cache_free(struct derived_cache *cache);

/* Judges each table of a node that should be at rest. Returns what is wrong, or NULL. */
typedef const char *derived_table_rules(struct derived_batch *batch, const struct description *d);
const char *derived_unrest(struct sim_cluster *cluster, uint32_t node,
                           derived_table_rules *rules_of_table);

/* ---- The sets of rules: each is in a file of its own, and is called for every batch ---- */

/* derived_index.c: entries of secondary indexes. */
const char *derived_index(struct derived_batch *batch);
/* What keeps the indexes of a node from being at rest: built, equal to their tables, and nothing
 * left of dropped ones. NULL: nothing does. */
const char *derived_index_unrest(struct derived_batch *batch, const struct description *d);
/* derived_expiry.c: deletions by Time to Live, and the expired items that are left; NULL: none. */
const char *derived_expiry(struct derived_batch *batch);
const char *derived_expiry_unrest(struct derived_batch *batch, const struct description *d);
/* derived_history.c: records of streams. */
const char *derived_history(struct derived_batch *batch);
/* derived_transaction.c: transactions and their tokens. */
const char *derived_transaction(struct derived_batch *batch);
/* readers.c: only keeps the rows by which reads are judged. */
const char *derived_readers(struct derived_batch *batch);

#endif
