/* SPDX-License-Identifier: Apache-2.0 */
/* See cut.h. A row of the store:
 *
 *   10 | table | partition | ordinal    format u8 | cause u8 | since | key */

#include "region/data/cut.h"

#include "conflict/base/plant.h"
#include "region/data/stream.h"
#include "region/state/range_load.h"

enum { ROW_FORMAT = 1 };

uint32_t cut_ranges_emitted(const struct partition *partition)
{
    return partition->cuts ? partition->cuts->emitted : 1;
}

static struct partition *partition_with(const struct table_state *table, struct bytes key)
{
    return &table->partitions[key_partition(key, table->d.table.partition_count)];
}

static bool begins_range(const struct partition *partition, struct bytes key)
{
    uint32_t count = cut_ranges_emitted(partition);
    bool begins_partition =
        key.len == KEYSPACE_ROW_KEY_MIN && key_hash64(key) == range_hashes(partition, 1, 0).first;
    return begins_partition ||
           bytes_equal(key, range_first_key(partition, range_ordinal(partition, count, key)));
}

static bool can_cut(const struct partition *partition, struct bytes key)
{
    return cut_ranges_emitted(partition) < RANGES_MAX && !begins_range(partition, key);
}

static void append(struct partition *partition, struct cut cut, struct bytes key)
{
    if (!partition->cuts) {
        partition->cuts = xcalloc(1, sizeof(*partition->cuts));
        partition->cuts->durable = partition->cuts->emitted = 1;
    }
    buf_append_bytes(&cut.key, key);
    partition->cuts->at[partition->cuts->emitted++] = cut;
}

static void keep_next(struct partition *partition)
{
    uint32_t ordinal = partition->cuts->durable++;
    range_load_forget(partition,
                      range_ordinal(partition, ordinal, range_first_key(partition, ordinal)));
    partition->table->cut_count++;
}

/* ---- Cutting ---- */

static void end_cuts(struct region *region, struct table_state *table, uint64_t id, bool durable)
{
    for (uint32_t i = 0; i < table->d.table.partition_count; i++) {
        struct cuts *cuts = table->partitions[i].cuts;
        while (cuts && cuts->durable < cuts->emitted) {
            if (durable && cuts->at[cuts->durable].batch == id)
                keep_next(&table->partitions[i]);
            else if (!durable && cuts->at[cuts->emitted - 1].batch >= id)
                buf_deinit(&cuts->at[--cuts->emitted].key);
            else
                break;
        }
    }
    table_release(region, table);
}

static void take_end(struct region *region, const struct batch *batch, bool durable)
{
    end_cuts(region, batch->owner, batch->id, durable);
}

/* The `since` of a new cut: it lies above the first record of every generation. */
static uint64_t next_since(const struct partition *partition)
{
    const struct list *streams = &partition->table->streams;
    uint64_t since = partition->meta.history_last + 1;
    for (const struct list *link = streams->next; link != streams; link = link->next) {
        const struct stream_part *part =
            &container_of(link, struct stream, link)->parts[partition->index];
        uint64_t first = part->shards[part->count - 1].first;
        if (first >= since && !planted(PLANT_CUT_IN_OPEN_SHARD))
            since = first + 1;
    }
    return since;
}

bool cut_add(struct region *region, struct cutting *cutting, struct bytes key)
{
    struct table_state *table = cutting->table;
    struct partition *partition = partition_with(table, key);
    if (!can_cut(partition, key))
        return false;
    if (!cutting->batch) {
        cutting->batch = batch_begin(region, NULL, take_end, table);
        table->users++;
    }
    uint64_t since = next_since(partition);
    struct buf *value = &region->log_scratch;
    buf_reset(value);
    buf_append_u8(value, ROW_FORMAT);
    buf_append_u8(value, (uint8_t)cutting->cause);
    buf_append_varint(value, since);
    buf_append_bytes(value, key);
    store_batch_put(&cutting->batch->bytes,
                    keyspace_cut(&region->key_scratch, table->d.table.number, partition->index,
                                 cut_ranges_emitted(partition)),
                    buf_view(value));
    append(partition,
           (struct cut){.since = since, .batch = region->batch_last + 1, .cause = cutting->cause},
           key);
    cutting->made++;
    return true;
}

bool cut_halve(struct region *region, struct cutting *cutting, uint64_t shares)
{
    uint32_t before = cutting->made;
    for (uint32_t i = 0; i < cutting->table->d.table.partition_count; i++) {
        const struct partition *partition = &cutting->table->partitions[i];
        for (uint32_t j = 0, count = cut_ranges_emitted(partition); j < count; j++) {
            struct range_hashes hashes = range_hashes(partition, count, j);
            uint64_t span = hashes.last - hashes.first;
            uint8_t middle[sizeof(span)];
            if (span <= UINT64_MAX / shares)
                continue;
            be64_encode(middle, hashes.first + span / 2 + 1);
            cut_add(region, cutting, bytes_make(middle, sizeof(middle)));
        }
    }
    return cutting->made > before;
}

void cut_emit(struct region *region, struct cutting *cutting)
{
    struct table_state *table = cutting->table;
    if (!cutting->batch)
        return;
    for (uint32_t i = 0; table->stream && i < table->d.table.partition_count; i++) {
        struct partition *partition = &table->partitions[i];
        stream_fork(region, cutting->batch, partition, partition->meta.history_last + 1);
    }
    batch_emit(region, steal(&cutting->batch));
}

static void take_order_end(struct region *region, const struct batch *batch, bool durable)
{
    struct cut_order *order = batch->owner;
    order->outcome = durable ? CUT_DONE : CUT_DISK_FULL;
    end_cuts(region, order->state, batch->id, durable);
}

void cut_take_order(struct region *region, struct table_state *table, const struct region_input *in)
{
    struct cut_order *order = in->cut;
    if (!table || table->d.dropped || table->hidden || table->witness) {
        order->outcome = CUT_NO_TABLE;
        return;
    }
    /* An order that cuts nothing has a batch too, so that it waits for the same cut in flight. */
    struct cutting cutting = {.table = table,
                              .cause = CUT_COMMAND,
                              .batch = batch_begin(region, NULL, take_order_end, order)};
    table->users++;
    order->existed = in->bytes.len > 0 && begins_range(partition_with(table, in->bytes), in->bytes);
    if (in->bytes.len > 0)
        cut_add(region, &cutting, in->bytes);
    else
        cut_halve(region, &cutting, UINT64_MAX);
    order->state = table;
    order->made = cutting.made;
    cut_emit(region, &cutting);
}

/* ---- The start and the end ---- */

bool cut_take_row(struct region *region, struct table_state *table, const struct store_row *row)
{
    struct bytes value = row->value;
    uint64_t since;
    uint8_t format, cause;
    if (!table) {
        store_batch_delete(&region->orphan_cuts, row->key);
        return true;
    }
    if (!bytes_take_u8(&value, &format) || format != ROW_FORMAT || !bytes_take_u8(&value, &cause) ||
        cause >= CUT_CAUSES || !bytes_take_varint(&value, &since) ||
        value.len < KEYSPACE_ROW_KEY_MIN)
        return false;
    struct partition *partition = partition_with(table, value);
    if (!can_cut(partition, value) ||
        !bytes_equal(row->key, keyspace_cut(&region->key_scratch, table->d.table.number,
                                            partition->index, cut_ranges_emitted(partition))))
        return false;
    append(partition, (struct cut){.since = since, .cause = (enum cut_cause)cause}, value);
    keep_next(partition);
    return true;
}

void cut_start(struct region *region)
{
    if (region->orphan_cuts.len == 0)
        return;
    struct batch *batch = batch_begin(region, NULL, NULL, NULL);
    buf_append_bytes(&batch->bytes, buf_view(&region->orphan_cuts));
    batch_emit(region, batch);
}

void cut_erase(struct region *region, struct batch *batch, const struct table_state *table)
{
    for (uint32_t i = 0; i < table->d.table.partition_count; i++)
        for (uint32_t j = 1; j < cut_ranges_emitted(&table->partitions[i]); j++)
            store_batch_delete(&batch->bytes,
                               keyspace_cut(&region->key_scratch, table->d.table.number, i, j));
}

void cuts_free(struct table_state *table)
{
    for (uint32_t i = 0; i < table->d.table.partition_count; i++) {
        struct partition *partition = &table->partitions[i];
        for (uint32_t j = 1; j < cut_ranges_emitted(partition); j++)
            buf_deinit(&partition->cuts->at[j].key);
        free(partition->cuts);
        range_loads_free(partition);
    }
}
