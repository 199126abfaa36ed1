/* SPDX-License-Identifier: Apache-2.0 */
/* Entries of secondary indexes, and of Time to Live, judged batch by batch:
 *
 *   - an item that changes leaves no entry behind, and has the entries that it should have;
 *   - an entry that is written is that of its item;
 *   - a cursor that moves has passed no item without its entry;
 *   - the counts of an index move as its entries do.
 *
 * So an ACTIVE index equals the table in every durable state. While an index is ALLOCATING its
 * schema may not be in force yet, so entries may be missing. Rows of dropped indexes are not
 * judged.
 *
 * Operations in the queue of a table count as if they were carried out. A batch that carries some
 * out must change nothing by that measure. */

#include "chaos/sim/core/derived.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/record.h"
#include "region/data/index_delay.h"
#include "region/item/expiry.h"
#include "region/item/key.h"
#include "region/store/index_row.h"
#include "region/store/keyspace.h"

/* The queue of a table: operations on tag 21, in order. */
struct queue {
    struct bytes *at;
    uint32_t count;
};

/* One index of one table, as the batch leaves it. */
struct look {
    struct derived_batch *batch;
    struct queue queue_before, queue_after;
    uint32_t table, number;
    const struct schema *schema;
    const struct index_definition *index; /* NULL: of Time to Live */
    struct index_row before, after;       /* before: phase 0 if there was no row */
    int64_t entries, bytes;               /* by which the counts should move */
};

static struct bytes keep(struct derived_batch *batch, struct buf *from)
{
    struct bytes kept = bytes_copy(&batch->memory, buf_view(from));
    buf_deinit(from);
    return kept;
}

/* ---- The queue ---- */

static void add_operations(struct derived_batch *batch, struct queue *queue, uint32_t *cap,
                           struct bytes value)
{
    struct delayed_row row;
    bool whole = delayed_row_decode(value, &row);
    check(whole);
    queue->at = arena_grow(&batch->memory, queue->at, queue->count, cap, sizeof(*queue->at));
    queue->at[queue->count++] = row.operations;
}

/* Its rows come and go in the order of their numbers, which is that of their keys. */
static void take_queues(struct look *look)
{
    struct derived_batch *batch = look->batch;
    struct buf begin cleanup(buf_deinit) = {0}, end cleanup(buf_deinit) = {0};
    struct bytes from = keyspace_delayed(&begin, look->table, 0);
    struct bytes to = keyspace_delayed(&end, look->table + 1, 0);
    struct store_rows rows = derived_range(batch, from, to);
    uint32_t cap_before = 0, cap_after = 0;
    for (uint32_t i = 0; i < rows.count; i++) {
        add_operations(batch, &look->queue_before, &cap_before, rows.at[i].value);
        if (!derived_find(batch, rows.at[i].key))
            add_operations(batch, &look->queue_after, &cap_after, rows.at[i].value);
    }
    for (uint32_t i = 0; i < batch->row_count; i++) {
        const struct derived_row *row = batch->by_key[i];
        if (row->last && row->new.len > 0 && bytes_compare(row->key, from) >= 0 &&
            bytes_compare(row->key, to) < 0)
            add_operations(batch, &look->queue_after, &cap_after, row->new);
    }
}

/* What a key holds once the queue is carried out, if the store holds `stored` now. */
static struct bytes settle(const struct queue *queue, struct bytes key, struct bytes stored)
{
    for (uint32_t i = 0; i < queue->count; i++) {
        struct bytes rest = queue->at[i], at, value;
        enum store_operation operation;
        while (store_batch_take(&rest, &operation, &at, &value)) {
            if (bytes_equal(at, key))
                stored = value;
        }
    }
    return stored;
}

static struct bytes settled(const struct look *look, struct bytes key)
{
    return settle(&look->queue_after, key, derived_after(look->batch, key));
}

/* ---- An item's entry ---- */

struct entry {
    struct bytes key, item; /* the whole store key; empty: there is no entry */
};

static struct entry entry_of(const struct look *look, struct bytes row_key, struct bytes item)
{
    struct buf key cleanup(buf_deinit) = {0}, projected cleanup(buf_deinit) = {0}, whole = {0};
    struct entry entry = {0};
    bool there = item.len > 0;
    if (there && look->index)
        there = index_entry(look->schema, look->index, row_key, item, &key, &projected);
    else if (there)
        there = expiry_entry(look->schema, row_key, item, &key);
    if (there) {
        keyspace_index(&whole, look->table, look->number, buf_view(&key));
        entry.key = keep(look->batch, &whole);
        entry.item = bytes_copy(&look->batch->memory, buf_view(&projected));
    }
    return entry;
}

static bool is_stored(const struct look *look, struct entry entry)
{
    struct bytes item;
    return index_entry_decode(settled(look, entry.key), &item) && bytes_equal(item, entry.item);
}

/* ---- Items ---- */

static bool is_counted(const struct index_row *row, struct bytes key)
{
    return row->phase == INDEX_PHASE_ACTIVE ||
           (row->phase == INDEX_PHASE_BUILDING && bytes_compare(key, row->cursor) <= 0);
}

static void count(struct look *look, struct bytes key, struct entry old, struct entry new)
{
    if (old.key.len > 0 && is_counted(&look->before, key)) {
        look->entries--;
        look->bytes -= (int64_t)item_size(old.item);
    }
    if (new.key.len > 0 && is_counted(&look->after, key)) {
        look->entries++;
        look->bytes += (int64_t)item_size(new.item);
    }
}

static const char *check_item(struct look *look, const struct derived_item *item)
{
    struct entry old = entry_of(look, item->key, item->old);
    struct entry new = entry_of(look, item->key, item->new);
    count(look, item->key, old, new);
    if (old.key.len > 0 && !bytes_equal(old.key, new.key) && settled(look, old.key).len > 0)
        return "an index keeps the entry of an item that has left its place";
    /* Behind the cursor, an entry that stays as it is may be left to the build. */
    bool same = bytes_equal(old.key, new.key) && bytes_equal(old.item, new.item);
    bool due =
        is_counted(&look->after, item->key) || (look->after.phase == INDEX_PHASE_BUILDING && !same);
    if (new.key.len > 0 && due && !is_stored(look, new))
        return "an item is written without its entry in an index";
    return NULL;
}

/* Several changes of one item in a batch count as one. */
static const char *check_items(struct look *look)
{
    const struct derived_batch *batch = look->batch;
    struct bytes old = BYTES_NONE;
    for (uint32_t i = 0; i < batch->row_count; i++) {
        const struct derived_row *row = batch->by_key[i];
        struct derived_item item;
        if (!derived_item(row, &item) || item.table != look->table)
            continue;
        if (i == 0 || !bytes_equal(batch->by_key[i - 1]->key, row->key))
            old = item.old;
        item.old = old;
        const char *wrong = row->last ? check_item(look, &item) : NULL;
        if (wrong)
            return wrong;
    }
    return NULL;
}

/* ---- Entries ---- */

/* An entry of an index holds the key attributes of its item; `at` is the entry's own key. */
static struct bytes row_key_of(const struct look *look, struct bytes at, struct bytes item)
{
    const struct key_schema *key = &look->schema->key;
    uint64_t second;
    at = bytes_make(at.at + KEYSPACE_INDEX_PREFIX, at.len - KEYSPACE_INDEX_PREFIX);
    if (!look->index)
        return expiry_entry_decode(at, &second, &at) ? at : BYTES_NONE;
    struct buf to = {0};
    struct value value;
    if (item_find(item, bytes_text(key->hash_name), &value))
        key_write_hash(&to, value);
    if (key->has_range && item_find(item, bytes_text(key->range_name), &value))
        key_write_range(&to, value);
    return keep(look->batch, &to);
}

/* An entry that is written, now or for later. */
static const char *check_entry(struct look *look, struct bytes key, struct bytes value)
{
    struct derived_batch *batch = look->batch;
    struct bytes projected;
    struct record record;
    if (!index_entry_decode(value, &projected))
        return "an entry of an index cannot be read";
    struct buf at cleanup(buf_deinit) = {0};
    struct bytes row_key = row_key_of(look, key, projected);
    struct bytes body = derived_after(batch, keyspace_item(&at, look->table, row_key));
    bool there = body.len > 0 && record_decode_body(body, &record);
    struct entry entry = entry_of(look, row_key, there ? record.item : BYTES_NONE);
    return bytes_equal(entry.key, key) && bytes_equal(entry.item, projected)
               ? NULL
               : "an index gets an entry that is not that of its item";
}

/* Whether the batch carries out a part of the queue. */
static bool carries_out(const struct look *look)
{
    const struct derived_batch *batch = look->batch;
    for (uint32_t i = 0; i < batch->row_count; i++) {
        if (batch->rows[i].key.at[0] == KEYSPACE_DELAYED && batch->rows[i].new.len == 0)
            return true;
    }
    return false;
}

static const char *check_entries(struct look *look)
{
    const struct derived_batch *batch = look->batch;
    struct buf prefix cleanup(buf_deinit) = {0};
    struct bytes own = keyspace_index(&prefix, look->table, look->number, BYTES_NONE);
    bool carries = carries_out(look);
    const char *wrong = NULL;
    for (uint32_t i = 0; i < batch->row_count && !wrong; i++) {
        const struct derived_row *row = batch->by_key[i];
        if (!row->last || !bytes_starts_with(row->key, own))
            continue;
        if (!carries && row->new.len > 0)
            wrong = check_entry(look, row->key, row->new);
        else if (carries && !bytes_equal(settle(&look->queue_before, row->key,
                                                derived_before(look->batch, row->key)),
                                         settled(look, row->key)))
            wrong = "a delayed index is changed by something else than its queue";
    }
    return wrong;
}

/* ---- The cursor ---- */

/* Items that the batch itself writes have been looked at. */
static const char *check_passed(struct look *look, const struct store_row *row)
{
    struct record record;
    struct bytes key = sim_store_item_key(row->key);
    if (derived_find(look->batch, row->key) || is_counted(&look->before, key) ||
        !is_counted(&look->after, key) || !record_decode_body(row->value, &record))
        return NULL;
    struct entry entry = entry_of(look, key, record.item);
    count(look, key, (struct entry){0}, entry);
    if (entry.key.len > 0 && !is_stored(look, entry))
        return "the build of an index has passed an item without its entry";
    return NULL;
}

static const char *check_cursor(struct look *look)
{
    if (look->after.phase == INDEX_PHASE_ALLOCATING ||
        (look->before.phase == look->after.phase &&
         bytes_equal(look->before.cursor, look->after.cursor)))
        return NULL;
    struct buf begin cleanup(buf_deinit) = {0}, end cleanup(buf_deinit) = {0};
    struct store_rows rows =
        derived_range(look->batch, keyspace_item(&begin, look->table, look->before.cursor),
                      keyspace_item(&end, look->table + 1, BYTES_NONE));
    const char *wrong = NULL;
    for (uint32_t i = 0; i < rows.count && !wrong; i++)
        wrong = check_passed(look, &rows.at[i]);
    return wrong;
}

/* ---- One batch ---- */

static const char *check_index(struct look *look)
{
    const char *wrong = check_items(look);
    if (!wrong)
        wrong = check_entries(look);
    if (!wrong)
        wrong = check_cursor(look);
    if (!wrong && (look->after.entries != look->before.entries + (uint64_t)look->entries ||
                   look->after.bytes != look->before.bytes + (uint64_t)look->bytes))
        wrong = "an index does not count its entries right";
    return wrong;
}

/* What a row of tag 09 is of. False: it has been dropped. */
static bool find_definition(struct look *look, const struct description *d)
{
    const struct index_row *row = &look->after;
    if (row->defined_region == 0)
        return row->defined_time == d->settings[SETTING_EXPIRY].stamp.time &&
               d->table.schema->expiry.len > 0;
    const struct index_register *found = lists_find_index(d->table.lists, row->name);
    if (!found || found->dropped || found->defined.stamp.time != row->defined_time ||
        found->defined.stamp.region != row->defined_region)
        return false;
    look->index = schema_find_index(d->table.schema, row->name);
    return look->index != NULL;
}

static const char *check_table(struct derived_batch *batch, uint32_t table,
                               const struct description *d)
{
    const char *wrong = NULL;
    struct buf key cleanup(buf_deinit) = {0};
    struct look all = {.batch = batch, .table = table, .schema = d->table.schema};
    take_queues(&all);
    for (uint32_t number = 1; number < d->index_next && !wrong; number++) {
        struct look look = all;
        look.number = number;
        struct bytes at = keyspace_index_state(&key, table, number);
        struct bytes before = derived_before(batch, at), after = derived_after(batch, at);
        if (after.len == 0)
            continue;
        if (!index_row_decode(after, &look.after) ||
            (before.len > 0 && !index_row_decode(before, &look.before)))
            return "the state of an index cannot be read";
        if (find_definition(&look, d))
            wrong = check_index(&look);
    }
    return wrong;
}

/* The table whose items, indexes or description a row belongs to; 0: none. */
static uint32_t table_of_row(const struct derived_row *row)
{
    struct bytes key = row->key;
    uint8_t tag;
    uint32_t table;
    if (!bytes_take_u8(&key, &tag) ||
        (tag != KEYSPACE_ITEM && tag != KEYSPACE_INDEX && tag != KEYSPACE_INDEX_STATE) ||
        !bytes_take_be32(&key, &table))
        return 0;
    return table;
}

/* Most tables have none, and descriptions take time to read. */
static bool has_index(struct derived_batch *batch, uint32_t table)
{
    bool found = sim_store_table_rows(batch->store, KEYSPACE_INDEX_STATE, table).count > 0;
    for (uint32_t i = 0; i < batch->row_count && !found; i++)
        found = batch->rows[i].key.at[0] == KEYSPACE_INDEX_STATE;
    return found;
}

const char *derived_index(struct derived_batch *batch)
{
    const char *wrong = NULL;
    uint32_t last = 0;
    struct buf key cleanup(buf_deinit) = {0};
    for (uint32_t i = 0; i < batch->row_count && !wrong; i++) {
        uint32_t table = table_of_row(&batch->rows[i]);
        if (table == 0 || table == last)
            continue;
        last = table;
        if (!has_index(batch, table))
            continue;
        cleanup(description_deinit) struct description d = {0};
        struct bytes row = derived_after(batch, keyspace_table(&key, table));
        if (derived_description(batch, row, &d) && !d.dropped)
            wrong = check_table(batch, table, &d);
    }
    return wrong;
}

/* ---- At rest ---- */

/* An index that is built, against its whole table. */
static const char *index_unrest(struct look *look)
{
    struct buf begin cleanup(buf_deinit) = {0}, end cleanup(buf_deinit) = {0};
    struct store_rows items = derived_table_rows(look->batch, KEYSPACE_ITEM, look->table);
    struct store_rows entries =
        derived_range(look->batch, keyspace_index(&begin, look->table, look->number, BYTES_NONE),
                      keyspace_index(&end, look->table, look->number + 1, BYTES_NONE));
    uint32_t count = 0;
    for (uint32_t i = 0; i < items.count; i++) {
        struct record record;
        struct bytes key = sim_store_item_key(items.at[i].key);
        if (!record_decode_body(items.at[i].value, &record))
            return "a row cannot be read";
        struct entry entry = entry_of(look, key, record.item);
        if (entry.key.len == 0)
            continue;
        if (!is_stored(look, entry))
            return "an index lacks the entry of an item";
        count++;
    }
    return count == entries.count && count == look->after.entries
               ? NULL
               : "an index has entries that no item has";
}

const char *derived_index_unrest(struct derived_batch *batch, const struct description *d)
{
    uint32_t table = d->table.number, built = 0;
    struct store_rows rows = derived_table_rows(batch, KEYSPACE_INDEX_STATE, table);
    for (uint32_t i = 0; i < rows.count; i++) {
        struct bytes key = rows.at[i].key;
        struct look look = {.batch = batch,
                            .table = table,
                            .number = (uint32_t)key.at[5] << 8 | key.at[6],
                            .schema = d->table.schema};
        if (!index_row_decode(rows.at[i].value, &look.after))
            return "the state of an index cannot be read";
        if (!find_definition(&look, d))
            return "an index that was dropped never goes";
        if (look.after.phase != INDEX_PHASE_ACTIVE)
            return "an index is never built";
        take_queues(&look);
        if (look.queue_before.count > 0)
            return "a delayed index never gets its entries";
        built++;
        const char *wrong = index_unrest(&look);
        if (wrong)
            return wrong;
    }
    uint32_t expected = d->table.schema->index_count + (d->table.schema->expiry.len > 0);
    return built == expected ? NULL : "an index is not there";
}
