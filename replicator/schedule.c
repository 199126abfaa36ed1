/* SPDX-License-Identifier: Apache-2.0 */
/* Computes when a member's writes may be sent. Time is cut into periods of ten sixths of the lag,
 * shifted by the member's phase. Each period has one shipment, somewhere in its first sixth of the
 * lag. A shipment takes the writes that are older than a sixth of the lag:
 *
 *     period     |---------|---------|---------|
 *     shipment    ^        ^          ^
 *
 * The times follow from the seed and the clock, and the replica's ring has the commit times. So a
 * member keeps nothing for its waiting writes but one timer. */

#include "replicator/schedule.h"

#include "conflict/base/check.h"
#include "conflict/base/crc32c.h"
#include "conflict/base/search.h"
#include "replicator/replicator_internal.h"

enum { PERIOD_SIXTHS = 10 };

/* ---- Timers ---- */

void schedule_cancel(struct member *member)
{
    timer_heap_stop(&member->replica->replicator->timers, &member->timer);
}

void schedule_run(struct replicator *replicator)
{
    while (timer_heap_next_ns(&replicator->timers) <= replicator->mono_ns) {
        struct member *member =
            container_of(timer_heap_first(&replicator->timers), struct member, timer);
        schedule_cancel(member);
        member_ready(member);
    }
}

/* ---- Shipments ---- */

static uint64_t mix(uint64_t seed)
{
    struct rng rng;
    rng_init(&rng, seed);
    return rng_next(&rng);
}

/* Returns when the writes of this entry of the ring are shipped. */
static uint64_t shipment_ns(const struct member *member, uint32_t entry)
{
    uint64_t sixth = ms_to_ns(member->schedule.lag_ms) / 6, period = PERIOD_SIXTHS * sixth;
    uint64_t ripe = lag_ring_at(&member->replica->ring, entry)->mono_ns + sixth +
                    ms_to_ns(member->schedule.extra_ms);
    if (sixth == 0)
        return ripe;
    uint64_t phase = member->schedule_seed % period;
    for (uint64_t number = (ripe + phase) / period;; number++) {
        uint64_t shifted = number * period + mix(member->schedule_seed + number) % sixth;
        if (shifted >= ripe + phase)
            return shifted - phase;
    }
}

uint64_t schedule_limit(struct member *member)
{
    const struct lag_ring *ring = &member->replica->ring;
    uint64_t now = member->replica->replicator->mono_ns;
    if (member->timer.place != 0)
        return 0;
    uint32_t first = lag_ring_find(ring, member->sent);
    if (first == ring->count)
        return replica_last(member->replica); /* it had them before it lost its disk */
    uint32_t due = partition_point(i, ring->count - first, shipment_ns(member, first + i) <= now);
    if (due > 0)
        return lag_ring_at(ring, first + due - 1)->seq;
    timer_heap_set(&member->replica->replicator->timers, &member->timer,
                   shipment_ns(member, first));
    return 0;
}

void schedule_set(struct replica *replica, uint16_t peer, struct schedule schedule)
{
    check(schedule.lag_ms <= SCHEDULE_MS_MAX);
    check(schedule.extra_ms <= SCHEDULE_MS_MAX);
    struct member *member = member_find(replica, peer);
    if (schedule.waived)
        schedule = (struct schedule){.waived = schedule.lag_ms + schedule.extra_ms > 0};
    if (!member)
        return;
    uint64_t table = crc32c(0, bytes_make(replica->place.group_id, WIRE_GROUP_ID_LEN));
    member->schedule = schedule;
    member->schedule_seed = mix(replica->replicator->config.seed ^ table << 32 ^
                                (uint64_t)replica->place.partition << 16 ^ peer);
    if (member->timer.place == 0)
        return;
    schedule_cancel(member);
    member_ready(member);
    replica->replicator->urgent = true;
}
