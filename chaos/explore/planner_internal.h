/* SPDX-License-Identifier: Apache-2.0 */
#ifndef EXPLORE_PLANNER_INTERNAL_H
#define EXPLORE_PLANNER_INTERNAL_H

/* Holds what the files of the planner share. planner.c leads the search, trial.c decides whether a
 * failure is a finding, and planner_report.c writes the state. */

#include "chaos/explore/agenda.h"
#include "chaos/explore/lists.h"
#include "chaos/explore/plain.h"
#include "chaos/explore/wide.h"

enum phase {
    FIRST_PLAIN,
    SECOND_PLAIN,
    SEARCHING,
    SHORTENING, /* the trial, from here */
    NARROWING,
    FIRST_REPLAY,
    PLAIN_BETWEEN,
    SECOND_REPLAY,
    ONLY_REPLAY, /* the option `replay`, from here */
    PLAIN_AFTER,
    OVER
};

/* A failure, and the entry of the report that it would be. All zero: there is none. */
struct suspect {
    struct story story;
    json_t *entry;
    json_t *failures; /* as in lists.h */
};

/* A run that has ended. */
struct run {
    struct trace trace; /* settled (plain.h) */
    const struct planner_result *result;
    json_t *failures; /* without the tests that fail in a run without a fault */
    bool slow;        /* a test has timed out under a wide story, which is no failure */
    bool came;        /* the call of each step */
    bool struck;      /* each step */
    uint32_t next;    /* the place of the call after the last one that was struck */
};

struct planner {
    struct planner_options options;
    enum phase phase;
    struct story story; /* of the present run */

    struct plain plain;
    json_t *failing; /* the failures of the runs without a fault */
    struct wide wides[REQUEST_FAULT_COUNT];
    struct suspect rounds[REQUEST_FAULT_COUNT]; /* the run that began each one's present round */
    struct wide *wide;                          /* has given the present story; may be NULL */
    struct agenda agenda;
    struct agenda_entry entry; /* the newest from the agenda */
    json_t *outcomes;          /* by story: whether it has failed */

    struct suspect suspect;  /* on trial */
    struct suspect fallback; /* the wide story, while one of its calls is on trial */
    uint64_t shape;          /* that the wide story of the trial borrows */
    uint32_t at, narrowings; /* SHORTENING: the step to leave out; NARROWING: a place in `plain` */

    struct lists lists;
    json_t *notes, *slow, *unfitted, *problem, *problem_said;
    uint64_t runs, points, unmatched, wide_stories, wide_tried, tried, skipped, missed, erased,
        unretried, harmless, held_failures, retrying_ns;
};

/* Of a round whose tests fail under no shape alone. */
void planner_note_together(struct planner *planner, const struct suspect *round);

/* ---- trial.c ---- */

void suspect_deinit(struct suspect *suspect);
/* Of the present story. */
struct suspect suspect_of(const struct planner *planner, const struct run *run);
/* Takes the suspect. */
void suspect_list(struct planner *planner, enum explore_list list, struct suspect *suspect);

/* NULL: the story has not run. Else JSON's true if it has failed. */
json_t *trial_outcome(const struct planner *planner, const struct story *story);
void trial_note_outcome(struct planner *planner, const struct story *story, bool failed);

/* Takes the suspect. It gets a trial, unless it is accepted or a finding has it already. */
void trial_begin(struct planner *planner, struct suspect suspect);
/* The same for the present run, which is of a wide story and has struck only this shape. */
void trial_begin_shape(struct planner *planner, const struct run *run, uint64_t shape);
/* The story of the trial's next run. */
struct story trial_next(struct planner *planner);
/* Of a run with a story. */
void trial_record(struct planner *planner, const struct run *run);
/* Drops the suspect's tests that fail without a fault. False: none is left, and it is dropped. */
bool trial_excuse(struct planner *planner);

#endif
