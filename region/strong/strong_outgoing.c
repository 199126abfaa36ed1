/* SPDX-License-Identifier: Apache-2.0 */
/* The leader's side of a snapshot (strong_snapshot.c has the other, and the form of a piece). The
 * first piece is empty: by the offset that the member asks for next it says how far its history
 * goes, and the leader looks up in its own where that is. From then on
 *
 *      rows are read -> they and the entries before them are durable here -> records up to there
 * are read -> one piece with both; or, if the records are many, first some pieces of records
 *
 * So no piece has rows that are newer than the records that the member then has. */

#include "region/data/history.h"
#include "region/strong/strong_internal.h"
#include "region/strong/strong_piece.h"

enum { PIECE_ROWS_MAX = 1024, PIECE_BYTES_MAX = 128 * 1024 };

static uint32_t rows_max(const struct region *region)
{
    uint32_t max = region->config.strong.snapshot_rows_max;
    return max > 0 ? max : PIECE_ROWS_MAX;
}

static struct strong_outgoing *find(struct strong *strong, uint64_t id)
{
    for (int i = 0; i < STRONG_OUTGOING; i++) {
        if (strong->outgoing[i].id == id)
            return &strong->outgoing[i];
    }
    return NULL;
}

static struct strong_outgoing *begin(struct strong *strong, uint64_t id, uint8_t peer)
{
    struct strong_outgoing *outgoing = find(strong, id);
    for (int i = 0; i < STRONG_OUTGOING && !outgoing; i++) {
        if (strong->outgoing[i].id == 0 || strong->outgoing[i].peer == peer)
            outgoing = &strong->outgoing[i];
    }
    if (!outgoing || outgoing->id == id)
        return outgoing;
    /* Until the SEAL entry is durable we cannot tell whether this snapshot includes it. */
    if (strong->partition->meta.sealed && !planted(PLANT_SEAL_AHEAD) &&
        strong->stable < strong->partition->meta.applied_index)
        return NULL;
    struct buf after = outgoing->after, rows = outgoing->rows;
    *outgoing = (struct strong_outgoing){.id = id,
                                         .peer = peer,
                                         .index = strong->stable,
                                         .sealed = strong->partition->meta.sealed,
                                         .after = after,
                                         .rows = rows};
    return outgoing;
}

static void fail(struct region *region, struct strong *strong, uint64_t id, uint64_t offset)
{
    strong_input(region, strong,
                 &(struct consensus_input){
                     .kind = CONSENSUS_SNAPSHOT_PIECE, .id = id, .offset = offset, .failed = true});
}

void strong_snapshot_close(struct strong *strong, uint64_t id)
{
    struct strong_outgoing *outgoing = find(strong, id);
    if (outgoing)
        outgoing->id = 0;
}

static void send(struct region *region, struct strong *strong, struct strong_outgoing *outgoing,
                 struct piece *piece)
{
    struct buf bytes cleanup(buf_deinit);
    buf_init(&bytes);
    piece->sealed = planted(PLANT_SEAL_AHEAD) ? strong->partition->meta.sealed : outgoing->sealed;
    piece->lost = strong->partition->meta.history_lost;
    piece->begin = strong->partition->meta.history_begin;
    piece_encode(piece, &bytes);
    outgoing->next_offset = outgoing->offset + bytes.len;
    strong_input(region, strong,
                 &(struct consensus_input){.kind = CONSENSUS_SNAPSHOT_PIECE,
                                           .id = outgoing->id,
                                           .index = outgoing->index,
                                           .offset = outgoing->offset,
                                           .last = piece->covers && outgoing->last,
                                           .bytes = buf_view(&bytes)});
}

/* ---- What is to be read next ---- */

static uint64_t begin_read(struct region *region, struct strong *strong,
                           struct strong_outgoing *outgoing, enum strong_outgoing_step step)
{
    uint64_t id;
    struct read *read = read_new(region, strong_rows, strong, strong->table, &id);
    read->index = STRONG_READ_OUTGOING + (uint32_t)(outgoing - strong->outgoing);
    read->owner_id = outgoing->id;
    read->seq = outgoing->low;
    outgoing->step = step;
    strong_use(strong);
    return id;
}

static struct bytes record_key(struct buf *to, const struct strong *strong, uint64_t number)
{
    return keyspace_history(to, strong->table->d.table.number, strong->partition->index, number);
}

static void read_items(struct region *region, struct strong *strong,
                       struct strong_outgoing *outgoing)
{
    uint64_t id = begin_read(region, strong, outgoing, STRONG_OUTGOING_ROWS);
    struct bytes begin =
        partition_begin(&region->key_scratch, strong->partition, buf_view(&outgoing->after));
    struct bytes end = partition_end(&region->end_scratch, strong->partition, BYTES_NONE);
    read_emit_range(region, id, begin, end, false, rows_max(region), PIECE_BYTES_MAX);
}

static void read_records(struct region *region, struct strong *strong,
                         struct strong_outgoing *outgoing)
{
    uint64_t last = strong->partition->history_durable;
    uint64_t id = begin_read(region, strong, outgoing, STRONG_OUTGOING_RECORDS);
    read_emit_numbered(region, id, record_key(&region->key_scratch, strong, outgoing->low),
                       record_key(&region->end_scratch, strong, last + 1), outgoing->low, last,
                       rows_max(region), PIECE_BYTES_MAX);
}

/* The last piece of these rows, with the records that are left. */
static void send_rows(struct region *region, struct strong *strong,
                      struct strong_outgoing *outgoing, struct bytes records, uint64_t count)
{
    struct piece piece = {.mark = outgoing->ahead,
                          .record_count = count,
                          .records = records,
                          .covers = true,
                          .row_count = outgoing->row_count,
                          .rows = buf_view(&outgoing->rows)};
    outgoing->rows_read = false;
    send(region, strong, outgoing, &piece);
}

static void go_on(struct region *region, struct strong *strong, struct strong_outgoing *outgoing)
{
    const struct partition *partition = strong->partition;
    outgoing->step = STRONG_OUTGOING_IDLE;
    if (outgoing->low < outgoing->high) { /* where the member's history ends in ours */
        uint64_t middle = outgoing->low + (outgoing->high - outgoing->low) / 2;
        read_emit_key(region, begin_read(region, strong, outgoing, STRONG_OUTGOING_SEARCH),
                      record_key(&region->key_scratch, strong, middle));
    } else if (!outgoing->rows_read) {
        read_items(region, strong, outgoing);
    } else if (strong->stable < outgoing->ahead) {
        outgoing->step = STRONG_OUTGOING_WAITING;
    } else {
        if (outgoing->low < partition->meta.history_first)
            outgoing->low = partition->meta.history_first; /* too old to be kept */
        if (outgoing->low <= partition->history_durable && !planted(PLANT_SNAPSHOT_NO_RECORDS))
            read_records(region, strong, outgoing);
        else
            send_rows(region, strong, outgoing, BYTES_NONE, 0);
    }
}

void strong_outgoing_wake(struct region *region, struct strong *strong)
{
    for (int i = 0; i < STRONG_OUTGOING; i++) {
        if (strong->outgoing[i].id && strong->outgoing[i].step == STRONG_OUTGOING_WAITING)
            go_on(region, strong, &strong->outgoing[i]);
    }
}

void strong_snapshot_read(struct region *region, struct strong *strong, uint64_t id, uint8_t peer,
                          uint64_t offset)
{
    struct strong_outgoing *outgoing = offset == 0 ? begin(strong, id, peer) : find(strong, id);
    if (!outgoing || outgoing->index == 0 ||
        (offset != 0 && !outgoing->greeted && offset != outgoing->next_offset)) {
        fail(region, strong, id, offset);
        return;
    }
    outgoing->offset = offset;
    if (offset == 0) {
        buf_reset(&outgoing->after);
        outgoing->greeted = true;
        outgoing->rows_read = false;
        send(region, strong, outgoing, &(struct piece){0});
        return;
    }
    if (outgoing->greeted) {
        /* The member may have asked for the first piece long ago, and go on from where it is. */
        if (!piece_mark_of(offset, &outgoing->mark)) {
            fail(region, strong, id, offset);
            return;
        }
        outgoing->greeted = false;
        outgoing->low = strong->partition->meta.history_first;
        outgoing->high = strong->partition->history_durable + 1;
    }
    go_on(region, strong, outgoing);
}

/* ---- What has been read ---- */

static void take_searched(struct strong_outgoing *outgoing, const struct strong *strong,
                          const struct store_rows *rows)
{
    uint64_t middle = outgoing->low + (outgoing->high - outgoing->low) / 2;
    struct history_record record;
    bool after = rows->count > 0 && history_decode(rows->at[0].value, NULL, &record) &&
                 record.epoch == strong->table->d.strong.epoch && record.log_index > outgoing->mark;
    if (after)
        outgoing->high = middle;
    else
        outgoing->low = middle + 1;
}

static void take_items(struct strong_outgoing *outgoing, const struct strong *strong,
                       const struct store_rows *rows)
{
    buf_reset(&outgoing->rows);
    for (uint32_t i = 0; i < rows->count; i++) {
        buf_append_prefixed(&outgoing->rows, piece_row_key(rows->at[i].key));
        buf_append_prefixed(&outgoing->rows, rows->at[i].value);
    }
    if (rows->count > 0) {
        buf_reset(&outgoing->after);
        buf_append_bytes(&outgoing->after, piece_row_key(rows->at[rows->count - 1].key));
    }
    outgoing->row_count = rows->count;
    outgoing->last = !rows->more;
    outgoing->ahead = strong->partition->meta.applied_index;
    outgoing->rows_read = true;
}

/* Records up to the entry that the rows may hold. */
static void take_records(struct region *region, struct strong *strong,
                         struct strong_outgoing *outgoing, const struct store_rows *rows)
{
    struct buf records cleanup(buf_deinit);
    buf_init(&records);
    uint64_t count = 0, mark = outgoing->mark;
    bool beyond = false;
    for (uint32_t i = 0; i < rows->count && !beyond; i++) {
        struct history_record record;
        bool readable = history_decode(rows->at[i].value, NULL, &record);
        beyond = readable && record.log_index > outgoing->ahead;
        if (beyond)
            break;
        outgoing->low++;
        if (!readable)
            continue;
        mark = record.log_index;
        buf_append_prefixed(&records, rows->at[i].value);
        count++;
    }
    if (beyond || rows->count == 0 || outgoing->low > strong->partition->history_durable) {
        send_rows(region, strong, outgoing, buf_view(&records), count);
        return;
    }
    outgoing->mark = mark;
    send(region, strong, outgoing,
         &(struct piece){.mark = mark, .record_count = count, .records = buf_view(&records)});
}

void strong_outgoing_rows(struct region *region, struct strong *strong, const struct read *read,
                          const struct region_input *in)
{
    struct strong_outgoing *outgoing = &strong->outgoing[read->index - STRONG_READ_OUTGOING];
    if (outgoing->id != read->owner_id)
        return;
    if (in->outcome != STORE_OK) {
        fail(region, strong, outgoing->id, outgoing->offset);
        return;
    }
    switch (outgoing->step) {
    case STRONG_OUTGOING_SEARCH:
        take_searched(outgoing, strong, in->rows);
        break;
    case STRONG_OUTGOING_ROWS:
        take_items(outgoing, strong, in->rows);
        break;
    case STRONG_OUTGOING_RECORDS:
        take_records(region, strong, outgoing, in->rows);
        return;
    case STRONG_OUTGOING_IDLE:
    case STRONG_OUTGOING_WAITING:
        return; /* what was asked for before the transfer began anew */
    }
    go_on(region, strong, outgoing);
}
