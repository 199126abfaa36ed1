/* SPDX-License-Identifier: Apache-2.0 */
/* An outline must name the items that its body names. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chaos/history/journal/body.h"
#include "chaos/history/journal/outline.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/hash.h"

/* In a form, ' is a quote, ` an apostrophe, % a long text, @ a long value, and # many attributes.
 */
#define KEY "'M':{'S':'a\\\\'}"
#define ITEM "{'L':{'L':[@]}," KEY ",'v':@}"
#define INSERT "{'Statement':'insert into t value {`v`:?,`M`:?}','Parameters':[@,{'S':'a\\\\'}]}"
#define UPDATE                                                                                     \
    "{'Statement':'update t set v=list_append(v,?) set s=set_add(s,?) where M=?',"                 \
    "'Parameters':[{'L':[@]},{'SS':['%']},{'S':'a\\\\'}]}"

static const struct {
    enum op_kind called;
    const char *form;
} requests[] = {
    {OP_PUT_ITEM, "{'Item':" ITEM ",'TableName':'t'}"},
    {OP_PUT_ITEM, "{'Item':{#" KEY "},'TableName':'t'}"},
    {OP_UPDATE_ITEM, "{'ExpressionAttributeValues':{':v':@},'Key':{" KEY "},'TableName':'t'}"},
    {OP_BATCH_WRITE_ITEM, "{'RequestItems':{'t':[{'PutRequest':{'Item':" ITEM "}}]}}"},
    {OP_TRANSACT_WRITE_ITEMS, "{'TransactItems':[{'Put':{'Item':" ITEM ",'TableName':'t'}}]}"},
    {OP_EXECUTE_STATEMENT, INSERT},
    {OP_BATCH_EXECUTE, "{'Statements':[" UPDATE "]}"},
    {OP_EXECUTE_TRANSACTION, "{'TransactStatements':[" INSERT "]}"},
};

static void expand(const char *form, struct buf *to)
{
    for (; *form != 0; form++) {
        buf_append_text(to, *form == '@' ? "{\"S\":\"" : "");
        for (int i = 0; i < 20000 && (*form == '@' || *form == '%'); i++)
            buf_append_text(to, "\\\"}[\\\\");
        buf_append_text(to, *form == '@' ? "\"}" : "");
        for (int i = 0; i < 3000 && *form == '#'; i++)
            buf_printf(to, "\"a%d\":{\"S\":\"%200d\"},", i, i);
        if (strchr("@#%", *form) == NULL)
            buf_append_u8(to, *form == '\'' ? '"' : *form == '`' ? '\'' : (uint8_t)*form);
    }
}

static void an_outline_names_the_item(void **state)
{
    (void)state;
    for (size_t i = 0; i < array_len(requests); i++) {
        struct buf body cleanup(buf_deinit) = {0}, room cleanup(buf_deinit) = {0};
        struct buf key cleanup(buf_deinit) = {0};
        struct body_targets targets cleanup(body_targets_deinit);
        expand(requests[i].form, &body);
        struct bytes outline = outline_make(requests[i].called, buf_view(&body), &room);
        assert_in_range(outline.len, 1, body.len / 5);
        body_targets_init(&targets, requests[i].called, outline);
        assert_true(targets.count == 1 && bytes_is(targets.at->table, "t"));
        assert_false(body_target_key(targets.at, (const char *[]){"v", NULL}, &key));
        assert_true(body_target_key(targets.at, (const char *[]){"M", NULL}, &key));
        assert_string_equal(buf_text(&key), "{\"M\":{\"S\":\"a\\\\\"}}");
    }
}

static void too_many_attributes_give_no_outline(void **state)
{
    (void)state;
    struct buf body cleanup(buf_deinit) = {0}, room cleanup(buf_deinit) = {0};
    expand("{'Item':{########" KEY "}}", &body);
    assert_int_equal(outline_make(OP_PUT_ITEM, buf_view(&body), &room).len, 0);
}

/* Each body has a block of its own size, so that a sanitizer sees a read beyond it. */
static void random_texts_never_grow(void **state)
{
    (void)state;
    static const char marks[] = "\"\\{}[]";
    struct buf room cleanup(buf_deinit) = {0};
    for (uint64_t seed = 0; seed < 500; seed++) {
        size_t len = JOURNAL_REQUEST_MAX + 1 + seed;
        char *body = memset(xmalloc(len), ' ', len);
        for (uint64_t i = 0; i < 40; i++) {
            uint64_t draw = XXH3_64bits_withSeed(&i, sizeof(i), seed);
            body[i < 6 ? (len - 3 + i) % len : (draw >> 8) % len] = marks[draw % strlen(marks)];
        }
        enum op_kind called = requests[seed % array_len(requests)].called;
        assert_in_range(outline_make(called, bytes_make(body, len), &room).len, 1, len);
        free(body);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_outline_names_the_item),
        cmocka_unit_test(too_many_attributes_give_no_outline),
        cmocka_unit_test(random_texts_never_grow),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
