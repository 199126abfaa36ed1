/* SPDX-License-Identifier: Apache-2.0 */
#ifndef BASE_HASH_H
#define BASE_HASH_H

/* The functions of xxHash. hash.c compiles them from the library's header, so the programs need no
 * shared library for them. Their symbols have a prefix, as other libraries bring copies too. */

#define XXH_NAMESPACE base_
#include <xxhash.h>

#endif
