/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CONTROL_MONITOR_LIVE_REPORT_H
#define CONTROL_MONITOR_LIVE_REPORT_H

/* Judges a cluster while it runs, in `up` and in a program's `chaos run`. A live report serves
 * /v1/live-report and /v1/lost, and tells what each loss of a disk has cost. For each of these it
 * collects fresh evidence and gives it to the judge of chaos runs, on a worker thread. It also
 * serves /v1/journal, /v1/item and /v1/operations. */

#include "chaos/control/control.h"
#include "chaos/control/monitor/watch.h"
#include "chaos/front_door/door.h"
#include "chaos/history/operations/operation_inbox.h"

enum { ITEM_WRITES_DEFAULT = 50, ITEM_WRITES_MAX = 1000 }; /* that /v1/item lists */

struct live_report;

struct live_report_config {
    struct control *control;
    struct door *door;
    struct watch *watch; /* NULL only with a refusal */
    /* The faults, samples and losses so far. That of `up` is `rolling`.
     * Its scenario's texts must last until the loop has ended. */
    struct evidence *record;
    const char *refusal;                /* why this cluster can't be judged; NULL: it can */
    struct operation_inbox *operations; /* of /v1/operations; NULL in a run */
};

/* Becomes the control API's monitor. */
struct live_report *live_report_new(const struct live_report_config *config);
/* From now on config.refusal is this static text, also for the jobs that wait. */
void live_report_give_up(struct live_report *report, const char *refusal);
/* Refuses the requests that wait. Free the watch in the same round of the loop. Takes NULL. */
void live_report_close(struct live_report *report);

/* Counts the writes that this loss has taken, and tells them as events. */
void live_report_tell_loss(struct live_report *report, const struct evidence_loss *loss);
bool live_report_is_telling(const struct live_report *report);
/* The record or the replica history is no longer whole before this time. */
void live_report_forget(struct live_report *report, uint64_t before_ns);

#endif
