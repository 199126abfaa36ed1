/* SPDX-License-Identifier: Apache-2.0 */
/* The reader of large texts, on small ones: it must take what the usual reader takes, come to the
 * same item, and refuse the rest. tests/live/dynamodb/limits_test.py sends the large ones. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/rng.h"
#include "region/api/json/value_json.h"
#include "region/api/shape/large_json.h"

struct reading {
    struct bytes item;
    const char *problem;
};

static struct reading read_usual(struct arena *arena, struct bytes text)
{
    json_t *json cleanup(json_release) = json_read(NULL, text);
    struct reading reading = {
        .problem = json ? shape_check_types(&shape_put_item, json, arena)
                        : "The text is not valid JSON in UTF-8, or has a name twice"};
    if (!reading.problem)
        reading.problem = item_from_json(arena, json_member(json, "Item"), &reading.item);
    return reading;
}

static struct reading read_large(struct arena *arena, struct bytes text)
{
    struct large_json_refusal refusal = {0};
    json_t *json cleanup(json_release) = large_json_read(&shape_put_item, text, arena, &refusal);
    struct reading reading = {.problem = refusal.message};
    if (json)
        assert_null(item_from_json(arena, json_member(json, "Item"), &reading.item));
    return reading;
}

/* Returns whether the text is taken. Of several faults, the readers may name different ones. */
static bool compare(struct bytes text, bool one_fault)
{
    struct arena arena cleanup(arena_deinit);
    arena_init(&arena);
    struct reading usual = read_usual(&arena, text), large = read_large(&arena, text);
    if (!usual.problem != !large.problem ||
        (!usual.problem && !bytes_equal(usual.item, large.item)))
        fail_msg("the readers differ on %.*s", (int)text.len, (const char *)text.at);
    if (usual.problem && one_fault)
        assert_string_equal(large.problem, usual.problem);
    return !usual.problem;
}

/* A ' in the item stands for a quote. */
static void write_request(const char *item, struct buf *to)
{
    buf_reset(to);
    buf_printf(to, "{'Other':[{'Item':1}],'\\u0049tem': %s}", item);
    for (size_t i = 0; i < to->len; i++)
        to->at[i] = to->at[i] == '\'' ? '"' : to->at[i];
}

static const char *const good[] = {
    "{}",
    "{'z':{'N':'1.50'},'a':{'S':'\\'],}\\u00e9'},'\\u0000':{'B':'AAE='},'M':{'NULL':true}}",
    "{ 'a' : { 'L' : [ { 'L' : [ ] } , { 'M' : { } } ,\n{ 'BOOL' : false } ] } }",
    "{'a':{'M':{'L':{'SS':['b','a']},'M':{'M':{'S':{'NS':['2','1']}}},'B':{'BS':['AA==']}}}}",
    "{'a':{'S':null,'M':null,'\\u004c':[{'S':''}],'unknown':[{'L':[1]}]}}",
};

static void items_are_the_same(void **state)
{
    (void)state;
    struct buf text cleanup(buf_deinit) = {0};
    for (size_t i = 0; i < array_len(good); i++) {
        write_request(good[i], &text);
        assert_true(compare(buf_view(&text), true));
    }
}

/* There are more of them than the reader remembers. */
static void repeated_values_are_the_same(void **state)
{
    (void)state;
    struct buf item cleanup(buf_deinit) = {0}, text cleanup(buf_deinit) = {0};
    buf_append_text(&item, "{'a':{'L':[");
    for (unsigned i = 0; i < 3000; i++)
        buf_printf(&item, "{'L':[{'N':'%u'}]},{'L':[]},{'S':'%u'},", i % 700, i % 7);
    buf_append_text(&item, "{'M':{}}]}}");
    write_request(buf_text(&item), &text);
    assert_true(compare(buf_view(&text), true));
}

static void refusals_are_the_same(void **state)
{
    (void)state;
    static const char *const bad[] = {
        "'01'", /* the encoding of an empty item */
        "{'a':{'L':['0500']}}",
        "{'a':{'L':[null]}}",
        "{'a':{'L':[{}]}}",
        "{'a':{'L':[{'S':''},]}}",
        "{'a':{'L':[{'N':'x'}]}}",
        "{'a':{'L':[{'SS':['a','a']}]}}",
        "{'a':{'L':[{'S':1}]}}",
        "{'a':{'L':[{'S':'\xff'}]}}",
        "{'a':{'L':{}}}",
        "{'a':{'L':[],'M':{}}}",
        "{'a':{'L':[],'L':[]}}",
        "{'a':{'M':{'':{'S':''}}}}",
        "{'a':{'S':''},'b':{'S':''},'\\u0061':{'S':''}}",
        "{'a':{'S':''}} {}",
    };
    struct buf text cleanup(buf_deinit) = {0};
    for (size_t i = 0; i < array_len(bad); i++) {
        write_request(bad[i], &text);
        assert_false(compare(buf_view(&text), true));
    }
}

static void the_depth_is_the_same(void **state)
{
    (void)state;
    for (uint32_t depth = ITEM_DEPTH_MAX; depth <= ITEM_DEPTH_MAX + 1; depth++) {
        struct buf text cleanup(buf_deinit) = {0};
        buf_append_text(&text, "{\"Item\":{\"a\":");
        for (uint32_t i = 1; i < depth; i++)
            buf_append_text(&text, "{\"L\":[");
        buf_append_text(&text, "{\"M\":{}}");
        for (uint32_t i = 1; i < depth; i++)
            buf_append_text(&text, "]}");
        buf_append_text(&text, "}}");
        assert_int_equal(compare(buf_view(&text), true), depth == ITEM_DEPTH_MAX);
    }
}

static void damaged_texts_are_judged_alike(void **state)
{
    (void)state;
    static const char marks[] = "\"\\:,[]{} \nnLMS1";
    struct buf text cleanup(buf_deinit) = {0};
    struct rng rng;
    rng_init(&rng, 1);
    uint32_t taken = 0;
    write_request("", &text);
    size_t first = text.len - 1;
    for (uint32_t i = 0; i < 20000; i++) {
        write_request(good[i % array_len(good)], &text);
        for (uint64_t slips = rng_between(&rng, 1, 2); slips > 0; slips--)
            text.at[rng_between(&rng, first, text.len - 1)] =
                (uint8_t)marks[rng_between(&rng, 0, sizeof(marks) - 2)];
        taken += compare(buf_view(&text), false);
    }
    assert_in_range(taken, 500, 10000);
}

static void a_client_cannot_send_an_encoded_value(void **state)
{
    (void)state;
    struct arena arena cleanup(arena_deinit);
    arena_init(&arena);
    struct bytes text = bytes_literal("{\"ExpressionAttributeValues\":{\":a\":\"0500\"}}");
    assert_string_equal(read_large(&arena, text).problem, "Unexpected value type in payload");
    assert_false(compare(text, true));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(items_are_the_same),
        cmocka_unit_test(repeated_values_are_the_same),
        cmocka_unit_test(refusals_are_the_same),
        cmocka_unit_test(the_depth_is_the_same),
        cmocka_unit_test(damaged_texts_are_judged_alike),
        cmocka_unit_test(a_client_cannot_send_an_encoded_value),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
