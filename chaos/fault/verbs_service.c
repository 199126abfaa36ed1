/* SPDX-License-Identifier: Apache-2.0 */
/* The verbs that strike the user's service and its routing controls. An instance counts the faults
 * that hold, so their end leaves what a command or a call of ARC has set meanwhile. */

#include "chaos/fault/inject_internal.h"
#include "chaos/service/instances.h"

static void count_fault(struct fault *fault, int step)
{
    bool kills = fault->active.spec->verb == VERB_SERVICE_KILL;
    for (struct fault_target *target = NULL; fault_next_target(fault, &target);) {
        struct instance *instance = instances_find(target->region);
        if (instance == NULL)
            continue;
        *(kills ? &instance->kill_faults : &instance->off_faults) += (uint32_t)step;
        fault->times += step > 0;
    }
    if (!fault->inject->leaving)
        instances_update(fault->inject->config.cluster->instances);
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
    active_fault_observe(&fault->active, EFFECT_HIT, fault->times > 0);
    fault_note(fault, "it held in %u Region%s", (unsigned)fault->times, plural(fault->times));
}

static bool route_on(struct fault *fault)
{
    struct instances *instances = fault->inject->config.cluster->instances;
    fault_end_others(fault);
    for (struct fault_target *target = NULL; fault_next_target(fault, &target);)
        fault->times +=
            instances_find(target->region) != NULL && instances_find(target->region)->off;
    return instances_set_controls(instances, (uint8_t)fault->active.regions, 0, true, NULL,
                                  &fault->note);
}

static void route_on_evidence(struct fault *fault)
{
    active_fault_observe(&fault->active, EFFECT_ENDED, fault->times > 0);
    fault_note(fault, active_fault_had_effect(&fault->active)
                          ? "the routing control is on"
                          : "the routing control was on already");
}

const struct verb verb_service = {.begin = begin, .end = end, .evidence = evidence};
const struct verb verb_route_on = {.begin = route_on, .evidence = route_on_evidence};
