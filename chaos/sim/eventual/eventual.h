/* SPDX-License-Identifier: Apache-2.0 */
#ifndef SIM_EVENTUAL_EVENTUAL_H
#define SIM_EVENTUAL_EVENTUAL_H

/* One simulated run of an eventual global table: two to four regions, clients that write and read
 * few keys everywhere, a drawn plan of faults, then healing. In some runs disks are lost, several
 * of them, also that of a Region from which another is just being filled again. In others they lose
 * their newest batches. Judged all the while and at the end:
 *
 *   acknowledged is kept     a write that was answered is durable in its Region when it is answered
 *   reads are committed      a read shows nothing that is not durable, and never less than the
 *                            reader's own Region had acknowledged before it, on this disk
 *   convergence              after healing every replica holds, for every key, the greatest version
 *                            that any disk has had since it was new; only what no disk has any more
 *                            is lost, and counted
 *   the ledger is true       it names only writes that were thrown away unseen, with their images,
 *                            and accounts for every one
 *   logs                     are not cut below what a member still needs
 *   tombstones               go in the end, and no deleted item comes back
 *   removal                  a replica that is deleted hands its acknowledged writes over first
 *   homes                    each write is counted in one class, and each stray has its row
 *   reject and forward       only the home writes, at most once, and as the answer says
 *   progress                 all of this within a bounded time after healing */

#include "chaos/sim/core/replay.h"

void sim_eventual_replay(const struct sim_replay *replay, struct sim_verdict *ret);

#endif
