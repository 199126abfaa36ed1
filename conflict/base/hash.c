/* SPDX-License-Identifier: Apache-2.0 */
/* The one copy of xxHash. With XXH_INLINE_ALL, each file that hashes would compile its own. */

#define XXH_STATIC_LINKING_ONLY
#define XXH_IMPLEMENTATION
#include "conflict/base/hash.h"
