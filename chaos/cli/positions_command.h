/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CLI_POSITIONS_COMMAND_H
#define CLI_POSITIONS_COMMAND_H

/* The commands `tidemark wait converged` and `tidemark rpo`; see verb.h. */

int positions_command_wait(int argc, char **argv);
int positions_command_rpo(int argc, char **argv);

#endif
