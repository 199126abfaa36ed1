/* SPDX-License-Identifier: Apache-2.0 */
#ifndef NET_MUX_SERVER_H
#define NET_MUX_SERVER_H

/* The answering end of a multiplexed connection. It hands each request to a server's handler, and
 * to the handler each stream looks like a connection of its own. The answers of a round leave in
 * one write. Long answers go piece by piece, and shorter ones pass them.
 *
 * A small request can cause much work, and a burst of them can overflow the queues behind the
 * handler. So only MUX_WORKING_MAX are worked on at once. Requests that are held no longer count,
 * and so they delay no other. They are held if the handler is idle, and either holds requests on
 * purpose or has been given none for MUX_HELD_NS. */

#include "net/server.h"

enum { MUX_WORKING_MAX = 256, MUX_WAITING_MAX = 768, MUX_HELD_NS = 1000 * 1000 * 1000 };

struct mux_server;

/* Takes one descriptor of mux_socket_pair. NULL: it is no such descriptor. */
struct mux_server *mux_server_open(struct loop *loop, int fd, struct server *server);
/* For the end of each round's hook. The handler is idle until next_ns. `holds`: it holds requests
 * on purpose. Returns next_ns, or an earlier time for the next round. */
uint64_t mux_server_round(struct mux_server *mux, uint64_t next_ns, bool holds);
/* So many requests wait in the handler without costing it work. Up to MUX_WAITING_MAX of them do
 * not count as worked on. Both limits together fit into the queue of one strong partition. */
void mux_server_note_waiting(struct mux_server *mux, uint32_t count);
/* While long answers wait to leave, the handler should begin no other. Returns when that ends at
 * the latest, because the other end does not read. 0: few wait. */
uint64_t mux_server_backlog_end(const struct mux_server *mux);
/* A handler can make long answers faster than they leave. While many wait, it must rest, or they
 * would soon be refused. This call then takes the place of its round, and returns when to call
 * again. 0: it need not rest, or the other end does not read. */
uint64_t mux_server_rest(struct mux_server *mux);
/* Later writes of the other end fail. What it has written is still served. */
void mux_server_drain(struct mux_server *mux);
/* No request is left, and no more can come. */
bool mux_server_is_drained(const struct mux_server *mux);
/* The handler must have answered or aborted all requests. Takes NULL. */
void mux_server_close(struct mux_server *mux);

#endif
