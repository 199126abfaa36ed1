/* SPDX-License-Identifier: Apache-2.0 */
/* What one request may carry and what one answer may hold. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "tests/lib/language_calls.h"

static int setup(void **state)
{
    struct language *language = language_new();
    struct key_schema hash = {.hash_name = "pk", .hash_type = VALUE_S};
    struct key_schema range = {.hash_name = "pk",
                               .hash_type = VALUE_S,
                               .has_range = true,
                               .range_name = "sk",
                               .range_type = VALUE_S};
    language_add_table(language, "hash", &hash);
    language_add_table(language, "range", &range);
    *state = language;
    return 0;
}

static int teardown(void **state)
{
    language_free(*state);
    return 0;
}

static void append_filler(struct buf *to, size_t len)
{
    memset(buf_reserve(to, len), 'x', len);
    to->len += len;
}

static const char *call_buf(struct language *language, const char *operation, struct buf *body)
{
    buf_append_u8(body, 0);
    return language_call(language, operation, (const char *)body->at);
}

/* A batch returns at most a megabyte of one partition key. Other partition keys go on. */
static void a_batch_returns_a_megabyte_of_each_partition(void **state)
{
    struct language *language = *state;
    struct buf body cleanup(buf_deinit);
    buf_init(&body);
    static const char *const partitions[] = {"p", "q"};
    for (size_t p = 0; p < array_len(partitions); p++) {
        for (int i = 0; i < 4; i++) {
            buf_reset(&body);
            buf_printf(&body,
                       "{\"TableName\":\"range\",\"Item\":{\"pk\":{\"S\":\"%s\"},\"sk\":{\"S\":"
                       "\"%d\"},\"x\":{\"S\":\"",
                       partitions[p], i);
            append_filler(&body, 390 * 1024);
            buf_append_text(&body, "\"}}}");
            assert_string_equal(call_buf(language, "PutItem", &body), "{}");
        }
    }
    buf_reset(&body);
    buf_append_text(&body, "{\"RequestItems\":{\"range\":{\"ProjectionExpression\":\"pk,sk\","
                           "\"Keys\":[");
    for (int i = 0; i < 4; i++) {
        for (size_t p = 0; p < array_len(partitions); p++)
            buf_printf(&body, "%s{\"pk\":{\"S\":\"%s\"},\"sk\":{\"S\":\"%d\"}}",
                       i + p > 0 ? "," : "", partitions[p], i);
    }
    buf_append_text(&body, "]}}}");
    assert_string_equal(
        call_buf(language, "BatchGetItem", &body),
        "{\"Responses\":{\"range\":[{\"pk\":{\"S\":\"p\"},\"sk\":{\"S\":\"0\"}},{\"pk\":{\"S\":"
        "\"q\"},\"sk\":{\"S\":\"0\"}},{\"pk\":{\"S\":\"p\"},\"sk\":{\"S\":\"1\"}},{\"pk\":{\"S\":"
        "\"q\"},\"sk\":{\"S\":\"1\"}}]},\"UnprocessedKeys\":{\"range\":{\"Keys\":[{\"pk\":{\"S\":"
        "\"p\"},\"sk\":{\"S\":\"2\"}},{\"pk\":{\"S\":\"q\"},\"sk\":{\"S\":\"2\"}},{\"pk\":{\"S\":"
        "\"p\"},\"sk\":{\"S\":\"3\"}},{\"pk\":{\"S\":\"q\"},\"sk\":{\"S\":\"3\"}}],"
        "\"ProjectionExpression\":\"pk,sk\"}}}");
}

/* A placeholder has at most 255 bytes, whatever else is wrong with it. */
static void placeholders_are_short(void **state)
{
    static const struct {
        const char *member, *mark;
    } kinds[] = {{"ExpressionAttributeNames", "#"}, {"ExpressionAttributeValues", ":"}};
    struct language *language = *state;
    struct buf body cleanup(buf_deinit);
    buf_init(&body);
    for (size_t kind = 0; kind < array_len(kinds); kind++) {
        for (size_t len = 254; len <= 256; len++) {
            bool names = kind == 0;
            buf_reset(&body);
            buf_printf(&body,
                       "{\"TableName\":\"hash\",\"Item\":{\"pk\":{\"S\":\"a\"}},"
                       "\"ConditionExpression\":\"pk <> %s",
                       kinds[kind].mark);
            append_filler(&body, len);
            buf_printf(&body, "\",\"%s\":{\"%s", kinds[kind].member, kinds[kind].mark);
            append_filler(&body, len);
            buf_printf(&body, "\":%s}}", names ? "\"b\"" : "{\"S\":\"b\"}");
            char refusal[256] = "{}";
            if (len > 254)
                snprintf(refusal, sizeof(refusal),
                         VALIDATION_ONE "%s contains invalid key: The expression attribute map "
                                        "contains a key that is too long; size of key: %zu\"}",
                         kinds[kind].member, len + 1);
            assert_string_equal(call_buf(language, "PutItem", &body), refusal);
        }
    }
}

/* All values of a request have 2 MB together. */
static void placeholders_hold_two_megabytes(void **state)
{
    struct language *language = *state;
    struct buf body cleanup(buf_deinit);
    buf_init(&body);
    for (int excess = 0; excess <= 1; excess++) {
        buf_reset(&body);
        buf_append_text(&body, "{\"TableName\":\"hash\",\"FilterExpression\":\"a IN (:0, :1)\","
                               "\"ExpressionAttributeValues\":{\":0\":{\"S\":\"");
        append_filler(&body, 1024 * 1024);
        buf_append_text(&body, "\"},\":1\":{\"S\":\"");
        append_filler(&body, 1024 * 1024 + (size_t)excess);
        buf_append_text(&body, "\"}}}");
        assert_string_equal(call_buf(language, "Scan", &body),
                            excess ? VALIDATION "ExpressionAttributeValues exceeds max size\"}"
                                   : "{\"Items\":[],\"Count\":0,\"ScannedCount\":0}");
    }
    buf_reset(&body);
    buf_append_text(&body, "{\"TableName\":\"hash\",\"ProjectionExpression\":\"#0\","
                           "\"ExpressionAttributeNames\":{");
    for (int i = 0; i < 33; i++) {
        buf_printf(&body, "%s\"#%d\":\"", i ? "," : "", i);
        append_filler(&body, 65535);
        buf_append_text(&body, "\"");
    }
    buf_append_text(&body, "}}");
    assert_string_equal(call_buf(language, "Scan", &body),
                        VALIDATION "ExpressionAttributeNames exceeds max size\"}");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(a_batch_returns_a_megabyte_of_each_partition),
        TEST(placeholders_are_short),
        TEST(placeholders_hold_two_megabytes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
