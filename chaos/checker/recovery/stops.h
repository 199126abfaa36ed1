/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CHECKER_RECOVERY_STOPS_H
#define CHECKER_RECOVERY_STOPS_H

/* An index of the stops by Region and time. A run may have thousands of them, and each request
 * looks for its own. Stops of one scope that overlap are one outage. */

#include "chaos/checker/recovery/rto.h"

/* One Region's part of a fault that stops it. */
struct stop {
    uint8_t region;
    uint16_t table;          /* 0: the whole Region */
    uint64_t from_ns, to_ns; /* of the outage; to: UINT64_MAX if it never ended */
};

struct stops {
    struct stop *at; /* one for each outage: by table, Region and start */
    uint32_t count;
    uint64_t regions; /* bits */
};

void stops_init(struct stops *stops, const struct rto_fault *faults, uint32_t fault_count);
void stops_deinit(struct stops *stops);

enum { STOPS_AT_ONCE_MAX = 2 * HISTORY_REGIONS_MAX };
/* Finds the outages that overlap a request, of any Region or its replica of the request's table.
 * Of each it takes the last one. Returns their number, and their indexes in `ret`. */
uint32_t stops_find(const struct stops *stops, const struct history_op *op,
                    uint32_t ret[STOPS_AT_ONCE_MAX]);

/* Whether another Region served the request wholly within the outage. */
static inline bool stop_is_bypassed_by(const struct stop *stop, const struct history_op *op)
{
    return op->region != stop->region && history_writer(op) != stop->region &&
           op->intended_ns >= stop->from_ns && op->return_ns <= stop->to_ns;
}

#endif
