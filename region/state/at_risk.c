/* SPDX-License-Identifier: Apache-2.0 */
/* A partition keeps its unconfirmed writes in a lag_ring, whose `bytes` count writes here. A full
 * ring merges neighbours, which can only raise the count and the age. */

#include "region/state/at_risk.h"

static const struct lag_entry *newest_of(const struct lag_ring *ring)
{
    return ring->count > 0 ? lag_ring_at(ring, ring->count - 1) : &ring->base;
}

void at_risk_flush(struct region *region)
{
    const struct table_state *table = steal(&region->risk_changed);
    if (!table)
        return;
    struct risk_sample sample = {risk_table_hash(table->d.table.name), region->mono_ns,
                                 region->mono_ns, .wrote = region->risk_wrote};
    for (uint32_t i = 0; i < table->d.table.partition_count; i++) {
        const struct lag_ring *ring = &table->partitions[i].at_risk;
        if (ring->count == 0)
            continue;
        sample.count += (uint32_t)(newest_of(ring)->bytes - ring->base.bytes);
        if (lag_ring_at(ring, 0)->mono_ns < sample.oldest_ns)
            sample.oldest_ns = lag_ring_at(ring, 0)->mono_ns;
    }
    region->risk_wrote = false;
    region->config.risk.take(region->config.risk.context, region->config.region, &sample);
}

/* Marks the table for the next sample. Changes of one table in a row share a sample. */
static void mark_changed(struct region *region, struct table_state *table)
{
    if (region->risk_changed != table)
        at_risk_flush(region);
    region->risk_changed = table;
}

/* Whether another Region has a replica that is no longer being created. */
static bool has_replica(const struct region *region, const struct table_state *table)
{
    for (uint32_t i = 0; i < table->d.member_count; i++) {
        const struct member *member = &table->d.members[i];
        if (member->region != region->config.region && member->state != MEMBER_CREATING &&
            member->state != MEMBER_REMOVED)
            return true;
    }
    return false;
}

static void add_write(struct region *region, struct table_state *table, const struct op_key *key)
{
    struct partition *partition =
        &table->partitions[key_partition(key->key, table->d.table.partition_count)];
    mark_changed(region, table);
    region->risk_wrote = true;
    /* A strong table has no `replica`. A forwarded write counts in its home. */
    if (!partition->replica || key->version.origin != region->config.region ||
        key->version.seq <= partition->seq_confirmed)
        return;
    /* A batch waits for all its writes, so a later write may have been acknowledged first. */
    const struct lag_entry *newest = newest_of(&partition->at_risk);
    uint64_t seq = key->version.seq > newest->seq ? key->version.seq : newest->seq;
    lag_ring_push(&partition->at_risk, (struct lag_entry){seq, region->mono_ns, newest->bytes + 1});
}

void at_risk_add(struct region *region, const struct op *op)
{
    if (!region->config.risk.take || op->exempt)
        return;
    for (uint32_t i = 0; i < op->key_count; i++) {
        const struct op_key *key = &op->keys[i];
        if (op_effect_writes(key->effect) && !key->unprocessed &&
            has_replica(region, table_of(key->table)))
            add_write(region, table_of(key->table), key);
    }
}

void at_risk_confirm(struct region *region, struct partition *partition, uint64_t seq)
{
    if (seq <= partition->seq_confirmed)
        return;
    partition->seq_confirmed = seq;
    if (partition->at_risk.count > 0)
        mark_changed(region, partition->table);
    lag_ring_drop(&partition->at_risk, seq);
}

void at_risk_close(struct region *region, struct partition *partition)
{
    at_risk_confirm(region, partition, UINT64_MAX);
    lag_ring_deinit(&partition->at_risk);
    partition->seq_confirmed = 0;
}
