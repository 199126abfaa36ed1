/* SPDX-License-Identifier: Apache-2.0 */
#ifndef INJECT_INJECT_H
#define INJECT_INJECT_H

/* Faults on a live cluster: each verb of a scenario begun, watched for its effect, and undone. What
 * is to be undone is also written to a file, so that the next run of the harness can clean up what
 * a crash of this one has left (stopped processes, a full disk's filler). heal-all undoes
 * everything, any number of times.
 *
 * A fault proves itself: connections that a cut has reset, bytes that a black hole holds, calls of
 * the disk that failed, an offset read back from the Region. One that shows nothing by its end is
 * `ineffective`, and fails the run. */

#include <stdbool.h>
#include <stdint.h>

#include "chaos/judge/outcome.h"
#include "chaos/live/cluster/cluster.h"
#include "chaos/live/door/door.h"
#include "chaos/postgresql/stores.h"
#include "chaos/scenario/scenario.h"
#include "net/loop.h"

struct inject;

struct inject_config {
    struct loop *loop;
    struct door *door;              /* NULL: the cluster has none */
    struct cluster *cluster;        /* it has the scenario's Regions, in their order */
    const struct pg_stores *stores; /* NULL: all Regions use LevelDB */
    const struct scenario *scenario;
    struct outcome *outcome; /* faults and events go there */
    const char *undo;        /* path of the file with what is to be undone */
    uint64_t seed;
    uint64_t (*leaders)(void *context); /* bits: Regions that lead a group now */
    uint8_t (*leader_of)(void *context, const char *table); /* NULL: of most groups */
    /* Only for `tidemark up`, whose links keep their shapes and whose Regions may grow in number.
     * It is called after each tick. */
    void (*ticked)(void *context);
    void *context;
};

/* The parts of a cluster that both faults and the commands of the control API change. */
enum inject_part {
    INJECT_LINK = 1 << 0,
    INJECT_KILL = 1 << 1,
    INJECT_PAUSE = 1 << 2,
    INJECT_CLOCK = 1 << 3,
    INJECT_SETTINGS = 1 << 4,
    INJECT_CLIENTS = 1 << 5, /* no obstacle: a Region keeps the rules of `tidemark api` apart */
    INJECT_ZONES = 1 << 6,   /* and metadata */
    INJECT_PROCESS = INJECT_KILL | INJECT_PAUSE
};

/* Between cluster_init and cluster_start: gives links the shapes that the scenario says, and, if
 * the scenario has faults of the disk, each Region the shim (chaos/shim/) that they need. */
struct inject *inject_new(const struct inject_config *config);
/* Ends what holds, without waiting. Before cluster_deinit; the processes may have ended before. */
void inject_free(struct inject *inject);
/* Begins one; it ends by itself after for_ns. Whatever happens is in outcome->faults. */
void inject_begin(struct inject *inject, const struct scenario_fault *fault);
/* The same, with the caller's record and an arena for its texts. All three must last until the
 * record's to_ns is set. */
void inject_begin_with(struct inject *inject, const struct scenario_fault *spec,
                       struct outcome_fault *record, struct arena *arena);
/* Whether the fault lasts, and has reached all its Regions that run. */
bool inject_holds(const struct inject *inject, const char *id);
/* The id of a fault that has one of these parts of the Region or, with `to`, of its link to that
 * one. A fault has its parts until they are restored. NULL: none has. */
const char *inject_holder(const struct inject *inject, unsigned parts,
                          const struct region_process *region, const struct region_process *to);
/* A command has acted on these parts during a run. Ends each fault of which it has left nothing,
 * and notes each that it has met. */
void inject_meet_command(struct inject *inject, unsigned parts, const struct region_process *region,
                         const struct region_process *to, const char *command);
/* The calls that a fault of the verb `request` has struck so far; 0 once it is over. */
uint64_t inject_struck_calls(const struct inject *inject, const char *id);
void inject_undo(struct inject *inject, const char *id);
/* Ends all, also what somebody else has done to links and Regions by the control API, which is then
 * noted as an event. done once nothing holds any more and every Region that should run does, or the
 * timeout is over.
 */
void inject_heal(struct inject *inject, uint64_t timeout_ns,
                 void (*done)(void *context, bool good, const char *error), void *context);
/* Its process serves: before that is noted as an event. Notes in the outcome what the Region has
 * lost, if it came back with less than it had. */
void inject_serves(struct inject *inject, uint8_t region);
/* The manager of the Region's PostgreSQL servers has carried out an order. */
void inject_hear_store(struct inject *inject, uint8_t region, const struct pg_report *report);
/* How many hold, those included that somebody else has brought about by the control API. */
uint32_t inject_active(struct inject *inject);
/* Those of them that have the verb `request`, and so do nothing once the program has ended. */
uint32_t inject_active_requests(const struct inject *inject);

#endif
