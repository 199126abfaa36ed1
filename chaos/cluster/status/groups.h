/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CLUSTER_STATUS_GROUPS_H
#define CLUSTER_STATUS_GROUPS_H

/* Compares what the Regions report of the consensus groups of strong tables: who leads, and whether
 * all members have caught up. It also writes the evidence on leaders. A real cluster's reports come
 * from /tidemark/status, and a simulated cluster's straight from its cores. */

#include "chaos/cluster/status/status.h"
#include "chaos/history/evidence/evidence.h"

struct groups_member {
    const struct region_status *status; /* only `groups` is read; NULL: it has not reported */
    uint16_t id;
    bool witness;
    bool runs; /* implies a status. A paused Region does not run, but may still count as leader */
};

struct groups {
    const struct scenario *scenario; /* says which tables count */
    struct groups_member members[SCENARIO_REGIONS_MAX];
    uint32_t count;
};

/* Whether all Regions run, and every member of every group serves and has applied all entries. */
bool groups_caught_up(const struct groups *groups);
/* Whether every group has exactly one leader that runs and serves. */
bool groups_led(const struct groups *groups);
/* How many groups of the table the member leads; NULL: of all tables. */
uint32_t groups_count_led(const struct groups_member *member, const char *table);
/* The Regions that lead any group, a bit for each index. */
uint64_t groups_leader_set(const struct groups *groups);
/* The Region that leads most groups of the table, or of all (NULL); else SCENARIO_REGION_NONE. */
uint8_t groups_leader_of(const struct groups *groups, const char *table);

/* Adds an event for each leader that is not in *noted_set, and updates that set. */
void groups_note_leaders(const struct groups *groups, uint64_t now_ns, uint64_t *noted_set,
                         struct evidence *evidence);
/* Adds the times without a leader that one Region has ended after *noted_ns, and updates that. */
void groups_note_gaps(const struct region_status *status, uint64_t *noted_ns,
                      struct evidence *evidence);
/* Adds a gap up to evidence->ended_ns for each group in which no running member knows a leader. */
void groups_note_open_gaps(const struct groups *groups, struct evidence *evidence);

#endif
