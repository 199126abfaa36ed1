/* SPDX-License-Identifier: Apache-2.0 */
/* Writes to a table with secondary indexes: which values AWS refuses for their key attributes, in
 * its words, and that nothing of a refused write is done. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "tests/lib/language_calls.h"

/* Table "tab" on pk and sk; local index "lsi" on l (S); global ones "gsi" on g (S) and n (N), and
 * "bin" on b (B). */
static int setup(void **state)
{
    struct language *language = *state = language_new();
    const struct key_schema key = {"pk", VALUE_S, true, "sk", VALUE_S};
    const struct key_attribute pk = {bytes_literal("pk"), VALUE_S};
    const struct key_attribute l = {bytes_literal("l"), VALUE_S};
    const struct key_attribute g = {bytes_literal("g"), VALUE_S};
    const struct key_attribute n = {bytes_literal("n"), VALUE_N};
    const struct key_attribute b = {bytes_literal("b"), VALUE_B};
    const struct index_definition indexes[] = {
        {bytes_literal("lsi"), true, 1, 1, {pk, l}, .projection = PROJECTION_ALL},
        {bytes_literal("gsi"), false, 1, 1, {g, n}, .projection = PROJECTION_ALL},
        {bytes_literal("bin"), false, 1, 0, {b}, .projection = PROJECTION_KEYS_ONLY},
    };
    language_set_indexes(language_add_table(language, "tab", &key), indexes, array_len(indexes));
    return 0;
}

static int teardown(void **state)
{
    language_free(*state);
    return 0;
}

#define KEY "\"pk\":{\"S\":\"p\"},\"sk\":{\"S\":\"s\"}"
#define PUT_TAB(more) "{\"TableName\":\"tab\",\"Item\":{" KEY more "}}"
#define UPDATE_TAB(expression, values)                                                             \
    "{\"TableName\":\"tab\",\"Key\":{" KEY "},\"UpdateExpression\":\"" expression "\"" values "}"
#define VALUES(value) ",\"ExpressionAttributeValues\":{\":v\":" value "}"
#define REFUSED(message) VALIDATION message "\"}"
#define MISMATCH(key, expected, actual, index)                                                     \
    REFUSED(INVALID "Type mismatch for Index Key " key " Expected: " expected " Actual: " actual   \
                    " IndexName: " index)
#define NOT_VALID "One or more parameter values are not valid. "

static void puts_are_checked(void **state)
{
    static const struct call calls[] = {
        {"PutItem", PUT_TAB(",\"g\":{\"N\":\"1\"}"), MISMATCH("g", "S", "N", "gsi")},
        {"PutItem", PUT_TAB(",\"g\":{\"NULL\":true}"), MISMATCH("g", "S", "NULL", "gsi")},
        {"PutItem", PUT_TAB(",\"n\":{\"BOOL\":true}"), MISMATCH("n", "N", "BOOL", "gsi")},
        {"PutItem", PUT_TAB(",\"l\":{\"M\":{}}"), MISMATCH("l", "S", "M", "lsi")},
        {"PutItem", PUT_TAB(",\"b\":{\"L\":[]}"), MISMATCH("b", "B", "L", "bin")},
        {"PutItem", PUT_TAB(",\"g\":{\"SS\":[\"a\"]}"), MISMATCH("g", "S", "SS", "gsi")},
        {"PutItem", PUT_TAB(",\"g\":{\"S\":\"\"}"),
         REFUSED(NOT_VALID "A value specified for a secondary index key is not supported. The "
                           "AttributeValue for a key attribute cannot contain an empty string "
                           "value. IndexName: gsi, IndexKey: g")},
        {"PutItem", PUT_TAB(",\"b\":{\"B\":\"\"}"),
         REFUSED(NOT_VALID "A value specified for a secondary index key is not supported. The "
                           "AttributeValue for a key attribute cannot contain an empty binary "
                           "value. IndexName: bin, IndexKey: b")},
        /* The index whose name comes first is reported; before any index, the table's key. */
        {"PutItem", PUT_TAB(",\"g\":{\"N\":\"1\"},\"b\":{\"N\":\"1\"},\"l\":{\"N\":\"1\"}"),
         MISMATCH("b", "B", "N", "bin")},
        {"PutItem", "{\"TableName\":\"tab\",\"Item\":{\"pk\":{\"S\":\"p\"},\"g\":{\"N\":\"1\"}}}",
         REFUSED(INVALID "Missing the key sk in the item")},
        /* One bad item refuses the whole batch. */
        {"BatchWriteItem",
         "{\"RequestItems\":{\"tab\":[{\"PutRequest\":{\"Item\":{\"pk\":{\"S\":\"q\"},\"sk\":{"
         "\"S\":"
         "\"s\"}}}},{\"PutRequest\":{\"Item\":{" KEY ",\"g\":{\"N\":\"1\"}}}}]}}",
         MISMATCH("g", "S", "N", "gsi")},
    };
    struct language *language = *state;
    RUN(language, calls);
    assert_int_equal(language->writes, 0);
    static const struct call fine[] = {
        {"PutItem", PUT_TAB(""), "{}"},
        {"PutItem", PUT_TAB(",\"g\":{\"S\":\"a\"}"), "{}"},
        {"PutItem", PUT_TAB(",\"n\":{\"N\":\"1\"},\"other\":{\"NULL\":true}"), "{}"},
    };
    RUN(language, fine);
    assert_int_equal(language->writes, 3);
}

static void long_values_are_refused(void **state)
{
    static const struct {
        const char *name;
        int len;
        const char *answer;
    } samples[] = {
        {"g", 2048, "{}"},
        {"g", 2049,
         REFUSED(INVALID "Size of hashkey has exceeded the maximum size limit of2048 bytes")},
        {"l", 1024, "{}"},
        {"l", 1025,
         REFUSED(INVALID
                 "Aggregated size of all range keys has exceeded the size limit of 1024 bytes")},
    };
    for (size_t i = 0; i < array_len(samples); i++) {
        char body[4096];
        snprintf(body, sizeof(body), PUT_TAB(",\"%s\":{\"S\":\"%0*d\"}"), samples[i].name,
                 samples[i].len, 1);
        assert_string_equal(language_call(*state, "PutItem", body), samples[i].answer);
    }
}

/* The values of a key count together; an update may bring the one that is too much. */
static void several_values_are_refused_together(void **state)
{
    struct language *language = *state;
    const struct key_schema key = {.hash_name = "pk", .hash_type = VALUE_S};
    const struct index_definition index = {.name = bytes_literal("wide"),
                                           .hash_count = 2,
                                           .range_count = 2,
                                           .key = {{bytes_literal("a"), VALUE_S},
                                                   {bytes_literal("b"), VALUE_S},
                                                   {bytes_literal("c"), VALUE_S},
                                                   {bytes_literal("d"), VALUE_S}}};
    language_set_indexes(language_add_table(language, "many", &key), &index, 1);
    static const struct {
        const char *name;
        int len;
        const char *answer;
    } samples[] = {
        {"b", 1048, "{}"},
        {"b", 1049,
         REFUSED(INVALID
                 "Aggregated size of all hash keys has exceeded the size limit of 2048 bytes")},
        {"d", 524, "{}"},
        {"d", 525,
         REFUSED(INVALID
                 "Aggregated size of all range keys has exceeded the size limit of 1024 bytes")},
    };
    char body[4096];
    snprintf(body, sizeof(body),
             "{\"TableName\":\"many\",\"Item\":{\"pk\":{\"S\":\"p\"},\"a\":{\"S\":\"%01000d\"},"
             "\"c\":{\"S\":\"%0500d\"}}}",
             0, 0);
    assert_string_equal(language_call(language, "PutItem", body), "{}");
    for (size_t i = 0; i < array_len(samples); i++) {
        snprintf(body, sizeof(body),
                 "{\"TableName\":\"many\",\"Key\":{\"pk\":{\"S\":\"p\"}},\"UpdateExpression\":"
                 "\"SET %s = :v\"" VALUES("{\"S\":\"%0*d\"}") "}",
                 samples[i].name, samples[i].len, 0);
        assert_string_equal(language_call(language, "UpdateItem", body), samples[i].answer);
    }
}

static void updates_are_checked_for_what_they_set(void **state)
{
    static const struct call refused[] = {
        {"UpdateItem", UPDATE_TAB("SET g = :v", VALUES("{\"N\":\"1\"}")),
         MISMATCH("g", "S", "N", "gsi")},
        {"UpdateItem", UPDATE_TAB("ADD g :v", VALUES("{\"N\":\"1\"}")),
         MISMATCH("g", "S", "N", "gsi")},
        {"UpdateItem", UPDATE_TAB("SET g = :v", VALUES("{\"S\":\"\"}")),
         REFUSED(NOT_VALID "The update expression attempted to update a secondary index key to a "
                           "value that is not supported. The AttributeValue for a key attribute "
                           "cannot contain an empty string value.")},
        {"UpdateItem", UPDATE_TAB("SET b = :v", VALUES("{\"B\":\"\"}")),
         "~cannot contain an empty binary value."},
        {"UpdateItem", UPDATE_TAB("SET g.y = :v", VALUES("{\"S\":\"a\"}")),
         REFUSED("Key attributes must be scalars; list random access '[]' and map lookup '.' are "
                 "not allowed: IndexKey: g")},
        {"UpdateItem", UPDATE_TAB("REMOVE g[1]", ""), "~are not allowed: IndexKey: g"},
    };
    struct language *language = *state;
    RUN(language, refused);
    assert_int_equal(language->writes, 0);

    /* An item from before the index was made: its g is a number. */
    struct table *table = language_find(language, bytes_literal("tab"));
    struct schema *with = schema_ref(table->schema);
    language_set_indexes(table, NULL, 0);
    assert_string_equal(language_call(language, "PutItem", PUT_TAB(",\"g\":{\"N\":\"1\"}")), "{}");
    language_set_indexes(table, with->indexes, with->index_count);
    schema_unref(with);
    static const struct call others[] = {
        {"UpdateItem", UPDATE_TAB("SET x = :v", VALUES("{\"N\":\"1\"}")), "{}"},
        {"UpdateItem", UPDATE_TAB("SET n = :v", VALUES("{\"N\":\"1\"}")), "{}"},
        {"UpdateItem", UPDATE_TAB("SET g = :v", VALUES("{\"N\":\"2\"}")),
         MISMATCH("g", "S", "N", "gsi")},
        {"UpdateItem", UPDATE_TAB("REMOVE g", ""), "{}"},
        {"UpdateItem", UPDATE_TAB("SET g = :v", VALUES("{\"S\":\"a\"}")), "{}"},
    };
    RUN(language, others);
}

#define TRANSACTION(actions) "{\"TransactItems\":[" actions "]}"
#define ACTION(kind, body) "{\"" kind "\":" body "}"
#define REASON(message)                                                                            \
    "~\"CancellationReasons\":[{\"Code\":\"ValidationError\",\"Message\":\"" message "\"}]"

/* What the request shows by itself: a wrong type cancels, an empty value refuses the request. */
static void transactions_are_checked(void **state)
{
    static const struct call refused[] = {
        {"TransactWriteItems", TRANSACTION(ACTION("Put", PUT_TAB(",\"g\":{\"N\":\"1\"}"))),
         REASON(INVALID "Type mismatch for Index Key g Expected: S Actual: N IndexName: gsi")},
        {"TransactWriteItems",
         TRANSACTION(ACTION("Update", UPDATE_TAB("SET g = :v", VALUES("{\"N\":\"1\"}")))),
         REASON(INVALID "Type mismatch for Index Key g Expected: S Actual: N IndexName: gsi")},
        {"TransactWriteItems", TRANSACTION(ACTION("Put", PUT_TAB(",\"g\":{\"S\":\"\"}"))),
         REFUSED(NOT_VALID "A value specified for a secondary index key is not supported. The "
                           "AttributeValue for a key attribute cannot contain an empty string "
                           "value. IndexName: gsi, IndexKey: g")},
        {"TransactWriteItems",
         TRANSACTION(ACTION("Update", UPDATE_TAB("SET g = :v", VALUES("{\"S\":\"\"}")))),
         REFUSED(NOT_VALID "The update expression attempted to update a secondary index key to a "
                           "value that is not supported. The AttributeValue for a key attribute "
                           "cannot contain an empty string value.")},
    };
    struct language *language = *state;
    RUN(language, refused);
    assert_int_equal(language->writes, 0);
}

/* The table's units are twice those of a single write, an index's are not. */
static void transactions_tell_of_indexes(void **state)
{
    static const struct call calls[] = {
        {"TransactWriteItems",
         "{\"ReturnConsumedCapacity\":\"INDEXES\",\"ReturnItemCollectionMetrics\":\"SIZE\","
         "\"TransactItems\":[" ACTION("Put", PUT_TAB(",\"b\":{\"B\":\"AAAA\"}")) "]}",
         "{\"ItemCollectionMetrics\":{\"tab\":[{\"ItemCollectionKey\":{\"pk\":{\"S\":\"p\"}},"
         "\"SizeEstimateRangeGB\":[0,1]}]},\"ConsumedCapacity\":[{\"TableName\":\"tab\","
         "\"CapacityUnits\":3.0,\"WriteCapacityUnits\":3.0,"
         "\"Table\":{\"CapacityUnits\":2.0,\"WriteCapacityUnits\":2.0},"
         "\"GlobalSecondaryIndexes\":{\"bin\":{\"CapacityUnits\":1.0,"
         "\"WriteCapacityUnits\":1.0}}}]}"},
    };
    RUN((struct language *)*state, calls);
}

/* An item and its entries in local indexes have 400 KB together. */
static void items_count_again_in_local_indexes(void **state)
{
    enum { HALF = 200 * 1024 };
    struct language *language = *state;
    char *body = malloc(2 * HALF);
    for (int local = 0; local < 2; local++) {
        for (int over = 0; over < 2; over++) {
            /* pk, p, sk, s, x and, if the item is in the local index, l, a. */
            int len = HALF - 7 - 2 * local + over;
            snprintf(body, 2 * HALF, PUT_TAB("%s,\"x\":{\"S\":\"%0*d\"}"),
                     local ? ",\"l\":{\"S\":\"a\"}" : ",\"g\":{\"S\":\"a\"},\"n\":{\"N\":\"1\"}",
                     len, 1);
            assert_string_equal(
                language_call(language, "PutItem", body),
                local && over ? REFUSED("Item size has exceeded the maximum allowed size") : "{}");
        }
    }
    assert_string_equal(
        language_call(language, "UpdateItem", UPDATE_TAB("SET l = :v", VALUES("{\"S\":\"aa\"}"))),
        REFUSED("Item size to update has exceeded the maximum allowed size"));
    assert_string_equal(language_call(language, "UpdateItem", UPDATE_TAB("REMOVE l", "")), "{}");
    free(body);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(puts_are_checked),
        TEST(long_values_are_refused),
        TEST(several_values_are_refused_together),
        TEST(updates_are_checked_for_what_they_set),
        TEST(transactions_are_checked),
        TEST(transactions_tell_of_indexes),
        TEST(items_count_again_in_local_indexes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
