/* SPDX-License-Identifier: Apache-2.0 */
/* An index of the stops by Region and time. A run may have thousands of them, and each request
 * looks for its own. */

#include "chaos/verdict/check/availability/failover_internal.h"

#include <stdlib.h>

#include "chaos/verdict/history/items.h"
#include "conflict/base/array.h"

static int by_scope(const void *a, const void *b)
{
    const struct stop *x = a, *y = b;
    return x->scope != y->scope ? numbers_order(x->scope, y->scope)
                                : numbers_order(x->from_ns, y->from_ns);
}

struct stops stops_index(const struct failover_options *options)
{
    struct stops stops = {0};
    uint32_t cap = 0;
    for (uint32_t i = 0; i < options->fault_count; i++) {
        const struct rto_fault *fault = &options->faults[i];
        if (!fault->stops)
            continue;
        stops.regions |= fault->regions;
        for (uint64_t left = fault->regions; left != 0; left &= left - 1)
            *array_add(stops.at, stops.count, cap) =
                (struct stop){stops_scope((uint8_t)__builtin_ctzll(left), fault->table), 0,
                              fault->from_ns, fault->to_ns};
    }
    if (stops.count > 0)
        qsort(stops.at, stops.count, sizeof(*stops.at), by_scope);
    for (uint32_t i = 0, first = 0; i < stops.count; i++) {
        if (stops.at[i].scope != stops.at[first].scope ||
            stops.at[i].from_ns > stops.at[first].to_ns)
            first = i;
        stops.at[i].outage = first;
        numbers_raise(&stops.at[first].to_ns, stops.at[i].to_ns);
    }
    for (uint32_t i = 0; i < stops.count; i++)
        stops.at[i].to_ns = stops.at[stops.at[i].outage].to_ns;
    return stops;
}

const struct stop *stops_find_in(const struct stops *stops, uint32_t scope,
                                 const struct history_op *op)
{
    const struct stop end = {scope, .from_ns = op->return_ns};
    uint32_t low = 0, high = stops->count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (by_scope(&stops->at[middle], &end) <= 0)
            low = middle + 1;
        else
            high = middle;
    }
    const struct stop *last = low == 0 ? NULL : &stops->at[low - 1];
    return last != NULL && last->scope == scope && last->to_ns > op->intended_ns ? last : NULL;
}

const struct stop *stops_find(const struct stops *stops, const struct history_op *op)
{
    const struct stop *whole = stops_find_in(stops, stops_scope(op->region, 0), op);
    const struct stop *own = stops_find_in(stops, stops_scope(op->region, op->table), op);
    return whole == NULL || (own != NULL && own->from_ns > whole->from_ns) ? own : whole;
}
