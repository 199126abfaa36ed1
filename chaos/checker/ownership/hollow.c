/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/checker/ownership/hollow.h"

#include "conflict/base/numbers.h"

enum support : uint8_t {                     /* of a success, by its calls */
                         SUPPORT_OWN_FAILED, /* none has worked, and one that it has surely made has
                                                failed */
                         SUPPORT_FAILED, /* none has worked, and its instance's last call had failed
                                          */
                         SUPPORT_NONE,
                         SUPPORT_WORKED
};

/* The calls that one instance may have made, by their starts. */
struct instance_calls {
    uint64_t *starts_ns;
    uint64_t *worked_ns; /* the first end of a candidate that worked, from this call on */
    bool *follows_failure;
    uint32_t count;
};

static bool has_failed(const struct history_op *op)
{
    return !history_is_good(op) && (op->role != HISTORY_EVIDENCE || op->probe);
}

/* Without a sandbox, an instance is taken to call its own Region. */
static bool is_of_instance(const struct history_op *op, uint8_t region)
{
    return op->caller != CALLER_UNKNOWN ? op->caller == 1 + region : op->region == region;
}

/* Counts background work as a candidate too, because users may read the item that a health check
 * reads. */
static void list_calls(const struct ownership *ownership, uint8_t region, struct instance_calls *to)
{
    to->count = 0;
    for (uint32_t i = 0; i < ownership->history->count; i++) {
        const struct history_op *op = &ownership->history->ops[ownership->order[i]];
        const struct owner *owner = &ownership->owners[ownership->order[i]];
        if (op->caller != CALLER_UNKNOWN && op->caller != 1 + region &&
            (!ownership->forwards || op->caller > SCENARIO_REGIONS_MAX))
            continue;
        const bool is_candidate = owner->tie != TIE_OWN || owner->try == OWNERSHIP_NONE;
        to->starts_ns[to->count] = op->invoke_ns;
        to->worked_ns[to->count] =
            is_candidate && history_answered(op) ? op->return_ns : UINT64_MAX;
        to->follows_failure[to->count + 1] =
            is_of_instance(op, region) ? has_failed(op) : to->follows_failure[to->count];
        to->count++;
    }
    to->worked_ns[to->count] = UINT64_MAX;
    for (uint32_t i = to->count; i-- > 0;)
        numbers_lower(&to->worked_ns[i], to->worked_ns[i + 1]);
}

/* An own call that works after the response excuses the success, but shows nothing usual. */
static enum support find_support(const struct ownership *ownership,
                                 const struct instance_calls *instance, uint32_t operation,
                                 const struct operation *step)
{
    bool failed = false, is_late = false;
    if (operation != OWNERSHIP_NONE)
        call_groups_each(call, &ownership->calls, operation) {
            const struct history_op *op = &ownership->history->ops[*call];
            const bool is_within = op->invoke_ns >= step->start_ns && op->invoke_ns <= step->end_ns;
            if (is_within && history_answered(op))
                return SUPPORT_WORKED;
            failed |= is_within && has_failed(op) &&
                      (ownership->owners[*call].tie == TIE_OWN || is_of_instance(op, step->region));
            is_late |= op->invoke_ns > step->end_ns && history_answered(op) &&
                       ownership->owners[*call].try == OWNERSHIP_NONE;
        }
    if (instance->worked_ns[numbers_below(instance->starts_ns, instance->count, step->start_ns)] <=
        step->end_ns)
        return SUPPORT_WORKED;
    if (is_late || failed)
        return is_late ? SUPPORT_NONE : SUPPORT_OWN_FAILED;
    const size_t begun = numbers_below(instance->starts_ns, instance->count, step->end_ns + 1);
    return instance->follows_failure[begun] ? SUPPORT_FAILED : SUPPORT_NONE;
}

/* Returns the support of each success. The caller frees the array. */
static enum support *list_supports(const struct ownership *ownership,
                                   const struct operation_log *steps)
{
    const size_t size = (size_t)ownership->history->count + 1;
    struct arena scratch cleanup(arena_deinit) = {0};
    struct instance_calls instance = {arena_calloc(&scratch, size, sizeof(uint64_t)),
                                      arena_calloc(&scratch, size, sizeof(uint64_t)),
                                      .follows_failure =
                                          arena_calloc(&scratch, size, sizeof(bool))};
    enum support *supports = xcalloc((size_t)steps->count + 1, sizeof(*supports));
    const uint64_t regions = operation_log_regions(steps, 0, UINT64_MAX);
    for (uint8_t region = 0; regions >> region != 0; region++) {
        list_calls(ownership, region, &instance);
        operations_each(step, steps)
            if (step->region == region && step->outcome == OPERATION_OK)
                supports[step - steps->rows] = find_support(
                    ownership, &instance, ownership_find_step(ownership, steps, step), step);
    }
    return supports;
}

static bool has_any_failure(const struct history *history)
{
    for (uint32_t i = 0; i < history->count; i++)
        if (has_failed(&history->ops[i]))
            return true;
    return false;
}

struct hollow hollow_find(const struct ownership *ownership, const struct evidence *evidence,
                          struct arena *arena)
{
    const struct operation_log *steps = &evidence->operations;
    struct hollow found = {0};
    if (steps->source != OPERATIONS_OF_BALANCER || evidence->tally.has_gap ||
        !has_any_failure(ownership->history))
        return found;
    enum support *supports cleanup(array_free) = list_supports(ownership, steps);
    bool may_not_call[OPERATION_TEXTS_MAX + 1] = {0};
    struct usual usual;
    usual_init(&usual, steps, &evidence->balancer_log, ownership->usual.outage_ns);
    operations_each(step, steps)
        may_not_call[step->name] |=
            usual_is_sample(&usual, step) && supports[step - steps->rows] != SUPPORT_WORKED;
    operations_each(step, steps) {
        const enum support support = supports[step - steps->rows];
        if (step->outcome != OPERATION_OK || support > SUPPORT_FAILED || step->vouched ||
            may_not_call[step->name] ||
            usual.of[step->name].successes < (support == SUPPORT_OWN_FAILED ? 1 : USUAL_MIN))
            continue;
        if (found.rows == NULL)
            found = (struct hollow){arena_calloc(arena, steps->count, sizeof(bool)), .first = step};
        found.rows[step - steps->rows] = true;
        found.count += step->count;
    }
    return found;
}
