/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TABLE_LAG_RULE_H
#define TABLE_LAG_RULE_H

/* Says how long a Region's writes to eventual tables wait before they are sent to a peer. The rules
 * that match a table and a peer add up. They are not durable: the harness gives them to each new
 * process, as a JSON list of objects with these members. */

#include "region/table/table.h"

#define LAG_RULES_VARIABLE "TIDEMARK_REGION_LAG"
enum { LAG_FAULTS_MAX = 16, LAG_RULES_MAX = 128 }; /* a rule for each fault and each link */

struct lag_rule {
    uint32_t lag_ms, extra_ms;      /* as in replicator/schedule.h */
    uint32_t to;                    /* REGION_ID_NONE: all peers */
    char table[TABLE_NAME_MAX + 1]; /* empty: all tables */
};

#endif
