/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CLI_FIRST_SCREEN_H
#define CLI_FIRST_SCREEN_H

/* What `tidemark up` prints before `ready`: the cluster's addresses and tables, and what to try. */

#include "chaos/cluster/cluster.h"
#include "chaos/tables/load.h"

struct first_screen {
    const struct cluster *cluster;
    char door[ADDRESS_MAX], control[ADDRESS_MAX];
    const char *data;
    bool data_is_temporary;
    const char *log;               /* of a detached cluster; else NULL */
    const struct table_load *load; /* NULL: no tables were loaded */
    const struct table_plans *plans;
};

void first_screen_print(const struct first_screen *screen);
/* The same as one line. */
void first_screen_print_json(const struct first_screen *screen);

#endif
