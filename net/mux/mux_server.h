/* SPDX-License-Identifier: Apache-2.0 */
#ifndef NET_MUX_SERVER_H
#define NET_MUX_SERVER_H

/* The answering end of a multiplexed connection. It hands each request to a server's handler, and
 * to the handler each stream looks like a connection of its own. The answers of a round leave in
 * one write. Long answers go piece by piece, and shorter ones pass them.
 *
 * A small request can ask for a large answer, so only MUX_WORKING_MAX requests are worked on at
 * once. A request that has no answer when the handler falls idle is waiting for something else,
 * such as a lease. It no longer counts, and so it delays no other. */

#include "net/server.h"

enum { MUX_WORKING_MAX = 128 };

struct mux_server;

/* Takes one descriptor of mux_socket_pair. NULL: it is no such descriptor. */
struct mux_server *mux_server_open(struct loop *loop, int fd, struct server *server);
/* For the end of each round's hook. `idle`: the handler has nothing to do now. Returns whether the
 * next round must begin at once. */
bool mux_server_round(struct mux_server *mux, bool idle);
/* A handler can make long answers faster than they leave. While many wait, it should rest until
 * this time, or they would soon be refused. That time passes if the other end does not read. 0: few
 * wait. */
uint64_t mux_server_congested_until(const struct mux_server *mux);
/* Later writes of the other end fail. What it has written is still served. */
void mux_server_drain(struct mux_server *mux);
/* No request is left, and no more can come. */
bool mux_server_is_drained(const struct mux_server *mux);
/* The handler must have answered or aborted all requests. Takes NULL. */
void mux_server_close(struct mux_server *mux);

#endif
