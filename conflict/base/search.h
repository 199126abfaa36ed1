/* SPDX-License-Identifier: Apache-2.0 */
#ifndef BASE_SEARCH_H
#define BASE_SEARCH_H

/* Binary search in anything that has indexes. It is a macro so that the comparison is written at
 * the call, and is compiled inline. */

/* Yields the first index below `count` for which `is_before` is false, or `count`. So it also
 * counts the elements before that index. `is_before` is an expression in `index`, which the macro
 * declares. Once it is false, it must stay false for all higher indexes.
 *
 *     uint32_t at = partition_point(i, count, times[i] < time);
 */
#define partition_point(index, count, is_before)                                                   \
    __extension__({                                                                                \
        __typeof__((count) + 0) low_ = 0, high_ = (count);                                         \
        while (low_ < high_) {                                                                     \
            const __typeof__(low_) index = low_ + (high_ - low_) / 2;                              \
            if (is_before)                                                                         \
                low_ = index + 1;                                                                  \
            else                                                                                   \
                high_ = index;                                                                     \
        }                                                                                          \
        low_;                                                                                      \
    })

#endif
