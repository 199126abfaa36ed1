/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CLUSTER_POSITIONS_WAIT_H
#define CLUSTER_POSITIONS_WAIT_H

/* Asks the running Regions for their positions, once or until a goal is reached. The first answer
 * of each source is noted and later writes do not count, so a wait also ends under load. A source
 * that is dead or paused is noted when it answers again. */

#include "chaos/cluster/cluster.h"
#include "chaos/cluster/status/positions.h"

/* For one Region's answer. A wait can pass its timeout by so much. */
enum { POSITIONS_ANSWER_MS_MAX = 5000 };

struct positions_result { /* borrowed for the callback */
    const struct positions *noted, *now;
    struct positions_gap gap; /* not closed: the time ran out, or the client has gone */
    uint64_t waited_ms;
};

/* Comes exactly once. `result` is NULL if the cluster is stopping or being reset; only then can it
 * come from within the call that asks. */
typedef void positions_done(void *context, const struct positions_result *result);

/* One sample, in result->now. */
void positions_ask(struct cluster *cluster, positions_done *done, void *context);
void positions_ask_after(struct cluster *cluster, uint64_t pause_ms, positions_done *done,
                         void *context);
/* Asks at least once. The goal is copied with its text. The wait ends early if the client of
 * `exchange` hangs up; that may be NULL, and must not be answered before `done`. If the goal names
 * a table, the Regions are asked for that table alone. */
void positions_wait(struct cluster *cluster, const struct positions_goal *goal, uint64_t timeout_ms,
                    const struct exchange *exchange, positions_done *done, void *context);
/* The same for all tables, and for all Regions that are not forgotten. */
void positions_wait_all(struct cluster *cluster, uint64_t timeout_ms, positions_done *done,
                        void *context);
/* For a stop or a reset: ends all waits. */
void positions_stop(struct cluster *cluster);

#endif
