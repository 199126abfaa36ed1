/* SPDX-License-Identifier: Apache-2.0 */
/* `item_failover`: how long the items of a struck Region could not be written. */

#include "chaos/verdict/check/availability/failover_internal.h"

#include "chaos/verdict/history/items.h"
#include "conflict/base/array.h"

/* Tells until when a Region is under faults. */
struct struck {
    uint32_t count;
    uint64_t *starts;
    uint64_t (*until)[HISTORY_REGIONS_MAX]; /* [i]: the last end of the first i faults */
};

static struct struck index_faults(const struct rto_fault *faults, uint32_t count)
{
    struct struck struck = {count, xcalloc(count, sizeof(*struck.starts)),
                            xcalloc(count + 1, sizeof(*struck.until))};
    for (uint32_t i = 0; i < count; i++) {
        struck.starts[i] = faults[i].from_ns;
        for (uint32_t region = 0; region < HISTORY_REGIONS_MAX; region++) {
            struck.until[i + 1][region] = struck.until[i][region];
            if (faults[i].regions >> region & 1)
                numbers_raise(&struck.until[i + 1][region], faults[i].to_ns);
        }
    }
    return struck;
}

/* Whether a fault was on the Region of this write at some time from its start up to by_ns. */
static bool was_struck(const struct struck *struck, const struct history_op *write, uint64_t by_ns)
{
    const uint64_t *until = struck->until[numbers_below(struck->starts, struck->count, by_ns + 1)];
    return until[write->region % HISTORY_REGIONS_MAX] > write->intended_ns ||
           until[history_writer(write) % HISTORY_REGIONS_MAX] > write->intended_ns;
}

static void note_item(const struct struck *struck, struct item_requests writes,
                      struct failover_items *items, uint64_t *waits)
{
    const struct history_op *last_good = NULL, *failure = NULL;
    uint64_t longest_ns = 0;
    bool waited = false;
    for (uint32_t i = 0; i < writes.count; i++) {
        const struct history_op *op = writes.at[i].op;
        if (!failover_is_write(op) || op->key == HISTORY_KEY_NONE)
            continue;
        if (failure == NULL && last_good != NULL && !rto_was_available(op) &&
            was_struck(struck, last_good, op->return_ns))
            failure = op;
        waited |= failure != NULL;
        if (failure != NULL)
            numbers_raise(&longest_ns, (history_answered(op) ? op->return_ns : op->intended_ns) -
                                           failure->intended_ns);
        if (history_answered(op)) {
            failure = NULL;
            last_good = op;
        }
    }
    if (failure != NULL) {
        items->never++;
        numbers_raise(&items->in_vain_ns, longest_ns);
    } else if (waited) {
        waits[items->count - items->never] = longest_ns;
    }
    items->count += waited;
}

void item_waits_measure(const struct survey *survey, struct item_requests writes)
{
    struct failover_items *items = &survey->figures->items;
    struct struck struck = index_faults(survey->options->faults, survey->options->fault_count);
    uint64_t *waits cleanup(array_free) = xcalloc(writes.count, sizeof(*waits));
    for (uint32_t from = 0, to = 0; from < writes.count; from = to) {
        while (to < writes.count && writes.at[to].item == writes.at[from].item)
            to++;
        note_item(&struck, (struct item_requests){writes.at + from, to - from}, items, waits);
    }
    uint32_t count = items->count - items->never;
    numbers_sort(waits, count);
    items->median_ns = numbers_quantile(waits, count, 500000);
    items->max_ns = numbers_quantile(waits, count, 1000000);
    free(struck.starts);
    free(struck.until);
}
