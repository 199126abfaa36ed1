/* SPDX-License-Identifier: Apache-2.0 */
#ifndef POSTGRESQL_PG_SUPERVISOR_H
#define POSTGRESQL_PG_SUPERVISOR_H

/* The process above all managers and servers of a run. It makes their temporary directory, runs
 * initdb once, and starts a manager for each plan. Then it sleeps on a pipe, which the harness
 * closes at the end, or the kernel when the harness is killed. The supervisor then kills all
 * processes below it, stopped ones too, and removes their shared memory and the directory. */

#include "chaos/postgresql/manager.h"

struct pg_supervisor {
    pid_t pid; /* 0: none was started */
    int fd;
};

/* What goes wrong later is reported on the plans' sockets. False: `error` says why. */
bool pg_supervisor_start(struct pg_supervisor *supervisor, const struct pg_programs *programs,
                         const struct pg_plan *plans, uint32_t plan_count, struct buf *error);
/* Returns when nothing is left. */
void pg_supervisor_end(struct pg_supervisor *supervisor);

#endif
