/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/drill/room.h"

#include <uv.h>

enum { RUN_BYTES_LEAST = 128 << 20 };

void room_init(struct room *room)
{
    *room = (struct room){.first_free_bytes = uv_get_free_memory()};
    (void)room_look(room, 1);
}

static bool has_processors(struct room *room)
{
    const struct room last = *room;
    uv_cpu_info_t *all;
    int count;
    if (uv_cpu_info(&all, &count) != 0)
        return false;
    room->idle_ms = room->all_ms = 0;
    for (const uv_cpu_info_t *each = all; each < all + count; each++) {
        const struct uv_cpu_times_s *times = &each->cpu_times;
        room->idle_ms += times->idle;
        room->all_ms += times->idle + times->user + times->nice + times->sys + times->irq;
    }
    uv_free_cpu_info(all, count);
    return 3 * (room->idle_ms - last.idle_ms) > room->all_ms - last.all_ms;
}

bool room_look(struct room *room, uint32_t running)
{
    const uint64_t limit = uv_get_constrained_memory(); /* of a container; 0: there is none */
    uint64_t free_bytes = uv_get_free_memory();
    const uint64_t used =
        room->first_free_bytes > free_bytes ? room->first_free_bytes - free_bytes : 0;
    if (limit > 0 && limit < free_bytes + used)
        free_bytes = limit > used ? limit - used : 0;
    return has_processors(room) && free_bytes / 2 > used / running + RUN_BYTES_LEAST;
}
