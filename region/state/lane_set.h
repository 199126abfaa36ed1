/* SPDX-License-Identifier: Apache-2.0 */
#ifndef STATE_LANE_SET_H
#define STATE_LANE_SET_H

/* Many keys that one owner must know at one instant: a peer's records, a page of a walk, the items
 * of a transaction. Their lanes are pinned, so other writes go on, and lane_image tells what each
 * key holds once `known` has been called. */

#include "region/state/lane.h"

struct lane_set {
    struct lane_set_entry {
        struct lane *lane; /* pinned */
        struct wait wait;
    } * at;
    uint32_t count, cap;
    uint32_t missing; /* lanes that are not known, while the set waits for them */
    bool asked;
    bool passing; /* its lanes are not kept when only this set wanted them */
    bool broken;  /* a row could not be read */
    /* All are known. Called once for each lane_set_ask, perhaps before that returns. */
    void (*known)(struct region *region, struct lane_set *set);
    void *owner;
};

void lane_set_init(struct lane_set *set, void (*known)(struct region *, struct lane_set *),
                   void *owner);
void lane_set_add(struct region *region, struct lane_set *set, struct table_state *table,
                  struct bytes key);
/* No lane may be added between this and lane_set_drop. */
void lane_set_ask(struct region *region, struct lane_set *set);
/* Gives all lanes back. The set can be filled again. */
void lane_set_drop(struct region *region, struct lane_set *set);
/* Frees its memory. The lanes must have been given back, or be freed by the caller. */
void lane_set_deinit(struct lane_set *set);

#endif
