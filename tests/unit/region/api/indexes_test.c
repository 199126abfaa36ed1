/* SPDX-License-Identifier: Apache-2.0 */
/* Secondary indexes in CreateTable and DescribeTable: what AWS refuses, in its words, what the
 * control plane is handed, and how indexes are described. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "tests/lib/index_json.h"
#include "tests/lib/language_calls.h"

static int setup(void **state)
{
    *state = language_new();
    return 0;
}

static int teardown(void **state)
{
    language_free(*state);
    return 0;
}

#define CREATE(definitions, key, more)                                                             \
    "{\"TableName\":\"new\",\"BillingMode\":\"PAY_PER_REQUEST\",\"AttributeDefinitions\":"         \
    "[" definitions "],\"KeySchema\":[" key "]," more "}"
/* A global index over a and b of a table on pk. */
#define INDEX_AB(key) CREATE(PK "," A "," B, HASH("pk"), GLOBAL(INDEX("gsi", key, ALL)))
#define REFUSED(message) VALIDATION message "\"}"

static void definitions_and_keys_must_agree(void **state)
{
    static const struct call calls[] = {
        {"CreateTable", CREATE(SK "," PK, TABLE, GLOBAL(INDEX("gsi", HASH("q"), ALL))),
         REFUSED(INVALID "Some index key attributes are not defined in AttributeDefinitions. Keys: "
                         "[q], AttributeDefinitions: [sk, pk]")},
        {"CreateTable", CREATE(PK "," SK "," A "," B, TABLE, GLOBAL(INDEX("gsi", HASH("a"), ALL))),
         REFUSED(INVALID
                 "Some AttributeDefinitions are not used. AttributeDefinitions: [pk, sk, a, "
                 "b], keys used: [pk, sk, a]")},
        {"CreateTable", CREATE(PK "," A, HASH("pk"), "\"Tags\":[]"),
         REFUSED(INVALID "Number of attributes in KeySchema does not exactly match number of "
                         "attributes defined in AttributeDefinitions")},
        /* A superfluous definition hides every other mistake: here, a projection without type. */
        {"CreateTable",
         CREATE(PK "," A "," B, HASH("pk"), GLOBAL(INDEX("gsi", HASH("a"), "\"Projection\":{}"))),
         "~Some AttributeDefinitions are not used"},
    };
    RUN(*state, calls);
}

static void keys_of_indexes(void **state)
{
    static const struct call calls[] = {
        {"CreateTable", INDEX_AB(RANGE("a") "," HASH("b")),
         REFUSED("Invalid KeySchema: The first KeySchemaElement is not a HASH key type")},
        {"CreateTable",
         CREATE(PK "," SK, TABLE, LOCAL(INDEX("lsi", HASH("pk") "," HASH("sk"), ALL))),
         REFUSED("Invalid KeySchema: The second KeySchemaElement is not a RANGE key type")},
        {"CreateTable",
         CREATE(PK "," A, HASH("pk"), GLOBAL(INDEX("gsi", HASH("a") "," RANGE("a"), ALL))),
         REFUSED(
             "Both the Hash Key and the Range Key element in the KeySchema have the same name")},
        {"CreateTable",
         CREATE(PK "," A, HASH("pk"), GLOBAL(INDEX("gsi", HASH("a") "," HASH("a"), ALL))),
         REFUSED("The KeySchema contains multiple key attributes with the same name")},
        {"CreateTable", INDEX_AB(HASH("a") "," RANGE("b") "," RANGE("a")),
         REFUSED("The KeySchema contains multiple key attributes with the same name")},
        {"CreateTable",
         CREATE(PK "," A "," B, HASH("pk"),
                GLOBAL(INDEX("gsi", HASH("a") "," RANGE("b") "," HASH("pk"), ALL))),
         REFUSED(INVALID "All HASH key attributes must precede RANGE key attributes in the "
                         "KeySchema")},
        {"CreateTable", INDEX_AB("null"),
         REFUSED("Invalid KeySchema: an attribute has no proper name")},
    };
    RUN(*state, calls);
}

static void keys_have_at_most_four_attributes_of_a_kind(void **state)
{
    static const char *const names[] = {"a", "b", "c", "d", "e"};
    for (int ranges = 0; ranges < 2; ranges++) {
        char definitions[512] = PK, key[1024], body[4096];
        snprintf(key, sizeof(key), "%s", ranges ? HASH("pk") : "");
        for (int i = 0; i < 5; i++) {
            snprintf(definitions + strlen(definitions), sizeof(definitions) - strlen(definitions),
                     "," DEFINE("%s", "S"), names[i]);
            snprintf(key + strlen(key), sizeof(key) - strlen(key),
                     "%s{\"AttributeName\":\"%s\",\"KeyType\":\"%s\"}", *key ? "," : "", names[i],
                     ranges ? "RANGE" : "HASH");
        }
        snprintf(body, sizeof(body), CREATE("%s", HASH("pk"), GLOBAL(INDEX("gsi", "%s", ALL))),
                 definitions, key);
        assert_string_equal(
            language_call(*state, "CreateTable", body),
            ranges ? REFUSED(INVALID "The KeySchema exceeds the maximum allowed number of RANGE "
                                     "key attributes")
                   : REFUSED(INVALID "The KeySchema exceeds the maximum allowed number of HASH "
                                     "key attributes"));
    }
#define TWO HASH("a") "," RANGE("b")
    static const struct call calls[] = {
        {"CreateTable", INDEX_AB(TWO "," TWO "," TWO "," TWO "," HASH("a")),
         "~at 'globalSecondaryIndexes.1.member.keySchema' failed to satisfy constraint: Member "
         "must have length less than or equal to 8"},
        {"CreateTable", CREATE(PK "," SK, TABLE, LOCAL(INDEX("lsi", TABLE "," RANGE("a"), ALL))),
         "~at 'localSecondaryIndexes.1.member.keySchema' failed to satisfy constraint: Member must "
         "have length less than or equal to 2"},
        {"CreateTable", CREATE(PK "," SK, TABLE "," RANGE("a"), "\"Tags\":[]"),
         "~at 'keySchema' failed to satisfy constraint: Member must have length less than or equal "
         "to 2"},
    };
    RUN(*state, calls);
}

static void local_indexes_follow_the_table(void **state)
{
    static const struct call calls[] = {
        {"CreateTable",
         CREATE(PK "," A, HASH("pk"), LOCAL(INDEX("lsi", HASH("pk") "," RANGE("a"), ALL))),
         REFUSED(INVALID "Table KeySchema does not have a range key, which is required when "
                         "specifying a LocalSecondaryIndex")},
        {"CreateTable",
         CREATE(PK "," SK "," A, TABLE, LOCAL(INDEX("lsi", HASH("a") "," RANGE("sk"), ALL))),
         REFUSED(INVALID "Index KeySchema does not have the same leading hash key as table "
                         "KeySchema for index: lsi. index hash key: a, table hash key: pk")},
        {"CreateTable", CREATE(PK "," SK, TABLE, LOCAL(INDEX("lsi", HASH("pk"), ALL))),
         REFUSED(INVALID "Index KeySchema does not have a range key for index: lsi")},
    };
    RUN(*state, calls);
}

#define PROJECTING(projection)                                                                     \
    CREATE(PK, HASH("pk"), GLOBAL(INDEX("gsi", HASH("pk"), "\"Projection\":{" projection "}")))

static void projections(void **state)
{
    static const struct call calls[] = {
        {"CreateTable", PROJECTING(""), REFUSED(INVALID "Unknown ProjectionType: null")},
        {"CreateTable", PROJECTING("\"ProjectionType\":\"INCLUDE\""),
         REFUSED(INVALID "ProjectionType is INCLUDE, but NonKeyAttributes is not specified")},
        {"CreateTable", PROJECTING("\"ProjectionType\":\"ALL\",\"NonKeyAttributes\":[\"x\"]"),
         REFUSED(INVALID "ProjectionType is ALL, but NonKeyAttributes is specified")},
        {"CreateTable", PROJECTING("\"ProjectionType\":\"KEYS_ONLY\",\"NonKeyAttributes\":[\"x\"]"),
         REFUSED(INVALID "ProjectionType is KEYS_ONLY, but NonKeyAttributes is specified")},
        {"CreateTable",
         PROJECTING("\"ProjectionType\":\"INCLUDE\",\"NonKeyAttributes\":[\"x\",\"y\",\"x\"]"),
         REFUSED(INVALID "Duplicate element in NonKeyAttributes: x")},
        {"CreateTable", PROJECTING("\"ProjectionType\":\"INCLUDE\",\"NonKeyAttributes\":[1]"),
         "~SerializationException"},
        {"CreateTable", PROJECTING("\"ProjectionType\":\"INCLUDE\",\"NonKeyAttributes\":[null]"),
         "~must not be null"},
    };
    RUN(*state, calls);
}

static void numbers_of_indexes(void **state)
{
    static const struct call calls[] = {
        {"CreateTable", CREATE(PK, HASH("pk"), GLOBAL("")),
         REFUSED(INVALID "List of GlobalSecondaryIndexes is empty")},
        {"CreateTable", CREATE(PK, HASH("pk"), LOCAL("")),
         REFUSED(INVALID "List of LocalSecondaryIndexes is empty")},
        {"CreateTable", CREATE(PK, HASH("pk"), GLOBAL("null")), "~An index must not be null"},
        {"CreateTable",
         CREATE(PK, HASH("pk"),
                GLOBAL(INDEX("xyz", HASH("pk"), ALL) "," INDEX("xyz", HASH("pk"), KEYS_ONLY))),
         REFUSED(INVALID "Duplicate index name: xyz")},
        {"CreateTable",
         CREATE(PK "," SK, TABLE,
                LOCAL(INDEX("xyz", TABLE, ALL)) "," GLOBAL(INDEX("xyz", HASH("pk"), ALL))),
         REFUSED(INVALID "Duplicate index name: xyz")},
    };
    RUN(*state, calls);
    static char list[64 * 1024], body[70 * 1024];
    index_json_repeat(list, sizeof(list), INDEX("gsi%d", HASH("pk"), ALL), 21);
    snprintf(body, sizeof(body), CREATE(PK, HASH("pk"), GLOBAL("%s")), list);
    assert_string_equal(
        language_call(*state, "CreateTable", body),
        REFUSED(INVALID "GlobalSecondaryIndex count exceeds the per-table limit of 20"));
    index_json_repeat(list, sizeof(list), INDEX("lsi%d", TABLE, ALL), 6);
    snprintf(body, sizeof(body), CREATE(PK "," SK, TABLE, LOCAL("%s")), list);
    assert_string_equal(
        language_call(*state, "CreateTable", body),
        REFUSED(INVALID "Number of LocalSecondaryIndexes exceeds per-table limit of 5"));
}

/* 20 names in each of six indexes: the same names count again. */
static void projected_names_of_a_table(void **state)
{
    static char names[1024], one[2048], list[16 * 1024], body[20 * 1024];
    index_json_repeat(names, sizeof(names), "\"n%d\"", 20);
    for (int count = 5; count <= 6; count++) {
        snprintf(one, sizeof(one), INDEX("gsi%%d", HASH("pk"), INCLUDE("%s")), names);
        index_json_repeat(list, sizeof(list), one, count);
        snprintf(body, sizeof(body), CREATE(PK, HASH("pk"), GLOBAL("%s")), list);
        const char *answer = language_call(*state, "CreateTable", body);
        if (count == 5)
            assert_non_null(strstr(answer, "TableDescription"));
        else
            assert_string_equal(answer,
                                REFUSED(INVALID "The number of projected attributes exceeds "
                                                "the per-table limit of 100"));
    }
    index_json_repeat(names, sizeof(names), "\"n%d\"", 21);
    snprintf(body, sizeof(body),
             CREATE(PK, HASH("pk"), GLOBAL(INDEX("gsi", HASH("pk"), INCLUDE("%s")))), names);
    assert_non_null(strstr(language_call(*state, "CreateTable", body),
                           "nonKeyAttributes' failed to satisfy constraint: Member must have "
                           "length less than or equal to 20"));
}

static void throughput_follows_the_billing_mode(void **state)
{
#define PROVISIONED(more)                                                                          \
    "{\"TableName\":\"new\",\"AttributeDefinitions\":[" PK "],\"KeySchema\":[" HASH(               \
        "pk") "]," UNITS("1", "1") "," GLOBAL(INDEX("gsi", HASH("pk"), ALL more)) "}"
    static const struct call calls[] = {
        {"CreateTable", PROVISIONED(""),
         REFUSED(INVALID "ProvisionedThroughput is not specified for index: gsi")},
        {"CreateTable",
         CREATE(PK, HASH("pk"), GLOBAL(INDEX("gsi", HASH("pk"), ALL "," UNITS("1", "1")))),
         REFUSED(INVALID "ProvisionedThroughput should not be specified for index: gsi when "
                         "BillingMode is PAY_PER_REQUEST")},
        {"CreateTable", PROVISIONED("," UNITS("0", "1")),
         "~at 'globalSecondaryIndexes.1.member.provisionedThroughput.readCapacityUnits'"},
    };
    RUN(*state, calls);
}

static void the_control_plane_gets_definitions(void **state)
{
    struct language *language = *state;
    const char *answer = language_call(
        language, "CreateTable",
        "{\"TableName\":\"new\",\"AttributeDefinitions\":[" PK "," SK "," A "," B
        "],\"KeySchema\":[" TABLE "]," UNITS("1", "1") "," LOCAL(
            INDEX("lsi", HASH("pk") "," RANGE("b"),
                  KEYS_ONLY)) "," GLOBAL(INDEX("gsi", HASH("a") "," HASH("pk") "," RANGE("b"),
                                               INCLUDE("\"y\",\"x\"") "," UNITS("7", "8"))) "}");
    assert_non_null(strstr(answer, "TableDescription"));
    const struct op_control *control = language->op->control;
    assert_int_equal(control->index_count, 2);
    const struct index_definition *local = &control->indexes[0], *global = &control->indexes[1];
    assert_true(bytes_is(local->name, "lsi"));
    assert_true(local->local);
    assert_int_equal(local->hash_count, 1);
    assert_int_equal(local->range_count, 1);
    assert_true(bytes_is(local->key[1].name, "b"));
    assert_int_equal(local->key[1].type, VALUE_N);
    assert_int_equal(local->projection, PROJECTION_KEYS_ONLY);
    assert_true(bytes_is(global->name, "gsi"));
    assert_false(global->local);
    assert_int_equal(global->hash_count, 2);
    assert_true(bytes_is(global->key[1].name, "pk"));
    assert_int_equal(global->included_count, 2);
    assert_true(bytes_is(global->included[0], "y"));
    assert_int_equal(control->index_units[1].read, 7);
    assert_int_equal(control->index_units[1].write, 8);
}

static void indexes_are_described(void **state)
{
    struct language *language = *state;
    language_call(
        language, "CreateTable",
        "{\"TableName\":\"new\",\"AttributeDefinitions\":[" SK "," PK "," B "," A
        "],\"KeySchema\":[" TABLE "]," UNITS("1", "2") "," LOCAL(
            INDEX("lsi", HASH("pk") "," RANGE("b"),
                  KEYS_ONLY)) "," GLOBAL(INDEX("gsi", HASH("b") "," HASH("a"),
                                               INCLUDE("\"y\",\"x\"") "," UNITS("7", "8"))) "}");
    struct table *table = language_find(language, bytes_literal("new"));
    table->billing = BILLING_PROVISIONED;
    table->indexes[0].items = 5;
    table->indexes[0].bytes = 500;
#define DESCRIBED(name, key) "{\"IndexName\":\"" name "\",\"KeySchema\":[" key "],"
#define ARN(name)                                                                                  \
    "\"IndexArn\":\"arn:aws:dynamodb:us-east-1:000000000000:table/new/index/" name "\"}]"
#define STATE(state)                                                                               \
    "\"NonKeyAttributes\":[\"x\",\"y\"]},\"IndexStatus\":\"" state                                 \
    ",\"ProvisionedThroughput\":{\"NumberOfDecreasesToday\":0,\"ReadCapacityUnits\":7,"            \
    "\"WriteCapacityUnits\":8},\"WarmThroughput\":{\"ReadUnitsPerSecond\":7,"                      \
    "\"WriteUnitsPerSecond\":8,\"Status\":\"ACTIVE\"},\"IndexSizeBytes\":0,\"ItemCount\":0," ARN(  \
        "gsi")
    struct call calls[] = {
        {"DescribeTable", "{\"TableName\":\"new\"}",
         "~{\"Table\":{\"AttributeDefinitions\":[" A "," B "," PK "," SK "],\"KeySchema\":[" TABLE
         "],"},
        {"DescribeTable", "{\"TableName\":\"new\"}",
         "~\"LocalSecondaryIndexes\":[" DESCRIBED("lsi", HASH("pk") "," RANGE("b")) KEYS_ONLY
         ",\"IndexSizeBytes\":500,\"ItemCount\":5," ARN("lsi")},
        {"DescribeTable", "{\"TableName\":\"new\"}",
         "~\"GlobalSecondaryIndexes\":[" DESCRIBED(
             "gsi", HASH("b") "," HASH(
                        "a")) "\"Projection\":{\"ProjectionType\":\"INCLUDE\"," STATE("ACTIVE\"")},
    };
    RUN(language, calls);
    /* An index that comes later tells how far it is; one that came with its table does not. */
    static const struct {
        enum table_status table;
        enum index_status index;
        bool backfilling;
        const char *expect;
    } states[] = {
        {TABLE_CREATING, INDEX_CREATING, false, STATE("CREATING\"")},
        {TABLE_UPDATING, INDEX_CREATING, false, STATE("CREATING\",\"Backfilling\":false")},
        {TABLE_ACTIVE, INDEX_CREATING, true, STATE("CREATING\",\"Backfilling\":true")},
        {TABLE_ACTIVE, INDEX_UPDATING, false, STATE("UPDATING\"")},
        {TABLE_UPDATING, INDEX_DELETING, false, STATE("DELETING\"")}};
    for (size_t i = 0; i < array_len(states); i++) {
        table->status = states[i].table;
        table->indexes[1].status = states[i].index;
        table->indexes[1].backfilling = states[i].backfilling;
        assert_non_null(strstr(language_call(language, "DescribeTable", "{\"TableName\":\"new\"}"),
                               states[i].expect));
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(definitions_and_keys_must_agree),
        TEST(keys_of_indexes),
        TEST(keys_have_at_most_four_attributes_of_a_kind),
        TEST(local_indexes_follow_the_table),
        TEST(projections),
        TEST(numbers_of_indexes),
        TEST(projected_names_of_a_table),
        TEST(throughput_follows_the_billing_mode),
        TEST(the_control_plane_gets_definitions),
        TEST(indexes_are_described),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
