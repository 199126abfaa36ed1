/* SPDX-License-Identifier: Apache-2.0 */
/* What happens to messages: the link's own delay as the scenario gives it, and on top what the
 * faults that are active just now make of it. A cut is of the stream that `from` opens, as the
 * harness's proxies have it; all else is of what `from` sends to `to`. */

#include "chaos/cluster/proxy/toxic.h"
#include "chaos/sim/scenario/play_internal.h"

void play_links_apply(struct play *play)
{
    for (uint32_t from = 0; from < play->cluster.node_count; from++) {
        for (uint32_t to = 0; to < play->cluster.node_count; to++) {
            struct wanted_link was = play->ways[from][to].wanted;
            struct wanted_link is = active_faults_link(&play->active, from, to);
            play->ways[from][to].wanted = is;
            if (is.cut != was.cut)
                sim_cluster_cut(&play->cluster, from, to, is.cut);
            if (was.silent && !is.silent) /* what was swallowed is not coming any more */
                sim_cluster_reset(&play->cluster, from, to);
        }
    }
}

/* ---- Messages ---- */

/* What swallows or throttles is kept together for all faults: each of them has struck. */
static void strike_all(struct play *play, uint32_t from, uint32_t to, bool hole)
{
    for (struct play_fault *fault = NULL; play_next_fault(play, &fault);) {
        bool swallows = fault->active.spec->verb == VERB_LINK_BLACKHOLE ||
                        fault->active.spec->verb == VERB_REPLICATION_PAUSE ||
                        fault->active.spec->verb == VERB_PARTITION;
        if (active_fault_on_link(&fault->active, from, to) &&
            (hole ? swallows : fault->active.spec->verb == VERB_LINK_BANDWIDTH))
            play_hit(fault, true);
    }
}

/* Whether this message is one of the fault's share: as region/api/harness/faults_strike.c draws. */
static bool strikes(struct play *play, struct play_fault *fault, uint32_t from, uint32_t to)
{
    double share = fault->active.spec->share, correlation = fault->active.spec->correlation;
    uint8_t bit = (uint8_t)(1u << to);
    if (fault->last[from].begun & bit)
        share += fault->last[from].struck & bit ? correlation * (1 - share) : -correlation * share;
    bool struck = rng_unit(&play->cluster.sim.rng) < share;
    fault->last[from].begun |= bit;
    fault->last[from].struck =
        (uint8_t)(struck ? fault->last[from].struck | bit : fault->last[from].struck & ~bit);
    return struck;
}

/* The longest that an active fault of the verb holds the message back; 0: none strikes it; 1: for
 * what has no time of its own. */
static uint64_t struck_ns(struct play *play, enum scenario_verb verb, uint32_t from, uint32_t to)
{
    uint64_t longest = 0;
    for (struct play_fault *fault = NULL; play_next_fault(play, &fault);) {
        if (fault->active.spec->verb != verb || !active_fault_on_link(&fault->active, from, to) ||
            !strikes(play, fault, from, to))
            continue;
        play_hit(fault, true);
        active_fault_observe(&fault->active, EFFECT_DETECTED, verb == VERB_LINK_CORRUPT);
        uint64_t ns = verb == VERB_LINK_REORDER ? fault->active.spec->delay_ns : 1;
        longest = ns > longest ? ns : longest;
    }
    return longest;
}

static uint64_t extra_delay(struct play *play, uint32_t from, uint32_t to)
{
    uint64_t sum = 0;
    for (struct play_fault *fault = NULL; play_next_fault(play, &fault);) {
        const struct scenario_fault *spec = fault->active.spec;
        bool delays = spec->verb == VERB_LINK_DELAY || spec->verb == VERB_LINK_JITTER;
        if (!delays || !active_fault_on_link(&fault->active, from, to))
            continue;
        play_hit(fault, true);
        sum += delay_draw(&play->cluster.sim.rng, (enum delay_distribution)spec->distribution,
                          spec->verb == VERB_LINK_DELAY ? spec->delay_ns : 0, spec->jitter_ns);
    }
    return sum;
}

struct sim_travel play_travel(void *context, uint32_t from, uint32_t to, size_t len)
{
    struct play *play = context;
    struct rng *rng = &play->cluster.sim.rng;
    struct play_way *way = &play->ways[from][to];
    const struct scenario_link *link = &play->scenario->cluster.link[from][to];
    /* What a checksum refuses is lost, and takes a log's stream with it, as what is lost does. */
    struct sim_travel travel = {.lost = way->wanted.silent ||
                                        struck_ns(play, VERB_LINK_LOSS, from, to) > 0 ||
                                        struck_ns(play, VERB_LINK_CORRUPT, from, to) > 0};
    if (way->wanted.silent)
        strike_all(play, from, to, true);
    if (travel.lost)
        return travel;
    travel.delay_ns = 50000 + extra_delay(play, from, to) +
                      delay_draw(rng, (enum delay_distribution)link->distribution, link->delay_ns,
                                 link->jitter_ns);
    if (way->wanted.rate_bytes > 0) {
        uint64_t now = now_of(play);
        uint64_t begins = way->free_ns > now ? way->free_ns : now;
        way->free_ns = begins + (uint64_t)((double)len * 1e9 / (double)way->wanted.rate_bytes);
        travel.delay_ns += way->free_ns - now;
        strike_all(play, from, to, false);
    }
    travel.repeated = struck_ns(play, VERB_LINK_DUPLICATE, from, to) > 0;
    uint64_t held_ns = struck_ns(play, VERB_LINK_REORDER, from, to);
    travel.overtakes = held_ns > 0;
    travel.delay_ns += held_ns;
    return travel;
}
