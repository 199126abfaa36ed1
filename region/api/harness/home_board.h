/* SPDX-License-Identifier: Apache-2.0 */
#ifndef API_HARNESS_HOME_BOARD_H
#define API_HARNESS_HOME_BOARD_H

/* Memory that the harness writes and its Regions read. It says which Regions do not serve, and
 * when the file of home rules has changed. A Region looks at it before each round of requests.
 *
 * A message would not do: a client that fails over at once would arrive before it, and its write
 * would be called a stray. The harness posts an outage here before it causes it, so no Region, not
 * even one that was paused, judges a later request by older news.
 *
 * There are two copies of the list. The writer fills the one that is not shown and then counts
 * `posts` up, so a reader never waits for a writer that is stopped. */

#include <stdatomic.h>

#include "region/api/harness/peer_board.h"
#include "region/api/harness/risk_ring.h"
#include "region/state/home_view.h"

/* Holds the number of the descriptor that a Region maps. */
#define HOME_BOARD_VARIABLE "TIDEMARK_HOME_BOARD"

/* The other way, a Region with a board prints lines on its standard output. */
#define HOME_LINE_TAG "home " /* then JSON: [table, the value of its HOME_TAG or null] */
#define HOME_LINE_NEW_STORE "new store"
#define HOME_LINE_REFILL "refill " /* then JSON: [enum home_refill, home_outage.refused_ns] */

enum { HOME_OUTAGES_MAX = 1024 };

struct home_board {
    _Atomic uint64_t rules; /* how often the file has been written; 0: there is none */
    _Atomic uint64_t posts;
    _Atomic uint64_t forgotten; /* rises when the file of forgotten Regions has changed */
    /* The number of the last `tidemark access watch`. It runs until that monotonic time. */
    _Atomic uint64_t watch, watch_until_ns;
    struct {
        uint32_t count;
        struct home_outage at[HOME_OUTAGES_MAX];
    } lists[2];
    struct peer_board peers;
    /* By Region id: the items written at its own port, over all its processes. A Region counts
     * before it responds, so the harness knows of these writes even after a SIGKILL. */
    _Atomic uint64_t direct_writes[REGION_ID_MAX + 1];
    /* Likewise, the monotonic times of requests for items. The harness takes `first_ns` away. */
    struct direct_requests {
        _Atomic uint64_t first_ns, last_ns;
    } direct_requests[REGION_ID_MAX + 1];
    struct risk_ring risks[RISK_RINGS]; /* by place in `peers`; a larger cluster is not judged */
};

void home_board_post(struct home_board *board, const struct home_outage *outages, uint32_t count);
/* Copies the list into view->outages, which has room for HOME_OUTAGES_MAX. Returns `posts`. */
uint64_t home_board_read(struct home_board *board, struct home_view *view);

#endif
