/* SPDX-License-Identifier: Apache-2.0 */
#ifndef VERDICT_CHECK_EVIDENCE_H
#define VERDICT_CHECK_EVIDENCE_H

/* The passes of check_lost_by_version: evidence_logs.c asks the log numbers, evidence_descent.c
 * finds the versions that each item stands on, and evidence_order.c compares that with the order of
 * the program's calls. Then lost_by_version.c gives every missing write its reason, and
 * evidence_findings.c looks for other harm. */

#include "chaos/verdict/check/calls.h"
#include "chaos/verdict/check/lost_by_version.h"

/* Whether a survivor got a version, by the log numbers. */
enum evidence_arrival { EVIDENCE_ARRIVED, EVIDENCE_UNSURE, EVIDENCE_NEVER };

struct evidence_mark { /* of a version */
    uint64_t lost_in;  /* bits: Regions in which no later write can stand on it */
    uint64_t shown_in; /* bits: survivors whose row is it or descends from it, and not undone */
    const char *image, *seen;
    uint8_t arrival;  /* enum evidence_arrival */
    bool in_ledger;   /* it, or a descendant, is the loser of a ledger row */
    bool alternative; /* it would be kept if an inferred parent were another possible one */
    bool doubtful;    /* whether it is missing depends on such a choice, or on a guess */
    bool late;        /* a late request has come after it, and may have overwritten it */
    bool undone;      /* it is kept, and a late request has overwritten it */
};

struct evidence {
    const struct history *history;
    const struct history_op *ops; /* of the history */
    struct versions *versions;
    const struct missing_options *options;
    struct calls calls;
    struct evidence_mark *marks;    /* by version */
    struct versions_entry **sorted; /* by item and version */
    uint64_t died;                  /* bits: the Regions of options->deaths */
    uint32_t replaced_by_twins;
};

struct evidence_line { /* the versions of one item, ascending */
    struct versions_entry **at;
    uint32_t count;
};

/* What has become of the copies of a write that no survivor has. */
struct evidence_fate {
    struct region_death last; /* the event that took the last copy; MISSING_DOWN: one is left */
    uint64_t until_ns;        /* when its last holder stopped serving */
    bool or_witness;          /* as in struct missing_write */
    uint64_t held_by;         /* MISSING_DOWN: bits */
    bool unsure;              /* it may lie elsewhere than this says */
};

static inline struct evidence_mark *evidence_mark_of(const struct evidence *evidence,
                                                     const struct versions_entry *entry)
{
    return &evidence->marks[entry - evidence->versions->at];
}

static inline bool evidence_is_strong(const struct evidence *evidence,
                                      const struct versions_entry *entry)
{
    return (entry->named ? entry->mode : evidence->versions->items[entry->item].modes) &
           VERSIONS_STRONG;
}

static inline bool evidence_judges(const struct evidence *evidence, const struct history_op *op)
{
    return !(evidence->options->left_out >> history_writer(op) & 1);
}

/* The index of the Region that made the version, as a bit; 0: it is no Region of this cluster. */
uint64_t evidence_origin(const struct evidence *evidence, struct version version);
/* The first time from since_ns on that this Region lost its copy of the table. False: never. */
bool evidence_first_death(const struct evidence *evidence, const struct final_state *final,
                          uint64_t region, uint64_t since_ns, struct region_death *ret);
/* False: no fault can have taken the write. */
bool evidence_find_fate(const struct evidence *evidence, const struct versions_entry *entry,
                        struct evidence_fate *ret);
void evidence_mark_arrivals(struct evidence *evidence);

/* Also fills `sorted`. */
void evidence_mark_descent(struct evidence *evidence);
/* Moves on to the next item; begin with zeros. False: there is none. */
bool evidence_next_line(const struct evidence *evidence, struct evidence_line *line);

void evidence_mark_order(struct evidence *evidence);
/* Whether the update `over` may have replaced data of a write that it descends from. */
bool evidence_may_replace(const struct evidence *evidence, const struct versions_entry *over,
                          const struct versions_entry *under);

/* Of a call that is `unseen`. False: it is not missing. */
bool evidence_explain_unseen(const struct evidence *evidence, const struct call *call,
                             struct missing_write *ret);
void evidence_find_findings(const struct evidence *evidence, struct missing_writes *to);

#endif
