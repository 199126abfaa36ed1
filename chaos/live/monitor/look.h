/* SPDX-License-Identifier: Apache-2.0 */
#ifndef LIVE_MONITOR_LOOK_H
#define LIVE_MONITOR_LOOK_H

/* Reads the rows of the items that a live report has questions about, from every Region that serves
 * their table. An item counts as read only if all of these Regions have answered. */

#include "chaos/judge/outcome.h"
#include "chaos/live/cluster/cluster.h"

enum { LOOK_ITEMS_MAX = 100000, LOOK_MS_MAX = 10000 };

struct look;

/* Finds the questions. It does no I/O, and may run on any thread. NULL: there are none. */
struct look *look_new(struct outcome *outcome);
/* Fills outcome->readings, and then calls `done`; perhaps from within this call. */
void look_begin(struct look *look, struct cluster *cluster, void (*done)(void *context),
                void *context);
/* Gives up, if it is not done. Takes NULL. */
void look_free(struct look *look);

#endif
