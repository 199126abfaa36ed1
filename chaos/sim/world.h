/* SPDX-License-Identifier: Apache-2.0 */
#ifndef SIM_WORLD_H
#define SIM_WORLD_H

/* The simulated worlds side by side, for whoever runs seeds of any of them: eventual tables and
 * strong ones in whole Regions, the consensus of the strong ones alone, and a store's copies. */

#include "chaos/sim/core/replay.h"

enum { SIM_FIGURES_MAX = 16 };

struct sim_figure {
    const char *name;
    size_t offset; /* of its counter in struct sim_verdict */
};

struct sim_world {
    const char *name;
    unsigned bit; /* of coverage.h */
    const struct sim_figure *figures;
    uint32_t figure_count;
    void (*run)(const struct sim_replay *replay, struct sim_verdict *ret);
};

extern const struct sim_world sim_worlds[];
extern const uint32_t sim_world_count;
/* By name: "mrec", "mrsc", "consensus", "copies". NULL: there is none. */
const struct sim_world *sim_world_find(const char *name);
/* Adds a run's counters to `sums`, in the order of the world's figures. */
void sim_world_add_figures(const struct sim_world *world, const struct sim_verdict *verdict,
                           uint64_t sums[SIM_FIGURES_MAX]);

#endif
