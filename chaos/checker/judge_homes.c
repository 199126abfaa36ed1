/* SPDX-License-Identifier: Apache-2.0 */
/* Whether a run says anything about home Regions. Strays and times are judged only by the
 * scenario's limits. */

#include <jansson.h>

#include "chaos/checker/judge.h"
#include "chaos/checker/measure/measure.h"
#include "conflict/base/alloc.h"

uint64_t judge_unwritten_homes(const struct outcome *outcome)
{
    const struct scenario *scenario = outcome->scenario;
    for (uint32_t i = 0; i < outcome->evidence->phase_count && i < scenario->phase_count; i++)
        if (outcome->evidence->phases[i].timed_out && scenario->phases[i].until.homes_written != 0)
            return scenario->phases[i].until.homes_written;
    return 0;
}

/* Says so if one of these homes has a replica of no table with rules. Else the text is empty. */
static const char *missing_replica(struct outcome *outcome, uint64_t homes)
{
    json_t *sets cleanup(json_decrefp) = json_loads(outcome->scenario->homes, 0, NULL);
    const char *name = NULL;
    for (uint32_t i = 0; i < outcome->evidence->table_count; i++) {
        const struct evidence_table *table = &outcome->evidence->tables[i];
        if (json_object_get(sets, table->name) == NULL || table->fate != EVIDENCE_TABLE_KEPT)
            continue;
        name = table->name;
        homes &= ~table->regions;
    }
    if (name == NULL || homes == 0)
        return "";
    return outcome_text(outcome, ": table %s has no replica in %s", name,
                        evidence_regions_text(outcome->evidence, homes, &outcome->arena));
}

bool judge_homes(struct outcome *outcome, struct verdict *ret)
{
    uint64_t unwritten = judge_unwritten_homes(outcome);
    verdict_init(ret);
    if (outcome->scenario->homes == NULL || outcome->evidence->unscripted)
        return false;
    if (!outcome->evidence->homes.counted)
        verdict_worsen(ret, VERDICT_UNKNOWN, "the run ended before the writes were counted");
    else if (unwritten != 0)
        verdict_worsen(ret, VERDICT_UNKNOWN, "the %s wrote nothing that has its home in %s%s%s",
                       outcome_is_program(outcome) ? "program" : "workload",
                       __builtin_popcountll(unwritten) > 1 ? "one of " : "",
                       evidence_regions_text(outcome->evidence, unwritten, &outcome->arena),
                       missing_replica(outcome, unwritten));
    else if (!measure_judged_homes(outcome))
        verdict_worsen(ret, VERDICT_UNKNOWN, "no write was judged: %s",
                       outcome->evidence->homes.counts.partial != 0
                           ? "the counts of some Regions are missing"
                       : measure_home_writes(outcome, HOME_NO_RULE) > 0
                           ? "no rule has fitted, or the homes have no replica"
                           : "no eventual table with home rules was written");
    verdict_conclude(ret, &outcome->history);
    return true;
}
