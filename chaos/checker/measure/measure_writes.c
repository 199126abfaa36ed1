/* SPDX-License-Identifier: Apache-2.0 */
/* Finds whether a program has written anything, and whether the journal has seen it. */

#include "chaos/checker/measure/measure.h"

bool measure_only_reads(const struct outcome *outcome)
{
    const struct journal_tally *tally = &outcome->evidence->tally;
    if (!outcome_has_operations(outcome) || tally->good == 0 || measure_may_have_written(outcome) ||
        tally->doubtful + tally->mistakes + tally->left_out > 0)
        return false;
    for (uint32_t i = 0; i < outcome->history.count; i++)
        if (failover_is_write(&outcome->history.ops[i]))
            return false;
    return true;
}

/* Whether no threshold on `writes` forbids 0, and there is one unless the operations only read. */
static bool allows_no_write(const struct outcome *outcome)
{
    const struct scenario *scenario = outcome->scenario;
    bool limited = measure_only_reads(outcome);
    for (uint32_t i = 0; i < scenario->expect.count; i++) {
        const struct scenario_expect *expect = &scenario->expect.at[i];
        if (expect->metric == METRIC_WRITES && !scenario_expect_holds(expect, 0))
            return false;
        limited |= expect->metric == METRIC_WRITES;
    }
    return limited;
}

bool measure_saw_no_write(const struct outcome *outcome)
{
    const struct evidence *evidence = outcome->evidence;
    const struct journal_tally *tally = &evidence->tally;
    if (!outcome_is_program(outcome) || tally->promised > 0 ||
        (evidence->ongoing && evidence->direct_writes > 0))
        return false;
    bool all_refused = tally->requests > 0 && tally->good == 0;
    return !evidence->has_journal || all_refused || !allows_no_write(outcome);
}

/* Strong tables have no log numbers, but their items are evidence too. After a load, neither
 * tells who wrote. */
static bool regions_took_writes(const struct outcome *outcome)
{
    const struct evidence *evidence = outcome->evidence;
    if (evidence_has_loaded_items(evidence))
        return evidence->direct_writes > 0;
    for (uint32_t i = 0; i < evidence->scan_count; i++)
        if (evidence->scans[i].count > 0)
            return true;
    return evidence->omitted.items > 0 || evidence->logged_writes > 0 ||
           (evidence->region_rpo_count > 0 && evidence->region_rpo_count != UINT64_MAX);
}

bool measure_bypassed_door(const struct outcome *outcome)
{
    const struct journal_tally *tally = &outcome->evidence->tally;
    return tally->doubtful == 0 && tally->left_out == 0 && regions_took_writes(outcome);
}

bool measure_may_have_written(const struct outcome *outcome)
{
    const struct evidence *evidence = outcome->evidence;
    return evidence->tally.promised > 0 || !evidence->has_journal || evidence->tally.has_gap ||
           evidence->direct_writes > 0 || measure_bypassed_door(outcome);
}
