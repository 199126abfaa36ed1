/* SPDX-License-Identifier: Apache-2.0 */
#ifndef BASE_OS_VARIABLES_H
#define BASE_OS_VARIABLES_H

/* Options as environment variables: with the prefix TIDEMARK_UP_, --log-level is
 * TIDEMARK_UP_LOG_LEVEL. The names come from the table of options, so a new option has its variable
 * at once. An empty variable counts as unset. */

#include "chaos/base/os/option.h"
#include "conflict/base/bytes.h"

/* Fills the slots that option_parse has left zero; they are texts, lists or truths. Warns of each
 * variable with the prefix that names no option. False: `error` names a wrong variable. */
bool variables_take(const struct option_command *command, const char *prefix, void *arguments,
                    struct buf *error);
/* Appends "NAME: " if the variable of the option with this key holds the value. */
void variables_blame(const struct option_command *command, const char *prefix, int key,
                     const char *value, struct buf *error);

#endif
