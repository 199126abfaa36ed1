/* SPDX-License-Identifier: Apache-2.0 */
/* Shows the peak of the writes at risk beside the loss. One kill is one sample, so an RPO threshold
 * below that peak was met by luck. */

#include "chaos/report/summary/summary.h"

#include "chaos/checker/measure/measure.h"
#include "chaos/history/items.h"

static struct range peak_of(const struct outcome *outcome, enum scenario_metric metric,
                            const char *table)
{
    return gaps_widen_table(
        &outcome->gaps, table, metric,
        measure_peak(outcome, &(struct scenario_expect){(uint8_t)metric, .table = table}));
}

/* Returns how long the links' lag can keep a write from all other Regions. Only the Regions count
 * that had writes at risk. */
static uint64_t longest_lag_ns(const struct outcome *outcome)
{
    const struct scenario_cluster *cluster = &outcome->scenario->cluster;
    uint64_t longest_ns = 0;
    for (uint32_t i = 0; i < outcome->evidence->peak_count; i++) {
        const struct evidence_peak *peak = &outcome->evidence->peaks[i];
        uint64_t least_ns = UINT64_MAX;
        for (uint8_t to = 0; to < cluster->region_count; to = scenario_next_data(cluster, to))
            if (to != peak->region && peak->region < cluster->region_count)
                numbers_lower(&least_ns, 2 * cluster->link[peak->region][to].lag_ns);
        numbers_raise(&longest_ns, peak->count > 0 && least_ns != UINT64_MAX ? least_ns : 0);
    }
    return longest_ns;
}

/* Warns of a met threshold that a worse moment would have broken. No write can be older than the
 * run, so a short run may also hide a long lag. */
static void add_warning(struct summary *summary, const struct outcome_expect *met)
{
    const struct scenario_expect *expect = met->expect;
    const char *name = scenario_metric_name(expect->metric);
    enum scenario_metric metric = expect->metric == METRIC_AT_RISK_TIME
                                      ? METRIC_AT_RISK_TIME
                                      : measure_risk_of_loss(expect->metric);
    if (metric == SCENARIO_METRIC_COUNT)
        return;
    const struct range peak = peak_of(summary->outcome, metric, expect->table);
    uint64_t lag_ns =
        metric == METRIC_AT_RISK_TIME && peak.least > 0 ? longest_lag_ns(summary->outcome) : 0;
    if (peak.least > met->range.most && range_compare(peak, expect) == THRESHOLD_BROKEN)
        note_add(summary, NOTE_RPO_BELOW_PEAK, name, expect->table, note_figure(metric, peak));
    else if ((double)lag_ns > met->range.most && !scenario_expect_holds(expect, (double)lag_ns))
        note_add(summary, NOTE_LAG_UNREACHED, note_duration(lag_ns), name);
}

void summary_risk(struct summary *summary)
{
    const struct outcome *outcome = summary->outcome;
    const struct range count = peak_of(outcome, METRIC_AT_RISK_COUNT, NULL);
    if (count.least > 0)
        note_add(summary, NOTE_AT_RISK, note_figure(METRIC_AT_RISK_COUNT, count),
                 note_figure(METRIC_AT_RISK_TIME, peak_of(outcome, METRIC_AT_RISK_TIME, NULL)));
    for (uint32_t i = 0; i < outcome->expect_count; i++)
        if (outcome->expects[i].result == THRESHOLD_HOLDS)
            add_warning(summary, &outcome->expects[i]);
}
