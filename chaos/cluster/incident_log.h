/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CLUSTER_INCIDENT_LOG_H
#define CLUSTER_INCIDENT_LOG_H

/* Records the incidents of a running cluster (incident.h), for live reports and runs. */

#include "chaos/history/incident.h"

struct cluster;
struct region_process;

struct incident_log { /* all zero: empty */
    struct incidents list;
    uint64_t began_ns, polled_ns; /* of the first and the last poll */
    int64_t clock_offset_ns;      /* the wall clock less the monotonic one, at the last step */
};

/* Looks for a step of the clock, and for requests at the Regions' own ports. */
void incident_log_poll(struct cluster *cluster);
/* Notes a stall if the timer that has just fired was due over a second ago. */
void incident_log_check_timer(struct cluster *cluster, uint64_t due_ns);
/* Notes the state of the users' proxies that lead to a Region, or to one of these two ports. */
void incident_log_check_proxies(struct cluster *cluster, uint16_t door_port,
                                uint16_t balancer_port);
/* Notes whether connecting to the Region's endpoint fails from now on. */
void incident_log_set_unreachable(const struct region_process *region, bool unreachable);
/* Polls, and adds the incidents from since_ns on to `to`. */
void incident_log_copy(struct cluster *cluster, uint64_t since_ns, struct incidents *to);
/* Converts a time of day to monotonic time, across the steps of the clock. */
uint64_t incident_log_moment(struct cluster *cluster, uint64_t wall_ms);
/* Forgets all incidents so far. */
void incident_log_clear(struct cluster *cluster);

#endif
