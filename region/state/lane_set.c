/* SPDX-License-Identifier: Apache-2.0 */
/* See lane_set.h. */

#include "region/state/lane_set.h"

void lane_set_init(struct lane_set *set, void (*known)(struct region *, struct lane_set *),
                   void *owner)
{
    *set = (struct lane_set){.known = known, .owner = owner};
}

void lane_set_add(struct region *region, struct lane_set *set, struct table_state *table,
                  struct bytes key)
{
    check(!set->asked);
    if (set->count == set->cap) {
        set->cap = set->cap ? set->cap * 2 : 16;
        set->at = xrealloc(set->at, sizeof(*set->at) * set->cap);
    }
    struct lane *lane =
        set->passing ? lane_get_passing(region, table, key) : lane_get(region, table, key);
    lane_pin(lane);
    set->at[set->count++] = (struct lane_set_entry){.lane = lane};
}

static void one_known(struct region *region, struct lane_set *set)
{
    check(set->missing > 0);
    if (--set->missing == 0)
        set->known(region, set);
}

static void take_lane(struct region *region, struct wait *wait, struct lane *lane, bool broken)
{
    struct lane_set *set = wait->owner;
    (void)lane;
    set->broken |= broken;
    one_known(region, set);
}

void lane_set_ask(struct region *region, struct lane_set *set)
{
    check(!set->asked);
    set->asked = true;
    set->broken = false;
    set->missing = set->count + 1; /* one for ourselves, until all are asked for */
    for (uint32_t i = 0; i < set->count; i++) {
        struct wait *wait = &set->at[i].wait;
        *wait = (struct wait){.known = take_lane, .index = i, .owner = set};
        list_init(&wait->link);
        lane_wait(region, set->at[i].lane, wait);
    }
    one_known(region, set);
}

void lane_set_drop(struct region *region, struct lane_set *set)
{
    for (uint32_t i = 0; i < set->count; i++) {
        if (set->asked)
            list_remove(&set->at[i].wait.link);
        lane_unpin(region, set->at[i].lane);
    }
    set->count = set->missing = 0;
    set->asked = false;
}

void lane_set_deinit(struct lane_set *set)
{
    free(set->at);
    set->at = NULL;
    set->count = set->cap = 0;
}
