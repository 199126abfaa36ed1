/* SPDX-License-Identifier: Apache-2.0 */
#ifndef DRILL_ROOM_H
#define DRILL_ROOM_H

/* Whether the machine has room for one more run of a drill. */

#include "chaos/base/os/processors.h"

struct room {
    uint64_t first_free_bytes;         /* before the first run */
    struct processor_times processors; /* at the last look */
};

void room_init(struct room *room);
/* True if a third of the processors' time since the last look was idle, and the free memory would
 * hold two more runs like the `running` ones. */
bool room_look(struct room *room, uint32_t running);

#endif
