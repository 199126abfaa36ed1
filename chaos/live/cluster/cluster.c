/* SPDX-License-Identifier: Apache-2.0 */
/* Ports first, then links, then processes: each region is told its peers' addresses when it starts,
 * so every port must be ours before the first process runs. Regions that come later are added by
 * newcomers.c. */

#include "chaos/live/cluster/cluster.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "chaos/access/survey.h"
#include "chaos/base/os/paths.h"
#include "chaos/base/text/text.h"
#include "chaos/live/cluster/cluster_ports.h"
#include "chaos/live/cluster/positions_wait.h"
#include "chaos/live/cluster/store_action.h"
#include "chaos/live/cluster/traffic.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/monitor/sighting.h"

enum { STOP_GRACE_MS = 5000 };

/* ---- Processes ---- */

static void on_ready(void *context)
{
    struct site *site = context;
    /* Paused before it was ready: it can't have printed since, but its line may come late. */
    if (site->state == SITE_STARTING)
        site_changed(site, SITE_RUNNING, NULL);
    site_store_note_serving(site);
}

static void on_action_line(void *context, struct bytes line)
{
    site_store_take_line(context, line);
}

static void take_sighting(struct site *site, struct bytes line)
{
    struct bytes tag;
    if (site->cluster->survey != NULL && bytes_take(&line, strlen(SIGHTING_TAG), &tag) &&
        bytes_is(tag, SIGHTING_TAG))
        survey_take(site->cluster->survey, site->name, line);
}

static void on_line(void *context, struct bytes line)
{
    site_store_take_line(context, line);
    take_sighting(context, line);
    homes_take_line(context, line);
    newcomers_take_line(context, line);
}

/* A link would go on delivering what a dead process had sent, until an answer met its closed
 * socket. The RPO would then depend on the timing of that answer. */
static void drop_sent_bytes(struct site *site)
{
    struct cluster *cluster = site->cluster;
    for (uint32_t i = 0; i < cluster->link_count; i++)
        if (cluster->links[i].from == site)
            proxy_drop(cluster->links[i].proxy);
}

static void on_exited(void *context, int code, int signal)
{
    struct site *site = context;
    site->process = NULL;
    if (signal != 0)
        drop_sent_bytes(site);
    restarts_follow_exit(site, code, signal);
}

static struct process_events events_of(struct site *site)
{
    return (struct process_events){
        on_ready, on_exited, site, site->cluster->log_fd, site->cluster->outages.board_fd, on_line};
}

static void note_start(struct site *site)
{
    site->end_expected = site->wiped = false;
    site->store.used = true;
    site->starts++;
    restarts_note_start(site);
}

void site_adopt(struct site *site, struct process *process)
{
    const struct process_events events = events_of(site);
    process_hand_over(process, &events);
    note_start(site);
    site->process = process;
    site->restarting = site->service.leaving = false;
    site->api.untold = true; /* they may have changed while it waited */
    site_changed(site, SITE_RUNNING, NULL);
}

static bool site_start(struct site *site);

/* An action that fails ends the start as a Region's own process would, also with 75. */
static void on_action_exited(void *context, int code, int signal)
{
    struct site *site = context;
    bool done = store_action_end(site, site->store.action, code, signal);
    site->store.action = SITE_ACTION_NONE;
    if (!done || site->end_expected || !site_start(site))
        on_exited(site, code == 0 && signal == 0 ? EXIT_FAILURE : code, signal);
}

static bool site_start(struct site *site)
{
    const struct site_seat own = {site->address, site->peer_address, ""};
    const struct process_events events = events_of(site);
    const struct process_events acting = {
        .exited = on_action_exited, .context = site, .line = on_action_line};
    site->store.action = store_action_due(site);
    if (site->store.action != SITE_ACTION_NONE) {
        site->end_expected = site->wiped = false;
        restarts_note_start(site);
        site->process = store_action_start(site, site->store.action, acting);
    } else {
        note_start(site);
        newcomers_before_start(site);
        site->process = site_spawn(site, site->seat != NULL ? site->seat : &own, &events);
    }
    site->state = site->process == NULL ? SITE_DEAD : SITE_STARTING;
    return site->process != NULL;
}

static bool refuse_dead(struct site *site, const char *verb, struct buf *error)
{
    buf_printf(error, "region %s is dead: it can't be %s; `tidemark region restart %s` starts it",
               site->name, verb, site->name);
    return false;
}

bool site_kill(struct site *site, struct buf *error)
{
    return site_signal(site, SIGKILL, error);
}

bool site_signal(struct site *site, int signal, struct buf *error)
{
    if (site->process == NULL && !restart_is_due(site))
        return refuse_dead(site, "killed", error);
    site->end_expected = true;
    site->signalled_ns = uv_hrtime();
    if (site->process == NULL) {
        restart_cancel(site);
        return true;
    }
    outages_expect(site);
    process_signal(site->process, signal);
    if (signal != SIGTERM && signal != SIGINT) /* these ask for an orderly end */
        drop_sent_bytes(site);
    return true;
}

bool site_pause(struct site *site, struct buf *error)
{
    if (site->state == SITE_DEAD)
        return refuse_dead(site, "paused", error);
    if (site->state == SITE_STARTING) {
        buf_printf(error, "region %s is still starting: pause it once it is running", site->name);
        return false;
    }
    outages_expect(site);
    process_pause(site->process);
    if (site->state != SITE_PAUSED)
        site->paused_ns = uv_hrtime();
    site_changed(site, SITE_PAUSED, NULL);
    return true;
}

bool site_resume(struct site *site, struct buf *error)
{
    if (site->state == SITE_DEAD)
        return refuse_dead(site, "resumed", error);
    if (site->process != NULL)
        process_signal(site->process, SIGCONT);
    if (site->state == SITE_PAUSED)
        site_changed(site, SITE_RUNNING, NULL);
    return true;
}

bool site_restart(struct site *site, struct buf *error)
{
    if (site_is_forgotten(site)) {
        buf_printf(error, "region %s can't be started: ", site->name);
        forgotten_explain(site_region(site), site_generation(site).since_ms, error);
        return false;
    }
    if (site->store.eraser != NULL) {
        buf_printf(error, "`tidemark region wipe %s` has not ended yet", site->name);
        return false;
    }
    if (site->process != NULL) {
        site->restarting = true;
        return site_kill(site, error);
    }
    if (site_start(site))
        return true;
    buf_printf(error, "region %s could not be started: %s", site->name, strerror(errno));
    return false;
}

bool site_wipe(struct site *site)
{
    check(site->process == NULL);
    /* With the dot, a directory that is a link to another disk is emptied too. */
    char *directory = text_new("%s/%s/.", site->cluster->data, site->name);
    bool wiped = paths_empty(directory) >= 0;
    free(directory);
    return wiped;
}

/* ---- The whole ---- */

struct site *cluster_find(struct cluster *cluster, struct bytes name)
{
    for (uint32_t i = 0; i < cluster->site_count; i++)
        if (bytes_is(name, cluster->sites[i].name))
            return &cluster->sites[i];
    return NULL;
}

struct cluster_link *cluster_find_link(struct cluster *cluster, const struct site *from,
                                       const struct site *to)
{
    for (uint32_t i = 0; i < cluster->link_count; i++)
        if (cluster->links[i].from == from && cluster->links[i].to == to)
            return &cluster->links[i];
    return NULL;
}

void cluster_names(const struct cluster *cluster, bool witnesses, struct buf *ret)
{
    for (uint32_t i = 0; i < cluster->site_count; i++)
        if (witnesses || !cluster->sites[i].witness)
            buf_printf(ret, "%s%s", i == 0 ? "" : ", ", cluster->sites[i].name);
}

uint64_t cluster_region_set(const struct cluster *cluster)
{
    uint64_t regions = 0;
    for (uint32_t i = 0; i < cluster->site_count; i++)
        if (!cluster->sites[i].witness)
            regions |= home_region_bit(cluster->sites[i].region);
    return regions;
}

static bool append_sites(struct cluster *cluster, const uint16_t *regions, uint32_t count,
                         bool witnesses, struct buf *error)
{
    for (uint32_t i = 0; i < count; i++) {
        struct site *site = cluster_append_site(cluster, regions[i], witnesses);
        int failed = site_hold_port(site, site_usual_port(site));
        if (failed == 0)
            continue;
        buf_printf(error,
                   "port %u, which region %s is to have, can't be taken: %s; choose another --port "
                   "(the regions take the ports that follow it)",
                   site_usual_port(site), site->name, strerror(-failed));
        return false;
    }
    return true;
}

bool cluster_init(struct cluster *cluster, struct loop *loop, const struct config *config,
                  const char *programs, const char *data,
                  void (*changed)(void *context, struct site *site, const char *line),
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
    restarts_init(cluster);
    list_init(&cluster->position_waits);
    proxy_set_init(&cluster->proxies, loop, config->seed);
    cluster->sites = xcalloc(CLUSTER_MAX, sizeof(*cluster->sites));
    cluster->links = xcalloc((size_t)CLUSTER_MAX * CLUSTER_MAX, sizeof(*cluster->links));
    if (!cluster_tls_init(&cluster->tls, config, data, error) ||
        !append_sites(cluster, config->regions, config->region_count, false, error) ||
        !append_sites(cluster, config->witnesses, config->witness_count, true, error) ||
        !newcomers_init(cluster, error) || !cluster_link_sites(cluster, 0, error) ||
        !outages_init(cluster, error) ||
        !cluster_auth_init(&cluster->auth, buf_view(&config->users), error))
        return false;
    newcomers_post(cluster);
    return homes_init(cluster, error) && forgotten_sites_init(cluster, error);
}

bool cluster_start(struct cluster *cluster, struct buf *error)
{
    for (uint32_t i = 0; i < cluster->site_count; i++)
        if (!site_store_check_directory(&cluster->sites[i], error))
            return false;
    for (uint32_t i = 0; i < cluster->site_count; i++) {
        if (!cluster_tls_add_region(&cluster->tls, cluster->sites[i].region, error))
            return false;
        if (site_is_forgotten(&cluster->sites[i]) || site_start(&cluster->sites[i]))
            continue;
        buf_printf(error, "%stidemark-%s can't be run: %s; it belongs beside the program tidemark",
                   cluster->programs, cluster->sites[i].witness ? "witness" : "region",
                   strerror(errno));
        return false;
    }
    return true;
}

bool cluster_stopped(const struct cluster *cluster)
{
    for (uint32_t i = 0; i < cluster->site_count; i++) {
        const struct site *site = &cluster->sites[i];
        if (site->process || site->forgetting || site->store.eraser || site->store.keeper ||
            spare_runs(site))
            return false;
    }
    return true;
}

static void signal_all(struct cluster *cluster, int signal)
{
    for (uint32_t i = 0; i < cluster->site_count; i++) {
        struct site *site = &cluster->sites[i];
        site->end_expected = true;
        spare_kill(site);
        /* A restore may finish: a temporary directory can't tell the next `up` to repeat it. */
        if (site->process != NULL &&
            (signal != SIGTERM || site->store.action != SITE_ACTION_RESTORE))
            process_signal(site->process, signal);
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
    for (uint32_t i = 0; i < cluster->site_count; i++)
        site_release(&cluster->sites[i]);
    restarts_deinit(cluster);
    newcomers_deinit(cluster);
    cluster_tls_deinit(&cluster->tls);
    forgotten_sites_deinit(cluster);
    homes_deinit(cluster);
    outages_deinit(cluster);
    cluster_auth_deinit(&cluster->auth);
    survey_free(cluster->survey);
    traffic_free(cluster->traffic);
    events_deinit(&cluster->events);
    proxy_set_deinit(&cluster->proxies);
    uv_close((uv_handle_t *)&cluster->stop_timer, NULL);
    free(cluster->sites);
    free(cluster->links);
    free(cluster->data);
    free(cluster->programs);
}
