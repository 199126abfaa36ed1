/* SPDX-License-Identifier: Apache-2.0 */
#ifndef BASE_ARRAY_H
#define BASE_ARRAY_H

/* Grows arrays on the heap. The owner keeps the pointer, the count and the capacity, which begin
 * as zeros, and frees the pointer. */

#include <stdint.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

/* Returns the array with room for one more element than `count`. */
static inline void *array_grow(void *at, uint64_t count, uint32_t *cap, size_t size)
{
    if (count < *cap)
        return at;
    check(*cap <= UINT32_MAX / 2);
    *cap = *cap == 0 ? 16 : 2 * *cap;
    return xrealloc(at, *cap * size);
}

/* Counts one more element, and yields its address. The element is not initialised. */
#define array_add(at, count, cap)                                                                  \
    ((at) = array_grow((at), (count), &(cap), sizeof(*(at))), &(at)[(count)++])

#endif
