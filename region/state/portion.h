/* SPDX-License-Identifier: Apache-2.0 */
#ifndef STATE_PORTION_H
#define STATE_PORTION_H

/* The tokens that one router holds of a table's bucket. It draws those of a tenth of a second at a
 * time, and gives back what is unused after a second. Tokens only move between the bucket and the
 * portions, so the table's rate holds. A router can be refused while another has tokens left. */

#include "region/state/bucket.h"

enum { PORTIONS_PER_S = 10, PORTION_KEPT_MS = 1000 };

struct portion {
    int64_t half_units; /* never negative: a debt is the bucket's */
    uint64_t drawn_ms;
};

/* In all three, the bucket has just been filled. The last two take NULL for no portion. */

/* Gives the tokens back if they are old, or if their router has stopped. */
void portion_expire(struct portion *portion, struct bucket *bucket, struct bucket_rate rate,
                    bool stopped);
/* As bucket_covers. It draws tokens if the portion alone does not cover the cost. */
bool portion_covers(struct portion *portion, struct bucket *bucket, struct bucket_rate rate,
                    uint64_t half_units);
/* As bucket_take. The bucket pays what the portion lacks, and gets the refunds. */
void portion_take(struct portion *portion, struct bucket *bucket, struct bucket_rate rate,
                  int64_t half_units);

#endif
