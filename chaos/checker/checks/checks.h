/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CHECKER_CHECKS_CHECKS_H
#define CHECKER_CHECKS_CHECKS_H

/* A check is one function from a history, its figures and its settings to a finding. It only lists
 * its problems, and what it has judged. exit_code.c then applies the waivers and gives the results,
 * alike for all checks. docs/reference/checks.md defines each one. */

#include "chaos/checker/measure/measure.h"

/* The gravest comes last. The first means that the check's subject does not exist, and passes. */
enum check_result : uint8_t { CHECK_NOTHING, CHECK_PASSED, CHECK_UNKNOWN, CHECK_FAILED };

struct check_problem {
    enum check_result result; /* UNKNOWN only if the check's own evidence has a gap */
    const char *subject;      /* the table, operation or function; NULL: it is of the whole run */
    uint64_t count;           /* of the writes, operations or changes; 0: it counts nothing */
    /* A whole sentence, and what to do. Without a text, the report words the threshold, or else
     * says why `metric` is in doubt. */
    const char *text, *advice;
    enum scenario_metric metric; /* whose causes explain it; SCENARIO_METRIC_COUNT: none do */
    const struct outcome_expect *threshold; /* may be NULL */
    const struct outcome_check *checker;    /* likewise */
    const char *cause;    /* a code for programs, if the check has chosen among several advices */
    const char *narrower; /* a waiver's subject for only this kind of problem; may be NULL */
    double margin_ns;     /* by which a time was missed; 0: that is not known */
    bool has_output;      /* the logs of the user's commands explain it */
    bool has_note;        /* the report has a note of its own for it */
    bool fails_live;      /* a live report only warns of a problem without this, or a threshold */

    const struct waiver *waiver; /* the first that covers it, or NULL; exit_code.c finds it */
    /* The report adds these, which are among the outcome's notes. */
    json_t **causes;
    uint32_t cause_count, cause_cap;
    const json_t *doubt; /* why its figure is not exact, and what to do; may be NULL */
};

#define CHECK_CAUSE_SCALE_OUT "scale_out"
#define CHECK_CAUSE_HELD_UP "held_up"
#define CHECK_CAUSE_RUNBOOK "runbook"

/* After a function's name in a waiver, it excuses double handling, and no missed change. */
#define CHECK_TWICE_SUFFIX ":twice"

struct check_skip {
    const char *subject, *reason; /* the second is a whole sentence */
};

struct check_finding {
    struct outcome *outcome;
    enum scenario_check check;
    uint64_t checked; /* how many of the check's units it has judged */
    struct check_problem *problems;
    struct check_skip *skips; /* the subjects that it could not judge */
    uint32_t count, cap, skip_count, skip_cap;
    /* What its own rules have found, if `expect` does not name the check; else NULL. It decides
     * nothing, and only gives a pass a warning. */
    const struct check_finding *not_asserted;

    /* exit_code.c sets these, by the problems that no waiver covers. */
    enum check_result result;
    enum outcome_exit exit;
};

#define checks_each(finding, outcome)                                                              \
    for (struct check_finding *finding = (outcome)->findings;                                      \
         finding != NULL && finding < (outcome)->findings + CHECK_COUNT; finding++)
#define check_each_problem(problem, finding)                                                       \
    for (struct check_problem *problem = (finding)->problems;                                      \
         problem != NULL && problem < (finding)->problems + (finding)->count; problem++)

/* Fills outcome->findings, once the thresholds have been compared. */
void checks_judge(struct outcome *outcome);
/* Returns the check that has the threshold as a setting. */
enum scenario_check check_find_owner(const struct outcome_expect *threshold);
/* Whether the run has seen the table, operation or function that the waiver names. */
bool checks_know_subject(const struct outcome *outcome, const struct waiver *waiver);

/* ---- load.c ---- */

/* Returns the `until` of a phase of the evidence. */
struct scenario_until check_awaited(const struct outcome *outcome, uint32_t phase);
/* Whether `outcome->missing` may not be exactly the writes that are missing. Without any
 * acknowledged write the empty list is exact, although the RPO is unknown. */
bool check_is_incomplete(const struct outcome *outcome);
/* Whether a live report has neither a write nor a user's request to judge by. */
bool check_is_empty(const struct outcome *outcome);

/* ---- For the checks ---- */

/* A named check gets a finding that has the problems of its thresholds and checkers already. */
#define X(enumerator, name, ...) void check_of_##name(struct check_finding *finding);
SCENARIO_CHECK_MAP(X)
#undef X

void check_add(struct check_finding *finding, struct check_problem problem);
/* Takes a name of which nobody knows what it usually stores, as a doubt or as skipped. */
void check_take_skip(struct check_finding *finding, const struct affected_skip *skip);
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
