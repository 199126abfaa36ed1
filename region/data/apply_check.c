/* SPDX-License-Identifier: Apache-2.0 */
/* What a peer sends is checked before anything rests on it. */

#include "conflict/record.h"
#include "conflict/region_id.h"
#include "region/data/replicate.h"

/* Whether an item's key attributes are there and make this very row key: the language relies on it.
 */
static bool key_matches(struct region *region, const struct key_schema *schema, struct bytes key,
                        struct bytes item)
{
    struct value hash, range;
    if (!item_find(item, bytes_text(schema->hash_name), &hash) || hash.type != schema->hash_type)
        return false;
    if (schema->has_range && (!item_find(item, bytes_text(schema->range_name), &range) ||
                              range.type != schema->range_type))
        return false;
    struct buf *expected = &region->key_scratch;
    buf_reset(expected);
    key_write_hash(expected, hash);
    if (schema->has_range)
        key_write_range(expected, range);
    return bytes_equal(key, buf_view(expected));
}

static bool row_valid(struct region *region, const struct partition *partition,
                      const struct replicator_effect *effect, const struct replicator_row *row)
{
    const struct table *table = &partition->table->d.table;
    struct record record;
    if (row->key.len <= KEYSPACE_ROW_KEY_MIN || row->key.len > KEYSPACE_ROW_KEY_MAX ||
        key_partition(row->key, table->partition_count) != partition->index)
        return false;
    if (effect->kind == REPLICATOR_SWEEP_SNAPSHOT)
        return true;
    if (!record_decode_body(row->body, &record))
        return false;
    if (effect->kind == REPLICATOR_APPLY &&
        (record.version.origin != effect->origin || record.version.seq > effect->seq))
        return false;
    return record_is_tombstone(&record) ||
           (item_check(record.item) && item_fits(record.item) &&
            key_matches(region, &table->schema->key, row->key, record.item));
}

bool apply_valid(struct region *region, const struct partition *partition,
                 const struct replicator_effect *effect)
{
    for (uint32_t i = 0; i < effect->row_count; i++) {
        if (!row_valid(region, partition, effect, &effect->rows[i])) {
            trace_emit(&region->config.trace, TRACE_WARN,
                       "malformed record refused table=%s partition=%u peer=%s",
                       partition->table->d.table.name, partition->index,
                       region_id_name(effect->peer));
            return false;
        }
    }
    return true;
}
