/* SPDX-License-Identifier: Apache-2.0 */
#ifndef FRONT_DOOR_DOOR_GUEST_H
#define FRONT_DOOR_DOOR_GUEST_H

/* A guest enters the front door from within the process, as DAX does for its clients. Its requests
 * meet the same faults as all others, and get rows in the journal. They carry the cluster's key, so
 * no policy applies to them. */

#include "chaos/front_door/door.h"

struct door_guest {
    struct inner_client client;
    struct region_process *region;
    enum {
        GUEST_PROGRAM, /* it asks for the user's program */
        GUEST_OWN,     /* it asks for itself, and counts as the table loader */
        GUEST_HIT      /* a cache has the response: the body is its tail, and no Region is asked */
    } kind;
    uint64_t began_ns; /* unless GUEST_OWN: when the program's call came */
    struct bytes tail; /* during client.done: the Region's, with all items that were named */
};

/* A write must have one digest whether it comes from a guest or from an SDK: see meaning.h. */
void door_expect_guests(struct door *door);
/* For client.connection. */
uint64_t door_guest_number(struct door *door);
/* `operation` is one of DynamoDB's. client.done may come from within this call. */
void door_enter(struct door *door, struct door_guest *guest, const char *operation,
                struct bytes body);
/* The connection has ended, and its last response may not have reached the program. */
void door_guest_untold(struct door *door, uint64_t connection);

#endif
