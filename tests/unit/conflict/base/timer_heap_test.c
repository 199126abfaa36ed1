/* SPDX-License-Identifier: Apache-2.0 */
/* Compares the heap with a plain list of deadlines, under random changes. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "conflict/base/rng.h"
#include "conflict/base/timer_heap.h"

enum { TIMERS = 50 };

static void the_earliest_timer_comes_first(void **state)
{
    (void)state;
    struct timer_heap heap = {0};
    struct heap_timer timers[TIMERS] = {0};
    uint64_t due_ns[TIMERS] = {0}; /* 0: stopped */
    struct rng rng;
    rng_init(&rng, 1);
    for (int round = 0; round < 10000; round++) {
        uint64_t which = rng_between(&rng, 0, TIMERS - 1), first_ns = UINT64_MAX;
        due_ns[which] = round % 4 == 0 ? 0 : rng_between(&rng, 1, 100);
        if (due_ns[which] == 0)
            timer_heap_stop(&heap, &timers[which]);
        else
            timer_heap_set(&heap, &timers[which], due_ns[which]);
        for (int i = 0; i < TIMERS; i++)
            if (due_ns[i] != 0 && due_ns[i] < first_ns)
                first_ns = due_ns[i];
        assert_int_equal(timer_heap_next_ns(&heap), first_ns);
        if (round % 4 == 1) {
            uint64_t *taken_ns = &due_ns[timer_heap_first(&heap) - timers];
            assert_int_equal(*taken_ns, first_ns);
            *taken_ns = 0;
            timer_heap_stop(&heap, timer_heap_first(&heap));
        }
    }
    timer_heap_deinit(&heap);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_earliest_timer_comes_first)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
