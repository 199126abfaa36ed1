/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CLI_ACCESS_COMMAND_H
#define CLI_ACCESS_COMMAND_H

/* `tidemark access check`, `tidemark access watch` and `tidemark keys`, as verb.h describes
 * commands. docs/access.md and docs/metrics.md are their manual. */

int access_command(int argc, char **argv); /* `access` without one of its two words */
int access_command_check(int argc, char **argv);
int access_command_watch(int argc, char **argv);
int keys_command(int argc, char **argv);

#endif
