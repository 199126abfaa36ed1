/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REPORT_RECORD_HOME_LINES_H
#define REPORT_RECORD_HOME_LINES_H

/* The lines of events.ndjson that hold `outcome->homes`. Their types begin with HOME_LINES_PREFIX.
 */

#include "chaos/report/record/saved.h"

#define HOME_LINES_PREFIX "home_"

void home_lines_write(const struct outcome *outcome, const struct lines *lines,
                      struct saved_sink *sink,
                      void (*write)(const struct lines *lines, const char *type,
                                    const struct line_shape *shape, const void *from,
                                    struct saved_sink *sink));
bool home_line_read(struct saved_reader *reader, const char *type, json_t *line, struct buf *why);

#endif
