/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REGION_ADMISSION_H
#define REGION_ADMISSION_H

/* Throttles a planned operation on items: first by the faults that came with it, then by the
 * buckets of state/meter.h. Like AWS, it serves what it can:
 *
 *      one key         the exception
 *      a batch         the throttled keys are unprocessed; the exception if all of them are
 *      Query, Scan     a shorter page; the exception if not one item can be read
 *      a transaction   cancelled, with a reason for each throttled action */

#include "region/state/state.h"

/* False: op->result holds the refusal, and nothing may be executed. */
bool admission_grant(struct region *region, struct op *op);

#endif
