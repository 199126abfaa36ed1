/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/report/summary/needs.h"

#include "chaos/base/text/json_get.h"
#include "chaos/checker/measure/measure.h"
#include "conflict/base/alloc.h"

enum { CALLS_SHOWN_MAX = 12, CAUSES_MAX = 3, MISSING_MAX = 5 };

/* "SQS SendMessage charges" */
static json_t *call_of(const struct need *need)
{
    struct buf text cleanup(buf_deinit) = {0};
    buf_append_text(&text, need->server == NEED_BY_INSTANCE ? "your service at " : "");
    buf_append_text(&text, need->service);
    if (need->operation != NULL)
        buf_printf(&text, " %s", need->operation);
    if (need->resource != NULL)
        buf_printf(&text, " %s", need->resource);
    return text_json_new(buf_text(&text));
}

/* NULL: it is a command outside the Regions. */
static const char *caller_of(const struct outcome *outcome, const struct need *need)
{
    return need->caller != SCENARIO_REGION_NONE ? facts_region(outcome, need->caller) : NULL;
}

/* ---- Needs ---- */

static void add_to_list(const struct outcome *outcome, const struct need *need, uint32_t failed,
                        json_t *list)
{
    const char *caller = caller_of(outcome, need);
    const uint64_t later = need->count - need->at_start;
    if (caller != NULL ? need->count > 0 && strcmp(caller, need->region) != 0 : later > 0)
        json_array_append_new(list, json_pack("{s:s, s:s, s:o, s:I, s:i, s:b}", "caller",
                                              caller != NULL ? caller : "", "region", need->region,
                                              "call", call_of(need), "count", (json_int_t)later,
                                              "failed", (int)failed, "at_start",
                                              caller != NULL && need->at_start > 0));
}

json_t *needs_list(const struct outcome *outcome)
{
    const struct evidence *evidence = outcome->evidence;
    json_t *list = json_array();
    uint32_t failed[NEEDS_MAX] = {0};
    needs_each_failure(failure, &evidence->needs)
        failed[failure->need] += failure->kind < NEED_NOT_FOUND;
    needs_each(need, &evidence->needs)
        add_to_list(outcome, need, failed[need - evidence->needs.at], list);
    for (uint32_t i = 0; i < evidence->calls_count; i++)
        add_to_list(outcome,
                    &(struct need){evidence->calls[i].from,
                                   facts_region(outcome, evidence->calls[i].to), NEED_DYNAMODB,
                                   .count = evidence->calls[i].count},
                    0, list);
    return list;
}

/* Returns the entries by their calls, within their pairs of Regions. */
static json_t *group(const json_t *list)
{
    json_t *pairs = json_object();
    json_each(entry, list) {
        json_t *key cleanup(json_decrefp) =
            json_sprintf("%s %s", json_get_text(entry, "caller"), json_get_text(entry, "region"));
        json_object_update_missing_new(pairs, json_pack("{s:{}}", json_string_value(key)));
        json_t *calls = json_object_get(pairs, json_string_value(key));
        json_object_update_missing_new(
            calls, json_pack("{s:o}", json_get_text(entry, "call"), json_copy(entry)));
        json_t *kept = json_object_get(calls, json_get_text(entry, "call"));
        if (json_get_whole(entry, "count") > json_get_whole(kept, "count"))
            json_object_set(kept, "count", json_object_get(entry, "count"));
        if (json_get_whole(entry, "failed") > json_get_whole(kept, "failed"))
            json_object_set(kept, "failed", json_object_get(entry, "failed"));
        if (json_get_flag(entry, "at_start"))
            json_object_set(kept, "at_start", json_true());
    }
    return pairs;
}

json_t *needs_notes(const json_t *list)
{
    json_t *notes = json_array(), *pairs cleanup(json_decrefp) = group(list);
    json_each_member(key, calls, pairs) {
        const json_t *first = json_object_iter_value(json_object_iter(calls));
        json_t *shown = json_array();
        json_each_member(call, entry, calls) {
            const uint64_t count = json_get_whole(entry, "count");
            const bool at_start = json_get_flag(entry, "at_start");
            if (json_array_size(shown) < CALLS_SHOWN_MAX)
                json_array_append_new(shown, note_new(NOTE_NEED, call, at_start && count == 0,
                                                      at_start && count > 0, count,
                                                      json_get_whole(entry, "failed")));
        }
        const char *caller = json_get_text(first, "caller");
        const uint64_t more = json_object_size(calls) - json_array_size(shown);
        json_array_append_new(notes, note_new(NOTE_NEEDS, caller, *caller == 0,
                                              json_get_text(first, "region"), shown, more));
    }
    return notes;
}

void needs_add_emulated(const struct outcome *outcome, json_t *services)
{
    needs_each(need, &outcome->evidence->needs)
        if (need->server == NEED_BY_EMULATOR)
            json_object_set(services, need->service, json_true());
}

/* ---- What the emulator lacked ---- */

static void add_refused(struct summary *summary)
{
    const struct evidence *evidence = summary->outcome->evidence;
    json_t *calls = json_array(), *seen cleanup(json_decrefp) = json_object();
    needs_each(need, &evidence->needs) {
        json_t *call cleanup(json_decrefp) = call_of(need);
        if (need->server != NEED_BY_NOBODY || json_array_size(calls) == CALLS_SHOWN_MAX ||
            json_object_get(seen, json_string_value(call)) != NULL)
            continue;
        json_object_set(seen, json_string_value(call), json_true());
        json_array_append(calls, call);
    }
    note_add(summary, NOTE_EMULATOR_MISSING, calls,
             evidence_find_event(evidence, EVIDENCE_EMULATOR_MISSING));
}

static bool is_of_kms(const struct need *need)
{
    return strcmp(need->service, "KMS") == 0;
}

/* Names the resources that were not found before the outage. */
static void add_missing(struct summary *summary)
{
    const struct evidence *evidence = summary->outcome->evidence;
    bool seen[NEEDS_MAX] = {0};
    uint32_t count = 0;
    needs_each_failure(failure, &evidence->needs) {
        const struct need *need = &evidence->needs.at[failure->need];
        if (failure->kind != NEED_NOT_FOUND || seen[failure->need] || count == MISSING_MAX ||
            (evidence->fault_count > 0 && failure->at_ns >= evidence->faults[0].from_ns))
            continue;
        seen[failure->need] = true;
        count++;
        note_add(summary, NOTE_RESOURCE_MISSING, call_of(need), need->region, !is_of_kms(need));
    }
}

void summary_needs(struct summary *summary)
{
    const struct outcome *outcome = summary->outcome;
    const struct evidence *evidence = outcome->evidence;
    json_t *list cleanup(json_decrefp) = needs_list(outcome),
                 *notes cleanup(json_decrefp) = evidence->ongoing ? NULL : needs_notes(list);
    add_refused(summary);
    summary_events(summary, EVIDENCE_EMULATOR_LEFT_OUT, NOTE_EMULATOR_LEFT_OUT);
    add_missing(summary);
    json_each(note, notes)
        summary_take(summary, NOTE_NEEDS, json_incref(note));
    for (uint32_t i = 0; i < evidence->event_count; i++) {
        const struct evidence_event *event = &evidence->events[i];
        if (strcmp(event->kind, EVIDENCE_SCALED_OUT) == 0)
            summary_date(summary, event->at_ns,
                         note_add(summary, NOTE_SCALED_OUT, facts_region(outcome, event->region)));
        else if (strcmp(event->kind, EVIDENCE_SCALE_OUT_FAILED) == 0 &&
                 blame_of(outcome, BLAME_SCALE_OUT, event->region) == NULL)
            note_add(summary, NOTE_SCALE_OUT_UNTESTED, facts_region(outcome, event->region),
                     event->text);
    }
}

/* ---- Causes ---- */

bool summary_blames(struct summary *summary, enum blame_victim victim)
{
    uint32_t count = 0;
    blames_each(blame, summary->outcome) {
        const struct need *need = blame->need;
        const char *caller = caller_of(summary->outcome, need);
        if (blame->victim != victim || blame->kind > NEED_NOT_FOUND || count++ >= CAUSES_MAX)
            continue;
        json_t *who = note_new(NOTE_CALLER, caller, caller == NULL && victim != BLAME_RUNBOOK,
                               victim == BLAME_RUNBOOK);
        if (blame->kind == NEED_NOT_FOUND)
            note_add(summary, NOTE_CAUSE_RESOURCE_MISSING, who, call_of(need), need->region,
                     !is_of_kms(need));
        else
            note_add(summary, NOTE_CAUSE_NEED, who, need->region, call_of(need),
                     blame->kind == NEED_DOWN, blame->kind == NEED_LINK,
                     blame->kind == NEED_UNSERVED,
                     need->server != NEED_BY_INSTANCE && victim != BLAME_RUNBOOK,
                     need->server == NEED_BY_INSTANCE, victim == BLAME_RUNBOOK);
    }
    return count > 0;
}
