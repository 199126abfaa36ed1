/* SPDX-License-Identifier: Apache-2.0 */
/* No Region shows a new replica as ACTIVE before the replica serves. The replica's disk is held and
 * takes one batch at a time, so the other Regions get as far ahead as the protocol lets them. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "tests/lib/core/fixture_strong.h"

enum { BATCHES_MAX = 1000, STEP_MS = 10 };

static uint32_t count_showing_active(struct fixture *f, uint32_t replica)
{
    uint32_t count = 0;
    for (uint32_t node = 0; node < f->count; node++) {
        const struct table *table = fixture_table(f, node, "tbl");
        for (uint32_t i = 0; table && i < table->replica_count; i++)
            count += table->replicas[i].region == f->nodes[replica].region &&
                     table->replicas[i].status == REPLICA_ACTIVE;
    }
    return count;
}

/* Node 0 takes `update`, which adds `replica`. In the end `others` Regions show it as ACTIVE. */
static void add_slowly(struct fixture *f, struct op *update, uint32_t replica, uint32_t others)
{
    f->nodes[replica].hold_disk = true;
    accept(f, 0, update);
    for (uint32_t i = 0; i < BATCHES_MAX && count_showing_active(f, replica) == 0; i++) {
        assert_int_equal(describe(f, 0)->status, TABLE_UPDATING);
        fixture_sync(f, replica, 1);
        fixture_advance(f, STEP_MS);
    }
    assert_int_equal(fixture_do(f, replica, fixture_get(f, "tbl", "a")), API_OK);
    f->nodes[replica].hold_disk = false;
    fixture_sync(f, replica, UINT32_MAX);
    assert_int_equal(put(f, replica, "a", "1"), API_OK);
    fixture_advance(f, 1000);
    assert_int_equal(count_showing_active(f, replica), others);
}

static void an_active_eventual_replica_serves(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f, 3);
    create(&f, 0, "tbl");
    add_slowly(&f, fixture_replica(&f, "tbl", true, EUROPE), 1, 1);
    add_slowly(&f, fixture_replica(&f, "tbl", true, JAPAN), 2, 2);
    fixture_deinit(&f);
}

static void add_strong(bool witness, uint32_t replica)
{
    struct fixture f;
    fixture_init(&f, 3);
    create(&f, 0, "tbl");
    struct op *update =
        fixture_strong(&f, "tbl", EUROPE, witness ? NULL : JAPAN, witness ? JAPAN : NULL);
    add_slowly(&f, update, replica, witness ? 1 : 2);
    expect_strong(&f, witness);
    fixture_deinit(&f);
}

static void an_active_strong_replica_serves(void **state)
{
    (void)state;
    add_strong(false, 1);
    add_strong(false, 2);
}

static void an_active_replica_beside_a_witness_serves(void **state)
{
    (void)state;
    add_strong(true, 1);
}

/* Stops when node 1 has the offer of ACTIVE and has not written it yet. */
static void hold_the_offer(struct fixture *f)
{
    uint32_t batches = 0;
    for (uint32_t limit = BATCHES_MAX;; limit = batches - 1) {
        fixture_init(f, 3);
        create(f, 0, "tbl");
        accept(f, 0, fixture_put(f, "tbl", "a", "1"));
        f->nodes[1].hold_disk = true;
        accept(f, 0, fixture_replica(f, "tbl", true, EUROPE));
        for (batches = 0; batches < limit && count_showing_active(f, 1) == 0; batches++) {
            fixture_sync(f, 1, 1);
            fixture_advance(f, STEP_MS);
        }
        if (limit < BATCHES_MAX)
            return;
        fixture_deinit(f); /* the first run only counts the batches */
    }
}

static void a_change_at_the_source_waits_for_the_offer(void **state)
{
    (void)state;
    struct fixture f;
    hold_the_offer(&f);
    f.nodes[1].hold_disk = false;
    struct op *update = fixture_replica(&f, "tbl", true, JAPAN);
    fixture_send(&f, 0, update);
    fixture_run(&f);
    fixture_sync(&f, 1, UINT32_MAX);
    fixture_advance(&f, 1000);
    assert_int_equal(update->result.error, API_OK);
    assert_int_equal(count_showing_active(&f, 2), 2);
    fixture_deinit(&f);
}

static void a_crash_during_the_offer_only_delays_it(void **state)
{
    (void)state;
    for (uint32_t node = 0; node < 2; node++) {
        struct fixture f;
        hold_the_offer(&f);
        fixture_restart(&f, node);
        assert_int_equal(count_showing_active(&f, 1), 0);
        f.nodes[1].hold_disk = false;
        fixture_sync(&f, 1, UINT32_MAX);
        fixture_advance(&f, 3000);
        assert_int_equal(count_showing_active(&f, 1), 1);
        assert_string_equal(fixture_value(&f, 1, "tbl", "a"), "1");
        fixture_deinit(&f);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_active_eventual_replica_serves),
        cmocka_unit_test(an_active_strong_replica_serves),
        cmocka_unit_test(an_active_replica_beside_a_witness_serves),
        cmocka_unit_test(a_change_at_the_source_waits_for_the_offer),
        cmocka_unit_test(a_crash_during_the_offer_only_delays_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
