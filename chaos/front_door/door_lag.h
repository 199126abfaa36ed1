/* SPDX-License-Identifier: Apache-2.0 */
#ifndef FRONT_DOOR_DOOR_LAG_H
#define FRONT_DOOR_DOOR_LAG_H

/* Carries out the faults lag and overtaken, and finds the call that misses a late write.
 *
 * A log is sent in order, so holding one write would also hold the others that happen to share its
 * partition. Instead all logs lag while any write is late, and the door itself delivers the writes
 * that are not late:
 *
 *   a late write     origin ------------- its log, after the lag -------------> peers
 *   any other        origin -> the door -> peers, before its client has the response
 *
 * A late write is thus really absent elsewhere: for reads, conditions, indexes, streams and
 * `wait converged`. Later writes to its partition key stay behind it. */

struct door;
struct door_lag;
struct door_try;

struct door_lag *door_lag_new(struct door *door);
void door_lag_free(struct door_lag *lag);

/* The stages LAGGING and DELIVERING. Each calls door_try_go_on, now or later. */
void door_lag_before(struct door_lag *lag, struct door_try *attempt);
void door_lag_after(struct door_lag *lag, struct door_try *attempt);
/* Cancels what the try waits for, in whatever stage. */
void door_lag_end(struct door_lag *lag, struct door_try *attempt);

/* Lets all late writes replicate now. */
void door_lag_release(struct door_lag *lag);
/* Forgets the late writes, for a reset. All tries have ended. */
void door_lag_reset(struct door_lag *lag);

#endif
