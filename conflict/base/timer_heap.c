/* SPDX-License-Identifier: Apache-2.0 */
#include "conflict/base/timer_heap.h"

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

static void put(struct timer_heap *heap, uint32_t place, struct heap_timer *timer)
{
    heap->at[place] = timer;
    timer->place = place;
}

/* Fills the hole at `place` with the timer, and restores the order. */
static void sift(struct timer_heap *heap, uint32_t place, struct heap_timer *timer)
{
    for (; place > 1 && timer->due_ns < heap->at[place / 2]->due_ns; place /= 2)
        put(heap, place, heap->at[place / 2]);
    for (uint32_t child; (child = 2 * place) <= heap->count; place = child) {
        if (child < heap->count && heap->at[child + 1]->due_ns < heap->at[child]->due_ns)
            child++;
        if (timer->due_ns <= heap->at[child]->due_ns)
            break;
        put(heap, place, heap->at[child]);
    }
    put(heap, place, timer);
}

void timer_heap_deinit(struct timer_heap *heap)
{
    free(heap->at);
    *heap = (struct timer_heap){0};
}

void timer_heap_set(struct timer_heap *heap, struct heap_timer *timer, uint64_t due_ns)
{
    if (timer->place == 0)
        timer->place = ++heap->count;
    if (heap->count >= heap->cap) {
        heap->cap = 2 * heap->count;
        heap->at = xrealloc(heap->at, heap->cap * sizeof(struct heap_timer *));
    }
    timer->due_ns = due_ns;
    sift(heap, timer->place, timer);
}

void timer_heap_stop(struct timer_heap *heap, struct heap_timer *timer)
{
    if (timer->place == 0)
        return;
    struct heap_timer *last = heap->at[heap->count--];
    if (last != timer)
        sift(heap, timer->place, last);
    timer->place = 0;
}

struct heap_timer *timer_heap_first(const struct timer_heap *heap)
{
    check(heap->count > 0);
    return heap->at[1];
}
