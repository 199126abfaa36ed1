/* SPDX-License-Identifier: Apache-2.0 */
#ifndef SIM_CONSENSUS_CONSENSUS_RUN_H
#define SIM_CONSENSUS_CONSENSUS_RUN_H

/* One simulated run of a strong group: three data members, or two and a witness; clients in every
 * Region on few keys; a drawn plan of faults; then healing. After every event the rules of the
 * protocol are checked on the inside of all members (consensus_oracle.c says which); at the end,
 * that every key's history is linearizable, that everything works again within a bounded time, and
 * that it does so too with one link cut or one member gone. */

#include "chaos/sim/core/replay.h"

void sim_consensus_replay(const struct sim_replay *replay, struct sim_verdict *ret);

#endif
