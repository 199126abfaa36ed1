/* SPDX-License-Identifier: Apache-2.0 */
/* The port is held first, so that port 0 gives one that is free on both addresses. */

#include "chaos/base/os/listener.h"

#include <stdio.h>

#include "chaos/base/os/address.h"

struct server *listener_open(struct loop *loop, const char *address,
                             const struct server_limits *limits, const struct server_tls *tls,
                             const struct server_handler *handler, char *error, size_t error_len)
{
    struct address_hold hold = ADDRESS_HOLD_NONE;
    struct address held;
    char chosen[ADDRESS_MAX];
    if (address_parse(bytes_text(address), &held) && held.port == 0 &&
        address_hold_both(&held, &hold) == 0) {
        address_print(&held, chosen);
        address = chosen;
    }
    struct server *server = server_listen(loop, address, limits, tls, handler, error, error_len);
    if (server != NULL && !server_add_ipv6_loopback(server))
        fprintf(stderr, "tidemark: another program listens on [::1]:%u: use 127.0.0.1\n",
                server_port(server));
    address_release(&hold);
    return server;
}
