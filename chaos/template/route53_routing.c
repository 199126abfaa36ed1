/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the name that users ask, and follows its records to the Regions. */

#include "chaos/template/route53_routing.h"

#include <strings.h>

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/scenario/hosted_zone.h"
#include "chaos/template/route53_wiring.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/region_id.h"

#define ALIAS_TTL "60"
#define EACH_REGION "--parameters REGION:NAME=VALUE"
enum { NAMES_SHOWN_MAX = 8, ROUTED_MAX = 1000 };

struct walk {
    struct wiring wiring;
    json_t *names; /* that have been followed: false while that is under way */
    double ttl;    /* the longest, in seconds; below 0: none is known */
    const char *ttl_source;
};

static bool is_live(const struct route53_resource *record)
{
    return route53_is_routed(record) && record->absent == NULL;
}

/* Returns why the resource's way of routing cannot be played. NULL: it can, or it routes nobody. */
static const char *find_unplayable(const struct route53_resource *route)
{
    if (route->absent != NULL)
        return NULL;
    if (route->kind == ROUTE53_ACCELERATOR)
        return "Tidemark does not play Global Accelerator";
    if (route53_has(route, ROUTE53_ORIGIN_GROUP))
        return "Tidemark cannot simulate an origin group of CloudFront. On AWS, such a group fails "
               "over only GET, HEAD and OPTIONS, so your writes would not fail over";
    if (route->kind == ROUTE53_RECORD && route->doubt != NULL)
        return route->doubt;
    return route53_has(route, ROUTE53_SET) && !route53_is_routed(route)
               ? "Tidemark plays only failover, latency and weighted records"
               : NULL;
}

bool route53_routing_exists(const struct table_plans *plans)
{
    route53_each(route, plans)
        if (route53_is_routed(route) || find_unplayable(route) != NULL)
            return true;
    return plans->routes.lacks_some;
}

/* ---- The users' name ---- */

static const char *name_of(struct wiring *wiring, const struct route53_resource *record)
{
    return wiring_host(wiring, wiring_value(wiring, record, ROUTE53_NAME, NULL, ""));
}

static const char *find_alias(struct wiring *wiring, const struct route53_resource *record)
{
    const char *host = wiring_answer(record);
    const struct route53_resource *routed =
        host ? wiring_follow(wiring, record, host).routed : NULL;
    return routed != NULL ? name_of(wiring, routed) : NULL;
}

/* Returns the names with a routing policy that no other such record leads to. */
static json_t *list_top_names(struct wiring *wiring)
{
    json_t *names = json_object();
    route53_each(record, wiring->plans)
        if (is_live(record))
            json_object_set_new_nocheck(names, name_of(wiring, record), json_true());
    json_t *all cleanup(json_release) = json_copy(names);
    route53_each(record, wiring->plans) {
        const bool is_other = route53_has(record, ROUTE53_SET) && find_unplayable(record) != NULL;
        const char *alias = is_live(record) || is_other ? find_alias(wiring, record) : NULL;
        if (alias != NULL && json_object_del(names, alias) == 0 && is_other)
            wiring_refuse(wiring, record, "%s", find_unplayable(record));
    }
    if (json_object_size(names) == 0) /* they form a circle, which the walk refuses */
        json_object_update(names, all);
    return names;
}

/* `first` is the first record with a policy that can be played. */
static const char *choose_name(struct wiring *wiring, const struct route53_resource *first)
{
    struct buf list cleanup(buf_deinit) = {0};
    const char *given = json_get_text(wiring->given, "name"), *last = NULL;
    const struct route53_resource *named =
        given != NULL ? wiring_follow(wiring, first, given).routed : NULL;
    if (named != NULL)
        return name_of(wiring, named);
    json_t *names cleanup(json_release) = list_top_names(wiring);
    uint32_t count = 0;
    json_each_member(name, value, names)
        if (count++ < NAMES_SHOWN_MAX)
            buf_printf(&list, "%s%s", count > 1 ? ", " : "",
                       last = wiring_text(wiring, "%.200s", name));
    if (count > 1 || given != NULL)
        wiring_refuse(
            wiring, first,
            "the files route %s: name the one that your users ask with --routing name=NAME",
            buf_text(&list));
    return last;
}

/* Names each record that a Condition leaves out of all stacks. */
static void report_absent(struct wiring *wiring, struct buf *to)
{
    json_t *told cleanup(json_release) = json_object();
    route53_each(record, wiring->plans)
        if (is_live(record))
            json_object_set_new_nocheck(told, wiring_place(wiring, record, record->line),
                                        json_true());
    route53_each(record, wiring->plans) {
        const char *place =
            route53_is_routed(record) ? wiring_place(wiring, record, record->line) : NULL;
        if (place == NULL || json_object_get(told, place) != NULL)
            continue;
        json_object_set_new_nocheck(told, place, json_true());
        buf_printf(to,
                   WIRING_PREFIX
                   "the record %s is ignored, because its Condition %.80s is false. To include it, "
                   "use --parameters to set values that make the Condition true.\n",
                   place, record->absent);
    }
}

/* ---- Records ---- */

static bool has_same(const struct route53_resource *a, const struct route53_resource *b,
                     enum route53_field field)
{
    const char *of_a = a->values[field].text, *of_b = b->values[field].text;
    return of_a == of_b || (of_a != NULL && of_b != NULL && strcasecmp(of_a, of_b) == 0);
}

static bool is_policy_of(struct wiring *wiring, const struct route53_resource *record,
                         const char *name)
{
    return wiring_is_named(record, name) && strcmp(name_of(wiring, record), name) == 0 &&
           (route53_is_routed(record) || route53_has(record, ROUTE53_SET));
}

static bool is_of_ipv6(const struct route53_resource *record)
{
    const char *type = record->values[ROUTE53_RECORD_TYPE].text;
    return type != NULL && strcmp(type, "AAAA") == 0;
}

/* Route 53 routes IPv4 and IPv6 apart. Play the one whose users have fewer records and checks. */
static bool plays_ipv6(struct wiring *wiring, const char *name)
{
    uint32_t counts[2] = {0};
    route53_each(record, wiring->plans)
        if (is_policy_of(wiring, record, name))
            counts[is_of_ipv6(record)] += 1u + route53_has(record, ROUTE53_CHECK) +
                                          wiring_is_true(wiring, record, ROUTE53_TARGET_HEALTH);
    return counts[1] > 0 && (counts[0] == 0 || counts[1] < counts[0]);
}

/* Whether the record is that of a further stack of a template that is deployed just once. Such a
 * template has several records of the name, or the same one in each Region. */
static bool repeats(const struct route53_resource *record, const struct route53_resource **kept,
                    uint32_t count)
{
    uint32_t in_one_stack = 0;
    for (uint32_t i = 0; i < count; i++) {
        const bool is_copy =
            strcmp(kept[i]->file, record->file) == 0 && kept[i]->stack != record->stack;
        if (is_copy && has_same(kept[i], record, ROUTE53_SET) &&
            has_same(kept[i], record, ROUTE53_FAILOVER) &&
            has_same(kept[i], record, ROUTE53_LATENCY))
            return true;
        in_one_stack += is_copy && kept[i]->stack == kept[0]->stack;
    }
    return in_one_stack > 1 && record->is_assumed;
}

/* An alias has the TTL of the record that it leads to, or else that of AWS's own names. */
static void note_ttl(struct walk *walk, const struct route53_resource *record,
                     struct wiring_target target)
{
    struct wiring *wiring = &walk->wiring;
    const bool is_alias = route53_has(record, ROUTE53_ALIAS);
    const struct route53_resource *own = is_alias ? target.with_ttl : record;
    if (own == NULL && target.routed != NULL)
        return;
    const char *ttl =
        own != NULL ? wiring_number(wiring, own, ROUTE53_TTL, "ttl", ALIAS_TTL, "") : ALIAS_TTL;
    if (ttl == NULL || strtod(ttl, NULL) <= walk->ttl)
        return;
    walk->ttl = strtod(ttl, NULL);
    walk->ttl_source =
        own != NULL
            ? wiring_source(wiring, own, own->values[ROUTE53_TTL].line)
            : wiring_text(wiring,
                          "an assumption, because the alias record %s has no TTL of its own",
                          wiring_source(wiring, record, record->line));
    wiring_try(wiring, own != NULL ? own : record, json_pack("{s:s+}", "ttl", ttl, "s"));
}

static const char *find_role(struct wiring *wiring, const struct route53_resource *record,
                             const char *otherwise)
{
    const char *doubt = record->values[ROUTE53_FAILOVER].doubt;
    if (doubt != NULL && record->is_assumed)
        wiring_refuse(wiring, record, "%s; if each Region deploys the template, write " EACH_REGION,
                      doubt);
    return wiring_value(wiring, record, ROUTE53_FAILOVER, NULL, otherwise);
}

static void put_policy(struct wiring *wiring, const struct route53_resource *record, json_t *to)
{
    const char *failover = find_role(wiring, record, NULL);
    const char *latency = wiring_value(wiring, record, ROUTE53_LATENCY, NULL, NULL);
    const char *weight = wiring_number(wiring, record, ROUTE53_WEIGHT, NULL, NULL, "");
    if (latency != NULL && region_id_find(bytes_text(latency)) == REGION_ID_NONE)
        wiring_refuse(wiring, record, "no AWS Region is named '%.64s'", latency);
    else if (latency != NULL)
        latency = wiring_region(wiring, record, region_id_find(bytes_text(latency)), latency);
    json_object_update_new(to, json_pack("{s:s*, s:s*, s:s*}", "failover",
                                         failover != NULL ? wiring_host(wiring, failover) : NULL,
                                         "latency", latency, "weight", weight));
}

/* Returns the one Region that the records of the name lead to, or NULL. */
static const char *find_only_region(const struct wiring *wiring, const char *name)
{
    const char *only = NULL;
    json_each(record, wiring->records) {
        const char *region = json_get_text(record, "region");
        if (!json_has_text(record, "name", name))
            continue;
        if (region == NULL || (only != NULL && strcmp(only, region) != 0))
            return NULL;
        only = region;
    }
    return only;
}

static void add_name(struct walk *walk, const struct route53_resource *from, const char *name);

static void put_target(struct walk *walk, const struct route53_resource *record,
                       struct wiring_target target, json_t *to)
{
    struct wiring *wiring = &walk->wiring;
    const bool evaluates = wiring_is_true(wiring, record, ROUTE53_TARGET_HEALTH);
    const char *latency = json_get_text(to, "latency"), *region = NULL, *alias = NULL;
    json_t *ids = json_array();
    if (target.region == REGION_ID_NONE && latency != NULL)
        target.region = region_id_find(bytes_text(latency));
    if (target.routed != NULL) {
        add_name(walk, record, alias = name_of(wiring, target.routed));
        region = find_only_region(wiring, alias);
    } else if (strstr(target.host, ".cloudfront.net") ||
               strstr(target.host, ".awsglobalaccelerator.com")) {
        wiring_refuse(wiring, record,
                      "it leads to CloudFront or Global Accelerator, which Tidemark does not play");
    } else {
        region = wiring_region(wiring, record, target.region, target.host);
    }
    wiring_add_check(wiring, record, region, ids);
    if (evaluates && target.checked != NULL)
        wiring_add_check(wiring, target.checked, region, ids);
    if (evaluates && target.evaluates && alias == NULL && region != NULL)
        wiring_add_target_check(wiring, record, target.host, region, ids);
    json_object_update_new(to, json_pack("{s:s*, s:s*, s:s*, s:O*}", "region",
                                         alias == NULL ? region : NULL, "alias", alias,
                                         "evaluate_target_health",
                                         alias && evaluates && target.evaluates ? "true" : NULL,
                                         "checks", json_array_size(ids) > 0 ? ids : NULL));
    json_decref(ids);
}

static json_t *make_record(struct walk *walk, const struct route53_resource *record,
                           const char *name)
{
    struct wiring *wiring = &walk->wiring;
    json_t *json = json_object();
    json_object_update_new(json,
                           json_pack("{s:s, s:s}", "id", wiring_id(wiring, record), "name", name));
    if (find_unplayable(record) != NULL)
        wiring_refuse(wiring, record, "%s", find_unplayable(record));
    put_policy(wiring, record, json);
    const char *host = wiring_value(wiring, record, ROUTE53_ALIAS, NULL,
                                    wiring_value(wiring, record, ROUTE53_VALUES, NULL, NULL));
    if (host == NULL)
        wiring_refuse(wiring, record, "the record has no target");
    const struct wiring_target target = wiring_follow(wiring, record, host != NULL ? host : "");
    note_ttl(walk, record, target);
    put_target(walk, record, target, json);
    return json;
}

/* Refuses two records that clash only because the files do not tell where their stacks are. */
static void check_pair(struct wiring *wiring, const struct route53_resource *a, const json_t *of_a,
                       const struct route53_resource *b, const json_t *of_b)
{
    const char *host = wiring_answer(b), *slash = strrchr(b->file, '/');
    const bool in_two_files = strcmp(a->file, b->file) != 0;
    const bool same_region =
        json_equal(json_object_get(of_a, "region"), json_object_get(of_b, "region"));
    const bool same_role =
        json_equal(json_object_get(of_a, "failover"), json_object_get(of_b, "failover"));
    if (a->values[ROUTE53_ZONE].text != NULL && b->values[ROUTE53_ZONE].text != NULL &&
        !has_same(a, b, ROUTE53_ZONE))
        wiring_refuse(wiring, b,
                      "another record of its name is in another hosted zone, and Route 53 moves no "
                      "user between zones: give all of them one zone");
    if (a->values[ROUTE53_SET].text != NULL && has_same(a, b, ROUTE53_SET))
        wiring_refuse(wiring, b,
                      "Route 53 refuses it, because another record of its name has the "
                      "SetIdentifier '%.128s' too",
                      a->values[ROUTE53_SET].text);
    if (wiring->error.len > 0 || (!a->is_assumed && !b->is_assumed))
        return;
    if (same_role && !in_two_files && a->stack != b->stack)
        wiring_refuse(
            wiring, b,
            "it is the %s record in both %s and %s: give each Region's values with " EACH_REGION,
            json_get_text(of_b, "failover"), region_id_name(a->region), region_id_name(b->region));
    else if (in_two_files ? same_region || same_role
                          : same_region && strcmp(wiring_answer(a), host) != 0 &&
                                (strstr(wiring_answer(a), ROUTE53_STAND_IN) ||
                                 strstr(host, ROUTE53_STAND_IN)))
        wiring_refuse(wiring, b,
                      "the files do not tell in which Region this template is deployed: say so for "
                      "each template, as in --routing %s=REGION",
                      slash != NULL ? slash + 1 : b->file);
}

/* Puts the name's records before those of the names that they lead to. The primary comes first. */
static void add_name(struct walk *walk, const struct route53_resource *from, const char *name)
{
    struct wiring *wiring = &walk->wiring;
    const struct route53_resource *kept[ROUTE_RECORDS_MAX];
    uint32_t count = 0;
    if (json_is_false(json_object_get(walk->names, name)))
        wiring_refuse(wiring, from, "its alias leads back to it");
    else if (json_object_size(walk->names) == ROUTE_RECORDS_MAX)
        wiring_refuse(wiring, from, "Tidemark plays at most %d records", ROUTE_RECORDS_MAX);
    if (json_object_get(walk->names, name) != NULL ||
        json_object_size(walk->names) == ROUTE_RECORDS_MAX)
        return;
    json_object_set_new_nocheck(walk->names, name, json_false());
    const bool is_ipv6 = plays_ipv6(wiring, name);
    route53_each(record, wiring->plans) {
        if (!is_policy_of(wiring, record, name) || is_of_ipv6(record) != is_ipv6 ||
            repeats(record, kept, count))
            continue;
        if (count == ROUTE_RECORDS_MAX)
            wiring_refuse(wiring, record, "Tidemark plays at most %d records", ROUTE_RECORDS_MAX);
        else
            kept[count++] = record;
    }
    for (uint32_t i = 1; i < count; i++) {
        const struct route53_resource *record = kept[i];
        if (strcasecmp(find_role(wiring, record, ""), "PRIMARY") == 0 &&
            !has_same(record, kept[0], ROUTE53_FAILOVER)) {
            kept[i] = kept[0];
            kept[0] = record;
        }
    }
    if (count == 1 && kept[0]->is_of_service)
        wiring_refuse(wiring, kept[0],
                      "the files do not tell in which Regions the service is deployed: name them, "
                      "as in --parameters AWS::Region=us-east-1,eu-west-1");
    json_t *made = json_array();
    for (uint32_t i = 0; i < count; i++) {
        json_array_append_new(made, make_record(walk, kept[i], name));
        for (uint32_t j = 0; j < i; j++)
            check_pair(wiring, kept[j], json_array_get(made, j), kept[i], json_array_get(made, i));
    }
    json_array_extend(made, wiring->records);
    json_decref(wiring->records);
    wiring->records = made;
    json_object_set_new_nocheck(walk->names, name, json_true());
}

/* ---- The whole ---- */

static void report_records(const struct wiring *wiring)
{
    json_each(record, wiring->records) {
        const json_t *checks = json_object_get(record, "checks");
        buf_printf(wiring->report, WIRING_PREFIX "%s: the record %s leads to %s, ",
                   json_get_text(record, "name"), json_get_text(record, "id"),
                   json_get_text_or(record, "region", json_get_text(record, "alias")));
        buf_append_text(wiring->report,
                        checks != NULL ? "and has the health check " : "and has no health check");
        json_each(id, checks)
            buf_printf(wiring->report, "%s%s", id_at > 0 ? " and " : "", json_string_value(id));
        buf_append_u8(wiring->report, '\n');
    }
}

static void refuse_lack(struct wiring *wiring)
{
    route53_each(route, wiring->plans)
        if (find_unplayable(route) != NULL)
            wiring_refuse(wiring, route, "%s", find_unplayable(route));
    report_absent(wiring, &wiring->error);
    if (wiring->error.len == 0)
        buf_append_text(&wiring->error, WIRING_PREFIX
                        "your templates have no Route 53 record with failover, latency or weighted "
                        "routing: add the template with your DNS records to --tables\n");
}

static void walk_files(struct walk *walk, json_t *service)
{
    struct wiring *wiring = &walk->wiring;
    const struct route53_resource *first = NULL;
    uint32_t count = 0;
    route53_each(record, wiring->plans) {
        first = first == NULL && is_live(record) ? record : first;
        count += is_live(record) || route53_has(record, ROUTE53_SET);
    }
    if (wiring->plans->routes.lacks_some || count > ROUTED_MAX)
        buf_printf(&wiring->error,
                   WIRING_PREFIX
                   "the files have more than %d records with a routing policy, more than %d "
                   "records, checks and alarms, or too many references between them: give "
                   "fewer files\n",
                   ROUTED_MAX, ROUTES_MAX);
    else if (first == NULL)
        refuse_lack(wiring);
    if (wiring->error.len > 0)
        return;
    add_name(walk, first, wiring->name = choose_name(wiring, first));
    const char *given = json_get_text(wiring->given, "ttl");
    if (given == NULL && walk->ttl >= 0)
        json_object_set_new(service, "ttl", json_sprintf("%.15gs", walk->ttl));
    if (wiring->error.len == 0 && json_object_get(wiring->given, "policy") == NULL) {
        report_records(wiring);
        wiring_add_safety_rules(wiring, service);
    }
    wiring_settle_checks(wiring, service);
    if (given != NULL || walk->ttl >= 0)
        buf_printf(wiring->report, WIRING_PREFIX "the DNS TTL (ttl=%s) comes from %s\n",
                   json_get_text_or(service, "ttl", given),
                   given ? WIRING_GIVEN : walk->ttl_source);
    report_absent(wiring, wiring->error.len > 0 ? &wiring->error : wiring->report);
    route53_each(route, wiring->plans)
        if (find_unplayable(route) != NULL && route->kind == ROUTE53_RECORD && route->doubt != NULL)
            wiring_refuse(wiring, route, "%s", route->doubt);
    if (json_object_get(wiring->given, "policy") != NULL) { /* it replaces the wiring */
        buf_reset(&wiring->error);
        return;
    }
    json_object_set(service, "records", wiring->records);
    json_object_set(service, "checks", wiring->checks);
    wiring_try(wiring, first, json_copy(service));
}

json_t *route53_routing_choose(const struct table_plans *plans, const json_t *given,
                               struct buf *report, struct buf *error)
{
    json_t *service cleanup(json_release) = json_object();
    struct walk walk = {{plans, given, .records = json_array(), .checks = json_array(),
                         .sources = json_object(), .report = report},
                        json_object(),
                        .ttl = -1};
    walk_files(&walk, service);
    const bool good = walk.wiring.error.len == 0;
    if (!good)
        buf_printf(error, "%s" WIRING_INSTEAD "\n", buf_text(&walk.wiring.error));
    json_t *const owned[] = {walk.wiring.records, walk.wiring.checks, walk.wiring.sources,
                             walk.names};
    for (size_t i = 0; i < array_len(owned); i++)
        json_decref(owned[i]);
    buf_deinit(&walk.wiring.error);
    arena_deinit(&walk.wiring.arena);
    return good ? steal(&service) : NULL;
}
