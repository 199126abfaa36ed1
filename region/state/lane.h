/* SPDX-License-Identifier: Apache-2.0 */
#ifndef STATE_LANE_H
#define STATE_LANE_H

/* A lane has one key's newest image, writes in flight included; see lane.c. */

#include "region/state/request.h"

/* What a body adds to a partition's counts. */
struct lane_weight {
    uint64_t items, bytes, tombstones;
};

struct lane {
    UT_hash_handle hh;
    struct table_state *table;
    struct list changes; /* struct change, oldest first: writes in flight */
    struct list waiters; /* struct wait */
    struct list kept;    /* region.kept_lanes: not to be freed when nobody needs it */
    uint32_t pins;
    uint32_t writes; /* of clients, so far; may wrap */
    bool claimed;    /* by a transaction: other clients' writes are refused */
    bool reading;
    bool passing;              /* wanted by walks alone, so it is not to be kept */
    bool forgotten;            /* by lanes_forget(), so it is not to be kept */
    bool used;                 /* since it was kept, or was given a second chance */
    bool known;                /* base is what the store holds, writes in flight apart */
    struct buf base;           /* a record body; empty for no row */
    struct lane_weight weight; /* of its image */
    uint32_t key_len;
    uint8_t key[]; /* table number be32 | row key */
};

/* One row that a batch in flight puts or deletes. */
struct change {
    struct list in_lane;
    struct change *next; /* of the same batch, the one before it */
    struct lane *lane;
    struct batch *batch;
    size_t body_at, body_len; /* within the batch's bytes; length 0: the row is deleted */
};

struct lane *lane_get(struct region *region, struct table_state *table, struct bytes key);
/* For whoever looks at each key once: the lane is not kept, unless somebody else wants it too. */
struct lane *lane_get_passing(struct region *region, struct table_state *table, struct bytes key);
/* What the key holds, writes in flight included; false when that is not known. The view of a write
 * in flight lies in its batch, whose bytes move when it grows. */
bool lane_image(const struct lane *lane, struct bytes *ret_body);
/* The same for a known lane, in a view that outlasts additions to `batch`. It may lie in `copy`. */
struct bytes lane_image_beside(const struct lane *lane, const struct batch *batch,
                               struct buf *copy);
/* The newest batch in flight that writes it, or NULL. */
struct batch *lane_batch(const struct lane *lane);
struct bytes lane_key(const struct lane *lane); /* the row key */
/* Calls the wait's owner as soon as the lane is known: now, or when it has been read. */
void lane_wait(struct region *region, struct lane *lane, struct wait *wait);
void lane_pin(struct lane *lane);
void lane_unpin(struct region *region, struct lane *lane);
/* Freed, or kept as a cache, if nobody needs it. */
void lane_release(struct region *region, struct lane *lane);
/* Its oldest write has become durable: body is what the store holds now. */
void lane_settle(struct region *region, struct lane *lane, struct bytes body);
/* Its newest write is void. */
void lane_undo(struct lane *lane);
struct lane_weight lane_weigh(struct bytes body);
/* What the store holds for a key, if that can be told without asking it. */
bool lane_durable(struct region *region, const struct table_state *table, struct bytes key,
                  struct bytes *ret_body);
unsigned lane_hash(struct region *region, const struct table_state *table, struct bytes key);
enum { LANES_PREFETCH_MAX = 32 };
/* Loads the lanes with these hashes, and their bases, into the processor's cache. */
void lanes_prefetch(const struct region *region, const unsigned *hashes, uint32_t count);
/* Frees the lanes of a table whose rows are written directly. A busy lane is freed as soon as
 * nobody needs it. */
void lanes_forget(struct region *region, const struct table_state *table);
void lanes_free(struct region *region);

#endif
