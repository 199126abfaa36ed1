/* SPDX-License-Identifier: Apache-2.0 */
/* Two bodies have one digest if they ask for the same write, and only then. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chaos/history/journal/meaning.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/hash.h"
#include "region/api/json/json.h"

/* In a form, ' is a quote. */
#define VALUES "'ExpressionAttributeValues':{':x':{'N':'1'},':y':{'S':'1'}}"
#define UPDATE(text) "{'UpdateExpression':'" text "'," VALUES "}"
#define ITEM(value) "{'Item':{'a':" value "}}"

static const struct {
    int write; /* equal for the forms of one write */
    const char *form;
} bodies[] = {
    {1, UPDATE("SET a = :x, b = if_not_exists(b, :y) REMOVE c")},
    {1, "{'UpdateExpression':'remove #0 set b=if_not_exists(b,:1),a=:0','ReturnValues':'ALL_NEW',"
        "'ExpressionAttributeNames':{'#0':'c'},"
        "'ExpressionAttributeValues':{':0':{'N':'0.10e1'},':1':{'S':'1'}}}"},
    {2, UPDATE("SET a = :y, b = if_not_exists(b, :x) REMOVE c")},
    {3, UPDATE("ADD a :x")},
    {4, UPDATE("DELETE a :x")},
    {5, ITEM("{'NS':['1','2.0']}")},
    {5, ITEM("{'NS':['2','1']}")},
    {6, ITEM("{'L':[{'N':'1'},{'N':'2'}]}")},
    {7, ITEM("{'L':[{'N':'2'},{'N':'1'}]}")},
    {8, ITEM("{'M':{'ReturnValues':{'BOOL':true}}}")},
    {9, ITEM("{'M':{'ReturnValues':{'BOOL':false}}}")},
    {10, "{'TransactItems':[{'Update':" UPDATE("ADD a :x") "}],'ClientRequestToken':'t'}"},
    {10, "{'TransactItems':[{'Update':" UPDATE("add a  :x") "}]}"},
    {11, "{'TransactItems':[{'Update':" UPDATE("ADD a :y") "}]}"},
};

static const struct meanings in_use = {.in_use = true};

/* A seed other than 0 replaces one character. */
static uint32_t digest_of(const char *form, uint64_t seed)
{
    static const char marks[] = "(),:# =1a";
    size_t len = strlen(form);
    char *body = xmalloc(len);
    for (size_t i = 0; i < len; i++)
        body[i] = (char)(form[i] == '\'' ? '"' : form[i]);
    uint64_t draw = XXH3_64bits(&seed, sizeof(seed));
    if (seed != 0)
        body[(draw >> 8) % len] = marks[draw % strlen(marks)];
    uint32_t digest = meanings_choose_digest(&in_use, bytes_make(body, len), 0);
    free(body);
    return digest;
}

static void only_equal_writes_share_a_digest(void **state)
{
    (void)state;
    for (size_t i = 0; i < array_len(bodies); i++)
        for (size_t j = 0; j < i; j++)
            assert_int_equal(digest_of(bodies[i].form, 0) == digest_of(bodies[j].form, 0),
                             bodies[i].write == bodies[j].write);
}

static void a_damaged_body_is_no_other_write(void **state)
{
    (void)state;
    uint32_t other = digest_of(ITEM("{'S':'other'}"), 0);
    for (uint64_t seed = 1; seed <= 5000; seed++)
        assert_int_not_equal(digest_of(bodies[seed % array_len(bodies)].form, seed), other);
}

static void a_body_of_too_many_values_has_no_meaning(void **state)
{
    (void)state;
    struct buf body cleanup(buf_deinit) = {0};
    buf_append_text(&body, "{\"a\":[[]");
    for (int i = 0; i < JSON_WEIGHT_MAX / 4; i++)
        buf_append_text(&body, ",[]");
    buf_append_text(&body, "]}");
    assert_int_equal(meanings_choose_digest(&in_use, buf_view(&body), 8), 8);
}

static void a_repeat_in_another_spelling_gets_the_failed_digest(void **state)
{
    (void)state;
    struct meanings meanings cleanup(meanings_deinit) = {0};
    const struct bytes body = bytes_literal("{\"a\":\"b\"}"),
                       respelled = bytes_literal("{ \"a\": \"b\" }");
    meanings_note_failure(&meanings, body, 2);
    meanings_note_failure(&meanings, body, 2);
    assert_int_equal(meanings_choose_digest(&meanings, respelled, 4), 4);
    meanings_note_failure(&meanings, respelled, 4);
    assert_int_equal(meanings_choose_digest(&meanings, respelled, 4), 2);
}

static void beyond_the_limit_of_failures_every_write_is_parsed(void **state)
{
    (void)state;
    struct meanings meanings cleanup(meanings_deinit) = {0};
    struct buf body cleanup(buf_deinit) = {0};
    for (uint32_t i = 0; i <= MEANINGS_FAILED_MAX; i++) {
        assert_false(meanings.in_use);
        buf_reset(&body);
        buf_printf(&body, "{\"a\":\"%u\"}", i);
        meanings_note_failure(&meanings, buf_view(&body), i + 2);
    }
    assert_true(meanings.in_use);
    assert_int_equal(meanings_choose_digest(&meanings, bytes_literal("{\"a\": \"0\"}"), 1), 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_equal_writes_share_a_digest),
        cmocka_unit_test(a_body_of_too_many_values_has_no_meaning),
        cmocka_unit_test(a_damaged_body_is_no_other_write),
        cmocka_unit_test(a_repeat_in_another_spelling_gets_the_failed_digest),
        cmocka_unit_test(beyond_the_limit_of_failures_every_write_is_parsed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
