/* SPDX-License-Identifier: Apache-2.0 */
#ifndef FRONT_DOOR_DOOR_ENDPOINT_H
#define FRONT_DOOR_DOOR_ENDPOINT_H

/* A Region's endpoint is a further listener of the front door that serves only this Region. So
 * connecting to it can fail, as on AWS: it refuses connections or drops their packets, as the
 * Region's state and faults ask. The endpoint records when it was unreachable, because only a
 * sandbox sees a refused connect. Dropped connects and failed lookups get rows in the journal. */

#include "chaos/front_door/door.h"
#include "region/api/api.h"

struct door_listener_config {
    int fd;                        /* bound by its port's number, with SO_REUSEADDR; it is taken */
    struct region_process *region; /* NULL: it serves all Regions, and never fails */
    struct region_process *caller; /* in which its clients run; NULL: unknown */
    pid_t network;                 /* a process in the socket's network namespace; 0: ours */
    bool of_services;              /* the names of AWS's other services lead here */
    bool of_further;               /* its clients are a further instance of the service */
};

/* Listens until the door closes. Returns 0 or a negative errno. */
[[nodiscard]] int door_add_listener(struct door *door, const struct door_listener_config *config);
/* Notes that each instance of the service has listeners of its own. So no other client is one. */
void door_know_instances(struct door *door);
/* NULL: the request came to the door's own port, or from a guest. */
const struct door_listener_config *door_listener_of(const struct exchange *exchange);
/* Lets another part see each request to a listener `of_services` first. True: it has taken the
 * request, and may give it back with door_serve. */
typedef bool door_interceptor(void *context, struct exchange *exchange);
void door_intercept(struct door *door, door_interceptor *interceptor, void *context);
void door_serve(struct door *door, struct exchange *exchange);
/* Answers with an error in the format of the request's service. The message needs no escaping. */
void door_refuse(struct door *door, struct exchange *exchange, enum api_error error,
                 const char *message);
/* Whether a lookup of the Region's DynamoDB names succeeds now. Records it if it does not.
 * `caller` is as in struct door_listener_config. */
bool door_resolve(struct door *door, const struct region_process *region,
                  const struct region_process *caller);
/* Gives a row to a connect of an instance that the Region's endpoint has refused. */
void door_record_refused(struct door *door, const struct region_process *region,
                         const struct region_process *caller);
/* Whether the Region's endpoint has had a request since the last reset. */
bool door_endpoint_was_used(const struct region_process *region);
/* Why an endpoint could not follow its Region's state; NULL: all have. */
const char *door_endpoint_failure(const struct door *door);

#endif
