/* SPDX-License-Identifier: Apache-2.0 */
/* An index of faults that tells until when a Region is under them. */

#include "chaos/check/availability/failover_internal.h"

#include <stdlib.h>

#include "chaos/history/items.h"
#include "conflict/base/alloc.h"

struct struck struck_index(const struct rto_fault *faults, uint32_t count)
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

void struck_deinit(struct struck *struck)
{
    free(struck->starts);
    free(struck->until);
}

uint64_t struck_until(const struct struck *struck, uint8_t region, uint64_t by_ns)
{
    size_t begun = numbers_below(struck->starts, struck->count, by_ns + 1);
    return struck->until[begun][region % HISTORY_REGIONS_MAX];
}
