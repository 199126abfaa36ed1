/* SPDX-License-Identifier: Apache-2.0 */
/* `failed_over`. The journal shows what the program did with each table during an outage. This file
 * adds what the journal cannot show: the homes of the items, and the users of a dead instance. The
 * measurement is never false, because the program might have failed over in a longer outage. */

#include <string.h>

#include "chaos/verdict/history/items.h"
#include "chaos/verdict/judge/measure.h"

/* Whether the table has items of the stopped home, and none was written elsewhere meanwhile. */
static bool has_home_stayed(const struct takeover_counts *counts, const char *table,
                            const struct failover_outage *outage)
{
    bool is_home = false;
    for (uint32_t i = 0; i < counts->tally_count; i++) {
        const struct takeover_tally *tally = &counts->tallies[i];
        if (tally->class == HOME_NO_RULE || strcmp(tally->table, table) != 0)
            continue;
        is_home |= tally->home == outage->region;
        if ((tally->home == outage->region || tally->move != 0) &&
            tally->region != outage->region && tally->class != HOME_FORWARDED &&
            tally->first_ns < outage->to_ns && tally->last_ns >= outage->from_ns)
            return false;
    }
    return is_home;
}

/* Whether users had errors in the stopped Region during the outage's last second. */
static bool have_users_stayed(const struct user_log *log, const struct failover_outage *outage)
{
    uint64_t asked_ns = 0, bad_ns = 0;
    uint32_t end = 0; /* of the rows that were over a second after the outage */
    for (uint32_t high = log->count; end < high;) {
        uint32_t middle = end + (high - end) / 2;
        if (failover_is_pause(outage->to_ns, log->rows[middle].to_ns))
            high = middle;
        else
            end = middle + 1;
    }
    while (end > 0 && log->rows[end - 1].to_ns > outage->from_ns) {
        const struct user_row *row = &log->rows[--end];
        if (user_is_request(row->kind))
            numbers_raise(&asked_ns, row->to_ns);
        if (user_is_bad(row->kind) && row->region == outage->region && row->from_ns < outage->to_ns)
            numbers_raise(&bad_ns, row->to_ns);
    }
    numbers_lower(&asked_ns, outage->to_ns);
    return bad_ns > outage->from_ns && !failover_is_pause(bad_ns, asked_ns);
}

bool measure_waits_on_purpose(const struct outcome *outcome, const char *table)
{
    const struct scenario_workload *workload = &outcome->scenario->workload;
    for (uint32_t i = 0; i < workload->no_failover.count; i++)
        if (strcmp(workload->no_failover.at[i], table) == 0)
            return true;
    return false;
}

static void keep_worst(struct failover_outage *worst, struct failover_outage outage)
{
    if (outage.conduct > worst->conduct)
        *worst = outage;
}

void measure_note_outage(void *context, struct failover_outage outage)
{
    struct outcome *outcome = context;
    if (outage.table == 0) {
        if (have_users_stayed(&outcome->user_log, &outage))
            outage.conduct = FAILOVER_USERS_STAYED;
        keep_worst(&outcome->worst_outage, outage);
        return;
    }
    const char *table = outcome->versions->names[outage.table].text;
    if (outage.conduct == FAILOVER_MOVED && outage.left_behind &&
        has_home_stayed(&outcome->evidence->homes.counts, table, &outage))
        outage.conduct = FAILOVER_HOME_STAYED;
    keep_worst(&outcome->tables[outage.table].worst_outage, outage);
    if (!measure_waits_on_purpose(outcome, table))
        keep_worst(&outcome->worst_outage, outage);
}

const struct failover_outage *measure_worst_outage(const struct outcome *outcome, const char *table)
{
    return table == NULL ? &outcome->worst_outage
                         : &measure_find_table(outcome, table)->worst_outage;
}

/* Whether a table that seems untried may have been tried at a DAX cluster that was down. */
static bool may_have_tried_unseen(const struct outcome *outcome)
{
    for (uint32_t i = 1; i < outcome->table_count; i++)
        if (outcome->tables[i].written &&
            outcome->tables[i].worst_outage.conduct == FAILOVER_UNTRIED &&
            !measure_waits_on_purpose(outcome, outcome->versions->names[i].text))
            return gaps_find(&outcome->gaps, GAP_CALLS_UNSEEN) != NULL;
    return false;
}

struct range measure_of_failed_over(const struct outcome *outcome,
                                    const struct scenario_expect *expect)
{
    if (expect->table == NULL && may_have_tried_unseen(outcome))
        return range_unknown(RANGE_OUTAGE);
    return measure_worst_outage(outcome, expect->table)->conduct == FAILOVER_MOVED
               ? range_exact(1)
               : range_unknown(RANGE_OUTAGE);
}
