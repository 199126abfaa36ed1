/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REGION_SPLITTER_H
#define REGION_SPLITTER_H

/* Splits key ranges under config.capacity_ranges. It looks at all tables ten times a second while
 * the Region has work, and sleeps otherwise.
 *
 *   throughput  ranges are halved until each can serve its share of the table's throughput
 *   heat        state/range_load.h names the cut
 *   size        one pass over a large partition weighs its ranges, and a second finds their middles
 */

#include "region/state/state.h"

void splitter_init(struct region *region);
void splitter_free(struct region *region);
/* These two need region->splitter. The first is called at the end of each step. */
void splitter_advance(struct region *region, enum region_input_kind input);
uint64_t splitter_deadline(const struct region *region);

#endif
