/* SPDX-License-Identifier: Apache-2.0 */
#ifndef LIVE_MONITOR_CHRONICLE_FAULTS_H
#define LIVE_MONITOR_CHRONICLE_FAULTS_H

/* The faults of `tidemark up`. They are read from the cluster's state after each event, so it does
 * not matter which command begins or ends one: /reset ends a cut just as `link heal` does. */

#include "chaos/judge/outcome.h"
#include "chaos/live/cluster/cluster.h"

struct chronicle_faults {
    const struct cluster *cluster;
    struct outcome *record; /* the texts of its faults are ours, and not in its arena */
    uint64_t begun_count;
    uint64_t forgotten_ns; /* the latest end of a fault that had to make room */
    /* The delays of the configuration are no faults. By the link's place in the cluster. */
    uint64_t usual_delay_ms[SCENARIO_REGIONS_MAX * SCENARIO_REGIONS_MAX];
    uint32_t link_count;
};

void chronicle_faults_init(struct chronicle_faults *faults, const struct cluster *cluster,
                           struct outcome *record);
/* The cluster has got further links. Their present delays are the usual ones. */
void chronicle_faults_add_links(struct chronicle_faults *faults);
void chronicle_faults_deinit(struct chronicle_faults *faults);
/* Begins and ends faults in the record, as of this event. */
void chronicle_faults_update(struct chronicle_faults *faults, const struct cluster_event *event);

#endif
