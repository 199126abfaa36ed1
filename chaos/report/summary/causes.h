/* SPDX-License-Identifier: Apache-2.0 */
#ifndef REPORT_SUMMARY_CAUSES_H
#define REPORT_SUMMARY_CAUSES_H

/* Finds why a drill's run did not pass. A cause rests on what was measured, and never on the kind
 * of the outage, so a run without such evidence gets none. No cause changes a verdict.
 * docs/reference/notes.md has each code. */

#include "chaos/report/summary/summary.h"
#include "chaos/scenario/hosted_zone.h"

/* What the load balancer saw and did during the outage. A time is 0 if its event did not happen. */
struct causes_routing {
    uint64_t checks, failed_checks; /* of the lost Region, like all but the last two members */
    uint64_t passed_ns;             /* the last check that passed before one had failed */
    bool passed_again;              /* after a failed check, and before it was unhealthy */
    uint64_t unhealthy_ns, off_ns, drained_ns;
    bool died;             /* its instance */
    uint32_t returns;      /* how often it became healthy again */
    uint64_t also_failing; /* bits: other Regions whose checks began to fail too */
    unsigned off;          /* bits: the routing controls that were off at the outage's end */
};

/* The operations of one name. */
struct causes_name {
    uint64_t tried_before, served_before; /* the outage */
    uint64_t served;                      /* during it */
    struct operation failure;             /* the last that started before its end; or all zero */
};

/* A failover that took too long, or did not end. */
struct causes {
    struct summary *summary;
    const struct outcome *outcome;
    struct user_span outage;
    uint8_t lost;      /* the Region */
    uint64_t limit_ns; /* the tightest threshold on the failover; UINT64_MAX: there is none */

    /* From the journal, during the outage. */
    bool felt;           /* the lost Region was stopped, or failed requests */
    bool went_elsewhere; /* another Region got a request, or may have refused one */
    bool own_failover;   /* it served one, and the load balancer is not the reason */
    uint64_t pinned;     /* see measure_find_pinned */

    bool lacks_replica; /* a table that was needed, which explains failures and queues */
    bool has_need;      /* a failed call to another service explains the failures elsewhere */

    bool unrecovered; /* the operations, by the outage's end */
    struct causes_routing routing;
    struct causes_name names[NAMES_MAX];
    bool failed_long, waited_long; /* operations that were sent to the lost Region */
};

/* causes_routing.c. The first fills causes->routing and causes->pinned. */
void causes_read_routing(struct causes *causes);
void causes_of_routing(const struct causes *causes);
/* Blames a pinned instance that had users, also if it has hidden its errors from them. */
void causes_of_pinning(const struct causes *causes);
json_t *causes_flaw_new(struct route_flaw flaw, const char *region);
/* Adds nothing if throttling explains the failures. `error` may be NULL. */
void causes_add_failed_elsewhere(const struct causes *causes, uint8_t region, const char *error);

/* causes_operations.c. The first needs `routing`, and fills the other members of the last group. */
void causes_read_operations(struct causes *causes);
/* Returns whether a table that was needed has no replica. */
bool causes_of_replicas(const struct causes *causes);
/* Returns whether it has found that only some operations or tables failed. */
bool causes_of_names(const struct causes *causes);
/* Names the operation that has decided the failover time, if it was clearly the last to recover. */
void causes_add_last_name(const struct causes *causes);
void causes_of_failback(const struct causes *causes);

/* causes_waits.c: explains the longest wait if that was too long, and returns whether it has. */
bool causes_of_wait(const struct causes *causes);

/* causes.c. `failures` has a count of 0 if no operation failed. */
void causes_add_early_failback(struct summary *summary, struct operation failures);

#endif
