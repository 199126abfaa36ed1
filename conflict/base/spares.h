/* SPDX-License-Identifier: Apache-2.0 */
#ifndef BASE_SPARES_H
#define BASE_SPARES_H

/* Keeps the memory of objects of one size for the next ones. It is for objects that come and go by
 * the dozen: malloc has only seven of a size at hand, and finds the others slowly. AddressSanitizer
 * reports a use of kept memory. A zeroed struct is empty. */

#include <stddef.h>
#include <stdint.h>

enum { SPARES_KEPT_MAX = 256 };

struct spares {
    struct spare *first; /* the last that was given back, which may still be in the cache */
    uint32_t count;
};

/* Memory that is not initialized. All calls on one struct give the same size, at least that of a
 * pointer. */
void *spares_take(struct spares *spares, size_t size);
void spares_give(struct spares *spares, void *at, size_t size);
void spares_deinit(struct spares *spares);

#endif
