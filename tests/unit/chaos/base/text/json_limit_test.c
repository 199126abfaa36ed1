/* SPDX-License-Identifier: Apache-2.0 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chaos/base/text/document.h"
#include "chaos/base/text/json_limit.h"
#include "conflict/base/alloc.h"

/* Writes a JSON text of exactly `count` values. */
static void write_values(int count, struct buf *to)
{
    buf_append_text(to, "[{ }, [], {\"a,\": \"\\\",[{\\\\\"}, \"\\ud83d\\ude00\"");
    for (int written = 6; written < count; written++)
        buf_append_text(to, ",0");
    buf_append_u8(to, ']');
}

static void only_values_count(void **state)
{
    (void)state;
    for (int excess = 0; excess <= 1; excess++) {
        struct buf text cleanup(buf_deinit) = {0};
        write_values(JSON_LIMIT_VALUES_MAX + excess, &text);
        assert_int_equal(json_limit_exceeded(buf_view(&text)), excess);
    }
}

static void *forbid_allocation(size_t size)
{
    fail_msg("jansson has asked for %zu bytes", size);
    return NULL;
}

static void too_many_values_get_no_tree(void **state)
{
    (void)state;
    struct buf text cleanup(buf_deinit) = {0}, error cleanup(buf_deinit) = {0};
    struct arena arena cleanup(arena_deinit) = {0};
    struct node *documents[DOCUMENTS_MAX];
    uint32_t count;
    write_values(JSON_LIMIT_VALUES_MAX + 1, &text);
    buf_append_text(&text, "\\ud83d\\");
    json_set_alloc_funcs(forbid_allocation, free);
    assert_null(json_limit_parse(buf_view(&text), 0));
    assert_false(document_parse(&arena, "a.json", buf_view(&text), 0, documents, &count, &error));
    json_set_alloc_funcs(malloc, free);
    assert_non_null(strstr(buf_text(&error), "too many values"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_values_count),
        cmocka_unit_test(too_many_values_get_no_tree),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
