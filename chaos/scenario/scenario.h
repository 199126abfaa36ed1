/* SPDX-License-Identifier: Apache-2.0 */
#ifndef SCENARIO_SCENARIO_H
#define SCENARIO_SCENARIO_H

/* A scenario: a cluster, the load on it, faults on a timeline, and what must hold afterwards. A
 * file of it is read, checked and filled up with defaults before anything is started, so that
 * whoever runs a scenario meets no text, no unknown name and no value out of bounds any more.
 * Everything lies in the scenario's arena and is never changed after scenario_read, but for the
 * faults that random_expand draws into the phases that ask for some.
 *
 * Times are nanoseconds, shares are 0 to 1, rates of bytes are per second. A Region is its index in
 * `cluster.region`, which is also its number in histories and reports. */

#include <stddef.h>
#include <stdint.h>

#include "chaos/scenario/checks.h"
#include "chaos/scenario/metric.h"
#include "chaos/scenario/service.h"
#include "chaos/scenario/verbs.h"
#include "conflict/base/arena.h"
#include "conflict/base/bytes.h"
#include "region/iam/account.h"
#include "region/op/op_set.h"

enum {
    SCENARIO_REGIONS_MAX = 8,
    SCENARIO_PHASES_MAX = 64,
    SCENARIO_FAULTS_MAX = 1024, /* of all phases, the drawn ones included */
    SCENARIO_EXPECTS_MAX = 64,
    SCENARIO_UNTIL_WRITES_MAX = 1000000000,
    SCENARIO_STORE_MEMBERS_MAX = 5,
    SCENARIO_FILE_MAX = 1 << 20, /* bytes */
    SCENARIO_REGION_NONE = 0xff, /* the fault has no such Region */
    SCENARIO_REGION_ALL = 0xfe,
    SCENARIO_REGION_LEADER = 0xfd, /* whoever leads most groups when the fault begins */
};

enum scenario_mode : uint8_t { SCENARIO_EVENTUAL, SCENARIO_STRONG };
enum scenario_capacity : uint8_t {
    SCENARIO_CAPACITY_OFF,
    SCENARIO_CAPACITY_DECLARED,
    SCENARIO_CAPACITY_RANGES
};
const char *scenario_capacity_name(enum scenario_capacity capacity);
enum scenario_durability : uint8_t { SCENARIO_FSYNC, SCENARIO_OS };
enum scenario_store : uint8_t { SCENARIO_LEVELDB, SCENARIO_POSTGRESQL };
enum scenario_clock : uint8_t { SCENARIO_HYBRID, SCENARIO_WALL };
/* Around the delay: even within plus and minus jitter; normal or Pareto with jitter as its
 * deviation; a quarter normal and three quarters Pareto, as netem has it. */
enum scenario_distribution : uint8_t {
    SCENARIO_UNIFORM,
    SCENARIO_NORMAL,
    SCENARIO_PARETO,
    SCENARIO_PARETO_NORMAL
};
enum scenario_direction : uint8_t { SCENARIO_ONE_WAY, SCENARIO_BOTH_WAYS };
enum scenario_how : uint8_t {
    SCENARIO_CUT,
    SCENARIO_BLACKHOLE,
    SCENARIO_REFUSE,
    SCENARIO_RESET,
    SCENARIO_STALL
};
enum scenario_form : uint8_t { SCENARIO_FORM_JSON, SCENARIO_FORM_HTML };
enum scenario_files : uint8_t {
    SCENARIO_FILES_ANY,
    SCENARIO_FILES_LOG,
    SCENARIO_FILES_TABLES,
    SCENARIO_FILES_MANIFEST
};
enum scenario_calls : uint8_t {
    SCENARIO_CALLS_ANY,
    SCENARIO_CALLS_READ,
    SCENARIO_CALLS_WRITE,
    SCENARIO_CALLS_SYNC
};

/* Who reaches whom. `region`, when the file names none, is the first; for a bridge, the middle one.
 *
 *   one              `region` is apart from all others
 *
 *   halves           the first half of the Regions, rounded down, is apart from the others
 *
 *   majorities-ring  each reaches a majority, and no two the same: the nearest in a ring; of three,
 *                    the first and the last do not reach each other
 *
 *   bridge           two halves, and `region` reaches both
 *
 *   primaries        every Region that leads a group is apart from all others
 *
 *   asymmetric       `region` hears all and is heard by none
 *
 *   swizzle          one Region after the other is cut off from all others, until all are; then
 * they come back in another order, the last when `for` is over */
enum scenario_shape : uint8_t {
    SCENARIO_ONE,
    SCENARIO_HALVES,
    SCENARIO_MAJORITIES_RING,
    SCENARIO_BRIDGE,
    SCENARIO_PRIMARIES,
    SCENARIO_ASYMMETRIC,
    SCENARIO_SWIZZLE
};

struct scenario_link {
    uint64_t delay_ns, jitter_ns; /* one way */
    uint64_t rate_bytes;          /* 0: without bound */
    enum scenario_distribution distribution;
    bool has_delay, has_lag; /* the user has set it, so `realistic` does not */
    uint64_t lag_ns;         /* of eventual tables; whole milliseconds */
};

struct scenario_region {
    uint16_t id; /* conflict/region_id.h */
    const char *name;
};

struct scenario_texts {
    const char *const *at;
    uint32_t count;
};

struct scenario_cluster {
    enum scenario_mode mode;
    uint64_t copies; /* 1 or SCENARIO_COPIES */
    enum scenario_durability durability;
    enum scenario_clock clock;
    enum scenario_capacity capacity;
    uint8_t auto_scaling; /* 1: on */
    bool peer_tls;        /* mutual TLS between the Regions */
    const char *auth;     /* the file of users; NULL: none */
    uint8_t region_count; /* the witness included */
    uint8_t data_count;   /* these have data; the witness comes last */
    uint8_t added_count; /* only of `tidemark up`: further Regions with data, after the witnesses */
    enum scenario_store store;
    uint8_t store_regions;      /* bits: those whose rows are in PostgreSQL */
    uint8_t spares;             /* bits: those of them that have a second process */
    uint64_t store_members;     /* servers of each of them */
    uint32_t transitions_speed; /* conflict/base/transitions.h */
    const char *account;        /* as `up --account`, with commas; NULL: the default */
    struct accounts accounts;   /* what it says */
    bool dax, sandbox;
    struct scenario_texts allowed_ports;
    bool pass_credentials;
    bool realistic;                                           /* `link` has its values already */
    struct scenario_texts tables, items, parameters, kinesis; /* as the options of `up` */
    uint8_t replicate; /* bits: each table of one Region gets a replica in these */
    struct scenario_region region[SCENARIO_REGIONS_MAX]; /* as the file lists them */
    struct scenario_link link[SCENARIO_REGIONS_MAX][SCENARIO_REGIONS_MAX]; /* [from][to] */
    struct scenario_texts functions;                                       /* function.h */
};

/* The Regions with data, a bit for each index. */
static inline uint64_t scenario_data_index_set(const struct scenario_cluster *cluster)
{
    uint64_t added = (UINT64_C(1) << cluster->added_count) - 1;
    return ((UINT64_C(1) << cluster->data_count) - 1) |
           added << (cluster->region_count - cluster->added_count);
}

static inline bool scenario_has_data(const struct scenario_cluster *cluster, uint32_t region_index)
{
    return (scenario_data_index_set(cluster) >> region_index & 1) != 0;
}

static inline bool scenario_has_store(const struct scenario_cluster *cluster, uint32_t region_index)
{
    return (cluster->store_regions >> region_index & 1) != 0;
}

/* The next index with data; region_count after the last. The first is 0. */
static inline uint8_t scenario_next_data(const struct scenario_cluster *cluster,
                                         uint8_t region_index)
{
    return (uint8_t)(region_index + 1 == cluster->data_count
                         ? cluster->region_count - cluster->added_count
                         : region_index + 1);
}

static inline bool scenario_has_witness(const struct scenario_cluster *cluster)
{
    return cluster->data_count + cluster->added_count < cluster->region_count;
}

/* WORKLOAD(enumerator, name, shares of: writes, strong reads, eventual reads, deletes, scans). The
 * shares are the default in strong mode; in eventual mode the strong reads become eventual ones. */
#define SCENARIO_WORKLOAD_MAP(WORKLOAD)                                                            \
    WORKLOAD(SWAP_REGISTER, "swap-register", 0.5, 0.4, 0.1, 0, 0)                                  \
    WORKLOAD(CAS_REGISTER, "cas-register", 0.5, 0.5, 0, 0, 0)                                      \
    WORKLOAD(COUNTER, "counter", 0.8, 0.2, 0, 0, 0)                                                \
    WORKLOAD(APPEND, "append", 0.5, 0.5, 0, 0, 0)                                                  \
    WORKLOAD(SET, "set", 0.95, 0, 0, 0, 0.05)                                                      \
    WORKLOAD(LWW_CONFLICT, "lww-conflict", 0.8, 0, 0.15, 0.05, 0)                                  \
    WORKLOAD(YCSB_A, "ycsb-a", 0.5, 0.5, 0, 0, 0)                                                  \
    WORKLOAD(YCSB_B, "ycsb-b", 0.05, 0.95, 0, 0, 0)                                                \
    WORKLOAD(YCSB_F, "ycsb-f", 0.5, 0.5, 0, 0, 0)                                                  \
    WORKLOAD(EXEC, "exec", 0, 0, 0, 0, 0)

enum scenario_workload_kind : uint8_t {
#define WORKLOAD(enumerator, ...) SCENARIO_##enumerator,
    SCENARIO_WORKLOAD_MAP(WORKLOAD)
#undef WORKLOAD
        SCENARIO_WORKLOAD_COUNT
};

enum scenario_key_choice : uint8_t { SCENARIO_KEYS_UNIFORM, SCENARIO_KEYS_ZIPFIAN };
enum scenario_endpoint : uint8_t { SCENARIO_ENDPOINT_ALL, SCENARIO_ENDPOINT_DYNAMODB };

/* What names a unit of work. With TRACE, x-tidemark-unit still goes first. */
enum scenario_units : uint8_t { SCENARIO_UNITS_HEADER, SCENARIO_UNITS_TRACE };
#define SCENARIO_UNITS_EXPECTED "header or trace"
/* For options and routes, which take the words of `workload.units`. */
bool scenario_units_find(struct bytes word, uint8_t *ret);

enum scenario_route : uint8_t { SCENARIO_ROUTE_ANY, SCENARIO_ROUTE_HOME };

/* Of built-in workloads; item 17 has the key pk = "k17". */
#define SCENARIO_TABLE "tidemark-chaos"

/* With `route: home`. The last digit decides, so that ten rules cover all items. */
static inline uint8_t scenario_home_of(uint64_t item, uint8_t data_count)
{
    return (uint8_t)(item % 10 % data_count);
}

struct scenario_mix { /* sums to 1 */
    double write, read_strong, read_eventual, erase, scan;
};

struct scenario_pairs {
    struct scenario_pair {
        const char *key, *value;
    } * at;
    uint32_t count;
};

/* A step of a journey as it is written. request_list.h checks its texts. */
struct scenario_step {
    const char *request; /* NULL: it only waits */
    struct scenario_texts headers;
    struct scenario_pairs saves, expects;
    uint64_t wait_ns, retry_ns, timeout_ns; /* 0: not given */
    uint32_t line;
};

struct scenario_journeys {
    struct scenario_journey {
        const char *name;
        struct scenario_step *steps;
        uint32_t step_count;
    } * at;
    uint32_t count;
};

#define scenario_each_step(step, journey)                                                          \
    for (struct scenario_step *step = (journey)->steps;                                            \
         step < (journey)->steps + (journey)->step_count; step++)

/* Returns the greatest sum of one journey's waits. */
uint64_t scenario_longest_wait_ns(struct scenario_journeys journeys);

struct scenario_workload {
    enum scenario_workload_kind kind;
    enum scenario_key_choice keys_chosen;
    enum scenario_endpoint endpoint; /* EXEC */
    enum scenario_units units;       /* EXEC */
    bool open_loop;  /* operations are due by the rate, whether the last was answered or not */
    uint8_t writers; /* set of Regions whose clients write: bit of its index */
    enum scenario_route route;
    double misroute; /* share of the writes that go to a wrong Region */
    uint64_t keys;
    double rate; /* operations a second of all clients together; 0: as fast as they are answered */
    uint64_t clients_per_region;
    uint64_t timeout_ns;         /* of an operation */
    uint32_t standby_read_units; /* 0: the table is on demand, and all Regions read */
    uint64_t item_bytes;         /* about, when written */
    struct scenario_mix mix;
    struct scenario_texts tables;      /* EXEC: names of those that are judged; none: all are */
    struct scenario_texts no_failover; /* EXEC: tables that `failed_over` leaves out */
    bool needs_sandbox;                /* EXEC: to make its connects and lookups fail */
    bool must_recover;                 /* EXEC: the operations, within each outage */
    const char *const *exec;           /* EXEC: program and arguments, NULL at the end; else NULL */
    /* EXEC: what Tidemark sends to the service in place of a program (request_list.h). */
    struct scenario_texts requests, headers;
    struct scenario_pairs *expects; /* by request; NULL: no request has one */
    struct scenario_journeys journeys;
};

/* Whether Tidemark plays the users itself. */
static inline bool scenario_has_sender(const struct scenario_workload *workload)
{
    return workload->requests.count + workload->journeys.count > 0;
}

/* Whether it then also judges the responses, because their status does not tell all. */
static inline bool scenario_reads_responses(const struct scenario_workload *workload)
{
    return workload->journeys.count > 0 || workload->expects != NULL;
}

/* `expects` is that of a workload. */
static inline struct scenario_pairs scenario_expects_of(const struct scenario_pairs *expects,
                                                        size_t request)
{
    return expects != NULL ? expects[request] : (struct scenario_pairs){0};
}

struct scenario_fault {
    uint64_t at_ns;  /* from the beginning of its phase */
    uint64_t for_ns; /* 0: until undone, or once */
    const char *id;  /* unique in the scenario; made up when the file has none */
    uint32_t line;   /* of the file; 0: drawn */
    uint32_t order;  /* among those of its phase */
    enum scenario_verb verb;
    bool drawn;     /* by random_expand */
    bool at_start;  /* the file has it at 0s of the first phase */
    uint64_t given; /* set of PARAM_BIT: what the file says; the others are defaults or unused */

    uint8_t region, from, to; /* index, ALL, LEADER or NONE */
    enum scenario_direction direction;
    enum scenario_distribution distribution;
    enum scenario_shape shape;
    enum scenario_how how;
    enum scenario_files files;
    enum scenario_calls calls;
    uint8_t zone; /* a set of one (conflict/zone.h); 0: not given */
    bool lose_unsynced;
    uint8_t signal; /* of signal.h */
    uint64_t delay_ns, jitter_ns, period_ns, down_ns;
    int64_t offset_ns, ppm;
    uint64_t rate_bytes, free_bytes, bits, size;
    double share, correlation;        /* of `percent`, as a share, too */
    const char *table;                /* NULL: all */
    const char *error;                /* AWS's name */
    const char *reason, *index, *key; /* of api.throttle; NULL: not given */
    const char *fault;                /* id of another, for undo */
    struct scenario_texts operations; /* none: all */
    enum request_fault kind;
    enum scenario_form form;
    bool every, keep, applied, alternate;
    uint64_t nth, unreplicated;
};

/* Its share, to the nearest percent. */
uint32_t scenario_fault_percent(const struct scenario_fault *fault);
/* The operations that it names; empty: all. */
struct op_set scenario_fault_operations(const struct scenario_fault *spec);
/* Whether only the front door applies it (chaos/front_door/door_degrade.h). */
bool scenario_fault_degrades(const struct scenario_fault *spec);
/* Whether it acts on one table alone, and has no effect without it. */
bool scenario_fault_needs_table(const struct scenario_fault *spec);

/* The phase lasts until all of what is asked for holds, at least for_ns and at most timeout_ns
 * more.
 */
struct scenario_until {
    bool converged;        /* all Regions hold the same and have nothing to send (eventual mode) */
    bool caught_up;        /* every member serves and has applied all (strong mode) */
    bool leaders;          /* every group has a serving leader (strong mode) */
    bool served;           /* an operation succeeds in the phase, or `writes` is met */
    bool warm;             /* no request has been open for over a second; a timeout is no failure */
    bool recovered;        /* the users' operations work again; a timeout is no failure */
    bool scaled_out;       /* each further instance has served or failed; likewise */
    uint64_t returned_ns;  /* all users have been back for so long; a timeout is no failure */
    uint8_t homes_written; /* bits: an item of each of these homes is written in the phase */
    uint64_t writes;       /* so many are acknowledged in the phase */
    uint8_t regions;       /* bits: only their writes count; 0: all do */
    uint64_t timeout_ns;
};

struct scenario_random {
    uint64_t count; /* faults to draw; 0: this phase has no random part */
    uint64_t hold_min_ns, hold_max_ns;
    uint64_t at_once;                   /* how many may hold at one time */
    bool swarm;                         /* each run draws the verbs that it uses, too */
    double weight[SCENARIO_VERB_COUNT]; /* 0: never */
};

struct scenario_phase {
    const char *name;
    uint64_t for_ns;
    bool has_until;
    bool heal;       /* heal-all at its beginning */
    bool idle;       /* no load */
    uint8_t writers; /* as the workload's, for this phase */
    struct scenario_until until;
    struct scenario_fault *faults; /* by at_ns, then as the file has them */
    uint32_t fault_count;
    struct scenario_random random;
    const char *const *run; /* its step: a command like workload.exec; NULL: none */
    uint64_t run_timeout_ns, run_delay_ns;
    uint8_t runbook; /* bits: the step belongs to the runbook for the failure of this Region */
};

enum scenario_class : uint8_t {
    SCENARIO_CLASS_ANY,
    SCENARIO_CLASS_WRITE,
    SCENARIO_CLASS_READ_STRONG,
    SCENARIO_CLASS_READ_EVENTUAL,
    SCENARIO_CLASS_COUNT
};

enum scenario_comparison : uint8_t {
    SCENARIO_EQUAL,
    SCENARIO_NOT_EQUAL,
    SCENARIO_LESS,
    SCENARIO_AT_MOST,
    SCENARIO_MORE,
    SCENARIO_AT_LEAST
};

/* actual COMPARISON limit. A limit that is a time is in ns, one that is a truth 0 or 1. */
struct scenario_expect {
    enum scenario_metric metric;
    enum scenario_class class;
    uint8_t region; /* index, or ALL: the greatest counts; of throughput, the sum */
    enum scenario_comparison comparison;
    double limit;
    uint64_t for_ns;  /* stop_if: it must hold so long */
    const char *text; /* "rto us-east-1 write <=5s", for reports */
    uint32_t line;
    const char *table; /* NULL: all */
};

struct scenario_expects {
    struct scenario_expect *at;
    uint32_t count;
};

struct scenario_budgets {
    uint64_t checker_seconds; /* of each checker; beyond it the verdict is unknown */
    uint64_t checker_bytes;
    uint64_t wall_ns;    /* of the run */
    uint64_t operations; /* of the history */
    uint64_t reads;      /* of a program; more are sampled */
    uint64_t report_bytes;
    uint64_t journal_bytes;
};

struct scenario {
    struct arena arena;
    bool of_shard; /* set before scenario_read, which then opens no file that the text names */
    const char *name;
    const char *about; /* one line; "" if the file says nothing */
    uint64_t seed;
    struct scenario_cluster cluster;
    struct scenario_workload workload;
    struct service_settings service;
    const char *homes; /* the rule sets by table (homes_file.h), as JSON; NULL: none */
    struct scenario_phase *phases;
    uint32_t phase_count;
    struct scenario_texts variables;   /* variables.h, for all commands; NULL follows the last */
    struct scenario_texts values_from; /* paths */
    const char *const *setup;          /* a command like workload.exec; NULL: none */
    uint64_t setup_timeout_ns;
    const char *const *user_check; /* a command like workload.exec; NULL: none */
    uint64_t check_timeout_ns;
    struct scenario_expects expect, stop_if;
    struct scenario_checks checks;
    struct scenario_budgets budgets;
    bool saved; /* set it before scenario_read if the text is that of a saved run */
    const char *removed_threshold; /* the key of one that only such a run may have; or NULL */
};

/* Whether a run starts the functions of its templates itself, as each drill does. */
static inline bool scenario_runs_functions(const struct scenario *scenario)
{
    return scenario->cluster.tables.count > 0 &&
           (scenario->service.of_template || scenario->checks.set >> CHECK_TRIGGERS & 1);
}

void scenario_init(struct scenario *scenario);
void scenario_deinit(struct scenario *scenario);
/* Reads a scenario from its text; `file` is its name in messages. False: each line of error is
 * "file:line: field: what was expected, what came", and the scenario is worth nothing. */
[[nodiscard]] bool scenario_read(struct scenario *scenario, const char *file, struct bytes text,
                                 struct buf *error);
/* Whether its text has variables, commands or requests. Each may hold a secret, so no report shows
 * such a text. */
bool scenario_may_hold_secrets(const struct scenario *scenario);
/* Reads one fault of `tidemark fault` for scenario->cluster. Its texts lie in the scenario's arena.
 * False: each line of error is "field: what was expected". */
[[nodiscard]] bool scenario_read_live_fault(struct scenario *scenario, struct bytes text,
                                            struct buf *error, struct scenario_fault *ret);

/* The published JSON Schema of scenario files, made from the tables that the reader goes by. */
void scenario_schema_write(struct buf *to);

const char *scenario_workload_name(enum scenario_workload_kind kind);
const char *scenario_how_name(enum scenario_how how);
/* "all" and "leader" for those two, "" for NONE. */
const char *scenario_region_name(const struct scenario_cluster *cluster, uint8_t region);
/* Whether the limit is kept. */
bool scenario_expect_holds(const struct scenario_expect *expect, double actual);
/* What a partition cuts: ret[from] is the set (bit of its index) of those that no longer hear it.
 * leaders: the Regions that lead a group just now, for `primaries` and the Region `leader`. */
void scenario_partition(const struct scenario_cluster *cluster, const struct scenario_fault *fault,
                        uint8_t leaders, uint8_t ret[SCENARIO_REGIONS_MAX]);
/* Of a swizzle: which of `count` Regions are cut off after so many steps, of which there are 2 *
 * count; the first is at once. luck decides both orders. */
uint8_t scenario_swizzle(uint32_t count, uint64_t luck, uint32_t steps);
/* "link.delay us-east-1 <-> eu-west-1 delay=80ms for 5s", for people. */
void scenario_fault_print(const struct scenario_cluster *cluster,
                          const struct scenario_fault *fault, struct buf *to);

/* Whether the end of a run reads every item in every Region. */
bool scenario_knows_items(const struct scenario *scenario);
/* Whether the end of a run lets the tombstones go, and scans again. */
bool scenario_looks_for_zombies(const struct scenario *scenario);
/* Whether tables of this name count for limits and the verdict (workload.tables). */
bool scenario_counts_table(const struct scenario *scenario, const char *name);

enum { SCENARIO_COPIES = 3 };

static inline bool scenario_has_copies(const struct scenario_cluster *cluster)
{
    return cluster->copies == SCENARIO_COPIES;
}

/* The fault of a phase with this id; NULL: there is none. */
static inline const struct scenario_fault *scenario_find_fault(const struct scenario *scenario,
                                                               const char *id)
{
    for (uint32_t i = 0; i < scenario->phase_count && id != NULL; i++)
        for (uint32_t j = 0; j < scenario->phases[i].fault_count; j++)
            if (strcmp(scenario->phases[i].faults[j].id, id) == 0)
                return &scenario->phases[i].faults[j];
    return NULL;
}

#endif
