/* SPDX-License-Identifier: Apache-2.0 */
/* The control plane as far as the language goes: what is refused by the request alone, what
 * control.c is handed, and how tables are described. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "conflict/region_id.h"
#include "region/table/kms.h"
#include "tests/lib/language_calls.h"

static int setup(void **state)
{
    struct language *language = language_new();
    struct key_schema hash = {.hash_name = "pk", .hash_type = VALUE_S};
    struct key_schema range = {.hash_name = "pk",
                               .hash_type = VALUE_S,
                               .has_range = true,
                               .range_name = "sk",
                               .range_type = VALUE_S};
    struct key_schema numbers = {.hash_name = "id",
                                 .hash_type = VALUE_N,
                                 .has_range = true,
                                 .range_name = "at",
                                 .range_type = VALUE_B};
    language_add_table(language, "hash", &hash);
    language_add_table(language, "range", &range);
    language_add_table(language, "numbers", &numbers);
    *state = language;
    return 0;
}

static int teardown(void **state)
{
    language_free(*state);
    return 0;
}

static void tables(void **state)
{
#define CREATE(rest) "{\"TableName\":\"fresh\"," rest "}"
#define DEFINE "\"AttributeDefinitions\":[{\"AttributeName\":\"a\",\"AttributeType\":\"S\"}],"
#define SCHEMA "\"KeySchema\":[{\"AttributeName\":\"a\",\"KeyType\":\"HASH\"}]"
#define ON_DEMAND ",\"BillingMode\":\"PAY_PER_REQUEST\""
    static const struct call calls[] = {
        {"CreateTable", CREATE(DEFINE SCHEMA),
         VALIDATION INVALID "ReadCapacityUnits and WriteCapacityUnits must both be specified when "
                            "BillingMode is PROVISIONED\"}"},
        {"CreateTable",
         CREATE(DEFINE SCHEMA ON_DEMAND
                ",\"ProvisionedThroughput\":{\"ReadCapacityUnits\":1,\"WriteCapacityUnits\":1}"),
         VALIDATION INVALID
         "Neither ReadCapacityUnits nor WriteCapacityUnits can be specified when "
         "BillingMode is PAY_PER_REQUEST\"}"},
        {"CreateTable",
         CREATE(DEFINE SCHEMA ",\"ProvisionedThroughput\":{\"ReadCapacityUnits\":1000000000001,"
                              "\"WriteCapacityUnits\":1}"),
         VALIDATION "Given value 1000000000001 for ReadCapacityUnits is out of bounds\"}"},
        {"CreateTable",
         CREATE(
             "\"AttributeDefinitions\":[{\"AttributeName\":\"b\",\"AttributeType\":\"S\"}]," SCHEMA
                 ON_DEMAND),
         VALIDATION INVALID "Some index key attributes are not defined in AttributeDefinitions. "
                            "Keys: [a], AttributeDefinitions: [b]\"}"},
        {"CreateTable", CREATE("\"AttributeDefinitions\":[]," SCHEMA ON_DEMAND),
         VALIDATION "Invalid KeySchema: Some index key attribute have no definition\"}"},
        {"CreateTable",
         CREATE("\"AttributeDefinitions\":[{\"AttributeName\":\"a\",\"AttributeType\":\"S\"},{"
                "\"AttributeName\":\"b\",\"AttributeType\":\"N\"}]," SCHEMA ON_DEMAND),
         VALIDATION INVALID "Number of attributes in KeySchema does not exactly match number of "
                            "attributes defined in AttributeDefinitions\"}"},
        {"CreateTable",
         CREATE(DEFINE "\"KeySchema\":[{\"AttributeName\":\"a\",\"KeyType\":\"RANGE\"}]" ON_DEMAND),
         VALIDATION "Invalid KeySchema: The first KeySchemaElement is not a HASH key type\"}"},
        {"CreateTable", CREATE(DEFINE "\"KeySchema\":[null]" ON_DEMAND),
         VALIDATION "Invalid KeySchema: an attribute has no proper name\"}"},
        {"CreateTable",
         CREATE(DEFINE SCHEMA ON_DEMAND
                ",\"Tags\":[{\"Key\":\"k\",\"Value\":\"v\"}],"
                "\"StreamSpecification\":{\"StreamEnabled\":true,\"StreamViewType\":"
                "\"NEW_AND_OLD_IMAGES\"}"),
         "{\"TableDescription\":{\"AttributeDefinitions\":[{\"AttributeName\":\"a\","
         "\"AttributeType\":\"S\"}],\"KeySchema\":[{\"AttributeName\":\"a\",\"KeyType\":\"HASH\"}],"
         "\"CreationDateTime\":1700000000.123,\"TableName\":\"fresh\",\"TableStatus\":\"ACTIVE\","
         "\"ProvisionedThroughput\":{\"NumberOfDecreasesToday\":0,\"ReadCapacityUnits\":0,"
         "\"WriteCapacityUnits\":0},\"BillingModeSummary\":{\"BillingMode\":\"PAY_PER_REQUEST\"},"
         "\"TableSizeBytes\":0,\"ItemCount\":"
         "0,\"TableArn\":\"arn:aws:dynamodb:us-east-1:000000000000:table/fresh\",\"TableId\":"
         "\"00112233-4455-6677-8899-aabbccddeeff\",\"StreamSpecification\":{\"StreamEnabled\":true,"
         "\"StreamViewType\":\"NEW_AND_OLD_IMAGES\"},\"DeletionProtectionEnabled\":false}}"},
    };
    RUN(*state, calls);
}

static void table_calls(void **state)
{
    static const struct call calls[] = {
        {"DescribeTable", "{\"TableName\":\"nope\"}",
         "~Requested resource not found: Table: nope not found"},
        {"ListTables", "{}", "{\"TableNames\":[\"hash\",\"range\",\"numbers\"]}"},
        {"UpdateTable", "{\"TableName\":\"hash\"}",
         VALIDATION "At least one of ProvisionedThroughput, BillingMode, UpdateStreamEnabled, "
                    "GlobalSecondaryIndexUpdates, SSESpecification, ReplicaUpdates, "
                    "MultiAccountReplicaReady, ReplicaTransitRoleArn, MultiRegionConsistency, "
                    "DeletionProtectionEnabled, OnDemandThroughput, WarmThroughput or TableClass "
                    "is required\"}"},
        {"UpdateTable", "{\"TableName\":\"hash\",\"MultiRegionConsistency\":\"STRONG\"}",
         "~ReplicaTransitRoleArn, DeletionProtectionEnabled"},
        {"UpdateTable",
         "{\"TableName\":\"hash\",\"GlobalTableWitnessUpdates\":[{\"Delete\":{\"RegionName\":"
         "\"eu-west-2\"}}]}",
         "~At least one of ProvisionedThroughput"},
        {"DescribeLimits", "{}", "~\"TableMaxWriteCapacityUnits\":40000"},
        {"DescribeEndpoints", "{}",
         "{\"Endpoints\":[{\"Address\":\"localhost:8001\",\"CachePeriodInMinutes\":1440}]}"},
        {"CreateGlobalTable", "{\"GlobalTableName\":\"glob\",\"ReplicationGroup\":[]}",
         VALIDATION INVALID
         "DynamoDB global tables version 2017.11.29 is not supported. We recommend using DynamoDB "
         "global tables version 2019.11.21, instead of version 2017.11.29 (Legacy).\"}"},
        {"DescribeGlobalTable", "{\"GlobalTableName\":\"glob\"}",
         "{\"__type\":\"com.amazonaws.dynamodb.v20120810#GlobalTableNotFoundException\","
         "\"message\":"
         "\"Global table not found: Global table with name: 'glob' does not exist.\"}"},
        {"DescribeGlobalTableSettings", "{\"GlobalTableName\":\"glob\"}",
         "~\"message\":\"Global table with name: 'glob' does not exist.\""},
        {"ListGlobalTables", "{}", "{\"GlobalTables\":[]}"},
        {"Frobnicate", "{}", "{\"__type\":\"com.amazon.coral.service#UnknownOperationException\"}"},
    };
    RUN(*state, calls);
}

static void a_write_introduces_its_mistake_and_a_read_does_not(void **state)
{
    static const struct call calls[] = {
        {"PutItem", "{\"TableName\":\"hash\",\"Item\":{},\"ConditionExpression\":\"(\"}",
         "~" VALIDATION "1 validation error detected: Invalid ConditionExpression"},
        {"Scan", "{\"TableName\":\"hash\",\"FilterExpression\":\"(\"}",
         "~" VALIDATION "Invalid FilterExpression"},
    };
    RUN(*state, calls);
}

static void a_replica_of_another_account_takes_no_schema(void **state)
{
    static const struct call calls[] = {
        {"CreateTable", CREATE(DEFINE SCHEMA ON_DEMAND ",\"GlobalTableSourceArn\":\"arn\""),
         "~" VALIDATION INVALID "AttributeDefinitions cannot be given with GlobalTableSourceArn."},
    };
    RUN(*state, calls);
}

static void limits_of_throughput_are_taken(void **state)
{
#define MAXIMUM "\"OnDemandThroughput\":{\"MaxReadRequestUnits\":5}"
#define WARM "\"WarmThroughput\":{\"ReadUnitsPerSecond\":15000}"
    static const struct call calls[] = {
        {"CreateTable",
         CREATE(DEFINE SCHEMA ON_DEMAND
                "," MAXIMUM "," WARM ",\"GlobalSecondaryIndexes\":[{\"IndexName\":\"gsi\"," SCHEMA
                ",\"Projection\":{\"ProjectionType\":\"ALL\"}," MAXIMUM "}]"),
         "~\"Status\":\"UPDATING\"}}}"},
        {"UpdateTable", "{\"TableName\":\"hash\"," MAXIMUM "}", "~{\"TableDescription\":{"},
        {"UpdateTable", "{\"TableName\":\"hash\"," WARM "}", "~{\"TableDescription\":{"},
        {"UpdateTable", "{\"TableName\":\"hash\",\"DisassociationProtectionEnabled\":true}",
         "~{\"TableDescription\":{"},
    };
    RUN(*state, calls);
}

static void constraints_reach_into_lists_and_maps(void **state)
{
    static const struct call calls[] = {
        {"CreateTable",
         "{\"TableName\":\"abc\",\"AttributeDefinitions\":[{}],\"KeySchema\":[{\"AttributeName\":"
         "\"a\",\"KeyType\":\"Woop\"}],\"ProvisionedThroughput\":{\"ReadCapacityUnits\":-1,"
         "\"WriteCapacityUnits\":1}}",
         VALIDATION
         "4 validation errors detected: Value null at "
         "'attributeDefinitions.1.member.attributeName' "
         "failed to satisfy constraint: Member must not be null; Value null at "
         "'attributeDefinitions.1.member.attributeType' failed to satisfy constraint: Member must "
         "not be null; Value '-1' at 'provisionedThroughput.readCapacityUnits' failed to satisfy "
         "constraint: Member must have value greater than or equal to 1; Value 'Woop' at "
         "'keySchema.1.member.keyType' failed to satisfy constraint: Member must satisfy enum "
         "value set: [HASH, RANGE]\"}"},
        {"UpdateTable",
         "{\"TableName\":\"abc\",\"GlobalTableWitnessUpdates\":[{\"Create\":{\"RegionName\":\"a\"}}"
         ","
         "{\"Create\":{\"RegionName\":\"b\"}}]}",
         "~'globalTableWitnessUpdates' failed to satisfy constraint: Member must have length less "
         "than or equal to 1"},
        {"UpdateTable", "{\"TableName\":\"abc\",\"GlobalTableWitnessUpdates\":[{\"Create\":{}}]}",
         "~Value null at 'globalTableWitnessUpdates.1.member.create.regionName' failed to satisfy "
         "constraint: Member must not be null"},
        {"UpdateTable", "{\"TableName\":\"abc\",\"MultiRegionConsistency\":\"WEAK\"}",
         "~Value 'WEAK' at 'multiRegionConsistency' failed to satisfy constraint: Member must "
         "satisfy enum value set: [EVENTUAL, STRONG]"},
    };
    RUN(*state, calls);
}

/* A table names its KMS key, and so does each replica, with the ARN of its Region. */
static void keys_are_described(void **state)
{
#define KEY "1234abcd-12ab-34cd-56ef-1234567890ab"
#define SSE(rest) CREATE(DEFINE SCHEMA ON_DEMAND ",\"SSESpecification\":{" rest "}")
    static const struct call calls[] = {
        {"CreateTable", SSE("\"Enabled\":false,\"SSEType\":\"KMS\""),
         VALIDATION INVALID "SSEType can not be specified if Enabled is false\"}"},
        {"CreateTable", SSE("\"Enabled\":false,\"KMSMasterKeyId\":\"" KEY "\""),
         VALIDATION INVALID "KMSMasterKeyId can not be specified if Enabled is false\"}"},
        {"CreateTable", SSE("\"KMSMasterKeyId\":\"" KEY "\""),
         VALIDATION INVALID "SSEType KMS is required if KMSMasterKeyId is specified\"}"},
        {"CreateTable", SSE("\"Enabled\":true,\"SSEType\":\"AES256\""),
         VALIDATION INVALID "SSEType AES256 is not supported\"}"},
        {"CreateTable", SSE("\"SSEType\":\"KMS\",\"KMSMasterKeyId\":\"mine\""),
         "~KMS validation error: com.amazonaws.services.kms.model.NotFoundException: Invalid "
         "keyId"},
        {"UpdateTable",
         "{\"TableName\":\"hash\",\"ReplicaUpdates\":[{\"Create\":{\"RegionName\":\"eu-west-1\","
         "\"KMSMasterKeyId\":\"arn:aws:kms:us-east-1:000000000000:key/" KEY "\"}}]}",
         "~KMS validation error for region eu-west-1: "
         "com.amazonaws.services.kms.model.NotFoundException: Invalid arn"},
    };
    RUN(*state, calls);
    struct language *language = *state;
    struct table *table = language_find(language, bytes_literal("hash"));
    table->mode = TABLE_EVENTUAL;
    table->replicas[0] = (struct table_replica){9, .status = REPLICA_ACTIVE};
    table->replica_count = 1;
    table->sse_enabled = true;
    const char *answer = language_call(language, "DescribeTable", "{\"TableName\":\"hash\"}");
    assert_non_null(strstr(answer,
                           "\"SSEDescription\":{\"Status\":\"ENABLED\",\"SSEType\":\"KMS\","
                           "\"KMSMasterKeyArn\":\"arn:aws:kms:us-east-1:000000000000:key/"));
    assert_null(strstr(answer, "KMSMasterKeyId"));
    table_key_set(table, 1, "000000000000:key/" KEY);
    table_key_set(table, 9, "111122223333:key/" KEY);
    answer = language_call(language, "DescribeTable", "{\"TableName\":\"hash\"}");
    assert_non_null(
        strstr(answer, "\"KMSMasterKeyArn\":\"arn:aws:kms:us-east-1:000000000000:key/" KEY "\"}"));
    assert_non_null(
        strstr(answer, "\"RegionName\":\"eu-west-1\",\"ReplicaStatus\":\"ACTIVE\","
                       "\"KMSMasterKeyId\":\"arn:aws:kms:eu-west-1:111122223333:key/" KEY "\""));
}

static void replica_updates_carry_what_control_needs(void **state)
{
    struct language *language = *state;
    language_call(language, "UpdateTable",
                  "{\"TableName\":\"hash\",\"DeletionProtectionEnabled\":true,\"ReplicaUpdates\":[{"
                  "\"Create\":{\"RegionName\":\"eu-west-1\"},\"Delete\":{\"RegionName\":\"x\"}},{"
                  "\"Update\":{\"RegionName\":\"y\"}},{\"Update\":{\"RegionName\":\"z\","
                  "\"TableClassOverride\":\"STANDARD\",\"ProvisionedThroughputOverride\":{}}},{}],"
                  "\"GlobalSecondaryIndexUpdates\":[{\"Delete\":{\"IndexName\":\"nope\"}}]}");
    const struct op_control *control = language->op->control;
    assert_true(control->replicas_given);
    assert_true(control->protection_given);
    assert_true(control->protection);
    assert_true(control->index_updates_given);
    assert_int_equal(control->replica_count, 4);
    assert_int_equal(control->replicas[0].kind, REPLICA_UPDATE_CREATE);
    assert_true(control->replicas[0].several_kinds);
    assert_true(bytes_is(control->replicas[0].region, "eu-west-1"));
    assert_true(control->replicas[1].only_region);
    assert_false(control->replicas[2].only_region);
    assert_true(control->replicas[2].throughput_override);
    assert_int_equal(control->replicas[3].kind, REPLICA_UPDATE_EMPTY);
    language_call(
        language, "UpdateTable",
        "{\"TableName\":\"hash\",\"MultiRegionConsistency\":\"STRONG\",\"ReplicaUpdates\":"
        "[{\"Create\":{\"RegionName\":\"eu-west-1\"}}],\"GlobalTableWitnessUpdates\":"
        "[{\"Create\":{\"RegionName\":\"eu-west-2\"}}]}");
    control = language->op->control;
    assert_true(control->consistency_given);
    assert_true(control->consistency_strong);
    assert_true(control->witnesses_given);
    assert_int_equal(control->witness_count, 1);
    assert_int_equal(control->witnesses[0].kind, REPLICA_UPDATE_CREATE);
    assert_true(bytes_is(control->witnesses[0].region, "eu-west-2"));
    language_call(language, "UpdateTable",
                  "{\"TableName\":\"hash\",\"ReplicaUpdates\":"
                  "[{\"Delete\":{\"RegionName\":\"eu-west-1\"}}],\"GlobalTableWitnessUpdates\":"
                  "[{\"Delete\":{\"RegionName\":\"eu-west-2\"}}]}");
    control = language->op->control;
    assert_false(control->consistency_given);
    assert_int_equal(control->witnesses[0].kind, REPLICA_UPDATE_DELETE);
}

static void global_tables_are_described(void **state)
{
    struct language *language = *state;
    struct table *table = language_find(language, bytes_literal("hash"));
    table->mode = TABLE_EVENTUAL;
    table->stream = STREAM_BOTH;
    table->stream_wall_ms = 1709210096789; /* a leap day: 29 February 2024, 12:34:56.789 */
    table->replicas[0] = (struct table_replica){9, .status = REPLICA_CREATING};
    table->replicas[1] = (struct table_replica){17, .status = REPLICA_ACTIVE};
    table->replica_count = 2;
    const char *answer = language_call(language, "DescribeTable", "{\"TableName\":\"hash\"}");
    assert_non_null(strstr(answer, "\"GlobalTableVersion\":\"2019.11.21\",\"Replicas\":[{"
                                   "\"RegionName\":\"eu-west-1\",\"ReplicaStatus\":\"CREATING\""));
    assert_non_null(
        strstr(answer, "\"RegionName\":\"ap-northeast-1\",\"ReplicaStatus\":\"ACTIVE\""));
    assert_non_null(strstr(answer, "table/hash/stream/2024-02-29T12:34:56.789\""));
    assert_null(strstr(answer, "us-east-1\",\"ReplicaStatus"));
    assert_null(strstr(answer, "MultiRegionConsistency"));
    table->mode = TABLE_STRONG;
    answer = language_call(language, "DescribeTable", "{\"TableName\":\"hash\"}");
    assert_non_null(strstr(answer, "\"MultiRegionConsistency\":\"STRONG\""));
    assert_null(strstr(answer, "GlobalTableWitnesses"));
    table->replica_count = 1;
    table->witness = 17;
    table->witness_status = REPLICA_ACTIVE;
    answer = language_call(language, "DescribeTable", "{\"TableName\":\"hash\"}");
    assert_non_null(strstr(answer, "\"GlobalTableWitnesses\":[{\"RegionName\":\"ap-northeast-1\","
                                   "\"WitnessStatus\":\"ACTIVE\"}]"));
    assert_null(strstr(answer, "\"RegionName\":\"ap-northeast-1\",\"ReplicaStatus\""));
}

static void arns_name_the_partition(void **state)
{
    static const struct {
        const char *region, *arn, *endpoint;
    } places[] = {
        {"us-gov-west-1", "arn:aws-us-gov:dynamodb:us-gov-west-1:000000000000:table/hash",
         "dynamodb.us-gov-west-1.amazonaws.com"},
        {"cn-north-1", "arn:aws-cn:dynamodb:cn-north-1:000000000000:table/hash",
         "dynamodb.cn-north-1.amazonaws.com.cn"},
    };
    struct language *language = *state;
    for (size_t i = 0; i < array_len(places); i++) {
        language->config.region = region_id_find(bytes_text(places[i].region));
        char body[256], target[64];
        snprintf(body, sizeof(body), "{\"TableName\":\"%s\"}", places[i].arn);
        assert_non_null(strstr(language_call(language, "DescribeTable", body), places[i].arn));
        struct api_request request =
            language_request("DescribeEndpoints", bytes_literal("{}"), target);
        request.host = BYTES_NONE;
        assert_non_null(strstr(language_send(language, &request), places[i].endpoint));
        assert_non_null(strstr(
            language_call(language, "DescribeTable",
                          "{\"TableName\":\"arn:aws:dynamodb:us-east-1:000000000000:table/hash\"}"),
            "Invalid AWS region"));
    }
}

static void arns_of_other_regions_and_accounts(void **state)
{
#define HASH_ARN "arn:aws:dynamodb:us-east-1:000000000000:table/hash"
#define AWAY "arn:aws:dynamodb:eu-west-1:000000000000:table/hash"
#define NAMED(arn) "{\"TableName\":\"" arn "\",\"Key\":{\"pk\":{\"S\":\"a\"}}}"
#define AWAY_AT(path)                                                                              \
    VALIDATION_ONE "Value '" AWAY "' at '" path                                                    \
                   "' failed to satisfy constraint: Invalid AWS region\"}"
    static const struct call calls[] = {
        {"DescribeTable", NAMED(AWAY), VALIDATION_ONE "Invalid AWS region in '" AWAY "'\"}"},
        {"GetItem", NAMED(AWAY), AWAY_AT("tableName")},
        {"DeleteItem", NAMED(AWAY), AWAY_AT("tableName")},
        {"TransactWriteItems",
         "{\"TransactItems\":[{\"Delete\":" NAMED(HASH_ARN) "},{\"Delete\":" NAMED(AWAY) "}]}",
         AWAY_AT("transactItems.2.member.delete.tableName")},
        {"DescribeTable", NAMED("arn:aws:dynamodb:eu-west-1:123456789012:table/hash"),
         "~#AccessDeniedException"},
        {"DeleteItem", NAMED("arn:aws:dynamodb:us-east-1:123456789012:table/hash"),
         "~\"Access is denied"},
        {"GetItem", NAMED("arn:aws-cn:dynamodb:us-east-1:000000000000:table/hash"),
         "~Invalid TableArn"},
        {"GetItem", NAMED(HASH_ARN "/index/gsi"), "~Invalid TableArn"},
        {"GetItem", NAMED("arn:aws:dynamodb:"), "~Invalid TableArn"},
    };
    RUN(*state, calls);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(tables),
        TEST(table_calls),
        TEST(a_replica_of_another_account_takes_no_schema),
        TEST(a_write_introduces_its_mistake_and_a_read_does_not),
        TEST(limits_of_throughput_are_taken),
        TEST(constraints_reach_into_lists_and_maps),
        TEST(keys_are_described),
        TEST(replica_updates_carry_what_control_needs),
        TEST(global_tables_are_described),
        TEST(arns_name_the_partition),
        TEST(arns_of_other_regions_and_accounts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
