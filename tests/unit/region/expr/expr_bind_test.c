/* SPDX-License-Identifier: Apache-2.0 */
/* Key conditions on secondary indexes, whose keys may have several attributes on either side: the
 * range holds exactly the entries whose items meet the condition, and conditions that do not fit
 * the key are refused in AWS's words. */

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "region/expr/expr.h"
#include "region/item/schema.h"
#include "tests/lib/expr_text.h"

static const struct key_schema table_key = {.hash_name = "pk", .hash_type = VALUE_S};

#define NAME(text)                                                                                 \
    {                                                                                              \
        (const uint8_t *)(text), sizeof(text) - 1                                                  \
    } /* for static definitions */

/* HASH h1 S, h2 N; RANGE r1 S, r2 N, r3 B. */
static const struct index_definition wide = {.name = NAME("wide"),
                                             .hash_count = 2,
                                             .range_count = 3,
                                             .key = {{NAME("h1"), VALUE_S},
                                                     {NAME("h2"), VALUE_N},
                                                     {NAME("r1"), VALUE_S},
                                                     {NAME("r2"), VALUE_N},
                                                     {NAME("r3"), VALUE_B}}};
/* HASH h1 S; RANGE r3 B. */
static const struct index_definition narrow = {
    .name = NAME("narrow"),
    .hash_count = 1,
    .range_count = 1,
    .key = {{NAME("h1"), VALUE_S}, {NAME("r3"), VALUE_B}}};

static const char *bind(struct arena *arena, const struct index_definition *index, const char *text,
                        const char *values, struct key_range *ret)
{
    struct expr_scope scope = expr_text_scope(arena, NULL, values);
    struct query_key key = query_key_of_index(index);
    struct expr_key_condition *condition;
    const char *message = expr_parse_key_condition(&scope, bytes_text(text), &condition);
    if (message)
        fail_msg("%s: %s", text, message);
    return expr_key_condition_bind(condition, &key, arena, ret);
}

#define VALUES "{p:'a',q:1,s:'b',t:'bb',n:-1,m:10,x:x'0000',y:x'00ff'}"

/* Every item of a small world, entered into the index, lies in the range if and only if the
 * condition holds for it as a filter. */
static void expect_range(const struct index_definition *definition, const char *text)
{
    static const char *const h1[] = {"'a'", "'ab'", "'b'"}, *const h2[] = {"1", "2"};
    static const char *const r1[] = {"'a'", "'b'", "'ba'", "'bb'", "'bbb'", "'c'"};
    static const char *const r2[] = {"-2", "-1", "0", "9", "10", "11"};
    static const char *const r3[] = {"x'00'", "x'0000'", "x'0001'", "x'00ff'", "x'01'", "x'ff'"};
    struct schema *schema = schema_new(&table_key, definition, 1, BYTES_NONE);
    struct arena arena, scratch;
    struct key_range range;
    struct expr_condition *filter;
    struct buf key = {0};
    uint32_t inside = 0;
    arena_init(&arena);
    arena_init(&scratch);
    const char *message = bind(&arena, definition, text, VALUES, &range);
    if (message)
        fail_msg("%s: %s", text, message);
    struct expr_scope scope = expr_text_scope(&arena, NULL, VALUES);
    assert_null(expr_parse_condition(&scope, "f", bytes_text(text), &filter));
    for (int i = 0; i < 3 * 2 * 6 * 6 * 6; i++) {
        char notation[128];
        snprintf(notation, sizeof(notation), "{h1:%s,h2:%s,r1:%s,r2:%s,r3:%s,pk:'k'}", h1[i % 3],
                 h2[i / 3 % 2], r1[i / 6 % 6], r2[i / 36 % 6], r3[i / 216]);
        struct bytes item = item_of_text(&scratch, notation);
        assert_true(index_entry(schema, schema->indexes, bytes_literal("\xff"), item, &key, NULL));
        bool selected = bytes_compare(range.begin, buf_view(&key)) <= 0 &&
                        bytes_compare(buf_view(&key), range.end) < 0;
        if (selected != expr_condition_holds(filter, item))
            fail_msg("%s at %s", text, notation);
        assert_true(!selected || bytes_starts_with(buf_view(&key), range.partition));
        inside += selected;
        arena_reset(&scratch);
    }
    assert_true(inside > 0);
    buf_deinit(&key);
    arena_deinit(&scratch);
    arena_deinit(&arena);
    schema_unref(schema);
}

static void ranges_hold_what_the_condition_says(void **state)
{
    static const char *const lasts[] = {"%s = :%c",  "%s < :%c", "%s <= :%c", "%s > :%c",
                                        "%s >= :%c", ":%c < %s", NULL};
    static const struct {
        const char *before, *name;
        char value;
    } places[] = {{"h1 = :p and h2 = :q", "r1", 's'},
                  {"r1 = :s and h2 = :q and h1 = :p", "r2", 'n'},
                  {"h2 = :q and r2 = :m and h1 = :p and r1 = :s", "r3", 'x'}};
    (void)state;
    for (size_t i = 0; i < array_len(places); i++) {
        expect_range(&wide, places[i].before);
        for (const char *const *last = lasts; *last; last++) {
            char condition[64], text[160];
            if (**last == ':')
                snprintf(condition, sizeof(condition), ":%c < %s", places[i].value, places[i].name);
            else
                snprintf(condition, sizeof(condition), *last, places[i].name, places[i].value);
            /* The order of the clauses does not matter. */
            snprintf(text, sizeof(text), "%s and %s", condition, places[i].before);
            expect_range(&wide, text);
        }
    }
    expect_range(&wide, "h1 = :p and h2 = :q and begins_with(r1, :s)");
    expect_range(&wide, "h1 = :p and h2 = :q and r1 between :s and :t");
    expect_range(&wide, "h1 = :p and h2 = :q and r1 = :s and r2 between :n and :m");
    expect_range(&wide, "h1 = :p and h2 = :q and r1 = :s and r2 = :m and begins_with(r3, :x)");
    expect_range(&wide, "h1 = :p and h2 = :q and r1 = :s and r2 = :m and r3 between :x and :y");
    expect_range(&narrow, "h1 = :p");
    expect_range(&narrow, "h1 = :p and r3 = :x");
    expect_range(&narrow, "h1 = :p and r3 <= :y");
    expect_range(&narrow, "h1 = :p and begins_with(r3, :x)");
}

static void conditions_that_do_not_fit(void **state)
{
#define INVALID "One or more parameter values were invalid: "
    static const struct {
        const struct index_definition *index;
        const char *text, *message;
    } samples[] = {
        {&wide, "r1 = :s",
         "HASH key attributes h1, h2 must have equality conditions specified in the query"},
        {&wide, "h1 = :p and h2 > :q",
         "HASH key attributes h2 must have equality conditions specified in the query"},
        {&wide, "h1 = :p and h2 = :q and r3 = :x",
         "RANGE key attributes r1, r2 must have equality conditions specified in the query because "
         "a condition is present on key attribute r3"},
        {&wide, "h1 = :p and h2 = :q and r1 < :s and r2 = :n",
         "RANGE key attributes r1 must have equality conditions specified in the query because a "
         "condition is present on key attribute r2"},
        {&wide, "h1 = :p and h2 = :q and extra = :s",
         "Query condition missed key schema element: r1"},
        {&wide, "h1 = :p and h2 = :q and r1 = :s and extra = :s",
         "Query condition missed key schema element: r2"},
        {&wide, "h1 = :p and h2 = :q and r1 = :s and r2 = :n and r3 = :x and extra = :s",
         "The number of query conditions (6) exceeds the number of key attributes defined in the "
         "schema (5)"},
        {&wide, "a=:p and b=:p and c=:p and d=:p and e=:p and f=:p and g=:p and h=:p and i=:p",
         "The number of query conditions (9) exceeds the number of key attributes defined in the "
         "schema (5)"},
        {&wide, "h1 = :q and h2 = :q",
         INVALID "Condition parameter type does not match schema type"},
        {&narrow, "r3 = :x", "Query condition missed key schema element: h1"},
        {&narrow, "h1 = :p and extra = :x", "Query condition missed key schema element: r3"},
        {&narrow, "h1 < :p", "Query key condition not supported"},
    };
    struct arena arena;
    struct key_range range;
    (void)state;
    arena_init(&arena);
    for (size_t i = 0; i < array_len(samples); i++) {
        const char *message = bind(&arena, samples[i].index, samples[i].text, VALUES, &range);
        if (!message || strcmp(message, samples[i].message) != 0)
            fail_msg("%s: %s", samples[i].text, message ? message : "(none)");
    }
    arena_deinit(&arena);
}

static void long_values(void **state)
{
#define RANGE_TOO_LONG                                                                             \
    INVALID "Aggregated size of all range keys has exceeded the size limit of 1024 bytes"
    /* HASH a, b; RANGE c, d; all S. */
    struct index_definition index = {.name = bytes_literal("long"),
                                     .hash_count = 2,
                                     .range_count = 2,
                                     .key = {{bytes_literal("a"), VALUE_S},
                                             {bytes_literal("b"), VALUE_S},
                                             {bytes_literal("c"), VALUE_S},
                                             {bytes_literal("d"), VALUE_S}}};
    static const struct {
        int a, b, c, d, e; /* lengths; e is the second bound */
        const char *message;
    } samples[] = {
        {2048, 1, 1, 1, 1,
         INVALID "Aggregated size of all hash keys has exceeded the size limit of 2048 bytes"},
        {2049, 1, 1, 1, 1,
         INVALID "Size of hashkey has exceeded the maximum size limit of2048 bytes"},
        {2047, 1, 512, 512, 512, NULL},
        {1, 1, 512, 513, 513, RANGE_TOO_LONG},
        {1, 1, 512, 1, 513, RANGE_TOO_LONG}, /* the longer bound counts */
        {2049, 1, 1025, 1, 1,
         INVALID "Size of hashkey has exceeded the maximum size limit of2048 bytes"},
    };
    struct arena arena;
    struct key_range range;
    (void)state;
    arena_init(&arena);
    for (size_t i = 0; i < array_len(samples); i++) {
        char values[8192];
        snprintf(values, sizeof(values), "{a:'%0*d',b:'%0*d',c:'%0*d',d:'%0*d',e:'%0*d'}",
                 samples[i].a, 0, samples[i].b, 0, samples[i].c, 0, samples[i].d, 0, samples[i].e,
                 1);
        const char *message = bind(
            &arena, &index, "a = :a and b = :b and c = :c and d between :d and :e", values, &range);
        if (!samples[i].message)
            assert_null(message);
        else
            assert_string_equal(message, samples[i].message);
    }
    arena_deinit(&arena);
}

/* What filters and projections read of an index that holds x besides the keys. */
static void attributes_that_an_index_lacks(void **state)
{
    struct bytes included = bytes_literal("x");
    struct index_definition index = narrow;
    index.projection = PROJECTION_INCLUDE;
    index.included = &included;
    index.included_count = 1;
    struct schema *schema = schema_new(&table_key, &index, 1, BYTES_NONE);
    struct arena arena;
    struct expr_condition *filter;
    struct expr_projection *projection;
    (void)state;
    arena_init(&arena);
    struct expr_scope scope = expr_text_scope(&arena, NULL, VALUES);
    static const struct {
        const char *text, *missing;
    } filters[] = {{"x = :p and pk = :p and size(r3) = :q", NULL},
                   {"c.d = :p or not (x = :p or contains(b, x)) or c = :p", "[b, c]"}};
    for (size_t i = 0; i < array_len(filters); i++) {
        assert_null(expr_parse_condition(&scope, "f", bytes_text(filters[i].text), &filter));
        const char *missing = expr_filter_missing(filter, schema->indexes, &arena);
        assert_int_equal(missing != NULL, filters[i].missing != NULL);
        assert_true(!missing || strcmp(missing, filters[i].missing) == 0);
    }
    assert_null(expr_parse_projection(&scope, bytes_literal("x, c[1], h1, b.x"), &projection));
    assert_string_equal(expr_projection_missing(projection, schema->indexes, &arena), "[b, c]");
    arena_deinit(&arena);
    schema_unref(schema);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ranges_hold_what_the_condition_says),
        cmocka_unit_test(conditions_that_do_not_fit),
        cmocka_unit_test(long_values),
        cmocka_unit_test(attributes_that_an_index_lacks),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
