/* SPDX-License-Identifier: Apache-2.0 */
/* Counts the writes that were missing elsewhere while their Region was dead. */

#include "chaos/checker/lost_writes/lost_by_version.h"

bool delayed_precedes(const struct history *history, const struct downtime *down,
                      const struct versions_entry *write)
{
    /* The harness learns of each end of the outage a moment late, so the new process may answer
     * before back_ns. No process answers in the middle. */
    return write->acked != VERSIONS_NO_OP && write->version.origin == down->region &&
           history->ops[write->acked].return_ns < down->down_ns / 2 + down->back_ns / 2;
}

enum delay delayed_find(const struct versions *versions, const struct downtime *down,
                        const struct versions_entry *write)
{
    const struct versions_item *item = &versions->items[write->item];
    const struct final_state *final = versions_final_state(versions, item);
    for (uint32_t i = 0; i < final->absence_count; i++) {
        const struct final_absence *absence = &final->absences[i];
        if (absence->region != down->region || absence->since_ns > down->down_ns ||
            absence->since_ns < down->earlier_ns)
            continue;
        if (absence->unheard || item->partition >= absence->log_count)
            return DELAY_UNKNOWN;
        return vv_knows(&absence->others_knew[item->partition], down->region, write->version.seq)
                   ? DELAY_NONE
                   : DELAY_CERTAIN;
    }
    /* The process that died no longer had the table, or had not reported it yet. */
    return final->deleted || final->removal_count > 0 ? DELAY_NONE : DELAY_UNKNOWN;
}

static enum delay delay_of(const struct history *history, const struct downtime *down,
                           const struct versions_entry *write)
{
    return write->mode == VERSIONS_EVENTUAL && delayed_precedes(history, down, write)
               ? delayed_find(history->versions, down, write)
               : DELAY_NONE;
}

struct delayed_writes delayed_count(const struct history *history,
                                    const struct missing_writes *losses, uint16_t region,
                                    uint64_t down_ns, uint64_t back_ns)
{
    const struct versions *versions = history->versions;
    const struct downtime down = {region, down_ns, .back_ns = back_ns};
    struct delayed_writes delayed = {0};
    for (uint32_t i = 1; i < versions->count; i++) {
        enum delay delay = delay_of(history, &down, &versions->at[i]);
        delayed.count += delay == DELAY_CERTAIN;
        delayed.unknown += delay == DELAY_UNKNOWN;
    }
    for (uint32_t i = 0; i < losses->count; i++) {
        const struct missing_write *loss = &losses->at[i];
        uint32_t write = versions_find(versions, history->ops[loss->op].key, loss->version);
        delayed.overwritten += loss->reason == MISSING_OVERWRITTEN && !loss->doubtful &&
                               write != 0 &&
                               delay_of(history, &down, &versions->at[write]) == DELAY_CERTAIN;
    }
    return delayed;
}
