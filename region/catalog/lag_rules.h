/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CATALOG_LAG_RULES_H
#define CATALOG_LAG_RULES_H

/* Gives each partition's members the lag that the Region's rules ask for. The control plane does
 * not wait for it: the lag is waived while a table is loaded, and while a replica joins or leaves.
 */

#include "region/state/state.h"

/* Replaces the rules by this array of struct lag_rule. */
void lag_rules_take(struct region *region, struct bytes rules);
/* Call when the table's description or members have changed. */
void lag_rules_apply(struct region *region, struct table_state *table);

#endif
