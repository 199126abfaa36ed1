/* SPDX-License-Identifier: Apache-2.0 */
#ifndef RUN_EXPLORE_RUNNER_H
#define RUN_EXPLORE_RUNNER_H

/* Has the program's test runner write a file of results, where that changes nothing else, and reads
 * that file after each run. */

#include <jansson.h>
#include <sys/stat.h>

#include "chaos/base/text/text.h"

struct runner {
    struct text_list words, environment; /* of the program */
    char *path;
    bool is_given;    /* by --results */
    bool is_expected; /* the program is a runner, or a script of package.json */
    struct stat before;
};

/* `given` is the value of --results, or NULL. `own` is a free path of ours. */
void runner_init(struct runner *runner, char **program, const struct text_list *environment,
                 const char *given, const char *own);
void runner_deinit(struct runner *runner);
/* Before each run. A file that the run does not write anew is not read, and none is removed. */
void runner_begin(struct runner *runner);
/* As results_read. NULL without an error: the run has written no file. */
json_t *runner_results(const struct runner *runner, struct buf *error);

#endif
