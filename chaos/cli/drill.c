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
    const struct row_outage *outages[DRILL_OUTAGE_COUNT];
    uint32_t outage_count;
    uint64_t jobs, repeat;
    char *warning; /* of the default routing; may be NULL */
    bool print, json, quiet, realistic, sandbox;
};

static void take_no_failover(void *arguments, char *table, struct argp_state *state)
{
    struct drill_plan *plan = &((struct arguments *)arguments)->plan;
    if (table == NULL)
        plan->no_failover = true;
    else if (table_name_allowed(table))
        option_append(&plan->no_failover_tables, table, strlen(table));
    else
        option_refuse(state, REFUSAL_BAD_VALUE, "--no-failover: expected " TABLE_NAME_EXPECTED);
}

#define MEMBER(member) OPTION_MEMBER(struct arguments, member)
#define THRESHOLD THRESHOLD_MEMBER(struct arguments, thresholds)
// clang-format off
static const struct option_row options[] = {
    {.help = "The outage:", .group = 1},
    {"outages", "all|A,B", "Try these outages, each on a cluster of its own; implies --realistic",
     MEMBER(plan.outages)},
    {"lose", "REGION", "The Region that fails (default with --outages: the first)",
     MEMBER(plan.region)},
    {"disk", NULL, "Without --outages: the Region loses its disk too", MEMBER(plan.disk)},
    {"for", "TIME", "How long an outage lasts (default with --outages: 20s, or as long as your "
     "thresholds and the routing need)", MEMBER(plan.down)},
    {"before", "TIME",
     "How long to wait before the outage (default: 5s). The wait begins with the first operation "
     "that succeeds, or the first write in that Region or of that home",
     MEMBER(plan.before), .abbreviations = {"b"}},
    {"after", "TIME",
     "How long the program may go on afterwards (default: 15s, or as long as the routing needs)",
     MEMBER(plan.after), .abbreviations = {"a"}},
    {.help = "The cluster:", .group = 2},
    {"tables", "PATH", "Make the tables of this file first; repeatable", MEMBER(sources.tables)},
    {"items", "TABLE=PATH", "The items of such a table; repeatable", MEMBER(sources.items)},
    {"parameters", "NAME=VALUE", "A parameter of the templates; repeatable",
     MEMBER(sources.parameters)},
    {"cluster", "FILE", "Take the whole cluster from a file of `tidemark up --config`",
     MEMBER(cluster_file)},
    {"homes", "FILE", "Like --cluster, but ignore the file's witness and tables",
     MEMBER(homes), .hidden = true},
    {"config", "FILE", "The same as --homes", MEMBER(homes), .hidden = true},
    {"mode", "MODE", "Use this mode for all tables: " HOME_MODES_EXPECTED, MEMBER(plan.mode),
     .abbreviations = {"m"}},
    {"control", "URL", "Without a file, copy the rules, Regions and link delays of this cluster "
     "(default without --outages: $TIDEMARK_CONTROL, else 127.0.0.1:8474)",
     MEMBER(cluster.control), .letter = 'c', .abbreviations = {"c", "co", "con"}},
    {"regions", "A,B", "Use these Regions (default with --outages: those of the tables)",
     MEMBER(regions), .abbreviations = {"re"}},
    {"realistic", NULL, REALISTIC_HELP, MEMBER(realistic)},
    {.help = "A service, whose users are your program; it needs no rules:", .group = 3},
    {CONFIG_SERVICE_OPTION, .offset = offsetof(struct arguments, services)},
    {CONFIG_HEALTH_OPTION, MEMBER(health)},
    {CONFIG_ROUTING_OPTION, MEMBER(routing), .abbreviations = {"ro", "rou", "rout"}},
    {.help = "Thresholds (at most):", .group = 4},
    {"strays", "N", "Writes outside a home that serves (default: 0)", THRESHOLD},
    {"routed", NULL, "The writes must show that routing by home rules works", MEMBER(plan.routed)},
    {"rpo", "N|TIME", "Acknowledged writes that only the lost Region has, or the oldest one's age",
     THRESHOLD, .abbreviations = {"r"}},
    {"at-risk", "N|TIME", "The peak of the unreplicated writes before the loss, or of their age",
     THRESHOLD},
    {"missing", "N", "Acknowledged writes that are lost or overwritten", THRESHOLD},
    {"failover", "TIME", "The failover time: until the users' operations work again", THRESHOLD},
    {"error-span", "TIME", "From the first bad request to the last", THRESHOLD},
    {"unretried", "N", "Failed writes without a retry", THRESHOLD},
    {"takeover", "TIME", "From the loss to the first write elsewhere", THRESHOLD,
     .abbreviations = {"t", "ta"}},
    {"failback", "TIME", "From the return to the last write elsewhere", THRESHOLD},
    {"user-outage", "TIME", "From the users' first error to their last", THRESHOLD,
     .abbreviations = {"u"}},
    {"both-wrote", "TIME", "The time of writes in two Regions at once", THRESHOLD},
    {"judge", "TABLE", "Apply --routed, --rpo, --at-risk, --missing and --failover to this table "
     "alone; repeatable", MEMBER(plan.tables), .abbreviations = {"j"}},
    {"only-table", "TABLE", "Leave all other tables, such as those of leases, out of the verdict; "
     "repeatable", MEMBER(plan.only_tables)},
    {"no-failover", "TABLE", "The program, or this table, waits for the Region on purpose; "
     "repeatable", .take = take_no_failover, .optional = true},
    {.help = "The run:", .group = 5},
    {"check", "COMMAND", "A shell command that checks your data in the end. $TIDEMARK_LOST names "
     "the file of the missing writes", MEMBER(plan.check)},
    {"check-timeout", "TIME", "How long it may take (default: 1m)", MEMBER(plan.check_timeout)},
    {"jobs", "N", "Run N outages at once (default: 1)", MEMBER(jobs), .low = 1,
     .high = SERIES_JOBS_MAX, .initial = 1},
    {"repeat", "N", "Run each outage with N seeds, and show its worst run", MEMBER(repeat),
     .low = 1, .high = COMPARISON_REPEAT_MAX, .initial = 1},
    {"json", NULL, "Print the table of outages as JSON", MEMBER(json)},
    {"sandbox", NULL, SANDBOX_HELP, MEMBER(sandbox)},
    {"allow-port", "PORT", SANDBOX_PORT_HELP, MEMBER(allowed_ports)},
    {"units", "trace", "Count each trace id as a unit of work", MEMBER(plan.units)},
    {"print", NULL, "Only print the scenario, for `tidemark chaos run`", MEMBER(print),
     .abbreviations = {"p"}},
    {"seed", "N", "The seed of jitter, and the program's TIDEMARK_SEED (default: 1)",
     MEMBER(plan.seed), .high = INT64_MAX, .initial = 1, .letter = 's', .abbreviations = {"se"}},
    {"out", "DIR", "Write the reports here (default: runs/drill/TIME)", MEMBER(out), .letter = 'o',
     .abbreviations = {"o", "ou"}},
    {PUBLISH_TITLE_OPTION, MEMBER(publish.title)},
    {PUBLISH_MARKDOWN_OPTION, MEMBER(publish.markdown)},
    {PUBLISH_NO_VALUES_OPTION, MEMBER(publish.no_values)},
    {"quiet", NULL, "Print no progress", MEMBER(quiet), .letter = 'q'},
    {0},
};
// clang-format on

#define USAGE_OF_ALL "--outages all --tables FILE -- PROGRAM..."
#define USAGE_OF_ONE "--lose REGION --for TIME -- PROGRAM..."

static const char *write_help(struct buf *to)
{
    buf_append_text(
        to,
        "Runs your program on a cluster of its own, lets one Region fail, and reports the "
        "failover time and the missing writes. Without --outages, the Region crashes.\vOutages:\n");
    for (size_t i = 0; i < DRILL_OUTAGE_COUNT; i++)
        option_list_command(drill_outages[i].row.name, drill_outages[i].row.about, to);
    buf_append_text(
        to, "\nThe program works until it gets SIGTERM, and may report its operations in the file "
            "$TIDEMARK_OPERATIONS. Without --cluster or --tables, it "
            "makes its tables. It finds a service at TIDEMARK_SERVICE_URL, and the cluster "
            "at AWS_ENDPOINT_URL_DYNAMODB. An older SDK ignores that variable: use "
            "--sandbox, or pass it the value as its endpoint.\n\n"
            "Exit code: 0 pass, 1 wrong data, strays or a crash of the program, 2 not "
            "understood or an error of the run, 3 unknown, 4 too slow.");
    return buf_text(to);
}

/* ---- Options ---- */

/* Prints a refusal, and is false. A function that fills `error` leaves the code to its caller. */
#define refuse(refusal, ...) (terminal_refuse(refusal, __VA_ARGS__), false)

static bool check_time(const char *option, const char *time, struct buf *error)
{
    uint64_t ns;
    return time == NULL || (value_time(bytes_text(time), &ns) && ns > 0) ||
           text_fail(error, "--%s: expected a time above 0, such as 5s or 500ms", option);
}

static const struct drill_outage *outage_of(const struct row_outage *row)
{
    return container_of(row, const struct drill_outage, row);
}

static bool read_outages(struct arguments *arguments)
{
    const struct drill_plan *plan = &arguments->plan;
    uint32_t chosen =
        plan->outages != NULL ? 0 : 1U << (plan->disk ? DRILL_DESTROYED : DRILL_CRASH);
    char *names cleanup(text_release) = plan->outages != NULL ? xstrdup(plan->outages) : NULL;
    if (names == NULL && (arguments->jobs > 1 || arguments->repeat > 1))
        return refuse(REFUSAL_CONFLICTING_OPTIONS, "--jobs and --repeat need --outages");
    if (names != NULL && plan->disk)
        return refuse(REFUSAL_CONFLICTING_OPTIONS,
                      "leave out --disk: it is the outage `destroyed`");
    for (char *rest = names, *name; (name = strsep(&rest, ",")) != NULL;) {
        uint32_t named = 0;
        for (uint32_t i = 0; i < DRILL_OUTAGE_COUNT; i++)
            named |=
                (uint32_t)(strcmp(name, "all") == 0 || strcmp(name, drill_outages[i].row.name) == 0)
                << i;
        chosen |= named;
        if (named != 0)
            continue;
        struct buf all cleanup(buf_deinit) = {0};
        for (uint32_t i = 0; i < DRILL_OUTAGE_COUNT; i++)
            buf_printf(&all, "%s%s", i > 0 ? "," : "", drill_outages[i].row.name);
        return refuse(REFUSAL_NO_SUCH_OUTAGE,
                      "--outages: there is no outage '%s'; expected all, or some of %s", name,
                      buf_text(&all));
    }
    for (uint32_t i = 0; i < DRILL_OUTAGE_COUNT; i++)
        if (chosen >> i & 1)
            arguments->outages[arguments->outage_count++] = &drill_outages[i].row;
    return true;
}

static bool check_times(const struct drill_plan *plan, struct buf *error)
{
    return check_time("for", plan->down, error) && check_time("before", plan->before, error) &&
           check_time("after", plan->after, error) &&
           check_time("check-timeout", plan->check_timeout, error);
}

static bool read_arguments(int argc, char **argv, struct arguments *arguments, struct buf *error)
{
    struct drill_plan *plan = &arguments->plan;
    struct option_words words;
    struct buf help cleanup(buf_deinit) = {0};
    const struct option_command command = {
        "tidemark drill", options, USAGE_OF_ALL "\n" USAGE_OF_ONE, .help = write_help(&help)};
    int ours = 1;
    while (ours < argc && strcmp(argv[ours], "--") != 0)
        ours++;
    option_parse(&command, ours, argv, arguments, &words);
    if (words.count > 0 || ours + 1 >= argc ||
        (plan->outages == NULL && (plan->region == NULL || plan->down == NULL)))
        return refuse(REFUSAL_BAD_USAGE,
                      "expected tidemark drill " USAGE_OF_ALL "\nor tidemark drill " USAGE_OF_ONE);
    json_t *check_text cleanup(json_release) = json_string(plan->check);
    if (plan->check != NULL && json_string_length(check_text) == 0)
        return text_fail(error, "--check: expected a command in UTF-8");
    for (int i = ours + 1; i < argc; i++) {
        if (json_array_append_new(plan->program, json_string(argv[i])) != 0)
            return text_fail(error, "word %d of the program is not UTF-8", i - ours);
    }
    if (arguments->cluster_file != NULL && arguments->homes != NULL)
        return refuse(REFUSAL_CONFLICTING_OPTIONS,
                      "--cluster has the rules too: leave out --homes and --config");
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
    return read_outages(arguments) &&
           thresholds_read(arguments->thresholds, &plan->thresholds, error) &&
           check_times(plan, error);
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
    if ((arguments->services != NULL || arguments->plan.outages != NULL) &&
        arguments->cluster.control == NULL)
        return true;
    bool good = true;
    for (size_t i = 0; i < array_len(routes) && good; i++) {
        json_t *answer cleanup(json_release) =
            command_fetch(&arguments->cluster, "GET", routes[i].path, "");
        if (answer == NULL)
            buf_append_text(error, "without --outages, a drill takes its settings from a running "
                                   "cluster, or from --cluster FILE");
        good = answer != NULL && routes[i].take(answer, config, error);
    }
    return good;
}

#define CLUSTER_KEYS "witness|auto_scaling|peer_tls|dax|kinesis|functions"

/* Lists the keys that --homes leaves out. Without a service, the program makes its own tables. */
static const char *omitted_keys(const struct arguments *given, const struct config *config)
{
    return given->cluster_file != NULL || given->plan.outages != NULL ? ""
           : config->service.settings.regions != 0 || given->sources.items != NULL ||
                   given->sources.parameters != NULL
               ? CLUSTER_KEYS
           : given->sources.tables != NULL ? CLUSTER_KEYS "|items|parameters"
                                           : CLUSTER_KEYS "|items|parameters|tables";
}

static bool has_given_regions(const struct arguments *given, const struct config *config)
{
    for (uint32_t i = 0; i < config_table_count; i++)
        if (config->file_keys >> i & 1 && strcmp(config_table[i].key, "regions") == 0)
            return true;
    return given->regions != NULL || (given->plan.file == NULL && given->cluster.control != NULL);
}

static bool apply_options(struct arguments *given, struct config *config, struct buf *error)
{
    struct drill_plan *plan = &given->plan;
    config->realistic |= given->realistic || plan->outages != NULL;
    config->sandbox |= given->sandbox;
    sources_override(&config->sources, &given->sources);
    bool has_tables =
        plan->outages != NULL || given->cluster_file != NULL || given->sources.tables != NULL;
    return (given->regions == NULL || config_set(config, "regions", given->regions, error)) &&
           (!has_tables ||
            drill_fit_tables(plan, plan->outages != NULL && !has_given_regions(given, config),
                             config)) &&
           (given->health == NULL || config_set_health(config, given->health, error)) &&
           (given->routing == NULL || config_set_routing(config, given->routing, error)) &&
           (given->allowed_ports == NULL ||
            config_set_allowed_ports(config, given->allowed_ports, error)) &&
           config_set_services(config, given->services, error) &&
           config_read_service(config, error);
}

/* ---- The run ---- */

static bool find_lost(const char *name, const struct config *config, uint16_t *ret)
{
    struct buf names cleanup(buf_deinit) = {0};
    *ret = region_id_find(bytes_text(name));
    if ((config_region_set(config) & home_region_bit(*ret)) != 0)
        return true;
    for (uint32_t i = 0; i < config->region_count; i++)
        buf_printf(&names, "%s %s", i == 0 ? "" : ",", region_id_name(config->regions[i]));
    return refuse(REFUSAL_NO_SUCH_REGION, "--lose: expected one of%s", buf_text(&names));
}

static bool may_be_home(const struct config *config, uint16_t region)
{
    uint64_t homes = 0;
    json_each_member(table, set, config->homes)
        homes |= home_json_homes(set, config_region_set(config));
    return (homes & home_region_bit(region)) != 0;
}

/* Refuses a threshold that no chosen outage judges, because it could not fail the drill. */
static bool check_judged(const struct arguments *arguments, enum scenario_metric metric)
{
    struct buf names cleanup(buf_deinit) = {0};
    for (uint32_t i = 0; i < arguments->outage_count; i++)
        if (drill_judges(outage_of(arguments->outages[i]), metric))
            return true;
    for (uint32_t i = 0, count = 0; i < DRILL_OUTAGE_COUNT; i++)
        if (drill_judges(&drill_outages[i], metric))
            buf_printf(&names, "%s %s", count++ > 0 ? "," : "", drill_outages[i].row.name);
    return refuse(REFUSAL_THRESHOLD_NOT_JUDGED,
                  "--%s judges none of these outages: leave it out, or add one of%s",
                  scenario_metric_info(metric)->option, buf_text(&names));
}

static bool check_thresholds(const struct arguments *arguments, const struct config *config)
{
    const struct drill_plan *plan = &arguments->plan;
    if (plan->routed && json_object_size(config->homes) == 0)
        return refuse(REFUSAL_NO_HOME_RULES, "--routed needs home rules: add --cluster FILE");
    for (uint32_t i = 0; i < plan->thresholds.count; i++) {
        enum scenario_metric metric = plan->thresholds.at[i].metric;
        const char *option = scenario_metric_info(metric)->option;
        if (!plan->of_home && (metric == METRIC_TAKEOVER || metric == METRIC_FAILBACK))
            return refuse(
                REFUSAL_NO_HOME_RULES,
                "--%s needs a rule that gives items their home in %s: add --cluster FILE, or "
                "judge the service with --user-outage and --both-wrote",
                option, plan->region);
        if (metric == METRIC_STRAYS && json_object_size(config->homes) == 0 &&
            config->service.settings.regions == 0)
            return refuse(REFUSAL_NO_HOME_RULES, "--strays needs home rules: add --cluster FILE");
        if (config->service.settings.regions == 0 &&
            (metric == METRIC_USER_OUTAGE || metric == METRIC_BOTH_WROTE))
            return refuse(REFUSAL_NO_SERVICE, "--%s needs --service", option);
        if (!check_judged(arguments, metric))
            return false;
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

static void write_scenario(void *plan, const struct row_outage *outage, uint64_t seed,
                           struct buf *to)
{
    drill_write_scenario(plan, outage_of(outage), seed, to);
}

static json_t *settings_of(const struct drill_plan *plan)
{
    struct buf words cleanup(buf_deinit) = {0};
    for (uint32_t i = 0; i < plan->thresholds.count; i++)
        buf_printf(&words, " --%s %s", scenario_metric_info(plan->thresholds.at[i].metric)->option,
                   plan->thresholds.at[i].value);
    buf_printf(&words, "%s%s", plan->routed ? " --routed" : "",
               plan->no_failover ? " --no-failover" : "");
    json_each(table, plan->no_failover_tables)
        buf_printf(&words, " --no-failover=%s", json_string_value(table));
    json_each(table, plan->tables)
        buf_printf(&words, " --judge %s", json_string_value(table));
    json_each(table, plan->only_tables)
        buf_printf(&words, " --only-table %s", json_string_value(table));
    return json_pack("{ss,ss,ss,ss,ss,so}", "lose", plan->region, "before", plan->before, "for",
                     plan->down, "after", plan->after, "thresholds",
                     buf_text(&words) + (words.len > 0), "seed",
                     json_sprintf("%llu", (unsigned long long)plan->seed));
}

/* Prints `error` as a refusal. It is empty if the refusal has been printed already. */
static enum outcome_exit refuse_with(enum refusal refusal, struct buf *error)
{
    if (error->len > 0)
        terminal_refuse(refusal, "%s", buf_text(error));
    buf_reset(error);
    return OUTCOME_HARNESS;
}

static enum outcome_exit play_all(struct arguments *arguments, const char *directory,
                                  struct buf *error)
{
    json_t *settings cleanup(json_release) = settings_of(&arguments->plan);
    const struct series_options series = {
        .outages = arguments->outages,
        .outage_count = arguments->outage_count,
        .repeat = (uint32_t)arguments->repeat,
        .jobs = (uint32_t)arguments->jobs,
        .seed = arguments->plan.seed,
        .write_scenario = write_scenario,
        .context = &arguments->plan,
        .settings = settings,
        .run_ns = drill_length_ns(&arguments->plan,
                                  outage_of(arguments->outages[arguments->outage_count - 1])),
        .warning = arguments->warning,
        .directory = directory,
        .publish = arguments->publish,
        .quiet = arguments->quiet,
        .json = arguments->json};
    enum outcome_exit exit = series_run(&series, error);
    refuse_with(REFUSAL_CANNOT_WRITE, error);
    return exit;
}

static enum outcome_exit play(struct arguments *arguments, struct scenario *scenario,
                              struct bytes written, struct buf *error)
{
    if (arguments->plan.outages != NULL && !run_check_tables(scenario, error))
        return refuse_with(REFUSAL_BAD_FILE, error);
    char *directory cleanup(text_release) =
        arguments->out != NULL ? xstrdup(arguments->out) : run_retention_add("drill", error);
    if (directory == NULL)
        return refuse_with(REFUSAL_CANNOT_WRITE, error);
    if (arguments->plan.outages != NULL)
        return play_all(arguments, directory, error);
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
    if (!arguments->quiet)
        printf("the drill takes about %s\n",
               series_length_text(drill_length_ns(&arguments->plan, outage_of(*arguments->outages)))
                   .text);
    enum outcome_exit exit = run_scenario(&run);
    if (arguments->warning != NULL)
        fprintf(stderr, "warning: %s\n", arguments->warning);
    return exit;
}

static enum outcome_exit drill(struct arguments *arguments, struct buf *error)
{
    struct config config cleanup(config_deinit);
    struct scenario scenario cleanup(scenario_deinit);
    struct buf written cleanup(buf_deinit) = {0};
    struct drill_plan *plan = &arguments->plan;
    uint16_t lost;
    config_init(&config);
    config.only_regions = arguments->cluster_file == NULL && plan->outages == NULL;
    scenario_init(&scenario);
    if (!publish_prepare(&arguments->publish) || !read_settings(arguments, &config, error) ||
        !apply_options(arguments, &config, error) || !find_lost(plan->region, &config, &lost))
        return refuse_with(REFUSAL_BAD_SETTING, error);
    drill_fit_times(plan, &config.service.settings);
    plan->of_home = may_be_home(&config, lost);
    if (!plan->of_home && json_object_size(config.homes) > 0 &&
        config.service.settings.regions == 0) {
        terminal_refuse(REFUSAL_NO_HOME_RULES,
                        "unknown: no rule gives an item its home in %s; see `tidemark home --help`",
                        region_id_name(lost));
        return OUTCOME_UNKNOWN;
    }
    if (!check_thresholds(arguments, &config))
        return OUTCOME_HARNESS;
    const struct config_omission omission = {omitted_keys(arguments, &config),
                                             "--cluster FILE takes such keys too"};
    plan->parts = config_to_scenario(&config, omission, plan->file);
    json_each_member(table, set, json_object_get(plan->parts, "homes"))
        if (plan->mode != NULL)
            json_object_set_new(set, "mode", json_string(plan->mode));
    write_scenario(plan, arguments->outages[0], plan->seed, &written);
    if (!scenario_read(&scenario, "the drill's scenario", buf_view(&written), error))
        return refuse_with(REFUSAL_BAD_SETTING, error);
    /* Check this last, so that --json shows the code of any other mistake. */
    if (arguments->json && plan->outages == NULL) {
        terminal_refuse(REFUSAL_CONFLICTING_OPTIONS, "--json needs --outages");
        return OUTCOME_HARNESS;
    }
    if (!arguments->print) {
        note_short_after(plan, &config, lost);
        drill_note_short_outage(plan, &config.service.settings);
        arguments->warning = drill_routing_warning_new(plan, &config.service);
        return play(arguments, &scenario, buf_view(&written), error);
    }
    for (uint32_t i = 1; i < arguments->outage_count; i++) {
        buf_append_text(&written, "---\n");
        write_scenario(plan, arguments->outages[i], plan->seed, &written);
    }
    command_print_text(&written);
    return OUTCOME_PASS;
}

int drill_command(int argc, char **argv)
{
    struct arguments arguments = {.plan = {.before = "5s", .program = json_array()}};
    struct buf error cleanup(buf_deinit) = {0};
    enum outcome_exit code = read_arguments(argc, argv, &arguments, &error)
                                 ? drill(&arguments, &error)
                                 : refuse_with(REFUSAL_BAD_VALUE, &error);
    free(arguments.plan.outages);
    json_decref(arguments.plan.parts);
    json_decref(arguments.plan.program);
    json_decref(arguments.plan.tables);
    json_decref(arguments.thresholds);
    json_decref(arguments.plan.no_failover_tables);
    json_decref(arguments.plan.only_tables);
    json_decref(arguments.services);
    free(arguments.routing);
    free(arguments.warning);
    free(arguments.allowed_ports);
    sources_deinit(&arguments.sources);
    return (int)code;
}
