/* SPDX-License-Identifier: Apache-2.0 */
#ifndef LIVE_STATUS_CENSUS_REMAINS_H
#define LIVE_STATUS_CENSUS_REMAINS_H

/* The part of census_conclude that finds a table's survivors and joins their log numbers. */

#include "chaos/live/status/census.h"

struct census_fate {
    uint64_t living;
    bool deleted;
    /* Of a table without holders: each Region's last copy, if a client ended it. */
    const struct census_copy *ended[SCENARIO_REGIONS_MAX];
};

/* The Regions that have the table, if only on their disks. */
uint64_t census_remains_holders(const struct census_table *table, const struct outcome *outcome);
/* All but the items, in the outcome's arena. */
struct remains census_remains(const struct census *census, const struct census_table *table,
                              const struct census_fate *fate, struct outcome *outcome);

#endif
