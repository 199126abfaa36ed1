/* SPDX-License-Identifier: Apache-2.0 */
/* Gives a report what the sandbox has seen since the report's beginning. */

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/mask.h"
#include "chaos/front_door/door_crossing.h"
#include "chaos/history/evidence/evidence.h"
#include "chaos/sandbox/sandbox_internal.h"
#include "conflict/base/alloc.h"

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

void sandbox_note_missed(json_t *missed, const char *name)
{
    json_object_del(missed, name);
    if (json_object_size(missed) == SANDBOX_MISSED_MAX)
        json_object_del(missed, json_object_iter_key(json_object_iter(missed)));
    json_object_set_new(missed, name, json_integer((json_int_t)uv_hrtime()));
}

bool sandbox_has_blocked(const struct sandbox *sandbox)
{
    return sandbox != NULL &&
           json_object_size(sandbox->unknown_names) + json_object_size(sandbox->refused_ports) > 0;
}

static void add_missed(json_t *missed, const struct mask *mask, const char *kind, uint64_t since_ns,
                       uint64_t at_ns, struct evidence *evidence)
{
    json_each_member(name, tried_ns, missed) {
        struct buf masked cleanup(buf_deinit) = {0};
        mask_append(mask, bytes_text(name), &masked);
        if ((uint64_t)json_integer_value(tried_ns) > since_ns)
            evidence_event(evidence, at_ns, SCENARIO_REGION_NONE, kind, "%s", buf_text(&masked));
    }
}

void sandbox_report(const struct sandbox *sandbox, struct evidence *evidence, uint64_t at_ns)
{
    if (sandbox == NULL)
        return;
    const struct service_settings *service = &sandbox->cluster->config->service.settings;
    /* A run's service starts before the run begins, and its lookups count too. */
    uint64_t since_ns = sandbox->cluster->config->of_run ? 0 : evidence->began_ns;
    evidence_event(evidence, at_ns, SCENARIO_REGION_NONE, EVIDENCE_SANDBOX, "the sandbox is on");
    add_missed(sandbox->unknown_names, sandbox->cluster->mask, EVIDENCE_UNKNOWN_NAME, since_ns,
               at_ns, evidence);
    add_missed(sandbox->refused_ports, NULL, EVIDENCE_REFUSED_PORT, since_ns, at_ns, evidence);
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
