/* SPDX-License-Identifier: Apache-2.0 */
/* What CreateTable takes of secondary indexes right up to its limits, what it says beyond them, and
 * in which order it says it. */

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
    "{\"TableName\":\"tab\",\"BillingMode\":\"PAY_PER_REQUEST\",\"AttributeDefinitions\":"         \
    "[" definitions "],\"KeySchema\":[" key "]," more "}"
#define ONE(index) CREATE(PK, HASH("pk"), GLOBAL(index))
#define REFUSED(message) VALIDATION message "\"}"
#define MEMBER "at 'globalSecondaryIndexes.1.member."
#define TOO(than)                                                                                  \
    "' failed to satisfy constraint: Member must have length " than " than or equal to "

/* 20 global and 5 local indexes, alike but for their names; one has the table's name, and one a key
 * of eight attributes. */
static void a_table_may_have_25_indexes(void **state)
{
    static char global[8192], local[2048], body[16384];
    index_json_repeat(global, sizeof(global), INDEX("gsi%d", TABLE, ALL), 18);
    index_json_repeat(local, sizeof(local), INDEX("lsi%d", TABLE, ALL), 5);
#define STRING(name) DEFINE(name, "S")
    snprintf(body, sizeof(body),
             CREATE(PK "," SK "," DEFINE("a", "B") "," DEFINE("b", "N") "," STRING("c") "," STRING(
                        "d") "," STRING("e") "," STRING("f"),
                    TABLE,
                    GLOBAL("%s," INDEX("tab", HASH("pk"), ALL) "," INDEX(
                        "wide",
                        HASH("a") "," HASH("b") "," HASH("c") "," HASH("d") "," RANGE(
                            "e") "," RANGE("f") "," RANGE("pk") "," RANGE("sk"),
                        ALL)) "," LOCAL("%s")),
             global, local);
    struct language *language = *state;
    const char *answer = language_call(language, "CreateTable", body);
    assert_non_null(strstr(answer, "{\"IndexName\":\"tab\""));
    const struct table *table = language_find(language, bytes_literal("tab"));
    assert_int_equal(table->schema->index_count, 25);
    const struct index_definition *wide = &table->schema->indexes[24];
    assert_int_equal(wide->hash_count, 4);
    assert_int_equal(wide->range_count, 4);
    assert_int_equal(wide->key[0].type, VALUE_B);
    assert_int_equal(wide->key[1].type, VALUE_N);
}

static void names_and_types_are_bounded(void **state)
{
#define OF_16 "0123456789abcdef"
#define OF_240                                                                                     \
    OF_16 OF_16 OF_16 OF_16 OF_16 OF_16 OF_16 OF_16 OF_16 OF_16 OF_16 OF_16 OF_16 OF_16 OF_16
    static const struct call calls[] = {
        {"CreateTable", ONE(INDEX("ab", HASH("pk"), ALL)),
         REFUSED("1 validation error detected: Value 'ab' " MEMBER "indexName" TOO("greater") "3")},
        {"CreateTable", ONE(INDEX(OF_240 OF_16, HASH("pk"), ALL)),
         REFUSED("1 validation error detected: Value '" OF_240 OF_16 "' " MEMBER
                 "indexName" TOO("less") "255")},
        {"CreateTable", ONE(INDEX("a b", HASH("pk"), ALL)),
         REFUSED("1 validation error detected: Value 'a b' " MEMBER
                 "indexName' failed to satisfy constraint: Member must satisfy regular expression "
                 "pattern: [a-zA-Z0-9_.-]+")},
        {"CreateTable", ONE(INDEX("gsi", HASH("pk"), INCLUDE(""))),
         REFUSED("1 validation error detected: Value '[]' " MEMBER
                 "projection.nonKeyAttributes" TOO("greater") "1")},
        {"CreateTable",
         CREATE(DEFINE("pk", "SS"), HASH("pk"), GLOBAL(INDEX("gsi", HASH("pk"), ALL))),
         REFUSED("1 validation error detected: Value 'SS' at 'attributeDefinitions.1.member."
                 "attributeType' failed to satisfy constraint: Member must satisfy enum value set: "
                 "[B, N, S]")},
        /* Shapes come first, all at once; here two definitions are superfluous, too. */
        {"CreateTable",
         CREATE(PK "," A "," B, HASH("pk"),
                GLOBAL(INDEX("ab", HASH("pk"), ALL) "," INDEX("cd", HASH("pk"), ALL))),
         REFUSED("2 validation errors detected: Value 'ab' " MEMBER "indexName" TOO(
             "greater") "3; Value 'cd' at "
                        "'globalSecondaryIndexes.2.member.indexName" TOO("greater") "3")},
        {"CreateTable", ONE(INDEX(OF_240 "0123456789_.-XY", HASH("pk"), ALL)), "~TableDescription"},
    };
    RUN(*state, calls);
}

static void keys_of_tables_and_local_indexes(void **state)
{
    static const struct call calls[] = {
        {"CreateTable", CREATE(PK "," SK, HASH("pk") "," HASH("sk"), "\"Tags\":[]"),
         REFUSED("Invalid KeySchema: The second KeySchemaElement is not a RANGE key type")},
        {"CreateTable", CREATE(PK, HASH("pk") "," RANGE("pk"), "\"Tags\":[]"),
         "~Invalid KeySchema: Some index key attribute have no definition"},
        {"CreateTable", CREATE(PK "," SK, HASH("pk") "," RANGE("pk"), "\"Tags\":[]"),
         REFUSED(
             "Both the Hash Key and the Range Key element in the KeySchema have the same name")},
        {"CreateTable",
         CREATE(PK "," SK, TABLE, LOCAL(INDEX("lsi", RANGE("pk") "," HASH("sk"), ALL))),
         REFUSED("Invalid KeySchema: The first KeySchemaElement is not a HASH key type")},
        {"CreateTable", CREATE(PK "," DEFINE("pk", "N"), HASH("pk"), "\"Tags\":[]"),
         REFUSED("Attribute Name is duplicated: pk")},
        {"CreateTable", CREATE(PK "," PK, HASH("pk"), GLOBAL(INDEX("gsi", HASH("pk"), ALL))),
         REFUSED("Attribute Name is duplicated: pk")},
    };
    RUN(*state, calls);
}

/* Lists of indexes stay in their order; without capacity of its own an index shows none. */
static void indexes_are_shown_as_they_were_given(void **state)
{
    static const struct call calls[] = {
        /* A key attribute may be projected by name, which changes nothing. */
        {"CreateTable",
         ONE(INDEX("zeta", HASH("pk"), INCLUDE("\"x\",\"pk\"")) "," INDEX("alpha", HASH("pk"),
                                                                          ALL)),
         "~\"GlobalSecondaryIndexes\":[{\"IndexName\":\"zeta\",\"KeySchema\":[" HASH(
             "pk") "],\"Projection\":{\"ProjectionType\":\"INCLUDE\",\"NonKeyAttributes\":[\"pk\","
                   "\"x\"]},\"IndexStatus\":\"ACTIVE\",\"ProvisionedThroughput\":{"
                   "\"NumberOfDecreasesToday\":0,\"ReadCapacityUnits\":0,\"WriteCapacityUnits\":0},"
                   "\"IndexSizeBytes\":0,\"ItemCount\":0,\"IndexArn\":"
                   "\"arn:aws:dynamodb:us-east-1:000000000000:table/tab/index/zeta\"},{"
                   "\"IndexName\":\"alpha\""},
        {"PutItem",
         "{\"TableName\":\"tab\",\"Item\":{\"pk\":{\"S\":\"p\"},\"x\":{\"S\":\"x\"},\"y\":{\"S\":"
         "\"y\"}}}",
         "{}"},
        {"Scan", "{\"TableName\":\"tab\",\"IndexName\":\"zeta\"}",
         "{\"Items\":[{\"pk\":{\"S\":\"p\"},\"x\":{\"S\":\"x\"}}],\"Count\":1,\"ScannedCount\":1}"},
    };
    RUN(*state, calls);
    const char *deleted = language_call(*state, "DeleteTable", "{\"TableName\":\"tab\"}");
    assert_non_null(strstr(deleted, "TableArn"));
    assert_null(strstr(deleted, "Indexes"));
    assert_null(strstr(deleted, "WarmThroughput"));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(a_table_may_have_25_indexes),
        TEST(names_and_types_are_bounded),
        TEST(keys_of_tables_and_local_indexes),
        TEST(indexes_are_shown_as_they_were_given),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
