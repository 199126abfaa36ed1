/* SPDX-License-Identifier: Apache-2.0 */
#ifndef SIM_EVENTUAL_EVENTUAL_INTERNAL_H
#define SIM_EVENTUAL_EVENTUAL_INTERNAL_H

/* A run of the eventual simulation, shared by what drives it (eventual.c), what takes its disks
 * away (eventual_loss.c) and what judges it (eventual_check.c). */

#include "chaos/sim/core/bank.h"
#include "chaos/sim/core/fault.h"
#include "chaos/sim/core/replay.h"
#include "chaos/sim/core/sim_workload.h"
#include "chaos/sim/eventual/oracle.h"
#include "conflict/region_id.h"
#include "region/table/description.h"

enum {
    EVENT_CLIENT = SIM_USER,
    EVENT_FAULT_BEGIN,
    EVENT_FAULT_END,
    EVENT_CONTROL,
    EVENT_INDEX,
    EVENT_EXPIRY,
    EVENT_PENDING,
    EVENT_SETTINGS,
    EVENT_DENIAL,
    EVENT_BANKER,
    EVENT_LAG
};

/* The last byte of a request's token says who sent it: a client, control, settings, or one of the
 * bank. */
enum {
    CLIENTS_MAX = 12,
    CONTROL_CLIENT = CLIENTS_MAX,
    SETTINGS_CLIENT,
    BANKER_FIRST,
    BANKERS_MAX = 3 * SIM_NODES_MAX,
    DENIAL_CLIENT = 0xfd
};

/* A client has one operation under way at a time, in its own region. */
struct sim_client {
    uint32_t node;
    bool busy;
    uint64_t token;
    struct arena arena;
    struct sim_workload_op call;
};

struct known_setting {
    struct stamp stamp;
    uint64_t value;
};

/* Changes one setting at a time, each in any Region (eventual_settings.c). */
struct settings_client {
    struct rng rng;
    struct arena arena;
    uint64_t calls;
    bool busy;
    uint64_t token;
    uint32_t node;
    enum setting asked; /* SETTING_COUNT: deletion protection */
    uint64_t value;
    struct known_setting last[SETTING_COUNT]; /* the latest that was acknowledged */
    bool of_register;                         /* in place of `asked` */
    struct register_key key;
    struct known_setting registers[REGISTER_KIND_COUNT][REGION_ID_MAX + 1]; /* as `last` */
    enum protection { PROTECTION_OFF, PROTECTION_ON, PROTECTION_UNKNOWN } protection[SIM_NODES_MAX];
};

struct sim_banker {
    uint32_t node;
    bool busy;
    bool again; /* what became of the call is not known */
    uint64_t token;
    struct arena arena;
    struct bank_call call;
};

/* What a node has written, in a run that rewinds disks. */
struct disk_past {
    struct buf batches; /* on its present disk: time 8 | batch, length-prefixed */
    uint64_t logged[TABLE_PARTITIONS_MAX]; /* the last number that it gave out, on any disk */
};

struct run {
    const struct sim_replay *replay;
    struct sim_cluster cluster;
    struct oracle *oracle;
    struct sim_plan plan;
    struct sim_client clients[CLIENTS_MAX];
    uint32_t client_count;
    struct sim_workload workload;
    struct index_load indexes;
    struct expiry_load expiry;
    struct sim_banker bankers[BANKERS_MAX];
    uint32_t banker_count;
    uint64_t bank_think_ns_max;
    struct rng bank_rng;
    uint64_t next_token;
    uint64_t next_writer;
    uint64_t think_ns_max;
    bool clients_stopped;
    bool log_cut;             /* some log was, at its bound */
    bool loss_warned;         /* a Region has warned of writes lost with a replica */
    bool logs_uncut;          /* no cap forces a log to be cut */
    bool exact;               /* two regions, and nothing that turns a log into a snapshot */
    bool loses;               /* disks, that is */
    struct rng loss_rng;      /* which, and when */
    bool lost[SIM_NODES_MAX]; /* has begun on an empty disk */
    uint32_t joined;          /* nodes that are replicas, from 0 */
    uint64_t late_join_ns;    /* when the last replica is added */
    struct arena control_arena;
    bool spans_accounts;
    bool control_busy;
    uint32_t control_node;
    uint64_t control_token;
    struct settings_client settings;
    struct rng lag_rng;
    struct denial_client *denial; /* eventual_denial.c; NULL: the run has none */
    uint64_t shared_ns;           /* what became durable before was written to a regional table */
    uint64_t collectable_ms;      /* tombstones from before must go */
    struct version acknowledged[SIM_NODES_MAX]
                               [SIM_WORKLOAD_KEYS_MAX]; /* newest acknowledged, by node */
    bool rewinds;                                       /* disks also lose their newest batches */
    struct disk_past pasts[SIM_NODES_MAX];
    uint32_t returning; /* the node that tries its forgotten store */
    struct sim_verdict *verdict;
};

void eventual_client_later(struct run *run, uint32_t index);
/* Sends the one request on the table's members that may be under way. */
void eventual_control(struct run *run, uint32_t node, struct op *op);
void eventual_node_died(struct run *run, uint32_t node);
void eventual_settle(struct run *run, uint64_t bound, bool tombstones_gone);
void eventual_violate(struct run *run, const char *violation);
/* The cluster's `persisted`: keeps the books, and looks at what is deleted. */
void eventual_persisted(void *context, uint32_t node, struct bytes batch, bool durable);
/* The record in an item row or a log row; false for any other row. */
bool eventual_row_record(struct bytes key, struct bytes value, struct record *ret);
void eventual_underived(void *context, uint32_t node, const char *violation);
/* What every region tells of its pending writes, against what its peers lack. */
void eventual_check_pending(struct run *run);
/* Adds to the verdict's detail how much each node has of each other's log. */
void eventual_tell_vectors(struct run *run);
/* NULL when all replicas hold what they must. */
const char *eventual_difference(struct run *run, bool tombstones_gone);
/* NULL if a node holds for each key exactly the greatest version; a tombstone may have gone. */
const char *eventual_node_differs(struct run *run, uint32_t node, bool tombstones_gone);
/* All item rows of one node's table, in key order. They are valid until the store's next read. */
struct store_rows eventual_items(struct run *run, uint32_t node);

/* ---- eventual_ledger.c ---- */
void eventual_ledger_persisted(struct run *run, uint32_t node, struct bytes encoded);
/* NULL when the node has the same rows as the first. */
const char *eventual_ledger_difference(struct run *run, uint32_t node);
/* One node's rows are true; the oracle takes them for evidence. */
void eventual_check_ledger(struct run *run, uint32_t node);
void eventual_check_ledgers(struct run *run);

/* ---- eventual_phase.c: the last phase of some runs ---- */
/* The table has settled before. The cluster cannot run afterwards. */
void eventual_last_phase(struct run *run);
/* Tokens and writers of a last phase begin above those of earlier phases. */
#define EVENTUAL_LAST_WRITERS (UINT64_C(1) << 48)
/* Ends the checks of the earlier phases. The hooks get `context`. */
void eventual_begin_last(struct sim_cluster *cluster, void *context, sim_replied *replied);
/* NULL: the node is down, or has no table. */
const struct table *eventual_table_at(const struct run *run, uint32_t index);
/* Puts a new item. Its writer and its token are EVENTUAL_LAST_WRITERS + number. */
void eventual_put_last(struct run *run, uint32_t node, uint32_t number);
/* Begins or ends faults of one node. Returns the node's bit if it has crashed, else 0. */
uint32_t eventual_disturb(struct sim_cluster *cluster, struct rng *rng, uint64_t rarity);
/* Runs until `lacking` gives NULL. After `ticks_max`, its text is the violation. False: the run has
 * a violation. */
bool eventual_demand(struct run *run, uint64_t tick_ns, uint32_t ticks_max,
                     const char *(*lacking)(void *context), void *context);

/* ---- The last phases, each in the file of its name ---- */
void eventual_forget(struct run *run);
void eventual_leave(struct run *run);
uint64_t eventual_leave_timeout_ms(uint64_t seed);
void eventual_split(struct run *run);
void eventual_homes(struct run *run);
void eventual_tell_homes(struct run *run, const struct home_view *view);
void eventual_guard(struct run *run);
void eventual_backups(struct run *run);

/* ---- eventual_accounts.c ---- */
void eventual_accounts_init(struct run *run);
/* Gives the request a policy of one statement, on all principals. */
void eventual_give_policy(struct op *op, const char *effect, const char *action);
/* Adds to a CreateTable what replicas in other accounts need, if the run has such. */
struct op *eventual_admit_accounts(const struct run *run, struct op *create);
/* By eventual_control, in the Region that the run's kind of table needs. */
void eventual_add_replica(struct run *run, uint32_t source, uint32_t node);

/* ---- eventual_denial.c ---- */
void eventual_denial_begin(struct run *run);
void eventual_denial_call(struct run *run);
void eventual_denial_replied(struct run *run, uint32_t node, const struct op *op);
/* A record has become durable at the node. */
void eventual_denial_note(struct run *run, uint32_t node, struct version version);
/* After the faults have ended: deletes all policies. */
void eventual_denial_end(struct run *run);
void eventual_denial_free(struct run *run);

/* ---- eventual_lag.c ---- */
void eventual_lag_init(struct run *run);
/* Begins or ends a replication.lag, and schedules the next change. */
void eventual_lag_change(struct run *run);
void eventual_lag_heal(struct run *run);
/* Notes for the coverage what has met lag in this run. */
void eventual_lag_note(struct run *run);

/* ---- eventual_draw.c ---- */
void eventual_draw_conditions(struct run *run);

/* ---- eventual_settings.c ---- */
void eventual_settings_begin(struct run *run);
void eventual_settings_call(struct run *run);
void eventual_settings_replied(struct run *run, const struct op *op);
void eventual_settings_died(struct run *run, uint32_t node);
/* NULL when all Regions have the settings that they must. */
const char *eventual_settings_difference(struct run *run);
/* What is set where, for who wants to know why. */
void eventual_settings_tell(struct run *run);
/* ---- eventual_bank.c ---- */
void eventual_bank_init(struct run *run, uint64_t seed);
void eventual_bank_begin(struct run *run);
void eventual_bank_call(struct run *run, uint32_t index);
void eventual_bank_replied(struct run *run, uint32_t index, const struct op *op);
void eventual_bank_died(struct run *run, uint32_t node);

/* ---- eventual_loss.c ---- */
/* Makes some of the runs that lose no disk rewind disks. */
void eventual_rewinds_init(struct run *run);
/* Turns most of the plan's lost disks into rewound ones. */
void eventual_rewinds_draw(struct run *run);
/* Keeps a durable batch, and checks that it gives no number out again. */
void eventual_rewinds_note(struct run *run, uint32_t node, struct bytes batch);
void eventual_rewind(struct run *run, const struct sim_fault *fault);

/* Adds losses of disks to the plan, and cuts by which the others hold different parts of what was
 * on them. Draws from a generator of its own. */
void eventual_losses_draw(struct run *run, struct rng *rng, uint64_t from_ns, uint64_t to_ns);
bool eventual_disk_has_table(const struct sim_node *node);
/* Whether the table would outlive the loss. */
bool eventual_loss_survivable(struct run *run, uint32_t node);
/* The node dies, if it lives, and its disk is gone. */
void eventual_lose_disk(struct run *run, uint32_t node);

#endif
