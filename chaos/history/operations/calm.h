/* SPDX-License-Identifier: Apache-2.0 */
#ifndef HISTORY_OPERATIONS_CALM_H
#define HISTORY_OPERATIONS_CALM_H

/* Tells a run since when its users have had no trouble, so that it need not prolong an outage. No
 * verdict rests on this, and in doubt the users are not calm.
 *
 * An operation is trouble if it fails, or waits for over a second and twice as long as any of its
 * name did before the outage. */

#include "chaos/history/operations/operation_log.h"

/* Returns the end of the last trouble since the outage began at `from_ns`, or else `from_ns`.
 * UINT64_MAX: some name has not succeeded since then. */
uint64_t calm_since(const struct operation_log *log, uint64_t from_ns);

#endif
