/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CONTROL_MONITOR_HOME_POLL_H
#define CONTROL_MONITOR_HOME_POLL_H

/* Asks the Regions for their counts of writes by home rules. A Region that is dead or paused has
 * them in its store. A copy of that store is read, so that a report neither changes the store nor
 * delays a restart. A store in PostgreSQL cannot be copied so. */

#include "chaos/cluster/region_call.h"

enum { HOME_POLL_MS_MAX = 20000 };

struct home_poll {
    struct region_calls calls;
    json_t *response[CLUSTER_MAX]; /* by Region; NULL: it gave no good answer */
    json_t *late[CLUSTER_MAX];
    char *late_path; /* NULL: they are not asked for */
    struct copy_read *reads[CLUSTER_MAX];
    uint32_t read_count;                  /* of those under way */
    void (*done)(struct home_poll *poll); /* may be set after home_poll_ask */
};

/* Asks all running Regions. With `rows`, also for their strays and late writes since that time, and
 * it reads the stores of the others. */
void home_poll_ask(struct home_poll *poll, struct cluster *cluster, bool rows, uint64_t since_ms);
bool home_poll_is_open(const struct home_poll *poll);
/* Cancels the questions, and drops the answers. */
void home_poll_end(struct home_poll *poll);

#endif
