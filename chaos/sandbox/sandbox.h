/* SPDX-License-Identifier: Apache-2.0 */
#ifndef SANDBOX_SANDBOX_H
#define SANDBOX_SANDBOX_H

/* With --sandbox, the user's commands run in networks that have only loopback, and in which AWS's
 * host names lead to the cluster. Each instance of a service has its own network. All other
 * commands share one.
 *
 * Each function takes a NULL sandbox, which is that of a cluster without the option. */

#include "chaos/base/os/network.h"
#include "chaos/front_door/door.h"

struct evidence;

/* Whether this machine allows a sandbox. If not, `reason` says why, and how to change that. */
bool sandbox_is_allowed(struct buf *reason);
/* Sets cluster->sandbox, if the settings ask for one. `control` is the control API's address.
 * False: `error` says why, and no program may start. sandbox_close is due in both cases. */
[[nodiscard]] bool sandbox_open(struct cluster *cluster, struct door *door,
                                const struct address *control, struct buf *error);
void sandbox_close(struct sandbox *sandbox);

/* Returns the network of the commands that are no instances. */
const struct network_entry *sandbox_entry(const struct sandbox *sandbox);
/* Returns the instances' networks, as struct instances_config has them. */
struct network *sandbox_instance_networks(struct sandbox *sandbox);
/* Returns the source of sockets for a server that may be in any of the networks, or outside. */
struct socket_source *sandbox_sockets(struct sandbox *sandbox);

/* Lets all networks reach a server outside, at the same address. Returns 0 or a negative errno. */
[[nodiscard]] int sandbox_forward(struct sandbox *sandbox, const struct address *address);
void sandbox_end_forward(struct sandbox *sandbox, const struct address *address);
/* Forwards the load balancer, if the cluster has a service. */
[[nodiscard]] bool sandbox_forward_balancer(struct sandbox *sandbox, struct buf *error);

/* The server of all AWS names that the front door lacks, and of the service's own. The tag of each
 * request is a struct door_listener_config. */
struct sandbox_others {
    struct server *server;
    bool (*is_own_host)(void *context, const char *host);
    void *context;
};
[[nodiscard]] bool sandbox_add_others(struct sandbox *sandbox, struct sandbox_others others,
                                      struct buf *error);
/* Whether the caller's further instance has been refused by the Region's DynamoDB. */
bool sandbox_has_refused_further(const struct sandbox *sandbox, const struct region_process *caller,
                                 const struct region_process *region);

/* Whether a program has looked up a name that the sandbox lacks, or called a server outside. */
bool sandbox_has_blocked(const struct sandbox *sandbox);
/* Adds the evidence from which a report makes its notes on the sandbox. */
void sandbox_report(const struct sandbox *sandbox, struct evidence *evidence, uint64_t at_ns);

#endif
