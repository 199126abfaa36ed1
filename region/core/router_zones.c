/* SPDX-License-Identifier: Apache-2.0 */
/* Stops and starts zones and metadata, times the leases, and tells what each stop has done. A lease
 * ends only in a step that also wakes its waiters, so no later request overtakes them. */

#include <inttypes.h>

#include "conflict/base/plant.h"
#include "region/core/router_internal.h"

uint8_t region_stopped(const struct region *region)
{
    return (uint8_t)(region->config.zones_stopped |
                     (region->config.metadata_stopped ? ZONES_METADATA : 0));
}

static struct zones *get_zones(struct region *region)
{
    if (!region->zones) {
        region->zones = xcalloc(1, sizeof(*region->zones));
        list_init(&region->zones->waiters);
    }
    return region->zones;
}

/* A zone that is stopped from the start has led nothing, so it holds no lease. */
void router_init(struct region *region)
{
    check(region->config.zones_stopped < ZONES_ALL);
    for (uint32_t part = 0; part < ZONE_PART_COUNT; part++)
        if (region_stopped(region) >> part & 1)
            get_zones(region)->stops[part].origin = STOP_BEFORE_START;
}

void router_free(struct region *region)
{
    if (!region->zones)
        return;
    list_each(link, spare, &region->zones->waiters)
    {
        free(container_of(link, struct router_waiter, link));
    }
    free(steal(&region->zones));
}

uint32_t region_range_leader(const struct region *region, const struct table *table,
                             uint32_t partition, uint32_t ordinal)
{
    uint32_t preferred = router_preferred_zone(table, (struct range_id){partition, ordinal});
    if (region->zones && (region->zones->leases[preferred].holder || !router_has_quorum(region)))
        return ZONE_COUNT;
    return router_running_zone(region, preferred);
}

/* ---- The record of a stop ---- */

static void count_ranges(const struct region *region, uint32_t zone, struct zone_stop *stop)
{
    for (uint32_t i = 0; i < region->named_count; i++) {
        const struct table *table = &region->tables[i]->d.table;
        stop->table_count++;
        memcpy(stop->table_name, table->name, sizeof(stop->table_name));
        struct range_id id = {0};
        do {
            stop->range_count++;
            stop->led_count +=
                region->zones->leases[router_preferred_zone(table, id)].holder >> zone & 1;
        } while (range_next(region->tables[i], &id));
    }
}

/* The record, with the time that has passed since the last change. */
static struct zone_stop stop_until(const struct region *region, uint32_t part, uint64_t mono_ns)
{
    const struct zones *zones = region->zones;
    struct zone_stop stop = zones->stops[part];
    uint32_t holders = 0;
    for (uint32_t i = 0; i < ZONE_COUNT; i++)
        holders |= zones->leases[i].holder;
    if (!(region->config.zones_stopped >> part & 1) || mono_ns < zones->counted_ns)
        return stop;
    if (!router_has_quorum(region))
        stop.quorumless_ns += mono_ns - zones->counted_ns;
    else if (holders >> part & 1)
        stop.leaderless_ns += mono_ns - zones->counted_ns;
    return stop;
}

static void print_count(uint64_t count, const char *noun, const char *rest, struct buf *to)
{
    buf_printf(to, "%" PRIu64 " %s%s%s", count, noun, count == 1 ? "" : "s", rest);
}

static void describe_lease(const struct zone_stop *stop, struct buf *to)
{
    buf_printf(to, "%u of ", stop->led_count);
    print_count(stop->range_count, "range", " of ", to);
    if (stop->table_count == 1)
        buf_append_text(to, stop->table_name);
    else
        print_count(stop->table_count, "table", "", to);
    buf_printf(to, " had no leader for %.1f s, and ", (double)stop->leaderless_ns / 1e9);
    print_count(stop->waited, "request", " waited", to);
    if (stop->unprocessed > 0) {
        buf_append_text(to, "; batches left ");
        print_count(stop->unprocessed, "key", " unprocessed", to);
    }
}

void region_describe_stop(const struct region *region, uint32_t part, uint64_t mono_ns,
                          struct buf *to)
{
    if (!region->zones || region->zones->stops[part].origin == STOP_NONE)
        return;
    const struct zone_stop stop = stop_until(region, part, mono_ns);
    if (stop.origin == STOP_BEFORE_START) {
        buf_append_text(to, "its effect before the Region's restart is unknown; afterwards ");
    } else if (part < ZONE_COUNT) {
        if (stop.leaderless_ns > 0 || stop.quorumless_ns == 0) {
            describe_lease(&stop, to);
            if (stop.quorumless_ns == 0 && stop.refused == 0)
                return;
            buf_append_text(to, "; ");
        }
        if (stop.quorumless_ns > 0)
            buf_printf(to, "the Region had no quorum for %.1f s, and ",
                       (double)stop.quorumless_ns / 1e9);
    }
    print_count(stop.refused, "request", " failed", to);
}

/* ---- Changes ---- */

static void set_stopped(struct region *region, uint32_t stopped)
{
    check(zones_any_runs(stopped));
    struct zones *zones = region->zones;
    uint32_t stopping = stopped & ~(uint32_t)region_stopped(region);
    for (uint32_t i = 0; i < ZONE_COUNT; i++) {
        struct zone_lease *lease = &zones->leases[i];
        uint32_t leader = 1U << router_running_zone(region, i);
        if (lease->holder == 0 && !planted(PLANT_LEASE_SKIPPED))
            *lease =
                (struct zone_lease){leader, region->mono_ns + region->config.lease_ms * NS_PER_MS};
        lease->holder &= stopped; /* a leader that runs can hand its lease over */
    }
    for (uint32_t part = 0; part < ZONE_PART_COUNT; part++) {
        if (!(stopping >> part & 1))
            continue;
        zones->stops[part] = (struct zone_stop){.origin = STOP_SEEN};
        count_ranges(region, part, &zones->stops[part]);
        for (uint32_t i = 0; part < ZONE_COUNT && i < region->table_count; i++)
            region->tables[i]->routing.versions[part] = 0;
    }
    region->config.zones_stopped = stopped & ZONES_ALL;
    region->config.metadata_stopped = (stopped & ZONES_METADATA) != 0;
}

void router_step(struct region *region, const struct region_input *in)
{
    if (in->kind == REGION_TIMEOUT && (!region->zones || region->mono_ns < router_deadline(region)))
        return;
    struct zones *zones = get_zones(region);
    for (uint32_t zone = 0; zone < ZONE_COUNT; zone++)
        zones->stops[zone] = stop_until(region, zone, region->mono_ns);
    zones->counted_ns = region->mono_ns;
    for (uint32_t i = 0; i < ZONE_COUNT; i++)
        if (zones->leases[i].end_ns <= region->mono_ns)
            zones->leases[i].holder = 0;
    if (in->kind == REGION_ZONES)
        set_stopped(region, in->stopped);
    else if (in->kind == REGION_LOG_REPLICA)
        zones->log_replica = in->stands_in;
    router_wake(region);
}

uint64_t router_deadline(const struct region *region)
{
    uint64_t deadline = UINT64_MAX;
    for (uint32_t i = 0; i < ZONE_COUNT; i++) {
        const struct zone_lease *lease = &region->zones->leases[i];
        if (lease->holder != 0 && lease->end_ns < deadline)
            deadline = lease->end_ns;
    }
    return deadline;
}
