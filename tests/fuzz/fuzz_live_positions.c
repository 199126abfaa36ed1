/* SPDX-License-Identifier: Apache-2.0 */
/* A JSON list of four statuses: two Regions when their logs are noted, and the same two later.
 * Whatever they say can be compared, and a Region that was not heard keeps the gap open. */

#include "chaos/cluster/status/positions.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

int LLVMFuzzerTestOneInput(const uint8_t *at, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *at, size_t len)
{
    enum { US = 1, EU = 9, BOTH = 1 << US | 1 << EU };
    const struct positions_goal goal = {.sources = BOTH, .holders = BOTH};
    struct positions samples[2];
    json_t *all = json_loadb((const char *)at, len, JSON_ALLOW_NUL, NULL);
    for (size_t i = 0; i < array_len(samples); i++) {
        positions_init(&samples[i], BOTH);
        for (size_t j = 0; j < 2; j++) {
            struct region_status *parsed cleanup(status_release) =
                status_parse(json_array_get(all, 2 * i + j));
            positions_hear(&samples[i], j == 0 ? US : EU, parsed);
        }
    }
    json_decref(all);
    struct positions_gap gap = positions_compare(&samples[0], &samples[1], &goal);
    check(!gap.closed || (samples[0].heard & samples[1].heard) == BOTH);
    json_t *lacks = positions_lacks_json(&gap);
    check(json_array_size(lacks) == gap.lack_count);
    json_decref(lacks);
    for (size_t i = 0; i < array_len(samples); i++) {
        json_decref(writes_at_risk_json(&(struct risk_view){.sample = &samples[i]}, US));
        positions_deinit(&samples[i]);
    }
    return 0;
}
