/* SPDX-License-Identifier: Apache-2.0 */
#ifndef HISTORY_EVIDENCE_EVIDENCE_H
#define HISTORY_EVIDENCE_EVIDENCE_H

/* What was observed of a cluster in a span of time: the faults, the clients' requests, and the
 * Regions' statuses. A run, a live report and a recheck each collect it in their own way. After
 * that it is constant, and the judge makes an outcome of it (outcome.h).
 *
 * All times are ns of the harness's CLOCK_MONOTONIC; `began_ns` is the run's zero. A Region is its
 * index in the scenario. Texts and arrays live in the evidence's arena. */

#include <stdint.h>

#include "chaos/history/balancer_log.h"
#include "chaos/history/evidence/gaps.h"
#include "chaos/history/final_reads.h"
#include "chaos/history/final_state.h"
#include "chaos/history/history.h"
#include "chaos/history/home_counts.h"
#include "chaos/history/incident.h"
#include "chaos/history/journal/tally.h"
#include "chaos/history/needs.h"
#include "chaos/history/operations/operation_log.h"
#include "chaos/history/versions.h"
#include "chaos/scenario/scenario.h"
#include "conflict/base/arena.h"

/* A phase as it came to pass. */
struct evidence_phase {
    const char *name;
    uint64_t from_ns, to_ns;
    bool timed_out; /* its `until` did not come true in time */
};

/* A fault as it came to pass. */
struct evidence_fault {
    const char *id;
    enum scenario_verb verb;
    const char *target;      /* "us-east-1", "us-east-1 -> eu-west-1" */
    const char *scope;       /* of an API fault: `table orders, key "42"`; NULL or empty: all */
    uint64_t regions;        /* bits: whose lanes it shades */
    uint64_t from_ns, to_ns; /* to: 0 while it lasts */
    const char *evidence; /* "14 connections reset, 3120 bytes held", "offset read back: 200 ms" */
    uint64_t setting;     /* changes with its values; a delay's milliseconds, a block's `how` */
    bool amended;         /* the setting has changed since the fault began */
    bool effective;       /* it was seen to take effect */
    bool missed;          /* a command began it, and the front door knows that it hit no request */
    bool refused;         /* it could not be begun; evidence says why */
};

#define EVIDENCE_COMMAND_ID "command#" /* begins the id of a command's fault in a run */
bool evidence_fault_is_commanded(const struct evidence_fault *fault);

/* Something that happened, beside phases and faults: a leader change, a process that ended, a
 * Region that serves again, a heal. */
enum { EVIDENCE_EVENTS_MAX = 65536 }; /* further ones are not noted */
struct evidence_event {
    uint64_t at_ns;
    uint8_t region;   /* SCENARIO_REGION_NONE: of the cluster */
    const char *kind; /* "leader", "down", "up", "ready", "heal", "stop", "note"; constant */
    const char *text;
};

/* Kinds of events of a Region with a spare. judge_owners.c goes by them. */
#define EVIDENCE_TAKEOVER "takeover"
#define EVIDENCE_FENCED "fenced"         /* the old owner was asked, and did not answer */
#define EVIDENCE_TWO_OWNERS "two-owners" /* it answered */

/* Kinds of events of chaos/aws: one of the timeline, a note of the report, and a note that the
 * verdict has too. */
#define EVIDENCE_AWS "aws"
#define EVIDENCE_AWS_SUMMARY "aws-summary"
#define EVIDENCE_AWS_TROUBLE "aws-trouble"
#define EVIDENCE_AWS_KEY "aws-key" /* like the last, where the trouble is an unusable KMS key */
/* Likewise, where the journal may lack calls to DAX that failed. */
#define EVIDENCE_AWS_UNSEEN "aws-unseen"
/* Commands began more faults than the evidence holds. */
#define EVIDENCE_FAULTS_UNSEEN "faults-unseen"
/* A command has ended a fault of the scenario. The second is only in the files of earlier releases:
 * a command has acted on a part that such a fault held, with an unknown effect. */
#define EVIDENCE_FAULT_ENDED "fault-ended"
#define EVIDENCE_FAULT_MET "fault-met"
/* Marks that nobody can read some table, and that it is not known whether its items have another
 * copy. The text is a clause that says why. */
#define EVIDENCE_UNREADABLE "unreadable"

/* Marks a run that has failed before its cluster started, so none of the user's code has run. */
#define EVIDENCE_NOT_STARTED "not-started"

/* Kinds of events of a sandbox, all at the end. */
#define EVIDENCE_SANDBOX "sandbox"
#define EVIDENCE_UNKNOWN_NAME EVIDENCE_SANDBOX "-unknown-name" /* its text is the host name */
#define EVIDENCE_REFUSED_PORT EVIDENCE_SANDBOX "-refused-port" /* its text is the port */
#define EVIDENCE_LOOKUP_FAILED EVIDENCE_SANDBOX "-lookup-failed"
#define EVIDENCE_OUTSIDE_SANDBOX EVIDENCE_SANDBOX "-outside"

/* Kinds of events of the emulator, all at the end. Their texts are its name with its version; the
 * command that installs it; and a sentence on a resource or a value that it could not give. */
#define EVIDENCE_EMULATOR "emulator"
#define EVIDENCE_EMULATOR_MISSING EVIDENCE_EMULATOR "-missing"
#define EVIDENCE_EMULATOR_LEFT_OUT EVIDENCE_EMULATOR "-left-out"

/* A further instance has served in the event's Region; or it has not, and the text says why. */
#define EVIDENCE_SCALED_OUT "scaled-out"
#define EVIDENCE_SCALE_OUT_SKIPPED "scale-out-skipped" /* the service and Region of such a call */
#define EVIDENCE_SCALE_OUT_FAILED "scale-out-failed"

/* Why a drill has stopped before its outage, and a note of the load of its tables. */
#define EVIDENCE_SETUP "setup"
#define EVIDENCE_SETUP_OPERATIONS EVIDENCE_SETUP "-operations"
#define EVIDENCE_SETUP_JOURNEY EVIDENCE_SETUP "-journey"
#define EVIDENCE_SETUP_UNREPORTED EVIDENCE_SETUP "-unreported"
#define EVIDENCE_SETUP_CALLS EVIDENCE_SETUP "-calls"
#define EVIDENCE_SETUP_UNSERVED EVIDENCE_SETUP "-unserved"
#define EVIDENCE_SETUP_UNCALLED EVIDENCE_SETUP "-uncalled"
#define EVIDENCE_RUNBOOK_FAILED "runbook-failed" /* its text is a sentence */
#define EVIDENCE_SETUP_CAPACITY EVIDENCE_SETUP "-capacity"
#define EVIDENCE_SETUP_REPLICAS EVIDENCE_SETUP "-replicas"
#define EVIDENCE_SETUP_TABLE_NOTE EVIDENCE_SETUP "-table-note"
#define EVIDENCE_HANDSHAKE_FAILED "tls-failed" /* its text is the first reason */

/* The calls of one instance in a sandbox to DynamoDB in one Region. */
struct evidence_calls {
    uint8_t from, to;
    uint64_t count; /* 0: it has only looked the Region's name up */
    uint64_t cut;   /* those that the link has failed or held */
};

/* Why a Region has less than it had. */
enum evidence_loss_why : uint8_t {
    EVIDENCE_LOSS_WIPED,     /* disk.wipe */
    EVIDENCE_LOSS_DISCARDED, /* its damaged store was refused and set aside: it began empty */
    EVIDENCE_LOSS_DAMAGED,   /* it serves what disk.bitflip or disk.truncate left of its store */
    EVIDENCE_LOSS_UNSYNCED,  /* lose_unsynced, where nobody waited for the disk */
    EVIDENCE_LOSS_DOWN,      /* it was not running when the run ended */
    EVIDENCE_LOSS_FORGOTTEN, /* `tidemark region forget`; never in a chaos run */
    EVIDENCE_LOSS_REWOUND, /* its store came back without its newest writes; never in a chaos run */
    EVIDENCE_LOSS_WHY_COUNT
};

extern const char *const evidence_loss_names[]; /* in files; NULL ends them */

/* Data that one Region lost: each loss takes what only that Region had. All but DOWN are noted as
 * they happen (chaos/fault, and the simulator); those that are DOWN when the run ends, by whoever
 * ends it. A recheck reads them from the events. */
struct evidence_loss {
    uint64_t at_ns; /* when its last process ended that had the data, or the disk was damaged */
    uint8_t region;
    enum evidence_loss_why why;
    bool kept; /* what it had then is whole in DATA/REGION.lost (DISK_ASIDE), to be counted */
};

/* A time in which some partition of a strong table had no leader: see struct consensus_gap. */
enum { EVIDENCE_LEADER_GAPS_MAX = 1024 };
struct evidence_leader_gap {
    const char *table;
    uint64_t from_ns, to_ns;
    bool open; /* there was still no leader at to_ns */
};

static inline uint64_t evidence_gap_ns(const struct evidence_leader_gap *gap)
{
    return gap->to_ns - gap->from_ns;
}

/* What has become of a table when the run ends. */
enum evidence_fate : uint8_t {
    EVIDENCE_TABLE_KEPT,       /* a living Region has it */
    EVIDENCE_TABLE_DELETED,    /* by the program, unless final.split */
    EVIDENCE_TABLE_GONE,       /* all its replicas were lost */
    EVIDENCE_TABLE_GONE_ALONE, /* it had no replica, and its Region lost it */
    EVIDENCE_TABLE_UNEXPLAINED /* a Region came back without it; no loss or deletion was seen */
};

/* A table of the workload's program. Tables of one name are different tables if their ids differ.
 */
enum { EVIDENCE_TABLES_MAX = UINT16_MAX };
struct evidence_table {
    const char *id, *name;
    enum evidence_fate fate;
    uint64_t regions;        /* bits. KEPT: those that must have it; else those that lost it */
    uint64_t missing;        /* bits. KEPT: those that must have it and do not */
    uint64_t lost_count;     /* its share of region_rpo_count; UINT64_MAX: not counted */
    uint64_t stranded_count; /* writes of removed replicas that no remaining replica's log has */
    bool had_items;          /* at some time */
    struct final_state final;
};

/* The tables that workload.tables leaves out. Their requests still show whether a fault has tested
 * the program. A run that fails before it reads its tables lists all here. */
struct evidence_unjudged {
    struct evidence_table *tables; /* only their ids, names, key names and `keyless` */
    uint32_t table_count, table_cap;
    struct history history; /* of all tables; empty if all are judged */
    struct journal_tally tally;
};

/* What the Regions said of themselves, every 100 ms. */
struct evidence_sample {
    uint64_t at_ns;
    struct {
        bool absent; /* it was started on demand after this sample */
        bool up;
        bool paused;
        uint32_t leads;          /* groups that it leads (strong) */
        uint64_t pending;        /* writes that some other Region lacks (eventual) */
        uint64_t lag_ns;         /* age of the oldest of them */
        uint64_t replicated_ns;  /* the others have all its earlier writes; 0: not known */
        uint64_t median_lag_ns;  /* of its writes that arrived in the last minute; 0: unknown */
        int64_t clock_offset_ns; /* against the harness */
        uint64_t conflicts;      /* rows of its ledger */
        uint64_t resident_bytes; /* of its process; 0: unknown */
        uint32_t descriptors;
        uint32_t overflows; /* as in struct replication_lag, since its process began */
    } region[SCENARIO_REGIONS_MAX];
};

/* The peak of one Region's writes at risk, between the span's start and its first stop of a Region
 * or a link. An upper bound of UINT64_MAX is none. */
enum { EVIDENCE_PEAKS_MAX = 1 << 16 };
struct evidence_peak {
    uint64_t table; /* risk_table_hash of its name; RISK_ALL_TABLES: all together */
    uint64_t count, count_most;
    uint64_t age_ns, age_most_ns;
    uint8_t region;
    bool written; /* in that time */
};

struct evidence_stray {
    uint64_t at_ns;
    const char *text;  /* as `tidemark strays` prints it */
    const char *table; /* NULL in a run of an earlier release */
};

/* Where the writes went, in a cluster with home rules. */
enum { EVIDENCE_TALLIES_MAX = 1 << 16, EVIDENCE_OUTAGES_MAX = 1 << 13, EVIDENCE_STRAYS_MAX = 1000 };
struct evidence_homes {
    bool counted; /* false: the run ended before the Regions were asked */
    struct takeover_counts counts;
    struct takeover_outage *outages;
    struct evidence_stray *strays; /* the first ones */
    uint32_t outage_count, stray_count;
    uint32_t tally_cap, outage_cap, stray_cap;
    struct routing_table *tables;
    struct routing_move *moves;
    uint32_t table_count, table_cap, move_count, move_cap;
    bool cut; /* some tallies began before the span, so their counts are lower bounds */
};

/* What became of one change of a table, for one Lambda function. Sets of Regions are bits. */
enum { EVIDENCE_FUNCTIONS_MAX = 1024, EVIDENCE_CHANGES_MAX = 1 << 20 };
struct evidence_change {
    uint64_t item;       /* a hash of its key */
    uint64_t made_ns;    /* of its first stream record; began_ns if that is older */
    uint64_t arrived_ns; /* when it had reached the other Regions; 0: it never did */
    uint64_t failed_ns;  /* when a call first failed at it; 0: none did */
    uint64_t handled_ns; /* when such a change was first handled; 0: it never was */
    uint64_t takers;     /* a trigger of these Regions has read it for the function */
    uint64_t handlers;   /* a call with it has succeeded in these */
    uint64_t as_new;     /* those of the handlers in which it was an INSERT */
    uint64_t log_index;  /* in a strong table: its place in its partition's log; else 0 */
    uint32_t partition;
    uint8_t region; /* where it was made; SCENARIO_REGION_NONE in a strong table */
    bool removal, discarded;
    bool never; /* as in `never_handled`, unless its wiped Region had no trigger yet */
};

/* A function's triggers on one table. */
struct evidence_function {
    const char *name, *table;        /* either may be NULL if there is a gap */
    const char *gap;                 /* why its changes are not all known; NULL: they are */
    uint64_t regions;                /* bits: those that have had such a trigger */
    struct evidence_change *changes; /* by item, and then by version */
    uint32_t change_count, change_cap;
};

struct evidence {
    struct arena arena;
    const struct scenario *scenario;
    const char *scenario_text; /* the file, as it was */
    const char *scenario_file;
    const char *title; /* of its reports; NULL: the scenario's name */
    bool no_values;    /* its page shows only the keys of items */
    uint64_t seed;
    const char *version;
    uint64_t began_wall_ms;
    uint64_t began_ns, ended_ns;
    const char *stopped; /* why it ended early; NULL: it did not */
    const char *harness; /* what went wrong with the run itself; NULL: nothing */
    /* The command that plays it again, of a run in virtual time; NULL: it was one on processes. */
    const char *simulated;

    struct gaps gaps; /* of a live report; judge_gaps.c adds those that the other members show */
    struct history history;
    struct evidence_phase *phases;
    uint32_t phase_count;
    struct evidence_fault *faults;
    uint32_t fault_count;
    struct evidence_event *events;
    uint32_t event_count, event_cap;
    struct evidence_sample *samples;
    uint32_t sample_count, sample_cap;
    struct evidence_calls *calls;
    uint32_t calls_count, calls_cap;
    struct needs needs;
    struct evidence_leader_gap *leader_gaps;
    uint32_t leader_gap_count, leader_gap_cap;
    struct evidence_loss *disk_losses; /* as they were noted */
    uint32_t disk_loss_count, disk_loss_cap;
    struct evidence_peak *peaks;
    uint32_t peak_count, peak_cap;
    bool has_peaks; /* false: an older release saved the run */
    /* Of exec: those that workload.tables does not leave out. Items of scans name them by index. */
    struct evidence_table *tables;
    uint32_t table_count, table_cap;
    struct evidence_unjudged unjudged;
    /* Why workload.tables does not fit the tables that the program made; NULL: it fits. */
    const char *tables_unmet;
    /* Of exec: what passed the front door (report_journal_save), and a lower bound of the writes
     * that the Regions numbered in their logs. */
    bool has_journal;
    bool marks_stale; /* false: an older release saved the run, and marked no read as stale */
    struct journal_tally tally;
    const struct versions *versions; /* of the history; NULL: the journal gave none */
    uint64_t logged_writes;
    uint64_t direct_writes;  /* items written at the Regions' own ports */
    uint64_t unheard_writes; /* those of them that a lost or silent Region has not reported */
    /* Of exec: the ledger's rows, each pair once. Whole: all were read, and none was trimmed. */
    struct final_conflict *conflicts;
    uint32_t conflict_count;
    bool conflicts_whole;
    bool conflicts_read; /* it is whole but for the Regions that do not run */
    bool conflicts_lost; /* a lost or silent Region had rows that no other was seen to get */
    bool of_options;     /* the scenario's `expect` comes from the options of `report` or `drill` */
    /* It tells of a cluster that still runs. Test this only to choose the wording or the rules of a
     * live report. The next four are the properties of such evidence (evidence_mark_ongoing). */
    bool ongoing;
    bool unsettled;  /* nobody healed and waited: Regions may come back, and writes may arrive */
    bool excerpt;    /* its span is cut from a longer history, with requests before and after it */
    bool unscripted; /* no scenario file has set its links, faults, seed and load */
    bool sampled_seldom; /* its samples may be seconds apart */
    bool rolling;        /* the record that `up` keeps for weeks, which forgets its oldest faults */
    const struct proven_losses *proven; /* borrowed; may be NULL */
    uint64_t later_ns;           /* of `--until`: the Regions were asked this long after ended_ns */
    uint32_t later_sample_count; /* of that time; they follow the others */
    bool recent;                 /* the cluster ran before began_ns too */
    uint64_t past_ms;            /* if `recent`: the latest time that an earlier version may have */
    bool writes_under_way;       /* some had begun at the end, and were too young to be judged */
    bool arriving;               /* a survivor may yet get writes of a Region that has stopped */
    bool stalled;                /* or it may have them, and cannot store them */
    bool resumed;                /* it was started on the data of an earlier start */
    uint64_t paused_regions;     /* bits: of down_regions */
    uint64_t left_out_regions;   /* bits: the writes that were made in them are not judged */
    struct item_reading *readings;
    uint32_t reading_count;

    struct evidence_homes homes;
    struct balancer_log balancer_log;
    /* Those that give the failover time. Releases up to 0.6.0 saved none, not even of a service. */
    struct operation_log operations;
    /* The load balancer's requests, unless they are `operations`. Read them by evidence_requests.
     */
    struct operation_log requests;
    /* Each whole journey of the sender, whose steps are `operations`. It is rejected if a later
     * step got a wrong response, and has the Region of its last try. The steps of one that crosses
     * are only among the requests. If the run's end cuts a crossing off, it is unfinished; or left,
     * if another of its kind has ended. */
    struct operation_log journeys;
    struct value_owners *value_owners; /* borrowed until the journal is saved; may be NULL */
    struct incidents incidents;        /* with `--until`, also those after the span */
    struct evidence_triggers {         /* changes, over all Lambda functions, at the end of a run */
        bool counted, partial;         /* partial: `never` may be too low */
        uint64_t twice, never, lost;
        bool left_out; /* a template's trigger was not made, so all counts are lower bounds */
        uint64_t perhaps_twice, perhaps_lost; /* further ones, which are in doubt */
    } triggers;
    bool lists_functions; /* only a run with the check `triggers` does, and only at its end */
    struct evidence_function *functions;
    uint32_t function_count, function_cap;
    uint32_t change_count; /* of all functions */

    struct ledgers_row *ledger; /* of all Regions that were alive at the end (eventual) */
    uint32_t ledger_count;
    uint64_t lost_ns;      /* the last of disk_losses; RPO_NEVER: there is none */
    uint64_t lost_regions; /* bits: of disk_losses */
    uint64_t down_regions; /* bits: those that were not running when the run ended */
    uint64_t gone_regions; /* bits: those where a table itself was gone in the end */
    uint64_t healed_ns;    /* the last heal; 0: none */
    uint64_t converged_ns; /* all Regions equal and quiet; 0: never seen */
    uint64_t
        region_rpo_count; /* what the Regions themselves count as lost; UINT64_MAX: not asked */
    const char *region_rpo_why; /* why it is not known; NULL: it is, or was not asked */
    /* All that each Region held after settling, and again after its tombstones were let go. */
    struct converge_scan *scans, *rescans;
    uint32_t scan_count, rescan_count;
    /* Of exec the scans hold only the first wrong items. The other items are counted here. */
    struct converge_counts omitted;
    /* Operations a second that the scenario asked for, and that were begun; 0: it asked for none,
     * or there was no time to measure it. */
    uint64_t asked_per_s, begun_per_s;
    uint64_t requests_due, requests_late; /* of workload.requests; see struct sender_counts */
    uint64_t ids_since_ns; /* later writes were searched for operations' ids; 0: none was */
    bool exited;           /* an exec workload's program has ended */
    int exit_code;         /* with this; 128 + the signal */
    bool cut_off; /* it did not end by itself: the run was over, and a signal of ours ended it */
    uint64_t crashed_ns; /* when it ended by itself with a code other than 0; 0: it did not */
    bool notes_crashes;  /* false: an older release saved the run */
    struct {
        bool ended; /* by itself, and in time */
        int exit_code;
    } user_check;
};

/* The evidence holds on to the scenario. */
void evidence_init(struct evidence *evidence, const struct scenario *scenario);
void evidence_deinit(struct evidence *evidence);
void evidence_mark_ongoing(struct evidence *evidence);
static inline bool evidence_is_of_drill(const struct evidence *evidence)
{
    return evidence->of_options && !evidence->ongoing;
}
/* The requests of a service's users. The log is empty if there is no service. */
static inline const struct operation_log *evidence_requests(const struct evidence *evidence)
{
    return evidence->operations.source == OPERATIONS_OF_BALANCER &&
                   evidence->requests.source == OPERATIONS_NONE
               ? &evidence->operations
               : &evidence->requests;
}
/* The operations whose items count together: whole journeys, if there are any. */
static inline const struct operation_log *evidence_whole_operations(const struct evidence *evidence)
{
    return evidence->journeys.source != OPERATIONS_NONE ? &evidence->journeys
                                                        : &evidence->operations;
}
/* Takes over the operations that the users or the sender have reported. They give the failover time
 * in place of the load balancer's requests, which the evidence keeps. */
void evidence_take_reported(struct evidence *evidence, struct operation_log reported);
/* A text in its arena. */
const char *evidence_text(struct evidence *evidence, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
void evidence_event(struct evidence *evidence, uint64_t at_ns, uint8_t region, const char *kind,
                    const char *format, ...) __attribute__((format(printf, 5, 6)));
/* When a failure or an interruption ended the phases early; 0: none did. */
uint64_t evidence_cut_ns(const struct evidence *evidence);
/* Whether clients began clearly less than the scenario asked for. */
bool evidence_fell_short(const struct evidence *evidence);
/* Whether Tidemark has sent over a tenth of the workload's requests late, or not at all. */
bool evidence_missed_rate(const struct evidence *evidence);
/* Whether files have filled tables. The journal lacks the load that a drill's runs share. */
bool evidence_has_loaded_items(const struct evidence *evidence);
/* A new one, zeroed; it does not move. NULL: there are SCENARIO_FAULTS_MAX. */
struct evidence_fault *evidence_fault(struct evidence *evidence);
/* Appends its target and its scope. */
void evidence_fault_print(const struct evidence_fault *fault, struct buf *to);
/* NULL: the verb and the target say it all. */
const char *evidence_fault_scope(const struct evidence_fault *fault);
/* Notes a loss, and in lost_ns and lost_regions what they say of all. The same again (Region, time)
 * is noted once. */
void evidence_lost(struct evidence *evidence, uint64_t at_ns, uint8_t region,
                   enum evidence_loss_why why, bool kept);
/* "its disk was wiped", "its damaged store was set aside, and it began empty"; for people. */
const char *evidence_loss_text(enum evidence_loss_why why);
/* Whether the loss took the Region's whole store. */
bool evidence_loss_is_total(const struct evidence_loss *loss);
/* When the Region's last process that served has ended; now_ns if it has not, or none ever did. */
uint64_t evidence_death_ns(const struct evidence *evidence, uint8_t region, uint64_t now_ns);
/* Adds a copy of the gap's part since began_ns, if the table is judged. A full list drops the
 * shortest gap of its older half, so it keeps both the recent gaps and the longest. */
void evidence_add_leader_gap(struct evidence *evidence, struct evidence_leader_gap gap);
/* A new one, zeroed; the next call may move it. */
struct evidence_sample *evidence_sample(struct evidence *evidence, uint64_t at_ns);
/* Likewise. NULL: there are EVIDENCE_TABLES_MAX. */
struct evidence_table *evidence_table(struct evidence *evidence);
/* The caller keeps to the same limit. */
struct evidence_table *evidence_unjudged_table(struct evidence *evidence);
/* These three append to evidence->homes. False: the list is full. */
bool evidence_add_tally(struct evidence *evidence, struct takeover_tally tally);
bool evidence_add_outage(struct evidence *evidence, struct takeover_outage outage);
/* Keeps the strays in the order of their times. A full list drops its latest one. */
bool evidence_add_stray(struct evidence *evidence, struct evidence_stray stray);
/* Whether no Region serves it any more, although nobody has deleted it. */
static inline bool evidence_table_is_lost(const struct evidence_table *table)
{
    return table->fate == EVIDENCE_TABLE_GONE || table->fate == EVIDENCE_TABLE_GONE_ALONE ||
           (table->fate == EVIDENCE_TABLE_KEPT && table->final.lost);
}
/* Whether the table is kept, and another one of its name is too. */
bool evidence_has_namesake(const struct evidence *evidence, const struct evidence_table *table);
/* Whether `other` is kept, and was split from the same global table as `table`. */
bool evidence_is_relative(const struct evidence_table *table, const struct evidence_table *other);
/* Whether it is a former replica that lives on as a table of its own. */
bool evidence_has_departed(const struct evidence_table *table);
/* Appends a copy, with its texts borrowed. False: there are EVIDENCE_FUNCTIONS_MAX. */
bool evidence_add_function(struct evidence *evidence, struct evidence_function function);
/* Appends a change to the last function. False: there are EVIDENCE_CHANGES_MAX, and the function
 * has a gap now. */
bool evidence_add_change(struct evidence *evidence, struct evidence_change change);
/* Whether a Lambda function of this name had a trigger. */
bool evidence_has_function(const struct evidence *evidence, const char *name);
/* The text of the first event of that kind; NULL: there is none. */
const char *evidence_find_event(const struct evidence *evidence, const char *kind);
static inline bool evidence_has_event(const struct evidence *evidence, const char *kind)
{
    return evidence_find_event(evidence, kind) != NULL;
}
/* "us-east-1, eu-west-1" */
const char *evidence_regions_text(const struct evidence *evidence, uint64_t regions,
                                  struct arena *arena);
/* "orders", or "orders (us-east-1)" if it has a namesake. */
const char *evidence_table_text(const struct evidence *evidence, const struct evidence_table *table,
                                struct arena *arena);
/* Whether the writes of the Region with this id are not judged. */
bool evidence_leaves_out(const struct evidence *evidence, uint16_t origin);

#endif
