/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CLI_HELP_H
#define CLI_HELP_H

/* The help of each command that shares the options of chaos/main.c. */

#include "chaos/base/os/option.h"

enum { HELP_UP = 2 }; /* argp's group of the options that only `up` has */

extern const char help_commands[]; /* the list of all commands */
extern const struct option_topic help_topics[];

#endif
