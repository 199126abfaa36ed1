/* SPDX-License-Identifier: Apache-2.0 */
/* A Region's clock, and when its items expire. The harness remembers the clock and the hold, and
 * gives them to each new process of the Region. So both can also be set while it is dead. */

#include "chaos/base/text/text.h"
#include "chaos/live/control/site_ask.h"
#include "chaos/live/control/spell.h"
#include "chaos/live/render/render.h"
#include "chaos/live/status/status.h"
#include "conflict/base/alloc.h"
#include "region/api/json/json.h"

/* Notes the line that the command prints as an event, and returns `told`. */
static json_t *note(const struct site_ask *ask, const char *kind, json_t *told,
                    void (*render)(json_t *told, struct buf *to))
{
    struct buf line cleanup(buf_deinit) = {0};
    render(told, &line);
    events_add(ask->site->cluster, kind, ask->site, ask->command, "%.*s.", (int)line.len - 1,
               (const char *)line.at);
    return told;
}

static void tell_or_keep(struct control_request *request, struct site_ask ask, const char *route,
                         const json_t *body)
{
    if (ask.site->state == SITE_DEAD && !ask.site->witness) {
        ask.command = spell_request(request);
        control_answer(request->control, request->exchange, 200, ask.done(&ask, body));
        free(ask.command);
    } else if (site_ask_possible(request, ask.site)) {
        site_ask_send(request, &ask, route, body);
    }
}

/* ---- The clock ---- */

json_t *site_time_clock(const struct site *site)
{
    return json_pack("{s:I, s:I}", "offset_ms",
                     (json_int_t)clock_ahead_ms(&site->clock, site->cluster->loop->mono_ns),
                     "rate_ppm", (json_int_t)site->clock.rate_ppm);
}

static json_t *on_clock(const struct site_ask *ask, const json_t *said)
{
    struct site *site = ask->site;
    json_t *told = cluster_api_site(site), *setting cleanup(json_release) = json_deep_copy(said);
    if (json_object_del(setting, "versions_ahead_ms") == 0)
        json_object_set_new(told, "versions_ahead_ms",
                            json_integer((json_int_t)status_whole(said, "versions_ahead_ms")));
    (void)clock_set_json(&site->clock, site->cluster->loop->mono_ns, setting);
    json_object_set_new(told, "clock", site_time_clock(site));
    return note(ask, "clock", told, render_clock);
}

static void set_clock(struct control_request *request, struct site *site)
{
    struct clock trial = {0};
    if (json_object_size(request->body) == 0 || !clock_set_json(&trial, 0, request->body))
        control_fail(request->control, request->exchange, 400,
                     "expected " CLOCK_JSON_EXPECTED ", or one of them");
    else if (request->control->run != NULL)
        control_fail(request->control, request->exchange, 409,
                     "the scenario of a chaos run sets its clocks: use `do: clock.offset` there");
    else
        tell_or_keep(request, (struct site_ask){.site = site, .done = on_clock}, "/tidemark/clock",
                     request->body);
}

/* ---- Time to Live ---- */

static json_t *keep_hold(const struct site_ask *ask, bool held)
{
    ask->site->ttl_held = held;
    json_t *told = cluster_api_site(ask->site);
    json_object_set_new(told, "ttl_held", json_boolean(held));
    return note(ask, "ttl", told, render_ttl_hold);
}

static json_t *on_held(const struct site_ask *ask, const json_t *said)
{
    (void)said;
    return keep_hold(ask, true);
}

static json_t *on_released(const struct site_ask *ask, const json_t *said)
{
    (void)said;
    return keep_hold(ask, false);
}

static json_t *on_swept(const struct site_ask *ask, const json_t *said)
{
    json_t *told = cluster_api_site(ask->site), *tables = json_object_get(said, "tables"), *table;
    uint64_t deleted = 0;
    bool complete = true;
    size_t i;
    json_array_foreach(tables, i, table)
    {
        deleted += status_whole(table, "deleted");
        complete &= json_is_true(json_object_get(table, "complete"));
    }
    json_object_update_new(told, json_pack("{s:I, s:b, s:O?}", "deleted", (json_int_t)deleted,
                                           "complete", complete, "tables", tables));
    return note(ask, "ttl", told, render_ttl_sweep);
}

/* The body is absent, or an object with so many members. */
static bool has_members(const struct control_request *request, size_t count)
{
    return exchange_request(request->exchange)->body.len == 0 ||
           (json_is_object(request->body) && json_object_size(request->body) == count);
}

static void sweep(struct control_request *request, struct site *site)
{
    const char *table = status_text(request->body, "table");
    if (!has_members(request, table_name_allowed(table) ? 1 : 0)) {
        control_fail(request->control, request->exchange, 400,
                     "expected no body, or {\"table\": T} with " TABLE_NAME_EXPECTED);
        return;
    }
    const struct site_ask ask = {
        .site = site, .done = on_swept, .timeout_ms = SITE_SWEEP_MS_MAX, .once = true};
    char *route = text_new("/tidemark/ttl-sweep?table=%s", table);
    if (site_ask_possible(request, site))
        site_ask_send(request, &ask, route, NULL);
    free(route);
}

static void hold(struct control_request *request, struct site *site, bool held)
{
    /* The Region finishes a sweep that was asked for earlier. */
    const struct site_ask ask = {
        .site = site, .done = held ? on_held : on_released, .timeout_ms = SITE_SWEEP_MS_MAX};
    if (has_members(request, 0))
        tell_or_keep(request, ask, held ? "/tidemark/ttl-hold" : "/tidemark/ttl-release", NULL);
    else
        control_fail(request->control, request->exchange, 400,
                     "expected no body: a hold is for all tables of the region");
}

bool site_time_api(struct control_request *request, struct site *site)
{
    struct bytes verb = bytes_text(request->path[3]);
    if (bytes_is(verb, "clock"))
        set_clock(request, site);
    else if (bytes_is(verb, "ttl-sweep"))
        sweep(request, site);
    else if (bytes_is(verb, "ttl-hold") || bytes_is(verb, "ttl-release"))
        hold(request, site, bytes_is(verb, "ttl-hold"));
    else
        return false;
    return true;
}
