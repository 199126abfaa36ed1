/* SPDX-License-Identifier: Apache-2.0 */
/* Descriptions go through the codec whole, and nothing comes out that breaks a limit. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "conflict/base/alloc.h"
#include "conflict/base/rng.h"
#include "conflict/region_id.h"
#include "region/table/description_wire.h"

static void fill_lists(struct rng *rng, struct description *d)
{
    struct bytes included[2] = {bytes_literal("c"), bytes_literal("\0")};
    struct index_definition definition = {
        .hash_count = 2,
        .range_count = 1,
        .key = {{bytes_literal("a"), VALUE_S},
                {bytes_literal("b"), VALUE_N},
                {bytes_literal("hash"), VALUE_B}},
        .projection = PROJECTION_INCLUDE,
        .included = included,
        .included_count = 2,
    };
    char name[] = "index-0";
    for (uint64_t left = rng_below(rng, 5); left > 0; left--, name[6]++) {
        struct stamp stamp = {rng_next(rng) >> 1 | 1, 3};
        definition.name = bytes_text(name);
        definition.local = !definition.local;
        description_set_index(d, &definition, stamp);
        if (rng_one_in(rng, 3))
            description_drop_index(d, definition.name, (struct stamp){stamp.time + 1, 4});
        else if (rng_one_in(rng, 2))
            description_set_index_units(d, definition.name, rng_next(rng), 1, stamp);
    }
    struct tag tags[2] = {{bytes_literal("team"), bytes_literal("a")},
                          {bytes_literal("empty"), BYTES_NONE}};
    if (rng_one_in(rng, 2))
        description_set_tags(d, tags, (uint32_t)rng_below(rng, 3));
}

/* Takes the place of what d was. */
static void fill(struct rng *rng, struct description *d)
{
    description_deinit(d);
    *d = (struct description){0};
    struct table *table = &d->table;
    size_t len = (size_t)rng_between(rng, TABLE_NAME_MIN, TABLE_NAME_MAX);
    for (size_t i = 0; i < len; i++)
        table->name[i] = "abcXYZ019_-."[rng_below(rng, 12)];
    for (int i = 0; i < TABLE_ID_LEN; i++) {
        table->group_id[i] = (uint8_t)rng_next(rng);
        table->id[i] = (uint8_t)rng_next(rng);
    }
    struct key_schema key = {.hash_name = "hash", .hash_type = VALUE_N};
    key.has_range = rng_one_in(rng, 2);
    if (key.has_range) {
        memcpy(key.range_name, "range", 6);
        key.range_type = VALUE_B;
    }
    table->schema = schema_new(&key, NULL, 0, BYTES_NONE);
    table->partition_count = (uint32_t)rng_between(rng, 1, TABLE_PARTITIONS_MAX);
    table->billing = BILLING_PAY_PER_REQUEST;
    table->stream = STREAM_BOTH;
    table->number = (uint32_t)rng_next(rng);
    table->created_wall_ms = rng_next(rng);
    table->deletion_protection = rng_one_in(rng, 2);
    d->epoch = rng_next(rng);
    description_set_expiry(d, rng_one_in(rng, 2) ? bytes_literal("due") : BYTES_NONE,
                           (struct stamp){2, 9});
    for (uint32_t i = 0; i < SETTING_COUNT; i++) {
        for (uint64_t left = rng_below(rng, 4); left > 0; left--)
            description_set(d, i, (struct stamp){rng_next(rng) | 1, (uint16_t)(20 - left)});
    }
    d->index_next = (uint32_t)rng_between(rng, 1, 1000);
    table->recovery_days = (uint32_t)rng_below(rng, 36);
    table->recovery_wall_ms = rng_next(rng);
    fill_lists(rng, d);
    d->member_count = (uint32_t)rng_below(rng, VV_MAX + 1);
    for (uint32_t i = 0; i < d->member_count; i++)
        d->members[i] = (struct member){
            .region = (uint16_t)(i + 1),
            .state = (enum member_state)rng_between(rng, MEMBER_CREATING, MEMBER_REMOVED),
            .source = (uint16_t)rng_between(rng, 1, REGION_ID_MAX),
            .since_ms = rng_next(rng),
            .stamp = {rng_next(rng), (uint16_t)rng_between(rng, 1, REGION_ID_MAX)},
        };
}

/* Of the first three members. */
static void make_strong(struct rng *rng, struct description *d)
{
    struct strong_setup *setup = &d->strong;
    setup->epoch = (uint32_t)rng_between(rng, 1, STRONG_EPOCH_MAX);
    setup->witness = (uint8_t)rng_between(rng, 1, STRONG_MEMBERS);
    for (uint32_t i = 0; i < STRONG_MEMBERS; i++) {
        setup->regions[i] = d->members[i].region;
        setup->incarnations[i] = rng_next(rng) >> rng_between(rng, 1, 63);
    }
    if (rng_one_in(rng, 2)) {
        setup->dissolver = setup->regions[setup->witness == 1 ? 2 : 1];
        setup->dissolved = (struct stamp){rng_next(rng), 3};
        setup->ended = rng_one_in(rng, 2);
    } else if (rng_one_in(rng, 4)) {
        *setup = strong_setup_blank(setup->epoch);
    }
}

static void check_strong(const struct strong_setup *in, const struct strong_setup *out)
{
    assert_int_equal(out->epoch, in->epoch);
    assert_int_equal(out->witness, in->witness);
    assert_memory_equal(out->regions, in->regions, sizeof(in->regions));
    assert_memory_equal(out->incarnations, in->incarnations, sizeof(in->incarnations));
    assert_int_equal(out->dissolver, in->dissolver);
    assert_int_equal(stamp_compare(out->dissolved, in->dissolved), 0);
    assert_int_equal(out->ended, in->ended);
}

static void check_revision(const struct revision *in, const struct revision *out)
{
    assert_int_equal(stamp_compare(out->stamp, in->stamp), 0);
    assert_int_equal(out->known_count, in->known_count);
    for (uint32_t i = 0; i < in->known_count; i++)
        assert_int_equal(stamp_compare(out->known[i], in->known[i]), 0);
}

static void check_indexes(const struct table *in, const struct table *out)
{
    const struct table_lists *lists = in->lists;
    for (uint32_t i = 0; lists && i < lists->index_count; i++) {
        const struct index_register *index = &lists->indexes[i];
        const struct index_register *read = &out->lists->indexes[i];
        assert_true(index_definition_equal(&index->definition, &read->definition));
        assert_int_equal(read->dropped, index->dropped);
        assert_int_equal(read->read_units, index->read_units);
        assert_int_equal(read->write_units, index->write_units);
        check_revision(&index->defined, &read->defined);
        check_revision(&index->provisioned, &read->provisioned);
    }
    assert_int_equal(out->schema->index_count, in->schema->index_count);
    for (uint32_t i = 0; i < in->schema->index_count; i++)
        assert_true(index_definition_equal(&out->schema->indexes[i], &in->schema->indexes[i]));
    assert_true(bytes_equal(out->schema->expiry, in->schema->expiry));
}

static void check_tags(const struct table *in, const struct table *out)
{
    uint32_t count = in->lists ? in->lists->tag_count : 0;
    assert_int_equal(out->lists ? out->lists->tag_count : 0, count);
    for (uint32_t i = 0; i < count; i++) {
        assert_true(bytes_equal(out->lists->tags[i].key, in->lists->tags[i].key));
        assert_true(bytes_equal(out->lists->tags[i].value, in->lists->tags[i].value));
    }
}

static void comes_back_whole(void **state)
{
    (void)state;
    struct rng rng;
    struct buf bytes;
    cleanup(description_deinit) struct description in = {0};
    rng_init(&rng, 3);
    buf_init(&bytes);
    for (int round = 0; round < 200; round++) {
        fill(&rng, &in);
        if (in.member_count >= STRONG_MEMBERS && rng_one_in(&rng, 2))
            make_strong(&rng, &in);
        buf_reset(&bytes);
        description_encode(&in, true, &bytes);
        cleanup(description_deinit) struct description out = {0};
        assert_true(description_decode(buf_view(&bytes), true, &out));
        check_strong(&in.strong, &out.strong);
        assert_string_equal(out.table.name, in.table.name);
        assert_memory_equal(out.table.id, in.table.id, TABLE_ID_LEN);
        assert_memory_equal(out.table.group_id, in.table.group_id, TABLE_ID_LEN);
        assert_memory_equal(&out.table.schema->key, &in.table.schema->key,
                            sizeof(struct key_schema));
        assert_int_equal(out.table.partition_count, in.table.partition_count);
        assert_int_equal(out.table.number, in.table.number);
        assert_int_equal(out.epoch, in.epoch);
        assert_int_equal(out.index_next, in.index_next);
        assert_int_equal(out.table.recovery_days, in.table.recovery_days);
        assert_int_equal(out.table.recovery_wall_ms, in.table.recovery_wall_ms);
        for (uint32_t i = 0; i < SETTING_COUNT; i++)
            check_revision(&in.settings[i], &out.settings[i]);
        check_indexes(&in.table, &out.table);
        check_tags(&in.table, &out.table);
        assert_int_equal(description_size(&in, true), bytes.len);
        assert_int_equal(out.table.deletion_protection, in.table.deletion_protection);
        assert_int_equal(out.member_count, in.member_count);
        for (uint32_t i = 0; i < in.member_count; i++) {
            assert_int_equal(out.members[i].region, in.members[i].region);
            assert_int_equal(out.members[i].state, in.members[i].state);
            assert_int_equal(out.members[i].since_ms, in.members[i].since_ms);
            assert_int_equal(stamp_compare(out.members[i].stamp, in.members[i].stamp), 0);
        }
        /* Peers do not see what is this Region's own. */
        buf_reset(&bytes);
        description_encode(&in, false, &bytes);
        cleanup(description_deinit) struct description there = {0};
        assert_true(description_decode(buf_view(&bytes), false, &there));
        assert_int_equal(there.table.number, 0);
        assert_false(there.table.deletion_protection);
        assert_int_equal(there.table.recovery_days, 0);
        check_indexes(&in.table, &there.table);
        assert_true(!there.table.lists || there.table.lists->tag_count == 0);
        assert_false(description_decode(buf_view(&bytes), true, &there));
    }
    buf_deinit(&bytes);
}

static void limits_hold(void **state)
{
    (void)state;
    struct rng rng;
    struct buf bytes;
    cleanup(description_deinit) struct description in = {0};
    rng_init(&rng, 4);
    buf_init(&bytes);
    for (int broken = 0; broken < 8; broken++) {
        fill(&rng, &in);
        in.member_count = 2;
        for (uint16_t i = 0; i < 2; i++)
            in.members[i] = (struct member){
                .region = (uint16_t)(i + 1), .state = MEMBER_ACTIVE, .source = 1, .stamp = {1, 1}};
        switch (broken) {
        case 0:
            in.table.name[0] = '/';
            break;
        case 1:
            in.table.name[2] = 0;
            break;
        case 2:
            in.table.partition_count = TABLE_PARTITIONS_MAX + 1;
            break;
        case 3:
            in.members[1].region = 1;
            break;
        case 4:
            in.members[1].region = REGION_ID_MAX + 1;
            break;
        case 5:
            in.table.schema->key.hash_type = VALUE_L;
            break;
        case 6:
            in.table.schema->key.has_range = true;
            memcpy(in.table.schema->key.range_name, "hash", 5);
            in.table.schema->key.range_type = VALUE_S;
            break;
        default:
            in.settings[SETTING_SSE].stamp.region = 0;
            break;
        }
        cleanup(description_deinit) struct description out = {0};
        buf_reset(&bytes);
        description_encode(&in, true, &bytes);
        if (description_decode(buf_view(&bytes), true, &out))
            fail_msg("case %d", broken);
    }
    buf_deinit(&bytes);
}

/* A row that release 0.1.0 stored in eu-west-1: table "orders", on demand, with a stream. */
static const char released[] =
    "\x01\x0a\x06\x6f\x72\x64\x65\x72\x73\x12\x10\x1f\x7a\x66\x46\xa9\xf4\xad"
    "\x8e\x5b\xc9\x57\x09\xbf\x86\x76\xac\x18\x04\x22\x0c\x0a\x02\x70\x6b\x10"
    "\x01\x1a\x02\x73\x6b\x20\x02\x2a\x0f\x08\x01\x20\x04\x31\x00\x00\x92\x0e"
    "\x58\xa8\xa2\x01\x38\x01\x32\x11\x08\x01\x10\x02\x18\x01\x21\x00\x00\x9b"
    "\x0e\x58\xa8\xa2\x01\x28\x01\x32\x18\x08\x09\x10\x01\x18\x01\x21\x00\x00"
    "\x9b\x0e\x58\xa8\xa2\x01\x28\x01\x30\x9b\x9d\xe0\xc2\xaa\x34\x3a\x27\x08"
    "\x01\x12\x10\x69\xe6\xdd\x38\xdc\x5b\x46\xa9\x9c\xf6\x90\xa3\x79\x98\x7b"
    "\x93\x20\x9c\x9d\xe0\xc2\xaa\x34\x28\x9c\x9d\xe0\xc2\xaa\x34\x40\xe1\xbe"
    "\xe2\x1d";

/* Its one stamp is that of each setting which it covered; all else was never set. */
static void a_released_description_is_read(void **state)
{
    (void)state;
    cleanup(description_deinit) struct description d = {0};
    assert_true(description_decode(bytes_make(released, sizeof(released) - 1), true, &d));
    assert_string_equal(d.table.name, "orders");
    assert_string_equal(d.table.schema->key.range_name, "sk");
    assert_int_equal(d.table.number, 1);
    assert_int_equal(d.table.billing, BILLING_PAY_PER_REQUEST);
    assert_int_equal(d.table.stream, STREAM_BOTH);
    assert_int_equal(d.member_count, 2);
    assert_int_equal(d.index_next, 1);
    for (uint32_t i = 0; i < SETTING_COUNT; i++) {
        assert_int_equal(d.settings[i].stamp.time > 0, i != SETTING_EXPIRY);
        assert_int_equal(d.settings[i].stamp.region, i != SETTING_EXPIRY);
    }
    cleanup(buf_deinit) struct buf newer = {0};
    description_encode(&d, true, &newer);
    assert_int_equal(newer.at[0], DESCRIPTION_FORMAT);
    newer.at[0]++; /* of a release to come */
    assert_false(description_decode(buf_view(&newer), true, &d));
}

static void break_index(struct index_register *index, int how)
{
    struct index_definition *definition = &index->definition;
    static const struct bytes empty;
    switch (how) {
    case 0:
        definition->name = bytes_literal("at");
        return;
    case 1:
        definition->name = bytes_literal("at/once");
        return;
    case 2:
        definition->hash_count = 0;
        return;
    case 3:
        definition->key[1] = definition->key[0];
        return;
    case 4:
        definition->key[1].type = VALUE_M;
        return;
    case 5:
        definition->key[0].name = BYTES_NONE;
        return;
    case 6:
        definition->projection = PROJECTION_INCLUDE;
        return;
    case 7:
        definition->included_count = 1;
        definition->included = &empty;
        return;
    case 8:
        definition->projection = PROJECTION_INCLUDE + 1;
        return;
    case 9:
        index->defined = (struct revision){0};
        return;
    case 10:
        index->provisioned = (struct revision){.stamp = {1, 0}};
        return;
    case 11: /* the same name twice */
        definition->name = bytes_literal("index-2");
        return;
    default: /* nothing is wrong */
        return;
    }
}

static void indexes_are_whole(void **state)
{
    (void)state;
    struct rng rng;
    rng_init(&rng, 8);
    for (int broken = -1; broken < 12; broken++) {
        cleanup(description_deinit) struct description in = {0}, out = {0};
        cleanup(buf_deinit) struct buf bytes = {0};
        fill(&rng, &in);
        description_take_lists(&in, NULL);
        struct index_definition definition = {
            .hash_count = 1,
            .range_count = 1,
            .key = {{bytes_literal("a"), VALUE_S}, {bytes_literal("b"), VALUE_S}}};
        definition.name = bytes_literal("index-1");
        description_set_index(&in, &definition, (struct stamp){1, 1});
        definition.name = bytes_literal("index-2");
        description_set_index(&in, &definition, (struct stamp){2, 1});
        break_index(&in.table.lists->indexes[0], broken);
        description_encode(&in, false, &bytes);
        if (description_decode(buf_view(&bytes), false, &out) != (broken < 0))
            fail_msg("case %d", broken);
    }
}

static void break_setup(struct strong_setup *setup, int how)
{
    switch (how) {
    case 0:
        setup->regions[2] = setup->regions[0];
        return;
    case 1:
        setup->regions[2] = 30; /* valid, and no member */
        return;
    case 2:
        setup->regions[2] = REGION_ID_MAX + 1;
        return;
    case 3:
        setup->witness = STRONG_MEMBERS + 1;
        return;
    case 4:
        setup->epoch = STRONG_EPOCH_MAX + 1U;
        return;
    case 5:
        setup->incarnations[1] = STRONG_INCARNATION_MAX + 1;
        return;
    case 6:
        setup->dissolver = 30;
        return;
    case 7:
        setup->dissolver = setup->regions[setup->witness = 1];
        return;
    case 8:
        setup->dissolved.region = 0;
        return;
    case 9:
        setup->dissolver = 0; /* a stamp of nothing */
        return;
    case 10: /* blank, with something left in it */
        setup->dissolver = 0;
        setup->ended = true;
        return;
    default: /* nothing is wrong */
        return;
    }
}

static void setups_are_whole(void **state)
{
    (void)state;
    struct rng rng;
    struct buf bytes;
    cleanup(description_deinit) struct description in = {0};
    rng_init(&rng, 6);
    buf_init(&bytes);
    for (int broken = -1; broken < 11; broken++) {
        fill(&rng, &in);
        in.member_count = STRONG_MEMBERS;
        for (uint16_t i = 0; i < STRONG_MEMBERS; i++)
            in.members[i] = (struct member){
                .region = (uint16_t)(i + 1), .state = MEMBER_ACTIVE, .source = 1, .stamp = {1, 1}};
        in.strong = (struct strong_setup){.epoch = 1,
                                          .regions = {1, 2, 3},
                                          .witness = 2,
                                          .incarnations = {5, 6, 7},
                                          .dissolver = 1,
                                          .dissolved = {9, 1}};
        break_setup(&in.strong, broken);
        cleanup(description_deinit) struct description out = {0};
        buf_reset(&bytes);
        description_encode(&in, true, &bytes);
        if (description_decode(buf_view(&bytes), true, &out) != (broken < 0))
            fail_msg("case %d", broken);
    }
    buf_deinit(&bytes);
}

static void calls_and_answers(void **state)
{
    (void)state;
    struct rng rng;
    struct buf bytes;
    cleanup(description_deinit) struct description in = {0};
    rng_init(&rng, 5);
    buf_init(&bytes);
    fill(&rng, &in);
    call_encode(CALL_MERGE, 9, &in, &bytes);
    enum call_kind kind;
    uint16_t from;
    cleanup(description_deinit) struct description out = {0};
    assert_true(call_decode(buf_view(&bytes), &kind, &from, &out));
    assert_int_equal(kind, CALL_MERGE);
    assert_int_equal(from, 9);
    assert_int_equal(out.member_count, in.member_count);
    buf_reset(&bytes);
    answer_encode(CALL_EXISTS, NULL, &bytes);
    enum call_outcome outcome;
    bool given;
    assert_true(answer_decode(buf_view(&bytes), &outcome, &given, &out));
    assert_int_equal(outcome, CALL_EXISTS);
    assert_false(given);
    assert_false(call_decode(buf_view(&bytes), &kind, &from, &out));
    assert_false(answer_decode(bytes_literal("\xff\xff"), &outcome, &given, &out));
    buf_deinit(&bytes);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(comes_back_whole),
        cmocka_unit_test(limits_hold),
        cmocka_unit_test(a_released_description_is_read),
        cmocka_unit_test(indexes_are_whole),
        cmocka_unit_test(setups_are_whole),
        cmocka_unit_test(calls_and_answers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
