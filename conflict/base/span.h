/* SPDX-License-Identifier: Apache-2.0 */
#ifndef BASE_SPAN_H
#define BASE_SPAN_H

/* Finds the end of a run of ordinary bytes, such as the text of a JSON string up to its next
 * escape. It looks at sixteen bytes at once. The compiler's vectors become SSE2 or NEON, which
 * every processor that we build for has. */

#include <endian.h>

#include "conflict/base/bytes.h"

/* The bytes from `low` to `high`, both included, but for two. */
struct span_set {
    uint8_t low, high;
    uint8_t except[2];
};

enum { SPAN_STEP = 16 };

static inline size_t span_of_step(const uint8_t *at, struct span_set set)
{
    uint8_t step __attribute__((vector_size(SPAN_STEP)));
    memcpy(&step, at, sizeof(step));
    int8_t outside __attribute__((vector_size(SPAN_STEP))) =
        (step < set.low) | (step > set.high) | (step == set.except[0]) | (step == set.except[1]);
    uint64_t halves[2];
    memcpy(halves, &outside, sizeof(halves));
    if (!(halves[0] | halves[1]))
        return SPAN_STEP;
    return halves[0] ? (size_t)__builtin_ctzll(le64toh(halves[0])) / 8
                     : (size_t)__builtin_ctzll(le64toh(halves[1])) / 8 + 8;
}

/* The index of the first byte from `from` on that is not in the set; text.len if there is none. */
static inline size_t span_end(struct bytes text, size_t from, struct span_set set)
{
    size_t i = from;
    for (; i + SPAN_STEP <= text.len; i += SPAN_STEP) {
        size_t len = span_of_step(text.at + i, set);
        if (len < SPAN_STEP)
            return i + len;
    }
    if (i > from) /* the last step overlaps bytes that are known to be in the set */
        return text.len - SPAN_STEP + span_of_step(text.at + text.len - SPAN_STEP, set);
    while (i < text.len && text.at[i] >= set.low && text.at[i] <= set.high &&
           text.at[i] != set.except[0] && text.at[i] != set.except[1])
        i++;
    return i;
}

#endif
