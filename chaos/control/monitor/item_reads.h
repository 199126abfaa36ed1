/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CONTROL_MONITOR_ITEM_READS_H
#define CONTROL_MONITOR_ITEM_READS_H

/* Reads the rows of the items that a live report has questions about, from every Region that serves
 * their table. An item counts as read only if all of these Regions have answered. */

#include "chaos/cluster/cluster.h"
#include "chaos/history/evidence/evidence.h"

enum { LOOK_ITEMS_MAX = 100000, LOOK_MS_MAX = 10000 };

struct item_reads;

/* Finds the questions. It does no I/O, and may run on any thread. NULL: there are none. */
struct item_reads *item_reads_new(struct evidence *evidence);
/* Fills evidence->readings, and then calls `done`; perhaps from within this call. */
void item_reads_begin(struct item_reads *reads, struct cluster *cluster,
                      void (*done)(void *context), void *context);
/* Gives up, if it is not done. Takes NULL. */
void item_reads_free(struct item_reads *reads);

/* Encodes a key in DynamoDB's JSON as /tidemark/look takes it. False: it lacks one of the names. */
bool item_reads_find_place(const char *key, const char *const names[2], struct arena *arena,
                           struct bytes *ret);

#endif
