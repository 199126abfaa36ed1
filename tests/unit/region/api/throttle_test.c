/* SPDX-License-Identifier: Apache-2.0 */
/* Declared capacity in one Region, in virtual time: the buckets, and how each operation is
 * throttled. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "region/state/bucket.h"
#include "tests/lib/capacity_call.h"

#define TAB "'TableName':'tab',"
#define GET(sk) TAB "'Key':{" KEY("0", sk) "}"
#define PUT(sk) "{'PutRequest':{'Item':" ITEM("0", sk, 1) "}}"
#define REASON(name, resource) "Reasons':[{'reason':'" name "','resource':'" ARN resource "'}]"

static int begin(void **state)
{
    (void)state;
    begin_regions(1, true);
    return 0;
}

/* Only the Region's clock moves. */
static void pass_ms(uint64_t ms)
{
    f.wall_ms += ms;
}

static struct op *get(uint32_t pk)
{
    return CALL("GetItem",
                "{" TAB
                "'Key':{" KEY("%u", "0") "},'ConsistentRead':true,'ProjectionExpression':'pk'}",
                pk);
}

/* Reads an item of 100 units under `keys` partition keys in turn. Returns the units served. */
static uint32_t get_until_throttled(uint32_t keys, struct op **ret_last)
{
    uint32_t count = 0;
    while ((*ret_last = get(count % keys))->result.error == API_OK)
        assert_in_range(++count, 0, 1000);
    return count * 100;
}

static void put_large_items(uint32_t count)
{
    for (uint32_t pk = 0; pk < count; pk++) {
        struct op *op =
            parse(0, "PutItem", "{" TAB "'Item':{" KEY("%u", "0") ",'x':{'S':'@409000'}}}", pk);
        op->exempt = true;
        EXPECT_OK(run(0, op));
    }
}

static void off_never_throttles(void **state)
{
    (void)state;
    begin_regions(1, false);
    make_table("tab", UNITS(1, 1), UNITS(1, 1), false);
    for (uint32_t i = 0; i < 20; i++) {
        EXPECT_OK(put_units(0, 0, 0, "g", 100));
        assert_null(get(0)->throttle);
    }
}

static void a_table_serves_its_units_once_burst_is_used_up(void **state)
{
    (void)state;
    enum { SECONDS = 5, STEP_MS = 20 };
    uint32_t served = 0;
    make_table("tab", UNITS(1, 1000), NULL, false);
    pass_ms(2000);
    assert_int_equal(put_until_throttled(0, NULL, 100, NULL), 3000);
    for (uint32_t ms = 0; ms < SECONDS * 1000; ms += STEP_MS) {
        pass_ms(STEP_MS);
        served += put_until_throttled(0, NULL, 7, NULL);
    }
    print_message("1,000 WCU served %u units in %d s\n", served, SECONDS);
    assert_in_range(served, SECONDS * 995, SECONDS * 1005);
}

static void burst_holds_300_seconds(void **state)
{
    (void)state;
    struct op *last;
    make_table("tab", UNITS(1, 2), NULL, false);
    assert_int_equal(put_until_throttled(0, NULL, 1, &last), 2);
    EXPECT(last, "#ProvisionedThroughputExceededException','Throttling" REASON(
                     "TableWriteProvisionedThroughputExceeded", "tab"));
    assert_int_equal(fixture_table(&f, 0, "tab")->item_count, 2);
    pass_ms(3600000);
    assert_int_equal(put_until_throttled(0, NULL, 10, NULL), 600);
    f.wall_ms -= 100000; /* a clock that is set back gives nothing, and takes nothing */
    assert_int_equal(put_until_throttled(0, NULL, 1, NULL), 0);
    pass_ms(1000);
    assert_int_equal(put_until_throttled(0, NULL, 1, NULL), 2);
    EXPECT_OK(CALL("UpdateTable", "{" TAB UNITS(1, 20) "}"));
    pass_ms(1000);
    assert_int_equal(put_until_throttled(0, NULL, 1, NULL), 20);
}

/* The stored item is not known when the write is admitted. */
static void a_request_pays_its_real_cost_afterwards(void **state)
{
    (void)state;
    make_table("tab", UNITS(1, 1), NULL, false);
    put_large_items(1);
    EXPECT_OK(get(0));
    EXPECT(CALL("DeleteItem", "{" GET("0") ",'ConditionExpression':'attribute_exists(nothing)'}"),
           "Conditional");
    pass_ms(99000);
    EXPECT(get(0), REASON("TableReadProvisionedThroughputExceeded", "tab"));
    pass_ms(1000);
    EXPECT_OK(get(0));
    pass_ms(1000 * BUCKET_DEBT_S_MAX - 100000);
    assert_int_equal(put_until_throttled(0, NULL, 1, NULL), 0);
    pass_ms(1000);
    assert_int_equal(put_until_throttled(0, NULL, 1, NULL), 1);
}

static void a_hot_key_gets_one_partition_and_others_go_on(void **state)
{
    (void)state;
    struct op *last;
    make_table("tab", UNITS(10000, 10000), NULL, false);
    put_large_items(2);
    pass_ms(60000);
    assert_int_equal(get_until_throttled(1, &last), 3000);
    EXPECT(last,
           "ExceededException','Throttling" REASON("TableReadKeyRangeThroughputExceeded", "tab"));
    EXPECT_OK(get(1));
    for (uint32_t sk = 1; sk <= 10; sk++)
        EXPECT_OK(put_units(0, 0, sk, NULL, 100));
    last = put_units(0, 0, 11, NULL, 1);
    EXPECT(last, REASON("TableWriteKeyRangeThroughputExceeded", "tab"));
    assert_int_equal(last->throttle->events[0].key, 0);
    assert_true(bytes_starts_with(last->keys[0].key, last->throttle->events[0].partition));
    EXPECT_OK(put_units(0, 1, 11, NULL, 1));
    pass_ms(1);
    EXPECT_OK(put_units(0, 0, 11, NULL, 1));
}

static void a_hot_key_stays_among_any_number_of_others(void **state)
{
    (void)state;
    const struct bucket_rate rate = {1000, 1};
    struct bucket_cache *cache = xcalloc(1, sizeof(*cache));
    uint32_t served = 0;
    for (uint64_t i = 1; i <= 20000; i++) {
        struct bucket *hot = bucket_cache_get(cache, rate, 0, 1);
        if (bucket_covers(hot, rate, 20)) {
            bucket_take(hot, rate, 20);
            served += 10;
        }
        struct bucket *cold = bucket_cache_get(cache, rate, i * BUCKET_CACHE_SETS, 1);
        assert_int_equal(bucket_half_units(cold), 2000);
        bucket_take(cold, rate, 2);
    }
    assert_int_equal(served, 1000);
    free(cache);
}

static void an_index_that_cannot_follow_throttles_the_table(void **state)
{
    (void)state;
    struct op *last;
    make_table("tab", UNITS(100, 100), UNITS(1, 3), false);
    for (uint32_t i = 0; i < 10; i++) /* it has no entries of these */
        EXPECT_OK(put_units(0, 0, i, NULL, 1));
    assert_int_equal(put_until_throttled(0, "g", 1, &last), 3);
    EXPECT(last, REASON("IndexWriteProvisionedThroughputExceeded", "tab/index/gsi"));
    assert_int_equal(put_until_throttled(0, NULL, 1, NULL), 0);
    EXPECT_OK(CALL("Query", "{" TAB QUERY_INDEX("g") "}"));
    EXPECT_OK(CALL("Scan", "{" TAB "'IndexName':'gsi'}"));
    EXPECT(CALL("Query", "{" TAB QUERY_INDEX("g") "}"),
           REASON("IndexReadProvisionedThroughputExceeded", "tab/index/gsi"));
    EXPECT_OK(get(0));
    pass_ms(1000);
    assert_int_equal(put_until_throttled(0, "g", 1, NULL), 3);
}

static void a_hot_key_of_an_index_throttles_the_table(void **state)
{
    (void)state;
    struct op *last;
    make_table("tab", ON_DEMAND, "", false);
    assert_int_equal(put_until_throttled(0, "g", 100, &last), 1100);
    EXPECT(last, "throttling" REASON("IndexWriteKeyRangeThroughputExceeded", "tab/index/gsi"));
    pass_ms(100);
    EXPECT_OK(put_units(0, 0, 0, "h", 100));
}

static void a_local_index_uses_the_units_of_its_table(void **state)
{
    (void)state;
    make_table("tab", UNITS(1, 3), NULL, true);
    EXPECT_OK(CALL("PutItem", "{" TAB "'Item':{" KEY("0", "0") ",'l':{'S':'l'}}}"));
    assert_int_equal(put_until_throttled(0, NULL, 1, NULL), 1);
    EXPECT_OK(CALL("Query", "{" TAB "'IndexName':'lsi','ConsistentRead':true," QUERY("0") "}"));
    EXPECT(get(0), REASON("TableReadProvisionedThroughputExceeded", "tab"));
}

/* A ConditionCheck of a large item costs 800 write units. Returns the units served. */
static uint32_t check_until_throttled(struct op **ret_last)
{
    for (uint32_t pk = 0;; pk++) {
        *ret_last =
            CALL("TransactWriteItems",
                 "{'TransactItems':[{'ConditionCheck':{" TAB
                 "'Key':{" KEY("%u", "0") "},'ConditionExpression':'attribute_exists(pk)'}}]}",
                 pk);
        if ((*ret_last)->result.error != API_OK)
            return pk * 800;
    }
}

static void on_demand_grows_to_twice_its_peak_and_up_to_the_quota(void **state)
{
    (void)state;
    static const uint32_t rates[] = {8000, 16000, 32000, 40000, 40000};
    struct op *last;
    make_table("tab", ON_DEMAND, NULL, false);
    put_large_items(50);
    assert_int_equal(get_until_throttled(1, &last), 3000);
    EXPECT(last, "#ThrottlingException','message':'Throughput exceeds the current capacity");
    pass_ms(1000);
    assert_int_equal(get_until_throttled(5, &last), 12000);
    assert_int_equal(check_until_throttled(&last), 4000);
    EXPECT(put_units(0, 99, 0, NULL, 1), "availability#ThrottlingException','throttling" REASON(
                                             "TableWriteKeyRangeThroughputExceeded", "tab"));
    pass_ms(UINT64_C(29) * 60000);
    assert_int_equal(check_until_throttled(&last), 4000);
    pass_ms(60000);
    for (size_t i = 0; i < array_len(rates); i++) {
        assert_int_equal(check_until_throttled(&last), rates[i]);
        pass_ms(UINT64_C(30) * 60000);
    }
    EXPECT(last,
           "#RequestLimitExceeded','Throttling" REASON("TableWriteAccountLimitExceeded", "tab"));
}

static void on_demand_has_warm_throughput_and_maxima(void **state)
{
    (void)state;
    struct op *last;
    make_table("tab",
               ON_DEMAND
               ",'WarmThroughput':{'ReadUnitsPerSecond':12000,'WriteUnitsPerSecond':4800}",
               MAXIMA(1, 2), false);
    assert_int_equal(put_until_throttled(0, NULL, 400, NULL), 4800);
    pass_ms(1000);
    assert_int_equal(put_until_throttled(0, "g", 1, &last), 4);
    EXPECT(last, REASON("IndexWriteMaxOnDemandThroughputExceeded", "tab/index/gsi"));
    EXPECT_OK(CALL("UpdateTable", "{" TAB MAXIMA(1, 100) "}"));
    EXPECT_OK(get(0));
    EXPECT_OK(get(0));
    EXPECT(get(0), REASON("TableReadMaxOnDemandThroughputExceeded", "tab"));
}

static void a_batch_is_served_in_part(void **state)
{
    (void)state;
    static const char writes[] =
        "{'RequestItems':{'tab':[" PUT("1") "," PUT("2") "," PUT("3") "]}}";
    static const char reads[] = "{'RequestItems':{'tab':{'Keys':[{" KEY("0", "1") "},{" KEY(
        "0", "2") "},{" KEY("0", "3") "}]}}}";
    make_table("tab", UNITS(1, 2), NULL, false);
    struct op *op = CALL("BatchWriteItem", writes);
    EXPECT(op, "{'UnprocessedItems':{'tab':[" PUT("3") "]}}");
    assert_int_equal(op->throttle->event_count, 1);
    assert_int_equal(op->throttle->events[0].key, 2);
    EXPECT(CALL("BatchWriteItem", writes),
           REASON("TableWriteProvisionedThroughputExceeded", "tab"));
    assert_int_equal(fixture_table(&f, 0, "tab")->item_count, 2);
    EXPECT(CALL("BatchGetItem", reads), "'UnprocessedKeys':{'tab':{'Keys':[{" KEY("0", "3") "}]}}");
    EXPECT(CALL("BatchGetItem", reads), REASON("TableReadProvisionedThroughputExceeded", "tab"));
    assert_int_equal(region_counters(f.nodes[0].core).throttled, 2);
}

static void a_page_ends_with_the_capacity(void **state)
{
    (void)state;
    make_table("tab", UNITS(1, 100), NULL, false);
    for (uint32_t sk = 1; sk <= 5; sk++)
        EXPECT_OK(CALL("PutItem", "{" TAB "'Item':" ITEM("0", "%u", 4089) "}", sk));
    struct op *op = CALL("Query", "{" TAB QUERY("0") ",'Select':'COUNT'}");
    EXPECT(op, "{'Count':2,'ScannedCount':2,'LastEvaluatedKey':{" KEY("0", "2") "}}");
    assert_int_equal(op->throttle->event_count, 1);
    EXPECT(CALL("Scan", "{" TAB "'Select':'COUNT'}"), "ProvisionedThroughputExceededException");
    pass_ms(3000);
    op = CALL("Scan", "{" TAB "'Select':'COUNT'}");
    EXPECT(op, "{'Count':5,'ScannedCount':5}");
    assert_int_equal(op->throttle->event_count, 0);
}

static void a_transaction_is_cancelled_as_a_whole(void **state)
{
    (void)state;
    static const char both[] =
        "{'ClientRequestToken':'%s','TransactItems':[{'Put':{'TableName':'big','Item':" ITEM(
            "0", "1", 1) "}},"
                         "{'Delete':{" GET("1") "}},{'Delete':{" GET("2") "}}]}";
    make_table("tab", UNITS(4, 2), NULL, false);
    make_table("big", UNITS(2, 4), NULL, false);
    EXPECT_OK(CALL("TransactWriteItems", both, "first")); /* more than the bucket holds */
    pass_ms(1999);
    struct op *op = CALL("TransactWriteItems", both, "second");
    EXPECT(op, "[None, ProvisionedThroughputExceeded, ProvisionedThroughputExceeded]");
    pass_ms(1);
    EXPECT_OK(CALL("TransactWriteItems", both, "first"));
    /* The repetition has cost 4 read units of 12, and no write unit. */
    assert_int_equal(put_until_throttled(0, NULL, 1, NULL), 2);
    for (uint32_t i = 0; i < 4; i++)
        EXPECT_OK(CALL("TransactGetItems", "{'TransactItems':[{'Get':{" GET("1") "}}]}"));
    EXPECT(CALL("TransactGetItems", "{'TransactItems':[{'Get':{" GET("1") "}}]}"),
           "[ProvisionedThroughputExceeded]");
}

#define INSERT(sk) "{'Statement':'INSERT INTO tab VALUE {`pk`:`0`,`sk`:`" sk "`}'}"
#define SELECT(where) "{'Statement':'SELECT * FROM tab WHERE " where "','ConsistentRead':true}"

static void statements_are_throttled_as_their_operations(void **state)
{
    (void)state;
    make_table("tab", UNITS(1, 2), NULL, false);
    EXPECT_OK(CALL("ExecuteStatement", INSERT("1")));
    EXPECT(CALL("BatchExecuteStatement", "{'Statements':[" INSERT("2") "," INSERT("3") "]}"),
           "[{'TableName':'tab'},{'Error':{'Code':'ProvisionedThroughputExceeded','Message':'The "
           "level");
    EXPECT(CALL("ExecuteStatement", INSERT("3")),
           REASON("TableWriteProvisionedThroughputExceeded", "tab"));
    EXPECT(CALL("ExecuteTransaction", "{'TransactStatements':[" INSERT("3") "]}"),
           "[ProvisionedThroughputExceeded]");
    /* The first of two ranges takes the one read unit. */
    EXPECT(CALL("ExecuteStatement", SELECT("pk IN [`0`,`1`]")), "'NextToken'");
    EXPECT(CALL("ExecuteStatement", SELECT("pk IN [`0`,`1`]")),
           REASON("TableReadProvisionedThroughputExceeded", "tab"));
}

static void expiry_and_streams_cost_nothing(void **state)
{
    (void)state;
    make_table(
        "tab",
        UNITS(1, 1) ",'StreamSpecification':{'StreamEnabled':true,'StreamViewType':'KEYS_ONLY'}",
        UNITS(1, 1), false);
    EXPECT_OK(CALL("UpdateTimeToLive",
                   "{" TAB "'TimeToLiveSpecification':{'Enabled':true,'AttributeName':'ttl'}}"));
    EXPECT_OK(CALL("PutItem", "{" TAB "'Item':{" KEY("0", "0") ",'g':{'S':'g'},'ttl':{'N':'%u'}}}",
                   (uint32_t)(f.wall_ms / 1000)));
    EXPECT_OK(get(0));
    EXPECT(CALL("ListStreams", "{}"), "'TableName':'tab'");
    fixture_advance(&f, 5000);
    assert_int_equal(region_expired(fixture_table(&f, 0, "tab")), 1);
    assert_int_equal(put_until_throttled(0, "g", 1, NULL), 5);
}

#define TARGET                                                                                     \
    "'ServiceNamespace':'dynamodb','ScalableDimension':'dynamodb:table:WriteCapacityUnits'"

static void backups_and_restores_cost_nothing_and_copy_no_scaling(void **state)
{
    (void)state;
    make_table("tab", UNITS(1, 1), NULL, false);
    EXPECT_OK(CALL("RegisterScalableTarget",
                   "{" TARGET ",'ResourceId':'table/tab','MinCapacity':1,'MaxCapacity':2}"));
    EXPECT_OK(CALL("UpdateContinuousBackups",
                   "{" TAB
                   "'PointInTimeRecoverySpecification':{'PointInTimeRecoveryEnabled':true}}"));
    put_large_items(3);
    EXPECT_OK(CALL("CreateBackup", "{" TAB "'BackupName':'all'}"));
    EXPECT_OK(
        CALL("RestoreTableToPointInTime",
             "{'SourceTableName':'tab','TargetTableName':'copy','UseLatestRestorableTime':true}"));
    fixture_advance(&f, 100);
    EXPECT(CALL("DescribeTable", "{'TableName':'copy'}"), "'ItemCount':3");
    EXPECT_OK(get(0));
    EXPECT_OK(CALL("PutItem", "{'TableName':'copy','Item':" ITEM("new", "0", 1) "}"));
    EXPECT(CALL("DescribeScalableTargets", "{" TARGET ",'ResourceIds':['table/tab']}"),
           "'ResourceId':'table/tab'");
    EXPECT(CALL("DescribeScalableTargets", "{" TARGET ",'ResourceIds':['table/copy']}"),
           "'ScalableTargets':[]");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end_regions)
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(off_never_throttles, end_regions),
        TEST(a_table_serves_its_units_once_burst_is_used_up),
        TEST(burst_holds_300_seconds),
        TEST(a_request_pays_its_real_cost_afterwards),
        TEST(a_hot_key_gets_one_partition_and_others_go_on),
        cmocka_unit_test(a_hot_key_stays_among_any_number_of_others),
        TEST(an_index_that_cannot_follow_throttles_the_table),
        TEST(a_hot_key_of_an_index_throttles_the_table),
        TEST(a_local_index_uses_the_units_of_its_table),
        TEST(on_demand_grows_to_twice_its_peak_and_up_to_the_quota),
        TEST(on_demand_has_warm_throughput_and_maxima),
        TEST(a_batch_is_served_in_part),
        TEST(a_page_ends_with_the_capacity),
        TEST(a_transaction_is_cancelled_as_a_whole),
        TEST(statements_are_throttled_as_their_operations),
        TEST(expiry_and_streams_cost_nothing),
        TEST(backups_and_restores_cost_nothing_and_copy_no_scaling),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
