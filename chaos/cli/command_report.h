/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CLI_COMMAND_REPORT_H
#define CLI_COMMAND_REPORT_H

/* What `tidemark report` does with the cluster's answer: writes the page, and prints the summary or
 * the figures. */

#include <jansson.h>

#include "chaos/cli/command.h"

/* Returns the exit code. The caller has told of a status other than 200, and of a NULL answer. */
int command_report(const struct command_options *options, int status, json_t *answer);

#endif
