/* SPDX-License-Identifier: Apache-2.0 */
/* A replica whose resource policy denies DynamoDB's replication role, with the statements that AWS
 * FIS writes. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "region/catalog/denial.h"
#include "tests/lib/core/fixture_strong.h"
#include "tests/lib/signed_call.h"

#define ARN TABLE_ARN "tbl"
#define TABLE "{'TableName':'tbl'}"
#define ROLE                                                                                       \
    "'arn:aws:iam::000000000000:role/aws-service-role/replication.dynamodb.amazonaws.com/"         \
    "AWSServiceRoleForDynamoDBReplication'"
#define DENY(action, more)                                                                         \
    "{'Effect':'Deny','Principal':{'AWS':'*'},'Action':'dynamodb:" action "','Resource':'*',"      \
    "'Condition':{'ArnEquals':{'aws:PrincipalArn':" ROLE "}" more "}}"
#define NOT_AUTHORIZED "REPLICATION_NOT_AUTHORIZED"
#define SHOWN_ELSEWHERE "{'RegionName':'us-east-1','ReplicaStatus':'" NOT_AUTHORIZED "'"

static struct fixture f;
static struct arena arena;

static int setup(void **state)
{
    (void)state;
    fixture_init(&f, 3);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    fixture_deinit(&f);
    arena_deinit(&arena);
    arena_init(&arena);
    return 0;
}

static const char *call(uint32_t node, const char *operation, const char *json, const char *part)
{
    return signed_expect(&f, node, NULL, NULL, operation, json, part);
}

static void attach(const char *arn, const char *statements)
{
    call(0, "PutResourcePolicy", put_policy_of(&arena, arn, statements, ""), "RevisionId");
    fixture_advance(&f, 500);
}

static void detach(void)
{
    call(0, "DeleteResourcePolicy", "{'ResourceArn':'" ARN "'}", "RevisionId");
    fixture_advance(&f, 3000);
}

/* Each character says whether that node has the key. */
static void expect_at(const char *pk, const char *where)
{
    for (uint32_t i = 0; where[i]; i++) {
        if ((fixture_value(&f, i, "tbl", pk) != NULL) != (where[i] == '1'))
            fail_msg("%s is not at %s: node %u", pk, where, i);
    }
}

static void expect_active(void)
{
    for (uint32_t i = 0; i < 3; i++)
        assert_null(strstr(call(i, "DescribeTable", TABLE, ""), NOT_AUTHORIZED));
}

static void write_on_both_sides(void)
{
    assert_int_equal(put(&f, 0, "here", "v"), API_OK);
    assert_int_equal(put(&f, 1, "there", "v"), API_OK);
    fixture_advance(&f, 2500);
}

static void replication_pauses_and_loses_nothing(void **state)
{
    (void)state;
    fixture_global(&f);
    assert_int_equal(put(&f, 0, "old", "v"), API_OK);
    attach(ARN, DENY("PutItem", ""));
    write_on_both_sides();
    accept(&f, 1, fixture_delete(&f, "tbl", "old"));
    fixture_restart(&f, 0);
    fixture_restart(&f, 2);
    fixture_advance(&f, 12000); /* beyond the tombstones' grace */
    expect_at("here", "100");
    expect_at("there", "011");
    expect_at("old", "100");
    call(0, "DescribeTable", TABLE, "'TableStatus':'" NOT_AUTHORIZED "'");
    call(2, "DescribeTable", TABLE, SHOWN_ELSEWHERE);
    call(2, "DescribeTable", TABLE, "'TableStatus':'ACTIVE'");

    call(1, "UpdateTable",
         "{'TableName':'tbl','ReplicaUpdates':[{'Delete':{'RegionName':'ap-northeast-1'}}]}",
         "AccessDeniedException");
    call(1, "UpdateTimeToLive",
         "{'TableName':'tbl','TimeToLiveSpecification':{'Enabled':true,'AttributeName':'t'}}",
         "in region us-east-1 is in the state " NOT_AUTHORIZED);
    call(2, "DeleteTable", TABLE, "AccessDeniedException");
    call(0, "UpdateTable", "{'TableName':'tbl','DeletionProtectionEnabled':true}", "");

    detach();
    expect_at("here", "111");
    expect_at("there", "111");
    expect_at("old", "000");
    expect_active();
}

static void a_statement_on_the_stream_pauses_until_its_time(void **state)
{
    (void)state;
    fixture_global(&f);
    const char *stream =
        answer_text(&arena, call(0, "DescribeTable", TABLE, ""), "LatestStreamArn");
    attach(stream, text_of(&arena, DENY("GetRecords", ",'DateLessThan':{'aws:EpochTime':%llu}"),
                           (unsigned long long)f.wall_ms / 1000 + 5));
    write_on_both_sides();
    expect_at("here", "100");
    fixture_advance(&f, 3000);
    expect_at("here", "111");
    expect_at("there", "111");
    expect_active();
}

static void a_policy_that_spares_the_role_pauses_nothing(void **state)
{
    (void)state;
    fixture_global(&f);
    attach(ARN, "{'Effect':'Deny','Principal':'*','Action':'dynamodb:*','Resource':'*',"
                "'Condition':{'ArnNotEquals':{'aws:PrincipalArn':" ROLE "}}}");
    write_on_both_sides();
    expect_at("here", "111");
    expect_at("there", "111");
    expect_active();
}

static void after_twenty_hours_the_replica_is_a_table_of_its_own(void **state)
{
    (void)state;
    fixture_global(&f);
    attach(ARN, DENY("*", ""));
    write_on_both_sides();
    fixture_restart(&f, 0);
    f.nodes[0].wall_offset_ms = DENIAL_EVENTUAL_MS - 6000;
    fixture_advance(&f, 1000);
    call(0, "DescribeTable", TABLE, "'TableStatus':'" NOT_AUTHORIZED "'");
    fixture_advance(&f, 4000);
    assert_int_equal(describe(&f, 0)->mode, TABLE_REGIONAL);
    assert_int_equal(describe(&f, 1)->replica_count, 1);
    detach();
    expect_active();
    expect_at("here", "100");
    expect_at("there", "011");
}

#define STRONG_GET "{'TableName':'tbl','Key':{'pk':{'S':'a'}},'ConsistentRead':true}"

static void a_strong_replica_refuses_writes_and_strong_reads(void **state)
{
    (void)state;
    make(&f, false);
    assert_int_equal(put(&f, 0, "a", "before"), API_OK);
    attach(ARN, DENY("UpdateTable", ""));
    assert_int_equal(put(&f, 0, "a", "refused"), API_ACCESS_DENIED);
    call(0, "GetItem", STRONG_GET, "AccessDeniedException");
    call(0, "Scan", "{'TableName':'tbl','ConsistentRead':true}", "AccessDeniedException");
    fixture_advance(&f, 2000);
    assert_int_equal(put(&f, 1, "a", "after"), API_OK);
    call(2, "GetItem", STRONG_GET, "after");
    call(1, "DescribeTable", TABLE, SHOWN_ELSEWHERE);
    fixture_advance(&f, 5000);
    assert_string_equal(fixture_value(&f, 0, "tbl", "a"), "before");
    detach();
    assert_string_equal(fixture_value(&f, 0, "tbl", "a"), "after");
    assert_int_equal(put(&f, 0, "a", "again"), API_OK);
    expect_active();
}

static void after_seven_days_a_strong_replica_can_only_be_deleted(void **state)
{
    (void)state;
    make(&f, false);
    attach(ARN, DENY("*", ""));
    assert_int_equal(fixture_do(&f, 1, fixture_dissolve(&f, "tbl", "us-east-1", JAPAN, NULL)),
                     API_ACCESS_DENIED);
    f.nodes[0].wall_offset_ms = DENIAL_STRONG_MS;
    fixture_advance(&f, 1000);
    detach();
    fixture_restart(&f, 0);
    assert_int_equal(put(&f, 0, "a", "refused"), API_ACCESS_DENIED);
    assert_int_equal(put(&f, 1, "a", "kept"), API_OK);
    accept(&f, 1, fixture_dissolve(&f, "tbl", "us-east-1", JAPAN, NULL));
    fixture_advance(&f, 6000);
    assert_null(fixture_table(&f, 0, "tbl"));
    assert_int_equal(describe(&f, 1)->mode, TABLE_REGIONAL);
    assert_string_equal(fixture_value(&f, 1, "tbl", "a"), "kept");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(replication_pauses_and_loses_nothing),
        TEST(a_statement_on_the_stream_pauses_until_its_time),
        TEST(a_policy_that_spares_the_role_pauses_nothing),
        TEST(after_twenty_hours_the_replica_is_a_table_of_its_own),
        TEST(a_strong_replica_refuses_writes_and_strong_reads),
        TEST(after_seven_days_a_strong_replica_can_only_be_deleted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
