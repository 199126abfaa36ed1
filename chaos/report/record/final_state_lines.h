/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REPORT_RECORD_FINAL_STATE_LINES_H
#define REPORT_RECORD_FINAL_STATE_LINES_H

/* The lines of remains.ndjson.gz, which holds what the Regions had left of a program's tables
 * (chaos/history/final_state.h). saved.c adds the end record. Each table of events.ndjson has a
 * line, in the same order, and the lines below it are its own:
 *
 *     ledger  conflict*  ( table  ( log  known* )*  removal*  item* )*
 *
 * Keys and the names of their attributes are compared with the journal's. So they are kept as they
 * are, and do not pass text.h as other texts do. */

#include "chaos/report/record/saved.h"

/* `end_line` closes the object that stands open in the sink. */
void final_lines_write(const struct outcome *outcome, struct saved_sink *sink,
                       void (*end_line)(struct saved_sink *sink));
/* `line` is without its type, and is used up. */
bool final_line_read(struct saved_reader *reader, const char *type, json_t *line, struct buf *why);

#endif
