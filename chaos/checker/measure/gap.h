/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CHECKER_MEASURE_GAP_H
#define CHECKER_MEASURE_GAP_H

/* Widens measurements by the gaps in the evidence. A gap widens every measurement, except those
 * that the table in gap.c lists as intact for its kind. So a new kind of gap, or a new measurement,
 * cannot lead to a false pass by being left out. */

#include "chaos/checker/measure/range.h"
#include "chaos/history/evidence/gaps.h"

/* The first gap of this kind; or NULL. */
const struct gap *gaps_find(const struct gaps *gaps, enum gap_kind kind);
bool gap_affects(const struct gap *gap, enum scenario_metric metric);
/* Widens a range of this measurement by all gaps that affect it, except those of other tables. */
struct range gaps_widen_table(const struct gaps *gaps, const char *table,
                              enum scenario_metric metric, struct range range);
/* Widens a service's failover time. The load balancer measures it, so it survives a gap in the
 * journal. */
struct range gaps_widen_service(const struct gaps *gaps, struct range failover);
/* Widens a range in a run whose program has reported its operations. These show the users' times
 * from end to end, so most gaps in Tidemark's own view leave them intact. */
struct range gaps_widen_reported(const struct gaps *gaps, enum scenario_metric metric,
                                 struct range range);

static inline struct range gaps_widen(const struct gaps *gaps, enum scenario_metric metric,
                                      struct range range)
{
    return gaps_widen_table(gaps, NULL, metric, range);
}

#endif
