/* SPDX-License-Identifier: Apache-2.0 */
/* Serves the routes about the cluster as a whole: its health, its front door, its baseline, its
 * reset and its stop. The health does not depend on the Regions: a Region that a test has killed
 * must not make a container unhealthy. A full disk is only a warning, because a liveness probe
 * would end a cluster that still serves reads. */

#include <unistd.h>

#include "chaos/base/os/identity.h"
#include "chaos/base/text/file.h"
#include "chaos/control/routes.h"
#include "chaos/front_door/door_route.h"
#include "chaos/service/instances.h"

/* A store that has met a full disk needs about this much before it takes writes again. */
enum { FREE_BYTES_MIN = 10 * 1024 * 1024 };

void life_api_add_full_disk(const struct control *control, json_t *to)
{
    const char *path = control->cluster->data;
    uint64_t free_bytes = file_free_bytes(path);
    if (free_bytes < FREE_BYTES_MIN)
        json_object_set_new(to, "full_disk",
                            json_pack("{s:o*, s:I}", "path", json_string(path), "free_bytes",
                                      (json_int_t)free_bytes));
}

static json_t *describe(const struct control *control, const char *state)
{
    struct process_identity self = {.pid = getpid()};
    (void)identity_find(self.pid, &self);
    json_t *health = json_pack("{s:s, s:i, s:I, s:i, s:I}", "state", state, "pid", (int)self.pid,
                               "start_ticks", (json_int_t)self.start_ticks, "endpoint_port",
                               (int)control->door_port, "resets", (json_int_t)control->resets);
    if (control->cluster->instances != NULL)
        json_object_set_new(health, "service_url",
                            json_string(instances_url(control->cluster->instances)));
    life_api_add_full_disk(control, health);
    return cluster_tls_describe(&control->cluster->tls, health);
}

void life_api_health(struct control_request *request)
{
    const struct control *control = request->control;
    if (!control->cluster->stopping && !control->starting) {
        control_reply(request, describe(control, "ready"));
        return;
    }
    const char *state = control->cluster->stopping ? "stopping" : "starting";
    request->partial = describe(control, state);
    control_refuse(request, control->cluster->stopping ? REFUSAL_INTERRUPTED : REFUSAL_STARTING,
                   "the cluster is %s", state);
}

void life_api_stop(struct control_request *request)
{
    const struct control *control = request->control;
    if (control->stop == NULL) {
        control_refuse(request, REFUSAL_IN_A_RUN,
                       "this cluster belongs to a run of a scenario, and ends with it (process %d)",
                       (int)getpid());
        return;
    }
    control_reply(request, describe(control, "stopping"));
    control->stop(control->stop_context);
}

/* `host` is null if the door listens on all interfaces, and `cluster_key` without --auth. */
void life_api_endpoint(struct control_request *request)
{
    const struct control *control = request->control;
    const struct region_process *first = &control->cluster->regions[0];
    struct address dialled = first->address;
    address_make_dialled(&dialled);
    bool everywhere = strcmp(dialled.host, first->address.host) != 0;
    control_reply(request, json_pack("{s:s?, s:i, s:s, s:I, s:I, s:s?, s:s*}", "host",
                                     everywhere ? NULL : dialled.host, "port",
                                     (int)control->door_port, "first_region", first->name,
                                     "cluster", (json_int_t)door_cluster_number(control->cluster),
                                     "resets", (json_int_t)control->resets, "cluster_key",
                                     cluster_auth_key(&control->cluster->auth), "account",
                                     control->cluster->config->account));
}

static void on_taken(struct baseline_wait *wait, const char *error)
{
    struct control_request *request = container_of(wait, struct control_request, baseline_wait);
    if (error != NULL)
        control_refuse(request, REFUSAL_WRONG_STATE, "no baseline was taken: %s", error);
    else
        control_reply(request, json_pack("{s:b}", "taken", true));
}

bool life_api_has_baseline(const struct control *control)
{
    return control->stop != NULL && config_allows_reset(control->cluster->config);
}

void life_api_baseline(struct control_request *request)
{
    const struct control *control = request->control;
    uint64_t resets = control->resets;
    if (!life_api_has_baseline(control)) {
        control_reply(request, json_pack("{s:b}", "taken", false));
        return;
    }
    if (!control_query_whole(request, "resets", 0, INT64_MAX, &resets))
        return;
    request->baseline_wait = (struct baseline_wait){.done = on_taken};
    /* A reset during a load deletes tables that the load takes for done. */
    if (resets != control->resets)
        on_taken(&request->baseline_wait, "the cluster was reset meanwhile");
    else
        baseline_take(control->cluster, &request->baseline_wait);
}

static void on_reset(struct baseline_wait *wait, const char *error)
{
    struct control_request *request = container_of(wait, struct control_request, baseline_wait);
    const struct cluster *cluster = request->control->cluster;
    if (error != NULL)
        control_refuse(request, cluster->stopping ? REFUSAL_INTERRUPTED : REFUSAL_FAILED, "%s",
                       error);
    else
        control_reply(request, json_pack("{s:s, s:I, s:o}", "state", "ready", "took_ms",
                                         (json_int_t)((uv_hrtime() - request->began_ns) / 1000000),
                                         "regions", cluster_api_all_regions(cluster)));
}

/* A request that comes during a reset waits in the backlog, so each request gets a reset of its own
 * that begins after it came. */
void life_api_reset(struct control_request *request)
{
    const struct control *control = request->control;
    request->baseline_wait = (struct baseline_wait){.done = on_reset};
    if (!control_body_has(request, 0))
        control_refuse(request, REFUSAL_BAD_VALUE,
                       "expected no body: a reset is for the whole cluster");
    else if (control->cluster->baseline == NULL)
        control_refuse(request, REFUSAL_IN_A_RUN,
                       "this cluster belongs to a run of a scenario, which a reset would leave "
                       "without its history");
    else if (!config_allows_reset(control->cluster->config))
        control_refuse(request, REFUSAL_NOT_ENABLED, CONFIG_RESET_REFUSAL);
    else if (control->starting)
        control_refuse(request, REFUSAL_STARTING, "the cluster is starting");
    else
        baseline_restore(control->cluster, &request->baseline_wait);
}
