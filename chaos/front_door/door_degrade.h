/* SPDX-License-Identifier: Apache-2.0 */
#ifndef FRONT_DOOR_DOOR_DEGRADE_H
#define FRONT_DOOR_DOOR_DEGRADE_H

/* Degrades a Region as its clients see it: responses come late, stall or turn into errors, or a
 * share of the requests is blocked. Only the front door applies these rules, because the journal
 * needs both what the Region did and what the client got. They leave connecting alone.
 *
 * A call draws once, when it arrives. It gets the longest delay that hits it, and the first of the
 * other effects. The table loader's calls are never hit. */

#include "chaos/front_door/door.h"

enum degrade_effect {
    DEGRADE_NONE,
    DEGRADE_DELAY, /* the request is carried out, and its response waits */
    DEGRADE_ERROR, /* the client gets an error */
    DEGRADE_BLOCK, /* the request is dropped or held, as `how` says */
    DEGRADE_STALL  /* it is carried out, and only the head of its response is sent */
};

struct degrade_rule {
    char id[FAULTS_ID_MAX + 1];
    enum degrade_effect effect;
    struct api_fault fault; /* the requests that it hits, and its delay or error */
    enum faults_how how;
    bool applied, html; /* ERROR: the request is carried out first; the error is a web page */
    bool alternate, skips_write; /* every other write is not `applied`; the next is such a one */
    struct rng rng;
    void (*on_hit)(void *context, const char *id, const struct region_process *region);
    void *context;
    uint64_t since; /* the door's, as in struct fault_rule */
};

/* Replaces the Region's rules, and takes the array. A rule with a known id continues its draws.
 * When a rule ends, the calls that it holds go on, but a stalled one is dropped. */
void door_degrade(struct door *door, const struct region_process *region,
                  struct degrade_rule *rules, uint32_t count);
/* Forgets the rules of all Regions, and leaves the calls that they hold alone. */
void door_degrade_clear(struct door *door);
bool door_degrades(const struct door *door, const struct region_process *region);

#endif
