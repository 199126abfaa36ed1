/* SPDX-License-Identifier: Apache-2.0 */
/* A strong table keeps no history until one of its members has a stream or recovery. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/lib/backup_call.h"
#include "tests/lib/core/consumer.h"
#include "tests/lib/core/fixture_strong.h"

#define STREAM_ON                                                                                  \
    "{'TableName':'tbl','StreamSpecification':{'StreamEnabled':true,"                              \
    "'StreamViewType':'NEW_AND_OLD_IMAGES'}}"
#define RECOVERY_ON                                                                                \
    "{'TableName':'tbl','PointInTimeRecoverySpecification':{'PointInTimeRecoveryEnabled':true}}"

enum { NODES = 3 };

static void start(struct fixture *f, uint32_t partitions)
{
    fixture_init(f, NODES);
    f->config.partitions_per_table = partitions;
    f->config.strong.log_bytes_max = 2000;
    f->config.strong.trim_entries = 1;
    for (uint32_t node = 0; node < NODES; node++)
        fixture_restart(f, node);
}

static void become_strong(struct fixture *f)
{
    accept(f, 0, fixture_strong(f, "tbl", EUROPE, JAPAN, NULL));
    fixture_advance(f, 3000);
}

static void isolate(struct fixture *f, uint32_t node, bool cut)
{
    for (uint32_t other = 1; other < NODES; other++)
        fixture_cut_both(f, node, (node + other) % NODES, cut);
    fixture_advance(f, 5000);
}

/* So many entries that a member which misses them gets a snapshot. At most one is a change. */
static void overrun_log(struct fixture *f, uint32_t node)
{
    for (int i = 0; i < 100; i++)
        assert_int_equal(put(f, node, "z", "0"), API_OK);
}

static const char *stream_of(struct fixture *f, uint32_t node)
{
    fixture_advance(f, 200);
    return consumer_read_all(f, node, "tbl", fixture_table(f, node, "tbl")->stream_wall_ms);
}

static void expect_records(struct fixture *f, uint32_t count)
{
    fixture_advance(f, 200);
    for (uint32_t node = 0; node < NODES; node++)
        assert_int_equal(rows(f, node, KEYSPACE_HISTORY), count);
}

static void one_member_begins_the_history_of_all(void **state)
{
    (void)state;
    for (int recovery = 0; recovery < 2; recovery++) {
        struct fixture f;
        start(&f, 3);
        make(&f, false);
        accept(&f, 0, fixture_batch(&f, "tbl", 10, "1"));
        expect_records(&f, 0);
        ok(recovery ? recover(&f, 1, "tbl", 1) : call(&f, 1, "UpdateTable", STREAM_ON));
        accept(&f, 0, fixture_batch(&f, "tbl", 10, "2"));
        expect_records(&f, 10);
        for (uint32_t node = 0; node < NODES; node++)
            fixture_restart(&f, node);
        fixture_advance(&f, 5000);
        accept(&f, 0, fixture_batch(&f, "tbl", 10, "3"));
        expect_records(&f, 20);
        fixture_deinit(&f);
    }
}

static void a_table_that_has_either_keeps_it_from_the_start(void **state)
{
    (void)state;
    for (int recovery = 0; recovery < 2; recovery++) {
        struct fixture f;
        start(&f, 1);
        create(&f, 0, "tbl");
        ok(recovery ? recover(&f, 0, "tbl", 1) : call(&f, 0, "UpdateTable", STREAM_ON));
        become_strong(&f);
        assert_int_equal(put(&f, 2, "a", "1"), API_OK);
        expect_records(&f, 1);
        fixture_deinit(&f);
    }
}

static void only_the_first_switch_needs_a_quorum(void **state)
{
    (void)state;
    struct fixture f;
    start(&f, 2);
    make(&f, false);
    isolate(&f, 2, true);
    struct op *asked[] = {post(&f, 2, "UpdateTable", STREAM_ON),
                          post(&f, 2, "UpdateContinuousBackups", RECOVERY_ON)};
    fixture_advance(&f, 10000);
    for (size_t i = 0; i < array_len(asked); i++) {
        assert_int_not_equal(fixture_replied(&f, asked[i]), 0);
        assert_int_equal(asked[i]->result.error, API_INTERNAL);
        has(asked[i]->result.message, "The setting was not changed");
    }
    isolate(&f, 2, false);
    assert_int_equal(describe(&f, 2)->stream, STREAM_NONE);
    assert_int_equal(describe(&f, 2)->recovery_days, 0);
    ok(call(&f, 2, "UpdateTable", STREAM_ON));
    isolate(&f, 2, true);
    ok(recover(&f, 2, "tbl", 1));
    fixture_deinit(&f);
}

/* Each batch of the call in turn is the first that is void. */
static void a_full_disk_refuses_the_call_or_delays_it(void **state)
{
    (void)state;
    uint32_t refusals = 0;
    for (uint32_t durable = 0; durable < 3; durable++) {
        struct fixture f;
        start(&f, 1);
        make(&f, false);
        f.nodes[1].hold_disk = true;
        struct op *op = post(&f, 1, "UpdateTable", STREAM_ON);
        fixture_advance(&f, 50);
        for (uint32_t i = 0; i < durable; i++) {
            fixture_sync(&f, 1, 1);
            fixture_advance(&f, 50);
        }
        fixture_fail(&f, 1);
        f.nodes[1].hold_disk = false;
        fixture_advance(&f, 5000);
        assert_int_not_equal(fixture_replied(&f, op), 0);
        if (op->result.error != API_OK) {
            refusals++;
            ok(call(&f, 1, "UpdateTable", STREAM_ON));
        }
        assert_int_equal(put(&f, 0, "a", "1"), API_OK);
        expect_records(&f, 1);
        assert_string_equal(stream_of(&f, 1), "a:-1");
        fixture_deinit(&f);
    }
    assert_in_range(refusals, 1, 2);
}

/* Node 2 learns of the switch from a snapshot. Later it is the only source for node 1. */
static void a_snapshot_carries_the_switch(void **state)
{
    (void)state;
    for (int lost = 0; lost < 2; lost++) {
        struct fixture f;
        start(&f, 1);
        make(&f, false);
        overrun_log(&f, 0);
        isolate(&f, 2, true);
        ok(call(&f, 1, "UpdateTable", STREAM_ON));
        assert_int_equal(put(&f, 0, "a", "1"), API_OK);
        overrun_log(&f, 0);
        if (lost) {
            fixture_kill(&f, 2);
            fixture_lose_disk(&f, 2);
            fixture_start(&f, 2);
        }
        isolate(&f, 2, false);
        fixture_advance(&f, 10000);
        isolate(&f, 1, true);
        assert_int_equal(put(&f, 2, "a", "2"), API_OK);
        assert_int_equal(put(&f, 2, "a", "3"), API_OK);
        overrun_log(&f, 2);
        fixture_kill(&f, 0);
        isolate(&f, 1, false);
        fixture_advance(&f, 10000);
        assert_string_equal(stream_of(&f, 1), "a:-1 a:12 a:23");
        fixture_deinit(&f);
    }
}

static void a_backup_is_exact_and_its_records_stay_in_its_region(void **state)
{
    (void)state;
    struct fixture f;
    start(&f, 1);
    make(&f, false);
    assert_int_equal(put(&f, 0, "a", "old"), API_OK);
    isolate(&f, 2, true);
    f.nodes[0].hold_reads = true; /* the Region dies before it has copied anything */
    const char *arn = back_up(&f, 0, "tbl");
    assert_int_equal(put(&f, 0, "a", "new"), API_OK);
    f.nodes[0].hold_reads = false;
    fixture_restart(&f, 0);
    fixture_advance(&f, 10000);
    ok(call(&f, 0, "RestoreTableFromBackup", "{'BackupArn':'%s','TargetTableName':'new'}", arn));
    assert_string_equal(fixture_value(&f, 0, "new", "a"), "old");
    overrun_log(&f, 0);
    fixture_kill(&f, 1);
    isolate(&f, 2, false);
    fixture_advance(&f, 10000);
    assert_string_equal(strong_value(&f, 2, "a"), "new");
    assert_int_equal(rows(&f, 0, KEYSPACE_HISTORY), 1);
    assert_int_equal(rows(&f, 2, KEYSPACE_HISTORY), 0);
    fixture_deinit(&f);
}

static void a_stream_outlasts_the_groups_and_the_switch_does_not(void **state)
{
    (void)state;
    struct fixture f;
    start(&f, 1);
    make(&f, false);
    ok(call(&f, 0, "UpdateTable", STREAM_ON));
    assert_int_equal(put(&f, 1, "a", "1"), API_OK);
    accept(&f, 0, fixture_dissolve(&f, "tbl", EUROPE, JAPAN, NULL));
    fixture_advance(&f, 5000);
    accept(&f, 0, fixture_delete(&f, "tbl", "a"));
    assert_string_equal(stream_of(&f, 0), "a:-1 a:1-");
    ok(call(&f, 0, "UpdateTable",
            "{'TableName':'tbl','StreamSpecification':{'StreamEnabled':false}}"));
    fixture_advance(&f, 5000);
    become_strong(&f);
    overrun_log(&f, 1);
    assert_int_equal(put(&f, 1, "a", "2"), API_OK);
    fixture_advance(&f, 200);
    assert_int_equal(rows(&f, 0, KEYSPACE_HISTORY), 2);
    fixture_deinit(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_member_begins_the_history_of_all),
        cmocka_unit_test(a_table_that_has_either_keeps_it_from_the_start),
        cmocka_unit_test(only_the_first_switch_needs_a_quorum),
        cmocka_unit_test(a_full_disk_refuses_the_call_or_delays_it),
        cmocka_unit_test(a_snapshot_carries_the_switch),
        cmocka_unit_test(a_backup_is_exact_and_its_records_stay_in_its_region),
        cmocka_unit_test(a_stream_outlasts_the_groups_and_the_switch_does_not),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
