/* SPDX-License-Identifier: Apache-2.0 */
/* The verbs that only end others: undo, heal-all, clock.reset. */

#include "chaos/fault/inject_internal.h"
#include "chaos/service/instances.h"

static bool end_others(struct fault *fault)
{
    fault_end_others(fault);
    return true;
}

static bool heal_begin(struct fault *fault)
{
    fault_end_others(fault);
    instances_heal(fault->inject->config.cluster->instances);
    for (uint8_t i = 0; i < fault->inject->target_count; i++) /* also what has died by itself */
        fault_target_start(fault_target(fault->inject, i));
    return true;
}

static void ended_evidence(struct fault *fault)
{
    active_fault_observe(&fault->active, EFFECT_ENDED, fault->times > 0);
    if (active_fault_had_effect(&fault->active))
        fault_note(fault, "%llu fault%s ended", (unsigned long long)fault->times,
                   plural(fault->times));
    else
        fault_note(fault, "there was nothing to end");
}

const struct verb verb_undo = {.begin = end_others, .evidence = ended_evidence};
const struct verb verb_heal = {.begin = heal_begin, .evidence = ended_evidence};
const struct verb verb_clock_reset = {
    .begin = end_others, .settled = fault_targets_settled, .evidence = ended_evidence};
