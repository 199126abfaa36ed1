/* SPDX-License-Identifier: Apache-2.0 */
#ifndef VERDICT_REPORT_RECORD_INTAKE_H
#define VERDICT_REPORT_RECORD_INTAKE_H

/* Leads the rows of a journal into an outcome: its tally, its history and its versions. The outcome
 * must have its tables by then.
 *
 * A run whose journal has a gap gets no history, as a figure from some of the requests would be
 * false. An `ongoing` outcome takes the rows of the door's last start that lie within its time, and
 * keeps them in spite of a gap. */

#include "chaos/verdict/journal/listing.h"
#include "chaos/verdict/judge/outcome.h"

struct intake;

/* It lives as long as the outcome. */
struct intake *intake_begin(struct outcome *outcome);
/* Of an `ongoing` outcome, before the journal is read again. From now on it takes only the rows
 * after its time. Their writes explain versions, and count in no figure. */
void intake_go_on(struct intake *intake);
void intake_life(struct intake *intake);
void intake_row(struct intake *intake, const struct journal_row *row, const struct tail *tail);
void intake_gap(struct intake *intake, const struct journal_gap *gap);
void intake_end(struct intake *intake);

/* Begins a listing with the outcome's Regions and all its tables, whose texts it borrows. */
void intake_begin_listing(const struct outcome *outcome, struct journal_listing *ret);

#endif
