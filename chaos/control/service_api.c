/* SPDX-License-Identifier: Apache-2.0 */
/* Serves the routes of the user's service. None of them reads a body, so none can name a command or
 * an address. */

#include "chaos/control/routes.h"
#include "chaos/service/instances.h"
#include "conflict/base/alloc.h"

/* NULL: the request has been refused. */
static struct instance *find_instance(struct control_request *request)
{
    struct instance *instance = instances_find(request->region);
    if (!control_body_has(request, 0))
        control_refuse(request, REFUSAL_BAD_VALUE, "expected no body");
    else if (request->control->cluster->instances == NULL)
        control_refuse(request, REFUSAL_NO_SERVICE, SERVICE_ABSENT);
    else if (instance == NULL)
        control_refuse(request, REFUSAL_NO_SERVICE, "%s has no instance of the service",
                       request->region->name);
    else
        return instance;
    return NULL;
}

static void on_settled(struct cluster_wait *wait, bool reached)
{
    (void)reached; /* that is of all instances */
    struct control_request *request = container_of(wait, struct control_request, region_wait);
    const struct instance *instance = instances_find(request->region);
    if (instance->state == INSTANCE_RUNNING)
        control_reply(request, instance_describe(instance));
    else
        control_refuse(request, REFUSAL_SERVICE_FAILED, "%s",
                       instance->failure != NULL ? instance->failure
                                                 : "the service was stopped before it answered");
}

void service_api_restart(struct control_request *request)
{
    struct instance *instance = find_instance(request);
    const struct region_process *region = request->region;
    if (instance == NULL)
        return;
    if (region->state != REGION_RUNNING) {
        control_refuse(request, REFUSAL_REGION_NOT_RUNNING,
                       "region %s is %s, and its service runs only with it", region->name,
                       region_state_name(region->state));
    } else {
        control_note(request, "service", region, "The service in %s is restarted.", region->name);
        if (instance->state != INSTANCE_DEAD) /* so that the report has the restart as a fault */
            commands_kill_service(request->control->faults.inject, region,
                                  control_command(request));
        instance_restart(instance);
        commands_end(request->control->faults.inject, region, VERB_SERVICE_KILL, NULL,
                     control_command(request));
        request->region_wait.done = on_settled;
        instances_wait(instance->instances, &request->region_wait);
    }
}

void service_api_kill(struct control_request *request)
{
    struct instance *instance = find_instance(request);
    if (instance == NULL)
        return;
    control_note(request, "service", instance->region, "The service in %s is killed.",
                 instance->region->name);
    commands_kill_service(request->control->faults.inject, instance->region,
                          control_command(request));
    control_reply(request, instance_describe(instance));
}

void service_api_route(struct control_request *request)
{
    struct buf error cleanup(buf_deinit) = {0};
    struct instance *instance = find_instance(request);
    if (instance == NULL)
        return;
    const char *command = control_command(request);
    uint8_t bit = (uint8_t)(1u << instance->region->index), on = request->route->variant ? bit : 0;
    if (on != 0)
        commands_end(request->control->faults.inject, instance->region, VERB_ROUTE_OFF, NULL,
                     command);
    if (instances_set_controls(instance->instances, on, bit ^ on, false, command, &error))
        control_reply(request, instance_describe(instance));
    else
        control_refuse(request, REFUSAL_ROUTING_CONTROL, "%s", buf_text(&error));
}
