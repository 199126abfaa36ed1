/* SPDX-License-Identifier: Apache-2.0 */
#ifndef LIVE_CONTROL_REGION_ASK_H
#define LIVE_CONTROL_REGION_ASK_H

/* Passes a request of the control API on to one Region, and answers once the Region has. */

#include "chaos/live/control/control.h"

enum { REGION_SWEEP_MS_MAX = 600000 };

struct region_ask {
    struct region_process *region;
    /* The Region has done it. Notes the change and its event, and returns the client's answer. */
    json_t *(*done)(const struct region_ask *ask, const json_t *response);
    uint64_t timeout_ms; /* 0: five seconds */
    bool once;           /* as in client_call */
    enum setting setting;
    /* Set by region_ask_send. */
    struct control *control;
    struct exchange *exchange;
    json_t *body;  /* of the client's request; may be NULL */
    char *command; /* request_command.h */
};

/* Whether the Region runs and is no witness. False: the request has been refused. */
bool region_ask_possible(struct control_request *request, const struct region_process *region);
/* PUT to the Region's route. `from` and `body`, which may be NULL, are copied. */
void region_ask_send(const struct control_request *request, const struct region_ask *from,
                     const char *route, const json_t *body);

#endif
