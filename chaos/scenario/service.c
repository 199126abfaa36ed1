/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/scenario/service.h"

#include "chaos/base/text/text.h"
#include "chaos/scenario/fields.h"
#include "chaos/scenario/hosted_zone.h"
#include "conflict/base/alloc.h"
#include "conflict/base/array.h"
#include "conflict/base/check.h"
#include "conflict/base/time_units.h"
#include "conflict/region_id.h"

#define LETTERS_AND_DIGITS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
enum { HOST_BYTES_MAX = 253 };
_Static_assert((int)SERVICE_REGIONS_MAX == (int)SCENARIO_REGIONS_MAX, "a set of Regions is a byte");

static const struct choice policies[] = {{"failover", SERVICE_FAILOVER},
                                         {"nearest", SERVICE_NEAREST},
                                         {"manual", SERVICE_MANUAL},
                                         {"weighted", SERVICE_WEIGHTED},
                                         {0}};
static const struct choice presets[] = {
    {"quick", SERVICE_QUICK}, {"route53", SERVICE_ROUTE53}, {"template", SERVICE_TEMPLATE}, {0}};
static const struct service_settings route53 = {
    .interval_ns = 30 * SECOND_NS, .timeout_ns = 2 * SECOND_NS, .ttl_ns = 60 * SECOND_NS};

/* ---- Instances that the user runs ---- */

/* http://HOST[:PORT][/] as HOST:PORT. NULL: it is anything else. */
static const char *read_url(struct arena *arena, const char *url)
{
    static const char scheme[] = "http://";
    if (url == NULL || strncmp(url, scheme, strlen(scheme)) != 0)
        return NULL;
    const char *host = url + strlen(scheme), *at = host + strspn(host, LETTERS_AND_DIGITS ".-_");
    size_t inner = *host == '[' ? strspn(host + 1, "0123456789abcdefABCDEF:.") : 0;
    if (inner > 0 && host[1 + inner] == ']')
        at = host + inner + 2;
    size_t len = strcspn(at, "/");
    uint64_t port = 80;
    if (at == host || at - host > HOST_BYTES_MAX || (at[len] != 0 && at[len + 1] != 0) ||
        (len > 0 && (*at != ':' || !decimal_decode(bytes_make(at + 1, len - 1), 5, &port))) ||
        port == 0 || port > UINT16_MAX)
        return NULL;
    char *address cleanup(text_release) = text_new("%.*s:%d", (int)(at - host), host, (int)port);
    return bytes_copy_text(arena, bytes_text(address));
}

static void read_urls(struct reader *reader, const struct node *map, void *into)
{
    const struct scenario_cluster *cluster = &reader->scenario->cluster;
    struct service_settings *service = into;
    if (!reader_wants(reader, map, NODE_MAP, "lines such as 'us-east-1: http://127.0.0.1:3000'"))
        return;
    for (const struct node *at = map->first; at != NULL; at = at->next) {
        const char *address = read_url(reader->arena, at->text);
        uint8_t i = 0;
        while (i < cluster->data_count && strcmp(cluster->region[i].name, at->key) != 0)
            i++;
        if (address == NULL)
            reader_fail(reader, at, "expected http://HOST:PORT, without a path");
        else if (i < cluster->data_count)
            service->addresses[i] = address;
        else if (!reader->lost)
            reader_fail(reader, at, "this is none of the cluster's `regions`");
    }
}

static json_t *urls_schema(void)
{
    return json_pack("{s:s, s:{s:s, s:s}}", "type", "object", "additionalProperties", "type",
                     "string", "pattern", "^http://");
}

/* ---- The table ---- */

static void read_exec(struct reader *reader, const struct node *node, void *into)
{
    static const char *const word[] = {SERVICE_OF_TEMPLATE, NULL};
    struct service_settings *service = into;
    struct scenario_workload program = {0};
    scenario_read_exec(reader, node, &program);
    service->of_template = node_has_text(node, SERVICE_OF_TEMPLATE);
    service->exec = service->of_template ? word : program.exec;
}

/* For keys that are read together. */
static void read_later(struct reader *reader, const struct node *node, void *into)
{
    (void)reader, (void)node, (void)into;
}

static void read_places(struct reader *reader, const struct node *map, void *into)
{
    if (!reader_wants(reader, map, NODE_MAP, "lines such as 'eu.example.com: eu-west-1'"))
        return;
    const char **next = arena_calloc(reader->arena, 2 * (size_t)map->count + 1, sizeof(*next));
    ((struct service_settings *)into)->places = next;
    for (const struct node *at = map->first; at != NULL; at = at->next) {
        if (at->text == NULL || region_id_find(bytes_text(at->text)) == REGION_ID_NONE)
            reader_fail(reader, at, "expected a Region, such as eu-west-1");
        *next++ = at->key;
        *next++ = at->text;
    }
}

static void read_name(struct reader *reader, const struct node *node, void *into)
{
    (void)reader;
    ((struct service_settings *)into)->name = node->text;
}

static json_t *places_schema(void)
{
    return json_pack("{s:s, s:{s:s}}", "type", "object", "additionalProperties", "type", "string");
}

// clang-format off
#define OF(member) .offset = offsetof(struct service_settings, member)
#define TIME(member, least) .type = FIELD_TIME, OF(member), .min = (least), .max = HOUR_NS
static const struct field fields[] = {
    {"exec", FIELD_CUSTOM, .read = read_exec, .schema = scenario_schema_exec,
     .help = "The command that runs once in each Region, and listens on $PORT; or `template`, for "
             "the routes and functions in the files of `cluster.tables`"},
    {"urls", FIELD_CUSTOM, .read = read_urls, .schema = urls_schema,
     .help = "By Region, the URL of an instance that you run yourself"},
    {"port", FIELD_WHOLE, OF(port), .min = 1, .max = UINT16_MAX,
     .help = "The fixed port of a command that does not read $PORT; it needs the sandbox"},
    {"start_timeout", TIME(start_ns, SECOND_NS / 10), .standard = "60s",
     .help = "How long an instance may take to answer for the first time"},
    {"health", FIELD_TEXT, OF(health), .min = 1, .max = 2048,
     .help = "The path of the health check; without one, the port must accept"},
    {"policy", FIELD_CHOICE, OF(policy), .choices = policies, .standard = "failover",
     .help = "Users go to the first healthy Region, to their own, to those that are on, or to all "
             "healthy ones"},
    {"off", FIELD_REGIONS, OF(off), .help = "The Regions whose routing control begins off"},
    {"least_on", FIELD_WHOLE, OF(least_on), .max = SERVICE_REGIONS_MAX, .standard = "1",
     .help = "A safety rule refuses a switch that leaves fewer routing controls on"},
    {"preset", FIELD_CHOICE, OF(preset), .choices = presets, .standard = "quick",
     .help = "route53 makes the defaults an interval of 30s, a timeout of 2s and a "
             "ttl of 60s. template plays the records in the files of `cluster.tables`"},
    {"name", FIELD_CUSTOM, .read = read_name,
     .help = "The name that users ask, if those files route several"},
    {"places", FIELD_CUSTOM, .read = read_places, .schema = places_schema,
     .help = "The Region of a host, a file or a resource, if those files do not tell it"},
    {"records", FIELD_CUSTOM, .read = read_later, .schema = scenario_schema_records,
     .help = "The records of Route 53 that route the users, in place of `policy`"},
    {"checks", FIELD_CUSTOM, .read = read_later, .schema = scenario_schema_route_checks,
     .help = "The health checks of these records"},
    {"interval", TIME(interval_ns, SECOND_NS / 100), .standard = "1s",
     .help = "The time from one health check to the next"},
    {"timeout", TIME(timeout_ns, SECOND_NS / 100),
     .help = "How long a health check may take; at most the interval, which is the default"},
    {"threshold", FIELD_WHOLE, OF(threshold), .min = 1, .max = 100, .standard = "3",
     .help = "So many checks in a row make a Region unhealthy, or healthy again"},
    {"checkers", FIELD_WHOLE, OF(checkers), .min = 1, .max = SERVICE_CHECKERS_MAX, .standard = "15",
     .help = "So many checkers vote. A Region is healthy while more than 18 % of them say so"},
    {"ttl", TIME(ttl_ns, 0), .standard = "2s", .help = "How long a resolver keeps its answer"},
    {"stragglers", FIELD_SHARE, OF(stragglers), .standard = "0",
     .help = "The share of the users who keep an old answer for `straggle` longer"},
    {"straggle", TIME(straggle_ns, 0), .standard = "10s",
     .help = "How much later than their resolver stragglers move"},
    {"user_header", FIELD_TEXT, OF(user_header), .min = 1, .max = 128,
     .help = "The header whose value tells users apart; without it, each connection is a user"},
};
// clang-format on
const struct shape scenario_shape_service = {fields, array_len(fields)};

static void fill_times(const struct node *node, struct service_settings *service)
{
    bool of_aws = service->preset != SERVICE_QUICK;
    if (of_aws && node_find(node, "interval") == NULL)
        service->interval_ns = route53.interval_ns;
    if (of_aws && node_find(node, "ttl") == NULL)
        service->ttl_ns = route53.ttl_ns;
    if (service->timeout_ns == 0)
        service->timeout_ns = of_aws && service->interval_ns > route53.timeout_ns
                                  ? route53.timeout_ns
                                  : service->interval_ns;
}

bool service_is_word(const char *text, const char *others)
{
    for (; *text != 0; text++)
        if (strchr(LETTERS_AND_DIGITS, *text) == NULL && strchr(others, *text) == NULL)
            return false;
    return true;
}

bool service_is_path(const char *text)
{
    return *text == '/' && service_is_word(text, "-._~%!$&'()*+,;=:@/?");
}

void scenario_read_service(struct reader *reader, const struct node *node, void *into)
{
    struct scenario *scenario = into;
    struct service_settings *service = &scenario->service;
    uint32_t before = reader->errors;
    shape_read(reader, node, &scenario_shape_service, service);
    for (uint8_t i = 0; i < scenario->cluster.data_count; i++)
        if (service->exec != NULL || service->addresses[i] != NULL || reader->errors > before)
            service->regions |= (uint8_t)(1u << i);
    if (reader->errors > before)
        return;
    fill_times(node, service);
    if (service->timeout_ns > service->interval_ns)
        reader_fail(reader, node_find(node, "timeout"), "expected at most the interval");
    if (service->health != NULL && !service_is_path(service->health))
        reader_fail(reader, node_find(node, "health"), "expected a URL's path, such as /health");
    if (service->user_header != NULL && !service_is_word(service->user_header, "-_"))
        reader_fail(reader, node_find(node, "user_header"), "expected a name, such as x-user");
    if (service->port == 53 || service->port == 80 || service->port == 443)
        reader_fail(reader, node_find(node, "port"), "the sandbox itself uses 53, 80 and 443");
    if (reader->errors == before && (service->regions != 0 || reader->lost))
        scenario_read_hosted_zone(reader, node);
    if (reader->lost)
        return;
    if (service->port != 0 && !scenario->cluster.sandbox)
        reader_fail(reader, node_find(node, "port"), SERVICE_PORT_NEEDS_SANDBOX);
    service->has_sender = scenario_has_sender(&scenario->workload);
    service->sender_judges = scenario_reads_responses(&scenario->workload);
    if (service->regions == 0)
        reader_fail(reader, node, "name its command or its URLs: --service, `exec` or `urls`");
    else if ((service->regions & ~service->off) == 0)
        reader_fail(reader, node_find(node, "off"), "leave at least one Region on");
    if (scenario->workload.kind != SCENARIO_EXEC && before == 0)
        reader_fail(reader, node, "it needs users: give `workload` the key `requests` or `exec`");
}

bool service_read(struct bytes json, const uint16_t *regions, uint32_t region_count,
                  struct arena *arena, struct buf *error, struct service_settings *ret)
{
    struct scenario scenario = {.cluster.sandbox = true, .workload.kind = SCENARIO_EXEC};
    struct reader reader = {.arena = arena, .error = error, .scenario = &scenario};
    struct node *documents[DOCUMENTS_MAX];
    uint32_t count;
    if (region_count > SERVICE_REGIONS_MAX)
        return text_fail(error, "a service runs in at most %d Regions\n", SERVICE_REGIONS_MAX);
    scenario.cluster.region_count = scenario.cluster.data_count = (uint8_t)region_count;
    for (uint32_t i = 0; i < region_count; i++)
        scenario.cluster.region[i] =
            (struct scenario_region){regions[i], region_id_name(regions[i])};
    if (!document_parse(arena, "service", json, 0, documents, &count, error))
        return false;
    scenario_read_service(&reader, node_find(documents[0], "service"), &scenario);
    *ret = scenario.service;
    return reader.errors == 0;
}

uint64_t service_move_ns(const struct service_settings *service)
{
    struct hosted_zone zone;
    hosted_zone_init(&zone, service);
    return (service->policy != SERVICE_MANUAL ? hosted_zone_detection_ns(&zone) : 0) +
           service->ttl_ns + (service->stragglers > 0 ? service->straggle_ns : 0);
}

uint64_t service_outage_ns(const struct service_settings *service)
{
    const uint64_t relapse_ns = service->zone != NULL ? hosted_zone_relapse_ns(service->zone) : 0;
    return service_move_ns(service) + (relapse_ns > 0 ? relapse_ns + service->ttl_ns : 0);
}

const char *service_routing_name(const struct service_settings *service)
{
    return presets[service->zone != NULL ? SERVICE_TEMPLATE : service->preset].name;
}

const char *service_policy_name(enum service_policy policy)
{
    return policies[policy].name;
}

const char *service_key_of(const char *word)
{
    const struct node node = {.kind = NODE_SCALAR, .text = word};
    return field_is_choice(policies, &node)  ? "policy"
           : field_is_choice(presets, &node) ? "preset"
                                             : NULL;
}
