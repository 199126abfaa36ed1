/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CONTROL_MONITOR_WATCH_INTERNAL_H
#define CONTROL_MONITOR_WATCH_INTERNAL_H

/* watch.c asks the Regions and takes samples. watch_holds.c answers questions about their last
 * answers. */

#include "chaos/cluster/region_call.h"
#include "chaos/control/monitor/watch.h"

struct watched {
    struct watch *watch;
    struct region_process *region;
    uint64_t asked_ns;            /* the question that is out */
    uint64_t start;               /* of its processes, the one that what is here is of */
    uint64_t asked_start;         /* the question that is out went to this one */
    uint64_t asked_dead;          /* the Regions that were dead then */
    uint64_t status_asked_ns;     /* when the answer was asked for; 0: there is none */
    uint64_t ended_asked_ns;      /* likewise, of the last question that has ended, well or not */
    struct region_status *status; /* its last answer; empty if there is none */
    size_t status_bytes;
    json_t *denied;     /* denial_changed_ms of each table that was last heard to be denied */
    uint64_t denial_ms; /* the latest change of a denial that it has told */
    json_t *splits;     /* {name, text} as last told, by the table's id */
    uint64_t direct_heard, direct_heard_ns; /* direct_to of the last answer of any process */
    uint32_t leads_told;
    uint64_t gaps_noted_ns; /* the evidence has the leader gaps that it ended up to this time */
    uint64_t conflicts_told, conflicts_told_ns;
    bool conflicts_heard; /* the rows of the first answer are old ones */
    bool had_tables;      /* some answer told of a table */
    uint32_t settled;     /* answers in a row with nothing to send */
    uint64_t resident_bytes;
    uint32_t descriptors;
};

struct watch {
    struct replica_history replicas;
    struct replica_history heir;  /* watch_renew_history */
    uint64_t history_ns, heir_ns; /* when each was begun; 0: at the start, and there is no heir */
    struct list waits;
    uint64_t direct_lost,
        direct_lost_ns; /* unreported direct writes of lost stores; the last loss */
    uint32_t losses_told;
    struct cluster *cluster;
    struct evidence *evidence;
    uint64_t ticks;
    uint64_t leaders; /* bits, as last told */
    struct groups groups;
    struct watch_risk *risk;
    struct watched regions[SCENARIO_REGIONS_MAX];
    uint32_t count;
    struct region_calls calls;
};

static inline bool watch_counts(const struct watch *watch, const char *name)
{
    return scenario_counts_table(watch->evidence->scenario, name);
}

/* The Regions that must hold this table of a status before all have settled. */
static inline uint64_t watch_members(const struct watch *watch, const struct status_table *shown)
{
    const struct replica_table *table = replica_history_find(&watch->replicas, shown->id);
    return table != NULL && table->counted
               ? replica_history_members(&watch->replicas, table, UINT64_MAX)
               : 0;
}

/* watch_risk.c. NULL: the cluster shares no memory with its Regions. */
struct watch_risk *watch_risk_new(struct watch *watch);
void watch_risk_free(struct watch_risk *risk);

/* watch_unheard.c. Returns the direct writes that the Region's last process did not report, and
 * that its new one has on its disk. Called for each answer. */
uint64_t watch_take_unheard(struct watched *region);
uint64_t watch_read_direct(const struct region_process *region);

#endif
