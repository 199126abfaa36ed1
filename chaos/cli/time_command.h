/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CLI_TIME_COMMAND_H
#define CLI_TIME_COMMAND_H

/* The commands `tidemark clock` and `tidemark ttl`; see verb.h. */

int time_command_clock(int argc, char **argv);
int time_command_ttl(int argc, char **argv);

#endif
