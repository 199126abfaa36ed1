/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CHECKER_EXCERPT_H
#define CHECKER_EXCERPT_H

/* Some items of a program's history, in the form that the checkers of registers take (chain.h,
 * staleness.h, ledgers.h). Each version is one PUT of its number, which saw its parent. A deletion
 * is a version like any other. Make an excerpt after check_lost_by_version, which finds the
 * parents. */

#include "chaos/checker/verdict.h"
#include "chaos/history/versions.h"

struct excerpt {
    struct history history;
    uint32_t *sources; /* by operation: its index in the whole history, or VERSIONS_NO_OP */
};

enum excerpt_reads {
    EXCERPT_READS,         /* of GetItem and the like */
    EXCERPT_CONDITIONS_TOO /* a write that changed nothing is a consistent read */
};

/* `chosen` is by item. */
void excerpt_init(struct excerpt *excerpt, const struct history *whole, const bool *chosen,
                  enum excerpt_reads reads);
void excerpt_deinit(struct excerpt *excerpt);
/* Makes the operations of a verdict on the excerpt those of the whole history. */
void excerpt_translate(const struct excerpt *excerpt, struct verdict *verdict);

#endif
