/* SPDX-License-Identifier: Apache-2.0 */
/* Capacity over several Regions: replicated writes, strong tables and forwarded writes. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "region/state/home_view.h"
#include "tests/lib/capacity_call.h"

enum { US, EU, AP };

static const struct table *table_in(uint32_t node)
{
    return fixture_table(&f, node, "tab");
}

/* Leaves each Region the units of a few seconds. */
static void make_global(bool declared, const char *settings, const char *index_settings)
{
    begin_regions(2, declared);
    make_table("tab", settings, index_settings, false);
    EXPECT_OK(run(US, fixture_replica(&f, "tab", true, "eu-west-1")));
    fixture_advance(&f, 1000);
    assert_int_equal(table_in(EU)->status, TABLE_ACTIVE);
}

/* Writes that their own Region does not throttle, as those of a load. */
static void flood(uint32_t node, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        struct op *op =
            parse(node, "PutItem",
                  "{'TableName':'tab','Item':{" KEY("flood", "%u") ",'g':{'S':'g'}}}", i);
        op->exempt = true;
        EXPECT_OK(run(node, op));
    }
}

static struct replication_lag lag_to_europe(void)
{
    struct replication_lag lag;
    assert_true(region_lag(f.nodes[US].core, table_in(US), f.nodes[EU].region, f.mono_ns, &lag));
    return lag;
}

static void replicated_writes_are_counted_where_they_arrive(void **state)
{
    (void)state;
    make_global(false, ON_DEMAND, "");
    EXPECT_OK(put_units(US, 0, 0, "g", 3));
    EXPECT_OK(put_units(US, 0, 0, "h", 1)); /* the old item is larger, and the entry moves */
    EXPECT_OK(put_units(EU, 1, 0, NULL, 2));
    fixture_advance(&f, 500);
    assert_int_equal(region_replicated_half_units(table_in(EU)), 2 * (3 + 3));
    assert_int_equal(region_index_replicated_half_units(table_in(EU), 0), 2 * (3 + 3 + 1));
    assert_int_equal(region_replicated_half_units(table_in(US)), 2 * 2);
    assert_int_equal(region_index_replicated_half_units(table_in(US), 0), 0);
}

static void replication_waits_for_capacity(void **state)
{
    const char *const *settings = *state;
    make_global(true, settings[0], settings[1]);
    flood(US, 200);
    fixture_advance(&f, 2000);
    uint64_t before = table_in(EU)->item_count;
    fixture_advance(&f, 10000);
    assert_in_range(table_in(EU)->item_count - before, 95, 105);
    assert_int_equal(lag_to_europe().pending, 200 - table_in(EU)->item_count);
    assert_in_range(lag_to_europe().oldest_ms, 11000, 13000);
    EXPECT_OK(put_units(US, 0, 0, "g", 1));
    fixture_restart(&f, EU); /* it had not acknowledged the records that waited */
    fixture_advance(&f, 10000);
    assert_int_equal(table_in(EU)->item_count, 201);
    assert_int_equal(lag_to_europe().pending, 0);
}

static void a_waiting_write_of_a_lost_disk_brings_no_deleted_item_back(void **state)
{
    (void)state;
    make_global(true, ON_DEMAND "," MAXIMA(1, 1), NULL);
    flood(US, 30);
    fixture_advance(&f, 500);
    struct op *ops[] = {
        parse(EU, "PutItem", "{'TableName':'tab','Item':{" KEY("flood", "29") "}}"),
        parse(EU, "DeleteItem", "{'TableName':'tab','Key':{" KEY("flood", "29") "}}")};
    for (size_t i = 0; i < array_len(ops); i++) {
        ops[i]->exempt = true;
        EXPECT_OK(run(EU, ops[i]));
    }
    fixture_advance(&f, 500);
    fixture_kill(&f, US);
    fixture_lose_disk(&f, US);
    fixture_start(&f, US);
    fixture_advance(&f, 60000);
    for (uint32_t node = US; node <= EU; node++)
        assert_int_equal(table_in(node)->item_count, 29);
}

static void replication_and_clients_share_the_capacity(void **state)
{
    (void)state;
    uint32_t local = 0;
    make_global(true, ON_DEMAND "," MAXIMA(10, 10), NULL);
    flood(US, 200);
    fixture_advance(&f, 1000);
    put_until_throttled(EU, NULL, 1, NULL);
    uint64_t before = region_replicated_half_units(table_in(EU));
    for (int i = 0; i < 100; i++) {
        fixture_advance(&f, 100);
        local += put_until_throttled(EU, NULL, 1, NULL);
    }
    assert_in_range(local, 45, 55);
    assert_in_range((region_replicated_half_units(table_in(EU)) - before) / 2, 45, 55);
}

static void a_replica_that_leaves_hands_over_at_once(void **state)
{
    (void)state;
    make_global(true, ON_DEMAND "," MAXIMA(1, 1), NULL);
    flood(EU, 100);
    fixture_advance(&f, 500);
    assert_in_range(table_in(US)->item_count, 1, 5);
    EXPECT_OK(run(US, fixture_replica(&f, "tab", false, "eu-west-1")));
    fixture_advance(&f, 3000);
    assert_int_equal(table_in(US)->replica_count, 0);
    assert_int_equal(table_in(US)->item_count, 100);
}

static void a_strong_write_costs_each_member(void **state)
{
    (void)state;
    begin_regions(3, true);
    make_table("tab", ON_DEMAND "," MAXIMA(1, 1), "", false);
    EXPECT_OK(run(US, fixture_strong(&f, "tab", "eu-west-1", "ap-northeast-1", NULL)));
    fixture_advance(&f, 5000);
    EXPECT_OK(put_units(EU, 0, 0, "g", 50));
    fixture_advance(&f, 500);
    for (uint32_t node = US; node <= AP; node++) {
        assert_int_equal(table_in(node)->item_count, 1);
        assert_int_equal(region_replicated_half_units(table_in(node)), node == EU ? 0 : 100);
        assert_int_equal(region_index_replicated_half_units(table_in(node), 0),
                         node == EU ? 0 : 100);
        EXPECT(put_units(node, 1, 0, NULL, 1), "TableWriteMaxOnDemandThroughputExceeded");
    }
    f.wall_ms += 50000;
    EXPECT_OK(put_units(AP, 1, 0, NULL, 1));
}

static void a_forwarded_write_is_throttled_by_its_home(void **state)
{
    (void)state;
    struct home_policy policy = {"tab", home_rules_new(0), .version = 1, .mode = HOME_FORWARD};
    const struct home_view view = {.policies = &policy, .policy_count = 1};
    make_global(true, ON_DEMAND "," MAXIMA(1, 1), NULL);
    assert_null(home_rules_add(policy.rules, bytes_text("eu-west-1")));
    for (uint32_t node = US; node <= EU; node++)
        fixture_step(&f, node, &(struct region_input){.kind = REGION_HOMES, .homes = &view});
    EXPECT(CALL_IN(EU, "PutItem",
                   "{'TableName':'tab','Item':" ITEM(
                       "a", "1", 9000) ",'ConditionExpression':'attribute_exists(pk)'}"),
           "Conditional");
    for (int i = 0; i < 10; i++) /* the Region that was asked gets its units back */
        EXPECT(
            put_units(US, 0, 0, NULL, 1),
            "'throttlingReasons':[{'reason':'TableWriteMaxOnDemandThroughputExceeded','resource':"
            "'arn:aws:dynamodb:eu-west-1:000000000000:table/tab'}]");
    EXPECT(CALL("TransactWriteItems",
                "{'TransactItems':[{'Put':{'TableName':'tab','Item':" ITEM("a", "1", 1) "}}]}"),
           "[ThrottlingError]");
    f.wall_ms += 10000;
    EXPECT_OK(put_units(US, 0, 0, NULL, 1));
    fixture_deinit(&f);
    home_rules_free(policy.rules);
}

int main(void)
{
    static const char *table_is_tight[] = {ON_DEMAND "," MAXIMA(10, 10), ""};
    static const char *index_is_tight[] = {ON_DEMAND, MAXIMA(10, 10)};
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(replicated_writes_are_counted_where_they_arrive, end_regions),
        cmocka_unit_test_prestate_setup_teardown(replication_waits_for_capacity, NULL, end_regions,
                                                 table_is_tight),
        cmocka_unit_test_prestate_setup_teardown(replication_waits_for_capacity, NULL, end_regions,
                                                 index_is_tight),
        cmocka_unit_test_teardown(a_waiting_write_of_a_lost_disk_brings_no_deleted_item_back,
                                  end_regions),
        cmocka_unit_test_teardown(replication_and_clients_share_the_capacity, end_regions),
        cmocka_unit_test_teardown(a_replica_that_leaves_hands_over_at_once, end_regions),
        cmocka_unit_test_teardown(a_strong_write_costs_each_member, end_regions),
        cmocka_unit_test(a_forwarded_write_is_throttled_by_its_home),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
