/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/drill/room.h"

#include <uv.h>

enum { RUN_BYTES_LEAST = 128 << 20 };

void room_init(struct room *room)
{
    *room = (struct room){.first_free_bytes = uv_get_free_memory()};
    (void)room_look(room, 1);
}

bool room_look(struct room *room, uint32_t running)
{
    const uint64_t limit = uv_get_constrained_memory(); /* of a container; 0: there is none */
    uint64_t free_bytes = uv_get_free_memory();
    const uint64_t used =
        room->first_free_bytes > free_bytes ? room->first_free_bytes - free_bytes : 0;
    if (limit > 0 && limit < free_bytes + used)
        free_bytes = limit > used ? limit - used : 0;
    return processors_have_room(&room->processors) &&
           free_bytes / 2 > used / running + RUN_BYTES_LEAST;
}
