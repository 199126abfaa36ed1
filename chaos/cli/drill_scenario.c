/* SPDX-License-Identifier: Apache-2.0 */
/* The scenario of a drill, from its options and the settings of a cluster. */

#include "chaos/cli/drill.h"

#include <inttypes.h>

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text_output.h"
#include "chaos/scenario/metric.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

/* Returns the comparison of a measurement's option, or a list of several. Without the option, it
 * returns `otherwise`, which may be NULL. */
static json_t *given(const struct drill_plan *plan, enum scenario_metric metric,
                     const char *otherwise)
{
    json_t *all cleanup(json_decrefp) = json_array();
    for (uint32_t i = 0; i < plan->thresholds.count; i++)
        if (plan->thresholds.at[i].metric == metric)
            json_array_append_new(all, json_sprintf("<=%s", plan->thresholds.at[i].value));
    if (json_array_size(all) == 0)
        return otherwise != NULL ? json_string(otherwise) : NULL;
    return json_incref(json_array_size(all) == 1 ? json_array_get(all, 0) : all);
}

/* A home always has a threshold on `takeover`, and a service one on `user_outage`. They are unknown
 * if the program did not try during the outage, and such a drill must not pass. */
static json_t *limits_of(const struct drill_plan *plan, const struct config *config)
{
    bool has_rules = json_object_size(config->homes) > 0,
         has_service = config->service.settings.regions != 0;
    const struct {
        enum scenario_metric metric;
        json_t *limit;
    } rows[] = {
        {METRIC_ROUTED, plan->routed ? json_true() : NULL},
        {METRIC_STRAYS, has_rules ? given(plan, METRIC_STRAYS, "<=0") : NULL},
        {METRIC_TAKEOVER, given(plan, METRIC_TAKEOVER, plan->of_home ? ">=0s" : NULL)},
        {METRIC_USER_OUTAGE, given(plan, METRIC_USER_OUTAGE, has_service ? ">=0s" : NULL)},
        {METRIC_BOTH_WROTE, given(plan, METRIC_BOTH_WROTE, NULL)},
        {METRIC_FAILBACK, given(plan, METRIC_FAILBACK, NULL)},
        {METRIC_FAILOVER, given(plan, METRIC_FAILOVER, NULL)},
        {METRIC_ERROR_SPAN, given(plan, METRIC_ERROR_SPAN, NULL)},
        {METRIC_UNRETRIED, given(plan, METRIC_UNRETRIED, NULL)},
        /* A Region that keeps its disk loses nothing in the end, so judge the outage itself. */
        {plan->disk ? METRIC_RPO_COUNT : METRIC_STRANDED_COUNT,
         given(plan, METRIC_RPO_COUNT, NULL)},
        {plan->disk ? METRIC_RPO_TIME : METRIC_STRANDED_TIME, given(plan, METRIC_RPO_TIME, NULL)},
        {METRIC_AT_RISK_COUNT, given(plan, METRIC_AT_RISK_COUNT, NULL)},
        {METRIC_AT_RISK_TIME, given(plan, METRIC_AT_RISK_TIME, NULL)},
        {METRIC_MISSING, given(plan, METRIC_MISSING, NULL)},
    };
    json_t *limits = json_object();
    for (size_t i = 0; i < array_len(rows); i++) {
        const struct metric_info *info = scenario_metric_info(rows[i].metric);
        json_t *limit cleanup(json_decrefp) = rows[i].limit;
        json_t *by_table cleanup(json_decrefp) = json_object();
        if (limit == NULL)
            continue;
        json_each(table, plan->tables)
            json_object_set(by_table, json_string_value(table), limit);
        json_object_set(limits, info->name,
                        info->by_table && plan->tables != NULL ? by_table : limit);
    }
    if (!plan->no_failover) /* of all tables, also with --judge */
        json_object_set_new(limits, scenario_metric_name(METRIC_FAILED_OVER), json_true());
    return limits;
}

/* Takes the value. */
static void put(const char *before, json_t *value, struct buf *to)
{
    buf_append_text(to, before);
    text_json_take(value, JSON_ENSURE_ASCII, to);
}

void drill_write_scenario(const struct drill_plan *plan, const struct config *config,
                          struct buf *to)
{
    static const char next_phase[] = ",\n    ";
    json_t *parts cleanup(json_release) = config_to_scenario(config, plan->omission, plan->file);
    json_t *homes = json_object_get(parts, "homes");
    json_each_member(table, set, homes)
        if (plan->mode != NULL)
            json_object_set_new(set, "mode", json_string(plan->mode));
    buf_printf(to, "{\n  \"name\": \"drill\",\n  \"seed\": %" PRIu64, plan->seed);
    put(",\n  \"cluster\": ", json_incref(json_object_get(parts, "cluster")), to);
    if (config->service.settings.regions != 0)
        put(",\n  \"service\": ", json_incref(config->service.mapping), to);
    if (homes != NULL)
        put(",\n  \"homes\": ", json_incref(homes), to);
    put(",\n  \"workload\": ",
        json_pack("{s:O, s:s*, s:O*, s:O*}", "exec", plan->program, "units", plan->units,
                  "no_failover", plan->no_failover_tables, "tables", plan->only_tables),
        to);
    put(",\n  \"phases\": [\n    ",
        json_pack("{s:s, s:{s:o, s:s}}", "name", "start", "until",
                  plan->of_home ? "homes_written" : "served",
                  plan->of_home ? json_pack("[s]", plan->region) : json_true(), "timeout", "60s"),
        to);
    put(next_phase, json_pack("{s:s, s:s}", "name", "before", "for", plan->before), to);
    put(next_phase,
        json_pack("{s:s, s:s, s:[{s:s, s:s, s:s}]}", "name", "loss", "for", plan->down, "faults",
                  "at", "0s", "do", plan->disk ? "disk.wipe" : "process.kill", "region",
                  plan->region),
        to);
    put(next_phase,
        json_pack("{s:s, s:s, s:s}", "name", "after", "do", "heal-all", "for", plan->after), to);
    put("\n  ],\n  \"expect\": ", limits_of(plan, config), to);
    buf_append_text(to, "\n}\n");
}
