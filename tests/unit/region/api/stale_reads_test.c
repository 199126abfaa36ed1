/* SPDX-License-Identifier: Apache-2.0 */
/* Reads that show an earlier state: under a read delay, and when OP_STRIKE_STALE strikes them. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "conflict/base/rng.h"
#include "tests/lib/index_json.h"
#include "tests/lib/region_call.h"

#define S(name, value) "\"" name "\":{\"S\":\"" value "\"}"
#define TAB "{\"TableName\":\"tab\""
#define KEY(sk) "{" S("pk", "p") "," S("sk", sk) "}"
#define GET(sk) TAB ",\"Key\":" KEY(sk)
#define QUERY_WITH(values)                                                                         \
    TAB ",\"KeyConditionExpression\":\"pk = :p\",\"ExpressionAttributeValues\":{" S(":p", "p")     \
        values "}"
#define QUERY QUERY_WITH("")
#define ONLY_V ",\"ProjectionExpression\":\"v\""
#define ON(index) ",\"IndexName\":\"" index "\""
#define CONSISTENT ",\"ConsistentRead\":true"
#define BATCH_GET(more)                                                                            \
    "{\"RequestItems\":{\"tab\":{\"Keys\":[" KEY("1") "," KEY("2") "]" more "}}}"
#define SELECT(where) "{\"Statement\":\"SELECT v FROM tab WHERE " where "\"}"

enum { WINDOW_MS = 1000, LONG_MS = 60000 };

/* Table "tab" has a local and a global index on attribute a. The local one holds only keys. */
static void begin(struct fixture *f, uint32_t count, uint64_t bytes_max)
{
    fixture_init(f, count);
    f->config.read_delay_bytes_max = bytes_max;
    for (uint32_t i = 0; i < count; i++)
        fixture_restart(f, i);
    region_expect(f, 0, "CreateTable",
                  TAB ",\"BillingMode\":\"PAY_PER_REQUEST\",\"KeySchema\":[" TABLE
                      "],\"AttributeDefinitions\":[" PK "," SK "," A
                      "]," LOCAL(INDEX("lsi", HASH("pk") "," RANGE("a"), KEYS_ONLY)) "," GLOBAL(
                          INDEX("gsi", HASH("pk") "," RANGE("a"), ALL)) "}",
                  "TableDescription");
    fixture_advance(f, 100);
}

static void delay(struct fixture *f, uint64_t ms, uint32_t percent)
{
    fixture_step(f, 0,
                 &(struct region_input){.kind = REGION_READ_DELAY, .ms = ms, .percent = percent});
}

static void begin_strikes(struct fixture *f)
{
    begin(f, 1, UINT64_MAX);
    fixture_step(f, 0, &(struct region_input){.kind = REGION_STALE_WINDOW, .ms = WINDOW_MS});
}

static struct op *parse_put(struct fixture *f, int sk, int a, int v)
{
    char body[256];
    snprintf(body, sizeof(body),
             TAB
             ",\"Item\":{" S("pk", "p") "," S("sk", "%d") "," S("a", "%d") "," S("v", "%d") "}}",
             sk, a, v);
    return region_parse(f, 0, "PutItem", body);
}

static void put(struct fixture *f, int sk, int a, int v)
{
    assert_int_equal(fixture_do(f, 0, parse_put(f, sk, a, v)), API_OK);
}

static void erase(struct fixture *f, int sk)
{
    char body[128];
    snprintf(body, sizeof(body), GET("%d") "}", sk);
    assert_string_equal(region_call(f, 0, "DeleteItem", body), "{}");
}

static struct op *ask(struct fixture *f, enum op_strike strike, const char *operation,
                      const char *body)
{
    struct op *op = region_parse(f, 0, operation, body);
    op->strike = strike;
    assert_int_equal(fixture_do(f, 0, op), API_OK);
    return op;
}

/* The values of v in the answer, then "struck" and "stale" if the result says so. */
static const char *seen(struct fixture *f, enum op_strike strike, const char *operation,
                        const char *body)
{
    static const char before[] = "\"v\":{\"S\":\"";
    const struct op *op = ask(f, strike, operation, body);
    struct buf text = {0};
    for (const char *at = region_answer(op); (at = strstr(at, before));) {
        at += strlen(before);
        buf_printf(&text, "%.*s ", (int)strcspn(at, "\""), at);
    }
    buf_printf(&text, "%s%s.", op->result.struck ? "struck " : "", op->result.stale ? "stale" : "");
    const char *copy = bytes_copy_text(op->arena, buf_view(&text));
    buf_deinit(&text);
    return copy;
}

#define SEES(operation, body, text)                                                                \
    assert_string_equal(seen(&f, OP_STRIKE_NONE, operation, body), text)
#define STRUCK_SEES(operation, body, text)                                                         \
    assert_string_equal(seen(&f, OP_STRIKE_STALE, operation, body), text)

static void a_delay_hides_young_writes_from_eventual_reads(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 1, UINT64_MAX);
    put(&f, 1, 5, 10);
    put(&f, 2, 4, 20);
    delay(&f, 500, 100);
    put(&f, 1, 3, 11);
    fixture_advance(&f, 300);
    erase(&f, 2);
    put(&f, 3, 1, 30);
    SEES("GetItem", GET("1") "}", "10 stale.");
    SEES("GetItem", GET("1") ",\"ProjectionExpression\":\"sk\"}", ".");
    SEES("GetItem", GET("3") "}", "stale.");
    SEES("BatchGetItem", BATCH_GET(""), "10 20 stale.");
    SEES("Query", QUERY "}", "10 20 stale.");
    SEES("Scan", TAB "}", "10 20 stale.");
    SEES("Query", QUERY ON("lsi") ONLY_V "}", "20 10 stale.");
    SEES("ExecuteStatement", SELECT("pk IN ['q', 'p']"), "10 20 stale.");
    SEES("Query", QUERY ON("gsi") "}", "30 11 .");
    SEES("GetItem", GET("1") CONSISTENT "}", "11 .");
    SEES("BatchGetItem", BATCH_GET(CONSISTENT), "11 .");
    SEES("Query", QUERY CONSISTENT "}", "11 30 .");
    SEES("TransactGetItems", "{\"TransactItems\":[{\"Get\":" GET("1") "}}]}", "11 .");
    fixture_advance(&f, 200);
    SEES("Query", QUERY "}", "11 20 stale.");
    SEES("Query", QUERY ",\"Limit\":1}", "11 .");
    delay(&f, 0, 100);
    SEES("Query", QUERY "}", "11 30 .");
    fixture_deinit(&f);
}

static void a_share_of_the_reads_is_delayed(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 1, UINT64_MAX);
    delay(&f, LONG_MS, 33);
    put(&f, 1, 1, 1);
    uint32_t stale = 0;
    for (uint32_t i = 0; i < 1000; i++) {
        const struct op *op = ask(&f, OP_STRIKE_NONE, "GetItem", GET("1") "}");
        assert_int_equal(op->result.stale, op->result.attributes.len == 0);
        stale += op->result.stale;
    }
    assert_in_range(stale, 280, 380);
    fixture_deinit(&f);
}

static void a_void_write_is_never_shown(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 1, UINT64_MAX);
    put(&f, 1, 1, 10);
    f.nodes[0].hold_disk = true;
    fixture_send(&f, 0, parse_put(&f, 1, 1, 11));
    fixture_run(&f);
    delay(&f, 500, 100);
    fixture_send(&f, 0, parse_put(&f, 1, 1, 12));
    fixture_send(&f, 0, parse_put(&f, 1, 1, 13));
    SEES("Query", QUERY "}", "10 .");
    fixture_fail(&f, 0);
    f.nodes[0].hold_disk = false;
    put(&f, 1, 1, 14);
    SEES("Query", QUERY "}", "10 stale.");
    fixture_deinit(&f);
}

static void a_peers_write_is_delayed_but_not_the_programs_own(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 2, UINT64_MAX);
    assert_int_equal(fixture_do(&f, 0, fixture_replica(&f, "tab", true, "eu-west-1")), API_OK);
    fixture_advance(&f, 2000);
    delay(&f, LONG_MS, 100);
    assert_int_equal(fixture_do(&f, 1, parse_put(&f, 1, 1, 10)), API_OK);
    fixture_advance(&f, 1000);
    SEES("GetItem", GET("1") CONSISTENT "}", "10 .");
    SEES("GetItem", GET("1") "}", ".");
    fixture_deinit(&f);
}

static void the_oldest_notes_go_beyond_the_limit(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 1, 8192);
    delay(&f, LONG_MS, 100);
    for (int v = 1; v <= 100; v++)
        put(&f, 1, 1, v);
    char expected[32];
    uint64_t dropped = region_counters(f.nodes[0].core).read_delay_dropped;
    assert_in_range(dropped, 80, 99);
    snprintf(expected, sizeof(expected), "%d stale.", (int)dropped);
    SEES("GetItem", GET("1") "}", expected);
    fixture_deinit(&f);
}

/* More hidden rows than one piece of a range has, both new and deleted ones. */
static void a_page_passes_many_hidden_rows(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 1, UINT64_MAX);
    for (int sk = 1000; sk < 4000; sk += 2)
        put(&f, sk, sk, sk);
    const char *before = region_call(&f, 0, "Scan", TAB "}");
    delay(&f, LONG_MS, 100);
    for (int sk = 1000; sk < 4000; sk += 2) {
        erase(&f, sk);
        put(&f, sk + 1, sk, sk);
    }
    assert_string_equal(region_call(&f, 0, "Scan", TAB "}"), before);
    SEES("Query", QUERY ON("lsi") ONLY_V ",\"ScanIndexForward\":false,\"Limit\":2}",
         "3998 3996 stale.");
    fixture_deinit(&f);
}

static void a_strike_hides_the_newest_write_that_matters(void **state)
{
    (void)state;
    struct fixture f;
    begin_strikes(&f);
    put(&f, 1, 1, 10);
    put(&f, 2, 2, 20);
    put(&f, 1, 1, 11);
    put(&f, 2, 3, 20);
    put(&f, 1, 1, 11);
    SEES("GetItem", GET("1") "}", "11 .");
    STRUCK_SEES("GetItem", GET("1") "}", "10 struck stale.");
    STRUCK_SEES("GetItem", GET("1") CONSISTENT "}", "11 .");
    STRUCK_SEES("GetItem", GET("3") "}", ".");
    STRUCK_SEES("BatchGetItem", BATCH_GET(""), "11 20 struck stale.");
    STRUCK_SEES("BatchGetItem", BATCH_GET(ONLY_V), "10 20 struck stale.");
    STRUCK_SEES("ExecuteStatement", SELECT("pk = 'p' AND sk = '2'"), "struck stale.");
    STRUCK_SEES("ExecuteStatement", SELECT("pk IN ['q', 'p']"), "10 20 struck stale.");
    STRUCK_SEES("Query", QUERY CONSISTENT "}", "11 20 .");
    fixture_advance(&f, WINDOW_MS);
    STRUCK_SEES("GetItem", GET("1") "}", "11 .");
    STRUCK_SEES("Scan", TAB "}", "11 20 .");
    fixture_deinit(&f);
}

static void a_strike_leaves_an_index_that_lags(void **state)
{
    (void)state;
    struct fixture f;
    begin_strikes(&f);
    put(&f, 1, 1, 10);
    fixture_step(&f, 0, &(struct region_input){.kind = REGION_INDEX_DELAY, .ms = 100});
    put(&f, 2, 2, 20);
    fixture_advance(&f, 200);
    STRUCK_SEES("Query", QUERY ON("gsi") "}", "10 20 .");
    STRUCK_SEES("Query", QUERY "}", "10 struck stale.");
    fixture_deinit(&f);
}

#define FILTERED QUERY_WITH("," S(":v", "1")) ",\"FilterExpression\":\"v = :v\""
static const char *const queries[] = {
    QUERY "}",
    QUERY ",\"Limit\":2,\"ScanIndexForward\":false,\"ReturnConsumedCapacity\":\"TOTAL\"}",
    QUERY ON("lsi") ",\"Limit\":2}",
    QUERY ON("lsi") ",\"Select\":\"ALL_ATTRIBUTES\",\"ReturnConsumedCapacity\":\"INDEXES\"}",
    QUERY ON("gsi") ",\"Limit\":3,\"ScanIndexForward\":false}",
    QUERY ON("gsi") ",\"Select\":\"COUNT\"}",
    FILTERED "}",
    FILTERED ON("gsi") "}",
};

/* An answer but for ScannedCount, which also counts the items that a filter rejects. */
static bool same_items(const char *a, const char *b)
{
    const char *a_count = strstr(a, "\"ScannedCount\":"), *b_count = strstr(b, "\"ScannedCount\":");
    return a_count - a == b_count - b && memcmp(a, b, (size_t)(a_count - a)) == 0 &&
           strcmp(strpbrk(a_count, ",}"), strpbrk(b_count, ",}")) == 0;
}

/* The dumb twin keeps every answer after every write, and looks for the last that differs. */
static void a_struck_page_is_the_last_answer_that_differed(void **state)
{
    (void)state;
    enum { WRITES = 8 };
    struct rng rng;
    rng_init(&rng, 1);
    for (uint32_t round = 0; round < 40; round++) {
        struct fixture f;
        const char *answers[WRITES + 1][array_len(queries)];
        begin_strikes(&f);
        for (uint32_t now = 0; now <= WRITES; now++) {
            int sk = (int)rng_below(&rng, 5);
            int a = (int)rng_below(&rng, 4);
            if (now > 0 && rng_one_in(&rng, 4))
                erase(&f, sk);
            else if (now > 0)
                put(&f, sk, a, (int)rng_below(&rng, 2));
            for (uint32_t i = 0; i < array_len(queries); i++) {
                answers[now][i] = region_call(&f, 0, "Query", queries[i]);
                uint32_t since = now;
                while (since > 0 && same_items(answers[since - 1][i], answers[now][i]))
                    since--;
                const struct op *op = ask(&f, OP_STRIKE_STALE, "Query", queries[i]);
                assert_string_equal(region_answer(op), answers[since > 0 ? since - 1 : now][i]);
                assert_int_equal(op->result.struck, since > 0);
            }
        }
        fixture_deinit(&f);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_delay_hides_young_writes_from_eventual_reads),
        cmocka_unit_test(a_share_of_the_reads_is_delayed),
        cmocka_unit_test(a_void_write_is_never_shown),
        cmocka_unit_test(a_peers_write_is_delayed_but_not_the_programs_own),
        cmocka_unit_test(the_oldest_notes_go_beyond_the_limit),
        cmocka_unit_test(a_page_passes_many_hidden_rows),
        cmocka_unit_test(a_strike_hides_the_newest_write_that_matters),
        cmocka_unit_test(a_strike_leaves_an_index_that_lags),
        cmocka_unit_test(a_struck_page_is_the_last_answer_that_differed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
