/* SPDX-License-Identifier: Apache-2.0 */
#ifndef NET_SOCKET_SOURCE_H
#define NET_SOCKET_SOURCE_H

/* Supplies the sockets of outgoing connections whose server is in another network namespace. */

struct sockaddr;

struct socket_source {
    /* Returns a TCP socket that is not connected yet, or a negative errno. */
    int (*open)(struct socket_source *source, const struct sockaddr *to);
};

#endif
