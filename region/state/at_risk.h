/* SPDX-License-Identifier: Apache-2.0 */
#ifndef STATE_AT_RISK_H
#define STATE_AT_RISK_H

/* Counts each table's writes at risk, and reports them to config.risk (risk_sample.h). Only the
 * writes that this process has acknowledged count. So snapshots, imports and Time to Live do not,
 * and nothing is stored. */

#include "region/state/state.h"

/* Counts the writes of an operation whose response is being sent. */
void at_risk_add(struct region *region, const struct op *op);
/* A peer has the partition's log up to seq. */
void at_risk_confirm(struct region *region, struct partition *partition, uint64_t seq);
/* Stops counting the writes of a partition that is no longer shared. */
void at_risk_close(struct region *region, struct partition *partition);
/* Reports the last change. Each step ends with this, so a sample precedes its writes' responses. */
void at_risk_flush(struct region *region);

#endif
