/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CHECK_REACH_INTERNAL_H
#define CHECK_REACH_INTERNAL_H

/* The passes of check_reach: reach_logs.c asks the log numbers, reach_descent.c finds the versions
 * that each item stands on, and reach_order.c compares that with the order of the program's calls.
 * Then reach.c gives every missing write its reason, and reach_findings.c looks for other harm. */

#include "chaos/check/calls.h"
#include "chaos/check/reach.h"

/* Whether a survivor got a version, by the log numbers. */
enum reach_arrival { REACH_ARRIVED, REACH_UNSURE, REACH_NEVER };

struct reach_mark {    /* of a version */
    uint64_t lost_in;  /* bits: Regions in which no later write can stand on it */
    uint64_t shown_in; /* bits: survivors whose row is it or descends from it, and not undone */
    const char *image, *seen;
    uint8_t arrival;  /* enum reach_arrival */
    bool in_ledger;   /* it, or a descendant, is the loser of a ledger row */
    bool alternative; /* it would be kept if an inferred parent were another possible one */
    bool doubtful;    /* whether it is missing depends on such a choice, or on a guess */
    bool late;        /* a late request has come after it, and may have overwritten it */
    bool undone;      /* it is kept, and a late request has overwritten it */
};

struct reach {
    const struct history *history;
    struct versions *versions;
    const struct reach_options *options;
    struct calls calls;
    struct reach_mark *marks;       /* by version */
    struct versions_entry **sorted; /* by item and version */
    uint64_t died;                  /* bits: the Regions of options->deaths */
    uint32_t replaced_by_twins;
};

struct reach_line { /* the versions of one item, ascending */
    struct versions_entry **at;
    uint32_t count;
};

/* What has become of the copies of a write that no survivor has. */
struct reach_fate {
    struct reach_death last; /* the event that took the last copy; REACH_DOWN: one is left */
    uint64_t until_ns;       /* when its last holder stopped serving */
    uint64_t held_by;        /* REACH_DOWN: bits */
    bool unsure;             /* it may lie elsewhere than this says */
};

static inline struct reach_mark *reach_mark_of(const struct reach *reach,
                                               const struct versions_entry *entry)
{
    return &reach->marks[entry - reach->versions->at];
}

static inline bool reach_is_strong(const struct reach *reach, const struct versions_entry *entry)
{
    return (entry->named ? entry->mode : reach->versions->items[entry->item].modes) &
           VERSIONS_STRONG;
}

static inline bool reach_judges(const struct reach *reach, const struct history_op *op)
{
    return !(reach->options->left_out >> history_writer(op) & 1);
}

/* The place of the Region that made the version, as a bit; 0: it is no Region of this cluster. */
uint64_t reach_origin(const struct reach *reach, struct version version);
/* The first time from since_ns on that this Region lost its copy of the table. False: never. */
bool reach_first_death(const struct reach *reach, const struct remains *remains, uint64_t region,
                       uint64_t since_ns, struct reach_death *ret);
/* False: no fault can have taken the write. */
bool reach_find_fate(const struct reach *reach, const struct versions_entry *entry,
                     struct reach_fate *ret);
void reach_mark_arrivals(struct reach *reach);

/* Also fills `sorted`. */
void reach_mark_descent(struct reach *reach);
/* Moves on to the next item; begin with zeros. False: there is none. */
bool reach_next_line(const struct reach *reach, struct reach_line *line);

void reach_mark_order(struct reach *reach);
/* Whether the update `over` may have replaced data of a write that it descends from. */
bool reach_may_replace(const struct reach *reach, const struct versions_entry *over,
                       const struct versions_entry *under);

/* Of a call that is `unseen`. False: it is not missing. */
bool reach_explain_unseen(const struct reach *reach, const struct call *call,
                          struct reach_loss *ret);
void reach_find_findings(const struct reach *reach, struct reach_losses *to);

#endif
