/* SPDX-License-Identifier: Apache-2.0 */
/* figures.json: every figure that `expect` can name, whether the scenario limits it or not. Times
 * are seconds, sizes bytes, shares 0 to 1. An unknown figure is null, and a time that did not end
 * is "never". Unlike result.json, this file may get further members. */

#include "chaos/report/report.h"

#include <math.h>

#include "chaos/base/text/text_output.h"
#include "chaos/judge/measure.h"
#include "chaos/report/facts.h"
#include "chaos/report/findings.h"
#include "conflict/base/alloc.h"

enum { FIGURES_VERSION = 1 };

static json_t *value_of(enum scenario_metric metric, double value)
{
    if (isnan(value))
        return json_null();
    if (isinf(value))
        return json_string("never");
    if (scenario_metric_info(metric)->unit == METRIC_UNIT_BOOL)
        return json_boolean(value != 0);
    if (scenario_metric_info(metric)->unit == METRIC_UNIT_TIME)
        return json_real(value / 1e9);
    return value == floor(value) && value < 0x1p53 ? json_integer((json_int_t)value)
                                                   : json_real(value);
}

#define SAMPLING_NS 5e8 /* bounds of `lag` that are closer than this come from sampling */

/* A figure that is not exact is null. What is known of it goes into `bounds`, unless that is NULL.
 */
static json_t *figures_of(const struct outcome *outcome, uint8_t region, json_t *bounds)
{
    json_t *figures = json_object();
    for (enum scenario_metric metric = 0; metric < SCENARIO_METRIC_COUNT; metric++) {
        if (region != SCENARIO_REGION_ALL && !scenario_metric_info(metric)->by_region)
            continue;
        const char *name = scenario_metric_name(metric);
        struct facts_range range = facts_figure(outcome, metric, region);
        bool exact = range.least == range.most;
        bool sampled = metric == METRIC_LAG && !isnan(range.least) &&
                       (outcome->ongoing || range.most - range.least < SAMPLING_NS);
        json_object_set_new(figures, name,
                            exact || sampled ? value_of(metric, range.least) : json_null());
        if (metric == METRIC_CONVERGE && exact && measure_converge_is_bound(outcome))
            range.least = 0; /* the figure stays a number, for programs that read it */
        if (bounds != NULL && range.least != range.most && !isnan(range.least))
            json_object_set_new(bounds, name,
                                json_pack("{so,so}", "at_least", value_of(metric, range.least),
                                          "at_most", value_of(metric, range.most)));
    }
    return figures;
}

static json_t *seconds_of(uint64_t ns)
{
    return ns == RTO_UNKNOWN ? json_null() : value_of(METRIC_FAILOVER, measure_time(ns));
}

/* Details of `failover` and `item_failover` that no limit can name. */
static json_t *waits_of(const struct outcome *outcome)
{
    const struct failover_figures *failover = &outcome->failover;
    const struct failover_items *items = &failover->items;
    if (failover->writes == 0)
        return json_null();
    uint64_t least_ns = failover->standstill.least.ns, most_ns = failover->standstill.most.ns;
    json_t *bounds = least_ns == most_ns ? json_null()
                                         : json_pack("{so,so}", "at_least", seconds_of(least_ns),
                                                     "at_most", seconds_of(most_ns));
    const struct failover_wait *least = &failover->time.least;
    return json_pack("{so,so,sI,sI,sI,so,so,so}", "longest_standstill",
                     least_ns == most_ns ? seconds_of(most_ns) : json_null(), "standstill_bounds",
                     bounds, "writes_given_up", (json_int_t)failover->unretried, "items",
                     (json_int_t)items->count, "items_never_written", (json_int_t)items->never,
                     "item_median",
                     items->count > items->never ? seconds_of(items->median_ns) : json_null(),
                     "at_least_from", report_mark_json(outcome, least, &least->from), "at_least_to",
                     report_mark_json(outcome, least, &least->to));
}

static json_t *homes_of(const struct outcome *outcome)
{
    if (!outcome->homes.counted)
        return json_null();
    json_t *homes = json_pack("{sb}", "exact", outcome->homes.counts.partial == 0);
#define CLASS(enumerator, name)                                                                    \
    json_object_set_new(                                                                           \
        homes, name, json_integer((json_int_t)measure_home_writes(outcome, HOME_##enumerator)));
    HOME_CLASS_MAP(CLASS)
#undef CLASS
    return homes;
}

static json_t *summary_of(const struct outcome *outcome)
{
    json_t *list = json_array();
    for (enum report_topic topic = 0; topic < REPORT_TOPIC_COUNT; topic++) {
        struct buf text cleanup(buf_deinit) = {0};
        report_sentence(outcome, topic, &text);
        json_array_append_new(list, json_stringn((const char *)text.at, text.len));
    }
    return list;
}

void report_figures(const struct outcome *outcome, struct buf *to)
{
    const struct scenario_cluster *cluster = &outcome->scenario->cluster;
    json_t *regions = json_object(), *bounds = json_object();
    for (uint8_t i = 0; i < cluster->region_count; i = scenario_next_data(cluster, i))
        json_object_set_new(regions, facts_region(outcome, i), figures_of(outcome, i, NULL));
    struct buf headline cleanup(buf_deinit) = {0};
    report_headline(outcome, &headline);
    json_t *figures = figures_of(outcome, SCENARIO_REGION_ALL, bounds);
    bool complete = measure_any_write(outcome) && outcome->direct_writes == 0;
    json_t *findings = outcome_is_program(outcome) ? findings_json(outcome, complete) : json_null();
    const struct failover_wait *most = &outcome->failover.time.most;
    text_document_take(json_pack("{si,ss,so,ss,so,so,so,so,so,so,so,so,so,so*}", "version",
                                 FIGURES_VERSION, "result", facts_exit(outcome->exit), "verdict",
                                 text_json_new(outcome->verdict), "headline", buf_text(&headline),
                                 "summary", summary_of(outcome), "figures", figures, "bounds",
                                 bounds, "failover_from",
                                 report_mark_json(outcome, most, &most->from), "failover_to",
                                 report_mark_json(outcome, most, &most->to), "findings", findings,
                                 "waits", waits_of(outcome), "homes", homes_of(outcome), "regions",
                                 regions, "users", report_users_json(outcome)),
                       to);
}
