/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/aws/arc.h"

#include "chaos/base/text/text.h"
#include "chaos/service/instances.h"

#define SIGNING_NAME "route53-recovery-cluster"
#define PANEL "arn:aws:route53-recovery-control::%s:controlpanel/tidemark"
#define CONTROL "routingcontrol/"
#define ENTRY "RoutingControlArn! RoutingControlState!"
enum { ARN_BYTES_MAX = 255 };

static void *refuse_control(struct aws_call *call, const char *type, const json_t *entry,
                            const char *message)
{
    call->details = json_pack("{s:s, s:s}", "resourceId", json_get_text(entry, "RoutingControlArn"),
                              "resourceType", "RoutingControl");
    return aws_refuse(call, type, "%s", message);
}

struct control {
    const char *name, *arn; /* the second may be NULL */
    uint8_t region;
    bool reversed;
};

/* With the user's own records, only their controls exist. The name is NULL if there is none. */
static struct control control_of(const struct region_process *region)
{
    const struct hosted_zone *zone = region->cluster->config->service.settings.zone;
    const struct route_check *own =
        zone != NULL ? hosted_zone_control(zone, (uint8_t)region->index) : NULL;
    if (instances_find(region) == NULL || (own == NULL && zone != NULL))
        return (struct control){0};
    return own != NULL ? (struct control){own->control, own->arn, own->region, own->reversed}
                       : (struct control){region->name, NULL, (uint8_t)region->index, false};
}

/* Also checks the caller's policy. The name is NULL if the call is refused. */
static struct control find_control(struct aws_call *call, const json_t *entry)
{
    struct cluster *cluster = call->region->cluster;
    const char *arn = json_get_text_or(entry, "RoutingControlArn", ""), *end = strstr(arn, CONTROL);
    char *action cleanup(text_release) = text_new(SIGNING_NAME ":%s", call->operation->name);
    struct buf advice cleanup(buf_deinit) = {0};
    if (*arn == 0 || strlen(arn) > ARN_BYTES_MAX)
        aws_refuse(call, NULL, "RoutingControlArn must be an ARN.");
    else if (aws_allow(call, action, arn) && cluster->instances == NULL)
        aws_refuse(call, NULL, SERVICE_ABSENT);
    if (call->error != NULL)
        return (struct control){0};
    end = end != NULL ? end + strlen(CONTROL) : "";
    cluster_each(region, cluster) {
        const struct control control = control_of(region);
        if (control.name == NULL)
            continue;
        if (strcmp(end, control.name) == 0 || strcmp(end, region->name) == 0 ||
            (control.arn != NULL && strcmp(arn, control.arn) == 0))
            return control;
        buf_printf(&advice, "%s" CONTROL "%s", advice.len > 0 ? " or " : "", control.name);
    }
    char *message cleanup(text_release) =
        advice.len > 0
            ? text_new("There is no such routing control. In Tidemark its ARN ends in %s.",
                       buf_text(&advice))
            : text_new("No record of the service has a check of a routing control.");
    refuse_control(call, "ResourceNotFoundException", entry, message);
    return (struct control){0};
}

/* Takes `more`. */
static json_t *describe(const struct aws_call *call, struct control control, json_t *more)
{
    const bool is_on = instances_routing(call->region->cluster->instances).on >> control.region & 1;
    json_t *json = json_pack("{s:s, s:s}", "RoutingControlName", control.name,
                             "RoutingControlState", is_on != control.reversed ? "On" : "Off");
    json_object_update_new(json, more);
    return json;
}

static json_t *get_state(struct aws_call *call)
{
    const struct control control = find_control(call, call->body);
    return control.name != NULL ? describe(call, control, json_incref(call->body)) : NULL;
}

static json_t *list_controls(struct aws_call *call)
{
    static const struct aws_paging paging = {"RoutingControls", "NextToken",         "MaxResults",
                                             "NextToken",       SERVICE_REGIONS_MAX, INT32_MAX};
    char *own cleanup(text_release) = text_new(PANEL, call->region->account.text);
    const char *panel = json_get_text_or(call->body, "ControlPanelArn", own);
    if (call->region->cluster->instances == NULL)
        return aws_refuse(call, NULL, SERVICE_ABSENT);
    json_t *all = json_array();
    cluster_each(region, call->region->cluster) {
        const struct control control = control_of(region);
        if (control.name == NULL)
            continue;
        json_t *arn = control.arn != NULL ? json_string(control.arn)
                                          : json_sprintf("%s/" CONTROL "%s", panel, control.name);
        json_array_append_new(
            all, describe(call, control,
                          json_pack("{s:o, s:s, s:s}", "RoutingControlArn", arn, "ControlPanelArn",
                                    panel, "ControlPanelName", "tidemark")));
    }
    return aws_page(call, &paging, all);
}

/* All entries take effect, or none. */
static json_t *update(struct aws_call *call, const json_t *entries)
{
    struct buf error cleanup(buf_deinit) = {0};
    uint8_t on = 0, off = 0;
    json_each(entry, entries) {
        const struct control control = find_control(call, entry);
        if (control.name == NULL || !aws_check_word(call, entry, "RoutingControlState", "On Off"))
            return NULL;
        *(json_has_text(entry, "RoutingControlState", "On") != control.reversed ? &on : &off) |=
            (uint8_t)(1u << control.region);
    }
    if ((on | off) == 0 || (on & off) != 0)
        return aws_refuse(call, NULL,
                          "There must be an entry, and only one state for each routing control.");
    bool unsafe = json_array_size(json_object_get(call->body, "SafetyRulesToOverride")) > 0;
    if (instances_set_controls(call->region->cluster->instances, on, off, unsafe, NULL, &error))
        return json_object();
    return refuse_control(call, "ConflictException", json_array_get(entries, 0), buf_text(&error));
}

static json_t *update_state(struct aws_call *call)
{
    json_t *entries cleanup(json_release) = json_pack("[O]", call->body);
    return update(call, entries);
}

static json_t *update_states(struct aws_call *call)
{
    const json_t *entries = json_object_get(call->body, "UpdateRoutingControlStateEntries");
    json_each(entry, entries)
        if (!aws_check(call, entry, ENTRY))
            return NULL;
    return update(call, entries);
}

static const struct aws_operation operations[] = {
    {"GetRoutingControlState", "RoutingControlArn!", get_state, .action = ""},
    {"ListRoutingControls", "ControlPanelArn NextToken MaxResults#", .run = list_controls},
    {"UpdateRoutingControlState", ENTRY " SafetyRulesToOverride[", update_state, .action = ""},
    {"UpdateRoutingControlStates", "UpdateRoutingControlStateEntries[! SafetyRulesToOverride[",
     update_states, .action = ""},
    {0}};

const struct aws_service aws_arc = {.signing_name = SIGNING_NAME,
                                    .title = "ARC",
                                    .protocol = AWS_JSON_1_0,
                                    .target = "ToggleCustomerAPI.",
                                    .global = true,
                                    .operations = operations};
