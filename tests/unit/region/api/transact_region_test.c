/* SPDX-License-Identifier: Apache-2.0 */
/* Transactions that meet others in a Region: what each client is told, in AWS's words, while one is
 * under way, when a request comes again, and when a write elsewhere was later. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "tests/lib/index_json.h"
#include "tests/lib/region_call.h"

#define ERROR(name) "{\"__type\":\"com.amazonaws.dynamodb.v20120810#" name "\","
#define PUT(pk, v)                                                                                 \
    "{\"Put\":{\"TableName\":\"tbl\",\"Item\":{\"pk\":{\"S\":\"" pk "\"},\"v\":{\"S\":\"" v "\"}}" \
    "}}"
#define GET(pk) "{\"Get\":{\"TableName\":\"tbl\",\"Key\":{\"pk\":{\"S\":\"" pk "\"}}}}"
#define ITEMS(actions) "{\"TransactItems\":[" actions "]}"
#define TOKEN(token, actions)                                                                      \
    "{\"ClientRequestToken\":\"" token "\",\"ReturnConsumedCapacity\":\"TOTAL\","                  \
    "\"TransactItems\":[" actions "]}"
#define KEY(pk) "{\"TableName\":\"tbl\",\"Key\":{\"pk\":{\"S\":\"" pk "\"}}}"

static void begin(struct fixture *f, uint32_t count)
{
    fixture_init(f, count);
    assert_int_equal(fixture_do(f, 0, fixture_create(f, "tbl")), API_OK);
}

static void expect(struct fixture *f, const char *operation, const char *body, const char *answer)
{
    assert_string_equal(region_call(f, 0, operation, body), answer);
}

static void who_meets_a_transaction_is_told(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 1);
    expect(&f, "TransactWriteItems", ITEMS(PUT("a", "1") "," PUT("b", "1")), "{}");
    f.nodes[0].hold_disk = true;
    struct op *running =
        region_parse(&f, 0, "TransactWriteItems", ITEMS(PUT("a", "2") "," PUT("b", "2")));
    fixture_send(&f, 0, running);
    fixture_run(&f);
#define CONFLICT                                                                                   \
    ERROR("TransactionConflictException") "\"message\":\"Transaction is ongoing for the item\"}"
    expect(&f, "PutItem", "{\"TableName\":\"tbl\",\"Item\":{\"pk\":{\"S\":\"a\"}}}", CONFLICT);
    expect(&f, "UpdateItem", KEY("a"), CONFLICT);
    expect(&f, "DeleteItem", KEY("b"), CONFLICT);
    assert_int_equal(api_error_status(API_TRANSACTION_CONFLICT), 400);
#define CANCELLED                                                                                  \
    ERROR("TransactionCanceledException")                                                          \
    "\"CancellationReasons\":[{\"Code\":\"None\"},{\"Code\":\"TransactionConflict\",\"Message\":"  \
    "\"Transaction is ongoing for the item\"}],\"Message\":\"Transaction cancelled, please refer " \
    "cancellation reasons for specific reasons [None, TransactionConflict]\"}"
    expect(&f, "TransactWriteItems", ITEMS(PUT("c", "3") "," PUT("b", "3")), CANCELLED);
    expect(&f, "TransactGetItems", ITEMS(GET("c") "," GET("b")), CANCELLED);
    /* Plain reads go on, and see what is committed. */
#define A1 "{\"pk\":{\"S\":\"a\"},\"v\":{\"S\":\"1\"}}"
#define B1 "{\"pk\":{\"S\":\"b\"},\"v\":{\"S\":\"1\"}}"
    expect(&f, "GetItem", KEY("a"), "{\"Item\":" A1 "}");
    expect(&f, "BatchGetItem",
           "{\"RequestItems\":{\"tbl\":{\"Keys\":[{\"pk\":{\"S\":\"a\"}},{\"pk\":{\"S\":\"b\"}}],"
           "\"ConsistentRead\":true}}}",
           "{\"Responses\":{\"tbl\":[" A1 "," B1 "]},\"UnprocessedKeys\":{}}");
    expect(&f, "Query",
           "{\"TableName\":\"tbl\",\"ConsistentRead\":true,\"KeyConditionExpression\":\"pk = :a\","
           "\"ExpressionAttributeValues\":{\":a\":{\"S\":\"a\"}}}",
           "{\"Items\":[" A1 "],\"Count\":1,\"ScannedCount\":1}");
    const char *scan = region_call(&f, 0, "Scan", "{\"TableName\":\"tbl\"}");
    assert_non_null(strstr(scan, A1));
    assert_non_null(strstr(scan, B1));
    fixture_sync(&f, 0, UINT32_MAX);
    assert_string_equal(region_answer(running), "{}");
    f.nodes[0].hold_disk = false;
    expect(&f, "TransactGetItems", ITEMS(GET("a")),
           "{\"Responses\":[{\"Item\":{\"pk\":{\"S\":\"a\"},\"v\":{\"S\":\"2\"}}}]}");
    fixture_deinit(&f);
}

static void a_token_is_answered_in_aws_words(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 1);
    region_call(&f, 0, "TransactWriteItems", TOKEN("once", PUT("a", "1")));
    expect(
        &f, "TransactWriteItems", TOKEN("once", PUT("a", "2")),
        ERROR("IdempotentParameterMismatchException") "\"Message\":\"DynamoDB rejected the request "
                                                      "because you retried a request with a "
                                                      "different payload but with an idempotent "
                                                      "token that was already used.\"}");
    f.nodes[0].hold_disk = true;
    struct op *first = region_parse(&f, 0, "TransactWriteItems", TOKEN("slow", PUT("a", "3")));
    struct op *second = region_parse(&f, 0, "TransactWriteItems", TOKEN("slow", PUT("a", "3")));
    fixture_send(&f, 0, first);
    fixture_send(&f, 0, second);
    fixture_advance(&f, 11000);
    assert_string_equal(
        region_answer(second),
        ERROR("TransactionInProgressException") "\"Message\":\"The transaction with the given "
                                                "request token is already in progress.\"}");
    fixture_sync(&f, 0, UINT32_MAX);
    fixture_deinit(&f);
}

/* Each time anew: the counter shows it. */
static void without_a_token_nothing_is_remembered(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 1);
    for (int i = 0; i < 2; i++)
        expect(&f, "TransactWriteItems",
               ITEMS("{\"Update\":{\"TableName\":\"tbl\",\"Key\":{\"pk\":{\"S\":\"a\"}},"
                     "\"UpdateExpression\":\"ADD n :n\",\"ExpressionAttributeValues\":{\":n\":{"
                     "\"N\":\"1\"}}}}"),
               "{}");
    expect(&f, "GetItem", KEY("a"), "{\"Item\":{\"n\":{\"N\":\"2\"},\"pk\":{\"S\":\"a\"}}}");
    fixture_deinit(&f);
}

/* 9 KB cost 18 units to write. To hear of it again costs what reading the larger image would. */
static void a_repetition_is_charged_as_reads(void **state)
{
    (void)state;
    struct fixture f;
    char large[16384], small[1024];
    begin(&f, 1);
    snprintf(large, sizeof(large), TOKEN("large", PUT("a", "%0*d")), 9 * 1024 - 4, 0);
    snprintf(small, sizeof(small), TOKEN("small", PUT("a", "1")));
#define CONSUMED(kind, units)                                                                      \
    "{\"ConsumedCapacity\":[{\"TableName\":\"tbl\",\"CapacityUnits\":" units ",\"" kind            \
    "CapacityUnits\":" units "}]}"
    expect(&f, "TransactWriteItems", large, CONSUMED("Write", "18.0"));
    expect(&f, "TransactWriteItems", large, CONSUMED("Read", "6.0"));
    expect(&f, "TransactWriteItems", small, CONSUMED("Write", "18.0"));
    expect(&f, "TransactWriteItems", small, CONSUMED("Read", "6.0"));
    fixture_deinit(&f);
}

static void local_indexes_change_with_the_item(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f, 1);
    region_call(
        &f, 0, "CreateTable",
        "{\"TableName\":\"tab\",\"BillingMode\":\"PAY_PER_REQUEST\",\"AttributeDefinitions\":[" PK
        "," SK "," A "],\"KeySchema\":[" TABLE
        "]," LOCAL(INDEX("lsi", HASH("pk") "," RANGE("a"), KEYS_ONLY)) "}");
#define ITEM "{\"a\":{\"S\":\"x\"},\"pk\":{\"S\":\"p\"},\"sk\":{\"S\":\"s\"}}"
    expect(&f, "TransactWriteItems", ITEMS("{\"Put\":{\"TableName\":\"tab\",\"Item\":" ITEM "}}"),
           "{}");
    expect(&f, "Scan", "{\"TableName\":\"tab\",\"IndexName\":\"lsi\",\"ConsistentRead\":true}",
           "{\"Items\":[" ITEM "],\"Count\":1,\"ScannedCount\":1}");
    fixture_deinit(&f);
}

static void global_indexes_may_follow_later(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f, 1);
    region_call(
        &f, 0, "CreateTable",
        "{\"TableName\":\"tbl\",\"BillingMode\":\"PAY_PER_REQUEST\",\"AttributeDefinitions\":[" PK
        "],\"KeySchema\":[" HASH("pk") "]," GLOBAL(INDEX("gsi", HASH("pk"), ALL)) "}");
    fixture_step(&f, 0, &(struct region_input){.kind = REGION_INDEX_DELAY, .ms = 1000});
    expect(&f, "TransactWriteItems", ITEMS(PUT("a", "1") "," PUT("b", "1")), "{}");
    static const char scan[] = "{\"TableName\":\"tbl\",\"IndexName\":\"gsi\"}";
    region_expect(&f, 0, "Scan", scan, "\"Count\":0");
    fixture_advance(&f, 2000);
    region_expect(&f, 0, "Scan", scan, "\"Count\":2");
    fixture_deinit(&f);
}

static void a_token_counts_from_the_end_of_its_transaction(void **state)
{
    (void)state;
    struct fixture f;
    static const char body[] = TOKEN("held", PUT("a", "1"));
    begin(&f, 1);
    fixture_step(&f, 0, &(struct region_input){.kind = REGION_HOLD, .ms = 5000});
    fixture_send(&f, 0, region_parse(&f, 0, "TransactWriteItems", body));
    fixture_advance(&f, 6000);
    fixture_step(&f, 0, &(struct region_input){.kind = REGION_HOLD, .ms = 0});
    f.wall_ms += 597 * 1000; /* 603 s after the start, 598 s after the end */
    expect(&f, "TransactWriteItems", body, CONSUMED("Read", "2.0"));
    f.wall_ms += 4000;
    expect(&f, "TransactWriteItems", body, CONSUMED("Write", "2.0"));
    fixture_deinit(&f);
}

static void conditions_see_the_local_copy_only(void **state)
{
    (void)state;
    struct fixture f;
    static const char absent[] =
        ITEMS("{\"ConditionCheck\":{\"TableName\":\"tbl\",\"Key\":{\"pk\":{\"S\":\"a\"}},"
              "\"ConditionExpression\":\"attribute_not_exists(pk)\"}}");
    fixture_init(&f, 2);
    fixture_global(&f);
    fixture_cut(&f, 1, 0, true);
    assert_int_equal(fixture_do(&f, 1, fixture_put(&f, "tbl", "a", "1")), API_OK);
    expect(&f, "TransactWriteItems", absent, "{}");
    fixture_cut(&f, 1, 0, false);
    fixture_advance(&f, 5000);
    region_expect(&f, 0, "TransactWriteItems", absent, "[ConditionalCheckFailed]");
    fixture_deinit(&f);
}

/* Items a and b lie in different partitions. The other Region's disk takes one batch at a time. */
static void another_region_may_show_half_of_a_transaction(void **state)
{
    (void)state;
    struct fixture f;
    static const char scan[] = "{\"TableName\":\"tbl\"}";
    fixture_init(&f, 2);
    fixture_global(&f);
    f.nodes[1].hold_disk = true;
    expect(&f, "TransactWriteItems", ITEMS(PUT("a", "1") "," PUT("b", "1")), "{}");
    fixture_advance(&f, 100);
    while (f.nodes[1].batches && strstr(region_call(&f, 1, "Scan", scan), "\"Count\":0"))
        fixture_sync(&f, 1, 1);
    region_expect(&f, 1, "Scan", scan, "\"Count\":1");
    fixture_sync(&f, 1, UINT32_MAX);
    region_expect(&f, 1, "Scan", scan, "\"Count\":2");
    fixture_deinit(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(who_meets_a_transaction_is_told),
        cmocka_unit_test(a_token_is_answered_in_aws_words),
        cmocka_unit_test(without_a_token_nothing_is_remembered),
        cmocka_unit_test(a_repetition_is_charged_as_reads),
        cmocka_unit_test(local_indexes_change_with_the_item),
        cmocka_unit_test(global_indexes_may_follow_later),
        cmocka_unit_test(a_token_counts_from_the_end_of_its_transaction),
        cmocka_unit_test(conditions_see_the_local_copy_only),
        cmocka_unit_test(another_region_may_show_half_of_a_transaction),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
