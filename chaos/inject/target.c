/* SPDX-License-Identifier: Apache-2.0 */
/* Whom a fault is on: Regions for most verbs, ordered pairs of them for those of links. `leader` is
 * whoever leads most groups when the fault begins, and stays that one. */

#include "chaos/inject/inject_internal.h"
#include "conflict/base/check.h"

static uint8_t all_of(uint32_t count)
{
    return (uint8_t)((1u << count) - 1);
}

static uint8_t places_of(uint32_t count, uint8_t region)
{
    if (region == SCENARIO_REGION_ALL)
        return all_of(count);
    unsigned bit = region < count ? 1u << region : 0;
    return (uint8_t)bit;
}

void target_pairs(uint32_t count, uint8_t from, uint8_t to, bool both, uint8_t ret[PLACES_MAX])
{
    uint8_t senders = places_of(count, from), receivers = places_of(count, to);
    for (uint32_t i = 0; i < PLACES_MAX; i++) {
        ret[i] = (senders >> i & 1) != 0 ? receivers : 0;
        if (both && (receivers >> i & 1) != 0)
            ret[i] |= senders;
        ret[i] &= (uint8_t) ~(1u << i);
    }
}

static uint8_t leader_now(const struct fault *fault, const char *table)
{
    const struct inject_config *config = &fault->inject->config;
    uint8_t leader = config->leader_of == NULL ? SCENARIO_REGION_NONE
                                               : config->leader_of(config->context, table);
    return leader < fault->inject->target_count ? leader : SCENARIO_REGION_NONE;
}

/* A name as it stands in the file, to a place, ALL or NONE. False: there is no leader. */
static bool resolve(struct fault *fault, uint8_t *region)
{
    if (*region != SCENARIO_REGION_LEADER)
        return true;
    *region = leader_now(fault, NULL);
    if (*region != SCENARIO_REGION_NONE)
        return true;
    return fault_refuse(fault, "no Region is known to lead");
}

static bool resolve_link(struct fault *fault)
{
    uint32_t count = fault->inject->target_count;
    uint8_t from = fault->spec->from, to = fault->spec->to;
    if (!resolve(fault, &from) || !resolve(fault, &to))
        return false;
    target_pairs(count, from, to, fault->spec->direction == SCENARIO_BOTH_WAYS, fault->pairs);
    fault->regions = places_of(count, from) | places_of(count, to);
    for (uint32_t i = 0; i < count; i++)
        if (fault->pairs[i] != 0)
            return true;
    return fault_refuse(fault, "a link joins two Regions, and %s was named twice",
                        inject_name(fault->inject, from));
}

static bool resolve_partition(struct fault *fault)
{
    const struct inject_config *config = &fault->inject->config;
    uint64_t leaders = config->leaders == NULL ? 0 : config->leaders(config->context);
    struct scenario_fault spec = *fault->spec;
    if (!resolve(fault, &spec.region))
        return false;
    if (spec.shape == SCENARIO_PRIMARIES && leaders == 0)
        return fault_refuse(fault, "no Region is known to lead");
    scenario_partition(&config->scenario->cluster, &spec, (uint8_t)leaders, fault->pairs);
    for (uint32_t i = 0; i < fault->inject->target_count; i++)
        if (fault->pairs[i] != 0)
            fault->regions |= (uint8_t)(1u << i | fault->pairs[i]);
    return true;
}

static bool resolve_region(struct fault *fault)
{
    const struct scenario_cluster *cluster = &fault->inject->config.scenario->cluster;
    uint32_t count = fault->inject->target_count;
    uint8_t region = fault->spec->region;
    enum scenario_verb verb = fault->spec->verb;
    if (!resolve(fault, &region))
        return false;
    /* A witness has no clients, and no items. */
    if (scenario_verb_target(verb) == TARGET_CLIENTS || scenario_verb_target(verb) == TARGET_ITEMS)
        count = cluster->data_count;
    fault->regions = places_of(count, region);
    if (scenario_verb_target(verb) == TARGET_STORE)
        fault->regions &= cluster->store_regions;
    if (verb == VERB_REPLICATION_PAUSE)
        target_pairs(count, region, SCENARIO_REGION_ALL, true, fault->pairs);
    return fault->regions != 0 || fault_refuse(fault, "it names no Region of this cluster");
}

static bool resolve_leader(struct fault *fault)
{
    uint8_t leader = leader_now(fault, fault->spec->table);
    if (leader == SCENARIO_REGION_NONE)
        return fault_refuse(fault, "no Region is known to lead");
    fault->regions = (uint8_t)(1u << leader);
    return true;
}

bool target_resolve(struct fault *fault)
{
    switch ((int)scenario_verb_target(fault->spec->verb)) {
    case TARGET_LINKS:
        return resolve_link(fault);
    case TARGET_PARTITION:
        return resolve_partition(fault);
    case TARGET_LEADER:
        return resolve_leader(fault);
    case TARGET_FAULTS:
        return true;
    default:
        return resolve_region(fault);
    }
}

/* "us-east-1, eu-west-1"; "us-east-1 -> eu-west-1, eu-west-1 -> us-east-1". */
void target_print(const struct fault *fault, struct buf *to)
{
    const struct inject *inject = fault->inject;
    const char *comma = "";
    bool pairs = false;
    for (uint8_t i = 0; i < inject->target_count; i++) {
        for (uint8_t j = 0; j < inject->target_count; j++) {
            if ((fault->pairs[i] >> j & 1) == 0)
                continue;
            pairs = true;
            buf_printf(to, "%s%s -> %s", comma, inject_name(inject, i), inject_name(inject, j));
            comma = ", ";
        }
    }
    for (uint8_t i = 0; i < inject->target_count && !pairs; i++) {
        if ((fault->regions >> i & 1) == 0)
            continue;
        buf_printf(to, "%s%s", comma, inject_name(inject, i));
        comma = ", ";
    }
}
