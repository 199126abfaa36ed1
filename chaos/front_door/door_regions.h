/* SPDX-License-Identifier: Apache-2.0 */
#ifndef FRONT_DOOR_DOOR_REGIONS_H
#define FRONT_DOOR_DOOR_REGIONS_H

/* Carries out the faults that lose a Region: region-outage, region-loss and torn-transaction. It
 * also lets each write of a run wait for its replicas (door_step.h), and fills the members of the
 * trace that are about Regions. */

#include "chaos/front_door/door_faults.h"

struct door_regions;
struct door_try;

/* Before a Region is killed, the monitor must hear all Regions, or it could miss a new table.
 * `sample` ends the wait exactly once, and `reached` is false if the monitor is closed first. */
struct door_monitor {
    void (*sample)(void *context, struct cluster_wait *wait);
    /* By that sample: whether the Region has no such table, or one without a replica. */
    bool (*lacks_global)(void *context, const struct region_process *region, struct bytes table);
    void *context;
};
void door_set_monitor(struct door *door, struct door_monitor monitor);

/* ---- For the other files of the door ---- */

struct door_regions *door_regions_new(struct door *door);
void door_regions_free(struct door_regions *regions);

/* The stages BEFORE and AFTER. Each calls door_try_go_on, now or later. */
void door_regions_before(struct door_regions *regions, struct door_try *attempt);
void door_regions_after(struct door_regions *regions, struct door_try *attempt);
/* In whatever stage; before the trace is told. */
void door_regions_end(struct door_regions *regions, struct door_try *attempt);

/* A trace begins or ends: writes are numbered anew. */
void door_regions_restart(struct door_regions *regions);
/* A story or a rule has ended: releases the writes that were held for it. */
void door_regions_review(struct door_regions *regions);
/* For a reset, once all tries have ended: forgets the held writes. */
void door_regions_reset(struct door_regions *regions);

#endif
