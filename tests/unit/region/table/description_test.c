/* SPDX-License-Identifier: Apache-2.0 */
/* Indexes and tags of a description: what the schema makes of them, what is remembered of dropped
 * ones, and what cannot stand beside each other. */

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "conflict/base/alloc.h"
#include "region/catalog/membership.h"
#include "tests/lib/core/fixture.h"

static struct description table(void)
{
    static const struct key_schema key = {.hash_name = "pk", .hash_type = VALUE_S};
    struct description d = {.table = {.name = "tbl", .partition_count = 1}};
    d.table.schema = schema_new(&key, NULL, 0, BYTES_NONE);
    return d;
}

static void set_index(struct description *d, const char *name, const char *attribute,
                      enum value_type type, struct stamp stamp)
{
    struct index_definition definition = {
        .name = bytes_text(name), .hash_count = 1, .key = {{bytes_text(attribute), type}}};
    description_set_index(d, &definition, stamp);
}

static void drop(struct description *d, const char *name, uint64_t time)
{
    description_drop_index(d, bytes_text(name), (struct stamp){time, 1});
}

static bool join(struct description *to, const struct description *from)
{
    bool too_large = false;
    bool changed = description_join_indexes(to, from, &too_large);
    assert_false(too_large);
    return changed;
}

/* Names of the schema's indexes, each with a space. */
static void expect_indexes(const struct description *d, const char *names)
{
    cleanup(buf_deinit) struct buf text = {0};
    for (uint32_t i = 0; i < d->table.schema->index_count; i++) {
        buf_append_bytes(&text, d->table.schema->indexes[i].name);
        buf_append_u8(&text, ' ');
    }
    buf_append_u8(&text, 0);
    assert_string_equal((const char *)text.at, names);
}

static void the_schema_follows_the_registers(void **state)
{
    (void)state;
    cleanup(description_deinit) struct description d = table();
    struct schema *before = schema_ref(d.table.schema);
    set_index(&d, "late", "x", VALUE_S, (struct stamp){3, 1});
    set_index(&d, "early", "x", VALUE_S, (struct stamp){2, 1});
    set_index(&d, "middle", "y", VALUE_N, (struct stamp){2, 2});
    expect_indexes(&d, "early middle late ");
    description_set_expiry(&d, bytes_literal("due"), (struct stamp){4, 1});
    drop(&d, "middle", 5);
    expect_indexes(&d, "early late ");
    assert_true(bytes_is(d.table.schema->expiry, "due"));
    assert_string_equal(d.table.schema->key.hash_name, "pk");
    /* Whoever works with the old one still has it. */
    assert_int_equal(before->index_count, 0);
    schema_unref(before);
    /* What is no part of the schema leaves it alone. */
    before = d.table.schema;
    description_set_index_units(&d, bytes_literal("late"), 5, 6, (struct stamp){6, 1});
    struct tag tag = {bytes_literal("team"), bytes_literal("a")};
    description_set_tags(&d, &tag, 1);
    description_set(&d, SETTING_CAPACITY, (struct stamp){7, 1});
    assert_ptr_equal(d.table.schema, before);
    assert_int_equal(lists_find_index(d.table.lists, bytes_literal("late"))->write_units, 6);
    assert_true(bytes_is(d.table.lists->tags[0].key, "team"));
    assert_int_equal(description_last_index(&d).time, 5);
}

static void a_dropped_index_stays_away(void **state)
{
    (void)state;
    cleanup(description_deinit) struct description d = table();
    set_index(&d, "idx", "x", VALUE_S, (struct stamp){1, 1});
    cleanup(description_deinit) struct description old = description_copy(&d);
    drop(&d, "idx", 2);
    assert_false(join(&d, &old));
    expect_indexes(&d, "");
    /* Made anew, it takes the register over. */
    set_index(&d, "idx", "y", VALUE_N, (struct stamp){3, 2});
    assert_true(join(&old, &d));
    expect_indexes(&old, "idx ");
    assert_int_equal(old.table.schema->indexes[0].key[0].type, VALUE_N);
}

static void the_last_drops_are_remembered(void **state)
{
    (void)state;
    cleanup(description_deinit) struct description d = table();
    cleanup(description_deinit) struct description peer = table();
    char name[16];
    for (uint32_t i = 0; i < INDEXES_DROPPED_MAX + 10; i++) {
        snprintf(name, sizeof(name), "idx%u", i);
        set_index(&d, name, "x", VALUE_S, (struct stamp){2 * i + 1, 1});
        if (i == 0)
            join(&peer, &d);
        drop(&d, name, 2 * i + 2);
        if (i == 0)
            join(&peer, &d);
    }
    assert_int_equal(d.table.lists->index_count, INDEXES_DROPPED_MAX);
    assert_null(lists_find_index(d.table.lists, bytes_literal("idx9")));
    assert_non_null(lists_find_index(d.table.lists, bytes_literal("idx10")));
    /* A peer that still remembers an earlier one has nothing to tell. */
    assert_false(join(&d, &peer));
    assert_true(join(&peer, &d));
    assert_false(join(&peer, &d));
    assert_int_equal(peer.table.lists->index_count, INDEXES_DROPPED_MAX);
    /* The largest description that there can be of drops fits. */
    assert_in_range(description_size(&d, true), 1, DESCRIPTION_BYTES_MAX);
}

/* Each Region may hear of the others in any order, and resolves what it knows after each. */
static void contradictions_end_alike_everywhere(void **state)
{
    (void)state;
    struct fixture f;
    struct rng rng;
    fixture_init(&f, 1);
    struct region *region = f.nodes[0].core;
    rng_init(&rng, 5);
    for (int round = 0; round < 3000; round++) {
        struct description d[3];
        char name[] = "idx0";
        for (uint16_t i = 0; i < 3; i++) {
            d[i] = table();
            for (uint64_t time = 1; time < 4; time++, name[3]++)
                set_index(&d[i], name,
                          rng_one_in(&rng, 4)   ? "pk"
                          : rng_one_in(&rng, 2) ? "x"
                                                : "y",
                          rng_one_in(&rng, 2) ? VALUE_S : VALUE_N, (struct stamp){time, i + 1});
            settings_resolve(region, &d[i]);
        }
        for (int heard = 0; heard < 4; heard++) {
            uint64_t from = rng_below(&rng, 3), to = (from + 1 + rng_below(&rng, 2)) % 3;
            join(&d[to], &d[from]);
            settings_resolve(region, &d[to]);
        }
        for (int i = 0; i < 6; i++) {
            join(&d[(i + 1) % 3], &d[i % 3]);
            settings_resolve(region, &d[(i + 1) % 3]);
        }
        for (uint32_t i = 0; i < 3; i++) {
            assert_false(d[i].table.schema->types_differ);
            assert_false(join(&d[i], &d[(i + 1) % 3]));
            assert_int_equal(d[i].table.schema->index_count, d[0].table.schema->index_count);
        }
        for (uint32_t i = 0; i < 3; i++)
            description_deinit(&d[i]);
    }
    fixture_deinit(&f);
}

/* Twenty indexes with as many names as there may be, each as long as it may be. */
static void fill(struct description *d, char first)
{
    char name[INDEX_NAME_MAX + 1] = {0}, attribute[256] = {0};
    struct bytes included[PROJECTED_NAMES_MAX];
    memset(name, first, INDEX_NAME_MAX);
    memset(attribute, 'a', 255);
    for (uint32_t i = 0; i < PROJECTED_NAMES_MAX; i++)
        included[i] = bytes_make(attribute, 255);
    for (uint32_t i = 0; i < INDEXES_GLOBAL_MAX; i++) {
        name[0] = (char)('a' + i);
        struct index_definition definition = {.name = bytes_text(name),
                                              .hash_count = INDEX_HASH_MAX,
                                              .range_count = INDEX_RANGE_MAX,
                                              .projection = PROJECTION_INCLUDE,
                                              .included = included,
                                              .included_count = PROJECTED_NAMES_MAX};
        for (uint32_t j = 0; j < INDEX_KEY_MAX; j++)
            definition.key[j] = (struct key_attribute){bytes_make(attribute, 248 + j), VALUE_S};
        description_set_index(d, &definition, (struct stamp){i + 1, 1});
    }
}

static void sizes_are_bounded(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f, 1);
    struct region *region = f.nodes[0].core;
    struct op *op = fixture_op(&f, OP_UPDATE_TABLE, "tbl");
    cleanup(description_deinit) struct description d = table(), other = table();
    cleanup(description_deinit) struct description before = description_copy(&d);
    fill(&d, 'A');
    assert_true(settings_check_size(region, op, &before, &d));
    for (char first = 'B'; first < 'D'; first++) {
        fill(&other, first);
        assert_true(join(&d, &other));
    }
    /* What came of joining is taken, and can be stored and sent, but clients add nothing to it. */
    cleanup(buf_deinit) struct buf bytes = {0};
    cleanup(description_deinit) struct description read = {0};
    description_encode(&d, true, &bytes);
    assert_true(bytes.len > DESCRIPTION_BYTES_MAX);
    assert_true(description_decode(buf_view(&bytes), true, &read));
    assert_false(settings_check_size(region, op, &before, &d));
    assert_int_equal(op->result.error, API_LIMIT_EXCEEDED);
    description_replace(&before, &d);
    description_drop_index(&d, d.table.schema->indexes[0].name, (struct stamp){1000, 1});
    assert_true(settings_check_size(region, op, &before, &d));
    /* Joining ends where nobody could read the description any more. */
    bool too_large = false;
    for (char first = 'D'; first < 'Z' && !too_large; first++) {
        fill(&other, first);
        description_replace(&before, &d);
        description_join_indexes(&d, &other, &too_large);
    }
    assert_true(too_large);
    assert_int_equal(d.table.lists->index_count, before.table.lists->index_count);
    assert_in_range(description_size(&d, true), 1, DESCRIPTION_MESSAGE_BYTES_MAX);
    /* All global tables together are told in one message. */
    cleanup(description_deinit) struct description small = table();
    region->told_bytes = DESCRIPTIONS_BYTES_MAX - 10;
    assert_false(settings_check_room(region, op, &small));
    fixture_deinit(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_schema_follows_the_registers),
        cmocka_unit_test(a_dropped_index_stays_away),
        cmocka_unit_test(the_last_drops_are_remembered),
        cmocka_unit_test(contradictions_end_alike_everywhere),
        cmocka_unit_test(sizes_are_bounded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
