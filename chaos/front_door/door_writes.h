/* SPDX-License-Identifier: Apache-2.0 */
#ifndef FRONT_DOOR_DOOR_WRITES_H
#define FRONT_DOOR_DOOR_WRITES_H

/* Follows a run's writes to eventual global tables, for struct call_replication. It finds the
 * writes that a later call in another Region could notice, and those that conflict. */

#include "chaos/cluster/cluster.h"
#include "chaos/front_door/door_trace.h"

enum { DOOR_WRITES_MAX = DOOR_SET_MAX }; /* items written in a run; later ones are not followed */

struct door_writes { /* all zero: empty */
    struct run_write *at;
    uint32_t count, cap;
    uint64_t origins; /* one bit for the id of each Region that has written */
    /* Sets of door_set.h, whose values are indexes of `at` plus 1. */
    json_t *winners; /* items -> the write with the highest version */
    json_t *unread;  /* table, origin and change -> the newest write that no page has noticed */
};

/* Also makes it empty. */
void door_writes_deinit(struct door_writes *writes);
/* Takes a try that its Region has answered. */
void door_writes_note(struct door_writes *writes, struct door_trace *trace,
                      const struct trace_try *attempt, struct cluster *cluster);

#endif
