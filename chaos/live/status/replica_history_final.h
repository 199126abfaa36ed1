/* SPDX-License-Identifier: Apache-2.0 */
#ifndef LIVE_STATUS_REPLICA_HISTORY_FINAL_H
#define LIVE_STATUS_REPLICA_HISTORY_FINAL_H

/* The part of replica_history_conclude that finds a table's survivors and joins their log numbers.
 */

#include "chaos/live/status/replica_history.h"

struct replica_history_fate {
    uint64_t living;
    bool deleted;
    /* Of a table without holders: each Region's last copy, if a client ended it. */
    const struct replica_copy *ended[SCENARIO_REGIONS_MAX];
};

/* The Regions that have the table, if only on their disks. */
uint64_t replica_history_final_holders(const struct replica_table *table,
                                       const struct outcome *outcome);
/* All but the items, in the outcome's arena. */
struct final_state replica_history_final(const struct replica_history *replicas,
                                         const struct replica_table *table,
                                         const struct replica_history_fate *fate,
                                         struct outcome *outcome);

#endif
