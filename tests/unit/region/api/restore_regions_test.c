/* SPDX-License-Identifier: Apache-2.0 */
/* Restores of a strong member that was away, and restores from another Region over cuts. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "conflict/region_id.h"
#include "tests/lib/backup_call.h"
#include "tests/lib/core/fixture_strong.h"

enum { ROUNDS_MAX = 20, LARGE_BYTES = 100 * 1000 };

/* ---- Strong tables ---- */

/* The third member misses so many writes that it gets a snapshot. Gives a time before these. */
static uint64_t miss_writes(struct fixture *f, uint64_t history_bytes_max)
{
    fixture_init(f, 3);
    f->config.partitions_per_table = 1;
    f->config.strong.log_bytes_max = 2000;
    f->config.strong.trim_entries = 1;
    fixture_restart(f, 2);
    f->config.history_bytes_max = history_bytes_max;
    fixture_restart(f, 0);
    fixture_restart(f, 1);
    make(f, false);
    ok(recover(f, 2, "tbl", 1));
    assert_int_equal(put(f, 0, "once", "old"), API_OK);
    fixture_advance(f, 1000);
    uint64_t then_ms = f->wall_ms;
    fixture_cut_both(f, 2, 0, true);
    fixture_cut_both(f, 2, 1, true);
    fixture_advance(f, 3000);
    assert_int_equal(put(f, 0, "once", "new"), API_OK);
    for (int i = 0; i < 100; i++)
        assert_int_equal(put(f, 0, "often", i % 2 ? "2" : "1"), API_OK);
    fixture_cut_both(f, 2, 0, false);
    fixture_cut_both(f, 2, 1, false);
    /* While the snapshot comes in, a restore is refused before its target is looked at. */
    f->nodes[2].hold_disk = true;
    for (int i = 0; !strstr(restore_at(f, 2, "tbl", f->wall_ms), "is catching up"); i++) {
        assert_in_range(i, 0, 100);
        fixture_sync(f, 2, 1);
        fixture_advance(f, 50);
    }
    f->nodes[2].hold_disk = false;
    fixture_sync(f, 2, UINT32_MAX);
    fixture_advance(f, 3000);
    assert_string_equal(strong_value(f, 2, "once"), "new");
    return then_ms;
}

static void a_strong_member_keeps_its_window_over_a_snapshot(void **state)
{
    (void)state;
    struct fixture f;
    uint64_t then_ms = miss_writes(&f, 0);
    has(ok(restore_at(&f, 2, "new", then_ms)), "!MultiRegionConsistency");
    assert_string_equal(fixture_value(&f, 2, "new", "once"), "old");
    assert_null(fixture_value(&f, 2, "new", "often"));
    fixture_deinit(&f);
}

static void a_snapshot_that_lacks_records_ends_the_window(void **state)
{
    (void)state;
    struct fixture f;
    uint64_t then_ms = miss_writes(&f, 2000);
    has(restore_at(&f, 2, "new", then_ms), "InvalidRestoreTimeException");
    ok(restore_at(&f, 2, "new", f.wall_ms));
    assert_string_equal(fixture_value(&f, 2, "new", "once"), "new");
    fixture_deinit(&f);
}

/* ---- Other Regions ---- */

static const char *restore_there(struct fixture *f, const char *target, uint64_t ms)
{
    return call(f, 1, "RestoreTableToPointInTime",
                "{'SourceTableArn':'" TABLE_ARN("tbl") "','TargetTableName':'%s',"
                                                       "'RestoreDateTime':" SECONDS "," OTHER_REGION
                                                       "}",
                target, OF_MS(ms));
}

static void another_region_restores_over_cuts_and_crashes(void **state)
{
    (void)state;
    static char large[LARGE_BYTES];
    struct fixture f;
    fixture_init(&f, 2);
    create(&f, 0, "tbl");
    has(restore_there(&f, "new", f.wall_ms), "PointInTimeRecoveryUnavailableException");
#define FOREIGN "'arn:aws:dynamodb:us-east-1:123456789012:table/tbl'"
    has(call(&f, 1, "RestoreTableToPointInTime",
             "{'SourceTableArn':" FOREIGN
             ",'TargetTableName':'new','UseLatestRestorableTime':true}"),
        "account is 000000000000");
    has(call(&f, 0, "DescribeTable", "{'TableName':" FOREIGN "}"), "account is 000000000000");
    ok(recover(&f, 0, "tbl", 1));
    memset(large, 'x', sizeof(large) - 1);
    accept(&f, 0, fixture_batch(&f, "tbl", 10, large));
    uint64_t then_ms = f.wall_ms;
    move_clock(&f, 1000);
    accept(&f, 0, fixture_batch(&f, "tbl", 12, "small"));
    has(restore_there(&f, "new", then_ms - 1), "InvalidRestoreTimeException");
    f.nodes[0].hold_reads = true;
    has(restore_there(&f, "new", then_ms), "'SourceTableArn':'" TABLE_ARN("tbl"));
    has(restore_there(&f, "new", then_ms), "TableInUseException");
    fixture_cut_both(&f, 0, 1, true);
    has(restore_there(&f, "second", then_ms), "eu-west-1 cannot reach us-east-1");
    f.nodes[0].hold_reads = false;
    uint32_t pages = 0;
    for (; fixture_table(&f, 1, "new")->status != TABLE_ACTIVE; pages++) {
        assert_in_range(pages, 0, ROUNDS_MAX);
        fixture_restart(&f, pages % 2);
        fixture_advance(&f, 1000);
        f.nodes[1].hold_disk = true;
        fixture_cut_both(&f, 0, 1, false);
        fixture_advance(&f, 1000);
        /* The link stays up behind the last page, so that the image is given back. */
        fixture_cut_both(&f, 0, 1, fixture_table(&f, 1, "new")->item_count < 9);
        f.nodes[1].hold_disk = false;
        fixture_sync(&f, 1, UINT32_MAX);
        fixture_run(&f);
    }
    assert_int_equal(pages, 4);
    assert_int_equal(fixture_table(&f, 1, "new")->item_count, 10);
    assert_true(fixture_table(&f, 1, "new")->size_bytes > (uint64_t)10 * (LARGE_BYTES - 1));
    expect_no_images(&f, 0);
    fixture_deinit(&f);
}

static void another_region_holds_a_backup_and_gives_up_a_lost_one(void **state)
{
    (void)state;
    struct fixture fixture, *f = &fixture;
    fixture_init(f, 2);
    create(f, 0, "tbl");
    accept(f, 0, fixture_put(f, "tbl", "a", "1"));
    const char *arn = back_up(f, 0, "tbl");
    static const char body[] = "{'BackupArn':'%s','TargetTableName':'%s'," OTHER_REGION "}";
    f->nodes[0].hold_reads = true;
    has(call(f, 1, "RestoreTableFromBackup", body, arn, "new"), "'SourceBackupArn':'%s'", arn);
    f->blocked = FIXTURE_CALLS; /* the page comes, and the call that ends the restore is lost */
    fixture_release_reads(f, 0);
    fixture_run(f);
    f->blocked = 0;
    assert_string_equal(fixture_value(f, 1, "new", "a"), "1");
    f->nodes[0].hold_reads = true;
    ok(call(f, 1, "RestoreTableFromBackup", body, arn, "doomed"));
    has(call(f, 1, "RestoreTableFromBackup", body, arn, "third"), "BackupInUseException");
    has(call(f, 0, "DeleteBackup", "{'BackupArn':'%s'}", arn), "BackupInUseException");
    f->nodes[0].hold_reads = false;
    fixture_kill(f, 0);
    fixture_lose_disk(f, 0);
    fixture_start(f, 0);
    fixture_advance(f, 2000);
    assert_null(fixture_table(f, 1, "doomed"));
    expect_no_images(f, 1);
    fixture_deinit(f);
}

static void tell_forgotten(struct fixture *f, uint32_t node)
{
    fixture_step(f, node,
                 &(struct region_input){.kind = REGION_FORGET,
                                        .peer = region_id_find(bytes_literal("us-east-1")),
                                        .generation = {1, 1234}});
}

static void a_forgotten_region_is_no_source_until_it_is_back(void **state)
{
    (void)state;
    struct fixture fixture, *f = &fixture;
    fixture_init(f, 2);
    create(f, 0, "tbl");
    accept(f, 0, fixture_put(f, "tbl", "a", "1"));
    ok(recover(f, 0, "tbl", 1));
    const char *arn = back_up(f, 0, "tbl");
    static const char body[] = "{'BackupArn':'%s','TargetTableName':'new'," OTHER_REGION "}";
    f->nodes[0].hold_reads = true;
    ok(restore_there(f, "stuck", f->wall_ms));
    fixture_kill(f, 0);
    f->nodes[0].hold_reads = false;
    fixture_restart(f, 1);
    fixture_advance(f, 2000);
    assert_int_equal(fixture_table(f, 1, "stuck")->status, TABLE_CREATING);
    tell_forgotten(f, 1);
    fixture_advance(f, 2000);
    assert_null(fixture_table(f, 1, "stuck"));
    has(restore_there(f, "new", f->wall_ms), "TableNotFoundException");
    has(call(f, 1, "RestoreTableFromBackup", body, arn), "BackupNotFoundException");
    has(call(f, 1, "RestoreTableFromBackup", body, arn), "Region us-east-1 was forgotten");

    /* Its new store is a source like any other, also over a cut and a restart. */
    fixture_lose_disk(f, 0);
    fixture_start(f, 0);
    tell_forgotten(f, 0);
    fixture_advance(f, 5000);
    create(f, 0, "tbl");
    accept(f, 0, fixture_put(f, "tbl", "a", "2"));
    ok(recover(f, 0, "tbl", 1));
    f->nodes[0].hold_reads = true;
    ok(restore_there(f, "new", f->wall_ms));
    fixture_cut_both(f, 0, 1, true);
    has(restore_there(f, "second", f->wall_ms), "eu-west-1 cannot reach us-east-1");
    f->nodes[0].hold_reads = false;
    fixture_restart(f, 0);
    fixture_restart(f, 1);
    fixture_advance(f, 2000);
    fixture_cut_both(f, 0, 1, false);
    fixture_advance(f, 2000);
    assert_string_equal(fixture_value(f, 1, "new", "a"), "2");
    fixture_deinit(f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_strong_member_keeps_its_window_over_a_snapshot),
        cmocka_unit_test(a_snapshot_that_lacks_records_ends_the_window),
        cmocka_unit_test(another_region_restores_over_cuts_and_crashes),
        cmocka_unit_test(another_region_holds_a_backup_and_gives_up_a_lost_one),
        cmocka_unit_test(a_forgotten_region_is_no_source_until_it_is_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
