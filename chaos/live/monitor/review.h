/* SPDX-License-Identifier: Apache-2.0 */
#ifndef LIVE_MONITOR_REVIEW_H
#define LIVE_MONITOR_REVIEW_H

/* Judges a cluster while it runs, in `up` and in a program's `chaos run`. A review serves
 * /v1/live-report and /v1/lost, and tells what each loss of a disk has cost. For each of these it
 * makes a fresh outcome and gives it to the judge of chaos runs, on a worker thread. */

#include "chaos/live/control/control.h"
#include "chaos/live/door/door.h"
#include "chaos/live/monitor/watch.h"

struct review;

struct review_config {
    struct control *control;
    struct door *door;
    struct watch *watch; /* NULL only with a refusal */
    /* The faults, samples and losses so far. That of `up` is `ongoing`.
     * Its scenario's texts must last until the loop has ended. */
    struct outcome *record;
    const char *refusal; /* why this cluster can't be judged; NULL: it can */
};

/* Becomes the control API's hook. */
struct review *review_new(const struct review_config *config);
/* From now on config.refusal is this static text, also for the jobs that wait. */
void review_give_up(struct review *review, const char *refusal);
/* Refuses the requests that wait. Free the watch in the same round of the loop. Takes NULL. */
void review_close(struct review *review);

/* Counts the writes that this loss has taken, and tells them as events. */
void review_tell_loss(struct review *review, const struct outcome_loss *loss);
bool review_is_telling(const struct review *review);
/* The record or the census is no longer whole before this time. */
void review_forget(struct review *review, uint64_t before_ns);

#endif
