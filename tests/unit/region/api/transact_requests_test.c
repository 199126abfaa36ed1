/* SPDX-License-Identifier: Apache-2.0 */
/* Which members transactions have, how many actions and bytes they take, in which order AWS refuses
 * them, and what they cost. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "tests/lib/language_calls.h"

static int setup(void **state)
{
    struct language *language = *state = language_new();
    const struct key_schema hash = {.hash_name = "pk", .hash_type = VALUE_S};
    language_add_table(language, "one", &hash);
    language_add_table(language, "two", &hash);
    return 0;
}

static int teardown(void **state)
{
    language_free(*state);
    return 0;
}

#define S(name, value) "\"" name "\":{\"S\":\"" value "\"}"
#define ITEMS(actions) "{\"TransactItems\":[" actions "]}"
#define ON(kind, table, members) "{\"" kind "\":{\"TableName\":\"" table "\"," members "}}"
#define PUT_ONE(pk, more) ON("Put", "one", "\"Item\":{" S("pk", pk) "}" more)
#define GET_ONE(pk) ON("Get", "one", "\"Key\":{" S("pk", pk) "}")
#define REFUSED(message) VALIDATION message "\"}"

static void members_of_actions(void **state)
{
#define UPDATE_ONE(members) ON("Update", "one", "\"Key\":{" S("pk", "a") "}" members)
    static const struct call calls[] = {
        {"TransactWriteItems", ITEMS(UPDATE_ONE("")),
         REFUSED("1 validation error detected: Value null at 'transactItems.1.member.update."
                 "updateExpression' failed to satisfy constraint: Member must not be null")},
        {"TransactWriteItems",
         ITEMS(PUT_ONE("a", ",\"ReturnValuesOnConditionCheckFailure\":\"ALL_NEW\"")),
         REFUSED("1 validation error detected: Value 'ALL_NEW' at 'transactItems.1.member.put."
                 "returnValuesOnConditionCheckFailure' failed to satisfy constraint: Member must "
                 "satisfy enum value set: [ALL_OLD, NONE]")},
        {"TransactWriteItems",
         "{\"ClientRequestToken\":\"0123456789012345678901234567890123456\",\"TransactItems\":"
         "[" PUT_ONE("a", "") "]}",
         REFUSED("1 validation error detected: Value '0123456789012345678901234567890123456' at "
                 "'clientRequestToken' failed to satisfy constraint: Member must have length less "
                 "than or equal to 36")},
        /* Members that transactions do not have are passed by, as any unknown ones. */
        {"TransactWriteItems",
         ITEMS(PUT_ONE("a", ",\"ReturnValues\":\"ALL_OLD\",\"Expected\":{\"pk\":{\"Exists\":true,"
                            "\"Value\":{\"S\":\"b\"}}}")),
         "{}"},
        {"TransactWriteItems",
         ITEMS(UPDATE_ONE(",\"UpdateExpression\":\"SET n = pk\",\"AttributeUpdates\":{\"m\":{"
                          "\"Value\":{\"S\":\"x\"}}}")),
         "{}"},
        {"TransactGetItems",
         ITEMS(ON("Get", "one",
                  "\"IndexName\":\"none\",\"AttributesToGet\":[\"n\"],\"Key\":{" S("pk", "a") "}")),
         "{\"Responses\":[{\"Item\":{" S("n", "a") "," S("pk", "a") "}}]}"},
        {"TransactGetItems",
         ITEMS(ON("Get", "arn:aws:dynamodb:us-east-1:000000000000:table/one/index/gsi",
                  "\"Key\":{" S("pk", "a") "}")),
         "~ValidationException"},
    };
    RUN(*state, calls);
}

/* In the words of single operations, before any table is looked for. */
static void expressions_of_actions(void **state)
{
#define IF(condition, more)                                                                        \
    ITEMS(ON("Put", "none", "\"Item\":{},\"ConditionExpression\":\"" condition "\"" more))
    static const struct call calls[] = {
        {"TransactWriteItems", IF("a = :v", ""),
         REFUSED("Invalid ConditionExpression: An expression attribute value used in expression is "
                 "not defined; attribute value: :v")},
        {"TransactWriteItems", IF("attribute_exists(#a)", ""),
         REFUSED("Invalid ConditionExpression: An expression attribute name used in the document "
                 "path is not defined; attribute name: #a")},
        {"TransactWriteItems",
         IF("attribute_exists(a)", ",\"ExpressionAttributeValues\":{" S(":v", "x") "}"),
         REFUSED("Value provided in ExpressionAttributeValues unused in expressions: keys: {:v}")},
        {"TransactWriteItems",
         IF("attribute_exists(a)", ",\"ExpressionAttributeNames\":{\"#a\":\"x\"}"),
         REFUSED("Value provided in ExpressionAttributeNames unused in expressions: keys: {#a}")},
        {"TransactGetItems", ITEMS(ON("Get", "none", "\"Key\":{},\"ProjectionExpression\":\"a,\"")),
         REFUSED(
             "Invalid ProjectionExpression: Syntax error; token: \\\"<EOF>\\\", near: \\\",\\\"")},
    };
    RUN(*state, calls);
}

static void a_read_takes_each_item_once(void **state)
{
    struct language *language = *state;
    static const struct call calls[] = {
        {"TransactGetItems", ITEMS(GET_ONE("a") "," GET_ONE("b") "," GET_ONE("a")),
         REFUSED("Transaction request cannot include multiple operations on one item")},
        {"TransactGetItems", ITEMS(GET_ONE("a") "," ON("Get", "two", "\"Key\":{" S("pk", "a") "}")),
         "{\"Responses\":[{},{}]}"},
        {"TransactGetItems", ITEMS(""),
         REFUSED("1 validation error detected: Value '[]' at 'transactItems' failed to satisfy "
                 "constraint: Member must have length greater than or equal to 1")},
    };
    RUN(language, calls);
    struct buf body cleanup(buf_deinit);
    buf_init(&body);
    for (int count = 100; count <= 101; count++) {
        buf_reset(&body);
        buf_append_text(&body, "{\"TransactItems\":[");
        for (int i = 0; i < count; i++)
            buf_printf(&body, "%s{\"Get\":{\"TableName\":\"one\",\"Key\":{\"pk\":{\"S\":\"%d\"}}}}",
                       i > 0 ? "," : "", i);
        buf_append_text(&body, "]}");
        buf_append_u8(&body, 0);
        const char *answer = language_call(language, "TransactGetItems", (const char *)body.at);
        assert_int_equal(strstr(answer, "Member must have length less than or equal to 100") !=
                             NULL,
                         count == 101);
        assert_int_equal(strstr(answer, "Responses") != NULL, count == 100);
    }
}

/* A list of actions, each with an item of so many bytes of text. */
static const char *put_many(struct language *language, int count, int bytes, const char *last)
{
    struct buf body cleanup(buf_deinit);
    buf_init(&body);
    buf_append_text(&body, "{\"TransactItems\":[");
    for (int i = 0; i < count; i++) {
        buf_printf(&body,
                   "{\"Put\":{\"TableName\":\"one\",\"Item\":{\"pk\":{\"S\":\"%d\"},\"x\":{"
                   "\"S\":\"",
                   i);
        memset(buf_reserve(&body, (size_t)bytes), 'x', (size_t)bytes);
        body.len += (size_t)bytes;
        buf_printf(&body, "\"}}}}%s", i + 1 < count ? "," : "");
    }
    buf_append_text(&body, last);
    buf_append_text(&body, "]}");
    buf_append_u8(&body, 0);
    return language_call(language, "TransactWriteItems", (const char *)body.at);
}

/* An item twice, then an item that is too large, then a payload that is. */
static void sizes_are_checked_last(void **state)
{
    enum { TOO_LARGE = 400 * 1024, LARGE = 390 * 1024 };
    struct language *language = *state;
    assert_string_equal(
        put_many(language, 11, TOO_LARGE, "," PUT_ONE("0", "")),
        REFUSED("Transaction request cannot include multiple operations on one item"));
    assert_string_equal(put_many(language, 11, TOO_LARGE, ""),
                        REFUSED("Item size has exceeded the maximum allowed size"));
    assert_non_null(strstr(put_many(language, 11, LARGE, "," ON("Delete", "one", "\"Key\":{}")),
                           "Transaction payload size cannot exceed 4MB. Payload Size: 4393"));
    assert_int_equal(language->writes, 0);
}

/* What counts is the request, not what it changes. */
static void large_items_may_be_deleted_together(void **state)
{
    struct language *language = *state;
    struct buf body cleanup(buf_deinit);
    buf_init(&body);
    assert_string_equal(put_many(language, 10, 390 * 1024, ""), "{}");
    buf_append_text(&body, "{\"TransactItems\":[");
    for (int i = 10; i < 13; i++) {
        char item[64];
        snprintf(item, sizeof(item), "{\"TableName\":\"one\",\"Item\":{\"pk\":{\"S\":\"%d\"},", i);
        struct buf put cleanup(buf_deinit);
        buf_init(&put);
        buf_append_text(&put, item);
        buf_append_text(&put, "\"x\":{\"S\":\"");
        memset(buf_reserve(&put, 390 * 1024), 'x', 390 * 1024);
        put.len += 390 * 1024;
        buf_append_text(&put, "\"}}}");
        buf_append_u8(&put, 0);
        assert_string_equal(language_call(language, "PutItem", (const char *)put.at), "{}");
    }
    for (int i = 0; i < 13; i++)
        buf_printf(&body, "%s{\"Delete\":{\"TableName\":\"one\",\"Key\":{\"pk\":{\"S\":\"%d\"}}}}",
                   i > 0 ? "," : "", i);
    buf_append_text(&body, "]}");
    buf_append_u8(&body, 0);
    assert_string_equal(language_call(language, "TransactWriteItems", (const char *)body.at), "{}");
    assert_string_equal(language_call(language, "Scan", "{\"TableName\":\"one\"}"),
                        "{\"Items\":[],\"Count\":0,\"ScannedCount\":0}");
}

/* Each item is rounded for itself, by the larger of its images, and then counts twice. */
static void items_are_charged_one_by_one(void **state)
{
#define X(len) ",\"x\":{\"S\":\"%0" len "d\"}"
    struct language *language = *state;
    char body[16384];
#define UNITS(kind, units) "\"CapacityUnits\":" units ",\"" kind "CapacityUnits\":" units
#define CONSUMED(kind, units)                                                                      \
    "\"ConsumedCapacity\":[{\"TableName\":\"one\"," UNITS(kind, units) "}]"
#define COSTS "{\"ReturnConsumedCapacity\":\"TOTAL\",\"TransactItems\":["
    snprintf(body, sizeof(body),
             COSTS ON("Put", "one", "\"Item\":{" S("pk", "a") X("1500") "}") "," ON(
                 "Put", "one", "\"Item\":{" S("pk", "b") X("1500") "}") "]}",
             0, 0);
    assert_string_equal(language_call(language, "TransactWriteItems", body),
                        "{" CONSUMED("Write", "8.0") "}");
    /* Smaller now, gone, only looked at, and not there. */
    snprintf(
        body, sizeof(body),
        COSTS PUT_ONE("a", "") "," ON(
            "ConditionCheck", "one",
            "\"Key\":{" S("pk", "b") "},\"ConditionExpression\":\"attribute_exists(x)\"") "]}");
    assert_string_equal(language_call(language, "TransactWriteItems", body),
                        "{" CONSUMED("Write", "8.0") "}");
    snprintf(body, sizeof(body),
             COSTS ON("Delete", "one", "\"Key\":{" S("pk", "b") "}") "," ON(
                 "Delete", "one", "\"Key\":{" S("pk", "c") "}") "]}");
    assert_string_equal(language_call(language, "TransactWriteItems", body),
                        "{" CONSUMED("Write", "6.0") "}");
    snprintf(body, sizeof(body), ITEMS(ON("Put", "one", "\"Item\":{" S("pk", "a") X("5000") "}")),
             0);
    assert_string_equal(language_call(language, "TransactWriteItems", body), "{}");
    snprintf(body, sizeof(body), COSTS GET_ONE("a") "," GET_ONE("none") "]}");
    assert_non_null(
        strstr(language_call(language, "TransactGetItems", body), CONSUMED("Read", "6.0") "}"));
}

static void each_table_has_its_own_charge(void **state)
{
#define PUT_TWO ON("Put", "two", "\"Item\":{" S("pk", "a") "}")
#define CHARGE(table, units) "{\"TableName\":\"" table "\"," UNITS("Write", units) "}"
    assert_string_equal(
        language_call(*state, "TransactWriteItems",
                      COSTS PUT_ONE("a", "") "," PUT_TWO "," PUT_ONE("b", "") "]}"),
        "{\"ConsumedCapacity\":[" CHARGE("one", "4.0") "," CHARGE("two", "2.0") "]}");
}

/* A reason has an item only if its own condition failed and its action asked for the item. */
static void a_cancellation_reports_no_capacity_and_no_unasked_item(void **state)
{
#define IF_NEW ",\"ConditionExpression\":\"attribute_not_exists(pk)\""
#define RETURNING(what) ",\"ReturnValuesOnConditionCheckFailure\":\"" what "\""
    assert_string_equal(put_many(*state, 3, 1, ""), "{}");
    const char *answer = language_call(
        *state, "TransactWriteItems",
        COSTS PUT_ONE("0", IF_NEW) "," PUT_ONE("1", IF_NEW RETURNING("NONE")) "," PUT_ONE(
            "2", RETURNING("ALL_OLD")) "]}");
    assert_non_null(strstr(answer, "[ConditionalCheckFailed, ConditionalCheckFailed, None]"));
    assert_null(strstr(answer, "\"Item\""));
    assert_null(strstr(answer, "ConsumedCapacity"));
}

static void tables_are_of_this_account_and_region(void **state)
{
#define PUT_AT(place)                                                                              \
    ITEMS(ON("Put", "arn:aws:dynamodb:" place ":table/one", "\"Item\":{" S("pk", "a") "}"))
    static const struct call calls[] = {
        {"TransactWriteItems", PUT_AT("us-east-1:000000000000"), "{}"},
        {"TransactWriteItems", PUT_AT("eu-west-1:000000000000"), "~Exception"},
        {"TransactWriteItems", PUT_AT("us-east-1:111122223333"), "~Exception"},
    };
    struct language *language = *state;
    RUN(language, calls);
    assert_int_equal(language->writes, 1);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(members_of_actions),
        TEST(expressions_of_actions),
        TEST(a_read_takes_each_item_once),
        TEST(sizes_are_checked_last),
        TEST(large_items_may_be_deleted_together),
        TEST(items_are_charged_one_by_one),
        TEST(each_table_has_its_own_charge),
        TEST(a_cancellation_reports_no_capacity_and_no_unasked_item),
        TEST(tables_are_of_this_account_and_region),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
