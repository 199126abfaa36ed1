/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CHECK_FAILOVER_H
#define CHECK_FAILOVER_H

/* How long writers waited, whichever Region served them in the end. rto.h has the other view, that
 * of clients who stay with their Region.
 *
 * A write lasts from the start of its first try to the end of the good one. Requests of one SDK
 * call are certainly tries of one write. After a call has failed, the next call for the same item
 * is taken for the next try, if it begins within 30 s. Otherwise the write was given up, and it
 * lasts until the next good write of its table.
 *
 * If a program writes an item again and again, a call after a pause of more than 1 s may as well be
 * a new write. And after it gave a write up, it may have had nothing to write (idle.c). The history
 * cannot tell, so both readings are measured.
 *
 * A program may also spend an outage before it tries a write. failover_internal.h has those parts.
 */

#include "chaos/check/availability/rto.h"

/* So long before the load ends, a failure may find no later write although all is well. */
#define FAILOVER_ENDING_NS UINT64_C(2000000000)
/* A request that follows so soon surely belongs to the same wait. */
#define FAILOVER_PROMPT_NS UINT64_C(1000000000)

struct failover_options {
    bool retries; /* the clients may try a write again; built-in workloads never do */
    const struct rto_fault *faults; /* by from_ns */
    uint32_t fault_count;
    bool ongoing; /* the load goes on, so the client of an UNFINISHED try still waits */
    const struct rto_fault *stops; /* those of `faults` that stop a Region from answering clients */
    uint32_t stop_count;
    /* By table: where and when it lacked its KMS key. NULL: none did. */
    const struct rto_fault *keyless;
    uint32_t keyless_count; /* it includes the tables that no request names */
};

/* Items whose last good write was in a Region that a fault then struck, and whose next write was
 * bad or hung. Each waits from that write to its next good one; its longest wait counts. */
struct failover_items {
    uint32_t count;
    uint32_t never;             /* of them, those that were never written again */
    uint64_t max_ns, median_ns; /* of the others; 0 if there are none */
    uint64_t in_vain_ns;        /* the longest time for which one of `never` was tried */
};

/* The longest time in which some write waited and no write of its table succeeded in any Region:
 * how long customers could not order. Without any fault it is about the latency of a write. An item
 * that a batch gave back does not count if that batch wrote to its table. Nor do throttled_items.
 */
struct failover_stall {
    uint64_t from_ns;
    uint64_t ns;        /* RTO_NEVER: no write succeeded after from_ns */
    uint64_t surely_ns; /* ns, or less if the program may have been idle */
    uint16_t table;
};

/* With what a wait began. */
enum failover_cause {
    FAILOVER_WRITE,
    FAILOVER_READ, /* or a health check */
    FAILOVER_FAULT,
    FAILOVER_KEY, /* a table lost its KMS key */
    /* Other writes went on during the following ones. */
    FAILOVER_HELD,     /* a failure or fault, at which steady writes paused */
    FAILOVER_UNJUDGED, /* see failover_widen */
    FAILOVER_MISSED,   /* a run of requests that did not find their items in the new Region */
    FAILOVER_RETRIED,  /* a run of failed writes */
    FAILOVER_REREAD    /* a run of failed reads of cause_table */
};

/* Why writes may be held back to the end. Of several reasons, the last one here is told. */
enum failover_withheld {
    WITHHELD_NONE,
    WITHHELD_UNJUDGED,   /* see failover_widen */
    WITHHELD_FOR_ITEMS,  /* as FAILOVER_MISSED, to the end */
    WITHHELD_FOR_READS,  /* some reads of the table never recovered */
    WITHHELD_IN_REGION,  /* one of several Regions ceased to take the table's writes */
    WITHHELD_AT_FAILURE, /* the table's writes stopped at a failure or fault, and others went on */
    WITHHELD_CHECK,      /* a KMS key was unusable after the last check of the table */
    WITHHELD_FOR_KEY,    /* the same, after its last write */
    WITHHELD_RETRIED     /* a write to the table was still being tried in vain */
};

struct failover_figures {
    uint32_t tries;        /* each item of a request counts. 0: nothing below was measured */
    uint32_t bad_tries;    /* of them */
    uint64_t slowest_ns;   /* RTO_NEVER: a write failed, and its table took no write after that */
    uint32_t slowest_op;   /* the first try of the slowest write */
    uint64_t surely_ns;    /* slowest_ns, or less by the other reading of a pause */
    uint32_t given_up;     /* writes that failed and that nobody tried again */
    uint32_t refused;      /* writes that failed, and whose last try was a mistake (history.h) */
    uint32_t rejected;     /* writes that failed, and whose last try ended in a failed condition */
    uint32_t untraced;     /* failed calls without a known key, whose next try cannot be found */
    uint32_t waiting;      /* tries that count as ending now; they make all times lower bounds */
    uint32_t stuck_tables; /* tables whose slowest write is RTO_NEVER */
    /* Above 0 if slowest_ns is RTO_NEVER only because of so many items that were throttled to the
     * end, while their tables took other writes. */
    uint32_t throttled_items;
    uint64_t others_ns;        /* the slowest write of the other tables; 0: none, or not known */
    uint64_t outage_ns;        /* the longest wait that outage_measure found; 0: there is none */
    enum failover_cause cause; /* of slowest_ns */
    uint16_t cause_table;      /* unless the cause is FAILOVER_WRITE */
    bool unmatched;            /* no later request is known to be the retry of some bad one */
    bool rewritten; /* a call with another body was taken for the next try of a failed one */
    bool idle;      /* the program may have had nothing to write in a part of slowest_ns */
    /* No write has followed failed reads or health checks, so all times are lower bounds. */
    bool unended;
    bool last_failed; /* likewise: the load goes on, and no write has followed a failed one yet */
    bool cut_off;     /* likewise: the history begins with a bad request, during a fault */
    bool untried;     /* likewise: no write has followed the stop of a Region */
    enum failover_withheld withheld; /* likewise */
    uint16_t withheld_table;
    struct failover_stall health_checks;  /* the longest run of failed reads that do not count */
    struct failover_stall unended_outage; /* as far as it is known */
    struct failover_items items;
    struct failover_stall stall;
};

void failover_measure(const struct history *history, const struct failover_options *options,
                      struct failover_figures *ret);
/* Raises the upper bounds to those of `all`, whose history has the unjudged tables too. */
void failover_widen(struct failover_figures *figures, const struct failover_figures *all);

/* Whether the waits may be longer than slowest_ns. */
static inline bool failover_is_open(const struct failover_figures *figures)
{
    return figures->waiting > 0 || figures->unended || figures->last_failed || figures->cut_off ||
           figures->untried || figures->withheld != WITHHELD_NONE;
}

/* Whether health checks kept failing for much longer than any write is known to have waited. */
static inline bool failover_omits_reads(const struct failover_figures *figures)
{
    return !failover_is_open(figures) && figures->health_checks.ns > figures->slowest_ns &&
           figures->health_checks.ns - figures->slowest_ns > FAILOVER_PROMPT_NS;
}

/* Whether the time is told with an end, although a client of a bad request may have waited longer.
 */
static inline bool failover_may_omit_wait(const struct failover_figures *figures)
{
    return figures->unmatched && !failover_is_open(figures) && figures->slowest_ns != RTO_NEVER;
}

/* Whether slowest_ns comes from tries of writes alone, all of which have ended. */
static inline bool failover_all_ended(const struct failover_figures *figures)
{
    return figures->given_up + figures->untraced == 0 && figures->cause == FAILOVER_WRITE &&
           !figures->idle;
}

/* ---- For the parts in failover_internal.h ---- */

static inline bool failover_is_try(const struct history_op *op)
{
    return !op->final && op->role != HISTORY_EVIDENCE && rto_class_of(op) == RTO_WRITE;
}

static inline bool failover_waits(const struct failover_options *options,
                                  const struct history_op *op)
{
    return options->ongoing && op->reason == HISTORY_REASON_UNFINISHED;
}

static inline bool failover_is_pause(uint64_t from_ns, uint64_t to_ns)
{
    return to_ns > from_ns && to_ns - from_ns > FAILOVER_PROMPT_NS;
}

static inline void failover_raise_stall(struct failover_stall *longest, struct failover_stall stall)
{
    uint64_t surely_ns =
        stall.surely_ns > longest->surely_ns ? stall.surely_ns : longest->surely_ns;
    if (stall.ns > longest->ns)
        *longest = stall;
    longest->surely_ns = surely_ns;
}

#endif
