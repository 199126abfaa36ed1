/* SPDX-License-Identifier: Apache-2.0 */
#ifndef PROCESS_PEERS_PEER_WATCH_H
#define PROCESS_PEERS_PEER_WATCH_H

/* Follows the harness's list of Regions (region/api/harness/peer_board.h). It tells the core and
 * the peers of newcomers, and passes the core's wishes for a Region on to the harness. The board
 * cannot wake a process, so the watch polls it while a Region is starting or wished for. */

#include "region/api/harness/peer_board.h"
#include "region/process/driver/driver.h"
#include "region/process/peers/peers.h"

struct peer_watch {
    struct peer_board *board; /* NULL: there is no harness */
    uint32_t own;             /* this Region's place in the list */
    uint32_t seen;            /* of board->count */
    uint64_t starting;        /* peers that we do not connect to yet, a bit for each id */
    uint64_t wanted;          /* Regions that the harness has been asked for and has not listed */
    uint32_t failures_seen[REGION_ID_MAX + 1];
};

/* Sets the members of `core` that the board decides. `board` may be NULL. */
void peer_watch_init(struct peer_watch *watch, struct peer_board *board,
                     struct region_config *core);
/* Whether this is the cluster's first Region. A Region without a harness is. */
bool peer_watch_is_first(const struct peer_watch *watch);
/* driver_events.want_peer */
void peer_watch_want(struct peer_watch *watch, uint16_t region);
void peer_watch_before_round(struct peer_watch *watch, struct peers *peers, struct driver *driver);
/* By when the next round is due. */
uint64_t peer_watch_deadline(const struct peer_watch *watch, uint64_t now_ns);

#endif
