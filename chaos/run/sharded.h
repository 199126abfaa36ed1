/* SPDX-License-Identifier: Apache-2.0 */
#ifndef RUN_SHARDED_H
#define RUN_SHARDED_H

/* `chaos run --shard`: the runs of one share, each in DIR/seed-N. Only a run that fails keeps its
 * folder. The scenario's text is read once, so a change of the file does not reach later runs. */

#include "chaos/run/campaign/share.h"

struct sharded_options {
    const struct scenario *scenario;
    const char *file;
    struct bytes text;
    const char *directory; /* NULL: --out was not given */
    uint64_t first, seeds;
    struct share_place place;
    bool keep_data, no_values, quiet;
};

/* Returns the exit code of worker_run. */
int sharded_run(const struct sharded_options *options);

#endif
