/* SPDX-License-Identifier: Apache-2.0 */
#ifndef LIVE_STATUS_INVENTORY_H
#define LIVE_STATUS_INVENTORY_H

/* Compares the rows of a program's tables among their replicas, and lists them in the tables'
 * remains. All Regions give their rows in the same order, so the comparison is a merge that holds
 * one page of each. Items that are alike everywhere are only counted.
 *
 * A second pass looks for zombies: it merges the pages with the digests that the first pass kept.
 * The inventory does no I/O; listing.c fetches the pages that it wants. */

#include "chaos/judge/outcome.h"

enum { INVENTORY_WRONG_MAX = 1000 }; /* items that the scans name */

struct inventory_config {
    bool twice; /* a second pass may follow */
    /* Of all tables. A table that would exceed one of them is compared, but not listed. */
    uint64_t items_max, key_bytes_max;
};

struct inventory_moment {
    uint64_t now_ns;
    /* Items that expire by then are not compared: Time to Live may delete them between two looks.
     */
    uint64_t expiring_s;
};

struct inventory;

/* For the tables that census_conclude has put into the outcome. */
struct inventory *inventory_new(struct outcome *outcome, struct inventory_config config);
void inventory_free(struct inventory *inventory);
/* Begins a pass over these Regions. Its end fills outcome->scans, rescans and omitted. */
void inventory_begin(struct inventory *inventory, uint64_t regions, struct inventory_moment now);

/* The Regions whose next page is needed. 0: the pass is over. */
uint64_t inventory_wanted(const struct inventory *inventory);
/* Appends the path of a wanted page. */
void inventory_path(const struct inventory *inventory, uint8_t region, struct buf *to);
/* False: the page is malformed, and is still wanted. */
bool inventory_take(struct inventory *inventory, uint8_t region, struct bytes page,
                    struct inventory_moment now);
/* In place of a wanted page: the Region does not have the table any more. */
void inventory_take_absence(struct inventory *inventory, uint8_t region,
                            struct inventory_moment now);

#endif
