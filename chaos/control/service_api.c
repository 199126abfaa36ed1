/* SPDX-License-Identifier: Apache-2.0 */
/* Serves the routes of the user's service. None of them reads a body, so none can name a command or
 * an address. */

#include "chaos/control/routes.h"
#include "chaos/service/instances.h"
#include "conflict/base/alloc.h"

/* NULL: the request has been refused. */
static struct stack *find_stack(struct control_request *request)
{
    struct stack *stack = stacks_find(request->region);
    if (!control_body_has(request, 0))
        control_refuse(request, REFUSAL_BAD_VALUE, "expected no body");
    else if (request->control->cluster->stacks == NULL)
        control_refuse(request, REFUSAL_NO_SERVICE, SERVICE_ABSENT);
    else if (stack == NULL)
        control_refuse(request, REFUSAL_NO_SERVICE, "%s has no instance of the service",
                       request->region->name);
    else
        return stack;
    return NULL;
}

static void on_settled(struct cluster_wait *wait, bool reached)
{
    (void)reached; /* that is of all copies */
    struct control_request *request = container_of(wait, struct control_request, region_wait);
    const struct stack *stack = stacks_find(request->region);
    if (stack->state == COPY_RUNNING)
        control_reply(request, stack_describe(stack));
    else
        control_refuse(request, REFUSAL_SERVICE_FAILED, "%s",
                       stack->failure != NULL ? stack->failure
                                              : "the service was stopped before it answered");
}

void service_api_restart(struct control_request *request)
{
    struct stack *stack = find_stack(request);
    const struct region_process *region = request->region;
    if (stack == NULL)
        return;
    if (region->state != REGION_RUNNING) {
        control_refuse(request, REFUSAL_REGION_NOT_RUNNING,
                       "region %s is %s, and its service runs only with it", region->name,
                       region_state_name(region->state));
    } else {
        stack->killed |=
            stack->state != COPY_DEAD; /* so that the report has the restart as a fault */
        control_note(request, "service", region, "The service in %s is restarted.", region->name);
        stack_restart(stack);
        commands_end(request->control->faults.inject, region, VERB_SERVICE_KILL, NULL,
                     control_command(request));
        request->region_wait.done = on_settled;
        stacks_wait(stack->stacks, &request->region_wait);
    }
}

void service_api_kill(struct control_request *request)
{
    struct stack *stack = find_stack(request);
    if (stack == NULL)
        return;
    stack->killed = true;
    control_note(request, "service", stack->region, "The service in %s is killed.",
                 stack->region->name);
    stacks_update(stack->stacks);
    control_reply(request, stack_describe(stack));
}

void service_api_route(struct control_request *request)
{
    struct buf error cleanup(buf_deinit) = {0};
    struct stack *stack = find_stack(request);
    if (stack == NULL)
        return;
    const char *command = control_command(request);
    uint8_t bit = (uint8_t)(1u << stack->region->index), on = request->route->variant ? bit : 0;
    if (on != 0)
        commands_end(request->control->faults.inject, stack->region, VERB_ROUTE_OFF, NULL, command);
    if (stacks_set_controls(stack->stacks, on, bit ^ on, false, command, &error))
        control_reply(request, stack_describe(stack));
    else
        control_refuse(request, REFUSAL_ROUTING_CONTROL, "%s", buf_text(&error));
}
