/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CHECKER_CHECKS_CHECKS_H
#define CHECKER_CHECKS_CHECKS_H

/* A check is one function from a judged history to a finding. docs/reference/checks.md defines each
 * one. A check only lists its problems. Waivers and the result follow here, alike for all. */

#include "chaos/checker/measure/measure.h"

enum check_result { CHECK_PASSED, CHECK_UNKNOWN, CHECK_FAILED }; /* the gravest comes last */

struct check_problem {
    enum check_result result; /* UNKNOWN only if the check's own evidence has a gap */
    const char *subject;      /* the table, operation or function; NULL: it is of the whole run */
    uint64_t count;           /* of the writes, operations or changes; 0: it counts nothing */
    /* A whole sentence, and what to do. Without a text, the report words the threshold, or else
     * says why `metric` is in doubt. */
    const char *text, *advice;
    enum scenario_metric metric;      /* whose causes explain it; SCENARIO_METRIC_COUNT: none do */
    struct outcome_expect *threshold; /* may be NULL */
    struct outcome_check *checker;    /* likewise */
    const struct waiver *waiver;      /* that covers it, or NULL; check_add finds it */
    bool has_output;                  /* the logs of the user's commands explain it */
    const char *cause;    /* a code for programs, if the check has chosen among several advices */
    const char *narrower; /* a waiver's subject for only this kind of problem; may be NULL */
};

/* After a function's name in a waiver, it excuses double handling, and no missed change. */
#define CHECK_TWICE_SUFFIX ":twice"

struct check_finding {
    struct outcome *outcome;
    enum scenario_check check;
    enum check_result result; /* of the problems that no waiver covers */
    struct check_problem *problems;
    uint32_t count, cap;
};

#define check_each_problem(problem, finding)                                                       \
    for (const struct check_problem *problem = (finding)->problems;                                \
         problem != NULL && problem < (finding)->problems + (finding)->count; problem++)

/* Fills outcome->findings, once the thresholds have their results. */
void checks_judge(struct outcome *outcome);
/* Returns the exit code that this result of the check gives. */
enum outcome_exit check_exit(enum scenario_check check, enum check_result result);
/* Whether the run has seen the table, operation or function that the waiver names. */
bool checks_know_subject(const struct outcome *outcome, const struct waiver *waiver);

/* ---- For the checks ---- */

#define X(enumerator, name, ...) void check_of_##name(struct check_finding *finding);
SCENARIO_CHECK_MAP(X)
#undef X

void check_add(struct check_finding *finding, struct check_problem problem);
/* Adds the threshold as a problem, unless it holds. */
void check_add_threshold(struct check_finding *finding, struct outcome_expect *threshold);
/* Does so for each threshold on the measurement. Returns whether one is about all tables, and so
 * replaces the check's default. */
bool check_take_thresholds(struct check_finding *finding, enum scenario_metric metric);
/* Adds the checker's verdict as a problem, unless it is OK. */
void check_take_checker(struct check_finding *finding, enum checker checker);
/* Makes the check unknown if a gap in the evidence affects this measurement. */
void check_take_gap(struct check_finding *finding, enum scenario_metric metric);
/* Adds a problem for each name of the users' operations that this harm has met. `harm_text` follows
 * "3 operations named NAME". */
void check_take_harm(struct check_finding *finding, enum harm harm, const char *harm_text,
                     const char *advice);
/* Sorts the problems from this one on by their subjects, which they all have. A saved run numbers
 * its operations' names in another order, and `recheck` must print the same. */
void check_sort_since(struct check_finding *finding, uint32_t first);

#endif
