/* SPDX-License-Identifier: Apache-2.0 */
/* See stream.h. Rows of the store:
 *
 *   0a | table | label    format u8 | view u8 | off since | count | (first, last) of each partition
 *   0b | table | partition | first    format u8 | opened at
 *
 * The first shard of a stream has no row, as the stream's row says all of it. A shard is opened
 * only behind one that has records, so a row's number is above the first of its own stream, and
 * that tells whose it is. A table that had its stream switched on by release 0.1.0 has no row of
 * it: that stream begins with the first record that the table ever got. */

#include "region/data/stream.h"

#include "region/data/change.h"
#include "region/data/history.h"
#include "region/state/range.h"

enum { ROW_FORMAT = 1 };
static const uint64_t SHARD_MS = (uint64_t)4 * 3600 * 1000;

struct stream_step {
    struct stream_step *next;
    enum { STEP_STREAM_ON, STEP_STREAM_OFF, STEP_SHARD } kind;
    struct stream *stream;
    uint32_t partition; /* SHARD */
    uint64_t first;     /* SHARD */
};

static void note(struct batch *batch, struct stream_step step)
{
    struct stream_step *noted = xmalloc(sizeof(*noted));
    *noted = step;
    noted->next = batch->steps;
    batch->steps = noted;
}

/* ---- In memory ---- */

static struct stream *add(struct table_state *table, uint64_t label_ms, enum stream_view view)
{
    struct stream *stream = xcalloc(1, sizeof(*stream));
    *stream = (struct stream){.table = table, .label_ms = label_ms, .view = view};
    stream->parts = xcalloc(table->d.table.partition_count, sizeof(*stream->parts));
    list_append(&table->streams, &stream->link);
    return stream;
}

static void remove_stream(struct stream *stream)
{
    if (stream->table->stream == stream)
        stream->table->stream = NULL;
    list_remove(&stream->link);
    for (uint32_t i = 0; i < stream->table->d.table.partition_count; i++)
        free(stream->parts[i].shards);
    free(stream->parts);
    free(stream);
}

void streams_free(struct table_state *table)
{
    list_each(link, spare, &table->streams)
    {
        remove_stream(container_of(link, struct stream, link));
    }
}

static struct shard *add_shard(struct stream_part *part, uint64_t first, uint64_t opened_ms)
{
    if (part->count == part->cap) {
        part->cap = part->cap ? part->cap * 2 : 2;
        part->shards = xrealloc(part->shards, sizeof(*part->shards) * part->cap);
    }
    part->shards[part->count] = (struct shard){.first = first, .opened_ms = opened_ms};
    return &part->shards[part->count++];
}

/* ---- Rows ---- */

static void put_stream(struct region *region, struct batch *batch, const struct stream *stream)
{
    struct buf *value = &region->log_scratch;
    uint32_t count = stream->table->d.table.partition_count;
    buf_reset(value);
    buf_append_u8(value, ROW_FORMAT);
    buf_append_u8(value, (uint8_t)stream->view);
    buf_append_varint(value, stream->off_ms);
    buf_append_varint(value, count);
    for (uint32_t i = 0; i < count; i++) {
        buf_append_varint(value, stream->parts[i].first);
        buf_append_varint(value, stream->parts[i].last);
    }
    store_batch_put(
        &batch->bytes,
        keyspace_stream(&region->key_scratch, stream->table->d.table.number, stream->label_ms),
        buf_view(value));
}

static bool take_parts(struct stream *stream, struct bytes *from)
{
    for (uint32_t i = 0; i < stream->table->d.table.partition_count; i++) {
        struct stream_part *part = &stream->parts[i];
        if (!bytes_take_varint(from, &part->first) || !bytes_take_varint(from, &part->last) ||
            part->first == 0)
            return false;
        add_shard(part, part->first, stream->label_ms)->shown = true;
    }
    return from->len == 0;
}

bool stream_take(struct table_state *table, struct bytes key, struct bytes value)
{
    uint64_t label_ms, off_ms, count;
    uint8_t format, view;
    if (table->stream || !bytes_take_be64(&key, &label_ms) || key.len != 0 ||
        !bytes_take_u8(&value, &format) || format != ROW_FORMAT || !bytes_take_u8(&value, &view) ||
        view == STREAM_NONE || view > STREAM_BOTH || !bytes_take_varint(&value, &off_ms) ||
        !bytes_take_varint(&value, &count) || count != table->d.table.partition_count)
        return false;
    struct stream *stream = add(table, label_ms, (enum stream_view)view);
    stream->off_ms = off_ms;
    stream->shown = true;
    stream->shown_off = off_ms != 0;
    if (off_ms == 0)
        table->stream = stream;
    return take_parts(stream, &value);
}

/* The stream that a shard's row belongs to. */
static struct stream *owner_of(struct table_state *table, uint32_t partition, uint64_t first)
{
    for (struct list *link = table->streams.next; link != &table->streams; link = link->next) {
        struct stream *stream = container_of(link, struct stream, link);
        const struct stream_part *part = &stream->parts[partition];
        if (first > part->first && (stream->off_ms == 0 || first <= part->last + 1))
            return stream;
    }
    return NULL;
}

bool stream_take_shard(struct table_state *table, struct bytes key, struct bytes value)
{
    uint16_t partition;
    uint64_t first, opened_ms;
    uint8_t format;
    if (!bytes_take_be16(&key, &partition) || partition >= table->d.table.partition_count ||
        !bytes_take_be64(&key, &first) || key.len != 0 || !bytes_take_u8(&value, &format) ||
        format != ROW_FORMAT || !bytes_take_varint(&value, &opened_ms) || value.len != 0)
        return false;
    struct stream *stream = owner_of(table, partition, first);
    /* A stream of release 0.1.0 that is still on. */
    if (!stream && !table->stream && table->d.table.stream != STREAM_NONE) {
        stream_start(table);
        stream = table->stream;
    }
    if (!stream)
        return false;
    add_shard(&stream->parts[partition], first, opened_ms)->shown = true;
    return true;
}

void stream_start(struct table_state *table)
{
    if (!table->stream && !table->d.dropped && !table->witness &&
        table->d.table.stream != STREAM_NONE) {
        struct stream *stream = add(table, table->d.table.stream_wall_ms, table->d.table.stream);
        stream->shown = true;
        for (uint32_t i = 0; i < table->d.table.partition_count; i++) {
            stream->parts[i].first = 1;
            add_shard(&stream->parts[i], 1, stream->label_ms)->shown = true;
        }
        table->stream = stream;
    }
    change_follow(table);
}

/* ---- On and off ---- */

static uint64_t latest_label(const struct table_state *table, const char *name)
{
    uint64_t latest = 0;
    if (strcmp(table->d.table.name, name) != 0)
        return 0;
    if (!list_empty(&table->streams))
        latest = container_of(table->streams.prev, struct stream, link)->label_ms;
    return latest > table->d.table.stream_wall_ms ? latest : table->d.table.stream_wall_ms;
}

/* The time, or one above all labels that streams of the name have had. */
static uint64_t new_label(const struct region *region, const char *name)
{
    uint64_t label_ms = region->wall_ms;
    for (uint32_t i = 0; i < region->table_count; i++) {
        uint64_t latest = latest_label(region->tables[i], name);
        label_ms = latest >= label_ms ? latest + 1 : label_ms;
    }
    for (const struct list *link = region->erasing.next; link != &region->erasing;
         link = link->next) {
        uint64_t latest = latest_label(container_of(link, struct table_state, link), name);
        label_ms = latest >= label_ms ? latest + 1 : label_ms;
    }
    return label_ms;
}

static void switch_off(struct region *region, struct batch *batch, struct stream *stream)
{
    struct table_state *table = stream->table;
    stream->off_ms = region->wall_ms > 0 ? region->wall_ms : 1;
    for (uint32_t i = 0; i < table->d.table.partition_count; i++) {
        stream->parts[i].last = table->partitions[i].meta.history_last;
        if (stream->parts[i].last + 1 < stream->parts[i].first)
            stream->parts[i].last = stream->parts[i].first - 1;
    }
    table->stream = NULL;
    history_due_in_a_day(region);
    put_stream(region, batch, stream);
    note(batch, (struct stream_step){.kind = STEP_STREAM_OFF, .stream = stream});
}

static void switch_on(struct region *region, struct batch *batch, struct table_state *table,
                      uint64_t label_ms, enum stream_view view)
{
    struct stream *stream = add(table, label_ms, view);
    for (uint32_t i = 0; i < table->d.table.partition_count; i++) {
        stream->parts[i].first = table->partitions[i].meta.history_last + 1;
        add_shard(&stream->parts[i], stream->parts[i].first, label_ms);
    }
    table->stream = stream;
    put_stream(region, batch, stream);
    note(batch, (struct stream_step){.kind = STEP_STREAM_ON, .stream = stream});
}

void stream_switch(struct region *region, struct batch *batch, struct table_state *table,
                   struct description *next)
{
    struct stream *stream = table->stream;
    enum stream_view view = next->dropped ? STREAM_NONE : next->table.stream;
    if (table->witness)
        return;
    if (stream && stream->view == view) {
        next->table.stream_wall_ms = stream->label_ms;
        return;
    }
    if (stream)
        switch_off(region, batch, stream);
    if (view != STREAM_NONE) {
        next->table.stream_wall_ms = new_label(region, next->table.name);
        switch_on(region, batch, table, next->table.stream_wall_ms, view);
    }
    change_follow(table);
}

/* ---- Shards ---- */

static void open_shard(struct region *region, struct batch *batch, struct stream *stream,
                       uint32_t partition, uint64_t number)
{
    struct stream_part *part = &stream->parts[partition];
    uint64_t before_ms = part->shards[part->count - 1].opened_ms;
    uint64_t opened_ms = region->wall_ms > before_ms ? region->wall_ms : before_ms + 1;
    add_shard(part, number, opened_ms);
    history_due_in_a_day(region);
    struct buf *value = &region->log_scratch;
    buf_reset(value);
    buf_append_u8(value, ROW_FORMAT);
    buf_append_varint(value, opened_ms);
    store_batch_put(
        &batch->bytes,
        keyspace_shard(&region->key_scratch, stream->table->d.table.number, partition, number),
        buf_view(value));
    note(batch, (struct stream_step){
                    .kind = STEP_SHARD, .stream = stream, .partition = partition, .first = number});
}

/* Whether another shard may follow the last before a record of this number. */
static bool can_follow(const struct stream_part *part, uint64_t number)
{
    return part->count < STREAM_SHARDS_MAX && number > part->shards[part->count - 1].first;
}

uint32_t stream_range_count(const struct partition *partition, uint64_t first)
{
    const struct cuts *cuts = partition->cuts;
    uint32_t count = 1;
    while (cuts && count < cuts->emitted && cuts->at[count].since <= first)
        count++;
    return count;
}

void stream_fork(struct region *region, struct batch *batch, struct partition *partition,
                 uint64_t first)
{
    struct stream *stream = partition->table->stream;
    const struct stream_part *part = &stream->parts[partition->index];
    if (can_follow(part, first) &&
        stream_range_count(partition, first) >
            stream_range_count(partition, part->shards[part->count - 1].first))
        open_shard(region, batch, stream, partition->index, first);
}

void stream_advance(struct region *region, struct batch *batch, struct partition *partition,
                    uint64_t number)
{
    struct stream *stream = partition->table->stream;
    const struct stream_part *part = &stream->parts[partition->index];
    uint64_t opened_ms = part->shards[part->count - 1].opened_ms;
    if (region->wall_ms >= SHARD_MS && region->wall_ms - SHARD_MS >= opened_ms &&
        can_follow(part, number))
        open_shard(region, batch, stream, partition->index, number);
    if (partition->cuts)
        stream_fork(region, batch, partition, number + 1);
}

bool stream_can_split(const struct stream *stream, uint32_t partition)
{
    uint64_t last = stream->table->partitions[partition].meta.history_last;
    return can_follow(&stream->parts[partition], last + 1);
}

void stream_split(struct region *region, struct table_state *table)
{
    struct batch *batch = NULL;
    for (uint32_t i = 0; table->stream && i < table->d.table.partition_count; i++) {
        if (!stream_can_split(table->stream, i))
            continue;
        if (!batch)
            batch = batch_begin(region, NULL, NULL, NULL);
        open_shard(region, batch, table->stream, i, table->partitions[i].meta.history_last + 1);
    }
    if (batch)
        batch_emit(region, batch);
}

/* ---- Batches that end ---- */

static struct stream_step *take_step(struct batch *batch)
{
    struct stream_step *step = batch->steps;
    if (step)
        batch->steps = step->next;
    return step;
}

void stream_steps_kept(struct batch *batch)
{
    for (struct stream_step *step; (step = take_step(batch)); free(step)) {
        struct stream *stream = step->stream;
        switch (step->kind) {
        case STEP_STREAM_ON:
            stream->shown = true;
            for (uint32_t i = 0; i < stream->table->d.table.partition_count; i++)
                stream->parts[i].shards[0].shown = true;
            break;
        case STEP_STREAM_OFF:
            stream->shown_off = true;
            break;
        case STEP_SHARD: {
            struct stream_part *part = &stream->parts[step->partition];
            uint32_t at = part->count - 1;
            while (part->shards[at].first != step->first)
                at--;
            part->shards[at].shown = true;
            break;
        }
        }
    }
}

void stream_steps_undone(struct region *region, struct batch *batch)
{
    (void)region;
    for (struct stream_step *step; (step = take_step(batch)); free(step)) {
        struct stream *stream = step->stream;
        struct table_state *table = stream->table;
        switch (step->kind) {
        case STEP_STREAM_ON:
            remove_stream(stream);
            break;
        case STEP_STREAM_OFF:
            stream->off_ms = 0;
            for (uint32_t i = 0; i < table->d.table.partition_count; i++)
                stream->parts[i].last = 0;
            table->stream = stream;
            break;
        case STEP_SHARD: {
            struct stream_part *part = &stream->parts[step->partition];
            check(part->shards[part->count - 1].first == step->first);
            part->count--;
            break;
        }
        }
        change_follow(table);
    }
}

/* ---- What clients see ---- */

/* Of the Region's clock; one that was set back keeps things longer. */
static bool too_old(const struct region *region, uint64_t ended_ms)
{
    return region->wall_ms >= STREAM_KEPT_MS && region->wall_ms - STREAM_KEPT_MS >= ended_ms;
}

bool stream_seen(const struct region *region, const struct stream *stream)
{
    return stream->shown && !(stream->shown_off && too_old(region, stream->off_ms));
}

bool stream_shard_view(const struct region *region, const struct stream *stream, uint32_t partition,
                       uint32_t index, struct shard_view *ret)
{
    const struct stream_part *part = &stream->parts[partition];
    const struct shard *shard = &part->shards[index];
    const struct shard *next = index + 1 < part->count ? shard + 1 : NULL;
    if (!shard->shown || (next && next->shown && too_old(region, next->opened_ms)))
        return false;
    uint64_t durable = stream->table->partitions[partition].history_durable;
    *ret = (struct shard_view){.shard = shard};
    ret->closed = (next && next->shown) || stream->shown_off;
    ret->last = next && next->shown ? next->first - 1 : stream->shown_off ? part->last : durable;
    if (ret->last < shard->first)
        ret->last = shard->first - 1;
    return true;
}

/* ---- What is too old ---- */

/* When the row of a shard may go; UINT64_MAX if that is not known yet. Its child names it as the
 * parent, and the child is listed until a day after the grandchild was opened. */
static uint64_t shard_due_ms(const struct stream_part *part, uint32_t index)
{
    uint32_t grandchild = index + 2;
    if (grandchild >= part->count || !part->shards[grandchild].shown)
        return UINT64_MAX;
    return part->shards[grandchild].opened_ms + STREAM_KEPT_MS;
}

uint64_t stream_due_ms(const struct stream *stream)
{
    uint64_t due_ms = UINT64_MAX;
    if (stream->off_ms != 0)
        return stream->off_ms + STREAM_KEPT_MS;
    for (uint32_t i = 0; i < stream->table->d.table.partition_count; i++) {
        uint64_t shard_ms = shard_due_ms(&stream->parts[i], 1);
        due_ms = shard_ms < due_ms ? shard_ms : due_ms;
    }
    return due_ms;
}

static void delete_shard(struct region *region, struct batch *batch, const struct stream *stream,
                         uint32_t partition, uint32_t index)
{
    store_batch_delete(&batch->bytes,
                       keyspace_shard(&region->key_scratch, stream->table->d.table.number,
                                      partition, stream->parts[partition].shards[index].first));
}

/* How many shards behind the first of the window are too old. That one has no row, so it stays. */
static uint32_t old_shards(const struct region *region, const struct stream_part *part)
{
    uint32_t count = 0;
    while (shard_due_ms(part, count + 1) <= region->wall_ms)
        count++;
    return count;
}

void stream_expire(struct region *region, struct stream *stream, bool whole, batch_done *done)
{
    struct table_state *table = stream->table;
    struct batch *batch = batch_begin(region, NULL, done, stream);
    whole |= stream->shown_off && too_old(region, stream->off_ms);
    batch->owner_seq = whole;
    table->users++;
    for (uint32_t i = 0; i < table->d.table.partition_count; i++) {
        struct stream_part *part = &stream->parts[i];
        part->expiring = whole ? part->count - 1 : old_shards(region, part);
        for (uint32_t j = 1; j <= part->expiring; j++)
            delete_shard(region, batch, stream, i, j);
    }
    if (whole)
        store_batch_delete(&batch->bytes, keyspace_stream(&region->key_scratch,
                                                          table->d.table.number, stream->label_ms));
    batch_emit(region, batch);
}

void stream_expired(struct region *region, const struct batch *batch, bool durable)
{
    struct stream *stream = batch->owner;
    struct table_state *table = stream->table;
    bool whole = batch->owner_seq != 0;
    if (durable && whole)
        remove_stream(stream);
    for (uint32_t i = 0; durable && !whole && i < table->d.table.partition_count; i++) {
        struct stream_part *part = &stream->parts[i];
        part->count -= part->expiring;
        memmove(part->shards + 1, part->shards + 1 + part->expiring,
                sizeof(*part->shards) * (part->count - 1));
    }
    table_release(region, table);
}
