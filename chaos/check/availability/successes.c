/* SPDX-License-Identifier: Apache-2.0 */
/* Indexes the good writes of a table by time, and finds the longest wait between two of them. */

#include <string.h>

#include "chaos/check/availability/failover_internal.h"
#include "chaos/history/items.h"
#include "conflict/base/array.h"

void successes_init(struct successes *all, struct attempts tries)
{
    size_t room = (size_t)tries.count + 1;
    uint64_t *memory = xcalloc(4 * room, sizeof(*memory));
    *all = (struct successes){0, memory, memory + room, memory + 2 * room, memory + 3 * room};
    for (uint32_t i = 0; i < tries.count; i++) {
        if (!tries.at[i].done)
            continue;
        all->starts[all->count] = tries.at[i].start_ns;
        all->next_end[all->count++] = tries.at[i].end_ns;
    }
    numbers_sort_together(all->starts, all->next_end, all->count);
    memcpy(all->ends, all->next_end, all->count * sizeof(*memory));
    memcpy(all->waiting, all->starts, all->count * sizeof(*memory));
    numbers_sort_together(all->ends, all->waiting, all->count);
    numbers_lower_by_later(all->next_end, all->count);
}

void successes_find_stall(struct successes *all, uint16_t table, struct failover_stall *longest)
{
    numbers_lower_by_later(all->waiting, all->count);
    for (uint32_t i = 0; i <= all->count; i++) {
        uint64_t from_ns = all->waiting[i];
        numbers_raise(&from_ns, i == 0 ? 0 : all->ends[i - 1]);
        if (from_ns >= all->ends[i])
            continue;
        uint64_t ns = i == all->count ? RTO_NEVER : all->ends[i] - from_ns;
        failover_raise_stall(longest, (struct failover_stall){from_ns, ns, ns, table});
    }
}
