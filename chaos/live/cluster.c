/* SPDX-License-Identifier: Apache-2.0 */
/* Ports first, then links, then processes: each region is told its peers' addresses when it starts,
 * so every port must be ours before the first process runs. Regions that come later are added by
 * newcomers.c. */

#include "chaos/live/cluster.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "chaos/access/survey.h"
#include "chaos/live/access_api.h"
#include "chaos/live/cluster_ports.h"
#include "chaos/live/forget.h"
#include "chaos/live/paths.h"
#include "chaos/live/positions_wait.h"
#include "chaos/live/text.h"
#include "chaos/live/traffic.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/plant.h"

enum { STOP_GRACE_MS = 5000, VARIABLES_MAX = 8 };
enum { KEPT_MAX = 5 + SETTING_COUNT + CLUSTER_TLS_ARGUMENTS_MAX + SITE_STORE_ARGUMENTS_MAX };

/* ---- Processes ---- */

static void on_ready(void *context)
{
    struct site *site = context;
    /* Paused before it was ready: it can't have printed since, but its line may come late. */
    if (site->state == SITE_STARTING)
        site_changed(site, SITE_RUNNING, NULL);
}

static void on_line(void *context, struct bytes line)
{
    access_take_line(context, line);
    homes_take_line(context, line);
    newcomers_take_line(context, line);
}

static void on_exited(void *context, int code, int signal)
{
    struct site *site = context;
    site->process = NULL;
    restarts_follow_exit(site, code, signal);
}

/* Arguments for what a Region forgets with its process: its certificates, its store, how its clock
 * is off, its settings, and its users. They are the caller's to free. Returns how many there are.
 */
static size_t kept_arguments(const struct site *site, char *ret[KEPT_MAX])
{
    size_t count = cluster_tls_arguments(&site->cluster->tls, site->region, ret);
    count += site_store_arguments(site, ret + count);
    if (site->clock.offset_ms != 0 || site->clock.rate_ppm != 0) {
        int64_t ahead_ms = clock_ahead_ms(&site->clock, uv_hrtime());
        ret[count++] = text_new("--clock-offset-ms=%lld", (long long)ahead_ms);
        ret[count++] = text_new("--clock-rate-ppm=%lld", (long long)site->clock.rate_ppm);
    }
    if (site->cluster->resetting)
        ret[count++] = xstrdup("--set=elect-at-start=1");
    if (cluster_auth_key(&site->cluster->auth) != NULL)
        ret[count++] = text_new("--auth=%s", site->cluster->auth.path);
    if (site->ttl_held)
        ret[count++] = xstrdup("--set=ttl-hold=1");
    for (uint32_t i = 0; i < SETTING_COUNT; i++)
        if (site->settings_ms[i] != 0)
            ret[count++] = text_new("--set=%s=%llu", setting_info(i)->limit,
                                    (unsigned long long)site->settings_ms[i]);
    return count;
}

static char *transitions_argument(const struct config *config)
{
    return config->transitions_speed > 0 ? text_new("--transitions=x%u", config->transitions_speed)
                                         : xstrdup("--transitions=instant");
}

/* The limits that the user has set: --set=NAME=N for each. The caller frees them. */
static size_t limit_arguments(const char *limits, char *ret[CONFIG_LIMITS_MAX])
{
    size_t count = 0;
    while (limits && *limits) {
        int len = (int)strcspn(limits, ",");
        ret[count++] = text_new("--set=%.*s", len, limits);
        limits += len + (limits[len] == ',');
    }
    return count;
}

static struct process *start_process(struct site *site, char *const argv[],
                                     const struct process_events *events)
{
    const struct cluster *cluster = site->cluster;
    char word[sizeof(DOOR_WORD_VARIABLE "=") + DOOR_WORD_LEN];
    snprintf(word, sizeof(word), DOOR_WORD_VARIABLE "=%s", cluster->door_word);
    char *rules = api_fault_rules(&site->api.faults);
    char *faults = text_new(FAULTS_STANDING_VARIABLE "=%s", rules);
    char *board = text_new(HOME_BOARD_VARIABLE "=%d", events->shared);
    char key[sizeof(CLUSTER_KEY_VARIABLE "=") + CLUSTER_KEY_LEN];
    snprintf(key, sizeof(key), CLUSTER_KEY_VARIABLE "=%s", cluster->auth.key);
    const char *environment[4 + VARIABLES_MAX + 1] = {word, faults, board, key};
    for (size_t i = 0; site->environment != NULL && site->environment[i] != NULL; i++) {
        check(i < VARIABLES_MAX);
        environment[4 + i] = site->environment[i];
    }
    struct process *process = process_start_with(cluster->loop, argv, environment, events);
    free(board);
    free(faults);
    free(rules);
    return process;
}

static char *s3_argument(const struct cluster *cluster)
{
    const char *named = cluster->config->s3;
    return named != NULL ? text_new("--s3=%s", named) : text_new("--s3=%s/s3", cluster->data);
}

struct process *site_spawn(struct site *site, const struct site_seat *seat,
                           const struct process_events *events)
{
    struct cluster *cluster = site->cluster;
    const struct config *config = cluster->config;
    char listen[ADDRESS_MAX], peer_listen[ADDRESS_MAX];
    char *argv[34 + KEPT_MAX + CONFIG_LIMITS_MAX + 2 * (REGION_ID_MAX + STRONG_LIMIT_COUNT)];
    size_t count = 0, owned = 0;
    char *own[11 + KEPT_MAX + CONFIG_LIMITS_MAX + REGION_ID_MAX + STRONG_LIMIT_COUNT];
    address_print(&seat->address, listen);
    address_print(&seat->peer_address, peer_listen);
    argv[count++] = own[owned++] =
        text_new("%stidemark-%s", cluster->programs, site->witness ? "witness" : "region");
    argv[count++] = "--region";
    argv[count++] = own[owned++] = xstrdup(site->name);
    argv[count++] = "--listen";
    argv[count++] = listen;
    argv[count++] = "--peer-listen";
    argv[count++] = peer_listen;
    argv[count++] = "--separate-ports";
    argv[count++] = "--data";
    argv[count++] = own[owned++] = text_new("%s/%s%s", cluster->data, site->name, seat->suffix);
    argv[count++] = own[owned++] = text_new("--homes=%s", cluster->homes.path);
    argv[count++] = own[owned++] = text_new("--forgotten=%s", cluster->forgotten.path);
    argv[count++] = own[owned++] = text_new("--epoch-file=%s/%s.epoch", cluster->data, site->name);
    argv[count++] = own[owned++] = transitions_argument(config);
    argv[count++] = own[owned++] = s3_argument(cluster);
    argv[count++] = config->durability == DURABILITY_OS ? "--durability=os" : "--durability=fsync";
    argv[count++] = "--log-level";
    argv[count++] = (char *)config->log_level;
    argv[count++] = config->capacity_declared ? "--capacity=declared" : "--capacity=off";
    argv[count++] = "--clock";
    argv[count++] = config->clock == CLOCK_HYBRID ? "hybrid" : "wall";
    for (uint32_t i = 0; i < cluster->link_count; i++) {
        const struct cluster_link *link = &cluster->links[i];
        char address[ADDRESS_MAX];
        if (link->from != site)
            continue;
        address_print(&link->proxy->listen, address);
        argv[count++] = "--peer";
        argv[count++] = own[owned++] = text_new("%s=%s", link->to->name, address);
    }
    if (site->discard_damaged)
        argv[count++] = "--discard-damaged-store";
    site->discard_damaged = false;
    argv[count++] = "--mrsc.conflict";
    argv[count++] = config->mrsc_serialize ? "serialize" : "aws";
    for (uint32_t i = 0; i < STRONG_LIMIT_COUNT; i++) {
        if (!config->mrsc[i].set)
            continue;
        argv[count++] = "--set";
        argv[count++] = own[owned++] =
            text_new("%s=%llu", config_mrsc_name(i), (unsigned long long)config->mrsc[i].value);
    }
    for (size_t set = limit_arguments(config->limits, &own[owned]); set > 0; set--)
        argv[count++] = own[owned++];
    for (size_t kept = kept_arguments(site, &own[owned]); kept > 0; kept--)
        argv[count++] = own[owned++];
#ifdef TIDEMARK_PLANTED
    if (plant_active != PLANT_NONE) {
        argv[count++] = "--plant";
        argv[count++] = own[owned++] = xstrdup(plant_name());
    }
#endif
    argv[count] = NULL;
    struct process *process = start_process(site, argv, events);
    while (owned > 0)
        free(own[--owned]);
    return process;
}

static struct process_events events_of(struct site *site)
{
    return (struct process_events){
        on_ready, on_exited, site, site->cluster->log_fd, site->cluster->outages.board_fd, on_line};
}

static void note_start(struct site *site)
{
    site->end_expected = site->wiped = false;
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

static bool site_start(struct site *site)
{
    const struct site_seat own = {site->address, site->peer_address, ""};
    const struct process_events events = events_of(site);
    note_start(site);
    newcomers_before_start(site);
    site->process = site_spawn(site, site->seat != NULL ? site->seat : &own, &events);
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
    site->wiped = paths_empty(directory) >= 0;
    free(directory);
    return site->wiped;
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
    for (uint32_t i = 0; i < cluster->site_count; i++)
        if (cluster->sites[i].process != NULL || cluster->sites[i].forgetting != NULL ||
            spare_runs(&cluster->sites[i]))
            return false;
    return true;
}

static void signal_all(struct cluster *cluster, int signal)
{
    for (uint32_t i = 0; i < cluster->site_count; i++) {
        struct site *site = &cluster->sites[i];
        site->end_expected = true;
        spare_kill(site);
        if (site->process != NULL)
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
    forget_stop(cluster);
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
