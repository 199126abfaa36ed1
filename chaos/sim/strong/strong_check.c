/* SPDX-License-Identifier: Apache-2.0 */
/* The judge of what is on the disks. It decodes the rows of every batch as it is handed over and as
 * it becomes durable, so it does not depend on what a region core believes. */

#include <inttypes.h>

#include "chaos/sim/core/cluster.h"
#include "chaos/sim/core/derived.h"
#include "chaos/sim/core/zone_load.h"
#include "chaos/sim/strong/strong_internal.h"
#include "conflict/base/alloc.h"
#include "conflict/base/array.h"
#include "conflict/base/check.h"
#include "conflict/base/hash.h"
#include "conflict/record.h"
#include "region/item/key.h"
#include "region/strong/strong_rows.h"

/* ---- Books ---- */

struct strong_writer *strong_writer_at(struct strong_run *run, uint64_t writer)
{
    while (writer >= run->writer_count)
        *array_add(run->writers, run->writer_count, run->writer_cap) = (struct strong_writer){0};
    return &run->writers[writer];
}

static struct strong_slot *slot_at(struct strong_run *run, uint32_t partition, uint64_t index)
{
    struct strong_log *log = &run->logs[partition];
    check(index > 0 && index < 1000000);
    while (log->count < index)
        *array_add(log->slots, log->count, log->cap) = (struct strong_slot){0};
    return &log->slots[index - 1];
}

static uint64_t hash_of(struct bytes key, struct bytes item)
{
    uint64_t hash = XXH3_64bits_withSeed(item.at, item.len, XXH3_64bits(key.at, key.len));
    return hash ? hash : 1;
}

static uint32_t count_nodes(uint32_t nodes)
{
    return (uint32_t)__builtin_popcount(nodes);
}

/* ---- Log rows ---- */

static struct strong_seen *seen_at(struct strong_slot *slot, uint64_t term)
{
    for (uint32_t i = 0; i < slot->count; i++) {
        if (slot->seen[i].term == term)
            return &slot->seen[i];
    }
    /* The oldest term is the least likely to be asked for. */
    if (slot->count == TERMS_MAX) {
        memmove(slot->seen, slot->seen + 1, (TERMS_MAX - 1) * sizeof(*slot->seen));
        slot->count--;
    }
    struct strong_seen *seen = &slot->seen[slot->count++];
    *seen = (struct strong_seen){.term = term};
    return seen;
}

static void note_index(struct strong_writer *writer, uint32_t partition, uint64_t index)
{
    writer->partition = partition;
    for (uint32_t i = 0; i < writer->index_count; i++) {
        if (writer->indexes[i] == index)
            return;
    }
    if (writer->index_count == TERMS_MAX)
        memmove(writer->indexes, writer->indexes + 1, (TERMS_MAX - 1) * sizeof(*writer->indexes));
    else
        writer->index_count++;
    writer->indexes[writer->index_count - 1] = index;
}

/* An entry is on a disk. That it has been on two is what counts: what two members have lost since,
 * the run allows no more than one to lose. */
static void note_entry(struct strong_run *run, uint32_t node, uint32_t partition,
                       const struct consensus_entry *entry)
{
    struct strong_seen *seen = seen_at(slot_at(run, partition, entry->index), entry->term);
    seen->nodes |= (uint32_t)1 << node;
    struct strong_payload payload;
    /* A witness keeps the entry without its payload once both data members have it. */
    if (entry->kind != CONSENSUS_WRITE || entry->payload.len == 0 ||
        !strong_payload_decode(entry->payload, &payload))
        return;
    uint64_t *first_seal = &run->logs[partition].first_seal;
    if (payload.kind == STRONG_SEAL && (*first_seal == 0 || entry->index < *first_seal))
        *first_seal = entry->index;
    if (!strong_payload_writes(&payload))
        return;
    seen->item_hash = hash_of(payload.key, payload.item);
    if (sim_strong_item(payload.item, NULL, &seen->writer))
        note_index(strong_writer_at(run, seen->writer), partition, entry->index);
}

static void note_log_row(struct strong_run *run, uint32_t node, struct bytes row_key,
                         struct bytes value)
{
    struct sim_row_key key = sim_store_parse_key(row_key);
    uint32_t epoch;
    uint64_t index;
    bool whole =
        key.whole && bytes_take_be32(&key.rest, &epoch) && bytes_take_be64(&key.rest, &index);
    check(whole);
    check(key.partition < PARTITIONS_MAX);
    struct strong_log *log = &run->logs[key.partition];
    struct strong_log_row row;
    if (epoch < log->epoch)
        return;
    if (epoch > log->epoch) {
        log->epoch = epoch;
        log->history_begin = log->first_seal = log->count = 0;
    }
    if (!strong_log_decode(index, value, &row)) {
        strong_violate(run, "a row of the log cannot be read", "node %u", node);
        return;
    }
    for (struct consensus_entry entry; strong_log_take(&row, &entry);)
        note_entry(run, node, key.partition, &entry);
}

/* ---- Item rows ---- */

static void note_item(struct strong_run *run, uint32_t node, struct bytes row_key,
                      struct bytes value, bool durable)
{
    struct bytes key = sim_store_item_key(row_key);
    struct record record;
    int64_t number;
    uint64_t writer;
    if (!record_decode_body(value, &record)) {
        strong_violate(run, "a row of an item cannot be read", "node %u", node);
        return;
    }
    if (record.kind != RECORD_PUT)
        return;
    if (!sim_strong_item(record.item, &number, &writer)) {
        strong_violate(run, "a stored item is none of the workload", "node %u", node);
        return;
    }
    if (record.version.hlc == record.version.seq) {
        uint32_t partition = key_partition(key, run->cluster.config.partitions_per_table);
        struct strong_slot *slot = slot_at(run, partition, record.version.seq);
        uint64_t hash = hash_of(key, record.item);
        bool on_two = false;
        for (uint32_t i = 0; i < slot->count; i++)
            on_two |= slot->seen[i].item_hash == hash && count_nodes(slot->seen[i].nodes) >= 2;
        if (!on_two)
            strong_violate(run, "an item was written before its entry was on two disks",
                           "node %u, partition %u, index %" PRIu64, node, partition,
                           record.version.seq);
        if (slot->item_hash && slot->item_hash != hash)
            strong_violate(run, "two members wrote different items for one index",
                           "node %u, partition %u, index %" PRIu64, node, partition,
                           record.version.seq);
        slot->item_hash = hash;
    }
    if (!durable)
        return;
    struct strong_writer *by = strong_writer_at(run, writer);
    if (by->refused)
        strong_violate(run, "a refused write is done all the same", "writer %" PRIu64, writer);
    if (by->applied && by->number != number)
        strong_violate(run, "two members hold different items of one writer", "writer %" PRIu64,
                       writer);
    by->applied = true;
    by->number = number;
}

/* All members begin the history behind the same entry. */
static void note_begin(struct strong_run *run, uint32_t node, uint32_t partition,
                       const struct partition_meta *meta)
{
    const struct table *table = strong_table(run, node);
    uint64_t *begin = &run->logs[partition].history_begin;
    if (run->phase != PHASE_STRONG || !table || table->mode != TABLE_STRONG)
        return;
    if (*begin == 0)
        *begin = meta->history_begin;
    if (meta->applied_index >= *begin && meta->history_begin != *begin)
        strong_violate(run, "members begin their histories behind different entries",
                       "node %u, partition %u: %" PRIu64 ", not %" PRIu64, node, partition,
                       meta->history_begin, *begin);
}

static void note_partition(struct strong_run *run, uint32_t node, struct bytes row_key,
                           struct bytes value)
{
    struct sim_row_key key = sim_store_parse_key(row_key);
    uint32_t table = key.table, partition = key.partition;
    struct partition_meta meta;
    check(key.whole && partition_meta_decode(value, &meta));
    check(partition < PARTITIONS_MAX);
    if (run->cluster.zones && table == zone_load_find_probed(run->cluster.nodes[node].store))
        return;
    if (table < run->numbers[node])
        return; /* a deleted table's row is still written while its history is kept */
    if (table != run->numbers[node]) { /* made anew */
        run->numbers[node] = table;
        memset(run->applied[node], 0, sizeof(run->applied[node]));
    }
    uint64_t *applied = &run->applied[node][partition];
    if (meta.applied_index < *applied && meta.applied_index != 0)
        strong_violate(run, "an applied index moved back",
                       "node %u, partition %u, from %" PRIu64 " to %" PRIu64, node, partition,
                       *applied, meta.applied_index);
    if (meta.sealed && meta.applied_index != 0 &&
        meta.applied_index < run->logs[partition].first_seal)
        strong_violate(run, "a partition is sealed before the entry of its seal",
                       "node %u, partition %u, index %" PRIu64, node, partition,
                       meta.applied_index);
    *applied = meta.applied_index;
    note_begin(run, node, partition, &meta);
}

void strong_persisted(void *context, uint32_t node, struct bytes batch, bool durable)
{
    struct strong_run *run = context;
    enum store_operation operation;
    struct bytes key, value;
    while (store_batch_take(&batch, &operation, &key, &value)) {
        if (operation == STORE_DELETE)
            continue;
        if (key.at[0] == KEYSPACE_STRONG_LOG && durable)
            note_log_row(run, node, key, value);
        else if (key.at[0] == KEYSPACE_ITEM)
            note_item(run, node, key, value, durable);
        else if (key.at[0] == KEYSPACE_PARTITION && durable)
            note_partition(run, node, key, value);
    }
}

void strong_disk_lost(struct strong_run *run, uint32_t node)
{
    run->numbers[node] = 0;
    memset(run->applied[node], 0, sizeof(run->applied[node]));
}

void strong_check_done(struct strong_run *run, const struct sim_strong_part *part)
{
    if (part->linear.kind == LINEAR_DELETE)
        return; /* a deletion's entry does not name its writer */
    const struct strong_writer *writer = strong_writer_at(run, part->writer);
    for (uint32_t i = 0; i < writer->index_count; i++) {
        const struct strong_slot *slot = slot_at(run, writer->partition, writer->indexes[i]);
        for (uint32_t j = 0; j < slot->count; j++) {
            if (slot->seen[j].writer == part->writer && count_nodes(slot->seen[j].nodes) >= 2)
                return;
        }
    }
    strong_violate(run, "a client was answered before its write was on two disks",
                   "writer %" PRIu64, part->writer);
}

/* ---- The end ---- */

static struct store_rows rows_of(struct strong_run *run, uint32_t node, enum keyspace_tag tag)
{
    return sim_store_table_rows(run->cluster.nodes[node].store, tag,
                                strong_table(run, node)->number);
}

static bool same_rows(const struct store_rows *a, const struct store_rows *b)
{
    bool same = a->count == b->count;
    for (uint32_t i = 0; same && i < a->count; i++) /* the table's number is each Region's own */
        same = bytes_equal(sim_store_item_key(a->at[i].key), sim_store_item_key(b->at[i].key)) &&
               bytes_equal(a->at[i].value, b->at[i].value);
    return same;
}

static const char *behind(const struct strong_run *run, uint32_t node)
{
    const struct region *core = run->cluster.nodes[node].core;
    for (uint32_t i = 0; i < region_group_count(core); i++) {
        struct region_group group = region_group_at(core, i);
        if (group.commit != group.last || group.applied != group.last || group.pending > 0)
            return "a member does not come to the end of its log";
        if (run->applied[node][group.partition] != group.applied)
            return "an applied index does not become durable";
    }
    return NULL;
}

const char *strong_miscount(struct strong_run *run, uint32_t node)
{
    uint64_t items[PARTITIONS_MAX] = {0}, sizes[PARTITIONS_MAX] = {0}, all = 0;
    struct store_rows rows = rows_of(run, node, KEYSPACE_ITEM);
    for (uint32_t i = 0; i < rows.count; i++) {
        struct bytes key = sim_store_item_key(rows.at[i].key);
        uint32_t partition = key_partition(key, run->cluster.config.partitions_per_table);
        struct record record;
        if (!record_decode_body(rows.at[i].value, &record) || record.kind != RECORD_PUT)
            return "a row is no item";
        items[partition]++;
        sizes[partition] += item_size(record.item);
        all++;
    }
    rows = rows_of(run, node, KEYSPACE_PARTITION);
    for (uint32_t i = 0; i < rows.count; i++) {
        struct partition_meta meta;
        uint32_t partition = sim_store_parse_key(rows.at[i].key).partition;
        check(partition_meta_decode(rows.at[i].value, &meta));
        if (meta.items != items[partition] || meta.bytes != sizes[partition]) {
            trace_emit(&run->cluster.config.trace, TRACE_DEBUG,
                       "node %u counts %" PRIu64 " items of partition %u, and has %" PRIu64, node,
                       meta.items, partition, items[partition]);
            return "a partition's counts are not those of its rows";
        }
    }
    return strong_table(run, node)->item_count == all ? NULL : "a table's count is wrong";
}

const char *strong_difference(struct strong_run *run)
{
    uint32_t first = run->data[0];
    for (uint32_t i = 0; i < run->data_count; i++) {
        uint32_t node = run->data[i];
        const char *wrong = behind(run, node);
        if (!wrong)
            wrong = strong_miscount(run, node);
        if (!wrong)
            wrong = derived_unrest(&run->cluster, node, derived_index_unrest);
        if (wrong)
            return wrong;
        for (uint32_t p = 0; p < run->cluster.config.partitions_per_table; p++) {
            if (run->applied[node][p] != run->applied[first][p])
                return "members do not come to the same index";
        }
        struct store_rows theirs = rows_of(run, first, KEYSPACE_ITEM);
        struct store_rows own = rows_of(run, node, KEYSPACE_ITEM);
        if (node != first && !same_rows(&own, &theirs))
            return "members hold different items at the same index";
    }
    return NULL;
}

void strong_check_deinit(struct strong_run *run)
{
    for (uint32_t i = 0; i < PARTITIONS_MAX; i++)
        free(run->logs[i].slots);
    free(run->writers);
    free(run->records);
}
