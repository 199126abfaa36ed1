/* SPDX-License-Identifier: Apache-2.0 */
/* Serves the data plane of Application Recovery Controller at the front door. There is one control
 * panel, with a routing control for each Region that has a copy. Any ARN that ends in
 * routingcontrol/REGION names it, so a script may keep its own account and panel. */

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text_output.h"
#include "chaos/live/stack/stacks_internal.h"
#include "conflict/base/alloc.h"
#include "region/api/json/json.h"

#define PANEL "arn:aws:route53-recovery-control::000000000000:controlpanel/tidemark"
#define CONTROL "routingcontrol/"
enum { ARN_BYTES_MAX = 255, BODY_BYTES_MAX = 65536 };

struct call {
    struct stacks *stacks;
    json_t *body;
    json_t *error; /* NULL: none so far */
};

/* Both return NULL. */
static void *refuse(struct call *call, const char *reason, const char *message)
{
    call->error = json_pack("{s:s, s:s, s:s}", "__type", "ValidationException", "message", message,
                            "reason", reason);
    return NULL;
}

static void *refuse_control(struct call *call, const char *type, const char *arn,
                            const char *message)
{
    call->error = json_pack("{s:s, s:s, s:s, s:s}", "__type", type, "message", message,
                            "resourceId", arn, "resourceType", "RoutingControl");
    return NULL;
}

static struct stack *find_control(struct call *call, const json_t *entry)
{
    const char *arn = json_get_text_or(entry, "RoutingControlArn", "");
    const char *end = strstr(arn, CONTROL);
    if (*arn == 0 || strlen(arn) > ARN_BYTES_MAX)
        return refuse(call, "fieldValidationFailed", "RoutingControlArn: expected an ARN");
    stacks_each(stack, call->stacks)
        if (end != NULL && strcmp(end + strlen(CONTROL), stack->region->name) == 0)
            return stack;
    return refuse_control(call, "ResourceNotFoundException", arn,
                          "There is no such routing control. In Tidemark its ARN ends in " CONTROL
                          "REGION, for a Region that has a copy of the service.");
}

/* Takes the ARN. */
static json_t *describe(const struct stack *stack, json_t *arn)
{
    return json_pack("{s:o, s:s, s:s}", "RoutingControlArn", arn, "RoutingControlName",
                     stack->region->name, "RoutingControlState",
                     stack->stacks->routing.on >> stack_index(stack) & 1 ? "On" : "Off");
}

static json_t *get_state(struct call *call)
{
    const struct stack *stack = find_control(call, call->body);
    return stack == NULL
               ? NULL
               : describe(stack, json_incref(json_object_get(call->body, "RoutingControlArn")));
}

static json_t *list_controls(struct call *call)
{
    const char *panel = json_get_text_or(call->body, "ControlPanelArn", PANEL);
    const json_t *limit = json_object_get(call->body, "MaxResults");
    json_int_t left = limit == NULL ? SERVICE_REGIONS_MAX : json_integer_value(limit);
    uint64_t at, count = call->stacks->count;
    if (left < 1 || !text_parse_whole(json_get_text_or(call->body, "NextToken", "0"), count, &at))
        return refuse(call, "fieldValidationFailed",
                      "expected MaxResults of at least 1, and the NextToken of an earlier answer");
    json_t *list = json_array();
    for (; at < count && left > 0; at++, left--) {
        const struct stack *stack = &call->stacks->at[at];
        json_t *entry =
            describe(stack, json_sprintf("%s/" CONTROL "%s", panel, stack->region->name));
        json_object_update_new(entry, json_pack("{s:s, s:s}", "ControlPanelArn", panel,
                                                "ControlPanelName", "tidemark"));
        json_array_append_new(list, entry);
    }
    return json_pack("{s:o, s:o*}", "RoutingControls", list, "NextToken",
                     at < count ? json_sprintf("%d", (int)at) : NULL);
}

/* All entries take effect, or none. */
static json_t *update(struct call *call, const json_t *entries)
{
    struct buf error cleanup(buf_deinit) = {0};
    uint8_t on = 0, off = 0;
    if (json_array_size(entries) == 0)
        return refuse(call, "fieldValidationFailed",
                      "UpdateRoutingControlStateEntries: expected at least one entry");
    json_each(entry, entries) {
        const struct stack *stack = find_control(call, entry);
        bool is_on = json_has_text(entry, "RoutingControlState", "On");
        if (stack == NULL)
            return NULL;
        if (!is_on && !json_has_text(entry, "RoutingControlState", "Off"))
            return refuse(call, "fieldValidationFailed", "RoutingControlState: expected On or Off");
        *(is_on ? &on : &off) |= (uint8_t)(1u << stack_index(stack));
    }
    if ((on & off) != 0)
        return refuse(call, "other", "two entries give one routing control different states");
    bool unsafe = json_array_size(json_object_get(call->body, "SafetyRulesToOverride")) > 0;
    if (stacks_set_controls(call->stacks, on, off, unsafe, NULL, &error))
        return json_object();
    return refuse_control(call, "ConflictException",
                          json_get_text(json_array_get(entries, 0), "RoutingControlArn"),
                          buf_text(&error));
}

static json_t *update_state(struct call *call)
{
    json_t *entries cleanup(json_release) = json_pack("[O]", call->body);
    return update(call, entries);
}

static json_t *update_states(struct call *call)
{
    return update(call, json_object_get(call->body, "UpdateRoutingControlStateEntries"));
}

static json_t *serve(struct call *call, struct bytes operation)
{
    static const struct {
        const char *name;
        json_t *(*serve)(struct call *call);
    } operations[] = {{"GetRoutingControlState", get_state},
                      {"ListRoutingControls", list_controls},
                      {"UpdateRoutingControlState", update_state},
                      {"UpdateRoutingControlStates", update_states}};
    if (call->stacks == NULL)
        return refuse(call, "other", SERVICE_ABSENT);
    if (!json_is_object(call->body))
        return refuse(call, "cannotParse", "expected a JSON object of at most 64 KiB");
    for (size_t i = 0; i < array_len(operations); i++)
        if (bytes_is(operation, operations[i].name))
            return operations[i].serve(call);
    return refuse(call, "unknownOperation", "ARC's data plane has no such operation");
}

bool arc_serve(struct cluster *cluster, struct exchange *exchange)
{
    const struct http_request *request = exchange_request(exchange);
    const struct http_header type = {bytes_literal("content-type"),
                                     bytes_literal("application/x-amz-json-1.0")};
    struct bytes target = http_request_header(request, "x-amz-target");
    struct buf text cleanup(buf_deinit) = {0};
    if (!text_take_prefix(&target, "ToggleCustomerAPI."))
        return false;
    json_t *body cleanup(json_release) =
        request->body.len > BODY_BYTES_MAX
            ? NULL
            : json_loadb((const char *)request->body.at, request->body.len, 0, NULL);
    struct call call = {cluster->stacks, body, NULL};
    json_t *answer = serve(&call, target);
    int status = answer != NULL ? 200 : 400;
    text_json_take(answer != NULL ? answer : call.error, JSON_COMPACT, &text);
    exchange_respond(exchange, status, &type, 1, buf_view(&text));
    return true;
}
