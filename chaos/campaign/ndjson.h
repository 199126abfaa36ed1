/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CAMPAIGN_NDJSON_H
#define CAMPAIGN_NDJSON_H

/* Reads a file line by line, and holds no more than one line of SHARE_LINE_MAX bytes. */

#include "conflict/base/bytes.h"

/* Opens a regular file. It follows no link in the last part of the path, and does not wait for a
 * pipe. Returns the descriptor, or -1 with errno. */
int ndjson_open(const char *path, int flags);
/* `take` gets each line without its newline, until it returns false. `ended` is false for a last
 * line that has no newline. Returns NULL, or why the file could not be read. */
const char *ndjson_read(int fd, bool (*take)(void *context, struct bytes line, bool ended),
                        void *context);

#endif
