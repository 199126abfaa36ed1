/* SPDX-License-Identifier: Apache-2.0 */
#ifndef SCENARIO_THRESHOLDS_H
#define SCENARIO_THRESHOLDS_H

/* The thresholds that a user has typed as options, such as --rpo 2s. They become `expect`. */

#include "chaos/scenario/scenario.h"

struct thresholds {
    struct threshold {
        enum scenario_metric metric;
        const char *value; /* as it was typed; borrowed from the options */
        int limit_len;     /* of the time or the number at its start, without the word `writes` */
    } at[SCENARIO_EXPECTS_MAX];
    uint32_t count;
};

#endif
