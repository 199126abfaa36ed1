/* SPDX-License-Identifier: Apache-2.0 */
/* The movable wall clock. */

#include "region/api/harness/clock.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

static void test_unmoved(void **state)
{
    (void)state;
    struct clock clock = {0};
    clock_set(&clock, 5000, 0, 0);
    assert_int_equal(clock_wall_ms(&clock, 1234), 1234);
}

static void test_offset(void **state)
{
    (void)state;
    struct clock clock;
    clock_set(&clock, 0, 3600000, 0);
    assert_int_equal(clock_wall_ms(&clock, 1000), 3601000);
    clock_set(&clock, 0, -400, 0);
    assert_int_equal(clock_wall_ms(&clock, 1000), 600);
    assert_int_equal(clock_wall_ms(&clock, 399), 0);
}

static void test_rate(void **state)
{
    (void)state;
    struct clock clock;
    clock_set(&clock, 10000, 5, 1000);
    assert_int_equal(clock_ahead_ms(&clock, 10000), 5);
    assert_int_equal(clock_ahead_ms(&clock, 110000), 105);
    assert_int_equal(clock_ahead_ms(&clock, 9000), 5); /* a reading from before it was set */
}

static void test_a_slow_clock_never_steps_back(void **state)
{
    (void)state;
    struct clock slow, stopped;
    clock_set(&slow, 50000, 0, -700001);
    clock_set(&stopped, 50000, 0, -1000000);
    for (uint64_t ms = 50000; ms < 60000; ms++) {
        assert_in_range(clock_wall_ms(&slow, ms + 1) - clock_wall_ms(&slow, ms), 0, 1);
        assert_int_equal(clock_wall_ms(&stopped, ms), 50000);
    }
}

static void test_stays_in_range(void **state)
{
    (void)state;
    struct clock clock;
    clock_set(&clock, 0, CLOCK_OFFSET_MS_MAX, CLOCK_RATE_PPM_MAX);
    assert_int_equal(clock_ahead_ms(&clock, UINT64_C(1) << 48), CLOCK_OFFSET_MS_MAX);
    clock_set(&clock, 0, -CLOCK_OFFSET_MS_MAX, -CLOCK_RATE_PPM_MAX);
    assert_int_equal(clock_ahead_ms(&clock, UINT64_C(1) << 48), -CLOCK_OFFSET_MS_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_unmoved),        cmocka_unit_test(test_offset),
        cmocka_unit_test(test_rate),           cmocka_unit_test(test_a_slow_clock_never_steps_back),
        cmocka_unit_test(test_stays_in_range),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
