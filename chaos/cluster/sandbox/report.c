/* SPDX-License-Identifier: Apache-2.0 */
/* Gives a report what the sandbox has seen since the report's beginning. */

#include "chaos/base/text/json_get.h"
#include "chaos/cluster/door/door_crossing.h"
#include "chaos/cluster/sandbox/sandbox_internal.h"
#include "chaos/verdict/judge/evidence.h"

/* Adds a row for each Region that the instance has called or looked up. A lookup is the only trace
 * of a call that could not connect. */
static void add_calls(const struct sandbox *sandbox, uint8_t from, struct evidence *evidence)
{
    const struct region_process *regions = sandbox->cluster->regions;
    for (uint8_t to = 0; to < evidence->scenario->cluster.region_count; to++) {
        struct door_calls calls = door_calls_between(sandbox->door, &regions[from], &regions[to]);
        if (calls.last_ns > evidence->began_ns || sandbox->lookup_ns[from][to] > evidence->began_ns)
            *arena_add(&evidence->arena, evidence->calls, evidence->calls_count,
                       evidence->calls_cap) =
                (struct evidence_calls){from, to, calls.count, calls.cut};
    }
}

bool sandbox_has_unknown_names(const struct sandbox *sandbox)
{
    return sandbox != NULL && json_object_size(sandbox->unknown_names) > 0;
}

void sandbox_report(const struct sandbox *sandbox, struct evidence *evidence, uint64_t at_ns)
{
    if (sandbox == NULL)
        return;
    const struct service_settings *service = &sandbox->cluster->config->service.settings;
    /* A run's service starts before the run begins, and its lookups count too. */
    uint64_t since_ns = sandbox->cluster->config->of_run ? 0 : evidence->began_ns;
    evidence_event(evidence, at_ns, SCENARIO_REGION_NONE, EVIDENCE_SANDBOX, "--sandbox is set");
    json_each_member(name, asked_ns, sandbox->unknown_names)
        if ((uint64_t)json_integer_value(asked_ns) > since_ns)
            evidence_event(evidence, at_ns, SCENARIO_REGION_NONE, EVIDENCE_UNKNOWN_NAME, "%s",
                           name);
    for (uint8_t i = 0; i < evidence->scenario->cluster.region_count; i++) {
        if (sandbox->failed_lookup_ns[i] > since_ns)
            evidence_event(evidence, at_ns, i, EVIDENCE_LOOKUP_FAILED,
                           "lookups of its names have failed");
        if (i < SERVICE_REGIONS_MAX && service->addresses[i] != NULL)
            evidence_event(evidence, at_ns, i, EVIDENCE_OUTSIDE_SANDBOX,
                           "its instance ran outside the sandbox");
        else if (i < SERVICE_REGIONS_MAX)
            add_calls(sandbox, i, evidence);
    }
}
