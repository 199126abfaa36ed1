/* SPDX-License-Identifier: Apache-2.0 */
#ifndef PROCESS_STORE_STORE_TELL_H
#define PROCESS_STORE_STORE_TELL_H

#include "region/api/harness/store_line.h"

/* Prints a line of store_line.h, if the harness has asked for them. From any thread. */
void store_tell(const char *tag, const char *reason);

#endif
