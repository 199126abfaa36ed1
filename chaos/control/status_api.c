/* SPDX-License-Identifier: Apache-2.0 */
/* Serves /v1/status and /v1/console, which ask each running Region once. A Region that is dead,
 * paused, or silent for a second is shown without figures. The Regions' members are passed on as
 * they came, so that an absent one is null and not 0. */

#include "chaos/aws/host.h"
#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/cluster/cluster.h"
#include "chaos/cluster/region_call.h"
#include "chaos/cluster/traffic.h"
#include "chaos/control/routes.h"
#include "chaos/service/instances.h"
#include "conflict/base/alloc.h"

enum { STATUS_MS = 1000, USER_SECONDS_DEFAULT = 60 };

struct status_poll {
    struct control_request *request;
    uint32_t region_count; /* at the beginning: the cluster may grow meanwhile */
    uint32_t user_seconds;
    struct region_status *statuses[CLUSTER_MAX];
    struct region_calls calls;
};

static json_t *member(const json_t *object, struct bytes name)
{
    json_t *value = json_object_getn(object, (const char *)name.at, name.len);
    return value == NULL ? json_null() : value;
}

json_t *status_api_copy(json_t *to, const json_t *from, const char *names)
{
    for (struct bytes name; (name = router_next_word(&names)).len > 0;)
        json_object_setn(to, (const char *)name.at, name.len, member(from, name));
    return to;
}

/* Appends a line for each of `entries`, with the members of `first` and then those named. Takes
 * `first`. */
static void add_lines(json_t *lines, json_t *first, const json_t *entries, const char *names)
{
    json_each(entry, entries)
        json_array_append_new(lines, status_api_copy(json_copy(first), entry, names));
    json_decref(first);
}

static void add_name(json_t *object, const char *list, const char *name)
{
    if (json_object_get(object, list) == NULL)
        json_object_set_new(object, list, json_array());
    json_array_append_new(json_object_get(object, list), json_string(name));
}

static json_t *describe_region(const struct region_process *region,
                               const struct region_status *status, bool console)
{
    json_t *json = cluster_api_region(region);
    const json_t *clock = json_object_get(status->json, "clock");
    json_object_set(json, "conflicts",
                    member(json_object_get(status->json, "conflicts"), bytes_literal("rows")));
    status_each(table, status->tables) {
        if (table->denied)
            add_name(json, "denied_tables", table->name);
        if (table->creating && !table->loading && table->replicas.count > 0)
            add_name(json, "filling_tables", table->name);
    }
    (void)json_object_set(json, "copies", json_object_get(status->json, "copies"));
    (void)json_object_set(json, "disk_full", json_object_get(status->json, "disk_full"));
    (void)json_object_update(json_object_get(json, "store"),
                             json_object_get(status->json, "store"));
    if (console) {
        json_object_set(json, "clock_offset_ms", member(clock, bytes_literal("offset_ms")));
        json_object_set(json, "clock_rate_ppm", member(clock, bytes_literal("rate_ppm")));
    }
    return json;
}

/* Appends a line if a fault keeps `asker` from `awaited`, and so holds up a replica in `filled`. */
static void add_fill_wait(json_t *lines, const char *table, const struct region_process *filled,
                          const struct region_process *asker, const struct region_process *awaited)
{
    struct buf advice cleanup(buf_deinit) = {0};
    const char *name = awaited->name, *state;
    if (awaited == filled || awaited == asker || region_is_forgotten(awaited))
        return;
    if (awaited->state == REGION_DEAD) {
        state = "dead";
        buf_printf(&advice,
                   "run `tidemark region restart %s`, or give it up for good with `tidemark region "
                   "forget %s`",
                   name, name);
    } else if (awaited->state == REGION_PAUSED) {
        state = "paused";
        buf_printf(&advice, "run `tidemark region resume %s`", name);
    } else if (link_has_fault(cluster_find_link(asker->cluster, asker, awaited)) ||
               link_has_fault(cluster_find_link(asker->cluster, awaited, asker))) {
        state = "impaired";
        buf_printf(&advice, "end the faults on its links with %s, or run `tidemark heal`",
                   asker->name);
    } else {
        return;
    }
    json_array_append_new(lines, json_pack("{s:s, s:s, s:s, s:s, s:s}", "table", table, "region",
                                           filled->name, "waits_for", name, "state", state,
                                           "advice", buf_text(&advice)));
}

/* Follows a replica that is CREATING to its source, and from there to the other members. */
static void add_fill_waits(json_t *lines, const struct status_poll *poll,
                           const struct region_process *filled, const struct status_table *table)
{
    for (uint32_t i = 0; i < poll->region_count; i++) {
        const struct region_process *source = &filled->cluster->regions[i];
        if (!(table->awaited_id_set >> source->id & 1))
            continue;
        add_fill_wait(lines, table->name, filled, filled, source);
        status_each(theirs, poll->statuses[i]->tables)
            cluster_each(other, filled->cluster)
                if ((theirs->awaited_id_set >> other->id & 1) && strcmp(theirs->id, table->id) == 0)
                    add_fill_wait(lines, table->name, filled, source, other);
    }
}

/* NULL: no fault holds up a replica. */
static json_t *describe_fill_waits(const struct status_poll *poll)
{
    json_t *lines = json_array();
    for (uint32_t i = 0; i < poll->region_count; i++)
        status_each(table, poll->statuses[i]->tables)
            if (table->creating)
                add_fill_waits(lines, poll, &poll->request->control->cluster->regions[i], table);
    if (json_array_size(lines) == 0)
        json_decref(steal(&lines));
    return lines;
}

/* NULL: no range has split, or was too hot. */
static json_t *describe_splits(const struct status_poll *poll)
{
    json_t *lines = json_array();
    for (uint32_t i = 0; i < poll->region_count; i++)
        status_each(table, poll->statuses[i]->tables)
            if (*table->splits != 0)
                json_array_append_new(
                    lines, json_pack("{s:s, s:s, s:I, s:s}", "table", table->name, "region",
                                     poll->request->control->cluster->regions[i].name, "ranges",
                                     (json_int_t)table->ranges, "text", table->splits));
    if (json_array_size(lines) == 0)
        json_decref(steal(&lines));
    return lines;
}

/* Returns the tables in a silent Region's last status. NULL: it has none, or has lost them. */
static const json_t *last_tables(const struct region_process *region)
{
    if (region->last_status == NULL || region->wiped || region_is_forgotten(region))
        return NULL;
    return json_object_get(region->last_status->json, "tables");
}

static json_t *describe(const struct status_poll *poll, bool console)
{
    const struct control *control = poll->request->control;
    const struct cluster *cluster = control->cluster;
    json_t *regions = json_array(), *links = json_array(), *replication = json_array();
    json_t *groups = json_array(), *tables = console ? json_array() : NULL, *faults = NULL;
    for (uint32_t i = 0; i < poll->region_count; i++) {
        const char *name = cluster->regions[i].name;
        const json_t *answer = poll->statuses[i]->json, *own = json_object_get(answer, "tables");
        json_array_append_new(regions,
                              describe_region(&cluster->regions[i], poll->statuses[i], console));
        json_each(table, own)
            add_lines(replication,
                      json_pack("{s:O, s:s}", "table", member(table, bytes_literal("name")), "from",
                                name),
                      json_object_get(table, "replication"),
                      "to pending untimed oldest_ms lag_p50_ms lag_p99_ms");
        add_lines(groups, json_pack("{s:s}", "region", name), json_object_get(answer, "groups"),
                  "table partition members leader leads term commit applied last standing witness "
                  "pending");
        if (console)
            add_lines(tables, json_pack("{s:s}", "region", name),
                      answer != NULL ? own : last_tables(&cluster->regions[i]),
                      "name status items bytes replicas ranges");
    }
    for (uint32_t i = 0; i < poll->region_count * (poll->region_count - 1); i++)
        json_array_append_new(links, cluster_api_link(&cluster->links[i]));
    faults =
        control->faults.list != NULL ? control->faults.list(control->faults.context) : json_array();
    /* The status has only those of `tidemark fault`: its other members show the commands'. */
    for (size_t i = json_array_size(faults); !console && i-- > 0;)
        if (control->of_run ||
            bytes_starts_with(bytes_text(json_get_text(json_array_get(faults, i), "id")),
                              bytes_literal(INJECT_COMMAND_ID)))
            json_array_remove(faults, i);
    if (!console && json_array_size(faults) == 0)
        json_decref(steal(&faults));
    return json_pack("{s:o, s:o, s:o, s:o, s:o*, s:o*, s:o*, s:o*, s:o*, s:o*, s:o*}", "regions",
                     regions, "links", links, "replication", replication, "groups", groups,
                     "absent_replicas", absent_replicas(cluster), "tables", tables, "faults",
                     faults, "service", instances_describe(cluster->instances, poll->user_seconds),
                     "splits", describe_splits(poll), "aws", aws_status(control->cluster),
                     "waiting_replicas", describe_fill_waits(poll));
}

static void take_status(void *context, struct region_process *region,
                        const struct http_answer *answer)
{
    struct status_poll *poll = context;
    poll->statuses[region->index] = region_call_status(answer);
    region_keep_status(region, poll->statuses[region->index]);
}

static void finish(void *context)
{
    struct status_poll *poll = context;
    const struct control_monitor *monitor = &poll->request->control->monitor;
    json_t *status = describe(poll, poll->request->route->variant);
    if (monitor->describe_journal != NULL)
        json_object_set_new(status, "journal", monitor->describe_journal(monitor->context));
    if (poll->request->route->variant)
        json_object_update_new(
            status, json_pack("{s:I, s:I}", "operation_batches",
                              (json_int_t)poll->request->control->operation_batches, "started_ms",
                              (json_int_t)poll->request->control->started_ms));
    life_api_add_full_disk(poll->request->control, status);
    control_reply(poll->request, status);
    for (uint32_t i = 0; i < poll->region_count; i++)
        status_release(&poll->statuses[i]);
    free(poll);
}

/* The variant is /v1/console. */
void status_api(struct control_request *request)
{
    struct cluster *cluster = request->control->cluster;
    const struct region_call call = {"/tidemark/status", .timeout_ms = STATUS_MS};
    const bool console = request->route->variant;
    uint64_t seconds = console ? USER_SECONDS_DEFAULT : 0;
    if (console && !control_query_whole(request, "seconds", 1, TRAFFIC_SECONDS_MAX, &seconds))
        return;
    struct status_poll *poll = xmalloc(sizeof(*poll));
    *poll = (struct status_poll){request, cluster->region_count, (uint32_t)seconds,
                                 .calls = {poll, .done = finish}};
    for (uint32_t i = 0; i < cluster->region_count; i++) {
        if (cluster->regions[i].state == REGION_RUNNING)
            region_call(&poll->calls, &cluster->regions[i], call, take_status);
        else
            poll->statuses[i] = status_parse(NULL);
    }
    if (!region_call_is_open(&poll->calls, NULL))
        finish(poll);
}
