/* SPDX-License-Identifier: Apache-2.0 */
/* UpdateTableReplicaAutoScaling becomes one update for each dimension that it names. AWS refuses an
 * incomplete update before it looks for the table. */

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/request/parse.h"

#define FAILED "Failed to update settings for global table with name"

/* Writes, and reads in each replica, of a table and all its indexes. */
enum { UPDATES_MAX = (1 + VV_MAX) * (1 + INDEXES_GLOBAL_MAX) };

static const char *table_text(const struct request *request)
{
    return bytes_copy_text(request->arena, request->op->table_name);
}

/* Either the limits and a policy, or none of them and AutoScalingDisabled. */
static bool check_complete(struct request *request, const json_t *settings, bool disable)
{
    static const char *const names[] = {"MaximumUnits", "ScalingPolicyUpdate", "MinimumUnits"};
    cleanup(buf_deinit) struct buf wrong = {0};
    for (size_t i = 0; i < array_len(names); i++) {
        if ((json_member(settings, names[i]) != NULL) == disable)
            buf_printf(&wrong, "%s'%s'", wrong.len > 0 ? ", " : "", names[i]);
    }
    return wrong.len == 0 ||
           op_fail(request->op, API_VALIDATION, FAILED "%s ‘%s’: Parameters %.*s %s.",
                   disable ? "" : ":", table_text(request), (int)wrong.len, (const char *)wrong.at,
                   disable ? "must be left blank when disabling auto scaling"
                           : "are required unless auto scaling is being disabled");
}

static struct bytes default_policy_name(struct request *request, const struct scaling_update *of)
{
    cleanup(buf_deinit) struct buf name = {0};
    buf_printf(&name, "%s:", scaling_metric_name(of->writes));
    scaling_write_resource(&name,
                           (struct scaling_address){request->op->table_name, of->index, false});
    size_t len = name.len < SCALING_POLICY_NAME_MAX ? name.len : SCALING_POLICY_NAME_MAX;
    return bytes_copy(request->arena, bytes_make(name.at, len));
}

static bool read_target(struct request *request, const json_t *settings, struct scaling_update *to)
{
    struct scaling_target *target = &to->target;
    const json_t *policy = json_member(settings, "ScalingPolicyUpdate");
    target->minimum = (uint64_t)request_integer(settings, "MinimumUnits");
    target->maximum = (uint64_t)request_integer(settings, "MaximumUnits");
    if (target->minimum > target->maximum)
        return request_refuse(request, "Maximum capacity cannot be less than minimum capacity");
    if (!scaling_read_printable(request, settings, "AutoScalingRoleArn", &target->role) ||
        !scaling_read_printable(request, policy, "PolicyName", &target->policy.name))
        return false;
    if (target->policy.name.len == 0)
        target->policy.name = default_policy_name(request, to);
    return scaling_read_tracking(request,
                                 json_member(policy, "TargetTrackingScalingPolicyConfiguration"),
                                 to->writes, &target->policy);
}

/* `update` says whose settings these are. They may be NULL. */
static bool add_update(struct request *request, const json_t *settings,
                       struct scaling_update update)
{
    struct op_scaling *scaling = request->op->control->scaling;
    if (!settings)
        return true;
    if (scaling->update_count == UPDATES_MAX)
        return op_fail(request->op, API_VALIDATION,
                       FAILED ": ‘%s’ because there are more updates than a table can have "
                              "dimensions.",
                       table_text(request));
    update.disable = json_is_true(json_member(settings, "AutoScalingDisabled"));
    if (!check_complete(request, settings, update.disable) ||
        (!update.disable && !read_target(request, settings, &update)))
        return false;
    scaling->updates[scaling->update_count++] = update;
    return true;
}

static bool add_index_updates(struct request *request, const json_t *list, const char *member,
                              struct scaling_update update)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *index = json_array_get(list, i);
        update.index = json_copy_text(request->arena, json_member(index, "IndexName"));
        if (!add_update(request, json_member(index, member), update))
            return false;
    }
    return true;
}

static bool add_replica_updates(struct request *request, const json_t *replica)
{
    const struct op_scaling *scaling = request->op->control->scaling;
    uint32_t before = scaling->update_count;
    struct scaling_update update = {0};
    if (!scaling_read_printable(request, replica, "RegionName", &update.region))
        return false;
    const char *region = bytes_copy_text(request->arena, update.region);
    for (uint32_t i = 0; i < before; i++) {
        if (!scaling->updates[i].writes && bytes_equal(scaling->updates[i].region, update.region))
            return op_fail(request->op, API_VALIDATION,
                           FAILED ": ‘%s’ because region ‘%s’ is named more than once.",
                           table_text(request), region);
    }
    if (!add_update(request,
                    json_member(replica, "ReplicaProvisionedReadCapacityAutoScalingUpdate"),
                    update) ||
        !add_index_updates(request, json_member(replica, "ReplicaGlobalSecondaryIndexUpdates"),
                           "ProvisionedReadCapacityAutoScalingUpdate", update))
        return false;
    return scaling->update_count > before ||
           op_fail(request->op, API_VALIDATION,
                   FAILED ": ‘%s’ because at least one update parameter must be specified for "
                          "region: ‘%s’.",
                   table_text(request), region);
}

bool parse_update_replica_scaling(struct request *request)
{
    static const char writes[] = "ProvisionedWriteCapacityAutoScalingUpdate";
    const json_t *body = request->body, *replicas = json_member(body, "ReplicaUpdates");
    struct op_scaling *scaling = arena_new(request->arena, struct op_scaling);
    scaling->updates = arena_array(request->arena, struct scaling_update, UPDATES_MAX);
    request->op->control->scaling = scaling;
    struct scaling_update update = {.writes = true};
    if (!request_read_table(request) || !add_update(request, json_member(body, writes), update) ||
        !add_index_updates(request, json_member(body, "GlobalSecondaryIndexUpdates"), writes,
                           update))
        return false;
    for (size_t i = 0; i < json_array_size(replicas); i++) {
        if (!add_replica_updates(request, json_array_get(replicas, i)))
            return false;
    }
    return scaling->update_count > 0 ||
           op_fail(request->op, API_VALIDATION,
                   FAILED ": ‘%s’ because at least one update parameter must be specified.",
                   table_text(request));
}
