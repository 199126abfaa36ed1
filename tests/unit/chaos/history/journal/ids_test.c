/* SPDX-License-Identifier: Apache-2.0 */
/* The ids in a write's body, on their way through a block into a line and back. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "chaos/history/journal/block.h"
#include "conflict/base/alloc.h"
#include "region/api/json/json.h"
#include "tests/lib/journal_listed.h"

#define A "71de0a2c-0123-4567-89ab-cdef0123456a"
#define B "71de0a2c-0123-4567-89ab-cdef0123456b"
#define PUT(text) "{\"PutRequest\":{\"Item\":{\"id\":{\"S\":\"" text "\"}}}},"

static void on_row(void *to, const struct journal_row *row, const struct tail *tail)
{
    listed_line(row, tail, 0, to);
}

/* Returns the line of a request with this body. */
static json_t *line_of(const char *body, bool is_batch)
{
    static struct journal_id room[JOURNAL_IDS_MAX];
    struct buf block cleanup(buf_deinit) = {0}, text cleanup(buf_deinit) = {0};
    struct buf again cleanup(buf_deinit) = {0};
    struct block_entry entry;
    block_append_row(
        &(struct journal_row){.kind = OP_PUT_ITEM,
                              .ids = journal_ids_find(bytes_text(body), is_batch, room)},
        BYTES_NONE, &block);
    struct bytes rest = buf_view(&block);
    assert_true(block_take_entry(&rest, &entry) && rest.len == 0);
    listed_line(&entry.row, &(struct tail){0}, 0, &text);
    buf_append_u8(&text, '}');
    json_t *line = json_loads(buf_text(&text), 0, NULL);
    assert_true(
        journal_line_read(line, 0, &(struct journal_visitor){on_row, .context = &again}, &again));
    buf_append_u8(&again, '}');
    assert_string_equal(buf_text(&again), buf_text(&text));
    return line;
}

/* `expected` has the last digit of each id, and then its entry. */
static void assert_ids(const char *body, bool is_batch, const char *expected)
{
    json_t *line cleanup(json_release) = line_of(body, is_batch);
    const json_t *ids = json_object_get(line, "operation_ids");
    struct buf found cleanup(buf_deinit) = {0};
    for (size_t i = 0; i < json_array_size(ids); i++) {
        const char *id = json_string_value(json_object_get(json_array_get(ids, i), "id"));
        assert_non_null(strstr(body, id));
        buf_printf(&found, "%c%d", id[OPERATION_ID_TEXT_LEN - 1],
                   (int)json_integer_value(json_object_get(json_array_get(ids, i), "entry")));
    }
    assert_string_equal(buf_text(&found), expected);
}

static void an_id_is_found_anywhere(void **state)
{
    (void)state;
    assert_ids(A, false, "a0");
    assert_ids("-" A B "-2027-01-03-" A "0", false, "a0b0a0");
    assert_ids("71de0a2c-" A " ORDER#" A, false, "a0");
}

static void other_texts_are_no_ids(void **state)
{
    (void)state;
    assert_ids("71de0a2c-0123-4567-89ab-cdef0123456", false, "");
    assert_ids("71de0a2d-0123-4567-89ab-cdef0123456a 71de0a2c-0123-4567-89ab-cdef0123456g", false,
               "");
    assert_ids("71de0a2c-0123+4567-89ab-cdef0123456a 71de0a2c-g123-4567-89ab-cdef0123456a", false,
               "");
    assert_ids("71de0a2c-0000-0000-0000-000000000000", false, "");
}

static void a_batch_tells_its_entries_apart(void **state)
{
    (void)state;
    assert_ids(PUT("none") PUT(A A) PUT(A) "{ \"DeleteRequest\" :\n{ \"Key\": \"" B, true,
               "a2a3b4");
    assert_ids("{\"PutRequest\":{\"Item\":{\"PutRequest\":{\"S\":\"a Request\"},\"Id\":{\"SS\":["
               "\"PutRequest\",\"Item\",\"{\\\"PutRequest\\\":{\\\"Item\",\"" A,
               true, "a1");
}

static void ids_beyond_the_limit_are_marked(void **state)
{
    (void)state;
    struct buf body cleanup(buf_deinit) = {0};
    for (int i = 0; i < JOURNAL_IDS_MAX / 2; i++)
        buf_append_text(&body, A B);
    json_t *whole cleanup(json_release) = line_of(buf_text(&body), false);
    buf_append_text(&body, A);
    json_t *cut cleanup(json_release) = line_of(buf_text(&body), false);
    assert_null(json_object_get(whole, "more_ids"));
    assert_true(json_is_true(json_object_get(cut, "more_ids")));
    assert_int_equal(json_array_size(json_object_get(cut, "operation_ids")), JOURNAL_IDS_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_id_is_found_anywhere),
        cmocka_unit_test(other_texts_are_no_ids),
        cmocka_unit_test(a_batch_tells_its_entries_apart),
        cmocka_unit_test(ids_beyond_the_limit_are_marked),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
