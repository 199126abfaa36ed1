/* SPDX-License-Identifier: Apache-2.0 */
/* The two routes that `tidemark tables` needs beside the front door. GET /v1/endpoint tells where
 * that door is, and POST /v1/baseline makes the present data the target of `tidemark reset`. */

#include "chaos/live/cluster/baseline.h"
#include "chaos/live/control/control.h"
#include "chaos/live/door/door_route.h"
#include "conflict/base/alloc.h"

struct baseline_answer {
    struct baseline_wait wait;
    struct control *control;
    struct exchange *exchange;
};

/* `host` is null if the door listens on all interfaces, and `cluster_key` without --auth. */
static void serve_endpoint(struct control *control, struct exchange *exchange)
{
    const struct region_process *first = &control->cluster->regions[0];
    struct address dialled = first->address;
    address_make_dialled(&dialled);
    bool everywhere = strcmp(dialled.host, first->address.host) != 0;
    control_answer(control, exchange, 200,
                   json_pack("{s:s?, s:i, s:s, s:I, s:I, s:s?}", "host",
                             everywhere ? NULL : dialled.host, "port", (int)control->door_port,
                             "first_region", first->name, "cluster",
                             (json_int_t)door_cluster_number(control->cluster), "resets",
                             (json_int_t)control->resets, "cluster_key",
                             cluster_auth_key(&control->cluster->auth)));
}

static void on_taken(struct baseline_wait *wait, const char *error)
{
    struct baseline_answer *answer = container_of(wait, struct baseline_answer, wait);
    if (error != NULL)
        control_fail(answer->control, answer->exchange, 409, "no baseline was taken: %s", error);
    else
        control_answer(answer->control, answer->exchange, 200, json_pack("{s:b}", "taken", true));
    free(answer);
}

/* A reset during a load deletes tables that the load takes for done. */
static void serve_baseline(struct control_request *request)
{
    struct control *control = request->control;
    struct exchange *exchange = request->exchange;
    uint64_t resets = control->resets;
    if (!control_query_whole(request, "resets", 0, INT64_MAX, &resets))
        return;
    if (resets != control->resets) {
        control_fail(control, exchange, 409,
                     "no baseline was taken: the cluster was reset meanwhile");
        return;
    }
    struct baseline_answer *answer = xmalloc(sizeof(*answer));
    *answer = (struct baseline_answer){{.done = on_taken}, control, exchange};
    baseline_take(control->cluster, &answer->wait);
}

bool tables_api(struct control_request *request)
{
    struct control *control = request->control;
    if (request->path_len != 2 || strcmp(request->path[0], "v1") != 0)
        return false;
    bool baseline = strcmp(request->path[1], "baseline") == 0;
    if (!baseline && strcmp(request->path[1], "endpoint") != 0)
        return false;
    bool in_run = control->stop == NULL;
    const char *method = baseline ? "POST" : "GET";
    if (!bytes_is(request->method, method))
        control_fail(control, request->exchange, 405, "method not allowed: expected %s", method);
    else if (control->starting)
        control_fail(control, request->exchange, 503, "the cluster is starting");
    else if (baseline && (in_run || control->cluster->config->baseline_off)) /* no resets */
        control_answer(control, request->exchange, 200, json_pack("{s:b}", "taken", false));
    else if (baseline)
        serve_baseline(request);
    else
        serve_endpoint(control, request->exchange);
    return true;
}
