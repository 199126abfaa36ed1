/* SPDX-License-Identifier: Apache-2.0 */
/* The limit of an item collection: writes that let it grow beyond are refused, others go on. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "conflict/base/check.h"
#include "tests/lib/index_json.h"
#include "tests/lib/region_call.h"

enum { LIMIT = 4000 };

#define S(name, value) "\"" name "\":{\"S\":\"" value "\"}"
#define KEY(pk, sk) S("pk", pk) "," S("sk", sk)
#define EXCEEDED                                                                                   \
    "{\"__type\":\"com.amazonaws.dynamodb.v20120810#ItemCollectionSizeLimitExceededException\","   \
    "\"message\":\"Collection size exceeded.\"}"

/* Table "tab" with a local index by l, which holds all, and table "bare" without. */
static void begin(struct fixture *f)
{
    fixture_init(f, 1);
    f->config.collection_bytes_max = LIMIT;
    fixture_restart(f, 0);
#define CREATE(name, definitions, more)                                                            \
    "{\"TableName\":\"" name                                                                       \
    "\",\"BillingMode\":\"PAY_PER_REQUEST\",\"AttributeDefinitions\":[" definitions                \
    "],\"KeySchema\":[" TABLE "]" more "}"
    static const char *const tables[] = {
        CREATE("tab", PK "," SK "," DEFINE("l", "S"),
               "," LOCAL(INDEX("lsi", HASH("pk") "," RANGE("l"), ALL))),
        CREATE("bare", PK "," SK, "")};
    for (size_t i = 0; i < array_len(tables); i++)
        assert_non_null(strstr(region_call(f, 0, "CreateTable", tables[i]), "TableDescription"));
}

/* Puts an item of about so many bytes, which counts twice if it is in the index. */
static const char *put(struct fixture *f, const char *table, const char *pk, int sk, int len,
                       bool indexed)
{
    char body[2 * LIMIT];
    snprintf(body, sizeof(body),
             "{\"TableName\":\"%s\",\"Item\":{\"pk\":{\"S\":\"%s\"},\"sk\":{\"S\":\"%d\"},%s\"x\":{"
             "\"S\":\"%0*d\"}}}",
             table, pk, sk, indexed ? "\"l\":{\"S\":\"l\"}," : "", len, 0);
    return region_call(f, 0, "PutItem", body);
}

static void only_growth_is_refused(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f);
    assert_string_equal(put(&f, "tab", "p", 1, 900, true), "{}");
    assert_string_equal(put(&f, "tab", "p", 2, 900, true), "{}");
    assert_string_equal(put(&f, "tab", "p", 3, 900, true), EXCEEDED);
    assert_int_equal(api_error_status(API_COLLECTION_TOO_LARGE), 400);
    /* Each partition key has a collection of its own, and so have tables without local indexes. */
    assert_string_equal(put(&f, "tab", "q", 3, 900, true), "{}");
    for (int i = 0; i < 6; i++)
        assert_string_equal(put(&f, "bare", "p", i, 900, false), "{}");
    /* What makes it smaller, or leaves it as it is, goes on. */
    assert_string_equal(put(&f, "tab", "p", 2, 900, true), "{}");
#define UPDATE(expression)                                                                         \
    "{\"TableName\":\"tab\",\"Key\":{" KEY("p", "2") "},\"UpdateExpression\":\"" expression "\"}"
    assert_string_equal(region_call(&f, 0, "UpdateItem", UPDATE("SET y = x")), EXCEEDED);
    assert_string_equal(region_call(&f, 0, "UpdateItem", UPDATE("REMOVE x")), "{}");
    assert_string_equal(put(&f, "tab", "p", 3, 900, true), "{}");
    assert_string_equal(put(&f, "tab", "p", 4, 900, false), EXCEEDED);
    assert_string_equal(
        region_call(&f, 0, "DeleteItem", "{\"TableName\":\"tab\",\"Key\":{" KEY("p", "3") "}}"),
        "{}");
    assert_string_equal(put(&f, "tab", "p", 4, 900, false), "{}");
    fixture_deinit(&f);
}

/* Many small items are read piece by piece. */
static void all_of_a_collection_counts(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f);
    f.config.collection_bytes_max = 13 * 1200;
    fixture_restart(&f, 0);
    int held = 0;
    while (held < 2000 && strcmp(put(&f, "tab", "p", 1000 + held, 1, false), "{}") == 0)
        held++;
    assert_int_equal(held, 1200 * 13 / (2 + 1 + 2 + 4 + 1 + 1));
    fixture_deinit(&f);
}

static void a_transaction_is_cancelled(void **state)
{
    (void)state;
    struct fixture f;
    char body[3 * LIMIT];
    begin(&f);
    snprintf(
        body, sizeof(body),
        "{\"TransactItems\":[{\"Delete\":{\"TableName\":\"bare\",\"Key\":{" KEY(
            "p", "1") "}}},{\"Put\":{\"TableName\":\"tab\",\"Item\":{" KEY("p",
                                                                           "1") ",\"x\":{\"S\":\"%"
                                                                                "0*d\"}}}}]}",
        LIMIT, 0);
    assert_string_equal(
        region_call(&f, 0, "TransactWriteItems", body),
        "{\"__type\":\"com.amazonaws.dynamodb.v20120810#TransactionCanceledException\","
        "\"CancellationReasons\":[{\"Code\":\"None\"},{\"Code\":"
        "\"ItemCollectionSizeLimitExceeded\","
        "\"Message\":\"Collection size exceeded.\"}],\"Message\":\"Transaction cancelled, please "
        "refer cancellation reasons for specific reasons [None, "
        "ItemCollectionSizeLimitExceeded]\"}");
    fixture_deinit(&f);
}

/* The other parts of a batch are written. */
static void a_batch_is_refused_in_part(void **state)
{
    (void)state;
    struct fixture f;
    char body[3 * LIMIT];
    begin(&f);
    snprintf(
        body, sizeof(body),
        "{\"RequestItems\":{\"tab\":[{\"PutRequest\":{\"Item\":{" KEY(
            "p", "1") ",\"x\":{\"S\":\"%0*d\"}}}},{\"PutRequest\":{\"Item\":{" KEY("q",
                                                                                   "1") "}}}]}}",
        LIMIT, 0);
    struct op *op = region_parse(&f, 0, "BatchWriteItem", body);
    assert_int_equal(fixture_do(&f, 0, op), API_COLLECTION_TOO_LARGE);
    assert_int_equal(op->result.outcome, OP_OUTCOME_UNKNOWN);
    assert_string_equal(region_call(&f, 0, "Scan", "{\"TableName\":\"tab\"}"),
                        "{\"Items\":[{" KEY("q", "1") "}],\"Count\":1,\"ScannedCount\":1}");
    fixture_deinit(&f);
}

/* The table may go, or the Region end, while a collection is read. */
static void a_table_goes_meanwhile(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f);
#define PUT_ONE "{\"TableName\":\"tab\",\"Item\":{" KEY("p", "1") "}}"
    f.nodes[0].hold_reads = true;
    struct op *put_one = region_parse(&f, 0, "PutItem", PUT_ONE);
    fixture_send(&f, 0, put_one);
    fixture_run(&f);
    assert_non_null(
        strstr(region_call(&f, 0, "DeleteTable", "{\"TableName\":\"tab\"}"), "DELETING"));
    fixture_release_reads(&f, 0);
    f.nodes[0].hold_reads = false;
    fixture_run(&f);
    assert_int_equal(put_one->result.error, API_RESOURCE_NOT_FOUND);
    fixture_deinit(&f);
    begin(&f);
    f.nodes[0].hold_reads = true;
    fixture_send(&f, 0, region_parse(&f, 0, "PutItem", PUT_ONE));
    fixture_run(&f);
    fixture_deinit(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_growth_is_refused),     cmocka_unit_test(all_of_a_collection_counts),
        cmocka_unit_test(a_transaction_is_cancelled), cmocka_unit_test(a_batch_is_refused_in_part),
        cmocka_unit_test(a_table_goes_meanwhile),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
