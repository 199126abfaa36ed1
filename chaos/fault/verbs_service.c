/* SPDX-License-Identifier: Apache-2.0 */
/* The verbs that strike the user's service and its routing controls. Their end leaves a control as
 * a command or a call of ARC has set it meanwhile. */

#include "chaos/fault/inject_internal.h"
#include "chaos/service/instances.h"

static bool is_held_off(const struct inject *inject, uint32_t index)
{
    for (struct fault *fault = NULL; inject_next_fault(inject, &fault);)
        if (!fault->of_command && fault->active.spec->verb == VERB_ROUTE_OFF &&
            active_fault_on_region(&fault->active, index))
            return true;
    return false;
}

static void match_instances(struct fault *fault)
{
    const struct active_faults *faults = &fault->inject->faults;
    for (struct fault_target *target = NULL; fault_next_target(fault, &target);) {
        struct instance *instance = instances_find(target->region);
        if (instance == NULL)
            continue;
        instance->killed = active_faults_latest(faults, VERB_SERVICE_KILL, target->index) != NULL;
        instance->held_off = is_held_off(fault->inject, target->index);
        fault->times += fault->active.lasts;
    }
    if (!fault->inject->leaving)
        instances_update(fault->inject->config.cluster->instances);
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

const struct verb verb_service = {.apply = match_instances, .evidence = evidence};
const struct verb verb_route_on = {.begin = route_on, .evidence = route_on_evidence};
