/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CHECK_RTO_H
#define CHECK_RTO_H

/* RTO: how long a Region was out of service for clients who stayed with it, for each class of
 * operation. A request counts from its intended start, or the outage would hide the requests that
 * waited for it.
 *
 * An outage begins with a bad or slow request. It ends with the first good answer from which on,
 * for 2 s, 99 % of the requests are good and fast. It counts from the start of the fault that
 * caused it, unless service was good after that start. The longest outage is the RTO. */

#include "chaos/history/history.h"

#define RTO_NEVER UINT64_MAX
#define RTO_UNKNOWN (UINT64_MAX - 1) /* nobody asked, so nobody knows */
#define RTO_WINDOW_NS UINT64_C(2000000000)
/* A request that takes longer found the service unavailable, however it ends. */
#define RTO_HUNG_NS UINT64_C(1000000000)
/* A client that pauses for longer after a failure has given up. */
#define RTO_BACKOFF_NS UINT64_C(30000000000)

enum rto_class { RTO_WRITE, RTO_READ_STRONG, RTO_READ_WEAK, RTO_CLASS_COUNT };
const char *rto_class_text(enum rto_class class); /* "write", "read_strong", "read_weak" */
enum rto_class rto_class_of(const struct history_op *op);

static inline bool rto_was_available(const struct history_op *op)
{
    return history_is_good(op) && op->return_ns - op->intended_ns <= RTO_HUNG_NS;
}

/* A fault that may hurt clients. */
struct rto_fault {
    uint64_t from_ns, to_ns; /* to: UINT64_MAX if it never ended */
    uint64_t regions;        /* bits: those that it struck */
    bool selective;          /* it stops some tables, perhaps for good, and spares the others */
    bool scoped;             /* it refuses only some tables, keys or operations, while it holds */
    bool mild;               /* the Region may serve while it holds */
};

/* Widens `joined`, which begins as zeros, to cover `fault` too. */
void rto_fault_join(struct rto_fault *joined, struct rto_fault fault);

struct rto_options {
    uint64_t from_ns, to_ns;        /* of the load. Up to the first fault it is the baseline */
    const struct rto_fault *faults; /* by from_ns */
    uint32_t fault_count;
    uint64_t slo_ns;       /* fast: at most this, or three times the p99 of the baseline */
    uint64_t down_regions; /* bits: meant to stay down, and not judged */
    bool clients_stay;     /* none turns to another Region, or stops for a failure */
};

/* The requests after the last bad one. They tell why an outage has not ended. */
struct rto_ending {
    uint32_t good_count, slow_count; /* the slow ones are among the good ones */
    uint64_t slowest_ns;
};

struct rto_row {
    uint8_t region;
    enum rto_class class;
    uint32_t baseline_count, count;            /* good requests before the first fault; all after */
    uint64_t baseline_p50_ns, baseline_p99_ns; /* of the good ones */
    /* The longest time from the first fault, or from a bad request that begins an outage, to a good
     * answer; RTO_NEVER, RTO_UNKNOWN. */
    uint64_t first_success_ns;
    uint64_t rto_ns; /* 0: there was no outage; RTO_NEVER, RTO_UNKNOWN */
    /* Lower bounds of these two. They are less where nobody asked for more than 2 s. */
    uint64_t first_success_least_ns, rto_least_ns;
    /* Bins of 100 ms in which less than half of the requests under way were rto_was_available(),
     * and the pauses between such bins while clients back off. */
    uint64_t unavailable_ns, unavailable_most_ns;
    /* Why an upper bound is higher: batches were served in part; or the good answers after an
     * outage were for other requests than those that had failed; or see rto_widen. */
    bool partial, spared, unjudged;
    struct rto_ending ending;
};

struct rto_table { /* a row for each Region and class that has requests after the first fault */
    struct rto_row *rows;
    uint32_t count;
};
void rto_table_deinit(struct rto_table *table);

void rto_measure(const struct history *history, const struct rto_options *options,
                 struct rto_table *ret);
/* `all` is a row of a history that has the unjudged tables too. If these have made its outage
 * longer, the Region's requests of any class may have waited, and get its upper bounds. */
void rto_widen(struct rto_table *table, const struct rto_row *all);

#endif
