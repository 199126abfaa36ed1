/* SPDX-License-Identifier: Apache-2.0 */
#ifndef STATE_UPWARD_H
#define STATE_UPWARD_H

/* The only calls from the data path and the strong groups to the folders above them. tests/tidy.sh
 * allows exactly these. Do not add more. */

#include "region/state/request.h"

/* catalog/membership.c: a peer has all that this partition held; a group's standing has changed. */
void group_caught_up(struct region *region, struct partition *partition, uint16_t peer);
void group_advance(struct region *region, struct table_state *table);
/* catalog/control_peer.c: a Hello named these tables. */
void gossip(struct region *region, uint16_t peer, struct bytes descriptions);
/* catalog/erase.c: nobody uses the table any more; its rows go if it was dropped. */
void table_erase(struct region *region, struct table_state *table);
/* core/read.c: what had to be asked before the store may be read has been answered. */
void read_continue(struct region *region, struct request *request);

#endif
