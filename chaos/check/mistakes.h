/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CHECK_MISTAKES_H
#define CHECK_MISTAKES_H

/* The writes that were refused as the program's own mistakes. They say nothing about the service,
 * but one that retries a failed write ends that write (failover.h). */

#include "chaos/history/history.h"

struct mistakes {
    const struct history_op **at; /* by table, key and start; the caller frees the array */
    uint32_t count;
};

struct mistakes mistakes_gather(const struct history *history);
/* The first mistake on the item of `failed` that began after it, if it is of the same call or began
 * at most pause_ns after ended_ns. NULL: there is none, or pause_ns is 0. */
const struct history_op *mistakes_find_retry(struct mistakes all, const struct history_op *failed,
                                             uint64_t ended_ns, uint64_t pause_ns);

#endif
