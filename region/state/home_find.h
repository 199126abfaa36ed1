/* SPDX-License-Identifier: Apache-2.0 */
#ifndef STATE_HOME_FIND_H
#define STATE_HOME_FIND_H

/* Finds an item's home by the rules and the moves of its table. */

#include "region/state/home_tally.h"

struct home_found {
    struct home_table *table;
    struct home_fit fit; /* its home is the one after all moves */
    uint16_t home;       /* the same, but REGION_ID_NONE if that Region has no active replica */
    uint64_t old_homes;  /* the set of Regions from which a move took the item */
    const struct home_move *arrival;   /* the last move that took the item, or NULL */
    const struct home_move *departure; /* the last that took it from this Region, or NULL */
    bool moving;                       /* the move under way takes it */
};

/* False: the table has no rules. */
bool home_find(const struct region *region, const struct table *table, struct bytes item,
               struct home_found *ret);

#endif
