/* SPDX-License-Identifier: Apache-2.0 */
/* A peer's records. Each APPLY becomes one batch: every record resolved against what its key holds,
 * losers into the ledger, and how far the origin's log has been taken in. Those of a partition are
 * taken strictly in order, because a vector that is raised past a record that was not applied would
 * lose that record for ever.
 *
 *      queue:   [in flight] [in flight] [lanes known: next] [waits for lanes] [sweeping] ...
 *
 * Its keys' lanes are read and pinned, not held: local writes go on, and all records are resolved
 * in one instant when the last lane is known. */

#include "conflict/base/plant.h"
#include "conflict/record.h"
#include "conflict/region_id.h"
#include "region/data/change.h"
#include "region/data/epoch.h"
#include "region/data/home_late.h"
#include "region/data/ledger_lost.h"
#include "region/data/pace.h"
#include "region/data/purge.h"
#include "region/data/replicate.h"
#include "region/state/lane_set.h"
#include "region/state/meter.h"

static batch_done take_end;

struct apply_row {
    size_t key_at, key_len, body_at, body_len; /* in the apply's bytes */
};

struct apply {
    struct list link; /* partition.applies */
    enum replicator_effect_kind kind;
    struct partition *partition;
    uint16_t peer, origin;
    uint64_t apply_id, seq, epoch;
    uint64_t ledger_voids; /* region.ledger_voids when it came */
    struct vv vv;
    struct buf bytes;
    struct apply_row *rows;
    struct lane_set lanes; /* of the rows, until they are resolved */
    uint32_t count;
    uint32_t paid; /* so many of the rows have got their write capacity */
    size_t end_at; /* SWEEP: begin lies before it in bytes, end from there on */
    struct purge *purge;
    bool in_flight, broken;
    bool orphan; /* nobody is to be told */
    bool early;  /* of apply_early */
};

static struct bytes row_key(const struct apply *apply, uint32_t index)
{
    return bytes_make(apply->bytes.at + apply->rows[index].key_at, apply->rows[index].key_len);
}

static struct bytes row_body(const struct apply *apply, uint32_t index)
{
    return bytes_make(apply->bytes.at + apply->rows[index].body_at, apply->rows[index].body_len);
}

static void free_memory(struct apply *apply)
{
    list_remove(&apply->link);
    buf_deinit(&apply->bytes);
    free(apply->rows);
    lane_set_deinit(&apply->lanes);
    free(apply);
}

static void apply_free(struct region *region, struct apply *apply)
{
    struct table_state *table = apply->partition->table;
    if (apply->purge)
        purge_abandon(apply->purge);
    region->early_count -= apply->early;
    lane_set_drop(region, &apply->lanes);
    free_memory(apply);
    table_release(region, table);
}

void apply_free_all(struct region *region, struct partition *partition)
{
    (void)region;
    list_each(link, spare, &partition->applies)
    {
        struct apply *apply = container_of(link, struct apply, link);
        if (apply->purge)
            purge_free(region, apply->purge);
        free_memory(apply);
    }
}

static void report(struct region *region, const struct apply *apply, bool applied)
{
    struct replicator_input in = {
        .kind = applied ? REPLICATOR_APPLIED : REPLICATOR_APPLY_FAILED,
        .replica = apply->partition->replica,
        .peer = apply->peer,
        .apply_id = apply->apply_id,
    };
    if (apply->kind == REPLICATOR_APPLY)
        in.seq = apply->seq;
    if (apply->kind == REPLICATOR_FINISH_SNAPSHOT)
        in.vv = &apply->vv;
    check(in.replica != NULL);
    replicate(region, &in);
}

/* Nothing of it was kept, so nothing behind it from that peer may be: the stream begins anew. */
static void apply_fail(struct region *region, struct apply *apply)
{
    struct partition *partition = apply->partition;
    if (!apply->orphan)
        report(region, apply, false);
    uint16_t peer = apply->peer;
    bool behind = false;
    list_each(link, spare, &partition->applies)
    {
        struct apply *other = container_of(link, struct apply, link);
        behind |= other == apply;
        if (!behind || other->peer != peer || other == apply)
            continue;
        if (other->in_flight)
            other->orphan = true; /* its batch is void, too */
        else
            apply_free(region, other);
    }
    apply_free(region, apply);
}

void apply_abandon(struct region *region, struct partition *partition)
{
    list_each(link, spare, &partition->applies)
    {
        struct apply *apply = container_of(link, struct apply, link);
        apply->orphan = true;
        if (!apply->in_flight)
            apply_free(region, apply);
    }
}

bool apply_is_pending(const struct partition *partition, uint16_t peer)
{
    for (const struct list *at = partition->applies.next; at != &partition->applies; at = at->next)
        if (container_of(at, struct apply, link)->peer == peer)
            return true;
    return false;
}

/* ---- Taking in ---- */

static void lanes_known(struct region *region, struct lane_set *lanes)
{
    struct apply *apply = lanes->owner;
    apply->broken |= lanes->broken;
    apply_advance(region, apply->partition);
}

static void copy_rows(struct apply *apply, const struct replicator_effect *effect)
{
    apply->count = effect->row_count;
    apply->rows = xcalloc(effect->row_count, sizeof(*apply->rows));
    for (uint32_t i = 0; i < effect->row_count; i++) {
        const struct replicator_row *from = &effect->rows[i];
        struct apply_row *row = &apply->rows[i];
        row->key_at = apply->bytes.len;
        row->key_len = from->key.len;
        buf_append_bytes(&apply->bytes, from->key);
        row->body_at = apply->bytes.len;
        row->body_len = from->body.len;
        buf_append_bytes(&apply->bytes, from->body);
    }
}

static void pin_rows(struct region *region, struct apply *apply)
{
    for (uint32_t i = 0; i < apply->count; i++)
        lane_set_add(region, &apply->lanes, apply->partition->table, row_key(apply, i));
    lane_set_ask(region, &apply->lanes);
}

static void enqueue(struct region *region, struct partition *partition,
                    const struct replicator_effect *effect, bool early)
{
    struct apply *apply = xcalloc(1, sizeof(*apply));
    *apply = (struct apply){
        .kind = effect->kind,
        .partition = partition,
        .peer = early ? REGION_ID_NONE : effect->peer, /* its failure must end no stream */
        .origin = effect->origin,
        .apply_id = effect->apply_id,
        .seq = effect->seq,
        .epoch = effect->epoch,
        .ledger_voids = region->ledger_voids,
        .orphan = early,
        .early = early,
    };
    region->early_count += early;
    if (effect->vv)
        apply->vv = *effect->vv;
    partition->table->users++;
    if (effect->kind == REPLICATOR_SWEEP_SNAPSHOT) {
        buf_append_bytes(&apply->bytes, effect->begin);
        apply->end_at = apply->bytes.len;
        buf_append_bytes(&apply->bytes, effect->end);
        apply->seq = apply->bytes.len; /* where end ends */
    }
    copy_rows(apply, effect);
    lane_set_init(&apply->lanes, lanes_known, apply);
    list_append(&partition->applies, &apply->link);
    if (effect->kind == REPLICATOR_APPLY || effect->kind == REPLICATOR_APPLY_SNAPSHOT)
        pin_rows(region, apply);
    else
        apply_advance(region, partition);
}

void apply_begin(struct region *region, const struct replicator_effect *effect)
{
    struct partition *partition = replica_owner(effect->replica);
    if (!apply_valid(region, partition, effect)) {
        struct replicator_input in = {
            .kind = REPLICATOR_APPLY_FAILED,
            .replica = effect->replica,
            .peer = effect->peer,
            .apply_id = effect->apply_id,
        };
        replicate(region, &in);
        return;
    }
    enqueue(region, partition, effect, false);
}

void apply_early(struct region *region, struct partition *partition, uint16_t origin,
                 const struct replicator_row *row)
{
    const struct replicator_effect effect = {.kind = REPLICATOR_APPLY,
                                             .peer = origin,
                                             .origin = origin,
                                             .seq = row->seq,
                                             .rows = row,
                                             .row_count = 1};
    if (apply_valid(region, partition, &effect))
        enqueue(region, partition, &effect, true);
}

/* ---- Resolving ---- */

void partition_outrun(struct region *region, struct partition *partition, uint64_t seq)
{
    if (seq <= partition->meta.seq || planted(PLANT_EPOCH_REUSED))
        return;
    uint64_t epoch = version_epoch(seq) + 1;
    if (epoch >> (64 - VERSION_EPOCH_SHIFT) != 0)
        return; /* beyond all epochs: not a number that we ever gave */
    trace_emit(&region->config.trace, TRACE_WARN,
               "a peer knows later writes of ours than we do, new epoch table=%s partition=%u",
               partition->table->d.table.name, partition->index);
    epoch_enter(region, partition, epoch);
}

/* Whether a write was here before, although its key has no row. Then the item was deleted and the
 * tombstone collected. A peer whose store was rewound may hold the item again, and send it. */
static bool was_deleted(const struct region *region, const struct partition_meta *meta,
                        struct version version)
{
    uint64_t epoch = version_epoch(version.seq);
    bool current = version.origin == region->config.region && epoch == version_epoch(meta->seq);
    uint64_t known = current ? meta->seq : vv_in_epoch(&meta->vv, version.origin, epoch);
    return version.seq <= known && !planted(PLANT_DELETED_RETURNS);
}

static bool is_overtaken(const struct partition *partition, const struct record *stored,
                         const struct record *incoming, struct resolution outcome)
{
    const struct version version = incoming->version;
    return stored && outcome.winner == RESOLVE_STORED && outcome.relation == RESOLVE_SUCCESSION &&
           stored->version.origin != version.origin && incoming->kind != RECORD_TTL_DELETE &&
           !vv_knows(&partition->meta.vv, version.origin, version.seq);
}

static void resolve_row(struct region *region, struct apply *apply, struct batch *batch,
                        uint32_t index)
{
    struct partition *partition = apply->partition;
    struct lane *lane = apply->lanes.at[index].lane;
    struct record incoming, stored_record, *stored = NULL;
    struct buf copy cleanup(buf_deinit) = {0};
    struct bytes body = row_body(apply, index), held = lane_image_beside(lane, batch, &copy);
    bool decoded = record_decode_body(body, &incoming);
    check(decoded);
    incoming.key = row_key(apply, index);
    if (held.len > 0) {
        decoded = record_decode_body(held, &stored_record);
        check(decoded); /* inspect_lanes has seen it */
        stored = &stored_record;
    }
    uint16_t own = region->config.region;
    if (incoming.version.origin == own)
        partition_outrun(region, partition, incoming.version.seq);
    partition_outrun(region, partition, vv_get(&incoming.dep, own));
    hlc_observe(&region->hlc, region->wall_ms, incoming.version.hlc);
    if (!stored && was_deleted(region, &partition->meta, incoming.version)) {
        region->counters.duplicate_records++;
        return;
    }

    struct resolution outcome = resolve(stored, &incoming);
    bool wins = outcome.winner == RESOLVE_INCOMING;
    if (outcome.relation == RESOLVE_CONCURRENT || outcome.relation == RESOLVE_LATE) {
        check(stored != NULL);
        const struct record *winner = wins ? &incoming : stored, *loser = wins ? stored : &incoming;
        ledger_write(region, batch, partition, incoming.key, outcome.relation, winner, loser);
    }
    if (is_overtaken(partition, stored, &incoming, outcome))
        ledger_write_overtaken(region, batch, stored, &incoming);
    if (region->homes_move)
        home_judge_arrival(region, batch, stored, &incoming, outcome);
    if (batch->cause == CAUSE_REPLICATED && outcome.winner != RESOLVE_SAME)
        meter_count_replicated(region, &(struct meter_write){partition->table, incoming.key,
                                                             stored ? stored->item : BYTES_NONE,
                                                             incoming.item});
    if (wins) {
        batch_item(region, batch, lane, body);
        region->counters.applied_records++;
    } else if (outcome.winner == RESOLVE_SAME) {
        region->counters.duplicate_records++;
    } else {
        if (planted(PLANT_LOSER_RECORDED))
            row_change(region, batch, incoming.key, held, body);
        region->counters.dropped_records++;
    }
}

/* Notes whether what the lanes hold is whole. */
static void inspect_lanes(struct apply *apply)
{
    struct bytes body;
    struct record record;
    for (uint32_t i = 0; i < apply->count && !apply->broken; i++) {
        bool known = lane_image(apply->lanes.at[i].lane, &body);
        check(known);
        apply->broken = body.len > 0 && !record_decode_body(body, &record);
    }
}

/* The log of an origin has no gaps; a record that would leave one is not taken. */
static bool continues(const struct apply *apply)
{
    uint64_t last = vv_get(&apply->partition->meta.vv, apply->origin);
    struct record first;
    if (apply->count == 0)
        return true;
    bool decoded = record_decode_body(row_body(apply, 0), &first);
    check(decoded);
    return first.version.seq <= last || version_seq_follows(last, first.version.seq);
}

static struct batch *begin_batch(struct region *region, struct apply *apply)
{
    apply->in_flight = true;
    struct batch *batch = batch_begin(region, apply->partition, take_end, apply);
    const struct table_state *table = apply->partition->table;
    bool copied = table->d.table.status == TABLE_CREATING &&
                  (apply->kind == REPLICATOR_APPLY_SNAPSHOT || !table->activating);
    batch->cause = copied ? CAUSE_BOOTSTRAP : CAUSE_REPLICATED;
    return batch;
}

static bool apply_rows(struct region *region, struct apply *apply)
{
    bool of_log = apply->kind == REPLICATOR_APPLY && !apply->early;
    if (of_log && !continues(apply)) {
        trace_emit(&region->config.trace, TRACE_WARN,
                   "gap in a peer's log refused table=%s partition=%u peer=%s",
                   apply->partition->table->d.table.name, apply->partition->index,
                   region_id_name(apply->peer));
        return false;
    }
    struct batch *batch = begin_batch(region, apply);
    for (uint32_t i = 0; i < apply->count; i++)
        resolve_row(region, apply, batch, i);
    if (of_log && apply->origin != region->config.region)
        vv_raise(&apply->partition->meta.vv, apply->origin, apply->seq);
    if (apply->kind == REPLICATOR_APPLY_SNAPSHOT)
        vv_raise(&apply->partition->meta.partial, apply->peer,
                 version_epoch_base(apply->epoch) + 1);
    batch_emit(region, batch);
    lane_set_drop(region, &apply->lanes);
    return true;
}

static void finish_snapshot(struct region *region, struct apply *apply)
{
    struct batch *batch = begin_batch(region, apply);
    uint16_t own = region->config.region;
    struct partition_meta *meta = &apply->partition->meta;
    partition_outrun(region, apply->partition, vv_get(&apply->vv, own));
    for (uint32_t i = 0; i < apply->vv.count; i++) {
        uint16_t origin = apply->vv.at[i].origin;
        uint64_t seq = apply->vv.at[i].seq;
        /* Of our own it may have what an earlier disk of ours had. */
        if (origin != own || version_epoch(seq) != version_epoch(meta->seq))
            vv_raise(&meta->vv, origin, seq);
    }
    vv_drop(&meta->partial, apply->peer, apply->epoch);
    batch_emit(region, batch);
}

static int compare_keys(const void *a, const void *b)
{
    return bytes_compare(*(const struct bytes *)a, *(const struct bytes *)b);
}

static void begin_sweep(struct region *region, struct apply *apply)
{
    struct purge_rule rule = {.vv = apply->vv, .keep_count = apply->count};
    rule.keep = xcalloc(apply->count, sizeof(*rule.keep));
    for (uint32_t i = 0; i < apply->count; i++)
        rule.keep[i] = row_key(apply, i); /* the apply outlives the purge, or tells it to stop */
    qsort(rule.keep, apply->count, sizeof(*rule.keep), compare_keys);
    struct bytes begin, end = bytes_make(apply->bytes.at, apply->seq);
    bool whole = bytes_take(&end, apply->end_at, &begin);
    check(whole);
    apply->purge = purge_begin(region, apply->partition, begin, end, &rule, apply);
}

void apply_swept(struct region *region, struct apply *apply, bool swept)
{
    struct partition *partition = apply->partition;
    apply->purge = NULL;
    if (swept)
        batch_emit(region, begin_batch(region, apply));
    else
        apply_fail(region, apply);
    apply_advance(region, partition);
}

/* The rows get their capacity one by one, and are applied together once all have it. */
static bool pay_rows(struct region *region, struct apply *apply)
{
    while (apply->paid < apply->count &&
           pace_record(region, apply->lanes.at[apply->paid].lane, row_body(apply, apply->paid)))
        apply->paid++;
    return apply->paid == apply->count;
}

/* False: it must wait, and so must all behind it. */
static bool take_turn(struct region *region, struct apply *apply)
{
    switch (apply->kind) {
    case REPLICATOR_APPLY:
    case REPLICATOR_APPLY_SNAPSHOT:
        if (apply->lanes.missing > 0)
            return false;
        if (region->config.capacity_declared && apply->kind == REPLICATOR_APPLY && !apply->broken &&
            !apply->early && !pay_rows(region, apply))
            return false;
        /* Rows of the ledger that came ahead of these records may have met a full disk. */
        apply->broken |= apply->ledger_voids != region->ledger_voids;
        inspect_lanes(apply);
        if (apply->broken || !apply_rows(region, apply))
            apply_fail(region, apply);
        return true;
    case REPLICATOR_SWEEP_SNAPSHOT:
        if (!apply->purge)
            begin_sweep(region, apply);
        return false; /* apply_swept goes on */
    case REPLICATOR_FINISH_SNAPSHOT:
        if (apply->ledger_voids == region->ledger_voids)
            finish_snapshot(region, apply);
        else
            apply_fail(region, apply);
        return true;
    case REPLICATOR_SEND:
    case REPLICATOR_CLOSE:
    case REPLICATOR_READ_LOG:
    case REPLICATOR_READ_SNAPSHOT:
    case REPLICATOR_READ_FEED:
    case REPLICATOR_APPLY_FEED:
    case REPLICATOR_TRIM:
    case REPLICATOR_COLLECT:
    case REPLICATOR_OBSERVE:
    case REPLICATOR_PEER_TABLES:
    case REPLICATOR_CAUGHT_UP:
    case REPLICATOR_ACKED:
    case REPLICATOR_PEER_AHEAD:
    case REPLICATOR_ORPHANS_SHARED:
        break;
    }
    check_unreachable();
}

struct apply *apply_first_waiting(const struct partition *partition)
{
    for (struct list *at = partition->applies.next; at != &partition->applies; at = at->next)
        if (!container_of(at, struct apply, link)->in_flight)
            return container_of(at, struct apply, link);
    return NULL;
}

void apply_advance(struct region *region, struct partition *partition)
{
    struct apply *next = apply_first_waiting(partition);
    while (next && take_turn(region, next))
        next = apply_first_waiting(partition);
}

static void take_end(struct region *region, const struct batch *batch, bool durable)
{
    struct apply *apply = batch->owner;
    struct partition *partition = apply->partition;
    if (!durable) {
        apply_fail(region, apply);
        apply_advance(region, partition);
        return;
    }
    if (partition->replica &&
        (apply->kind == REPLICATOR_APPLY_SNAPSHOT || apply->kind == REPLICATOR_FINISH_SNAPSHOT))
        replica_note_partial(partition->replica, &partition->meta.partial);
    if (partition->replica && apply->kind == REPLICATOR_APPLY_SNAPSHOT)
        replica_note_snapshot_rows(partition->replica, apply->peer, apply->epoch);
    if (!apply->orphan)
        report(region, apply, true);
    if (partition->replica)
        replica_note_tombstones(partition->replica, partition->meta.tombstones > 0);
    apply_free(region, apply);
}
