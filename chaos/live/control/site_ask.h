/* SPDX-License-Identifier: Apache-2.0 */
#ifndef LIVE_CONTROL_SITE_ASK_H
#define LIVE_CONTROL_SITE_ASK_H

/* Passes a request of the control API on to one Region, and answers once the Region has. */

#include "chaos/live/control/control.h"

enum { SITE_SWEEP_MS_MAX = 600000 };

struct site_ask {
    struct site *site;
    /* The Region has done it. Notes the change and its event, and returns the client's answer. */
    json_t *(*done)(const struct site_ask *ask, const json_t *said);
    uint64_t timeout_ms; /* 0: five seconds */
    bool once;           /* as in client_call */
    enum setting setting;
    /* Set by site_ask_send. */
    struct control *control;
    struct exchange *exchange;
    json_t *body;  /* of the client's request; may be NULL */
    char *command; /* spell.h */
};

/* Whether the Region runs and is no witness. False: the request has been refused. */
bool site_ask_possible(struct control_request *request, const struct site *site);
/* PUT to the Region's route. `from` and `body`, which may be NULL, are copied. */
void site_ask_send(const struct control_request *request, const struct site_ask *from,
                   const char *route, const json_t *body);

#endif
