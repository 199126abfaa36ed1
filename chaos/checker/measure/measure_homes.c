/* SPDX-License-Identifier: Apache-2.0 */
/* The figures of home Regions, from the counts that the run has read at its end. */

#include "chaos/checker/measure/measure.h"

bool measure_has_home_rules(const struct outcome *outcome)
{
    return scenario_never_measured(outcome->scenario, METRIC_FAILBACK) == NULL;
}

void measure_homes(struct outcome *outcome)
{
    const struct evidence_homes *homes = &outcome->evidence->homes;
    outcome->home_times =
        arena_array(&outcome->arena, struct takeover_times, homes->outage_count + 1);
    for (uint32_t i = 0; i < homes->outage_count; i++)
        outcome->home_times[i] =
            takeover_measure(&homes->counts, &homes->outages[i], &outcome->history);
}

uint64_t measure_home_writes(const struct outcome *outcome, enum home_class class)
{
    const struct evidence_homes *homes = &outcome->evidence->homes;
    uint64_t count = 0;
    for (uint32_t i = 0; i < homes->counts.tally_count; i++)
        if (homes->counts.tallies[i].class == class)
            count += homes->counts.tallies[i].count;
    /* The rows of strays outlive the counts of a lost Region, as the other Regions have copies. */
    return class == HOME_STRAY && homes->stray_count > count ? homes->stray_count : count;
}

bool measure_judged_homes(const struct outcome *outcome)
{
    for (enum home_class kind = 0; kind < HOME_CLASS_COUNT; kind++)
        if (kind != HOME_NO_RULE && measure_home_writes(outcome, kind) > 0)
            return true;
    return false;
}

struct range measure_of_strays(const struct outcome *outcome)
{
    double count = (double)measure_home_writes(outcome, HOME_STRAY);
    return measure_judged_homes(outcome) ? range_between(count, count, RANGE_HOMES)
                                         : range_unknown(RANGE_HOMES);
}
