/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CHECKER_MEASURE_BLAME_H
#define CHECKER_MEASURE_BLAME_H

/* Finds the failed calls (chaos/history/needs.h) that have harmed something.
 *
 * An operation that fails late in the outage blames the last call of its instance that failed while
 * it was open. It passes over a kind of call that operations of its name tolerate: one that has
 * failed while a good one was open, and no bad one. Each name then has the need that it has blamed
 * most. A health check counts as an operation.
 *
 * A crash, a runbook and a further instance each blame their last failed call. So does a
 * trigger's function, if it has failed at a change just after a call to a dead Region, and has not
 * handled that change before the outage ended. */

#include "chaos/history/needs.h"

struct outcome;

enum blame_victim : uint8_t {
    BLAME_OPERATIONS,
    BLAME_CRASH,
    BLAME_RUNBOOK,
    BLAME_SCALE_OUT,
    BLAME_TRIGGER
};

struct blame {
    enum blame_victim victim;
    enum need_failure_kind kind;
    const struct need *need;
    uint64_t count;       /* of the victims */
    const char *function; /* of BLAME_TRIGGER */
};

struct blames { /* those of operations come first, by their counts; the others by their times */
    struct blame *at;
    uint32_t count, cap;
};

#define blames_each(blame, outcome)                                                                \
    for (const struct blame *blame = (outcome)->blames.at;                                         \
         blame != NULL && blame < (outcome)->blames.at + (outcome)->blames.count; blame++)

/* Fills outcome->blames, once the operations have been measured. */
void blame_find(struct outcome *outcome);
/* Returns the first of this victim, or NULL. `caller` is a Region, or SCENARIO_REGION_ALL. */
const struct blame *blame_of(const struct outcome *outcome, enum blame_victim victim,
                             uint8_t caller);

#endif
