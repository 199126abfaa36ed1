/* SPDX-License-Identifier: Apache-2.0 */
#ifndef EXPLORE_WIDE_H
#define EXPLORE_WIDE_H

/* Gives the wide stories of one kind of fault, and finds the shapes at which the program fails.
 *
 *   FIRST, REST   Strike all shapes but the known ones. If no test fails, go to ACCEPTED.
 *   BITS          The struck shapes are numbered from 1. Run i strikes those whose number has bit i
 *                 set, so the runs in which a test fails spell the number of its shape.
 *   ALONE         Strike each shape that was spelt. If one of them fails, go to REST.
 *   HALVES        Halve the struck shapes for one test. If one shape fails, go to REST.
 *   AGAIN         No shape fails alone. Repeat the failed story, to see whether it is steady.
 *   ACCEPTED      Strike each shape that has an accepted finding, since another test may fail now.
 *
 * A shape is known once it has failed alone, so each round leaves less to search. */

#include <jansson.h>

#include "chaos/explore/story.h"

enum wide_step {
    WIDE_OVER,
    WIDE_FIRST,
    WIDE_REST,
    WIDE_BITS,
    WIDE_ALONE,
    WIDE_HALVES,
    WIDE_AGAIN,
    WIDE_ACCEPTED
};

struct wide { /* all zero: there is nothing to search */
    enum wide_step step;
    enum request_fault kind;
    struct shapes fitting;  /* the kind fits a call of each, in a run without a fault */
    struct shapes accepted; /* some of those */
    struct shapes known;
    json_t *ignored; /* tests that no single shape has failed, as an object's keys */

    /* The present round. */
    json_t *failures;            /* of its first run, as in struct wide_run */
    json_t *codes;               /* each of these tests -> the bits of the runs that it failed */
    struct shapes struck, spelt; /* by that run; by the codes */
    struct shapes chosen;        /* of the present story */
    uint32_t at, end;            /* a bit, or a place in a set; HALVES: a range of `struck` */
    bool placed;                 /* a shape has failed alone */
};

struct wide_run {
    struct shapes struck; /* only shapes that both runs without a fault have */
    bool struck_others;
    json_t *failures; /* the names of the failed tests -> their messages */
    bool named;       /* false: the only name stands for the whole program */
};

enum wide_verdict {
    WIDE_NOTHING,
    WIDE_FAILED,   /* a round begins, and `failures` has its tests */
    WIDE_SHAPE,    /* the only struck shape has failed */
    WIDE_TOGETHER, /* the tests of `failures` have failed again, but under no shape alone */
    WIDE_UNSTEADY  /* they have not failed again, or before any call was struck */
};

/* Takes both sets. Returns the number of stories that it gives if none fails. */
uint32_t wide_init(struct wide *wide, enum request_fault kind, struct shapes fitting,
                   struct shapes accepted);
void wide_deinit(struct wide *wide);
/* The step is not WIDE_OVER. The story borrows a set until wide_record. */
struct story wide_next(struct wide *wide);
enum wide_verdict wide_record(struct wide *wide, const struct wide_run *run);
/* Whether a story has failed, and its shapes are still being sought. */
static inline bool wide_is_in_round(const struct wide *wide)
{
    return wide->step >= WIDE_BITS && wide->step <= WIDE_AGAIN;
}

/* The story that has begun the present round, without the shapes that are known by now. */
struct story wide_rest(const struct wide *wide);

#endif
