/* SPDX-License-Identifier: Apache-2.0 */
#ifndef STATE_RANGE_H
#define STATE_RANGE_H

/* Key ranges stand for AWS's partitions. Cuts divide each of a table's fixed partitions into
 * ranges. A cut is the first row key of its range, and gives it the next ordinal for ever.
 *
 *      row keys of a partition   |------ 0 ------|-- 2 --|---------- 1 ----------|
 *
 * Cuts belong to one Region, move no rows, and are never removed. data/cut.h makes them. */

#include "region/state/state.h"

enum { RANGES_MAX = 16 }; /* of one partition */

struct range_id {
    uint32_t partition;
    uint32_t ordinal; /* 0: the range with which the partition begins */
};

enum cut_cause { CUT_COMMAND, CUT_THROUGHPUT, CUT_HEAT, CUT_SIZE, CUT_CAUSES };

struct cut {
    struct buf key;
    uint64_t since; /* streams show it in generations that begin at this record or later */
    uint64_t batch; /* the id of the batch that writes it */
    enum cut_cause cause;
};

struct cuts {
    uint32_t durable, emitted; /* numbers of ranges; a cut holds once it is durable */
    struct cut at[RANGES_MAX]; /* by ordinal; the first has an empty key */
};

static inline uint32_t range_count_in(const struct partition *partition)
{
    return partition->cuts ? partition->cuts->durable : 1;
}

static inline uint32_t range_count(const struct table_state *table)
{
    return table->d.table.partition_count + table->cut_count;
}

/* Rises with each cut. */
static inline uint32_t range_map_version(const struct table_state *table)
{
    return table->cut_count;
}

/* `key` is a row key, or any front part of one. */
struct range_id range_of(const struct table_state *table, struct bytes key);
/* Where the page of a planned Query or Scan begins, as a key for range_of. It may lie in the
 * operation's arena. A global index has no ranges, so the key of its page means nothing. */
struct bytes range_page_key(const struct op *op);
/* The nearest cut that may lie before a row key. A local index keeps item collections whole. */
struct bytes range_cut_before(const struct table_state *table, struct bytes key);
/* Visits the ranges in the order of their keys:
 *     struct range_id id = {0};
 *     do ... while (range_next(table, &id)); */
bool range_next(const struct table_state *table, struct range_id *id);

/* The next functions go by the partition's first `count` ranges, an earlier or a coming map. */

uint32_t range_ordinal(const struct partition *partition, uint32_t count, struct bytes key);
/* Empty for ordinal 0. */
struct bytes range_first_key(const struct partition *partition, uint32_t ordinal);

struct range_hashes {
    uint64_t first, last; /* equal for a range within one item collection */
};
struct range_hashes range_hashes(const struct partition *partition, uint32_t count,
                                 uint32_t ordinal);

#endif
