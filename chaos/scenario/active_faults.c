/* SPDX-License-Identifier: Apache-2.0 */
/* Finds a fault's targets, times its steps, and sums up the faults on a Region or a link. */

#include "chaos/scenario/active_faults.h"

#include <string.h>

#include "chaos/base/text/text.h"

void active_faults_init(struct active_faults *faults, const struct scenario_cluster *cluster)
{
    faults->cluster = cluster;
    list_init(&faults->list);
}

struct active_fault *active_faults_next(const struct active_faults *faults,
                                        const struct active_fault *fault)
{
    struct list *link = fault == NULL ? faults->list.next : fault->link.next;
    return link == &faults->list ? NULL : container_of(link, struct active_fault, link);
}

static bool next(const struct active_faults *faults, struct active_fault **fault)
{
    *fault = active_faults_next(faults, *fault);
    return *fault != NULL;
}

/* ---- Targets ---- */

static uint8_t set_of(uint32_t count, uint8_t region)
{
    if (region == SCENARIO_REGION_ALL)
        return (uint8_t)((1u << count) - 1);
    unsigned bit = region < count ? 1u << region : 0;
    return (uint8_t)bit;
}

/* False: there is no such link. */
static bool aim_at_links(struct active_fault *fault, uint8_t senders, uint8_t receivers, bool both)
{
    uint16_t any = 0;
    for (uint32_t i = 0; i < SCENARIO_REGIONS_MAX; i++) {
        fault->pairs[i] = (senders >> i & 1) != 0 ? receivers : 0;
        if (both && (receivers >> i & 1) != 0)
            fault->pairs[i] |= senders;
        fault->pairs[i] &= (uint16_t) ~(1u << i);
        any |= fault->pairs[i];
    }
    return any != 0;
}

/* Puts the leader's index in place of the word `leader`. False: nobody leads. */
static bool name_leader(struct scenario_fault *spec, uint8_t leader, uint8_t leader_set)
{
    uint8_t *names[] = {&spec->region, &spec->from, &spec->to};
    if (scenario_verb_target(spec->verb) == TARGET_LEADER)
        spec->region = SCENARIO_REGION_LEADER;
    for (size_t i = 0; i < array_len(names); i++) {
        if (*names[i] != SCENARIO_REGION_LEADER)
            continue;
        if (leader == SCENARIO_REGION_NONE)
            return false;
        *names[i] = leader;
    }
    return spec->shape != SCENARIO_PRIMARIES || leader_set != 0;
}

uint16_t active_fault_link_ends(const struct active_fault *fault)
{
    uint16_t ends = 0;
    for (uint32_t i = 0; i < ACTIVE_REGIONS_MAX; i++)
        if (fault->pairs[i] != 0)
            ends |= (uint16_t)(1u << i | fault->pairs[i]);
    return ends;
}

uint8_t active_fault_part(const struct active_fault *fault)
{
    const struct scenario_fault *spec = fault->spec;
    return (uint8_t)(spec->verb == VERB_ZONE_STOP ? __builtin_ctz(spec->zone) : ZONE_PART_METADATA);
}

uint8_t active_faults_stopped(const struct active_faults *faults, uint32_t index)
{
    uint8_t stopped = 0;
    for (const struct active_fault *at = NULL; (at = active_faults_next(faults, at)) != NULL;)
        if (active_fault_on_region(at, index) && scenario_verb_has(at->spec->verb, VERB_STOPS_PART))
            stopped |= (uint8_t)(1u << active_fault_part(at));
    return stopped;
}

bool active_faults_aim(const struct active_faults *faults, struct active_fault *fault,
                       uint8_t leader, uint8_t leader_set, struct buf *refusal)
{
    const struct scenario_cluster *cluster = faults->cluster;
    uint32_t count = cluster->region_count;
    struct scenario_fault spec = *fault->spec;
    if (!name_leader(&spec, leader, leader_set))
        return text_fail(refusal, "no Region is known to lead");
    uint8_t senders = set_of(count, spec.from), receivers = set_of(count, spec.to);
    uint8_t cuts[SCENARIO_REGIONS_MAX];
    fault->regions = set_of(count, spec.region);
    switch (scenario_verb_target(spec.verb)) {
    case TARGET_LINKS:
        fault->regions = senders | receivers;
        if (aim_at_links(fault, senders, receivers, spec.direction == SCENARIO_BOTH_WAYS))
            return true;
        return text_fail(refusal, "a link joins two Regions, and %s was named twice",
                         scenario_region_name(cluster, spec.from));
    case TARGET_PARTITION:
        scenario_partition(cluster, &spec, leader_set, cuts);
        for (uint32_t i = 0; i < count; i++)
            fault->pairs[i] = cuts[i];
        fault->regions = active_fault_link_ends(fault);
        return true;
    case TARGET_REPLICATION:
        aim_at_links(fault, (uint8_t)fault->regions, set_of(count, SCENARIO_REGION_ALL), true);
        break;
    case TARGET_CLIENTS:
    case TARGET_SERVICE:
    case TARGET_ITEMS:
        fault->regions &= (uint8_t)scenario_data_index_set(cluster);
        break;
    case TARGET_STORE:
        fault->regions &= cluster->store_regions;
        break;
    case TARGET_FAULTS:
        return true;
    case TARGET_PROCESS:
    case TARGET_CLOCK:
    case TARGET_DISK:
    case TARGET_LEADER:
        break;
    }
    for (uint8_t i = 0; spec.verb == VERB_ZONE_STOP && i < count; i++)
        if (fault->regions >> i & 1 &&
            !zones_any_runs(active_faults_stopped(faults, i) | spec.zone))
            return text_fail(refusal, "the last zone of %s cannot be stopped: use process.kill",
                             scenario_region_name(cluster, i));
    if (fault->regions == 0)
        buf_append_text(refusal, "it names no Region of this cluster");
    return fault->regions != 0;
}

bool active_faults_aim_transfer(const struct active_faults *faults, struct active_fault *fault,
                                uint32_t running_set, struct buf *refusal)
{
    const struct scenario_cluster *cluster = faults->cluster;
    uint8_t count = cluster->region_count, leader = (uint8_t)__builtin_ctz(fault->regions);
    fault->heir = fault->spec->to;
    /* Let a scenario choose its first leader, even if that Region happens to lead already. */
    active_fault_observe(fault, EFFECT_HIT, fault->spec->at_start && fault->heir < count);
    if (fault->heir < count)
        fault->regions = (uint8_t)(scenario_data_index_set(cluster) & ~(1u << fault->heir));
    for (uint8_t i = 1; i < count && fault->heir == SCENARIO_REGION_NONE; i++) {
        uint8_t index = (uint8_t)((leader + i) % count);
        if (scenario_has_data(cluster, index) && running_set >> index & 1)
            fault->heir = index;
    }
    return (fault->heir < count && scenario_has_data(cluster, fault->heir)) ||
           text_fail(refusal, "no Region with data is there to lead");
}

void active_faults_print_target(const struct active_faults *faults,
                                const struct active_fault *fault, struct buf *to)
{
    const struct scenario_region *region = faults->cluster->region;
    uint32_t count = faults->cluster->region_count, links = 0, regions = 0;
    for (uint32_t i = 0; i < count; i++)
        for (uint32_t j = 0; j < count; j++)
            if (fault->pairs[i] >> j & 1)
                buf_printf(to, "%s%s -> %s", links++ ? ", " : "", region[i].name, region[j].name);
    for (uint32_t i = 0; i < count && links == 0; i++)
        if (fault->regions >> i & 1)
            buf_printf(to, "%s%s", regions++ ? ", " : "", region[i].name);
}

/* ---- The course of a fault ---- */

void active_faults_begin(struct active_faults *faults, struct active_fault *fault, uint64_t now_ns)
{
    fault->lasts = true;
    fault->steps = 1;
    fault->began_ns = now_ns;
    list_append(&faults->list, &fault->link);
}

uint64_t active_faults_step_ns(const struct active_faults *faults, const struct active_fault *fault)
{
    const struct scenario_fault *spec = fault->spec;
    uint64_t swizzle_steps = UINT64_C(2) * faults->cluster->region_count;
    if (spec->shape == SCENARIO_SWIZZLE)
        return fault->steps < swizzle_steps ? spec->for_ns / swizzle_steps + 1 : 0;
    if (spec->verb == VERB_CLOCK_STROBE)
        return spec->period_ns / 2;
    if (spec->verb == VERB_LINK_FLAP || spec->verb == VERB_PROCESS_HICCUP)
        return active_fault_is_on(fault) ? spec->down_ns : spec->period_ns - spec->down_ns;
    return spec->period_ns;
}

void active_faults_hold(struct active_faults *faults, struct active_fault *fault, uint32_t index)
{
    if (scenario_verb_has(fault->spec->verb, VERB_KILLS))
        for (struct active_fault *other = NULL; next(faults, &other);)
            if (scenario_verb_has(other->spec->verb, VERB_PAUSES))
                active_fault_release(other, index);
    fault->held |= (uint16_t)(1u << index);
}

void active_fault_narrow(struct active_fault *fault)
{
    if (fault->held != 0 && fault->spec->verb != VERB_PROCESS_RESTART_LOOP &&
        fault->spec->verb != VERB_PROCESS_HICCUP)
        fault->regions = fault->held;
}

bool active_fault_release(struct active_fault *fault, uint32_t index)
{
    bool held = (fault->held >> index & 1) != 0;
    fault->held &= (uint16_t) ~(1u << index);
    return held;
}

bool active_fault_ends(const struct active_fault *ender, const struct active_fault *other)
{
    if (other == ender || !other->lasts)
        return false;
    if (ender->spec->verb == VERB_UNDO)
        return strcmp(other->spec->id, ender->spec->fault) == 0;
    return ender->spec->verb == VERB_HEAL_ALL ||
           (scenario_verb_info(other->spec->verb)->undo == ender->spec->verb &&
            (other->regions & ender->regions) != 0);
}

/* ---- Healing ---- */

void active_faults_begin_heal(struct active_faults *faults)
{
    for (struct active_fault *fault = NULL; next(faults, &fault);)
        fault->precedes_heal = true;
}

bool active_faults_struck_since_heal(const struct active_faults *faults, uint32_t index)
{
    for (struct active_fault *fault = NULL; next(faults, &fault);) {
        enum scenario_target target = scenario_verb_target(fault->spec->verb);
        bool may_stop = target == TARGET_PROCESS || target == TARGET_DISK || target == TARGET_STORE;
        if (!fault->precedes_heal &&
            (fault->held >> index & 1 || (may_stop && active_fault_on_region(fault, index))))
            return true;
    }
    return false;
}

/* ---- The wanted state ---- */

static bool is_held(const struct active_faults *faults, uint32_t index, uint32_t flag)
{
    for (struct active_fault *fault = NULL; next(faults, &fault);)
        if ((fault->held >> index & 1) != 0 && scenario_verb_has(fault->spec->verb, flag))
            return true;
    return false;
}

bool active_faults_dead(const struct active_faults *faults, uint32_t index)
{
    return is_held(faults, index, VERB_KILLS);
}

bool active_faults_paused(const struct active_faults *faults, uint32_t index)
{
    return is_held(faults, index, VERB_PAUSES);
}

const struct active_fault *active_faults_latest(const struct active_faults *faults,
                                                enum scenario_verb verb, uint32_t index)
{
    const struct active_fault *latest = NULL;
    for (struct active_fault *fault = NULL; next(faults, &fault);)
        if (fault->spec->verb == verb && active_fault_on_region(fault, index))
            latest = fault;
    return latest;
}

/* Steps and strobes add up. */
bool active_faults_moves_clock(const struct active_faults *faults, const struct active_fault *fault,
                               uint32_t index)
{
    enum scenario_verb verb = fault->spec->verb;
    if (verb == VERB_CLOCK_OFFSET || verb == VERB_CLOCK_RATE)
        return fault == active_faults_latest(faults, verb, index);
    return scenario_verb_target(verb) == TARGET_CLOCK && active_fault_on_region(fault, index) &&
           active_fault_is_on(fault);
}

struct wanted_clock active_faults_clock(const struct active_faults *faults, uint32_t index)
{
    struct wanted_clock clock = {0};
    for (struct active_fault *fault = NULL; next(faults, &fault);) {
        if (!active_faults_moves_clock(faults, fault, index))
            continue;
        clock.offset_ns += fault->spec->offset_ns;
        if (fault->spec->verb == VERB_CLOCK_RATE) {
            clock.rate_ppm = fault->spec->ppm;
            clock.rate_since_ns = fault->began_ns;
        }
    }
    return clock;
}

struct wanted_link active_faults_link(const struct active_faults *faults, uint32_t from,
                                      uint32_t to)
{
    bool shaped = from < SCENARIO_REGIONS_MAX && to < SCENARIO_REGIONS_MAX;
    struct wanted_link link = {.rate_bytes =
                                   shaped ? faults->cluster->link[from][to].rate_bytes : 0};
    for (struct active_fault *fault = NULL; next(faults, &fault);) {
        const struct scenario_fault *spec = fault->spec;
        if (!active_fault_on_link(fault, from, to))
            continue;
        if (spec->shape == SCENARIO_SWIZZLE) /* a link is cut while either end is cut off */
            link.cut |=
                (scenario_swizzle(faults->cluster->region_count, fault->luck, fault->steps) &
                 (1u << from | 1u << to)) != 0;
        else if (spec->verb == VERB_LINK_BLACKHOLE || spec->verb == VERB_REPLICATION_PAUSE ||
                 spec->how == SCENARIO_BLACKHOLE)
            link.silent = true;
        else if (spec->verb == VERB_LINK_CUT || spec->verb == VERB_LINK_FLAP ||
                 spec->verb == VERB_PARTITION)
            link.cut |= active_fault_is_on(fault);
        else if (spec->verb == VERB_LINK_BANDWIDTH &&
                 (link.rate_bytes == 0 || spec->rate_bytes < link.rate_bytes))
            link.rate_bytes = spec->rate_bytes;
    }
    return link;
}
