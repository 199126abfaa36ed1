/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/template/route53_wiring.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <strings.h>

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/text_output.h"
#include "chaos/base/text/value.h"
#include "chaos/scenario/service.h"
#include "conflict/base/alloc.h"
#include "conflict/region_id.h"

enum { HOPS_MAX = 16 }; /* through plain records */
enum { TEXT_BYTES_MAX = 8192 };

/* ---- Texts and mistakes ---- */

const char *wiring_text(struct wiring *wiring, const char *format, ...)
{
    char text[TEXT_BYTES_MAX];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    return bytes_copy_text(&wiring->arena, bytes_text(text));
}

const char *wiring_place(struct wiring *wiring, const struct route53_resource *route, uint32_t line)
{
    return wiring_text(wiring, "%s:%u: %.200s", route->file, line, route->name);
}

const char *wiring_source(struct wiring *wiring, const struct route53_resource *route,
                          uint32_t line)
{
    return wiring_text(wiring, "%.200s (%s:%u)", route->name, route->file, line);
}

/* Drops a file's folders, but not those of SAM's built copy: its lines differ from those of the
 * user's file of the same name. */
static const char *short_name(const char *file)
{
    const char *built = strstr(file, ".aws-sam/"), *slash = strrchr(file, '/');
    return built != NULL ? built : slash != NULL ? slash + 1 : file;
}

/* A resource that a template has for several Regions gets the Region's name. A record of a group
 * gets that of its set, because all may stand in one line. */
const char *wiring_id(struct wiring *wiring, const struct route53_resource *route)
{
    const char *set = "", *region = "";
    const struct route53_resource *first = NULL;
    route53_each(other, wiring->plans) {
        if (other->kind != route->kind || strcmp(other->name, route->name) != 0 ||
            strcmp(other->file, route->file) != 0)
            continue;
        first = first != NULL ? first : other;
        if (other != route && other->stack == route->stack && route->values[ROUTE53_SET].text)
            set = route->values[ROUTE53_SET].text;
        if (other->stack != route->stack && (!route->is_assumed || first->stack != route->stack))
            region = region_id_name(route->region);
    }
    return wiring_text(wiring, "%.200s%s%.80s%s%s (%.100s:%u)", route->name, *set != 0 ? " " : "",
                       set, *region != 0 ? " in " : "", region, short_name(route->file),
                       route->line);
}

void wiring_refuse_at(struct wiring *wiring, const struct route53_resource *route, uint32_t line,
                      const char *reason)
{
    if (wiring->error.len == 0)
        buf_printf(&wiring->error, WIRING_PREFIX "%s: %s\n", wiring_place(wiring, route, line),
                   reason);
}

static const char *refuse_value(struct wiring *wiring, const struct route53_resource *route,
                                enum route53_field field, const char *setting, const char *reason)
{
    wiring_refuse_at(wiring, route, route->values[field].line,
                     setting == NULL
                         ? reason
                         : wiring_text(wiring, "%s; or give the setting `%s`", reason, setting));
    return NULL;
}

const char *wiring_value(struct wiring *wiring, const struct route53_resource *route,
                         enum route53_field field, const char *setting, const char *otherwise)
{
    const struct route53_value *value = &route->values[field];
    if (setting != NULL && json_object_get(wiring->given, setting) != NULL)
        return otherwise;
    if (value->doubt != NULL)
        refuse_value(wiring, route, field, setting, value->doubt);
    return value->text != NULL ? value->text : otherwise;
}

const char *wiring_number(struct wiring *wiring, const struct route53_resource *route,
                          enum route53_field field, const char *setting, const char *otherwise,
                          const char *unit)
{
    const char *text = wiring_value(wiring, route, field, setting, otherwise);
    double number;
    if (text == NULL)
        return NULL;
    return value_number(bytes_text(text), &number)
               ? wiring_text(wiring, "%.15g%s", number, unit)
               : refuse_value(wiring, route, field, setting,
                              wiring_text(wiring, "'%.80s' is no number", text));
}

bool wiring_is_true(struct wiring *wiring, const struct route53_resource *route,
                    enum route53_field field)
{
    return strcasecmp(wiring_value(wiring, route, field, NULL, ""), "true") == 0;
}

void wiring_try(struct wiring *wiring, const struct route53_resource *route, json_t *keys)
{
    struct buf json cleanup(buf_deinit) = {0}, error cleanup(buf_deinit) = {0};
    uint16_t regions[SERVICE_REGIONS_MAX];
    uint32_t count = 0;
    struct service_settings unused;
    for (uint16_t id = 0; id <= REGION_ID_MAX && count < SERVICE_REGIONS_MAX; id++)
        if (wiring->plans->routes.regions >> id & 1)
            regions[count++] = id;
    json_object_set_new(keys, "exec", json_string("true"));
    text_json_take(json_pack("{s:o?}", "service", keys), JSON_ENSURE_ASCII, &json);
    if (keys == NULL)
        wiring_refuse(wiring, route, "a text is not UTF-8");
    else if (!service_read(buf_view(&json), regions, count, &wiring->arena, &error, &unused)) {
        const char *line = buf_text(&error), *key = strchrnul(line, ':');
        while (key > line && key[-1] != '.' && key[-1] != ']')
            key--;
        key += strspn(key, ": ");
        wiring_refuse(wiring, route, "%.*s", (int)strcspn(key, "\n"), key);
    }
}

const char *wiring_region(struct wiring *wiring, const struct route53_resource *route,
                          uint16_t region, const char *host)
{
    if (region == REGION_ID_NONE && strstr(host, ROUTE53_STAND_IN) != NULL)
        wiring_refuse(wiring, route,
                      "the plan does not tell the Region of its target: give the state");
    else if (region == REGION_ID_NONE)
        wiring_refuse(wiring, route,
                      "the files do not tell in which Region %.200s is: if it is your service's, "
                      "say so with --routing %.200s=REGION",
                      host, host);
    else if ((wiring->plans->routes.regions >> region & 1) == 0)
        wiring_refuse(wiring, route, "it names %s, which the cluster lacks: add that to --regions",
                      region_id_name(region));
    else
        return region_id_name(region);
    return NULL;
}

const struct route53_resource *wiring_find(const struct wiring *wiring, enum route53_kind kind,
                                           const char *text, uint16_t region)
{
    const struct route53_resource *found = NULL;
    route53_each(each, wiring->plans) {
        const char *own = each->values[ROUTE53_ALARM_NAME].text;
        if (each->kind == kind && each->absent == NULL &&
            ((each->id != NULL && strcmp(each->id, text) == 0) || strcmp(each->name, text) == 0 ||
             (own != NULL && strcmp(own, text) == 0)) &&
            (found == NULL || (each->region == region && found->region != region)))
            found = each;
    }
    return found;
}

/* ---- Hosts ---- */

const char *wiring_host(struct wiring *wiring, const char *text)
{
    if (!text_skip_prefix(&text, "https://"))
        (void)text_skip_prefix(&text, "http://");
    (void)text_skip_prefix(&text, "dualstack.");
    size_t len = strcspn(text, "/");
    char *host =
        bytes_copy_text(&wiring->arena, bytes_make(text, len - (len > 0 && text[len - 1] == '.')));
    for (char *at = host; *at != 0; at++)
        *at = (char)tolower((unsigned char)*at);
    return host;
}

/* Returns the last Region that the text names, because AWS puts its own near the end. */
static uint16_t find_region_in(const char *text)
{
    uint16_t found = REGION_ID_NONE;
    const char *last = NULL;
    for (uint16_t id = 1; id <= REGION_ID_MAX; id++) {
        const char *name = region_id_name(id);
        for (const char *at = text; (at = strstr(at, name)) != NULL; at++)
            if (!isdigit((unsigned char)at[strlen(name)]) && (last == NULL || at > last)) {
                last = at;
                found = id;
            }
    }
    return found;
}

bool wiring_is_named(const struct route53_resource *record, const char *host)
{
    const char *name = record->values[ROUTE53_NAME].text;
    if (record->kind != ROUTE53_RECORD || record->absent != NULL || name == NULL)
        return false;
    const size_t len = strlen(name) - (name[strlen(name) - 1] == '.');
    return strncasecmp(name, host, len) == 0 &&
           (host[len] == 0 || (record->is_relative && host[len] == '.' &&
                               find_region_in(host + len) == REGION_ID_NONE));
}

const char *wiring_answer(const struct route53_resource *record)
{
    const char *alias = record->values[ROUTE53_ALIAS].text;
    return alias != NULL ? alias : record->values[ROUTE53_VALUES].text;
}

static bool has_address(const struct route53_resource *record)
{
    const char *type = record->values[ROUTE53_RECORD_TYPE].text;
    return type == NULL || strcmp(type, "A") == 0 || strcmp(type, "AAAA") == 0 ||
           strcmp(type, "CNAME") == 0;
}

static const struct route53_resource *
find_record(const struct wiring *wiring, const struct route53_resource *from, const char *host)
{
    const struct route53_resource *found = NULL;
    route53_each(record, wiring->plans)
        if (wiring_is_named(record, host) && has_address(record) &&
            (found == NULL || (record->stack == from->stack && found->stack != from->stack)))
            found = record;
    return found;
}

struct wiring_target wiring_follow(struct wiring *wiring, const struct route53_resource *from,
                                   const char *host)
{
    const json_t *places = json_object_get(wiring->given, "places");
    struct wiring_target target = {.region = REGION_ID_NONE, .evaluates = true};
    bool is_placed = false;
    for (uint32_t hops = 0; host != NULL && hops < HOPS_MAX; hops++) {
        target.host = wiring_host(wiring, host);
        const char *place = json_get_text(places, target.host);
        const uint16_t region = find_region_in(place != NULL ? place : target.host);
        target.region = region != REGION_ID_NONE && !is_placed ? region : target.region;
        is_placed |= place != NULL;
        const struct route53_resource *record = find_record(wiring, from, target.host);
        if (record == NULL || route53_is_routed(record) || route53_has(record, ROUTE53_SET)) {
            target.routed = record;
            break;
        }
        const char *evaluates = record->values[ROUTE53_TARGET_HEALTH].text;
        if (target.with_ttl == NULL && !route53_has(record, ROUTE53_ALIAS))
            target.with_ttl = record;
        if (target.checked == NULL && target.evaluates && route53_has(record, ROUTE53_CHECK))
            target.checked = record;
        target.evaluates &= evaluates != NULL && strcasecmp(evaluates, "true") == 0;
        host = wiring_answer(record);
    }
    return target;
}
