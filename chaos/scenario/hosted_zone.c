/* SPDX-License-Identifier: Apache-2.0 */
/* The rules are those of "How Amazon Route 53 chooses records when health checking is configured".
 * Aliases lead only to later names, so each recursion here ends. */

#include "chaos/scenario/hosted_zone.h"

#include <string.h>

#include "conflict/base/check.h"

#define each_of_name(record, zone, wanted)                                                         \
    hosted_zone_each_record(record, zone)                                                          \
        if (record->name == (wanted))

#define each_in(record, zone, set)                                                                 \
    hosted_zone_each_record(record, zone)                                                          \
        if ((set)&bit_of(zone, record))

static uint32_t bit_of(const struct hosted_zone *zone, const struct route_record *record)
{
    return UINT32_C(1) << (record - zone->records);
}

static uint32_t records_of(const struct hosted_zone *zone, uint8_t name)
{
    uint32_t set = 0;
    each_of_name(record, zone, name)
        set |= bit_of(zone, record);
    return set;
}

static const struct route_record *first_of(const struct hosted_zone *zone, uint32_t set)
{
    check(set != 0);
    return &zone->records[__builtin_ctz(set)];
}

/* ---- Presets ---- */

struct route_check route_check_of(const struct service_settings *service, uint8_t region)
{
    return (struct route_check){.type = service->health != NULL ? ROUTE_HTTP : ROUTE_TCP,
                                .region = region,
                                .path = service->health != NULL ? service->health : "/",
                                .statuses = "200-399",
                                .interval_ns = service->interval_ns,
                                .timeout_ns = service->timeout_ns,
                                .checkers = service->checkers,
                                .threshold = service->threshold,
                                .healthy_threshold = service->threshold};
}

void hosted_zone_init(struct hosted_zone *zone, const struct service_settings *service)
{
    if (service->zone != NULL) {
        *zone = *service->zone;
        return;
    }
    *zone = (struct hosted_zone){.regions = service->regions};
    for (uint8_t region = 0; region < SERVICE_REGIONS_MAX; region++) {
        if ((service->regions >> region & 1) == 0)
            continue;
        zone->records[zone->record_count++] = (struct route_record){
            .policy = service->policy == SERVICE_MANUAL ? SERVICE_WEIGHTED : service->policy,
            .rank = region,
            .latency = region,
            .weight = 1,
            .region = region,
            .checks = UINT32_C(1) << zone->check_count};
        zone->checks[zone->check_count++] = route_check_of(service, region);
    }
}

bool route_status_passes(const char *statuses, int status)
{
    bool passes = false;
    for (const char *at = statuses;; at++) {
        uint64_t low, high;
        if (!decimal_decode(bytes_make(at, strnlen(at, 3)), 3, &low) || low < 100)
            return false;
        at += 3;
        high = low;
        if (*at == '-' && decimal_decode(bytes_make(at + 1, strnlen(at + 1, 3)), 3, &high) &&
            high >= low)
            at += 4;
        passes |= status >= (int)low && status <= (int)high;
        if (*at != ',')
            return *at == 0 && passes;
    }
}

/* ---- Health ---- */

const struct route_check *hosted_zone_control(const struct hosted_zone *zone, uint8_t region)
{
    hosted_zone_each_check(each, zone)
        if (each->type == ROUTE_CONTROL && each->region == region)
            return each;
    return NULL;
}

static uint32_t find_healthy_checks(const struct hosted_zone *zone, uint32_t passing, uint8_t on)
{
    uint32_t healthy = 0;
    hosted_zone_each_check(each, zone) {
        bool is = each->type != ROUTE_FAILING && passing & route_check_bit(zone, each);
        if (each->type == ROUTE_CONTROL)
            is = (on >> each->region & 1) != each->reversed;
        if (each->type == ROUTE_CALCULATED)
            is = (uint64_t)__builtin_popcount(healthy & each->children) >= each->healthy_children;
        healthy |= (is || each->disabled) != each->inverted ? route_check_bit(zone, each) : 0;
    }
    return healthy;
}

/* Returns the records whose own checks are healthy. A Region without a control in the zone can be
 * switched off too, by `tidemark route`. */
static uint32_t find_checked(const struct hosted_zone *zone, uint32_t passing, uint8_t on)
{
    const uint32_t checks = find_healthy_checks(zone, passing, on);
    uint32_t set = 0;
    hosted_zone_each_record(record, zone)
        if ((record->checks & ~checks) == 0 &&
            (record->region == ROUTE_NONE || on >> record->region & 1 ||
             hosted_zone_control(zone, record->region) != NULL))
            set |= bit_of(zone, record);
    return set;
}

static uint32_t find_healthy_records(const struct hosted_zone *zone, uint32_t checked)
{
    for (int name = zone->record_count - 1; name >= 0; name--)
        each_of_name(record, zone, name) {
            if (record->evaluates && (checked & records_of(zone, record->alias)) == 0)
                checked &= ~bit_of(zone, record);
        }
    return checked;
}

/* Returns the Regions that the name leads to by these records. */
static uint8_t find_regions(const struct hosted_zone *zone, uint32_t records, uint8_t name)
{
    uint8_t of_name[ROUTE_RECORDS_MAX] = {0};
    for (int later = zone->record_count - 1; later >= name; later--)
        each_in(record, zone, records) {
            if (record->name == later)
                of_name[later] |= record->region != ROUTE_NONE ? (uint8_t)(1u << record->region)
                                                               : of_name[record->alias];
        }
    return of_name[name];
}

uint8_t hosted_zone_regions_of(const struct hosted_zone *zone, const struct route_record *record)
{
    return record->region != ROUTE_NONE ? (uint8_t)(1u << record->region)
                                        : find_regions(zone, UINT32_MAX, record->alias);
}

uint8_t hosted_zone_healthy(const struct hosted_zone *zone, uint32_t passing, uint8_t on)
{
    uint8_t healthy = zone->regions & (uint8_t)~find_regions(zone, UINT32_MAX, 0);
    for (uint8_t bit = 1; bit != 0; bit = (uint8_t)(bit << 1))
        if (zone->regions & bit)
            healthy |= find_regions(zone, find_checked(zone, passing, on | bit), 0) & bit;
    return healthy;
}

/* ---- Answers ---- */

/* If no record of the name is healthy, all count as healthy. */
static uint32_t choose(const struct hosted_zone *zone, uint32_t healthy, uint8_t name)
{
    const uint32_t all = records_of(zone, name), set = (all & healthy) != 0 ? all & healthy : all;
    const struct route_record *best = first_of(zone, set);
    uint32_t weighty = 0;
    each_in(record, zone, set) {
        best = record->rank < best->rank ? record : best;
        weighty |= record->weight > 0 ? bit_of(zone, record) : 0;
    }
    return best->policy == SERVICE_FAILOVER                   ? bit_of(zone, best)
           : best->policy == SERVICE_WEIGHTED && weighty != 0 ? weighty
                                                              : set;
}

uint32_t hosted_zone_answer(const struct hosted_zone *zone, uint32_t passing, uint8_t on)
{
    const uint32_t healthy = find_healthy_records(zone, find_checked(zone, passing, on));
    uint32_t answer = 0, names = 1;
    for (uint8_t name = 0; name < zone->record_count; name++) {
        const uint32_t chosen = names >> name & 1 ? choose(zone, healthy, name) : 0;
        each_in(record, zone, chosen)
            names |= record->region == ROUTE_NONE ? UINT32_C(1) << record->alias : 0;
        answer |= chosen;
    }
    return answer;
}

uint8_t hosted_zone_primary(const struct hosted_zone *zone)
{
    for (uint8_t name = 0;;) {
        const uint32_t set = choose(zone, UINT32_MAX, name);
        const struct route_record *best = first_of(zone, set);
        uint32_t ties = 0;
        each_in(record, zone, set)
            best = record->weight > best->weight ? record : best;
        each_in(record, zone, set)
            ties += record->weight == best->weight;
        if (ties > 1 || best->region != ROUTE_NONE)
            return ties > 1 ? ROUTE_NONE : best->region;
        name = best->alias;
    }
}

/* ---- Users ---- */

static uint64_t common_divisor(uint64_t a, uint64_t b)
{
    return b == 0 ? a : common_divisor(b, a % b);
}

/* Returns the sum of the weights in the set, in multiples of their greatest common divisor. That
 * is 0 if all weights are, and such records are equal. */
static uint64_t count_lots(const struct hosted_zone *zone, uint32_t set, uint64_t *ret_unit)
{
    uint64_t sum = 0;
    *ret_unit = 0;
    each_in(record, zone, set) {
        sum += record->weight;
        *ret_unit = common_divisor(record->weight, *ret_unit);
    }
    return *ret_unit > 0 ? sum / *ret_unit : (uint64_t)__builtin_popcount(set);
}

/* The first users take one record each, so that a test's few users meet even the lightest. The
 * others take strides through the remaining lots, and so soon show the weights. */
static const struct route_record *pick_weighted(const struct hosted_zone *zone, uint32_t set,
                                                uint64_t *user)
{
    const uint64_t count = (uint64_t)__builtin_popcount(set);
    uint64_t unit, lots = count_lots(zone, set, &unit), lot = *user % lots;
    const bool is_first = lot < count;
    if (!is_first) {
        uint64_t stride = (lots - count) * 382 / 1000 + 1;
        while (common_divisor(lots - count, stride) != 1)
            stride--;
        lot = (lot - count) * stride % (lots - count);
    }
    *user /= count; /* or a later name would spread them in step with this one */
    each_in(record, zone, set) {
        const uint64_t own = is_first ? 1 : record->weight / unit - 1;
        if (lot < own)
            return record;
        lot -= own;
    }
    check_unreachable();
}

/* The nearest Region is the home, or else the next one of the cluster. */
static const struct route_record *pick_nearest(const struct hosted_zone *zone, uint32_t set,
                                               uint8_t home)
{
    const struct route_record *best = first_of(zone, set);
    each_in(record, zone, set)
        best = (uint8_t)(record->latency - home) < (uint8_t)(best->latency - home) ? record : best;
    return best;
}

uint8_t hosted_zone_pick(const struct hosted_zone *zone, uint32_t answer, uint64_t user,
                         uint8_t home)
{
    const uint64_t homes = (uint64_t)__builtin_popcount(zone->regions);
    for (uint8_t name = 0;;) {
        const uint32_t set = answer & records_of(zone, name);
        const struct route_record *record = first_of(zone, set);
        if (record->policy == SERVICE_NEAREST && home == ROUTE_NONE) {
            unsigned regions = zone->regions;
            for (uint64_t skip = user % homes; skip > 0; skip--)
                regions &= regions - 1;
            home = (uint8_t)__builtin_ctz(regions);
            user /= homes;
        }
        if (record->policy == SERVICE_NEAREST)
            record = pick_nearest(zone, set, home);
        else if (record->policy == SERVICE_WEIGHTED)
            record = pick_weighted(zone, set, &user);
        if (record->region != ROUTE_NONE)
            return record->region;
        name = record->alias;
    }
}

static double share_from(const struct hosted_zone *zone, uint32_t answer, uint8_t home,
                         uint8_t region)
{
    double of_name[ROUTE_RECORDS_MAX] = {1}, share = 0;
    for (uint8_t name = 0; name < zone->record_count; name++) {
        uint32_t set = answer & records_of(zone, name);
        if (set != 0 && first_of(zone, set)->policy == SERVICE_NEAREST)
            set = bit_of(zone, pick_nearest(zone, set, home));
        uint64_t unit, lots = count_lots(zone, set, &unit);
        each_in(record, zone, set) {
            double own = of_name[name] * (unit > 0 ? (double)record->weight / (double)unit : 1);
            if (record->region == ROUTE_NONE)
                of_name[record->alias] += own / (double)lots;
            else if (record->region == region)
                share += own / (double)lots;
        }
    }
    return share;
}

double hosted_zone_share(const struct hosted_zone *zone, uint32_t answer, uint8_t region)
{
    double sum = 0;
    for (uint8_t home = 0; home < SERVICE_REGIONS_MAX; home++)
        sum += zone->regions >> home & 1 ? share_from(zone, answer, home, region) : 0;
    return sum / __builtin_popcount(zone->regions);
}

/* ---- Times ---- */

/* An alarm keeps its state for two more periods after its data have ceased. */
static uint64_t silence_ns(const struct route_alarm *alarm)
{
    return (alarm->periods + 3) * alarm->period_ns;
}

uint64_t hosted_zone_detection_ns(const struct hosted_zone *zone)
{
    uint64_t longest_ns = 0;
    hosted_zone_each_check(each, zone) {
        const uint64_t ns = each->type == ROUTE_ALARM ? silence_ns(&each->alarm)
                            : each->type < ROUTE_FAILING
                                ? each->threshold * each->interval_ns + each->timeout_ns
                                : 0;
        longest_ns = ns > longest_ns ? ns : longest_ns;
    }
    return longest_ns;
}

uint64_t hosted_zone_relapse_ns(const struct hosted_zone *zone)
{
    uint64_t longest_ns = 0;
    hosted_zone_each_check(each, zone) {
        const struct route_alarm *alarm = &each->alarm;
        uint64_t ns = 0;
        if (route_check_asks(each) && each->region == ROUTE_NONE)
            ns = each->healthy_threshold * each->interval_ns;
        else if (each->type == ROUTE_ALARM && strcmp(alarm->missing, "breaching") != 0 &&
                 (alarm->without_data == ROUTE_TURNS_HEALTHY ||
                  strcmp(alarm->missing, "notBreaching") == 0))
            ns = alarm->periods * alarm->period_ns;
        longest_ns = ns > longest_ns ? ns : longest_ns;
    }
    return longest_ns;
}
