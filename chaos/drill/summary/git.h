/* SPDX-License-Identifier: Apache-2.0 */
#ifndef DRILL_SUMMARY_GIT_H
#define DRILL_SUMMARY_GIT_H

/* Asks Git which commit the working directory has, and whether its tracked files have changed. */

enum { GIT_TIMEOUT_MS = 5000 };

/* Returns that as a sentence, which the caller frees. NULL: Git is absent, too slow, or knows no
 * commit here. */
char *git_describe_new(void);

#endif
