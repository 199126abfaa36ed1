/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CLI_UP_H
#define CLI_UP_H

/* `tidemark up`: one cluster, from its start to its end. */

#include "chaos/cluster/config/config.h"

struct up_options {
    bool json;
    bool detach;      /* return when the cluster is ready, and leave it running */
    bool with_parent; /* end when the process that started us has ended */
};

/* Returns the exit code. Prints the first screen and `ready`, or the first screen as one line of
 * JSON. */
int up_run(const struct config *config, struct up_options options);

#endif
