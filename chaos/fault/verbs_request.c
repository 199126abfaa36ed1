/* SPDX-License-Identifier: Apache-2.0 */
/* The verb `request` gives the front door a rule, which strikes single calls. */

#include <inttypes.h>

#include "chaos/fault/inject_internal.h"

uint64_t inject_struck_calls(const struct inject *inject, const char *id)
{
    for (struct fault *fault = NULL; inject_next_fault(inject, &fault);)
        if (strcmp(fault->active.spec->id, id) == 0)
            return fault->door_rule.hits;
    return 0;
}

uint32_t inject_active_requests(const struct inject *inject)
{
    uint32_t count = 0;
    for (struct fault *fault = NULL; inject_next_fault(inject, &fault);)
        count += fault->active.lasts && fault->verb == &verb_request;
    return count;
}

/* `all` includes the Regions that are started later, on demand. */
static bool request_begin(struct fault *fault)
{
    const struct scenario_fault *spec = fault->active.spec;
    struct door *door = fault->inject->config.door;
    fault->door_rule = (struct door_rule){
        .kind = spec->kind,
        .regions = spec->region == SCENARIO_REGION_ALL ? UINT64_MAX : fault->active.regions,
        .operations = scenario_fault_operations(spec),
        .table = spec->table,
        .nth = spec->every ? 0 : (uint32_t)spec->nth,
        .unreplicated = (uint32_t)spec->unreplicated,
        .spares_runs = spec->keep};
    if (door == NULL)
        return fault_refuse(fault, "this cluster has no front door");
    if (request_fault_info(spec->kind)->group == REQUEST_GROUP_REGIONS &&
        !fault->inject->config.evidence->unscripted)
        return fault_refuse(fault, "a run can count only the losses that its scenario causes");
    return door_rule_add(door, &fault->door_rule) ||
           fault_refuse(fault, "%d such faults hold, which is the limit", DOOR_RULES_MAX);
}

static void request_end(struct fault *fault)
{
    door_rule_remove(fault->inject->config.door, &fault->door_rule);
}

static void request_evidence(struct fault *fault)
{
    const struct door_rule *rule = &fault->door_rule;
    active_fault_observe(&fault->active, EFFECT_HIT, rule->hits > 0);
    if (active_fault_had_effect(&fault->active))
        fault_note(fault, "%" PRIu64 " call%s struck", rule->hits, plural(rule->hits));
    else
        fault_note(fault, "no call struck: %" PRIu64 " came that it fits (%s)", rule->counted,
                   request_fault_info(rule->kind)->fits);
}

const struct verb verb_request = {
    .begin = request_begin, .end = request_end, .evidence = request_evidence};
