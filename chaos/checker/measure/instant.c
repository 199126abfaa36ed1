/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/checker/measure/instant.h"

#include "chaos/checker/measure/measure.h"

static bool has_instant_link(const struct scenario_cluster *cluster)
{
    for (uint8_t from = 0; from < cluster->region_count; from++)
        for (uint8_t to = 0; to < cluster->region_count; to++)
            if (from != to && scenario_has_data(cluster, from) && scenario_has_data(cluster, to) &&
                cluster->link[from][to].lag_ns == 0 && !cluster->link[from][to].has_lag)
                return true;
    return false;
}

/* Whether the evidence shows that no write to this table, or to any if NULL, was eventual. */
static bool is_free_of_lag(const struct outcome *outcome, const char *name)
{
    const struct versions *versions = outcome->versions;
    if (versions == NULL)
        return outcome->scenario->cluster.mode == SCENARIO_STRONG;
    unsigned modes = 0;
    for (uint32_t i = 0; i < versions->table_count; i++) {
        const struct versions_table *table = &versions->tables[i];
        if (!outcome->tables[table->name].written ||
            (name != NULL && strcmp(name, versions->names[table->name].text) != 0))
            continue;
        /* Only the journal gives a table its modes, and writes may have bypassed it. */
        modes |= table->modes != 0          ? table->modes
                 : table->final.ever_strong ? VERSIONS_STRONG
                                            : VERSIONS_EVENTUAL;
    }
    return modes != 0 && (modes & VERSIONS_EVENTUAL) == 0;
}

enum threshold_result instant_compare(const struct outcome *outcome, struct range range,
                                      const struct scenario_expect *threshold)
{
    enum threshold_result result = range_compare(range, threshold);
    bool is_age = threshold->metric == METRIC_AT_RISK_TIME ||
                  measure_risk_of_loss(threshold->metric) == METRIC_AT_RISK_TIME;
    if (result != THRESHOLD_HOLDS || !is_age || !has_instant_link(&outcome->scenario->cluster) ||
        is_free_of_lag(outcome, threshold->table))
        return result;
    range.most += INSTANT_MARGIN_NS;
    return range_compare(range, threshold);
}
