/* SPDX-License-Identifier: Apache-2.0 */
#ifndef SIM_CORE_LOW_CAPACITY_H
#define SIM_CORE_LOW_CAPACITY_H

/* One seed in sixteen declares capacity, and gives its table fewer write units than its clients
 * want. Then requests are throttled and replication waits amid the faults. */

#include "region/op/op.h"

enum { LOW_CAPACITY_SEEDS_APART = 16, LOW_CAPACITY_SEED_FIRST = 5 };

/* Write units a second. 0: the seed's capacity is off. */
static inline uint64_t low_capacity_write_units(uint64_t seed)
{
    return seed % LOW_CAPACITY_SEEDS_APART == LOW_CAPACITY_SEED_FIRST
               ? 10 + seed / LOW_CAPACITY_SEEDS_APART % 40
               : 0;
}

/* Gives these units to a CreateTable of an on-demand table, and returns it. */
static inline struct op *low_capacity_limit_table(struct op *create, uint64_t seed)
{
    create->control->limits.write_max = (int64_t)low_capacity_write_units(seed);
    create->control->limits_given = low_capacity_write_units(seed) > 0;
    return create;
}

#endif
