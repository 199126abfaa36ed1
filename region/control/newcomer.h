/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REGION_NEWCOMER_H
#define REGION_NEWCOMER_H

/* Regions that join the cluster while this one runs. An UpdateTable that names a Region outside the
 * cluster passes all other checks first. Then it waits while the owner starts that Region, and
 * begins again:
 *
 *     REQUEST -> WANT_PEER ... PEER_ADD ... PEER_STARTED -> the request begins again, or is refused
 *
 * The owner must give PEER_ADD to a Region before any message that mentions the newcomer. A Region
 * keeps logs and tombstones only for the members of a table that are its peers. */

#include "region/state/state.h"

enum { NEWCOMER_WAITING_MAX = 1000 }; /* requests; more are throttled */

void newcomer_init(struct region *region);
void newcomer_deinit(struct region *region);

/* REGION_PEER_ADD and REGION_PEER_STARTED. */
void newcomer_add(struct region *region, uint16_t peer);
void newcomer_started(struct region *region, const struct region_input *in);

/* Those of the Regions that are not in the cluster or are still starting, as a set. */
uint64_t newcomer_missing(const struct region *region, const uint16_t *regions, uint32_t count);
/* Keeps the request until the Regions of the set have started. False: it is refused at once. */
bool newcomer_await(struct region *region, uint64_t missing, struct op *op, uint64_t token);

#endif
