/* SPDX-License-Identifier: Apache-2.0 */
/* Carries out `until: {scaled_out: true}`. Most services read their secrets at the start, so a
 * standby can need the failed Region without a single failed call. Each Region that has called a
 * Region which is down therefore starts a further instance (chaos/service/scale_out.c). */

#include "chaos/aws/lambda/function_hosts.h"
#include "chaos/run/run_internal.h"

static bool needs_dead_region(const struct run *run, const struct region_process *caller)
{
    cluster_each(region, &run->cluster)
        if (region_is_down(region) && dependencies_has_called(run->dependencies, caller, region))
            return true;
    return false;
}

void scale_out_begin(struct run *run)
{
    const uint64_t since_ns = run->evidence.fault_count > 0 ? run->evidence.faults[0].from_ns : 0;
    cluster_each(region, &run->cluster) {
        struct instance *instance = instances_find(region);
        if (instance == NULL || !needs_dead_region(run, region) ||
            !instance_scale_out(instance, since_ns))
            continue;
        function_hosts_renew(region);
        run->scaling_out |= 1u << region->index;
    }
}

bool scale_out_is_over(struct run *run)
{
    cluster_each(region, &run->cluster) {
        const char *failure;
        if (!(run->scaling_out >> region->index & 1) ||
            instance_poll_scale_out(instances_find(region), &failure) != SCALE_OUT_OVER)
            continue;
        run->scaling_out &= ~(1u << region->index);
        if (failure != NULL)
            dependencies_note_refusals(run->dependencies, region);
        const struct need *skipped = dependencies_find_skipped(run->dependencies, region);
        if (failure == NULL && skipped != NULL)
            evidence_event(&run->evidence, run->loop.mono_ns, (uint8_t)region->index,
                           EVIDENCE_SCALE_OUT_SKIPPED, "%s in %s", skipped->service,
                           skipped->region);
        evidence_event(&run->evidence, run->loop.mono_ns, (uint8_t)region->index,
                       failure != NULL ? EVIDENCE_SCALE_OUT_FAILED : EVIDENCE_SCALED_OUT, "%s",
                       failure != NULL ? failure : "has served");
    }
    return run->scaling_out == 0;
}
