/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/template/route53_routing.h"

#include <strings.h>

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/text_output.h"
#include "chaos/base/text/value.h"
#include "chaos/scenario/service.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/region_id.h"

#define PREFIX "routing: "
#define ALIAS_TTL "60"

/* What a route is to the routing. */
enum role {
    ROLE_NONE,      /* a check that no record uses, or a record that only has a doubt */
    ROLE_OTHER,     /* a record with another policy */
    ROLE_CHECK,     /* a check that counts */
    ROLE_CHECKED,   /* from here on: records that count. Its check is in the files. */
    ROLE_UNTRACED,  /* its check may be any of the files' */
    ROLE_ELSEWHERE, /* it has a check, and the files have none */
    ROLE_BY_TARGET, /* it has no check, but evaluates its target's health */
    ROLE_STANDBY,   /* a secondary record, which needs no check */
    ROLE_UNCHECKED,
};

struct choosing {
    const struct route53_resource *routes;
    uint32_t count;
    enum role roles[ROUTES_MAX];
    const json_t *given;
    json_t *chosen;
    struct arena arena;
    struct buf *report, *error;
};

static bool has_text(const struct route53_resource *route, enum route53_field field,
                     const char *text)
{
    return route->values[field].text != NULL && strcasecmp(route->values[field].text, text) == 0;
}

static const char *keep(struct choosing *choosing, char *taken)
{
    char *text cleanup(text_release) = taken;
    return bytes_copy_text(&choosing->arena, bytes_text(text));
}

static const char *place_of(struct choosing *choosing, const struct route53_resource *route,
                            uint32_t line)
{
    return keep(choosing, text_new("%s:%u: %.200s", route->file, line, route->name));
}

/* ---- Which routes count ---- */

static bool shares_name(const struct route53_resource *route, const json_t *names)
{
    json_each_member(name, value, route->check_names)
        if (json_object_get(names, name) != NULL)
            return true;
    return false;
}

/* `checks` has the names of all checks, and is NULL if the files have no check. */
static enum role role_of_record(const struct route53_resource *record, const json_t *checks,
                                bool has_primary)
{
    if (!route53_fails_over(record))
        return route53_has(record, ROUTE53_SET) ? ROLE_OTHER : ROLE_NONE;
    if (route53_has(record, ROUTE53_CHECK))
        return checks == NULL                ? ROLE_ELSEWHERE
               : shares_name(record, checks) ? ROLE_CHECKED
                                             : ROLE_UNTRACED;
    if (has_primary && has_text(record, ROUTE53_FAILOVER, "SECONDARY"))
        return ROLE_STANDBY;
    return has_text(record, ROUTE53_TARGET_HEALTH, "true") ? ROLE_BY_TARGET : ROLE_UNCHECKED;
}

static void find_roles(struct choosing *choosing)
{
    json_t *checks cleanup(json_release) = json_object();
    json_t *used cleanup(json_release) = json_object();
    const struct route53_resource *routes = choosing->routes;
    bool has_check = false, has_primary = false, uses_any = false;
    for (uint32_t i = 0; i < choosing->count; i++) {
        if (routes[i].is_check || route53_fails_over(&routes[i]))
            json_object_update(routes[i].is_check ? checks : used, routes[i].check_names);
        has_check |= routes[i].is_check;
        has_primary |= route53_has(&routes[i], ROUTE53_FAILOVER) &&
                       !has_text(&routes[i], ROUTE53_FAILOVER, "SECONDARY");
    }
    for (uint32_t i = 0; i < choosing->count; i++) {
        choosing->roles[i] = role_of_record(&routes[i], has_check ? checks : NULL, has_primary);
        uses_any |= choosing->roles[i] == ROLE_UNTRACED;
    }
    for (uint32_t i = 0; i < choosing->count; i++)
        if (routes[i].is_check && (uses_any || shares_name(&routes[i], used)))
            choosing->roles[i] = ROLE_CHECK;
}

/* ---- What the load balancer does not model ---- */

#define ENDPOINT_INSTEAD " is not modelled: the load balancer checks the instance instead"
#define SEARCH_LEFT_OUT "string matching is not modelled: only the status counts"

static const struct gap {
    enum role role;
    enum route53_field field; /* for a check: it must have this value */
    const char *value;
    bool refuses; /* unless the user gives the policy */
    const char *text;
} gaps[] = {
    {ROLE_UNCHECKED, .refuses = true,
     .text = "the record has no health check, so Route 53 never moves its users"},
    {ROLE_CHECK, ROUTE53_DISABLED, "true", true,
     "the check is disabled, so Route 53 never moves its users"},
    {ROLE_CHECK, ROUTE53_INVERTED, "true", true, "an inverted check is not modelled"},
    {ROLE_CHECK, ROUTE53_TYPE, "CLOUDWATCH_METRIC", false, "a check of an alarm" ENDPOINT_INSTEAD},
    {ROLE_CHECK, ROUTE53_TYPE, "CALCULATED", false, "a calculated check" ENDPOINT_INSTEAD},
    {ROLE_CHECK, ROUTE53_TYPE, "RECOVERY_CONTROL", false,
     "a check of a routing control" ENDPOINT_INSTEAD ", unless the policy is manual"},
    {ROLE_CHECK, ROUTE53_TYPE, "HTTP_STR_MATCH", false, SEARCH_LEFT_OUT},
    {ROLE_CHECK, ROUTE53_TYPE, "HTTPS_STR_MATCH", false, SEARCH_LEFT_OUT},
    {ROLE_CHECK, ROUTE53_CHECKERS, ROUTE53_COLLECTION, false,
     "the Regions of its checkers are not modelled: checkers=N sets their number"},
    {ROLE_BY_TARGET, .text = "the health of an alias's target" ENDPOINT_INSTEAD},
    {ROLE_OTHER, .text = "left out: only failover and latency routing are modelled"},
    {ROLE_UNTRACED, .text = "the files do not tell which check it uses, so all their checks count"},
    {ROLE_ELSEWHERE, .text = "its health check is not in the files"},
};

/* Writes one line for `count` routes, of which this is the first. */
static void report_gap(struct choosing *choosing, const struct route53_resource *route,
                       uint32_t count, bool refuses, const char *text)
{
    /* Without any routing, the report is a part of the refusal, and no setting helps. */
    refuses &=
        json_object_get(choosing->given, "policy") == NULL && choosing->report != choosing->error;
    struct buf *to = refuses ? choosing->error : choosing->report;
    buf_printf(to, PREFIX "%s: %s", place_of(choosing, route, route->line), text);
    if (count > 1)
        buf_printf(to, " (and %u more)", count - 1);
    buf_append_text(to, refuses ? "; to go on anyway, give the setting `policy`, as in --routing "
                                  "template,policy=failover\n"
                                : "\n");
}

static bool has_known_type(const struct route53_resource *check)
{
    static const char *const modelled[] = {"HTTP", "HTTPS", "TCP"};
    bool is_known = false;
    for (size_t i = 0; i < array_len(modelled); i++)
        is_known |= has_text(check, ROUTE53_TYPE, modelled[i]);
    for (const struct gap *gap = gaps; gap < gaps + array_len(gaps); gap++)
        is_known |= gap->field == ROUTE53_TYPE && has_text(check, ROUTE53_TYPE, gap->value);
    return is_known;
}

/* Returns the doubt about a value that decides how a route counts. NULL: there is none. */
static const char *find_doubt(const struct route53_resource *route, enum role role)
{
    static const enum route53_field deciding[] = {ROUTE53_TYPE, ROUTE53_INVERTED, ROUTE53_DISABLED};
    if (role == ROLE_OTHER || (route->is_check && role != ROLE_CHECK))
        return NULL;
    const char *doubt = route->doubt;
    for (size_t i = 0; i < array_len(deciding) && doubt == NULL; i++)
        doubt = route->values[deciding[i]].doubt;
    if (doubt == NULL && route->is_check && !has_known_type(route))
        return "the check's type is missing, or is none of Route 53's";
    return doubt == NULL && role == ROLE_UNCHECKED ? route->values[ROUTE53_TARGET_HEALTH].doubt
                                                   : doubt;
}

/* This is no refusal, because a template that is deployed in each Region has only one record. */
static void report_lone_primary(struct choosing *choosing)
{
    const struct route53_resource *primary = NULL;
    for (uint32_t i = 0; i < choosing->count; i++) {
        const struct route53_resource *route = &choosing->routes[i];
        if (has_text(route, ROUTE53_FAILOVER, "PRIMARY"))
            primary = route;
        else if (route53_has(route, ROUTE53_FAILOVER))
            return;
    }
    if (primary != NULL)
        report_gap(
            choosing, primary, 1, false,
            "the files have no secondary record, so the load balancer assumes one: make sure that "
            "it exists, or Route 53 never moves your users");
}

static void report_gaps(struct choosing *choosing)
{
    const struct route53_resource *routes = choosing->routes;
    report_lone_primary(choosing);
    for (const struct gap *gap = gaps; gap < gaps + array_len(gaps); gap++) {
        uint32_t count = 0, first = 0;
        for (uint32_t i = 0; i < choosing->count; i++)
            if (choosing->roles[i] == gap->role &&
                (gap->value == NULL || has_text(&routes[i], gap->field, gap->value)))
                first = count++ == 0 ? i : first;
        if (count > 0)
            report_gap(choosing, &routes[first], count, gap->refuses, gap->text);
    }
    for (uint32_t i = 0; i < choosing->count; i++) {
        const char *doubt = find_doubt(&routes[i], choosing->roles[i]);
        if (doubt != NULL) {
            report_gap(choosing, &routes[i], 1, true, doubt);
            return;
        }
    }
}

/* ---- The settings ---- */

/* Each function returns what one route says of a setting. It may say nothing. */

static struct route53_value read_policy(const struct route53_resource *record,
                                        enum route53_field field)
{
    struct route53_value failover = record->values[field],
                         latency = record->values[ROUTE53_LATENCY];
    if (!route53_has(record, ROUTE53_LATENCY))
        return (struct route53_value){"failover", .line = failover.line};
    if (!route53_has(record, field))
        return (struct route53_value){"nearest", .line = latency.line};
    const char *doubt = failover.doubt != NULL ? failover.doubt : latency.doubt;
    return (struct route53_value){NULL, doubt ? doubt : "the record has two policies",
                                  latency.line};
}

static struct route53_value read_ttl(const struct route53_resource *record,
                                     enum route53_field field)
{
    struct route53_value alias = record->values[ROUTE53_ALIAS];
    return alias.text != NULL    ? (struct route53_value){ALIAS_TTL, .line = alias.line}
           : alias.doubt != NULL ? alias
                                 : record->values[field];
}

static bool is_http(const struct route53_resource *check)
{
    const char *type = check->values[ROUTE53_TYPE].text;
    return type != NULL && strncasecmp(type, "HTTP", 4) == 0;
}

static struct route53_value read_value(const struct route53_resource *check,
                                       enum route53_field field)
{
    return check->values[field];
}

static struct route53_value read_path(const struct route53_resource *check,
                                      enum route53_field field)
{
    struct route53_value path = check->values[field];
    if (!is_http(check))
        return (struct route53_value){.line = check->values[ROUTE53_TYPE].line};
    return route53_has(check, field) ? path : (struct route53_value){"/", .line = path.line};
}

static const struct setting {
    const char *key;
    enum route53_field field;
    struct route53_value (*read)(const struct route53_resource *route, enum route53_field field);
    const char *unit;     /* of a number; NULL: it is a text */
    const char *standard; /* of the preset route53, which has AWS's defaults */
} settings[] = {
    {"policy", ROUTE53_FAILOVER, read_policy, NULL, "failover"},
    {"health", ROUTE53_PATH, read_path, NULL, "(the port must accept)"},
    {"interval", ROUTE53_INTERVAL, read_value, "s", "30s"},
    {"threshold", ROUTE53_THRESHOLD, read_value, "", "3"},
    {"ttl", ROUTE53_TTL, read_ttl, "s", "60s"},
};

/* Returns why the service refuses the value. NULL: it takes the value. */
static const char *find_mistake(struct choosing *choosing, const char *key, const char *text)
{
    struct buf json cleanup(buf_deinit) = {0}, error cleanup(buf_deinit) = {0};
    const uint16_t region = region_id_find(bytes_literal("us-east-1")); /* any will do */
    struct service_settings unused;
    text_json_take(json_pack("{s:{s:s, s:o}}", "service", "exec", "true", key, text_json_new(text)),
                   JSON_ENSURE_ASCII, &json);
    if (service_read(buf_view(&json), &region, 1, &choosing->arena, &error, &unused))
        return NULL;
    const char *line = buf_text(&error), *reason = strstr(line, "expected");
    reason = reason != NULL ? reason : line;
    return keep(choosing, text_new("'%.80s': %.*s", text, (int)strcspn(reason, "\n"), reason));
}

/* Returns the route's value as the service's settings spell it. */
static struct route53_value spell(struct choosing *choosing, const struct setting *setting,
                                  const struct route53_resource *route)
{
    struct route53_value value = setting->read(route, setting->field);
    double number;
    if (value.text == NULL)
        return value;
    if (setting->unit != NULL && value_number(bytes_text(value.text), &number))
        value.text = keep(choosing, text_new("%.15g%s", number, setting->unit));
    else if (setting->unit != NULL)
        value.doubt = keep(choosing, text_new("'%.80s' is no number", value.text));
    else if (setting->field == ROUTE53_PATH && *value.text != '/')
        value.text = keep(choosing, text_new("/%s", value.text));
    return value;
}

static bool has_say(const struct choosing *choosing, const struct setting *setting, uint32_t index)
{
    const struct route53_resource *route = &choosing->routes[index];
    if (!route53_paths[setting->field].of_check)
        return choosing->roles[index] >= ROLE_CHECKED;
    return choosing->roles[index] == ROLE_CHECK &&
           (is_http(route) || has_text(route, ROUTE53_TYPE, "TCP"));
}

static void refuse(struct choosing *choosing, const struct setting *setting, const char *cause)
{
    buf_printf(choosing->error, PREFIX "%s; give the setting `%s` instead, as in ", cause,
               setting->key);
    if (setting->field == ROUTE53_PATH)
        buf_append_text(choosing->error, "--health /health\n");
    else
        buf_printf(choosing->error, "--routing template,%s=%s\n", setting->key, setting->standard);
}

static void choose(struct choosing *choosing, const struct setting *setting)
{
    const char *agreed = NULL, *first = NULL, *source = NULL;
    for (uint32_t i = 0; i < choosing->count; i++) {
        if (!has_say(choosing, setting, i))
            continue;
        const struct route53_resource *route = &choosing->routes[i];
        struct route53_value value = spell(choosing, setting, route);
        const char *place = place_of(choosing, route, value.line);
        const char *text = value.text != NULL ? value.text : setting->standard;
        if (value.text == NULL && value.doubt == NULL)
            place = keep(choosing, text_new("%s, by default,", place));
        if (value.doubt == NULL && value.text != NULL && source == NULL)
            value.doubt = find_mistake(choosing, setting->key, text);
        if (value.doubt != NULL) {
            refuse(choosing, setting, keep(choosing, text_new("%s: %s", place, value.doubt)));
            return;
        }
        if (agreed != NULL && strcmp(agreed, text) != 0) {
            refuse(choosing, setting,
                   keep(choosing, text_new("the files disagree: %s has %.80s, and %s has %.80s",
                                           first, agreed, place, text)));
            return;
        }
        agreed = text;
        first = first != NULL ? first : place;
        bool is_alias = setting->field == ROUTE53_TTL && route53_has(route, ROUTE53_ALIAS);
        if (source == NULL && value.text != NULL)
            source = keep(choosing, text_new("%s%s", place, is_alias ? ", an alias record" : ""));
    }
    if (source != NULL)
        json_object_set_new(choosing->chosen, setting->key, text_json_new(agreed));
    buf_printf(choosing->report, PREFIX "%s=%s from %s\n", setting->key,
               source != NULL ? agreed : setting->standard,
               source != NULL ? source : "the preset route53");
}

json_t *route53_routing_choose(const struct table_plans *plans, const json_t *given,
                               struct buf *report, struct buf *error)
{
    if (plans->lacks_routes) {
        buf_printf(error,
                   PREFIX "the files have more than %d health checks and records with a routing "
                          "policy, or too many references between them: give fewer files, or use "
                          "--routing route53 with your own settings\n",
                   ROUTES_MAX);
        return NULL;
    }
    json_t *chosen cleanup(json_release) = json_object();
    struct choosing choosing = {.routes = plans->routes,
                                .count = plans->route_count,
                                .given = given,
                                .chosen = chosen,
                                .report = plans->has_routing ? report : error,
                                .error = error};
    size_t error_len = error->len;
    find_roles(&choosing);
    if (!plans->has_routing)
        buf_append_text(error, PREFIX "the files of --tables have no record with failover or "
                                      "latency routing: add the file that has your Route 53 "
                                      "records, or use --routing route53\n");
    for (size_t i = 0; i < array_len(settings) && plans->has_routing; i++) {
        const char *own = json_get_text(given, settings[i].key);
        if (own != NULL)
            buf_printf(report, PREFIX "%s=%s from your setting\n", settings[i].key, own);
        else
            choose(&choosing, &settings[i]);
    }
    report_gaps(&choosing);
    arena_deinit(&choosing.arena);
    return error->len == error_len ? steal(&chosen) : NULL;
}
