/* SPDX-License-Identifier: Apache-2.0 */
/* The verbs that strike a table through the services around it: kms.disable, kinesis.duplicate and
 * region.disable. A table of a Region has at most one fault of each of the first two. */

#include <inttypes.h>

#include "chaos/aws/kinesis/kinesis.h"
#include "chaos/aws/view/view.h"
#include "chaos/fault/inject_internal.h"

static void apply(struct fault *fault, bool holds)
{
    const struct scenario_fault *spec = fault->active.spec;
    for (struct fault_target *target = NULL; fault_next_target(fault, &target);) {
        struct aws_region *region = aws_region_of(target->region);
        if (region == NULL)
            continue;
        const struct view_row row = {.state = KEY_DISABLED, .lost_ms = aws_now_ms(region)};
        if (spec->verb == VERB_KMS_DISABLE)
            view_set(region, RESOURCE_TABLE, spec->table, holds ? &row : NULL);
        else
            kinesis_duplicate(region, spec->table, holds ? spec->share : 0);
    }
}

static bool begin(struct fault *fault)
{
    const struct scenario_fault *spec = fault->active.spec;
    uint32_t count = 0;
    for (struct fault *other = NULL; inject_next_fault(fault->inject, &other);) {
        if (other == fault || other->verb != fault->verb || !other->active.lasts ||
            (other->active.regions & fault->active.regions) == 0)
            continue;
        if (strcmp(other->active.spec->table, spec->table) == 0)
            return fault_refuse(fault, "the fault %s does that to the table already",
                                other->active.spec->id);
        if (++count == VIEW_TABLES_MAX)
            return fault_refuse(fault, "a Region takes at most %d such faults", VIEW_TABLES_MAX);
    }
    apply(fault, true);
    return true;
}

static void end(struct fault *fault)
{
    apply(fault, false);
}

static void key_evidence(struct fault *fault)
{
    for (struct fault_target *target = NULL; fault_next_target(fault, &target);) {
        struct aws_region *region = aws_region_of(target->region);
        active_fault_observe(&fault->active, EFFECT_CONFIRMED,
                             region != NULL && view_saw_keyless(region, fault->active.spec->table));
    }
    fault_note(fault, "%s Region has said that the table lost its key",
               active_fault_had_effect(&fault->active) ? "a" : "no");
}

static bool duplicate_settled(struct fault *fault)
{
    for (struct fault_target *target = NULL; fault_next_target(fault, &target);) {
        struct aws_region *region = aws_region_of(target->region);
        if (region != NULL && kinesis_awaits_repeats(region, fault->active.spec->table))
            return false;
    }
    return true;
}

static void duplicate_evidence(struct fault *fault)
{
    uint64_t hits = 0;
    for (struct fault_target *target = NULL; fault_next_target(fault, &target);) {
        struct aws_region *region = aws_region_of(target->region);
        hits += region != NULL ? kinesis_take_repeats(region, fault->active.spec->table) : 0;
    }
    active_fault_observe(&fault->active, EFFECT_HIT, hits > 0);
    if (!duplicate_settled(fault))
        fault_note(fault, "a batch is still unanswered");
    fault_note(fault, "%" PRIu64 " record%s repeated in batches that arrived whole", hits,
               plural(hits));
}

/* Disables the fault's Regions, or enables those that no other fault keeps disabled. */
static void update_disabled(struct fault *fault)
{
    uint64_t disabled = 0;
    for (struct fault *other = NULL; inject_next_fault(fault->inject, &other);)
        if (other->verb == fault->verb && other->active.lasts)
            disabled |= other->active.regions;
    for (struct fault_target *target = NULL; fault_next_target(fault, &target);) {
        struct aws_region *region = aws_region_of(target->region);
        if (region != NULL)
            view_set_disabled(region, disabled >> target->index & 1);
    }
}

static bool disable_begin(struct fault *fault)
{
    update_disabled(fault);
    return true;
}

static void disable_evidence(struct fault *fault)
{
    for (struct fault_target *target = NULL; fault_next_target(fault, &target);) {
        struct aws_region *region = aws_region_of(target->region);
        active_fault_observe(&fault->active, EFFECT_CONFIRMED,
                             region != NULL && view_saw_disabled(region));
    }
    fault_note(fault, "%s Region has said that it was disabled",
               active_fault_had_effect(&fault->active) ? "a" : "no");
}

const struct verb verb_disable = {.begin = disable_begin,
                                  .end = update_disabled,
                                  .settled = pause_is_announced,
                                  .evidence = disable_evidence};
const struct verb verb_key = {
    .begin = begin, .end = end, .settled = fault_targets_settled, .evidence = key_evidence};
const struct verb verb_duplicate = {
    .begin = begin, .end = end, .settled = duplicate_settled, .evidence = duplicate_evidence};
