/* SPDX-License-Identifier: Apache-2.0 */
/* See derived.h. */

#include "chaos/sim/core/derived.h"

#include <stdlib.h>

#include "chaos/sim/core/cluster.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/hash.h"
#include "conflict/base/search.h"
#include "conflict/record.h"
#include "region/table/description_wire.h"

typedef const char *derived_rules(struct derived_batch *batch);

static derived_rules *const rules[] = {derived_index, derived_expiry, derived_history,
                                       derived_transaction, derived_readers};

/* ---- What the rules ask ---- */

struct bytes derived_before(struct derived_batch *batch, struct bytes key)
{
    struct store_read read = {.begin = key};
    struct store_rows rows;
    enum store_outcome outcome = batch->store->ops->read(batch->store, &read, &rows);
    check(outcome == STORE_OK);
    return rows.count > 0 ? bytes_copy(&batch->memory, rows.at[0].value) : BYTES_NONE;
}

struct store_rows derived_range(struct derived_batch *batch, struct bytes begin, struct bytes end)
{
    return sim_store_rows_copy(&batch->memory, sim_store_range(batch->store, begin, end));
}

struct store_rows derived_table_rows(struct derived_batch *batch, enum keyspace_tag tag,
                                     uint32_t table)
{
    return sim_store_rows_copy(&batch->memory, sim_store_table_rows(batch->store, tag, table));
}

struct derived_cache {
    struct cached_description {
        struct buf row;
        struct description decoded;
    } at[64]; /* by the row's hash */
};

bool derived_description(struct derived_batch *batch, struct bytes row, struct description *ret)
{
    if (row.len == 0)
        return false;
    if (batch->cluster->descriptions == NULL)
        batch->cluster->descriptions = xcalloc(1, sizeof(struct derived_cache));
    struct derived_cache *cache = batch->cluster->descriptions;
    struct cached_description *slot =
        &cache->at[XXH3_64bits(row.at, row.len) % array_len(cache->at)];
    if (bytes_equal(buf_view(&slot->row), row)) {
        *ret = description_copy(&slot->decoded);
        return true;
    }
    if (!description_decode(row, true, ret))
        return false;
    description_replace(&slot->decoded, ret);
    buf_reset(&slot->row);
    buf_append_bytes(&slot->row, row);
    return true;
}

void derived_cache_free(struct derived_cache *cache)
{
    for (size_t i = 0; cache != NULL && i < array_len(cache->at); i++) {
        buf_deinit(&cache->at[i].row);
        description_deinit(&cache->at[i].decoded);
    }
    free(cache);
}

/* The first row by key that is not below `key`. */
static uint32_t seek(const struct derived_batch *batch, struct bytes key)
{
    return partition_point(i, batch->row_count, bytes_compare(batch->by_key[i]->key, key) < 0);
}

const struct derived_row *derived_find(const struct derived_batch *batch, struct bytes key)
{
    for (uint32_t i = seek(batch, key); i < batch->row_count; i++) {
        if (!bytes_equal(batch->by_key[i]->key, key))
            return NULL;
        if (batch->by_key[i]->last)
            return batch->by_key[i];
    }
    return NULL;
}

struct bytes derived_after(struct derived_batch *batch, struct bytes key)
{
    const struct derived_row *row = derived_find(batch, key);
    return row ? row->new : derived_before(batch, key);
}

static struct bytes live_item(struct bytes body)
{
    struct record record;
    return body.len > 0 && record_decode_body(body, &record) ? record.item : BYTES_NONE;
}

bool derived_item(const struct derived_row *row, struct derived_item *ret)
{
    struct bytes key = row->key;
    uint8_t tag;
    if (!bytes_take_u8(&key, &tag) || tag != KEYSPACE_ITEM || !bytes_take_be32(&key, &ret->table))
        return false;
    ret->key = key;
    ret->old = live_item(row->old);
    ret->new = live_item(row->new);
    return true;
}

/* ---- One batch ---- */

static int by_key(const void *a, const void *b)
{
    const struct derived_row *x = *(struct derived_row *const *)a;
    const struct derived_row *y = *(struct derived_row *const *)b;
    int by_bytes = bytes_compare(x->key, y->key);
    return by_bytes ? by_bytes : (x->order > y->order) - (x->order < y->order);
}

static void take_rows(struct derived_batch *batch, struct bytes operations)
{
    uint32_t cap = 0;
    enum store_operation operation;
    struct derived_row row = {0};
    while (store_batch_take(&operations, &operation, &row.key, &row.new)) {
        batch->rows = arena_grow(&batch->memory, batch->rows, batch->row_count, &cap, sizeof(row));
        row.order = batch->row_count;
        batch->rows[batch->row_count++] = row;
    }
    batch->by_key = arena_array(&batch->memory, struct derived_row *, batch->row_count);
    for (uint32_t i = 0; i < batch->row_count; i++)
        batch->by_key[i] = &batch->rows[i];
    qsort(batch->by_key, batch->row_count, sizeof(*batch->by_key), by_key);
}

static void find_old(struct derived_batch *batch)
{
    struct derived_row *before = NULL;
    for (uint32_t i = 0; i < batch->row_count; i++) {
        struct derived_row *row = batch->by_key[i];
        bool again = before && bytes_equal(before->key, row->key);
        row->old = again ? before->new : derived_before(batch, row->key);
        row->last = true;
        if (again)
            before->last = false;
        before = row;
    }
}

const char *derived_check(struct sim_cluster *cluster, uint32_t node, struct bytes operations)
{
    struct derived_batch batch = {
        .cluster = cluster, .node = node, .store = cluster->nodes[node].store};
    take_rows(&batch, operations);
    find_old(&batch);
    const char *wrong = NULL;
    for (uint32_t i = 0; i < array_len(rules) && !wrong; i++)
        wrong = rules[i](&batch);
    arena_deinit(&batch.memory);
    return wrong;
}

const char *derived_unrest(struct sim_cluster *cluster, uint32_t node,
                           derived_table_rules *rules_of_table)
{
    struct derived_batch batch = {
        .cluster = cluster, .node = node, .store = cluster->nodes[node].store};
    struct store_rows rows =
        sim_store_rows_copy(&batch.memory, sim_store_rows(batch.store, KEYSPACE_TABLE));
    const char *wrong = NULL;
    for (uint32_t i = 0; i < rows.count && !wrong; i++) {
        cleanup(description_deinit) struct description d = {0};
        bool whole = derived_description(&batch, rows.at[i].value, &d);
        check(whole);
        if (!d.dropped)
            wrong = rules_of_table(&batch, &d);
    }
    arena_deinit(&batch.memory);
    return wrong;
}
