/* SPDX-License-Identifier: Apache-2.0 */
#ifndef HISTORY_JOURNAL_HITS_H
#define HISTORY_JOURNAL_HITS_H

/* Which answers from DAX's caches were stale: a newer version of one of their items had been
 * acknowledged, in any Region. A retry may acknowledge a version (chaos/history/calls.h), so
 * the hits are judged after the last row. */

#include "chaos/history/journal/history.h"

/* The operations from `first` on are one hit. `doubtful`: it cannot be proved current. */
void journal_hits_add(struct journal_history *builder, uint32_t first, bool doubtful);
/* Adds the stale and the doubtful ones to the tally, and forgets all. */
void journal_hits_judge(struct journal_history *builder);

#endif
