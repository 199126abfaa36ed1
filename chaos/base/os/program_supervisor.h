/* SPDX-License-Identifier: Apache-2.0 */
#ifndef BASE_OS_PROGRAM_SUPERVISOR_H
#define BASE_OS_PROGRAM_SUPERVISOR_H

/* A process between us and a user's program, for what only a parent can do that never goes on
 * strike. It ends the program and everything that the program has started, also in other sessions,
 * when it is told to, when the program itself has ended, and when we die in whatever way. And it
 * writes what the program prints into a file that has a bound: the beginning, a line about what was
 * left out, the end.
 *
 *     harness --orders--> supervisor --signals--> program, in a session of its own
 *        ^--exit code--     ^----standard output and error----/
 */

#include <stdint.h>
#include <sys/types.h>

#include "chaos/base/text/mask.h"

enum { SUPERVISOR_TAIL_BYTES = 1 << 14 }; /* of the output's end, kept in any case */
/* Exit codes of shells, of env(1) and of ours for a program that could not be executed. */
enum { EXIT_NOT_A_PROGRAM = 126, EXIT_NOT_STARTED = 127 };
#define SUPERVISOR_OUTPUT_MAX (UINT64_C(16) << 20)

struct program_supervisor_config {
    char *const *argv;
    char *const *environment;
    int output;                          /* descriptor */
    uint64_t output_max;                 /* of bytes from the beginning */
    const struct network_entry *network; /* network.h; NULL: it runs in ours */
    const struct mask *mask;             /* of its output; may be NULL */
};

struct program_supervisor {
    pid_t pid; /* its exit code is the program's, or 128 + the signal that ended it */
    int orders;
};

/* Says why a command has not started, given that errno. */
const char *program_supervisor_error(const char *const *argv, int reason);
/* Returns 0, or the errno for which the program could not be started; then nothing is left. */
[[nodiscard]] int program_supervisor_start(const struct program_supervisor_config *config,
                                           struct program_supervisor *ret);
/* Asks the program and its process group to end (SIGTERM), or ends all at once. A shell ends
 * at once when it is asked, so the supervisor then waits for the other processes too. */
void program_supervisor_ask(const struct program_supervisor *supervisor);
void program_supervisor_kill(const struct program_supervisor *supervisor);
/* Sends SIGUSR1 to the program alone. */
void program_supervisor_notify(const struct program_supervisor *supervisor);
/* Stops its process group, or lets it run on. */
void program_supervisor_pause(const struct program_supervisor *supervisor, bool paused);
/* False: it still runs. `flags` are those of waitpid. */
bool program_supervisor_reap(struct program_supervisor *supervisor, int flags, int *ret_code);

#endif
