/* SPDX-License-Identifier: Apache-2.0 */
/* Tells simulated Regions their read delays, and which of their zones are stopped. */

#include "chaos/sim/scenario/play_internal.h"
#include "region/core/router.h"

static void tell_read_delay(struct play *play, uint32_t node)
{
    const struct active_fault *by = active_faults_latest(&play->active, VERB_READ_DELAY, node);
    if (by == play->read_delays[node])
        return;
    struct region_input in = {.kind = REGION_READ_DELAY};
    if (by != NULL) {
        in.ms = by->spec->delay_ns / ms;
        in.percent = scenario_fault_percent(by->spec);
    }
    play->read_delays[node] = by;
    sim_cluster_input(&play->cluster, node, &in);
}

static void tell_zones(struct play *play, uint32_t node)
{
    struct region_input in = {.kind = REGION_ZONES,
                              .stopped = active_faults_stopped(&play->active, node)};
    if (in.stopped != region_stopped(play->cluster.nodes[node].core))
        sim_cluster_input(&play->cluster, node, &in);
}

void play_settings_tell(struct play *play, uint32_t node)
{
    if (!play->cluster.nodes[node].core || active_faults_paused(&play->active, node))
        return;
    tell_read_delay(play, node);
    tell_zones(play, node);
}

void play_settings_print_stop(struct play *play, const struct play_fault *fault, struct buf *to)
{
    uint32_t regions = fault->active.regions, part = active_fault_part(&fault->active);
    for (uint32_t left = regions; left != 0; left &= left - 1) {
        uint8_t node = (uint8_t)__builtin_ctz(left);
        const struct region *core = play->cluster.nodes[node].core;
        if (__builtin_popcount(regions) > 1)
            buf_printf(to, "%sin %s, ", left == regions ? "" : "; ",
                       scenario_region_name(&play->scenario->cluster, node));
        if (core && region_stopped(core) >> part & 1)
            region_describe_stop(core, part, now_of(play), to);
        else
            buf_append_text(to, "its effect is unknown");
    }
}
