/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CORE_REPLICATION_H
#define CORE_REPLICATION_H

/* Lets the harness steer and follow the replication of single writes, between steps. */

#include "region/state/step.h"
#include "region/table/table.h"
#include "replicator/withhold.h"

/* As withhold_after. It does nothing to a strong table, or to one that has no replica. The hold is
 * not durable, and region_deadline may change. */
void replication_withhold(const struct table *table, uint32_t partition, uint64_t last);
/* Whether eventually consistent reads here miss this write of another replica, or of a strong
 * table, and no resource policy keeps it away. The version's time is not read. */
bool replication_is_due(const struct table *table, uint32_t partition, struct version write);

struct region;

/* Applies a REGION_EARLY, within a step. Its bytes are pairs of a table's name and a row of a
 * peer's log, each length-prefixed. Skips a row that is malformed, or that a policy keeps away. */
void replication_take_early(struct region *region, const struct region_input *in);
/* Whether reads show the writes of the REGION_EARLY with this id. Ids must rise. */
bool replication_has_early(const struct region *region, uint64_t id);

#endif
