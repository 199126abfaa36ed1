/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REGION_ROUTER_INTERNAL_H
#define REGION_ROUTER_INTERNAL_H

/* The state that router.c and router_zones.c share. Each range prefers one zone, and is led by the
 * first running zone from there on. A zone that stops keeps a lease on the keys that it led then.
 */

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

/* What a zone led of one partition when it stopped. */
struct lease_part {
    uint32_t table, partition;
    uint32_t range_count; /* then; later cuts do not change the lease */
    uint32_t ordinals;    /* a set */
};

struct zones {
    struct zone_lease {
        uint64_t end_ns;
        struct lease_part *parts; /* by table and partition */
        uint32_t part_count;
    } leases[ZONE_COUNT];
    uint32_t holders; /* the set of stopped zones whose leases run */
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

/* The stopped zone whose lease holds the range up, as a set; 0: none does. */
uint32_t router_holder(const struct region *region, const struct table *table, struct range_id id);
/* Routes all waiting requests again. */
void router_wake(struct region *region);

#endif
