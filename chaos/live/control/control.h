/* SPDX-License-Identifier: Apache-2.0 */
#ifndef LIVE_CONTROL_CONTROL_H
#define LIVE_CONTROL_CONTROL_H

/* The control API: Toxiproxy's routes as they are (toxiproxy_api.c), ours under /v1/
 * (cluster_api.c, report.c), the console's page at `/` (console.h). Whoever can reach it can cut
 * links and open proxies, so it listens on loopback and refuses what a foreign web page could send:
 * another Origin, a cross-Region fetch, a Host that is neither its address nor allowed by name. */

#include <jansson.h>

#include "chaos/base/os/backlog.h"
#include "chaos/base/text/table_name.h"
#include "chaos/live/cluster/cluster.h"
#include "net/server.h"

enum { CONTROL_PATH_MAX = 6, CONTROL_SEGMENT_MAX = 256 };
enum { CONTROL_INQUIRIES_MAX = 64, CONTROL_WAIT_MS_DEFAULT = 30000, CONTROL_WAIT_MS_MAX = 3600000 };

/* What a chaos run lets the console show while it goes on. */
struct control_run {
    /* What holds now: an array of {id, verb, target, since_ms (wall clock), evidence}; the
     * caller's. */
    json_t *(*faults)(void *context);
    void *context;
};

struct control_request;

/* Lets a room above this one see each request that the guards have let in, before the routes do. */
struct control_hook {
    /* True: the hook answers the exchange, or gives it back by control_serve, now or later. */
    bool (*take)(void *context, struct control_request *request);
    void *context;
};

struct control {
    struct control_hook hook; /* zero: none */
    struct cluster *cluster;
    const struct control_run *run; /* the runner's, who sets it; NULL: no chaos here */
    const char *runs;              /* the directory of finished runs (runs.h) */
    struct server *server;
    struct address address;      /* as bound */
    const char *allowed_hosts;   /* as in config.h */
    bool starting;               /* not every Region has been ready yet */
    void (*stop)(void *context); /* begins the cluster's end; NULL: no request may */
    void *stop_context;
    uint64_t answers;
    uint16_t door_port;      /* the owner sets it, for clients that know only the control API */
    uint64_t resets;         /* so far; tells readers of streams that their positions are void */
    struct backlog backlog;  /* requests that came during a reset */
    struct list comparisons; /* open requests of diff_api.c */
    uint32_t inquiry_count;  /* open requests of positions_api.c */
};

/* One request, taken apart. A route that answers later keeps `control` and `exchange`; the rest is
 * freed when the route returns. A route GET /v1/NAME is a row of `shown` in cluster_api.c. */
struct control_request {
    struct control *control;
    struct exchange *exchange;
    struct bytes method;
    char path[CONTROL_PATH_MAX][CONTROL_SEGMENT_MAX]; /* decoded segments */
    uint32_t path_len;
    json_t *body; /* NULL: there was none, or it isn't JSON; body_error says which */
    char body_error[160];
};

/* An answer that waits for a region. Its `done` frees it. */
struct region_answer {
    struct cluster_wait wait;
    struct control *control;
    struct exchange *exchange;
    struct region_process *region;
};

/* NULL: error says why. */
struct control *control_open(struct cluster *cluster, const char *address, struct buf *error);
void control_close(struct control *control);

/* Serves the requests that have waited for the end of a reset. */
void control_serve_backlog(struct control *control);
/* Serves a request that the hook had taken. */
void control_serve(struct control *control, struct exchange *exchange);

/* What a web page could have sent, and which of our rules says so; NULL: let it in. */
const char *control_suspicion(const struct control *control, const struct http_request *request);

/* Answers end the exchange. json is taken. */
void control_answer(struct control *control, struct exchange *exchange, int status, json_t *json);
/* Headers for what the body has no place for; empty ones are left out. */
struct control_notes {
    struct bytes note;   /* x-tidemark-note */
    struct bytes silent; /* x-tidemark-silent */
};
void control_answer_noted(struct control *control, struct exchange *exchange, int status,
                          struct control_notes notes, json_t *json);
/* 200, with JSON that is text already. */
void control_answer_text(struct control *control, struct exchange *exchange, struct bytes json);
void control_answer_empty(struct control *control, struct exchange *exchange, int status);
/* {"error": ..., "status": ...}, for all routes. */
void control_fail(struct control *control, struct exchange *exchange, int status,
                  const char *format, ...) __attribute__((format(printf, 4, 5)));

/* Notes the event that a request has caused, with the request's command (request_command.h). */
void control_note(const struct control_request *request, const char *kind,
                  const struct region_process *region, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
/* Reads a whole number from the query; `value` stays if the name is absent. False: the request has
 * been refused. */
bool control_query_whole(struct control_request *request, const char *name, uint64_t min,
                         uint64_t max, uint64_t *value);
/* Reads a list of Regions from the query, as a set of their ids; all if the name is absent. False:
 * the request has been refused with the status `refusal`. */
bool control_query_regions(const struct control_request *request, const char *name, int refusal,
                           uint64_t *ret);
/* Reads `table` from the query; "" if it is absent. False: the request has been refused. */
bool control_query_table(const struct control_request *request, char ret[TABLE_NAME_BYTES_MAX + 1]);

/* Each answers, and returns true, when the route is one of its own. */
bool toxiproxy_api(struct control_request *request);
bool cluster_api(struct control_request *request);
bool life_api(struct control_request *request);
bool tables_api(struct control_request *request);
bool reset_api(struct control_request *request);
bool homes_api(struct control_request *request);
/* Answers when the home has moved, or cannot. */
void moves_begin(struct control_request *request, const char *table);
enum { MOVE_WAIT_MS_DEFAULT = 30000, MOVE_WAIT_MS_MAX = 3600000 };
/* The verbs of `/v1/regions/{r}/` that the Region itself carries out. */
bool region_api(struct control_request *request, struct region_process *region);
bool time_api(struct control_request *request, struct region_process *region);
/* {offset_ms, rate_ppm}, as of now. */
json_t *time_api_clock(const struct region_process *region);

/* Answer later, from what the regions say. */
void positions_api_converged(struct control_request *request);
void positions_api_rpo(struct control_request *request);
void status_api_status(struct control *control, struct exchange *exchange);
void status_api_console(struct control *control, struct exchange *exchange);
/* The last so many, at most 1000; 0: all. */
void status_api_conflicts(struct control *control, struct exchange *exchange, uint32_t newest);

void diff_api(struct control_request *request);
/* Answers the comparisons that still run. */
void diff_api_stop(struct control *control);

/* Each region's rows of its ledger (or NULL), to one list: each loser once, by time of detection.
 */
json_t *status_api_merge(json_t *const *rows_of, uint32_t region_count);

/* A setting (setting.h) is in it only while it is above 0. */
json_t *cluster_api_region(const struct region_process *region);
/* The `wait` of a new region_answer. */
struct cluster_wait *cluster_api_wait(struct control_request *request,
                                      struct region_process *region, enum region_state wanted,
                                      void (*done)(struct cluster_wait *wait, bool reached));
json_t *cluster_api_link(const struct cluster_link *link);

#endif
