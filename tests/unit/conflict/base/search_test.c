/* SPDX-License-Identifier: Apache-2.0 */
/* partition_point against a linear search, for every small sorted array with repeats. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "conflict/base/search.h"

enum { COUNT_MAX = 10 };

static uint32_t value_at(const uint32_t *values, uint32_t count, uint32_t index)
{
    assert_true(index < count);
    return values[index];
}

static void it_agrees_with_a_linear_search(void **state)
{
    (void)state;
    /* Each bit of `steps` says whether a value is greater than the one before it. */
    for (uint32_t steps = 0; steps < 1u << COUNT_MAX; steps++) {
        uint32_t values[COUNT_MAX];
        for (uint32_t i = 0, value = 0; i < COUNT_MAX; i++)
            values[i] = value += steps >> i & 1;
        for (uint32_t count = 0; count <= COUNT_MAX; count++) {
            for (uint32_t wanted = 0; wanted <= count + 1; wanted++) {
                uint32_t linear = 0;
                while (linear < count && values[linear] < wanted)
                    linear++;
                assert_int_equal(partition_point(i, count, value_at(values, count, i) < wanted),
                                 linear);
            }
        }
    }
}

static void the_greatest_counts_do_not_overflow(void **state)
{
    (void)state;
    assert_int_equal(partition_point(i, UINT32_MAX, i < UINT32_MAX - 1), UINT32_MAX - 1);
    assert_int_equal(partition_point(i, UINT64_MAX, i < UINT64_MAX - 1), UINT64_MAX - 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_agrees_with_a_linear_search),
        cmocka_unit_test(the_greatest_counts_do_not_overflow),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
