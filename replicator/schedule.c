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
#include "replicator/replicator_internal.h"

enum { PERIOD_SIXTHS = 10 };

/* ---- Timers: a binary heap, whose root is at index 1 ---- */

static void timer_put(struct replicator *replicator, uint32_t at, struct member *member)
{
    replicator->timers[at] = member;
    member->timer = at;
}

/* Fills the hole at `at` with the member, and restores the order. */
static void timer_sift(struct replicator *replicator, uint32_t at, struct member *member)
{
    struct member **timers = replicator->timers;
    for (; at > 1 && member->due_ns < timers[at / 2]->due_ns; at /= 2)
        timer_put(replicator, at, timers[at / 2]);
    for (uint32_t child; (child = 2 * at) <= replicator->timer_count; at = child) {
        if (child < replicator->timer_count && timers[child + 1]->due_ns < timers[child]->due_ns)
            child++;
        if (member->due_ns <= timers[child]->due_ns)
            break;
        timer_put(replicator, at, timers[child]);
    }
    timer_put(replicator, at, member);
}

static void timer_start(struct member *member, uint64_t due_ns)
{
    struct replicator *replicator = member->replica->replicator;
    if (++replicator->timer_count >= replicator->timer_cap) {
        replicator->timer_cap = 2 * replicator->timer_count;
        replicator->timers =
            xrealloc(replicator->timers, replicator->timer_cap * sizeof(struct member *));
    }
    member->due_ns = due_ns;
    timer_sift(replicator, replicator->timer_count, member);
}

void schedule_cancel(struct member *member)
{
    struct replicator *replicator = member->replica->replicator;
    if (member->timer == 0)
        return;
    struct member *last = replicator->timers[replicator->timer_count--];
    if (last != member)
        timer_sift(replicator, member->timer, last);
    member->timer = 0;
}

void schedule_run(struct replicator *replicator)
{
    while (replicator->timer_count > 0 && replicator->timers[1]->due_ns <= replicator->mono_ns) {
        struct member *member = replicator->timers[1];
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
    if (member->timer != 0)
        return 0;
    uint32_t first = lag_ring_find(ring, member->sent), low = first, high = ring->count;
    if (first == ring->count)
        return replica_last(member->replica); /* it had them before it lost its disk */
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (shipment_ns(member, middle) <= now)
            low = middle + 1;
        else
            high = middle;
    }
    if (low > first)
        return lag_ring_at(ring, low - 1)->seq;
    timer_start(member, shipment_ns(member, first));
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
    if (member->timer == 0)
        return;
    schedule_cancel(member);
    member_ready(member);
    replica->replicator->urgent = true;
}
