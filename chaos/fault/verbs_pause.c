/* SPDX-License-Identifier: Apache-2.0 */
/* Tells the Regions of replication.pause. With a table, the named Region holds that replica itself.
 * Without one, verbs_link.c holds the links. All Regions are told, because each must refuse a
 * change of the settings that it shares with a paused replica. Pauses may overlap. */

#include "chaos/aws/view/view.h"
#include "chaos/fault/inject_internal.h"

static const char *row_name(const struct fault *fault)
{
    return fault->active.spec->table != NULL ? fault->active.spec->table : "*";
}

void pause_announce(struct fault *fault)
{
    for (struct fault_target *target = NULL; fault_next_target(fault, &target);)
        fault->paused |= UINT64_C(1) << target->region->id;
    struct view_row row = {0};
    for (struct fault *other = NULL; inject_next_fault(fault->inject, &other);)
        if (other->active.lasts && strcmp(row_name(other), row_name(fault)) == 0)
            row.regions |= other->paused;
    enum resource_kind kind = fault->verb == &verb_pause_table ? RESOURCE_PAUSE : RESOURCE_HOLD;
    cluster_each(process, fault->inject->config.cluster) {
        struct aws_region *region = aws_region_of(process);
        if (region != NULL)
            view_set(region, kind, row_name(fault), row.regions != 0 ? &row : NULL);
    }
}

bool pause_is_announced(struct fault *fault)
{
    cluster_each(process, fault->inject->config.cluster)
        if (process->state == REGION_RUNNING && !view_is_settled(aws_region_of(process)))
            return false;
    return true;
}

static bool begin(struct fault *fault)
{
    uint32_t count = 0;
    for (struct fault *other = NULL; inject_next_fault(fault->inject, &other);)
        count += other->verb == fault->verb && other->active.lasts;
    if (count > VIEW_PAUSES_MAX)
        return fault_refuse(fault, "at most %d pauses of single tables hold at a time",
                            VIEW_PAUSES_MAX);
    pause_announce(fault);
    return true;
}

static void evidence(struct fault *fault)
{
    for (struct fault_target *target = NULL; fault_next_target(fault, &target);) {
        struct aws_region *region = aws_region_of(target->region);
        active_fault_observe(&fault->active, EFFECT_HIT,
                             region != NULL && view_saw_paused(region, fault->active.spec->table));
    }
    fault_note(fault, "%s Region has said that it paused its replica",
               active_fault_had_effect(&fault->active) ? "a" : "no");
}

const struct verb verb_pause_table = {
    .begin = begin, .end = pause_announce, .settled = pause_is_announced, .evidence = evidence};
