/* SPDX-License-Identifier: Apache-2.0 */
/* GET /v1/health and POST /v1/stop. The harness answers both without asking a Region: a Region that
 * a test has killed must not make a container unhealthy. */

#include <unistd.h>

#include "chaos/base/os/identity.h"
#include "chaos/live/control/control.h"

static json_t *describe(const struct control *control, const char *state)
{
    struct process_identity self = {.pid = getpid()};
    (void)identity_find(self.pid, &self);
    json_t *health = json_pack("{s:s, s:i, s:I, s:i, s:I}", "state", state, "pid", (int)self.pid,
                               "start_ticks", (json_int_t)self.start_ticks, "endpoint_port",
                               (int)control->door_port, "resets", (json_int_t)control->resets);
    return cluster_tls_describe(&control->cluster->tls, health);
}

static void serve_health(struct control *control, struct exchange *exchange)
{
    if (!control->cluster->stopping && !control->starting) {
        control_answer(control, exchange, 200, describe(control, "ready"));
        return;
    }
    const char *state = control->cluster->stopping ? "stopping" : "starting";
    json_t *answer = describe(control, state);
    json_object_set_new(answer, "error", json_sprintf("the cluster is %s", state));
    json_object_set_new(answer, "status", json_integer(503));
    control_answer(control, exchange, 503, answer);
}

static void serve_stop(struct control *control, struct exchange *exchange)
{
    if (control->stop == NULL) {
        control_fail(control, exchange, 409,
                     "this cluster belongs to a chaos run, and ends with it (process %d)",
                     (int)getpid());
        return;
    }
    control_answer(control, exchange, 200, describe(control, "stopping"));
    control->stop(control->stop_context);
}

bool life_api(struct control_request *request)
{
    if (request->path_len != 2 || strcmp(request->path[0], "v1") != 0)
        return false;
    bool stop = strcmp(request->path[1], "stop") == 0;
    if (!stop && strcmp(request->path[1], "health") != 0)
        return false;
    const char *method = stop ? "POST" : "GET";
    if (!bytes_is(request->method, method))
        control_fail(request->control, request->exchange, 405, "method not allowed: expected %s",
                     method);
    else if (stop)
        serve_stop(request->control, request->exchange);
    else
        serve_health(request->control, request->exchange);
    return true;
}
