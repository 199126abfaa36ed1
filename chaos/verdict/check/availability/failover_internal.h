/* SPDX-License-Identifier: Apache-2.0 */
#ifndef VERDICT_CHECK_AVAILABILITY_FAILOVER_INTERNAL_H
#define VERDICT_CHECK_AVAILABILITY_FAILOVER_INTERNAL_H

/* What the parts of failover_measure share. */

#include "chaos/verdict/check/availability/failover.h"

/* One Region's part of a stop. */
struct stop {
    uint32_t scope;          /* stops_scope */
    uint32_t outage;         /* the index of the first of the stops that overlap with it */
    uint64_t from_ns, to_ns; /* to: the end of the last of these stops */
};
struct stops {
    struct stop *at; /* by scope, and then by start */
    uint32_t count;
    uint64_t regions;
};

/* Requests, sorted by what they have in common and then by time. */
struct item_request {
    uint64_t item, at_ns;
    const struct history_op *op;
};
struct item_requests {
    struct item_request *at;
    uint32_t count;
};

struct survey {
    const struct history *history;
    const struct failover_options *options;
    struct failover_figures *figures;
    bool *unretried; /* by operation */
    uint32_t table_count;
    struct failover_wait *of_no_table; /* the longest wait that may be that of any table */
    uint64_t calm_until_ns;            /* the start of the first fault or bad request */
    struct stops stops;
    uint32_t *served; /* by operation; see survey_served_by */
    /* The acknowledged writes, by table and end; none without a failure. */
    struct item_requests written;
    /* By `written`: the table's longest wait that ended since the write before; or NULL. */
    struct failover_wait **waits_before;
};

/* Returns the next good request of a failure's item and kind, which may be itself; or NULL. */
static inline const struct history_op *survey_served_by(const struct survey *survey,
                                                        const struct history_op *op)
{
    uint32_t number = survey->served[op - survey->history->ops];
    return number == 0 ? NULL : &survey->history->ops[number - 1];
}

static inline bool survey_is_served_elsewhere(const struct survey *survey,
                                              const struct history_op *op)
{
    const struct history_op *served = survey_served_by(survey, op);
    return served != NULL && served->region != op->region;
}

static inline bool survey_is_acknowledged(const struct history_op *op)
{
    return failover_is_write(op) && (op->outcome == HISTORY_OK || op->confirms);
}

static inline bool survey_is_waiting(const struct survey *survey, const struct history_op *op)
{
    return survey->options->ongoing && op->reason == HISTORY_REASON_UNFINISHED;
}

static inline struct failover_mark survey_start_of(const struct history_op *op)
{
    return (struct failover_mark){op->intended_ns, .op = op};
}

static inline struct failover_mark survey_end_of(const struct history_op *op)
{
    return (struct failover_mark){op->return_ns, .op = op};
}

/* failover.c: raises the figures to this wait. One without `ns` lasts from mark to mark. One with
 * a doubt raises only the upper bound. */
void survey_note(const struct survey *survey, struct failover_wait wait);
void survey_note_unretried(const struct survey *survey, const struct history_op *op);
/* Raises only the figures of this table. */
void survey_note_for_table(const struct survey *survey, uint16_t table, struct failover_wait wait);
/* Finds the table's last write that was acknowledged before this moment; or NULL. */
const struct history_op *survey_find_last_write(const struct survey *survey, uint16_t table,
                                                uint64_t at_ns);
/* Lists the wanted requests by table and end. The caller frees `at`. */
struct item_requests survey_sort_by_table(const struct survey *survey,
                                          bool (*wanted)(const struct history_op *op));

/* retries.c: wait 1 of the requests that were bad, and range 1. It fills `items` and `served` too.
 */
void retries_measure(const struct survey *survey);
/* item_waits.c: `writes` has the writes of all items with a failure, item by item. */
void item_waits_measure(const struct survey *survey, struct item_requests writes);
/* units.c: wait 4. */
void units_measure(const struct survey *survey);
/* standstills.c: waits 2 and 3, and ranges 2 to 5. It needs `unretried` and `served`. */
void standstills_measure(const struct survey *survey);
/* connects.c: the waits that failed connects may hide. It calls options.on_outage too. */
void connects_measure(const struct survey *survey);
/* outages.c: calls options.on_outage. It needs the same. */
void outages_measure(const struct survey *survey);

/* stops.c. The caller frees `at`. */
struct stops stops_index(const struct failover_options *options);
/* Table 0 stands for the whole Region. */
static inline uint32_t stops_scope(uint8_t region, uint16_t table)
{
    return (uint32_t)table << 8 | region;
}
/* Finds the scope's last stop to begin by the request's end. NULL: no stop overlaps the request. */
const struct stop *stops_find_in(const struct stops *stops, uint32_t scope,
                                 const struct history_op *op);
/* The same among the stops of the request's own Region and replica. */
const struct stop *stops_find(const struct stops *stops, const struct history_op *op);

#endif
