/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REPORT_SUMMARY_H
#define REPORT_SUMMARY_H

/* The parts of report_sentence. Each appends whole sentences, with a space after each. */

#include "chaos/base/text/text_output.h"
#include "chaos/judge/outcome.h"

void summary_faults(const struct outcome *outcome, struct buf *to);
void summary_missing(const struct outcome *outcome, struct buf *to);
/* waits.c: the failover time with its evidence, `error_span` and `unretried`. */
void summary_waits(const struct outcome *outcome, struct buf *to);
/* Which acknowledged writes were not judged; nothing if all were. */
void summary_scope(const struct outcome *outcome, struct buf *to);

/* With fewer digits than measure_text gives. */
struct phrase summary_rounded(enum scenario_metric metric, double value);
/* "5.0 s" of a run; "12:00:05 UTC" of a running cluster. */
struct phrase summary_moment(const struct outcome *outcome, uint64_t at_ns);
/* " (limit <=1s: kept)" for the scenario's limits of the metric; nothing if it has none. */
void summary_limits(const struct outcome *outcome, enum scenario_metric metric, struct buf *to);
/* The Region of the gravest fault that struck one Region alone; else the first. */
uint8_t summary_struck_region(const struct outcome *outcome);
/* The events that tell of a resource policy that denies replication. */
uint32_t summary_count_denials(const struct outcome *outcome);

/* Whether the key service has told of an unusable key, but no fault does, as in a scenario. */
bool summary_saw_unusable_key(const struct outcome *outcome);

#endif
