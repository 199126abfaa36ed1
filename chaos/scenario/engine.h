/* SPDX-License-Identifier: Apache-2.0 */
#ifndef SCENARIO_ENGINE_H
#define SCENARIO_ENGINE_H

/* Plays a scenario, as a pure state machine: the time and observations go in, and actions come out.
 * Its two back ends, chaos/run and chaos/sim/scenario, only observe and act.
 *
 *     readying -> playing (phase, phase, ...) -> draining -> healing -> settling -> over
 *
 * A back end starts the engine when the tables exist, and reads the Regions' items when it is over.
 * The rules for a fault that has begun, and for its effect, are in active_faults.h. */

#include "chaos/scenario/scenario.h"
#include "conflict/base/time_units.h"

#define ENGINE_TICK_NS (SECOND_NS / 10)
#define ENGINE_STOP_IF_NS SECOND_NS     /* stop_if looks at this much of the past */
#define ENGINE_HEAL_NS (60 * SECOND_NS) /* a back end gives up healing after this */

enum engine_stage {
    ENGINE_READYING,
    ENGINE_PLAYING,
    ENGINE_DRAINING,
    ENGINE_HEALING,
    ENGINE_SETTLING,
    ENGINE_OVER
};

enum engine_input_kind {
    ENGINE_TICK,     /* every ENGINE_TICK_NS; the only kind that needs `load` and `replicas` */
    ENGINE_DEADLINE, /* engine_deadline has come */
    ENGINE_HEALED    /* the result of the latest ACTION_HEAL, with `heal_error` */
};

enum engine_wait { WAIT_PENDING, WAIT_MET, WAIT_IN_VAIN };

struct engine_faults {
    uint32_t active;   /* faults that last */
    uint32_t of_calls; /* those of them that act only on a program's single calls */
    bool commanded;    /* a user's command has set something that healing may leave */
    bool all_run;      /* no Region is dead, paused or starting */
};

struct engine_load {
    uint64_t writes;                          /* acknowledged so far */
    uint64_t writes_in[SCENARIO_REGIONS_MAX]; /* likewise, of a program */
    bool served;                    /* a user's operation has succeeded since `phase_ns` */
    enum engine_wait homes_written; /* likewise; needed only while engine_awaits_homes */
    bool scaled_out;                /* no further instance is still being tried */
    bool cold;                      /* the service is slow, or has too few successes to judge by */
    bool returned; /* all users go where they went at first, and all instances run */
    uint64_t
        calm_ns; /* as of calm_since (history/operations/calm.h); only while engine_awaits_calm */
    bool program_ended;
    bool step_done; /* the command of ACTION_RUN_STEP is over, and the run goes on */
    bool drained;   /* after ACTION_DRAIN: nothing sends requests any more */
    double stop_if[SCENARIO_EXPECTS_MAX]; /* the value for each condition; NAN: none */
};

/* Needed only while engine_watches_replicas, because comparing many tables is expensive. */
struct engine_replicas {
    uint64_t as_of_ns;              /* no running Region was asked earlier than this */
    bool converged, caught_up, led; /* as in struct scenario_until */
    uint64_t running, gone;         /* sets of data Regions; `gone` run, but have lost the table */
    uint64_t grown_ns;              /* when a replica last received writes */
    bool stuck;                     /* a replica lacks its KMS key, and so cannot catch up */
    bool counting_losses;           /* the writes of a lost disk are still being counted */
    bool consumers_behind; /* a trigger or a stream has not read up to `settled_ns`, or now */
};

struct engine_input {
    enum engine_input_kind kind;
    uint64_t now_ns;
    bool failed;  /* the run has failed or was interrupted: only heal, and end */
    bool aborted; /* a command of the user has failed: skip the phases, but heal and settle */
    const char *heal_error; /* NULL: all is healed */
    struct engine_faults faults;
    struct engine_load load;
    struct engine_replicas replicas;
};

enum engine_action_kind {
    ACTION_BEGIN,       /* the cluster is ready, and the run's time begins */
    ACTION_BEGIN_PHASE, /* send the load of `phase` */
    ACTION_REST,        /* pause the built-in clients until the next phase */
    ACTION_RUN_STEP,    /* start the command of `phase` */
    ACTION_BEGIN_FAULT, /* begin `fault`, the scenario's fault number `index` */
    ACTION_HEAL,        /* end the faults so far, start their Regions, report ENGINE_HEALED */
    ACTION_DRAIN,       /* stop the clients, the step and the service for good */
    ACTION_SETTLE,      /* the wait for equal replicas begins */
    ACTION_FINISH,      /* the last action; read the items, unless the run has failed */
    /* These only go into the evidence (history/evidence/evidence_course.h). */
    ACTION_END_PHASE, /* `timed_out` */
    ACTION_STOP_IF,   /* the condition `text` has ended the phases */
    ACTION_FAIL,      /* the run has failed because of `text`, with `detail` */
    ACTION_EVENT      /* `text`, of the kind `detail`, in the Region `index` */
};

struct engine_action {
    enum engine_action_kind kind;
    const struct scenario_phase *phase;
    const struct scenario_fault *fault;
    uint32_t index;
    bool timed_out;
    const char *text, *detail;
};

/* All faults may begin in one step, and each heal-all adds an event. */
enum { ENGINE_ACTIONS_MAX = 2 * SCENARIO_FAULTS_MAX + 16 };

/* Back ends may read all members. */
struct engine {
    const struct scenario *scenario;
    enum engine_stage stage;
    uint64_t now_ns, stage_ns; /* the last step; the beginning of the stage */
    bool failed, healing;
    uint32_t faults_begun; /* in all phases */

    uint32_t phase, next_fault; /* indexes: the present phase, and its next fault */
    uint64_t phase_ns;          /* when it began */
    uint64_t phase_writes;      /* the count of writes then */
    uint64_t wait_ns;           /* when its `until` begins to count */
    uint64_t away_ns;           /* when users were last seen not to have returned */
    bool step_due, step_running, resting;
    uint64_t changed_ns; /* an older view of the replicas may be from before a fault or a write */
    uint64_t holds_ns[SCENARIO_EXPECTS_MAX]; /* since when each stop_if holds; 0: it does not */

    uint64_t settled_ns;              /* since when only consumers are awaited; 0: not yet */
    uint64_t healed_ns, converged_ns; /* as in struct evidence, and so is the next */
    uint64_t gone_regions;

    struct engine_action actions[ENGINE_ACTIONS_MAX]; /* of the last step, in their order */
    uint32_t action_count;
};

void engine_init(struct engine *engine, const struct scenario *scenario, uint64_t now_ns);
/* Fills `actions`. Carry all of them out before the next step. */
void engine_step(struct engine *engine, const struct engine_input *input);
/* When the next fault is due; UINT64_MAX: none is. */
uint64_t engine_deadline(const struct engine *engine);
bool engine_watches_replicas(const struct engine *engine, uint64_t now_ns);
bool engine_awaits_homes(const struct engine *engine, uint64_t now_ns);
bool engine_awaits_calm(const struct engine *engine, uint64_t now_ns);

static inline const struct scenario_phase *engine_phase(const struct engine *engine)
{
    return &engine->scenario->phases[engine->phase];
}

#endif
