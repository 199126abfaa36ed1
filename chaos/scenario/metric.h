/* SPDX-License-Identifier: Apache-2.0 */
#ifndef SCENARIO_METRIC_H
#define SCENARIO_METRIC_H

/* Lists the figures that `expect` can limit. The reader, the scenario's schema, the judge and
 * figures.json all go by this table. Its columns:
 *
 *   enumerator, key, unit
 *   flags     BY_REGION: a limit may name a Region and a class of requests.
 *             TIMING: a broken limit is only too slow (exit code 4).
 *   form      run, keyed, bounds or live: the signature of the function (chaos/judge/measure.h).
 *             `stop_if` can limit those that are live.
 *   function  measure_of_FUNCTION in chaos/judge measures it.
 *   runs      the runs that have the figure, and the refusal for the others (metric.c).
 *   help      its description in the schema. */

#include <stdbool.h>

#define SCENARIO_METRIC_MAP(METRIC)                                                                \
    METRIC(RPO_COUNT, "rpo_count", NUMBER, 0, keyed, rpo, EVERY_RUN,                               \
           "acknowledged writes that only a dead Region had")                                      \
    METRIC(RPO_TIME, "rpo_seconds", TIME, 0, keyed, rpo, EVERY_RUN,                                \
           "age of the oldest of them at the fault")                                               \
    METRIC(RPO_BYTES, "rpo_bytes", BYTES, 0, keyed, rpo, EVERY_RUN, "their size")                  \
    METRIC(RTO, "rto", TIME, BY_REGION | TIMING, bounds, outages, EVERY_RUN,                       \
           "from a fault until service is as good as before")                                      \
    METRIC(FIRST_SUCCESS, "first_success", TIME, BY_REGION | TIMING, bounds, outages, EVERY_RUN,   \
           "from a fault to the first answer")                                                     \
    METRIC(UNAVAILABLE, "unavailable", TIME, BY_REGION | TIMING, bounds, outages, EVERY_RUN,       \
           "all time in which less than half of the operations succeeded")                         \
    METRIC(LINEARIZABLE, "linearizable", BOOL, 0, run, linearizable,                               \
           ONLY(CHECKED, CHECKED, "no checker judges the order of such operations"),               \
           "operations could have happened one after the other")                                   \
    METRIC(LOST_UPDATES, "lost_updates", NUMBER, 0, run, lost_updates, KNOWN_ITEMS,                \
           "acknowledged writes that another, concurrent one overwrote unseen")                    \
    METRIC(LOST_OTHER, "lost_other", NUMBER, 0, run, lost_other,                                   \
           ONLY(TRACED, CHECKED, "no checker can tell why one of its writes is missing"),          \
           "acknowledged writes that are missing without any reason: always a bug")                \
    METRIC(PHANTOMS, "phantoms", NUMBER, 0, run, phantoms, EVERY_RUN,                              \
           "values that nobody wrote, or whose write had failed")                                  \
    METRIC(ZOMBIES, "zombies", NUMBER, 0, run, zombies,                                            \
           ONLY(ALL, 0, "a strong table keeps no tombstones that could go too early"),             \
           "deleted items that came back")                                                         \
    METRIC(CONVERGED, "converged", BOOL, 0, run, converged, EVERY_RUN,                             \
           "all Regions end with the same")                                                        \
    METRIC(CONVERGE, "converge", TIME, TIMING, run, converge_time, EVERY_RUN,                      \
           "from healing until they do")                                                           \
    METRIC(CATCH_UP, "catch_up", TIME, BY_REGION | TIMING, bounds, catch_up, EVERY_RUN,            \
           "from a Region's return until it serves strong operations again")                       \
    METRIC(LEDGER_COMPLETE, "ledger_complete", BOOL, 0, run, ledger_complete,                      \
           ONLY(REGISTERS, 0, "ledgers are of eventual tables, and judged " IN_REGISTERS),         \
           "the ledgers of lost writes name what was lost, and nothing else")                      \
    METRIC(STALENESS_P50, "staleness_p50", TIME, BY_REGION | TIMING, keyed, staleness, KNOWN_AGES, \
           "half of the reads are fresher")                                                        \
    METRIC(STALENESS_P99, "staleness_p99", TIME, BY_REGION | TIMING, keyed, staleness, KNOWN_AGES, \
           "so are 99 of 100")                                                                     \
    METRIC(STALENESS_MAX, "staleness_max", TIME, BY_REGION | TIMING, keyed, staleness, KNOWN_AGES, \
           "no read was older")                                                                    \
    METRIC(LATENCY_P50, "latency_p50", TIME, BY_REGION | TIMING, live, latency, EVERY_RUN,         \
           "of answers, from when it was due")                                                     \
    METRIC(LATENCY_P99, "latency_p99", TIME, BY_REGION | TIMING, live, latency, EVERY_RUN,         \
           "of answers, from when it was due")                                                     \
    METRIC(THROUGHPUT, "throughput", NUMBER, BY_REGION | TIMING, live, throughput, EVERY_RUN,      \
           "answers a second")                                                                     \
    METRIC(ERROR_RATE, "error_rate", NUMBER, BY_REGION | TIMING, live, errors, EVERY_RUN,          \
           "share of operations without answer")                                                   \
    METRIC(UNKNOWN_RATE, "unknown_rate", NUMBER, BY_REGION | TIMING, live, errors, EVERY_RUN,      \
           "share of operations that nobody knows the outcome of")                                 \
    METRIC(CONFLICTS, "conflicts", NUMBER, BY_REGION, live, errors, EVERY_RUN,                     \
           "answers ReplicatedWriteConflictException")                                             \
    METRIC(LAG, "lag", TIME, BY_REGION | TIMING, live, lag,                                        \
           ONLY(ALL, 0, "a strong table waits for its copies, so there is no lag"),                \
           "age of the oldest write that some Region lacks")                                       \
    METRIC(EXIT_CODE, "exit_code", NUMBER, 0, run, exit_code,                                      \
           PROGRAMS("only a workload of `kind: exec` has a program that exits"),                   \
           "of an exec workload's program")                                                        \
    METRIC(WRITES, "writes", NUMBER, 0, run, writes,                                               \
           PROGRAMS("only the writes of a program (`kind: exec`) pass the front door"),            \
           "item writes acknowledged to a program; without this key at least one is required")     \
    METRIC(RPO_ITEMS, "rpo_items", NUMBER, 0, keyed, journal,                                      \
           PROGRAMS("it is counted only for a program (`kind: exec`): use rpo_count"),             \
           "items of rpo_count that the program did not write or delete again later")              \
    METRIC(REPEATED_WRITES, "repeated_writes", NUMBER, 0, keyed, journal,                          \
           PROGRAMS("only a program (`kind: exec`) sends a write again"),                          \
           "calls that were sent again and carried out more than once")                            \
    METRIC(FAILOVER, "failover", TIME, TIMING, bounds, failover, EVERY_RUN,                        \
           "the longest wait for a successful write, in any Region")                               \
    METRIC(ITEM_FAILOVER, "item_failover", TIME, TIMING, bounds, item_failover, EVERY_RUN,         \
           "for items last written in a lost Region: from a bad write to the next good one")       \
    METRIC(STRAYS, "strays", NUMBER, 0, run, strays, HOMES,                                        \
           "writes outside their item's home Region while it served")                              \
    METRIC(TAKEOVER, "takeover", TIME, BY_REGION | TIMING, bounds, homes, HOMES,                   \
           "from a home's outage to the first write of its items elsewhere")                       \
    METRIC(FAILBACK, "failback", TIME, BY_REGION | TIMING, bounds, homes, HOMES,                   \
           "from a home's return to the last write of its items elsewhere")                        \
    METRIC(MISSING, "missing", NUMBER, 0, run, missing, KNOWN_ITEMS,                               \
           "acknowledged writes that are lost or overwritten")                                     \
    METRIC(RESURRECTED, "resurrected", NUMBER, 0, keyed, findings,                                 \
           PROGRAMS("it is counted only for a program (`kind: exec`): use zombies"),               \
           "items that came back after a delete that had not found them")                          \
    METRIC(TORN, "torn_transactions", NUMBER, 0, keyed, findings,                                  \
           PROGRAMS("only a program (`kind: exec`) sends transactions"),                           \
           "transactions of which only some items stand")                                          \
    METRIC(GRANTED_TWICE, "granted_twice", NUMBER, 0, keyed, findings,                             \
           PROGRAMS("it is counted only for a program (`kind: exec`): use lost_updates"),          \
           "items on which two conditional writes succeeded that had not seen each other")

enum scenario_metric {
#define METRIC(enumerator, ...) METRIC_##enumerator,
    SCENARIO_METRIC_MAP(METRIC)
#undef METRIC
        SCENARIO_METRIC_COUNT
};

enum metric_unit { METRIC_UNIT_NUMBER, METRIC_UNIT_TIME, METRIC_UNIT_BYTES, METRIC_UNIT_BOOL };

struct metric_info {
    const char *name, *help;
    enum metric_unit unit;
    bool by_region, timing, live;
};

struct scenario;

const struct metric_info *scenario_metric_info(enum scenario_metric metric);
const char *scenario_metric_name(enum scenario_metric metric);
bool scenario_metric_is_of_homes(enum scenario_metric metric);
/* Why no run of this scenario's workload and mode has the figure; NULL: one may. */
const char *scenario_never_measured(const struct scenario *scenario, enum scenario_metric metric);

#endif
