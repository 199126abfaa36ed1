/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REGION_ROUTER_INTERNAL_H
#define REGION_ROUTER_INTERNAL_H

/* The state that router.c and router_zones.c share. Each range prefers one zone, and is led by the
 * first running zone from there on. So all ranges that prefer the same zone have the same leader,
 * and three leases serve any number of ranges. */

#include "region/core/router.h"
#include "region/state/range.h"

/* What the latest stop of one part has done. */
struct zone_stop {
    enum { STOP_NONE, STOP_SEEN, STOP_BEFORE_START } origin;
    uint32_t table_count, range_count, led_count; /* at the stop */
    char table_name[TABLE_NAME_MAX + 1];          /* of one of them */
    uint64_t leaderless_ns, quorumless_ns;        /* up to zones.counted_ns */
    uint64_t waited, unprocessed, refused;
};

struct zones {
    struct zone_lease {
        uint32_t holder; /* a stopped zone, as a set; 0: no lease is waited for */
        uint64_t end_ns;
    } leases[ZONE_COUNT]; /* by the preferred zone */
    bool log_replica;
    struct list waiters; /* oldest first */
    uint32_t waiter_count;
    uint32_t counted_holders; /* of the request that is being planned again */
    struct zone_stop stops[ZONE_PART_COUNT];
    uint64_t counted_ns;
};

struct router_waiter {
    struct list link;
    struct op *op;
    uint64_t token;
    uint32_t holders;         /* of the leases that it has waited for */
    uint32_t table_numbers[]; /* op_table_count of them */
};

static inline uint32_t router_preferred_zone(const struct table *table, struct range_id id)
{
    return (table->number + id.partition + id.ordinal) % ZONE_COUNT;
}

/* The first running zone from this one on. */
static inline uint32_t router_running_zone(const struct region *region, uint32_t zone)
{
    while (region->config.zones_stopped >> zone & 1)
        zone = (zone + 1) % ZONE_COUNT;
    return zone;
}

static inline bool router_has_quorum(const struct region *region)
{
    return zones_majority_runs(region->config.zones_stopped) || region->zones->log_replica;
}

/* Routes all waiting requests again. */
void router_wake(struct region *region);

#endif
