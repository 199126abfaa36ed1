/* SPDX-License-Identifier: Apache-2.0 */
/* A wait goes in rounds: ask all running Regions, compare, pause. The pauses grow with the time
 * waited and with the size of the answers, which are parsed on the front door's thread. */

#include "chaos/cluster/positions_wait.h"

#include "chaos/base/os/handle.h"
#include "chaos/cluster/region_call.h"
#include "conflict/base/alloc.h"
#include "conflict/base/array.h"
#include "conflict/base/check.h"

enum { PAUSE_MS_MIN = 2, PAUSE_MS_MAX = 100, BYTES_PER_PAUSE_MS = 4096 };

struct rounds {
    struct list link;
    struct cluster *cluster;
    struct positions_goal goal;
    char *table; /* of the goal */
    const struct exchange *exchange;
    positions_done *done;
    void *context;
    uint64_t began_ns, timeout_ms;
    uv_timer_t timer;
    struct positions noted, now;
    uint64_t groups[REGION_ID_MAX + 1]; /* committed when nothing else lacked; 0 before */
    size_t answer_bytes;                /* of this round */
    struct region_calls calls;
};

static void finish(struct rounds *rounds, const struct positions_result *result)
{
    list_remove(&rounds->link);
    region_call_cancel(&rounds->calls);
    rounds->done(rounds->context, result);
    positions_deinit(&rounds->noted);
    positions_deinit(&rounds->now);
    free(rounds->table);
    handle_close(&rounds->timer, rounds);
}

static void begin_round(uv_timer_t *timer);

/* The goal stands still, so that a slow zone can reach it while writes go on. */
static void await_zones(struct rounds *rounds, struct positions_gap *gap)
{
    struct positions *now = &rounds->now;
    uint32_t cap = 0;
    for (uint16_t id = 1; id <= REGION_ID_MAX; id++) {
        if (rounds->groups[id] == 0 || rounds->groups[id] > now->zones[id].committed)
            rounds->groups[id] = now->zones[id].committed;
        if (!(rounds->goal.holders >> id & 1) || now->zones[id].applied >= rounds->groups[id])
            continue;
        for (const struct positions_table *table = now->tables; table; table = table->hh.next)
            if (table->copies[id] != NULL)
                *arena_add(&now->arena, gap->lacks, gap->lack_count, cap) =
                    (struct positions_lack){POSITIONS_ZONE, table->name, .region = id};
    }
    gap->closed = gap->lack_count == 0;
}

static void end_round(void *context)
{
    struct rounds *rounds = context;
    struct positions_result result = {
        .noted = &rounds->noted,
        .now = &rounds->now,
        .gap = positions_compare(&rounds->noted, &rounds->now, &rounds->goal),
        .waited_ms = (uv_hrtime() - rounds->began_ns) / 1000000};
    if (result.gap.closed && rounds->goal.for_readers)
        await_zones(rounds, &result.gap);
    if (result.gap.closed || result.waited_ms >= rounds->timeout_ms ||
        (rounds->exchange != NULL && exchange_abandoned(rounds->exchange))) {
        finish(rounds, &result);
        return;
    }
    uint64_t left_ms = rounds->timeout_ms - result.waited_ms;
    uint64_t pause_ms = PAUSE_MS_MIN + result.waited_ms / 8;
    if (pause_ms > PAUSE_MS_MAX)
        pause_ms = PAUSE_MS_MAX;
    pause_ms += rounds->answer_bytes / BYTES_PER_PAUSE_MS;
    uv_timer_start(&rounds->timer, begin_round, pause_ms < left_ms ? pause_ms : left_ms, 0);
}

static void take_status(void *context, struct region_process *region,
                        const struct http_answer *answer)
{
    struct rounds *rounds = context;
    struct region_status *status cleanup(status_release) = region_call_status(answer);
    rounds->answer_bytes += answer->body.len;
    if ((rounds->goal.sources & ~rounds->noted.heard) >> region->id & 1)
        positions_hear(&rounds->noted, region->id, status);
    else if (rounds->goal.for_readers)
        positions_hear_witness(&rounds->noted, region->id, status);
    positions_hear(&rounds->now, region->id, status);
    if (rounds->table == NULL)
        region_keep_status(region, status);
}

static void begin_round(uv_timer_t *timer)
{
    struct rounds *rounds = container_of(timer, struct rounds, timer);
    struct cluster *cluster = rounds->cluster;
    struct buf path cleanup(buf_deinit) = {0};
    buf_append_text(&path, "/tidemark/status");
    if (rounds->table != NULL)
        buf_printf(&path, "?table=%s", rounds->table);
    const struct region_call call = {buf_text(&path), .timeout_ms = POSITIONS_ANSWER_MS_MAX};
    loop_update_time(cluster->loop);
    positions_deinit(&rounds->now);
    positions_init(&rounds->now, rounds->noted.regions);
    rounds->answer_bytes = 0;
    bool leaves_out =
        rounds->goal.for_readers && (rounds->now.regions & ~rounds->goal.sources) != 0;
    cluster_each(region, cluster)
        if (leaves_out && region->witness && region->state == REGION_RUNNING)
            region_call(&rounds->calls, region, call, take_status);
    region_call_all(&rounds->calls, cluster, call, take_status);
}

void positions_wait(struct cluster *cluster, const struct positions_goal *goal, uint64_t timeout_ms,
                    const struct exchange *exchange, positions_done *done, void *context)
{
    if (cluster_interruption(cluster) != NULL) {
        done(context, NULL);
        return;
    }
    struct rounds *rounds = xmalloc(sizeof(*rounds));
    *rounds = (struct rounds){.cluster = cluster,
                              .goal = *goal,
                              .table = goal->table != NULL ? xstrdup(goal->table) : NULL,
                              .exchange = exchange,
                              .done = done,
                              .context = context,
                              .began_ns = uv_hrtime(),
                              .timeout_ms = timeout_ms,
                              .calls = {rounds, .done = end_round}};
    rounds->goal.table = rounds->table;
    positions_init(&rounds->noted, cluster_survivors(cluster));
    positions_init(&rounds->now, rounds->noted.regions);
    list_append(&cluster->position_waits, &rounds->link);
    check(uv_timer_init(&cluster->loop->uv, &rounds->timer) == 0);
    uv_timer_start(&rounds->timer, begin_round, 0, 0);
}

void positions_ask(struct cluster *cluster, positions_done *done, void *context)
{
    positions_wait(cluster, &(struct positions_goal){0}, 0, NULL, done, context);
}

void positions_ask_after(struct cluster *cluster, uint64_t pause_ms, positions_done *done,
                         void *context)
{
    positions_ask(cluster, done, context);
    if (cluster_interruption(cluster) != NULL)
        return;
    struct rounds *newest = container_of(cluster->position_waits.prev, struct rounds, link);
    uv_timer_start(&newest->timer, begin_round, pause_ms, 0);
}

void positions_wait_all(struct cluster *cluster, uint64_t timeout_ms, positions_done *done,
                        void *context)
{
    struct positions_goal goal = {0};
    cluster_each(region, cluster)
        if (!region_is_forgotten(region))
            goal.sources = goal.holders |= UINT64_C(1) << region->id;
    positions_wait(cluster, &goal, timeout_ms, NULL, done, context);
}

void positions_stop(struct cluster *cluster)
{
    while (!list_empty(&cluster->position_waits))
        finish(container_of(cluster->position_waits.next, struct rounds, link), NULL);
}
