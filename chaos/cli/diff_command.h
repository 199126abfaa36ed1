/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CLI_DIFF_COMMAND_H
#define CLI_DIFF_COMMAND_H

/* The command `tidemark diff`; see verb.h. */

int diff_command(int argc, char **argv);

#endif
