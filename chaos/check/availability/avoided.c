/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/check/availability/avoided.h"

#include "chaos/history/items.h"
#include "conflict/base/array.h"

/* The requests to all tables, or to one. */
struct series {
    const struct rto_fault *faults;
    uint32_t fault_count;
    uint64_t answered_ns[HISTORY_REGIONS_MAX]; /* last; 0: the program has not used the Region */
};

/* Returns the outage within the silence before `next`, which is NULL at the end. */
static uint64_t end_silence(struct series *series, uint8_t region, const struct history_op *next,
                            uint64_t slack_ns)
{
    uint64_t from_ns = series->answered_ns[region];
    uint64_t to_ns = next == NULL ? UINT64_MAX : next->intended_ns;
    if (next != NULL)
        numbers_raise(&series->answered_ns[region], next->return_ns);
    if (from_ns == 0 || to_ns <= from_ns + slack_ns)
        return 0;
    for (uint32_t i = 0; i < series->fault_count; i++) {
        const struct rto_fault *fault = &series->faults[i];
        if (fault->regions >> region & 1 && fault->from_ns < to_ns && fault->to_ns > from_ns &&
            from_ns < fault->from_ns + slack_ns && numbers_since(to_ns, fault->to_ns) < slack_ns)
            return next == NULL ? RTO_UNKNOWN : next->return_ns - fault->from_ns;
    }
    return 0;
}

uint64_t avoided_measure(const struct history *history, const struct avoided_options *options)
{
    uint32_t count = options->keyless_count;
    uint64_t most_ns = 0, slack_ns = options->slack_ns;
    struct series *tables cleanup(array_free) = xcalloc((size_t)count + 1, sizeof(*tables));
    struct series *all = &tables[count];
    *all = (struct series){options->stops, .fault_count = options->stop_count};
    for (uint32_t i = 0; i < count; i++)
        tables[i] = (struct series){&options->keyless[i], .fault_count = 1};
    for (uint32_t i = 0; i < history->count; i++) {
        const struct history_op *op = &history->ops[i];
        if (op->cached || !options->counts[op->region][rto_class_of(op)])
            continue;
        if (history_is_request(op))
            numbers_raise(&most_ns, end_silence(all, op->region, op, slack_ns));
        if (op->table < count)
            numbers_raise(&most_ns, end_silence(&tables[op->table], op->region, op, slack_ns));
    }
    for (struct series *series = tables; series <= all; series++)
        for (uint8_t i = 0; i < HISTORY_REGIONS_MAX; i++)
            numbers_raise(&most_ns, end_silence(series, i, NULL, slack_ns));
    return most_ns;
}
