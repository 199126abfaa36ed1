/* SPDX-License-Identifier: Apache-2.0 */
#ifndef HISTORY_EVIDENCE_GAPS_H
#define HISTORY_EVIDENCE_GAPS_H

/* A gap is a part of the evidence that is known to be absent. */

#include "conflict/base/arena.h"
#include "conflict/base/array.h"

enum gap_kind {
    GAP_CUT_SHORT,         /* a failure of the run stopped the load before the phases were over */
    GAP_KEYS_UNSAVED,      /* an earlier release saved such a run without its tables' key names */
    GAP_JOURNAL,           /* rows are missing, or were too many to judge */
    GAP_FORGOTTEN,         /* the cluster no longer remembers the start of the span */
    GAP_FAILURE_KEYLESS,   /* a failed write lacks its keys, so its retry cannot be found */
    GAP_BODIES_UNREAD,     /* the same for requests that the front door refused unread */
    GAP_CALLS_UNSEEN,      /* calls to DAX may have failed without a row */
    GAP_FAULTS_UNSEEN,     /* there were more faults than the evidence holds */
    GAP_OPERATIONS_UNREAD, /* some lines of the program's file of operations */
    GAP_RATE_MISSED, /* Tidemark was overloaded, and so may have delayed the users' requests */

    GAP_OWN_PORT,        /* a stopped Region had clients whose failures the journal lacks */
    GAP_NOT_CONNECTED,   /* calls may have failed at an endpoint that was unreachable */
    GAP_PROXY_FAULT,     /* a user's proxy may have kept requests from the cluster */
    GAP_PROXY_DELAY,     /* it delayed them by up to `count` nanoseconds */
    GAP_STOPS_MISSED,    /* all stops were faults on requests, and hit none */
    GAP_REGION_BYPASSED, /* an instance of the service did not use its own, faulty Region */

    GAP_TABLE_UNREADABLE, /* it lacks its KMS key, and may have the only copy of a write */
    GAP_TABLE_UNTRACED,   /* it was never made, or it ended in a way that cannot be counted */
    GAP_TABLE_EMPTIED,    /* it was lost with items whose writes are not known */
    GAP_SELF_REFUSED,     /* missing writes that only a failed condition has confirmed */
    GAP_LOSS_CUT_OFF,     /* a loss within the span may have taken writes from before it */
    GAP_STORE_GONE,       /* since the last start, and its log numbers were not saved */
    GAP_REPLICA_UNHEARD,  /* it has not answered since the start; `text` is its Region */

    /* Direct writes went to a Region's own port. Earlier ones precede this `tidemark up`. */
    GAP_DIRECT_MISSING,     /* no serving Region is known to have them */
    GAP_DIRECT_UNSETTLED,   /* they may have met a conflict, or may yet */
    GAP_DIRECT_UNTIMED,     /* the journal does not have their times */
    GAP_EARLIER_MISSING,    /* as for direct ones */
    GAP_EARLIER_UNSETTLED,  /* likewise */
    GAP_WRITES_UNEXPLAINED, /* a Region has numbered more writes than anything accounts for */

    GAP_HOME_COUNTS,      /* some Regions did not report their strays */
    GAP_REGION_UNKNOWN,   /* writes were sent to a Region that the cluster lacks */
    GAP_CLOCK_SET_BACK,   /* the counts cannot be put in order with an outage or a move */
    GAP_TRIGGER_LEFT_OUT, /* a template's trigger was not made */
    GAP_STREAM_UNREAD,    /* some changes were not compared with those that were handled */
    GAP_STALE_UNMARKED,   /* with three copies, a copy that is behind marks no read as stale */
    GAP_KIND_COUNT
};

struct gap {
    enum gap_kind kind;
    const char *table; /* NULL: any */
    uint64_t regions;  /* bits; 0: any */
    uint64_t count;    /* of the requests or writes in it; 0: not known */
    const char *text;  /* its cause, for the report; may be NULL */
};

struct gaps {
    struct gap *at;
    uint32_t count, cap;
};

static inline void gaps_add(struct gaps *gaps, struct arena *arena, struct gap gap)
{
    *arena_add(arena, gaps->at, gaps->count, gaps->cap) = gap;
}

#endif
