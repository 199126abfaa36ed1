/* SPDX-License-Identifier: Apache-2.0 */
/* POST /v1/reset. A request that comes during a reset waits in the control API's backlog, so each
 * request gets a reset of its own that begins after it came. */

#include "chaos/live/cluster/baseline.h"
#include "chaos/live/control/control.h"
#include "conflict/base/alloc.h"

struct reset_answer {
    struct baseline_wait wait;
    struct control *control;
    struct exchange *exchange;
    uint64_t began_ns;
};

static json_t *describe(const struct reset_answer *answer)
{
    const struct cluster *cluster = answer->control->cluster;
    json_t *regions = json_array();
    for (uint32_t i = 0; i < cluster->region_count; i++)
        json_array_append_new(regions, cluster_api_region(&cluster->regions[i]));
    return json_pack("{s:s, s:I, s:o}", "state", "ready", "took_ms",
                     (json_int_t)((uv_hrtime() - answer->began_ns) / 1000000), "regions", regions);
}

static void on_done(struct baseline_wait *wait, const char *error)
{
    struct reset_answer *answer = container_of(wait, struct reset_answer, wait);
    struct control *control = answer->control;
    if (error == NULL)
        control_answer(control, answer->exchange, 200, describe(answer));
    else
        control_fail(control, answer->exchange, control->cluster->stopping ? 503 : 500, "%s",
                     error);
    free(answer);
}

static bool has_arguments(const struct control_request *request)
{
    return exchange_request(request->exchange)->body.len > 0 &&
           (!json_is_object(request->body) || json_object_size(request->body) > 0);
}

bool reset_api(struct control_request *request)
{
    struct control *control = request->control;
    if (request->path_len != 2 || strcmp(request->path[0], "v1") != 0 ||
        strcmp(request->path[1], "reset") != 0)
        return false;
    if (!bytes_is(request->method, "POST")) {
        control_fail(control, request->exchange, 405, "method not allowed: expected POST");
    } else if (has_arguments(request)) {
        control_fail(control, request->exchange, 400,
                     "expected no body: a reset is for the whole cluster");
    } else if (control->cluster->baseline == NULL) {
        control_fail(control, request->exchange, 409,
                     "this cluster belongs to a chaos run, which a reset would leave without its "
                     "history");
    } else if (control->cluster->config->baseline_off) {
        control_fail(control, request->exchange, 409,
                     "this cluster was started with --baseline off, which forbids resets");
    } else if (control->starting) {
        control_fail(control, request->exchange, 503, "the cluster is starting");
    } else {
        struct reset_answer *answer = xmalloc(sizeof(*answer));
        *answer = (struct reset_answer){{.done = on_done}, control, request->exchange, uv_hrtime()};
        baseline_restore(control->cluster, &answer->wait);
    }
    return true;
}
