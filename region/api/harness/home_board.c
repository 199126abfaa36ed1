/* SPDX-License-Identifier: Apache-2.0 */

#include "region/api/harness/home_board.h"

#include "conflict/base/check.h"

void home_board_post(struct home_board *board, const struct home_outage *outages, uint32_t count)
{
    check(count <= HOME_OUTAGES_MAX);
    uint64_t next = atomic_load(&board->posts) + 1;
    board->lists[next % 2].count = count;
    memcpy(board->lists[next % 2].at, outages, sizeof(*outages) * count);
    atomic_fetch_add(&board->posts, 1);
}

uint64_t home_board_read(struct home_board *board, struct home_view *view)
{
    for (;;) {
        uint64_t posts = atomic_load(&board->posts);
        view->outage_count = board->lists[posts % 2].count;
        check(view->outage_count <= HOME_OUTAGES_MAX);
        memcpy(view->outages, board->lists[posts % 2].at,
               sizeof(*view->outages) * view->outage_count);
        /* Adding 0 keeps the copy before this second look, which a plain load would not. */
        if (atomic_fetch_add(&board->posts, 0) == posts)
            return posts;
    }
}
