/* SPDX-License-Identifier: Apache-2.0 */
/* Losses of disks are noted once, each with the time of the death that had the data last. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "chaos/history/evidence/evidence.h"

static struct scenario scenario;
static struct evidence evidence;

static int begin(void **state)
{
    (void)state;
    scenario_init(&scenario);
    evidence_init(&evidence, &scenario);
    return 0;
}

static int end(void **state)
{
    (void)state;
    evidence_deinit(&evidence);
    scenario_deinit(&scenario);
    return 0;
}

static void happens(uint64_t at_ns, uint8_t region, const char *kind)
{
    evidence_event(&evidence, at_ns, region, kind, "%s", "");
}

/* A start that is refused ends a process, too, but not one that served. */
static void test_death(void **state)
{
    (void)state;
    assert_int_equal(evidence_death_ns(&evidence, 1, 5), 5);
    happens(10, 1, "down");
    happens(11, 0, "up");
    assert_int_equal(evidence_death_ns(&evidence, 1, 90), 10);
    happens(20, 1, "down");
    happens(30, 1, "note");
    assert_int_equal(evidence_death_ns(&evidence, 1, 90), 10);
    happens(40, 1, "up");
    assert_int_equal(evidence_death_ns(&evidence, 1, 90), 90); /* it lives */
    happens(50, 1, "down");
    assert_int_equal(evidence_death_ns(&evidence, 1, 90), 50);
    assert_int_equal(evidence_death_ns(&evidence, 0, 90), 90);
}

static void test_losses(void **state)
{
    (void)state;
    assert_int_equal(evidence.lost_ns, RPO_NEVER);
    evidence_lost(&evidence, 50, 1, EVIDENCE_LOSS_WIPED, true);
    evidence_lost(&evidence, 40, 2, EVIDENCE_LOSS_DISCARDED, true);
    evidence_lost(&evidence, 50, 1, EVIDENCE_LOSS_WIPED, true); /* again */
    assert_int_equal(evidence.disk_loss_count, 2);
    assert_int_equal(evidence.lost_regions, 6);
    assert_int_equal(evidence.lost_ns, 50);
    assert_true(evidence.disk_losses[0].kept && evidence.disk_losses[1].kept);
    /* What is kept of a Region is one: the last. */
    evidence_lost(&evidence, 70, 1, EVIDENCE_LOSS_WIPED, true);
    assert_false(evidence.disk_losses[0].kept);
    assert_true(evidence.disk_losses[1].kept && evidence.disk_losses[2].kept);
    evidence_lost(&evidence, 80, 1, EVIDENCE_LOSS_UNSYNCED, false);
    assert_true(evidence.disk_losses[2].kept);
    assert_int_equal(evidence.lost_ns, 80);
    for (int why = 0; why < EVIDENCE_LOSS_WHY_COUNT; why++)
        assert_true(*evidence_loss_text((enum evidence_loss_why)why) != 0);
}

static void test_many_events_hide_no_doubt(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < EVIDENCE_EVENTS_MAX; i++)
        happens(i, 0, "note");
    happens(EVIDENCE_EVENTS_MAX, 0, EVIDENCE_UNREADABLE);
    assert_true(evidence_has_event(&evidence, EVIDENCE_UNREADABLE));
    assert_true(evidence.event_count <= EVIDENCE_EVENTS_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_death, begin, end),
        cmocka_unit_test_setup_teardown(test_losses, begin, end),
        cmocka_unit_test_setup_teardown(test_many_events_hide_no_doubt, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
