/* SPDX-License-Identifier: Apache-2.0 */
#ifndef SIM_SEARCH_SEEDS_H
#define SIM_SEARCH_SEEDS_H

/* The simulator's part in campaigns: `sim --shard`, and the failed seeds of `chaos run` that
 * `merge` plays. A line of a share depends on its seed alone, except that only the first three
 * failures of a share are made smaller. */

#include "chaos/run/campaign/merge.h"
#include "chaos/sim/search/batch.h"

struct seeds_options {
    const char *mode, *scenario; /* NULL: not given */
    const char *plant;
    const char *directory;
    struct share_place place;
    struct batch_options batch; /* first and seeds UINT64_MAX: not given */
};

/* Returns the exit code of worker_run. */
int seeds_run_share(const struct seeds_options *options);
/* For merge_command. */
enum merge_play seeds_play(struct bytes scenario_text, uint64_t seed, struct buf *text,
                           enum outcome_exit *ret_result);

#endif
