/* SPDX-License-Identifier: Apache-2.0 */
/* Faults of indexes, transactions and streams on a real cluster: begun, seen to take effect, kept
 * through a restart, undone. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "chaos/fault/commands.h"
#include "tests/lib/fault/grounds.h"

#define FAULT(id, rest) "      - {at: 0s, id: " id ", " rest "}\n"

static const char faults[] =
    "name: t\n"
    "cluster: {durability: os, regions: [us-east-1, us-east-2], links: {default: {rtt: 2ms}}}\n"
    "workload: {kind: swap-register}\n"
    "phases:\n"
    "  - name: all\n"
    "    for: 1s\n"
    "    faults:\n" /**/
    FAULT("lag", "do: index.delay, region: us-east-1, delay: 250ms")
        FAULT("lag-more", "do: index.delay, region: all, delay: 2s, for: 300ms")
            FAULT("hold", "do: transaction.hold, region: us-east-1, delay: 250ms")
                FAULT("hold-more", "do: transaction.hold, region: all, delay: 2s, for: 300ms")
                    FAULT("split", "do: stream.split, region: us-east-1, table: tab")
                        FAULT("none", "do: stream.split, region: all, table: no-such-table")
                            FAULT("kill", "do: process.kill, region: all");

static struct grounds grounds;

static int open_grounds(void **state)
{
    (void)state;
    grounds_open(&grounds, faults, false);
    return 0;
}

static int close_grounds(void **state)
{
    (void)state;
    grounds_close(&grounds);
    return 0;
}

static bool is_over(void *context)
{
    return *grounds_told(&grounds, context)->evidence != 0;
}

static uint64_t starts_before;

static bool runs_anew(void *context)
{
    const struct region_process *region = context;
    return region->starts > starts_before && region->state == REGION_RUNNING;
}

static void restart_now(struct region_process *region)
{
    struct buf error = {0};
    starts_before = region->starts;
    assert_true(region_restart(region, &error));
    grounds_run_until(&grounds, runs_anew, region);
    buf_deinit(&error);
}

/* The latest of several holds, the one before it comes back, and the next process has it too. */
static void check_setting(enum setting setting, const char *id, const char *more, const char *said)
{
    struct region_process *regions = grounds.cluster.regions;
    grounds_begin(&grounds, id);
    assert_int_equal(regions[0].settings[setting].ms, 250);
    assert_int_equal(regions[1].settings[setting].ms, 0);
    grounds_prove(&grounds, more);
    assert_int_equal(regions[0].settings[setting].ms, 250);
    assert_int_equal(regions[1].settings[setting].ms, 0);
    restart_now(&regions[0]);
    assert_int_equal(regions[0].settings[setting].ms, 250);
    const struct evidence_fault *told = grounds_undo(&grounds, id);
    assert_true(told->effective);
    assert_string_equal(told->evidence, said);
    assert_int_equal(regions[0].settings[setting].ms, 0);
    assert_int_equal(inject_active(grounds.inject), 0);
}

static void indexes_lag(void **state)
{
    (void)state;
    check_setting(SETTING_INDEX_DELAY, "lag", "lag-more", "delay of indexes read back: 250 ms");
}

static void transactions_are_held(void **state)
{
    (void)state;
    check_setting(SETTING_TRANSACTION_HOLD, "hold", "hold-more",
                  "hold of transactions read back: 250 ms");
}

/* Somebody has asked for it by the control API, and healing undoes that as well. */
static void what_others_set_is_healed(void **state)
{
    (void)state;
    struct region_process *region = &grounds.cluster.regions[1];
    uint32_t told = 0;
    commands_setting(grounds.inject, region, SETTING_TRANSACTION_HOLD,
                     (struct setting_value){.ms = 700}, "tidemark transaction hold", NULL);
    assert_int_equal(region->settings[SETTING_TRANSACTION_HOLD].ms, 700);
    assert_int_equal(inject_active(grounds.inject), 1);
    grounds_heal(&grounds);
    assert_int_equal(region->settings[SETTING_TRANSACTION_HOLD].ms, 0);
    for (uint32_t i = 0; i < grounds.evidence.event_count; i++)
        told += strstr(grounds.evidence.events[i].text,
                       "transaction.hold on us-east-2 was no fault") != NULL;
    assert_int_equal(told, 1);
}

static bool all_dead(void *context)
{
    const struct cluster *cluster = context;
    for (uint32_t i = 0; i < cluster->region_count; i++)
        if (cluster->regions[i].state != REGION_DEAD)
            return false;
    return true;
}

static void streams_are_split(void **state)
{
    (void)state;
    grounds_await(&grounds, 0, "PutItem",
                  "{\"TableName\":\"tab\",\"Item\":{\"pk\":{\"S\":\"one-more\"}}}", "");
    const struct evidence_fault *told = grounds_prove(&grounds, "split");
    assert_non_null(strstr(told->evidence, " closed, each with a child"));
    grounds_begin(&grounds, "none");
    grounds_run_until(&grounds, is_over, (void *)"none");
    told = grounds_told(&grounds, "none");
    assert_false(told->effective);
    assert_non_null(strstr(told->evidence, "us-east-1 refuses: there is no table of that name"));
    assert_non_null(strstr(told->evidence, "us-east-2 refuses: there is no table of that name"));
    grounds_begin(&grounds, "kill");
    grounds_run_until(&grounds, all_dead, &grounds.cluster);
    inject_begin(grounds.inject, grounds_fault(&grounds, "split"));
    assert_true(grounds_told(&grounds, "split")->refused);
    grounds_heal(&grounds);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(indexes_lag),
        cmocka_unit_test(transactions_are_held),
        cmocka_unit_test(what_others_set_is_healed),
        cmocka_unit_test(streams_are_split),
    };
    return cmocka_run_group_tests(tests, open_grounds, close_grounds);
}
