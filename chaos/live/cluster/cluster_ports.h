/* SPDX-License-Identifier: Apache-2.0 */
#ifndef LIVE_CLUSTER_CLUSTER_PORTS_H
#define LIVE_CLUSTER_CLUSTER_PORTS_H

/* Makes sites and links, and takes their ports. For cluster.c and newcomers.c. */

#include "chaos/live/cluster/cluster.h"

/* Appends a dead site without ports and links. The cluster has room for it. */
struct site *cluster_append_site(struct cluster *cluster, uint16_t region, bool witness);
/* The port that follows those of the sites before it; 0: any will do. */
uint16_t site_usual_port(const struct site *site);
/* Takes the site's port for clients; 0: any. Returns 0 or a negative errno. */
int site_hold_port(struct site *site, uint16_t port);
/* Links the sites from `first` on with each other and with all before them. Takes any free ports,
 * so it comes after the ports that the user has chosen. */
bool cluster_link_sites(struct cluster *cluster, uint32_t first, struct buf *error);
/* Frees the last site and its links. Its process has ended, or has never run. */
void cluster_drop_site(struct cluster *cluster);
void site_release(struct site *site);

#endif
