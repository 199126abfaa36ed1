/* SPDX-License-Identifier: Apache-2.0 */
/* What the simulator does not come by: an item that a strong table replaces although its row cannot
 * be read, writes between Regions that know different indexes, and removals of many pages. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "conflict/base/check.h"
#include "region/op/op_wire.h"
#include "region/store/keyspace.h"
#include "tests/lib/core/fixture.h"

/* ---- A store that cannot read one row ---- */

static const struct store_ops *whole; /* the store's own */
static bool damaged;

static enum store_outcome read_damaged(struct store *store, const struct store_read *read,
                                       struct store_rows *ret)
{
    if (damaged && !read->range && read->begin.at[0] == KEYSPACE_ITEM)
        return STORE_CORRUPT;
    return whole->read(store, read, ret);
}

static void damage_items(struct store *store)
{
    static struct store_ops ops;
    whole = store->ops;
    ops = *whole;
    ops.read = read_damaged;
    store->ops = &ops;
    damaged = true;
}

/* ---- Tables and indexes ---- */

/* UpdateTable: adds an index on attribute v. */
static struct op *create_index(struct fixture *f, const char *table, enum value_type type)
{
    struct op *op = fixture_op(f, OP_UPDATE_TABLE, table);
    struct op_index_update *update = arena_new(op->arena, struct op_index_update);
    update->kind = INDEX_UPDATE_CREATE;
    update->definition = (struct index_definition){.name = bytes_literal("by-v"),
                                                   .hash_count = 1,
                                                   .key = {{bytes_literal("v"), type}},
                                                   .projection = PROJECTION_KEYS_ONLY};
    op->control = arena_new(op->arena, struct op_control);
    op->control->index_updates_given = true;
    op->control->index_updates = update;
    op->control->index_update_count = 1;
    return op;
}

static bool holds(struct bytes rows, const char *text)
{
    return memmem(rows.at, rows.len, text, strlen(text)) != NULL;
}

static void an_unreadable_item_leaves_no_entry_behind(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f, 3);
    assert_int_equal(fixture_do(&f, 0, fixture_create(&f, "tbl")), API_OK);
    assert_int_equal(
        fixture_do(&f, 0, fixture_strong(&f, "tbl", "eu-west-1", "ap-northeast-1", NULL)), API_OK);
    fixture_advance(&f, 5000);
    assert_int_equal(fixture_do(&f, 0, create_index(&f, "tbl", VALUE_S)), API_OK);
    fixture_advance(&f, 5000);
    assert_int_equal(fixture_do(&f, 0, fixture_put(&f, "tbl", "a", "earlier")), API_OK);
    fixture_advance(&f, 1000);
    for (uint32_t i = 0; i < 3; i++) {
        struct buf rows = {0};
        fixture_dump(&f, i, KEYSPACE_INDEX, &rows);
        assert_true(holds(buf_view(&rows), "earlier"));
        buf_deinit(&rows);
    }
    const struct table *table = fixture_table(&f, 1, "tbl");
    assert_int_equal(table->indexes[0].status, INDEX_ACTIVE);
    damage_items(f.nodes[1].store);
    assert_int_equal(fixture_do(&f, 0, fixture_put(&f, "tbl", "a", "later")), API_OK);
    fixture_advance(&f, 100);
    damaged = false;
    fixture_advance(&f, 5000);
    struct buf rows = {0};
    fixture_dump(&f, 1, KEYSPACE_INDEX, &rows);
    assert_true(holds(buf_view(&rows), "later"));
    assert_false(holds(buf_view(&rows), "earlier"));
    buf_deinit(&rows);
    table = fixture_table(&f, 1, "tbl");
    assert_int_equal(table->schema->index_count, 1);
    assert_int_equal(table->indexes[0].status, INDEX_ACTIVE);
    assert_int_equal(table->indexes[0].items, 1);
    f.nodes[1].store->ops = whole;
    fixture_deinit(&f);
}

/* ---- Writes between Regions ---- */

static const struct table *find(void *context, struct bytes name)
{
    (void)name;
    return context;
}

/* Plans a put at one table, and executes what arrives at another. */
static bool travels(struct fixture *f, const struct table *from, const struct table *to)
{
    struct op *op = fixture_put(f, "tbl", "a", "text"), arrived;
    struct buf wire = {0};
    bool planned = op_plan(op, find, (void *)(uintptr_t)from);
    assert_true(planned);
    assert_true(op_wire_encode(op, 0, &wire));
    bool read = op_wire_decode(buf_view(&wire), to, op->arena, &arrived);
    buf_deinit(&wire);
    struct op_change change;
    if (read)
        op_execute_key(&arrived, 0, BYTES_NONE, &change);
    return read && change.kind == OP_CHANGE_PUT;
}

static void the_leader_checks_by_the_indexes_of_the_origin(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f, 2);
    for (uint32_t i = 0; i < 2; i++)
        assert_int_equal(fixture_do(&f, i, fixture_create(&f, "tbl")), API_OK);
    const struct table *plain = fixture_table(&f, 0, "tbl");
    assert_int_equal(fixture_do(&f, 1, create_index(&f, "tbl", VALUE_N)), API_OK);
    fixture_advance(&f, 1000);
    const struct table *indexed = fixture_table(&f, 1, "tbl");
    assert_int_equal(indexed->schema->index_count, 1);
    /* There the item would be refused. */
    assert_int_equal(fixture_do(&f, 1, fixture_put(&f, "tbl", "a", "text")), API_VALIDATION);
    assert_true(travels(&f, plain, plain));
    assert_true(travels(&f, plain, indexed));
    fixture_deinit(&f);
}

/* ---- Removal in pages ---- */

static uint32_t pages, pages_from_the_front;

static enum store_outcome read_counted(struct store *store, const struct store_read *read,
                                       struct store_rows *ret)
{
    enum store_outcome outcome = whole->read(store, read, ret);
    pages += ret->count > 1;
    pages_from_the_front += ret->count > 1 && read->begin.len <= KEYSPACE_INDEX_PREFIX;
    return outcome;
}

/* LevelDB steps over deleted rows, so pages that all begin at the front take quadratic time. */
static void removal_reads_on_behind_the_last_page(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f, 1);
    assert_int_equal(fixture_do(&f, 0, fixture_create(&f, "tbl")), API_OK);
    assert_int_equal(fixture_do(&f, 0, create_index(&f, "tbl", VALUE_S)), API_OK);
    fixture_advance(&f, 5000);
    for (int i = 0; i < 1200; i++) {
        char key[16];
        snprintf(key, sizeof(key), "k%d", i);
        assert_int_equal(fixture_do(&f, 0, fixture_put(&f, "tbl", key, "v")), API_OK);
    }
    whole = f.nodes[0].store->ops;
    struct store_ops counting = *whole;
    counting.read = read_counted;
    f.nodes[0].store->ops = &counting;
    struct op *removals[] = {create_index(&f, "tbl", VALUE_S),
                             fixture_op(&f, OP_DELETE_TABLE, "tbl")};
    removals[0]->control->index_updates[0].kind = INDEX_UPDATE_DELETE;
    for (size_t i = 0; i < array_len(removals); i++) {
        pages = pages_from_the_front = 0;
        assert_int_equal(fixture_do(&f, 0, removals[i]), API_OK);
        fixture_advance(&f, 1000);
        assert_int_equal(pages, 3);
        assert_int_equal(pages_from_the_front, 1);
    }
    fixture_deinit(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(removal_reads_on_behind_the_last_page),
        cmocka_unit_test(an_unreadable_item_leaves_no_entry_behind),
        cmocka_unit_test(the_leader_checks_by_the_indexes_of_the_origin),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
