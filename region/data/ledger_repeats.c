/* SPDX-License-Identifier: Apache-2.0 */
/* See ledger_repeats.h. Rows are remembered in a table with one row in each slot, so a newer row
 * may push an older one out. The table takes 3 MiB from the first lost write on. */

#include "region/data/ledger_repeats.h"

#include "region/state/figures.h"

enum { ORIGINALS_MAX = 1 << 17 };

struct ledger_original {
    uint64_t digest;                /* of the order, the key and both records */
    const struct ledger_feed *feed; /* NULL: the slot is free */
    uint64_t number;
};

bool ledger_repeats_find(struct region *region, const struct ledger_feed *feed, uint64_t number,
                         struct bytes encoded, struct ledger_repeat *ret)
{
    struct ledger_body body;
    struct ledger_row row;
    if (feed->name.kind != LEDGER_LOST || !ledger_body_decode(LEDGER_LOST, encoded, &body) ||
        !ledger_row_decode(body.value, &row))
        return false;
    /* Regions differ only in what stands before the key: when they noticed the loss. */
    size_t front_len = (size_t)(row.entry.key.at - encoded.at),
           shared_len = encoded.len - front_len;
    uint64_t digest = XXH3_64bits_withSeed(row.entry.key.at, shared_len,
                                           XXH3_64bits(body.order.at, body.order.len));
    if (!region->ledger_originals)
        region->ledger_originals = xcalloc(ORIGINALS_MAX, sizeof(*region->ledger_originals));
    struct ledger_original *original = &region->ledger_originals[digest % ORIGINALS_MAX];
    if (feed->name.origin == region->config.region || !original->feed ||
        original->digest != digest || original->number <= original->feed->meta.trimmed) {
        *original = (struct ledger_original){digest, feed, number};
        return false;
    }
    *ret = (struct ledger_repeat){original->feed->name, original->number, shared_len,
                                  bytes_make(encoded.at, front_len)};
    return true;
}

void ledger_repeats_forget(struct region *region)
{
    free(steal(&region->ledger_originals));
}
