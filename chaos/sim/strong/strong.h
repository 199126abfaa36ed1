/* SPDX-License-Identifier: Apache-2.0 */
#ifndef SIM_STRONG_STRONG_H
#define SIM_STRONG_STRONG_H

/* One simulated run of a strong table in whole Regions. The table has three data members, or two
 * and a witness, which lives in a full Region or in a witness-only one. UpdateTable makes the table
 * strong while faults may already strike. Clients run in every data Region under a drawn plan of
 * faults, and then the faults heal. Some runs dissolve the table and make it strong again.
 *
 * consensus_run.h checks the consensus alone. This file checks its owner, the region core, by the
 * contents of the disks and the answers to clients:
 *
 *   durable on two        before an entry's item is written, and before a client is answered
 *   applied index         in a store it never moves back
 *   one log               members write the same item for the same index
 *   linearizable          every key's history, from the first request to the last
 *   not done is not done  a refused write is nowhere
 *   committed reads       an eventual read shows an item that was once committed, whole
 *   equal                 healed members hold the same items at the same index, with right counts
 *   one history           members begin it behind the same entry, before any of them has a stream
 *   progress              requests are answered, groups serve, the control plane finishes */

#include "chaos/sim/core/replay.h"

void sim_strong_replay(const struct sim_replay *replay, struct sim_verdict *ret);

#endif
