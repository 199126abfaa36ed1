/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REPORT_SUMMARY_TABLE_ROWS_H
#define REPORT_SUMMARY_TABLE_ROWS_H

/* One row of figures for each table that a program has written, worst first. The rows are the
 * member `by_table` of figures.json. Each has its `cells` as finished texts, so that pages,
 * Markdown and terminals show the same words. */

#include "chaos/report/summary/summary.h"

enum { TABLE_ROWS_COLUMNS = 5 };
extern const char *const table_rows_headers[TABLE_ROWS_COLUMNS];

/* Fills outcome->table_rows. If there are several, the first ones also become notes. */
void table_rows_add(struct summary *summary);

#endif
