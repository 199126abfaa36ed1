/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/cluster/config/config_table.h"

#include <stdlib.h>

#include "chaos/base/os/address.h"
#include "chaos/base/os/option.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/value.h"
#include "chaos/history/journal/writer.h"
#include "chaos/scenario/credentials.h"
#include "chaos/scenario/function.h"
#include "chaos/scenario/realistic.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/transitions.h"
#include "conflict/region_id.h"
#include "region/api/store_url.h"

/* ---- Values with a syntax of their own ---- */

static void replace(char **member, const char *text)
{
    free(*member);
    *member = text == NULL ? NULL : xstrdup(text);
}

static bool set_list(uint16_t *list, uint32_t *count, const char *text, struct buf *error)
{
    *count = 0;
    for (const char *at = text;;) {
        size_t len = strcspn(at, ",");
        if (!config_add_region(list, count, bytes_make(at, len), error))
            return false;
        if (at[len] == 0)
            return true;
        at += len + 1;
    }
}

static bool set_regions(struct config *config, const char *text, struct buf *error)
{
    return set_list(config->regions, &config->region_count, text, error);
}

static bool set_witness(struct config *config, const char *text, struct buf *error)
{
    return set_list(config->witnesses, &config->witness_count, text, error);
}

static bool set_replicate(struct config *config, const char *text, struct buf *error)
{
    uint16_t regions[REGION_ID_MAX];
    uint32_t count;
    bool good = set_list(regions, &count, text, error);
    config->sources.replicate = 0;
    for (uint32_t i = 0; i < count; i++)
        config->sources.replicate |= UINT64_C(1) << regions[i];
    return good;
}

static bool set_dax(struct config *config, const char *text, struct buf *error)
{
    uint16_t regions[REGION_ID_MAX];
    uint32_t count = 0;
    memset(config->dax, 0, sizeof(config->dax));
    for (const char *at = text;;) {
        size_t len = strcspn(at, ","), name = strcspn(at, ",=");
        uint64_t port = 0;
        if (!config_add_region(regions, &count, bytes_make(at, name), error))
            return false;
        if (name < len && (!decimal_decode(bytes_make(at + name + 1, len - name - 1), 5, &port) ||
                           port > UINT16_MAX))
            return text_fail(
                error,
                "dax '%.64s' has no port: expected REGION or REGION=PORT, such as us-east-1=8111",
                at);
        config->dax[regions[count - 1]] =
            (struct config_dax){(uint8_t)count, name < len, (uint16_t)port};
        if (at[len] == 0)
            return true;
        at += len + 1;
    }
}

static bool set_control(struct config *config, const char *text, struct buf *error)
{
    struct address address;
    struct sockaddr_storage numeric;
    if (!address_parse(bytes_text(text), &address) || !address_numeric(&address, &numeric))
        return text_fail(
            error, "'%.64s' is no address to listen on: expected IP:PORT, such as 127.0.0.1:8474",
            text);
    char printed[ADDRESS_MAX];
    address_print(&address, printed);
    replace(&config->control, printed);
    return true;
}

static bool set_allow_host(struct config *config, const char *text, struct buf *error)
{
    const char *at = text;
    for (int i = 0; i < CONFIG_HOSTS_MAX; i++) {
        size_t len =
            strspn(at, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_");
        if (len == 0 || len > CONFIG_HOST_BYTES_MAX || (at[len] != 0 && at[len] != ','))
            break;
        if (at[len] == 0) {
            replace(&config->allowed_hosts, text);
            return true;
        }
        at += len + 1;
    }
    return text_fail(error,
                     "'%.64s' is no list of hosts: expected up to %d names without scheme, port or "
                     "wildcard, such as tidemark,db.test",
                     text, CONFIG_HOSTS_MAX);
}

static bool set_allow_origin(struct config *config, const char *text, struct buf *error)
{
    if (!browser_origins_are_valid(text))
        return text_fail(error, "allow-origin '%.64s': expected " BROWSER_ORIGINS_EXPECTED, text);
    replace(&config->allowed_origins, text);
    return true;
}

static bool set_listen(struct config *config, const char *text, struct buf *error)
{
    struct address address = {.port = 0};
    struct sockaddr_storage numeric;
    snprintf(address.host, sizeof(address.host), "%s", text);
    if (!address_numeric(&address, &numeric))
        return text_fail(error,
                         "'%.64s' is no host to listen on: expected an IP address, such as 0.0.0.0",
                         text);
    replace(&config->listen, address_usable_host(text));
    return true;
}

static bool set_transitions(struct config *config, const char *text, struct buf *error)
{
    return transitions_read(text, &config->transitions_speed) ||
           text_fail(error, "transitions '%.64s' is unknown: expected " TRANSITIONS_EXPECTED, text);
}

static bool set_journal(struct config *config, const char *text, struct buf *error)
{
    uint64_t size = 0;
    if (strcmp(text, "off") != 0 &&
        (!value_bytes(bytes_text(text), &size) || size < JOURNAL_RING_BYTES_MIN))
        return text_fail(error,
                         "'%.64s' is no size of the journal: expected off, or at least %dMiB", text,
                         JOURNAL_RING_BYTES_MIN >> 20);
    config->journal_bytes = size;
    return true;
}

/* Whether a text begins with NAME=N; its length up to the next comma. Which names there are, the
 * Regions know. */
static bool is_limit(const char *text, size_t *ret_len)
{
    size_t name = strspn(text, "abcdefghijklmnopqrstuvwxyz-_.");
    size_t digits = text[name] == '=' ? strspn(text + name + 1, "0123456789") : 0;
    *ret_len = name + 1 + digits;
    return name > 0 && digits > 0 && (text[*ret_len] == 0 || text[*ret_len] == ',');
}

static bool set_limits(struct config *config, const char *text, struct buf *error)
{
    size_t len;
    const char *at = text;
    for (int i = 0; i < CONFIG_LIMITS_MAX && is_limit(at, &len); i++, at += len + 1) {
        if (at[len] == 0) {
            replace(&config->limits, text);
            return true;
        }
    }
    return text_fail(
        error, "'%.64s' sets no limits: expected up to %d of NAME=N, such as ttl-delay-ms=5000",
        text, CONFIG_LIMITS_MAX);
}

/* Takes REGION=http://HOST:PORT off the front of a list. REGION_ID_NONE: it is not there. */
static uint16_t take_server(const char **list, struct address *ret)
{
    size_t name_len = strcspn(*list, "=,"), len = strcspn(*list, ",");
    uint16_t region = region_id_find(bytes_make(*list, name_len));
    struct bytes url = bytes_make(*list + name_len, len - name_len);
    *list = (*list)[len] != 0 ? *list + len + 1 : NULL;
    url.len -= url.len > 0 && url.at[url.len - 1] == '/';
    return text_take_prefix(&url, "=http://") && address_parse(url, ret) && ret->port > 0
               ? region
               : REGION_ID_NONE;
}

bool config_find_kinesis(const char *list, uint16_t region, struct address *ret)
{
    while (list != NULL)
        if (take_server(&list, ret) == region)
            return true;
    return false;
}

static bool set_kinesis(struct config *config, const char *text, struct buf *error)
{
    struct address address;
    replace(&config->kinesis, text);
    while (text != NULL) {
        uint16_t region = take_server(&text, &address);
        if (region == REGION_ID_NONE || config_find_kinesis(text, region, &address))
            return text_fail(error, "kinesis: expected REGION=http://HOST:PORT, once for a Region");
    }
    return true;
}

static bool set_account(struct config *config, const char *text, struct buf *error)
{
    replace(&config->account, text);
    return accounts_read(bytes_text(text), &config->accounts) ||
           text_fail(error, "account '%.64s': expected " ACCOUNTS_EXPECTED, text);
}

static bool set_tls(struct config *config, const char *text, struct buf *error)
{
    replace(&config->tls, strcmp(text, "off") == 0 ? NULL : text);
    return *text != 0 || text_fail(error, "tls is empty: expected auto, off or a directory");
}

static bool set_functions(struct config *config, const char *text, struct buf *error)
{
    const char *at = text;
    for (int i = 0; i < FUNCTIONS_MAX; i++) {
        struct function_target target;
        size_t len = strcspn(at, ",");
        if (!function_read(bytes_make(at, len), error, &target))
            return false;
        if (at[len] == 0) {
            replace(&config->functions, text);
            return true;
        }
        at += len + 1;
    }
    return text_fail(error, "function: expected at most %d", FUNCTIONS_MAX);
}

static bool set_store_name(struct config *config, const char *text, struct buf *error)
{
    replace(&config->store.name, text);
    return store_name_check(text, error);
}

#define SWITCH_REFUSAL "expected true or false, but this is '%.64s'"

static bool set_allow_reset(struct config *config, const char *text, struct buf *error)
{
    bool allowed;
    if (!value_bool(bytes_text(text), &allowed))
        return text_fail(error, SWITCH_REFUSAL, text);
    config->resets = allowed ? RESETS_ALLOWED : RESETS_FORBIDDEN;
    return true;
}

/* ---- The table ---- */

// clang-format off
#define MEMBER(member)                                                                             \
    .type = _Generic(((struct config *)NULL)->member, char *: CONFIG_TEXT,                         \
                     const char *: CONFIG_WORD, bool: CONFIG_BOOL, unsigned: CONFIG_ENUM,          \
                     uint16_t: CONFIG_U16, uint64_t: CONFIG_U64),                                  \
    .offset = offsetof(struct config, member)
#define SWITCH(member) MEMBER(member), .refusal = SWITCH_REFUSAL

/* config_file.c has a reader for each key whose value is a list or a mapping. */
const struct config_setting config_table[] = {
    {"regions", {"regions", "A,B,C", .letter = 'r',
     .help = "The regions that start at once (default: us-east-1,eu-west-1,ap-northeast-1); any "
             "other starts when a request names it"},
     .set = set_regions},
    {"witness", {"witness", "R[,R...]",
     .help = "Regions that hold witnesses of strong tables and nothing else; none of --regions"},
     .set = set_witness},
    {"port", {"port", "PORT", .letter = 'p',
     .help = "The front door's port (default: 8000); the regions take the ports that follow; 0 "
             "takes free ports"},
     MEMBER(port),
     .refusal = "'%.64s' is no port: expected a number from 0 to 65535 (0: any free one)"},
    {"endpoint_port", {"endpoint-port", "PORT",
     .help = "The port of the first region's endpoint, at which connecting can fail; the others "
             "take the ports that follow (default: free ports)"},
     MEMBER(endpoint_port),
     .refusal = "'%.64s' is no port: expected a number from 0 to 65535 (0: any free one)"},
    {"control", {"control", "URL", .letter = 'c',
     .help = "The address of the control API and the console, HOST:PORT or http://HOST:PORT "
             "(default: 127.0.0.1:8474); port 0 takes a free one"},
     .set = set_control},
    {"listen", {"listen", "IP",
     .help = "The address of the front door and the regions (default: 127.0.0.1)"},
     .set = set_listen},
    {"data", {"data", "DIR", .letter = 'd',
     .help = "Keep the data here (default: a temporary directory, removed at the end)"},
     MEMBER(data)},
    {.key = "store"},
    {"store_name", {"store-name", "NAME",
     .help = "With --store: a region's schema is NAME_us_east_1 (default: tidemark)"},
     .set = set_store_name},
    {"copies", {"copies", "1|3",
     .help = "3: each region keeps a store in each of its zones, and an archive (default: 1)"},
     MEMBER(copies), .choices = {"1", "3"}, .refusal = "copies '%.64s': expected 1 or 3"},
    {"allow_reset", {"allow-reset", .kind = OPTION_TRUTH,
     .help = "With --data or --store: let `tidemark reset` delete all writes since the start. "
             "With --data, searches may do so too"},
     .set = set_allow_reset},
    {"s3", {"s3", "DIR",
     .help = "Stands for S3, with a directory for each bucket (default: DATA/s3)"},
     MEMBER(s3), .refusal = "expected the directory that stands for S3, such as ./s3"},
    {"kinesis", {"kinesis", "R=URL", .kind = OPTION_LIST,
     .help = "Send the records of R's Kinesis destinations to this server; repeatable"},
     .set = set_kinesis},
    {"durability", {"durability", "fsync|os",
     .help = "An acknowledged write survives a power loss (default), or only the death of the "
             "process"},
     MEMBER(durability), .choices = {[DURABILITY_FSYNC] = "fsync", [DURABILITY_OS] = "os"},
     .refusal = "durability '%.64s' is unknown: expected fsync (survives power loss) or os "
                "(survives the death of the process)"},
    {"clock", {"clock", "hybrid|wall", .help = "The clock that orders writes (default: hybrid)"},
     MEMBER(clock), .choices = {[CLOCK_HYBRID] = "hybrid", [CLOCK_WALL] = "wall"},
     .refusal = "clock '%.64s' is unknown: expected hybrid (never behind a write it has seen) or "
                "wall (the plain clock, so that skew shows)"},
    {"capacity", {"capacity", "off|declared|ranges",
     .help = "declared: throttle requests beyond a table's throughput, as AWS does. "
             "ranges: also limit and split its key ranges (default: off)"},
     MEMBER(capacity), .choices = {"off", "declared", "ranges"},
     .refusal = "capacity '%.64s' is unknown: expected off, declared or ranges"},
    {"auto_scaling", {"auto-scaling", "off|on",
     .help = "on: scaling policies change the units of provisioned tables (default: off)"},
     MEMBER(auto_scaling), .choices = {"off", "on"},
     .refusal = "auto scaling '%.64s' is unknown: expected off or on"},
    {"transitions", {"transitions", "instant|real|xN",
     .help = "Tables change state at once (default), as on AWS, or N times as fast"},
     .set = set_transitions},
    {"log_level", {"log-level", "LEVEL",
     .help = "The level of the regions' log on stderr: debug, info, warn (default) or error"},
     MEMBER(log_level), .choices = {"debug", "info", "warn", "error"},
     .refusal = "log_level '%.64s' is unknown: expected debug, info, warn or error"},
    {"seed", {"seed", "N",
     .help = "The seed of the links' jitter and toxicity (default: 1)"},
     MEMBER(seed),
     .refusal = "'%.64s' is no seed: expected a whole number from 0 to 18446744073709551615"},
    {"limits", {"limits", "NAME=N[,...]",
     .help = "Limits of every region, such as ttl-delay-ms=5000"},
     .set = set_limits},
    {"journal", {"journal", "SIZE|off",
     .help = "How much of the newest requests the front door records, in DATA/journal (default: "
             "2GiB)"},
     .set = set_journal},
    {"auth", {"auth", "FILE",
     .help = "Verify signatures, and apply IAM policies, by the users of this JSON file (default: "
             "any credentials may do anything)"},
     MEMBER(auth), .refusal = "auth: expected the path of a file of users"},
    {"account", {"account", "[R=]ID", .kind = OPTION_LIST,
     .help = "The AWS account of all regions, or of R (default: 000000000000); repeatable"},
     .set = set_account},
    {.key = "links"},
    {"realistic", {"realistic", .kind = OPTION_TRUTH, .help = REALISTIC_HELP " (default)"},
     SWITCH(realistic)},
    {"mrsc", {"mrsc-conflict", "aws|serialize",
     .help = "Strong tables: refuse a write of an item that another region is modifying, as AWS "
             "does (default), or let it wait its turn"},
     MEMBER(mrsc_serialize), .choices = {"aws", "serialize"},
     .refusal = "conflict '%.64s' is unknown: expected aws (a write of an item that another region "
                "is modifying is refused) or serialize (it waits its turn)"},
    {.key = "homes"},
    {"allow_host", {"allow-host", "NAME[,...]", .kind = OPTION_LIST,
     .help = "Further host names for the control API, browsers and --tls auto, such as a "
             "container's"},
     .set = set_allow_host},
    {"allow_origin", {"allow-origin", "ORIGIN[,...]", .kind = OPTION_LIST,
     .help = "Let web pages of these origins call AWS's APIs, besides those on localhost"},
     .set = set_allow_origin},
    {"only_regions", {"only-regions", .kind = OPTION_TRUTH,
     .help = "Start no region beyond --regions and --witness"},
     SWITCH(only_regions)},
    {"restart_crashed", {"restart-crashed", .kind = OPTION_TRUTH,
     .help = "Start a region again that has crashed, after 1 s to 1 minute"},
     SWITCH(restart_crashed)},
    {"tls", {"tls", "auto|DIR|off",
     .help = "TLS for clients, with a certificate that up makes, or with DIR/tls.crt and "
             "DIR/tls.key"},
     .set = set_tls},
    {"peer_tls", {"peer-tls", .kind = OPTION_TRUTH, .help = "Mutual TLS between the regions"},
     SWITCH(peer_tls)},
    {"functions", {"function", "[R:]NAME=URL", .kind = OPTION_LIST,
     .help = "Where a Lambda function takes Invoke calls, for triggers and alarms; repeatable"},
     .set = set_functions},
    {.key = "service"},
    {"health", {CONFIG_HEALTH_OPTION}, .set = config_set_health},
    {"routing", {CONFIG_ROUTING_OPTION, .kind = OPTION_LIST}, .set = config_set_routing},
    {"switch", {"switch", "PORT",
     .help = "The port of the service's users (default: 80 above --port, so 8080); 0 takes a "
             "free one"},
     .set = config_set_balancer},
    {"sandbox", {"sandbox", .kind = OPTION_TRUTH, .help = SANDBOX_HELP}, SWITCH(sandbox)},
    {"allow_port", {"allow-port", "[NAME:]PORT", .kind = OPTION_LIST,
     .help = "Let the sandbox, and the proxies of a control API beyond loopback, reach this port "
             "of 127.0.0.1, or of the host NAME; repeatable"},
     .set = config_set_allowed_ports},
    {"pass_credentials", {"pass-credentials", .kind = OPTION_TRUTH, .help = CREDENTIALS_PASS_HELP},
     SWITCH(pass_credentials)},
    {"dax", {"dax", "R[=PORT]", .kind = OPTION_LIST,
     .help = "Start a DAX cluster in this region (default port: 8111, then 8112); repeatable"},
     .set = set_dax},
    {.key = "tables"},
    {.key = "items"},
    {.key = "parameters"},
    {"replicate", {CONFIG_REPLICATE_OPTION, .kind = OPTION_LIST}, .set = set_replicate},
    {.key = "env"},
    {.key = "drill"},
};
// clang-format on

const uint32_t config_table_count = array_len(config_table);
_Static_assert(array_len(config_table) <= CONFIG_SETTINGS_MAX,
               "struct config_options is too small");

/* ---- Setting a value ---- */

static uint32_t get_index(const char *option)
{
    for (uint32_t i = 0; i < config_table_count; i++)
        if (config_table[i].option.name != NULL && strcmp(config_table[i].option.name, option) == 0)
            return i;
    check_unreachable();
}

/* The number, or the index of the choice. */
static bool read_value(const struct config_setting *setting, const char *text, uint64_t *ret)
{
    if (setting->type == CONFIG_TEXT)
        return *text != 0 || setting->refusal == NULL;
    if (setting->type == CONFIG_U16 || setting->type == CONFIG_U64)
        return text_parse_whole(text, setting->type == CONFIG_U16 ? UINT16_MAX : UINT64_MAX, ret);
    if (setting->type == CONFIG_BOOL && setting->choices[0] == NULL) {
        bool truth = false, good = value_bool(bytes_text(text), &truth);
        *ret = truth;
        return good;
    }
    for (*ret = 0; *ret < CONFIG_CHOICES_MAX && setting->choices[*ret] != NULL; ++*ret)
        if (strcmp(text, setting->choices[*ret]) == 0)
            return true;
    return false;
}

bool config_set(struct config *config, const char *option, const char *text, struct buf *error)
{
    const struct config_setting *setting = &config_table[get_index(option)];
    void *member = (char *)config + setting->offset;
    uint64_t value = 0;
    if (setting->set != NULL)
        return setting->set(config, text, error);
    if (!read_value(setting, text, &value))
        return text_fail(error, setting->refusal, text);
    switch (setting->type) {
    case CONFIG_TEXT:
        replace(member, text);
        break;
    case CONFIG_WORD:
        *(const char **)member = setting->choices[value];
        break;
    case CONFIG_BOOL:
        *(bool *)member = value != 0;
        break;
    case CONFIG_ENUM:
        *(unsigned *)member = (unsigned)value;
        break;
    case CONFIG_U16:
        *(uint16_t *)member = (uint16_t)value;
        break;
    case CONFIG_U64:
        *(uint64_t *)member = value;
        break;
    }
    return true;
}

/* ---- Options ---- */

void config_options_add_rows(struct option_row table[OPTION_ROWS_MAX], size_t offset)
{
    for (uint32_t i = 0; i < config_table_count; i++) {
        struct option_row rows[2] = {config_table[i].option};
        rows->offset = offset + i * sizeof(struct config_given) +
                       (rows->kind == OPTION_TRUTH  ? offsetof(struct config_given, truth)
                        : rows->kind == OPTION_LIST ? offsetof(struct config_given, list)
                                                    : offsetof(struct config_given, text));
        option_add_rows(table, rows);
    }
}

static bool apply(const struct config_options *options, uint32_t index, struct config *config,
                  struct buf *error)
{
    static const char scheme[] = "http://"; /* --control takes the form that clients use, too */
    struct buf reason cleanup(buf_deinit) = {0};
    const struct config_given *given = &options->at[index];
    const char *name = config_table[index].option.name;
    const char *text = given->truth ? "true" : given->list != NULL ? given->list : given->text;
    if (text == NULL)
        return true;
    bool is_url = strcmp(name, "control") == 0 && strncmp(text, scheme, strlen(scheme)) == 0;
    if (config_set(config, name, is_url ? text + strlen(scheme) : text, &reason))
        return true;
    variables_blame(CONFIG_VARIABLE_PREFIX, name, text, error);
    buf_append_bytes(error, buf_view(&reason));
    return false;
}

bool config_options_apply(const struct config_options *options, struct config *config,
                          struct buf *error)
{
    bool good = true;
    for (uint32_t i = 0; good && i < config_table_count; i++)
        good = apply(options, i, config, error);
    return good;
}

void config_options_deinit(struct config_options *options)
{
    for (uint32_t i = 0; i < config_table_count; i++)
        free(options->at[i].list);
}
