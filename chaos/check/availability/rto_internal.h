/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CHECK_RTO_INTERNAL_H
#define CHECK_RTO_INTERNAL_H

/* What rto.c and rto_proof.c share. */

#include "chaos/check/availability/rto.h"

struct point {
    uint64_t start_ns, end_ns;
    uint32_t op;
    bool good, available, cached;
    bool partial; /* a good batch with a bad item */
    bool hurt;    /* bad or slow */
    bool steady;  /* not hurt, and neither are 99 % of the window that it begins */
};

/* The requests of one Region and class. */
struct series {
    const struct history *history;
    const struct rto_options *options;
    struct rto_row row;
    struct point *points; /* row.count, that ended after the first fault began */
    uint64_t *latencies;  /* row.baseline_count */
    uint32_t room;
    uint32_t next_fault; /* the first that no outage has looked at */
};

bool rto_has_bad_item(const struct history *history, uint32_t op);
/* When the outage of the points from `first` up to `to` was surely over, or RTO_UNKNOWN. */
uint64_t rto_find_proof(const struct series *series, uint32_t first, uint32_t to);

#endif
