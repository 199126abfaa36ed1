/* SPDX-License-Identifier: Apache-2.0 */
#ifndef NET_MUX_CLIENT_H
#define NET_MUX_CLIENT_H

/* The asking end of a multiplexed connection. The requests of a round leave in one write, and
 * answers come in any order. It never repeats a request, and never connects again. It always reads,
 * so no slow receiver of one answer can hold up another. */

#include "net/client.h"

struct mux_client;
struct mux_request;

/* Takes one descriptor of mux_socket_pair. */
struct mux_client *mux_client_open(struct loop *loop, int fd);
/* Delivers the answers that have come, and fails all other requests. Takes NULL. */
void mux_client_close(struct mux_client *mux);

/* As client_send, for a small POST to "/" with `once` and without a timeout. Returns NULL, and does
 * nothing, for any other call, beyond MUX_STREAMS_MAX, and when the other end has stopped reading.
 */
struct mux_request *mux_send(struct mux_client *mux, const struct client_call *call,
                             void (*done)(void *context, const struct http_answer *answer),
                             void *context);
/* Requests that wait to be written, or for their answers. */
uint32_t mux_request_count(const struct mux_client *mux);
/* Its first byte is written. */
bool mux_is_sent(const struct mux_request *request);
/* done is not called any more. A request that is sent may still be carried out; no other is. */
void mux_cancel(struct mux_request *request);

#endif
