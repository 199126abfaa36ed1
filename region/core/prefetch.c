/* SPDX-License-Identifier: Apache-2.0 */
/* See region_prefetch in region.h. The requests have not been checked against their tables yet.
 * One that names no valid key is passed over here, and refused when it is stepped. */

#include "region/catalog/catalog.h"
#include "region/core/region.h"
#include "region/item/key.h"
#include "region/state/lane.h"

/* Appends the row key of an item, or of a key's attributes. */
static bool write_row_key(const struct key_schema *schema, struct bytes item, struct buf *to)
{
    struct value hash, range = {0};
    if (!item_find(item, bytes_text(schema->hash_name), &hash) ||
        (schema->has_range && !item_find(item, bytes_text(schema->range_name), &range)) ||
        hash.payload.len > ITEM_PARTITION_KEY_MAX || range.payload.len > ITEM_SORT_KEY_MAX)
        return false;
    key_write_hash(to, hash);
    key_write_range(to, range);
    return true;
}

void region_prefetch(struct region *region, const struct op *const *ops, uint32_t count)
{
    unsigned hashes[REGION_PREFETCH_MAX];
    uint32_t hash_count = 0;
    check(count <= REGION_PREFETCH_MAX);
    for (uint32_t i = 0; i < count; i++) {
        if (ops[i]->key_count != 1)
            continue;
        const struct op_key *key = &ops[i]->keys[0];
        const struct table *table = catalog_find_usable(region, key->table_name);
        struct buf *row_key = &region->body_scratch;
        buf_reset(row_key);
        if (table && write_row_key(&table->schema->key, key->attributes, row_key))
            hashes[hash_count++] = lane_hash(region, table_of(table), buf_view(row_key));
    }
    lanes_prefetch(region, hashes, hash_count);
}
