/* SPDX-License-Identifier: Apache-2.0 */
#ifndef NET_QUERY_H
#define NET_QUERY_H

/* The query of a request's path: `?name=value&name=value`. Nothing is percent-decoded. */

#include "conflict/base/bytes.h"

/* The path without its query. */
struct bytes query_strip(struct bytes path);
/* The first value of this name. BYTES_NONE if the name is absent; an empty value has an address. */
struct bytes query_value(struct bytes path, const char *name);
/* The same for a name that is repeated. The first value has the index 0. */
struct bytes query_value_at(struct bytes path, const char *name, size_t index);

#endif
