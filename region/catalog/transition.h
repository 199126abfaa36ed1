/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CATALOG_TRANSITION_H
#define CATALOG_TRANSITION_H

/* The time that tables, replicas and indexes spend CREATING, UPDATING or DELETING, unless
 * config.transitions_speed is 0.
 *
 * A change that begins a transition also writes its deadline, as a local register of the table
 * (region/table/registers.h). The state lasts for as long as that register exists. At the deadline
 * another change removes it. So a transition survives a restart, and one that has ended stays
 * ended whatever the clock does. Deadlines are on the machine's clock, without a Region's offset.
 *
 * Each Region times the changes that it sees, wherever they were asked for. The changes that the
 * loader of table files asks for are instant. */

#include "region/catalog/catalog.h"

/* Adds to change->next the transitions that it begins. With instant transitions, only the client's
 * answer gets them. */
void transition_begin(const struct region *region, struct change_op *change);
/* Instead of dropping a regional table at once. False: transitions are instant. */
bool transition_begin_deleting(const struct region *region, struct description *next);
/* How long a deleted index is shown as DELETING. */
uint64_t transition_index_deletion_ms(const struct region *region, const struct table *table);

static inline bool transition_runs(const struct table *table, enum register_kind deadline)
{
    return registers_value(table->lists, BYTES_NONE, deadline) > 0;
}
/* The status of a table that its members leave ACTIVE. */
enum table_status transition_status(const struct table *table);
/* Marks the indexes and replicas that are UPDATING, in a copy for a client. */
void transition_show(struct table *shown);
/* On AWS a table is ACTIVE again while the replica that it deletes is still DELETING. */
void transition_show_leaving(const struct region *region, const struct table *table,
                             struct table *shown);

/* Ends the transitions that are due, or asks for a timeout. True: a change has begun. */
bool transition_advance(struct region *region, struct table_state *table);

#endif
