/* SPDX-License-Identifier: Apache-2.0 */
#ifndef BASE_OS_VARIABLES_H
#define BASE_OS_VARIABLES_H

/* Reads options from environment variables: with the prefix TIDEMARK_UP_, --log-level is
 * TIDEMARK_UP_LOG_LEVEL. The names come from the table of options, so a new option has its variable
 * at once. An empty variable counts as unset. */

#include "chaos/base/os/option.h"
#include "conflict/base/bytes.h"

/* Fills the members that option_parse has left zero; none is a number. `rows` has no headings.
 * Warns of each variable with the prefix that names no option. False: `error` names a wrong one. */
bool variables_take(const struct option_row *rows, const char *prefix, void *arguments,
                    struct buf *error);
/* Appends "NAME: " if the variable of the option holds the value. */
void variables_blame(const char *prefix, const char *option, const char *value, struct buf *error);

#endif
