/* SPDX-License-Identifier: Apache-2.0 */
#ifndef FRONT_DOOR_DOOR_CROSSING_H
#define FRONT_DOOR_DOOR_CROSSING_H

/* In a sandbox, the front door knows in which Region an instance of the service runs. Its call to
 * another Region crosses the link (chaos/cluster/crossing.h). */

#include "chaos/front_door/door.h"

struct door_calls { /* of one instance to one Region, since the start or the last reset */
    uint64_t count;
    uint64_t cut; /* those that the link has failed or held */
    uint64_t last_ns;
};

struct door_calls door_calls_between(const struct door *door, const struct region_process *from,
                                     const struct region_process *to);

#endif
