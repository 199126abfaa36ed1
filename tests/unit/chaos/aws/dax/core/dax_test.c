/* SPDX-License-Identifier: Apache-2.0 */
/* What real clients cannot show: limits, races, and numbers in every form. The bytes in hex were
 * captured from AWS's client for JavaScript. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chaos/aws/dax/core/call.h"
#include "chaos/aws/dax/core/decimal.h"
#include "conflict/base/alloc.h"
#include "conflict/base/hex.h"

#define GET_A_1 "4374626c466161c11c0000f6"
#define GET_A_1_00 "4374626c466161c11c0020f6"

static struct bytes hex(const char *text)
{
    static uint8_t bytes[256];
    assert_true(hex_decode(bytes_text(text), bytes));
    return bytes_make(bytes, strlen(text) / 2);
}

static void expect_number(struct number (*take)(struct dax_reader *), struct bytes bytes,
                          const char *text)
{
    const char *problem = NULL;
    struct dax_reader from = {bytes, &problem};
    struct number expected, found = take(&from);
    assert_int_equal(number_parse(bytes_text(text), &expected), NUMBER_OK);
    if (problem != NULL || from.rest.len > 0 || number_compare(&found, &expected) != 0)
        fail_msg("%s was misread", text);
}

static void captured_numbers_are_read(void **state)
{
    (void)state;
    static const char *const values[][2] = {{"24", "-5"},
                                            {"c24720000000000001", "9007199254740993"},
                                            {"c482211896", "1.5"},
                                            {"c4820301", "1000"},
                                            {"fb3fb999999999999a", "0.1"}};
    static const char *const keys[][2] = {{"80", "0"},
                                          {"c421dce004", "1234.5"},
                                          {"bf800000", "0.05"},
                                          {"3bde231ff8", "-1234.5"},
                                          {"fe800000651c0000", "1e100"},
                                          {"7e80000062e3fff0", "-1e-100"}};
    for (size_t i = 0; i < array_len(values); i++)
        expect_number(dax_take_number, hex(values[i][0]), values[i][1]);
    for (size_t i = 0; i < array_len(keys); i++)
        expect_number(dax_take_sortable, hex(keys[i][0]), keys[i][1]);
}

static void numbers_of_each_length_and_exponent_come_back(void **state)
{
    (void)state;
    for (int exponent = -129; exponent <= 126; exponent++) {
        for (int form = 2; form < 2 + 2 * NUMBER_DIGITS_MAX; form++) {
            struct buf text cleanup(buf_deinit) = {0}, value cleanup(buf_deinit) = {0},
                            key cleanup(buf_deinit) = {0};
            struct number number;
            buf_printf(&text, "%s0.%.*se%d", form % 2 ? "-" : "", form / 2,
                       "18446744073709551616999000123456789999", exponent);
            assert_int_equal(number_parse(buf_view(&text), &number), NUMBER_OK);
            dax_put_number(&value, &number);
            dax_put_sortable(&key, &number);
            expect_number(dax_take_number, buf_view(&value), buf_text(&text));
            expect_number(dax_take_sortable, buf_view(&key), buf_text(&text));
        }
    }
}

static void a_full_cache_drops_the_least_recently_used(void **state)
{
    (void)state;
    const struct bytes a = bytes_literal("a"), b = bytes_literal("b"), c = bytes_literal("c");
    struct dax_cache cache cleanup(dax_cache_clear);
    dax_cache_init(&cache, SIZE_MAX);
    dax_cache_put(&cache, a, a, 0);
    dax_cache_put(&cache, b, b, 0);
    cache.bytes_max = cache.bytes;
    assert_int_equal(dax_cache_find(&cache, a, UINT64_MAX).len, 1);
    dax_cache_put(&cache, c, c, 0);
    assert_int_equal(dax_cache_find(&cache, b, 0).len, 0);
    assert_int_equal(cache.evictions, 1);
    cache.ttl_ms = 10;
    assert_int_equal(dax_cache_find(&cache, a, 9).len, 1);
    assert_int_equal(dax_cache_find(&cache, a, 10).len, 0);
    dax_cache_put(&cache, c, bytes_make((char[1024]){0}, 1024), 0);
    assert_int_equal(cache.bytes, 0);
}

static void a_frame_has_limits(void **state)
{
    (void)state;
    uint8_t nested[DAX_DEPTH_MAX + 1] = {0};
    memset(nested, 0x81, DAX_DEPTH_MAX);
    assert_int_equal(
        dax_scan(&(struct dax_scan){.left = {1}}, bytes_make(nested + 1, DAX_DEPTH_MAX)),
        DAX_WHOLE);
    assert_int_equal(dax_scan(&(struct dax_scan){.left = {1}}, bytes_make(nested, sizeof(nested))),
                     DAX_BROKEN);
    assert_int_equal(dax_scan(&(struct dax_scan){.left = {1}}, hex("5a00fffffb")), DAX_PARTIAL);
    assert_int_equal(dax_scan(&(struct dax_scan){.left = {1}}, hex("5a00fffffc")), DAX_BROKEN);
}

/* ---- Calls ---- */

static struct dax_cache lists;
static struct dax_caches caches;
static struct dax_call first, second;

static int set_up(void **state)
{
    (void)state;
    dax_cache_init(&lists, DAX_LIST_BYTES_MAX);
    dax_caches_init(&caches, &lists);
    dax_cache_put(&caches.schemas, bytes_literal("tbl"), hex("a262706b615362736b614e"), 0);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    dax_call_deinit(&first);
    dax_call_deinit(&second);
    dax_caches_clear(&caches);
    dax_cache_clear(&lists);
    return 0;
}

static enum dax_stage begin(struct dax_call *call, enum dax_method method, struct bytes values)
{
    dax_call_begin(call, &caches, (struct dax_frame){method, .values = values});
    if (call->stage == DAX_DECODED)
        dax_call_step(call, (struct dax_reply){0}, 0);
    return call->stage;
}

static void serve(struct dax_call *call, uint64_t time, const char *body)
{
    struct buf tail cleanup(buf_deinit) = {0};
    struct tail_item item = {call->request.targets->key, .effect = OP_EFFECT_READ,
                             .found = {time, 1, time}};
    struct tail_table table = {bytes_literal("tbl"), true, .items = &item, .item_count = 1};
    tail_encode(&(struct tail){{.has_items = true}, .tables = &table, .table_count = 1}, &tail);
    dax_call_step(call, (struct dax_reply){200, bytes_text(body), buf_view(&tail)}, 0);
}

static void a_slow_miss_does_not_replace_a_newer_write(void **state)
{
    (void)state;
    assert_int_equal(begin(&first, DAX_GET, hex(GET_A_1)), DAX_ASKING);
    assert_int_equal(begin(&second, DAX_DELETE, hex(GET_A_1)), DAX_ASKING);
    serve(&second, 2, "{}");
    serve(&first, 1, "{\"Item\":{\"v\":{\"N\":\"7\"}}}");
    assert_int_equal(begin(&first, DAX_GET, hex(GET_A_1_00)), DAX_HITTING);
    assert_true(bytes_equal(buf_view(&first.answer), hex("80f6")));
}

static void a_write_that_cannot_be_read_again_leaves_a_miss(void **state)
{
    (void)state;
    begin(&first, DAX_GET, hex(GET_A_1));
    serve(&first, 1, "{\"Item\":{\"v\":{\"N\":\"7\"}}}");
    begin(&first, DAX_UPDATE, hex("4374626c466161c11c0000a10702"));
    serve(&first, 2, "{}");
    assert_int_equal(first.stage, DAX_REREADING);
    dax_call_step(&first, (struct dax_reply){0}, 0);
    assert_int_equal(first.answer.at[0], DAX_SUCCESS);
    assert_int_equal(begin(&first, DAX_GET, hex(GET_A_1)), DAX_ASKING);
}

static void an_unprocessed_write_comes_back_and_is_not_cached(void **state)
{
    (void)state;
    begin(&first, DAX_BATCH_WRITE, hex("a16374626c82466161c11c00004101f6"));
    serve(&first, 1,
          "{\"UnprocessedItems\":{\"tbl\":[{\"PutRequest\":{\"Item\":{\"pk\":{\"S\":\"a\"},\"sk\":{"
          "\"N\":\"1\"}}}}]}}");
    assert_true(bytes_equal(buf_view(&first.answer), hex("80a16374626c82466161c11c0000410180a0")));
    assert_int_equal(caches.items.count, 0);
}

static void expect_refusal(enum dax_method method, struct bytes values, const char *text)
{
    assert_int_equal(begin(&first, method, values), DAX_ANSWERED);
    assert_non_null(memmem(first.answer.at, first.answer.len, text, strlen(text)));
}

static void requests_beyond_the_limits_are_refused(void **state)
{
    (void)state;
    struct buf values cleanup(buf_deinit) = {0};
    expect_refusal(DAX_PUT, hex("4374626c466161c11c0000420207f6"), "does not know this list");
    expect_refusal(DAX_SCAN, hex("4374626ca1186300"), "an option");
    buf_append_bytes(&values, hex("a16374626c9f"));
    for (int i = 0; i <= DAX_TARGETS_MAX; i++)
        buf_append_bytes(&values, hex("466161c11c0000f6"));
    expect_refusal(DAX_BATCH_WRITE, buf_view(&values), "at most 100");
    buf_reset(&values);
    buf_append_bytes(&values, hex("4374626c8301"));
    for (int i = 0; i <= DAX_EXPRESSION_DEPTH_MAX + 1; i++)
        buf_append_bytes(&values, hex("8208"));
    dax_wrap(&values, 4);
    expect_refusal(DAX_QUERY, buf_view(&values), "Expression size");
    for (uint32_t paths = DAX_ELEMENTS_MAX / 2; paths <= DAX_ELEMENTS_MAX / 2 + 1; paths++) {
        buf_reset(&values);
        buf_append_bytes(&values, hex("4374626ca1008201"));
        dax_put(&values, DAX_ARRAY, paths);
        for (uint32_t i = 0; i < paths; i++) { /* a[i], and the last one is the first again */
            buf_append_bytes(&values, hex("83126161d90cfc"));
            dax_put(&values, DAX_UNSIGNED, i % (paths - 1));
        }
        dax_wrap(&values, 6);
        expect_refusal(DAX_SCAN, buf_view(&values),
                       2 * paths > DAX_ELEMENTS_MAX ? "Expression size" : "overlap");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(captured_numbers_are_read),
        cmocka_unit_test(numbers_of_each_length_and_exponent_come_back),
        cmocka_unit_test(a_full_cache_drops_the_least_recently_used),
        cmocka_unit_test(a_frame_has_limits),
        cmocka_unit_test_setup_teardown(a_slow_miss_does_not_replace_a_newer_write, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_write_that_cannot_be_read_again_leaves_a_miss, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(an_unprocessed_write_comes_back_and_is_not_cached, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(requests_beyond_the_limits_are_refused, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
