/* SPDX-License-Identifier: Apache-2.0 */
/* Every kind of message comes back as it went; a frame with any bit wrong does not come back; and
 * what the codec vouches for it refuses to break. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/crc32c.h"
#include "conflict/base/rng.h"
#include "witness/consensus_wire.h"

enum { MEMORY_MAX = 1 << 20 };

static struct consensus_message sample(enum consensus_message_kind kind)
{
    static struct consensus_entry entries[] = {
        {.index = 8, .term = 3, .kind = CONSENSUS_NOOP, .origin = 1},
        {.index = 9,
         .term = 4,
         .kind = CONSENSUS_WRITE,
         .origin = 2,
         .incarnation = 77,
         .seq = 1ull << 41,
         .payload = {(const uint8_t *)"payload", 7}}};
    struct consensus_message m = {.kind = kind,
                                  .epoch = 3,
                                  .source = 2,
                                  .destination = 1,
                                  .term = 5,
                                  .incarnation = 77,
                                  .boot = 2,
                                  .standing = CONSENSUS_RECOVERING};
    memset(m.place.group_id, 0xab, sizeof(m.place.group_id));
    m.place.partition = 300;
    m.next_term = 6, m.last_index = 12, m.last_term = 4, m.transfer = true, m.granted = true;
    m.asked_ns = 31, m.leaderless_ns = 32;
    m.prev_index = 7, m.prev_term = 3, m.entries = entries, m.entry_count = 2;
    m.commit = 10, m.leader_durable = 11, m.all_durable = 9, m.rejoin_index = 12;
    m.round_trip_us = 8000, m.known_incarnation = 66, m.known_boot = 4, m.quiesce = true;
    m.marks_only = true, m.round = 99, m.ok = true, m.full = true, m.quiesced = true;
    m.durable = 6, m.received = 7, m.conflict_index = 5, m.conflict_term = 2;
    m.seq = 1ull << 42, m.low = 1ull << 41, m.applied = 20, m.bytes = bytes_literal("bytes");
    static struct bytes following[CONSENSUS_FOLLOWING_MAX + 1] = {{(const uint8_t *)"next", 4}};
    m.following = following, m.following_count = 2;
    m.outcome = PROPOSE_CONFLICT, m.index = 21, m.for_incarnation = 88, m.nonce = 23;
    m.refused = true, m.index_term = 4, m.offset = 24, m.last = m.installed = m.gap = true;
    return m;
}

/* The encoder estimates a frame's length, and checks that the frame was no longer. */
static void test_longest_frames(void **state)
{
    (void)state;
    static const uint8_t payload[300];
    struct consensus_entry entries[100];
    struct bytes following[CONSENSUS_FOLLOWING_MAX];
    struct consensus_message m;
    memset(&m, 0xff, sizeof(m));
    memset(entries, 0xff, sizeof(entries));
    m.transfer = m.granted = m.quiesce = m.marks_only = m.ok = m.full = m.quiesced = true;
    m.refused = m.last = m.installed = m.gap = true;
    m.entries = entries, m.following = following;
    for (size_t i = 0; i < array_len(entries); i++)
        entries[i].payload = following[i % array_len(following)] =
            bytes_make(payload, sizeof(payload));
    struct arena arena cleanup(arena_deinit) = {0};
    for (int kind = MESSAGE_PRE_VOTE; kind <= MESSAGE_SNAPSHOT_RESPONSE; kind++) {
        bool has_bytes =
            kind == MESSAGE_PROPOSE || kind == MESSAGE_PROPOSE_RESPONSE || kind == MESSAGE_SNAPSHOT;
        m.kind = (enum consensus_message_kind)kind;
        m.entry_count = kind == MESSAGE_APPEND ? array_len(entries) : 0;
        m.following_count = kind == MESSAGE_PROPOSE ? array_len(following) : 0;
        m.bytes = bytes_make(payload, has_bytes ? sizeof(payload) : 0);
        size_t carried = m.bytes.len + (m.entry_count + m.following_count) * sizeof(payload);
        assert_true(consensus_encode(&m, &arena).len > carried);
    }
}

/* What a kind does not carry comes back as zero, so two encodings are compared, not two structs. */
static void test_round_trip(void **state)
{
    (void)state;
    struct arena arena;
    arena_init(&arena);
    for (int kind = MESSAGE_PRE_VOTE; kind <= MESSAGE_SNAPSHOT_RESPONSE; kind++) {
        struct consensus_message m = sample((enum consensus_message_kind)kind), back;
        struct bytes frame = consensus_encode(&m, &arena);
        assert_true(consensus_decode(frame, MEMORY_MAX, &arena, &back));
        assert_int_equal(back.kind, kind);
        assert_true(bytes_equal(frame, consensus_encode(&back, &arena)));
        struct consensus_place place;
        assert_true(consensus_frame_place(frame, &place));
        assert_memory_equal(place.group_id, m.place.group_id, sizeof(place.group_id));
        assert_int_equal(place.partition, 300);
        assert_string_not_equal(consensus_message_name((enum consensus_message_kind)kind), "");
    }
    struct consensus_message m = sample(MESSAGE_APPEND), back;
    assert_true(consensus_decode(consensus_encode(&m, &arena), MEMORY_MAX, &arena, &back));
    assert_int_equal(back.entries[1].index, 9);
    assert_int_equal(back.entries[1].seq, 1ull << 41);
    assert_true(bytes_is(back.entries[1].payload, "payload"));
    assert_int_equal(back.rejoin_index, 12);
    assert_int_equal(back.known_boot, 4);
    assert_true(back.marks_only);
    arena_deinit(&arena);
}

static void test_any_bit(void **state)
{
    (void)state;
    struct arena arena;
    arena_init(&arena);
    struct consensus_message m = sample(MESSAGE_APPEND), back;
    struct bytes frame = consensus_encode(&m, &arena);
    uint8_t *copy = arena_copy(&arena, frame.at, frame.len);
    for (size_t bit = 0; bit < 8 * frame.len; bit++) {
        copy[bit / 8] ^= (uint8_t)(1 << bit % 8);
        assert_false(consensus_decode(bytes_make(copy, frame.len), MEMORY_MAX, &arena, &back));
        copy[bit / 8] ^= (uint8_t)(1 << bit % 8);
    }
    for (size_t len = 0; len < frame.len; len++)
        assert_false(consensus_decode(bytes_make(copy, len), MEMORY_MAX, &arena, &back));
    assert_false(consensus_decode(frame, 64, &arena, &back)); /* beyond its memory */
    arena_deinit(&arena);
}

static void expect_refused(struct consensus_message m)
{
    struct arena arena;
    struct consensus_message back;
    arena_init(&arena);
    assert_false(consensus_decode(consensus_encode(&m, &arena), MEMORY_MAX, &arena, &back));
    arena_deinit(&arena);
}

#define REFUSED(kind, change)                                                                      \
    do {                                                                                           \
        struct consensus_message m = sample(kind);                                                 \
        struct consensus_entry entries[2] = {m.entries[0], m.entries[1]};                          \
        m.entries = entries;                                                                       \
        change;                                                                                    \
        expect_refused(m);                                                                         \
    } while (0)

static void test_refused(void **state)
{
    (void)state;
    REFUSED(MESSAGE_VOTE, m.source = 3);
    REFUSED(MESSAGE_VOTE, m.destination = 2);
    REFUSED(MESSAGE_VOTE, m.standing = (enum consensus_standing)3);
    REFUSED(MESSAGE_VOTE, m.term = UINT64_MAX);
    REFUSED(MESSAGE_APPEND, m.prev_index = UINT64_MAX);
    REFUSED(MESSAGE_APPEND, m.last_index = 8);
    REFUSED(MESSAGE_APPEND, m.commit = 13);
    REFUSED(MESSAGE_APPEND, m.leader_durable = 13);
    REFUSED(MESSAGE_APPEND, m.all_durable = 11);
    REFUSED(MESSAGE_APPEND, m.rejoin_index = 13);
    REFUSED(MESSAGE_APPEND, entries[0].term = 2);
    REFUSED(MESSAGE_APPEND, entries[1].term = 6);
    REFUSED(MESSAGE_APPEND, entries[1].origin = 3);
    REFUSED(MESSAGE_APPEND, entries[1].kind = (enum consensus_entry_kind)2);
    REFUSED(MESSAGE_APPEND_RESPONSE, m.durable = 8);
    REFUSED(MESSAGE_PROPOSE, m.following_count = CONSENSUS_FOLLOWING_MAX + 1);
    REFUSED(MESSAGE_PROPOSE, m.seq = UINT64_MAX - 1);
    REFUSED(MESSAGE_PROPOSE_RESPONSE, m.outcome = (enum propose_outcome)5);
    REFUSED(MESSAGE_READ_INDEX_RESPONSE, m.index = UINT64_MAX);
    REFUSED(MESSAGE_SNAPSHOT, m.index = 0);
    REFUSED(MESSAGE_SNAPSHOT, m.index_term = 6);
}

/* Whether the sample of an Append decodes with more fields at its end. */
static bool decodes_with(struct bytes more)
{
    enum { CRC_LEN = 4, TAG_APPEND = 14 << 3 | 2 };
    struct arena arena cleanup(arena_deinit) = {0};
    struct buf body cleanup(buf_deinit) = {0}, frame cleanup(buf_deinit) = {0};
    struct consensus_message m = sample(MESSAGE_APPEND), back;
    struct bytes plain = consensus_encode(&m, &arena);
    const uint8_t *append = memchr(plain.at + CRC_LEN, TAG_APPEND, plain.len - CRC_LEN);
    struct bytes rest = bytes_make(append + 1, (size_t)(plain.at + plain.len - append - 1)), fields;
    assert_true(bytes_take_prefixed(&rest, &fields));
    assert_int_equal(rest.len, 0);
    buf_append_bytes(&body,
                     bytes_make(plain.at + CRC_LEN, (size_t)(append + 1 - plain.at - CRC_LEN)));
    buf_append_varint(&body, fields.len + more.len);
    buf_append_bytes(&body, fields);
    buf_append_bytes(&body, more);
    buf_append_be32(&frame, crc32c(0, buf_view(&body)));
    buf_append_bytes(&frame, buf_view(&body));
    return consensus_decode(buf_view(&frame), MEMORY_MAX, &arena, &back);
}

#define ONE_PAYLOAD "\x1a\x01p"
#define FIVE_NUMBERS "\x7a\x05\x04\x01\x02\x4d\x09"

static void test_lists_of_entries_must_agree(void **state)
{
    (void)state;
    assert_true(decodes_with(bytes_literal(ONE_PAYLOAD FIVE_NUMBERS)));
    assert_false(decodes_with(bytes_literal(ONE_PAYLOAD)));
    assert_false(decodes_with(bytes_literal(FIVE_NUMBERS)));
    assert_false(decodes_with(bytes_literal(ONE_PAYLOAD "\x7a\x04\x04\x01\x02\x4d")));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_round_trip), cmocka_unit_test(test_longest_frames),
        cmocka_unit_test(test_any_bit), cmocka_unit_test(test_refused),
        cmocka_unit_test(test_lists_of_entries_must_agree)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
