/* SPDX-License-Identifier: Apache-2.0 */
/* The log of a strong group in a Region's store, where a row holds many entries. The test plays the
 * leader of one Region, with frames made by hand. After each write, and after a crash on either
 * side of it, the store must hold the whole log and nothing else. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "conflict/base/rng.h"
#include "region/strong/strong_rows.h"
#include "tests/lib/core/fixture_strong.h"
#include "tests/lib/plant_argument.h"
#include "tests/lib/strong_rows.h"
#include "witness/consensus_wire.h"
#include "witness/relay.h"

enum { NODE = 2, ENTRIES_MAX = 2048, PAYLOAD_MAX = 40000 };

/* The Region under test, and the log that its leader has. */
struct rig {
    struct fixture f;
    struct consensus_message head; /* of every frame */
    uint16_t leader;
    uint32_t table;
    struct consensus_entry log[ENTRIES_MAX]; /* by index */
    uint64_t last, commit;
};

static struct region_group group(const struct rig *rig)
{
    return region_group_at(rig->f.nodes[NODE].core, 0);
}

/* The Region is a witness, so it takes any payload and applies none. */
static struct rig *rig_new(void)
{
    struct rig *rig = test_calloc(1, sizeof(*rig));
    struct fixture *f = &rig->f;
    fixture_init(f, 3);
    f->config.partitions_per_table = 1;
    f->config.strong.trim_entries = 1;
    for (uint32_t node = 0; node < 3; node++)
        fixture_restart(f, node);
    make(f, true);
    f->blocked = FIXTURE_GROUPS;
    struct region_group now = group(rig);
    rig->head = (struct consensus_message){.epoch = 1, .term = now.term, .incarnation = 1};
    while (now.members[rig->head.destination] != f->nodes[NODE].region)
        rig->head.destination++;
    rig->head.source = (uint8_t)((rig->head.destination + 1) % CONSENSUS_MEMBERS);
    memcpy(rig->head.place.group_id, now.table->group_id, CONSENSUS_GROUP_ID_LEN);
    rig->leader = now.members[rig->head.source];
    rig->table = now.table->number;
    rig->last = rig->commit = now.last;
    rig->log[now.last].term = now.term;
    return rig;
}

static void rig_free(struct rig *rig)
{
    fixture_deinit(&rig->f);
    test_free(rig);
}

static void send_frame(struct rig *rig, const struct consensus_message *m)
{
    struct arena arena = {0};
    struct buf message = {0};
    struct bytes frame = consensus_encode(m, &arena);
    const struct relay relay = {.self = m->source};
    buf_append_be32(&message, (uint32_t)(RELAY_HEADER_LEN + frame.len));
    relay_wrap(&relay, m->destination, &(struct relay_route){0}, frame, &message);
    fixture_step(&rig->f, NODE,
                 &(struct region_input){.kind = REGION_PEER_FRAME,
                                        .peer = rig->leader,
                                        .channel = CHANNEL_GROUPS_IN,
                                        .bytes = buf_view(&message)});
    fixture_run(&rig->f);
    buf_deinit(&message);
    arena_deinit(&arena);
}

/* An Append with the entries from `from` on. What is committed may be trimmed. */
static void send_from(struct rig *rig, uint64_t from)
{
    struct consensus_message m = rig->head;
    m.kind = MESSAGE_APPEND;
    m.prev_index = from - 1;
    m.prev_term = rig->log[from - 1].term;
    m.entries = &rig->log[from];
    m.entry_count = (uint32_t)(rig->last + 1 - from);
    m.last_index = rig->last;
    m.commit = m.all_durable = rig->commit;
    send_frame(rig, &m);
}

/* A leader of a new term replaces the log from `from` on, with payloads of `len` bytes. */
static void append(struct rig *rig, uint64_t from, uint32_t count, size_t len)
{
    static const uint8_t zeros[PAYLOAD_MAX];
    rig->head.term++;
    rig->last = from + count - 1;
    assert_true(rig->last + 1 < ENTRIES_MAX);
    for (uint64_t index = from; index <= rig->last; index++)
        rig->log[index] = (struct consensus_entry){.index = index,
                                                   .term = rig->head.term,
                                                   .kind = CONSENSUS_WRITE,
                                                   .seq = index,
                                                   .payload = bytes_make(zeros, len)};
    send_from(rig, from);
}

static void trim(struct rig *rig, uint64_t upto)
{
    rig->commit = upto;
    send_from(rig, rig->last + 1);
}

static void restart(struct rig *rig)
{
    fixture_restart(&rig->f, NODE);
    fixture_run(&rig->f);
}

static void write_row(struct rig *rig, uint64_t index, struct bytes value)
{
    struct buf key = {0}, batch = {0};
    keyspace_strong_log(&key, rig->table, 0, rig->head.epoch, index);
    if (value.len > 0)
        store_batch_put(&batch, buf_view(&key), value);
    else
        store_batch_delete(&batch, buf_view(&key));
    struct store *store = rig->f.nodes[NODE].store;
    assert_int_equal(store->ops->write(store, buf_view(&batch), true), STORE_OK);
    buf_deinit(&key);
    buf_deinit(&batch);
}

/* Restarts the Region on a store whose log is in the rows of release 0.1.0. */
static void use_released_rows(struct rig *rig)
{
    for (uint64_t index = rig->commit + 1; index <= rig->last; index++) {
        struct buf value = {0};
        released_log_encode(&rig->log[index], &value);
        write_row(rig, index, buf_view(&value));
        buf_deinit(&value);
    }
    restart(rig);
}

/* Each entry after the base is in one row, and each row has such an entry. */
static void expect_whole(struct rig *rig)
{
    struct buf dump = {0};
    fixture_dump(&rig->f, NODE, KEYSPACE_STRONG_LOG, &dump);
    struct bytes rest = buf_view(&dump), key, value;
    uint64_t index, next = rig->commit + 1;
    while (bytes_take_prefixed(&rest, &key) && bytes_take_prefixed(&rest, &value)) {
        struct strong_log_row row;
        assert_true(keyspace_strong_index(key, &index));
        assert_true(index >= next);
        assert_true(strong_log_decode(index, value, &row));
        for (struct consensus_entry entry; strong_log_take(&row, &entry);) {
            if (entry.index > rig->commit)
                assert_entry_equal(&entry, &rig->log[next++]);
        }
    }
    assert_int_equal(next, rig->last + 1);
    assert_int_equal(group(rig).last, rig->last);
    assert_int_equal(group(rig).standing, CONSENSUS_FULL);
    buf_deinit(&dump);
}

/* A write of new entries from `from` on, which a crash loses. */
static void append_and_crash(struct rig *rig, uint64_t from, uint32_t count)
{
    struct rig *before = test_malloc(sizeof(*before));
    *before = *rig;
    rig->f.nodes[NODE].hold_disk = true;
    append(rig, from, count, 1);
    rig->f.nodes[NODE].hold_disk = false;
    memcpy(rig->log, before->log, sizeof(rig->log));
    rig->last = before->last;
    test_free(before);
    restart(rig);
}

static void entries_of_one_write_share_a_row_of_bounded_size(void **state)
{
    (void)state;
    struct rig *rig = rig_new();
    append(rig, rig->last + 1, 100, 200);
    assert_int_equal(rows(&rig->f, NODE, KEYSPACE_STRONG_LOG), 1);
    append(rig, rig->last + 1, 5, PAYLOAD_MAX);
    assert_int_equal(rows(&rig->f, NODE, KEYSPACE_STRONG_LOG), 1 + 3);
    restart(rig);
    expect_whole(rig);
    trim(rig, rig->last);
    assert_int_equal(rows(&rig->f, NODE, KEYSPACE_STRONG_LOG), 0);
    rig_free(rig);
}

/* Two rows of three entries. The base lies at each entry in turn, and the cut at each after it. */
static void every_cut_leaves_a_whole_log(void **state)
{
    (void)state;
    enum { ROW = 3 };
    struct rig *rig = rig_new();
    for (uint64_t base = 0; base < 2 * ROW; base++) {
        for (uint64_t cut = base + 1; cut <= 2 * ROW; cut++) {
            for (uint32_t count = 1; count <= ROW; count++) {
                uint64_t start = rig->last;
                append(rig, start + 1, ROW, 1);
                append(rig, start + 1 + ROW, ROW, 2);
                trim(rig, start + base);
                append_and_crash(rig, start + cut, count);
                expect_whole(rig);
                append(rig, start + cut, count, 3);
                expect_whole(rig);
                restart(rig);
                expect_whole(rig);
            }
        }
    }
    rig_free(rig);
}

static void a_snapshot_inside_a_row_removes_the_row(void **state)
{
    (void)state;
    struct rig *rig = rig_new();
    for (uint64_t at = 1; at <= 4; at++) { /* the last lies behind the log */
        struct consensus_message m = rig->head;
        m.index = rig->last + at;
        append(rig, rig->last + 1, 3, 1);
        m.kind = MESSAGE_SNAPSHOT;
        m.term = m.index_term = rig->log[m.index].term = ++rig->head.term;
        rig->last = rig->commit = m.index;
        send_frame(rig, &m);
        expect_whole(rig);
        restart(rig);
        expect_whole(rig);
    }
    rig_free(rig);
}

static void a_damaged_row_is_replaced(void **state)
{
    (void)state;
    struct rig *rig = rig_new();
    for (uint64_t row = 0; row < 3; row++) {
        uint64_t start = rig->last;
        for (int i = 0; i < 3; i++)
            append(rig, rig->last + 1, 4, 1);
        write_row(rig, start + 4 * row + 4, bytes_literal("unreadable"));
        restart(rig);
        assert_int_equal(group(rig).last, start + 4 * row);
        send_from(rig, start + 4 * row + 1);
        expect_whole(rig);
        restart(rig);
        expect_whole(rig);
    }
    /* The key of an unreadable last row tells how much must come back. */
    append(rig, rig->last + 1, 4, 1);
    write_row(rig, rig->last, bytes_literal("unreadable"));
    restart(rig);
    rig->last--;
    send_from(rig, rig->last - 2);
    assert_int_equal(group(rig).standing, CONSENSUS_RECOVERING);
    rig->last++;
    send_from(rig, rig->last);
    expect_whole(rig);
    rig_free(rig);
}

static void a_cut_waits_for_a_full_disk(void **state)
{
    (void)state;
    struct rig *rig = rig_new();
    append(rig, rig->last + 1, 6, 1);
    rig->f.nodes[NODE].disk_full = true;
    append(rig, rig->last - 1, 3, 2);
    append(rig, rig->last - 4, 2, 3);
    rig->f.nodes[NODE].disk_full = false;
    fixture_advance(&rig->f, 300);
    expect_whole(rig);
    rig_free(rig);
}

static void released_rows_mix_with_new_ones(void **state)
{
    (void)state;
    struct rng rng;
    rng_init(&rng, 1);
    struct rig *rig = rig_new();
    for (int round = 0; round < 30; round++) {
        trim(rig, rig->last);
        append(rig, rig->last + 1, 8, 5);
        use_released_rows(rig);
        for (int i = 0; i < 8; i++) {
            expect_whole(rig);
            uint64_t from = rng_between(&rng, rig->commit + 1, rig->last + 1);
            uint32_t count = (uint32_t)rng_between(&rng, 1, 5);
            if (rng_one_in(&rng, 4))
                append_and_crash(rig, from, count);
            else if (rng_one_in(&rng, 5))
                trim(rig, from - 1);
            else
                append(rig, from, count, rng_below(&rng, 4));
        }
        restart(rig);
        expect_whole(rig);
    }
    rig_free(rig);
}

int main(int argc, char **argv)
{
    plant_argument(argc, argv);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(entries_of_one_write_share_a_row_of_bounded_size),
        cmocka_unit_test(every_cut_leaves_a_whole_log),
        cmocka_unit_test(a_snapshot_inside_a_row_removes_the_row),
        cmocka_unit_test(a_damaged_row_is_replaced),
        cmocka_unit_test(a_cut_waits_for_a_full_disk),
        cmocka_unit_test(released_rows_mix_with_new_ones),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
