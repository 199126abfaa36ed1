/* SPDX-License-Identifier: Apache-2.0 */
/* A table's registers on the wire, and the laws of joining them. */

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/rng.h"
#include "region/table/description_wire.h"

static void fill(struct description *d)
{
    const struct key_schema key = {.hash_name = "pk", .hash_type = VALUE_S};
    d->table = (struct table){
        .name = "tab", .partition_count = 1, .schema = schema_new(&key, NULL, 0, BYTES_NONE)};
}

/* A peer gets the shared ones, and no register that is malformed. */
static void registers_are_whole(void **state)
{
    (void)state;
    const struct scaling_target good = {.maximum = 1}, nan = {.policy.utilization = NAN};
    const struct revision set = {.stamp = {1, 1}};
    const struct table_register cases[] = {
        {.key = {.kind = REGISTER_WRITE_SCALING}, .revision = set, .target = &good},
        {.key = {.kind = REGISTER_WRITE_SCALING}, .revision = set, .target = &nan},
        {.key = {.kind = REGISTER_CLASS}, .revision = set, .value = CLASS_INFREQUENT + 1},
        {.key = {.kind = REGISTER_READ_MAX}},
        {.key = {.kind = REGISTER_READ_MAX, .region = 999}, .revision = set},
        {.key = {.index = bytes_literal("none"), .kind = REGISTER_READ_MAX}, .revision = set},
    };
    for (size_t i = 0; i < array_len(cases); i++) {
        cleanup(description_deinit) struct description in = {0}, out = {0};
        cleanup(buf_deinit) struct buf bytes = {0};
        fill(&in);
        description_note(&in, (struct register_key){.kind = REGISTER_DECREASES}, 3);
        registers_put(in.table.lists, &cases[i]);
        description_encode(&in, false, &bytes);
        assert_int_equal(description_decode(buf_view(&bytes), false, &out), i == 0);
        assert_true(i > 0 || out.table.lists->register_count == 1);
    }
}

/* One Region changes registers and the index, or hears from another. */
static void take_step(struct rng *rng, struct description *d, const struct description *other,
                      struct stamp now)
{
    static const enum register_kind kinds[] = {REGISTER_READ_MAX, REGISTER_WARM_READ};
    const struct index_definition index = {
        .name = bytes_literal("gsi"), .hash_count = 1, .key = {{bytes_literal("a"), VALUE_S}}};
    bool indexed = d->table.schema->index_count > 0, too_large;
    struct register_key key = {indexed && rng_one_in(rng, 2) ? index.name : BYTES_NONE,
                               kinds[rng_below(rng, 2)], (uint16_t)rng_below(rng, 2)};
    const struct table_register *had = registers_find(d->table.lists, key);
    uint64_t value = (had ? had->value : 0) + rng_between(rng, 1, 3);
    if (rng_one_in(rng, 4))
        description_join_indexes(d, other, &too_large);
    else if (!rng_one_in(rng, 6))
        description_set_register(d, (struct table_register){.key = key, .value = value}, now);
    else if (indexed)
        description_drop_index(d, index.name, now);
    else
        description_set_index(d, &index, now);
}

static void regions_that_have_heard_each_other_agree(void **state)
{
    (void)state;
    struct rng rng;
    rng_init(&rng, 1);
    for (int round = 0; round < 200; round++) {
        struct description regions[3] = {0};
        struct buf said[3] = {0};
        bool too_large;
        for (int i = 0; i < 3; i++)
            fill(&regions[i]);
        for (uint64_t time = 1; time < 30; time++) {
            uint16_t at = (uint16_t)rng_below(&rng, 3);
            take_step(&rng, &regions[at], &regions[rng_below(&rng, 3)],
                      (struct stamp){time, (uint16_t)(at + 1)});
        }
        /* Each hears the others in another order. */
        for (int i = 0; i < 3; i++) {
            cleanup(description_deinit) struct description all = description_copy(&regions[i]);
            description_join_indexes(&all, &regions[(i + 1) % 3], &too_large);
            description_join_indexes(&all, &regions[(i + 2) % 3], &too_large);
            for (int again = 0; again < 3; again++)
                assert_false(description_join_indexes(&all, &regions[again], &too_large));
            description_encode(&all, false, &said[i]);
            assert_true(bytes_equal(buf_view(&said[i]), buf_view(&said[0])));
        }
        for (int i = 0; i < 3; i++) {
            description_deinit(&regions[i]);
            buf_deinit(&said[i]);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(registers_are_whole),
        cmocka_unit_test(regions_that_have_heard_each_other_agree),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
