/* SPDX-License-Identifier: Apache-2.0 */
/* Our own routes under /v1/: regions and links by name, and what may be done to them. An answer
 * comes when the thing is done, not when it was asked for: a killed region has been reaped, a
 * restarted one serves, a cut names the instant from which nothing passes. */

#include <stdio.h>
#include <string.h>

#include "chaos/base/text/json_get.h"
#include "chaos/live/cluster/traffic.h"
#include "chaos/live/control/console.h"
#include "chaos/live/control/control.h"
#include "chaos/live/control/forget.h"
#include "chaos/live/control/request_command.h"
#include "chaos/live/control/runs.h"
#include "chaos/live/control/wipe_api.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/json/json.h"

#define DELAY_MS_MAX INT64_C(3600000)
enum { NEWEST_MAX = 1000 };

json_t *cluster_api_region(const struct region_process *region)
{
    json_t *pid =
        region->process == NULL ? json_null() : json_integer(process_pid(region->process));
    json_t *json =
        json_pack("{s:s, s:s, s:s, s:s, s:o, s:b}", "name", region->name, "kind",
                  region->witness ? "witness" : "region", "state", region_state_name(region->state),
                  "address", region->dial, "pid", pid, "isolated", region->isolated);
    for (uint32_t i = 0; i < SETTING_COUNT; i++)
        if (region->settings_ms[i] > 0)
            json_object_set_new(json, setting_info(i)->field,
                                json_integer((json_int_t)region->settings_ms[i]));
    if (region->api.faults.count > 0)
        json_object_set_new(json, "api_faults", api_fault_json(&region->api.faults));
    if (region->clock.offset_ms != 0 || region->clock.rate_ppm != 0)
        json_object_set_new(json, "clock", time_api_clock(region));
    if (region->ttl_held)
        json_object_set_new(json, "ttl_held", json_true());
    if (region_is_forgotten(region))
        json_object_set_new(json, "forgotten", json_true());
    if (region->wiped)
        json_object_set_new(json, "wiped", json_true());
    restarts_describe(region, json);
    region_store_describe(region, json);
    return json;
}

json_t *cluster_api_link(const struct cluster_link *link)
{
    const struct proxy_counts *counts = &link->proxy->counts;
    return json_pack("{s:s, s:s, s:s, s:I, s:I, s:I, s:I, s:I}", "from", link->from->name, "to",
                     link->to->name, "state", link_is_up(link) ? "up" : "cut", "delay_ms",
                     (json_int_t)link_delay_ms(link), "connections",
                     (json_int_t)counts->connections, "passed_bytes",
                     (json_int_t)counts->passed_bytes[TOXIC_UPSTREAM], "blocked_bytes",
                     (json_int_t)counts->blocked_bytes, "blocked_connections",
                     (json_int_t)counts->blocked_connections);
}

/* The Region that keeps the link cut by being isolated; null: none does. */
static json_t *held_by(const struct cluster_link *link)
{
    const struct region_process *isolated =
        link->from->isolated ? link->from : (link->to->isolated ? link->to : NULL);
    return isolated == NULL ? json_null() : json_string(isolated->name);
}

static void fail_unknown(struct control_request *request, const char *region)
{
    const struct cluster *cluster = request->control->cluster;
    struct buf names cleanup(buf_deinit) = {0};
    cluster_names(cluster, true, &names);
    if (!cluster->config->only_regions && region_id_find(bytes_text(region)) != REGION_ID_NONE)
        buf_append_text(&names, ". It starts at its first request, or with `up --regions`");
    control_fail(request->control, request->exchange, 404,
                 "no region '%.64s' in this cluster: expected one of %.*s", region, (int)names.len,
                 (const char *)names.at);
}

static struct region_process *find(struct control_request *request, const char *name)
{
    struct region_process *region = cluster_find(request->control->cluster, bytes_text(name));
    if (region == NULL)
        fail_unknown(request, name);
    return region;
}

/* ---- Links ---- */

static bool read_ms(json_t *body, const char *field, int64_t *ret)
{
    json_t *value = json_object_get(body, field);
    if (value == NULL)
        return true;
    *ret = json_is_integer(value) ? json_integer_value(value) : -1;
    return *ret >= 0 && *ret <= DELAY_MS_MAX;
}

static bool set_delay(struct control_request *request, struct cluster_link *link)
{
    int64_t delay_ms = -1, jitter_ms = 0;
    if (!read_ms(request->body, "delay_ms", &delay_ms) || delay_ms < 0 ||
        !read_ms(request->body, "jitter_ms", &jitter_ms)) {
        control_fail(
            request->control, request->exchange, 400,
            "expected {\"delay_ms\": N, \"jitter_ms\": N} with whole numbers from 0 to %lld",
            (long long)DELAY_MS_MAX);
        return false;
    }
    link_delay(link, (uint64_t)delay_ms, (uint64_t)jitter_ms);
    control_note(request, "link", link->from, "The link from %s to %s has a delay of %llu ms.",
                 link->from->name, link->to->name, (unsigned long long)link_delay_ms(link));
    return true;
}

static void serve_link(struct control_request *request)
{
    struct cluster *cluster = request->control->cluster;
    const char *verb = request->path[4];
    struct region_process *from = find(request, request->path[2]);
    struct region_process *to = from == NULL ? NULL : find(request, request->path[3]);
    if (to == NULL)
        return;
    struct cluster_link *link = cluster_find_link(cluster, from, to);
    if (link == NULL) {
        control_fail(request->control, request->exchange, 400,
                     "a link joins two regions, and %s was named twice", from->name);
        return;
    }
    if (strcmp(verb, "delay") == 0) {
        if (!set_delay(request, link))
            return;
    } else if (strcmp(verb, "cut") == 0 || strcmp(verb, "heal") == 0) {
        link_cut_by_command(link, verb[0] == 'c');
    } else {
        control_fail(request->control, request->exchange, 404,
                     "'%.32s' can't be done to a link: expected cut, heal or delay", verb);
        return;
    }
    json_t *json = cluster_api_link(link);
    json_object_set_new(json, "effective_ms", json_integer((json_int_t)link->since.wall_ms));
    json_object_set_new(json, "effective_mono_ns", json_integer((json_int_t)link->since.mono_ns));
    json_object_set_new(json, "held_by", held_by(link));
    control_answer(request->control, request->exchange, 200, json);
}

/* ---- Regions ---- */

static void on_reached(struct cluster_wait *wait, bool reached)
{
    struct region_answer *answer = container_of(wait, struct region_answer, wait);
    if (reached)
        control_answer(answer->control, answer->exchange, 200, cluster_api_region(answer->region));
    else if (answer->region->cluster->resetting)
        control_fail(answer->control, answer->exchange, 503, "%s",
                     cluster_interruption(answer->region->cluster));
    else
        control_fail(answer->control, answer->exchange, 500,
                     "region %s ended before it was ready: its own log says why",
                     answer->region->name);
    free(answer);
}

struct cluster_wait *cluster_api_wait(struct control_request *request,
                                      struct region_process *region, enum region_state wanted,
                                      void (*done)(struct cluster_wait *wait, bool reached))
{
    struct region_answer *answer = xcalloc(1, sizeof(*answer));
    *answer = (struct region_answer){.wait = {.wanted = wanted, .done = done},
                                     .control = request->control,
                                     .exchange = request->exchange,
                                     .region = region};
    return &answer->wait;
}

/* The change of state that follows, at once or later, is noted with this request's command. */
static bool command_region(const struct control_request *request, struct region_process *region,
                           bool (*act)(struct region_process *region, struct buf *error),
                           struct buf *error)
{
    char *unused = region->command;
    region->command = request_command_write(request);
    bool done = act(region, error);
    if (!done || act == region_resume) { /* no later change comes of it */
        free(region->command);
        region->command = steal(&unused);
    }
    free(unused);
    return done;
}

static void serve_wipe(struct control_request *request, struct region_process *region)
{
    struct buf error cleanup(buf_deinit) = {0};
    if (request->control->run != NULL) {
        control_fail(request->control, request->exchange, 409,
                     "a chaos run can count only the losses that its scenario causes: use `do: "
                     "disk.wipe` there");
        return;
    }
    (void)command_region(request, region, region_kill, &error); /* it may be dead already */
    wipe_api(request, region);
}

/* Rejoining undoes isolating and nothing else, so it says what else keeps links cut. */
static json_t *cut_links(const struct region_process *region)
{
    const struct cluster *cluster = region->cluster;
    json_t *cut = json_array();
    for (uint32_t i = 0; i < cluster->link_count; i++) {
        const struct cluster_link *link = &cluster->links[i];
        if ((link->from != region && link->to != region) || link_is_up(link))
            continue;
        json_array_append_new(cut, json_pack("{s:s, s:s, s:o}", "from", link->from->name, "to",
                                             link->to->name, "held_by", held_by(link)));
    }
    return cut;
}

static void answer_isolated(struct control_request *request, struct region_process *region,
                            bool isolated)
{
    region_isolate(region, isolated);
    control_note(request, "link", region, "%s %s.", region->name,
                 isolated ? "is isolated: its links are cut" : "has joined again");
    struct loop *loop = region->cluster->loop;
    loop_update_time(loop);
    json_t *json = cluster_api_region(region);
    json_object_set_new(json, "effective_ms", json_integer((json_int_t)loop->wall_ms));
    json_object_set_new(json, "effective_mono_ns", json_integer((json_int_t)loop->mono_ns));
    if (!isolated)
        json_object_set_new(json, "cut", cut_links(region));
    control_answer(request->control, request->exchange, 200, json);
}

/* An option of restart. No other verb takes one. */
static bool read_option(struct control_request *request, const char *name, bool *ret)
{
    json_t *value = json_object_get(request->body, name);
    *ret = json_is_true(value);
    if (value == NULL ||
        (json_is_boolean(value) && (!*ret || strcmp(request->path[3], "restart") == 0)))
        return true;
    control_fail(request->control, request->exchange, 400,
                 "expected {\"%s\": true or false}, with restart only", name);
    return false;
}

static void serve_region(struct control_request *request)
{
    static const struct {
        const char *verb;
        bool (*act)(struct region_process *region, struct buf *error);
        enum region_state reaches; /* REGION_PAUSED: at once */
    } acts[] = {
        {"kill", region_kill, REGION_DEAD},
        {"restart", region_restart, REGION_RUNNING},
        {"pause", region_pause, REGION_PAUSED},
        {"resume", region_resume, REGION_PAUSED},
    };
    struct region_process *region = find(request, request->path[2]);
    if (region == NULL)
        return;
    const char *verb = request->path[3];
    if (region_api(request, region))
        return;
    if (strcmp(verb, "forget") == 0) {
        forget_api(request, region);
        return;
    }
    if (strcmp(verb, "wipe") == 0) {
        serve_wipe(request, region);
        return;
    }
    if (strcmp(verb, "isolate") == 0 || strcmp(verb, "rejoin") == 0) {
        answer_isolated(request, region, verb[0] == 'i');
        return;
    }
    for (size_t i = 0; i < array_len(acts); i++) {
        if (strcmp(verb, acts[i].verb) != 0)
            continue;
        struct buf error;
        bool discard, empty;
        if (!read_option(request, "discard_damaged_store", &discard) ||
            !read_option(request, "empty", &empty))
            return;
        if (discard && region_store_url(region) != NULL) {
            control_fail(request->control, request->exchange, 409,
                         "--discard-damaged-store is for LevelDB, and the rows of region %s are in "
                         "PostgreSQL: `tidemark region wipe %s` deletes them",
                         region->name, region->name);
            return;
        }
        region->discard_damaged = discard;
        buf_init(&error);
        if (!command_region(request, region, empty ? region_restart_empty : acts[i].act, &error))
            control_fail(request->control, request->exchange, 409, "%.*s", (int)error.len,
                         (const char *)error.at);
        else if (acts[i].reaches == REGION_PAUSED)
            control_answer(request->control, request->exchange, 200, cluster_api_region(region));
        else
            region_wait(region, cluster_api_wait(request, region, acts[i].reaches, on_reached));
        buf_deinit(&error);
        return;
    }
    control_fail(
        request->control, request->exchange, 404,
        "'%.32s' can't be done to a region: expected kill, pause, resume, restart, isolate, "
        "rejoin, wipe, forget, api-fail, api-throttle, api-heal, clock, ttl-sweep, ttl-hold, "
        "ttl-release, index-delay, stream-split or "
        "transaction-hold",
        verb);
}

/* ---- Routes ---- */

static void serve_status(struct control_request *request)
{
    status_api_status(request->control, request->exchange);
}

static void serve_console(struct control_request *request)
{
    status_api_console(request->control, request->exchange);
}

static void serve_regions(struct control_request *request)
{
    struct cluster *cluster = request->control->cluster;
    json_t *all = json_array();
    for (uint32_t i = 0; i < cluster->region_count; i++)
        json_array_append_new(all, cluster_api_region(&cluster->regions[i]));
    control_answer(request->control, request->exchange, 200, all);
}

static void serve_links(struct control_request *request)
{
    struct cluster *cluster = request->control->cluster;
    json_t *all = json_array();
    for (uint32_t i = 0; i < cluster->link_count; i++)
        json_array_append_new(all, cluster_api_link(&cluster->links[i]));
    control_answer(request->control, request->exchange, 200, all);
}

/* ?newest=N, alone; absent: all. */
static bool read_newest(struct bytes path, uint32_t *ret)
{
    static const char name[] = "newest=";
    const uint8_t *query = memchr(path.at, '?', path.len);
    *ret = 0;
    if (query == NULL)
        return true;
    struct bytes text = bytes_make(query + 1, (size_t)(path.at + path.len - query) - 1);
    if (!bytes_starts_with(text, bytes_text(name)))
        return true; /* as before it meant anything */
    uint64_t value = 0;
    for (size_t i = sizeof(name) - 1; i < text.len; i++) {
        if (text.at[i] < '0' || text.at[i] > '9' || value > NEWEST_MAX)
            return false;
        value = value * 10 + (text.at[i] - '0');
    }
    *ret = (uint32_t)value;
    return value > 0 && value <= NEWEST_MAX;
}

static void serve_conflicts(struct control_request *request)
{
    uint32_t newest;
    if (read_newest(exchange_request(request->exchange)->path, &newest))
        status_api_conflicts(request->control, request->exchange, newest);
    else
        control_fail(request->control, request->exchange, 400,
                     "newest: expected a number from 1 to %d", NEWEST_MAX);
}

static void serve_events(struct control_request *request)
{
    uint64_t after = 0, newest = EVENTS_KEPT_MAX;
    if (control_query_whole(request, "after", 0, INT64_MAX, &after) &&
        control_query_whole(request, "newest", 1, EVENTS_KEPT_MAX, &newest))
        control_answer(request->control, request->exchange, 200,
                       events_json(&request->control->cluster->events, after, newest));
}

static void serve_traffic(struct control_request *request)
{
    const struct cluster *cluster = request->control->cluster;
    const char *names[CLUSTER_MAX] = {0};
    uint64_t seconds = TRAFFIC_SECONDS_MAX;
    if (!control_query_whole(request, "seconds", 1, TRAFFIC_SECONDS_MAX, &seconds))
        return;
    for (uint32_t i = 0; i < cluster->region_count; i++)
        names[i] = cluster->regions[i].witness ? NULL : cluster->regions[i].name;
    control_answer(request->control, request->exchange, 200,
                   traffic_json(cluster->traffic, names, (uint32_t)seconds, cluster->loop->mono_ns,
                                cluster->loop->wall_ms));
}

/* ---- Runs ---- */

static void serve_runs(struct control_request *request)
{
    control_answer(request->control, request->exchange, 200, runs_list(request->control->runs));
}

static void send_report(struct control_request *request, const char *name, const char *time)
{
    struct buf page cleanup(buf_deinit) = {0};
    if (runs_read_report(request->control->runs, name, time, &page))
        console_serve_report(buf_view(&page), request->exchange);
    else
        control_fail(request->control, request->exchange, 404,
                     "there is no such run here: /v1/runs lists them");
}

/* Of the newest run. */
static void serve_report(struct control_request *request)
{
    json_t *runs cleanup(json_release) = runs_list(request->control->runs),
                 *newest = json_array_get(runs, 0);
    if (newest == NULL)
        control_fail(request->control, request->exchange, 404,
                     "no run of `tidemark chaos` has left a report here");
    else
        send_report(request, json_get_text(newest, "name"), json_get_text(newest, "time"));
}

/* ---- All routes ---- */

static const struct {
    const char *name;
    void (*serve)(struct control_request *request);
} shown[] = {
    {"status", serve_status},   {"console", serve_console},
    {"report", serve_report},   {"conflicts", serve_conflicts},
    {"regions", serve_regions}, {"links", serve_links},
    {"runs", serve_runs},       {"events", serve_events},
    {"traffic", serve_traffic}, {"diff", diff_api},
    {"rpo", positions_api_rpo}, {"converged", positions_api_converged},
};

bool cluster_api(struct control_request *request)
{
    uint32_t len = request->path_len;
    if (len < 2 || strcmp(request->path[0], "v1") != 0)
        return false;
    const char *what = request->path[1];
    size_t at = 0;
    while (at < array_len(shown) && (len != 2 || strcmp(what, shown[at].name) != 0))
        at++;
    bool region = len == 4 && strcmp(what, "regions") == 0;
    bool run = len == 4 && strcmp(what, "runs") == 0;
    bool link = len == 5 && strcmp(what, "links") == 0;
    if (at == array_len(shown) && !region && !link && !run)
        return false;
    const char *method = region || link ? "POST" : "GET";
    if (!bytes_is(request->method, method)) {
        control_fail(request->control, request->exchange, 405, "method not allowed: expected %s",
                     method);
        return true;
    }
    if (run)
        send_report(request, request->path[2], request->path[3]);
    else if (link)
        serve_link(request);
    else if (region)
        serve_region(request);
    else
        shown[at].serve(request);
    return true;
}
