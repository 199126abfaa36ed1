/* SPDX-License-Identifier: Apache-2.0 */
#ifndef PROCESS_DRIVER_HOME_HEADERS_H
#define PROCESS_DRIVER_HOME_HEADERS_H

/* The headers that tell a client that it wrote to another Region than the item's home. */

#include "net/server.h"
#include "region/op/op.h"

enum { HOME_HEADERS_MAX = 2 };

/* Of a finished operation. Returns how many there are; their values are in its arena. */
uint32_t home_headers(const struct op *op, struct http_header *to);

#endif
