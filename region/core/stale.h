/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REGION_STALE_H
#define REGION_STALE_H

/* Lets an eventually consistent read show an earlier state, from the overlay (data/overlay.h).
 *
 * Under a read delay, each key and each page is drawn to show the rows of read_delay_ms ago. Global
 * indexes have a delay of their own, and are not drawn.
 *
 * OP_STRIKE_STALE hides the newest batch of the last stale_window_ms that changes the answer, and
 * all later ones. A page is read twice for that: the first answer tells where the page ends. Of a
 * PartiQL operation, the first part that has such a batch chooses it for the later parts too.
 * SearchVectors is never stale.
 *
 * read.c calls the first function only while there is an overlay, and the others only for a request
 * to which the first has given a `stale`. */

#include "region/state/request.h"

void stale_begin(struct region *region, struct request *request);
/* The record body that the read shows of op->keys[index], where the store has `body`. */
struct bytes stale_key(struct region *region, struct request *request, uint32_t index,
                       struct bytes body);
/* The same for an item that a page of a local index fetches. */
struct bytes stale_fetch(struct region *region, const struct request *request, struct bytes key,
                         struct bytes body);
/* The rows that the read shows of op->range. One that did not exist has an empty value. */
struct store_rows stale_rows(struct region *region, const struct request *request,
                             const struct store_rows *stored);
/* The page is full. False: op->range is at its beginning again, and is to be read once more. */
bool stale_end_page(struct region *region, struct request *request);

/* Whether a store with copies may serve this key, or the page, from one that is behind. The overlay
 * fits only the present rows, and other indexes than local ones have their own delay. */
bool stale_allows_any_copy(const struct request *request, uint32_t key);

#endif
