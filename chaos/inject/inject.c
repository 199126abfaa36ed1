/* SPDX-License-Identifier: Apache-2.0 */
/* Begins, steps and ends faults. One timer does it all: it fires at the next time that any fault
 * has named, and at least every 50 ms. Ending never waits for a Region: fault_target.c sends later
 * what the Region has not heard yet. */

#include "chaos/inject/inject.h"

#include <stdarg.h>
#include <stdio.h>

#include "chaos/base/os/handle.h"
#include "chaos/base/text/text.h"
#include "chaos/inject/inject_internal.h"
#include "chaos/live/stack/stacks.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

/* ---- Small things ---- */

uint64_t inject_now(struct inject *inject)
{
    loop_update_time(inject->config.loop);
    return inject->config.loop->mono_ns;
}

struct fault_target *fault_target(struct inject *inject, uint8_t region)
{
    check(region < inject->target_count);
    return &inject->targets[region];
}

const char *inject_name(const struct inject *inject, uint8_t region)
{
    return scenario_region_name(&inject->config.scenario->cluster, region);
}

struct cluster_link *inject_link(struct inject *inject, uint32_t from, uint32_t to)
{
    struct cluster_link *link = cluster_find_link(
        inject->config.cluster, inject->targets[from].region, inject->targets[to].region);
    check(link != NULL);
    return link;
}

bool inject_next_fault(const struct inject *inject, struct fault **fault)
{
    struct active_fault *next =
        active_faults_next(&inject->faults, *fault == NULL ? NULL : &(*fault)->active);
    *fault = next == NULL ? NULL : container_of(next, struct fault, active);
    return next != NULL;
}

bool fault_next_target(const struct fault *fault, struct fault_target **target)
{
    unsigned first = *target == NULL ? 0 : (*target)->index + 1u;
    unsigned rest = (unsigned)fault->active.regions >> first << first;
    *target = rest == 0 ? NULL : fault_target(fault->inject, (uint8_t)__builtin_ctz(rest));
    return rest != 0;
}

struct op_set fault_operations(const struct scenario_fault *spec)
{
    struct op_set operations = {0};
    for (uint32_t i = 0; i < spec->operations.count; i++)
        op_set_add(&operations, op_find(bytes_text(spec->operations.at[i])));
    return operations;
}

bool fault_refuse(struct fault *fault, const char *format, ...)
{
    char text[256];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof(text), format, args);
    va_end(args);
    buf_reset(&fault->note);
    buf_append_text(&fault->note, text);
    return false;
}

void fault_note(struct fault *fault, const char *format, ...)
{
    char text[256];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof(text), format, args);
    va_end(args);
    buf_printf(&fault->note, "%s%s", fault->note.len == 0 ? "" : ", ", text);
}

void fault_note_state(struct fault *fault, const struct fault_target *target)
{
    fault_note(fault, "%s is %s", target->region->name, region_state_name(target->region->state));
}

static const char *keep(struct fault *fault, const struct buf *text)
{
    return bytes_copy_text(fault->arena, buf_view(text));
}

/* ---- The life of a fault ---- */

/* `leader` is the Region that leads most groups now, and stays that one. */
static bool aim(struct fault *fault)
{
    const struct inject_config *config = &fault->inject->config;
    const struct scenario_fault *spec = fault->active.spec;
    bool of_table = scenario_verb_target(spec->verb) == TARGET_LEADER;
    bool named = spec->region == SCENARIO_REGION_LEADER || spec->from == SCENARIO_REGION_LEADER ||
                 spec->to == SCENARIO_REGION_LEADER;
    uint8_t leader = SCENARIO_REGION_NONE, leader_set = 0;
    if (config->leader_of != NULL && (of_table || named))
        leader = config->leader_of(config->context, of_table ? spec->table : NULL);
    if (config->leaders != NULL)
        leader_set = (uint8_t)config->leaders(config->context);
    return active_faults_aim(&fault->inject->faults, &fault->active, leader, leader_set,
                             &fault->note);
}

static void record_fault(struct fault *fault, struct outcome_fault *record)
{
    struct buf target cleanup(buf_deinit) = {0};
    active_faults_print_target(&fault->inject->faults, &fault->active, &target);
    *record = (struct outcome_fault){.id = fault->active.spec->id,
                                     .verb = fault->active.spec->verb,
                                     .target = keep(fault, &target),
                                     .regions = fault->active.regions,
                                     .from_ns = fault->active.began_ns,
                                     .evidence = ""};
    if (record->verb == VERB_API_THROTTLE || record->verb == VERB_API_ERROR) {
        const struct scenario_fault *spec = fault->active.spec;
        const struct throttle_aim aim = throttle_aim_make(spec->reason, spec->index, spec->key);
        struct buf scope cleanup(buf_deinit) = {0};
        api_fault_print_scope(spec->table == NULL ? "" : spec->table, &aim, fault_operations(spec),
                              &scope);
        record->scope = keep(fault, &scope);
    }
    if (scenario_verb_info(record->verb)->required & PARAM_BIT(TABLE)) {
        struct buf scope cleanup(buf_deinit) = {0};
        buf_printf(&scope, "table %s", fault->active.spec->table);
        record->scope = keep(fault, &scope);
    }
    if (record->verb == VERB_REQUEST) {
        struct buf scope cleanup(buf_deinit) = {0};
        request_print_scope(fault->active.spec, &scope);
        record->scope = keep(fault, &scope);
    }
    if (fault->verb == &verb_zones)
        record->scope = zone_part_name(active_fault_part(&fault->active));
    else if (fault->active.spec->zone != 0)
        record->scope = zone_part_name((uint32_t)__builtin_ctz(fault->active.spec->zone));
    fault->record = record;
}

static void free_fault(struct fault *fault)
{
    fault_set_outage(fault, false);
    active_fault_remove(&fault->active);
    for (uint32_t i = 0; i < fault->inject->target_count; i++)
        if (fault->inject->targets[i].asking == fault)
            fault->inject->targets[i].asking = NULL;
    buf_deinit(&fault->note);
    free(fault);
}

static void refuse(struct fault *fault)
{
    fault->record->refused = true;
    fault->record->to_ns = fault->active.began_ns;
    fault->record->evidence = keep(fault, &fault->note);
    free_fault(fault);
}

static void add_targets(struct inject *inject)
{
    for (; inject->target_count < inject->faults.cluster->region_count; inject->target_count++)
        fault_target_init(&inject->targets[inject->target_count], inject,
                          (uint8_t)inject->target_count);
}

/* Sets next_ns for the step after the present one. */
static void schedule_step(struct fault *fault, uint64_t now_ns)
{
    uint64_t step_ns = active_faults_step_ns(&fault->inject->faults, &fault->active);
    uint64_t due_ns = fault->active.steps == 1 ? fault->active.began_ns : fault->next_ns;
    /* From when it was due, so that late ticks do not add up; from now if it is a period behind. */
    if (fault->active.spec->period_ns > 0 && due_ns + fault->active.spec->period_ns < now_ns)
        due_ns = now_ns;
    fault->next_ns = step_ns == 0 ? NEVER : due_ns + step_ns;
}

/* False: refused. */
static bool begin_verb(struct fault *fault)
{
    if (fault->verb->apply != NULL)
        schedule_step(fault, fault->active.began_ns);
    if (fault->verb->begin != NULL)
        return fault->verb->begin(fault);
    fault->verb->apply(fault);
    return true;
}

/* Ends it now, if it holds. */
static void fault_end(struct fault *fault)
{
    if (!fault->active.lasts)
        return;
    active_fault_end(&fault->active);
    fault->ended_ns = inject_now(fault->inject);
    if (fault->patience_ns == 0)
        fault->patience_ns = ENDING_MS_MAX * NS_PER_MS;
    if (fault->verb->apply != NULL) {
        fault->next_ns = NEVER;
        fault->verb->apply(fault);
    } else if (fault->verb->end != NULL) {
        fault->verb->end(fault);
    }
    inject_wake(fault->inject);
}

void inject_begin(struct inject *inject, const struct scenario_fault *spec)
{
    struct outcome_fault *record = outcome_fault(inject->config.outcome);
    if (record != NULL) /* where there is no room to tell of it, it does not happen */
        inject_begin_with(inject, spec, record, &inject->config.outcome->arena);
}

void inject_begin_with(struct inject *inject, const struct scenario_fault *spec,
                       struct outcome_fault *record, struct arena *arena)
{
    add_targets(inject);
    struct fault *fault = xcalloc(1, sizeof(*fault));
    fault->inject = inject;
    fault->arena = arena;
    fault->active.spec = spec;
    fault->verb = verb_of(spec);
    fault->ends_ns = fault->next_ns = NEVER;
    for (uint32_t i = 0; i < SCENARIO_REGIONS_MAX; i++)
        fault->rule[i] = -1;
    bool good = aim(fault) && (inject->config.ticked == NULL || manual_faults_allow(fault));
    active_faults_begin(&inject->faults, &fault->active, inject_now(inject));
    fault_set_outage(fault, good);
    good = good && begin_verb(fault);
    record_fault(fault, record);
    if (!good) {
        refuse(fault);
        return;
    }
    enum scenario_lasting lasting = scenario_verb_info(spec->verb)->lasting;
    if (spec->for_ns > 0)
        fault->ends_ns = fault->active.began_ns + spec->for_ns;
    else if (lasting != VERB_HOLDS)
        fault_end(fault);
    inject_wake(inject);
}

void fault_end_others(struct fault *fault)
{
    for (struct fault *other = NULL; inject_next_fault(fault->inject, &other);) {
        if (!active_fault_ends(&fault->active, &other->active))
            continue;
        if (fault->active.spec->verb == VERB_UNDO)
            fault->active.regions = other->active.regions;
        fault_end(other);
        fault->times++;
    }
}

static void finish(struct fault *fault)
{
    fault->verb->evidence(fault);
    /* What was over at once by the scenario took until now in truth. */
    if (fault->verb == &verb_restart || fault->verb == &verb_start ||
        fault->verb == &verb_transfer || fault->verb == &verb_split)
        fault->ended_ns = inject_now(fault->inject);
    fault->record->to_ns = fault->ended_ns;
    fault->record->evidence = keep(fault, &fault->note);
    fault->record->effective = fault->seen;
    free_fault(fault);
}

static void step_fault(struct fault *fault, uint64_t now_ns)
{
    if (fault->next_ns <= now_ns && fault->verb->apply != NULL) {
        active_fault_step(&fault->active);
        schedule_step(fault, now_ns);
        fault->verb->apply(fault);
    } else if (fault->next_ns <= now_ns) {
        fault->verb->step(fault, now_ns);
    }
    if (fault->active.lasts && fault->ends_ns <= now_ns)
        fault_end(fault);
    if (fault->active.lasts)
        return;
    bool late = now_ns >= fault->ended_ns + fault->patience_ns;
    if (fault->verb->settled == NULL || fault->verb->settled(fault) || late)
        finish(fault);
}

void fault_end_at_once(struct fault *fault)
{
    fault_end(fault);
    step_fault(fault, inject_now(fault->inject));
}

uint32_t inject_active(struct inject *inject)
{
    uint32_t count = manual_faults_count(inject);
    for (struct fault *fault = NULL; inject_next_fault(inject, &fault);)
        count += fault->active.lasts;
    return count;
}

void inject_undo(struct inject *inject, const char *id)
{
    for (struct fault *fault = NULL; inject_next_fault(inject, &fault);)
        if (strcmp(fault->active.spec->id, id) == 0)
            fault_end(fault);
}

void inject_serves(struct inject *inject, uint8_t region)
{
    fault_target_serves(fault_target(inject, region));
}

/* ---- Time ---- */

static void heal_step(struct inject *inject, uint64_t now_ns)
{
    bool whole = list_empty(&inject->faults.list);
    struct buf waits cleanup(buf_deinit) = {0};
    for (uint32_t i = 0; i < inject->target_count; i++) {
        struct fault_target *target = &inject->targets[i];
        if ((fault_target_running(target) && fault_target_settled(target)) ||
            region_is_forgotten(target->region))
            continue;
        whole = false;
        buf_printf(&waits, "%s%s is %s", waits.len == 0 ? "" : ", ", target->region->name,
                   fault_target_running(target) ? "not yet told"
                                                : region_state_name(target->region->state));
        fault_target_start(target);
    }
    if (whole && stacks_are_starting(inject->config.cluster->stacks))
        whole = text_fail(&waits, "the service is still starting");
    if (whole || now_ns >= inject->heal_until_ns) {
        inject->healing = false;
        if (!whole && waits.len == 0)
            buf_append_text(&waits, "faults are still being undone");
        inject->healed(inject->heal_context, whole, whole ? NULL : buf_text(&waits));
    }
}

static void tick(struct inject *inject)
{
    uint64_t now_ns = inject_now(inject);
    for (uint32_t i = 0; i < inject->target_count; i++)
        fault_target_tick(&inject->targets[i], now_ns);
    list_each(link, spare, &inject->faults.list)
    {
        step_fault(container_of(link, struct fault, active.link), now_ns);
    }
    if (inject->healing && list_empty(&inject->faults.list))
        manual_faults_heal(inject);
    if (inject->healing)
        heal_step(inject, now_ns);
}

/* Whole milliseconds, rounded up: never before its time. */
static uint64_t next_tick_ms(struct inject *inject)
{
    uint64_t now_ns = inject_now(inject), next_ns = now_ns + TICK_MS * NS_PER_MS;
    for (struct fault *fault = NULL; inject_next_fault(inject, &fault);) {
        next_ns = fault->next_ns < next_ns ? fault->next_ns : next_ns;
        if (fault->active.lasts && fault->ends_ns < next_ns)
            next_ns = fault->ends_ns;
    }
    return next_ns <= now_ns ? 0 : (next_ns - now_ns + NS_PER_MS - 1) / NS_PER_MS;
}

static void on_timer(uv_timer_t *timer)
{
    struct inject *inject = timer->data;
    inject->ticking = true;
    tick(inject);
    if (inject->config.ticked != NULL)
        inject->config.ticked(inject->config.context);
    inject->ticking = false;
    uv_timer_start(timer, on_timer, next_tick_ms(inject), 0);
}

void inject_wake(struct inject *inject)
{
    bool awaited = inject->config.ticked != NULL; /* by a user's request */
    if (!inject->ticking)
        uv_timer_start(&inject->timer, on_timer, awaited ? 0 : next_tick_ms(inject), 0);
}

void inject_heal(struct inject *inject, uint64_t timeout_ns,
                 void (*done)(void *context, bool good, const char *error), void *context)
{
    check(!inject->healing);
    add_targets(inject);
    for (struct fault *fault = NULL; inject_next_fault(inject, &fault);)
        fault_end(fault);
    stacks_heal(inject->config.cluster->stacks);
    inject->healing = true;
    inject->heal_until_ns = inject_now(inject) + timeout_ns;
    inject->healed = done;
    inject->heal_context = context;
    inject_wake(inject);
}

/* ---- The whole ---- */

void inject_shape_links(struct inject *inject)
{
    const struct scenario_cluster *cluster = &inject->config.scenario->cluster;
    for (uint32_t i = 0; i < inject->target_count; i++) {
        for (uint32_t j = 0; j < inject->target_count; j++) {
            const struct scenario_link *shape = &cluster->link[i][j];
            if (i == j)
                continue;
            struct cluster_link *link = inject_link(inject, i, j);
            link_shape(link, shape->delay_ns, shape->jitter_ns,
                       (enum delay_distribution)shape->distribution);
            link_limit(link, shape->rate_bytes);
        }
    }
}

struct inject *inject_new(const struct inject_config *config)
{
    struct inject *inject = xcalloc(1, sizeof(*inject));
    inject->config = *config;
    check(config->scenario->cluster.region_count == config->cluster->region_count);
    active_faults_init(&inject->faults, &config->scenario->cluster);
    rng_init(&inject->rng, config->seed);
    inject->undo = config->undo == NULL ? NULL : undo_open(config->undo);
    add_targets(inject);
    inject_arm_disks(inject);
    if (config->ticked == NULL)
        inject_shape_links(inject);
    check(uv_timer_init(&config->loop->uv, &inject->timer) == 0);
    inject->timer.data = inject;
    return inject;
}

void inject_free(struct inject *inject)
{
    if (inject == NULL)
        return;
    inject->ticking = inject->leaving = true; /* what ends now wakes and starts nobody */
    list_each(link, spare, &inject->faults.list)
    {
        struct fault *fault = container_of(link, struct fault, active.link);
        fault_end(fault);
        finish(fault);
    }
    for (uint32_t i = 0; i < inject->target_count; i++)
        fault_target_deinit(&inject->targets[i]);
    undo_close(inject->undo);
    handle_close(&inject->timer, inject);
}
