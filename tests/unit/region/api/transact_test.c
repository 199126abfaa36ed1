/* SPDX-License-Identifier: Apache-2.0 */
/* Transactions as a client sees them: what is refused, in which order and in which words, what an
 * answer holds, and what it costs. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "tests/lib/language.h"

#define VALIDATION "{\"__type\":\"com.amazon.coral.validate#ValidationException\",\"message\":\""
#define MODEL "{\"__type\":\"com.amazonaws.dynamodb.v20120810#"
#define INVALID "One or more parameter values were invalid: "
#define EMPTY                                                                                      \
    "One or more parameter values are not valid. The AttributeValue for a key attribute cannot "   \
    "contain an empty string value. Key: pk"
#define FAILED "{\"Code\":\"ConditionalCheckFailed\",\"Message\":\"The conditional request failed\""
#define NONE "{\"Code\":\"None\"}"

#define ITEMS(list) "{\"TransactItems\":[" list "]}"
#define PUT(pk, more)                                                                              \
    "{\"Put\":{\"TableName\":\"ttt\",\"Item\":{\"pk\":{\"S\":\"" pk "\"}}" more "}}"
#define DELETE(pk, more)                                                                           \
    "{\"Delete\":{\"TableName\":\"ttt\",\"Key\":{\"pk\":{\"S\":\"" pk "\"}}" more "}}"
#define CHECK(pk, condition)                                                                       \
    "{\"ConditionCheck\":{\"TableName\":\"ttt\",\"Key\":{\"pk\":{\"S\":\"" pk "\"}},"              \
    "\"ConditionExpression\":\"" condition "\"}}"
#define UPDATE(pk, expression, more)                                                               \
    "{\"Update\":{\"TableName\":\"ttt\",\"Key\":{\"pk\":{\"S\":\"" pk "\"}},"                      \
    "\"UpdateExpression\":\"" expression "\"" more "}}"
#define GET(pk, more)                                                                              \
    "{\"Get\":{\"TableName\":\"ttt\",\"Key\":{\"pk\":{\"S\":\"" pk "\"}}" more "}}"

static int setup(void **state)
{
    struct language *language = language_new();
    struct key_schema hash = {.hash_name = "pk", .hash_type = VALUE_S};
    struct key_schema range = {.hash_name = "pk",
                               .hash_type = VALUE_S,
                               .has_range = true,
                               .range_name = "sk",
                               .range_type = VALUE_N};
    language_add_table(language, "ttt", &hash);
    language_add_table(language, "range", &range);
    language_add_table(language, "strong", &hash)->mode = TABLE_STRONG;
    *state = language;
    return 0;
}

static int teardown(void **state)
{
    language_free(*state);
    return 0;
}

static void expect(struct language *language, const char *operation, const char *body,
                   const char *answer)
{
    assert_string_equal(language_call(language, operation, body), answer);
}

static void expect_write(struct language *language, const char *body, const char *answer)
{
    expect(language, "TransactWriteItems", body, answer);
}

/* A refusal of the whole request. */
static void expect_refused(struct language *language, const char *body, const char *message)
{
    char answer[4096];
    snprintf(answer, sizeof(answer), VALIDATION "%s\"}", message);
    expect_write(language, body, answer);
    assert_int_equal(language->writes, 0);
}

static void expect_cancelled(struct language *language, const char *operation, const char *body,
                             const char *codes, const char *reasons)
{
    char answer[4096];
    snprintf(answer, sizeof(answer),
             MODEL "TransactionCanceledException\",\"CancellationReasons\":[%s],\"Message\":\""
                   "Transaction cancelled, please refer cancellation reasons for specific reasons "
                   "[%s]\"}",
             reasons, codes);
    uint32_t writes = language->writes;
    expect(language, operation, body, answer);
    assert_int_equal(language->writes, writes);
}

static void all_four_actions_write(void **state)
{
    struct language *language = *state;
    expect_write(language, ITEMS(PUT("a", "") "," PUT("b", "")), "{}");
    expect_write(language,
                 ITEMS(CHECK("a", "attribute_exists(pk)") "," DELETE("b", "") "," UPDATE(
                     "c", "SET n = :n",
                     ",\"ExpressionAttributeValues\":{\":n\":{\"N\":\"1\"}}") "," PUT("d", "")),
                 "{}");
    expect(language, "TransactGetItems",
           ITEMS(GET("a", "") "," GET("b", "") "," GET("c", "") "," GET("d", "")),
           "{\"Responses\":[{\"Item\":{\"pk\":{\"S\":\"a\"}}},{},"
           "{\"Item\":{\"n\":{\"N\":\"1\"},\"pk\":{\"S\":\"c\"}}},"
           "{\"Item\":{\"pk\":{\"S\":\"d\"}}}]}");
}

/* Whether the item is missing, or the projection matches nothing of it. */
static void a_read_without_an_item_has_no_member(void **state)
{
    struct language *language = *state;
    expect_write(language, ITEMS(PUT("a", "")), "{}");
    expect(language, "TransactGetItems",
           ITEMS(GET("a", ",\"ProjectionExpression\":\"colour\"") "," GET("none", "")),
           "{\"Responses\":[{},{}]}");
}

static void the_shape_is_checked_first(void **state)
{
    struct language *language = *state;
    expect_write(language, "{\"TransactItems\":{}}",
                 "{\"__type\":\"com.amazon.coral.service#SerializationException\",\"Message\":"
                 "\"Start of structure or map found where not expected\"}");
#define ONE_ERROR "1 validation error detected: "
    expect_refused(language, "{\"TransactItems\":[]}",
                   ONE_ERROR "Value '[]' at 'transactItems' failed to satisfy constraint: Member "
                             "must have length greater than or equal to 1");
    expect_refused(language, "{}",
                   ONE_ERROR "Value null at 'transactItems' failed to satisfy constraint: Member "
                             "must not be null");
    expect_refused(language,
                   ITEMS("{\"ConditionCheck\":{\"TableName\":\"ttt\",\"Key\":{\"pk\":{\"S\":\"a\"}"
                         "}}}"),
                   ONE_ERROR "Value null at 'transactItems.1.member.conditionCheck."
                             "conditionExpression' failed to satisfy constraint: Member must not "
                             "be null");
    expect_refused(language, "{\"ClientRequestToken\":\"\",\"TransactItems\":[{}]}",
                   ONE_ERROR "Value '' at 'clientRequestToken' failed to satisfy constraint: "
                             "Member must have length greater than or equal to 1");
    expect_refused(language, ITEMS("null"),
                   ONE_ERROR "Value null at 'transactItems.1.member' failed to satisfy "
                             "constraint: Member must not be null");
    static const char one_of[] =
        "TransactItems can only contain one of Check, Put, Update or Delete";
    expect_refused(language, ITEMS("{}"), one_of);
    expect_refused(language,
                   ITEMS("{\"Put\":{\"TableName\":\"ttt\",\"Item\":{}},"
                         "\"Delete\":{\"TableName\":\"ttt\",\"Key\":{}}}"),
                   one_of);
}

static void at_most_a_hundred_actions(void **state)
{
    struct language *language = *state;
    struct buf body cleanup(buf_deinit);
    buf_init(&body);
    for (int count = 100; count <= 101; count++) {
        buf_reset(&body);
        buf_append_text(&body, "{\"TransactItems\":[");
        for (int i = 0; i < count; i++)
            buf_printf(&body,
                       "%s{\"Put\":{\"TableName\":\"range\",\"Item\":{\"pk\":{\"S\":\"a\"},"
                       "\"sk\":{\"N\":\"%d\"}}}}",
                       i > 0 ? "," : "", i);
        buf_append_text(&body, "]}");
        buf_append_u8(&body, 0);
        const char *answer = language_call(language, "TransactWriteItems", (const char *)body.at);
        if (count == 100)
            assert_string_equal(answer, "{}");
        else
            assert_non_null(strstr(answer,
                                   "Value '[...]' at 'transactItems' failed to satisfy constraint: "
                                   "Member must have length less than or equal to 100"));
    }
    assert_int_equal(language->writes, 100);
}

static void expressions_are_checked_before_tables(void **state)
{
    struct language *language = *state;
    expect_refused(language, ITEMS(PUT("a", ",\"ConditionExpression\":\"a =\"")),
                   "Invalid ConditionExpression: Syntax error; token: \\\"<EOF>\\\", near: "
                   "\\\"=\\\"");
}

static void tables_are_found_before_keys_are_checked(void **state)
{
    struct language *language = *state;
#define PUT_IN(table, key)                                                                         \
    "{\"Put\":{\"TableName\":\"" table "\",\"Item\":{\"pk\":{\"S\":\"" key "\"}}}}"
    expect_write(language, ITEMS(PUT("", "") "," PUT_IN("none", "a") "," PUT_IN("strong", "a")),
                 MODEL "ResourceNotFoundException\",\"message\":\"Requested resource not found\"}");
    expect_refused(language, ITEMS(PUT("", "") "," PUT_IN("strong", "a")),
                   "Transactional operations are not supported for global tables with "
                   "MultiRegionConsistency set to STRONG.");
    expect_refused(language, ITEMS(PUT("a", "") "," PUT("a", "") "," PUT("", "")), EMPTY);
    expect_refused(language, ITEMS(CHECK("", "attribute_exists(pk)")), EMPTY);
    expect_refused(language, ITEMS(PUT("a", "") "," CHECK("a", "attribute_exists(pk)")),
                   "Transaction request cannot include multiple operations on one item");
}

/* The item that is wrong is named, the first only, and no condition is looked at. */
static void a_wrong_item_cancels(void **state)
{
    struct language *language = *state;
#define WRONG_KEY "{\"pk\":{\"N\":\"1\"}}"
    expect_cancelled(language, "TransactWriteItems",
                     ITEMS(CHECK("a", "attribute_exists(pk)") ",{\"Put\":{\"TableName\":\"ttt\","
                                                              "\"Item\":" WRONG_KEY "}},"
                                                              "{\"Delete\":{\"TableName\":\"ttt\","
                                                              "\"Key\":" WRONG_KEY "}}"),
                     "None, ValidationError, None",
                     NONE ",{\"Code\":\"ValidationError\",\"Message\":\"" INVALID
                          "Type mismatch for key pk expected: S actual: N\"}," NONE);
    expect_cancelled(language, "TransactWriteItems",
                     ITEMS("{\"Put\":{\"TableName\":\"range\",\"Item\":{\"pk\":{\"S\":\"a\"}}}}"),
                     "ValidationError",
                     "{\"Code\":\"ValidationError\",\"Message\":\"" INVALID
                     "Missing the key sk in the item\"}");
#define NO_MATCH                                                                                   \
    "{\"Code\":\"ValidationError\",\"Message\":\"The provided key element does not match the "     \
    "schema\"}"
    expect_cancelled(language, "TransactWriteItems",
                     ITEMS("{\"Delete\":{\"TableName\":\"ttt\",\"Key\":" WRONG_KEY "}}"),
                     "ValidationError", NO_MATCH);
    expect_cancelled(language, "TransactGetItems",
                     ITEMS("{\"Get\":{\"TableName\":\"ttt\",\"Key\":" WRONG_KEY "}}"),
                     "ValidationError", NO_MATCH);
    expect_cancelled(language, "TransactGetItems", ITEMS(GET("a", "") "," GET("", "")),
                     "None, ValidationError",
                     NONE ",{\"Code\":\"ValidationError\",\"Message\":\"" EMPTY "\"}");
}

static void all_failed_conditions_are_told(void **state)
{
    struct language *language = *state;
    expect_write(language, ITEMS(PUT("a", "")), "{}");
#define ABSENT ",\"ConditionExpression\":\"attribute_not_exists(pk)\""
#define PRESENT ",\"ConditionExpression\":\"attribute_exists(pk)\""
#define ALL_OLD ",\"ReturnValuesOnConditionCheckFailure\":\"ALL_OLD\""
    expect_cancelled(language, "TransactWriteItems",
                     ITEMS(PUT("a", ABSENT ALL_OLD) "," PUT("b", "") "," PUT(
                         "c", PRESENT ALL_OLD) "," CHECK("d", "attribute_exists(pk)")),
                     "ConditionalCheckFailed, None, ConditionalCheckFailed, ConditionalCheckFailed",
                     FAILED ",\"Item\":{\"pk\":{\"S\":\"a\"}}}," NONE "," FAILED "}," FAILED "}");
}

static void an_update_that_does_not_fit_cancels(void **state)
{
    struct language *language = *state;
    expect_write(language, ITEMS(PUT("a", "")), "{}");
#define ONE ",\"ExpressionAttributeValues\":{\":n\":{\"N\":\"1\"}}"
    expect_cancelled(language, "TransactWriteItems",
                     ITEMS(UPDATE("a", "SET n = n + :n", ONE) "," UPDATE("b", "SET n = :n", ONE)),
                     "ValidationError, None",
                     "{\"Code\":\"ValidationError\",\"Message\":\"The provided expression refers "
                     "to an attribute that does not exist in the item\"}," NONE);
}

/* Twice the units of single operations. */
static void capacity_is_told_for_each_table(void **state)
{
    struct language *language = *state;
#define UNITS(kind, units) "\"CapacityUnits\":" units ",\"" kind "CapacityUnits\":" units
    expect_write(language,
                 "{\"ReturnConsumedCapacity\":\"TOTAL\",\"TransactItems\":[" PUT("a", "") "," PUT(
                     "b", "") "," CHECK("c", "attribute_not_exists(pk)") "]}",
                 "{\"ConsumedCapacity\":[{\"TableName\":\"ttt\"," UNITS("Write", "6.0") "}]}");
    expect(
        language, "TransactGetItems",
        "{\"ReturnConsumedCapacity\":\"INDEXES\",\"TransactItems\":[" GET("a", "") "," GET("none",
                                                                                           "") "]}",
        "{\"Responses\":[{\"Item\":{\"pk\":{\"S\":\"a\"}}},{}],\"ConsumedCapacity\":[{"
        "\"TableName\":\"ttt\"," UNITS("Read", "4.0") ",\"Table\":{" UNITS("Read", "4.0") "}}]}");
}

static void append_large_item(struct buf *to, const char *pk, size_t bytes)
{
    buf_printf(to, "{\"TableName\":\"ttt\",\"Item\":{\"pk\":{\"S\":\"%s\"},\"v\":{\"S\":\"", pk);
    memset(buf_reserve(to, bytes), 'x', bytes);
    to->len += bytes;
    buf_append_text(to, "\"}}}");
}

static const char *put_large(struct language *language, const char *pk, size_t bytes)
{
    struct buf body cleanup(buf_deinit);
    buf_init(&body);
    append_large_item(&body, pk, bytes);
    buf_append_u8(&body, 0);
    return language_call(language, "PutItem", (const char *)body.at);
}

/* A request whose items have `bytes` bytes of text each. */
static const char *send_large(struct language *language, uint32_t count, size_t bytes)
{
    struct buf body cleanup(buf_deinit);
    buf_init(&body);
    buf_append_text(&body, "{\"TransactItems\":[");
    for (uint32_t i = 0; i < count; i++) {
        char pk[16];
        snprintf(pk, sizeof(pk), "%u", i);
        buf_append_text(&body, i > 0 ? ",{\"Put\":" : "{\"Put\":");
        append_large_item(&body, pk, bytes);
        buf_append_text(&body, "}");
    }
    buf_append_text(&body, "]}");
    buf_append_u8(&body, 0);
    return language_call(language, "TransactWriteItems", (const char *)body.at);
}

static void sizes_have_limits(void **state)
{
    struct language *language = *state;
    assert_string_equal(send_large(language, 2, 400 * 1024),
                        VALIDATION "Item size has exceeded the maximum allowed size\"}");
    assert_non_null(strstr(send_large(language, 11, 390 * 1024),
                           "\"Transaction payload size cannot exceed 4MB. Payload Size: 4393"));
    assert_int_equal(language->writes, 0);
    assert_string_equal(send_large(language, 10, 390 * 1024), "{}");
}

/* Ten items fit, eleven do not. */
static void a_read_returns_at_most_4_mb(void **state)
{
    struct language *language = *state;
    assert_string_equal(send_large(language, 10, 390 * 1024), "{}");
    assert_string_equal(put_large(language, "another", 390 * 1024), "{}");
    struct buf body cleanup(buf_deinit);
    buf_init(&body);
    buf_append_text(&body, "{\"TransactItems\":[" GET("0", ""));
    for (int i = 1; i < 10; i++)
        buf_printf(&body, ",{\"Get\":{\"TableName\":\"ttt\",\"Key\":{\"pk\":{\"S\":\"%d\"}}}}", i);
    size_t ten = body.len;
    buf_append_text(&body, "]}");
    buf_append_u8(&body, 0);
    assert_true(strlen(language_call(language, "TransactGetItems", (const char *)body.at)) >
                10 * 390 * 1024);
    body.len = ten;
    buf_append_text(&body, "," GET("another", "") "]}");
    buf_append_u8(&body, 0);
    expect(language, "TransactGetItems", (const char *)body.at,
           VALIDATION "Payload in response is too large.\"}");
}

static void read_digests(struct language *language, const char *body, uint8_t token[16],
                         uint8_t request[16])
{
    assert_string_equal(language_call(language, "TransactWriteItems", body), "{}");
    assert_true(language->op->transaction->token_given);
    memcpy(token, language->op->transaction->token, 16);
    memcpy(request, language->op->transaction->request, 16);
}

/* A request is the same whatever the order of its members, and however it asks for its costs. */
static void a_token_comes_with_a_digest_of_the_request(void **state)
{
    struct language *language = *state;
    uint8_t token[16], request[16], other_token[16], other_request[16];
    expect_write(language, ITEMS(PUT("a", "")), "{}");
    assert_false(language->op->transaction->token_given);
    read_digests(language, "{\"ClientRequestToken\":\"x\",\"TransactItems\":[" PUT("a", "") "]}",
                 token, request);
    read_digests(language,
                 "{\"TransactItems\":[{\"Put\":{\"Item\":{\"pk\":{\"S\":\"a\"}},\"TableName\":"
                 "\"ttt\"}}],\"ClientRequestToken\":\"x\",\"ReturnConsumedCapacity\":\"NONE\"}",
                 other_token, other_request);
    assert_memory_equal(token, other_token, 16);
    assert_memory_equal(request, other_request, 16);
    read_digests(language, "{\"ClientRequestToken\":\"y\",\"TransactItems\":[" PUT("b", "") "]}",
                 other_token, other_request);
    assert_memory_not_equal(token, other_token, 16);
    assert_memory_not_equal(request, other_request, 16);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(all_four_actions_write),
        TEST(a_read_without_an_item_has_no_member),
        TEST(the_shape_is_checked_first),
        TEST(at_most_a_hundred_actions),
        TEST(expressions_are_checked_before_tables),
        TEST(tables_are_found_before_keys_are_checked),
        TEST(a_wrong_item_cancels),
        TEST(all_failed_conditions_are_told),
        TEST(an_update_that_does_not_fit_cancels),
        TEST(capacity_is_told_for_each_table),
        TEST(sizes_have_limits),
        TEST(a_read_returns_at_most_4_mb),
        TEST(a_token_comes_with_a_digest_of_the_request),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
