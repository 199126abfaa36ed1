/* SPDX-License-Identifier: Apache-2.0 */
/* Time to Live in requests and answers. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "tests/lib/language_calls.h"

#define SWITCH(specification)                                                                      \
    "{\"TableName\":\"hash\",\"TimeToLiveSpecification\":{" specification "}}"
#define OF_16(x) x x x x x x x x x x x x x x x x
#define OF_256(x) OF_16(OF_16(x))

static int setup(void **state)
{
    struct language *language = language_new();
    struct key_schema hash = {.hash_name = "pk", .hash_type = VALUE_S};
    language_add_table(language, "hash", &hash);
    *state = language;
    return 0;
}

static int teardown(void **state)
{
    language_free(*state);
    return 0;
}

static void the_answer_repeats_the_setting(void **state)
{
    static const struct call calls[] = {
        {"UpdateTimeToLive", SWITCH("\"AttributeName\":\"a \\\"b\\\"\",\"Enabled\":true"),
         "{\"TimeToLiveSpecification\":{\"AttributeName\":\"a \\\"b\\\"\",\"Enabled\":true}}"},
        {"UpdateTimeToLive", SWITCH("\"AttributeName\":\"e\",\"Enabled\":false"),
         "{\"TimeToLiveSpecification\":{\"AttributeName\":\"e\",\"Enabled\":false}}"},
        {"DescribeTimeToLive", "{\"TableName\":\"hash\"}",
         "{\"TimeToLiveDescription\":{\"TimeToLiveStatus\":\"DISABLED\"}}"},
    };
    RUN(*state, calls);
}

static void half_a_setting_is_refused(void **state)
{
    static const struct call calls[] = {
        {"UpdateTimeToLive", "{\"TableName\":\"hash\"}",
         VALIDATION "1 validation error detected: Value null at 'timeToLiveSpecification' failed "
                    "to satisfy constraint: Member must not be null\"}"},
        {"UpdateTimeToLive", SWITCH("\"AttributeName\":\"e\""),
         VALIDATION "1 validation error detected: Value null at 'timeToLiveSpecification.enabled' "
                    "failed to satisfy constraint: Member must not be null\"}"},
        {"UpdateTimeToLive", SWITCH("\"AttributeName\":\"\",\"Enabled\":true"),
         VALIDATION "1 validation error detected: Value '' at "
                    "'timeToLiveSpecification.attributeName' failed to satisfy constraint: Member "
                    "must have length greater than or equal to 1\"}"},
        {"UpdateTimeToLive", SWITCH("\"AttributeName\":\"" OF_256("e") "\",\"Enabled\":true"),
         VALIDATION "1 validation error detected: Value '" OF_256(
             "e") "' at 'timeToLiveSpecification.attributeName' failed to satisfy constraint: "
                  "Member must have length less than or equal to 255\"}"},
        {"DescribeTimeToLive", "{}",
         VALIDATION "1 validation error detected: Value null at 'tableName' failed to satisfy "
                    "constraint: Member must not be null\"}"},
    };
    RUN(*state, calls);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_answer_repeats_the_setting, setup, teardown),
        cmocka_unit_test_setup_teardown(half_a_setting_is_refused, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
