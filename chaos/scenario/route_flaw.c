/* SPDX-License-Identifier: Apache-2.0 */
/* Plays the failure of one Region on a hosted zone, and finds the record or check that keeps its
 * users there. This only names a cause: the verdict comes from what the users have met. */

#include "chaos/scenario/hosted_zone.h"

/* Returns the checks of the record, with their children. */
static uint32_t checks_of(const struct hosted_zone *zone, const struct route_record *record)
{
    uint32_t set = record->checks;
    for (int i = zone->check_count - 1; i >= 0; i--)
        set |= set >> i & 1 ? zone->checks[i].children : 0;
    return set;
}

static bool leads_only_to(const struct hosted_zone *zone, const struct route_record *record,
                          uint8_t region)
{
    return hosted_zone_regions_of(zone, record) == 1u << region;
}

static bool is_shared(const struct route_check *check)
{
    return route_check_asks(check) && check->region == ROUTE_NONE;
}

static uint32_t find_passing(const struct hosted_zone *zone, uint8_t lost, bool is_dead)
{
    uint32_t passing = 0;
    hosted_zone_each_check(each, zone)
        if ((each->region != lost && !is_shared(each)) || (each->type == ROUTE_GATEWAY && !is_dead))
            passing |= route_check_bit(zone, each);
    return passing;
}

/* Why a check of the lost Region's record has stayed healthy. Children come before their parent. */
static enum route_flaw_kind blame_healthy(const struct route_check *check, uint8_t lost)
{
    if (check->disabled)
        return ROUTE_FLAW_DISABLED;
    if (check->type == ROUTE_CONTROL)
        return ROUTE_FLAW_CONTROL;
    if (check->inverted)
        return ROUTE_FLAW_INVERTED;
    if (check->type == ROUTE_GATEWAY)
        return ROUTE_FLAW_GATEWAY;
    if (check->type == ROUTE_CALCULATED)
        return ROUTE_FLAW_CALCULATED;
    return check->region != lost && !is_shared(check) ? ROUTE_FLAW_WRONG_TARGET : ROUTE_SOUND;
}

/* Why a check of another Region's record has failed too. */
static enum route_flaw_kind blame_unhealthy(const struct route_check *check, bool of_lost_too,
                                            uint8_t lost, uint8_t on)
{
    if (check->type == ROUTE_CONTROL && (on >> check->region & 1) == 0)
        return check->region == lost ? ROUTE_FLAW_SAME_CHECK : ROUTE_FLAW_CONTROL;
    if (check->type == ROUTE_CONTROL || check->disabled)
        return ROUTE_SOUND;
    if (check->region == lost)
        return of_lost_too ? ROUTE_FLAW_SAME_CHECK : ROUTE_FLAW_WRONG_TARGET;
    return check->inverted ? ROUTE_FLAW_INVERTED : ROUTE_SOUND;
}

#define each_check_of(each, zone, record)                                                          \
    hosted_zone_each_check(each, zone)                                                             \
        if (checks_of(zone, record) & route_check_bit(zone, each))

static struct route_flaw find_in_lost(const struct hosted_zone *zone, uint32_t answer, uint8_t lost)
{
    struct route_flaw flaw = {ROUTE_FLAW_UNCHECKED, NULL, NULL};
    hosted_zone_each_record(record, zone) {
        if (!leads_only_to(zone, record, lost) || (answer >> (record - zone->records) & 1) == 0)
            continue;
        flaw.record = flaw.record != NULL && flaw.record->region == lost ? flaw.record : record;
        each_check_of(each, zone, record) {
            if (blame_healthy(each, lost) != ROUTE_SOUND)
                return (struct route_flaw){blame_healthy(each, lost), record, each};
        }
    }
    return flaw;
}

static struct route_flaw find_in_others(const struct hosted_zone *zone, uint8_t lost, uint8_t on)
{
    uint32_t of_lost = 0;
    hosted_zone_each_record(record, zone)
        of_lost |= leads_only_to(zone, record, lost) ? checks_of(zone, record) : 0;
    hosted_zone_each_record(record, zone) {
        if (leads_only_to(zone, record, lost))
            continue;
        each_check_of(each, zone, record) {
            const enum route_flaw_kind kind =
                blame_unhealthy(each, of_lost & route_check_bit(zone, each), lost, on);
            if (kind != ROUTE_SOUND)
                return (struct route_flaw){kind, record, each};
        }
    }
    return (struct route_flaw){ROUTE_SOUND, NULL, NULL};
}

static struct route_flaw find_blind_alias(const struct hosted_zone *zone, uint8_t lost)
{
    hosted_zone_each_record(record, zone)
        if (record->region == ROUTE_NONE && !record->evaluates && leads_only_to(zone, record, lost))
            return (struct route_flaw){ROUTE_FLAW_ALIAS, record, NULL};
    return (struct route_flaw){ROUTE_SOUND, NULL, NULL};
}

struct route_flaw route_flaw_find(const struct hosted_zone *zone, uint8_t lost, bool is_dead,
                                  uint8_t on)
{
    const uint32_t passing = find_passing(zone, lost, is_dead);
    uint8_t regions = 0;
    hosted_zone_each_record(record, zone)
        regions |= hosted_zone_regions_of(zone, record);
    const struct route_record *last = zone->records;
    hosted_zone_each_record(record, zone)
        last = record->name == 0 ? record : last;
    if (regions == 1u << lost)
        return (struct route_flaw){
            last > zone->records ? ROUTE_FLAW_SAME_REGION : ROUTE_FLAW_ONE_REGION, last, NULL};
    hosted_zone_each_record(record, zone)
        each_check_of(each, zone, record) {
            if (each->type == ROUTE_FAILING)
                return (struct route_flaw){ROUTE_FLAW_NEVER_PASSES, record, each};
            if (is_shared(each) && !each->disabled)
                return (struct route_flaw){ROUTE_FLAW_SHARED_NAME, record, each};
        }
    const uint32_t answer = hosted_zone_answer(zone, passing, on);
    if (hosted_zone_share(zone, answer, lost) == 0)
        return (struct route_flaw){ROUTE_SOUND, NULL, NULL};
    if ((on & hosted_zone_healthy(zone, passing, on)) >> lost & 1)
        return find_in_lost(zone, answer, lost);
    const struct route_flaw flaw = find_in_others(zone, lost, on);
    return flaw.kind != ROUTE_SOUND ? flaw : find_blind_alias(zone, lost);
}

struct route_flaw route_flaw_find_lenient(const struct hosted_zone *zone, uint8_t region)
{
    hosted_zone_each_record(record, zone)
        each_check_of(each, zone, record) {
            if (leads_only_to(zone, record, region) &&
                each->healthy_children < (uint64_t)__builtin_popcount(each->children))
                return (struct route_flaw){ROUTE_FLAW_CALCULATED, record, each};
        }
    return (struct route_flaw){ROUTE_SOUND, NULL, NULL};
}

const struct route_check *route_flaw_find_alarm(const struct hosted_zone *zone, uint8_t region)
{
    hosted_zone_each_check(each, zone)
        if (each->type == ROUTE_ALARM && each->region == region)
            return each;
    return NULL;
}
