/* SPDX-License-Identifier: Apache-2.0 */
#ifndef SIM_COPIES_COPIES_WORLD_H
#define SIM_COPIES_COPIES_WORLD_H

/* The world `copies`: region/copies/ on four stores in memory, with one writer. A model has the
 * rows after each group. A task changes its store some time before its result arrives, as on a
 * thread. */

#include "chaos/sim/core/replay.h"
#include "region/copies/copies.h"

enum { MODEL_KEYS = 24 };

struct model_rows {
    uint64_t values[MODEL_KEYS]; /* 0: there is no row */
};

struct member_disk {
    struct store outer, *inner; /* `outer` has the faults */
    struct rng *rng;
    uint32_t full, slow, failing, stopped; /* how many such faults hold */
    bool damaged;                          /* reads fail until it is erased */
    bool changed;                          /* a row differs from the model on purpose */
    struct member_task *task;
    struct member_position position; /* as stored */
};

struct copies_world {
    struct sim sim;
    const struct sim_replay *replay;
    struct sim_verdict *verdict;
    struct copies_config config;
    struct copies *copies; /* NULL: the process is down */
    uint64_t life;         /* counts its ends */
    bool serving, writing;
    bool struck; /* a disk has failed a call in this life */
    uint64_t timer_ns, task_ns_max, think_ns_max;
    struct member_disk disks[COPIES_MEMBERS];

    struct model_rows *model; /* by the number of the group; the last may be under way */
    uint32_t model_count, model_cap;
    uint64_t acknowledged, seen; /* the newest groups that a writer, and a reader, know of */
    uint64_t archived;           /* the newest that the archive has ever had */
    uint64_t operations, operations_max;
    uint32_t spared_key; /* the writer leaves it alone; MODEL_KEYS: none */
};

/* copies_disk.c */
void member_disk_init(struct member_disk *disk, struct rng *rng);
void member_disk_perform(struct member_disk *disk);
void model_row_write(struct buf *batch, uint32_t key, uint64_t value);

/* copies_oracle.c */
void copies_world_require(struct copies_world *world, bool holds, const char *violation);
/* After a member's task has changed its store. */
void copies_oracle_task(struct copies_world *world, uint32_t member, struct member_position before);
/* After each event, while the process serves. */
void copies_oracle_reads(struct copies_world *world);

#endif
