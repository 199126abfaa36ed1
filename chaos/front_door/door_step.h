/* SPDX-License-Identifier: Apache-2.0 */
#ifndef FRONT_DOOR_DOOR_STEP_H
#define FRONT_DOOR_DOOR_STEP_H

/* Keeps replication in step with a program: it waits until eventually consistent reads show a write
 * in each running Region. It does not wait for a Region that a fault of a process or link keeps the
 * write from. Any other cause, such as lost messages, meets a time limit. */

#include "chaos/cluster/cluster.h"
#include "region/api/harness/tail.h"

/* One item that a request has written to a global table. */
struct item_write {
    char table[TABLE_NAME_MAX + 1];
    uint32_t partition;
    struct version version;
    bool strong;
};

struct door_step {
    struct cluster *cluster;
    struct list waits;
    /* By the index of the Region that was written: a bit for each Region whose last wait has met
     * the limit. The next limit is short then, or each write would pay for the same fault. */
    uint32_t lagging[CLUSTER_MAX];
};

/* Appends the write to a JSON array, as a Region's routes /tidemark/replication-* take it. */
void door_step_name(const struct item_write *write, json_t *to);

/* Whether the write is to arrive in this Region: no fault of a process or link keeps it away. */
bool door_step_reaches(const struct item_write *write, const struct region_process *region);

void door_step_init(struct door_step *step, struct cluster *cluster);
/* `writes` are borrowed for this call only. `done` may come from within it. If the wait is
 * cancelled, `done` does not come. */
void door_step_wait(struct door_step *step, const struct region_process *written,
                    const struct item_write *writes, uint32_t count, void (*done)(void *context),
                    void *context);
/* Cancels the waits with this context; NULL: all. */
void door_step_cancel(struct door_step *step, const void *context);

#endif
