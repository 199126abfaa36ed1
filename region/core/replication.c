/* SPDX-License-Identifier: Apache-2.0 */
/* An item and its entries in all indexes are one batch, unless a delay of indexes is set. So the
 * positions of the table also speak for its indexes. */

#include "region/core/replication.h"

#include "conflict/record.h"
#include "region/catalog/catalog.h"
#include "region/data/replicate.h"
#include "region/state/figures.h"
#include "region/state/state.h"

void replication_withhold(const struct table *table, uint32_t partition, uint64_t last)
{
    check(partition < table->partition_count);
    struct replica *replica = table_of(table)->partitions[partition].replica;
    if (replica && table->mode != TABLE_STRONG)
        withhold_after(replica, last);
}

static bool is_blocked(const struct table *table)
{
    return (table->denied_regions | table->paused_regions | table->keyless_regions) != 0;
}

bool replication_is_due(const struct table *table, uint32_t partition, struct version write)
{
    struct region_group group;
    struct region_log log;
    if (table->mode == TABLE_REGIONAL || is_blocked(table))
        return false;
    if (region_log_at(table, table->region, partition, &log))
        return !vv_knows(&log.vv, write.origin, write.seq);
    return region_group_of(table, partition, &group) && group.stored < write.seq;
}

void replication_take_early(struct region *region, const struct region_input *in)
{
    struct bytes rest = in->bytes, name, logged, body;
    region->early_id = in->id;
    while (region->ready && bytes_take_prefixed(&rest, &name) &&
           bytes_take_prefixed(&rest, &logged)) {
        struct table_state *table = catalog_find(region, name);
        struct record record;
        if (!table || table->d.table.mode != TABLE_EVENTUAL || is_blocked(&table->d.table) ||
            !record_decode_log(logged, &record, &body) || record.key.len <= KEYSPACE_ROW_KEY_MIN ||
            record.version.origin == region->config.region)
            continue;
        struct partition *partition =
            &table->partitions[key_partition(record.key, table->d.table.partition_count)];
        if (partition->replica)
            apply_early(region, partition, record.version.origin,
                        &(struct replicator_row){record.key, body, record.version.seq});
    }
}

bool replication_has_early(const struct region *region, uint64_t id)
{
    return region->early_id >= id && region->early_count == 0;
}
