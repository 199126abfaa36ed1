/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REPORT_HOMES_H
#define REPORT_HOMES_H

/* What a run has found of home Regions, as plain text. */

#include "chaos/judge/outcome.h"

/* "312 writes at home, 3 strays, 40 in a failover.", and whose counts are missing. */
void report_home_counts(const struct outcome *outcome, struct buf *to);
/* "14 ms", "at least 2 s", or "none" if it was not measured. */
void report_home_time(struct takeover_time time, struct buf *to);
/* The lines of `tidemark drill`: the outages of one home, the missing writes and the first strays.
 * Nothing if no item of that home was written. */
void report_home_timeline(const struct outcome *outcome, uint8_t home, struct buf *to);

#endif
