/* SPDX-License-Identifier: Apache-2.0 */
/* Adds the notes on a sandbox: what it has blocked, its lookups, and the calls of a service's
 * instances. */

#include "chaos/base/text/json_get.h"
#include "chaos/checker/measure/untested.h"
#include "chaos/report/summary/summary.h"

static void add_calls(struct summary *summary)
{
    const struct outcome *outcome = summary->outcome;
    uint64_t callers = 0, called = 0;
    for (uint32_t i = 0; i < outcome->evidence->calls_count; i++) {
        const struct evidence_calls *calls = &outcome->evidence->calls[i];
        callers |= UINT64_C(1) << calls->from;
        called |= UINT64_C(1) << calls->to;
        if (calls->from != calls->to)
            note_add(summary, NOTE_CROSS_REGION_CALLS, calls->count,
                     facts_region(outcome, calls->from), facts_region(outcome, calls->to),
                     calls->cut);
    }
    if (__builtin_popcountll(callers) > 1 && __builtin_popcountll(called) == 1)
        note_add(summary, NOTE_ONE_REGION_CALLED, facts_regions_json(outcome, callers),
                 facts_region(outcome, outcome->evidence->calls[0].to));
}

/* Returns the Regions whose names a fault has taken from a program. */
static uint64_t find_dns_faults(const struct evidence *evidence)
{
    uint64_t regions = 0;
    for (uint32_t i = 0; i < evidence->fault_count; i++)
        if (evidence->faults[i].verb == VERB_DNS_FAIL && !evidence->faults[i].refused)
            regions |= evidence->faults[i].regions;
    return evidence->scenario->workload.kind == SCENARIO_EXEC ? regions : 0;
}

/* Takes the list. */
static json_t *add_refused_ports(struct summary *summary, json_t *ports)
{
    struct buf line cleanup(buf_deinit) = {0};
    const struct scenario_texts *allowed = &summary->outcome->scenario->cluster.allowed_ports;
    buf_append_text(&line, "allow_port: [");
    for (uint32_t i = 0; i < allowed->count; i++)
        buf_printf(&line, "%s, ", allowed->at[i]);
    json_each(port, ports)
        buf_printf(&line, "%s, ", json_string_value(port));
    line.len -= strlen(", ");
    buf_append_u8(&line, ']');
    return note_add(summary, NOTE_REFUSED_PORTS, ports, buf_text(&line));
}

/* A service that rejects each journey has had no reason to call DynamoDB. */
static bool has_only_rejections(const struct operation_log *journeys)
{
    bool any = false;
    operations_each(row, journeys) {
        if (row->outcome != OPERATION_UNFINISHED && row->status / 100 != 4)
            return false;
        any |= row->status != 0;
    }
    return any;
}

void summary_sandbox(struct summary *summary)
{
    const struct evidence *evidence = summary->outcome->evidence;
    uint64_t unfelt = find_dns_faults(evidence), outside = 0;
    bool sandbox = false;
    json_t *names = json_array(), *ports = json_array();
    for (uint32_t i = 0; i < evidence->event_count; i++) {
        const struct evidence_event *event = &evidence->events[i];
        uint64_t region = event->region == SCENARIO_REGION_NONE ? 0 : UINT64_C(1) << event->region;
        sandbox |= strcmp(event->kind, EVIDENCE_SANDBOX) == 0;
        if (strcmp(event->kind, EVIDENCE_UNKNOWN_NAME) == 0)
            json_array_append_new(names, text_json_new(event->text));
        else if (strcmp(event->kind, EVIDENCE_REFUSED_PORT) == 0)
            json_array_append_new(ports, text_json_new(event->text));
        else if (strcmp(event->kind, EVIDENCE_LOOKUP_FAILED) == 0)
            unfelt &= ~region;
        else if (strcmp(event->kind, EVIDENCE_OUTSIDE_SANDBOX) == 0)
            outside |= region;
    }
    bool blocked = note_add(summary, NOTE_UNKNOWN_NAMES, names) != NULL;
    blocked |= add_refused_ports(summary, ports) != NULL;
    if (sandbox && !blocked && evidence_is_of_drill(evidence) && evidence->fault_count == 0 &&
        evidence->tally.requests == 0 && !has_only_rejections(&evidence->journeys) &&
        !evidence_has_event(evidence, EVIDENCE_NOT_STARTED) &&
        !evidence_has_event(evidence, EVIDENCE_EMULATOR_MISSING))
        note_add(summary, NOTE_SANDBOX_UNUSED);
    if (!untested_lacks_sandbox(summary->outcome))
        note_add(summary, sandbox ? NOTE_NO_LOOKUP_FAILED : NOTE_DNS_WITHOUT_SANDBOX,
                 facts_regions_json(summary->outcome, unfelt));
    note_add(summary, NOTE_OUTSIDE_SANDBOX, facts_regions_json(summary->outcome, outside));
    add_calls(summary);
}
