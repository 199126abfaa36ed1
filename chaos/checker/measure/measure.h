/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CHECKER_MEASURE_MEASURE_H
#define CHECKER_MEASURE_MEASURE_H

/* Measures the metrics of chaos/scenario/metric.h. Rates and latencies come from the history and
 * the samples, also while a run goes on. The other figures come from the checkers. */

#include "chaos/base/text/text_output.h"
#include "chaos/checker/measure/outcome.h"

struct measure_span {
    uint64_t from_ns, to_ns; /* of operations that were over, and samples taken, in [from, to) */
};

/* The three forms of a metric's function. None of them looks at the gaps. */

/* One value for the whole run. */
typedef struct range measure_run_fn(const struct outcome *outcome);
/* The value depends on the limit's key, Region or class. */
typedef struct range measure_keyed_fn(const struct outcome *outcome,
                                      const struct scenario_expect *expect);
/* Over a span, in the limit's Region. Of several Regions the worst counts, but throughput adds up.
 */
typedef bool measure_live_fn(const struct evidence *evidence, const struct scenario_expect *expect,
                             struct measure_span span, double *ret);

#define METRIC(enumerator, name, unit, flags, form, function, ...)                                 \
    measure_##form##_fn measure_of_##function;
SCENARIO_METRIC_MAP(METRIC)
#undef METRIC

/* A live metric over a span. The end of the history is looked at first, and nothing before the span
 * but what happened to be noted late. False: there was nothing to measure. */
bool measure_live(const struct evidence *evidence, const struct scenario_expect *expect,
                  struct measure_span span, double *ret);
/* Measures what a threshold names, and widens the range by the outcome's gaps. Every verdict and
 * every report takes its figures from here. */
struct range measure_expect(const struct outcome *outcome, const struct scenario_expect *expect);
/* The same for all Regions and requests. */
struct range measure(const struct outcome *outcome, enum scenario_metric metric);
/* The key of `expect` that counts a program's findings of this kind. */
enum scenario_metric measure_metric_of(enum missing_finding_kind kind);
uint32_t measure_findings(const struct outcome *outcome, enum missing_finding_kind kind,
                          bool doubtful);
/* Whether the workload, if its operations are seen, has had any write acknowledged. Where none was,
 * that nothing was lost says nothing. */
bool measure_any_write(const struct outcome *outcome);
/* Whether a program may have written between the heal and the moment when the Regions were equal.
 * METRIC_CONVERGE then includes that writing, and is only an upper bound of the recovery. */
bool measure_converge_is_bound(const struct outcome *outcome);
/* Whether the losses of a program are found write by write, from its journal. */
bool measure_names_losses(const struct outcome *outcome);
/* The data Regions that lost what they had, as bits: with a disk, for good, or with the tables. */
uint64_t measure_lost(const struct outcome *outcome);
/* Options that hold only when they did. */
struct rpo_options measure_deaths(const struct outcome *outcome, struct arena *arena);
/* No Region had a table any more in the end, so everything is lost. Never true where
 * outcome->tables tells of each table by itself. */
bool measure_all_gone(const struct outcome *outcome);
/* NULL: that checker has not run. */
const struct outcome_check *measure_check(const struct outcome *outcome, enum checker checker);
/* A figure of that check; UINT64_MAX: there is no such check or figure. */
uint64_t measure_figure(const struct outcome *outcome, enum checker checker,
                        enum verdict_count count);
/* The checker that tells whether the workload's history is linearizable, if any can. */
enum checker measure_order_check(const struct scenario *scenario);
/* Whether the expectation is only about time. So is the exit code of a program that the run had to
 * end, as its phases were too short. */
bool measure_is_timing(const struct outcome *outcome, const struct scenario_expect *expect);
/* "1.234 s", "no", "17", as the metric is. */
struct phrase measure_text(enum scenario_metric metric, double actual);
/* Whether the limit is about this Region and class. */
bool measure_selects(const struct scenario_expect *expect, uint8_t region, enum rto_class class);

/* measure_tables.c */
/* Fills outcome->tables, except for the outages, which measure_service adds. */
void measure_tables(struct outcome *outcome);
void measure_count_write(struct table_count *count, bool doubtful, uint64_t age_ns);
/* The count, or for a metric of time the greatest age. */
struct range measure_count_range(struct table_count count, enum scenario_metric metric,
                                 enum range_reason why);
/* All zero for a table that the program has not used. */
const struct table_figures *measure_find_table(const struct outcome *outcome, const char *name);
/* Measures a metric with the flag BY_TABLE, other than `routed` and `failed_over`. It does not look
 * at the gaps. */
struct range measure_of_table(const struct outcome *outcome, const char *name,
                              enum scenario_metric metric);

/* measure_stranded.c: adds the delayed writes to outcome->tables. */
void measure_delayed(struct outcome *outcome);
/* Counts the acknowledged writes to global tables that one death of a Region has stranded. */
struct delayed_writes {
    uint64_t count, overwritten; /* the latter are among the former */
    uint64_t unknown;            /* further writes, which may have been stranded */
} measure_downtime(const struct outcome *outcome, struct downtime down);

/* measure_risk.c */
/* Measures `at_risk_count` or `at_risk_seconds` as the Regions saw it, whatever was lost later. */
struct range measure_peak(const struct outcome *outcome, const struct scenario_expect *expect);
/* Which of these two is the worst case of this measurement; SCENARIO_METRIC_COUNT: neither. */
enum scenario_metric measure_risk_of_loss(enum scenario_metric metric);

/* measure_service.c */
/* Fills outcome->rto, outcome->errors and outcome->takeovers, and finds the worst outages. */
void measure_service(struct outcome *outcome);
uint64_t measure_load_end_ns(const struct evidence *evidence);
/* Indexes the stops that had begun by the end of the load. */
void measure_index_stops(const struct outcome *outcome, struct stops *ret);
bool measure_may_hurt(const struct evidence_fault *fault);
/* Whether the fault keeps its Region from answering clients. */
bool measure_stops_region(const struct evidence_fault *fault);
/* Finds the first instance that did not start, or ended by itself while its Region had no fault. */
const struct balancer_event *measure_find_instance_crash(const struct outcome *outcome);
/* Finds the first fault that stopped a Region or else, for lack of one, the first fault. */
const struct evidence_fault *measure_find_outage(const struct outcome *outcome);
/* Whether a replica was forced out of its global table. Nothing compares it with the others. */
bool measure_has_forced_split(const struct outcome *outcome);
/* Whether the gaps leave anything to say about waits. */
bool measure_can_time(const struct outcome *outcome);

/* measure_failed_over.c */
/* Replaces *worst if this outage is worse. */
void measure_keep_worst(struct failover_outage *worst, struct failover_outage outage);
/* Keeps the worst outage of the run and of each table. The context is the outcome. */
void measure_note_outage(void *context, struct failover_outage outage);
/* Notes each pause of a Region's replication as an outage of its strong tables. */
void measure_paused_regions(struct outcome *outcome);
/* Whether `workload.no_failover` lists the table. */
bool measure_waits_on_purpose(const struct outcome *outcome, const char *table);
/* Returns the outage that decides `failed_over` of a table or, if that is NULL, of the run. */
const struct failover_outage *measure_worst_outage(const struct outcome *outcome,
                                                   const char *table);

/* measure_ownership.c: fills outcome->ownership, `resends` and `hollow`, after the checkers. */
void measure_ownership(struct outcome *outcome);

/* measure_users.c, and its part measure_instances.c: they fill outcome->users. */
void measure_users(struct outcome *outcome);
void measure_instances(struct outcome *outcome);
/* Whether one fault was on the Region for all of this time. */
bool measure_is_faulty(const struct outcome *outcome, uint8_t region, uint64_t from_ns,
                       uint64_t to_ns);
/* Returns the kind of one of the load balancer's requests. A user who left and has given up counts
 * as USER_UNANSWERED, so USER_LEFT means that the load has ended. */
enum user_kind measure_user_kind(const struct outcome *outcome, const struct operation *request);

/* measure_foreign.c. The first counts the failed calls to a Region whose own instance was down. */
void measure_foreign_failures(struct outcome *outcome);
/* Returns, as bits, the other Regions whose instance is known to be pinned to this one within the
 * span: its reads or its writes have failed there, and it has sent none of them elsewhere. */
uint64_t measure_find_pinned(const struct outcome *outcome, uint8_t region, struct user_span span);

/* measure_operations.c */
/* Returns a row of the log as the definition takes it: with its chosen name and outcome. A
 * hollow success has failed. */
struct operation measure_operation(const struct outcome *outcome, const struct operation *row);
/* Fills outcome->operations. It comes before measure_users. */
void measure_operations(struct outcome *outcome);
/* Measures the recovery anew, as if the operations of these names did not exist. It is for a
 * shallow copy of a judged outcome that has operations, with an arena of its own. */
void measure_operations_without(struct outcome *copy, struct scenario_texts names);
/* Gives outcome->worst_outage what the operations show. It comes after measure_users. */
void measure_operations_outages(struct outcome *outcome);
/* Finds the span of the failover time's lower bound or, without operations, of the bad requests. */
struct user_span measure_longest_wait(const struct outcome *outcome);
/* Whether the operations decide `failed_over`, which they cannot if some tables may wait. */
bool measure_operations_decide(const struct outcome *outcome);
/* Finds the first outage in which they had to recover, and did not; or returns NULL. */
const struct disturbance *measure_find_unrecovered(const struct outcome *outcome);

/* measure_workload.c: lists a built-in workload's requests as operations, whose names are of enum
 * rto_class. The caller frees them. */
struct operation *measure_list_requests(const struct outcome *outcome, uint32_t *ret_count);

/* measure_homes.c */
bool measure_has_home_rules(const struct outcome *outcome);
/* Fills outcome->home_times. */
void measure_homes(struct outcome *outcome);
/* A lower bound, if some counts are partial. */
uint64_t measure_home_writes(const struct outcome *outcome, enum home_class class);
/* Whether some write is known to have had a home. */
bool measure_judged_homes(const struct outcome *outcome);

static inline bool measure_is_staleness(enum scenario_metric metric)
{
    return metric == METRIC_STALENESS_P50 || metric == METRIC_STALENESS_P99 ||
           metric == METRIC_STALENESS_MAX;
}

/* measure_writes.c, for a workload that is a program. */
/* Whether there are operations, and the program has read without trying to write. */
bool measure_only_reads(const struct outcome *outcome);
/* Whether the run is unknown because no write of the program is known to be acknowledged. */
bool measure_saw_no_write(const struct outcome *outcome);
/* False: the journal is whole and has no acknowledged write, and none went past the front door. */
bool measure_may_have_written(const struct outcome *outcome);
/* Whether the Regions have writes that no request at the front door explains. */
bool measure_bypassed_door(const struct outcome *outcome);

/* measure_risk.c: the peak of one table's writes at risk, or with NULL of all, after the gaps. */
struct range measure_widened_peak(const struct outcome *outcome, enum scenario_metric metric,
                                  const char *table);
/* Why a threshold on a loss may have been met only by luck. */
struct risk_excess {
    enum scenario_metric metric; /* of `peak` */
    struct range peak;           /* measured: an outage at the worst moment would have broken it */
    uint64_t lag_ns; /* not 0: a lag as long as this would break it, and the run was too short */
};
struct risk_excess measure_risk_excess(const struct outcome *outcome,
                                       const struct outcome_expect *met);

/* measure_instances.c: for how long after the faults the Region's instance had not come back when
 * the load stopped. 0: it was back, it crashed, or the time is too short to say. */
uint64_t measure_instance_absence_ns(const struct outcome *outcome, uint8_t region);

/* measure_operations.c: the tightest threshold on the failover time, or 0. */
uint64_t measure_failover_threshold_ns(const struct scenario_expects *expects);
/* Whether some operations are unread, or were sent late. */
bool measure_lacks_operations(const struct outcome *outcome);
/* Whether a pass is ruled out by that, or because they have not recovered in time. */
bool measure_doubts_operations(const struct outcome *outcome);

#endif
