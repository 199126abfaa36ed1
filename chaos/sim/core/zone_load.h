/* SPDX-License-Identifier: Apache-2.0 */
#ifndef SIM_CORE_ZONE_LOAD_H
#define SIM_CORE_ZONE_LOAD_H

/* In one run of fifteen, zones and metadata stop and start amid the other faults, and the world's
 * own checks must still hold. Each Region also gets a small provisioned table, which is probed with
 * bursts of reads. The probes check leases and quorums, and the table's rate if the run declares
 * capacity. All of it draws from a generator of its own. */

#include "chaos/sim/core/cluster.h"

/* Before the first start, and after the configuration and the readers are drawn. */
void zone_load_init(struct sim_cluster *cluster, uint64_t seed);
/* If the run has the load, it goes on until then. Afterwards all parts run. */
void zone_load_start(struct sim_cluster *cluster, uint64_t until_ns);

/* The worlds' checkers expect one table, and pass over the probed one with these two. Its number on
 * a disk; 0: it is not there. */
uint32_t zone_load_find_probed(struct store *store);
/* As sim_store_rows, without those of the probed table. The tag's keys begin with a table. */
struct store_rows zone_load_other_rows(struct store *store, enum keyspace_tag tag);

/* ---- For the cluster ---- */

void zone_load_free(struct zone_load *load);
void zone_load_run(struct sim_cluster *cluster, const struct sim_event *event);
/* At each step of a core, because its buckets fill whenever its wall clock moves forward. */
void zone_load_see_clock(struct zone_load *load, uint32_t node, uint64_t wall_ms);
/* False: the answer is another client's. */
bool zone_load_answered(struct sim_cluster *cluster, uint32_t node, uint64_t token,
                        const struct op *op);

#endif
