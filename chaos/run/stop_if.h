/* SPDX-License-Identifier: Apache-2.0 */
#ifndef RUN_STOP_IF_H
#define RUN_STOP_IF_H

/* Measures what a scenario's stop_if watches, over the last second. The engine decides whether a
 * condition has held for long enough. */

#include "chaos/cluster/traffic.h"
#include "chaos/history/evidence/evidence.h"
#include "chaos/scenario/engine.h"

/* Fills load->stop_if, and reads load->program_ended. `traffic` is NULL for a built-in workload. */
void stop_if_measure(const struct evidence *evidence, const struct traffic *traffic,
                     uint64_t now_ns, struct engine_load *load);

#endif
