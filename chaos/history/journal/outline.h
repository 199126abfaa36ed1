/* SPDX-License-Identifier: Apache-2.0 */
#ifndef HISTORY_JOURNAL_OUTLINE_H
#define HISTORY_JOURNAL_OUTLINE_H

/* The outline of a request is its body without the attribute values that are too long to be keys.
 * So it still names the request's tables and items. The front door only scans the
 * text, because a tree of a body of 16 MB would hold up all other clients. */

#include <jansson.h>

#include "chaos/history/journal/row.h"

/* The body itself if the journal keeps it whole. Otherwise its outline, in `room`. Values that may
 * be keys are left out only if it would exceed JOURNAL_OUTLINE_MAX. Empty: it does even then. */
struct bytes outline_make(enum op_kind called, struct bytes body, struct buf *room);
/* Whether an item or a list of parameters in an outline may have lost a value. */
bool outline_has_stand_in(const json_t *values);

#endif
