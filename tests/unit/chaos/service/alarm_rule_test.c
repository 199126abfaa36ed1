/* SPDX-License-Identifier: Apache-2.0 */
/* The state of an alarm. aws/alarms_test.py has the rows of AWS's own tables. */

#include "chaos/service/alarm_rule.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void each_comparison_has_its_side_of_the_threshold(void **state)
{
    (void)state;
    static const char *const rows[][2] = {{"GreaterThanThreshold", "OOA"},
                                          {"GreaterThanOrEqualToThreshold", "OAA"},
                                          {"LessThanThreshold", "AOO"},
                                          {"LessThanOrEqualToThreshold", "AAO"}};
    for (size_t i = 0; i < 4; i++) {
        const struct alarm_rule rule = {rows[i][0], "missing", 1, 1, 1};
        for (int value = 0; value < 3; value++)
            assert_int_equal(alarm_rule_apply(&rule, (double[]){value, NAN, NAN}).state[0],
                             rows[i][1][value]);
    }
}

static void a_young_breach_among_missing_points_changes_nothing(void **state)
{
    (void)state;
    const struct alarm_rule rule = {"GreaterThanThreshold", "missing", 1, 3, 3};
    assert_null(alarm_rule_apply(&rule, (double[]){NAN, 2, NAN, NAN, NAN}).state);
    assert_string_equal(alarm_rule_apply(&rule, (double[]){NAN, NAN, 2, NAN, NAN}).state, "ALARM");
}

static void only_the_newest_points_count(void **state)
{
    (void)state;
    const struct alarm_rule rule = {"GreaterThanThreshold", "breaching", 1, 3, 2};
    struct alarm_finding found = alarm_rule_apply(&rule, (double[]){0, 0, 2, 2, 2});
    assert_string_equal(found.state, "OK");
    assert_int_equal(found.real, 3);
    assert_int_equal(found.breaching, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_comparison_has_its_side_of_the_threshold),
        cmocka_unit_test(a_young_breach_among_missing_points_changes_nothing),
        cmocka_unit_test(only_the_newest_points_count),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
