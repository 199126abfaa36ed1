/* SPDX-License-Identifier: Apache-2.0 */
#ifndef CONTROL_REGION_ASK_H
#define CONTROL_REGION_ASK_H

/* Passes a request of the control API on to its Region, or to all Regions, and answers once they
 * have. */

#include "chaos/control/control.h"

enum { REGION_SWEEP_MS_MAX = 600000, REGION_SCRUB_MS_MAX = 3600000 };

/* The Region has done it. Notes the event, and returns the client's response. */
typedef json_t *region_ask_done(struct control_request *request, const json_t *response);

struct region_ask {
    const char *path;   /* of the Region */
    const json_t *body; /* NULL: none */
    region_ask_done *done;
    uint64_t timeout_ms; /* 0: five seconds */
    bool once;           /* as in client_call */
    bool get;            /* else PUT */
};

/* Whether the request's Region runs and is no witness. False: the request has been refused. */
bool region_ask_possible(struct control_request *request);
/* Refuses the request unless that is so. */
void region_ask(struct control_request *request, struct region_ask ask);
/* Returns a wait that responds in the same way, once the Region has taken a command's fault. */
struct command_wait *region_ask_wait(struct control_request *request, region_ask_done *done);

/* Makes the answer. `response` is by Region; it is NULL where a Region gave no answer. `table` is
 * the request's, or NULL. */
typedef json_t *region_ask_sum(const struct cluster *cluster, json_t *const *response,
                               const char *table);
/* Sends a GET to each running Region that has data. */
void region_ask_all(struct control_request *request, const char *path, region_ask_sum *sum,
                    uint32_t timeout_ms);
/* Likewise, but passes the sum to `reply` in place of control_reply. */
void region_ask_all_then(struct control_request *request, const char *path, region_ask_sum *sum,
                         uint32_t timeout_ms,
                         void (*reply)(struct control_request *request, json_t *answer));

#endif
