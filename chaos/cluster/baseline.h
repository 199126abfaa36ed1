/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CLUSTER_BASELINE_H
#define CLUSTER_BASELINE_H

/* The data that `tidemark reset` brings a cluster back to (see README.md).
 *
 * Taking a baseline freezes all Regions and copies their files, so the copy is what a kill of all
 * Regions at one instant would leave. A reset kills the Regions, puts the files back, clears what
 * the harness remembers and starts the Regions again. New processes keep no state that a reset
 * could overlook. Rows in PostgreSQL are copied and put back on their server (baseline_rows.h).
 *
 * Takes, resets, pushes and pops are carried out one at a time, in the order of the calls. */

#include "chaos/cluster/cluster.h"

enum baseline_job { BASELINE_TAKE, BASELINE_RESTORE, BASELINE_PUSH, BASELINE_POP };

struct baseline_wait { /* the caller's, until done */
    struct list link;
    enum baseline_job job; /* set by the call */
    /* A reset goes to the pushed baseline, and drops one that was taken since. It fails if none is
     * pushed. */
    bool to_pushed;
    /* A take is done once its instant is fixed, although servers may still be copying rows. A
     * failure after that goes to the log. */
    bool early;
    /* Comes exactly once, possibly from within the call. `error` is NULL on success. */
    void (*done)(struct baseline_wait *wait, const char *error);
};

/* The present data becomes the baseline. Writes that have not been replicated yet are part of it,
 * and are replicated again after each reset. After an error the former baseline stays, unless a
 * server had begun to replace its copy. Then resets are refused until a take succeeds. */
void baseline_take(struct cluster *cluster, struct baseline_wait *wait);
/* Done when every Region serves again. */
void baseline_restore(struct cluster *cluster, struct baseline_wait *wait);

/* Takes a baseline for the time until baseline_pop, and leaves the cluster's own as it is. A second
 * push replaces the first. A take meanwhile replaces neither: it is in force until the next push,
 * pop or reset with `to_pushed`. Fails with `--baseline off`, and for rows in PostgreSQL. */
void baseline_push(struct cluster *cluster, struct baseline_wait *wait);
/* Puts the cluster's own baseline back in force, and changes no data. */
void baseline_pop(struct cluster *cluster);

/* ---- For the owner of the cluster. Without baseline_open, as in a chaos run, all fail. ---- */

/* The stages of a reset, for the parts that the cluster does not own. */
struct baseline_events {
    void (*began)(void *context);    /* the Regions are being killed: end the work under way */
    void (*restored)(void *context); /* the cluster is as new, and its Regions start next */
    void (*ended)(void *context);    /* after `began`, whatever the outcome; see baseline_finish */
    void (*broken)(void *context);   /* only some files are back: the cluster must stop */
    void *context;
};

void baseline_open(struct cluster *cluster, const struct baseline_events *events);
/* To be called after `ended`, at once or when the owner's parts serve again. Only then is the
 * reset done. `failure` may be NULL. */
void baseline_finish(struct cluster *cluster, const char *failure);
/* To be called whenever cluster->changed is. */
void baseline_notice_change(struct cluster *cluster);
/* After cluster_stop: fails all waits. */
void baseline_stop(struct cluster *cluster);
/* Removes the baseline's files, unless the next start needs them to finish a reset. */
void baseline_close(struct cluster *cluster);

#endif
