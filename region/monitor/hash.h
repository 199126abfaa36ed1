/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REGION_MONITOR_HASH_H
#define REGION_MONITOR_HASH_H

/* uthash, with the hash function that the Region's other tables use. */

#include "conflict/base/hash.h"

#ifndef HASH_FUNCTION
#define HASH_FUNCTION(at, len, to) ((to) = (unsigned)XXH3_64bits((at), (len)))
#endif
#include <uthash.h>

#endif
