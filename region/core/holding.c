/* SPDX-License-Identifier: Apache-2.0 */
#include "region/core/holding.h"

#include "conflict/base/hash.h"
#include "region/strong/strong.h"

static struct partition_holding of_strong(const struct partition *partition)
{
    const struct partition_meta *meta = &partition->meta;
    struct partition_holding holding = {.unsure = true};
    if (!partition->strong || partition->table->batches > 0)
        return holding;
    /* A snapshot's rows may be as new as its mark. */
    holding.unsure = strong_installing(partition) || meta->history_mark > meta->applied_index;
    if (meta->applied_index > 0)
        vv_raise(&holding.least, partition->table->d.strong.regions[0], meta->applied_index);
    holding.most = holding.least;
    return holding;
}

struct partition_holding holding_of_partition(const struct table *table, uint16_t own,
                                              uint32_t index)
{
    const struct partition *partition = &table_of(table)->partitions[index];
    uint64_t seq = partition->meta.seq;
    struct region_log log;
    if (!region_log_at(table, own, index, &log))
        return of_strong(partition);
    struct partition_holding holding = {.least = log.vv,
                                        .most = partition->meta.vv,
                                        .unsure = log.partial || !partition->replica ||
                                                  table->status == TABLE_CREATING};
    if (seq > version_epoch_base(version_epoch(seq)))
        vv_raise(&holding.most, own, seq);
    return holding;
}

uint64_t holding_family(const struct table *table)
{
    return XXH3_64bits(table->has_split ? table->first_group_id : table->group_id, TABLE_ID_LEN) |
           1;
}

uint64_t holding_strong_log(const struct table *table, uint32_t epoch)
{
    return XXH3_64bits_withSeed(table->group_id, TABLE_ID_LEN, epoch) | 1;
}
