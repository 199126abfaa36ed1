/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REGION_PACE_H
#define REGION_PACE_H

/* With declared capacity, the records of a peer's log wait until the table has write capacity for
 * them. They wait unacknowledged in the queue of their partition, so the peer's window fills and
 * the rest stays in the peer's log. Nothing is dropped, and the peer's clients are not slowed.
 *
 * Snapshots never wait: they repair or create a replica. Nor does a table that a member is leaving,
 * because a handover that makes no progress is given up, and then writes are lost. */

#include "region/state/lane.h"

/* Takes the capacity for one record, whose lane is known. False: the record has to wait, and
 * pace_resume is due at the Region's next retry. */
bool pace_record(struct region *region, const struct lane *lane, struct bytes body);
/* Lets the records that wait try again. */
void pace_resume(struct region *region, struct table_state *table);

#endif
