/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CLUSTER_REGION_CALL_H
#define CLUSTER_REGION_CALL_H

/* Calls the Regions' own routes under /tidemark/, on connections that clients do not share. No
 * answer comes from within the function that asks. */

#include "chaos/cluster/cluster.h"
#include "chaos/cluster/status/status.h"

struct region_call {
    const char *path;
    uint64_t timeout_ms;
    bool put; /* false: GET */
    struct bytes body;
    bool once; /* as in client_call */
};

/* One call that stands alone. The result is for client_cancel. */
struct client_request *
region_call_send(const struct region_process *region, struct region_call call,
                 void (*done)(void *context, const struct http_answer *answer), void *context);

/* The body of a successful answer; else NULL. The caller releases it. */
json_t *region_call_json(const struct http_answer *answer);
/* Likewise for /tidemark/status, but a failure gives an empty status. */
struct region_status *region_call_status(const struct http_answer *answer);

/* ---- Calls that end, and are cancelled, together ---- */

typedef void region_call_take(void *context, struct region_process *region,
                              const struct http_answer *answer);

struct region_page;

/* How to read a Region's ledger of conflicts. */
struct region_pages {
    const char *query; /* static; ends with the name of the parameter that takes `rows` */
    uint32_t rows;     /* of a page */
    /* A page of large items may exceed an answer, so a failed page is asked for again with fewer
     * rows. This is how often that is still done at one row. */
    uint32_t spare_tries;
    /* True: ask for the next page, if there is one. Unless that follows, it may call the Region. */
    bool (*take)(void *context, struct region_process *region, const struct region_page *page);
};

struct region_page {
    json_t *rows; /* NULL: the Region has failed for good */
    bool last;
    uint32_t rows_asked;
    const struct http_answer *answer;
};

/* Has at most one call to each Region under way. Set `context` and `done`, and zero the rest. */
struct region_calls {
    void *context; /* of all callbacks */
    /* Called when the last answer has been taken. If it is NULL, `take` may free this struct. */
    void (*done)(void *context);
    struct region_call_slot {
        struct region_calls *calls;
        struct region_process *region;
        struct client_request *request; /* NULL: no call is under way */
        region_call_take *take;
        struct region_pages pages; /* its `take` is NULL for a plain call */
        char *after;               /* the token of the page under way; NULL: the first */
    } slots[CLUSTER_MAX];
};

/* `take` may be NULL, and may call the Region again. */
void region_call(struct region_calls *calls, struct region_process *region, struct region_call call,
                 region_call_take *take);
/* Calls each running Region that has data. If there is none, `done` comes from within this call. */
void region_call_all(struct region_calls *calls, struct cluster *cluster, struct region_call call,
                     region_call_take *take);
void region_call_pages(struct region_calls *calls, struct region_process *region,
                       struct region_pages pages);
/* Whether a call to this Region is under way; NULL: to any. */
bool region_call_is_open(const struct region_calls *calls, const struct region_process *region);
/* No callback comes after this. */
void region_call_cancel(struct region_calls *calls);

#endif
