/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a record of the history and as a piece of a snapshot. What is accepted is written
 * back the same: a piece to the byte, a record to what it says. */

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/data/history.h"
#include "region/strong/strong_piece.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void use_record(struct bytes from)
{
    cleanup(buf_deinit) struct buf to = {0};
    cleanup(arena_deinit) struct arena room = {0};
    struct history_record record, again;
    if (!history_decode(from, &room, &record))
        return;
    history_encode(&record, &to);
    check(history_decode(buf_view(&to), &room, &again));
    check(bytes_equal(again.key, record.key) && bytes_equal(again.new, record.new) &&
          bytes_equal(again.old, record.old) && again.ms == record.ms && again.kind == record.kind);
    check(version_is_none(record.version) || version_compare(again.version, record.version) == 0);
}

static void use_piece(struct bytes from)
{
    cleanup(buf_deinit) struct buf to = {0};
    struct piece piece;
    if (!piece_decode(from, &piece))
        return;
    piece_encode(&piece, &to);
    check(bytes_equal(buf_view(&to), from));
    struct bytes key, body;
    uint64_t records = piece.record_count, rows = piece.row_count;
    while (piece_take_record(&piece, &body)) {
        use_record(body);
        records--;
    }
    while (piece_take_row(&piece, &key, &body))
        rows--;
    check(records == piece.record_count);
    check(rows == piece.row_count);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    use_record(bytes_make(data, size));
    use_piece(bytes_make(data, size));
    return 0;
}
