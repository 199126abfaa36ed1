/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CLUSTER_WIPE_H
#define CLUSTER_WIPE_H

/* Deletes the data of a Region, on either engine, and notes the event. If the cluster has home
 * rules, the counts of the store are read first (homes.h). */

#include "chaos/cluster/cluster.h"

/* `failure` is NULL if the data is deleted. */
typedef void wipe_done(void *context, const char *failure);

/* The Region is dead or has been killed. `command` is that of the event, and is copied. `done`
 * comes exactly once, and may come from within this call. */
void wipe_begin(struct region_process *region, const char *command, wipe_done *done, void *context);
/* Has the Region started once its counts are read. False: no read holds a start back. */
bool wipe_defer_start(struct region_process *region);
/* For a stop or a reset. cluster->changed tells when each erase or read of a store has ended. */
void wipe_stop(struct cluster *cluster);

#endif
