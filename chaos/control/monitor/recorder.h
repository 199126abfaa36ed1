/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CONTROL_MONITOR_RECORDER_H
#define CONTROL_MONITOR_RECORDER_H

/* What `tidemark up` remembers so that it can be judged like a chaos run: a replica history,
 * samples, faults and losses. A cluster may run for days, so each of them has a limit. Beyond it
 * the oldest part goes, and a report that reaches so far back says that it is not complete. */

struct control;
struct door;

/* Called before the Regions start. It is closed after they have ended, or when a reset begins. */
struct recorder *recorder_open(struct control *control, struct door *door);
void recorder_close(struct recorder *recorder);

#endif
