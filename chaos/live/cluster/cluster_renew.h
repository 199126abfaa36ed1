/* SPDX-License-Identifier: Apache-2.0 */
#ifndef LIVE_CLUSTER_CLUSTER_RENEW_H
#define LIVE_CLUSTER_CLUSTER_RENEW_H

/* What a reset does to struct cluster, in three steps (baseline.c). The first two are called while
 * cluster->resetting is set. */

#include "chaos/live/cluster/cluster.h"

/* Kills all processes and ends all waits. cluster->changed tells of each process that has ended. */
void cluster_renew_begin(struct cluster *cluster);
/* No process runs, and the baseline's files are back. Makes the cluster as cluster_init would, but
 * keeps its Regions and ports. The links hold new connections back. False: error says why. */
bool cluster_renew(struct cluster *cluster, struct buf *error);
/* The Regions have started: the links let their connections through. */
void cluster_renew_end(struct cluster *cluster);

#endif
