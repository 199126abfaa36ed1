/* SPDX-License-Identifier: Apache-2.0 */
/* Deletions by Time to Live: an item that goes had expired by the clock of the Region that deletes
 * it, which its record in the history tells. In the end no item that has expired is left. */

#include "chaos/sim/core/coverage.h"
#include "chaos/sim/core/derived.h"
#include "conflict/record.h"
#include "region/data/history.h"
#include "region/item/expiry.h"
#include "region/store/keyspace.h"
#include "region/table/description_wire.h"

enum { MS_PER_S = 1000 };

static const char *check_record(struct derived_batch *batch, const struct derived_row *row)
{
    struct history_record record;
    if (!history_decode(row->new, &batch->memory, &record) || record.kind != HISTORY_EXPIRY)
        return NULL;
    SOMETIMES(&batch->cluster->sim, ITEM_EXPIRED);
    struct bytes key = row->key;
    uint8_t tag;
    uint32_t table;
    uint64_t second;
    cleanup(description_deinit) struct description d = {0};
    struct buf at cleanup(buf_deinit) = {0};
    if (!bytes_take_u8(&key, &tag) || !bytes_take_be32(&key, &table) ||
        !description_decode(derived_before(batch, keyspace_table(&at, table)), true, &d))
        return "an item of no table expired";
    /* It may have been switched off while this was on its way. */
    if (d.table.schema->expiry.len == 0)
        return NULL;
    if (record.new.len > 0 || !expiry_second(d.table.schema, record.old, &second) ||
        !expiry_due(second, record.ms / MS_PER_S))
        return "an item was deleted that had not expired";
    return NULL;
}

const char *derived_expiry(struct derived_batch *batch)
{
    const char *wrong = NULL;
    for (uint32_t i = 0; i < batch->row_count && !wrong; i++) {
        const struct derived_row *row = &batch->rows[i];
        if (row->key.at[0] == KEYSPACE_HISTORY && row->new.len > 0)
            wrong = check_record(batch, row);
    }
    return wrong;
}

/* ---- At rest ---- */

/* The time that Regions have to look, to delete, and to tell the others. */
enum { SLACK_MS = 3000 };

static const char *table_unrest(struct derived_batch *batch, const struct description *d,
                                uint64_t due_s)
{
    struct buf begin cleanup(buf_deinit) = {0}, end cleanup(buf_deinit) = {0};
    struct store_rows items =
        derived_range(batch, keyspace_item(&begin, d->table.number, BYTES_NONE),
                      keyspace_item(&end, d->table.number + 1, BYTES_NONE));
    for (uint32_t i = 0; i < items.count; i++) {
        struct record record;
        uint64_t second;
        if (record_decode_body(items.at[i].value, &record) &&
            expiry_second(d->table.schema, record.item, &second) && expiry_due(second, due_s))
            return "an item that has expired is never deleted";
    }
    return NULL;
}

const char *derived_expiry_unrest(struct sim_cluster *cluster, uint32_t node)
{
    struct derived_batch batch = {
        .cluster = cluster, .node = node, .store = cluster->nodes[node].store};
    static const uint8_t begin = KEYSPACE_TABLE, end = KEYSPACE_TABLE + 1;
    uint64_t wall_ms = sim_cluster_wall_ms(cluster, node);
    uint64_t due_s = (wall_ms - cluster->config.expiry_takeover_ms - SLACK_MS) / MS_PER_S;
    const char *wrong = NULL;
    arena_init(&batch.memory);
    struct store_rows rows = derived_range(&batch, bytes_make(&begin, 1), bytes_make(&end, 1));
    for (uint32_t i = 0; i < rows.count && !wrong; i++) {
        cleanup(description_deinit) struct description d = {0};
        if (description_decode(rows.at[i].value, true, &d) && !d.dropped)
            wrong = table_unrest(&batch, &d, due_s);
    }
    arena_deinit(&batch.memory);
    return wrong;
}
