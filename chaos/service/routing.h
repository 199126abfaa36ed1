/* SPDX-License-Identifier: Apache-2.0 */
#ifndef SERVICE_ROUTING_H
#define SERVICE_ROUTING_H

/* A model of failover by DNS, without I/O. The votes of health checkers and the routing controls
 * decide with which records of the hosted zone Route 53 answers. Resolvers learn of a change one
 * after another, and the slowest only after a whole time to live.
 *
 * A test has few users, but must show what the unluckiest of many would meet. So the first user
 * whom a change concerns gets the slowest resolver. Sets are those of hosted_zone.h. */

#include "chaos/scenario/hosted_zone.h"

enum { ROUTING_RESOLVERS = 16, ROUTING_NO_HOME = ROUTE_NONE, ROUTING_ABSENT_MAX = 1024 };

struct routing_user {
    /* Any number. Consecutive ones are spread evenly over resolvers, stragglers and homes. */
    uint64_t number;
    uint8_t home; /* that it names, or ROUTING_NO_HOME */
    bool of_sender;
};

struct routing {
    const struct service_settings *settings;
    struct hosted_zone zone;
    uint32_t passing, answer, first_answer;
    uint8_t healthy, on;
    struct checker {
        bool unhealthy;
        uint8_t streak; /* checks in a row that contradict that */
    } checkers[ROUTE_CHECKS_MAX][SERVICE_CHECKERS_MAX];
    uint64_t deadline_ns; /* of the next change of a response; UINT64_MAX: none is due */
    struct resolver {
        uint32_t answers[2];        /* the second is that of its stragglers */
        uint64_t due_ns[2];         /* when each is replaced; UINT64_MAX: it is current */
    } resolvers[ROUTING_RESOLVERS]; /* the slowest first */
    struct {
        bool chosen;
        uint64_t number;
        uint64_t failed_ns; /* when its last request did; UINT64_MAX: it did not */
    } slowest;              /* the user who has been given the slowest resolver */
    /* The users without a name who are expected to reconnect, the earliest first. */
    struct routing_user absent[ROUTING_ABSENT_MAX];
    uint32_t absent_count;
};

void routing_init(struct routing *routing, const struct service_settings *settings);
/* To be called at deadline_ns. */
void routing_advance(struct routing *routing, uint64_t now_ns);
/* `index` is that of the check. An alarm has one checker, whose every result counts. */
void routing_note_check(struct routing *routing, uint8_t index, uint32_t checker, bool passed,
                        uint64_t now_ns);
void routing_set_controls(struct routing *routing, uint8_t on, uint64_t now_ns);
/* Whether users are moving, or will be once the checks have found these Regions healthy. */
bool routing_is_moving(const struct routing *routing, uint8_t healthy);
/* Whether all users go where they went at first, and none is about to leave. */
bool routing_has_returned(const struct routing *routing);

/* To be called before routing_choose. True: the user has taken the place of the slowest user, so
 * its connection must not stay with its Region. */
bool routing_note_request(struct routing *routing, struct routing_user user, uint64_t now_ns);
uint8_t routing_choose(const struct routing *routing, struct routing_user user);
/* The share of the users without a home of their own who go to the Region now. */
double routing_share(const struct routing *routing, uint8_t region);

/* ---- Users without a name, each of whom is a connection ---- */

/* Notes that the user's request has failed. If the slowest user then stays silent for a sixteenth
 * of the time to live, the next user takes its place. A client with a pool would otherwise escape
 * the time to live by using only those connections that have moved. */
void routing_note_failure(struct routing *routing, uint64_t number, uint64_t now_ns);
/* Notes that the user has lost its connection to an error or a move, and will open another. Beyond
 * ROUTING_ABSENT_MAX, the earliest such user is forgotten. */
void routing_note_disconnect(struct routing *routing, struct routing_user user);
/* Returns the number of a new connection's user: that of an absent user with the same home, because
 * a reconnect empties no DNS cache. If there is none, it is that of `fresh`. */
uint64_t routing_connect(struct routing *routing, struct routing_user fresh);

#endif
