/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/service/routing.h"

#include <string.h>

#include "chaos/history/items.h"

enum { HEALTHY_ABOVE_PERCENT = 18 }; /* of the checkers, as in Route 53 */

/* If no Region is eligible, all are, as in Route 53. Under `failover` the set has only one Region,
 * so that the health of a standby changes no response. */
static uint8_t eligible_if(const struct routing *routing, uint8_t healthy)
{
    const struct service_settings *settings = routing->settings;
    unsigned set = routing->on & (settings->policy == SERVICE_MANUAL ? 0xff : healthy);
    set = set != 0 ? set : settings->regions;
    return (uint8_t)(settings->policy == SERVICE_FAILOVER ? 1u << __builtin_ctz(set) : set);
}

static uint8_t eligible(const struct routing *routing)
{
    return eligible_if(routing, routing->healthy);
}

void routing_init(struct routing *routing, const struct service_settings *settings)
{
    *routing = (struct routing){.settings = settings,
                                .healthy = settings->regions,
                                .on = settings->regions & (uint8_t)~settings->off,
                                .deadline_ns = UINT64_MAX};
    for (uint32_t i = 0; i < ROUTING_RESOLVERS; i++)
        routing->resolvers[i] =
            (struct resolver){{eligible(routing), eligible(routing)}, {UINT64_MAX, UINT64_MAX}};
}

/* ---- Time ---- */

/* Sets the time at which a response that has just become stale expires. */
static void schedule_lookup(struct routing *routing, uint32_t resolver, uint64_t now_ns)
{
    routing->resolvers[resolver].due_ns[0] =
        now_ns + routing->settings->ttl_ns * (ROUTING_RESOLVERS - resolver) / ROUTING_RESOLVERS;
    if (resolver == 0)
        routing->slowest.chosen = false;
}

static void advance_stragglers(struct resolver *resolver, uint64_t now_ns)
{
    if (resolver->due_ns[1] <= now_ns)
        resolver->answers[1] = resolver->answers[0];
    if (resolver->answers[1] == resolver->answers[0])
        resolver->due_ns[1] = UINT64_MAX;
}

void routing_advance(struct routing *routing, uint64_t now_ns)
{
    routing->deadline_ns = UINT64_MAX;
    for (uint32_t i = 0; i < ROUTING_RESOLVERS; i++) {
        struct resolver *resolver = &routing->resolvers[i];
        if (resolver->answers[0] != eligible(routing) && resolver->due_ns[0] == UINT64_MAX)
            schedule_lookup(routing, i, now_ns);
        uint64_t lookup_ns = resolver->due_ns[0];
        if (lookup_ns <= now_ns) {
            advance_stragglers(resolver, lookup_ns);
            resolver->answers[0] = eligible(routing);
            resolver->due_ns[0] = UINT64_MAX;
            numbers_lower(&resolver->due_ns[1], lookup_ns + routing->settings->straggle_ns);
        }
        advance_stragglers(resolver, now_ns);
        numbers_lower(&routing->deadline_ns, resolver->due_ns[0]);
        numbers_lower(&routing->deadline_ns, resolver->due_ns[1]);
    }
}

static bool is_voted_healthy(const struct routing *routing, uint8_t region)
{
    uint64_t votes = 0;
    for (uint32_t i = 0; i < routing->settings->checkers; i++)
        votes += !routing->checkers[region][i].unhealthy;
    return 100 * votes > HEALTHY_ABOVE_PERCENT * routing->settings->checkers;
}

void routing_note_check(struct routing *routing, uint8_t region, uint32_t checker, bool passed,
                        uint64_t now_ns)
{
    struct checker *own = &routing->checkers[region][checker];
    own->streak = passed != own->unhealthy ? 0 : (uint8_t)(own->streak + 1);
    if (own->streak < routing->settings->threshold)
        return;
    *own = (struct checker){.unhealthy = !passed};
    if (is_voted_healthy(routing, region) == (routing->healthy >> region & 1))
        return;
    routing_advance(routing, now_ns);
    routing->healthy ^= (uint8_t)(1u << region);
    routing_advance(routing, now_ns);
}

void routing_set_controls(struct routing *routing, uint8_t on, uint64_t now_ns)
{
    routing_advance(routing, now_ns);
    routing->on = on;
    routing_advance(routing, now_ns);
}

bool routing_is_moving(const struct routing *routing, uint8_t healthy)
{
    for (uint32_t i = 0; i < ROUTING_RESOLVERS; i++) {
        const uint8_t *answers = routing->resolvers[i].answers;
        if (answers[0] != eligible_if(routing, healthy) ||
            answers[routing->settings->stragglers > 0] != answers[0])
            return true;
    }
    return false;
}

/* ---- Users ---- */

static uint8_t spread(unsigned set, uint64_t user)
{
    for (uint64_t skip = user % (uint64_t)__builtin_popcount(set); skip > 0; skip--)
        set &= set - 1;
    return (uint8_t)__builtin_ctz(set);
}

static uint8_t pick(const struct service_settings *settings, unsigned response,
                    struct routing_user user)
{
    if (settings->policy != SERVICE_NEAREST)
        return spread(response, user.number);
    uint8_t home =
        user.home != ROUTING_NO_HOME ? user.home : spread(settings->regions, user.number);
    unsigned from_home = response >> home << home;
    return (uint8_t)__builtin_ctz(from_home != 0 ? from_home : response);
}

static bool is_slowest(const struct routing *routing, uint64_t number)
{
    return routing->slowest.chosen && routing->slowest.number == number;
}

bool routing_note_request(struct routing *routing, struct routing_user user, uint64_t now_ns)
{
    const struct service_settings *settings = routing->settings;
    if (is_slowest(routing, user.number))
        routing->slowest.failed_ns = UINT64_MAX;
    bool is_gone = routing->slowest.chosen && numbers_since(routing->slowest.failed_ns, now_ns) >
                                                  settings->ttl_ns / ROUTING_RESOLVERS;
    if ((routing->slowest.chosen && !is_gone) ||
        pick(settings, routing->resolvers[0].answers[0], user) ==
            pick(settings, eligible(routing), user))
        return false;
    routing->slowest.chosen = true;
    routing->slowest.number = user.number;
    routing->slowest.failed_ns = UINT64_MAX;
    return is_gone;
}

/* The resolver is shifted in each round of users, or all users of a resolver would have one home.
 * The multiples of the golden ratio lie evenly between 0 and 1. */
uint8_t routing_choose(const struct routing *routing, struct routing_user user)
{
    uint64_t own = (7 * user.number + user.number / ROUTING_RESOLVERS) % ROUTING_RESOLVERS;
    const struct resolver *resolver =
        &routing->resolvers[is_slowest(routing, user.number) ? 0 : own];
    double lot = (double)((user.number + 1) * UINT64_C(0x9e3779b97f4a7c15) >> 11) * 0x1p-53;
    return pick(routing->settings, resolver->answers[lot < routing->settings->stragglers], user);
}

static double share_by(const struct service_settings *settings, unsigned response, uint8_t region)
{
    int count =
        __builtin_popcount(settings->policy == SERVICE_NEAREST ? settings->regions : response);
    int hits = 0;
    for (int user = 0; user < count; user++)
        hits += pick(settings, response, (struct routing_user){(uint64_t)user, ROUTING_NO_HOME}) ==
                region;
    return (double)hits / count;
}

double routing_share(const struct routing *routing, uint8_t region)
{
    const struct service_settings *settings = routing->settings;
    double sum = 0;
    for (uint32_t i = 0; i < ROUTING_RESOLVERS; i++) {
        const uint8_t *answers = routing->resolvers[i].answers;
        sum += share_by(settings, answers[0], region) * (1 - settings->stragglers) +
               share_by(settings, answers[1], region) * settings->stragglers;
    }
    return sum / ROUTING_RESOLVERS;
}

/* ---- Users without a name ---- */

void routing_note_failure(struct routing *routing, uint64_t number, uint64_t now_ns)
{
    if (is_slowest(routing, number))
        routing->slowest.failed_ns = now_ns;
}

static uint64_t take_absent(struct routing *routing, uint32_t index)
{
    struct routing_user *user = &routing->absent[index];
    uint64_t number = user->number;
    memmove(user, user + 1, (--routing->absent_count - index) * sizeof(*user));
    return number;
}

void routing_note_disconnect(struct routing *routing, struct routing_user user)
{
    if (routing->absent_count == ROUTING_ABSENT_MAX)
        (void)take_absent(routing, 0);
    routing->absent[routing->absent_count++] = user;
}

uint64_t routing_connect(struct routing *routing, struct routing_user fresh)
{
    for (uint32_t i = 0; i < routing->absent_count; i++)
        if (routing->absent[i].home == fresh.home)
            return take_absent(routing, i);
    return fresh.number;
}
