/* SPDX-License-Identifier: Apache-2.0 */
/* When a leader should not lead any more: nobody hears it, its disk stalls, another Region proposes
 * most, or it is only the witness, keeping house until a data member has caught up. A hand-over is
 * TimeoutNow to a member that has the whole log (thesis, 3.10); until it comes to pass, or is given
 * up, no new proposal is evaluated, so that the member stays caught up. It waits for evaluations
 * under way, whose entries would cost the member the election. */

#include "witness/consensus_internal.h"

/* Another Region must propose this many times as much, and at least so often, in two windows
 * running. */
enum { FAVOUR_TIMES = 2, FAVOUR_MIN = 16 };

enum {
    FASTER_TIMES = 4,  /* equal disks differ by two, as a write may wait for the one before it */
    LAG_MEMORY = 8,    /* each timed entry shrinks a member's lag by one part in so many */
    BACKOFF_MEMORY = 6 /* a back-off lasts this many times election_ns_max */
};

bool consensus_quorum_heard(const struct consensus *c)
{
    if (c->quiet)
        return true;
    each_peer(c, peer)
    {
        if (c->now - c->peers[peer].heard_ns < consensus_patience(c))
            return true;
    }
    return false;
}

static bool can_lead(const struct consensus *c, uint8_t member)
{
    return member != c->config.self && c->config.kinds[member] == CONSENSUS_DATA &&
           c->peers[member].boot && c->peers[member].standing == CONSENSUS_FULL &&
           c->now - c->peers[member].heard_ns < consensus_patience(c);
}

void consensus_transfer_begin(struct consensus *c, uint8_t to)
{
    if (c->transfer_to != CONSENSUS_NOBODY || !can_lead(c, to))
        return;
    consensus_trace(c, TRACE_INFO, "hands over to %u", to);
    c->transfer_to = to;
    c->transfer_told = false;
    c->transfer_until = c->now + 2 * consensus_patience(c);
    consensus_transfer_try(c);
}

void consensus_transfer_try(struct consensus *c)
{
    if (c->transfer_to == CONSENSUS_NOBODY || c->transfer_told || c->evaluating > 0 ||
        c->peers[c->transfer_to].match != last_index(c))
        return;
    struct consensus_message m = consensus_message_to(c, MESSAGE_TIMEOUT_NOW, c->transfer_to);
    consensus_send(c, &m);
    c->transfer_told = true;
}

void consensus_caretaker_try(struct consensus *c)
{
    if (!is_witness(c))
        return;
    for (uint8_t i = 0; i < CONSENSUS_MEMBERS; i++)
        if (can_lead(c, i) && c->peers[i].match == last_index(c))
            consensus_transfer_begin(c, i);
}

void consensus_note_lag(const struct consensus *c, struct peer *peer)
{
    uint64_t waited_ns = min_u64(c->now - peer->lag.since_ns, c->config.election_ns_max);
    if (peer->match < peer->lag.index)
        peer->lag.longest_ns = max_u64(peer->lag.longest_ns, waited_ns);
}

/* Begins to time our last entry, once the member has the one that was timed before. An outage does
 * not count as lag. */
static void time_next_entry(struct consensus *c, uint8_t member)
{
    struct peer_lag *lag = &c->peers[member].lag;
    if (!can_lead(c, member))
        *lag = (struct peer_lag){0};
    if (c->peers[member].match < lag->index)
        return;
    lag->index = last_index(c);
    lag->since_ns = c->now;
    lag->longest_ns -= lag->longest_ns / LAG_MEMORY;
}

/* Finds a member that has our stalled write durably, and whose disk is clearly faster. Of two, the
 * longer log wins. */
static uint8_t find_faster(const struct consensus *c, uint64_t stall_ns)
{
    uint8_t best = CONSENSUS_NOBODY;
    each_peer(c, i)
    {
        if (can_lead(c, i) && c->peers[i].match >= c->writing[c->writing_head].last_index &&
            FASTER_TIMES * c->peers[i].lag.longest_ns < stall_ns &&
            (best == CONSENSUS_NOBODY || c->peers[i].match > c->peers[best].match))
            best = i;
    }
    return best;
}

/* Hands over to a faster disk if a write has taken half an election timeout. If this member soon
 * leads and stalls again, that has not helped, so it waits for a stall of twice the length. */
static void stall_timeout(struct consensus *c)
{
    c->stall_at = c->now + consensus_patience(c) / 2;
    each_peer(c, i) time_next_entry(c, i);
    if (!c->writing_count || c->transfer_to != CONSENSUS_NOBODY)
        return;
    uint64_t stall_ns = c->now - c->writing[c->writing_head].at_ns;
    if (stall_ns < consensus_patience(c) / 2 ||
        (c->now < c->backoff_until && stall_ns < c->backoff_ns))
        return;
    uint8_t faster = find_faster(c, stall_ns);
    if (faster == CONSENSUS_NOBODY)
        return;
    c->backoff_ns = consensus_clamp_wait(c, 2 * stall_ns);
    c->backoff_until = c->now + BACKOFF_MEMORY * c->config.election_ns_max;
    consensus_transfer_begin(c, faster);
}

static void favour_timeout(struct consensus *c)
{
    c->placement_at = c->now + c->config.placement_ns;
    uint64_t own = c->origins[c->config.self].proposed;
    uint8_t most = c->config.self;
    for (uint8_t i = 0; i < CONSENSUS_MEMBERS; i++)
        if (c->origins[i].proposed > c->origins[most].proposed)
            most = i;
    bool clear = most != c->config.self && c->origins[most].proposed >= FAVOUR_MIN &&
                 c->origins[most].proposed >= FAVOUR_TIMES * own;
    for (uint8_t i = 0; i < CONSENSUS_MEMBERS; i++)
        c->origins[i].proposed = 0;
    uint8_t before = c->placement_favourite;
    c->placement_favourite = clear ? most : CONSENSUS_NOBODY;
    if (clear && before == most)
        consensus_transfer_begin(c, most);
}

void consensus_placement_timeout(struct consensus *c)
{
    if (c->transfer_to != CONSENSUS_NOBODY && c->now >= c->transfer_until)
        c->transfer_to = CONSENSUS_NOBODY;
    if (c->now >= c->stall_at)
        stall_timeout(c);
    if (c->config.placement_ns && c->now >= c->placement_at)
        favour_timeout(c);
}
