/* SPDX-License-Identifier: Apache-2.0 */
#ifndef FRONT_DOOR_DOOR_ROUTE_H
#define FRONT_DOOR_DOOR_ROUTE_H

/* Which Region a request at the front door is for. A Region that is not in the cluster is started
 * on demand. The door answers by itself if there is none. */

#include "chaos/cluster/cluster.h"
#include "chaos/front_door/door_record.h"
#include "net/server.h"

struct door_route {
    struct cluster *cluster;
    struct door_recorder *recorder;
    uint64_t answers; /* numbers the request ids of our own responses */
    bool placeholder_logged;
};

/* NULL: the exchange is answered. *ret_assumed: the request names no Region. */
struct region_process *door_route(struct door_route *route, struct exchange *exchange,
                                  bool *ret_assumed);
/* The door's own response, in DynamoDB's format. The request gets no row of the journal by it. */
void door_route_response(struct door_route *route, struct exchange *exchange, enum api_error error,
                         const char *message);
/* Likewise in the format of the request's own service, because an SDK shows no other error's text.
 */
void door_route_refuse_in_kind(struct door_route *route, struct exchange *exchange,
                               enum api_error error, const char *text);
/* Answers with a 503 a request whose Region was started on demand and does not serve. Ends its
 * record. */
void door_route_refuse_starting(struct door_route *route, struct exchange *exchange,
                                const struct region_process *region, struct door_record *record);
/* server_handler.refuse */
void door_route_refuse(struct door_route *route, int status, struct buf *body,
                       const char **ret_content_type);

/* Tells this cluster from others. The door answers GET /tidemark/cluster with it, so that `tidemark
 * tables` can check that an address is this cluster's door. */
uint32_t door_cluster_number(const struct cluster *cluster);

enum door_choice {
    DOOR_FOUND,
    DOOR_ASSUMED,
    DOOR_MISMATCH,
    DOOR_UNKNOWN, /* no Region has that name */
    DOOR_WITNESS,
    DOOR_SERVICE, /* for another service of AWS */
    DOOR_ADMIN    /* /tidemark/...: only a region's own port has these routes */
};

/* Where a request goes. `signed_for` and `named` are the regions that the signature and the Host
 * name. At the endpoint of the Region `only`, that Region takes the place of the Host. */
enum door_choice door_choose(struct cluster *cluster, const struct http_request *request,
                             const struct region_process *only, struct bytes *ret_signed_for,
                             struct bytes *ret_named, struct region_process **ret);
/* Reads the service that the request is signed for. Empty for an unsigned request. */
struct bytes door_signed_service(const struct http_request *request);

#endif
