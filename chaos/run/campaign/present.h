/* SPDX-License-Identifier: Apache-2.0 */
#ifndef RUN_CAMPAIGN_PRESENT_H
#define RUN_CAMPAIGN_PRESENT_H

/* A concluded campaign for the terminal, as JSON, as JUnit's XML and as a page. Pure. */

#include "chaos/report/html/page.h"
#include "chaos/run/campaign/campaign.h"

/* How `merge` knows its own files of an earlier time: each has this near its beginning. */
#define PRESENT_PAGE_TITLE "Tidemark campaign"
#define PRESENT_PAGE_MARK "<title>" PRESENT_PAGE_TITLE ": "
#define PRESENT_JUNIT_TITLE "tidemark campaign"
#define PRESENT_JUNIT_MARK "<testsuites name=\"" PRESENT_JUNIT_TITLE "\""
#define PRESENT_LOST_MARK "{\"seed\":"

void present_summary(const struct campaign *campaign, struct buf *to);
json_t *present_json(const struct campaign *campaign);
void present_junit(const struct campaign *campaign, struct buf *to);
void present_page(const struct campaign *campaign, struct buf *to);
void present_overview(const struct campaign *campaign, struct overview *ret);
void present_markdown(const struct campaign *campaign, struct buf *to);
/* A line of a run's lost.ndjson, with the seed in front. False: it is no such line. */
bool present_lost_line(uint64_t seed, struct bytes line, struct buf *to);

/* ---- Words that all forms share ---- */

/* "996 of 1,000 runs passed, 3 wrong, 1 too slow" */
void present_results(const uint64_t results[OUTCOME_SLOW + 1], struct buf *to);
json_t *present_results_json(const uint64_t results[OUTCOME_SLOW + 1]);
/* "seed 117", or "seed 117 in mrsc". */
void present_run_name(const struct campaign *campaign, const struct campaign_failure *failure,
                      struct buf *to);
/* The lines that follow a failure's verdict: its commands and its folder. */
void present_details(const struct campaign_failure *failure, const char *indent, struct buf *to);
/* "12", "1.2 s", "never", "unknown" */
struct phrase present_value(enum share_figure figure, uint64_t value);
/* "median 12 writes, 99 % at most 27, worst 31 (seed 117); unknown in 2 runs (why)" */
void present_figure(const struct campaign *campaign, enum share_figure figure, struct buf *to);

/* present_chart.c: the histogram of one figure. */
void present_chart(struct page *page, const struct campaign *campaign, enum share_figure figure);

/* Appends the URL of the page of the run in this relative folder. */
void present_page_url(const char *folder, struct buf *to);

#endif
