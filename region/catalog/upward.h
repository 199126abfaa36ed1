/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CATALOG_UPWARD_H
#define CATALOG_UPWARD_H

/* These are the only calls from the catalog to the operations above it. tests/tidy.sh allows
 * exactly these. Do not add more. */

#include "region/catalog/catalog.h"

/* ---- An operation waits for the disk or for peers, and the catalog learns of the end ---- */

/* control/control_replicas.c: all checks at peers have been answered. */
void control_checked(struct region *region, struct change_op *change);
/* control/control.c: the change is durable, so its client or peer gets the answer. */
void control_answer_change(struct region *region, struct change_op *change);
/* control/control.c: the table is not changing any more, so its parked operations go on. */
void control_resume(struct region *region, struct table_state *table);

/* ---- Backups and restores follow the life of their table ---- */

/* control/backup.c: adds a window, a system backup or a restore's row to the batch of a change.
 * They must become durable together with it. */
void backups_write_change(struct region *region, struct batch *batch, struct change_op *change);
/* control/restore.c: a table owns its restore. Takes NULL. */
void restore_free(struct restore *restore);
/* control/restore.c: whether the restore reads from that Region's forgotten store. Forgetting is
 * not settled until such a restore has failed. */
bool restore_has_lost_source(const struct region *region, const struct restore *restore,
                             uint16_t id);

#endif
