/* SPDX-License-Identifier: Apache-2.0 */
/* Which entry an index has of an item: against the obvious version on random items, whose key
 * attributes are missing, mistyped, empty, too long, or move; and in plain examples. */

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "conflict/base/rng.h"
#include "region/item/key.h"
#include "tests/lib/index_twin.h"
#include "tests/lib/value_text.h"

static const struct key_schema table_key = {.hash_name = "pk",
                                            .hash_type = VALUE_S,
                                            .has_range = true,
                                            .range_name = "sk",
                                            .range_type = VALUE_N};

enum { NAMES = 10, ITEMS = 12 };
static const char *const names[NAMES] = {"a",  "b", "bb", "c", "pk",
                                         "sk", "x", "y",  "z", "\xc3\xa4"};

/* Few short values, so that equal ones are common, and now and then a long one. */
static struct value draw_value(struct rng *rng, struct arena *arena)
{
    static const char *const values[] = {
        "'a'", "'a'", "'b'", "'ab'", "''",   "x'00'", "x'0001'", "x'61'", "x''",   "1",
        "-1",  "10",  "9.5", "0",    "null", "true",  "[1]",     "{a:1}", "<'a'>", "<1 2>"};
    static const size_t lengths[] = {500, 1023, 1024, 1025, 1548, 2048, 2049};
    if (!rng_one_in(rng, 12))
        return value_of_text(arena, values[rng_below(rng, array_len(values))]);
    size_t len = lengths[rng_below(rng, array_len(lengths))];
    struct buf to = {0};
    uint8_t *text = arena_zalloc(arena, len);
    memset(text, 'x', len);
    value_write(&to, rng_one_in(rng, 2) ? VALUE_S : VALUE_B, bytes_make(text, len));
    struct bytes encoded = bytes_copy(arena, buf_view(&to));
    struct value value;
    buf_deinit(&to);
    check(value_take(&encoded, &value));
    return value;
}

static struct bytes draw_item(struct rng *rng, struct arena *arena)
{
    struct attribute attributes[NAMES];
    size_t count = 0;
    for (size_t i = 0; i < NAMES; i++) {
        bool table_key_attribute = i == 4 || i == 5;
        if (!table_key_attribute && rng_one_in(rng, 6))
            continue;
        attributes[count].name = bytes_text(names[i]);
        attributes[count++].value = i == 4
                                        ? value_of_text(arena, rng_one_in(rng, 2) ? "'p'" : "'q'")
                                    : i == 5 ? value_of_text(arena, rng_one_in(rng, 2) ? "1" : "2")
                                             : draw_value(rng, arena);
    }
    struct buf to = {0};
    item_begin(&to);
    assert_true(attributes_write_sorted(&to, attributes, count));
    struct bytes item = bytes_copy(arena, buf_view(&to));
    buf_deinit(&to);
    return item;
}

static struct index_definition draw_index(struct rng *rng, struct arena *arena)
{
    static const enum value_type types[] = {VALUE_S, VALUE_N, VALUE_B};
    struct index_definition index = {.name = bytes_literal("index"),
                                     .hash_count = (uint8_t)rng_between(rng, 1, 2),
                                     .range_count = (uint8_t)rng_below(rng, 3),
                                     .projection = (enum projection_type)rng_below(rng, 3)};
    size_t first = rng_below(rng, NAMES);
    for (uint8_t i = 0; i < index.hash_count + index.range_count; i++) {
        /* 3 and the number of names have no common divisor, so no name comes twice. */
        const char *name = names[(first + 3U * i) % NAMES];
        index.key[i].name = bytes_text(name);
        index.key[i].type = strcmp(name, "pk") == 0   ? VALUE_S
                            : strcmp(name, "sk") == 0 ? VALUE_N
                                                      : types[rng_below(rng, 3)];
    }
    if (index.projection == PROJECTION_INCLUDE) {
        index.included_count = (uint32_t)rng_between(rng, 1, 3);
        struct bytes *included = arena_array(arena, struct bytes, index.included_count);
        for (uint32_t i = 0; i < index.included_count; i++)
            included[i] = bytes_text(names[(first + i) % NAMES]);
        index.included = included;
    }
    return index;
}

struct drawn {
    struct bytes row_key;
    struct index_twin twin;
    struct buf key;
};

static void write_row_key(struct bytes item, struct buf *to)
{
    struct value hash, range;
    assert_true(item_find(item, bytes_literal("pk"), &hash));
    assert_true(item_find(item, bytes_literal("sk"), &range));
    buf_reset(to);
    key_write_hash(to, hash);
    key_write_range(to, range);
}

/* The entry's item, made of the twin's attributes. */
static void check_projected(const struct index_twin *twin, const struct buf *item)
{
    struct buf expected = {0};
    item_begin(&expected);
    for (uint32_t i = 0; i < twin->count; i++)
        attribute_write(&expected, twin->at[i].name, twin->at[i].value);
    assert_true(bytes_equal(buf_view(&expected), buf_view(item)));
    assert_true(item_check(buf_view(item)));
    buf_deinit(&expected);
}

static void check_order(const struct index_definition *index, const struct drawn *a,
                        const struct drawn *b)
{
    bool same = true;
    for (int i = 0; i < index->hash_count; i++)
        same = same && bytes_equal(a->twin.key[i].whole, b->twin.key[i].whole);
    assert_int_equal(key_hash64(buf_view(&a->key)) == key_hash64(buf_view(&b->key)), same);
    int order = bytes_compare(buf_view(&a->key), buf_view(&b->key));
    if (same)
        assert_int_equal(order,
                         index_twin_order(index, &a->twin, a->row_key, &b->twin, b->row_key));
    else
        assert_int_not_equal(order, 0);
}

static void entries_are_those_of_the_twin(void **state)
{
    struct rng rng;
    struct arena arena;
    struct drawn *drawn = calloc(ITEMS, sizeof(*drawn));
    struct buf item = {0}, row_key = {0};
    uint32_t held = 0, absent = 0;
    (void)state;
    rng_init(&rng, 7);
    arena_init(&arena);
    for (int round = 0; round < 3000; round++) {
        struct index_definition index = draw_index(&rng, &arena);
        struct schema *schema = schema_new(&table_key, &index, 1, BYTES_NONE);
        uint32_t count = 0;
        for (int i = 0; i < ITEMS; i++) {
            struct drawn *one = &drawn[count];
            struct bytes drawn_item = draw_item(&rng, &arena);
            write_row_key(drawn_item, &row_key);
            one->row_key = bytes_copy(&arena, buf_view(&row_key));
            index_twin_make(schema, &index, drawn_item, &one->twin);
            bool found =
                index_entry(schema, schema->indexes, one->row_key, drawn_item, &one->key, &item);
            assert_int_equal(found, one->twin.held);
            if (!found) {
                absent++;
                continue;
            }
            held++;
            check_projected(&one->twin, &item);
            for (uint32_t before = 0; before < count; before++)
                check_order(&index, &drawn[before], one);
            count++;
        }
        schema_unref(schema);
        arena_reset(&arena);
    }
    /* Both happened often enough to mean something. */
    assert_true(held > 1000);
    assert_true(absent > 1000);
    for (int i = 0; i < ITEMS; i++)
        buf_deinit(&drawn[i].key);
    free(drawn);
    buf_deinit(&item);
    buf_deinit(&row_key);
    arena_deinit(&arena);
}

struct example {
    const char *item;
    const char *entry; /* NULL: none */
};

/* GSI on g, then h as a number; includes x. */
static void examples_of_a_sparse_index(void **state)
{
    static const struct example examples[] = {
        {"{pk:'p', sk:1, g:'a', h:5, x:[1], y:2}", "{pk:'p', sk:1, g:'a', h:5, x:[1]}"},
        {"{pk:'p', sk:1, g:'a', h:0}", "{pk:'p', sk:1, g:'a', h:0}"},
        {"{pk:'p', sk:1, g:'a'}", NULL},
        {"{pk:'p', sk:1, h:5}", NULL},
        {"{pk:'p', sk:1, g:'a', h:'5'}", NULL},
        {"{pk:'p', sk:1, g:null, h:5}", NULL},
        {"{pk:'p', sk:1, g:'', h:5}", NULL},
        {"{pk:'p', sk:1, g:<'a'>, h:5}", NULL},
    };
    struct bytes included = bytes_literal("x");
    struct index_definition index = {
        .name = bytes_literal("gsi"),
        .hash_count = 1,
        .range_count = 1,
        .key = {{bytes_literal("g"), VALUE_S}, {bytes_literal("h"), VALUE_N}},
        .projection = PROJECTION_INCLUDE,
        .included = &included,
        .included_count = 1};
    struct schema *schema = schema_new(&table_key, &index, 1, BYTES_NONE);
    struct arena arena;
    struct buf item = {0};
    (void)state;
    arena_init(&arena);
    for (size_t i = 0; i < array_len(examples); i++) {
        bool found = index_entry(schema, schema->indexes, bytes_literal("row"),
                                 item_of_text(&arena, examples[i].item), NULL, &item);
        assert_int_equal(found, examples[i].entry != NULL);
        if (found)
            assert_true(bytes_equal(buf_view(&item), item_of_text(&arena, examples[i].entry)));
    }
    assert_false(
        index_entry(schema, schema->indexes, bytes_literal("row"), BYTES_NONE, NULL, NULL));
    assert_true(index_holds(schema->indexes, bytes_literal("sk")));
    assert_false(index_holds(schema->indexes, bytes_literal("y")));
    buf_deinit(&item);
    arena_deinit(&arena);
    schema_unref(schema);
}

/* An index key is bounded by all of its HASH values together, and so are the RANGE values. */
static void examples_at_the_limits(void **state)
{
    static const struct {
        size_t len[4];
        bool held;
    } examples[] = {
        {{1024, 1024, 512, 512}, true},
        {{1024, 1025, 512, 512}, false},
        {{1024, 1024, 512, 513}, false},
        {{2047, 1, 1023, 1}, true},
    };
    static const char *const key_names[] = {"a", "b", "c", "d"};
    struct index_definition index = {
        .name = bytes_literal("gsi"), .hash_count = 2, .range_count = 2};
    for (int i = 0; i < 4; i++)
        index.key[i] = (struct key_attribute){bytes_text(key_names[i]), VALUE_B};
    struct schema *schema = schema_new(&table_key, &index, 1, BYTES_NONE);
    (void)state;
    for (size_t i = 0; i < array_len(examples); i++) {
        static const uint8_t zeros[2048];
        struct buf item = {0};
        item_begin(&item);
        for (int j = 0; j < 4; j++) {
            buf_append_prefixed(&item, index.key[j].name);
            value_write(&item, VALUE_B, bytes_make(zeros, examples[i].len[j]));
        }
        assert_int_equal(
            index_entry(schema, schema->indexes, bytes_literal("row"), buf_view(&item), NULL, NULL),
            examples[i].held);
        buf_deinit(&item);
    }
    schema_unref(schema);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(entries_are_those_of_the_twin),
        cmocka_unit_test(examples_of_a_sparse_index),
        cmocka_unit_test(examples_at_the_limits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
