/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CONTROL_UPSTREAM_H
#define CONTROL_UPSTREAM_H

/* Decides where a user's proxy may lead. The control API has no password. Where it listens beyond
 * loopback, a proxy to any address would let strangers into this machine and its networks. So an
 * upstream must then be a port that the cluster serves clients on, or one of --allow-port. */

#include "chaos/control/control.h"

/* Finds the address that a proxy with this upstream connects to. False: it is not allowed. */
bool upstream_find_target(const struct control *control, const struct address *upstream,
                          struct address *ret);

/* Returns 0 if the cluster has no load balancer. */
uint16_t upstream_balancer_port(const struct cluster *cluster);

#endif
