/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CHECK_AVOIDED_H
#define CHECK_AVOIDED_H

/* The outages that a program has avoided: of a stopped Region, or of a table without its KMS key.
 * No request fails then. But only the next answer shows that service is back. */

#include "chaos/check/availability/rto.h"

struct avoided_options {
    const struct rto_fault *stops, *keyless; /* as in struct failover_options */
    uint32_t stop_count, keyless_count;
    uint64_t slack_ns;                                 /* a fault's times may be off by so much */
    bool counts[HISTORY_REGIONS_MAX][RTO_CLASS_COUNT]; /* the requests that are looked at */
};

/* The upper bound of the longest one. 0: there is none. RTO_UNKNOWN: no answer followed. */
uint64_t avoided_measure(const struct history *history, const struct avoided_options *options);

#endif
