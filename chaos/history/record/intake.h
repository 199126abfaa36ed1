/* SPDX-License-Identifier: Apache-2.0 */
#ifndef HISTORY_RECORD_INTAKE_H
#define HISTORY_RECORD_INTAKE_H

/* Leads the rows of a journal into the evidence: its tally, its history and its versions. The
 * evidence must have its tables by then.
 *
 * A run whose journal has a gap gets no history, as a figure from some of the requests would be
 * false. An `excerpt` takes the rows of the door's last start that lie within its time, and
 * keeps them in spite of a gap. */

#include "chaos/history/evidence/evidence.h"
#include "chaos/history/journal/listing.h"

struct intake;

/* It lives as long as the evidence. */
struct intake *intake_begin(struct evidence *evidence);
/* Of an `excerpt`, before the journal is read again. From now on it takes only the rows
 * after its time. Their writes explain versions, and count in no figure. */
void intake_go_on(struct intake *intake);
void intake_life(struct intake *intake);
void intake_row(struct intake *intake, const struct journal_row *row, const struct tail *tail);
void intake_gap(struct intake *intake, const struct journal_gap *gap);
void intake_end(struct intake *intake);
/* Call it after intake_end. True: the journal has too many reads to keep them all. The evidence is
 * then empty again, and needs the same rows once more (journal/sampler.h). */
bool intake_again(struct intake *intake);

/* Begins a listing with the evidence's Regions and all its tables, whose texts it borrows. */
void intake_begin_listing(const struct evidence *evidence, struct journal_listing *ret);

#endif
