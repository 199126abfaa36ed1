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

/* Also checks the caller's policy. NULL: the call is refused. */
static const struct region_process *find_control(struct aws_call *call, const json_t *entry)
{
    struct cluster *cluster = call->region->cluster;
    const char *arn = json_get_text_or(entry, "RoutingControlArn", ""), *end = strstr(arn, CONTROL);
    char *action cleanup(text_release) = text_new(SIGNING_NAME ":%s", call->operation->name);
    if (*arn == 0 || strlen(arn) > ARN_BYTES_MAX)
        return aws_refuse(call, NULL, "RoutingControlArn must be an ARN.");
    if (!aws_allow(call, action, arn))
        return NULL;
    if (cluster->instances == NULL)
        return aws_refuse(call, NULL, SERVICE_ABSENT);
    cluster_each(region, cluster)
        if (end != NULL && strcmp(end + strlen(CONTROL), region->name) == 0 &&
            instances_control_state(region) != NULL)
            return region;
    return refuse_control(call, "ResourceNotFoundException", entry,
                          "There is no such routing control. In Tidemark its ARN ends in " CONTROL
                          "REGION, for a Region that has an instance of the service.");
}

/* Takes `more`. */
static json_t *describe(const struct region_process *region, json_t *more)
{
    json_t *control = json_pack("{s:s, s:s}", "RoutingControlName", region->name,
                                "RoutingControlState", instances_control_state(region));
    json_object_update_new(control, more);
    return control;
}

static json_t *get_state(struct aws_call *call)
{
    const struct region_process *region = find_control(call, call->body);
    return region != NULL ? describe(region, json_incref(call->body)) : NULL;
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
    cluster_each(region, call->region->cluster)
        if (instances_control_state(region) != NULL)
            json_array_append_new(
                all, describe(region, json_pack("{s:s++, s:s, s:s}", "RoutingControlArn", panel,
                                                "/" CONTROL, region->name, "ControlPanelArn", panel,
                                                "ControlPanelName", "tidemark")));
    return aws_page(call, &paging, all);
}

/* All entries take effect, or none. */
static json_t *update(struct aws_call *call, const json_t *entries)
{
    struct buf error cleanup(buf_deinit) = {0};
    uint8_t on = 0, off = 0;
    json_each(entry, entries) {
        const struct region_process *region = find_control(call, entry);
        if (region == NULL || !aws_check_word(call, entry, "RoutingControlState", "On Off"))
            return NULL;
        *(json_has_text(entry, "RoutingControlState", "On") ? &on : &off) |=
            (uint8_t)(1u << region->index);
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
