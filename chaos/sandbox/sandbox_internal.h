/* SPDX-License-Identifier: Apache-2.0 */
#ifndef SANDBOX_SANDBOX_INTERNAL_H
#define SANDBOX_SANDBOX_INTERNAL_H

/* Holds what the files of the sandbox share. */

#include "chaos/front_door/door_endpoint.h"
#include "chaos/sandbox/dns_server.h"
#include "chaos/sandbox/sandbox.h"

/* The networks of the instances come first, by the index of their Region. Those of the further
 * instances follow. */
enum { SANDBOX_SHARED = 2 * SERVICE_REGIONS_MAX, SANDBOX_NETWORKS };
enum { SANDBOX_MISSED_MAX = 32 }; /* the unknown names that are kept, and the refused ports */

/* 127.53.0.N is DynamoDB in the Region with the id N, 127.53.1.1 has the services of chaos/aws,
 * 127.53.1.2 has all others and the user's own, and 127.53.2.N is the host of the Nth allowed port.
 */
enum {
    SANDBOX_REGIONS_IP = 0x7f350000,
    SANDBOX_SERVICES_IP = 0x7f350101,
    SANDBOX_OTHERS_IP = 0x7f350102,
    SANDBOX_HOSTS_IP = 0x7f350201
};
#define SANDBOX_RESOLVER_HOST "127.0.0.1"

struct resolver { /* of one network */
    struct sandbox *sandbox;
    uint32_t network;
    struct dns_server *server;
};

struct sandbox {
    struct cluster *cluster;
    struct door *door;
    char *directory;
    struct network networks[SANDBOX_NETWORKS];
    struct resolver resolvers[SANDBOX_NETWORKS];
    struct reset_watch *reset_watches[SANDBOX_NETWORKS][2]; /* of IPv4 and IPv6; may be NULL */
    struct door_listener_config others[SANDBOX_NETWORKS];   /* the tags of SANDBOX_OTHERS_IP */
    struct sandbox_others of_others;
    struct descriptor_claim reserve;
    uint32_t region_count;     /* of the cluster's first Regions, which have their listeners */
    struct proxy_set forwards; /* apart from the cluster's proxies, which users can change */
    struct socket_source sockets;
    json_t *unknown_names, *refused_ports; /* the monotonic time of the last try, oldest first */
    uint64_t lookup_ns[SANDBOX_NETWORKS][CLUSTER_MAX];  /* the last of each Region's DynamoDB */
    uint64_t failed_lookup_ns[CLUSTER_MAX];             /* the last, by the index of the Region */
    uint64_t refusal_ns[SANDBOX_NETWORKS][CLUSTER_MAX]; /* the last that the journal has got */
};

/* sandbox.c: gives each Region that lacks them its listeners in all networks. */
[[nodiscard]] bool sandbox_add_regions(struct sandbox *sandbox, struct buf *error);
/* Returns the Region whose instance runs in this network. NULL: it is the shared one. */
struct region_process *sandbox_caller(const struct sandbox *sandbox, uint32_t network);
/* files.c: sets sandbox->directory, and writes the files that programs need there. */
[[nodiscard]] bool sandbox_write_files(struct sandbox *sandbox, struct buf *error);
/* resolver.c: returns the address that stands for an allowed host inside; or 0. */
uint32_t sandbox_find_host(const struct sandbox *sandbox, const char *name);
/* Answers a query to the struct resolver in `context`. */
struct dns_result sandbox_resolve(void *context, const struct dns_query *query);
/* report.c: adds a name or a port to those that programs have missed. */
void sandbox_note_missed(json_t *missed, const char *name);
/* refused_ports.c. NULL: the machine lacks that family, or allows no raw socket. */
struct reset_watch *reset_watch_open(struct sandbox *sandbox, struct network *network, int family);
void reset_watch_close(struct reset_watch *watch);

#endif
