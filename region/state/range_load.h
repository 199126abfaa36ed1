/* SPDX-License-Identifier: Apache-2.0 */
#ifndef STATE_RANGE_LOAD_H
#define STATE_RANGE_LOAD_H

/* The buckets of a key range, and the load that it is asked for, in windows of the Region's clock.
 * A hot window gives a candidate for a cut, the median of its sampled keys. The candidate passes if
 * the next window is hot too, and each side gets a fifth of its load. That one test refuses a hot
 * item and a rising sort key. Nothing of this is stored. */

#include "region/state/bucket.h"
#include "region/state/range.h"

enum { RANGE_SAMPLE_KEYS = 64, RANGE_HOT_PERCENT = 80 };

enum range_unsplit {
    UNSPLIT_NONE,
    UNSPLIT_ONE_ITEM,
    UNSPLIT_ONE_COLLECTION, /* of a table with a local index */
    UNSPLIT_UNEVEN,
    UNSPLIT_FULL, /* the partition has RANGES_MAX */
    UNSPLIT_METADATA
};

struct range_load {
    struct bucket buckets[2];    /* reads, writes */
    struct bucket replication;   /* as a table's; see meter.c */
    struct range_window *window; /* NULL: the range is idle */
    uint64_t units[2];           /* a second, in the last window */
    bool unmeasured;             /* the first window after idleness or a split is still open */
    enum range_unsplit unsplit;  /* why it was not split when it was last hot */
};

struct range_load *range_load_get(struct table_state *table, struct range_id id);
/* The range of `key` has served or throttled so many half units. */
void range_load_note(const struct region *region, struct table_state *table, struct bytes key,
                     bool write, uint64_t half_units);
/* Ends the window of a range that is not idle, if that is due. True: `to` has the key of a cut. */
bool range_load_judge(const struct region *region, struct partition *partition, uint32_t ordinal,
                      struct buf *to);
/* The range was split, so its measurements are void. */
void range_load_forget(struct partition *partition, uint32_t ordinal);
void range_loads_free(struct partition *partition);

#endif
