/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REGION_TRANSACTION_H
#define REGION_TRANSACTION_H

/* Transactions under way; see transaction.c. */

#include "region/data/batch.h"

/* The op has been planned. */
void transaction_begin(struct region *region, struct op *op, uint64_t token);
/* Sets config.transaction_hold_ms. Transactions that are held now wait at most that much longer. */
void transaction_set_hold(struct region *region, uint64_t ms);
/* mono_ns by which transaction_timeout is due; UINT64_MAX for never. */
uint64_t transaction_deadline(const struct region *region);
void transaction_timeout(struct region *region);
/* Before the lanes are freed. */
void transaction_free_all(struct region *region);

#endif
