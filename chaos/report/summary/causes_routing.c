/* SPDX-License-Identifier: Apache-2.0 */
/* Finds in the load balancer's log why a service's users stayed in the lost Region for too long. */

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/checker/measure/measure.h"
#include "chaos/report/summary/causes.h"
#include "conflict/base/numbers.h"

static void read_own_event(struct causes_routing *seen, const struct balancer_event *event)
{
    seen->checks += event->kind == BALANCER_CHECK_PASSED || event->kind == BALANCER_CHECK_FAILED;
    if (event->kind == BALANCER_CHECK_FAILED)
        seen->failed_checks++;
    else if (event->kind == BALANCER_CHECK_PASSED && seen->failed_checks == 0)
        seen->passed_ns = event->at_ns;
    else if (event->kind == BALANCER_CHECK_PASSED)
        seen->passed_again |= seen->unhealthy_ns == 0;
    else if (event->kind == BALANCER_UNHEALTHY && seen->unhealthy_ns == 0)
        seen->unhealthy_ns = event->at_ns;
    else if (event->kind == BALANCER_HEALTHY)
        seen->returns += seen->unhealthy_ns != 0;
    else if (event->kind == BALANCER_OFF && seen->off_ns == 0)
        seen->off_ns = event->at_ns;
    else if (event->kind == BALANCER_DOWN)
        seen->died = true;
    else if (event->kind == BALANCER_DRAINED && seen->drained_ns == 0)
        seen->drained_ns = event->at_ns;
}

void causes_read_routing(struct causes *causes)
{
    const struct outcome *outcome = causes->outcome;
    const struct service_settings *service = &outcome->scenario->service;
    uint64_t failed[SCENARIO_REGIONS_MAX] = {0};
    causes->pinned = measure_find_pinned(outcome, causes->lost, causes->outage);
    balancer_log_each(event, &outcome->evidence->balancer_log) {
        if (event->at_ns < causes->outage.to_ns)
            balancer_event_track(event, BALANCER_OFF, &causes->routing.off);
        if (event->at_ns <= causes->outage.from_ns || event->at_ns >= causes->outage.to_ns)
            continue;
        if (event->region == causes->lost)
            read_own_event(&causes->routing, event);
        else if (event->kind == BALANCER_CHECK_FAILED &&
                 ++failed[event->region] >= service->threshold * service->checkers)
            causes->routing.also_failing |= UINT64_C(1) << event->region;
    }
}

/* Whether the Region's instance has sent its calls to the lost Region in place of its own. Where
 * the journal lacks the callers, any call from there to the lost Region must do. */
static bool has_called_lost(const struct causes *causes, uint8_t region)
{
    const struct evidence *evidence = causes->outcome->evidence;
    const struct history *history = &causes->outcome->history;
    for (uint32_t i = 0; i < history->count; i++)
        if (history->ops[i].caller == 1 + region)
            return causes->pinned >> region & 1;
    for (uint32_t i = 0; i < evidence->calls_count; i++)
        if (evidence->calls[i].from == region && evidence->calls[i].to == causes->lost)
            return true;
    return causes->outcome->users.foreign_failures > 0;
}

void causes_add_failed_elsewhere(const struct causes *causes, uint8_t region, const char *error)
{
    const char *name = facts_region(causes->outcome, region);
    if (causes->has_need ||
        json_has_text(note_find(causes->summary->notes, NOTE_CAUSE_THROTTLED), "region", name))
        return;
    struct bytes status = bytes_text(error != NULL ? error : "");
    const bool is_redirect = text_take_prefix(&status, "status 3");
    note_add(causes->summary, NOTE_CAUSE_FAILED_ELSEWHERE, name,
             facts_region(causes->outcome, causes->lost), error, has_called_lost(causes, region),
             is_redirect);
}

void causes_of_pinning(const struct causes *causes)
{
    const uint64_t failing =
        causes->pinned & operation_log_regions(evidence_requests(causes->outcome->evidence),
                                               causes->outage.from_ns, causes->outage.to_ns);
    if (failing != 0 && !causes->lacks_replica &&
        note_find(causes->summary->notes, NOTE_CAUSE_FAILED_ELSEWHERE) == NULL)
        causes_add_failed_elsewhere(causes, (uint8_t)__builtin_ctzll(failing), NULL);
}

static void add_flapping(const struct causes *causes)
{
    const struct service_settings *service = &causes->outcome->scenario->service;
    const struct causes_routing *seen = &causes->routing;
    note_add(causes->summary, NOTE_CAUSE_HEALTH_FLAPS, seen->failed_checks, service->health,
             facts_region(causes->outcome, causes->lost), seen->checks, seen->returns,
             seen->unhealthy_ns == 0 ? service->threshold : 0,
             route_checkers_needed(service->checkers),
             service->checkers > 1 ? service->checkers : 0);
}

/* Returns the time between two events. If the second did not happen, the outage's end bounds it. */
static json_t *time_between(const struct causes *causes, uint64_t from_ns, uint64_t to_ns)
{
    const double ns = (double)((to_ns != 0 ? to_ns : causes->outage.to_ns) - from_ns);
    return note_figure(METRIC_FAILOVER,
                       range_between(ns, to_ns != 0 ? ns : INFINITY, RANGE_PARTLY_MEASURED));
}

static void add_late_move(const struct causes *causes)
{
    const struct service_settings *service = &causes->outcome->scenario->service;
    const struct causes_routing *seen = &causes->routing;
    const uint64_t passing_ns = numbers_since(causes->outage.from_ns, seen->passed_ns);
    note_add(
        causes->summary, NOTE_CAUSE_MOVED_LATE, facts_region(causes->outcome, causes->lost),
        note_duration(causes->limit_ns),
        time_between(causes, causes->outage.from_ns, seen->unhealthy_ns),
        seen->unhealthy_ns != 0 ? time_between(causes, seen->unhealthy_ns, seen->drained_ns) : NULL,
        note_duration(passing_ns > USER_PATIENCE_NS ? passing_ns : 0),
        note_duration(service->ttl_ns), note_duration(service->interval_ns), service->threshold);
}

static const enum note_code flaw_codes[] = {
#define X(name) [ROUTE_FLAW_##name] = NOTE_CAUSE_ROUTE_##name,
    ROUTE_FLAW_MAP(X)
#undef X
};

json_t *causes_flaw_new(struct route_flaw flaw, const char *region)
{
    return note_new(flaw_codes[flaw.kind], region, flaw.record != NULL ? flaw.record->id : NULL,
                    flaw.check != NULL ? flaw.check->id : NULL,
                    flaw.check != NULL ? flaw.check->why : NULL);
}

static bool has_runbook(const struct scenario *scenario)
{
    for (uint32_t i = 0; i < scenario->phase_count; i++)
        if (scenario->phases[i].runbook != 0)
            return true;
    return false;
}

static void add_runbook(const struct causes *causes, struct route_flaw flaw)
{
    const char *region = facts_region(causes->outcome, causes->lost);
    if (evidence_has_event(causes->outcome->evidence, EVIDENCE_RUNBOOK_FAILED))
        note_add(causes->summary, NOTE_CAUSE_RUNBOOK_FAILED, region);
    else
        note_add(causes->summary, NOTE_CAUSE_RUNBOOK_IN_VAIN, region,
                 flaw.record != NULL ? flaw.record->id : NULL,
                 flaw.check != NULL ? flaw.check->control : NULL);
}

/* Returns whether the wiring explains why users have stayed in the lost Region, or gone back. */
static bool add_flaw(const struct causes *causes)
{
    const struct service_settings *service = &causes->outcome->scenario->service;
    const struct causes_routing *seen = &causes->routing;
    const uint8_t on = service->regions & (uint8_t)~seen->off;
    struct route_flaw flaw = {ROUTE_SOUND, NULL, NULL};
    if (service->zone != NULL)
        flaw = route_flaw_find(service->zone, causes->lost, seen->died, on);
    else if (service->policy == SERVICE_MANUAL && (on >> causes->lost & 1 || on == 0))
        flaw.kind = ROUTE_FLAW_CONTROL;
    if (flaw.kind == ROUTE_SOUND && service->zone != NULL && seen->passed_again &&
        seen->unhealthy_ns == 0)
        flaw = route_flaw_find_lenient(service->zone, causes->lost);
    if (flaw.kind == ROUTE_FLAW_CONTROL && has_runbook(causes->outcome->scenario))
        add_runbook(causes, flaw);
    else if (flaw.kind != ROUTE_SOUND)
        summary_take(causes->summary, flaw_codes[flaw.kind],
                     causes_flaw_new(flaw, facts_region(causes->outcome, causes->lost)));
    return flaw.kind != ROUTE_SOUND;
}

/* Returns whether it has found a cause in the Region's alarm or routing control. */
static bool add_without_endpoint(const struct causes *causes, bool is_late)
{
    const struct service_settings *service = &causes->outcome->scenario->service;
    const struct causes_routing *seen = &causes->routing;
    const struct route_check *alarm =
        service->zone != NULL ? route_flaw_find_alarm(service->zone, causes->lost) : NULL;
    const char *region = facts_region(causes->outcome, causes->lost);
    const uint64_t from_ns = causes->outage.from_ns;
    const bool by_alarm = alarm != NULL && seen->failed_checks == 0;
    if (seen->off_ns != 0 && is_late)
        note_add(causes->summary, NOTE_CAUSE_SWITCHED_LATE, region, note_duration(causes->limit_ns),
                 time_between(causes, from_ns, seen->off_ns),
                 time_between(causes, seen->off_ns, seen->drained_ns),
                 note_duration(service->ttl_ns));
    else if (by_alarm && seen->returns > 0)
        note_add(causes->summary, NOTE_CAUSE_ALARM_RELAPSE, alarm->id, region, alarm->alarm.metric);
    else if (by_alarm && seen->unhealthy_ns == 0 &&
             user_span_ns(causes->outage) >= hosted_zone_detection_ns(service->zone))
        note_add(causes->summary, NOTE_CAUSE_ALARM_QUIET, alarm->id, region, alarm->alarm.metric);
    else if (by_alarm && is_late)
        note_add(causes->summary, NOTE_CAUSE_ALARM_LATE, region, note_duration(causes->limit_ns),
                 alarm->id, time_between(causes, from_ns, seen->unhealthy_ns),
                 seen->unhealthy_ns != 0
                     ? time_between(causes, seen->unhealthy_ns, seen->drained_ns)
                     : NULL,
                 note_duration(service->ttl_ns));
    else
        return false;
    return true;
}

/* Whether the Region stayed healthy, and fewer than one check in ten failed. A busy machine can
 * fail a few, whatever the check does. */
static bool has_kept_passing(const struct causes_routing *seen)
{
    return seen->failed_checks == 0 || (seen->passed_again && seen->unhealthy_ns == 0 &&
                                        seen->failed_checks < seen->checks / 10);
}

void causes_of_routing(const struct causes *causes)
{
    const struct service_settings *service = &causes->outcome->scenario->service;
    const struct causes_routing *seen = &causes->routing;
    const uint64_t outage_ns = user_span_ns(causes->outage);
    const uint64_t move_ns =
        seen->drained_ns != 0 ? seen->drained_ns - causes->outage.from_ns : outage_ns;
    json_t *never_healthy =
        json_object_get(note_find(causes->summary->notes, NOTE_NEVER_HEALTHY), "regions");
    /* A service that fails over by itself, if slowly, need not rely on the routing. */
    bool stuck = causes->failed_long || (causes->waited_long && !causes->own_failover);
    if (!stuck || !causes->felt || add_flaw(causes) ||
        add_without_endpoint(causes, move_ns > causes->limit_ns) ||
        service->policy == SERVICE_MANUAL)
        return;
    if (never_healthy != NULL)
        note_add(causes->summary, NOTE_CAUSE_NEVER_HEALTHY, json_copy(never_healthy));
    else if (seen->also_failing != 0 && causes->lacks_replica)
        return;
    else if (seen->also_failing != 0)
        causes_add_failed_elsewhere(causes, (uint8_t)__builtin_ctzll(seen->also_failing), NULL);
    else if (has_kept_passing(seen) && seen->checks >= service->threshold)
        note_add(causes->summary, NOTE_CAUSE_HEALTH_GREEN, seen->checks, service->health,
                 facts_region(causes->outcome, causes->lost), service->health == NULL);
    else if (seen->returns > 0 || seen->passed_again)
        add_flapping(causes);
    else if (move_ns > causes->limit_ns)
        add_late_move(causes);
    else if (seen->drained_ns == 0 && outage_ns < service_move_ns(service))
        note_add(causes->summary, NOTE_CAUSE_OUTAGE_SHORT, note_duration(service_move_ns(service)),
                 note_duration(outage_ns));
}
