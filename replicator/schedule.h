/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REPLICATOR_SCHEDULE_H
#define REPLICATOR_SCHEDULE_H

/* Makes a partition's log lag, as on AWS. The partition ships to each peer at times of its own, so
 * writes of different partitions arrive in any order. Only the log waits: heartbeats,
 * acknowledgements, snapshots and rows of the ledger do not. */

#include "replicator/replicator.h"

enum { SCHEDULE_MS_MAX = 3600000 };

struct schedule {
    uint32_t lag_ms;   /* the mean wait of a write; a single one waits 1/6 to 2 times as long */
    uint32_t extra_ms; /* added to each wait */
    bool waived;       /* writes do not wait, and their lag is not measured */
};

/* Between steps. It also applies to the writes that wait already. Ignores a peer that is no
 * member. */
void schedule_set(struct replica *replica, uint16_t peer, struct schedule schedule);

#endif
