/* SPDX-License-Identifier: Apache-2.0 */
#ifndef RUN_COMPARE_COMPARISON_H
#define RUN_COMPARE_COMPARISON_H

/* Puts saved runs side by side, one row each, for `drill --outages` and `compare`. A comparison is
 * JSON with finished texts (the schema `Comparison` of openapi.yaml), so all its forms show the
 * same words. Only a drill's comparison has a verdict. */

#include "chaos/verdict/report/overview.h"

#define COMPARISON_NAME "outages.json" /* in a drill's folder */
enum { COMPARISON_VERSION = 1, COMPARISON_REPEAT_MAX = 100 };

/* What a drill knows of a row, beyond the files of its run. */
struct row_outage {
    const char *name, *about;
    const char *remedy; /* for a wait that was too long */
    bool judges_rpo;    /* otherwise the fault decides how many writes are stranded */
    bool fails_connects;
};

/* ---- row.c ---- */

/* Judges the saved run again. `outage` is NULL for a row without a verdict. The run's settings are
 * added to `settings`, unless that is NULL. NULL: `error` says why. */
json_t *row_read(const char *folder, const struct row_outage *outage, json_t *settings,
                 struct buf *error);
/* Makes the row of a run that left no report but this log, or with NULL of one that is not run. */
json_t *row_without_run(const struct row_outage *outage, const char *log);
bool row_is_worse(const json_t *row, const json_t *other);

/* ---- row_evidence.c. Each returns a new array of texts ---- */

/* `output` may be NULL. */
json_t *row_split_lines(const char *output);
json_t *row_last_lines(const char *path);
/* The ends of the logs that may explain a crash, or a run that ended before its outage. */
json_t *row_output(const struct outcome *outcome, const char *folder);
/* What failed before the outage, and the paths of the logs. It is empty if nothing did. */
json_t *row_setup(const struct outcome *outcome, const char *folder);

/* ---- compare.c ---- */

/* Compares the folders of runs and drills. NULL: `error` says why. */
json_t *compare_folders(const char *const *folders, uint32_t count, const char *title,
                        struct buf *error);

/* ---- verdict.c ---- */

/* Adds a remark if some failover time is only an estimate. */
void comparison_mark_estimates(const json_t *rows, json_t **remarks);
/* Adds the verdict, the findings and the remarks to a comparison with `rows` and `settings`.
 * `warning` is of the whole drill, or NULL. */
enum outcome_exit comparison_conclude(json_t *comparison, bool interrupted, const char *warning);

/* ---- forms.c and page.c. Links to the runs start at the folder `base` ---- */

struct comparison_column {
    const char *cell, *heading;
};
/* Steps through the columns that some row has a cell for. NULL begins and ends the walk. */
const struct comparison_column *comparison_next_column(const json_t *rows,
                                                       const struct comparison_column *column);
#define comparison_each_column(column, rows)                                                       \
    for (const struct comparison_column *column = NULL;                                            \
         (column = comparison_next_column(rows, column)) != NULL;)
/* Returns the heading if `row` is NULL. */
const char *comparison_cell(const json_t *row, const struct comparison_column *column);
/* Takes a drill's comparison, or one of its rows or findings. */
struct overview_verdict comparison_banner(const json_t *judged);
/* Appends the relative URL of the page of the row's run. False: it has none. */
bool comparison_link(const json_t *row, const char *base, struct buf *to);

/* Returns the member `setup` as lines of overview_add, or NULL. */
json_t *comparison_setup_new(const json_t *comparison);

void comparison_print(json_t *comparison, bool as_json);
typedef void comparison_form(json_t *comparison, const char *base, struct buf *to);
comparison_form comparison_json, comparison_markdown, comparison_junit, comparison_page;
/* These two say on standard error why they fail. The second writes the file of --markdown. */
bool comparison_write(json_t *comparison, comparison_form *form, const char *path);
struct publish;
bool comparison_publish(json_t *comparison, const struct publish *publish);

#endif
