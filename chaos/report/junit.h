/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REPORT_JUNIT_H
#define REPORT_JUNIT_H

/* Writes a JUnit file of one suite, for runs and for campaigns. The file is valid by junit-10.xsd
 * of Jenkins' xUnit plugin, which skips any other file. */

#include "chaos/checker/measure/outcome.h"

enum junit_result { JUNIT_PASSED, JUNIT_FAILURE, JUNIT_ERROR, JUNIT_SKIPPED, JUNIT_RESULT_COUNT };

struct junit_case {
    const char *kind, *name; /* its class is tidemark.SUITE.KIND */
    uint64_t ms;
    enum junit_result result;
    const char *type;              /* of a failure or an error */
    struct bytes message, details; /* unless it passed */
    const struct buf *output;      /* NULL: none */
};

struct junit {
    const char *title, *suite;
    uint64_t ms;
    const char *date; /* as text_date writes it; NULL: none */
    /* Zeroed at first: */
    struct buf properties, cases;
    uint32_t counts[JUNIT_RESULT_COUNT];
};

enum junit_result junit_result_of(enum outcome_exit exit);
void junit_add_property(struct junit *junit, const char *name, const char *value);
void junit_add_case(struct junit *junit, struct junit_case one);
/* Writes the file, and frees what was added. */
void junit_finish(struct junit *junit, struct buf *to);

#endif
