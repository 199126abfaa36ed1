/* SPDX-License-Identifier: Apache-2.0 */
/* See ledger_repeats.h. Of the rows whose digests are equal modulo ORIGINALS_MAX, only the newest
 * is remembered. Their hash table grows with the lost writes, up to 3 MiB. */

#include "region/data/ledger_repeats.h"

#include "region/state/figures.h"

enum { ORIGINALS_MIN = 1 << 8, ORIGINALS_MAX = 1 << 17 };

struct ledger_original {
    uint64_t digest;                /* of the order, the key and both records */
    const struct ledger_feed *feed; /* NULL: the slot is free */
    uint64_t number;
};

struct ledger_originals {
    uint32_t count, cap;
    struct ledger_original at[];
};

/* Linear probing. At ORIGINALS_MAX slots, the first slot is always the right one. */
static struct ledger_original *find_slot(struct ledger_originals *table, uint64_t digest)
{
    size_t i = digest % table->cap;
    while (table->at[i].feed && (table->at[i].digest ^ digest) % ORIGINALS_MAX != 0)
        i = (i + 1) % table->cap;
    return &table->at[i];
}

static struct ledger_originals *make_room(struct ledger_originals *old)
{
    if (old && (old->count < old->cap / 2 || old->cap == ORIGINALS_MAX))
        return old;
    uint32_t cap = old ? 2 * old->cap : ORIGINALS_MIN;
    struct ledger_originals *table = xcalloc(1, sizeof(*table) + cap * sizeof(*table->at));
    *table = (struct ledger_originals){old ? old->count : 0, cap};
    for (uint32_t i = 0; old && i < old->cap; i++)
        if (old->at[i].feed)
            *find_slot(table, old->at[i].digest) = old->at[i];
    free(old);
    return table;
}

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
    region->ledger_originals = make_room(region->ledger_originals);
    struct ledger_original *original = find_slot(region->ledger_originals, digest);
    region->ledger_originals->count += !original->feed;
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
