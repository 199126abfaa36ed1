/* SPDX-License-Identifier: Apache-2.0 */
#ifndef BASE_TIMER_HEAP_H
#define BASE_TIMER_HEAP_H

/* Orders timers by their deadlines, for a core that has thousands of them. A timer is a member of
 * its owner, and knows its place in a binary heap. So it moves or stops without a search. */

#include <stdint.h>

struct heap_timer {
    uint64_t due_ns;
    uint32_t place; /* 0: it is stopped */
};

struct timer_heap {         /* all zero: empty */
    struct heap_timer **at; /* the root is at index 1 */
    uint32_t count, cap;
};

void timer_heap_deinit(struct timer_heap *heap);
/* Starts the timer, or moves it. */
void timer_heap_set(struct timer_heap *heap, struct heap_timer *timer, uint64_t due_ns);
/* Does nothing to a timer that is stopped. */
void timer_heap_stop(struct timer_heap *heap, struct heap_timer *timer);
/* Returns the earliest timer. The heap must have one. */
struct heap_timer *timer_heap_first(const struct timer_heap *heap);

/* UINT64_MAX: no timer runs. */
static inline uint64_t timer_heap_next_ns(const struct timer_heap *heap)
{
    return heap->count > 0 ? heap->at[1]->due_ns : UINT64_MAX;
}

#endif
