/* SPDX-License-Identifier: Apache-2.0 */
/* A home moves from A to B; C is a third replica. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "conflict/handover.h"

enum { A = 1, B, C, ALL = 1 << A | 1 << B | 1 << C };

static struct handover handover;
static struct handover_sample sample;
static struct handover_log logs[C + 1];

static uint64_t seq(uint64_t epoch, uint64_t count)
{
    return version_epoch_base(epoch) + count;
}

static int begin(void **state)
{
    (void)state;
    handover = (struct handover){.old_homes = 1 << A, .to = B, .deadline_ns = 10};
    sample = (struct handover_sample){.heard = ALL, .members = ALL, .partition_count = 1};
    for (int i = A; i <= C; i++) {
        logs[i] = (struct handover_log){.given = seq(1, 0)};
        sample.logs[i] = &logs[i];
    }
    return 0;
}

#define STEP(action) assert_int_equal(handover_step(&handover, &sample), HANDOVER_##action)

static void waits_for(uint16_t holder, uint16_t origin, uint64_t count)
{
    STEP(WAIT);
    assert_int_equal(handover.obstacle.region, holder);
    assert_int_equal(handover.obstacle.origin, origin);
    assert_int_equal(handover.obstacle.count, count);
}

static void writes_up_to_the_fence_are_drained(void **state)
{
    (void)state;
    STEP(FENCE);
    logs[A].given = seq(1, 5);
    logs[C].given = seq(1, 2);
    waits_for(B, A, 5);
    logs[A].given = seq(1, 9);
    vv_raise(&logs[B].known, A, seq(1, 7));
    waits_for(B, C, 2);
    vv_raise(&logs[B].known, C, seq(1, 2));
    waits_for(C, A, 5);
    vv_raise(&logs[C].known, A, seq(1, 5));
    STEP(SWITCH);
    assert_int_equal(handover.owed, 5);
}

static void writes_that_nobody_has_any_more_are_not_awaited(void **state)
{
    (void)state;
    STEP(FENCE);
    logs[A].given = seq(1, 5);
    waits_for(B, A, 5);
    logs[A].given = seq(1, 4);
    waits_for(B, A, 4);
    vv_raise(&logs[C].known, A, seq(1, 3));
    logs[A].given = seq(2, 0);
    waits_for(B, A, 3);
    sample.mono_ns = 10;
    STEP(GIVE_UP);
}

static void no_fence_is_raised_without_the_old_home(void **state)
{
    (void)state;
    sample.heard ^= 1 << A;
    sample.logs[A] = NULL;
    STEP(WAIT);
    sample.dead = 1 << A;
    STEP(GIVE_UP);
    assert_false(handover.fenced);
    handover.now = true;
    STEP(SWITCH);
    assert_true(handover.owed_unknown);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(writes_up_to_the_fence_are_drained, begin),
        cmocka_unit_test_setup(writes_that_nobody_has_any_more_are_not_awaited, begin),
        cmocka_unit_test_setup(no_fence_is_raised_without_the_old_home, begin),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
