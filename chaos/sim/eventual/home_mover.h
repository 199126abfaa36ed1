/* SPDX-License-Identifier: Apache-2.0 */
#ifndef SIM_EVENTUAL_HOME_MOVER_H
#define SIM_EVENTUAL_HOME_MOVER_H

/* The harness's part in a move of homes. It draws moves from a generator of its own, and carries
 * them out with the shipped protocol (conflict/handover.h). Now and then a Region gives no answer.
 */

#include "chaos/sim/eventual/home_oracle.h"
#include "conflict/handover.h"

struct home_mover {
    struct home_oracle *oracle;
    struct rng rng;
    struct home_move move; /* under way unless its `to` is REGION_ID_NONE */
    struct handover handover;
    uint32_t writes_before_fence;
};

/* May begin a move, and takes one step of it. Afterwards the Regions must be told the view. */
void home_mover_step(struct home_mover *mover);
/* Gives up the move under way, if there is one. */
void home_mover_stop(struct home_mover *mover);

#endif
