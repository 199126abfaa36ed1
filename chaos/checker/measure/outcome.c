/* SPDX-License-Identifier: Apache-2.0 */
/* The memory of an outcome, and its texts. judge.c fills it. */

#include "chaos/checker/measure/outcome.h"

#include <stdarg.h>
#include <stdio.h>

#include "conflict/base/check.h"

void outcome_init(struct outcome *outcome, const struct evidence *evidence)
{
    *outcome = (struct outcome){.evidence = evidence,
                                .scenario = evidence->scenario,
                                .history = evidence->history,
                                .doubtful_hits = evidence->tally.hits.doubtful,
                                .weak_order = range_unknown(RANGE_NOTHING_TO_MEASURE),
                                .verdict = ""};
    if (evidence->versions == NULL)
        return;
    outcome->history.versions = outcome->versions = arena_new(&outcome->arena, struct versions);
    versions_fork(evidence->versions, outcome->versions);
}

void outcome_deinit(struct outcome *outcome)
{
    for (uint32_t i = 0; i < outcome->check_count; i++)
        verdict_deinit(&outcome->checks[i].verdict);
    json_decref(outcome->notes);
    json_decref(outcome->table_rows);
    rpo_losses_deinit(&outcome->losses);
    rto_table_deinit(&outcome->rto);
    staleness_table_deinit(&outcome->staleness);
    chain_forks_deinit(&outcome->forks);
    if (outcome->versions != NULL)
        versions_fork_deinit(outcome->versions);
    arena_deinit(&outcome->arena);
    *outcome = (struct outcome){0};
}

const char *outcome_text(struct outcome *outcome, const char *format, ...)
{
    char text[1024];
    va_list arguments;
    va_start(arguments, format);
    check(vsnprintf(text, sizeof(text), format, arguments) >= 0);
    va_end(arguments);
    return bytes_copy_text(&outcome->arena, bytes_text(text));
}

bool outcome_has_table_threshold(const struct outcome *outcome, enum scenario_metric metric,
                                 const char *table)
{
    for (uint32_t i = 0; i < outcome->scenario->expect.count; i++) {
        const struct scenario_expect *expect = &outcome->scenario->expect.at[i];
        if (expect->metric == metric &&
            (expect->table == NULL || (table != NULL && strcmp(table, expect->table) == 0)))
            return true;
    }
    return false;
}
