/* SPDX-License-Identifier: Apache-2.0 */
/* The judge of an eventual run. It reads what is durable at each node straight from its store, so
 * that it does not depend on what the region core believes. */

#include "chaos/sim/core/derived.h"
#include "chaos/sim/eventual/eventual_internal.h"

#include <inttypes.h>

#include "chaos/sim/core/cluster.h"
#include "chaos/sim/core/zone_load.h"
#include "conflict/base/check.h"
#include "conflict/region_id.h"
#include "region/item/key.h"

void eventual_violate(struct run *run, const char *violation)
{
    sim_verdict_violate(run->verdict, &run->cluster.sim, violation);
}

void eventual_underived(void *context, uint32_t node, const char *violation)
{
    struct run *run = context;
    if (!run->verdict->violation)
        buf_printf(&run->verdict->detail, "at node %u\n", node);
    eventual_violate(run, violation);
}

/* ---- What became durable ---- */

bool eventual_row_record(struct bytes key, struct bytes value, struct record *ret)
{
    if (key.at[0] == KEYSPACE_LOG)
        return record_decode_log(value, ret, NULL);
    if (key.at[0] != KEYSPACE_ITEM || !record_decode_body(value, ret))
        return false;
    ret->key = sim_store_item_key(key);
    return true;
}

/* What a node's disk says of one partition; all zero when it has none. There is one table. */
static struct partition_meta node_partition(struct run *run, uint32_t node, uint32_t partition)
{
    struct store_rows rows =
        zone_load_other_rows(run->cluster.nodes[node].store, KEYSPACE_PARTITION);
    struct partition_meta meta = {0};
    for (uint32_t i = 0; i < rows.count; i++)
        if (sim_store_parse_key(rows.at[i].key).partition == partition)
            check(partition_meta_decode(rows.at[i].value, &meta));
    return meta;
}

/* Whether every other replica has durably applied `origin`'s log up to seq. */
static bool applied_everywhere(struct run *run, uint32_t origin, uint32_t partition, uint64_t seq)
{
    for (uint32_t i = 0; i < run->joined; i++) {
        struct partition_meta meta = node_partition(run, i, partition);
        if (i != origin && vv_get(&meta.vv, run->cluster.nodes[origin].region) < seq)
            return false;
    }
    return true;
}

static void check_trim(struct run *run, uint32_t node, struct bytes log_key)
{
    uint64_t seq;
    /* Who begins on an empty disk has less than it had acknowledged, and may hand that on. */
    if (!run->logs_uncut || run->verdict->disks_lost > 0 || !keyspace_log_seq(log_key, &seq))
        return;
    uint16_t partition = sim_store_parse_key(log_key).partition;
    bool needed = false;
    for (uint32_t i = 0; i < run->joined; i++) {
        struct partition_meta meta = node_partition(run, i, partition);
        uint64_t has = vv_get(&meta.vv, run->cluster.nodes[node].region);
        /* One that has nothing of this log is sent all rows, and the log only from there. */
        needed |= i != node && has != 0 && has < seq;
    }
    if (!needed)
        return;
    buf_printf(&run->verdict->detail, "node %u cut partition %u up to %" PRIu64 " of its epoch\n",
               node, partition, seq - version_epoch_base(version_epoch(seq)));
    for (uint32_t i = 0; i < run->joined; i++) {
        struct partition_meta meta = node_partition(run, i, partition);
        uint64_t has = vv_get(&meta.vv, run->cluster.nodes[node].region);
        buf_printf(&run->verdict->detail, "  node %u has %" PRIu64 "\n", i,
                   has - version_epoch_base(version_epoch(has)));
    }
    eventual_violate(run, "a log was cut below what a member still needs");
}

/* A delete leaves no tombstone while the table is regional; what is then on its way to the disk
 * becomes durable a little later. */
static void note_regional(struct run *run)
{
    const struct table *table = sim_workload_find_table(&run->cluster.nodes[0]);
    if (table && table->mode == TABLE_REGIONAL)
        run->shared_ns = run->cluster.sim.now_ns + 2 * run->cluster.conditions.sync_ns_max;
}

void eventual_persisted(void *context, uint32_t node, struct bytes batch, bool durable)
{
    struct run *run = context;
    note_regional(run);
    if (!durable)
        return;
    if (run->rewinds)
        eventual_rewinds_note(run, node, batch);
    enum store_operation operation;
    struct bytes key, value;
    while (store_batch_take(&batch, &operation, &key, &value)) {
        if (operation == STORE_DELETE) {
            check_trim(run, node, key);
            if (key.at[0] == KEYSPACE_ITEM && run->cluster.sim.now_ns <= run->shared_ns)
                oracle_forget(run->oracle, sim_store_item_key(key));
            else if (key.at[0] == KEYSPACE_ITEM)
                oracle_settle(run->oracle, sim_store_item_key(key), node);
            SOMETIMES_IF(&run->cluster.sim, TOMBSTONE_PURGED, key.at[0] == KEYSPACE_ITEM);
            continue;
        }
        struct record record;
        if (eventual_row_record(key, value, &record)) {
            oracle_hold(run->oracle, &record, sim_workload_writer(record.item), node);
            if (run->denial)
                eventual_denial_note(run, node, record.version);
        } else if (key.at[0] == KEYSPACE_LEDGER_ROW && key.at[1] == LEDGER_LOST) {
            eventual_ledger_persisted(run, node, value);
        }
    }
}

/* What a region says it would lose if it died now must not be less than what it would lose. */
static void check_pending(struct run *run, uint32_t node, uint32_t peer)
{
    /* Of a peer that it has not heard of yet a region knows only what its log still holds; and of
     * one whose disk is new, not yet that it is. */
    if (!run->logs_uncut || run->lost[node] || run->lost[peer])
        return;
    struct region *core = run->cluster.nodes[node].core;
    const struct table *table = region_table_find(core, bytes_text(SIM_WORKLOAD_TABLE));
    struct replication_lag lag = {0};
    if (!table ||
        !region_lag(core, table, run->cluster.nodes[peer].region, run->cluster.sim.now_ns, &lag))
        return;
    uint64_t lacking = 0;
    for (uint32_t i = 0; i < table->partition_count; i++) {
        struct partition_meta own = node_partition(run, node, i);
        struct partition_meta theirs = node_partition(run, peer, i);
        uint64_t applied = vv_get(&theirs.vv, run->cluster.nodes[node].region);
        if (own.seq > applied && version_epoch(own.seq) == version_epoch(applied))
            lacking += own.seq - applied;
    }
    if (lag.pending < lacking) {
        buf_printf(&run->verdict->detail,
                   "at %.3fs node %u tells of %" PRIu64 " pending to node %u, which lacks %" PRIu64
                   "\n",
                   (double)run->cluster.sim.now_ns / 1e9, node, lag.pending, peer, lacking);
        eventual_violate(run, "a region reports fewer pending writes than its peer lacks");
    }
}

void eventual_check_pending(struct run *run)
{
    for (uint32_t i = 0; i < run->joined; i++)
        for (uint32_t j = 0; j < run->joined; j++)
            if (i != j && run->cluster.nodes[i].ready)
                check_pending(run, i, j);
}

/* ---- The end ---- */

struct store_rows eventual_items(struct run *run, uint32_t node)
{
    return sim_store_rows(run->cluster.nodes[node].store, KEYSPACE_ITEM);
}

/* Rows of a snapshot that ended with its sender's disk are in no vector, so that nobody can ever
 * say that a deletion among them is everywhere. */
static bool is_orphan(const struct run *run, uint32_t node, const struct partition_meta *meta,
                      struct version version)
{
    if (run->verdict->disks_lost == 0)
        return false;
    bool own = version.origin == run->cluster.nodes[node].region &&
               version_epoch(version.seq) == version_epoch(meta->seq);
    return !own && !vv_knows(&meta->vv, version.origin, version.seq);
}

const char *eventual_node_differs(struct run *run, uint32_t node, bool tombstones_gone)
{
    struct partition_meta metas[TABLE_PARTITIONS_MAX];
    uint32_t partitions = run->cluster.config.partitions_per_table;
    for (uint32_t i = 0; i < partitions; i++)
        metas[i] = node_partition(run, node, i);
    struct store_rows rows = eventual_items(run, node); /* until the next read */
    uint32_t live = 0;
    for (uint32_t i = 0; i < rows.count; i++) {
        struct record record;
        if (!record_decode_body(rows.at[i].value, &record))
            return "a row cannot be read";
        struct bytes key = sim_store_item_key(rows.at[i].key);
        const struct oracle_record *last = oracle_last(run->oracle, key);
        if (!last)
            return "a replica holds a key that nobody wrote";
        if (version_compare(last->record.version, record.version) != 0)
            return "a replica holds another version than the greatest";
        if (record.kind != last->record.kind || !bytes_equal(record.item, last->record.item))
            return "a replica holds another image than was written";
        if (record_is_tombstone(&record)) {
            if (tombstones_gone && hlc_ms(record.version.hlc) < run->collectable_ms &&
                !is_orphan(run, node, &metas[key_partition(key, partitions)], record.version))
                return "a tombstone is never collected";
        } else {
            live++;
        }
    }
    return live == oracle_live_count(run->oracle) ? NULL : "a replica lacks an item";
}

/* Whether every node has taken in all that every other has written: replicas may be equal before,
 * when what is on its way would lose anyway, but then the ledgers are not complete. */
static bool all_applied(struct run *run)
{
    for (uint32_t i = 0; i < run->cluster.node_count; i++) {
        for (uint32_t p = 0; p < run->cluster.config.partitions_per_table; p++) {
            uint64_t seq = node_partition(run, i, p).seq;
            bool none = seq == version_epoch_base(version_epoch(seq));
            if (!none && !applied_everywhere(run, i, p, seq))
                return false;
        }
    }
    return true;
}

void eventual_tell_vectors(struct run *run)
{
    for (uint32_t p = 0; p < run->cluster.config.partitions_per_table; p++) {
        for (uint32_t i = 0; i < run->cluster.node_count; i++) {
            struct partition_meta meta = node_partition(run, i, p);
            buf_printf(&run->verdict->detail,
                       "partition %u, node %u (%s): wrote %" PRIu64 "+%" PRIu64, p, i,
                       region_id_name(run->cluster.nodes[i].region), version_epoch(meta.seq),
                       meta.seq - version_epoch_base(version_epoch(meta.seq)));
            for (uint32_t j = 0; j < meta.vv.count; j++) {
                uint64_t seq = meta.vv.at[j].seq, epoch = version_epoch(seq);
                buf_printf(&run->verdict->detail, ", %s %" PRIu64 "+%" PRIu64,
                           region_id_name(meta.vv.at[j].origin), epoch,
                           seq - version_epoch_base(epoch));
            }
            buf_append_text(&run->verdict->detail, "\n");
        }
    }
}

const char *eventual_difference(struct run *run, bool tombstones_gone)
{
    for (uint32_t i = 0; i < run->cluster.node_count; i++)
        if (!eventual_disk_has_table(&run->cluster.nodes[i]))
            return "a replica never gets back its table";
    if (!all_applied(run))
        return "a replica never takes in all that another has written";
    for (uint32_t i = 0; i < run->cluster.node_count; i++) {
        const char *difference = eventual_node_differs(run, i, tombstones_gone);
        if (!difference)
            difference = derived_unrest(&run->cluster, i, derived_index_unrest);
        if (!difference)
            difference = derived_unrest(&run->cluster, i, derived_expiry_unrest);
        if (!difference)
            difference = eventual_ledger_difference(run, i);
        if (difference)
            return difference;
    }
    return eventual_settings_difference(run);
}
