/* SPDX-License-Identifier: Apache-2.0 */
/* Removes rows of a range for good, by rule: tombstones that nobody needs any more, and rows that a
 * snapshot shows to have been deleted elsewhere. Each row that the rule fits is looked at again in
 * its lane (walk.h), and goes only if the rule still fits. */

#include "region/data/purge.h"

#include "conflict/base/search.h"
#include "conflict/record.h"
#include "region/data/batch.h"
#include "region/data/replicate.h"
#include "region/data/walk.h"

/* A scan that finds every tombstone too young shall not be the partition's main occupation. */
enum { COLLECTIONS_PER_GRACE = 8 };

struct purge {
    struct walk walk;
    struct purge_rule rule;
    struct apply *apply; /* NULL: a collection */
};

static struct purge *purge_of(struct walk *walk)
{
    return container_of(walk, struct purge, walk);
}

static bool fits(const struct purge_rule *rule, struct bytes key, struct bytes body)
{
    struct record record;
    if (body.len == 0 || !record_decode_body(body, &record))
        return false;
    if (rule->tombstones &&
        (!record_is_tombstone(&record) || record.version.hlc >= rule->hlc_horizon ||
         hlc_ms(record.version.hlc) > rule->wall_ms_max))
        return false;
    if (!rule->unread && !vv_knows(&rule->vv, record.version.origin, record.version.seq))
        return false;
    uint32_t at = partition_point(i, rule->keep_count, bytes_compare(rule->keep[i], key) < 0);
    return at == rule->keep_count || !bytes_equal(rule->keep[at], key);
}

static bool wants(struct region *region, struct walk *walk, struct bytes key, struct bytes body)
{
    (void)region;
    return fits(&purge_of(walk)->rule, key, body);
}

/* What still fits goes. */
static void visit(struct region *region, struct walk *walk)
{
    for (uint32_t i = 0; i < walk->lanes.count; i++) {
        struct lane *lane = walk->lanes.at[i].lane;
        struct bytes body;
        bool known = lane_image(lane, &body);
        check(known);
        if (!fits(&purge_of(walk)->rule, lane_key(lane), body))
            continue;
        walk_batch(region, walk)->cause = CAUSE_SWEEP;
        batch_item(region, walk->batch, lane, BYTES_NONE);
    }
}

void purge_free(struct region *region, struct purge *purge)
{
    (void)region;
    walk_deinit(&purge->walk);
    free(purge->rule.keep);
    free(purge);
}

static void end(struct region *region, struct walk *walk, bool whole)
{
    struct purge *purge = purge_of(walk);
    struct partition *partition = walk->partition;
    struct apply *apply = walk->abandoned ? NULL : purge->apply;
    bool unshared = walk->abandoned && !partition->replica && !partition->table->d.dropped;
    if (partition->collect == purge)
        partition->collect = NULL;
    purge_free(region, purge);
    if (partition->replica)
        replica_note_tombstones(partition->replica, partition->meta.tombstones > 0);
    if (unshared)
        collect_all(region, partition);
    if (apply)
        apply_swept(region, apply, whole);
    table_release(region, partition->table);
}

static const struct walk_visitor visitor = {
    .wants = wants,
    .visit = visit,
    .end = end,
    .page_rows_max = 256,
    .page_bytes_max = 256 * 1024,
};

void purge_abandon(struct purge *purge)
{
    purge->walk.abandoned = true;
    purge->apply = NULL;
    /* Its keys were the apply's. */
    purge->rule.keep_count = 0;
}

struct purge *purge_begin(struct region *region, struct partition *partition, struct bytes begin,
                          struct bytes end_key, const struct purge_rule *rule, struct apply *apply)
{
    struct purge *purge = xcalloc(1, sizeof(*purge));
    purge->rule = *rule;
    purge->apply = apply;
    if (!apply)
        partition->collect = purge;
    walk_begin(region, &purge->walk, &visitor, partition->table, partition, begin, end_key);
    return purge;
}

void collect_begin(struct region *region, struct partition *partition,
                   const struct replicator_effect *effect)
{
    uint64_t grace_ms = region->config.replication.tombstone_grace_ms;
    uint64_t rest_ms = grace_ms / COLLECTIONS_PER_GRACE, after_ms = partition->collect_after_ms;
    /* A wall clock that was set back is not waited for. */
    bool resting = region->wall_ms < after_ms && after_ms - region->wall_ms <= rest_ms;
    if (partition->collect || partition->meta.tombstones == 0 || region->wall_ms < grace_ms ||
        resting)
        return;
    /* A record that waits, such as for write capacity, is in no vector. If its sender has lost its
     * disk or has left since, no promise covers it, and it may be older than a tombstone. */
    if (apply_first_waiting(partition))
        return;
    partition->collect_after_ms = region->wall_ms + rest_ms;
    struct purge_rule rule = {
        .vv = *effect->vv,
        .tombstones = true,
        .hlc_horizon = effect->hlc,
        .wall_ms_max = region->wall_ms - grace_ms,
    };
    purge_begin(region, partition, BYTES_NONE, BYTES_NONE, &rule, NULL);
}

void collect_all(struct region *region, struct partition *partition)
{
    if (partition->collect || partition->meta.tombstones == 0)
        return;
    /* Deletes from now on may be needed again, should the table be shared again. */
    struct purge_rule rule = {
        .tombstones = true,
        .unread = true,
        .hlc_horizon = region->hlc.last + 1,
        .wall_ms_max = UINT64_MAX,
    };
    purge_begin(region, partition, BYTES_NONE, BYTES_NONE, &rule, NULL);
}
