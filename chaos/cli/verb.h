/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CLI_VERB_H
#define CLI_VERB_H

/* What the commands share that have their own options and --help. Each is a row of `verbs` in
 * chaos/main.c. It gets all the program's arguments, so its own name is its first word. It exits
 * with 0 (holds), 1 (does not), 2 (not understood, or no cluster) or 3 (nothing to judge by). */

#include "chaos/base/os/option.h"
#include "chaos/cli/command.h"
#include "conflict/base/bytes.h"

/* --control and --json, for arguments with the member `struct command_options common`. */
// clang-format off
#define VERB_OPTIONS                                                                               \
    {"control", 'c', "URL", 0,                                                                     \
     "The cluster's control API (default: $TIDEMARK_CONTROL, else 127.0.0.1:8474)", 0},            \
    {"json", 'j', NULL, 0, "Print JSON", 0}
#define VERB_SLOTS(type)                                                                           \
    {'c', OPTION_TEXT, .offset = offsetof(type, common.control)},                                  \
    {'j', OPTION_TRUTH, .offset = offsetof(type, common.json)}
// clang-format on

/* Whether the command begins with these words. `second` may be NULL. */
bool verb_is(int argc, char **argv, const char *first, const char *second);
/* Prints the answer as JSON or in words, as the options say. */
void verb_print(const struct command_options *options, json_t *answer,
                void (*render)(json_t *answer, struct buf *to));
/* Prints and frees the answer of command_fetch. The exit code follows its member `verdict`, which
 * is true, false or null. */
int verb_conclude(const struct command_options *options, json_t *answer, const char *verdict,
                  void (*render)(json_t *answer, struct buf *to));
/* Reads --timeout into wait_ms, unless `text` is NULL. False: it has been refused. */
bool verb_read_timeout(const char *text, struct command_options *options);

#endif
