/* SPDX-License-Identifier: Apache-2.0 */
/* The table of what each kind of gap does to each measurement. */

#include "chaos/checker/measure/gap.h"

#include <string.h>

_Static_assert(SCENARIO_METRIC_COUNT <= 64, "a set of measurements is a word");
#define ONLY(metric) (UINT64_C(1) << METRIC_##metric)

/* The measurements, by the evidence that they rest on. */
#define STRANDED (ONLY(STRANDED_COUNT) | ONLY(STRANDED_TIME))
#define LOST (STRANDED | ONLY(RPO_COUNT) | ONLY(RPO_ITEMS) | ONLY(RPO_TIME) | ONLY(RPO_BYTES))
#define MISSING_WRITES (LOST | ONLY(LOST_UPDATES) | ONLY(LOST_OTHER) | ONLY(MISSING))
#define FINDINGS (ONLY(RESURRECTED) | ONLY(TORN) | ONLY(GRANTED_TWICE) | ONLY(REPEATED_WRITES))
#define STALENESS (ONLY(STALENESS_P50) | ONLY(STALENESS_P99) | ONLY(STALENESS_MAX))
#define RESPONSES                                                                                  \
    (STALENESS | ONLY(STALE_READS) | ONLY(WRITES) | ONLY(LINEARIZABLE) | ONLY(LEDGER_COMPLETE))
#define WAITS                                                                                      \
    (ONLY(FAILOVER) | ONLY(ERROR_SPAN) | ONLY(RTO) | ONLY(FIRST_SUCCESS) | ONLY(UNAVAILABLE) |     \
     ONLY(CATCH_UP))
#define TRAFFIC                                                                                    \
    (ONLY(LATENCY_P50) | ONLY(LATENCY_P99) | ONLY(THROUGHPUT) | ONLY(ERROR_RATE) |                 \
     ONLY(UNKNOWN_RATE) | ONLY(CONFLICTS) | ONLY(BOTH_WROTE) | ONLY(FAILED_OVER))
#define REPLICAS (ONLY(CONVERGED) | ONLY(CONVERGE) | ONLY(PHANTOMS) | ONLY(ZOMBIES) | ONLY(LAG))
#define AT_RISK (ONLY(AT_RISK_COUNT) | ONLY(AT_RISK_TIME))
#define HOMES (ONLY(STRAYS) | ONLY(ROUTED) | ONLY(TAKEOVER) | ONLY(FAILBACK))
#define TRIGGERS (ONLY(HANDLED_TWICE) | ONLY(NEVER_HANDLED) | ONLY(HANDLED_LOST))
#define USERS (ONLY(USER_OUTAGE) | ONLY(USER_ERROR_RATE) | ONLY(FAILED_OPERATIONS))
#define PROGRAM (ONLY(EXIT_CODE) | ONLY(SURVIVED) | USERS)
#define OF_OPERATIONS (USERS | ONLY(FAILOVER) | ONLY(FAILED_OVER))

#define NOT_OF_JOURNAL (REPLICAS | AT_RISK | HOMES | TRIGGERS | PROGRAM)
/* This names each measurement, so that a new one is intact under no gap until it is added here. */
#define ALL_BUT(set)                                                                               \
    ((MISSING_WRITES | FINDINGS | RESPONSES | WAITS | TRAFFIC | NOT_OF_JOURNAL) & ~(set))

/* More evidence can only raise these, so no gap takes their lower bound. A wait is not among them:
 * the write that ended it may lie in the gap. */
#define ONLY_GROW                                                                                  \
    (MISSING_WRITES | FINDINGS | TRIGGERS | ONLY(STRAYS) | ONLY(STALE_READS) | ONLY(WRITES) |      \
     ONLY(CONFLICTS) | ONLY(BOTH_WROTE) | ONLY(LAG) | ONLY(PHANTOMS) | ONLY(ZOMBIES) |             \
     ONLY(FAILED_OPERATIONS))
#define LOST_COUNTS (ONLY(RPO_COUNT) | ONLY(RPO_ITEMS) | ONLY(MISSING))
#define OF_ERRORS (ONLY(ERROR_SPAN) | ONLY(ERROR_RATE))
#define OF_FAILURES (ONLY(FAILOVER) | ONLY(ERROR_SPAN))
/* These measurements lose their upper bound, and `failed_over` is unknown. */
#define NO_UPPER_BOUND(set)                                                                        \
    {                                                                                              \
        .intact = ALL_BUT((set) | ONLY(FAILED_OVER)), .keep_least = (set)                          \
    }

static const struct {
    uint64_t intact;
    uint64_t keep_least; /* beside ONLY_GROW */
    uint64_t bounded;    /* they grow by no more than the gap's count */
} effects[GAP_KIND_COUNT] = {
    [GAP_CUT_SHORT] = {.intact = (ONLY_GROW & ~ONLY(LAG)) | AT_RISK,
                       .keep_least = ONLY(FAILOVER) | ONLY(ERROR_SPAN) | ONLY(USER_OUTAGE)},
    [GAP_KEYS_UNSAVED] = {.intact = ALL_BUT(WAITS | ONLY(FAILED_OVER))},
    [GAP_JOURNAL] = {.intact = NOT_OF_JOURNAL},
    [GAP_FORGOTTEN] = {.keep_least = WAITS | ONLY(USER_OUTAGE)},
    [GAP_FAILURE_KEYLESS] = {.intact = ALL_BUT(WAITS | TRAFFIC)},
    [GAP_BODIES_UNREAD] = {.intact = ALL_BUT(WAITS | TRAFFIC)},
    [GAP_CALLS_UNSEEN] = {.intact = ALL_BUT(WAITS | TRAFFIC) | ONLY(FAILED_OVER)},
    [GAP_FAULTS_UNSEEN] = {.intact = ALL_BUT(WAITS | TRAFFIC)},
    [GAP_OPERATIONS_UNREAD] = {.intact = ALL_BUT(OF_OPERATIONS)},
    [GAP_RATE_MISSED] = {.intact = ALL_BUT(OF_OPERATIONS | WAITS)},
    [GAP_OWN_PORT] = NO_UPPER_BOUND(OF_FAILURES),
    [GAP_NOT_CONNECTED] = {.intact = ALL_BUT(OF_ERRORS), .keep_least = OF_ERRORS},
    [GAP_PROXY_FAULT] = NO_UPPER_BOUND(OF_FAILURES | ONLY(USER_OUTAGE) | ONLY(FAILED_OPERATIONS)),
    [GAP_PROXY_DELAY] = {.intact = ALL_BUT(ONLY(FAILOVER)), .bounded = ONLY(FAILOVER)},
    [GAP_STOPS_MISSED] = NO_UPPER_BOUND(ONLY(FAILOVER)),
    [GAP_REGION_BYPASSED] = NO_UPPER_BOUND(ONLY(FAILOVER) | USERS),
    [GAP_TABLE_UNREADABLE] = {.intact = ALL_BUT(LOST | ONLY(LOST_OTHER) | ONLY(MISSING))},
    [GAP_TABLE_UNTRACED] = {.intact = ALL_BUT(MISSING_WRITES | FINDINGS)},
    [GAP_TABLE_EMPTIED] = {.intact = ALL_BUT(LOST | ONLY(MISSING))},
    [GAP_SELF_REFUSED] = {.intact = ALL_BUT(ONLY(MISSING)), .bounded = ONLY(MISSING)},
    [GAP_LOSS_CUT_OFF] = {.intact = ALL_BUT(ONLY(RPO_TIME))},
    [GAP_STORE_GONE] = {.intact = ALL_BUT(MISSING_WRITES)},
    [GAP_REPLICA_UNHEARD] = {.intact = ALL_BUT(MISSING_WRITES)},
    [GAP_DIRECT_MISSING] = {.intact = ALL_BUT(LOST | ONLY(MISSING) | FINDINGS),
                            .bounded = LOST_COUNTS},
    [GAP_DIRECT_UNSETTLED] = {.intact = ALL_BUT(ONLY(LOST_UPDATES) | ONLY(MISSING) | FINDINGS)},
    [GAP_DIRECT_UNTIMED] = {.intact = ALL_BUT(ONLY(BOTH_WROTE) | STRANDED)},
    [GAP_EARLIER_MISSING] = {.intact = ALL_BUT(LOST | ONLY(MISSING) | FINDINGS),
                             .bounded = LOST_COUNTS},
    [GAP_EARLIER_UNSETTLED] = {.intact = ALL_BUT(ONLY(LOST_UPDATES) | ONLY(MISSING) | FINDINGS)},
    [GAP_WRITES_UNEXPLAINED] = {.intact = ALL_BUT(MISSING_WRITES | FINDINGS | ONLY(WRITES))},
    [GAP_HOME_COUNTS] = {.intact = ALL_BUT(ONLY(STRAYS) | ONLY(ROUTED))},
    [GAP_REGION_UNKNOWN] = {.intact = ALL_BUT(ONLY(ROUTED))},
    [GAP_CLOCK_SET_BACK] = {.intact = ALL_BUT(HOMES & ~ONLY(STRAYS))},
    [GAP_TRIGGER_LEFT_OUT] = {.intact = ALL_BUT(TRIGGERS)},
    [GAP_STREAM_UNREAD] = {.intact = ALL_BUT(ONLY(NEVER_HANDLED))},
    [GAP_STALE_UNMARKED] = {.intact = ALL_BUT(ONLY(STALE_READS))},
};

const struct gap *gaps_find(const struct gaps *gaps, enum gap_kind kind)
{
    for (uint32_t i = 0; i < gaps->count; i++)
        if (gaps->at[i].kind == kind)
            return &gaps->at[i];
    return NULL;
}

bool gap_affects(const struct gap *gap, enum scenario_metric metric)
{
    return !(effects[gap->kind].intact >> metric & 1);
}

struct range gaps_widen_table(const struct gaps *gaps, const char *table,
                              enum scenario_metric metric, struct range range)
{
    if (scenario_metric_info(metric)->unit == METRIC_UNIT_BOOL && range.most == 0)
        return range; /* a violation that was found stays one */
    for (uint32_t i = 0; i < gaps->count; i++) {
        const struct gap *gap = &gaps->at[i], *first = range.gap != NULL ? range.gap : gap;
        if (!gap_affects(gap, metric) ||
            (table != NULL && gap->table != NULL && strcmp(table, gap->table) != 0))
            continue;
        if (gap->kind == GAP_PROXY_DELAY && isinf(range.most))
            continue; /* the delay is not why the upper bound is missing */
        if (isinf(range.least) && effects[gap->kind].keep_least >> metric & 1)
            continue; /* a wait that never ended keeps its own reason */
        if (effects[gap->kind].bounded >> metric & 1 && gap->count > 0)
            range.most += (double)gap->count;
        else if ((ONLY_GROW | effects[gap->kind].keep_least) >> metric & 1)
            range.most = INFINITY;
        else
            range = range_unknown(RANGE_GAP);
        range.why = RANGE_GAP;
        range.gap = first;
    }
    return range;
}

struct range gaps_widen_reported(const struct gaps *gaps, enum scenario_metric metric,
                                 struct range range)
{
    for (uint32_t i = 0; i < gaps->count; i++) {
        enum gap_kind kind = gaps->at[i].kind;
        if (!(OF_OPERATIONS >> metric & 1) || kind == GAP_CUT_SHORT || kind == GAP_FAULTS_UNSEEN ||
            kind == GAP_OPERATIONS_UNREAD || kind == GAP_STOPS_MISSED ||
            kind == GAP_REGION_BYPASSED)
            range = gaps_widen(&(struct gaps){&gaps->at[i], 1, 1}, metric, range);
    }
    return range;
}

struct range gaps_widen_service(const struct gaps *gaps, struct range failover)
{
    for (uint32_t i = 0; i < gaps->count; i++) {
        bool of_journal = gap_affects(&gaps->at[i], METRIC_ERROR_RATE);
        failover = gaps_widen(&(struct gaps){&gaps->at[i], 1, 1},
                              of_journal ? METRIC_USER_OUTAGE : METRIC_FAILOVER, failover);
    }
    return failover;
}
