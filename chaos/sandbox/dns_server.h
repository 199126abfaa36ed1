/* SPDX-License-Identifier: Apache-2.0 */
#ifndef SANDBOX_DNS_SERVER_H
#define SANDBOX_DNS_SERVER_H

/* Serves DNS over UDP and TCP. A client needs no second try, because each response fits a datagram.
 * But some ask only over TCP, such as glibc with `use-vc`. */

#include <uv.h>

#include "chaos/sandbox/dns.h"

/* A further connection closes the one that has been idle for longest. */
enum { DNS_CONNECTIONS_MAX = 32 };

struct dns_server;

struct dns_server_config {
    uv_loop_t *loop;
    int udp_fd, tcp_fd; /* bound; the server takes them */
    struct dns_result (*resolve)(void *context, const struct dns_query *query);
    void *context;
};

struct dns_server *dns_server_open(const struct dns_server_config *config);
/* Takes NULL. */
void dns_server_close(struct dns_server *server);

#endif
