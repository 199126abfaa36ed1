/* SPDX-License-Identifier: Apache-2.0 */
#ifndef HISTORY_JOURNAL_LISTING_H
#define HISTORY_JOURNAL_LISTING_H

/* Finds what a row's line tells beyond the row: the grades that the judge gives, and the tables and
 * keys of a body that no Region has served. Both depend on earlier rows, so a listing takes all
 * rows in their order. It remembers only tables, and it lists also those that a run does not judge.
 */

#include "chaos/history/journal/history.h"
#include "chaos/history/journal/line.h"

struct journal_listing {
    struct journal_history builder; /* without a history; the caller sets its region_ids */
    struct versions versions;       /* the caller adds the tables whose keys' names are known */
    struct arena arena;
};

void journal_listing_init(struct journal_listing *listing);
void journal_listing_deinit(struct journal_listing *listing);
/* The notes last until the next call, and borrow from the tail. */
struct line_notes journal_listing_row(struct journal_listing *listing,
                                      const struct journal_row *row, const struct tail *tail);

#endif
