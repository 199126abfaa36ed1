/* SPDX-License-Identifier: Apache-2.0 */
/* Lists every route of the control API. Refusals name routes and methods in the order of these
 * rows. openapi.yaml describes the parameters, the body and the answer of each. */

#include "chaos/control/routes.h"

#include "conflict/base/check.h"

static void ask_monitor(struct control_request *request)
{
    const struct control_monitor *monitor = &request->control->monitor;
    if (monitor->judge == NULL)
        router_refuse_path(request);
    else
        monitor->judge(monitor->context, request, request->route->variant);
}

static void report_operations(struct control_request *request)
{
    const struct control_monitor *monitor = &request->control->monitor;
    if (monitor->take_operations != NULL)
        monitor->take_operations(monitor->context, request);
    else
        control_refuse(request, REFUSAL_INTERRUPTED, "the cluster is stopping");
}

static void ask_faults(struct control_request *request)
{
    const struct control_faults *faults = &request->control->faults;
    if (control_takes_faults(request))
        faults->serve(faults->context, request);
}

static void ask_explore(struct control_request *request)
{
    const struct control *control = request->control;
    if (control->explore.serve == NULL)
        control_refuse(request, REFUSAL_NOT_ENABLED, "a search needs a cluster of `tidemark up`");
    else if (!life_api_has_baseline(control))
        control_refuse(request, REFUSAL_NOT_ENABLED,
                       "each run of a search begins with a reset, but " CONFIG_RESET_REFUSAL);
    else
        control->explore.serve(control->explore.context, request);
}

/* clang-format off */
const struct route routes[] = {
    /* Reading */
    {"GET", "/v1/status", status_api,
     .summary = "Shows the Regions, the links and the state of replication."},
    {"GET", "/v1/regions", cluster_api_regions, .summary = "Lists the Regions."},
    {"GET", "/v1/links", cluster_api_links, .summary = "Lists the links."},
    {"GET", "/v1/console", status_api, .variant = true,
     .summary = "Shows the status with clocks, tables and faults."},
    {"GET", "/v1/conflicts", conflicts_api, .assertion = assertion_conflicts,
     .summary = "Lists the ledger of overwritten writes."},
    {"GET", "/v1/events", cluster_api_events, .summary = "Lists what has happened to the cluster."},
    {"GET", "/v1/traffic", cluster_api_traffic,
     .summary = "Counts good and bad requests by second and Region."},
    {"GET", "/v1/triggers", cluster_api_triggers,
     .summary = "Lists the Lambda triggers, their counts and their discarded batches."},
    {"GET", "/v1/converged", positions_api_converged, .assertion = assertion_converged,
     .summary = "Waits until the Regions have each other's writes."},
    {"GET", "/v1/rpo", positions_api_rpo, .summary = "Counts the writes that only one Region has."},
    {"GET", "/v1/diff", diff_api, .summary = "Compares a table's items in two Regions."},
    {"GET", "/v1/lost", ask_monitor, .variant = CONTROL_ASK_LOST, .assertion = assertion_lost,
     .summary = "Lists the acknowledged writes that are missing."},
    {"GET", "/v1/item", ask_monitor, .variant = CONTROL_ASK_ITEM,
     .summary = "Shows an item in each Region, and the fate of its writes."},
    {"GET", "/v1/live-report", ask_monitor, .variant = CONTROL_ASK_REPORT,
     .assertion = assertion_thresholds,
     .summary = "Judges the running cluster, as a page or as JSON."},
    {"GET", "/v1/journal", ask_monitor, .variant = CONTROL_ASK_JOURNAL,
     .summary = "Lists the requests that have passed the front door."},
    {"GET", "/v1/runs", cluster_api_runs, .summary = "Lists the newest finished runs."},
    {"GET", "/v1/runs/{name}/{time}", cluster_api_run, .summary = "Shows the page of a run."},
    {"GET", "/v1/report", cluster_api_newest_run,
     .summary = "Shows the page of the newest run."},
    {"GET", "/v1/openapi.json", openapi_serve, .flags = ROUTE_DURING_RESET,
     .summary = "Describes this API in OpenAPI 3.1."},

    /* Users' operations */
    {"POST", "/v1/operations", report_operations,
     .summary = "Takes users' operations, from which live reports measure the failover time."},

    /* All faults, and those by the verbs of scenarios */
    {"GET", "/v1/faults", ask_faults,
     .summary = "Lists the faults that hold, whatever has begun them."},
    {"POST", "/v1/faults", ask_faults, .flags = ROUTE_SILENCES | ROUTE_AFTER_START,
     .command = "fault {do}", .command_end = request_command_members,
     .summary = "Begins a fault. Further members are the keys of its verb, as in a scenario."},
    {"DELETE", "/v1/faults", ask_faults, .flags = ROUTE_SILENCES, .command = "fault end",
     .summary = "Ends all faults that were begun by their verbs."},
    {"DELETE", "/v1/faults/{id}", ask_faults, .flags = ROUTE_SILENCES, .command = "fault end {id}",
     .summary = "Ends one fault."},
    {"POST", "/v1/heal", ask_faults, .variant = true, .flags = ROUTE_SILENCES | ROUTE_AFTER_START,
     .command = "heal", .summary = "Ends all faults of any kind, and keeps the data."},

    /* Faults of links */
    {"POST", "/v1/links/{from}/{to}/cut", cluster_api_cut, .variant = true,
     .flags = ROUTE_FAULT, .command = "link cut {from} {to} [--both]",
     .summary = "Cuts a link in one direction, or both."},
    {"POST", "/v1/links/{from}/{to}/heal", cluster_api_cut,
     .flags = ROUTE_FAULT, .command = "link heal {from} {to} [--both]",
     .summary = "Ends the cut of a link."},
    {"POST", "/v1/links/{from}/{to}/delay", cluster_api_delay,
     .flags = ROUTE_FAULT, .command = "link delay {from} {to} {delay_ms} [--both]",
     .command_end = cluster_api_delay_command,
     .summary = "Sets the delay of a link."},
    {"POST", "/v1/links/{from}/{to}/{verb}", router_refuse_verb, .flags = ROUTE_UNLISTED},

    /* Faults of Regions */
    {"POST", "/v1/regions/{region}/kill", cluster_api_act, .variant = REGION_ACT_KILL,
     .flags = ROUTE_FAULT | ROUTE_SILENCES, .command = "region kill {region}",
     .summary = "Kills a Region's process."},
    {"POST", "/v1/regions/{region}/pause", cluster_api_act, .variant = REGION_ACT_PAUSE,
     .flags = ROUTE_FAULT | ROUTE_SILENCES, .command = "region pause {region}",
     .summary = "Pauses a Region's process."},
    {"POST", "/v1/regions/{region}/resume", cluster_api_act, .variant = REGION_ACT_RESUME,
     .flags = ROUTE_FAULT, .command = "region resume {region}",
     .summary = "Lets a paused Region run on."},
    {"POST", "/v1/regions/{region}/restart", cluster_api_act, .variant = REGION_ACT_RESTART,
     .flags = ROUTE_FAULT | ROUTE_SILENCES,
     .command = "region restart {region} [--discard-damaged-store] [--empty]",
     .summary = "Starts a new process of a Region."},
    {"POST", "/v1/regions/{region}/isolate", cluster_api_isolate, .variant = true,
     .flags = ROUTE_FAULT, .command = "region isolate {region}",
     .summary = "Cuts all links of a Region."},
    {"POST", "/v1/regions/{region}/rejoin", cluster_api_isolate,
     .flags = ROUTE_FAULT, .command = "region rejoin {region}",
     .summary = "Ends the isolation of a Region."},
    {"POST", "/v1/regions/{region}/wipe", cluster_api_wipe, .flags = ROUTE_FAULT | ROUTE_SILENCES,
     .command = "region wipe {region}", .summary = "Kills a Region and deletes its data."},
    {"POST", "/v1/regions/{region}/forget", forget_api, .command = "region forget {region}",
     .summary = "Gives up a lost Region, and reports the writes that went with it."},
    {"POST", "/v1/regions/{region}/api-fail", region_api_faults, .variant = API_FAULT_FAIL,
     .flags = ROUTE_FAULT, .command = "api fail {region}", .command_end = region_api_faults_command,
     .summary = "Makes a Region fail requests."},
    {"POST", "/v1/regions/{region}/api-throttle", region_api_faults, .variant = API_FAULT_THROTTLE,
     .flags = ROUTE_FAULT, .command = "api throttle {region}",
     .command_end = region_api_faults_command,
     .summary = "Makes a Region throttle requests."},
    {"POST", "/v1/regions/{region}/api-delay", region_api_faults, .variant = API_FAULT_DELAY,
     .flags = ROUTE_FAULT, .command = "api delay {region}",
     .command_end = region_api_faults_command,
     .summary = "Makes a Region's responses come late."},
    {"POST", "/v1/regions/{region}/api-heal", region_api_faults, .variant = API_FAULT_HEAL,
     .flags = ROUTE_FAULT, .command = "api heal {region}", .command_end = region_api_faults_command,
     .summary = "Ends the API faults that match."},
    {"POST", "/v1/regions/{region}/clock", time_api_set_clock, .flags = ROUTE_FAULT,
     .command = "clock",
     .command_end = time_api_clock_command, .summary = "Sets a Region's wall clock."},
    {"POST", "/v1/regions/{region}/ttl-sweep", time_api_sweep, .assertion = assertion_swept,
     .command = "ttl sweep {region} [--table]", .summary = "Deletes a Region's expired items now."},
    {"POST", "/v1/regions/{region}/ttl-hold", time_api_hold, .variant = true,
     .command = "ttl hold {region}", .summary = "Keeps a Region from deleting expired items."},
    {"POST", "/v1/regions/{region}/ttl-release", time_api_hold,
     .command = "ttl release {region}", .summary = "Lets a Region delete expired items again."},
    {"POST", "/v1/regions/{region}/index-delay", region_api_setting, .variant = SETTING_INDEX_DELAY,
     .flags = ROUTE_FAULT, .command = "index delay {region} {ms}",
     .summary = "Makes a Region's global indexes lag."},
    {"POST", "/v1/regions/{region}/read-delay", region_api_setting, .variant = SETTING_READ_DELAY,
     .flags = ROUTE_FAULT, .command = "read delay {region} {ms} [--percent]",
     .summary = "Makes a Region's eventually consistent reads lag."},
    {"POST", "/v1/regions/{region}/stream-split", region_api_split,
     .command = "stream split {region} {table}",
     .summary = "Closes the shards of a table's stream, and opens new ones."},
    {"POST", "/v1/regions/{region}/range-split", region_api_range_split,
     .command = "range split {region} {table} [--key]", .summary = "Splits a table's key ranges."},
    {"GET", "/v1/regions/{region}/ranges/{table}", region_api_ranges,
     .summary = "Lists a table's key ranges."},
    {"POST", "/v1/regions/{region}/kms-disable", region_api_key,
     .command = "kms disable {region} {table}", .summary = "Disables a table's KMS key."},
    {"POST", "/v1/regions/{region}/kms-enable", region_api_key, .variant = true,
     .command = "kms enable {region} {table}", .summary = "Enables a table's KMS key."},
    {"POST", "/v1/regions/{region}/transaction-hold", region_api_setting,
     .variant = SETTING_TRANSACTION_HOLD, .flags = ROUTE_FAULT,
     .command = "transaction hold {region} {ms}",
     .summary = "Makes a Region's transactions keep their items for longer."},
    {"POST", "/v1/regions/{region}/zone-stop", region_api_zone, .variant = true,
     .flags = ROUTE_FAULT, .command = "zone stop {region} {zone}",
     .summary = "Stops one of a Region's three zones."},
    {"POST", "/v1/regions/{region}/zone-start", region_api_zone,
     .flags = ROUTE_FAULT, .command = "zone start {region} {zone}",
     .summary = "Starts a stopped zone."},
    {"POST", "/v1/regions/{region}/zone-wipe", region_api_wipe_zone,
     .command = "zone wipe {region} {zone}", .summary = "Erases the copy in one zone."},
    {"POST", "/v1/regions/{region}/scrub", region_api_scrub, .command = "scrub {region}",
     .summary = "Compares a Region's copies, and has a wrong one rebuilt."},
    {"POST", "/v1/regions/{region}/metadata-stop", region_api_metadata, .variant = true,
     .flags = ROUTE_FAULT, .command = "metadata stop {region}",
     .summary = "Stops a Region's metadata service."},
    {"POST", "/v1/regions/{region}/metadata-start", region_api_metadata,
     .flags = ROUTE_FAULT, .command = "metadata start {region}",
     .summary = "Starts a Region's metadata service."},
    {"GET", "/v1/dax", aws_api_dax,
     .summary = "Lists the DAX clusters, with their hits and misses."},
    {"POST", "/v1/regions/{region}/dax-flush", aws_api_dax_flush, .command = "dax flush {region}",
     .summary = "Empties the caches of a Region's DAX clusters."},
    {"POST", "/v1/regions/{region}/service-kill", service_api_kill,
     .flags = ROUTE_FAULT | ROUTE_AFTER_START,
     .command = "service kill {region}", .summary = "Kills a Region's instance of the service."},
    {"POST", "/v1/regions/{region}/service-restart", service_api_restart,
     .flags = ROUTE_FAULT | ROUTE_AFTER_START, .command = "service restart {region}",
     .summary = "Starts a Region's instance of the service again, and waits until it answers."},
    {"POST", "/v1/regions/{region}/route-on", service_api_route, .variant = true,
     .command = "route on {region}", .summary = "Switches a Region's routing control on."},
    {"POST", "/v1/regions/{region}/route-off", service_api_route, .command = "route off {region}",
     .summary = "Switches a Region's routing control off."},
    {"POST", "/v1/regions/{region}/{verb}", router_refuse_verb, .flags = ROUTE_UNLISTED},

    /* Home Regions */
    {"GET", "/v1/homes", homes_api_rules, .summary = "Shows the home rules of all tables."},
    {"GET", "/v1/homes/{table}", homes_api_rules, .assertion = assertion_home_counts,
     .summary = "Shows a table's home rules."},
    {"PUT", "/v1/homes/{table}", homes_api_change, .summary = "Replaces a table's home rules."},
    {"DELETE", "/v1/homes/{table}", homes_api_change, .variant = true,
     .summary = "Turns a table's home rules off."},
    {"POST", "/v1/homes/{table}/move", moves_begin, .assertion = assertion_moved,
     .command = "home move {table} --to {to} [--from]", .command_end = moves_command,
     .summary = "Moves the home of items to another Region."},
    {"GET", "/v1/strays", homes_api_strays, .flags = ROUTE_TABLE_IN_QUERY,
     .assertion = assertion_strays, .summary = "Lists the writes outside their item's home."},
    {"GET", "/v1/strays/late", homes_api_strays, .variant = true, .flags = ROUTE_TABLE_IN_QUERY,
     .summary = "Lists the late writes of a former home."},
    {"POST", "/v1/strays/reset", homes_api_reset, .flags = ROUTE_TABLE_IN_QUERY,
     .summary = "Counts and lists strays from now on."},
    {"GET", "/v1/console/homes", homes_api_console, .flags = ROUTE_NO_405,
     .summary = "Shows the home rules and the newest strays for the console."},

    /* Keys and access patterns */
    {"GET", "/v1/keys", access_api_keys, .summary = "Lists the most used keys of each Region."},
    {"GET", "/v1/schemas", access_api_schemas,
     .summary = "Lists the keys of all tables and indexes."},
    {"POST", "/v1/watch", access_api_begin_watch,
     .summary = "Begins a watch of access patterns, and ends any other."},
    {"PUT", "/v1/watch", access_api_keep_watch,
     .summary = "Keeps a watch going for another minute."},
    {"DELETE", "/v1/watch", access_api_keep_watch, .variant = true,
     .summary = "Ends a watch, and answers with its report."},

    /* The search for failures */
    {"POST", "/v1/explore", ask_explore, .variant = EXPLORE_ROUTE_BEGIN, .flags = ROUTE_AFTER_START,
     .summary = "Begins a search for failures, from the present data."},
    {"GET", "/v1/explore", ask_explore, .variant = EXPLORE_ROUTE_REPORT,
     .summary = "Shows the report of the search."},
    {"DELETE", "/v1/explore", ask_explore, .variant = EXPLORE_ROUTE_END,
     .summary = "Ends the search, and puts back the data of its beginning."},
    {"POST", "/v1/explore/next", ask_explore, .variant = EXPLORE_ROUTE_NEXT,
     .summary = "Resets the cluster, and sets the faults of the next run."},
    {"GET", "/v1/explore/wait", ask_explore, .variant = EXPLORE_ROUTE_WAIT,
     .summary = "Waits until the program must be killed, or the run is over."},
    {"POST", "/v1/explore/pause", ask_explore, .variant = EXPLORE_ROUTE_PAUSE,
     .summary = "Keeps faults away from the calls that follow."},
    {"POST", "/v1/explore/resume", ask_explore, .variant = EXPLORE_ROUTE_RESUME,
     .summary = "Ends one pause."},
    {"POST", "/v1/explore/heal", ask_explore, .variant = EXPLORE_ROUTE_HEAL,
     .flags = ROUTE_SILENCES, .summary = "Ends the run's faults, and waits until Regions agree."},
    {"POST", "/v1/explore/result", ask_explore, .variant = EXPLORE_ROUTE_RESULT,
     .summary = "Tells the search how the run has ended."},

    /* The cluster as a whole */
    {"GET", "/v1/health", life_api_health, .flags = ROUTE_DURING_RESET,
     .summary = "Says whether the cluster is ready."},
    {"POST", "/v1/stop", life_api_stop, .flags = ROUTE_DURING_RESET,
     .summary = "Stops the cluster."},
    {"GET", "/v1/endpoint", life_api_endpoint, .flags = ROUTE_DURING_RESET | ROUTE_AFTER_START,
     .summary = "Says where the front door listens."},
    {"GET", "/v1/environment", environment_api, .flags = ROUTE_DURING_RESET | ROUTE_AFTER_START,
     .summary = "Gives the settings and variables that send an SDK to this cluster."},
    {"POST", "/v1/tables", tables_api_load, .flags = ROUTE_AFTER_START | ROUTE_LARGE_BODY,
     .summary = "Loads tables and items from the files in its body, and takes a baseline."},
    {"POST", "/v1/baseline", life_api_baseline, .flags = ROUTE_DURING_RESET | ROUTE_AFTER_START,
     .summary = "Makes the present data the target of a reset."},
    {"POST", "/v1/reset", life_api_reset, .summary = "Puts the cluster back to its baseline."},

    /* Toxiproxy's */
    {"GET", "/proxies", toxiproxy_api_list, .summary = "Lists the proxies, the links among them."},
    {"POST", "/proxies", toxiproxy_api_create, .status = 201, .summary = "Creates a proxy."},
    {"GET", "/proxies/{proxy}", toxiproxy_api_show, .summary = "Shows a proxy."},
    {"PATCH", "/proxies/{proxy}", toxiproxy_api_update, .summary = "Changes a proxy."},
    {"POST", "/proxies/{proxy}", toxiproxy_api_update,
     .summary = "Changes a proxy, as PATCH does."},
    {"DELETE", "/proxies/{proxy}", toxiproxy_api_delete, .status = 204,
     .summary = "Deletes a proxy."},
    {"GET", "/proxies/{proxy}/toxics", toxiproxy_api_list_toxics,
     .summary = "Lists a proxy's toxics."},
    {"POST", "/proxies/{proxy}/toxics", toxiproxy_api_create_toxic,
     .summary = "Adds a toxic to a proxy."},
    {"GET", "/proxies/{proxy}/toxics/{toxic}", toxiproxy_api_show_toxic,
     .summary = "Shows a toxic."},
    {"PATCH", "/proxies/{proxy}/toxics/{toxic}", toxiproxy_api_update_toxic,
     .summary = "Changes a toxic."},
    {"POST", "/proxies/{proxy}/toxics/{toxic}", toxiproxy_api_update_toxic,
     .summary = "Changes a toxic, as PATCH does."},
    {"DELETE", "/proxies/{proxy}/toxics/{toxic}", toxiproxy_api_delete_toxic, .status = 204,
     .summary = "Removes a toxic."},
    {"POST", "/populate", toxiproxy_api_populate, .status = 201,
     .summary = "Creates or replaces several proxies."},
    {"POST", "/reset", toxiproxy_api_reset, .status = 204,
     .summary = "Enables all proxies, removes all toxics, and rejoins isolated Regions."},
    {"GET", "/version", toxiproxy_api_version, .flags = ROUTE_NO_405,
     .summary = "Gives the version of Toxiproxy's API, and that of Tidemark."},
};
/* clang-format on */

const size_t route_count = array_len(routes);
