/* SPDX-License-Identifier: Apache-2.0 */
/* The records of history.h, and how they are added. history_trim.c removes them. */

#include "region/data/history.h"

#include "conflict/base/plant.h"
#include "region/data/change.h"
#include "region/data/stream.h"
#include "region/data/window.h"
#include "region/table/destination.h"

enum { HISTORY_FORMAT = 1, HISTORY_FORMAT_VERSIONED };

/* How many bytes two runs have in common at their front, and behind these at their back. */
static void compare_ends(struct bytes a, struct bytes b, size_t *ret_front, size_t *ret_back)
{
    size_t shorter = a.len < b.len ? a.len : b.len, front = 0, back = 0;
    enum { WORD = 8 }; /* a memcmp of so many is one comparison */
    while (front + WORD <= shorter && memcmp(a.at + front, b.at + front, WORD) == 0)
        front += WORD;
    while (front < shorter && a.at[front] == b.at[front])
        front++;
    while (back + WORD <= shorter - front &&
           memcmp(a.at + a.len - back - WORD, b.at + b.len - back - WORD, WORD) == 0)
        back += WORD;
    while (back < shorter - front && a.at[a.len - back - 1] == b.at[b.len - back - 1])
        back++;
    *ret_front = front;
    *ret_back = back;
}

static bool take_old(struct bytes *from, struct bytes new, struct arena *room, struct bytes *ret)
{
    uint64_t front, back;
    struct bytes between;
    if (!bytes_take_varint(from, &front) || !bytes_take_varint(from, &back) ||
        !bytes_take_prefixed(from, &between) || front > new.len || back > new.len - front)
        return false;
    *ret = BYTES_NONE;
    if (!room || front + between.len + back == 0)
        return true;
    struct buf old cleanup(buf_deinit);
    buf_init(&old);
    buf_append_bytes(&old, bytes_make(new.at, front));
    buf_append_bytes(&old, between);
    if (back > 0)
        buf_append(&old, new.at + new.len - back, back);
    *ret = bytes_copy(room, buf_view(&old));
    return true;
}

void history_encode(const struct history_record *record, struct buf *to)
{
    size_t front, back;
    compare_ends(record->new, record->old, &front, &back);
    bool versioned = !version_is_none(record->version);
    buf_append_u8(to, versioned ? HISTORY_FORMAT_VERSIONED : HISTORY_FORMAT);
    buf_append_u8(to, (uint8_t)record->kind);
    buf_append_varint(to, record->ms);
    buf_append_varint(to, record->epoch);
    buf_append_varint(to, record->log_index);
    buf_append_prefixed(to, record->key);
    buf_append_prefixed(to, record->new);
    buf_append_varint(to, front);
    buf_append_varint(to, back);
    struct bytes between = record->old;
    if (between.len > 0)
        between = bytes_make(between.at + front, between.len - front - back);
    buf_append_prefixed(to, between);
    if (versioned) {
        version_encode(record->version, to);
        buf_append_varint(to, record->expired_hlc);
    }
}

bool history_decode(struct bytes from, struct arena *room, struct history_record *ret)
{
    struct history_record record = {0};
    uint64_t epoch;
    uint8_t format, kind;
    if (!bytes_take_u8(&from, &format) || format < HISTORY_FORMAT ||
        format > HISTORY_FORMAT_VERSIONED || !bytes_take_u8(&from, &kind) ||
        kind < HISTORY_CHANGE || kind > HISTORY_EXPIRY || !bytes_take_varint(&from, &record.ms) ||
        !bytes_take_varint(&from, &epoch) || epoch > UINT32_MAX ||
        !bytes_take_varint(&from, &record.log_index) || !bytes_take_prefixed(&from, &record.key) ||
        !bytes_take_prefixed(&from, &record.new) || !take_old(&from, record.new, room, &record.old))
        return false;
    if (format == HISTORY_FORMAT_VERSIONED &&
        (!version_decode(&from, &record.version) || !bytes_take_varint(&from, &record.expired_hlc)))
        return false;
    if (from.len != 0)
        return false;
    record.kind = (enum history_kind_of_change)kind;
    record.epoch = (uint32_t)epoch;
    *ret = record;
    return true;
}

bool history_empty(const struct partition_meta *meta)
{
    return meta->history_last == 0 || meta->history_first > meta->history_last;
}

static bool is_needed_here(const struct table_state *table)
{
    return table->stream != NULL || window_kept(table) || !list_empty(&table->holds) ||
           destinations_have_active(&table->d.table);
}

bool history_shared(const struct partition *partition, uint64_t log_index)
{
    uint64_t begin = partition->meta.history_begin;
    return !partition->table->d.strong.history_on_demand || (begin > 0 && log_index > begin);
}

bool history_kept(const struct table_state *table)
{
    return is_needed_here(table) ||
           (strong_setup_runs(&table->d.strong) && !table->witness && !table->d.dropped);
}

bool history_kept_in(const struct partition *partition)
{
    const struct table_state *table = partition->table;
    return is_needed_here(table) ||
           (history_kept(table) && history_shared(partition, partition->meta.applied_index + 1));
}

void history_hold(struct table_state *table, struct history_hold *hold)
{
    list_append(&table->holds, &hold->link);
    change_follow(table);
}

void history_release(struct region *region, struct table_state *table, struct history_hold *hold)
{
    list_remove(&hold->link);
    change_follow(table);
    region->history.due_ms = region->history.retry_ns = 0;
}

/* ---- Adding ---- */

static bool is_recorded(const struct batch *batch)
{
    const struct table_state *table = batch->partition->table;
    bool undone = window_kept(table) || !list_empty(&table->holds); /* by an image, perhaps */
    switch (batch->cause) {
    case CAUSE_LOCAL:
    case CAUSE_EXPIRY:
    case CAUSE_REPLICATED:
        return true;
    case CAUSE_STRONG: /* the entry is the one behind the applied index */
        return batch->partition->meta.applied_index + 1 > batch->partition->meta.history_mark;
    case CAUSE_SWEEP:
        return undone || table->d.table.status != TABLE_CREATING;
    case CAUSE_BOOTSTRAP:
        return undone;
    case CAUSE_INSTALL:
    case CAUSE_RESTORE:
        return false;
    }
    check_unreachable();
}

static void due_at(struct region *region, uint64_t ms)
{
    if (ms < region->history.due_ms)
        region->history.due_ms = ms;
}

void history_due_in_a_day(struct region *region)
{
    due_at(region, region->wall_ms + STREAM_KEPT_MS);
}

void history_put(struct region *region, struct batch *batch, const struct history_record *record)
{
    struct partition *partition = batch->partition;
    struct partition_meta *meta = &partition->meta;
    struct history_record stamped = *record;
    if (window_kept(partition->table))
        stamped.ms = window_stamp(region, partition, record->ms);
    if (history_empty(meta)) {
        meta->history_first = meta->history_last + 1;
        partition->history_front_ms = stamped.ms;
    }
    if (meta->history_aged == meta->history_last)
        partition->history_aging_ms = stamped.ms;
    due_at(region, stamped.ms + STREAM_KEPT_MS);
    uint64_t number = meta->history_last + 1;
    if (partition->table->stream)
        stream_advance(region, batch, partition, number);
    meta->history_last = batch->part->history_last = number;
    struct buf *value = &region->log_scratch;
    buf_reset(value);
    history_encode(&stamped, value);
    struct bytes key = keyspace_history(&region->key_scratch, partition->table->d.table.number,
                                        partition->index, number);
    store_batch_put(&batch->bytes, key, buf_view(value));
    meta->history_bytes += key.len + value->len;
    region->history.bytes += key.len + value->len;
}

void history_note_gap(struct partition *partition)
{
    if (partition->table->stream != NULL || destinations_have_active(&partition->table->d.table))
        partition->meta.history_aged = partition->meta.history_last + 1;
}

void history_add(struct region *region, struct batch *batch, struct bytes key,
                 const struct record *before, const struct record *after)
{
    if (!history_kept_in(batch->partition))
        return;
    if (!is_recorded(batch)) {
        /* A snapshot has brought the record of this change, unless its sender had lost it. */
        if (batch->partition->meta.history_torn)
            window_break(region, batch->partition);
        return;
    }
    batch->partition->meta.history_torn = false;
    bool strong = batch->cause == CAUSE_STRONG;
    struct version version = strong ? VERSION_NONE : after->version;
    /* A table without replicas keeps no tombstone. write_add has just numbered the deletion. */
    if (version_is_none(version) && (batch->cause == CAUSE_LOCAL || batch->cause == CAUSE_EXPIRY))
        version = (struct version){batch->part->hlc, region->config.region, batch->part->seq};
    history_put(region, batch,
                &(struct history_record){
                    .kind = batch->cause == CAUSE_EXPIRY ? HISTORY_EXPIRY : HISTORY_CHANGE,
                    .ms = region->wall_ms,
                    .epoch = batch->partition->table->d.strong.epoch,
                    .log_index = strong ? batch->partition->meta.applied_index + 1 : 0,
                    .key = key,
                    .new = after->item,
                    .old = before->item,
                    .version = version,
                    .expired_hlc = after->kind == RECORD_TTL_DELETE ? before->version.hlc : 0,
                });
}

void history_undo(struct region *region, struct partition *partition,
                  const struct partition_meta *before)
{
    struct partition_meta *meta = &partition->meta;
    region->history.bytes -= meta->history_bytes - before->history_bytes;
    /* What was removed from the front is there again, and when it was made is not in memory. */
    if (meta->history_first != before->history_first)
        partition->history_front_ms = 0;
    uint64_t last = meta->history_last;
    struct partition_window window = meta->window; /* window.c says why it stays */
    if (meta->history_aged != before->history_aged)
        partition->history_aging_ms = 0;
    *meta = *before;
    meta->window = window;
    if (window.setback_last > meta->history_last)
        meta->window.setback_last = meta->history_last;
    if (planted(PLANT_RECORD_NOT_UNDONE))
        meta->history_last = last;
}

void history_start(struct region *region, struct table_state *table)
{
    for (uint32_t i = 0; i < table->d.table.partition_count; i++) {
        struct partition *partition = &table->partitions[i];
        partition->history_durable = partition->meta.history_last;
        region->history.bytes += partition->meta.history_bytes;
    }
    stream_start(table);
    window_start(region, table);
}
