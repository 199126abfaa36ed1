/* SPDX-License-Identifier: Apache-2.0 */
/* Which metrics exist for each workload and mode. A program has them all, whatever `cluster.mode`
 * says, because it makes its own tables. Only those of home Regions need `homes` and eventual mode.
 * The test of chaos/sim plays each built-in workload in each mode and compares what was
 * measured with this table. */

#include "chaos/scenario/scenario.h"

#include "conflict/base/check.h"

#define KIND(kind) (1u << SCENARIO_##kind)
/* Each value names the write that it is of. */
#define REGISTERS (KIND(SWAP_REGISTER) | KIND(CAS_REGISTER) | KIND(LWW_CONFLICT))
/* Some checker knows what is to be there. */
#define CHECKED (REGISTERS | KIND(COUNTER) | KIND(APPEND) | KIND(SET))
#define ALL (CHECKED | KIND(YCSB_A) | KIND(YCSB_B) | KIND(YCSB_F))

static const struct row {
    uint32_t eventual, strong; /* sets of built-in workloads */
    const char *why;           /* it is in none of those */
} rows[SCENARIO_METRIC_COUNT] = {
    [METRIC_RPO_COUNT] = {ALL, ALL, NULL},
    [METRIC_RPO_TIME] = {ALL, ALL, NULL},
    [METRIC_RPO_BYTES] = {ALL, ALL, NULL},
    [METRIC_RTO] = {ALL, ALL, NULL},
    [METRIC_FIRST_SUCCESS] = {ALL, ALL, NULL},
    [METRIC_UNAVAILABLE] = {ALL, ALL, NULL},
    [METRIC_LINEARIZABLE] = {CHECKED, CHECKED, "no checker judges the order of such operations"},
    [METRIC_LOST_UPDATES] = {CHECKED, CHECKED, "nobody knows what its items should hold"},
    [METRIC_LOST_OTHER] = {REGISTERS | KIND(APPEND) | KIND(SET), CHECKED,
                           "no checker can tell why one of its writes is missing"},
    [METRIC_PHANTOMS] = {ALL, ALL, NULL},
    [METRIC_ZOMBIES] = {ALL, 0, "a strong table keeps no tombstones that could go too early"},
    [METRIC_CONVERGED] = {ALL, ALL, NULL},
    [METRIC_CONVERGE] = {ALL, ALL, NULL},
    [METRIC_CATCH_UP] = {ALL, ALL, NULL},
    [METRIC_LEDGER_COMPLETE] = {REGISTERS, 0,
                                "ledgers are of eventual tables, and judged where each value names "
                                "its writer: swap-register, cas-register, lww-conflict"},
    [METRIC_STALENESS_P50] = {REGISTERS, REGISTERS,
                              "the age of a read is known only where each "
                              "value names its writer: swap-register, "
                              "cas-register, lww-conflict"},
    [METRIC_STALENESS_P99] = {REGISTERS, REGISTERS,
                              "the age of a read is known only where each "
                              "value names its writer: swap-register, "
                              "cas-register, lww-conflict"},
    [METRIC_STALENESS_MAX] = {REGISTERS, REGISTERS,
                              "the age of a read is known only where each "
                              "value names its writer: swap-register, "
                              "cas-register, lww-conflict"},
    [METRIC_LATENCY_P50] = {ALL, ALL, NULL},
    [METRIC_LATENCY_P99] = {ALL, ALL, NULL},
    [METRIC_THROUGHPUT] = {ALL, ALL, NULL},
    [METRIC_ERROR_RATE] = {ALL, ALL, NULL},
    [METRIC_UNKNOWN_RATE] = {ALL, ALL, NULL},
    [METRIC_CONFLICTS] = {ALL, ALL, NULL},
    [METRIC_LAG] = {ALL, 0, "a strong table waits for its copies, so there is no lag"},
    [METRIC_EXIT_CODE] = {0, 0, "only a workload of `kind: exec` has a program that exits"},
    [METRIC_WRITES] = {0, 0, "only the writes of a program (`kind: exec`) pass the front door"},
    [METRIC_RPO_ITEMS] = {0, 0, "it is counted only for a program (`kind: exec`): use rpo_count"},
    [METRIC_REPEATED_WRITES] = {0, 0, "only a program (`kind: exec`) sends a write again"},
    [METRIC_MISSING] = {CHECKED, CHECKED, "nobody knows what its items should hold"},
    [METRIC_RESURRECTED] = {0, 0, "it is counted only for a program (`kind: exec`): use zombies"},
    [METRIC_TORN] = {0, 0, "only a program (`kind: exec`) sends transactions"},
    [METRIC_GRANTED_TWICE] = {0, 0,
                              "it is counted only for a program (`kind: exec`): use lost_updates"},
    [METRIC_FAILOVER] = {ALL, ALL, NULL},
    [METRIC_ITEM_FAILOVER] = {ALL, ALL, NULL},
};

bool scenario_metric_is_of_homes(enum scenario_metric metric)
{
    return metric == METRIC_STRAYS || metric == METRIC_TAKEOVER || metric == METRIC_FAILBACK;
}

const char *scenario_never_measured(const struct scenario *scenario, enum scenario_metric metric)
{
    check(metric < SCENARIO_METRIC_COUNT);
    if (scenario_metric_is_of_homes(metric)) {
        if (scenario->cluster.mode == SCENARIO_STRONG)
            return "strong tables have no home Regions: any Region may write any item";
        return scenario->homes == NULL ? "no item has a home Region: add the key `homes`" : NULL;
    }
    const struct row *row = &rows[metric];
    uint32_t kind = 1u << scenario->workload.kind;
    uint32_t kinds = scenario->cluster.mode == SCENARIO_STRONG ? row->strong : row->eventual;
    return kind == KIND(EXEC) || (kinds & kind) != 0 ? NULL : row->why;
}
