/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CLUSTER_CONFIG_CONFIG_H
#define CLUSTER_CONFIG_CONFIG_H

/* Holds the settings of a cluster. `tidemark up` takes them from a YAML file, then from variables,
 * then from options; the last wins. config_table.c has a row for each setting. */

#include <jansson.h>
#include <stdint.h>

#include "chaos/base/text/document.h"
#include "chaos/base/text/text.h"
#include "chaos/scenario/sandbox_settings.h"
#include "chaos/scenario/service.h"
#include "chaos/template/sources.h"
#include "conflict/base/bytes.h"
#include "conflict/region_id.h"
#include "conflict/version.h"
#include "region/iam/account.h"
#include "region/strong/strong_limits.h"

enum { CONFIG_DEFAULT_PORT = 8000, CONFIG_FILE_BYTES_MAX = 1 << 20 };
enum { CONFIG_LINKS_MAX = REGION_ID_MAX * (REGION_ID_MAX - 1), CONFIG_LIMITS_MAX = 64 };
enum { CONFIG_HOSTS_MAX = 64, CONFIG_HOST_BYTES_MAX = 253 };

/* Regions of a cluster, witnesses included: as many as the version vector of a table can name. */
enum { CLUSTER_MAX = VV_MAX };

#define CONFIG_TLS_AUTO "auto"

enum durability { DURABILITY_FSYNC, DURABILITY_OS };
enum clock_mode { CLOCK_HYBRID, CLOCK_WALL };
enum resets { RESETS_UNLESS_DATA_LASTS, RESETS_ALLOWED, RESETS_FORBIDDEN };

struct link_config {
    uint16_t from, to; /* region ids */
    uint64_t delay_ms, jitter_ms, lag_ms;
    bool has_delay, has_lag; /* the user has set it, so `realistic` does not */
};

/* Which Regions keep their rows in PostgreSQL, and where (docs/guides/postgresql.md). */
struct config_store { /* owns its texts */
    /* By Region id. The URL at REGION_ID_NONE is for each Region that has none of its own. */
    char *urls[REGION_ID_MAX + 1];
    char *name; /* NULL: the default of tidemark-region */
};

struct config_service {
    json_t *mapping;                  /* as a scenario's `service`; empty: there is none */
    struct service_settings settings; /* after config_read_service */
    struct arena arena;
    bool as_deployed; /* without a preset, it has the routing of the files, or else route53 */
    bool is_needed;   /* without a command or URLs, it is the routes of the files */
    bool is_quiet;    /* config_read_service does not name the sources of the routing */
    bool has_times;   /* the user has given times in place of those of the files or the preset */
    bool has_port;
    uint16_t port; /* of the load balancer */
};

struct config_dax {
    uint8_t place; /* in the list of --dax, from 1; 0: the Region is not in it */
    bool has_port;
    uint16_t port;
};

struct config {
    uint16_t regions[REGION_ID_MAX]; /* region ids, distinct, in the order given */
    uint32_t region_count;
    uint16_t witnesses[REGION_ID_MAX]; /* none of regions: processes that hold witnesses only */
    uint32_t witness_count;
    bool only_regions;      /* no further Region is started on demand */
    bool of_run;            /* the cluster belongs to a scenario or a drill */
    bool restart_crashed;   /* restarts.h */
    uint16_t port;          /* of the front door; 0: any, and regions get any too */
    uint16_t endpoint_port; /* of the first Region's endpoint; 0: each takes a free one */
    char *control;          /* HOST:PORT */
    char *allowed_hosts;    /* further names of the cluster: NAME,NAME,...; or NULL */
    char *allowed_origins;  /* of further web pages that may call AWS's APIs; likewise */
    char *listen;           /* host of the front door and the regions */
    char *data;             /* NULL: a temporary directory */
    char *s3;               /* the directory that stands for S3; NULL: s3 in the data directory */
    char *limits; /* of each Region: NAME=N,NAME=N,... as `tidemark-region --set` takes them; or
                     NULL */
    char *tls;    /* for clients: CONFIG_TLS_AUTO or a directory (cluster_tls.h); NULL: none */
    bool sandbox;
    struct sandbox_port allowed_ports[SANDBOX_PORTS_MAX];
    uint32_t allowed_port_count;
    bool pass_credentials; /* to the user's commands */
    bool auto_scaling;
    bool peer_tls; /* mutual TLS between the regions */
    bool copies;   /* three in each Region, and an archive */
    enum durability durability;
    enum clock_mode clock;
    const char *capacity;       /* "off", "declared" or "ranges"; NULL: off */
    uint32_t transitions_speed; /* conflict/base/transitions.h */
    const char *log_level;      /* of the regions; static */
    uint64_t seed;              /* of jitter and toxicity */
    uint64_t journal_bytes;     /* of the front door's ring; 0: it is off */
    /* Of strong tables, by strong_limits.h's list; unset: the regions' default. */
    struct {
        bool set;
        uint64_t value;
    } mrsc[STRONG_LIMIT_COUNT];
    bool mrsc_serialize;        /* mrsc.conflict */
    bool discard_damaged_store; /* at the first start of each region */
    struct config_store store;
    struct config_service service;
    struct config_dax dax[REGION_ID_MAX + 1]; /* by Region id */
    enum resets resets;                       /* config_allows_reset */
    bool realistic;                           /* chaos/scenario/realistic.h */
    struct link_config *links;
    uint32_t link_count;
    struct link_config default_link; /* of all others */
    uint64_t file_keys;              /* a bit for each row of config_table that the file has */
    json_t *homes;                   /* rule sets by table (homes_file.h); owned; NULL: none */
    char *functions; /* texts of chaos/scenario/function.h, with commas between them; or NULL */
    json_t *stacks;  /* the functions that it runs itself (chaos/template/functions.h); or NULL */
    struct text_list variables; /* NAME=VALUE, for the user's commands; a later one wins */
    struct table_sources sources;
    json_t *inputs;           /* the paths of the file and of the files that it names; owned */
    char *auth;               /* the file of users; NULL: signatures are not verified */
    struct buf users;         /* its text, after config_load_users */
    char *kinesis;            /* REGION=URL[,...]; may be NULL */
    char *account;            /* [REGION=]ID[,...]; NULL: the default */
    struct accounts accounts; /* what it says */
};

void config_init(struct config *config);
void config_deinit(struct config *config);

/* Sets the value of an option of `up`, such as "log-level". False: `error` says what was expected,
 * what came, and what to do. */
[[nodiscard]] bool config_set(struct config *config, const char *option, const char *text,
                              struct buf *error);

/* Reads a file over what is there. False: `error` names file, line and field. */
[[nodiscard]] bool config_load(struct config *config, const char *path, struct buf *error);
/* The same from the file's text. It opens the files that the text names only if `reads_files`.
 * Each line of error is "path:line: key: reason". */
[[nodiscard]] bool config_read(struct config *config, const char *path, struct bytes text,
                               bool reads_files, struct buf *error);
/* Whether the file that was read has this key at its top level. */
bool config_file_has(const struct config *config, const char *key);
/* Reads and checks the file that `auth` names, if any. False: `error` has the place of the mistake.
 */
[[nodiscard]] bool config_load_users(struct config *config, struct buf *error);
/* What no single value can tell: links name regions of the cluster, ports fit. */
[[nodiscard]] bool config_check(const struct config *config, struct buf *error);
/* Its two halves, for a caller that chooses the Regions later. The first one checks that the
 * cluster has the Regions of the home rules and of DAX. */
[[nodiscard]] bool config_check_named_regions(const struct config *config, struct buf *error);
[[nodiscard]] bool config_check_rest(const struct config *config, struct buf *error);

/* Whether `up` takes a baseline, and lets a reset or a search delete the later writes. */
bool config_allows_reset(const struct config *config);
#define CONFIG_RESET_REFUSAL                                                                       \
    "this cluster forbids resets, which delete all writes since its start: to allow them, start "  \
    "it with --allow-reset"
/* Drops the settings about the user's lasting data, so that tests cannot change that data. */
void config_drop_lasting_data(struct config *config);

/* Returns what the user has set for one direction between two Regions. */
struct link_config config_given_link(const struct config *config, uint16_t from, uint16_t to);
/* Likewise, with the defaults of `realistic`. */
struct link_config config_link(const struct config *config, uint16_t from, uint16_t to);

/* The Regions with data that start at once, as a set of conflict/home.h. */
uint64_t config_region_set(const struct config *config);

/* Parts of the above: a region's id by its name, onto the end of a list, and a number of strong
 * tables by its index in strong_limits.h's list. */
[[nodiscard]] bool config_find_region(struct bytes name, uint16_t *ret, struct buf *error);
[[nodiscard]] bool config_add_region(uint16_t *list, uint32_t *count, struct bytes name,
                                     struct buf *error);
[[nodiscard]] bool config_set_mrsc(struct config *config, uint32_t index, uint64_t value,
                                   struct buf *error);
/* The name of a number of strong tables, as tidemark-region knows it. */
const char *config_mrsc_name(uint32_t index);

/* ---- config_service.c ---- */

/* Takes COMMAND or REGION=URL[,...]. */
[[nodiscard]] bool config_add_service(struct config *config, const char *text, struct buf *error);
/* The same for each value of the option, over what the file says. */
[[nodiscard]] bool config_set_services(struct config *config, const json_t *values,
                                       struct buf *error);
[[nodiscard]] bool config_set_health(struct config *config, const char *text, struct buf *error);
[[nodiscard]] bool config_set_routing(struct config *config, const char *text, struct buf *error);
[[nodiscard]] bool config_set_balancer(struct config *config, const char *text, struct buf *error);
[[nodiscard]] bool config_set_allowed_ports(struct config *config, const char *text,
                                            struct buf *error);
/* When all else is set. Each line of `error` is a mistake. */
[[nodiscard]] bool config_read_service(struct config *config, struct buf *error);
/* The same, but the preset `template` stays, and no file is read. */
[[nodiscard]] bool config_parse_service(struct config *config, struct buf *error);

/* config_file.c. All scalars become texts. */
json_t *config_node_to_json(const struct node *node);

/* ---- config_functions.c ---- */

/* Sets config->stacks, and puts the triggers of a template without a Region into each Region. */
[[nodiscard]] bool config_read_functions(struct config *config, bool with_routes,
                                         struct buf *error);
/* Reads the files again, with the values of the resources that the emulator has `made`. Returns the
 * `stacks`, and the `resources` that are left (chaos/template/emulated.h). NULL: `error` says why.
 */
[[nodiscard]] json_t *config_read_emulated(const struct config *config, const json_t *made,
                                           struct buf *error);
/* NULL: the Region has no stack. */
json_t *config_stack(const struct config *config, uint16_t region);
bool config_has_routes(const struct config *config, uint16_t region);
/* Whether a trigger or an alarm of the Region calls a function that the cluster runs itself. */
bool config_has_callers(const struct config *config, uint16_t region);
/* Appends the first keys of the object, and the number of the others. */
void config_list_names(json_t *names, struct buf *to);

/* ---- config_routing.c ---- */

struct templates_request {
    const struct table_sources *sources;
    uint16_t region; /* the cluster's first */
    const struct accounts *accounts;
    uint64_t regions;               /* all of them, as bits by ID */
    const json_t *given;            /* the keys of `service` that the user has set */
    bool is_optional;               /* files without any routing give the preset route53 */
    bool with_notes;                /* standard error gets the source of each value */
    bool of_functions, with_routes; /* it reads these, in place of the routing */
    const json_t *made; /* as in struct plan_emulated; NULL: such resources are not kept */
};
/* Reads the files again as long as a stack imports what the last reading has found anew. It
 * initializes the plans, also if it fails. */
[[nodiscard]] bool config_read_templates(const struct templates_request *request,
                                         struct table_plans *plans, struct buf *error);
/* Returns the keys that take the place of `preset: template`. NULL: `error` has the causes. */
[[nodiscard]] json_t *config_read_routing(const struct templates_request *request,
                                          struct buf *error);

/* ---- config_store.c. An `error` of these never quotes a URL ---- */

/* Takes URL or REGION=URL. */
[[nodiscard]] bool config_add_store(struct config *config, const char *text, struct buf *error);
/* The values of the option, if there are any, take the place of all URLs of the file. */
[[nodiscard]] bool config_set_stores(struct config *config, const json_t *values,
                                     struct buf *error);
[[nodiscard]] bool config_add_store_url(struct config *config, uint16_t region, const char *url,
                                        struct buf *error);
/* As config_find_region, for a name that may be a misplaced URL. */
[[nodiscard]] bool config_find_store_region(struct bytes name, uint16_t *ret, struct buf *error);
void config_clear_store_urls(struct config *config);
bool config_has_store(const struct config *config);
/* A part of config_check. */
[[nodiscard]] bool config_check_store(const struct config *config, struct buf *error);

/* Records the accounts in a locked data directory. False: a Region has data of another account
 * there, or the record fails. `error` says which, and nothing has changed. */
[[nodiscard]] bool config_keep_accounts(const struct config *config, const char *data,
                                        struct buf *error);

/* Of a Region that is no witness. NULL: it uses LevelDB. */
const char *config_store_url(const struct config *config, uint16_t region);

/* The server that a valid value of --kinesis names for a Region. `list` may be NULL. */
struct address;
bool config_find_kinesis(const char *list, uint16_t region, struct address *ret);

#endif
