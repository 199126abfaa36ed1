/* SPDX-License-Identifier: Apache-2.0 */
/* A Region's clock, and when its items expire. The harness remembers the clock and the hold, and
 * gives them to each new process of the Region. So both can also be set while it is dead. */

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/live/control/region_ask.h"
#include "chaos/live/control/request_command.h"
#include "chaos/live/render/render.h"
#include "chaos/live/status/status.h"
#include "conflict/base/alloc.h"
#include "region/api/json/json.h"

/* Notes the line that the command prints as an event, and returns `told`. */
static json_t *note(const struct region_ask *ask, const char *kind, json_t *json,
                    void (*render)(json_t *json, struct buf *to))
{
    struct buf line cleanup(buf_deinit) = {0};
    render(json, &line);
    events_add(ask->region->cluster, kind, ask->region, ask->command, "%.*s.", (int)line.len - 1,
               (const char *)line.at);
    return json;
}

static void tell_or_keep(struct control_request *request, struct region_ask ask, const char *route,
                         const json_t *body)
{
    if (ask.region->state == REGION_DEAD && !ask.region->witness) {
        ask.command = request_command_write(request);
        control_answer(request->control, request->exchange, 200, ask.done(&ask, body));
        free(ask.command);
    } else if (region_ask_possible(request, ask.region)) {
        region_ask_send(request, &ask, route, body);
    }
}

/* ---- The clock ---- */

json_t *time_api_clock(const struct region_process *region)
{
    return json_pack("{s:I, s:I}", "offset_ms",
                     (json_int_t)clock_ahead_ms(&region->clock, region->cluster->loop->mono_ns),
                     "rate_ppm", (json_int_t)region->clock.rate_ppm);
}

static json_t *on_clock(const struct region_ask *ask, const json_t *response)
{
    struct region_process *region = ask->region;
    json_t *json = cluster_api_region(region),
           *setting cleanup(json_release) = json_deep_copy(response);
    if (json_object_del(setting, "versions_ahead_ms") == 0)
        json_object_set_new(
            json, "versions_ahead_ms",
            json_integer((json_int_t)json_get_whole(response, "versions_ahead_ms")));
    (void)clock_set_json(&region->clock, region->cluster->loop->mono_ns, setting);
    json_object_set_new(json, "clock", time_api_clock(region));
    return note(ask, "clock", json, render_clock);
}

static void set_clock(struct control_request *request, struct region_process *region)
{
    struct clock trial = {0};
    if (json_object_size(request->body) == 0 || !clock_set_json(&trial, 0, request->body))
        control_fail(request->control, request->exchange, 400,
                     "expected " CLOCK_JSON_EXPECTED ", or one of them");
    else if (request->control->run != NULL)
        control_fail(request->control, request->exchange, 409,
                     "the scenario of a chaos run sets its clocks: use `do: clock.offset` there");
    else
        tell_or_keep(request, (struct region_ask){.region = region, .done = on_clock},
                     "/tidemark/clock", request->body);
}

/* ---- Time to Live ---- */

static json_t *keep_hold(const struct region_ask *ask, bool held)
{
    ask->region->ttl_held = held;
    json_t *json = cluster_api_region(ask->region);
    json_object_set_new(json, "ttl_held", json_boolean(held));
    return note(ask, "ttl", json, render_ttl_hold);
}

static json_t *on_held(const struct region_ask *ask, const json_t *response)
{
    (void)response;
    return keep_hold(ask, true);
}

static json_t *on_released(const struct region_ask *ask, const json_t *response)
{
    (void)response;
    return keep_hold(ask, false);
}

static json_t *on_swept(const struct region_ask *ask, const json_t *response)
{
    json_t *json = cluster_api_region(ask->region), *tables = json_object_get(response, "tables"),
           *table;
    uint64_t deleted = 0;
    bool complete = true;
    size_t i;
    json_array_foreach(tables, i, table)
    {
        deleted += json_get_whole(table, "deleted");
        complete &= json_get_flag(table, "complete");
    }
    json_object_update_new(json, json_pack("{s:I, s:b, s:O?}", "deleted", (json_int_t)deleted,
                                           "complete", complete, "tables", tables));
    return note(ask, "ttl", json, render_ttl_sweep);
}

/* The body is absent, or an object with so many members. */
static bool has_members(const struct control_request *request, size_t count)
{
    return exchange_request(request->exchange)->body.len == 0 ||
           (json_is_object(request->body) && json_object_size(request->body) == count);
}

static void sweep(struct control_request *request, struct region_process *region)
{
    const char *table = status_text(request->body, "table");
    if (!has_members(request, table_name_allowed(table) ? 1 : 0)) {
        control_fail(request->control, request->exchange, 400,
                     "expected no body, or {\"table\": T} with " TABLE_NAME_EXPECTED);
        return;
    }
    const struct region_ask ask = {
        .region = region, .done = on_swept, .timeout_ms = REGION_SWEEP_MS_MAX, .once = true};
    char *route = text_new("/tidemark/ttl-sweep?table=%s", table);
    if (region_ask_possible(request, region))
        region_ask_send(request, &ask, route, NULL);
    free(route);
}

static void hold(struct control_request *request, struct region_process *region, bool held)
{
    /* The Region finishes a sweep that was asked for earlier. */
    const struct region_ask ask = {
        .region = region, .done = held ? on_held : on_released, .timeout_ms = REGION_SWEEP_MS_MAX};
    if (has_members(request, 0))
        tell_or_keep(request, ask, held ? "/tidemark/ttl-hold" : "/tidemark/ttl-release", NULL);
    else
        control_fail(request->control, request->exchange, 400,
                     "expected no body: a hold is for all tables of the region");
}

bool time_api(struct control_request *request, struct region_process *region)
{
    struct bytes verb = bytes_text(request->path[3]);
    if (bytes_is(verb, "clock"))
        set_clock(request, region);
    else if (bytes_is(verb, "ttl-sweep"))
        sweep(request, region);
    else if (bytes_is(verb, "ttl-hold") || bytes_is(verb, "ttl-release"))
        hold(request, region, bytes_is(verb, "ttl-hold"));
    else
        return false;
    return true;
}
