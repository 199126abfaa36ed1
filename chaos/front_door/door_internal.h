/* SPDX-License-Identifier: Apache-2.0 */
#ifndef FRONT_DOOR_DOOR_INTERNAL_H
#define FRONT_DOOR_DOOR_INTERNAL_H

/* Holds what the files of the front door share. door.c carries requests and answers. While a run is
 * traced or a rule is set, each of the program's requests also has a struct door_try, and
 * door_faults.c leads it through these stages:
 *
 *   PREPARING -> LAGGING -> BEFORE -> [LATE] -> AT_REGION -> DELIVERING -> AFTER -> OVERTAKING
 *   -> [CRASHED] -> the client
 *
 * A try can wait in each stage. It can end in each too, because its client may leave. */

#include "chaos/base/os/backlog.h"
#include "chaos/cluster/crossing.h"
#include "chaos/front_door/door_crossing.h"
#include "chaos/front_door/door_degrade.h"
#include "chaos/front_door/door_endpoint.h"
#include "chaos/front_door/door_faults.h"
#include "chaos/front_door/door_guest.h"
#include "chaos/front_door/door_observer.h"
#include "chaos/front_door/door_route.h"
#include "chaos/front_door/door_trace.h"
#include "chaos/front_door/door_writes.h"

enum { DOOR_LATE_MAX = 256 }; /* late writes that wait; further writes are not struck */

enum door_stage {
    DOOR_PREPARING,  /* until the Regions keep notes for stale reads */
    DOOR_LAGGING,    /* until the logs lag, if its write is to be late */
    DOOR_BEFORE,     /* a Region may be lost first */
    DOOR_LATE,       /* a late write, until another call writes its item */
    DOOR_AT_REGION,  /* door.c has it */
    DOOR_DELIVERING, /* until its writes that are not late have passed the lagging logs */
    DOOR_AFTER,      /* until the replicas have its writes */
    DOOR_OVERTAKING, /* until the late writes of its items have arrived */
    DOOR_CRASHED,    /* until the program is dead */
    DOOR_OVER        /* door.c has its response */
};

/* One request of the program, also of the control plane, and also while the run is paused. */
struct door_try {
    struct list link; /* free for the one that lets it wait; removed when the try ends */
    struct door_call *call;
    enum door_stage stage;
    struct trace_try seen; /* what it asks for, its call in the trace, and the Region's tail */

    /* The fault that is to strike it; REQUEST_FAULT_COUNT: none. It comes from a step of the story
     * or from a rule. Both are NULL once that story or rule has ended. */
    enum request_fault fault;
    const struct story_step *step;
    struct door_rule *rule;
    uint64_t counted_by; /* one bit for each index of door_faults.rules */

    struct delivery *delivery; /* of door_lag.c, or NULL */
    bool delivered; /* its writes to eventual tables have arrived, or are late on purpose */

    bool late;                  /* the door has closed its connection, and has kept the request */
    struct door_try *overtaker; /* of a late write: the try that waits for it */
    uint32_t overtaken;         /* the late writes that this try waits for */
    struct loop_task resume;    /* when they have ended */
};

/* The index of the part of a torn transaction that replicates, or of the overtaken item. */
static inline uint32_t door_try_part(const struct door_try *attempt)
{
    return attempt->step != NULL && attempt->step->variant > 0 ? attempt->step->variant - 1 : 0;
}

struct door_faults {
    bool active; /* there is a run or a rule */
    bool in_run, paused, healed;
    struct door_run run;
    struct door_trace trace;
    struct door_writes writes;
    struct door_rule *rules[DOOR_RULES_MAX]; /* NULL: a free place */
    struct list preparing;                   /* struct door_try in the stage PREPARING */
    struct list late;                        /* struct door_try in the stage LATE */
    uint32_t late_count;                     /* in any stage */
};

struct degrade_rules {
    struct degrade_rule *at;
    uint32_t count;
};

struct door {
    struct door_route route;
    struct door_recorder recorder;
    struct server *server;
    char handshake_failure[160]; /* the first; empty: there was none */
    struct list calls;
    struct backlog backlog;  /* requests that came during a reset */
    struct faults *blocks;   /* by the index of the Region */
    struct list half_closed; /* calls whose clients have closed their sending side, oldest first */
    uint32_t call_count, held_count, awaiting_count, half_closed_count;
    uint64_t held_bytes;          /* of responses */
    char word[DOOR_WORD_LEN + 2]; /* with its digits; no NUL */
    struct http_header *headers;  /* scratch of one call */
    uint32_t header_cap;
    struct loop_spin request_spin, answer_spin;
    struct loop_task shares; /* drops the stalled requests that exceed their share */
    struct door_faults faults;
    struct degrade_rules degrade[CLUSTER_MAX];
    struct door_regions *regions;
    struct door_lag *lag;
    door_observer *observer;
    bool observes_data;
    door_interceptor *interceptor;
    void *interceptor_context;
    struct door_calls calls_between[CLUSTER_MAX][CLUSTER_MAX]; /* by the Regions' indexes */
};

struct door_call {
    struct list link;
    struct door *door;
    struct exchange *exchange;
    struct region_process *region;
    bool assumed;        /* the request named no Region */
    bool held;           /* by a fault, or as a paused hit: its response, or else its request */
    bool awaits_arrival; /* its Region was started on demand, and does not serve yet */
    bool awaits_turn;    /* its response is behind another on a pipelined connection */
    bool disconnected;   /* by the door; the call goes on without its client */
    struct cluster_wait arrival;
    struct mux_request *stream; /* one of these two while the Region's response is awaited */
    struct client_request *pooled;
    struct list half_closed; /* in the door's list, or empty */
    struct held_response *response;
    struct degraded_call *degraded; /* NULL: no rule of door_degrade.h has hit it */
    struct crossing *crossing;      /* NULL unless it comes from another Region */
    struct door_calls *calls;       /* that count it; NULL unless it comes from an instance */
    struct door_record record;
    struct door_try *attempt; /* NULL unless faults.active when it came */
    enum op_strike strike;    /* to ask the Region for */
};

struct held_response {
    struct http_answer http;
    struct arena arena;
};

/* ---- door.c. The call may have ended when one of these returns. ---- */

/* Passes the request on, unless its Region is dead or client.block keeps it back. */
void door_call_admit(struct door_call *call);
/* Gives call->answer to the client, unless client.block keeps it back. */
void door_call_give(struct door_call *call);
/* Closes the client's connection. */
void door_call_drop(struct door_call *call);

/* ---- door_forward.c ---- */

/* Sends the request to its Region, once. `done` comes later, and must clear `stream` and `pooled`.
 */
void door_forward(struct door_call *call,
                  void (*done)(void *call, const struct http_answer *response));
/* The Region may have seen the request, and has not answered. */
bool door_forward_is_sent(const struct door_call *call);
/* It is sent, or about to be, or in a short line before a paused Region. */
bool door_forward_is_under_way(const struct door_call *call);
void door_forward_cancel(struct door_call *call);
/* Answers the exchange. */
void door_forward_response(struct door_call *call, const struct http_answer *response,
                           struct bytes body);
/* Sends only the head of the response. The exchange can then only be aborted. */
void door_forward_head(struct door_call *call, const struct http_answer *response);

/* ---- door_degrade.c ---- */

/* Drops the delayed and stalled responses of a Region that has died. */
void door_degrade_drop_responses(struct door *door, const struct region_process *region);
/* Makes the call get this error. `applied`: it still goes to its Region. */
void door_degrade_fail(struct door_call *call, enum api_error error, bool applied);
/* Sets call->degraded if a rule hits the call. The functions below are only for such a call. */
void door_degrade_draw(struct door_call *call);
enum faults_verdict door_degrade_request(const struct door_call *call);
/* Whether it gets its error without being carried out. */
bool door_degrade_skips_region(const struct door_call *call);
/* May start the delay, which ends in door_call_give, or send the head of a stalled response. */
enum faults_verdict door_degrade_response(struct door_call *call,
                                          const struct http_answer *response);
bool door_degrade_has_stalled(const struct door_call *call);
/* The error that replaces its response, or API_OK. */
enum api_error door_degrade_error(const struct door_call *call);
void door_degrade_send_error(struct door_call *call);
void door_degrade_end(struct door_call *call);

/* ---- door_endpoint.c ---- */

/* False: error says why. door_endpoints_close must follow either way. */
[[nodiscard]] bool door_endpoints_open(struct door *door, struct buf *error);
void door_endpoints_close(struct door *door);
/* The part of door_visit_under_way for the connects that hang. */
void door_endpoints_visit(const struct door *door, uint64_t now_ns,
                          void (*visit)(void *context, const struct journal_row *row),
                          void *context);
/* The rules for the Region's clients have changed. */
void door_endpoints_update(struct door *door, const struct region_process *region);

/* ---- door_crossing.c ---- */

/* Counts the call of an instance, and sets call->crossing if it comes from another Region. */
void door_crossing_begin(struct door_call *call);
/* Returns what the link does now to the request or the response. It ends its own holds. */
enum faults_verdict door_crossing_meet(struct door_call *call, bool response);

/* ---- door_share.c ---- */

void door_share_init(struct door *door);
/* The call may have become stalled. It or others may be dropped at the end of the round. */
void door_share_check(const struct door_call *call);

/* ---- door_observer.c ---- */

/* Ends the call's record, and tells the observer. Returns the response's body without its tail. */
struct bytes door_call_record(struct door_call *call, const struct http_answer *response);

/* ---- door_guest.c ---- */

/* NULL: the client is no guest, or has gone. */
struct door_guest *door_guest_of(const struct exchange *exchange);
/* After door_record_begin. */
void door_guest_begin(const struct door_guest *guest, struct door_call *call);

/* ---- door_faults.c ---- */

void door_faults_init(struct door *door);
/* A reset begins. No call is under way. */
void door_faults_reset(struct door *door);
void door_faults_deinit(struct door *door);
/* Whether it may still strike. `rule` may be NULL. */
bool door_rule_is_armed(const struct door_faults *faults, const struct door_rule *rule);
/* For door.c: the call's Region serves or is dead; call->answer has come; the call ends. */
void door_try_begin(struct door_call *call);
void door_try_answered(struct door_try *attempt);
void door_try_end(struct door_try *attempt);
/* Ends a wait, and leads the try to its next stage. It may have ended when this returns. */
void door_try_go_on(struct door_try *attempt);
/* attempt->fault has changed the call or its response. Tells the trace, the rule and the journal.
 * `detail` is as in struct call, and is copied. A second call only replaces the detail. */
void door_try_struck(struct door_try *attempt, const char *detail);

#endif
