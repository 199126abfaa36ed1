/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TESTS_STRONG_ROWS_H
#define TESTS_STRONG_ROWS_H

/* Whether what a group keeps is the same, and a log row as release 0.1.0 wrote it. For cmocka
 * programs, after their includes. */

#include "conflict/base/crc32c.h"
#include "witness/consensus.h"

static inline void released_log_encode(const struct consensus_entry *entry, struct buf *to)
{
    const uint64_t numbers[] = {1 /* the format */, entry->index - 1,   entry->term, entry->kind,
                                entry->origin,      entry->incarnation, entry->seq};
    struct buf summed = {0};
    buf_append_be64(&summed, entry->index);
    for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++)
        buf_append_varint(&summed, numbers[i]);
    buf_append_bytes(&summed, entry->payload);
    buf_append_be32(to, crc32c(0, buf_view(&summed)));
    buf_append(to, summed.at + sizeof(entry->index), summed.len - sizeof(entry->index));
    buf_deinit(&summed);
}

static inline void assert_hard_equal(const struct consensus_hard *a, const struct consensus_hard *b)
{
    assert_int_equal(a->term, b->term);
    assert_int_equal(a->voted_for, b->voted_for);
    assert_int_equal(a->incarnation, b->incarnation);
    assert_int_equal(a->boot, b->boot);
    assert_int_equal(a->standing, b->standing);
    assert_int_equal(a->recover_upto, b->recover_upto);
}

static inline void assert_entry_equal(const struct consensus_entry *a,
                                      const struct consensus_entry *b)
{
    assert_int_equal(a->index, b->index);
    assert_int_equal(a->term, b->term);
    assert_int_equal(a->kind, b->kind);
    assert_int_equal(a->origin, b->origin);
    assert_int_equal(a->incarnation, b->incarnation);
    assert_int_equal(a->seq, b->seq);
    assert_true(bytes_equal(a->payload, b->payload));
}

#endif
