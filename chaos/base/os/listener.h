/* SPDX-License-Identifier: Apache-2.0 */
#ifndef BASE_OS_LISTENER_H
#define BASE_OS_LISTENER_H

/* Opens a server of the harness: the front door or the control API. */

#include <stddef.h>

#include "net/server.h"

/* As server_listen, for a numeric address, and on ::1 too where net/server.h says so.
 * Warns on standard error if another program has the port on ::1. */
struct server *listener_open(struct loop *loop, const char *address,
                             const struct server_limits *limits, const struct server_tls *tls,
                             const struct server_handler *handler, char *error, size_t error_len);

#endif
