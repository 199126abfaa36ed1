/* SPDX-License-Identifier: Apache-2.0 */
/* Ports first, then links, then processes: each region is told its peers' addresses when it starts,
 * so every port must be ours before the first process runs. Regions that come later are added by
 * on_demand.c. */

#include "chaos/cluster/cluster.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>

#include "chaos/base/os/paths.h"
#include "chaos/base/text/text.h"
#include "chaos/cluster/positions_wait.h"
#include "chaos/cluster/store_action.h"
#include "chaos/cluster/traffic.h"
#include "chaos/cluster/wipe.h"
#include "chaos/tables/access/survey.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/monitor/sighting.h"

enum { STOP_GRACE_MS = 5000 };

/* ---- Processes ---- */

static void on_ready(void *context)
{
    struct region_process *region = context;
    homes_note_serving(region);
    /* Paused before it was ready: it can't have printed since, but its line may come late. */
    if (region->state == REGION_STARTING)
        region_changed(region, REGION_RUNNING, NULL);
    region_store_note_serving(region);
}

static void on_action_line(void *context, struct bytes line)
{
    region_store_take_line(context, line);
}

static void on_line(void *context, struct bytes line)
{
    struct region_process *region = context;
    region_store_take_line(region, line);
    homes_take_line(region, line);
    outages_take_line(region, line);
    on_demand_take_line(region, line);
    if (region->cluster->survey != NULL && text_take_prefix(&line, SIGHTING_TAG))
        survey_take(region->cluster->survey, region->name, line);
}

/* A link would go on delivering what a dead process had sent, until an answer met its closed
 * socket. The RPO would then depend on the timing of that answer. */
static void drop_sent_bytes(struct region_process *region)
{
    struct cluster *cluster = region->cluster;
    cluster_each_link(link, cluster)
        if (link->from == region)
            proxy_drop(link->proxy);
}

static void on_exited(void *context, int code, int signal)
{
    struct region_process *region = context;
    mux_client_close(region->mux);
    region->mux = NULL;
    region->process = NULL;
    if (signal != 0)
        drop_sent_bytes(region);
    restarts_follow_exit(region, code, signal);
}

static struct process_events events_of(struct region_process *region)
{
    return (struct process_events){on_ready, on_exited, region, region->cluster->log_fd,
                                   .line = on_line};
}

static void note_start(struct region_process *region)
{
    region->end_expected = region->wiped = false;
    region->store.used = true;
    region->starts++;
    restarts_note_start(region);
}

void region_adopt(struct region_process *region, struct process *process)
{
    const struct process_events events = events_of(region);
    process_hand_over(process, &events);
    note_start(region);
    region->process = process;
    region->restarting = region->service.leaving = false;
    region->api.untold = true; /* they may have changed while it waited */
    region_changed(region, REGION_RUNNING, NULL);
}

static bool start_region(struct region_process *region);

/* An action that fails ends the start as a Region's own process would, also with 75. */
static void on_action_exited(void *context, int code, int signal)
{
    struct region_process *region = context;
    bool done = store_action_end(region, region->store.action, code, signal);
    region->store.action = STORE_ACTION_NONE;
    if (!done || region->end_expected || !start_region(region))
        on_exited(region, code == 0 && signal == 0 ? EXIT_FAILURE : code, signal);
}

static bool start_region(struct region_process *region)
{
    const struct region_seat own = {region->address, region->peer_address, ""};
    const struct process_events events = events_of(region);
    const struct process_events acting = {
        .exited = on_action_exited, .context = region, .line = on_action_line};
    region->store.action = store_action_due(region);
    if (region->store.action != STORE_ACTION_NONE) {
        region->end_expected = region->wiped = false;
        restarts_note_start(region);
        region->process = store_action_start(region, region->store.action, acting);
    } else {
        note_start(region);
        on_demand_before_start(region);
        region->process = region_spawn(region, region->seat != NULL ? region->seat : &own, &events);
    }
    region->state = region->process == NULL ? REGION_DEAD : REGION_STARTING;
    return region->process != NULL;
}

static bool refuse_dead(const struct region_process *region, const char *verb, struct buf *error)
{
    return text_fail(error,
                     "region %s is dead: it can't be %s; `tidemark region restart %s` starts it",
                     region->name, verb, region->name);
}

bool region_kill(struct region_process *region, struct buf *error)
{
    return region_signal(region, SIGKILL, error);
}

bool region_signal(struct region_process *region, int signal, struct buf *error)
{
    if (region->process == NULL && !restart_is_due(region))
        return refuse_dead(region, "killed", error);
    region->end_expected = true;
    region->signalled_ns = uv_hrtime();
    region_notify(region, NOTICE_ENDING);
    if (region->process == NULL) {
        restart_cancel(region);
        return true;
    }
    outages_expect(region);
    process_signal(region->process, signal);
    if (signal != SIGTERM && signal != SIGINT) /* these ask for an orderly end */
        drop_sent_bytes(region);
    if (region->cluster->instances != NULL)
        region->cluster->update_instances(region->cluster->instances);
    return true;
}

void region_set_clock(struct region_process *region, struct clock clock)
{
    const struct loop *loop = region->cluster->loop;
    uint64_t shown_ms = clock_wall_ms(&region->clock, loop->wall_ms);
    if (shown_ms > region->clock_high_ms)
        region->clock_high_ms = shown_ms;
    region->clock_before_ms = shown_ms;
    region->clock = clock;
    region_notify(region, NOTICE_CLOCK);
}

bool region_may_pause(const struct region_process *region, struct buf *error)
{
    if (region->state == REGION_DEAD)
        return refuse_dead(region, "paused", error);
    return region->state != REGION_STARTING ||
           text_fail(error, "region %s is still starting: pause it once it is running",
                     region->name);
}

bool region_pause(struct region_process *region, struct buf *error)
{
    if (!region_may_pause(region, error))
        return false;
    outages_expect(region);
    process_pause(region->process);
    if (region->state != REGION_PAUSED)
        region->paused_ns = uv_hrtime();
    region_changed(region, REGION_PAUSED, NULL);
    return true;
}

bool region_resume(struct region_process *region, struct buf *error)
{
    if (region->state == REGION_DEAD)
        return refuse_dead(region, "resumed", error);
    if (region->process != NULL)
        process_signal(region->process, SIGCONT);
    if (region->state == REGION_PAUSED)
        region_changed(region, REGION_RUNNING, NULL);
    return true;
}

bool region_restart(struct region_process *region, struct buf *error)
{
    if (region_is_forgotten(region)) {
        buf_printf(error, "region %s can't be started: ", region->name);
        forgotten_explain(region->id, region_generation(region).since_ms, error);
        return false;
    }
    if (wipe_defer_start(region))
        return true;
    if (region->store.eraser != NULL)
        return text_fail(error, "`tidemark region wipe %s` has not ended yet", region->name);
    if (region->process != NULL) {
        region->restarting = true;
        return region_kill(region, error);
    }
    return start_region(region) ||
           text_fail(error, "region %s could not be started: %s", region->name, strerror(errno));
}

bool region_wipe(struct region_process *region)
{
    check(region->process == NULL);
    /* With the dot, a directory that is a link to another disk is emptied too. */
    char *directory cleanup(text_release) =
        text_new("%s/%s/.", region->cluster->data, region->name);
    return paths_empty(directory) >= 0;
}

/* ---- The whole ---- */

struct region_process *cluster_find(struct cluster *cluster, struct bytes name)
{
    cluster_each(region, cluster)
        if (bytes_is(name, region->name))
            return region;
    return NULL;
}

struct cluster_link *cluster_find_link(struct cluster *cluster, const struct region_process *from,
                                       const struct region_process *to)
{
    cluster_each_link(link, cluster)
        if (link->from == from && link->to == to)
            return link;
    return NULL;
}

void cluster_names(const struct cluster *cluster, bool witnesses, struct buf *ret)
{
    for (uint32_t i = 0; i < cluster->region_count; i++)
        if (witnesses || !cluster->regions[i].witness)
            buf_printf(ret, "%s%s", i == 0 ? "" : ", ", cluster->regions[i].name);
}

uint64_t cluster_region_set(const struct cluster *cluster)
{
    uint64_t regions = 0;
    cluster_each(region, cluster)
        if (!region->witness)
            regions |= home_region_bit(region->id);
    return regions;
}

static bool append_regions(struct cluster *cluster, const uint16_t *regions, uint32_t count,
                           bool witnesses, struct buf *error)
{
    for (uint32_t i = 0; i < count; i++) {
        struct region_process *region = cluster_append_region(cluster, regions[i], witnesses);
        /* Keep to the ports after another --port: the script that chose it may compute them. */
        if (!region_hold_port(region, cluster->config->port == CONFIG_DEFAULT_PORT, error))
            return false;
    }
    return true;
}

bool cluster_init(struct cluster *cluster, struct loop *loop, const struct config *config,
                  const char *programs, const char *data,
                  void (*changed)(void *context, struct region_process *region, const char *line),
                  void *changed_context, struct buf *error)
{
    *cluster = (struct cluster){.loop = loop,
                                .config = config,
                                .programs = xstrdup(programs),
                                .data = xstrdup(data),
                                .changed = changed,
                                .changed_context = changed_context};
    check(config->region_count > 0);
    check((config->auth != NULL) == (config->users.len > 0));
    cluster->traffic = traffic_new(CLUSTER_MAX, loop->mono_ns, loop->wall_ms);
    unsigned long long word; /* not from the seed, which clients know */
    check(uv_random(NULL, NULL, &word, sizeof(word), 0, NULL) == 0);
    snprintf(cluster->door_word, sizeof(cluster->door_word), "%0*llx", DOOR_WORD_LEN, word);
    check(uv_timer_init(&loop->uv, &cluster->stop_timer) == 0);
    cluster->stop_timer.data = cluster;
    cluster_budget_descriptors(cluster);
    restarts_init(cluster);
    list_init(&cluster->position_waits);
    loop->short_rounds = true;
    loop_thread_start(&cluster->proxy_thread);
    proxy_set_init(&cluster->proxies, &cluster->proxy_thread, &loop->descriptors, config->seed);
    cluster->regions = xcalloc(CLUSTER_MAX, sizeof(*cluster->regions));
    cluster->links = xcalloc((size_t)CLUSTER_MAX * CLUSTER_MAX, sizeof(*cluster->links));
    if (!cluster_tls_init(&cluster->tls, config, data, error) ||
        !append_regions(cluster, config->regions, config->region_count, false, error) ||
        !append_regions(cluster, config->witnesses, config->witness_count, true, error) ||
        !on_demand_init(cluster, error) || !cluster_link_regions(cluster, 0, error) ||
        !outages_init(cluster, error) ||
        !cluster_auth_init(&cluster->auth, buf_view(&config->users), error))
        return false;
    on_demand_post(cluster);
    incident_log_poll(cluster);
    return homes_init(cluster, error) && forgotten_regions_init(cluster, error);
}

bool cluster_start(struct cluster *cluster, struct buf *error)
{
    cluster_each(region, cluster)
        if (!region_store_check_directory(region, error))
            return false;
    cluster_each(region, cluster) {
        region_report_moved_port(region);
        if (!cluster_tls_add_region(&cluster->tls, region->id, error))
            return false;
        if (!region_is_forgotten(region) && !start_region(region))
            return text_fail(
                error, "%stidemark-%s can't be run: %s; it belongs beside the program tidemark",
                cluster->programs, region->witness ? "witness" : "region", strerror(errno));
    }
    return true;
}

bool cluster_stopped(const struct cluster *cluster)
{
    cluster_each(region, cluster)
        if (region->process || region->forgetting || region->store.eraser || region->store.keeper ||
            region->copy_reader || spare_runs(region))
            return false;
    return true;
}

static void signal_all(struct cluster *cluster, int signal)
{
    cluster_each(region, cluster) {
        region->end_expected = true;
        spare_kill(region);
        /* A restore may finish: a temporary directory can't tell the next `up` to repeat it. */
        if (region->process != NULL &&
            (signal != SIGTERM || region->store.action != STORE_ACTION_RESTORE))
            process_signal(region->process, signal);
    }
}

static void on_grace_over(uv_timer_t *timer)
{
    signal_all(timer->data, SIGKILL);
}

void cluster_stop(struct cluster *cluster)
{
    if (cluster->stopping) {
        signal_all(cluster, SIGKILL);
        return;
    }
    cluster->stopping = true;
    restarts_cancel_all(cluster);
    positions_stop(cluster);
    if (cluster->end_requests != NULL)
        cluster->end_requests(cluster);
    signal_all(cluster, SIGTERM);
    signal_all(cluster, SIGCONT); /* a paused one must run to end */
    uv_timer_start(&cluster->stop_timer, on_grace_over, STOP_GRACE_MS, 0);
}

void cluster_deinit(struct cluster *cluster)
{
    check(cluster_stopped(cluster));
    cluster_each(region, cluster)
        region_release(region);
    restarts_deinit(cluster);
    on_demand_deinit(cluster);
    cluster_tls_deinit(&cluster->tls);
    forgotten_regions_deinit(cluster);
    homes_deinit(cluster);
    outages_deinit(cluster);
    cluster_auth_deinit(&cluster->auth);
    survey_free(cluster->survey);
    traffic_free(cluster->traffic);
    events_deinit(&cluster->events);
    incidents_deinit(&cluster->incidents.list);
    proxy_set_deinit(&cluster->proxies);
    loop_thread_stop(&cluster->proxy_thread);
    cluster->loop->short_rounds = false;
    uv_close((uv_handle_t *)&cluster->stop_timer, NULL);
    free(cluster->regions);
    free(cluster->links);
    free(cluster->data);
    free(cluster->programs);
}

/* ---- States, and who hears of their changes ---- */

static const char *const state_names[] = {"starting", "running", "paused", "dead"};

const char *region_state_name(enum region_state state)
{
    return state_names[state];
}

const char *cluster_interruption(const struct cluster *cluster)
{
    if (cluster->stopping)
        return "the cluster is stopping";
    return cluster->resetting ? "the cluster is being reset" : NULL;
}

static void note_change(struct region_process *region, enum region_state before, const char *line)
{
    struct cluster *cluster = region->cluster;
    if (line != NULL)
        events_add(cluster, "down", region, NULL, "%s.", line);
    else if (region->state == REGION_DEAD)
        events_add(cluster, "down", region, region->command, "%s is dead.", region->name);
    else if (region->state == REGION_PAUSED)
        events_add(cluster, "paused", region, region->command, "%s is paused.", region->name);
    else
        events_add(cluster, "up", region, region->command, "%s serves%s.", region->name,
                   region->starts > 1 || before == REGION_PAUSED ? " again" : "");
    if (!region->restarting)
        free(steal(&region->command));
}

void region_changed(struct region_process *region, enum region_state state, const char *line)
{
    enum region_state before = region->state;
    region->state = state;
    if (before != REGION_DEAD || state != REGION_DEAD) /* else no process has ended now */
        outages_follow_state(region);
    if (before == REGION_RUNNING)
        region->silent_ms = region->cluster->loop->wall_ms;
    if (state == REGION_DEAD && (before == REGION_RUNNING || before == REGION_PAUSED))
        region->dead_ns = uv_hrtime();
    note_change(region, before, line);
    spare_follow_state(region);
    region_notify(region, NOTICE_STATE);
    if (region->cluster->instances != NULL)
        region->cluster->update_instances(region->cluster->instances);
    region_end_waits(region);
    region->cluster->changed(region->cluster->changed_context, region, line);
}

void cluster_end_waits(struct list *waits, bool reached)
{
    for (struct list *link; (link = list_take(waits)) != NULL;) {
        struct cluster_wait *wait = container_of(link, struct cluster_wait, link);
        wait->done(wait, reached);
    }
}

void region_end_waits(struct region_process *region)
{
    on_demand_follow_state(region);
    list_each_of(struct cluster_wait, wait, &region->waits) {
        bool reached = region->state == wait->wanted;
        if (!reached && (region->state != REGION_DEAD || region->restarting))
            continue;
        list_remove(&wait->link);
        wait->done(wait, reached);
    }
}

void region_wait(struct region_process *region, struct cluster_wait *wait)
{
    if (region->state == wait->wanted && !region->restarting) {
        list_init(&wait->link);
        wait->done(wait, true);
        return;
    }
    list_append(&region->waits, &wait->link);
}
