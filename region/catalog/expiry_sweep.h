/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CATALOG_EXPIRY_SWEEP_H
#define CATALOG_EXPIRY_SWEEP_H

/* Deletes the items of a table whose time has come. The entries of region/item/expiry.h name them;
 * each is looked at again in its lane, and deleted in the same step, so an item whose time was
 * moved stays.
 *
 *      the first entry is due -> read a page -> lanes -> one batch of deletions, durable -> ...
 *
 * There are two turns. In EXPIRY_OWN a Region deletes what it wrote last itself, so that in most
 * cases one Region deletes an item and the others hear of it. In EXPIRY_ALL it deletes the rest,
 * expiry_takeover_ms later: whoever should have done so is down or cut off.
 *
 * A sweep on demand is a turn EXPIRY_ALL without any delay. It also runs during a hold. */

#include "region/state/state.h"

/* Looks for what is due, if Time to Live is on. */
void expiry_advance(struct region *region, struct table_state *table);
/* REGION_EXPIRY. Cancels the sweeps under way, and the demands of the order before. */
void expiry_take_order(struct region *region, enum expiry_order order, struct bytes table_name);
bool expiry_settled(const struct table_state *table);
void expiry_free(struct table_state *table);

#endif
