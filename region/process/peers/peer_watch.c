/* SPDX-License-Identifier: Apache-2.0 */
/* The harness answers every wish: it lists the Region, or counts a failure. It ends every start
 * within PEER_START_MS_MAX. So the watch needs no time limit of its own. */

#include "region/process/peers/peer_watch.h"

#include <stdio.h>

#include "conflict/home.h"

enum { POLL_MS = 2 };

void peer_watch_init(struct peer_watch *watch, struct peer_board *board, struct region_config *core)
{
    *watch = (struct peer_watch){0};
    for (uint32_t i = 0; board && i < atomic_load(&board->count); i++) {
        if (board->regions[i] != core->region)
            continue;
        *watch = (struct peer_watch){.board = board, .own = i};
        core->cluster_grows = board->grows;
        core->is_newcomer = (atomic_load(&board->fresh) & home_region_bit(core->region)) != 0;
    }
}

bool peer_watch_is_first(const struct peer_watch *watch)
{
    return watch->own == 0;
}

void peer_watch_want(struct peer_watch *watch, uint16_t region)
{
    watch->wanted |= home_region_bit(region);
    watch->failures_seen[region] = atomic_load(&watch->board->failures[region].count);
    printf(PEER_LINE_WANT "%s\n", region_id_name(region));
    fflush(stdout);
}

static void add_listed(struct peer_watch *watch, struct peers *peers, struct driver *driver)
{
    for (uint32_t count = atomic_load(&watch->board->count); watch->seen < count; watch->seen++) {
        uint16_t region = watch->board->regions[watch->seen];
        char address[sizeof("127.0.0.1:65535")];
        snprintf(address, sizeof(address), "127.0.0.1:%u",
                 watch->board->ports[watch->own][watch->seen]);
        if (watch->seen == watch->own || !peers_add(peers, region, address))
            continue;
        if (!(watch->wanted & home_region_bit(region)))
            watch->failures_seen[region] = atomic_load(&watch->board->failures[region].count);
        watch->wanted &= ~home_region_bit(region);
        watch->starting |= home_region_bit(region);
        driver_step_first(driver, &(struct region_input){.kind = REGION_PEER_ADD, .peer = region});
    }
}

/* Tells the core if the start of the Region, or the wish for it, has come to an end. */
static void follow(struct peer_watch *watch, uint16_t region, struct peers *peers,
                   struct driver *driver)
{
    uint64_t bit = home_region_bit(region);
    bool listed = (watch->starting & bit) != 0;
    if (listed && (atomic_load(&watch->board->starting) & bit) != 0)
        return;
    const struct peer_failure *failure = &watch->board->failures[region];
    struct region_input in = {.kind = REGION_PEER_STARTED,
                              .peer = region,
                              .failed =
                                  atomic_load(&failure->count) != watch->failures_seen[region]};
    if (!listed && !in.failed)
        return;
    if (in.failed)
        in.bytes = bytes_make(failure->reason, strnlen(failure->reason, sizeof(failure->reason)));
    if (listed)
        peers_connect(peers, region);
    watch->starting &= ~bit;
    watch->wanted &= ~bit;
    driver_step_first(driver, &in);
}

void peer_watch_before_round(struct peer_watch *watch, struct peers *peers, struct driver *driver)
{
    if (!watch->board)
        return;
    add_listed(watch, peers, driver);
    for (uint64_t open = watch->starting | watch->wanted; open != 0; open &= open - 1)
        follow(watch, (uint16_t)__builtin_ctzll(open), peers, driver);
}

uint64_t peer_watch_deadline(const struct peer_watch *watch, uint64_t now_ns)
{
    return (watch->starting | watch->wanted) != 0 ? now_ns + POLL_MS * UINT64_C(1000000)
                                                  : UINT64_MAX;
}
