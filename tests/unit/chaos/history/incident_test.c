/* SPDX-License-Identifier: Apache-2.0 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chaos/history/incident.h"
#include "conflict/base/alloc.h"

static void a_full_list_still_covers_every_time(void **state)
{
    (void)state;
    struct incidents list cleanup(incidents_deinit) = {0};
    for (uint64_t at = 1; at <= 1000; at++) {
        incidents_add(&list, (struct incident){INCIDENT_CLOCK_STEP, 0, at, at, 3});
        incidents_add(&list, (struct incident){INCIDENT_PROXY_DELAY, 0, at, at, (int64_t)at % 7});
    }
    assert_int_equal(list.count, 2 * INCIDENTS_ALIKE_MAX);
    assert_int_equal(incidents_sum_steps_ns(&list, 0, UINT64_MAX), 3000);
    for (uint64_t at = 1; at <= 1000; at++) {
        const struct incident *found = incidents_find(&list, INCIDENT_PROXY_DELAY, 0, at);
        assert_true(found->to_ns >= at && found->amount_ns >= (int64_t)at % 7);
    }
}

static void a_time_of_day_is_converted_across_steps(void **state)
{
    (void)state;
    struct incident steps[] = {{INCIDENT_CLOCK_STEP, 0, 1, 2, 77},
                               {INCIDENT_CLOCK_STEP, 0, 18, 20, 500},
                               {INCIDENT_CLOCK_STEP, 0, 38, 40, -2000}};
    const struct incidents list = {steps, 3, 3};
    for (int64_t ns = 0; ns < 60; ns++)
        assert_int_equal(incidents_elapsed_ns(
                             &list, 10, ns + incidents_sum_steps_ns(&list, 10, 10 + (uint64_t)ns)),
                         ns);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_full_list_still_covers_every_time),
        cmocka_unit_test(a_time_of_day_is_converted_across_steps),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
