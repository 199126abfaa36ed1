/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the scenario of one outage from a drill's plan. */

#include "chaos/drill/plan.h"

#include <inttypes.h>

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text_output.h"
#include "chaos/base/text/value.h"
#include "chaos/run/named_values.h"
#include "chaos/scenario/engine.h"
#include "chaos/scenario/request_list.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/base/time_units.h"
#include "conflict/region_id.h"

enum { EARLIER_S = 10, WALL_DEFAULT_S = 600, WALL_SPARE_S = 120, UNTIL_LEAST_MS = 100 };
enum { COLD_START_MAX_MS = 15000 }; /* for which the outage waits */
enum { ROUNDS_MAX_MS = 120000 };  /* for which it also waits for a slow load to send each request */
enum { CROSSING_MAX_MS = 60000 }; /* for which a run waits for the journeys that change Region */

static bool has_strong(const struct drill_plan *plan)
{
    return plan->strong_regions >> region_id_find(bytes_text(plan->region)) & 1;
}

/* ---- Thresholds ---- */

/* Returns the comparison of a measurement's option, or a list of several. Without the option, it
 * returns `otherwise`, which may be NULL. */
static json_t *given(const struct drill_plan *plan, enum scenario_metric metric,
                     const char *otherwise)
{
    json_t *all cleanup(json_decrefp) = json_array();
    for (uint32_t i = 0; i < plan->thresholds.count; i++)
        if (plan->thresholds.at[i].metric == metric)
            json_array_append_new(all, json_sprintf("<=%.*s", plan->thresholds.at[i].limit_len,
                                                    plan->thresholds.at[i].value));
    if (json_array_size(all) == 0)
        return otherwise != NULL ? json_string(otherwise) : NULL;
    return json_incref(json_array_size(all) == 1 ? json_array_get(all, 0) : all);
}

/* A home always has a threshold on `takeover`, and a service one on `user_outage`. They are unknown
 * if the program did not try during the outage, and such a drill must not pass. */
static json_t *thresholds_of(const struct drill_plan *plan, const struct drill_outage *outage)
{
    bool has_rules = json_object_get(plan->parts, "homes") != NULL;
    bool has_service = json_object_get(plan->parts, "service") != NULL;
    bool moves = outage->move == DRILL_MUST_MOVE;
    bool disk = outage == &drill_outages[DRILL_DESTROYED];
    const struct {
        enum scenario_metric metric;
        bool applies;
        json_t *threshold;
    } rows[] = {
        {METRIC_ROUTED, plan->routed, json_true()},
        {METRIC_STRAYS, has_rules, given(plan, METRIC_STRAYS, NULL)},
        {METRIC_TAKEOVER, true, given(plan, METRIC_TAKEOVER, plan->of_home ? ">=0s" : NULL)},
        {METRIC_USER_OUTAGE, has_service, given(plan, METRIC_USER_OUTAGE, ">=0s")},
        {METRIC_BOTH_WROTE, true, given(plan, METRIC_BOTH_WROTE, NULL)},
        {METRIC_FAILBACK, true, given(plan, METRIC_FAILBACK, NULL)},
        {METRIC_FAILOVER, true, given(plan, METRIC_FAILOVER, NULL)},
        {METRIC_ERROR_SPAN, true, given(plan, METRIC_ERROR_SPAN, NULL)},
        /* A Region that keeps its disk loses nothing in the end, so judge the outage itself. */
        {disk ? METRIC_RPO_COUNT : METRIC_STRANDED_COUNT, true,
         given(plan, METRIC_RPO_COUNT, NULL)},
        {disk ? METRIC_RPO_TIME : METRIC_STRANDED_TIME, true, given(plan, METRIC_RPO_TIME, NULL)},
        {METRIC_AT_RISK_COUNT, true, given(plan, METRIC_AT_RISK_COUNT, NULL)},
        {METRIC_AT_RISK_TIME, true, given(plan, METRIC_AT_RISK_TIME, NULL)},
        {METRIC_MISSING, true, given(plan, METRIC_MISSING, NULL)},
    };
    json_t *thresholds = json_object();
    for (size_t i = 0; i < array_len(rows); i++) {
        const struct metric_info *info = scenario_metric_info(rows[i].metric);
        json_t *threshold cleanup(json_decrefp) = rows[i].threshold;
        json_t *by_table cleanup(json_decrefp) = json_object();
        if (threshold == NULL || !rows[i].applies || !drill_judges(outage, rows[i].metric))
            continue;
        json_each(table, plan->tables)
            json_object_set(by_table, json_string_value(table), threshold);
        json_object_set(thresholds, info->name,
                        info->by_table && plan->tables != NULL ? by_table : threshold);
    }
    /* These are of all tables, also with --judge. */
    if (!plan->no_failover &&
        (moves || (outage->move == DRILL_STRONG_MUST_MOVE && has_strong(plan))))
        json_object_set_new(thresholds, scenario_metric_name(METRIC_FAILED_OVER), json_true());
    json_object_set_new(thresholds, scenario_metric_name(METRIC_SURVIVED), json_true());
    return thresholds;
}

static json_t *expect_of(const struct drill_plan *plan, const struct drill_outage *outage)
{
    json_t *checks = json_array(), *accepted cleanup(json_decrefp) = json_array();
    for (enum scenario_check check = 0; check < CHECK_NAMED_COUNT; check++)
        json_array_append_new(checks, json_string(scenario_check_infos[check].name));
    for (uint32_t i = 0; i < plan->waivers.count; i++)
        if (row_waiver_applies(&plan->waivers.at[i], &outage->row))
            json_array_append_new(accepted, text_json_new(plan->waivers.at[i].waiver.text));
    json_t *expect = json_pack("{s:o, s:O*, s:s*}", "checks", checks, "accept",
                               json_array_size(accepted) > 0 ? accepted : NULL, "tolerate",
                               outage->row.by_chance ? plan->tolerate : NULL);
    json_object_update_new(expect, thresholds_of(plan, outage));
    return expect;
}

/* ---- Phases ---- */

static json_t *time_of(uint64_t ms)
{
    return json_sprintf("%.15gs", (double)ms / 1e3);
}

static uint64_t journey_wait_ms(const struct drill_plan *plan)
{
    return scenario_longest_wait_ns(plan->journeys) / (SECOND_NS / 1000);
}

/* Nobody would leave a Region that still serves all its tables. */
static struct drill_runbook runbook_of(const struct drill_plan *plan,
                                       const struct drill_outage *outage)
{
    return outage->move != DRILL_STRONG_MUST_MOVE || has_strong(plan) ? plan->runbook
                                                                      : (struct drill_runbook){0};
}

uint64_t drill_length_ns(const struct drill_plan *plan, const struct drill_outage *outage)
{
    const struct drill_runbook runbook = runbook_of(plan, outage);
    const bool waits = runbook.failback != NULL && *plan->times.after.text != 0;
    const uint64_t before_ms = drill_ms_of(plan->before);
    return ((before_ms > journey_wait_ms(plan) ? before_ms : journey_wait_ms(plan)) +
            drill_ms_of(plan->down) + drill_ms_of(plan->after) +
            (waits ? drill_ms_of(runbook.delay) : 0) +
            (outage->earlier_fault != NULL ? EARLIER_S * 1000 : 0)) *
           (SECOND_NS / 1000);
}

static json_t *start_of(const struct drill_plan *plan)
{
    json_t *until = plan->of_home ? json_pack("{s:[s]}", "homes_written", plan->region)
                    : json_object_get(plan->parts, "service") != NULL
                        ? json_pack("{s:b}", "served", true)
                        : json_pack("{s:b, s:[s]}", "served", true, "regions", plan->region);
    json_object_set_new(until, "timeout", json_string("60s"));
    return json_pack("{s:s, s:o}", "name", "start", "until", until);
}

/* Delays the outage by up to a second, which is about the time between two shipments of a log.
 * Steps of the golden ratio spread any number of seeds evenly over that second. */
static json_t *before_of(const struct drill_plan *plan, uint64_t seed)
{
    uint64_t shift_ms = (seed - 1) % 1000 * 618 % 1000;
    return shift_ms == 0 ? json_string(plan->before)
                         : json_sprintf("%" PRIu64 "ms", drill_ms_of(plan->before) + shift_ms);
}

/* Returns the longest time for which the outage waits, beyond --before. */
static uint64_t warm_up_ms(const struct drill_plan *plan)
{
    double rate = REQUEST_RATE_DEFAULT;
    check(plan->rate == NULL || value_frequency(bytes_text(plan->rate), &rate));
    const double count = (double)(json_array_size(plan->requests) + plan->journeys.count);
    return COLD_START_MAX_MS + journey_wait_ms(plan) +
           (uint64_t)fmin(AFFECTED_STORES_AWAITED * count / rate * 1e3, ROUNDS_MAX_MS);
}

/* Returns the condition that delays the outage, or NULL. A cold start that reached into the outage
 * would count as its failover time, and each request or journey must first show what it usually
 * stores. */
static json_t *warmth_of(const struct drill_plan *plan)
{
    return json_object_get(plan->parts, "service") != NULL
               ? json_pack("{s:b, s:o}", "warm", true, "timeout", time_of(warm_up_ms(plan)))
               : NULL;
}

/* `to` may be NULL. */
static json_t *fault_of(const char *text, const char *region, const char *to)
{
    json_t *fault = json_loads(text, 0, NULL);
    check(json_object_update_new(fault, json_pack("{s:s, s:s*}", "region", region, "to", to)) == 0);
    return fault;
}

static json_t *faults_of(const struct drill_plan *plan, const struct drill_outage *outage)
{
    json_t *faults = json_pack("[o]", fault_of(outage->fault, plan->region, NULL));
    json_each(region, json_object_get(json_object_get(plan->parts, "cluster"), "regions")) {
        const char *from = json_string_value(region);
        if (outage->lag != NULL)
            json_array_append_new(
                faults,
                fault_of(outage->lag, from, strcmp(from, plan->region) != 0 ? plan->region : NULL));
    }
    return faults;
}

/* ---- Requests and journeys ---- */

/* NULL: there are none. */
static json_t *pairs_of(struct scenario_pairs pairs)
{
    json_t *map = pairs.count > 0 ? json_object() : NULL;
    for (uint32_t i = 0; i < pairs.count; i++)
        json_object_set_new(map, pairs.at[i].key, json_string(pairs.at[i].value));
    return map;
}

/* NULL: there are none. */
static json_t *requests_of(const struct drill_plan *plan)
{
    json_t *all = plan->requests != NULL ? json_array() : NULL;
    json_each(text, plan->requests) {
        json_t *expect = pairs_of(scenario_expects_of(plan->expects, json_array_size(all)));
        json_array_append_new(all, expect != NULL
                                       ? json_pack("{s:O, s:o}", "request", text, "expect", expect)
                                       : json_incref(text));
    }
    return all;
}

static json_t *given_time_of(uint64_t ns)
{
    return ns != 0 ? time_of(ns / (SECOND_NS / 1000)) : NULL;
}

json_t *drill_write_journeys(const struct drill_plan *plan)
{
    json_t *all = plan->journeys.count > 0 ? json_object() : NULL;
    for (uint32_t i = 0; i < plan->journeys.count; i++) {
        const struct scenario_journey *journey = &plan->journeys.at[i];
        json_t *steps = json_array();
        for (uint32_t j = 0; j < journey->step_count; j++) {
            const struct scenario_step *step = &journey->steps[j];
            json_array_append_new(
                steps,
                json_pack("{s:s*, s:o*, s:o*, s:o*, s:o*, s:o*, s:o*}", "request", step->request,
                          "headers", named_values_split_step(journey, j, plan->values), "save",
                          pairs_of(step->saves), "expect", pairs_of(step->expects), "retry",
                          given_time_of(step->retry_ns), "timeout", given_time_of(step->timeout_ns),
                          "wait", given_time_of(step->wait_ns)));
        }
        json_object_set_new(all, journey->name, steps);
    }
    return all;
}

/* ---- The text ---- */

/* Takes the value. NULL is left out. */
static void put(const char *before, json_t *value, struct buf *to)
{
    if (value == NULL)
        return;
    buf_append_text(to, before);
    text_json_take(value, JSON_ENCODE_ANY | JSON_ENSURE_ASCII, to);
}

static json_t *command_of(const char *text, json_t *words)
{
    return words != NULL ? json_incref(words) : json_string(text);
}

static const char next_phase[] = ",\n    ";

/* Puts the phase, with a command of the runbook if there is one. Within a length that the user has
 * given, the command must end in time. Otherwise `rest` is a phase of its own after the command,
 * because the routing's time counts from there. Takes `phase` and `rest`. */
static void put_with_command(const struct drill_plan *plan, json_t *phase, const char *command,
                             const char *given_length, json_t *rest, struct buf *to)
{
    if (command != NULL) {
        const uint64_t timeout_ms = drill_ms_of(plan->runbook.timeout);
        const uint64_t left_ms = given_length != NULL
                                     ? drill_ms_of(given_length) - drill_ms_of(plan->runbook.delay)
                                     : timeout_ms;
        json_object_update_new(phase,
                               json_pack("{s:s, s:s, s:o, s:s}", "run", command, "run_delay",
                                         plan->runbook.delay, "run_timeout",
                                         time_of(left_ms < timeout_ms ? left_ms : timeout_ms),
                                         "runbook", plan->region));
    }
    if (command == NULL || given_length != NULL)
        json_object_update_missing_new(phase, steal(&rest));
    put(next_phase, phase, to);
    put(next_phase, rest, to);
}

static void put_loss(const struct drill_plan *plan, const struct drill_outage *outage,
                     struct buf *to)
{
    const char *command = runbook_of(plan, outage).failover;
    const char *given = *plan->times.down.text == 0 ? plan->down : NULL;
    const uint64_t overtime_ms = plan->times.overtime_ms;
    put_with_command(
        plan, json_pack("{s:s, s:o}", "name", "loss", "faults", faults_of(plan, outage)), command,
        given,
        json_pack("{s:s, s:o, s:o*}", "name", "moving", "for",
                  command != NULL && given == NULL
                      ? time_of(drill_ms_of(plan->down) - drill_ms_of(plan->runbook.delay))
                      : json_string(plan->down),
                  "until",
                  overtime_ms >= UNTIL_LEAST_MS
                      ? json_pack("{s:b, s:o}", "recovered", true, "timeout", time_of(overtime_ms))
                      : NULL),
        to);
}

/* Returns how long the outage may go on for a further instance, or 0 if it starts none. */
static uint64_t scale_out_ms(const struct drill_plan *plan, const struct drill_outage *outage)
{
    return outage->scales_out && json_get_flag(json_object_get(plan->parts, "cluster"), "sandbox")
               ? plan->times.scale_out_ms
               : 0;
}

static void put_after(const struct drill_plan *plan, const struct drill_outage *outage,
                      struct buf *to)
{
    const uint64_t early_ms = plan->times.early_ms >= UNTIL_LEAST_MS ? plan->times.early_ms : 0;
    put_with_command(
        plan, json_pack("{s:s, s:s}", "name", "after", "do", "heal-all"),
        runbook_of(plan, outage).failback, *plan->times.after.text == 0 ? plan->after : NULL,
        json_pack("{s:s, s:o, s:o*}", "name", "returning", "for",
                  early_ms > 0 ? time_of(drill_ms_of(plan->after) - early_ms)
                               : json_string(plan->after),
                  "until",
                  early_ms > 0 ? json_pack("{s:o, s:o}", "returned", time_of(DRILL_RETURNED_MS),
                                           "timeout", time_of(early_ms))
                               : NULL),
        to);
}

/* One journey must end at the failback before those begin that change Region. Returns 0 if the user
 * has set the run's end, or brings nobody back. */
static uint64_t crossing_ms(const struct drill_plan *plan)
{
    return plan->journeys.count > 0 && *plan->times.after.text != 0 &&
                   (plan->runbook.failover == NULL || plan->runbook.failback != NULL)
               ? CROSSING_MAX_MS + 2 * journey_wait_ms(plan)
               : 0;
}

void drill_write_scenario(const struct drill_plan *plan, const struct drill_outage *outage,
                          uint64_t seed, struct buf *to)
{
    const bool has_runbook = plan->runbook.failover != NULL || plan->runbook.failback != NULL;
    uint64_t wall_s =
        drill_length_ns(plan, outage) / SECOND_NS + WALL_SPARE_S +
        (plan->times.overtime_ms + scale_out_ms(plan, outage) + crossing_ms(plan) +
         warm_up_ms(plan) + (has_runbook ? 2 * drill_ms_of(plan->runbook.timeout) : 0)) /
            1000;
    put("{\n  \"name\": ", json_string(outage->row.name), to);
    put(",\n  \"about\": ", json_string(outage->row.about), to);
    buf_printf(to, ",\n  \"seed\": %" PRIu64, seed);
    put(",\n  \"cluster\": ", json_incref(json_object_get(plan->parts, "cluster")), to);
    put(",\n  \"service\": ", json_incref(json_object_get(plan->parts, "service")), to);
    put(",\n  \"homes\": ", json_incref(json_object_get(plan->parts, "homes")), to);
    put(",\n  \"workload\": ",
        json_pack("{s:O*, s:o*, s:O*, s:O*, s:s*, s:s*, s:o*, s:o*, s:O*, s:O*}", "exec",
                  drill_has_sender(plan) ? NULL : plan->program, "requests", requests_of(plan),
                  "journeys", plan->written_journeys, "headers", plan->header_names, "rate",
                  plan->rate, "units", plan->units, "must_recover",
                  plan->no_failover ? NULL : json_true(), "needs_sandbox",
                  plan->needs_sandbox && outage->needs_sandbox ? json_true() : NULL, "no_failover",
                  plan->no_failover_tables, "tables", plan->only_tables),
        to);
    put(",\n  \"env\": ", json_incref(json_object_get(plan->parts, "env")), to);
    put(",\n  \"values_from\": ", json_incref(plan->values_from), to);
    put(",\n  \"setup\": ", command_of(plan->setup, plan->setup_words), to);
    put(",\n  \"setup_timeout\": ", json_string(plan->setup_timeout), to);
    put(",\n  \"phases\": [\n    ", start_of(plan), to);
    put(next_phase,
        json_pack("{s:s, s:o, s:o*}", "name", "before", "for", before_of(plan, seed), "until",
                  warmth_of(plan)),
        to);
    if (outage->earlier_fault != NULL)
        put(next_phase,
            json_pack("{s:s, s:o, s:[o]}", "name", "degraded", "for",
                      json_sprintf("%ds", EARLIER_S), "faults",
                      fault_of(outage->earlier_fault, plan->region, NULL)),
            to);
    put_loss(plan, outage, to);
    if (scale_out_ms(plan, outage) > 0)
        put(next_phase,
            json_pack("{s:s, s:{s:b, s:o}}", "name", "scale-out", "until", "scaled_out", true,
                      "timeout", time_of(scale_out_ms(plan, outage))),
            to);
    put_after(plan, outage, to);
    if (crossing_ms(plan) > 0)
        put(next_phase,
            json_pack("{s:s, s:{s:o, s:o}}", "name", "crossing", "until", "returned",
                      time_of(UNTIL_LEAST_MS), "timeout", time_of(crossing_ms(plan))),
            to);
    put("\n  ],\n  \"expect\": ", expect_of(plan, outage), to);
    put(",\n  \"check\": ", command_of(plan->check, plan->check_words), to);
    put(",\n  \"check_timeout\": ", json_string(plan->check_timeout), to);
    if (wall_s > WALL_DEFAULT_S)
        buf_printf(to, ",\n  \"budgets\": {\"wall\": \"%" PRIu64 "s\"}", wall_s);
    buf_append_text(to, "\n}\n");
}
