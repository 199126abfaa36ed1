/* SPDX-License-Identifier: Apache-2.0 */
/* The failure detector: when a follower suspects its leader. It goes by silence and not by
 * distance, because heartbeats arrive at the same rate over a link of any length.
 *
 * An idle group has no heartbeats. A member that wakes therefore makes sure that the leader wakes
 * too, and counts silence only from the time at which the leader's response is due. */

#include "witness/consensus_internal.h"

enum {
    GAP_FACTOR = 3,        /* a follower tolerates a silence of this many usual gaps */
    GAP_MEMORY = 32,       /* a gap fades away in this many times its length */
    STEADY_HEARTBEATS = 30 /* all gaps are forgotten after so many periods with no late frame */
};

/* ---- Silence ---- */

static uint64_t faded_gap(const struct consensus *c, int rank)
{
    uint64_t faded = (c->now - c->gaps_at) / GAP_MEMORY;
    return c->gaps_ns[rank] - min_u64(c->gaps_ns[rank], faded);
}

/* Goes by the second longest gap. A single long gap is no jitter: a link has gained a delay. */
uint64_t consensus_silence_max(const struct consensus *c)
{
    if (planted(PLANT_SUSPECT_BY_DISTANCE))
        return consensus_patience(c);
    return consensus_clamp_wait(c, GAP_FACTOR * faded_gap(c, 1));
}

uint64_t consensus_suspect_at(const struct consensus *c)
{
    return max_u64(c->heard_ns, c->response_due) + consensus_silence_max(c);
}

/* Forgets the gaps if no frame has been late for a while. Repeated outages look like heavy jitter,
 * and would take minutes to fade. */
static void forget_gaps_if_steady(struct consensus *c)
{
    if (c->now - c->late_at >= STEADY_HEARTBEATS * c->config.heartbeat_ns)
        c->gaps_ns[0] = c->gaps_ns[1] = 0;
}

void consensus_note_gap(struct consensus *c, const struct consensus_message *m)
{
    struct arrival *last = &c->arrivals[m->source];
    if (last->term == m->term) {
        /* Count no more than the tolerated silence, so that one outage teaches little. */
        uint64_t gap = min_u64(c->now - last->at_ns, consensus_silence_max(c));
        uint64_t longest = faded_gap(c, 0);
        c->gaps_ns[1] = max_u64(faded_gap(c, 1), min_u64(gap, longest));
        c->gaps_ns[0] = max_u64(gap, longest);
        c->gaps_at = c->now;
        if (gap > c->config.heartbeat_ns * 3 / 2)
            c->late_at = c->now;
    }
    forget_gaps_if_steady(c);
    *last = (struct arrival){.term = m->quiesce ? 0 : m->term, .at_ns = c->now};
}

/* ---- Waking an idle group ---- */

static void send_wake(struct consensus *c, uint8_t to)
{
    struct consensus_message m = consensus_message_to(c, MESSAGE_WAKE, to);
    consensus_send(c, &m);
}

void consensus_wake(struct consensus *c)
{
    if (!c->quiet)
        return;
    c->quiet = false;
    c->led_ns = c->now;
    forget_gaps_if_steady(c);
    if (role(c) == CONSENSUS_LEADER) {
        each_peer(c, peer) c->peers[peer].heard_ns = c->now;
        consensus_leader_beat(c);
        return;
    }
    c->response_due = c->now + min_u64(c->round_trip_ns, c->config.election_ns_max);
    consensus_election_reset(c);
}

void consensus_wake_leader(struct consensus *c)
{
    if (c->quiet && role(c) == CONSENSUS_FOLLOWER)
        send_wake(c, c->leader);
    consensus_wake(c);
}

/* Stays awake for a while, as the leader may have died with a request to quiesce under way. */
void consensus_on_wake(struct consensus *c)
{
    consensus_wake_leader(c);
    c->awake_until = c->now + c->config.election_ns;
}

uint64_t consensus_wake_follower_at(const struct consensus *c)
{
    if (!c->config.quiesce || list_empty(&c->requests) || c->leader == CONSENSUS_NOBODY)
        return UINT64_MAX;
    const struct request *oldest = container_of(c->requests.next, struct request, by_age);
    uint64_t began_ns = oldest->deadline_ns - c->config.request_timeout_ns;
    return max_u64(began_ns + c->config.heartbeat_ns, c->wake_again_at);
}

void consensus_wake_follower(struct consensus *c)
{
    c->wake_again_at = c->now + c->config.election_ns / 2;
    send_wake(c, (uint8_t)(CONSENSUS_MEMBERS - c->config.self - c->leader));
}
