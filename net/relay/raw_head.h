/* SPDX-License-Identifier: Apache-2.0 */
#ifndef NET_RELAY_RAW_HEAD_H
#define NET_RELAY_RAW_HEAD_H

/* Reads and changes the bytes of an HTTP/1.1 head that http_parser has accepted. The body may
 * follow it. */

#include "conflict/base/bytes.h"

/* The value of the first such header, in any case. Its `at` is NULL if there is none. */
struct bytes raw_head_find(struct bytes head, const char *name);
/* Moves the beginning of the head to `to`, with one more line. If `last`, the head then says that
 * the connection closes. The rest of `from` is to follow unchanged. */
void raw_head_mark(struct bytes *from, const char *mark, bool last, struct buf *to);
/* Moves a request's header lines to `to`, and adds a load balancer's X-Forwarded- headers. `client`
 * is appended to the request's own X-Forwarded-For. Its own protocol and port stay, because a user
 * can stand in for TLS only with these. */
void raw_head_forward(struct bytes *from, const char *client, uint16_t port, struct buf *to);

#endif
