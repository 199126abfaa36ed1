/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CLI_DRILL_H
#define CLI_DRILL_H

/* `tidemark drill` takes a home Region away from a program. It writes a scenario and runs it as
 * `tidemark chaos run` does. */

#include "chaos/cli/thresholds.h"
#include "chaos/cluster/config/config_scenario.h"

/* Times are checked texts, such as "5s". */
struct drill_plan {
    const char *file; /* of the settings; may be NULL */
    struct config_omission omission;
    const char *region;
    const char *mode;  /* of all tables; NULL: each keeps its own */
    const char *units; /* of `workload.units`; may be NULL */
    bool disk;
    bool no_failover;           /* of any table */
    json_t *no_failover_tables; /* may be NULL */
    json_t *only_tables;        /* of `workload.tables`; may be NULL */
    bool of_home;               /* a rule makes the Region a home; else there is a service */
    const char *before, *down, *after;
    uint64_t seed;
    struct thresholds thresholds;
    bool routed;
    json_t *tables;  /* that the thresholds are about, where they can be; NULL: all */
    json_t *program; /* its words */
};

/* drill_scenario.c. The text is JSON, so no word of the user's can be read as syntax. */
void drill_write_scenario(const struct drill_plan *plan, const struct config *config,
                          struct buf *to);

#endif
