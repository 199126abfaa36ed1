/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REGION_POSTGRESQL_LEASE_H
#define REGION_POSTGRESQL_LEASE_H

/* The right to answer from a Region's rows. It is an advisory lock, held by a session that the
 * server ends after LEASE_SILENCE_MS without a statement. A thread sends one each second. The
 * process ends LEASE_MS after it sent the last one that was answered, which is before the server
 * frees the lock. The thread also notes whether the server names standbys, and logs a group that
 * waits. */

#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>

#include "region/process/postgresql/deadline.h"
#include "region/process/postgresql/session.h"

enum { LEASE_RENEWAL_MS = 1000, LEASE_MS = 4000, LEASE_SILENCE_MS = 5000 };

struct lease {
    const struct session_source *source;
    uint32_t host, timeline;         /* of struct server_choice */
    int64_t owner;                   /* a random number for this process, above 0 */
    uint64_t taken_ms;               /* by deadline_now_ms; not before the server gave the lock */
    PGconn *session;                 /* the thread's */
    atomic_bool has_standby;         /* synchronous_standby_names is not empty */
    _Atomic uint64_t group_began_ms; /* the storage thread sets it; 0: no group is under way */
    struct deadline deadline;
    pthread_t thread;
    sem_t stop;
};

/* Finds the server and takes the lock. While there is no server, or another process has the lock,
 * it asks again for some seconds, and then ends the process. `first_start`: this data directory has
 * never reached a server, so a refused login is taken for a mistake that only a person can mend.
 * Call it on the loop's thread. The lease must not move in memory. */
void lease_take(struct lease *lease, const struct session_source *source, uint32_t timeline_seen,
                bool first_start);
/* A further session with the same server. A failure ends the process. */
PGconn *lease_connect(const struct lease *lease);
/* How long the group under way has waited for the server; 0: less than a few seconds. */
uint64_t lease_group_wait_ms(const struct lease *lease);
void lease_release(struct lease *lease);

#endif
