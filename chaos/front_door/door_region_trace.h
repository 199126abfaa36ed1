/* SPDX-License-Identifier: Apache-2.0 */
#ifndef FRONT_DOOR_DOOR_REGION_TRACE_H
#define FRONT_DOOR_DOOR_REGION_TRACE_H

/* Fills the members of a trace that are about the loss of a Region: the kinds of that group that
 * fit a call, its parts, the tables without a replica, and the time of retries. */

#include "chaos/front_door/door_trace.h"

struct door_region_trace { /* all zero: empty */
    json_t *singles;       /* the names of tables, as an object's keys */
    struct buf single_text;
    uint64_t *failed_ns; /* by call: when its last try met a dead Region; 0: it did not */
    uint64_t counted_ns; /* retries are counted up to then */
};

/* Also makes it empty. The trace must be restarted too. */
void door_region_trace_deinit(struct door_region_trace *regions);

void door_region_trace_request(struct door_region_trace *regions, struct trace *trace,
                               const struct trace_try *attempt, uint64_t now_ns);
/* `part_count`: of the transaction that it has written; else 0. */
void door_region_trace_response(struct door_region_trace *regions, struct trace *trace,
                                struct trace_try *attempt, uint32_t part_count);
/* The try ends, and its Region is dead or the door fails all tries of its call. */
void door_region_trace_dead(struct door_region_trace *regions, const struct trace *trace,
                            const struct trace_try *attempt, uint64_t now_ns);

#endif
