/* SPDX-License-Identifier: Apache-2.0 */
/* Connects the scenario's engine (chaos/scenario/engine.h) to real processes: collects its
 * observations, and carries out its actions. */

#include <stdio.h>
#include <unistd.h>

#include "chaos/aws/host.h"
#include "chaos/aws/lambda/queue_log.h"
#include "chaos/aws/triggers/lambda.h"
#include "chaos/cluster/traffic.h"
#include "chaos/front_door/door_endpoint.h"
#include "chaos/history/operations/calm.h"
#include "chaos/run/run_internal.h"
#include "chaos/run/stop_if.h"
#include "conflict/base/alloc.h"
#include "conflict/base/numbers.h"
#include "conflict/base/time_units.h"

/* ---- Observing ---- */

static struct engine_faults observe_faults(struct run *run)
{
    struct engine_faults faults = {.active = inject_active(run->inject),
                                   .of_calls = inject_active_requests(run->inject),
                                   .all_run = true};
    for (uint32_t i = 0; i < run->evidence.fault_count; i++)
        faults.commanded |= run->evidence.faults[i].to_ns == 0 &&
                            evidence_fault_is_commanded(&run->evidence.faults[i]);
    cluster_each(region, &run->cluster) {
        faults.commanded |= region->ttl_held;
        faults.all_run &= region->state == REGION_RUNNING;
    }
    return faults;
}

/* Reads all operations so far, and so only now and then. A program's own come first, as they do for
 * the judge. */
static uint64_t find_calm(struct run *run)
{
    struct operation_log log cleanup(operation_log_deinit) = {0};
    struct balancer_log events cleanup(balancer_log_deinit) = {0};
    if (run->loop.mono_ns < run->next_calm_ns || run->evidence.fault_count == 0)
        return UINT64_MAX;
    run->next_calm_ns =
        run->loop.mono_ns + SECOND_NS + (run->loop.mono_ns - run->engine.wait_ns) / 10;
    operations_file_read(run, &log);
    if (log.source == OPERATIONS_NONE && !requests_copy_steps(run, &log))
        instances_copy_logs(run->cluster.instances, 0, &events, &log);
    return calm_since(&log, run->evidence.faults[0].from_ns);
}

/* A program has no history until the run is over, so the front door's counters stand in. */
static void observe_load(struct run *run, struct engine_load *ret)
{
    const struct engine *engine = &run->engine;
    const struct traffic *traffic = run_has_program(run) ? run->cluster.traffic : NULL;
    ret->writes =
        traffic != NULL ? traffic_acknowledged_writes(traffic) : run->evidence.history.write_count;
    for (uint32_t i = 0; traffic != NULL && i < run->cluster.region_count; i++)
        ret->writes_in[i] = traffic_acknowledged_in(traffic, i);
    ret->served = run->stage == STAGE_PHASES && engine_phase(engine)->until.served &&
                  (instances_have_served(run->cluster.instances, engine->phase_ns) ||
                   operations_file_has_success(run, engine->phase_ns)) &&
                  !setup_check_awaits_success(run);
    ret->cold =
        run->stage == STAGE_PHASES && engine_phase(engine)->until.warm &&
        (instances_are_cold(run->cluster.instances) ||
         requests_find_lacking(run, AFFECTED_STORES_AWAITED, &(uint32_t){0}) != NULL ||
         (run->sender != NULL && sender_lacks_successes(run->sender, AFFECTED_STORES_AWAITED)));
    if (engine_awaits_homes(engine, run->loop.mono_ns))
        ret->homes_written =
            home_counts_wait(run, engine_phase(engine)->until.homes_written, engine->phase_ns);
    ret->returned = instances_routing(run->cluster.instances).has_returned &&
                    !instances_are_starting(run->cluster.instances) &&
                    (run->sender == NULL || !sender_is_crossing(run->sender));
    ret->scaled_out = scale_out_is_over(run);
    ret->calm_ns = engine_awaits_calm(engine, run->loop.mono_ns) ? find_calm(run) : UINT64_MAX;
    ret->program_ended = run->program_told;
    ret->step_done =
        run->step.state == STEP_DONE || (run->step.state == STEP_JUDGED && !run->step.alive);
    ret->drained =
        run->stage == STAGE_HEAL && !run->step.alive && instances_stopped(run->cluster.instances);
    stop_if_measure(&run->evidence, traffic, run->loop.mono_ns, ret);
}

/* A run enables no key, so such a replica will not catch up. */
static bool has_keyless_replica(const struct run *run)
{
    cluster_each(region, &run->cluster)
        if (region->last_status != NULL)
            status_each(table, region->last_status->tables)
                if (table->keyless && !table->disabled && !table->regional)
                    return true;
    return false;
}

static struct engine_replicas observe_replicas(struct run *run)
{
    struct engine_replicas replicas = watch_replicas(run->watch);
    uint64_t since_ns = run->engine.settled_ns != 0 ? run->engine.settled_ns : run->loop.mono_ns;
    if (run->stage != STAGE_SETTLE)
        return replicas;
    lambda_end_windows(&run->cluster);
    replicas.stuck = has_keyless_replica(run);
    replicas.counting_losses = !console_feed_losses(run);
    replicas.consumers_behind =
        aws_is_behind(&run->cluster, since_ns) || !lambda_has_caught_up(&run->cluster, since_ns);
    return replicas;
}

/* ---- Acting ---- */

static void step(struct run *run, enum engine_input_kind kind, const char *heal_error);

static void on_healed(void *context, bool good, const char *error)
{
    step(context, ENGINE_HEALED, good ? NULL : error);
}

static void note_ttl_holds(struct run *run)
{
    cluster_each(region, &run->cluster)
        if (region->ttl_held)
            run_note(run, "%s keeps its hold of TTL", region->name);
}

static void read_queues(struct run *run)
{
    char *stacks cleanup(text_release) = text_new(SERVICE_STACKS_FORMAT, run->cluster.data);
    cluster_each(region, &run->cluster)
        if (run->scenario->service.of_template)
            queue_log_read(stacks, region->name, region->index, &run->evidence.incidents);
}

static void finish(struct run *run)
{
    late_writes_check(run); /* takes the last writes from before the Regions are read */
    incident_log_copy(&run->cluster, run->evidence.began_ns, &run->evidence.incidents);
    read_queues(run);
    if (door_endpoint_failure(run->door) != NULL)
        evidence_fail(&run->evidence, run->loop.mono_ns, door_endpoint_failure(run->door));
    if (run->engine.failed || run->failed) {
        stage_enter(run, STAGE_END);
        return;
    }
    lambda_measure(&run->cluster, &run->evidence);
    aws_record(&run->cluster, NULL);
    aws_report(&run->cluster, &run->evidence, run->engine.now_ns);
    stage_enter(run, STAGE_LOOK);
}

static void act(void *context, const struct engine_action *action)
{
    struct run *run = context;
    switch (action->kind) {
    case ACTION_BEGIN:
        stage_enter(run, STAGE_PHASES);
        break;
    case ACTION_BEGIN_PHASE:
        progress_stage(run, evidence_text(&run->evidence, "phase %s", action->phase->name));
        workload_phase(run->workload, action->phase);
        requests_set_running(run, !action->phase->idle);
        if (action->phase->until.scaled_out)
            scale_out_begin(run);
        if (run->options->of_options && action->phase == &run->scenario->phases[1])
            dprintf(STDOUT_FILENO, "ready\n"); /* the drill may start its next run */
        break;
    case ACTION_REST:
        requests_set_running(run, false);
        workload_phase(run->workload,
                       &(struct scenario_phase){.idle = true, .writers = action->phase->writers});
        break;
    case ACTION_RUN_STEP:
        step_begin(run);
        break;
    case ACTION_BEGIN_FAULT:
        if (action->fault->verb == VERB_HEAL_ALL)
            note_ttl_holds(run);
        if (setup_check_allows(run, action->fault))
            inject_begin(run->inject, action->fault);
        break;
    case ACTION_HEAL:
        note_ttl_holds(run);
        inject_heal(run->inject, ENGINE_HEAL_NS, on_healed, run);
        break;
    case ACTION_DRAIN:
        stage_enter(run, STAGE_DRAIN);
        break;
    case ACTION_SETTLE:
        stage_enter(run, STAGE_SETTLE);
        break;
    case ACTION_FINISH:
        finish(run);
        break;
    case ACTION_END_PHASE:
        if (action->timed_out)
            setup_check_time_out(run);
        break;
    case ACTION_STOP_IF:
    case ACTION_FAIL:
    case ACTION_EVENT:
        break;
    }
}

/* ---- Stepping ---- */

static void on_deadline(uv_timer_t *timer)
{
    struct run *run = timer->data;
    loop_refresh_time(&run->loop);
    timeline_wake(run);
}

/* An action may fail the run, which calls this again. The next tick then reports the failure. */
static void step(struct run *run, enum engine_input_kind kind, const char *heal_error)
{
    if (run->stepping || run->stage > STAGE_SETTLE)
        return;
    struct engine_input input = {.kind = kind,
                                 .now_ns = run->loop.mono_ns,
                                 .failed = run->failed,
                                 .aborted = run->evidence.harness != NULL,
                                 .heal_error = heal_error,
                                 .faults = observe_faults(run)};
    run->stepping = true;
    if (kind == ENGINE_TICK)
        observe_load(run, &input.load);
    if (kind == ENGINE_TICK && engine_watches_replicas(&run->engine, input.now_ns))
        input.replicas = observe_replicas(run);
    evidence_step_engine(&run->evidence, &run->engine, &input, act, run);
    run->stepping = false;
    uint64_t deadline_ns = engine_deadline(&run->engine);
    if (deadline_ns != UINT64_MAX)
        uv_timer_start(&run->deadline, on_deadline,
                       (numbers_since(run->loop.mono_ns, deadline_ns) + MS_NS - 1) / MS_NS, 0);
}

void timeline_begin(struct run *run)
{
    engine_init(&run->engine, run->scenario, run->loop.mono_ns);
    step(run, ENGINE_TICK, NULL);
}

void timeline_wake(struct run *run)
{
    step(run, ENGINE_DEADLINE, NULL);
}

/* Fails the run if a replica has left, as the checkers of built-in workloads take each Region for
 * one. */
static void require_replicas(struct run *run)
{
    cluster_each(region, &run->cluster) {
        if (region->last_status == NULL)
            continue;
        status_each(table, region->last_status->tables) {
            if (table->forced_splits == 0 && !table->key_lapsed)
                continue;
            run_fail(run,
                     "the replica in %s cannot return to its global table, because it was "
                     "inaccessible for too long; only a workload of kind exec can be judged then",
                     region->name);
            return;
        }
    }
}

void timeline_tick(struct run *run)
{
    if (run->stage == STAGE_PHASES) {
        struct workload_load load;
        program_tick(run);
        setup_check_tick(run);
        early_cause_tick(run);
        workload_load(run->workload, &load);
        load_tick(&run->load, load, inject_active(run->inject) == 0 && !run->engine.healing);
    }
    if (run->stage == STAGE_PHASES &&
        run->loop.mono_ns - run->evidence.began_ns > run->scenario->budgets.wall_ns)
        run_fail(run, "the run took longer than budgets.wall");
    if (run->stage == STAGE_SETTLE && !run_has_program(run))
        require_replicas(run);
    step(run, ENGINE_TICK, NULL);
}
