/* SPDX-License-Identifier: Apache-2.0 */
/* Finds a request's row in the table of routes, looks up the names in its path, and calls the row's
 * function. It answers 404 and 405, and makes requests wait during a reset. */

#include "chaos/control/routes.h"

#include <ctype.h>
#include <stdlib.h>

#include "chaos/base/text/json_get.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "net/query.h"

/* ---- The table's texts ---- */

struct bytes router_segment(const struct route *route, uint32_t index)
{
    const char *slash = route->path;
    for (; index > 0 && slash != NULL; index--)
        slash = strchr(slash + 1, '/');
    return slash == NULL ? BYTES_NONE : bytes_make(slash + 1, strcspn(slash + 1, "/"));
}

struct bytes router_next_word(const char **text)
{
    struct bytes word = bytes_make(*text, strcspn(*text, " "));
    *text += word.len + ((*text)[word.len] == ' ');
    return word;
}

bool router_is_v1(const struct route *route)
{
    return bytes_is(router_segment(route, 0), "v1");
}

/* ---- Paths ---- */

/* Undoes percent-encoding. `plus` is what a + stands for. */
static bool decode(struct bytes from, uint8_t plus, size_t size, char *to)
{
    size_t len = 0;
    for (size_t i = 0; i < from.len; i++) {
        uint8_t c = from.at[i] == '+' ? plus : from.at[i];
        if (c == '%') {
            if (from.len - i < 3 || !isxdigit(from.at[i + 1]) || !isxdigit(from.at[i + 2]))
                return false;
            c = (uint8_t)strtoul((char[]){(char)from.at[i + 1], (char)from.at[i + 2], 0}, NULL, 16);
            i += 2;
        }
        if (c == 0 || len + 1 >= size)
            return false;
        to[len++] = (char)c;
    }
    to[len] = 0;
    return true;
}

bool control_query_text(struct control_request *request, const char *name, size_t size, char *to)
{
    struct bytes text = control_query(request, name);
    return text.at == NULL || (text.len > 0 && decode(text, ' ', size, to)) ||
           control_refuse(request, REFUSAL_BAD_VALUE, "%s: expected 1 to %zu bytes of text", name,
                          size - 1);
}

static bool split_path(struct control_request *request)
{
    struct bytes path = query_strip(exchange_request(request->exchange)->path);
    if (path.len == 0 || path.at[0] != '/')
        return false;
    if (path.len > 1 && path.at[path.len - 1] == '/')
        path.len--;
    request->path_len = 0;
    for (size_t at = 1; at < path.len;) {
        const uint8_t *slash = memchr(path.at + at, '/', path.len - at);
        size_t end = slash == NULL ? path.len : (size_t)(slash - path.at);
        if (request->path_len == CONTROL_PATH_MAX ||
            !decode(bytes_make(path.at + at, end - at), '+', CONTROL_SEGMENT_MAX,
                    request->path[request->path_len++]))
            return false;
        at = end + 1;
    }
    return true;
}

static bool matches(const struct route *route, const struct control_request *request)
{
    for (uint32_t i = 0; i < request->path_len; i++) {
        struct bytes segment = router_segment(route, i);
        if (segment.at == NULL || (segment.at[0] != '{' && !bytes_is(segment, request->path[i])))
            return false;
    }
    return router_segment(route, request->path_len).at == NULL;
}

/* The row with the request's path and method, or else the first with its path. NULL: none. */
static const struct route *find_route(const struct control_request *request, struct bytes method)
{
    const struct route *first = NULL;
    for (const struct route *route = routes; route < routes + route_count; route++) {
        if (!matches(route, request))
            continue;
        if (bytes_is(method, route->method))
            return route;
        if (first == NULL && !(route->flags & ROUTE_NO_405))
            first = route;
    }
    return first;
}

/* ---- Names in a path. Each function returns false if it has refused the request. ---- */

static bool find_region(struct control_request *request, struct bytes name)
{
    struct cluster *cluster = request->control->cluster;
    struct buf names cleanup(buf_deinit) = {0};
    request->region = cluster_find(cluster, name);
    if (request->region != NULL)
        return true;
    cluster_names(cluster, true, &names);
    if (!cluster->config->only_regions && region_id_find(name) != REGION_ID_NONE)
        buf_append_text(&names, ". It starts at its first request, or with `up --regions`");
    return control_refuse(
        request, REFUSAL_NO_SUCH_REGION, "no region '%.*s' in this cluster: expected one of %s",
        name.len < 64 ? (int)name.len : 64, (const char *)name.at, buf_text(&names));
}

static bool find_link(struct control_request *request, struct bytes to)
{
    const struct region_process *from = request->region;
    if (!find_region(request, to))
        return false;
    request->link = cluster_find_link(request->control->cluster, from, request->region);
    const json_t *both = json_object_get(request->body, "both");
    /* These routes ignore other members, but one direction must not pass for both. */
    if ((both != NULL && !json_is_boolean(both)) ||
        json_object_get(request->body, "Both") != NULL ||
        json_has_text(request->body, "direction", "both") ||
        control_query(request, "both").at != NULL)
        return control_refuse(request, REFUSAL_BAD_VALUE,
                              "expected the body's member \"both\" with true or false");
    if (json_is_true(both))
        request->back = cluster_find_link(request->control->cluster, request->region, from);
    return request->link != NULL ||
           control_refuse(request, REFUSAL_BAD_VALUE,
                          "a link joins two regions, and %s was named twice", from->name);
}

static bool find_proxy(struct control_request *request, struct bytes name)
{
    request->proxy = proxy_find(&request->control->cluster->proxies, (const char *)name.at);
    return request->proxy != NULL || control_refuse(request, REFUSAL_NOT_FOUND, "proxy not found");
}

static bool find_toxic(struct control_request *request, struct bytes name)
{
    request->toxic = proxy_find_toxic(request->proxy, (const char *)name.at);
    return request->toxic != NULL || control_refuse(request, REFUSAL_NOT_FOUND, "toxic not found");
}

static bool find_table(struct control_request *request, struct bytes name)
{
    return control_set_table(request, name) ||
           control_refuse(request, REFUSAL_BAD_VALUE, "expected " TABLE_NAME_EXPECTED);
}

static const struct {
    const char *segment;
    bool (*find)(struct control_request *request, struct bytes name);
    bool before_405; /* a wrong name is refused before a wrong method */
} lookups[] = {
    {"{region}", find_region, false}, {"{from}", find_region, false}, {"{to}", find_link, false},
    {"{proxy}", find_proxy, true},    {"{toxic}", find_toxic, true},  {"{table}", find_table, true},
};

static bool find_names(struct control_request *request, bool method_allowed)
{
    for (uint32_t i = 0; i < request->path_len; i++)
        for (size_t j = 0; j < array_len(lookups); j++)
            if (bytes_is(router_segment(request->route, i), lookups[j].segment) &&
                (method_allowed || lookups[j].before_405) &&
                !lookups[j].find(request, bytes_text(request->path[i])))
                return false;
    struct bytes table = control_query(request, "table");
    return !(request->route->flags & ROUTE_TABLE_IN_QUERY) || table.len == 0 ||
           find_table(request, table);
}

/* ---- Refusals ---- */

/* Adds a key to the object, which keeps its keys in order and each once. */
static void add_choice(json_t *choices, struct bytes choice)
{
    json_object_setn_new(choices, (const char *)choice.at, choice.len, json_null());
}

/* "a, b or c". Takes `choices`. */
static const char *join_choices(json_t *choices, struct buf *to)
{
    size_t left = json_object_size(choices);
    for (void *at = json_object_iter(choices); at; at = json_object_iter_next(choices, at), left--)
        buf_printf(to, "%s%s", json_object_iter_key(at), left > 2 ? ", " : left == 2 ? " or " : "");
    json_decref(choices);
    return buf_text(to);
}

/* Names each path up to its first segment, or the first after /v1. */
void router_refuse_path(struct control_request *request)
{
    struct buf text cleanup(buf_deinit) = {0};
    json_t *choices = json_object();
    for (const struct route *route = routes; route < routes + route_count; route++) {
        struct bytes noun = router_segment(route, router_is_v1(route) ? 1 : 0);
        add_choice(choices, bytes_make(route->path,
                                       (size_t)((const char *)noun.at - route->path) + noun.len));
    }
    add_choice(choices, bytes_literal("/ for the console"));
    control_refuse(request, REFUSAL_NO_SUCH_ROUTE, "no such route: expected %s",
                   join_choices(choices, &text));
}

/* For a row /v1/NOUNs/.../{verb} after those that it stands in for. */
void router_refuse_verb(struct control_request *request)
{
    struct buf text cleanup(buf_deinit) = {0};
    const char *nouns = request->path[1];
    uint32_t last = request->path_len - 1;
    json_t *choices = json_object();
    for (const struct route *route = routes; route < request->route; route++)
        if (bytes_is(router_segment(route, 1), nouns) && router_segment(route, last).at != NULL &&
            strcmp(route->method, request->route->method) == 0)
            add_choice(choices, router_segment(route, last));
    control_refuse(request, REFUSAL_NO_SUCH_ROUTE, "'%.32s' can't be done to a %.*s: expected %s",
                   request->path[last], (int)strlen(nouns) - 1, nouns,
                   join_choices(choices, &text));
}

static void refuse_method(struct control_request *request)
{
    struct buf text cleanup(buf_deinit) = {0};
    if (!router_is_v1(request->route)) {
        control_refuse(request, REFUSAL_WRONG_METHOD, "method not allowed");
        return;
    }
    json_t *choices = json_object();
    for (const struct route *route = routes; route < routes + route_count; route++)
        if (matches(route, request) &&
            (route == request->route || !(route->flags & ROUTE_UNLISTED)))
            add_choice(choices, bytes_text(route->method));
    control_refuse(request, REFUSAL_WRONG_METHOD, "method not allowed: expected %s",
                   join_choices(choices, &text));
}

/* ---- Serving ---- */

static void wait_for_reset(struct control_request *request)
{
    struct control *control = request->control;
    if (backlog_add(&control->backlog, request->exchange))
        (void)control_take_exchange(request);
    else
        control_refuse(request, REFUSAL_INTERRUPTED, "%s", cluster_interruption(control->cluster));
}

static bool is_held(struct control_request *request)
{
    const struct control_monitor *monitor = &request->control->monitor;
    if (!(request->route->flags & ROUTE_SILENCES) || request->was_held || monitor->hold == NULL)
        return false;
    request->was_held = true;
    return monitor->hold(monitor->context, request);
}

/* Reads `assert`. A route without an assertion refuses it, because its 200 would read as a pass. */
static bool read_assert(struct control_request *request)
{
    return control_query_flag(request, "assert", &request->asserts) &&
           (!request->asserts || request->route->assertion != NULL ||
            control_refuse(request, REFUSAL_BAD_VALUE, "assert: this route has no assertion"));
}

void router_serve(struct control_request *request)
{
    struct bytes method = exchange_request(request->exchange)->method;
    const struct route *route = split_path(request) ? find_route(request, method) : NULL;
    request->route = route;
    if (exchange_request(request->exchange)->body.len > CONTROL_BODY_MAX &&
        (route == NULL || !(route->flags & ROUTE_LARGE_BODY))) {
        control_refuse(request, REFUSAL_BODY_TOO_LARGE, "the body has more than %d bytes",
                       CONTROL_BODY_MAX);
        return;
    }
    if (route == NULL) {
        router_refuse_path(request);
        return;
    }
    if (request->control->cluster->resetting && !(route->flags & ROUTE_DURING_RESET)) {
        wait_for_reset(request);
        return;
    }
    bool method_allowed = bytes_is(method, route->method);
    if (!find_names(request, method_allowed))
        return;
    if (!method_allowed)
        refuse_method(request);
    else if (request->control->starting && route->flags & ROUTE_AFTER_START)
        control_refuse(request, REFUSAL_STARTING, "the cluster is starting");
    else if ((!(route->flags & ROUTE_FAULT) || control_takes_faults(request)) &&
             read_assert(request) && !is_held(request))
        route->serve(request);
}
