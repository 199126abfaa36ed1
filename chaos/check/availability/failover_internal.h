/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CHECK_FAILOVER_INTERNAL_H
#define CHECK_FAILOVER_INTERNAL_H

/* Declares the parts of failover_measure. The file of each part explains it. */

#include "chaos/check/availability/failover.h"

/* Two threads that meet one outage get over it within this time of each other. */
#define FAILOVER_JITTER_NS UINT64_C(100000000)

/* ---- successes.c ---- */

/* One try, or all tries of one call. */
struct attempt {
    uint64_t start_ns, end_ns, call;
    uint32_t key, op;
    uint16_t table;
    bool done;
    bool troubled; /* this try was bad, or an earlier try of the same write */
    bool rejected; /* it ended in a failed condition */
};

struct attempts {
    struct attempt *at;
    uint32_t count;
};

/* The good tries of one table. */
struct successes {
    uint32_t count;
    uint64_t *starts, *ends; /* each sorted by itself */
    uint64_t *next_end;      /* [i]: the first end of those that began at starts[i] or later */
    uint64_t *waiting;       /* [i]: the first start of the writes that end with ends[i] */
};

/* The caller frees `starts`. */
void successes_init(struct successes *all, struct attempts tries);
void successes_find_stall(struct successes *all, uint16_t table, struct failover_stall *longest);

/* ---- struck.c ---- */

struct struck {
    uint32_t count;
    uint64_t *starts;
    uint64_t (*until)[HISTORY_REGIONS_MAX]; /* [i]: the last end of the first i faults */
};

/* faults: by from_ns. */
struct struck struck_index(const struct rto_fault *faults, uint32_t count);
void struck_deinit(struct struck *struck);
/* The last end of the Region's faults that had begun by by_ns; 0 if there are none. */
uint64_t struck_until(const struct struck *struck, uint8_t region, uint64_t by_ns);

/* ---- mistakes.c ---- */

struct mistakes {
    const struct history_op **at; /* by table, key and start; the caller frees the array */
    uint32_t count;
};

struct mistakes mistakes_gather(const struct history *history);
/* The first mistake on the item of `failed` that began after it, if it is of the same call or began
 * at most pause_ns after ended_ns. NULL: there is none, or pause_ns is 0. */
const struct history_op *mistakes_find_retry(struct mistakes all, const struct history_op *failed,
                                             uint64_t ended_ns, uint64_t pause_ns);

/* ---- idle.c ---- */

struct idle {
    struct struck stops;
    uint32_t failure_count, good_count;
    uint64_t *failure_starts;
    uint64_t *failure_ends; /* [i]: the last end of the failures up to i */
    uint64_t *good_starts;
    struct idle_times *of_region[HISTORY_REGIONS_MAX]; /* made when first asked for */
};

void idle_init(struct idle *idle, const struct history *history,
               const struct failover_options *options);
void idle_deinit(struct idle *idle);

/* Whether the request was bad or hung, or is a write that must be sent again. */
bool idle_is_failure(const struct idle *idle, const struct history_op *op);
/* The last moment up to at_ns at which a failure was under way; 0 if there is none. */
uint64_t idle_last_failure(const struct idle *idle, uint64_t at_ns);
/* A request to the Region failed at from_ns. If the program was idle between then and until_ns,
 * returns up to when it surely waited. Otherwise returns RTO_NEVER. */
uint64_t idle_find(struct idle *idle, uint8_t region, uint64_t from_ns, uint64_t until_ns);

/* ---- outage.c ---- */

/* Whether a Region takes the program's writes. */
enum outage_use { OUTAGE_UNUSED, OUTAGE_IN_USE, OUTAGE_LEFT };

/* A good request at its end, or a failure at its start. A read that hung and then succeeded is
 * both. A ConditionCheck always counts at its end. */
struct outage_event {
    const struct history_op *op;
    bool done;
    /* moves_mark sets the rest. */
    bool spread;        /* a write to a table that several Regions take all the time */
    bool before_move;   /* the next good write shows that clients have left its Region */
    uint8_t moved_from; /* 1 + the Region that its client has left; 0: it shows no move */
    uint8_t use;        /* enum outage_use, of its Region */
};

struct outage_search {
    const struct history *history;
    const struct failover_options *options;
    struct idle *idle;
    const bool *recovered_tables;
    struct failover_figures *figures;
    struct outage_event *events; /* by time */
    size_t event_count;
    uint32_t table_count, item_count;
};

/* Raises the failover time, but not the stall. */
void outage_note_wait(const struct outage_search *search, struct failover_stall wait,
                      enum failover_cause cause);
void outage_note_unended(const struct outage_search *search, uint16_t table,
                         enum failover_withheld why);
/* The failover time so far, of the tables that recovered. */
uint64_t outage_known_ns(const struct outage_search *search);
/* Raises the figures, which hold the waits of the writes, to the outages. */
void outage_measure(const struct history *history, const struct failover_options *options,
                    struct idle *idle, const bool *recovered_tables,
                    struct failover_figures *figures);

/* ---- moves.c, withheld.c, retries.c, misses.c and polls.c, which run in this order ---- */

void moves_mark(const struct outage_search *search);
void withheld_measure(const struct outage_search *search);
void retries_measure(const struct outage_search *search);
void misses_measure(const struct outage_search *search);
void polls_measure(const struct outage_search *search);
/* Requests missed a write from `first` on, after a wait of at most before_ns. They ended with
 * `end`, unless the wait is `open`. */
void misses_note(const struct outage_search *search, uint64_t before_ns,
                 const struct history_op *first, const struct history_op *end, bool open);

#endif
