/* SPDX-License-Identifier: Apache-2.0 */
/* Scenarios with Regions on PostgreSQL: their keys, and which verbs fit which engine. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chaos/scenario/random.h"
#include "tests/lib/scenario/refused.h"

#define CLUSTER(keys) HEAD "cluster: {" keys "}\n"
#define WITH(keys, fault) CLUSTER(keys) "phases: [{for: 9s, faults: [{" fault "}]}]\n"
#define DRAWING(keys, weights)                                                                     \
    CLUSTER(keys) "phases: [{for: 60s, random: {count: 40, weights: {" weights "}}}]\n"
#define WAITING(keys, fault)                                                                       \
    CLUSTER(keys) "phases: [{for: 1s, until: {converged: true}, faults: [{" fault "}]}]\n"
#define ALL "store: postgresql"
#define ONE ALL ", store_regions: [eu-west-1]"

static struct scenario_cluster cluster_of(const char *yaml)
{
    struct scenario scenario;
    struct buf error = {0};
    assert_true(read_text(yaml, &scenario, &error));
    struct scenario_cluster cluster = scenario.cluster;
    scenario_deinit(&scenario);
    buf_deinit(&error);
    return cluster;
}

static void zones_have_files_only_with_copies(void **state)
{
    (void)state;
    assert_int_equal(cluster_of(HEAD PHASES).copies, 1);
    assert_int_equal(
        cluster_of(WITH("copies: 3", "do: disk.full, region: eu-west-1, zone: a")).copies, 3);
    must_refuse_with(CLUSTER("copies: 2") PHASES, "expected 1 or 3");
    must_refuse_with(CLUSTER(ALL ", copies: 3") PHASES, "copies are for LevelDB");
    must_refuse_with(WITH("copies: 1", "do: disk.full, region: eu-west-1, zone: a"), "{copies: 3}");
    must_refuse_with(DRAWING("copies: 1", "zone.wipe: 1"), "{copies: 3}");
    must_refuse_with(WITH("copies: 3, mode: strong, witness: eu-west-1",
                          "do: disk.full, region: eu-west-1, zone: a"),
                     "a witness has no zones");
}

static void keys_and_defaults(void **state)
{
    (void)state;
    assert_int_equal(cluster_of(HEAD PHASES).store_regions, 0);
    assert_int_equal(cluster_of(CLUSTER(ALL) PHASES).store_regions, 7);
    assert_int_equal(cluster_of(CLUSTER(ALL) PHASES).store_members, 3);
    assert_int_equal(cluster_of(CLUSTER(ONE ", store_members: 1") PHASES).store_members, 1);
    assert_int_equal(cluster_of(CLUSTER(ONE ", spares: [eu-west-1]") PHASES).spares, 2);
    assert_int_equal(
        cluster_of(CLUSTER(ALL ", mode: strong, witness: eu-west-1") PHASES).store_regions, 3);
    must_refuse_with(CLUSTER("store_members: 3") PHASES,
                     "store_members: it needs `store: postgresql`");
    must_refuse_with(CLUSTER("spares: [us-east-1]") PHASES, "spares: it needs `store: postgresql`");
    must_refuse_with(CLUSTER(ALL ", store_members: 6") PHASES, "from 1 to 5");
    must_refuse_with(CLUSTER(ALL ", store_regions: []") PHASES, "name at least one Region");
    must_refuse_with(CLUSTER(ONE ", spares: [us-east-1]") PHASES, "us-east-1 uses LevelDB");
    must_refuse_with(CLUSTER("store: postgres") PHASES, "postgresql");
}

static void verbs_fit_the_engine(void **state)
{
    (void)state;
    must_take(WITH(ONE, "do: store.hang, region: all"));
    must_take(WITH(ONE, "do: disk.wipe, region: us-east-1"));
    must_take(WITH(ALL ", mode: strong", "do: store.kill_primary, region: leader"));
    must_take(WITH(ALL ", durability: os", "do: store.cut, region: us-east-1"));
    must_refuse_with(FAULT("do: store.cut, region: us-east-1"),
                     "needs `cluster: {store: postgresql}`");
    must_refuse_with(WITH(ONE, "do: store.cut, region: us-east-1"), "this Region uses LevelDB");
    must_refuse_with(WITH(ONE ", mode: strong", "do: store.cut, region: leader"),
                     "the leader may be");
    must_refuse_with(WITH(ONE, "do: disk.wipe, region: eu-west-1"), "use a store.* verb");
    must_refuse_with(WITH(ONE, "do: disk.full, region: all"), "must name a Region");
    must_refuse_with(WITH(ALL ", durability: os", "do: store.hang, region: all"),
                     "needs `durability: fsync`");
}

static void a_phase_does_not_wait_for_a_region_without_a_store(void **state)
{
    (void)state;
    must_take(WAITING(ALL, "do: store.hang, region: us-east-1"));
    must_take(WAITING(ONE ", spares: [eu-west-1]", "do: process.kill, region: eu-west-1"));
    must_refuse_with(WAITING(ONE ", spares: [eu-west-1]", "do: process.kill, region: us-east-1"),
                     "waits in vain");
    must_refuse_with(WAITING(ALL, "do: store.cut, region: us-east-1"), "waits in vain");
    must_refuse_with(WAITING(ALL ", store_members: 2", "do: store.hang, region: us-east-1"),
                     "waits in vain");
}

static void faults_are_drawn_for_regions_on_postgresql(void **state)
{
    (void)state;
    struct scenario scenario;
    struct buf error = {0};
    uint32_t regions = 0;
    must_refuse_with(DRAWING("mode: eventual", "store.cut: 1"), "store.cut cannot be drawn");
    must_refuse_with(DRAWING(ONE, "disk.full: 1"), "disk.full cannot be drawn");
    assert_true(read_text(DRAWING(ALL ", store_regions: [us-east-1, ap-northeast-1]",
                                  "store.cut: 1, store.hang: 1, disk.full: 0"),
                          &scenario, &error));
    random_expand(&scenario, 1);
    for (uint32_t i = 0; i < scenario.phases[0].fault_count; i++)
        regions |= 1u << scenario.phases[0].faults[i].region;
    assert_int_equal(regions, 5);
    scenario_deinit(&scenario);
    buf_deinit(&error);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(keys_and_defaults),
        cmocka_unit_test(zones_have_files_only_with_copies),
        cmocka_unit_test(verbs_fit_the_engine),
        cmocka_unit_test(a_phase_does_not_wait_for_a_region_without_a_store),
        cmocka_unit_test(faults_are_drawn_for_regions_on_postgresql),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
