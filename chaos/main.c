/* SPDX-License-Identifier: Apache-2.0 */
/* The command `tidemark`: takes its words and options apart, and hands over. Options may stand
 * anywhere. */

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "chaos/base/os/option.h"
#include "chaos/base/os/terminal.h"
#include "chaos/base/os/variables.h"
#include "chaos/cli/access_command.h"
#include "chaos/cli/chaos_command.h"
#include "chaos/cli/command.h"
#include "chaos/cli/diff_command.h"
#include "chaos/cli/drill.h"
#include "chaos/cli/help.h"
#include "chaos/cli/homes_command.h"
#include "chaos/cli/life_command.h"
#include "chaos/cli/move_command.h"
#include "chaos/cli/positions_command.h"
#include "chaos/cli/sim_command.h"
#include "chaos/cli/tables_command.h"
#include "chaos/cli/time_command.h"
#include "chaos/cli/up.h"
#include "chaos/cli/verb.h"
#include "chaos/live/config/config.h"
#include "chaos/live/control/forget.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/plant.h"

enum option_key {
    KEY_CONTROL = 'c',
    KEY_JSON = 'j',
    KEY_REGIONS = 'r',
    KEY_PORT = 'p',
    KEY_DATA = 'd',
    KEY_WITNESS = 256,
    KEY_ONLY_REGIONS,
    KEY_RESTART_CRASHED,
    KEY_DURABILITY,
    KEY_CLOCK,
    KEY_LISTEN,
    KEY_CONFIG,
    KEY_SEED,
    KEY_TRANSITIONS,
    KEY_LOG_LEVEL,
    KEY_MRSC_CONFLICT,
    KEY_LIMITS,
    KEY_JOURNAL,
    KEY_AUTH,
    KEY_S3,
    KEY_STORE,
    KEY_STORE_NAME,
    KEY_BASELINE,
    KEY_ALLOW_HOST,
    KEY_TLS,
    KEY_PEER_TLS,
    KEY_DETACH,
    KEY_WITH_PARENT,
    KEY_TABLES,
    KEY_ITEMS,
    KEY_PARAMETERS,
    KEY_SINCE,
    KEY_OUT,
    KEY_DISCARD,
    KEY_EMPTY,
    KEY_MISSING,
    KEY_TABLE,
    KEY_ERROR,
    KEY_OPERATIONS,
    KEY_PERCENT,
    KEY_REASON,
    KEY_INDEX,
    KEY_PARTITION_KEY,
    KEY_CAPACITY,
};

/* `up` reads its file first, whatever the order of the options. */
struct arguments {
    bool json, missing, discard, empty;
    const char *since, *out;
    const char *control, *regions, *port, *data, *witness, *durability, *clock, *listen, *config,
        *seed, *log_level, *mrsc_conflict, *limits, *journal, *table;
    const char *error, *operations, *percent;
    const char *reason, *index, *key, *capacity;
    const char *auth, *transitions, *s3;
    json_t *store;
    const char *store_name, *baseline;
    char *allow_host;
    const char *tls;
    bool peer_tls;
    bool detach, with_parent, only_regions, restart_crashed;
    struct table_sources sources;
};

static const struct argp_option options[] = {
    {NULL, 0, NULL, 0, "For every command:", 1},
    {"control", KEY_CONTROL, "URL", 0,
     "The cluster's control API, HOST:PORT or http://HOST:PORT (default: $TIDEMARK_CONTROL, else "
     "127.0.0.1:8474). up listens there, with the console; port 0 takes a free one",
     1},
    {"json", KEY_JSON, NULL, 0, "Print JSON", 1},
    {NULL, 0, NULL, 0, "For conflicts and api:", 4},
    {"table", KEY_TABLE, "NAME", 0, "Only this table", 4},
    {"missing", KEY_MISSING, NULL, 0,
     "For conflicts: only the overwritten writes that are missing from their item", 4},
    {NULL, 0, NULL, 0, "For api:", 5},
    {"error", KEY_ERROR, "NAME", 0,
     "The error to answer with (default: InternalServerError; for throttle, "
     "ProvisionedThroughputExceededException)",
     5},
    {"operations", KEY_OPERATIONS, "A,B", 0, "Only these operations, such as PutItem,Query", 5},
    {"percent", KEY_PERCENT, "N", 0,
     "The share of the requests, or of a batch's keys (default: 100)", 5},
    {"reason", KEY_REASON, "NAME", 0,
     "Throttle for one of AWS's sixteen reasons, such as TableWriteKeyRangeThroughputExceeded", 5},
    {"index", KEY_INDEX, "NAME", 0, "Throttle only this global secondary index", 5},
    {"key", KEY_PARTITION_KEY, "VALUE", 0,
     "Throttle only this partition key of the table or the index; binary in base64", 5},
    {NULL, 0, NULL, 0, "For up and region restart:", 3},
    {"discard-damaged-store", KEY_DISCARD, NULL, 0,
     "If a region's store is damaged, set it aside and start empty", 3},
    {"empty", KEY_EMPTY, NULL, 0,
     "For region restart: set the data of a forgotten region aside and start it anew", 3},
    {NULL, 0, NULL, 0, "For report:", 9},
    {"since", KEY_SINCE, "TIME", 0,
     "Judge only the last 90s, 10m, 2h (default: since up was started)", 9},
    {"out", KEY_OUT, "FILE", 0,
     "Where the page goes (default: " COMMAND_REPORT_FILE "; with --json: nowhere)", 9},
    {NULL, 0, NULL, 0, "For up:", HELP_UP},
    {"regions", KEY_REGIONS, "A,B,C", 0,
     "The regions that start at once (default: us-east-1,eu-west-1,ap-northeast-1); any other "
     "starts when a request names it",
     HELP_UP},
    {"only-regions", KEY_ONLY_REGIONS, NULL, 0, "Start no region beyond --regions and --witness",
     HELP_UP},
    {"restart-crashed", KEY_RESTART_CRASHED, NULL, 0,
     "Start a region again that has crashed, after 1 s to 1 minute", HELP_UP},
    {"port", KEY_PORT, "PORT", 0,
     "The front door's port (default: 8000); the regions take the ports that follow; 0 takes free "
     "ports",
     HELP_UP},
    {"listen", KEY_LISTEN, "IP", 0,
     "The address of the front door and the regions (default: 127.0.0.1)", HELP_UP},
    {"data", KEY_DATA, "DIR", 0,
     "Keep the data here (default: a temporary directory, removed at the end)", HELP_UP},
    {"store", KEY_STORE, "[REGION=]URL", 0,
     "Keep the rows of all regions, or of this one, in PostgreSQL: postgresql://USER@HOST/DATABASE "
     "without a password; repeatable (default: LevelDB in --data)",
     HELP_UP},
    {"store-name", KEY_STORE_NAME, "NAME", 0,
     "With --store: a region's schema is NAME_us_east_1 (default: tidemark)", HELP_UP},
    {"baseline", KEY_BASELINE, "on|off", 0,
     "off: refuse `tidemark reset`, and keep no copy of the data for it (default: on)", HELP_UP},
    {"s3", KEY_S3, "DIR", 0, "Stands for S3, with a folder for each bucket (default: DATA/s3)",
     HELP_UP},
    {"durability", KEY_DURABILITY, "fsync|os", 0,
     "An acknowledged write survives a power loss (default), or only the death of the process",
     HELP_UP},
    {"clock", KEY_CLOCK, "hybrid|wall", 0, "The clock that orders writes (default: hybrid)",
     HELP_UP},
    {"capacity", KEY_CAPACITY, "off|declared", 0,
     "declared: throttle requests beyond a table's throughput, as AWS does (default: off)",
     HELP_UP},
    {"transitions", KEY_TRANSITIONS, "instant|real|xN", 0,
     "Tables change state at once (default), as on AWS, or N times as fast", HELP_UP},
    {"log-level", KEY_LOG_LEVEL, "LEVEL", 0,
     "The level of the regions' log on stderr: debug, info, warn (default) or error", HELP_UP},
    {"seed", KEY_SEED, "N", 0, "The seed of the links' jitter and toxicity (default: 1)", HELP_UP},
    {"witness", KEY_WITNESS, "R[,R...]", 0,
     "Regions that hold witnesses of strong tables and nothing else; none of --regions", HELP_UP},
    {"mrsc-conflict", KEY_MRSC_CONFLICT, "aws|serialize", 0,
     "Strong tables: refuse a write of an item that another region is modifying, as AWS does "
     "(default), or let it wait its turn",
     HELP_UP},
    {"limits", KEY_LIMITS, "NAME=N[,...]", 0, "Limits of every region, such as ttl-delay-ms=5000",
     HELP_UP},
    {"journal", KEY_JOURNAL, "SIZE|off", 0,
     "How much of the newest requests the front door records, in DATA/journal (default: 256MiB)",
     HELP_UP},
    {"auth", KEY_AUTH, "FILE", 0,
     "Verify signatures, and apply IAM policies, by the users of this JSON file (default: any "
     "credentials may do anything)",
     HELP_UP},
    {"allow-host", KEY_ALLOW_HOST, "NAME[,...]", 0,
     "Further host names of the control API and of --tls auto, such as a container's", HELP_UP},
    {"tls", KEY_TLS, "auto|DIR|off", 0,
     "TLS for clients, with a certificate that up makes, or with DIR/tls.crt and DIR/tls.key",
     HELP_UP},
    {"peer-tls", KEY_PEER_TLS, NULL, 0, "Mutual TLS between the regions", HELP_UP},
    {"tables", KEY_TABLES, "PATH", 0,
     "Make the tables of this file or folder; repeatable; `tidemark help tables` tells the forms",
     HELP_UP},
    {"items", KEY_ITEMS, "TABLE=PATH", 0,
     "The items of such a table, in a file or the folder of an export; repeatable", HELP_UP},
    {"parameters", KEY_PARAMETERS, "NAME=VALUE", 0,
     "A parameter of the CloudFormation templates; repeatable", HELP_UP},
    {"detach", KEY_DETACH, NULL, 0, "Return when the cluster is ready; `tidemark stop` ends it",
     HELP_UP},
    {"with-parent", KEY_WITH_PARENT, NULL, 0, "End when the process that started this one ends",
     HELP_UP},
    {"config", KEY_CONFIG, "FILE", 0,
     "Read settings and link delays from this YAML file; options win", HELP_UP},
    /* Release 0.1.0 took these abbreviations. Later options would make them ambiguous. */
    {"j", KEY_JSON, NULL, OPTION_HIDDEN, NULL, 0},
    {"p", KEY_PORT, "X", OPTION_HIDDEN, NULL, 0},
    {"r", KEY_REGIONS, "X", OPTION_HIDDEN, NULL, 0},
    {"re", KEY_REGIONS, "X", OPTION_HIDDEN, NULL, 0},
    {"li", KEY_LISTEN, "X", OPTION_HIDDEN, NULL, 0},
    {"s", KEY_SEED, "X", OPTION_HIDDEN, NULL, 0},
    {"m", KEY_MRSC_CONFLICT, "X", OPTION_HIDDEN, NULL, 0},
    {"w", KEY_WITNESS, "X", OPTION_HIDDEN, NULL, 0},
    {"wi", KEY_WITNESS, "X", OPTION_HIDDEN, NULL, 0},
    {"wit", KEY_WITNESS, "X", OPTION_HIDDEN, NULL, 0},
    {0},
};

#define TEXT(key, member)                                                                          \
    {                                                                                              \
        key, OPTION_TEXT, offsetof(struct arguments, member), 0, 0, NULL                           \
    }
#define TRUTH(key, member)                                                                         \
    {                                                                                              \
        key, OPTION_TRUTH, offsetof(struct arguments, member), 0, 0, NULL                          \
    }
static const struct option_slot slots[] = {
    TEXT(KEY_CONTROL, control),
    TRUTH(KEY_JSON, json),
    TEXT(KEY_REGIONS, regions),
    TRUTH(KEY_ONLY_REGIONS, only_regions),
    TRUTH(KEY_RESTART_CRASHED, restart_crashed),
    TEXT(KEY_PORT, port),
    TEXT(KEY_DATA, data),
    {KEY_STORE, OPTION_URLS, .offset = offsetof(struct arguments, store)},
    TEXT(KEY_STORE_NAME, store_name),
    TEXT(KEY_BASELINE, baseline),
    TEXT(KEY_S3, s3),
    TEXT(KEY_WITNESS, witness),
    TEXT(KEY_DURABILITY, durability),
    TEXT(KEY_CLOCK, clock),
    TEXT(KEY_LISTEN, listen),
    TEXT(KEY_CONFIG, config),
    TEXT(KEY_SEED, seed),
    TEXT(KEY_TRANSITIONS, transitions),
    TEXT(KEY_LOG_LEVEL, log_level),
    TEXT(KEY_MRSC_CONFLICT, mrsc_conflict),
    TEXT(KEY_LIMITS, limits),
    TEXT(KEY_JOURNAL, journal),
    TEXT(KEY_AUTH, auth),
    {KEY_ALLOW_HOST, OPTION_LIST, .offset = offsetof(struct arguments, allow_host)},
    {KEY_TABLES, OPTION_ARRAY, .offset = offsetof(struct arguments, sources.tables)},
    {KEY_ITEMS, OPTION_ARRAY, .offset = offsetof(struct arguments, sources.items)},
    {KEY_PARAMETERS, OPTION_ARRAY, .offset = offsetof(struct arguments, sources.parameters)},
    TEXT(KEY_TLS, tls),
    TRUTH(KEY_PEER_TLS, peer_tls),
    TRUTH(KEY_DETACH, detach),
    TRUTH(KEY_WITH_PARENT, with_parent),
    TEXT(KEY_SINCE, since),
    TEXT(KEY_OUT, out),
    TRUTH(KEY_DISCARD, discard),
    TRUTH(KEY_EMPTY, empty),
    TRUTH(KEY_MISSING, missing),
    TEXT(KEY_TABLE, table),
    TEXT(KEY_ERROR, error),
    TEXT(KEY_OPERATIONS, operations),
    TEXT(KEY_PERCENT, percent),
    TEXT(KEY_REASON, reason),
    TEXT(KEY_INDEX, index),
    TEXT(KEY_PARTITION_KEY, key),
    TEXT(KEY_CAPACITY, capacity),
};

static const struct option_command tidemark = {"tidemark",       options,   slots,
                                               array_len(slots), "COMMAND", help_commands};

/* The commands of chaos/cli/verb.h. */
static const struct {
    const char *name, *second;
    int (*run)(int argc, char **argv);
} verbs[] = {
    {"home", "move", move_command},
    {"region", "forget", forget_command},
    {"home", NULL, homes_command},
    {"strays", NULL, homes_command},
    {"wait", NULL, positions_command_wait},
    {"rpo", NULL, positions_command_rpo},
    {"clock", NULL, time_command_clock},
    {"ttl", NULL, time_command_ttl},
    {"health", NULL, life_command_health},
    {"stop", NULL, life_command_stop},
    {"tables", NULL, tables_command},
    {"diff", NULL, diff_command},
    {"reset", NULL, life_command_reset},
    {"merge", NULL, simulate_merge_command},
    {"keys", NULL, keys_command},
    {"access", "check", access_command_check},
    {"access", "watch", access_command_watch},
    {"access", NULL, access_command},
};

/* http://HOST:PORT is a form for clients; a server listens on HOST:PORT. */
static bool set_control(struct config *config, const char *control, struct buf *error)
{
    static const char scheme[] = "http://";
    bool has = strncmp(control, scheme, sizeof(scheme) - 1) == 0;
    return config_set_control(config, has ? control + sizeof(scheme) - 1 : control, error);
}

static bool configure(struct config *config, struct arguments *arguments, struct buf *error)
{
    static const char prefix[] = "TIDEMARK_UP_";
    struct argp_option own[OPTION_ROWS_MAX];
    const struct option_command up =
        option_narrow(&tidemark, option_find_topic(help_topics, "up"), own);
    if (!variables_take(&up, prefix, arguments, error))
        return false;
    const struct {
        int key;
        const char *value;
        bool (*set)(struct config *, const char *, struct buf *);
    } settings[] = {
        {KEY_WITNESS, arguments->witness, config_set_witness},
        {KEY_REGIONS, arguments->regions, config_set_regions},
        {KEY_PORT, arguments->port, config_set_port},
        {KEY_CONTROL, arguments->control, set_control},
        {KEY_ALLOW_HOST, arguments->allow_host, config_set_allow_host},
        {KEY_TLS, arguments->tls, config_set_tls},
        {KEY_STORE_NAME, arguments->store_name, config_set_store_name},
        {KEY_BASELINE, arguments->baseline, config_set_baseline},
        {KEY_S3, arguments->s3, config_set_s3},
        {KEY_LISTEN, arguments->listen, config_set_listen},
        {KEY_DURABILITY, arguments->durability, config_set_durability},
        {KEY_CLOCK, arguments->clock, config_set_clock},
        {KEY_CAPACITY, arguments->capacity, config_set_capacity},
        {KEY_LOG_LEVEL, arguments->log_level, config_set_log_level},
        {KEY_TRANSITIONS, arguments->transitions, config_set_transitions},
        {KEY_SEED, arguments->seed, config_set_seed},
        {KEY_MRSC_CONFLICT, arguments->mrsc_conflict, config_set_mrsc_conflict},
        {KEY_LIMITS, arguments->limits, config_set_limits},
        {KEY_JOURNAL, arguments->journal, config_set_journal},
        {KEY_AUTH, arguments->auth, config_set_auth},
    };
    if (arguments->config != NULL && !config_load(config, arguments->config, error))
        return false;
    for (size_t i = 0; i < array_len(settings); i++) {
        struct buf reason cleanup(buf_deinit) = {0};
        if (settings[i].value == NULL || settings[i].set(config, settings[i].value, &reason))
            continue;
        variables_blame(&up, prefix, settings[i].key, settings[i].value, error);
        buf_append(error, reason.at, reason.len);
        return false;
    }
    if (arguments->data != NULL)
        config_set_data(config, arguments->data);
    config->only_regions |= arguments->only_regions;
    config->restart_crashed |= arguments->restart_crashed;
    config->peer_tls |= arguments->peer_tls;
    sources_override(&config->sources, &arguments->sources);
    config->discard_damaged_store = arguments->discard;
    return config_set_stores(config, arguments->store, error) && config_check(config, error) &&
           config_load_users(config, error);
}

static int run_up(struct arguments *arguments, const struct option_words *words)
{
    struct config config;
    struct buf error;
    int exit_code = EXIT_USAGE;
    config_init(&config);
    buf_init(&error);
    if (words->count > 1)
        fprintf(stderr, "tidemark: up takes options only; came '%s'. `tidemark help` lists them.\n",
                words->at[1]);
    else if (arguments->table != NULL)
        fputs("tidemark: up has no option --table: did you mean --tables?\n", stderr);
    else if (arguments->empty)
        fputs("tidemark: --empty is for `tidemark region restart` only\n", stderr);
    else if (!configure(&config, arguments, &error))
        terminal_print_lines(buf_view(&error));
    else
        exit_code = up_run(&config, (struct up_options){arguments->json, arguments->detach,
                                                        arguments->with_parent});
    buf_deinit(&error);
    config_deinit(&config);
    return exit_code;
}

/* `help link` becomes `link --help`, and `chaos help run` becomes `chaos run --help`. */
static void take_help(int argc, char **argv)
{
    static char option[] = "--help";
    if (argc < 3)
        return;
    bool nested = strcmp(argv[1], "chaos") == 0 || strcmp(argv[1], "sim") == 0 ||
                  strcmp(argv[1], "drill") == 0;
    int at = nested ? 2 : 1;
    if (strcmp(argv[at], "help") != 0)
        return;
    /* Only past words: an option could take --help as its value, and the command would run. */
    for (; at + 1 < argc && argv[at + 1][0] != '-'; at++)
        argv[at] = argv[at + 1];
    argv[at] = option;
}

static void arguments_deinit(struct arguments *arguments)
{
    free(arguments->allow_host);
    json_decref(arguments->store);
    sources_deinit(&arguments->sources);
}

static bool refuse_api_options(const struct arguments *arguments)
{
    const char *given = arguments->error || arguments->operations || arguments->percent
                            ? "--error, --operations and --percent"
                        : arguments->reason || arguments->index || arguments->key
                            ? "--reason, --index and --key"
                            : NULL;
    if (given != NULL)
        fprintf(stderr, "tidemark: %s are for `tidemark api` only\n", given);
    return given != NULL;
}

int main(int argc, char **argv)
{
    struct arguments arguments cleanup(arguments_deinit) = {0};
    struct option_words words;
    terminal_begin();
    argp_program_version = "tidemark " TIDEMARK_VERSION;
#ifdef TIDEMARK_PLANTED /* sim has the option itself */
    if (argc > 1 && strcmp(argv[1], "sim") != 0 && !plant_take(&argc, argv)) {
        fputs("tidemark: --plant: there is no such bug\n", stderr);
        return EXIT_USAGE;
    }
#endif
    take_help(argc, argv);
    if (argc > 1 && strcmp(argv[1], "chaos") == 0) /* it has words and options of its own */
        return chaos_command(argc - 1, argv + 1);
    if (argc > 1 && strcmp(argv[1], "drill") == 0)
        return drill_command(argc - 1, argv + 1);
    if (argc > 1 && strcmp(argv[1], "sim") == 0)
        return simulate_command(argc - 1, argv + 1);
    for (size_t i = 0; i < array_len(verbs); i++)
        if (verb_is(argc, argv, verbs[i].name, verbs[i].second))
            return verbs[i].run(argc, argv);

    option_parse_topics(&tidemark, help_topics, argc, argv, &arguments, &words);
    const char *command = words.count == 0 ? "" : words.at[0];
    if (strcmp(command, "version") == 0) {
        printf(arguments.json ? "{\"version\": \"%s\"}\n" : "tidemark %s\n", TIDEMARK_VERSION);
        return EXIT_DONE;
    }
    if (strcmp(command, "help") == 0 || *command == 0) {
        bool asked = *command != 0;
        option_help(&tidemark, asked ? stdout : stderr);
        return asked ? EXIT_DONE : EXIT_USAGE;
    }
    if (strcmp(command, "api") != 0 && refuse_api_options(&arguments))
        return EXIT_USAGE;
    if (strcmp(command, "report") != 0 && (arguments.since != NULL || arguments.out != NULL)) {
        fputs("tidemark: --since and --out are for `tidemark report` only\n", stderr);
        return EXIT_USAGE;
    }
    if (arguments.missing && strcmp(command, "conflicts") != 0) {
        fputs("tidemark: --missing is for `tidemark conflicts` only\n", stderr);
        return EXIT_USAGE;
    }
    if (strcmp(command, "up") == 0)
        return run_up(&arguments, &words);
    if (arguments.sources.tables || arguments.sources.items || arguments.sources.parameters) {
        fputs("tidemark: --tables, --items and --parameters are for `tidemark up` only; for a "
              "running cluster there is `tidemark tables load`\n",
              stderr);
        return EXIT_USAGE;
    }
    const struct command_options asked = {.control = arguments.control,
                                          .json = arguments.json,
                                          .since = arguments.since,
                                          .out = arguments.out,
                                          .missing = arguments.missing,
                                          .discard_damaged_store = arguments.discard,
                                          .empty = arguments.empty,
                                          .table = arguments.table,
                                          .error = arguments.error,
                                          .operations = arguments.operations,
                                          .percent = arguments.percent,
                                          .reason = arguments.reason,
                                          .index = arguments.index,
                                          .key = arguments.key};
    return command_run(&asked, words.at, words.count);
}
