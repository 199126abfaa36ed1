/* SPDX-License-Identifier: Apache-2.0 */
/* Three replicators under a seeded storm of writes, deletes, lost, repeated and reordered frames,
 * broken streams, killed nodes, full disks, cut logs and skewed clocks. The twin is a table that
 * knows every write: after the storm each node must hold exactly the last version of every key, and
 * no deleted item may have come back. The small windows, batches and logs make the rare paths the
 * common ones. */

#include "tests/lib/replicator_cluster.h"

enum { KEYS = 12, STEPS = 400, SEEDS = 300 };

struct ghost {
    struct version version;
    bool deleted;
    uint32_t value;
};

struct storm {
    struct cluster *cluster;
    struct rng rng;
    struct ghost ghosts[KEYS];
    struct version deletes[KEYS]; /* the last */
    uint32_t writes;
    bool loss;
    bool exact_trim; /* no log is ever cut in this storm */
};

static void write_one(struct storm *storm, struct node *node)
{
    uint32_t key = (uint32_t)rng_below(&storm->rng, KEYS);
    bool deleted = rng_one_in(&storm->rng, 3);
    char name[16], value[16];
    snprintf(name, sizeof(name), "k%02u", key);
    snprintf(value, sizeof(value), "%u", ++storm->writes);
    struct version version = node_write(node, name, deleted ? NULL : value);
    struct ghost *ghost = &storm->ghosts[key];
    if (deleted && version_compare(version, storm->deletes[key]) > 0)
        storm->deletes[key] = version;
    if (version_compare(version, ghost->version) > 0)
        *ghost = (struct ghost){version, deleted, storm->writes};
}

static void disturb_frames(struct storm *storm)
{
    struct rng *rng = &storm->rng;
    struct frame_queue *queue =
        &storm->cluster->queues[rng_below(rng, NODES)][rng_below(rng, NODES)][rng_below(rng, 2)];
    if (queue->count == 0)
        return;
    uint32_t at = (uint32_t)rng_below(rng, queue->count);
    struct buf frame = queue->frames[at];
    switch (rng_below(rng, 3)) {
    case 0: /* lost */
        buf_deinit(&frame);
        queue->count--;
        memmove(&queue->frames[at], &queue->frames[at + 1],
                (queue->count - at) * sizeof(queue->frames[0]));
        return;
    case 1: /* twice */
        queue->frames[queue->count] = (struct buf){0};
        buf_append_bytes(&queue->frames[queue->count++], buf_view(&frame));
        return;
    default: /* overtaken */
        queue->frames[at] = queue->frames[queue->count - 1];
        queue->frames[queue->count - 1] = frame;
    }
}

static void storm_step(struct storm *storm)
{
    struct rng *rng = &storm->rng;
    struct cluster *cluster = storm->cluster;
    struct node *node = &cluster->nodes[rng_below(rng, NODES)];
    struct node *other = &cluster->nodes[rng_below(rng, NODES)];
    switch (rng_below(rng, 12)) {
    case 0:
    case 1:
    case 2:
        if (node->replicator)
            write_one(storm, node);
        break;
    case 3:
    case 4:
    case 5:
    case 6:
        for (uint64_t n = rng_below(rng, 40); n > 0; n--) {
            struct node *from = &cluster->nodes[rng_below(rng, NODES)];
            struct node *to = &cluster->nodes[rng_below(rng, NODES)];
            if (from != to && to->replicator)
                deliver(from, to, rng_one_in(rng, 2));
        }
        break;
    case 7:
        if (storm->loss)
            disturb_frames(storm);
        break;
    case 8:
        if (rng_one_in(rng, 4) && node != other)
            stream_down(node, other, true, true);
        else if (node != other)
            stream_up(node, other);
        break;
    case 9:
        if (!node->replicator)
            node_start(node);
        else if (rng_one_in(rng, 8))
            node_stop(node);
        break;
    case 10:
        node->hold = rng_one_in(rng, 2);
        if (node->replicator && rng_one_in(rng, 20))
            node_fail_applies(node);
        break;
    default:
        cluster->now_ms += rng_below(rng, 1500);
        cluster_timeout(cluster);
    }
    for (int i = 0; i < NODES; i++)
        if (cluster->nodes[i].replicator && rng_one_in(rng, 2))
            node_work(&cluster->nodes[i]);
}

static void heal(struct storm *storm)
{
    struct cluster *cluster = storm->cluster;
    for (int i = 0; i < NODES; i++) {
        cluster->nodes[i].hold = false;
        if (!cluster->nodes[i].replicator)
            node_start(&cluster->nodes[i]);
    }
    for (int round = 0; round < 150; round++) {
        for (int i = 0; i < NODES; i++)
            for (int to = 0; to < NODES; to++)
                if (i != to)
                    stream_up(&cluster->nodes[i], &cluster->nodes[to]);
        cluster_settle(cluster);
        cluster->now_ms += 200;
        cluster_timeout(cluster);
    }
    cluster_settle(cluster);
}

static void compare(const struct storm *storm, uint64_t seed)
{
    for (int i = 0; i < NODES; i++) {
        const struct node *node = &storm->cluster->nodes[i];
        for (uint32_t key = 0; key < KEYS; key++) {
            const struct ghost *ghost = &storm->ghosts[key];
            char name[16], value[16];
            snprintf(name, sizeof(name), "k%02u", key);
            snprintf(value, sizeof(value), "%u", ghost->value);
            struct row *row = row_find(node, bytes_text(name));
            struct record record = {0};
            if (row)
                record = row_record(row);
            bool live = row && !record_is_tombstone(&record);
            bool right = version_is_none(ghost->version) || ghost->deleted
                             ? !live
                             : live && bytes_is(record.item, value);
            if (!right)
                fail_msg("seed %llu: %s holds %s wrongly: %s instead of %s",
                         (unsigned long long)seed, node->name, name, live ? "a value" : "nothing",
                         ghost->deleted ? "nothing" : value);
        }
        for (int to = 0; to < NODES; to++) {
            struct replication_lag lag = {0};
            replica_lag(node->replica, storm->cluster->nodes[to].region,
                        storm->cluster->now_ms * 1000000, &lag);
            if (lag.pending)
                fail_msg("seed %llu: %s has writes pending after all is done",
                         (unsigned long long)seed, node->name);
        }
    }
}

/* Every kind of effect, over all seeds: a storm that never leads to one tests nothing of it. */
static uint64_t effects[REPLICATOR_PEER_AHEAD + 1];

static void storm_start(struct storm *storm, uint64_t seed)
{
    rng_init(&storm->rng, seed);
    struct rng *rng = &storm->rng;
    struct replicator_config config = cluster_config();
    config.batch_records_max = (uint32_t)rng_between(rng, 1, 8);
    config.window_bytes_max = rng_between(rng, 1, 600);
    config.apply_bytes_max = rng_between(rng, 1, 600);
    if (rng_one_in(rng, 2))
        config.log_bytes_max = rng_between(rng, 300, 2000);
    config.tombstone_grace_ms = rng_below(rng, 3000);
    config.silence_ms_max = rng_between(rng, 1000, 20000);
    storm->cluster = cluster_new(config, seed);
    storm->exact_trim = config.log_bytes_max > 2000;
    for (int i = 0; i < NODES; i++) {
        struct node *node = &storm->cluster->nodes[i];
        node->skew_ms = (int64_t)rng_below(rng, 2000) - 1000;
        memcpy(node->members, node->config.peers, sizeof(node->members[0]) * (NODES - 1));
        node->member_count = NODES - 1;
        node_start(node);
    }
}

static void storm_end(struct storm *storm, uint64_t seed)
{
    heal(storm);
    compare(storm, seed);
    for (uint32_t i = 0; i < array_len(effects); i++)
        effects[i] += storm->cluster->effects[i];
    cluster_free(storm->cluster);
}

static void run_seed(uint64_t seed, bool loss)
{
    struct storm storm = {.loss = loss};
    storm_start(&storm, seed);
    if (storm.exact_trim) { /* which holds once each has something of each: before, it may be sent
                               rows */
        for (int i = 0; i < NODES; i++)
            write_one(&storm, &storm.cluster->nodes[i]);
        heal(&storm);
        storm.cluster->exact_trim = true;
    }
    for (int i = 0; i < STEPS; i++)
        storm_step(&storm);
    storm_end(&storm, seed);
}

/* A member is put out with all its rows, the others go on without it until what it held is deleted
 * and the tombstones are gone, and then it comes back: nothing it held may live again. */
static void run_exile(uint64_t seed)
{
    struct storm storm = {0};
    storm_start(&storm, seed);
    struct cluster *cluster = storm.cluster;
    for (int i = 0; i < STEPS / 4; i++)
        storm_step(&storm);
    heal(&storm);
    struct node *exile = &cluster->nodes[rng_below(&storm.rng, NODES)];
    node_stop(exile);
    for (int i = 0; i < NODES; i++) {
        struct node *node = &cluster->nodes[i];
        if (node != exile)
            replicator_remove_member(node->replicator, node->replica, exile->region);
    }
    for (int i = 0; i < STEPS; i++) {
        struct node *node = &cluster->nodes[rng_below(&storm.rng, NODES)];
        if (node != exile && rng_one_in(&storm.rng, 8))
            write_one(&storm, node);
        for (int peer = 0; peer < NODES; peer++)
            if (node != exile && &cluster->nodes[peer] != exile && node != &cluster->nodes[peer])
                stream_up(node, &cluster->nodes[peer]);
        cluster_settle(cluster);
        cluster->now_ms += rng_below(&storm.rng, 1000);
        cluster_timeout(cluster);
    }
    for (int i = 0; i < NODES; i++) {
        struct node *node = &cluster->nodes[i];
        if (node != exile)
            replicator_add_member(node->replicator, node->replica, exile->region);
    }
    storm_end(&storm, seed);
}

/* ---- Lost disks ---- */

/* What the others hold is what must stay; of what only the lost disk had, nothing is expected. */
static void lose_disk(struct storm *storm, struct node *node)
{
    if (node->replicator)
        node_stop(node);
    node_wipe(node);
    for (uint32_t key = 0; key < KEYS; key++) {
        struct ghost *ghost = &storm->ghosts[key];
        char name[16];
        snprintf(name, sizeof(name), "k%02u", key);
        *ghost = (struct ghost){0};
        for (int i = 0; i < NODES; i++) {
            struct row *row = row_find(&storm->cluster->nodes[i], bytes_text(name));
            struct record record = {0};
            if (row)
                record = row_record(row);
            if (row && version_compare(record.version, ghost->version) > 0)
                *ghost = (struct ghost){.version = record.version,
                                        .deleted = record_is_tombstone(&record)};
        }
    }
}

/* All hold the same, and of each key at least what must have stayed: what was under way from a lost
 * disk may have come later. */
static void compare_with_each_other(const struct storm *storm, uint64_t seed)
{
    const struct node *first = &storm->cluster->nodes[0];
    for (uint32_t key = 0; key < KEYS; key++) {
        char name[16];
        snprintf(name, sizeof(name), "k%02u", key);
        struct version held[NODES] = {0};
        for (int i = 0; i < NODES; i++) {
            struct row *row = row_find(&storm->cluster->nodes[i], bytes_text(name));
            if (row && !record_is_tombstone(&(struct record){.kind = row_record(row).kind}))
                held[i] = row_record(row).version;
            if (version_compare(held[i], held[0]) != 0)
                fail_msg("seed %llu: %s and %s differ in %s", (unsigned long long)seed, first->name,
                         storm->cluster->nodes[i].name, name);
        }
        const struct ghost *ghost = &storm->ghosts[key];
        bool gone = version_is_none(held[0]);
        if (!version_is_none(ghost->version) &&
            version_compare(gone ? storm->deletes[key] : held[0], ghost->version) < 0)
            fail_msg("seed %llu: what others had of %s is gone", (unsigned long long)seed, name);
    }
    for (int i = 0; i < NODES; i++)
        for (int j = 0; j < NODES; j++)
            if (!vv_covers(&storm->cluster->nodes[i].vv, &storm->cluster->nodes[j].vv))
                fail_msg("seed %llu: %s lacks some of what %s has", (unsigned long long)seed,
                         storm->cluster->nodes[i].name, storm->cluster->nodes[j].name);
}

static void run_loss(uint64_t seed)
{
    struct storm storm = {.loss = seed % 2 == 0};
    storm_start(&storm, seed);
    for (int i = 0; i < STEPS; i++) {
        storm_step(&storm);
        if (rng_one_in(&storm.rng, 60))
            lose_disk(&storm, &storm.cluster->nodes[rng_below(&storm.rng, NODES)]);
    }
    heal(&storm);
    compare_with_each_other(&storm, seed);
    for (uint32_t i = 0; i < array_len(effects); i++)
        effects[i] += storm.cluster->effects[i];
    cluster_free(storm.cluster);
}

static void converges_with_lost_disks(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++)
        run_loss(seed + 3000000);
}

static void converges_with_broken_streams(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++)
        run_seed(seed, false);
}

static void converges_with_lost_frames(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++)
        run_seed(seed + 1000000, true);
}

static void exile_returns(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS / 10; seed++)
        run_exile(seed + 2000000);
}

static void storm_was_one(void **state)
{
    (void)state;
    for (uint32_t i = 0; i < array_len(effects); i++) {
        print_message("effect %u: %llu times\n", i, (unsigned long long)effects[i]);
        /* Two disks in a row, or a clock set back: see the simulator. */
        if (i == REPLICATOR_READ_FEED || i == REPLICATOR_APPLY_FEED)
            continue; /* ledger_test has Regions with a ledger */
        bool rare = i == REPLICATOR_PEER_AHEAD || i == REPLICATOR_ORPHANS_SHARED;
        assert_true(rare || effects[i] > SEEDS / 10);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(converges_with_broken_streams),
        cmocka_unit_test(converges_with_lost_frames),
        cmocka_unit_test(exile_returns),
        cmocka_unit_test(converges_with_lost_disks),
        cmocka_unit_test(storm_was_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
