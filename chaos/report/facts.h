/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REPORT_FACTS_H
#define REPORT_FACTS_H

/* What all reports say in the same words. */

#include "chaos/base/text/text_output.h"
#include "chaos/checker/measure/outcome.h"

/* "pass", "wrong", "harness", "unknown", "slow" */
const char *facts_exit(enum outcome_exit exit);
/* For people: "pass", "harness error", "too slow". */
const char *facts_exit_text(enum outcome_exit exit);
/* Whether it is a live report without a threshold, whose checks have passed. */
bool facts_only_measures(const struct outcome *outcome);
/* The verdict as facts_exit names it, but a pass may be "measured" or "warning". */
const char *facts_conclusion(const struct outcome *outcome);
/* The name of a Region; "" for SCENARIO_REGION_NONE. */
const char *facts_region(const struct outcome *outcome, uint8_t region);
/* The names of a set of bits. */
json_t *facts_regions_json(const struct outcome *outcome, uint64_t index_set);
/* The wall clock at a moment of the run. */
uint64_t facts_wall_ms(const struct outcome *outcome, uint64_t at_ns);

/* The one number that result.json has for a threshold's range: the upper bound of a wait, if there
 * is one, and else the lower bound. */
double facts_actual(const struct outcome_expect *found);
/* {"at_least", "at_most"}, with null for a bound that is not known. */
json_t *facts_bounds(enum scenario_metric metric, struct range range);
/* As in figures.json: seconds for a time, or "never". */
json_t *facts_value(enum scenario_metric metric, double value);
/* The one rounding of all reports: "0.4 ms", "398 ms", "3.2 s", "1,200". */
struct phrase facts_text(enum scenario_metric metric, double value);
/* Whether both bounds are known, and read the same. */
bool facts_is_exact(enum scenario_metric metric, struct range range);
/* "14 ms", "between 3 and 5", "at least 2 s", "unknown" */
struct phrase facts_range_text(enum scenario_metric metric, struct range range);
/* An outage's length, rounded so that it matches the length that was asked for: "20 s" */
struct phrase facts_outage_text(uint64_t ns);
/* "no recovery in 20 s", in place of a failover time */
struct phrase facts_no_recovery(uint64_t outage_ns);
/* A threshold on a time, with all its digits: "100 ms", "2.25 s" */
struct phrase facts_limit_text(double ns);

/* What to type to do it again, without a newline. */
void facts_command(const struct outcome *outcome, struct buf *to);
/* history_print with the outcome's Regions and origin. A program's operation names its key and
 * versions. */
void facts_operation(const struct outcome *outcome, uint32_t op, struct buf *to);

#endif
