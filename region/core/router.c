/* SPDX-License-Identifier: Apache-2.0 */
/* Takes a request through a router; see router.h. */

#include "region/catalog/catalog.h"
#include "region/core/core.h"
#include "region/core/router_internal.h"
#include "region/op/statement.h"

/* Returns the stops that have counted this request before. Its statements count as one. */
static uint32_t count_once(const struct op *op, bool refused, uint32_t stops)
{
    if (!op->statement || !op->statement->whole)
        return 0;
    uint32_t *counted = &op->statement->whole->statement->counted_stops[refused], before = *counted;
    *counted |= stops;
    return before;
}

/* `parts`: those whose stops are the cause. */
static enum router_outcome refuse(struct region *region, struct op *op, uint32_t parts,
                                  const char *reason)
{
    uint32_t counted = count_once(op, true, parts);
    for (uint32_t part = 0; part < ZONE_PART_COUNT; part++)
        region->zones->stops[part].refused += (parts & ~counted) >> part & 1;
    region->counters.router_refusals += counted == 0;
    op_fail(op, API_INTERNAL, "%s. The request was not carried out, and may be retried.", reason);
    return ROUTER_REFUSED;
}

/* ---- Metadata ---- */

bool router_reaches_metadata(struct region *region, struct op *op)
{
    if (!region->config.metadata_stopped || op->exempt ||
        op_service(op->kind) != OP_SERVICE_DYNAMODB)
        return true;
    refuse(region, op, ZONES_METADATA, "The Region's metadata service is stopped");
    return false;
}

/* Each table has its own turn. With one turn for all, a program that goes round three tables would
 * show each of them to one router only. False: the router cannot find the table. */
static inline bool take_turn(struct region *region, struct table_state *table)
{
    struct table_routing *routing = &table->routing;
    routing->turn =
        router_running_zone(region, routing->turn + 1 < ZONE_COUNT ? routing->turn + 1 : 0);
    uint32_t *known = &routing->versions[routing->turn], version = range_map_version(table) + 1;
    if (*known == version)
        return true;
    region->counters.router_redirects += *known != 0;
    if (!region->config.metadata_stopped)
        *known = version;
    return *known != 0;
}

static bool find_tables(struct region *region, const struct op *op)
{
    bool found = true;
    for (uint32_t i = 0; i < op_table_count(op); i++)
        found &= take_turn(region, catalog_find(region, op_table_name(op, i)));
    return found;
}

/* ---- Leases ---- */

static bool key_needs_leader(const struct op *op, const struct op_key *key)
{
    return !key->unprocessed &&
           (op_writes(op->kind) || op->transaction ||
            (op->group_count > 0 ? op->groups[key->group].consistent_read : op->consistent_read));
}

static bool needs_leader(const struct op *op)
{
    for (uint32_t i = 0; i < op->key_count; i++)
        if (key_needs_leader(op, &op->keys[i]))
            return true;
    return op_shape(op->kind) == OP_SHAPE_RANGE && op->consistent_read;
}

static bool begins_before(const struct table_state *table, struct range_id id, struct bytes end)
{
    uint8_t hash[sizeof(uint64_t)];
    be64_encode(hash, key_partition_start(id.partition, table->d.table.partition_count));
    struct bytes first = id.ordinal == 0
                             ? bytes_make(hash, sizeof(hash))
                             : range_first_key(&table->partitions[id.partition], id.ordinal);
    return end.len == 0 || bytes_compare(first, end) < 0;
}

/* These two give the set of stopped zones whose leases hold the key or the page up. */
static uint32_t holders_of_key(const struct region *region, const struct op *op,
                               const struct op_key *key)
{
    if (!key_needs_leader(op, key))
        return 0;
    struct range_id id = range_of(table_of(key->table), key->key);
    return router_holder(region, key->table, id);
}

/* Nobody knows yet where the page ends, so each range counts that it might reach. */
static uint32_t holders_of_page(struct region *region, const struct op *op)
{
    const struct table_state *table = catalog_find(region, op->table_name);
    struct range_id id = range_of(table, op->range.begin);
    uint32_t holders = 0;
    do
        holders |= router_holder(region, &table->d.table, id);
    while (range_next(table, &id) && begins_before(table, id, op->range.end));
    return holders;
}

/* The same for all keys. A batch of which some can be served gives the others back instead. */
static uint32_t stall_keys(struct region *region, struct op *op)
{
    uint32_t holders = 0;
    bool any_served = false;
    for (uint32_t i = 0; i < op->key_count; i++) {
        uint32_t of_key = holders_of_key(region, op, &op->keys[i]);
        holders |= of_key;
        any_served |= of_key == 0 && !op->keys[i].unprocessed;
    }
    if (holders == 0 || op->transaction || !any_served)
        return holders;
    for (uint32_t i = 0; i < op->key_count; i++) {
        uint32_t of_key = holders_of_key(region, op, &op->keys[i]);
        if (of_key == 0)
            continue;
        op->keys[i].unprocessed = true;
        region->zones->stops[__builtin_ctz(of_key)].unprocessed++;
    }
    return 0;
}

static enum router_outcome hold(struct region *region, struct op *op, uint64_t token,
                                uint32_t holders)
{
    struct zones *zones = region->zones;
    if (zones->waiter_count >= region->config.operations_in_flight_max / 2)
        return refuse(region, op, holders, "Too many requests wait for the leader of a key range");
    uint32_t count = op_table_count(op);
    struct router_waiter *waiter = xmalloc(sizeof(*waiter) + count * sizeof(uint32_t));
    *waiter = (struct router_waiter){
        .op = op, .token = token, .holders = holders | zones->counted_holders};
    for (uint32_t i = 0; i < count; i++)
        waiter->table_numbers[i] = catalog_find(region, op_table_name(op, i))->d.table.number;
    for (uint32_t i = 0; i < op->key_count; i++)
        op->keys[i].table = NULL;
    uint32_t counted = zones->counted_holders | count_once(op, false, holders);
    for (uint32_t zone = 0; zone < ZONE_COUNT; zone++)
        zones->stops[zone].waited += (holders & ~counted) >> zone & 1;
    region->counters.lease_waits += counted == 0;
    list_append(&zones->waiters, &waiter->link);
    zones->waiter_count++;
    region->request_count++;
    return ROUTER_WAITING;
}

/* The request was authorised for the tables that it found, not for later ones of their names. */
static bool tables_stand(struct region *region, const struct router_waiter *waiter)
{
    for (uint32_t i = 0; i < op_table_count(waiter->op); i++) {
        const struct table *table = catalog_find_usable(region, op_table_name(waiter->op, i));
        if (!table || table->number != waiter->table_numbers[i])
            return op_fail(waiter->op, API_RESOURCE_NOT_FOUND, "Requested resource not found");
    }
    return true;
}

void router_wake(struct region *region)
{
    struct zones *zones = region->zones;
    for (uint32_t left = zones->waiter_count; left > 0; left--) {
        struct router_waiter *waiter =
            container_of(zones->waiters.next, struct router_waiter, link);
        list_remove(&waiter->link);
        zones->waiter_count--;
        region->request_count--;
        zones->counted_holders = waiter->holders;
        if (tables_stand(region, waiter))
            region_plan_request(region, waiter->op, waiter->token);
        else
            region_reply_now(region, waiter->op, waiter->token);
        free(waiter);
    }
    zones->counted_holders = 0;
}

/* It is not inlined, so that the usual request saves no registers for it. */
__attribute__((noinline)) static enum router_outcome route(struct region *region, struct op *op,
                                                           uint64_t token)
{
    /* `tidemark tables` warms no router: a table that it has filled is still unused. */
    if (!op->exempt && !find_tables(region, op) && !router_reaches_metadata(region, op))
        return ROUTER_REFUSED;
    if (region->config.zones_stopped == 0 || !needs_leader(op))
        return ROUTER_PASSED;
    if (!router_has_quorum(region))
        return refuse(region, op, region->config.zones_stopped,
                      "Two of the Region's three zones are stopped");
    uint32_t holders =
        op_shape(op->kind) == OP_SHAPE_RANGE ? holders_of_page(region, op) : stall_keys(region, op);
    return holders == 0 ? ROUTER_PASSED : hold(region, op, token, holders);
}

enum router_outcome router_route(struct region *region, struct op *op, uint64_t token)
{
    if (region->zones || op->key_count != 1 || op->exempt)
        return route(region, op, token);
    take_turn(region, table_of(op->keys[0].table));
    return ROUTER_PASSED;
}
