/* SPDX-License-Identifier: Apache-2.0 */
/* Notes the faults that the scenario did not begin: those of `tidemark` commands, and KMS keys that
 * the program has disabled. The recorder of `tidemark up` reads them from the cluster's state. That
 * state also shows the scenario's own faults and links, which this file leaves out. */

#include "chaos/live/monitor/recorder_faults.h"
#include "chaos/run/run_internal.h"
#include "conflict/base/alloc.h"

struct commanded_faults {
    struct recorder_faults recorder;
    struct outcome record;
    struct outcome_fault *copies[SCENARIO_FAULTS_MAX]; /* in the run's outcome; or NULL */
    bool is_copy[SCENARIO_FAULTS_MAX];                 /* by the index there */
    uint32_t usual_count; /* the first ones of the record held before the phases */
    uint32_t room;        /* what the scenario's faults leave of the outcome */
    uint32_t count;
    uint64_t updated_ns;
    bool heard; /* a command has come */
    bool full;
};

/* The recorder itself leaves out the scenario's other faults, by inject_holder. */
static bool is_of_scenario(const struct run *run, const struct outcome_fault *seen)
{
    const struct outcome *outcome = &run->outcome;
    enum scenario_target target = scenario_verb_target(seen->verb);
    if (target != TARGET_SERVICE) /* a run refuses the commands for these two */
        return seen->verb == VERB_DISK_WIPE || target == TARGET_CLOCK;
    for (uint32_t i = 0; i < outcome->fault_count; i++) {
        const struct outcome_fault *fault = &outcome->faults[i];
        if (fault->verb == seen->verb && !fault->refused &&
            (seen->regions & ~fault->regions) == 0 &&
            (fault->to_ns == 0 || fault->to_ns >= seen->from_ns) && !run->commanded->is_copy[i])
            return true;
    }
    return false;
}

/* A Region may also die by itself. A link's fault may show only when one of the scenario ends. */
static bool is_caused(const struct outcome_fault *seen, const struct cluster_event *event)
{
    if (seen->verb == VERB_KMS_DISABLE || __builtin_popcountll(seen->regions) > 1)
        return seen->to_ns == 0;
    if (seen->verb == VERB_PROCESS_KILL && strcmp(event->kind, "down") != 0)
        return false;
    return event->command != NULL && (seen->to_ns == 0 || seen->from_ns == event->at_ns) &&
           (event->region == NULL || seen->regions >> event->region->index & 1);
}

static struct outcome_fault *add_copy(struct run *run, const struct outcome_fault *seen)
{
    struct outcome *outcome = &run->outcome;
    run->commanded->is_copy[outcome->fault_count] = true;
    struct outcome_fault *copy = outcome_fault(outcome);
    *copy = *seen;
    copy->id = outcome_text(outcome, OUTCOME_COMMAND_ID "%u", ++run->commanded->count);
    copy->target = outcome_text(outcome, "%s", seen->target);
    copy->scope = seen->scope == NULL ? NULL : outcome_text(outcome, "%s", seen->scope);
    copy->evidence = outcome_text(outcome, "%s", seen->evidence);
    return copy;
}

/* False: there are too many. */
static bool copy_changes(struct run *run, const struct cluster_event *event)
{
    struct commanded_faults *all = run->commanded;
    for (uint32_t i = all->usual_count; i < all->record.fault_count; i++) {
        const struct outcome_fault *seen = &all->record.faults[i];
        if (all->copies[i] == NULL) {
            if (!is_caused(seen, event) || is_of_scenario(run, seen))
                continue;
            if (all->count == all->room)
                return false;
            all->copies[i] = add_copy(run, seen);
        }
        if (all->copies[i]->setting != seen->setting)
            all->copies[i]->evidence = outcome_text(&run->outcome, "%s", seen->evidence);
        all->copies[i]->setting = seen->setting;
        all->copies[i]->to_ns = seen->to_ns;
    }
    return true;
}

static void update(struct run *run, const struct cluster_event *event)
{
    struct commanded_faults *all = run->commanded;
    if (all->full || run->stage >= STAGE_END || run->cluster.stopping)
        return;
    recorder_faults_update_keys(&all->recorder, all->updated_ns, event->at_ns);
    all->updated_ns = event->at_ns;
    all->heard |= event->command != NULL;
    if (all->heard)
        recorder_faults_update(&all->recorder, event);
    all->full = all->recorder.forgotten_ns != 0 || !copy_changes(run, event);
    if (all->full)
        outcome_event(&run->outcome, event->at_ns, SCENARIO_REGION_NONE, OUTCOME_FAULTS_UNSEEN,
                      "A run notes at most %d faults, so the later commands are left out.",
                      SCENARIO_FAULTS_MAX);
}

static void on_event(void *context, const struct cluster_event *event)
{
    if (event->command != NULL || strcmp(event->kind, OUTCOME_AWS) == 0 ||
        strcmp(event->kind, "up") == 0)
        update(context, event);
}

static struct cluster_event tick_of(const struct run *run)
{
    static char text[] = "A command began it.";
    return (struct cluster_event){.at_ns = run->loop.mono_ns, .kind = "tick", .text = text};
}

void commanded_faults_begin(struct run *run)
{
    struct commanded_faults *all = run->commanded = xcalloc(1, sizeof(*all));
    const struct cluster_event tick = tick_of(run);
    outcome_init(&all->record, run->scenario);
    recorder_faults_init(&all->recorder, &run->cluster, &all->record);
    all->recorder.inject = run->control->faults.inject = run->inject;
    recorder_faults_update(&all->recorder, &tick);
    all->usual_count = all->record.fault_count;
    all->updated_ns = tick.at_ns;
    all->room = SCENARIO_FAULTS_MAX;
    for (uint32_t i = 0; i < run->scenario->phase_count; i++)
        all->room -= run->scenario->phases[i].fault_count;
    run->cluster.events.listener = on_event;
    run->cluster.events.context = run;
}

/* Healing ends faults without an event. */
void commanded_faults_tick(struct run *run)
{
    const struct cluster_event tick = tick_of(run);
    if (run->commanded != NULL)
        update(run, &tick);
}

void commanded_faults_end(struct run *run)
{
    if (run->commanded == NULL)
        return;
    run->cluster.events.listener = NULL;
    recorder_faults_deinit(&run->commanded->recorder);
    outcome_deinit(&run->commanded->record);
    free(steal(&run->commanded));
}
