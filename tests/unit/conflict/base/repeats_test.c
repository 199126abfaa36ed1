/* SPDX-License-Identifier: Apache-2.0 */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "conflict/base/repeats.h"

static void a_text_passes_once_a_minute(void **state)
{
    struct repeats repeats = {0};
    (void)state;
    assert_true(repeats_pass(&repeats, "one", 0));
    assert_true(repeats_pass(&repeats, "other", 1));
    assert_false(repeats_pass(&repeats, "one", REPEATS_PAUSE_MS - 1));
    assert_true(repeats_pass(&repeats, "one", REPEATS_PAUSE_MS));
    assert_false(repeats_pass(&repeats, "other", REPEATS_PAUSE_MS));
}

static void different_texts_cannot_flood_either(void **state)
{
    struct repeats repeats = {0};
    char text[16];
    (void)state;
    for (int i = 0; i < 2 * REPEATS_MAX; i++) {
        snprintf(text, sizeof(text), "%d", i);
        assert_int_equal(repeats_pass(&repeats, text, 5), i < REPEATS_MAX);
    }
    assert_true(repeats_pass(&repeats, text, 5 + REPEATS_PAUSE_MS));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_text_passes_once_a_minute),
        cmocka_unit_test(different_texts_cannot_flood_either),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
