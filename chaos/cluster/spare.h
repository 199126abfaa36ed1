/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CLUSTER_SPARE_H
#define CLUSTER_SPARE_H

/* A second process of a Region whose rows are in PostgreSQL. Each of the two has a *seat*: ports
 * and a data directory of its own, as on two machines. They decide between themselves, by the
 * store's lock, which one is the owner. The harness only follows, as a load balancer would:
 *
 *     clients --> proxy on the Region's address --> the seat that has last said `ready`
 *     links   ----------------------------------> that seat's port for peers
 *
 * region->process is always the process of that seat, so faults and commands strike the owner. When
 * the spare says `ready`, the two change roles. The old owner is neither told nor ended. */

#include "chaos/base/os/address.h"

struct region_process;
struct spare;

struct spare_events {
    /* `old` is where the old owner listens, if it had served and still lives; else NULL. */
    void (*took_over)(void *context, struct region_process *region, const struct address *old);
    /* The spare has ended for good, or could not be started. */
    void (*failed)(void *context, struct region_process *region, const char *reason);
    void *context;
};

/* Before the Region's first start. The spare starts when the Region first serves. False: errno. */
bool spare_add(struct region_process *region, const struct spare_events *events);

/* These do nothing for a Region without a spare. */
/* An old owner that was paused goes on, and one that was killed starts again, as the spare. */
void spare_release(struct region_process *region);
void spare_follow_state(struct region_process *region);
void spare_kill(struct region_process *region);
bool spare_runs(const struct region_process *region);
void spare_remove(struct region_process *region);

#endif
