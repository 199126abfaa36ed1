/* SPDX-License-Identifier: Apache-2.0 */
#ifndef LIVE_CONTROL_REQUEST_COMMAND_H
#define LIVE_CONTROL_REQUEST_COMMAND_H

/* Spells a request to the control API as the command that a user would type for it: a `tidemark`
 * command where one does the same, else `curl`. The result is safe to paste into a shell. */

#include "chaos/live/control/control.h"

enum { REQUEST_COMMAND_BODY_MAX = 512 }; /* a longer body is spelt as @body.json */

/* For a request whose names and values have been checked. The caller frees the text. */
char *request_command_write(const struct control_request *request);

#endif
