/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REGION_PURGE_H
#define REGION_PURGE_H

/* Removes rows from a range by rule, each checked in its lane; see purge.c. */

#include "conflict/version.h"
#include "region/state/state.h"

struct purge_rule {
    struct vv vv;    /* covers the version, */
    bool unread;     /* unless nobody else is there to read it */
    bool tombstones; /* only tombstones, below the horizon and written by wall_ms_max */
    uint64_t hlc_horizon;
    uint64_t wall_ms_max;
    struct bytes *keep; /* row keys that stay, sorted; the array is the purge's, the keys are not */
    uint32_t keep_count;
};
/* begin (exclusive) and end (inclusive) are row keys; empty for the partition's own ends. apply is
 * told at the end; NULL for a collection. */
struct purge *purge_begin(struct region *region, struct partition *partition, struct bytes begin,
                          struct bytes end, const struct purge_rule *rule, struct apply *apply);
void purge_free(struct region *region, struct purge *purge);
/* The owning apply is gone: stop at the next opportunity. */
void purge_abandon(struct purge *purge);
void collect_begin(struct region *region, struct partition *partition,
                   const struct replicator_effect *effect);
/* The table is no longer shared: tombstones are of no use. */
void collect_all(struct region *region, struct partition *partition);

#endif
