/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REPORT_REPORT_H
#define REPORT_REPORT_H

/* An outcome as files: result.json for machines (result.schema.json), junit.xml for CI, report.html
 * for people, and the history and events, from which a run can be judged again. */

#include <stdbool.h>

#include "chaos/base/text/text_output.h"
#include "chaos/judge/outcome.h"
#include "conflict/base/bytes.h"

void report_result(const struct outcome *outcome, struct buf *to);
void report_result_schema(struct buf *to);
/* `directory` is where the other files are: the properties `report` and `lost` name them. */
void report_junit(const struct outcome *outcome, const char *directory, struct buf *to);
/* figures.json: the verdict, the summary, and every figure under its name in `expect`. */
void report_figures(const struct outcome *outcome, struct buf *to);
/* One page: no script is needed, nothing is fetched; at most budgets.report_bytes. */
void report_html(const struct outcome *outcome, struct buf *to);

/* headline.c: the three figures that a report begins with, such as "24 writes (RPO 168 ms)". */
enum report_figure { REPORT_FAILOVER, REPORT_LOST, REPORT_OVERWRITTEN, REPORT_FIGURE_COUNT };
const char *report_figure_name(enum report_figure figure);
struct phrase report_figure(const struct outcome *outcome, enum report_figure figure);
/* What these figures leave out, in short sentences; often nothing. */
void report_remarks(const struct outcome *outcome, struct buf *to);
/* The figures and the remarks on one line, without a newline. */
void report_headline(const struct outcome *outcome, struct buf *to);

/* users.c: the lines after the headline, and the member `users` of figures.json. Without a service
 * they are nothing and NULL. */
void report_users(const struct outcome *outcome, struct buf *to);
json_t *report_users_json(const struct outcome *outcome);

/* waits.c: the line "failover: the wait of a write, from ... to ...", which names the requests that
 * bound the figure. Nothing if that is only the latency of a write. */
void report_failover_evidence(const struct outcome *outcome, struct buf *to);
/* One end of the wait, as `failover_from` of figures.json has it; null if it has none. */
json_t *report_mark_json(const struct outcome *outcome, const struct failover_wait *wait,
                         const struct failover_mark *mark);

/* The summary: what happened, what clients noticed, and which writes are missing. */
enum report_topic { REPORT_FAULTS, REPORT_SERVICE, REPORT_MISSING, REPORT_TOPIC_COUNT };
/* One topic as plain text, without a newline or another control character. */
void report_sentence(const struct outcome *outcome, enum report_topic topic, struct buf *to);

/* ignored_headers.c: a sentence and a space for each header of which requests had a bad value. */
void report_ignored_headers(const struct outcome *outcome, struct buf *to);

/* homes.c: "312 writes at home, 3 strays, 40 in a failover.", and whose counts are missing. */
void report_home_counts(const struct outcome *outcome, struct buf *to);
/* "14 ms", "at least 2 s", or "none" if it was not measured. */
struct phrase report_home_time(struct takeover_time time);
/* The lines of `tidemark drill`: the outages of one home, the missing writes and the first strays.
 * Nothing if no item of that home was written. */
void report_home_timeline(const struct outcome *outcome, uint8_t home, struct buf *to);

/* Whether `outcome->missing` may be published: it has entries, or nothing is missing for certain.
 */
bool report_has_lost(const struct outcome *outcome);
/* One entry as a JSON object, as in lost.ndjson, without the newline. */
void report_lost_entry(const struct outcome *outcome, const struct missing_write *loss,
                       struct buf *to);

#define REPORT_PAGE_NAME "report.html"
#define REPORT_LOST_NAME "lost.ndjson"
/* The lines that follow a verdict: where the page is, the list if it has entries, and the
 * evidence of the failover time. */
void report_print_paths(const struct outcome *outcome, const char *directory);

/* Writes the files that README.md lists into the directory, each whole or not at all. */
bool report_write(const struct outcome *outcome, const char *directory, struct buf *error);
/* Reads a binary journal into the outcome, and writes it into the directory as journal.ndjson.gz.
 * The rows are too many to be held by the outcome, so report_write does not write them. */
bool report_journal_save(struct outcome *outcome, const char *journal, const char *directory,
                         struct buf *error);
/* Copies that file, if the outcome has a journal, from the directory that it was read from. */
bool report_journal_copy(const struct outcome *outcome, const char *from, const char *directory,
                         struct buf *error);
/* Fills what the runner would have filled (up to the checks) from such a directory, and its
 * scenario, the drawn faults included. Nothing is believed: a file that no run could have written
 * is refused by file and line. Either way the caller deinits both. */
bool report_read(const char *directory, struct scenario *ret_scenario, struct outcome *ret,
                 struct buf *error);

#endif
