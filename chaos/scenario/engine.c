/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/scenario/engine.h"

#include <math.h>

#include "conflict/base/check.h"
#include "conflict/base/time_units.h"

#define READY_NS (60 * SECOND_NS)
#define SETTLE_NS (60 * SECOND_NS)
#define SETTLE_MAX_NS (1800 * SECOND_NS) /* somebody may go on writing from outside */
#define GROWING_NS (10 * SECOND_NS)
#define GONE_NS (3 * SECOND_NS) /* a Region that has no table so long will get none */
#define CALM_NS (10 * SECOND_NS)
#define CONSUMERS_NS (20 * SECOND_NS)

static bool has_program(const struct engine *engine)
{
    return engine->scenario->workload.kind == SCENARIO_EXEC;
}

static bool is_strong(const struct engine *engine)
{
    return engine->scenario->cluster.mode == SCENARIO_STRONG;
}

static bool is_fresh(const struct engine *engine, const struct engine_replicas *replicas)
{
    return replicas->as_of_ns >= engine->changed_ns;
}

static struct engine_action *emit(struct engine *engine, enum engine_action_kind kind)
{
    check(engine->action_count < ENGINE_ACTIONS_MAX);
    struct engine_action *action = &engine->actions[engine->action_count++];
    *action = (struct engine_action){.kind = kind, .phase = engine_phase(engine)};
    return action;
}

static void emit_event(struct engine *engine, uint8_t region, const char *kind, const char *text)
{
    struct engine_action *action = emit(engine, ACTION_EVENT);
    action->index = region;
    action->detail = kind;
    action->text = text;
}

static void fail(struct engine *engine, const char *text, const char *detail)
{
    struct engine_action *action = emit(engine, ACTION_FAIL);
    action->text = text;
    action->detail = detail;
    engine->failed = true;
}

static void enter(struct engine *engine, enum engine_stage stage, enum engine_action_kind action)
{
    check(stage > engine->stage);
    engine->stage = stage;
    engine->stage_ns = engine->changed_ns = engine->now_ns;
    emit(engine, action);
}

static void note_converged(struct engine *engine)
{
    if (engine->converged_ns == 0)
        engine->converged_ns = engine->now_ns;
}

/* ---- Faults ---- */

static void note_heal(struct engine *engine, const struct engine_faults *faults)
{
    engine->healed_ns = engine->now_ns;
    engine->converged_ns = 0;
    emit_event(engine, SCENARIO_REGION_NONE, "heal",
               faults->commanded ? "all faults of the scenario undone" : "all faults undone");
}

uint64_t engine_deadline(const struct engine *engine)
{
    const struct scenario_phase *phase = engine_phase(engine);
    if (engine->stage != ENGINE_PLAYING || engine->next_fault == phase->fault_count)
        return UINT64_MAX;
    return engine->phase_ns + phase->faults[engine->next_fault].at_ns;
}

static void begin_due_faults(struct engine *engine, const struct engine_faults *faults)
{
    while (engine_deadline(engine) <= engine->now_ns) {
        const struct scenario_fault *fault = &engine_phase(engine)->faults[engine->next_fault++];
        engine->changed_ns = engine->now_ns;
        engine->converged_ns = 0;
        if (fault->verb == VERB_HEAL_ALL)
            note_heal(engine, faults);
        struct engine_action *action = emit(engine, ACTION_BEGIN_FAULT);
        action->fault = fault;
        action->index = engine->faults_begun++;
    }
}

/* ---- Phases ---- */

static uint64_t count_writes(const struct scenario_until *until, const struct engine_load *load)
{
    uint64_t count = 0;
    for (uint8_t i = 0; i < SCENARIO_REGIONS_MAX; i++)
        count += until->regions >> i & 1 ? load->writes_in[i] : 0;
    return until->regions != 0 ? count : load->writes;
}

static void begin_phase(struct engine *engine, const struct engine_input *input)
{
    const struct scenario_phase *phase = engine_phase(engine);
    engine->next_fault = 0;
    engine->phase_ns = engine->changed_ns = engine->away_ns = engine->now_ns;
    engine->wait_ns = engine->now_ns + phase->for_ns;
    engine->phase_writes = count_writes(&phase->until, &input->load);
    engine->resting = phase->idle;
    engine->step_due = phase->run != NULL;
    emit(engine, ACTION_BEGIN_PHASE);
    if (phase->heal) {
        engine->healing = true;
        note_heal(engine, &input->faults);
        emit(engine, ACTION_HEAL);
    }
    begin_due_faults(engine, &input->faults);
}

static void end_phases(struct engine *engine, bool timed_out)
{
    emit(engine, ACTION_END_PHASE)->timed_out = timed_out;
    enter(engine, ENGINE_DRAINING, ACTION_DRAIN);
}

static bool is_last_phase(const struct engine *engine)
{
    return engine->phase + 1 == engine->scenario->phase_count;
}

static void next_phase(struct engine *engine, const struct engine_input *input, bool timed_out)
{
    if (is_last_phase(engine)) {
        end_phases(engine, timed_out);
        return;
    }
    emit(engine, ACTION_END_PHASE)->timed_out = timed_out;
    engine->phase++;
    begin_phase(engine, input);
}

/* Begins the first phase. Strong tables need known leaders first, as a fault may aim at one. */
static void await_ready(struct engine *engine, const struct engine_input *input)
{
    if (!is_strong(engine) || (is_fresh(engine, &input->replicas) && input->replicas.led)) {
        enter(engine, ENGINE_PLAYING, ACTION_BEGIN);
        begin_phase(engine, input);
    } else if (engine->now_ns - engine->stage_ns >= READY_NS) {
        fail(engine, "the tables are not ready", "a partition had no leader for a minute");
    }
}

/* Returns the first condition of stop_if that has held for its `for` without a break, or NULL. */
static const struct scenario_expect *find_stop(struct engine *engine, const double *values)
{
    const struct scenario_expects *conditions = &engine->scenario->stop_if;
    for (uint32_t i = 0; i < conditions->count; i++) {
        if (isnan(values[i]) || !scenario_expect_holds(&conditions->at[i], values[i])) {
            engine->holds_ns[i] = 0;
            continue;
        }
        if (engine->holds_ns[i] == 0)
            engine->holds_ns[i] = engine->now_ns;
        if (engine->now_ns - engine->holds_ns[i] >= conditions->at[i].for_ns)
            return &conditions->at[i];
    }
    return NULL;
}

/* Starts the phase's command once healing is over, and notes its end. */
static void follow_step(struct engine *engine, const struct engine_load *load)
{
    if (engine->step_due && !engine->healing &&
        engine->now_ns - engine->phase_ns >= engine_phase(engine)->run_delay_ns) {
        engine->step_due = false;
        engine->step_running = true;
        emit(engine, ACTION_RUN_STEP);
    } else if (engine->step_running && load->step_done) {
        engine->step_running = false;
        engine->changed_ns = engine->now_ns;
        if (engine->wait_ns < engine->now_ns)
            engine->wait_ns = engine->now_ns;
    }
}

/* Whether the phase's step has ended, and all its faults have begun. */
static bool has_acted(const struct engine *engine)
{
    return !engine->step_due && !engine->step_running && engine_deadline(engine) == UINT64_MAX;
}

static bool is_waiting(const struct engine *engine, uint64_t now_ns)
{
    return engine->stage == ENGINE_PLAYING && has_acted(engine) && now_ns >= engine->wait_ns;
}

static bool is_overdue(const struct engine *engine)
{
    return engine->now_ns - engine->wait_ns >= engine_phase(engine)->until.timeout_ns;
}

/* Waits for writes or users. Without them the later phases would test nothing, so they are
 * skipped. */
static void await_load(struct engine *engine, const struct engine_input *input)
{
    const struct scenario_until *until = &engine_phase(engine)->until;
    const struct engine_load *load = &input->load;
    enum engine_wait wait = load->program_ended ? WAIT_IN_VAIN : WAIT_PENDING;
    if (until->homes_written != 0)
        wait = load->homes_written;
    else if ((until->served && load->served) ||
             (until->writes != 0 &&
              count_writes(until, load) - engine->phase_writes >= until->writes))
        wait = WAIT_MET;
    if (wait == WAIT_MET)
        next_phase(engine, input, false);
    else if (wait == WAIT_IN_VAIN || is_overdue(engine))
        end_phases(engine, true);
}

/* The longer users have failed, the longer they must be calm. A service that fails now and then
 * would otherwise meet a calm stretch by chance. */
static bool has_recovered(const struct engine *engine, uint64_t calm_ns)
{
    return calm_ns <= engine->now_ns &&
           engine->now_ns - calm_ns >= CALM_NS + (engine->now_ns - engine->wait_ns) / 2;
}

/* Waits for the users' requests. It goes on at its timeout, because some services always have a
 * slow request open, and users who do not recover or return are the checks' to judge. */
static void await_users(struct engine *engine, const struct engine_input *input)
{
    const struct scenario_until *until = &engine_phase(engine)->until;
    if (is_overdue(engine) || input->load.program_ended ||
        (until->warm         ? !input->load.cold
         : until->scaled_out ? input->load.scaled_out
         : until->recovered  ? has_recovered(engine, input->load.calm_ns)
                             : engine->now_ns - engine->away_ns >= until->returned_ns))
        next_phase(engine, input, false);
}

/* Waits for leaders or equal replicas. Replicas can be compared only while the clients rest. */
static void await_replicas(struct engine *engine, const struct engine_input *input)
{
    const struct scenario_until *until = &engine_phase(engine)->until;
    const struct engine_replicas *replicas = &input->replicas;
    bool compares = until->converged || until->caught_up;
    bool met = !engine->healing && is_fresh(engine, replicas) &&
               (!until->converged || replicas->converged) &&
               (!until->caught_up || replicas->caught_up) && (!until->leaders || replicas->led);
    if (compares && !engine->resting) {
        engine->resting = true;
        engine->changed_ns = engine->now_ns;
        emit(engine, ACTION_REST);
    } else if (met || is_overdue(engine)) {
        if (met && compares)
            note_converged(engine);
        next_phase(engine, input, !met);
    }
}

/* A program rests when it likes, so its replicas may become equal at any time after a heal. */
static bool may_converge_early(const struct engine *engine)
{
    return has_program(engine) && engine->healed_ns != 0 && engine->converged_ns == 0 &&
           !engine->healing;
}

/* Whether the program has ended, and nothing is left to try on it. */
static bool is_program_done(const struct engine *engine, const struct engine_input *input)
{
    return input->load.program_ended && is_last_phase(engine) && has_acted(engine) &&
           input->faults.active == input->faults.of_calls;
}

static void advance_phase(struct engine *engine, const struct engine_input *input)
{
    const struct scenario_phase *phase = engine_phase(engine);
    const struct scenario_until *until = &phase->until;
    if (may_converge_early(engine) && input->faults.active == 0 && input->replicas.converged &&
        input->replicas.as_of_ns >= engine->healed_ns)
        note_converged(engine);
    follow_step(engine, &input->load);
    if (!input->load.returned)
        engine->away_ns = engine->now_ns;
    bool waits = is_waiting(engine, engine->now_ns);
    if (!phase->has_until && (waits || is_program_done(engine, input)))
        next_phase(engine, input, false);
    else if (waits && (until->homes_written != 0 || until->served || until->writes != 0))
        await_load(engine, input);
    else if (waits &&
             (until->warm || until->recovered || until->scaled_out || until->returned_ns != 0))
        await_users(engine, input);
    else if (waits)
        await_replicas(engine, input);
}

static void play(struct engine *engine, const struct engine_input *input)
{
    const struct scenario_expect *stop = find_stop(engine, input->load.stop_if);
    if (stop != NULL) {
        emit(engine, ACTION_STOP_IF)->text = stop->text;
        end_phases(engine, false);
    } else if (engine_deadline(engine) <= engine->now_ns) {
        begin_due_faults(engine, &input->faults); /* they outdate this tick's observations */
    } else {
        advance_phase(engine, input);
    }
}

/* ---- After the phases ---- */

static void end_healing(struct engine *engine)
{
    if (engine->failed)
        enter(engine, ENGINE_OVER, ACTION_FINISH);
    else
        enter(engine, ENGINE_SETTLING, ACTION_SETTLE);
}

/* Heals only if something is broken, because converge_time counts from the last heal. */
static void begin_healing(struct engine *engine, const struct engine_faults *faults)
{
    if (faults->active == 0 && faults->all_run) {
        end_healing(engine);
        return;
    }
    engine->healing = true;
    note_heal(engine, faults);
    enter(engine, ENGINE_HEALING, ACTION_HEAL);
}

/* A program's tables may be so large that a Region needs minutes to get them back. */
static bool may_still_settle(const struct engine *engine, const struct engine_replicas *replicas,
                             bool stuck)
{
    uint64_t waited_ns = engine->now_ns - engine->stage_ns;
    bool grows = has_program(engine) && engine->now_ns < replicas->grown_ns + GROWING_NS;
    return waited_ns < (grows ? SETTLE_MAX_NS : stuck ? GROWING_NS : SETTLE_NS);
}

static void finish(struct engine *engine, bool settled, bool stuck, uint64_t gone)
{
    engine->gone_regions = gone;
    for (uint8_t i = 0; gone >> i != 0; i++)
        if (gone >> i & 1)
            emit_event(engine, i, "note", "the table itself is gone");
    if (!settled) {
        engine->converged_ns = 0; /* they may have been equal for a while before */
        emit_event(engine, SCENARIO_REGION_NONE, "note",
                   stuck ? "a replica lacked its KMS key, and not all replicas have caught up"
                         : "the Regions did not become equal within a minute");
    }
    enter(engine, ENGINE_OVER, ACTION_FINISH);
}

static void settle(struct engine *engine, const struct engine_replicas *replicas)
{
    bool equal = is_strong(engine) && !has_program(engine) ? replicas->caught_up && replicas->led
                                                           : replicas->converged;
    bool settled = equal && is_fresh(engine, replicas);
    uint64_t gone = has_program(engine) ? 0 : replicas->gone; /* a program may delete its tables */
    if (gone != 0) /* the table comes back from the other Regions, unless all have lost it */
        settled = gone == replicas->running && engine->now_ns - engine->stage_ns >= GONE_NS;
    else if (settled)
        note_converged(engine);
    bool stuck = !settled && replicas->stuck;
    if ((!settled || replicas->counting_losses) && may_still_settle(engine, replicas, stuck))
        return;
    if (engine->settled_ns == 0)
        engine->settled_ns = engine->now_ns;
    if (!settled || !replicas->consumers_behind ||
        engine->now_ns - engine->settled_ns >= CONSUMERS_NS)
        finish(engine, settled, stuck, gone);
}

/* ---- Steps ---- */

void engine_init(struct engine *engine, const struct scenario *scenario, uint64_t now_ns)
{
    check(scenario->phase_count > 0);
    *engine = (struct engine){
        .scenario = scenario, .now_ns = now_ns, .stage_ns = now_ns, .changed_ns = now_ns};
}

bool engine_watches_replicas(const struct engine *engine, uint64_t now_ns)
{
    const struct scenario_until *until = &engine_phase(engine)->until;
    if (engine->stage != ENGINE_PLAYING)
        return (engine->stage == ENGINE_READYING && is_strong(engine)) ||
               engine->stage == ENGINE_SETTLING;
    return may_converge_early(engine) ||
           (is_waiting(engine, now_ns) && (until->converged || until->caught_up || until->leaders));
}

bool engine_awaits_homes(const struct engine *engine, uint64_t now_ns)
{
    return is_waiting(engine, now_ns) && engine_phase(engine)->until.homes_written != 0;
}

bool engine_awaits_calm(const struct engine *engine, uint64_t now_ns)
{
    return is_waiting(engine, now_ns) && engine_phase(engine)->until.recovered;
}

static void tick(struct engine *engine, const struct engine_input *input)
{
    if (engine->stage == ENGINE_DRAINING && input->load.drained && !engine->healing)
        begin_healing(engine, &input->faults);
    else if (engine->failed)
        return;
    else if (engine->stage == ENGINE_READYING)
        await_ready(engine, input);
    else if (engine->stage == ENGINE_PLAYING)
        play(engine, input);
    else if (engine->stage == ENGINE_SETTLING)
        settle(engine, &input->replicas);
}

static void take_healed(struct engine *engine, const char *error)
{
    check(engine->healing);
    engine->healing = false;
    if (error != NULL)
        fail(engine, "not all could be healed", error);
    if (engine->stage == ENGINE_HEALING)
        end_healing(engine);
}

void engine_step(struct engine *engine, const struct engine_input *input)
{
    check(input->now_ns >= engine->now_ns);
    engine->now_ns = input->now_ns;
    engine->action_count = 0;
    engine->failed |= input->failed;
    if (input->aborted && engine->stage == ENGINE_PLAYING)
        end_phases(engine, false);
    if (input->kind == ENGINE_TICK)
        tick(engine, input);
    else if (input->kind == ENGINE_HEALED)
        take_healed(engine, input->heal_error);
    else if (!engine->failed)
        begin_due_faults(engine, &input->faults);
    if (!engine->failed)
        return;
    if (engine->stage == ENGINE_PLAYING)
        end_phases(engine, false);
    else if (engine->stage == ENGINE_READYING || engine->stage == ENGINE_SETTLING)
        enter(engine, ENGINE_OVER, ACTION_FINISH);
}
