/* SPDX-License-Identifier: Apache-2.0 */
/* A snapshot reaches a member of a strong table while a disk has stalled. The simulator's disks are
 * too quick for that, so the schedules are made by hand. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/lib/core/fixture_strong.h"
#include "tests/lib/plant_argument.h"

enum { SLOW = 2 };

static void isolate(struct fixture *f, bool cut)
{
    for (uint32_t other = 0; other < SLOW; other++) {
        fixture_cut(f, SLOW, other, cut);
        fixture_cut(f, other, SLOW, cut);
    }
}

/* rows_per_piece 0: the default. */
static void set_up(struct fixture *f, uint32_t rows_per_piece)
{
    fixture_init(f, 3);
    f->config.partitions_per_table = 1;
    f->config.strong.log_bytes_max = 2000;
    f->config.strong.trim_entries = 1;
    f->config.strong.snapshot_rows_max = rows_per_piece;
    for (uint32_t node = 0; node < 3; node++)
        fixture_restart(f, node);
    make(f, false);
}

static void a_snapshot_removes_an_item_that_was_on_its_way_to_the_disk(void **state)
{
    (void)state;
    struct fixture f;
    set_up(&f, 0);
    f.nodes[SLOW].hold_disk = true;
    assert_int_equal(put(&f, 0, "deleted", "1"), API_OK);
    fixture_sync(&f, SLOW, 1); /* its entry in the log, and not its row */
    fixture_advance(&f, 200);
    isolate(&f, true);
    accept(&f, 0, fixture_delete(&f, "tbl", "deleted"));
    for (int i = 0; i < 100; i++)
        assert_int_equal(put(&f, 0, "kept", i % 2 ? "2" : "1"), API_OK);
    isolate(&f, false);
    fixture_advance(&f, 3000);
    f.nodes[SLOW].hold_disk = false;
    fixture_sync(&f, SLOW, UINT32_MAX);
    assert_string_equal(strong_value(&f, SLOW, "kept"), "2");
    assert_int_equal(rows(&f, SLOW, KEYSPACE_ITEM), 1);
    fixture_deinit(&f);
}

static void items_are_cached_until_a_snapshot_replaces_them(void **state)
{
    (void)state;
    struct fixture f;
    set_up(&f, 0);
    assert_int_equal(put(&f, 0, "cached", "old"), API_OK);
    uint64_t reads = f.reads;
    assert_int_equal(put(&f, 0, "cached", "older"), API_OK);
    assert_string_equal(fixture_value(&f, SLOW, "tbl", "cached"), "older");
    assert_int_equal(f.reads, reads);
    isolate(&f, true);
    for (int i = 0; i < 100; i++)
        assert_int_equal(put(&f, 0, i == 0 ? "cached" : "other", "new"), API_OK);
    isolate(&f, false);
    fixture_advance(&f, 3000);
    assert_string_equal(strong_value(&f, SLOW, "cached"), "new");
    fixture_deinit(&f);
}

/* The first row leaves before the last writes and the seal, and the second row after them. If the
 * snapshot sealed the dissolver's partition, the dissolver would skip those writes in its log. */
static void a_snapshot_from_before_the_seal_does_not_seal(void **state)
{
    (void)state;
    struct fixture f;
    set_up(&f, 1);
    isolate(&f, true);
    for (int i = 0; i < 100; i++)
        assert_int_equal(put(&f, 0, i % 2 ? "a" : "b", "old"), API_OK);
    f.nodes[0].hold_reads = f.nodes[1].hold_reads = true; /* either may lead */
    isolate(&f, false);
    for (int i = 0; i < 20 && rows(&f, SLOW, KEYSPACE_ITEM) == 0; i++) {
        fixture_release_reads(&f, 0);
        fixture_release_reads(&f, 1);
        fixture_advance(&f, 200);
    }
    assert_int_equal(put(&f, 0, "a", "new"), API_OK);
    assert_int_equal(put(&f, 0, "b", "new"), API_OK);
    accept(&f, SLOW, fixture_dissolve(&f, "tbl", "us-east-1", EUROPE, NULL));
    fixture_advance(&f, 500);
    assert_int_not_equal(put(&f, 0, "a", "sealed"), API_OK);
    assert_int_equal(rows(&f, SLOW, KEYSPACE_ITEM), 1);
    f.nodes[0].hold_reads = f.nodes[1].hold_reads = false;
    fixture_release_reads(&f, 0);
    fixture_release_reads(&f, 1);
    fixture_advance(&f, 3000);
    assert_int_equal(describe(&f, SLOW)->mode, TABLE_REGIONAL);
    assert_string_equal(fixture_value(&f, SLOW, "tbl", "a"), "new");
    assert_string_equal(fixture_value(&f, SLOW, "tbl", "b"), "new");
    fixture_deinit(&f);
}

int main(int argc, char **argv)
{
    plant_argument(argc, argv);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_snapshot_removes_an_item_that_was_on_its_way_to_the_disk),
        cmocka_unit_test(items_are_cached_until_a_snapshot_replaces_them),
        cmocka_unit_test(a_snapshot_from_before_the_seal_does_not_seal),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
