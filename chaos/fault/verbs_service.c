/* SPDX-License-Identifier: Apache-2.0 */
/* The verbs that strike the user's service and its routing controls. A stack counts the faults that
 * hold, so their end leaves what a command or a call of ARC has set meanwhile. */

#include "chaos/fault/inject_internal.h"
#include "chaos/service/instances.h"

static void count_fault(struct fault *fault, int step)
{
    bool kills = fault->active.spec->verb == VERB_SERVICE_KILL;
    for (struct fault_target *target = NULL; fault_next_target(fault, &target);) {
        struct stack *stack = stacks_find(target->region);
        if (stack == NULL)
            continue;
        *(kills ? &stack->kill_faults : &stack->off_faults) += (uint32_t)step;
        fault->times += step > 0;
    }
    if (!fault->inject->leaving)
        stacks_update(fault->inject->config.cluster->stacks);
}

static bool begin(struct fault *fault)
{
    count_fault(fault, 1);
    return true;
}

static void end(struct fault *fault)
{
    count_fault(fault, -1);
}

static void evidence(struct fault *fault)
{
    active_fault_observe(&fault->active, SIGN_HIT, fault->times > 0);
    fault_note(fault, "it held in %u Region%s", (unsigned)fault->times, plural(fault->times));
}

static bool route_on(struct fault *fault)
{
    struct stacks *stacks = fault->inject->config.cluster->stacks;
    fault_end_others(fault);
    for (struct fault_target *target = NULL; fault_next_target(fault, &target);)
        fault->times += stacks_find(target->region) != NULL && stacks_find(target->region)->off;
    return stacks_set_controls(stacks, (uint8_t)fault->active.regions, 0, true, NULL, &fault->note);
}

static void route_on_evidence(struct fault *fault)
{
    active_fault_observe(&fault->active, SIGN_ENDED, fault->times > 0);
    fault_note(fault, active_fault_had_effect(&fault->active)
                          ? "the routing control is on"
                          : "the routing control was on already");
}

const struct verb verb_stack = {.begin = begin, .end = end, .evidence = evidence};
const struct verb verb_route_on = {.begin = route_on, .evidence = route_on_evidence};
