/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REGION_HOLDING_H
#define REGION_HOLDING_H

/* Which writes a read of the store shows between two steps. Batches in flight may be in the store
 * or not, so the answer has two bounds. */

#include "region/table/table.h"

/* The one log of a strong partition stands in the vectors as the log of its first member. */
struct partition_holding {
    struct vv least, most;
    bool unsure; /* the bounds may be wrong, as during a snapshot */
};

struct partition_holding holding_of_partition(const struct table *table, uint16_t own,
                                              uint32_t index);

/* A name that the replicas of a table share, and that a later table of its name lacks. Not 0. */
uint64_t holding_family(const struct table *table);
/* Likewise for the logs of its consensus groups in one epoch. */
uint64_t holding_strong_log(const struct table *table, uint32_t epoch);

#endif
