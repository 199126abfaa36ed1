/* SPDX-License-Identifier: Apache-2.0 */
/* See repeats.h. */

#include "conflict/base/repeats.h"

#include "conflict/base/crc32c.h"

bool repeats_pass(struct repeats *repeats, const char *text, uint64_t now_ms)
{
    uint32_t checksum = crc32c(0, bytes_text(text));
    uint32_t unused = REPEATS_MAX;
    for (uint32_t i = 0; i < REPEATS_MAX; i++) {
        if (repeats->at[i].until_ms <= now_ms)
            unused = i;
        else if (repeats->at[i].checksum == checksum)
            return false;
    }
    if (unused == REPEATS_MAX)
        return false;
    repeats->at[unused].checksum = checksum;
    repeats->at[unused].until_ms = now_ms + REPEATS_PAUSE_MS;
    return true;
}
