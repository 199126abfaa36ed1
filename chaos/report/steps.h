/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REPORT_STEPS_H
#define REPORT_STEPS_H

/* Counts the users' operations in equal steps of time, for a chart. Each counts in the step in
 * which it started, so an operation that hangs shows when its user began to wait. */

#include "chaos/checker/measure/outcome.h"

enum { STEPS_MAX = 120 };
/* Slow: it has not failed, and took over a second. */
enum step_result { STEP_SERVED, STEP_SLOW, STEP_FAILED, STEP_RESULT_COUNT };

struct step_counts {
    uint64_t from_ns, span_ns, step_ns; /* the span has at most STEPS_MAX whole steps */
    uint32_t counts[STEPS_MAX + 1][STEP_RESULT_COUNT];
    uint64_t totals[STEP_RESULT_COUNT];
};

/* Set the three times, and zero the rest. `name` is a chosen name, or NAMES_MAX for all. A run
 * without operations counts its write requests. */
void steps_count(struct step_counts *steps, const struct outcome *outcome, uint32_t name);

#endif
