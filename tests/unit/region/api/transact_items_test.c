/* SPDX-License-Identifier: Apache-2.0 */
/* What one item of a transaction can be refused for: mistakes that the request shows, and those
 * that need the stored item. Some refuse the request, the others cancel the transaction. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "tests/lib/language_calls.h"

/* Table "tab" on pk and sk; local index "lsi" on l, global one "gsi" on g, both S, which hold all.
 * Table "bin" on pk and sk, both B. */
static int setup(void **state)
{
    struct language *language = *state = language_new();
    const struct key_schema text = {"pk", VALUE_S, true, "sk", VALUE_S};
    const struct key_schema binary = {"pk", VALUE_B, true, "sk", VALUE_B};
    const struct key_attribute pk = {bytes_literal("pk"), VALUE_S};
    const struct key_attribute l = {bytes_literal("l"), VALUE_S};
    const struct key_attribute g = {bytes_literal("g"), VALUE_S};
    const struct index_definition indexes[] = {
        {bytes_literal("lsi"), true, 1, 1, {pk, l}, .projection = PROJECTION_ALL},
        {bytes_literal("gsi"), false, 1, 0, {g}, .projection = PROJECTION_ALL},
    };
    language_set_indexes(language_add_table(language, "tab", &text), indexes, array_len(indexes));
    language_add_table(language, "bin", &binary);
    return 0;
}

static int teardown(void **state)
{
    language_free(*state);
    return 0;
}

#define S(name, value) "\"" name "\":{\"S\":\"" value "\"}"
#define N(name, value) "\"" name "\":{\"N\":\"" value "\"}"
#define KEY S("pk", "p") "," S("sk", "s")
#define ITEMS(actions) "{\"TransactItems\":[" actions "]}"
#define ON(kind, table, members) "{\"" kind "\":{\"TableName\":\"" table "\"," members "}}"
#define PUT_TAB(attributes) ON("Put", "tab", "\"Item\":{" attributes "}")
#define UPDATE_TAB(expression, more)                                                               \
    ON("Update", "tab", "\"Key\":{" KEY "},\"UpdateExpression\":\"" expression "\"" more)
#define VALUES(values) ",\"ExpressionAttributeValues\":{" values "}"
#define REFUSED(message) VALIDATION message "\"}"
#define REASON(message) "{\"Code\":\"ValidationError\",\"Message\":\"" message "\"}"
#define NONE "{\"Code\":\"None\"}"
#define CANCELLED(codes, reasons)                                                                  \
    "{\"__type\":\"com.amazonaws.dynamodb.v20120810#TransactionCanceledException\","               \
    "\"CancellationReasons\":[" reasons "],\"Message\":\"Transaction cancelled, please refer "     \
    "cancellation reasons for specific reasons [" codes "]\"}"
#define WRONG(message) CANCELLED("ValidationError", REASON(message))
#define NO_MATCH WRONG("The provided key element does not match the schema")

/* ---- What the request shows ---- */

#define EACH_KEY(table, key, put, other, get)                                                      \
    {"TransactWriteItems", ITEMS(ON("Put", table, "\"Item\":{" key "}")), put},                    \
        {"TransactWriteItems",                                                                     \
         ITEMS(ON("Update", table, "\"Key\":{" key "},\"UpdateExpression\":\"REMOVE x\"")),        \
         other},                                                                                   \
        {"TransactWriteItems", ITEMS(ON("Delete", table, "\"Key\":{" key "}")), other},            \
        {"TransactWriteItems",                                                                     \
         ITEMS(ON("ConditionCheck", table,                                                         \
                  "\"Key\":{" key "},\"ConditionExpression\":\"attribute_exists(x)\"")),           \
         other},                                                                                   \
    {                                                                                              \
        "TransactGetItems", ITEMS(ON("Get", table, "\"Key\":{" key "}")), get                      \
    }

static void keys_that_no_item_has(void **state)
{
#define EMPTY(kind, name)                                                                          \
    "One or more parameter values are not valid. The AttributeValue for a key attribute cannot "   \
    "contain an empty " kind " value. Key: " name
#define B(name, value) "\"" name "\":{\"B\":\"" value "\"}"
    static const struct call calls[] = {
        EACH_KEY("tab", N("pk", "1") "," S("sk", "s"),
                 WRONG(INVALID "Type mismatch for key pk expected: S actual: N"), NO_MATCH,
                 NO_MATCH),
        EACH_KEY("tab", "\"pk\":{\"L\":[]}," S("sk", "s"),
                 WRONG(INVALID "Type mismatch for key pk expected: S actual: L"), NO_MATCH,
                 NO_MATCH),
        EACH_KEY("tab", S("pk", "p"), WRONG(INVALID "Missing the key sk in the item"), NO_MATCH,
                 NO_MATCH),
        EACH_KEY("tab", KEY "," S("x", "x"), "{}", NO_MATCH, NO_MATCH),
        EACH_KEY("tab", S("pk", "") "," S("sk", "s"), REFUSED(EMPTY("string", "pk")),
                 REFUSED(EMPTY("string", "pk")), WRONG(EMPTY("string", "pk"))),
        EACH_KEY("bin", B("pk", "AAAA") "," B("sk", ""), REFUSED(EMPTY("binary", "sk")),
                 REFUSED(EMPTY("binary", "sk")), WRONG(EMPTY("binary", "sk"))),
    };
    RUN(*state, calls);
}

/* The same of the key attributes of indexes, whose types and limits single writes are held to. */
static void index_keys_that_no_index_has(void **state)
{
    static const struct call calls[] = {
        {"TransactWriteItems", ITEMS(PUT_TAB(KEY "," N("g", "1"))),
         WRONG(INVALID "Type mismatch for Index Key g Expected: S Actual: N IndexName: gsi")},
        {"TransactWriteItems", ITEMS(UPDATE_TAB("SET l = :v", VALUES(N(":v", "1")))),
         WRONG(INVALID "Type mismatch for Index Key l Expected: S Actual: N IndexName: lsi")},
        {"TransactWriteItems", ITEMS(UPDATE_TAB("SET g.x = :v", VALUES(N(":v", "1")))),
         WRONG("Key attributes must be scalars; list random access '[]' and map lookup '.' are not "
               "allowed: IndexKey: g")},
        {"TransactWriteItems", ITEMS(UPDATE_TAB("SET pk = :v", VALUES(S(":v", "")))),
         WRONG(INVALID "Cannot update attribute pk. This attribute is part of the key")},
    };
    RUN(*state, calls);
}

/* ---- What only the stored item shows ---- */

#define STORED                                                                                     \
    {                                                                                              \
        "PutItem",                                                                                 \
            "{\"TableName\":\"tab\",\"Item\":{" KEY                                                \
            "," S("t", "x") "," S("e", "") "," N("n", "9e125") ",\"deep\":{\"L\":[{\"L\":[]}]}}}", \
            "{}"                                                                                   \
    }

static void updates_that_the_item_does_not_allow(void **state)
{
#define ADD(name, value) UPDATE_TAB("SET n = " name " + :v", VALUES(value))
    static const struct call calls[] = {
        STORED,
        {"TransactWriteItems", ITEMS(ADD("t", N(":v", "1"))),
         WRONG("An operand in the update expression has an incorrect data type")},
        {"TransactWriteItems", ITEMS(ADD("z", N(":v", "1"))),
         WRONG("The provided expression refers to an attribute that does not exist in the item")},
        {"TransactWriteItems", ITEMS(UPDATE_TAB("SET z.x = :v", VALUES(N(":v", "1")))),
         WRONG("The document path provided in the update expression is invalid for update")},
        {"TransactWriteItems", ITEMS(ADD("n", N(":v", "9e125"))),
         WRONG("Number overflow. Attempting to store a number with magnitude larger than supported "
               "range")},
        /* An index key gets its value from the item. */
        {"TransactWriteItems", ITEMS(UPDATE_TAB("SET g = n", "")),
         WRONG(INVALID "Type mismatch for Index Key g Expected: S Actual: N IndexName: gsi")},
        {"TransactWriteItems", ITEMS(UPDATE_TAB("SET g = e", "")),
         WRONG("One or more parameter values are not valid. The update expression attempted to "
               "update a secondary index key to a value that is not supported. The AttributeValue "
               "for a key attribute cannot contain an empty string value.")},
        {"UpdateItem",
         "{\"TableName\":\"tab\",\"Key\":{" KEY "},\"UpdateExpression\":\"SET g = e\"}",
         REFUSED(
             "One or more parameter values are not valid. The update expression attempted to "
             "update a secondary index key to a value that is not supported. The AttributeValue "
             "for a key attribute cannot contain an empty string value.")},
    };
    RUN(*state, calls);
}

/* The value of an index key that would be wrong if the item had none is never used. */
static void what_the_item_has_is_not_guessed(void **state)
{
    static const struct call calls[] = {
        {"PutItem", "{\"TableName\":\"tab\",\"Item\":{" KEY "," S("g", "a") "}}", "{}"},
        {"TransactWriteItems",
         ITEMS(UPDATE_TAB("SET g = if_not_exists(g, :v)", VALUES(S(":v", "")))), "{}"},
        {"TransactWriteItems",
         ITEMS(UPDATE_TAB("SET g = if_not_exists(g, :v)", VALUES(N(":v", "1")))), "{}"},
    };
    RUN(*state, calls);
}

/* Sends a transaction of one action, whose `form` has a "%0*d" for so many bytes of text. */
static const char *send_long(struct language *language, const char *form, int len)
{
    size_t size = (size_t)len + 1024;
    char *body = malloc(size);
    snprintf(body, size, form, len, 0);
    const char *answer = language_call(language, "TransactWriteItems", body);
    free(body);
    return answer;
}

/* 400 KB are the most. An item's entries in local indexes count with it, and then the transaction
 * is cancelled; an item that is too large by itself refuses the request. */
static void items_that_are_too_large(void **state)
{
    enum { MAX = 400 * 1024, KEY_LEN = 6 /* pk, p, sk, s */ };
    static const char put[] = ITEMS(PUT_TAB(KEY ",\"x\":{\"S\":\"%0*d\"}"));
    static const char indexed[] = ITEMS(PUT_TAB(KEY "," S("l", "a") ",\"x\":{\"S\":\"%0*d\"}"));
    static const char update[] = ITEMS(UPDATE_TAB("SET x = :x", VALUES("\":x\":{\"S\":\"%0*d\"}")));
    const struct {
        const char *form;
        int len;
        const char *over;
    } samples[] = {
        {put, MAX - KEY_LEN - 1, REFUSED("Item size has exceeded the maximum allowed size")},
        {update, MAX - KEY_LEN - 1,
         WRONG("Item size to update has exceeded the maximum allowed size")},
        {indexed, MAX / 2 - KEY_LEN - 3, WRONG("Item size has exceeded the maximum allowed size")},
    };
    for (size_t i = 0; i < array_len(samples); i++) {
        assert_string_equal(send_long(*state, samples[i].form, samples[i].len), "{}");
        assert_string_equal(send_long(*state, samples[i].form, samples[i].len + 1),
                            samples[i].over);
    }
}

static void items_that_are_too_deep(void **state)
{
#define LISTS_4(inner) "{\"L\":[{\"L\":[{\"L\":[{\"L\":[" inner "]}]}]}]}"
#define LISTS_16(inner) LISTS_4(LISTS_4(LISTS_4(LISTS_4(inner))))
    static const struct call calls[] = {
        STORED,
        {"TransactWriteItems",
         ITEMS(UPDATE_TAB("SET deep[0] = :v", VALUES("\":v\":" LISTS_16(LISTS_16(""))))),
         WRONG("Nesting Levels have exceeded supported limits: Attributes in the item have nested "
               "levels beyond supported limit")},
    };
    RUN(*state, calls);
}

/* Of mistakes that need the stored item, and of conditions, all are told. */
static void all_that_the_items_show_is_told(void **state)
{
#define FAILED_CONDITION                                                                           \
    "{\"Code\":\"ConditionalCheckFailed\",\"Message\":\"The conditional request failed\"}"
    static const struct call calls[] = {
        {"TransactWriteItems",
         ITEMS(UPDATE_TAB("SET n = z", "") "," ON(
             "Delete", "tab",
             "\"Key\":{" S("pk", "q") "," S("sk",
                                            "s") "},\"ConditionExpression\":\"attribute_exists(pk)"
                                                 "\"") "," PUT_TAB(S("pk", "r") "," S("sk", "s"))),
         CANCELLED("ValidationError, ConditionalCheckFailed, None",
                   REASON("The provided expression refers to an attribute that does not exist in "
                          "the item") "," FAILED_CONDITION "," NONE)},
    };
    RUN(*state, calls);
}

/* Only the first wrong index key is reported, and the false condition before it is not. */
static void index_keys_are_checked_before_conditions(void **state)
{
#define OTHER(pk) S("pk", pk) "," S("sk", "s")
#define FALSE_CHECK                                                                                \
    ON("ConditionCheck", "tab",                                                                    \
       "\"Key\":{" OTHER("q") "},\"ConditionExpression\":\"attribute_exists(pk)\"")
#define AROUND(action) ITEMS(FALSE_CHECK "," action "," PUT_TAB(OTHER("r") "," N("l", "1")))
#define MISMATCH                                                                                   \
    REASON(INVALID "Type mismatch for Index Key g Expected: S Actual: N IndexName: gsi")
    static const char second[] =
        CANCELLED("None, ValidationError, None", NONE "," MISMATCH "," NONE);
    static const struct call calls[] = {
        {"TransactWriteItems", AROUND(PUT_TAB(KEY "," N("g", "1"))), second},
        {"TransactWriteItems", AROUND(UPDATE_TAB("SET g = :v", VALUES(N(":v", "1")))), second},
    };
    RUN(*state, calls);
}

static void a_value_that_is_too_deep_refuses_the_request(void **state)
{
#define TOO_DEEP "\":v\":" LISTS_16(LISTS_16(LISTS_4("")))
    const char *answer = language_call(*state, "TransactWriteItems",
                                       ITEMS(UPDATE_TAB("SET x = :v", VALUES(TOO_DEEP))));
    assert_non_null(strstr(answer, VALIDATION));
    assert_non_null(strstr(answer, "Nesting Levels have exceeded supported limits"));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(keys_that_no_item_has),
        TEST(index_keys_that_no_index_has),
        TEST(updates_that_the_item_does_not_allow),
        TEST(what_the_item_has_is_not_guessed),
        TEST(items_that_are_too_large),
        TEST(items_that_are_too_deep),
        TEST(all_that_the_items_show_is_told),
        TEST(index_keys_are_checked_before_conditions),
        TEST(a_value_that_is_too_deep_refuses_the_request),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
