/* SPDX-License-Identifier: Apache-2.0 */
/* Node 0 (us-east-1), which made the table, is lost and forgotten. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "region/catalog/forgotten.h"
#include "tests/lib/core/fixture_strong.h"

enum { LOST = 1, SINCE_MS = 1234 };

static void tell(struct fixture *f, uint32_t node)
{
    fixture_step(
        f, node,
        &(struct region_input){.kind = REGION_FORGET, .peer = LOST, .generation = {1, SINCE_MS}});
}

static void forget(struct fixture *f)
{
    fixture_kill(f, 0);
    for (uint32_t i = 1; i < f->count; i++)
        tell(f, i);
    f->blocked = 0;
    fixture_advance(f, 5000);
}

static void expect_replicas(struct fixture *f, uint32_t node, uint32_t count)
{
    assert_int_equal(fixture_table(f, node, "tbl")->status, TABLE_ACTIVE);
    assert_int_equal(fixture_table(f, node, "tbl")->replica_count, count);
}

static void a_survivor_goes_on_filling_a_replica(void **state)
{
    (void)state;
    for (uint32_t count = 2; count <= 3; count++) {
        struct fixture f;
        fixture_init(&f, count);
        create(&f, 0, "tbl");
        accept(&f, 0, fixture_put(&f, "tbl", "k", "v"));
        if (count == 3)
            accept(&f, 0, fixture_replica(&f, "tbl", true, JAPAN));
        fixture_advance(&f, 1000);
        f.blocked = FIXTURE_LOGS;
        accept(&f, 0, fixture_replica(&f, "tbl", true, EUROPE));
        fixture_advance(&f, 1000);
        assert_int_equal(fixture_table(&f, 1, "tbl")->status, TABLE_CREATING);
        forget(&f);
        expect_replicas(&f, 1, count - 2);
        expect_replicas(&f, count - 1, count - 2);
        assert_int_equal(fixture_value(&f, 1, "tbl", "k") != NULL, count == 3);
        fixture_deinit(&f);
    }
}

static void the_old_store_changes_nothing(void **state)
{
    (void)state;
    struct fixture f;
    uint64_t since_ms = 0;
    fixture_init(&f, 3);
    f.nodes[0].wall_offset_ms = 86400000;
    fixture_global(&f);
    f.nodes[1].disk_full = true;
    forget(&f);
    assert_false(forgotten_is_settled(f.nodes[1].core, LOST));
    f.nodes[1].disk_full = false;
    fixture_advance(&f, 3000);
    assert_true(forgotten_is_settled(f.nodes[1].core, LOST));
    fixture_restart(&f, 1);
    fixture_kill(&f, 2);

    fixture_start(&f, 0);
    fixture_advance(&f, 100);
    assert_true(forgotten_is_own(f.nodes[0].core, &since_ms));
    assert_int_equal(since_ms, SINCE_MS);
    accept(&f, 0, fixture_put(&f, "tbl", "k", "v"));
    create(&f, 0, "other");
    fixture_do(&f, 0, fixture_replica(&f, "other", true, EUROPE));
    fixture_advance(&f, 3000);
    assert_null(fixture_table(&f, 1, "other"));
    assert_null(fixture_value(&f, 1, "tbl", "k"));
    expect_replicas(&f, 0, 2);
    expect_replicas(&f, 1, 1);
    fixture_deinit(&f);
}

static void heartbeats_tell_of_writes_that_never_arrived(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f, 2);
    fixture_global(&f);
    for (uint32_t i = 0; i < 60; i++) {
        f.nodes[0].hold_reads = i == 59; /* its log is not read any more */
        accept(&f, 0, fixture_put(&f, "tbl", "k", "v"));
        fixture_advance(&f, 50);
    }
    fixture_advance(&f, f.config.replication.heartbeat_ms);
    uint64_t end_ns = f.mono_ns;
    forget(&f);
    const struct forgotten_region *lost = forgotten_get(f.nodes[1].core, LOST);
    struct region_log log;
    assert_int_equal(lost->log_count, 1);
    assert_true(region_log_at(fixture_table(&f, 1, "tbl"), f.nodes[1].region,
                              lost->logs[0].partition, &log));
    assert_int_equal(vv_count_lacking(&log.vv, LOST, lost->logs[0].announced), 1);
    assert_in_range(lost->pulse.per_second, 15, 20);
    assert_in_range(end_ns - lost->pulse.beat_ns, 0, f.config.replication.heartbeat_ms * 1000000);
    fixture_deinit(&f);
}

/* The seat's entry is older than the new store, and must not count as forgotten afterwards. */
static void a_new_store_takes_its_seat_and_may_keep_the_table(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f, 3);
    create(&f, 0, "tbl");
    accept(&f, 0, fixture_strong(&f, "tbl", EUROPE, JAPAN, NULL));
    fixture_advance(&f, 5000);
    accept(&f, 0, fixture_put(&f, "tbl", "k", "v"));
    forget(&f);
    expect_replicas(&f, 1, 2);
    fixture_lose_disk(&f, 0);
    fixture_start(&f, 0);
    tell(&f, 0);
    fixture_advance(&f, 20000);
    accept(&f, 0, fixture_dissolve(&f, "tbl", EUROPE, JAPAN, NULL));
    fixture_advance(&f, 10000);
    expect_replicas(&f, 0, 0);
    assert_null(fixture_table(&f, 1, "tbl"));
    assert_string_equal(fixture_value(&f, 0, "tbl", "k"), "v");
    fixture_deinit(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_survivor_goes_on_filling_a_replica),
        cmocka_unit_test(the_old_store_changes_nothing),
        cmocka_unit_test(heartbeats_tell_of_writes_that_never_arrived),
        cmocka_unit_test(a_new_store_takes_its_seat_and_may_keep_the_table),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
