/* SPDX-License-Identifier: Apache-2.0 */
/* Makes operations of a built-in workload's requests. Its clients never leave their Region. So a
 * request to a stopped Region is left out if other Regions' clients stand for its users: if they
 * sent requests of that class during that outage, to a Region that was not stopped. */

#include "chaos/checker/measure/measure.h"
#include "conflict/base/array.h"

/* Finds the outage of the request's own Region among `found`; or returns UINT32_MAX. */
static uint32_t find_own(const struct stops *stops, const struct history_op *op,
                         const uint32_t *found, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        if (stops->at[found[i]].region == op->region)
            return found[i];
    return UINT32_MAX;
}

/* Gives each outage the classes, as bits, that Regions without a stop were asked for. */
static uint8_t *list_classes_elsewhere(const struct history *history, const struct stops *stops)
{
    uint8_t *classes = xcalloc(stops->count + 1, sizeof(*classes));
    uint32_t found[STOPS_AT_ONCE_MAX];
    for (uint32_t i = 0; i < history->count && stops->count > 0; i++) {
        const struct history_op *op = &history->ops[i];
        const uint32_t count = history_is_request(op) ? stops_find(stops, op, found) : 0;
        if (find_own(stops, op, found, count) != UINT32_MAX)
            continue;
        for (uint32_t j = 0; j < count; j++)
            if (op->intended_ns >= stops->at[found[j]].from_ns)
                classes[found[j]] |= (uint8_t)(1 << rto_class_of(op));
    }
    return classes;
}

struct operation *measure_list_requests(const struct outcome *outcome, uint32_t *ret_count)
{
    const struct history *history = &outcome->history;
    struct stops stops cleanup(stops_deinit);
    measure_index_stops(outcome, &stops);
    uint8_t *classes cleanup(array_free) = list_classes_elsewhere(history, &stops);
    struct operation *rows = xcalloc((size_t)history->count + 1, sizeof(*rows));
    uint32_t count = 0, found[STOPS_AT_ONCE_MAX];
    for (uint32_t i = 0; i < history->count; i++) {
        const struct history_op *op = &history->ops[i];
        const enum rto_class class = rto_class_of(op);
        const uint32_t own = find_own(&stops, op, found, stops_find(&stops, op, found));
        if (!history_is_request(op) || (own != UINT32_MAX && classes[own] >> class & 1))
            continue;
        rows[count++] =
            operation_make(history_is_good(op)                       ? OPERATION_OK
                           : op->reason == HISTORY_REASON_UNFINISHED ? OPERATION_UNFINISHED
                                                                     : OPERATION_FAILED,
                           op->intended_ns, op->return_ns, (uint16_t) class);
    }
    *ret_count = count;
    return rows;
}
