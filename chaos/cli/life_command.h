/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CLI_LIFE_COMMAND_H
#define CLI_LIFE_COMMAND_H

/* `tidemark health`, `tidemark stop` and `tidemark reset`, as commands of verb.h. */

int life_command_health(int argc, char **argv);
int life_command_stop(int argc, char **argv);
int life_command_reset(int argc, char **argv);

#endif
