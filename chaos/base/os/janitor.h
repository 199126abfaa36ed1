/* SPDX-License-Identifier: Apache-2.0 */
#ifndef BASE_OS_JANITOR_H
#define BASE_OS_JANITOR_H

/* A small process that removes a temporary directory if we are killed. A test runner's whole
 * process group is often ended by SIGKILL, and `up` is in that group so that Ctrl-C reaches it. The
 * janitor has a group of its own, and sleeps on a pipe that our death closes. */

#include <stdbool.h>
#include <sys/types.h>

struct janitor {
    pid_t pid; /* 0: none was started */
    int fd;
};

/* Call it before any thread exists. False: errno says why. */
bool janitor_start(struct janitor *janitor, const char *directory);
/* Ends the janitor, if there is one. It removes nothing then. */
void janitor_dismiss(const struct janitor *janitor);

#endif
