/* SPDX-License-Identifier: Apache-2.0 */
/* `tidemark drill` reads its options, takes its rules from a file or a cluster, and runs. */

#include "chaos/cli/drill.h"

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/table_name.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/value.h"
#include "chaos/cli/command_table.h"
#include "chaos/cluster/render/render_internal.h"
#include "chaos/run/run.h"
#include "chaos/run/run_retention.h"
#include "chaos/scenario/realistic.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/harness/home_json.h"
#include "region/api/json/json.h"

struct arguments {
    struct drill_plan plan;
    struct command_request cluster;
    const char *cluster_file, *homes, *out, *regions, *health;
    char *routing, *allowed_ports;
    json_t *services, *thresholds;
    struct table_sources sources;
    struct publish publish;
    bool print, quiet, realistic, sandbox;
};

static void take_no_failover(void *arguments, char *table, struct argp_state *state)
{
    struct drill_plan *plan = &((struct arguments *)arguments)->plan;
    if (table == NULL)
        plan->no_failover = true;
    else if (table_name_allowed(table))
        option_append(&plan->no_failover_tables, table, strlen(table));
    else
        argp_error(state, "--no-failover: expected " TABLE_NAME_EXPECTED);
}

#define MEMBER(member) OPTION_MEMBER(struct arguments, member)
#define THRESHOLD THRESHOLD_MEMBER(struct arguments, thresholds)
// clang-format off
static const struct option_row options[] = {
    {.help = "The outage:", .group = 1},
    {"lose", "REGION", "The Region to take away", MEMBER(plan.region)},
    {"disk", NULL, "The Region loses its disk too, and comes back empty", MEMBER(plan.disk)},
    {"for", "TIME", "How long the Region is down", MEMBER(plan.down)},
    {"before", "TIME",
     "How long to wait before the outage (default: 5s). The wait begins when an item of that home "
     "is written, or when the service first responds",
     MEMBER(plan.before), .abbreviations = {"b"}},
    {"after", "TIME", "How long the program may go on afterwards (default: 15s)",
     MEMBER(plan.after), .abbreviations = {"a"}},
    {.help = "The cluster:", .group = 2},
    {"cluster", "FILE", "Take the whole cluster from a file of `tidemark up --config`",
     MEMBER(cluster_file)},
    {"homes", "FILE", "Like --cluster, but ignore the file's witness and tables",
     MEMBER(homes)},
    {"config", "FILE", "The same as --homes", MEMBER(homes)},
    {"mode", "MODE", "Use this mode for all tables: " HOME_MODES_EXPECTED, MEMBER(plan.mode),
     .abbreviations = {"m"}},
    {"control", "URL", "Without a file, copy the rules, Regions and link delays of this cluster "
     "(default: $TIDEMARK_CONTROL, else 127.0.0.1:8474)", MEMBER(cluster.control), .letter = 'c',
     .abbreviations = {"c", "co", "con"}},
    {"regions", "A,B", "Use these Regions", MEMBER(regions), .abbreviations = {"re"}},
    {"realistic", NULL, REALISTIC_HELP, MEMBER(realistic)},
    {"tables", "PATH", "Make the tables of this file first; repeatable", MEMBER(sources.tables)},
    {.help = "A service, whose users are your program; it needs no rules:", .group = 3},
    {CONFIG_SERVICE_OPTION, .offset = offsetof(struct arguments, services)},
    {CONFIG_HEALTH_OPTION, MEMBER(health)},
    {CONFIG_ROUTING_OPTION, MEMBER(routing), .abbreviations = {"ro", "rou", "rout"}},
    {.help = "Expectations (at most):", .group = 4},
    {"strays", "N", "Writes outside a home that serves (default: 0)", THRESHOLD},
    {"routed", NULL, "The writes must show that routing by home rules works", MEMBER(plan.routed)},
    {"rpo", "N|TIME", "Acknowledged writes that only the lost Region has, or the oldest one's age",
     THRESHOLD, .abbreviations = {"r"}},
    {"at-risk", "N|TIME", "The peak of the unreplicated writes before the loss, or of their age",
     THRESHOLD},
    {"missing", "N", "Acknowledged writes that are lost or overwritten", THRESHOLD},
    {"failover", "TIME", "The failover time: the longest wait for a write", THRESHOLD},
    {"error-span", "TIME", "From the first bad request to the last", THRESHOLD},
    {"unretried", "N", "Failed writes without a retry", THRESHOLD},
    {"takeover", "TIME", "From the loss to the first write elsewhere", THRESHOLD,
     .abbreviations = {"t", "ta"}},
    {"failback", "TIME", "From the return to the last write elsewhere", THRESHOLD},
    {"user-outage", "TIME", "From the users' first error to their last", THRESHOLD,
     .abbreviations = {"u"}},
    {"both-wrote", "TIME", "The time of writes in two Regions at once", THRESHOLD},
    {"judge", "TABLE", "Apply --routed, --rpo, --at-risk, --missing and --failover to this table "
     "alone; repeatable", MEMBER(plan.tables)},
    {"only-table", "TABLE", "Leave all other tables, such as those of leases, out of the verdict; "
     "repeatable", MEMBER(plan.only_tables)},
    {"no-failover", "TABLE", "The program, or this table, waits for the Region on purpose; "
     "repeatable", .take = take_no_failover, .optional = true},
    {.help = "The run:", .group = 5},
    {"sandbox", NULL, SANDBOX_HELP, MEMBER(sandbox)},
    {"allow-port", "PORT", SANDBOX_PORT_HELP, MEMBER(allowed_ports)},
    {"units", "trace", "Count each trace id as a unit of work", MEMBER(plan.units)},
    {"print", NULL, "Only print the scenario, for `tidemark chaos run`", MEMBER(print)},
    {"seed", "N", "The seed of jitter, and the program's TIDEMARK_SEED (default: 1)",
     MEMBER(plan.seed), .high = INT64_MAX, .initial = 1, .letter = 's', .abbreviations = {"se"}},
    {"out", "DIR", "Write the reports here (default: runs/drill/TIME)", MEMBER(out), .letter = 'o',
     .abbreviations = {"o"}},
    {PUBLISH_TITLE_OPTION, MEMBER(publish.title)},
    {PUBLISH_MARKDOWN_OPTION, MEMBER(publish.markdown)},
    {PUBLISH_NO_VALUES_OPTION, MEMBER(publish.no_values)},
    {"quiet", NULL, "Print no progress", MEMBER(quiet), .letter = 'q'},
    {0},
};
// clang-format on

#define USAGE "--lose REGION --for TIME -- PROGRAM..."
static const struct option_command command = {
    "tidemark drill", options, USAGE,
    .help = "Runs your program on a cluster of its own, takes a home Region away, and tells the "
            "takeover time, the missing writes and the strays.\v"
            "Without --cluster or --tables, the program makes its tables. It finds a service at "
            "TIDEMARK_SERVICE_URL, and the cluster at AWS_ENDPOINT_URL_DYNAMODB. "
            "An older SDK ignores that variable: use --sandbox, or pass it the value as its "
            "endpoint.\n\n"
            "Exit code: 0 pass, 1 strays or wrong data, 2 not understood or an error of the run, 3 "
            "unknown, 4 too slow."};

/* ---- Options ---- */

static bool check_time(const char *option, const char *time, struct buf *error)
{
    uint64_t ns;
    return (value_time(bytes_text(time), &ns) && ns > 0) ||
           text_fail(error, "--%s: expected a time above 0, such as 5s or 500ms", option);
}

static bool read_arguments(int argc, char **argv, struct arguments *arguments, struct buf *error)
{
    struct drill_plan *plan = &arguments->plan;
    struct option_words words;
    int ours = 1;
    while (ours < argc && strcmp(argv[ours], "--") != 0)
        ours++;
    option_parse(&command, ours, argv, arguments, &words);
    if (words.count > 0 || ours + 1 >= argc || plan->region == NULL || plan->down == NULL)
        return text_fail(error, "expected tidemark drill " USAGE);
    for (int i = ours + 1; i < argc; i++) {
        if (json_array_append_new(plan->program, json_string(argv[i])) != 0)
            return text_fail(error, "word %d of the program is not UTF-8", i - ours);
    }
    if (arguments->cluster_file != NULL && arguments->homes != NULL)
        return text_fail(error, "--cluster has the rules too: leave out --homes and --config");
    plan->file = arguments->cluster_file != NULL ? arguments->cluster_file : arguments->homes;
    if (plan->mode != NULL && home_mode_find(bytes_text(plan->mode)) == HOME_MODE_COUNT)
        return text_fail(error, "--mode: expected " HOME_MODES_EXPECTED);
    if (plan->units != NULL && !scenario_units_find(bytes_text(plan->units), &(uint8_t){0}))
        return text_fail(error, "--units: expected " SCENARIO_UNITS_EXPECTED);
    json_each(table, plan->tables)
        if (!table_name_allowed(json_string_value(table)))
            return text_fail(error, "--judge: expected " TABLE_NAME_EXPECTED);
    json_each(table, plan->only_tables)
        if (!table_name_allowed(json_string_value(table)))
            return text_fail(error, "--only-table: expected " TABLE_NAME_EXPECTED);
    return check_time("for", plan->down, error) && check_time("before", plan->before, error) &&
           check_time("after", plan->after, error) &&
           thresholds_read(arguments->thresholds, &plan->thresholds, error);
}

/* ---- The settings of a running cluster ---- */

static bool take_regions(json_t *list, struct config *config, struct buf *error)
{
    config->region_count = 0;
    json_each(region, list)
        if (!json_has_text(region, "kind", "witness") &&
            !config_add_region(config->regions, &config->region_count,
                               bytes_text(text(region, "name")), error))
            return false;
    return true;
}

static bool take_links(json_t *list, struct config *config, struct buf *error)
{
    config->links = xcalloc(CONFIG_LINKS_MAX, sizeof(*config->links));
    while (config->link_count < json_array_size(list) && config->link_count < CONFIG_LINKS_MAX) {
        json_t *response = json_array_get(list, config->link_count);
        struct link_config *link = &config->links[config->link_count++];
        link->delay_ms = (uint64_t)json_get_integer(response, "delay_ms");
        link->lag_ms = json_get_whole(response, "lag_ms");
        link->has_delay = link->delay_ms > 0;
        link->has_lag = link->lag_ms > 0;
        if (!config_find_region(bytes_text(text(response, "from")), &link->from, error) ||
            !config_find_region(bytes_text(text(response, "to")), &link->to, error))
            return false;
    }
    return true;
}

/* The rule set of a table of GET /v1/homes, with the moves that are done. */
static json_t *set_of(json_t *table)
{
    json_t *set = json_pack("{s:n, s:n, s:n, s:O*}", "rules", "mode", "settle_ms", "map_rules",
                            json_object_get(table, "map_rules"));
    json_t *moves cleanup(json_release) = json_array();
    json_object_update_existing(set, table);
    json_each(move, json_object_get(table, "moves"))
        if (json_has_text(move, "state", "moved"))
            json_array_append_new(
                moves, json_pack("{s:s*, s:s, s:s*}", "from", json_get_text(move, "from"), "to",
                                 text(move, "to"), "only", json_get_text(move, "only")));
    if (json_array_size(moves) > 0)
        json_object_set(set, "moves", moves);
    return set;
}

static bool take_homes(json_t *answer, struct config *config, struct buf *error)
{
    (void)error;
    config->homes = json_object();
    json_each(table, json_object_get(answer, "tables"))
        if (json_object_get(table, "rules") != NULL)
            json_object_set_new(config->homes, text(table, "table"), set_of(table));
    return true;
}

static bool read_settings(const struct arguments *arguments, struct config *config,
                          struct buf *error)
{
    static const struct {
        const char *path;
        bool (*take)(json_t *answer, struct config *config, struct buf *error);
    } routes[] = {
        {"/v1/regions", take_regions}, {"/v1/links", take_links}, {"/v1/homes", take_homes}};
    if (arguments->plan.file != NULL)
        return config_load(config, arguments->plan.file, error) && config_check(config, error);
    if (arguments->services != NULL && arguments->cluster.control == NULL)
        return true;
    bool good = true;
    for (size_t i = 0; i < array_len(routes) && good; i++) {
        json_t *answer cleanup(json_release) =
            command_fetch(&arguments->cluster, "GET", routes[i].path, "");
        if (answer == NULL)
            buf_append_text(error,
                            "a drill takes its rules from a running cluster, or from --homes FILE");
        good = answer != NULL && routes[i].take(answer, config, error);
    }
    return good;
}

#define CLUSTER_KEYS "witness|auto_scaling|peer_tls|dax|kinesis|functions"

/* Lists the keys that --homes leaves out. Without a service, the program makes its own tables. */
static const char *omitted_keys(const struct arguments *given, const struct config *config)
{
    return given->cluster_file != NULL             ? ""
           : config->service.settings.regions != 0 ? CLUSTER_KEYS
           : given->sources.tables != NULL         ? CLUSTER_KEYS "|items|parameters"
                                                   : CLUSTER_KEYS "|items|parameters|tables";
}

static bool apply_options(const struct arguments *given, struct config *config, struct buf *error)
{
    if ((given->regions != NULL && !config_set(config, "regions", given->regions, error)) ||
        (given->health != NULL && !config_set_health(config, given->health, error)) ||
        (given->routing != NULL && !config_set_routing(config, given->routing, error)) ||
        (given->allowed_ports != NULL &&
         !config_set_allowed_ports(config, given->allowed_ports, error)) ||
        !config_set_services(config, given->services, error) || !config_read_service(config, error))
        return false;
    config->realistic |= given->realistic;
    config->sandbox |= given->sandbox;
    sources_override(&config->sources, &given->sources);
    return true;
}

/* ---- The run ---- */

static bool find_lost(const char *name, const struct config *config, uint16_t *ret,
                      struct buf *error)
{
    *ret = region_id_find(bytes_text(name));
    if ((config_region_set(config) & home_region_bit(*ret)) != 0)
        return true;
    buf_append_text(error, "--lose: expected one of");
    for (uint32_t i = 0; i < config->region_count; i++)
        buf_printf(error, "%s %s", i == 0 ? "" : ",", region_id_name(config->regions[i]));
    return false;
}

static bool may_be_home(const struct config *config, uint16_t region)
{
    uint64_t homes = 0;
    json_each_member(table, set, config->homes)
        homes |= home_json_homes(set, config_region_set(config));
    return (homes & home_region_bit(region)) != 0;
}

static bool check_limits(const struct drill_plan *plan, const struct config *config,
                         struct buf *error)
{
    if (plan->routed && json_object_size(config->homes) == 0)
        return text_fail(error, "--routed needs home rules: add --homes");
    for (uint32_t i = 0; i < plan->thresholds.count; i++) {
        enum scenario_metric metric = plan->thresholds.at[i].metric;
        const char *option = scenario_metric_info(metric)->option;
        if (!plan->of_home && (metric == METRIC_TAKEOVER || metric == METRIC_FAILBACK))
            return text_fail(error,
                             "--%s needs a rule that gives items their home in %s: add --homes, or "
                             "limit the service with --user-outage and --both-wrote",
                             option, plan->region);
        if (config->service.settings.regions == 0 &&
            (metric == METRIC_USER_OUTAGE || metric == METRIC_BOTH_WROTE))
            return text_fail(error, "--%s needs --service", option);
    }
    return true;
}

/* Until `settle` is over, a write in the Region that took over is no stray. */
static void note_short_after(const struct drill_plan *plan, const struct config *config,
                             uint16_t lost)
{
    uint64_t after_ns;
    check(value_time(bytes_text(plan->after), &after_ns));
    json_each_member(table, set, config->homes) {
        if ((home_json_homes(set, config_region_set(config)) & home_region_bit(lost)) == 0 ||
            after_ns / 1000000 >= home_json_settle_ms(set))
            continue;
        fprintf(stderr,
                "note: --after %s is shorter than the `settle` of table %s (%g s), so misrouted "
                "writes after the outage count as settling, and not as strays\n",
                plan->after, table, (double)home_json_settle_ms(set) / 1e3);
        return;
    }
}

static enum outcome_exit play(const struct arguments *arguments, struct scenario *scenario,
                              struct bytes written, struct buf *error)
{
    char *directory cleanup(text_release) =
        arguments->out != NULL ? xstrdup(arguments->out) : run_retention_add("drill", error);
    if (directory == NULL)
        return OUTCOME_HARNESS;
    char *file cleanup(text_release) = text_new("%s/scenario.yaml", directory);
    const struct run_options run = {.scenario = scenario,
                                    .file = file,
                                    .text = written,
                                    .seed = scenario->seed,
                                    .home = directory,
                                    .directory = directory,
                                    .quiet = arguments->quiet,
                                    .publish = arguments->publish,
                                    .of_options = true};
    setvbuf(stdout, NULL, _IOLBF, 0);
    if (!arguments->quiet && (arguments->plan.file != NULL || arguments->services == NULL ||
                              arguments->cluster.control != NULL))
        printf("rules, Regions and link delays are from %s\n",
               arguments->plan.file != NULL ? arguments->plan.file : "the running cluster");
    return run_scenario(&run);
}

static enum outcome_exit drill(struct arguments *arguments, struct buf *error)
{
    struct config config cleanup(config_deinit);
    struct scenario scenario cleanup(scenario_deinit);
    struct buf written cleanup(buf_deinit) = {0};
    uint16_t lost;
    config_init(&config);
    config.only_regions = arguments->cluster_file == NULL;
    scenario_init(&scenario);
    if (!publish_prepare(&arguments->publish) || !read_settings(arguments, &config, error) ||
        !apply_options(arguments, &config, error) ||
        !find_lost(arguments->plan.region, &config, &lost, error))
        return OUTCOME_HARNESS;
    arguments->plan.of_home = may_be_home(&config, lost);
    if (!arguments->plan.of_home && config.service.settings.regions == 0) {
        buf_printf(error,
                   "unknown: no rule gives an item its home in %s; see `tidemark home --help`",
                   region_id_name(lost));
        return OUTCOME_UNKNOWN;
    }
    if (!check_limits(&arguments->plan, &config, error))
        return OUTCOME_HARNESS;
    arguments->plan.omission = (struct config_omission){omitted_keys(arguments, &config),
                                                        "--cluster FILE takes such keys too"};
    drill_write_scenario(&arguments->plan, &config, &written);
    if (!scenario_read(&scenario, "the drill's scenario", buf_view(&written), error))
        return OUTCOME_HARNESS;
    if (!arguments->print) {
        note_short_after(&arguments->plan, &config, lost);
        return play(arguments, &scenario, buf_view(&written), error);
    }
    command_print_text(&written);
    return OUTCOME_PASS;
}

int drill_command(int argc, char **argv)
{
    struct arguments arguments = {
        .plan = {.before = "5s", .after = "15s", .program = json_array()}};
    struct buf error cleanup(buf_deinit) = {0};
    int code = read_arguments(argc, argv, &arguments, &error) ? (int)drill(&arguments, &error)
                                                              : EXIT_USAGE;
    terminal_print_lines(buf_view(&error));
    json_decref(arguments.plan.program);
    json_decref(arguments.plan.tables);
    json_decref(arguments.thresholds);
    json_decref(arguments.plan.no_failover_tables);
    json_decref(arguments.plan.only_tables);
    json_decref(arguments.services);
    free(arguments.routing);
    free(arguments.allowed_ports);
    sources_deinit(&arguments.sources);
    return code;
}
