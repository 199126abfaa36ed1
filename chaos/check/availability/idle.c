/* SPDX-License-Identifier: Apache-2.0 */
/* The times in which a program may have had nothing to write. They are not known to be outage.
 *
 * Such a time lies between two failures. It begins with a good request, or when the Region is no
 * longer under a fault that stops it, and it lasts for more than 1 s. So a program that is silent
 * while the fault lasts is not idle: it backs off, or its circuit breaker is open. */

#include "chaos/check/availability/failover_internal.h"

#include <stdlib.h>

#include "chaos/history/items.h"
#include "conflict/base/alloc.h"

/* The idle times of one Region, in order. */
struct idle_times {
    uint32_t count;
    uint64_t *waited; /* up to when the program surely waited */
    uint64_t *starts, *ends;
    uint64_t memory[];
};

/* Without a fault, a slow CreateTable is no failure. Nor is a call that the program's end cut off.
 */
static bool is_failed_probe(const struct idle *idle, const struct history_op *op)
{
    bool left =
        op->reason == HISTORY_REASON_DISCONNECTED && op->return_ns - op->intended_ns <= RTO_HUNG_NS;
    return (!history_is_good(op) && !left) ||
           struck_until(&idle->stops, op->region, op->return_ns) > op->intended_ns;
}

bool idle_is_failure(const struct idle *idle, const struct history_op *op)
{
    if (op->probe)
        return is_failed_probe(idle, op);
    if (op->final || op->role == HISTORY_EVIDENCE)
        return false;
    return !rto_was_available(op) || (rto_class_of(op) == RTO_WRITE && !history_answered(op));
}

void idle_init(struct idle *idle, const struct history *history,
               const struct failover_options *options)
{
    size_t room = (size_t)history->count + 1;
    *idle = (struct idle){.stops = struck_index(options->stops, options->stop_count),
                          .failure_starts = xcalloc(room, sizeof(uint64_t)),
                          .failure_ends = xcalloc(room, sizeof(uint64_t)),
                          .good_starts = xcalloc(room, sizeof(uint64_t))};
    for (uint32_t i = 0; i < history->count; i++) {
        const struct history_op *op = &history->ops[i];
        if (idle_is_failure(idle, op)) {
            idle->failure_starts[idle->failure_count] = op->intended_ns;
            idle->failure_ends[idle->failure_count++] = op->return_ns;
        } else if (history_is_request(op) && !op->cached) {
            idle->good_starts[idle->good_count++] = op->intended_ns;
        }
    }
    numbers_sort_together(idle->failure_starts, idle->failure_ends, idle->failure_count);
    for (uint32_t i = 1; i < idle->failure_count; i++)
        numbers_raise(&idle->failure_ends[i], idle->failure_ends[i - 1]);
    numbers_sort(idle->good_starts, idle->good_count);
    idle->good_starts[idle->good_count] = UINT64_MAX;
}

void idle_deinit(struct idle *idle)
{
    for (uint32_t i = 0; i < HISTORY_REGIONS_MAX; i++)
        free(idle->of_region[i]);
    free(idle->failure_starts);
    free(idle->failure_ends);
    free(idle->good_starts);
    struck_deinit(&idle->stops);
}

uint64_t idle_last_failure(const struct idle *idle, uint64_t at_ns)
{
    size_t begun = numbers_below(idle->failure_starts, idle->failure_count, at_ns);
    numbers_lower(&at_ns, begun == 0 ? 0 : idle->failure_ends[begun - 1]);
    return at_ns;
}

/* The first moment from at_ns on at which no fault stops the Region. It looks up to until_ns. */
static uint64_t find_return(const struct idle *idle, uint8_t region, uint64_t at_ns,
                            uint64_t until_ns)
{
    while (at_ns < until_ns && struck_until(&idle->stops, region, at_ns) > at_ns)
        at_ns = struck_until(&idle->stops, region, at_ns);
    return at_ns;
}

static struct idle_times *list_times(const struct idle *idle, uint8_t region)
{
    size_t room = 0;
    for (uint32_t i = 0; i < idle->failure_count; i++)
        room += failover_is_pause(idle->failure_ends[i], idle->failure_starts[i + 1]);
    struct idle_times *times = xcalloc(1, sizeof(*times) + 3 * room * sizeof(uint64_t));
    times->waited = times->memory;
    times->starts = times->memory + room;
    times->ends = times->memory + 2 * room;
    for (uint32_t i = 0; i < idle->failure_count; i++) {
        uint64_t failed_ns = idle->failure_ends[i], end_ns = idle->failure_starts[i + 1];
        if (!failover_is_pause(failed_ns, end_ns))
            continue;
        uint64_t back_ns = find_return(idle, region, failed_ns, end_ns);
        uint64_t start_ns =
            idle->good_starts[numbers_below(idle->good_starts, idle->good_count, failed_ns)];
        times->waited[times->count] = start_ns < back_ns ? failed_ns : back_ns;
        numbers_lower(&start_ns, back_ns);
        times->starts[times->count] = start_ns;
        times->ends[times->count] = end_ns;
        times->count += failover_is_pause(start_ns, end_ns);
    }
    return times;
}

uint64_t idle_find(struct idle *idle, uint8_t region, uint64_t from_ns, uint64_t until_ns)
{
    if (!failover_is_pause(from_ns, until_ns))
        return RTO_NEVER;
    struct idle_times **slot = &idle->of_region[region % HISTORY_REGIONS_MAX];
    if (*slot == NULL)
        *slot = list_times(idle, region);
    const struct idle_times *times = *slot;
    size_t first = numbers_below(times->ends, times->count, from_ns + 1);
    if (first == times->count || !failover_is_pause(times->starts[first], until_ns))
        return RTO_NEVER;
    return times->waited[first] > from_ns ? times->waited[first] : from_ns;
}
