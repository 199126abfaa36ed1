/* SPDX-License-Identifier: Apache-2.0 */
/* A Region that is dead or paused is not asked; one that is silent keeps its one question, whose
 * time runs out by itself. Answers are JSON of our own making, and are still read as if they were
 * not: a Region under test may say anything. */

#include "chaos/live/monitor/watch.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "chaos/base/os/process_usage.h"
#include "chaos/base/text/json_get.h"
#include "chaos/live/cluster/traffic.h"
#include "chaos/live/monitor/watch_internal.h"
#include "chaos/live/status/status.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

enum {
    ASK_MS = 1000,
    PROCESS_TICKS = 10,       /* memory and descriptors are read every so often */
    CONFLICTS_TOLD_MS = 5000, /* between two events about one Region's conflicts */
    COPY_BYTES_MIN = 2048 /* as which a copy counts at least, so that their number is limited too */
};
#define FRESH_NS UINT64_C(500000000) /* an older answer says nothing of now */

/* ---- Reading a status ---- */

/* Over all tables and peers: writes that some Region lacks, and the age of the oldest. */
static void read_lag(const struct watch *watch, const json_t *response, uint64_t *ret_pending,
                     uint64_t *ret_ms)
{
    size_t i, j;
    json_t *table, *peer;
    uint64_t pending = 0, oldest = 0;
    json_array_foreach(json_object_get(response, "tables"), i, table)
    {
        uint64_t most = 0;
        if (!watch_counts(watch, status_text(table, "name")))
            continue;
        json_array_foreach(json_object_get(table, "replication"), j, peer)
        {
            uint64_t ms = json_get_whole(peer, "oldest_ms"),
                     count = json_get_whole(peer, "pending");
            oldest = ms > oldest ? ms : oldest;
            most = count > most ? count : most;
        }
        pending += most;
    }
    *ret_pending = pending;
    *ret_ms = oldest;
}

/* Every table is ACTIVE, connected to its other members, and has nothing for them. A strong table
 * has groups in place of peers. */
static bool is_settled(const struct watched *region)
{
    const struct watch *watch = region->watch;
    size_t i, j;
    json_t *table, *peer;
    json_array_foreach(json_object_get(region->response, "tables"), i, table)
    {
        uint64_t members = watch_members(watch, table);
        uint64_t served = UINT64_C(1) << (region - watch->regions);
        json_array_foreach(json_object_get(table, "replication"), j, peer)
        {
            if (json_get_whole(peer, "pending") == 0 && json_get_flag(peer, "connected"))
                served |= replica_history_region(&watch->replicas, status_text(peer, "to"));
        }
        if (members != 0 && !json_has_text(table, "status", "ACTIVE"))
            return false;
        if ((members & ~served) != 0 && !json_has_text(table, "mode", "strong"))
            return false;
    }
    return true;
}

/* ---- Asking ---- */

static uint64_t dead_regions(const struct watch *watch)
{
    uint64_t dead = 0;
    for (uint32_t i = 0; i < watch->count; i++) {
        enum region_state state = watch->regions[i].region->state;
        dead |= (uint64_t)(state == REGION_DEAD || state == REGION_STARTING) << i;
    }
    return dead;
}

static void remember(struct watched *region)
{
    struct watch *watch = region->watch;
    const struct replica_history_answer answer = {.status = region->response,
                                                  .region = (uint8_t)(region - watch->regions),
                                                  .start = region->start,
                                                  .asked_ns = region->asked_ns,
                                                  .answered_ns = uv_hrtime(),
                                                  .dead = region->asked_dead & dead_regions(watch)};
    replica_history_hear(&watch->replicas, &answer);
    if (watch->heir_ns != 0)
        replica_history_hear(&watch->heir, &answer);
    region_keep_status(region->region, region->response);
    traffic_hear_status(watch->cluster->traffic, answer.region, answer.start, answer.status,
                        watch->cluster->loop->mono_ns);
}

static void serve_waits(struct watch *watch);

static void take_answer(struct watched *region, const struct http_answer *answer)
{
    json_t *response = NULL;
    if (answer->status == 200)
        response = json_loadb((const char *)answer->body.at, answer->body.len, 0, NULL);
    if (!json_is_object(response) || region->asked_start != region->start) {
        json_decref(response);
        region->settled = 0;
        return;
    }
    json_decref(region->response);
    region->response = response;
    region->said_bytes = answer->body.len;
    region->said_asked_ns = region->asked_ns;
    region->had_tables |= json_array_size(json_object_get(response, "tables")) > 0;
    remember(region);
    watch_tell_denials(region);
    region->settled = is_settled(region) ? region->settled + 1 : 0;
}

static void on_answer(void *context, const struct http_answer *answer)
{
    struct watched *region = context;
    region->asking = NULL;
    region->ended_asked_ns = region->asked_ns;
    take_answer(region, answer);
    serve_waits(region->watch);
}

static void ask(struct watched *region, uint64_t now_ns)
{
    char path[64];
    snprintf(path, sizeof(path), "/tidemark/status?removed_from=%" PRIu64,
             json_get_whole(region->response, "removed_count"));
    const struct http_header headers[] = {
        {bytes_literal("host"), bytes_text(region->region->dial)},
        {bytes_literal("accept"), bytes_literal("application/json")},
    };
    const struct client_call call = {.method = bytes_literal("GET"),
                                     .path = bytes_text(path),
                                     .headers = headers,
                                     .header_count = array_len(headers),
                                     .timeout_ms = ASK_MS};
    region->asked_ns = now_ns;
    region->asked_start = region->start;
    region->asked_dead = dead_regions(region->watch);
    region->asking = client_send(region->region->admin, &call, on_answer, region);
}

/* What a process has said is of no worth for the next one, nor once it is dead. */
static void forget_former(struct watched *region)
{
    if (region->start == region->region->starts && region->region->state != REGION_DEAD)
        return;
    region->start = region->region->starts;
    region->settled = 0;
    region->said_asked_ns = region->ended_asked_ns = 0;
    json_decref(region->response);
    region->response = NULL;
}

/* Asks the running Regions that have not been asked since then. True: all have answered, or failed
 * to. */
static bool hear_all(struct watch *watch, uint64_t since_ns)
{
    bool all = true;
    for (uint32_t i = 0; i < watch->count; i++) {
        struct watched *region = &watch->regions[i];
        forget_former(region);
        if (region->region->state != REGION_RUNNING || region->ended_asked_ns >= since_ns)
            continue;
        all = false;
        loop_update_time(watch->cluster->loop);
        if (region->asking == NULL)
            ask(region, watch->cluster->loop->mono_ns);
    }
    return all;
}

static void serve_waits(struct watch *watch)
{
    while (!list_empty(&watch->waits)) {
        struct watch_wait *wait = container_of(watch->waits.next, struct watch_wait, link);
        if (!hear_all(watch, wait->since_ns))
            return;
        list_remove(&wait->link);
        wait->done(wait, true);
    }
}

void watch_refresh(struct watch *watch, struct watch_wait *wait)
{
    wait->since_ns = uv_hrtime();
    list_append(&watch->waits, &wait->link);
    serve_waits(watch);
}

size_t watch_answer_bytes(const struct watch *watch)
{
    size_t bytes = 0;
    for (uint32_t i = 0; i < watch->count; i++)
        bytes += watch->regions[i].said_bytes;
    return bytes;
}

/* `up` asks seldom, so there the age of an answer says nothing. */
static bool is_up(const struct watched *region, uint64_t now_ns)
{
    bool fresh = region->watch->outcome->ongoing ? region->said_asked_ns == region->ended_asked_ns
                                                 : region->said_asked_ns + FRESH_NS > now_ns;
    return region->region->state == REGION_RUNNING && region->response != NULL && fresh;
}

/* ---- Samples ---- */

static void tell_leaders(struct watch *watch, uint64_t now_ns)
{
    uint64_t leaders = watch_leaders(watch);
    for (uint32_t i = 0; i < watch->count; i++) {
        uint32_t leads = status_leads(watch->regions[i].response);
        if ((leaders & ~watch->leaders) >> i & 1)
            outcome_event(watch->outcome, now_ns, (uint8_t)i, "leader", "leads %u group%s", leads,
                          leads == 1 ? "" : "s");
    }
    watch->leaders = leaders;
}

/* As events of the cluster. */
static void tell_changes(struct watched *region, uint32_t leads, uint64_t conflicts,
                         uint64_t now_ns)
{
    struct cluster *cluster = region->watch->cluster;
    const struct region_process *process = region->region;
    if (leads != region->leads_told)
        events_add(cluster, leads > region->leads_told ? "leader" : "follower", process, NULL,
                   "%s leads %u partition%s.", process->name, leads, plural(leads));
    region->leads_told = leads;
    if (!region->conflicts_heard || conflicts < region->conflicts_told)
        region->conflicts_told = conflicts;
    region->conflicts_heard = true;
    uint64_t more = conflicts - region->conflicts_told;
    if (more == 0 || now_ns < region->conflicts_told_ns + CONFLICTS_TOLD_MS * UINT64_C(1000000))
        return;
    events_add(cluster, "conflict", process, NULL, "%s saw %" PRIu64 " write%s overwritten.",
               process->name, more, plural(more));
    region->conflicts_told = conflicts;
    region->conflicts_told_ns = now_ns;
}

void watch_sample(struct watch *watch, uint64_t now_ns)
{
    struct outcome_sample *sample = outcome_sample(watch->outcome, now_ns);
    for (uint32_t i = 0; i < watch->count; i++) {
        struct watched *region = &watch->regions[i];
        uint64_t pending, oldest_ms;
        sample->region[i].absent = region_is_arriving(region->region);
        sample->region[i].paused = region->region->state == REGION_PAUSED;
        sample->region[i].resident_bytes = region->resident_bytes;
        sample->region[i].descriptors = region->descriptors;
        if (!is_up(region, now_ns))
            continue;
        const json_t *clock = json_object_get(region->response, "clock");
        read_lag(watch, region->response, &pending, &oldest_ms);
        sample->region[i].up = true;
        sample->region[i].leads = status_leads(region->response);
        sample->region[i].pending = pending;
        sample->region[i].lag_ns =
            oldest_ms > UINT64_MAX / 1000000 ? UINT64_MAX : oldest_ms * 1000000;
        sample->region[i].clock_offset_ns = json_get_integer(clock, "offset_ms") * 1000000;
        sample->region[i].conflicts =
            json_get_whole(json_object_get(region->response, "conflicts"), "rows");
        tell_changes(region, sample->region[i].leads, sample->region[i].conflicts, now_ns);
    }
}

void watch_tick(struct watch *watch, uint64_t now_ns)
{
    for (uint32_t i = 0; i < watch->count; i++) {
        struct watched *region = &watch->regions[i];
        forget_former(region);
        if (watch->ticks % PROCESS_TICKS == 0)
            process_usage_read(region->region->process, &region->resident_bytes,
                               &region->descriptors);
        if (region->region->state != REGION_RUNNING)
            region->settled = 0;
        else if (region->asking == NULL)
            ask(region, now_ns);
    }
    watch->ticks++;
    watch_sample(watch, now_ns);
    tell_leaders(watch, now_ns);
    if (watch->outcome->scenario->workload.kind == SCENARIO_EXEC)
        return; /* live_report.h counts its losses exactly */
    while (watch->losses_told < watch->outcome->disk_loss_count)
        replica_history_tell_loss(&watch->replicas,
                                  &watch->outcome->disk_losses[watch->losses_told++], now_ns,
                                  watch->outcome);
}

struct watch *watch_new(struct cluster *cluster, struct outcome *outcome)
{
    struct watch *watch = xcalloc(1, sizeof(*watch));
    watch->cluster = cluster;
    watch->outcome = outcome;
    replica_history_init(&watch->replicas, outcome->scenario);
    replica_history_init(&watch->heir, outcome->scenario);
    list_init(&watch->waits);
    watch_add_regions(watch);
    return watch;
}

void watch_add_regions(struct watch *watch)
{
    check(watch->cluster->region_count <= SCENARIO_REGIONS_MAX);
    for (; watch->count < watch->cluster->region_count; watch->count++)
        watch->regions[watch->count] =
            (struct watched){.watch = watch,
                             .region = &watch->cluster->regions[watch->count],
                             .denial_ms = watch->cluster->loop->wall_ms};
}

void watch_free(struct watch *watch)
{
    if (watch == NULL)
        return;
    for (uint32_t i = 0; i < watch->count; i++) {
        if (watch->regions[i].asking != NULL)
            client_cancel(watch->regions[i].asking);
        json_decref(watch->regions[i].response);
        json_decref(watch->regions[i].denied);
    }
    for (struct list *link; (link = list_take(&watch->waits)) != NULL;) {
        struct watch_wait *wait = container_of(link, struct watch_wait, link);
        wait->done(wait, false);
    }
    replica_history_deinit(&watch->replicas);
    replica_history_deinit(&watch->heir);
    free(watch);
}

struct replica_history *watch_history(struct watch *watch)
{
    return &watch->replicas;
}

/* The memory of the copies that no Region holds any more. */
static size_t past_bytes(const struct replica_history *replicas)
{
    size_t bytes = 0;
    for (const struct replica_table *table = replicas->tables; table != NULL;
         table = table->hh.next)
        for (uint32_t i = 0; i < SCENARIO_REGIONS_MAX; i++)
            for (const struct replica_copy *copy = table->copies[i]; copy; copy = copy->before)
                if (copy != table->copies[i] || copy->state != REPLICA_HELD)
                    bytes += COPY_BYTES_MIN + copy->log_count * sizeof(*copy->logs);
    return bytes;
}

uint64_t watch_renew_history(struct watch *watch, size_t past_bytes_max)
{
    if (past_bytes(watch->heir_ns == 0 ? &watch->replicas : &watch->heir) <= past_bytes_max)
        return watch->census_ns;
    if (watch->heir_ns != 0) {
        replica_history_deinit(&watch->replicas);
        watch->replicas = watch->heir;
        watch->census_ns = watch->heir_ns;
        replica_history_init(&watch->heir, watch->outcome->scenario);
    }
    watch->heir_ns = uv_hrtime();
    return watch->census_ns;
}
