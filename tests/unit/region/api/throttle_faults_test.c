/* SPDX-License-Identifier: Apache-2.0 */
/* Faults that throttle a table, an index or a key, and AWS's answer for each of its reasons. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "region/api/harness/faults.h"
#include "tests/lib/capacity_call.h"

#define TABLE_TEXT                                                                                 \
    "The level of configured provisioned throughput for the table was exceeded. Consider "         \
    "increasing your provisioning level with the UpdateTable API."
#define INDEX_TEXT                                                                                 \
    "The level of configured provisioned throughput for one or more global secondary indexes of "  \
    "the table was exceeded. Consider increasing your provisioning level for the "                 \
    "under-provisioned global secondary indexes with the UpdateTable API"
#define SCALING_TEXT                                                                               \
    "Throughput exceeds the current capacity of your table or index. DynamoDB is automatically "   \
    "scaling your table or index so please try again shortly. If exceptions persist, check if "    \
    "you have a hot key: https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/"        \
    "bp-partition-key-design.html"
#define MAXIMUM_TEXT                                                                               \
    "Throughput exceeds the maximum OnDemandThroughput configured on table or index"
#define QUOTA_TEXT                                                                                 \
    "Throughput exceeds the current throughput quota for your account. Please contact Amazon Web " \
    "Services Support to request a quota increase."
#define PROVISIONED "com.amazonaws.dynamodb.v20120810#ProvisionedThroughputExceededException','T"
#define THROTTLING "com.amazon.coral.availability#ThrottlingException','t"
#define QUOTA "com.amazonaws.dynamodb.v20120810#RequestLimitExceeded','T"
#define INDEXED(pk, g) "{" KEY(pk, "1") ",'g':{'S':'" g "'}}"

static struct faults faults;

static int begin(void **state)
{
    (void)state;
    begin_regions(1, false);
    make_table("tab", UNITS(1, 1), UNITS(1, 1), false);
    make_table("dem", ON_DEMAND, "", false);
    faults_init(&faults, 1);
    return 0;
}

static bool try_fault(const char *members)
{
    struct buf body cleanup(buf_deinit) = {0}, error cleanup(buf_deinit) = {0};
    char text[1024];
    snprintf(text, sizeof(text), "{'faults':[{'id':'f','kind':'throttle',%s}]}", members);
    return faults_set(&faults, bytes_text(expand(text, &body)), 0, &error);
}

/* As a Region's process does it. */
static struct op *serve(struct op *op)
{
    assert_true(faults_admit(&faults, op));
    faults_count_throttled(&faults, run(0, op));
    return op;
}
#define SERVE(...) serve(parse(0, __VA_ARGS__))

/* Reads and writes of a table and of its index. Returns a bit for each that is throttled. */
enum {
    GET = 1,
    QUERY = 2,
    SCAN = 4,
    INDEX_QUERY = 8,
    PUT = 16,
    UPDATE = 32,
    WRITES = PUT | UPDATE
};
static unsigned try_all(const char *table, struct op **ret_last)
{
    static const char *const calls[][2] = {
        {"GetItem", "'Key':{" KEY("a", "1") "}"},
        {"Query", QUERY("a")},
        {"Scan", "'Limit':1"},
        {"Query", QUERY_INDEX("g")},
        {"PutItem", "'Item':" INDEXED("a", "g")},
        {"UpdateItem",
         "'Key':{" KEY(
             "b",
             "1") "},'UpdateExpression':'SET g = :g','ExpressionAttributeValues':{':g':{'S':'h'}}"},
    };
    unsigned throttled = 0;
    for (unsigned i = 0; i < array_len(calls); i++) {
        struct op *op = SERVE(calls[i][0], "{'TableName':'%s',%s}", table, calls[i][1]);
        if (op->result.error == API_OK)
            continue;
        throttled |= 1U << i;
        *ret_last = op;
    }
    return throttled;
}

static void each_reason_has_its_exception(void **state)
{
    (void)state;
    static const char *const uses[] = {"TableRead", "TableWrite", "IndexRead", "IndexWrite"};
    static const unsigned struck[] = {GET | QUERY | SCAN, WRITES, INDEX_QUERY, WRITES};
    static const struct {
        const char *limit, *table, *type, *text, *index_write_text;
    } rows[] = {
        {"ProvisionedThroughputExceeded", "tab", PROVISIONED, TABLE_TEXT, INDEX_TEXT},
        {"KeyRangeThroughputExceeded", "tab", PROVISIONED, TABLE_TEXT, INDEX_TEXT},
        {"KeyRangeThroughputExceeded", "dem", THROTTLING, SCALING_TEXT, SCALING_TEXT},
        {"MaxOnDemandThroughputExceeded", "dem", THROTTLING, MAXIMUM_TEXT, MAXIMUM_TEXT},
        {"AccountLimitExceeded", "dem", QUOTA, QUOTA_TEXT, QUOTA_TEXT},
    };
    for (size_t i = 0; i < array_len(rows); i++) {
        for (size_t use = 0; use < array_len(uses); use++) {
            char text[1024];
            struct op *last = NULL;
            snprintf(text, sizeof(text), "'reason':'%s%s'", uses[use], rows[i].limit);
            assert_true(try_fault(text));
            assert_int_equal(try_all(rows[i].table, &last), struck[use]);
            snprintf(text, sizeof(text),
                     "{'__type':'%shrottlingReasons':[{'reason':'%s%s','resource':'" ARN
                     "%s%s'}],'message':'%s'}",
                     rows[i].type, uses[use], rows[i].limit, rows[i].table,
                     use < 2 ? "" : "/index/gsi",
                     use == 3 ? rows[i].index_write_text : rows[i].text);
            EXPECT(last, text);
            assert_int_equal(api_error_status(last->result.error), 400);
        }
    }
}

static void a_fault_strikes_only_what_it_names(void **state)
{
    (void)state;
    static const struct {
        const char *members;
        unsigned struck;
    } rows[] = {
        {"'key':'a'", GET | QUERY | PUT},
        {"'key':'a','table':'dem'", 0},
        {"'key':'a','table':'tab','operations':['Query']", QUERY},
        {"'key':'b','reason':'TableWriteAccountLimitExceeded'", UPDATE},
        {"'index':'gsi'", INDEX_QUERY | WRITES},
        {"'index':'other'", 0},
        {"'index':'gsi','key':'g'", INDEX_QUERY | PUT},
        {"'key':'h','reason':'IndexWriteKeyRangeThroughputExceeded'", UPDATE},
    };
    uint64_t hits = 0;
    for (size_t i = 0; i < array_len(rows); i++) {
        struct op *last;
        assert_true(try_fault(rows[i].members));
        if (try_all("tab", &last) != rows[i].struck)
            fail_msg("%s", rows[i].members);
        hits += (uint64_t)__builtin_popcount(rows[i].struck);
        assert_int_equal(faults.rules[0].hits, hits);
    }
}

static void keys_of_all_types_are_named_as_in_a_request(void **state)
{
    (void)state;
    static const char *const rows[][4] = {{"N", "'key':'1.50'", "15e-1", "1.6"},
                                          {"B", "'key':'AAE='", "AAE=", "AAI="}};
    for (size_t i = 0; i < array_len(rows); i++) {
        const char *type = rows[i][0];
        EXPECT_OK(CALL("CreateTable",
                       "{'TableName':'of%s'," ON_DEMAND
                       ",'KeySchema':[{'AttributeName':'pk','KeyType':'HASH'}],"
                       "'AttributeDefinitions':[{'AttributeName':'pk','AttributeType':'%s'}]}",
                       type, type));
        assert_true(try_fault(rows[i][1]));
        for (int other = 0; other < 2; other++)
            assert_int_equal(SERVE("GetItem", "{'TableName':'of%s','Key':{'pk':{'%s':'%s'}}}", type,
                                   type, rows[i][2 + other])
                                 ->result.error,
                             other ? API_OK : API_THROTTLING);
    }
}

static void batches_and_transactions_are_struck_by_key(void **state)
{
    (void)state;
    static const char *const rows[][3] = {
        {"'key':'b'", "tab",
         "[{'Code':'None'},{'Code':'ProvisionedThroughputExceeded','Message':'" TABLE_TEXT "'}]"},
        {"'key':'b'", "dem",
         "[{'Code':'None'},{'Code':'ThrottlingError','Message':'" SCALING_TEXT "'}]"},
        {"'key':'h','index':'gsi'", "tab", "'Message':'" INDEX_TEXT ".'}]"},
        {"'key':'h','index':'gsi'", "dem",
         "'Throughput exceeds the current capacity for one or more global secondary indexes. "
         "DynamoDB is automatically scaling your index so please try again shortly.'}]"},
        {"'key':'b','reason':'TableWriteAccountLimitExceeded'", "dem", QUOTA},
    };
    for (size_t i = 0; i < array_len(rows); i++) {
        const char *table = rows[i][1];
        assert_true(try_fault(rows[i][0]));
        EXPECT(SERVE("TransactWriteItems",
                     "{'TransactItems':[{'Put':{'TableName':'%s','Item':" INDEXED(
                         "t", "g") "}},"
                                   "{'Put':{'TableName':'%s','Item':" INDEXED("b", "h") "}}]}",
                     table, table),
               rows[i][2]);
        struct op *op = SERVE("BatchWriteItem",
                              "{'RequestItems':{'%s':[{'PutRequest':{'Item':" INDEXED(
                                  "a", "g") "}},"
                                            "{'PutRequest':{'Item':" INDEXED("b", "h") "}}]}}",
                              table);
        EXPECT(op, "[{'PutRequest':{'Item':{'g':{'S':'h'}," KEY("b", "1") "}}}]");
        assert_int_equal(fixture_table(&f, 0, table)->item_count, 1);
    }
}

static void statements_of_a_batch_are_struck_one_by_one(void **state)
{
    (void)state;
    static const char *const rows[][2] = {
        {"'key':'b','operations':['BatchExecuteStatement']",
         "[{'TableName':'dem'},{'Error':{'Code':'ThrottlingError'"},
        {"'key':'b','reason':'TableReadAccountLimitExceeded'",
         "[{'TableName':'dem'},{'Error':{'Code':'RequestLimitExceeded'"}};
    for (size_t i = 0; i < array_len(rows); i++) {
        assert_true(try_fault(rows[i][0]));
        EXPECT(SERVE("BatchExecuteStatement",
                     "{'Statements':[{'Statement':'SELECT * FROM dem WHERE pk = `a` AND sk = `1`'},"
                     "{'Statement':'SELECT * FROM dem WHERE pk = `b` AND sk = `1`'}]}"),
               rows[i][1]);
        assert_int_equal(faults.rules[0].hits, i + 1);
    }
}

static void a_share_is_struck(void **state)
{
    (void)state;
    assert_true(try_fault("'key':'a','share':0.25"));
    for (int i = 0; i < 400; i++)
        SERVE("GetItem", "{'TableName':'tab','Key':{" KEY("a", "1") "}}");
    assert_in_range(faults.rules[0].hits, 70, 130);
}

static void the_control_plane_has_a_text_of_its_own(void **state)
{
    (void)state;
    struct buf body cleanup(buf_deinit) = {0}, error cleanup(buf_deinit) = {0};
    expand("{'faults':[{'id':'f','kind':'error','error':'ThrottlingException','table':'tab'}]}",
           &body);
    assert_true(faults_set(&faults, bytes_text((const char *)body.at), 0, &error));
    struct op *op = parse(0, "DescribeTable", "{'TableName':'tab'}");
    assert_false(faults_admit(&faults, op));
    EXPECT(op, "#ThrottlingException','message':'Rate exceeded'}");
}

static void wrong_faults_are_refused(void **state)
{
    (void)state;
    static const char *const wrong[] = {"'reason':'TableRead'",
                                        "'reason':7",
                                        "'key':''",
                                        "'key':1",
                                        "'key':'@513'",
                                        "'index':'ab'",
                                        "'index':'@256'",
                                        "'index':'gsi','reason':'TableReadAccountLimitExceeded'"};
    for (size_t i = 0; i < array_len(wrong); i++)
        if (try_fault(wrong[i]))
            fail_msg("%s", wrong[i]);
    assert_true(try_fault("'key':'@512','index':'@255'"));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end_regions)
    const struct CMUnitTest tests[] = {
        TEST(each_reason_has_its_exception),
        TEST(a_fault_strikes_only_what_it_names),
        TEST(keys_of_all_types_are_named_as_in_a_request),
        TEST(batches_and_transactions_are_struck_by_key),
        TEST(statements_of_a_batch_are_struck_one_by_one),
        TEST(a_share_is_struck),
        TEST(the_control_plane_has_a_text_of_its_own),
        TEST(wrong_faults_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
