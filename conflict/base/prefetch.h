/* SPDX-License-Identifier: Apache-2.0 */
#ifndef BASE_PREFETCH_H
#define BASE_PREFETCH_H

/* Asks the processor to fetch memory into its cache, so that the waits for several objects overlap.
 * A prefetch never faults, so the range may pass the end of an object. */

#include <stddef.h>
#include <stdint.h>

/* Beyond the first bytes of a range, the processor fetches ahead by itself. */
enum { PREFETCH_LINE_BYTES = 64, PREFETCH_BYTES_MAX = 512 };

/* Always inlined, as gcc drops the call of a function that only prefetches. */
static inline __attribute__((always_inline)) void prefetch_range(const void *at, size_t len)
{
    uintptr_t end = (uintptr_t)at + (len < PREFETCH_BYTES_MAX ? len : PREFETCH_BYTES_MAX);
    for (uintptr_t line = (uintptr_t)at & -(uintptr_t)PREFETCH_LINE_BYTES; line < end;
         line += PREFETCH_LINE_BYTES)
        __builtin_prefetch((const void *)line);
}

#endif
