/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/checker/measure/blame.h"

#include "chaos/checker/measure/measure.h"
#include "conflict/base/array.h"
#include "conflict/base/numbers.h"
#include "conflict/base/time_units.h"

#define NOTICE_NS (50 * MS_NS)   /* by which Tidemark may see that a caller has left */
#define CRASH_NS (2 * SECOND_NS) /* from a failed call to the end of the process */
enum { LOOKED_MAX = 64 };        /* of the last failures during one operation */
enum { HEALTH_NAME = OPERATION_TEXTS_MAX + 1, NAME_COUNT };

struct victim {
    uint32_t from, to; /* the failures while it was open */
    uint16_t name;
    bool is_bad, is_late;
};

struct search { /* among the failures of one caller */
    struct outcome *outcome;
    struct arena arena;
    uint64_t limit_ns, late_ns;
    const struct need_failure **failures;
    uint64_t *times_ns;
    uint32_t count;
    struct victim *victims;
    uint32_t victim_count, victim_cap;
};

static void add_blame(struct outcome *outcome, enum blame_victim victim,
                      const struct need_failure *failure, uint64_t count)
{
    const struct blame blame = {victim, failure->kind, &outcome->evidence->needs.at[failure->need],
                                .count = count};
    struct blames *all = &outcome->blames;
    uint32_t at = 0;
    while (at < all->count && (victim != BLAME_OPERATIONS || all->at[at].need != blame.need))
        at++;
    if (at < all->count)
        all->at[at].count += count;
    else
        *arena_add(&outcome->arena, all->at, all->count, all->cap) = blame;
    for (; victim == BLAME_OPERATIONS && at > 0 && all->at[at - 1].count < all->at[at].count;
         at--) {
        const struct blame lighter = all->at[at - 1];
        all->at[at - 1] = all->at[at];
        all->at[at] = lighter;
    }
}

/* ---- Operations ---- */

static void add_victim(struct search *search, struct user_span span, uint16_t name, bool is_bad)
{
    const struct victim victim = {
        (uint32_t)numbers_below(search->times_ns, search->count, span.from_ns),
        (uint32_t)numbers_below(search->times_ns, search->count,
                                span.to_ns + is_bad * NOTICE_NS + 1),
        name, is_bad, span.to_ns >= search->late_ns};
    if (victim.from < victim.to)
        *arena_add(&search->arena, search->victims, search->victim_count, search->victim_cap) =
            victim;
}

/* A 4xx is bad, because a service that cannot get its keys rejects its users. */
static void list_victims(struct search *search, uint8_t caller)
{
    const struct evidence *evidence = search->outcome->evidence;
    const bool of_program = caller == SCENARIO_REGION_NONE;
    const struct operation_log *log =
        of_program ? &evidence->operations : evidence_requests(evidence);
    if (of_program && (log->source != OPERATIONS_OF_PROGRAM || !evidence->scenario->workload.exec))
        return;
    operations_each(row, log) {
        const struct operation judged =
            log == &evidence->operations ? measure_operation(search->outcome, row) : *row;
        if (of_program || row->region == caller)
            add_victim(search, (struct user_span){row->start_ns, row->end_ns}, row->name,
                       judged.outcome != OPERATION_OK || row->status >= 400 ||
                           row->wait_ns > search->limit_ns);
    }
    const uint64_t timeout_ns = evidence->scenario->service.timeout_ns;
    balancer_log_each(event, &evidence->balancer_log)
        if (event->region == caller && event->kind <= BALANCER_CHECK_FAILED)
            add_victim(search,
                       (struct user_span){numbers_since(timeout_ns, event->at_ns), event->at_ns},
                       HEALTH_NAME, event->kind == BALANCER_CHECK_FAILED);
}

static uint32_t first_looked(const struct victim *victim)
{
    return victim->to - victim->from > LOOKED_MAX ? victim->to - LOOKED_MAX : victim->from;
}

/* Returns whether each name tolerates each need. */
static bool *find_tolerated(struct search *search, uint32_t need_count)
{
    bool *tolerated = arena_calloc(&search->arena, (size_t)NAME_COUNT * need_count, sizeof(bool));
    int64_t *open = arena_calloc(&search->arena, (size_t)search->count + 1, sizeof(*open));
    const struct victim *end = search->victims + search->victim_count;
    for (const struct victim *victim = search->victims; victim < end; victim++) {
        open[victim->from] += victim->is_bad;
        open[victim->to] -= victim->is_bad;
    }
    for (uint32_t i = 1; i < search->count; i++)
        open[i] += open[i - 1];
    for (const struct victim *victim = search->victims; victim < end; victim++)
        for (uint32_t i = first_looked(victim); i < victim->to; i++)
            tolerated[victim->name * need_count + search->failures[i]->need] |= open[i] == 0;
    return tolerated;
}

static void blame_by_name(struct search *search)
{
    const uint32_t need_count = search->outcome->evidence->needs.count;
    const bool *tolerated = find_tolerated(search, need_count);
    uint32_t *counts =
        arena_calloc(&search->arena, (size_t)NAME_COUNT * need_count, sizeof(*counts));
    struct {
        const struct need_failure *failure;
        uint32_t count;
    } most[NAME_COUNT] = {0};
    for (uint32_t i = 0; i < search->victim_count; i++) {
        const struct victim *victim = &search->victims[i];
        const size_t row = (size_t)victim->name * need_count;
        uint32_t at = victim->to;
        while (at > first_looked(victim) && tolerated[row + search->failures[at - 1]->need])
            at--;
        if (!victim->is_bad || !victim->is_late || at == first_looked(victim))
            continue;
        const struct need_failure *failure = search->failures[at - 1];
        if (++counts[row + failure->need] >= most[victim->name].count) {
            most[victim->name].failure = failure;
            most[victim->name].count = counts[row + failure->need];
        }
    }
    for (uint32_t name = 0; name < NAME_COUNT; name++)
        if (most[name].count > 0)
            add_blame(search->outcome, BLAME_OPERATIONS, most[name].failure, most[name].count);
}

/* An operation is late after the RTO, or after half of the outage. Earlier ones may fail in any
 * failover. */
static void blame_operations(struct outcome *outcome, const struct evidence_fault *outage,
                             uint8_t caller)
{
    const struct needs *needs = &outcome->evidence->needs;
    const uint64_t rto_ns = measure_failover_threshold_ns(&outcome->scenario->expect);
    const uint64_t half_ns = numbers_since(outage->from_ns, outage->to_ns) / 2;
    struct search search = {outcome, .limit_ns = rto_ns != 0 ? rto_ns : UINT64_MAX};
    search.late_ns = outage->from_ns + (search.limit_ns < half_ns ? search.limit_ns : half_ns);
    search.failures = arena_array(&search.arena, const struct need_failure *, needs->failure_count);
    search.times_ns = arena_array(&search.arena, uint64_t, needs->failure_count);
    needs_each_failure(failure, needs) {
        if (needs->at[failure->need].caller != caller)
            continue;
        search.failures[search.count] = failure;
        search.times_ns[search.count++] = failure->at_ns;
    }
    if (search.count > 0)
        list_victims(&search, caller);
    if (search.victim_count > 0)
        blame_by_name(&search);
    arena_deinit(&search.arena);
}

/* ---- Single victims ---- */

/* A further instance is to blame a call only if one of its calls has met a dead Region. */
static void blame_last(struct outcome *outcome, enum blame_victim victim, uint8_t caller,
                       struct user_span span)
{
    const struct needs *needs = &outcome->evidence->needs;
    const struct need_failure *last = NULL;
    bool met_dead = false;
    needs_each_failure(failure, needs) {
        if (needs->at[failure->need].caller != caller || failure->at_ns < span.from_ns ||
            failure->at_ns > span.to_ns || failure->of_further != (victim == BLAME_SCALE_OUT))
            continue;
        met_dead |= failure->kind == NEED_DOWN;
        last = failure;
    }
    if (last != NULL && (met_dead || victim != BLAME_SCALE_OUT))
        add_blame(outcome, victim, last, 1);
}

static uint64_t phase_start_ns(const struct evidence *evidence, uint64_t at_ns)
{
    uint64_t from_ns = 0;
    for (uint32_t i = 0; i < evidence->phase_count && evidence->phases[i].from_ns < at_ns; i++)
        from_ns = evidence->phases[i].from_ns;
    return from_ns;
}

static void blame_crash(struct outcome *outcome, uint8_t caller, uint64_t at_ns)
{
    blame_last(outcome, BLAME_CRASH, caller,
               (struct user_span){numbers_since(CRASH_NS, at_ns), at_ns});
}

/* A change that fails in the outage's last moments may only have had no time for a retry. */
static bool is_held_up(const struct evidence_change *change, const struct evidence_fault *outage)
{
    return change->failed_ns >= outage->from_ns && change->failed_ns + CRASH_NS < outage->to_ns &&
           (change->handled_ns == 0 || change->handled_ns >= outage->to_ns);
}

static void blame_trigger(struct outcome *outcome, const struct evidence_fault *outage,
                          const struct evidence_function *function)
{
    const struct needs *needs = &outcome->evidence->needs;
    const struct evidence_change *first = NULL;
    for (uint32_t i = 0; i < function->change_count; i++)
        if (is_held_up(&function->changes[i], outage) &&
            (function->changes[i].takers & ~outage->regions) != 0 &&
            (first == NULL || function->changes[i].failed_ns < first->failed_ns))
            first = &function->changes[i];
    const struct need_failure *last = NULL;
    needs_each_failure(failure, needs) {
        const uint8_t caller = needs->at[failure->need].caller;
        if (first != NULL && failure->kind == NEED_DOWN && caller < SCENARIO_REGIONS_MAX &&
            (first->takers & ~outage->regions) >> caller & 1 &&
            failure->at_ns <= first->failed_ns && failure->at_ns + CRASH_NS >= first->failed_ns)
            last = failure;
    }
    if (last == NULL)
        return;
    add_blame(outcome, BLAME_TRIGGER, last, 1);
    outcome->blames.at[outcome->blames.count - 1].function = function->name;
}

void blame_find(struct outcome *outcome)
{
    const struct evidence *evidence = outcome->evidence;
    const struct evidence_fault *outage = measure_find_outage(outcome);
    const struct balancer_event *crash = measure_find_instance_crash(outcome);
    if (evidence->needs.failure_count == 0 || outage == NULL)
        return;
    for (uint8_t i = 0; i < outcome->scenario->cluster.data_count; i++)
        blame_operations(outcome, outage, i);
    blame_operations(outcome, outage, SCENARIO_REGION_NONE);
    for (uint32_t i = 0; i < evidence->function_count; i++)
        blame_trigger(outcome, outage, &evidence->functions[i]);
    if (crash != NULL)
        blame_crash(outcome, crash->region, crash->at_ns);
    if (evidence->crashed_ns != 0)
        blame_crash(outcome, SCENARIO_REGION_NONE, evidence->crashed_ns);
    for (uint32_t i = 0; i < evidence->event_count; i++) {
        const struct evidence_event *event = &evidence->events[i];
        if (strcmp(event->kind, EVIDENCE_RUNBOOK_FAILED) == 0)
            blame_last(outcome, BLAME_RUNBOOK, SCENARIO_REGION_NONE,
                       (struct user_span){phase_start_ns(evidence, event->at_ns), event->at_ns});
        if (strcmp(event->kind, EVIDENCE_SCALE_OUT_FAILED) == 0)
            blame_last(outcome, BLAME_SCALE_OUT, event->region,
                       (struct user_span){0, event->at_ns});
    }
}

const struct blame *blame_of(const struct outcome *outcome, enum blame_victim victim,
                             uint8_t caller)
{
    blames_each(blame, outcome)
        if (blame->victim == victim &&
            (caller == SCENARIO_REGION_ALL || blame->need->caller == caller))
            return blame;
    return NULL;
}
