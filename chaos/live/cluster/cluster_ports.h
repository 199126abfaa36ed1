/* SPDX-License-Identifier: Apache-2.0 */
#ifndef LIVE_CLUSTER_CLUSTER_PORTS_H
#define LIVE_CLUSTER_CLUSTER_PORTS_H

/* Makes Regions and links, and takes their ports. For cluster.c and on_demand.c. */

#include "chaos/live/cluster/cluster.h"

/* Appends a dead Region without ports and links. The cluster has room for it. */
struct region_process *cluster_append_region(struct cluster *cluster, uint16_t region,
                                             bool witness);
/* The port that follows those of the Regions before it; 0: any will do. */
uint16_t region_usual_port(const struct region_process *region);
/* Takes the Region's port for clients; 0: any. Returns 0 or a negative errno. */
int region_hold_port(struct region_process *region, uint16_t port);
/* Links the Regions from `first` on with each other and with all before them. Takes any free ports,
 * so it comes after the ports that the user has chosen. */
bool cluster_link_regions(struct cluster *cluster, uint32_t first, struct buf *error);
/* Frees the last Region and its links. Its process has ended, or has never run. */
void cluster_drop_region(struct cluster *cluster);
void region_release(struct region_process *region);

#endif
