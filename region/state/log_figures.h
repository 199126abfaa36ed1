/* SPDX-License-Identifier: Apache-2.0 */
#ifndef STATE_LOG_FIGURES_H
#define STATE_LOG_FIGURES_H

/* Keeps the last log numbers of tables that are removed, in memory. A chaos run counts lost writes
 * by these numbers, and a program may delete its tables before the run has asked for them. */

#include "region/state/state.h"

/* Call it before the table's partitions are closed. */
void log_figures_keep(struct region *region, const struct table *table, bool kept);
void log_figures_free(struct region *region);

#endif
