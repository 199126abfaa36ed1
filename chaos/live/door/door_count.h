/* SPDX-License-Identifier: Apache-2.0 */
#ifndef LIVE_DOOR_DOOR_COUNT_H
#define LIVE_DOOR_DOOR_COUNT_H

/* Grades each request of the front door (chaos/journal/quality.h), and counts it in the cluster's
 * traffic. In `tidemark up` a successful request is counted without a look at its tail or body. */

#include "chaos/journal/row.h"
#include "chaos/live/cluster/traffic.h"

struct door_counter {
    struct traffic *traffic;
    /* Whether strong reads are told from eventual ones, and `tables` from other tables. */
    bool detailed;
    const char *const *tables; /* the names of those that count; none: all do */
    uint32_t table_count;
};

/* What the door has of a request that is over. With the journal off there is no tail. */
struct door_seen {
    const struct journal_row *row;
    uint32_t region;
    struct bytes request, answer, tail;
};

void door_count(const struct door_counter *counter, const struct door_seen *seen);

#endif
