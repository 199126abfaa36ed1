/* SPDX-License-Identifier: Apache-2.0 */
#ifndef RUN_RUN_INTERNAL_H
#define RUN_RUN_INTERNAL_H

/* run.c is a run's beginning and end, stages.c what comes between, timeline.c the link to the
 * scenario's engine, load.c how much was asked of the clients, program.c the workload that is a
 * program, progress.c what people see of it meanwhile. */

#include <stdint.h>

#include "chaos/base/os/program_supervisor.h"
#include "chaos/base/os/signals.h"
#include "chaos/cluster/cluster.h"
#include "chaos/cluster/region_call.h"
#include "chaos/control/control.h"
#include "chaos/control/monitor/fault_api.h"
#include "chaos/control/monitor/home_evidence.h"
#include "chaos/control/monitor/ledger.h"
#include "chaos/control/monitor/live_report.h"
#include "chaos/control/monitor/recount.h"
#include "chaos/control/monitor/watch.h"
#include "chaos/dependencies/dependencies.h"
#include "chaos/fault/inject.h"
#include "chaos/front_door/door.h"
#include "chaos/history/evidence/evidence_course.h"
#include "chaos/history/operations/operation_reader.h"
#include "chaos/run/output.h"
#include "chaos/run/run.h"
#include "chaos/service/instances.h"
#include "chaos/workload/clients/workload.h"
#include "chaos/workload/journeys/sender.h"
#include "conflict/base/time_units.h"

enum { RUN_TICK_MS = ENGINE_TICK_NS / MS_NS };

enum run_stage {
    STAGE_START,
    STAGE_PREPARE,
    STAGE_READY,
    STAGE_PHASES,
    STAGE_DRAIN,
    STAGE_HEAL,
    STAGE_SETTLE,
    STAGE_LOOK,
    STAGE_LEDGERS,
    STAGE_SCAN,
    STAGE_TOMBSTONES,
    STAGE_RESCAN,
    STAGE_HOMES,
    STAGE_RECOUNT,
    STAGE_CHECK,
    STAGE_END
};

/* The command of the current phase, or the user's set-up or check. */
/* STEP_JUDGED: a runbook has failed, which is a finding and does not end the run. */
enum step_state { STEP_DONE, STEP_RUNNING, STEP_FAILED, STEP_JUDGED, STEP_STOPPED };
struct step {
    enum step_state state;
    uint64_t since_ns; /* when it entered that state */
    bool alive;        /* its supervisor has not been reaped */
    bool fails_back;   /* its end ends a Region's evacuation */
    struct program_supervisor supervisor;
};

/* The calls that tell the Regions of the set-up's begin or end. */
struct run;
struct setup_calls {
    uint32_t count; /* under way */
    void (*done)(struct run *run);
};

/* What was asked of the clients, and what they did of it. */
struct load_part {
    uint64_t due, begun, running_ns;
};

struct load {
    struct load_part all, calm; /* calm: no fault held */
    struct workload_load last;
    bool was_calm;
};

struct progress {
    bool live; /* a terminal: lines are drawn again; else one is printed for each event */
    bool quiet;
    uint32_t lines; /* drawn, to be drawn over */
    uint64_t ticks;
    uint64_t told_ns; /* the time of the last line */
    uint32_t events_told, faults_told;
    bool ended[SCENARIO_FAULTS_MAX]; /* faults whose end has been told */
    struct workload_figures figures; /* of the last second, about */
    uint64_t figures_ns;
    double rate[SCENARIO_REGIONS_MAX], errors[SCENARIO_REGIONS_MAX];
};

struct console_feed {
    struct live_report *report;
    uint32_t events, faults, losses; /* of the evidence that are among the cluster's events */
    bool ended[SCENARIO_FAULTS_MAX];
};

/* The questions to a process whose spare has taken over. */
struct old_owner {
    struct run *run;
    struct client *client; /* NULL: none is asked */
    uint8_t region_index;
    uint8_t open; /* questions that are not over */
    bool answered;
};

/* The file in which the program reports its operations. */
struct operations_file {
    char *path;          /* that the program writes, absolute; NULL: there is no program */
    uint64_t stopped_ns; /* when the run stopped its load; 0: it has not */
    uint64_t exited_ns;  /* when the program was seen to end by itself; 0: it has not */
    /* What has been read so far, only while the run waits for a success. */
    struct operation_reader reader;
    struct operation_log log;
    off_t offset;
};

/* The acknowledged writes after the program's end. */
struct late_writes {
    uint64_t count;             /* of the whole run, when it was last read */
    uint64_t first_ns, last_ns; /* of the latest stream of them */
};

/* The writes that keep a service running after its load has stopped. */
struct workers {
    uint64_t writes, wrote_ns; /* acknowledged in the whole run; when that count last rose */
    bool seen;                 /* before the first fault: instances_have_worker */
    bool stopped;              /* the instances have been asked to end */
};

struct run {
    const struct run_options *options;
    const struct scenario *scenario;
    struct evidence evidence;
    struct outcome outcome;
    struct output output;
    struct config config;
    struct mask *mask;       /* secrets.h */
    struct mask *wider_mask; /* likewise, with the emulator's secrets; may be NULL */
    struct loop loop;
    struct cluster cluster;
    struct pg_stores *stores; /* NULL: all Regions use LevelDB */
    struct old_owner old_owners[SCENARIO_REGIONS_MAX];
    json_t *endpoints; /* of cluster_list_endpoints */
    struct door *door;
    struct dependencies *dependencies;
    bool is_deployed;     /* they have the templates' resources */
    uint32_t scaling_out; /* bits: the Regions whose further instance is being tried */
    struct control *control;
    struct console_feed feed;
    char door_address[ADDRESS_MAX], control_address[ADDRESS_MAX];
    const char *addresses[SCENARIO_REGIONS_MAX];
    struct workload *workload;
    struct request_list requests;
    struct journey_log journeys;
    struct sender *sender; /* NULL: it has not begun, or has ended */
    struct table_plans plans;
    struct table_load *table_load;
    struct cluster_wait service_wait;
    struct watch_wait status_wait;
    uint32_t mapping_steps; /* each Region gets a stream, and then each gets its triggers */
    struct inject *inject;
    struct fault_api *fault_api; /* owns `inject` */
    uint64_t ticked_ns;
    struct watch *watch;
    struct ledger_reading *ledger;
    struct listing *listing;
    struct recount *recount;
    struct home_poll homes;
    bool homes_after_exit; /* the program had ended when they were asked */
    uint64_t homes_set_ms; /* a stamp (outages.h): the scenario's rules were set by then */
    struct signals signals;
    uv_timer_t tick, deadline;
    enum run_stage stage;
    uint64_t stage_ns; /* when it began */
    bool spoilt;       /* by a signal or a full disk */
    bool failed;       /* so that its losses cannot be counted */
    bool evidence_closed;
    bool entered; /* what the stage begins by a tick has begun */
    struct engine engine;
    uint64_t next_calm_ns; /* when the operations are next read for `until: recovered` */
    bool has_told_cause;
    bool stepping; /* its actions are being carried out */
    struct step step, setup, user_check;
    struct setup_calls setup_calls;
    uint64_t journal_mark; /* of journal_seal */
    struct load load;
    struct late_writes late_writes;
    struct workers workers;
    struct progress progress;
    struct operations_file operations;
    char *program_log;   /* where an exec workload's output goes; NULL: there is none */
    bool program_told;   /* that it has ended */
    char *journal;       /* the directory in which the door records the program; NULL: none */
    uint64_t program_ns; /* when it was first seen to run; 0: not yet */
    bool silence_told;   /* that no request has come from it */
    uint64_t space_ticks;
    uint64_t tombstones, tombstones_ns; /* the fewest since clocks were aged, and since when */
    struct region_calls aging;          /* that move the clocks on */
};

static inline bool run_has_program(const struct run *run)
{
    return run->scenario->workload.kind == SCENARIO_EXEC;
}

/* run.c */
/* The run itself has failed: the first reason stays. Goes on to the end. */
void run_fail(struct run *run, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Likewise, where a command of the user's has failed. The run still heals, and counts its losses.
 */
void run_abort(struct run *run, const char *reason);

/* Adds an event of the kind "note" that is of no Region. */
void run_note(struct run *run, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Once every process has ended, the loop does. */
void run_end_loop(struct run *run);
/* Ends all faults without starting a Region. It may be called twice. */
void run_end_faults(struct run *run);

[[nodiscard]] bool run_start_cluster(struct run *run, struct buf *error);

/* stores.c */
/* Begins to start the scenario's PostgreSQL servers, if it has any. When all of them run, it starts
 * the cluster. False: `error` says why. */
[[nodiscard]] bool stores_begin(struct run *run, struct buf *error);
/* Whether a fault so far can make this Region's process end with exit code 75. */
bool stores_loss_is_explained(const struct run *run, uint8_t region_index);
/* When no Region runs any more. */
void stores_end(struct run *run);

/* service.c */
[[nodiscard]] bool service_configure(struct run *run, struct buf *error);
[[nodiscard]] bool service_open(struct run *run, struct buf *error);
/* Makes the templates' resources and tables, runs the set-up, and goes on with service_start. */
void service_prepare(struct run *run);
/* Takes in what the set-up has made, and goes on with service_start. */
void service_follow_setup(struct run *run);
/* Starts the service, and then begins the phases. */
void service_start(struct run *run);

/* setup_command.c. It goes on with service_follow_setup once its writes have replicated. */
void setup_command_remove_log(const struct run *run);
void setup_command_begin(struct run *run);
void setup_command_tick(struct run *run);
void setup_command_print_failure(const struct run *run);

/* requests.c: of workloads with requests; nothing of others. */
[[nodiscard]] bool requests_load(struct run *run, struct buf *error);
void requests_set_running(struct run *run, bool running);
/* Finds the first journey with a name, from this index on, that has fewer successes; or NULL. */
const struct logged_journey *requests_find_lacking(const struct run *run, uint64_t successes,
                                                   uint32_t *index);
/* Fills an empty log with the sender's steps so far. False: no sender judges the responses. */
bool requests_copy_steps(const struct run *run, struct operation_log *to);
/* Cuts off the open requests, and notes in the evidence how many were late. */
void requests_end(struct run *run);

/* scale_out.c */
void scale_out_begin(struct run *run);
/* Notes the results that have come. */
bool scale_out_is_over(struct run *run);

/* stages.c */
void stage_enter(struct run *run, enum run_stage stage);
void stage_tick(struct run *run);

/* timeline.c */
void timeline_begin(struct run *run);
void timeline_tick(struct run *run);
/* Steps the engine between two ticks, because a fault is due or the run has failed. */
void timeline_wake(struct run *run);

/* step.c */
/* Removes the logs that an earlier run left for these steps, as this run may not reach them. */
void step_remove_logs(const struct run *run);
void step_begin(struct run *run);
/* Notes the step's end, and fails the run after an exit code other than 0 or a timeout. */
void step_tick(struct run *run);
/* Sends SIGTERM to a step that still runs. A later tick kills it. */
void step_stop(struct run *run);
void step_deinit(struct step *step);
/* Prints the last output of a step that failed or was stopped. */
void step_print_failure(const struct run *run);

/* user_check.c */
void user_check_remove_log(const struct run *run);
bool user_check_is_due(const struct run *run);
void user_check_begin(struct run *run);
void user_check_tick(struct run *run);
/* Prints the end of its output. */
void user_check_print_log(const struct run *run);

/* tombstone_expiry.c: moves all clocks on past the age at which tombstones go, and waits until they
 * have. */
enum { AGE_S = 3 * 3600 }; /* clocks are moved by less */
void tombstone_expiry_begin(struct run *run);
void tombstone_expiry_tick(struct run *run);

/* load.c */
/* What has come by `now`; calm: no fault holds. */
void load_tick(struct load *load, struct workload_load now, bool calm);
void load_conclude(const struct load *load, struct evidence *evidence);

/* program.c: of exec workloads; nothing of others. */
[[nodiscard]] bool program_keep_journal(struct run *run, struct buf *error);
void program_tick(struct run *run);
/* Notes in the evidence how it has ended. */
void program_end(struct run *run);
/* Says where its output is, and its end if it failed. */
void program_conclude(const struct run *run);

/* workers.c */
void workers_note_writes(struct workers *workers, uint64_t writes, uint64_t now_ns);
/* Whether the writes have ceased, or the wait since the load's stop has reached its limit. */
bool workers_are_done(const struct workers *workers, uint64_t stopped_ns, uint64_t now_ns);
/* Follows the writes. In STAGE_HEAL, it stops the instances once their workers are done. */
void workers_tick(struct run *run);

/* late_writes.c: it may fail the run. */
void late_writes_check(struct run *run);

/* operations_file.c: of exec workloads; nothing of others. */
[[nodiscard]] bool operations_file_create(struct run *run, struct buf *error);
/* Reads the lines that have come since the last call. */
void operations_file_follow(struct run *run);
/* Whether the program has reported a success that ended after this time. */
bool operations_file_has_success(struct run *run, uint64_t since_ns);
/* Lets the front door search writes for ids. Operations that start from `slack_ns` after now on are
 * judged by their writes. */
void run_search_for_ids(struct run *run, uint64_t slack_ns);
/* Calls that once the file's last lines have an id, so that other runs do not pay for the search.
 */
void operations_file_look_for_ids(struct run *run);
/* Reads the whole file into the evidence. Its operations replace those of the load balancer. */
void operations_file_conclude(struct run *run);
/* Fills an empty log with all that the program has reported so far. */
void operations_file_read(const struct run *run, struct operation_log *log);
void operations_file_deinit(struct operations_file *file);

/* early_cause.c: prints a line for a drill, once. In other runs it does nothing. */
void early_cause_tick(struct run *run);

/* setup_check.c: aborts a drill whose set-up is wrong. In other runs it does nothing. */
void setup_check_tick(struct run *run);
/* To be called when a phase has waited in vain. */
void setup_check_time_out(struct run *run);
/* Whether all operations or all calls have failed so far, so that the first phase must go on. */
bool setup_check_awaits_success(const struct run *run);
/* To be called when a fault is due. False: it must not begin. */
bool setup_check_allows(struct run *run, const struct scenario_fault *fault);

/* program_tables.c: of exec workloads only. `living`: bits of the data Regions that run. */
/* Before the scans: notes the program's tables in the evidence. */
void program_tables_list(struct run *run, uint64_t living);
/* After the recount, which may have found more on a lost disk: notes what has become of each. */
void program_tables_conclude(struct run *run, uint64_t living);

/* listing.c: the scans of exec workloads. `done` gets the run, also from within these calls, and
 * must leave the stage. */
void listing_begin(struct run *run, uint64_t regions, workload_done *done);
void listing_tick(struct run *run);
void listing_end(struct run *run);

/* home_counts.c */
/* To be called at each tick while a phase waits for writes of items of these homes (bits). */
enum engine_wait home_counts_wait(struct run *run, uint8_t homes, uint64_t since_ns);
/* Asks all running Regions for their counts and strays. */
void home_counts_ask(struct run *run);
bool home_counts_answered(const struct run *run);
/* After the recount: notes the answers, and that of a lost disk, in the evidence. */
void home_counts_conclude(struct run *run);

/* console_feed.c: lets the control API tell of the run. */
void console_feed_init(struct run *run);
void console_feed_tick(struct run *run);
/* Whether each loss so far has been told with its cost. */
bool console_feed_losses(const struct run *run);

/* progress.c */
void progress_init(struct progress *progress, bool quiet);
void progress_begin(struct run *run);
void progress_stage(struct run *run, const char *text);
void progress_tick(struct run *run);
/* Takes the drawn lines away, so that something can be printed. */
void progress_clear(struct run *run);

#endif
