/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CLI_HOMES_COMMAND_H
#define CLI_HOMES_COMMAND_H

/* The commands `tidemark home` and `tidemark strays`, which have options of their own. */

/* See verb.h. */
int homes_command(int argc, char **argv);

#endif
