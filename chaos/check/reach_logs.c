/* SPDX-License-Identifier: Apache-2.0 */
/* A Region numbers its writes without gaps, and the survivors tell how far they know each log. A
 * write is at risk only if its Region later lost its copy of the table. Then the write has arrived
 * if a survivor knows its number. The numbers can mislead in these cases:
 *
 *   case                                                   a known number    an unknown number
 *   a survivor's answer is old, or it has half a snapshot  arrived           unsure
 *   nobody remembers that epoch any more                   unsure            -
 *   a damaged store went on serving                        unsure            never
 *
 * No number is given twice: a store that has lost writes begins a new epoch. */

#include "chaos/check/reach_internal.h"

#include "chaos/history/items.h"
#include "conflict/base/plant.h"

/* So long after a process has stopped, its last bytes may still be read and stored. */
#define ON_THE_WAY_NS UINT64_C(100000000)

struct deaths_since { /* Regions, as bits */
    uint64_t any, damaged, down, disks;
};

uint64_t reach_origin(const struct reach *reach, struct version version)
{
    for (uint32_t i = 0; i < reach->options->region_count; i++)
        if (reach->options->region_ids[i] == version.origin)
            return UINT64_C(1) << i;
    return 0;
}

static uint64_t began_ns(const struct reach *reach, const struct versions_entry *entry)
{
    return entry->maker != VERSIONS_NO_OP ? reach->history->ops[entry->maker].invoke_ns : 0;
}

static const struct remains *remains_of(const struct reach *reach,
                                        const struct versions_entry *entry)
{
    return versions_remains(reach->versions, &reach->versions->items[entry->item]);
}

bool reach_first_death(const struct reach *reach, const struct remains *remains, uint64_t region,
                       uint64_t since_ns, struct reach_death *ret)
{
    *ret = (struct reach_death){.at_ns = UINT64_MAX};
    for (uint32_t i = 0; i < reach->options->death_count; i++) {
        const struct reach_death *death = &reach->options->deaths[i];
        if (region >> death->region & 1 && death->at_ns >= since_ns && death->at_ns < ret->at_ns)
            *ret = *death;
    }
    for (uint32_t i = 0; i < remains->removal_count; i++) {
        const struct remains_removal *removal = &remains->removals[i];
        if (region >> removal->region & 1 && removal->at_ns >= since_ns &&
            removal->at_ns < ret->at_ns)
            *ret = (struct reach_death){.at_ns = removal->at_ns,
                                        .region = removal->region,
                                        .reason = removal->under_way ? REACH_DOWN : REACH_REMOVED};
    }
    return ret->at_ns != UINT64_MAX;
}

static struct deaths_since find_deaths(const struct reach *reach, uint64_t since_ns)
{
    struct deaths_since found = {0};
    for (uint32_t i = 0; i < reach->options->death_count; i++) {
        const struct reach_death *death = &reach->options->deaths[i];
        uint64_t bit = death->at_ns >= since_ns ? UINT64_C(1) << death->region : 0;
        found.any |= bit;
        found.damaged |= death->damaged ? bit : 0;
        found.disks |= death->reason != REACH_DOWN ? bit : 0;
        found.down |= death->reason == REACH_DOWN ? bit : 0;
    }
    return found;
}

static bool are_several(uint64_t regions)
{
    return (regions & (regions - 1)) != 0;
}

static enum reach_arrival former_arrival(const struct remains_log *log, struct version version)
{
    for (uint32_t i = 0; i < log->former_count; i++) {
        const struct version last = log->former[i];
        if (last.origin == version.origin && version_epoch(last.seq) == version_epoch(version.seq))
            return version.seq <= last.seq ? REACH_ARRIVED : REACH_NEVER;
    }
    return REACH_UNSURE;
}

static enum reach_arrival arrival_of(const struct reach *reach, const struct versions_entry *entry)
{
    const struct versions_item *item = &reach->versions->items[entry->item];
    const struct remains *remains = remains_of(reach, entry);
    const struct version version = entry->version;
    const struct deaths_since deaths = find_deaths(reach, began_ns(reach, entry));
    struct reach_death death;
    bool at_risk = reach_first_death(reach, remains, reach_origin(reach, version),
                                     began_ns(reach, entry), &death);
    if (remains->lost)
        return at_risk ? REACH_NEVER : REACH_UNSURE;
    /* A strong write is on two disks before it is acknowledged, and its number is in no vector. */
    if (reach_is_strong(reach, entry))
        return are_several(deaths.any & ~remains->strangers) ? REACH_UNSURE : REACH_ARRIVED;
    if (!at_risk || (planted(PLANT_DELETION_HIDES) && remains->deleted))
        return REACH_ARRIVED;
    if (item->partition >= remains->log_count)
        return REACH_UNSURE;
    const struct remains_log *log = &remains->logs[item->partition];
    if (!vv_knows(&log->known, version.origin, version.seq)) {
        bool stale = remains->heard_ns < death.at_ns;
        return log->partial || stale ? REACH_UNSURE : REACH_NEVER;
    }
    if (deaths.damaged != 0)
        return REACH_UNSURE;
    bool forgotten = vv_in_epoch(&log->known, version.origin, version_epoch(version.seq)) == 0;
    return forgotten ? former_arrival(log, version) : REACH_ARRIVED;
}

/* ---- Where a write lies that no survivor has ---- */

/* Any member of a strong table may have had the write, and two of them did. A member is filled by
 * both others, so its second loss takes no write that the survivors lack. */
static bool find_strong_fate(const struct reach *reach, const struct versions_entry *entry,
                             struct reach_fate *ret)
{
    const struct remains *remains = remains_of(reach, entry);
    const struct deaths_since deaths = find_deaths(reach, began_ns(reach, entry));
    uint64_t lacking = remains->strangers;
    for (uint32_t i = 0; i < reach->options->death_count; i++) {
        const struct reach_death *death = &reach->options->deaths[i];
        if (death->at_ns < began_ns(reach, entry) || lacking >> death->region & 1)
            continue;
        numbers_raise(&ret->until_ns, death->at_ns);
        if (death->reason != REACH_DOWN) {
            ret->last = *death;
            lacking |= UINT64_C(1) << death->region;
        }
    }
    ret->held_by = remains->away | (deaths.down & ~remains->strangers);
    if (ret->held_by != 0)
        ret->last.reason = REACH_DOWN;
    ret->unsure = ret->held_by != 0 ? are_several(deaths.disks & ~remains->strangers)
                                    : reach->versions->items[entry->item].behind;
    return (deaths.any & ~remains->strangers) != 0;
}

enum holding { LACKS, PERHAPS_HOLDS, HOLDS };

/* A Region may have got a write between its last answer and its end. */
static enum holding holding_of(const struct reach *reach, const struct remains_holder *holder,
                               const struct versions_entry *entry)
{
    const struct version version = entry->version;
    uint8_t partition = reach->versions->items[entry->item].partition;
    if (holder->state != REMAINS_WAITING && holder->at_ns < began_ns(reach, entry))
        return LACKS;
    bool knows = partition < holder->log_count &&
                 version.seq <= vv_in_epoch(&holder->logs[partition].known, version.origin,
                                            version_epoch(version.seq));
    return knows ? HOLDS : PERHAPS_HOLDS;
}

/* Whether a Region that may return can have got the write unseen. It has not if it answered without
 * the write after all others that might have sent it had stopped. */
static bool may_lie_unseen(const struct reach *reach, const struct versions_entry *entry,
                           uint64_t sent_until_ns)
{
    const struct remains *remains = remains_of(reach, entry);
    uint8_t partition = reach->versions->items[entry->item].partition;
    for (uint32_t i = 0; i < remains->holder_count; i++) {
        const struct remains_holder *holder = &remains->holders[i];
        if (holder->state < REMAINS_DEAD || holding_of(reach, holder, entry) == LACKS)
            continue;
        if (holder->heard_ns < sent_until_ns + ON_THE_WAY_NS || partition >= holder->log_count ||
            holder->logs[partition].partial)
            return true;
    }
    return false;
}

static void note_holder(const struct remains_holder *holder, struct reach_fate *fate)
{
    enum reach_reason reason = holder->state == REMAINS_LOST ? REACH_DISK : REACH_REMOVED;
    numbers_raise(&fate->until_ns, holder->at_ns);
    if (holder->state >= REMAINS_DEAD)
        fate->held_by |= UINT64_C(1) << holder->region;
    else if (holder->at_ns >= fate->last.at_ns ||
             (reason == REACH_DISK && fate->last.reason == reason))
        fate->last = (struct reach_death){holder->at_ns, holder->region, (uint8_t)reason, false};
}

bool reach_find_fate(const struct reach *reach, const struct versions_entry *entry,
                     struct reach_fate *ret)
{
    const struct remains *remains = remains_of(reach, entry);
    struct reach_death first;
    uint64_t sent_until_ns = 0;
    *ret = (struct reach_fate){0};
    if (reach_is_strong(reach, entry))
        return find_strong_fate(reach, entry, ret);
    if (!reach_first_death(reach, remains, reach_origin(reach, entry->version),
                           began_ns(reach, entry), &first))
        return false;
    *ret = (struct reach_fate){.last = first,
                               .until_ns = first.at_ns,
                               .held_by = (uint64_t)(first.reason == REACH_DOWN) << first.region};
    for (uint32_t i = 0; i < remains->holder_count; i++) {
        const struct remains_holder *holder = &remains->holders[i];
        bool writer = holder->region == first.region && holder->at_ns == first.at_ns;
        enum holding holding = writer ? HOLDS : holding_of(reach, holder, entry);
        if (holding == HOLDS)
            note_holder(holder, ret);
        if (holding != LACKS && holder->state < REMAINS_DEAD)
            numbers_raise(&sent_until_ns, holder->at_ns);
    }
    if (ret->held_by != 0)
        ret->last.reason = REACH_DOWN;
    numbers_raise(&sent_until_ns, ret->until_ns);
    ret->unsure = reach->options->arriving || (ret->held_by == 0 && reach->options->ongoing &&
                                               may_lie_unseen(reach, entry, sent_until_ns));
    return true;
}

void reach_mark_arrivals(struct reach *reach)
{
    for (uint32_t i = 1; i < reach->versions->count; i++)
        reach->marks[i].arrival = (uint8_t)arrival_of(reach, &reach->versions->at[i]);
}
