/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CONTROL_MONITOR_HOME_EVIDENCE_H
#define CONTROL_MONITOR_HOME_EVIDENCE_H

/* Collects evidence->homes for a run or a live report: the Regions' counts of writes by class,
 * their strays and late writes, the rules that no write has matched, and the moves and outages. */

#include "chaos/control/monitor/home_poll.h"
#include "chaos/history/evidence/evidence.h"

/* Converts a time of the machine. 0 stays 0, and a time before the span becomes its beginning. */
uint64_t home_evidence_moment(const struct evidence *evidence, uint64_t wall_ms);
/* Returns the earliest time of day within the span. The clock may have been set back in it. */
uint64_t home_evidence_earliest_ms(const struct evidence *evidence);
/* Whether writes that a serving home took before a move are still on their way to the new home. */
bool home_evidence_is_behind(struct cluster *cluster);
/* `lost_disk` is the answer of the one wiped store that a run has opened again; or NULL. */
void home_evidence_collect(struct cluster *cluster, const struct home_poll *poll, json_t *lost_disk,
                           struct evidence *evidence);

#endif
