/* SPDX-License-Identifier: Apache-2.0 */
/* The writes that were refused as the program's own mistakes. They say nothing about the service,
 * but one that retries a failed write ends that write (failover.h). */

#include "chaos/check/availability/failover_internal.h"

#include <stdlib.h>

#include "chaos/check/availability/rto.h"
#include "chaos/history/items.h"
#include "conflict/base/alloc.h"

static int by_item(const void *a, const void *b)
{
    const struct history_op *x = *(const struct history_op *const *)a;
    const struct history_op *y = *(const struct history_op *const *)b;
    if (x->table != y->table)
        return numbers_order(x->table, y->table);
    return x->key != y->key ? numbers_order(x->key, y->key)
                            : numbers_order(x->intended_ns, y->intended_ns);
}

struct mistakes mistakes_gather(const struct history *history)
{
    const size_t size = sizeof(const struct history_op *);
    struct mistakes all = {xcalloc(history->count, size), 0};
    for (uint32_t i = 0; i < history->count; i++) {
        const struct history_op *op = &history->ops[i];
        if (history_is_mistake(op) && rto_class_of(op) == RTO_WRITE)
            all.at[all.count++] = op;
    }
    qsort(all.at, all.count, size, by_item);
    return all;
}

const struct history_op *mistakes_find_retry(struct mistakes all, const struct history_op *failed,
                                             uint64_t ended_ns, uint64_t pause_ns)
{
    uint32_t low = 0, high = all.count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (by_item(&all.at[middle], &failed) <= 0)
            low = middle + 1;
        else
            high = middle;
    }
    const struct history_op *next = low < all.count && pause_ns > 0 ? all.at[low] : NULL;
    if (next == NULL || next->table != failed->table || next->key != failed->key)
        return NULL;
    bool same_call = history_share_call(failed, next);
    return same_call || next->intended_ns <= ended_ns + pause_ns ? next : NULL;
}
