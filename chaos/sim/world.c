/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/sim/world.h"

#include <stddef.h>
#include <string.h>

#include "chaos/sim/core/replay.h"
#include "conflict/base/check.h"

#define FIGURE(member, text)                                                                       \
    {                                                                                              \
        .name = (text), .offset = offsetof(struct sim_verdict, member)                             \
    }

static const struct sim_figure eventual_figures[] = {
    FIGURE(writes, "writes"),
    FIGURE(unknown, "unknown"),
    FIGURE(reads, "reads"),
    FIGURE(conflicts, "lost writes in ledgers"),
    FIGURE(crashes, "crashes"),
    FIGURE(disks_lost, "disks lost"),
    FIGURE(writes_lost, "writes lost with them"),
};

static const struct sim_figure strong_figures[] = {
    FIGURE(writes, "writes"),
    FIGURE(reads, "reads"),
    FIGURE(failed, "conditions failed"),
    FIGURE(conflicts, "write conflicts"),
    FIGURE(refused, "refused"),
    FIGURE(unknown, "unknown"),
    FIGURE(crashes, "crashes"),
    FIGURE(disks_lost, "disks lost"),
    FIGURE(logs_damaged, "logs damaged"),
    FIGURE(snapshots, "snapshots"),
    FIGURE(dissolved, "tables dissolved"),
    FIGURE(made_again, "made again"),
    FIGURE(checker_unknown, "histories not judged by search"),
};

static const struct sim_figure consensus_figures[] = {
    FIGURE(writes, "writes"),
    FIGURE(reads, "strong reads"),
    FIGURE(failed, "conditions failed"),
    FIGURE(conflicts, "write conflicts"),
    FIGURE(refused, "refused"),
    FIGURE(unknown, "unknown"),
    FIGURE(elections, "elections"),
    FIGURE(crashes, "crashes"),
    FIGURE(snapshots, "snapshots"),
    FIGURE(recoveries, "damaged logs recovered"),
    FIGURE(rebuilds, "lost disks rebuilt"),
    FIGURE(quiet, "times quiet"),
    FIGURE(checker_unknown, "histories not judged by search"),
};

static const struct sim_figure copies_figures[] = {
    FIGURE(writes, "writes"),   FIGURE(reads, "reads"),     FIGURE(refused, "refused"),
    FIGURE(unknown, "unknown"), FIGURE(crashes, "crashes"), FIGURE(rebuilds, "copies erased"),
};

const struct sim_world sim_worlds[] = {
    {"mrec", WORLD_EVENTUAL, eventual_figures, array_len(eventual_figures), sim_eventual_replay},
    {"mrsc", WORLD_STRONG, strong_figures, array_len(strong_figures), sim_strong_replay},
    {"consensus", WORLD_CONSENSUS, consensus_figures, array_len(consensus_figures),
     sim_consensus_replay},
    {"copies", WORLD_COPIES, copies_figures, array_len(copies_figures), sim_copies_replay},
};
const uint32_t sim_world_count = array_len(sim_worlds);

const struct sim_world *sim_world_find(const char *name)
{
    for (uint32_t i = 0; i < sim_world_count; i++)
        if (strcmp(sim_worlds[i].name, name) == 0)
            return &sim_worlds[i];
    return NULL;
}

void sim_world_add_figures(const struct sim_world *world, const struct sim_verdict *verdict,
                           uint64_t sums[SIM_FIGURES_MAX])
{
    check(world->figure_count <= SIM_FIGURES_MAX);
    for (uint32_t i = 0; i < world->figure_count; i++)
        sums[i] += *(const uint64_t *)((const char *)verdict + world->figures[i].offset);
}
