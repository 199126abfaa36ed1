/* SPDX-License-Identifier: Apache-2.0 */
/* Shows the peak of the writes at risk beside the loss. One kill is one sample, so an RPO threshold
 * below that peak was met by luck. */

#include "chaos/verdict/report/summary.h"

#include "chaos/verdict/judge/measure.h"

static struct range peak_of(const struct outcome *outcome, enum scenario_metric metric,
                            const char *table)
{
    return gaps_widen_table(
        &outcome->gaps, table, metric,
        measure_peak(outcome, &(struct scenario_expect){(uint8_t)metric, .table = table}));
}

void summary_risk(struct summary *summary)
{
    const struct outcome *outcome = summary->outcome;
    const struct range count = peak_of(outcome, METRIC_AT_RISK_COUNT, NULL);
    if (count.least > 0)
        note_add(summary, NOTE_AT_RISK, note_figure(METRIC_AT_RISK_COUNT, count),
                 note_figure(METRIC_AT_RISK_TIME, peak_of(outcome, METRIC_AT_RISK_TIME, NULL)));
    for (uint32_t i = 0; i < outcome->expect_count; i++) {
        const struct scenario_expect *expect = outcome->expects[i].expect;
        enum scenario_metric metric = measure_risk_of_loss(expect->metric);
        if (metric == SCENARIO_METRIC_COUNT || outcome->expects[i].result != THRESHOLD_HOLDS)
            continue;
        const struct range peak = peak_of(outcome, metric, expect->table);
        if (peak.least > outcome->expects[i].range.most &&
            range_compare(peak, expect) == THRESHOLD_BROKEN)
            note_add(summary, NOTE_RPO_BELOW_PEAK, scenario_metric_name(expect->metric),
                     expect->table, note_figure(metric, peak));
    }
}
