/* SPDX-License-Identifier: Apache-2.0 */
#ifndef SIM_CORE_TIGHT_H
#define SIM_CORE_TIGHT_H

/* One seed in sixteen declares capacity, and gives its table fewer write units than its clients
 * want. Then requests are throttled and replication waits amid the faults. */

#include "region/op/op.h"

enum { TIGHT_SEEDS_APART = 16, TIGHT_SEED_FIRST = 5 };

/* Write units a second. 0: the seed's capacity is off. */
static inline uint64_t tight_write_units(uint64_t seed)
{
    return seed % TIGHT_SEEDS_APART == TIGHT_SEED_FIRST ? 10 + seed / TIGHT_SEEDS_APART % 40 : 0;
}

/* Gives these units to a CreateTable of an on-demand table, and returns it. */
static inline struct op *tight_limit_table(struct op *create, uint64_t seed)
{
    create->control->limits.write_max = (int64_t)tight_write_units(seed);
    create->control->limits_given = tight_write_units(seed) > 0;
    return create;
}

#endif
