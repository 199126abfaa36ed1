/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REGION_INDEX_H
#define REGION_INDEX_H

/* The secondary indexes of a table: their entries in the batches of the items' changes, and their
 * counts. catalog/index_life.c makes and removes indexes.
 *
 * Time to Live finds expired items by an index of its own (region/item/expiry.h). It is the last of
 * a table's, behind those of the schema, and has the name of the attribute.
 *
 * An index that is built while writes go on counts the entries of rows up to its cursor. What a
 * write does behind the cursor is counted by the page that moves the cursor past it:
 *
 *      rows of the table   |------------------|--------------------|------------------|
 *                            counted by writes ^cursor   next page  ^
 *                                                rows that the page does not show, because they
 *                                                came after the page before it, are `fresh`
 */

#include "region/data/batch.h"

/* A row that came while the next page was on its way. */
struct index_fresh {
    UT_hash_handle hh;
    bool has_entry;
    uint64_t bytes; /* of its entry */
    uint32_t key_len;
    uint8_t key[];
};

/* What one batch does to one index; or, with number 0, to the queue of its table: `entries` rows
 * are new there. */
struct index_touch {
    struct table_state *table;
    uint32_t number;
    int64_t entries, bytes;
    bool moved;     /* phase or cursor */
    bool unwritten; /* the row of tag 09 stays as it is */
    uint64_t
        due_s; /* Time to Live: the first second of the entries that it puts; or EXPIRY_NEVER */
};

struct table_index *index_new(struct bytes name, uint32_t number, struct stamp defined,
                              enum index_phase phase);
void index_free(struct table_index *index);

/* row_change calls both. The first makes the rows that follow from the change of an item; old and
 * new are live items, and may lie in the batch's own bytes. The second puts these rows into it. */
void index_change(struct region *region, struct batch *batch, struct bytes key, struct bytes old,
                  struct bytes new);
void index_append(struct region *region, struct batch *batch);
/* An item that cannot be read is about to be replaced. */
void index_damaged(struct region *region, struct table_state *table);
/* A page of the build: the entry of one item. */
void index_build_entry(struct region *region, struct batch *batch, struct table_state *table,
                       uint32_t at, struct bytes key, struct bytes item);
/* Moves the cursor in this batch, over the rows that are fresh up to there. An empty cursor with
 * INDEX_PHASE_ACTIVE stands for the end of the table. */
void index_move(struct batch *batch, struct table_state *table, struct table_index *index,
                enum index_phase phase, struct bytes cursor);
void index_put_row(struct region *region, struct batch *batch, uint32_t table,
                   const struct table_index *index);

/* ---- batch.c ---- */

/* Before the batch is emitted: the rows of the indexes that it touches. */
void index_batch_emit(struct region *region, struct batch *batch);
void index_batch_durable(struct region *region, struct batch *batch);
void index_batch_undo(struct batch *batch);

/* Sets the status that clients see. A transition keeps an index CREATING although it is built. */
void index_show_phase(const struct table *table, uint32_t at, enum index_phase phase,
                      struct index_shown *shown);

#endif
