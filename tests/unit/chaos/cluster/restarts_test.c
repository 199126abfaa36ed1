/* SPDX-License-Identifier: Apache-2.0 */
/* The rule that decides whether and when a Region starts again. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <signal.h>

#include "chaos/cluster/restarts.h"
#include "conflict/base/check.h"

static uint64_t pause_after(struct restart_backoff *backoff, struct restart_end end,
                            enum restart_kind kind)
{
    struct restart_plan plan = restart_decide(backoff, end, true);
    assert_int_equal(plan.kind, kind);
    return plan.pause_ms;
}

static void the_end_decides(void **state)
{
    (void)state;
    static const struct {
        struct restart_end end;
        enum restart_kind without, with;
    } cases[] = {
        {{.code = 75}, RESTART_AT_ONCE, RESTART_AT_ONCE},
        {{.code = 1}, RESTART_NEVER, RESTART_NEVER},
        {{.code = 0}, RESTART_NEVER, RESTART_LATER},
        {{.code = 127}, RESTART_NEVER, RESTART_LATER},
        {{.signal = SIGHUP}, RESTART_NEVER, RESTART_LATER},
        {{.signal = SIGABRT}, RESTART_NEVER, RESTART_LATER},
    };
    for (size_t i = 0; i < array_len(cases); i++) {
        struct restart_backoff backoff = {0};
        assert_int_equal(restart_decide(&backoff, cases[i].end, false).kind, cases[i].without);
        assert_int_equal(restart_decide(&backoff, cases[i].end, true).kind, cases[i].with);
    }
}

static void crashes_wait_longer_until_a_healthy_run(void **state)
{
    (void)state;
    static const uint64_t expected_s[] = {1, 2, 4, 8, 16, 32, 60, 60};
    struct restart_backoff backoff = {0};
    struct restart_end crash = {.signal = SIGSEGV, .ran_ms = RESTART_HEALTHY_MS - 1};
    for (size_t i = 0; i < array_len(expected_s); i++)
        assert_int_equal(pause_after(&backoff, crash, RESTART_LATER), expected_s[i] * 1000);
    crash.ran_ms++;
    assert_int_equal(pause_after(&backoff, crash, RESTART_LATER), 1000);
}

static void only_quick_exits_with_75_are_slowed(void **state)
{
    (void)state;
    static const uint64_t expected_ms[] = {0, 50, 100, 200, 400, 800, 1000, 1000};
    const struct restart_end quick = {.code = 75, .ran_ms = RESTART_QUICK_MS - 1};
    const struct restart_end slow = {.code = 75, .ran_ms = RESTART_QUICK_MS};
    struct restart_backoff backoff = {0};
    for (size_t i = 0; i < array_len(expected_ms); i++)
        assert_int_equal(pause_after(&backoff, quick, RESTART_AT_ONCE), expected_ms[i]);
    for (int i = 0; i < 3; i++)
        assert_int_equal(pause_after(&backoff, slow, RESTART_AT_ONCE), 0);
    assert_int_equal(pause_after(&backoff, quick, RESTART_AT_ONCE), 0);
    assert_int_equal(pause_after(&backoff, (struct restart_end){0}, RESTART_LATER), 1000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_end_decides),
        cmocka_unit_test(crashes_wait_longer_until_a_healthy_run),
        cmocka_unit_test(only_quick_exits_with_75_are_slowed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
