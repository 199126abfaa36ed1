/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CLUSTER_STACK_ROUTING_H
#define CLUSTER_STACK_ROUTING_H

/* A model of failover by DNS, without I/O. Health checks and routing controls decide which Regions
 * are eligible. Each resolver looks that set up once in a time to live, at a moment of its own, and
 * the policy picks a user's Region from it. A set has a bit for each Region's index. */

#include "chaos/scenario/service.h"

enum { ROUTING_RESOLVERS = 16, ROUTING_NO_HOME = 0xff };

struct routing {
    const struct service_settings *settings;
    uint8_t healthy, on;
    uint8_t streaks[SERVICE_REGIONS_MAX]; /* checks in a row that contradict `healthy` */
    uint64_t began_ns;
    uint64_t deadline_ns; /* of the next change of an answer; UINT64_MAX: none is due */
    struct resolver {
        uint8_t answers[2]; /* the second is that of its stragglers */
        uint64_t due_ns[2]; /* when each is replaced; UINT64_MAX: it is current */
    } resolvers[ROUTING_RESOLVERS];
};

void routing_init(struct routing *routing, const struct service_settings *settings,
                  uint64_t now_ns);
/* To be called at deadline_ns. */
void routing_advance(struct routing *routing, uint64_t now_ns);
void routing_note_check(struct routing *routing, uint8_t region, bool passed, uint64_t now_ns);
void routing_set_controls(struct routing *routing, uint8_t on, uint64_t now_ns);
/* Whether users are moving, or will be once the checks have found these Regions healthy. */
bool routing_is_moving(const struct routing *routing, uint8_t healthy);

/* `user` is any number. Consecutive ones are spread evenly over resolvers, stragglers and homes. */
uint8_t routing_choose(const struct routing *routing, uint64_t user, uint8_t home);
/* The share of the users without a home of their own who go to the Region now. */
double routing_share(const struct routing *routing, uint8_t region);

#endif
