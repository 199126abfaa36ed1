/* SPDX-License-Identifier: Apache-2.0 */
/* See strong_piece.h. */

#include "region/strong/strong_piece.h"

enum { FLAG_COVERS = 1, FLAG_LOST = 2, FLAG_BEGIN = 4 };

static bool take_index(struct bytes *from, uint64_t *ret)
{
    return bytes_take_varint(from, ret) && *ret > 0 && *ret <= UINT64_MAX / 2;
}

void piece_encode(const struct piece *piece, struct buf *to)
{
    buf_append_u8(to, PIECE_FORMAT);
    buf_append_be16(to, piece->sealed);
    buf_append_varint(to, piece->mark);
    buf_append_varint(to, piece->record_count);
    buf_append_prefixed(to, piece->records);
    buf_append_u8(to, (piece->covers ? FLAG_COVERS : 0) | (piece->lost > 0 ? FLAG_LOST : 0) |
                          (piece->begin > 0 ? FLAG_BEGIN : 0));
    if (piece->lost > 0)
        buf_append_varint(to, piece->lost);
    if (piece->begin > 0)
        buf_append_varint(to, piece->begin);
    buf_append_varint(to, piece->row_count);
    buf_append_bytes(to, piece->rows);
}

bool piece_decode(struct bytes from, struct piece *ret)
{
    struct piece piece = {0};
    uint8_t format, flags;
    if (!bytes_take_u8(&from, &format) || format != PIECE_FORMAT ||
        !bytes_take_be16(&from, &piece.sealed) || !bytes_take_varint(&from, &piece.mark) ||
        !bytes_take_varint(&from, &piece.record_count) ||
        !bytes_take_prefixed(&from, &piece.records) || !bytes_take_u8(&from, &flags) ||
        flags >= 2 * FLAG_BEGIN || ((flags & FLAG_LOST) && !take_index(&from, &piece.lost)) ||
        ((flags & FLAG_BEGIN) && !take_index(&from, &piece.begin)) ||
        !bytes_take_varint(&from, &piece.row_count))
        return false;
    piece.covers = flags & FLAG_COVERS;
    piece.rows = from;
    *ret = piece;
    return true;
}

bool piece_take_record(struct piece *piece, struct bytes *ret)
{
    if (piece->record_count == 0 || !bytes_take_prefixed(&piece->records, ret))
        return false;
    piece->record_count--;
    return true;
}

bool piece_take_row(struct piece *piece, struct bytes *ret_key, struct bytes *ret_body)
{
    struct bytes rest = piece->rows;
    if (piece->row_count == 0 || !bytes_take_prefixed(&rest, ret_key) ||
        !bytes_take_prefixed(&rest, ret_body))
        return false;
    piece->rows = rest;
    piece->row_count--;
    return true;
}
