/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REGION_REPLICATE_H
#define REGION_REPLICATE_H

/* What peers send and are sent: replicate.c stands between the replicator and the store, apply.c
 * takes a peer's records in. */

#include "region/state/state.h"

void replicate(struct region *region, const struct replicator_input *in);
void replicate_dirty(struct region *region); /* reports what has become durable */
/* Store keys of the partition's items: the first after a row key, and just past one; an empty run
 * stands for the partition's own begin or end. */
struct bytes partition_begin(struct buf *to, const struct partition *partition, struct bytes after);
struct bytes partition_end(struct buf *to, const struct partition *partition, struct bytes last);
void replicate_trim(struct region *region, struct partition *partition);

/* ---- apply.c ---- */

/* apply_check.c: whether each row belongs into this partition and can be read. */
bool apply_valid(struct region *region, const struct partition *partition,
                 const struct replicator_effect *effect);
void apply_begin(struct region *region, const struct replicator_effect *effect);
/* Applies one record ahead of its origin's log. The vector stays, so the log brings the record
 * again, as it does after a snapshot. */
void apply_early(struct region *region, struct partition *partition, uint16_t origin,
                 const struct replicator_row *row);
void apply_swept(struct region *region, struct apply *apply, bool swept);
/* The oldest that is not yet resolved against the items; NULL if there is none. */
struct apply *apply_first_waiting(const struct partition *partition);
void apply_advance(struct region *region, struct partition *partition);
/* The partition is no longer shared: forgets what came for it. */
void apply_abandon(struct region *region, struct partition *partition);
/* Whether records of this peer are on their way into the store. */
bool apply_is_pending(const struct partition *partition, uint16_t peer);
void apply_free_all(struct region *region, struct partition *partition);
/* A sequence of our own that we do not know of: number on above it. */
void partition_outrun(struct region *region, struct partition *partition, uint64_t seq);
/* Fills in what config.replication takes from the rest of the Region's config. */
void replicate_configure(struct region *region);

#endif
