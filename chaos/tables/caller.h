/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TABLES_CALLER_H
#define TABLES_CALLER_H

/* Requests to a cluster: DynamoDB's at the front door, and those of the control API. Like an SDK,
 * the caller repeats a request after an error that may pass. */

#include "net/loop.h"
#include "region/api/json/json.h"

enum { CALLER_PATIENCE_MS = 30000 }; /* for one answer, and for the repetitions of one request */

/* The loader's operations in chaos/aws. The first makes a resource from {Type, LogicalId,
 * Properties, Place}. The second writes the Region's file, which takes too long to do for each one.
 */
#define CALLER_LOADER "TidemarkLoader"
#define CALLER_RESOURCE CALLER_LOADER "Create"
#define CALLER_SAVE CALLER_LOADER "Save"

struct caller;

struct caller_addresses { /* HOST:PORT; copied */
    const char *door, *control;
    const char *cluster_key; /* region/api/client_proof.h; NULL or empty without --auth */
};

struct caller_request { /* copied */
    uint16_t region;    /* REGION_ID_NONE: a GET of the control API */
    const char *name;   /* the operation, or the route */
    struct bytes body;
    uint64_t delay_ms; /* before it is sent */
    bool once;         /* it is not repeated */
};

struct caller_reply {    /* borrowed for the callback */
    const char *failure; /* NULL: it has succeeded. Else a line that names request and Region. */
    const char *type;    /* of DynamoDB's error, such as "ResourceNotFoundException"; else "" */
    bool may_pass;       /* the failure may */
    json_t *json;        /* its items may be encoded: see region/api/shape/large_json.h */
    struct bytes text;
};

typedef void caller_done(void *context, const struct caller_reply *reply);

struct caller *caller_new(struct loop *loop, struct caller_addresses addresses);
/* Not from within a callback. */
struct caller *caller_free(struct caller *caller);
/* `done` comes once, and never from within this call. */
void caller_send(struct caller *caller, const struct caller_request *request, caller_done *done,
                 void *context);
/* The same with a body of JSON, which is taken. */
void caller_send_json(struct caller *caller, struct caller_request request, json_t *body,
                      caller_done *done, void *context);
/* No callback comes for the requests that have been sent so far. */
void caller_cancel(struct caller *caller);
/* The next of a row of growing pauses, which begins after 0. */
uint64_t caller_back_off(uint64_t delay_ms);

#endif
