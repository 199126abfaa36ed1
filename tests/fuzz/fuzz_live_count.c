/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as the request, the refusal and the tail that the door's counters read. */

#include "chaos/front_door/door_record.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const char *const tables[] = {"orders"};
    const struct bytes text = bytes_make(data, size);
    const struct door_counter counter = {traffic_new(1, 0, 0), true, tables, 1};
    struct journal_row row = {.region = 1, .status = 400, .outcome = JOURNAL_NOT_DONE};
    for (; row.kind < OP_KIND_COUNT; row.kind++)
        door_count(&counter, &(struct door_seen){&row, 0, text, text, text});
    traffic_free(counter.traffic);
    return 0;
}
