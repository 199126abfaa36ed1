/* SPDX-License-Identifier: Apache-2.0 */
#ifndef LIVE_MONITOR_RECORDER_FAULTS_H
#define LIVE_MONITOR_RECORDER_FAULTS_H

/* The faults of `tidemark up`. They are read from the cluster's state after each event, so it does
 * not matter which command begins or ends one: /reset ends a cut just as `link heal` does. Those
 * of `tidemark fault` are noted by their ids, and the state that they cause is left out. */

#include "chaos/inject/inject.h"
#include "chaos/judge/outcome.h"
#include "chaos/live/cluster/cluster.h"
#include "chaos/live/control/control.h"
#include "chaos/live/monitor/watch.h"

struct recorder_faults {
    const struct cluster *cluster;
    struct outcome *record;      /* the texts of its faults are ours, and not in its arena */
    const struct inject *inject; /* of `tidemark fault` */
    uint64_t begun_count;
    uint64_t forgotten_ns; /* the latest end of a fault that had to make room */
    /* The delays of the configuration are no faults. By the link's index in the cluster. */
    uint64_t usual_delay_ms[SCENARIO_REGIONS_MAX * SCENARIO_REGIONS_MAX];
    uint32_t link_count;
};

void recorder_faults_init(struct recorder_faults *faults, const struct cluster *cluster,
                          struct outcome *record);
/* The cluster has got further links. Their present delays are the usual ones. */
void recorder_faults_add_links(struct recorder_faults *faults);
void recorder_faults_deinit(struct recorder_faults *faults);
/* Begins and ends faults in the record, as of this event. */
void recorder_faults_update(struct recorder_faults *faults, const struct cluster_event *event);
/* The same for tables' KMS keys alone. A fault that is new has not begun before `since_ns`. */
void recorder_faults_update_keys(struct recorder_faults *faults, uint64_t since_ns,
                                 uint64_t now_ns);
/* Notes a fault of `tidemark fault`, and copies its texts. */
void recorder_faults_begin(struct recorder_faults *faults, struct outcome_fault fault);
/* `refused`: it turned out that the fault did not happen. `missed`: no effect was seen, which
 * counts only for the faults of a table. */
void recorder_faults_end(struct recorder_faults *faults, const char *id, bool refused, bool missed);
/* The evidence of a stop that still lasts is its effect so far. The caller frees the text. */
char *recorder_faults_copy_evidence(const struct cluster *cluster,
                                    const struct outcome_fault *fault);

/* fault_api.c serves /v1/faults for `tidemark up`. The reader of scenarios checks each fault and
 * chaos/inject carries it out, so it has no code for any one verb. */
struct fault_api *fault_api_open(struct control *control, struct door *door, struct watch *watch,
                                 struct recorder_faults *recorder);
/* Ends all faults without starting a Region, and answers the requests that wait. */
void fault_api_close(struct fault_api *api);

#endif
