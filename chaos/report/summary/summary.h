/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REPORT_SUMMARY_SUMMARY_H
#define REPORT_SUMMARY_SUMMARY_H

/* The parts of report_summarize. Each finds the notes that apply to one subject of a run. None
 * writes a word: note_map.h has them all. */

#include "chaos/checker/checks/checks.h"
#include "chaos/report/note.h"

struct summary {
    struct outcome *outcome;
    json_t *notes;                 /* in the order in which they were found */
    const char *topic;             /* of the next notes, such as "faults", "missing" or "verdict" */
    const char *about;             /* the measurement that is being explained; or NULL */
    struct check_problem *problem; /* that gets the next causes; or NULL */
    bool has_time_cause;           /* a cause explains why the failover was slow */
};

/* As note_new, but the summary keeps the note. A doubt or a cause is added once. */
#define note_add(summary, ...) summary_add(summary, NOTE_ARGUMENTS(__VA_ARGS__))
json_t *summary_add(struct summary *summary, enum note_code code, json_t *const *arguments);
/* Takes a note of that code, or NULL. */
json_t *summary_take(struct summary *summary, enum note_code code, json_t *note);
void summary_give_cause(struct summary *summary, struct check_problem *problem, json_t *cause);
/* Returns the operation, table or call that a cause names, or "". Causes of one code differ only by
 * it.
 */
const char *summary_subject(const json_t *cause);
/* Gives a note of the timeline its time. Takes NULL. */
void summary_date(struct summary *summary, uint64_t at_ns, json_t *note);
/* "5.0 s" of a run; "12:00:05.0" of a running cluster, in UTC. */
struct phrase summary_moment(const struct outcome *outcome, uint64_t at_ns);
/* Of the whole run, as an argument. */
json_t *summary_figure(const struct summary *summary, enum scenario_metric metric);
/* figures.c: measures all that a threshold can name for this Region or table (NULL: all). It also
 * puts the ranges that are not exact into `bounds`, unless that is NULL. */
json_t *summary_figures_json(const struct outcome *outcome, uint8_t region, const char *table,
                             json_t *bounds);
/* Adds the note `code` for each event of that kind, and returns the last. */
json_t *summary_events(struct summary *summary, const char *kind, enum note_code code);

/* Returns whether anything has struck the cluster. */
bool summary_faults(struct summary *summary);
/* Counts the overwrites before, during and after the outages. */
void summary_overwrites(struct summary *summary);
void summary_waits(struct summary *summary, bool struck);
/* Adds the evidence of the failover time, and a note for each name. */
void summary_operations(struct summary *summary);
/* Names the first line of the program that could not be read. NULL: there is none. */
json_t *summary_unread_operations(struct summary *summary);
/* The member `operations` of figures.json; NULL: there are none. */
json_t *summary_operations_json(const struct outcome *outcome);
void summary_untested(struct summary *summary);
void summary_leader_gaps(struct summary *summary);
void summary_requests(struct summary *summary);
void summary_sandbox(struct summary *summary);
void summary_setup(struct summary *summary);
/* Adds why a drill's check of its set-up has stopped the run. NULL: it has not. */
json_t *summary_setup_failure(struct summary *summary);
/* throttling.c: adds a note on the last table whose capacity throttled a request in the span. Its
 * arguments are the table, the Region, the rate and the kind. NULL: no request was throttled. */
json_t *summary_throttling(struct summary *summary, enum note_code code, struct user_span span);
void summary_users(struct summary *summary);
void summary_accounting(struct summary *summary);
void summary_missing(struct summary *summary);
void summary_affected(struct summary *summary);
void summary_homes(struct summary *summary);
void summary_links(struct summary *summary);
/* causes.c: gives the problems of a drill's run their causes. */
void summary_causes(struct summary *summary);
/* Replaces the advice of the doubts about the failover, if a cause or an overload explains them.
 * Beside a cause, only the JSON has them. */
void summary_replace_guesses(struct summary *summary);
/* Gives each problem of the checks its text. It follows the thresholds' notes. */
void summary_checks(struct summary *summary);
/* Gives each problem its doubt, once the outcome has all its notes. */
void summary_find_doubts(struct outcome *outcome);
/* Whether the run's reports list its checks, which they do if `expect` names any. */
static inline bool summary_has_checks(const struct outcome *outcome)
{
    return outcome->scenario->checks.set != 0;
}
/* Whether such a list has the check: it is named, or has not passed. */
bool summary_lists_check(const struct check_finding *finding);
/* Returns those checks by their names, as figures.json and a drill's row have them. */
json_t *summary_checks_json(const struct outcome *outcome);
/* Appends the texts of the problems that no waiver covers, each once. */
void summary_append_problems(const struct check_finding *finding, struct buf *to);
extern const char *const summary_check_results[]; /* by enum check_result, for programs */
/* It comes last, because it looks for caveats among the notes. */
void summary_verdict(struct summary *summary);
/* Makes the note of a phase that waited in vain. NULL: this one did not. */
json_t *summary_timeout_new(const struct outcome *outcome, uint32_t phase);

/* summary_doubts.c: says why a figure is a range or unknown, and what to do. */
void summary_explain(struct summary *summary, const struct scenario_expect *ask);
/* The same for a figure of the whole run; nothing if that is exact. */
void summary_explain_range(struct summary *summary, enum scenario_metric metric);
/* Says why the missing writes are not all known, and returns the first reason. */
json_t *summary_explain_missing(struct summary *summary);
/* summary_homes.c: says why `routed` is false or unknown, for one table or, if NULL, for all. */
void summary_explain_routing(struct summary *summary, const char *table);
/* summary_operations.c: says why a measurement of the operations is a range or unknown. */
void summary_explain_operations(struct summary *summary);
/* Says why they have not shown a failover in this outage. */
void summary_explain_outage(struct summary *summary, const struct failover_outage *outage);
/* Why some requests are not known; nothing if all are. */
void summary_explain_requests(struct summary *summary);

/* The Region of the gravest fault that struck one Region alone; else the first. */
uint8_t summary_struck_region(const struct outcome *outcome);
bool summary_has_fault(const struct outcome *outcome, enum scenario_verb verb);
/* Returns the part of a stray's line that a report may show. */
struct bytes summary_stray_view(const struct evidence *evidence, uint32_t index);

#endif
