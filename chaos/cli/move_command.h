/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CLI_MOVE_COMMAND_H
#define CLI_MOVE_COMMAND_H

/* `tidemark home move`. The cluster's side of it is moves.c. */

#include <stdbool.h>

int move_command(int argc, char **argv);

#endif
