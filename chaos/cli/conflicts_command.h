/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CLI_CONFLICTS_COMMAND_H
#define CLI_CONFLICTS_COMMAND_H

/* `tidemark conflicts`. Returns the exit code. */

#include "chaos/cli/command.h"

int conflicts_command(const struct command_options *options);

#endif
