/* SPDX-License-Identifier: Apache-2.0 */
/* A loss that several Regions notice: its images are stored once, and relayed whole. */

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "region/data/ledger_rows.h"
#include "tests/lib/core/fixture.h"

static const char *image(size_t len)
{
    static char text[400001];
    memset(text, 'x', sizeof(text) - 1);
    return text + sizeof(text) - 1 - len;
}

static void a_page_may_be_larger_than_a_message(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f, 2);
    f.config.partitions_per_table = 1;
    fixture_restart(&f, 0);
    fixture_global(&f);
    fixture_cut_both(&f, 0, 1, true);
    for (uint32_t i = 0; i < 2; i++) {
        fixture_do(&f, i, fixture_put(&f, "tbl", "a", image(130000)));
        fixture_do(&f, i, fixture_put(&f, "tbl", "b", image(400000)));
    }
    fixture_cut_both(&f, 0, 1, false);
    fixture_advance(&f, 1000);
    for (uint32_t i = 0; i < 2; i++) {
        struct fixture_loss loss;
        assert_int_equal(region_ledger_figures(f.nodes[i].core, LEDGER_LOST).rows, 4);
        assert_int_equal(fixture_ledger(&f, i, &loss, 1), 2);
        assert_int_equal(loss.detected_in, f.nodes[i].region);
    }
    fixture_deinit(&f);
}

/* All rows that node `origin` wrote, as they lie in the store of `node`. Returns their count. */
static uint32_t stored_rows(struct fixture *f, uint32_t node, uint32_t origin, struct buf *to)
{
    struct buf begin cleanup(buf_deinit) = {0};
    struct buf end cleanup(buf_deinit) = {0};
    struct feed_name feed = {LEDGER_LOST, f->nodes[origin].region, 0};
    struct store_read read = {.range = true, .rows_max = 1000, .bytes_max = UINT32_MAX};
    read.begin = ledger_key_row(&begin, feed, 0);
    feed.id = UINT64_MAX;
    read.end = ledger_key_row(&end, feed, UINT64_MAX);
    struct store *store = f->nodes[node].store;
    struct store_rows rows;
    assert_int_equal(store->ops->read(store, &read, &rows), STORE_OK);
    buf_reset(to);
    for (uint32_t i = 0; i < rows.count; i++)
        buf_append_bytes(to, rows.at[i].value);
    return rows.count;
}

/* Nodes 0 and 1 have the table. Node 2 is cut off. */
static void begin_repeats(struct fixture *f, uint32_t rows_max_of_node_0)
{
    fixture_init(f, 3);
    f->config.partitions_per_table = 1;
    f->config.replication.log_bytes_max = 64 << 20;
    f->config.ledger_rows_max = rows_max_of_node_0;
    fixture_restart(f, 0);
    assert_int_equal(fixture_do(f, 0, fixture_create(f, "tbl")), API_OK);
    assert_int_equal(fixture_do(f, 0, fixture_replica(f, "tbl", true, "eu-west-1")), API_OK);
    fixture_advance(f, 2000);
    fixture_cut_both(f, 0, 2, true);
    fixture_cut_both(f, 1, 2, true);
}

/* Nodes 0 and 1 are cut apart, and both write each key. */
static void write_apart(struct fixture *f, const char *keys, size_t image_len)
{
    fixture_cut_both(f, 0, 1, true);
    for (uint32_t node = 0; node < 2; node++)
        for (const char *at = keys; *at; at++)
            fixture_do(f, node, fixture_put(f, "tbl", (char[]){*at, 0}, image(image_len)));
}

static void heal(struct fixture *f, uint32_t from, uint32_t to)
{
    fixture_cut(f, from, to, false);
    fixture_advance(f, 4000);
}

static void relay_to_node_2(struct fixture *f)
{
    fixture_kill(f, 1);
    fixture_cut(f, 2, 0, false);
    heal(f, 0, 2);
    assert_int_equal(region_ledger_figures(f->nodes[2].core, LEDGER_LOST).digest,
                     region_ledger_figures(f->nodes[0].core, LEDGER_LOST).digest);
}

/* The whole rows are more than a page may hold. Node 2 makes the same repeats only if it gets the
 * very bytes that node 1 wrote. */
static void a_repeat_is_stored_short_and_relayed_whole(void **state)
{
    (void)state;
    static const char keys[] = "abcdefghijkl";
    struct buf first cleanup(buf_deinit) = {0};
    struct buf second cleanup(buf_deinit) = {0};
    struct fixture f;
    begin_repeats(&f, 100);
    write_apart(&f, keys, 400000);
    heal(&f, 1, 0);
    heal(&f, 0, 1);
    assert_int_equal(stored_rows(&f, 1, 1, &first), strlen(keys));
    assert_true(first.len > FEED_PAGE_BYTES_MAX);
    assert_int_equal(stored_rows(&f, 0, 1, &first), strlen(keys));
    assert_true(first.len < 200 * strlen(keys));
    fixture_restart(&f, 0);
    relay_to_node_2(&f);
    assert_int_equal(stored_rows(&f, 2, 1, &second), strlen(keys));
    assert_true(bytes_equal(buf_view(&first), buf_view(&second)));
    fixture_deinit(&f);
}

/* Node 1 never notices the loss of `c`, so node 0 drops its row of `a` but not the repeat. */
static void a_repeat_goes_with_its_original(void **state)
{
    (void)state;
    struct buf rows cleanup(buf_deinit) = {0};
    struct fixture f;
    begin_repeats(&f, 2);
    write_apart(&f, "ab", 10);
    heal(&f, 1, 0);
    heal(&f, 0, 1);
    write_apart(&f, "c", 10);
    heal(&f, 1, 0);
    assert_int_equal(stored_rows(&f, 0, 1, &rows), 2);
    assert_int_equal(fixture_ledger(&f, 0, NULL, 0), 2);
    relay_to_node_2(&f);
    assert_int_equal(stored_rows(&f, 2, 1, &rows), 1);
    assert_int_equal(fixture_ledger(&f, 2, NULL, 0), 2);
    fixture_deinit(&f);
}

/* The nodes notice two losses in opposite orders, and node 0 keeps the last row of each. */
static void a_dropped_row_is_no_original(void **state)
{
    (void)state;
    struct fixture f;
    begin_repeats(&f, 1);
    fixture_cut_both(&f, 0, 1, true);
    for (uint32_t i = 0; i < 2; i++) {
        fixture_do(&f, 0, fixture_put(&f, "tbl", i ? "a" : "b", "v"));
        fixture_do(&f, 1, fixture_put(&f, "tbl", i ? "b" : "a", "v"));
    }
    heal(&f, 1, 0);
    heal(&f, 0, 1);
    assert_int_equal(fixture_ledger(&f, 0, NULL, 0), 2);
    fixture_deinit(&f);
}

/* Node 0's own row meets a full disk, and node 1's row comes before node 0 writes it again. */
static void a_row_that_was_not_stored_is_no_original(void **state)
{
    (void)state;
    struct buf written cleanup(buf_deinit) = {0};
    struct buf held cleanup(buf_deinit) = {0};
    struct fixture f;
    begin_repeats(&f, 100);
    write_apart(&f, "a", 10);
    f.nodes[0].disk_full = true;
    heal(&f, 1, 0);
    fixture_cut(&f, 1, 0, true);
    f.nodes[0].disk_full = false;
    heal(&f, 0, 1);
    heal(&f, 1, 0);
    assert_int_equal(stored_rows(&f, 1, 1, &written), 1);
    assert_int_equal(stored_rows(&f, 0, 1, &held), 1);
    assert_true(bytes_equal(buf_view(&written), buf_view(&held)));
    fixture_deinit(&f);
}

static void repeats_are_found_after_the_table_has_grown(void **state)
{
    (void)state;
    enum { KEYS = 600, IMAGE_LEN = 2000 };
    struct buf rows cleanup(buf_deinit) = {0};
    struct fixture f;
    begin_repeats(&f, 4 * KEYS);
    fixture_cut_both(&f, 0, 1, true);
    for (uint32_t i = 0; i < 2 * KEYS; i++) {
        char key[DECIMAL_LEN_MAX + 1] = "";
        decimal_encode(key, i / 2);
        fixture_do(&f, i % 2, fixture_put(&f, "tbl", key, image(IMAGE_LEN)));
    }
    heal(&f, 1, 0);
    heal(&f, 0, 1);
    assert_int_equal(stored_rows(&f, 0, 1, &rows), KEYS);
    assert_in_range(rows.len, KEYS, 200 * KEYS);
    fixture_deinit(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_page_may_be_larger_than_a_message),
        cmocka_unit_test(a_repeat_is_stored_short_and_relayed_whole),
        cmocka_unit_test(repeats_are_found_after_the_table_has_grown),
        cmocka_unit_test(a_repeat_goes_with_its_original),
        cmocka_unit_test(a_dropped_row_is_no_original),
        cmocka_unit_test(a_row_that_was_not_stored_is_no_original),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
