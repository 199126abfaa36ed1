/* SPDX-License-Identifier: Apache-2.0 */
/* The history of items, judged batch by batch: one record for each visible change and none else, in
 * the batch of that change, with the item as it was before; numbers without gaps; and records leave
 * at the front only. So whoever folds a stream gets the table. Members of a strong table have equal
 * records in equal order: each record must follow the one that it follows elsewhere.
 *
 *      batch:  record  item   record  item   item (the same as before)   ...   meta of the
 * partition
 *              `--- match ---' `--- match ---' `--- no record ---'              last number, first
 */

#include "chaos/sim/core/cluster.h"
#include "chaos/sim/core/derived.h"
#include "conflict/base/check.h"
#include "region/data/history.h"
#include "region/item/key.h"

/* What the store says of a table before the batch. */
struct place {
    uint32_t table;
    uint32_t partition; /* UINT32_MAX: meta has not been read */
    bool kept;          /* changes are recorded, once the history has begun */
    bool streams;       /* the table has a stream here */
    bool on_demand;     /* strong: an entry of each log begins the history */
    bool creating;      /* the member is: it copies items, and copies have no record */
    /* A snapshot is coming in. Its last rows may be copies, too: they were on their way when the
     * store came to say that the member has been created. */
    bool filling;
    uint32_t partition_count;
    uint32_t epoch; /* strong: of its groups; 0: it is not strong */
    bool was_strong;
    uint8_t group_id[TABLE_ID_LEN];
    /* A strong member whose items may be newer than its applied index, as a snapshot came in. The
     * snapshot brings the records, and the log writes the items again. */
    bool behind;
    uint64_t lost; /* history_lost after the batch */
    struct partition_meta meta;
};

struct judge {
    struct derived_batch *batch;
    uint32_t at;        /* the row that is being judged */
    struct place place; /* of the row before; only transactions write to several partitions */
    bool placed;
    bool pending; /* a record whose item has not come yet */
    struct history_record record;
    uint64_t last;  /* number of the last record */
    uint64_t first; /* of the first that is left */
};

static bool is_creating(const struct description *d, uint16_t region)
{
    for (uint32_t i = 0; i < d->member_count; i++) {
        if (d->members[i].region == region)
            return d->members[i].state == MEMBER_CREATING;
    }
    return false;
}

static bool has_begun(const struct place *place)
{
    const struct partition_meta *meta = &place->meta;
    return !place->on_demand ||
           (meta->history_begin > 0 && meta->applied_index >= meta->history_begin);
}

/* A transaction comes back to a partition: what it has done there so far. */
static void count_seen(struct judge *judge)
{
    struct buf prefix cleanup(buf_deinit) = {0};
    keyspace_history(&prefix, judge->place.table, judge->place.partition, 0);
    prefix.len -= sizeof(uint64_t);
    for (uint32_t i = 0; i < judge->at; i++) {
        const struct derived_row *row = &judge->batch->rows[i];
        if (!bytes_starts_with(row->key, buf_view(&prefix)))
            continue;
        judge->last += row->new.len > 0;
        judge->first += row->new.len == 0;
    }
}

static void read_meta(struct judge *judge)
{
    struct place *place = &judge->place;
    struct buf key cleanup(buf_deinit) = {0};
    struct bytes value =
        derived_before(judge->batch, keyspace_partition(&key, place->table, place->partition));
    place->meta = (struct partition_meta){0};
    bool decoded = value.len == 0 || partition_meta_decode(value, &place->meta);
    check(decoded);
    judge->last = place->meta.history_last;
    judge->first = place->meta.history_last > 0 ? place->meta.history_first : 1;
    count_seen(judge);
    place->behind = place->meta.history_mark > place->meta.applied_index;
    /* The batch may be the one that brings the records. */
    struct partition_meta next;
    value = derived_after(judge->batch, keyspace_partition(&key, place->table, place->partition));
    if (value.len > 0 && partition_meta_decode(value, &next))
        place->behind |= next.history_mark > place->meta.history_mark;
    else
        next = place->meta;
    place->lost = next.history_lost;
    place->filling = place->meta.partial.count > 0 || next.partial.count > 0;
}

static bool read_table(struct judge *judge, uint32_t table)
{
    struct buf key cleanup(buf_deinit) = {0};
    cleanup(description_deinit) struct description d = {0};
    struct bytes value = derived_before(judge->batch, keyspace_table(&key, table));
    if (!derived_description(judge->batch, value, &d))
        return false;
    judge->place = (struct place){
        .table = table,
        .partition = UINT32_MAX,
        .streams = !d.dropped && d.table.stream != STREAM_NONE,
        .on_demand = strong_setup_runs(&d.strong) && d.strong.history_on_demand,
        .kept = !d.dropped && (d.table.stream != STREAM_NONE || strong_setup_runs(&d.strong)),
        .creating = is_creating(&d, judge->batch->cluster->nodes[judge->batch->node].region),
        .partition_count = d.table.partition_count,
        .epoch = strong_setup_runs(&d.strong) ? d.strong.epoch : 0,
        .was_strong = d.strong.epoch > 0,
    };
    memcpy(judge->place.group_id, d.table.group_id, TABLE_ID_LEN);
    return true;
}

/* False: there is no such table, so nothing can be said. */
static bool go_to_table(struct judge *judge, uint32_t table)
{
    if (!judge->placed || judge->place.table != table)
        judge->placed = read_table(judge, table);
    return judge->placed;
}

static bool go_to(struct judge *judge, uint32_t table, uint32_t partition)
{
    if (!go_to_table(judge, table))
        return false;
    if (judge->place.partition != partition) {
        judge->place.partition = partition;
        read_meta(judge);
    }
    return true;
}

/* ---- Strong tables ---- */

/* What a member has of an entry: its record, and the log index of the record before it. */
struct twin {
    bool found, has_before;
    struct history_record record;
    uint64_t before;
};

/* The number of the group's table in another node's store; 0: it has none. */
static uint32_t find_table(struct judge *judge, struct store *store)
{
    struct store_rows rows = sim_store_rows(store, KEYSPACE_TABLE);
    for (uint32_t i = 0; i < rows.count; i++) {
        cleanup(description_deinit) struct description d = {0};
        if (derived_description(judge->batch, rows.at[i].value, &d) && !d.dropped &&
            d.strong.epoch == judge->place.epoch &&
            memcmp(d.table.group_id, judge->place.group_id, TABLE_ID_LEN) == 0)
            return d.table.number;
    }
    return 0;
}

/* Looks from the newest record down, as the members are near each other. */
static struct twin find_twin(struct judge *judge, struct store *store, uint32_t table,
                             uint64_t log_index)
{
    enum { PAGE_ROWS = 32 };
    struct buf begin cleanup(buf_deinit) = {0}, end cleanup(buf_deinit) = {0};
    struct twin twin = {0};
    struct store_read read = {
        .range = true, .reverse = true, .rows_max = PAGE_ROWS, .bytes_max = UINT32_MAX};
    struct store_rows rows = {.more = true};
    read.begin = keyspace_history(&begin, table, judge->place.partition, 0);
    read.end = keyspace_history(&end, table, judge->place.partition, UINT64_MAX);
    while (rows.more) {
        check(store->ops->read(store, &read, &rows) == STORE_OK);
        for (uint32_t i = 0; i < rows.count; i++) {
            struct bytes value = bytes_copy(&judge->batch->memory, rows.at[i].value);
            struct history_record record;
            bool decoded = history_decode(value, &judge->batch->memory, &record);
            check(decoded);
            if (record.epoch != judge->place.epoch || record.log_index < log_index) {
                twin.has_before = record.epoch == judge->place.epoch;
                twin.before = record.log_index;
                return twin;
            }
            if (record.log_index > log_index)
                continue;
            twin.found = true;
            twin.record = record;
        }
        if (rows.count > 0)
            read.end = bytes_copy(&judge->batch->memory, rows.at[rows.count - 1].key);
    }
    return twin;
}

/* Another member that has a record of the same entry has the same one, behind the same one. */
static const char *judge_order(struct judge *judge, uint64_t number)
{
    const struct history_record *record = &judge->record;
    struct sim_cluster *cluster = judge->batch->cluster;
    struct buf key cleanup(buf_deinit) = {0};
    struct bytes value =
        derived_after(judge->batch, keyspace_history(&key, judge->place.table,
                                                     judge->place.partition, number - 1));
    struct history_record before;
    bool has_before = value.len > 0 && history_decode(value, &judge->batch->memory, &before) &&
                      before.epoch == judge->place.epoch;
    if (has_before && before.log_index >= record->log_index)
        return "records of a strong table are not in the order of its log";
    for (uint32_t i = 0; i < cluster->node_count; i++) {
        struct store *store = cluster->nodes[i].store;
        uint32_t table = i == judge->batch->node ? 0 : find_table(judge, store);
        if (table == 0)
            continue;
        struct twin twin = find_twin(judge, store, table, record->log_index);
        if (!twin.found)
            continue;
        if (!bytes_equal(twin.record.key, record->key) ||
            !bytes_equal(twin.record.new, record->new) ||
            !bytes_equal(twin.record.old, record->old))
            return "two members have unlike records of one entry";
        bool trimmed = cluster->config.history_bytes_max > 0 && twin.before <= judge->place.lost;
        if (twin.has_before && !trimmed && (!has_before || twin.before != before.log_index))
            return "a member lacks records that another has";
    }
    return NULL;
}

/* ---- Rows of a batch ---- */

static const char *judge_record(struct judge *judge, const struct derived_row *row)
{
    struct sim_row_key key = sim_store_parse_key(row->key);
    uint64_t number;
    if (!key.whole || !bytes_take_be64(&key.rest, &number))
        return "a record has a key that cannot be read";
    if (!go_to(judge, key.table, key.partition))
        return row->new.len > 0 ? "there is a record of a table that is gone" : NULL;
    if (row->new.len == 0) {
        if (number != judge->first)
            return "a record was removed that is not the oldest";
        judge->first++;
        return NULL;
    }
    if (judge->pending)
        return "there is a record of a change that did not take place";
    /* One that was strong stops when it hears that the store says so. */
    if (!judge->place.kept && !judge->place.was_strong)
        return "there is a record although nobody wants the history";
    if (row->old.len > 0 || number != judge->last + 1)
        return "the number of a record does not follow the one before it";
    if (!history_decode(row->new, &judge->batch->memory, &judge->record))
        return "a record cannot be read";
    judge->last = number;
    /* A record that a snapshot brings comes without its item. */
    judge->pending = !judge->place.behind;
    return judge->place.epoch > 0 ? judge_order(judge, number) : NULL;
}

static const char *judge_item(struct judge *judge, const struct derived_item *item)
{
    bool changed = !bytes_equal(item->old, item->new);
    if (judge->pending) {
        judge->pending = false;
        if (!changed || !bytes_equal(judge->record.key, item->key))
            return "there is a record of a change that did not take place";
        if (!bytes_equal(judge->record.old, item->old))
            return "a record does not hold the item that was there before";
        return bytes_equal(judge->record.new, item->new)
                   ? NULL
                   : "a record does not hold the item that is there now";
    }
    const struct place *place = &judge->place;
    if (!changed || !go_to_table(judge, item->table) || !place->kept || place->creating)
        return NULL;
    go_to(judge, item->table, key_partition(item->key, place->partition_count));
    return place->behind || place->filling || !has_begun(place) ? NULL
                                                                : "a visible change has no record";
}

/* What the partition says of its history must be true once the batch is in the store. */
static const char *judge_meta(struct judge *judge, const struct derived_row *row)
{
    struct sim_row_key key = sim_store_parse_key(row->key);
    struct partition_meta meta;
    if (!key.whole || row->new.len == 0 || !go_to(judge, key.table, key.partition))
        return NULL;
    if (!partition_meta_decode(row->new, &meta))
        return "the meta of a partition cannot be read";
    if (judge->place.streams && !has_begun(&judge->place))
        return "a member has a stream, and the others keep no history";
    if (judge->place.on_demand && meta.history_begin == 0 &&
        meta.history_last > judge->place.meta.history_last)
        return "there is a record although nobody wants the history";
    if (meta.history_last != judge->last)
        return "a partition does not know its last record";
    if (meta.history_last > 0 && meta.history_first != judge->first)
        return "a partition does not know its first record";
    return NULL;
}

/* The first shard of a stream has no row. The stream's row says where it begins. */
static uint64_t first_of_stream(struct bytes value, uint32_t partition)
{
    uint16_t format_and_view;
    uint64_t off_ms, count, first = 0, last;
    bool whole = bytes_take_be16(&value, &format_and_view) && bytes_take_varint(&value, &off_ms) &&
                 bytes_take_varint(&value, &count);
    for (uint32_t i = 0; whole && i <= partition; i++)
        whole = bytes_take_varint(&value, &first) && bytes_take_varint(&value, &last);
    check(whole);
    return first;
}

/* A cut between key ranges holds for the shards that begin at its `since` or later. Readers may
 * know each shard that is in the store, so the cut must lie behind the last one. */
static const char *judge_cut(struct derived_batch *batch, const struct derived_row *row)
{
    struct sim_row_key key = sim_store_parse_key(row->key);
    struct bytes value = row->new;
    uint16_t format_and_cause;
    uint64_t since;
    if (!key.whole || !bytes_take_be16(&value, &format_and_cause) ||
        !bytes_take_varint(&value, &since))
        return "a cut cannot be read";
    struct buf begin cleanup(buf_deinit) = {0}, end cleanup(buf_deinit) = {0};
    struct store_rows shards =
        derived_range(batch, keyspace_shard(&begin, key.table, key.partition, since),
                      keyspace_shard(&end, key.table, key.partition, UINT64_MAX));
    struct store_rows streams = derived_table_rows(batch, KEYSPACE_STREAM, key.table);
    bool changes = shards.count > 0;
    for (uint32_t i = 0; i < streams.count; i++)
        changes |= first_of_stream(streams.at[i].value, key.partition) >= since;
    return changes ? "a cut changes the keys of an open shard" : NULL;
}

const char *derived_history(struct derived_batch *batch)
{
    struct judge judge = {.batch = batch};
    const char *wrong = NULL;
    for (uint32_t i = 0; i < batch->row_count && !wrong; i++) {
        const struct derived_row *row = &batch->rows[i];
        struct derived_item item;
        judge.at = i;
        if (row->key.at[0] == KEYSPACE_HISTORY)
            wrong = judge_record(&judge, row);
        else if (row->key.at[0] == KEYSPACE_PARTITION)
            wrong = judge_meta(&judge, row);
        else if (row->key.at[0] == KEYSPACE_CUT && row->new.len > 0)
            wrong = judge_cut(batch, row);
        else if (derived_item(row, &item))
            wrong = judge_item(&judge, &item);
    }
    if (!wrong && judge.pending)
        wrong = "there is a record of a change that did not take place";
    return wrong;
}
