/* SPDX-License-Identifier: Apache-2.0 */
#ifndef LIVE_MONITOR_REVIEW_INTERNAL_H
#define LIVE_MONITOR_REVIEW_INTERNAL_H

/* review.c leads jobs through their stages, review_api.c makes jobs of requests, review_outcome.c
 * makes a job's outcome, and review_answer.c puts the judged outcome into words. */

#include "chaos/live/monitor/review.h"

#define REVIEW_MS_NS UINT64_C(1000000)
#define REVIEW_SHORTENED                                                                           \
    "the cluster has forgotten its oldest faults or tables, so the count begins later than was "   \
    "asked for"

enum {
    REVIEW_WAITING_MAX = 64,  /* requests; more are refused */
    REVIEW_LOSSES_MAX = 256,  /* that wait to be counted; more are told without a count */
    REVIEW_LOST_MAX = 100000, /* entries of /v1/lost */
    REVIEW_LOST_BYTES_MAX = 32 << 20,
    REVIEW_BODIES_BYTES_MAX = 32 << 20 /* of requests under way; further ones name no item */
};

enum review_kind { REVIEW_HTML, REVIEW_JSON, REVIEW_BOTH, REVIEW_LOST, REVIEW_LOSSES };

struct review_job {
    struct list link;
    enum review_kind kind;
    struct exchange *exchange;      /* NULL for REVIEW_LOSSES */
    uint64_t since_ns;              /* 0: from the start */
    char table[TABLE_NAME_MAX + 1]; /* empty: all */
    uint64_t from;                  /* the bit of the only Region whose writes count; 0: all */
    struct outcome_loss losses[REVIEW_LOSSES_MAX];
    uint32_t loss_count;
    /* The requests that hung at the front door when the Regions were asked, and later those under
     * way when the items had been read. These are entries of a block (chaos/journal/block.h). */
    struct buf unanswered;

    /* While the job is judged, the worker thread owns the members from here on. */
    struct scenario scenario;
    struct outcome outcome;
    struct intake *intake; /* NULL: the journal has not been read yet */
    struct look *look;     /* NULL: no item is to be read, or they all have been */
    const char *lack;      /* why the journal lacks rows although it shows no gap; or NULL */
    bool shortened;        /* the outcome begins later than was asked for */
    bool unsettled;        /* a survivor may yet get writes of a lost Region */
    struct buf answer;     /* for REVIEW_LOSSES: one C string for each loss */
};

/* Takes the job, and answers its exchange. */
void review_enqueue(struct review *review, struct review_job *job);
const struct review_config *review_config(const struct review *review);

/* Why a review that is closed, or about to be, refuses its requests. */
const char *review_end_reason(const struct cluster *cluster);

/* review_settle.c: whether the Regions' answers to a question of asked_ns are final. `inherited` is
 * kept from one call to the next, and begins as UINT64_MAX. */
bool review_is_settled(const struct review_config *config, uint64_t asked_ns, uint64_t *inherited);

/* The control API's hook. */
bool review_api(void *context, struct control_request *request);

/* Fills scenario and outcome, but for the ledger and the journal. */
void review_outcome(const struct review_config *config, uint64_t whole_ns, uint64_t ended_ns,
                    struct review_job *job);
void review_answer(struct review_job *job);

#endif
