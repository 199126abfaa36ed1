/* SPDX-License-Identifier: Apache-2.0 */
/* The requests of auto scaling, as shape_tables.c has those of tables. */

#include "region/api/shape/shape_parts.h"

static const struct shape integer = {.kind = SHAPE_INTEGER};
static const struct shape number = {.kind = SHAPE_LONG}; /* the check of types takes any number */
static const struct shape capacity = {
    .kind = SHAPE_INTEGER, .min_given = true, .min = 1, .max_given = true, .max = INT32_MAX};
#define TEXT(name, low, high)                                                                      \
    static const struct shape name = {                                                             \
        .kind = SHAPE_STRING, .min_given = true, .min = low, .max_given = true, .max = high}
TEXT(resource, 1, 1600);
TEXT(role, 1, SCALING_ROLE_MAX);
TEXT(policy_name, 1, 256);
TEXT(target_arn, 1, 1011);
TEXT(short_text, 1, 256);
LIST(texts, string);
MAP(tags, "java.lang.String", string);
ENUMERATION(policy_type, "PredictiveScaling", "StepScaling", "TargetTrackingScaling");

/* ---- Application Auto Scaling ---- */

#define ADDRESS                                                                                    \
    {"ServiceNamespace", &short_text, true}, {"ResourceId", &resource, true},                      \
    {                                                                                              \
        "ScalableDimension", &short_text, true                                                     \
    }
#define PAGE                                                                                       \
    {"ServiceNamespace", &short_text, true}, {"ScalableDimension", &short_text, false},            \
        {"MaxResults", &integer, false}, {"NextToken", &string, false}, END
#define TRACKING                                                                                   \
    {"TargetValue", &number, true}, {"ScaleOutCooldown", &integer, false},                         \
        {"ScaleInCooldown", &integer, false}, {"DisableScaleIn", &boolean, false}, END

MEMBERS(suspended_members) = {{"DynamicScalingInSuspended", &boolean, false},
                              {"DynamicScalingOutSuspended", &boolean, false},
                              {"ScheduledScalingSuspended", &boolean, false},
                              END};
STRUCT(suspended, "SuspendedState", suspended_members);
MEMBERS(register_members) = {ADDRESS,
                             {"MinCapacity", &capacity, false},
                             {"MaxCapacity", &capacity, false},
                             {"RoleARN", &role, false},
                             {"SuspendedState", &suspended, false},
                             {"Tags", &tags, false},
                             END};
REQUEST(register_target, "RegisterScalableTargetRequest", register_members);
MEMBERS(deregister_members) = {ADDRESS, END};
REQUEST(deregister_target, "DeregisterScalableTargetRequest", deregister_members);
MEMBERS(describe_targets_members) = {{"ResourceIds", &texts, false}, PAGE};
REQUEST(describe_targets, "DescribeScalableTargetsRequest", describe_targets_members);

MEMBERS(metric_members) = {{"PredefinedMetricType", &short_text, true}, END};
STRUCT(metric, "PredefinedMetricSpecification", metric_members);
MEMBERS(tracking_members) = {{"PredefinedMetricSpecification", &metric, false}, TRACKING};
STRUCT(tracking, "TargetTrackingScalingPolicyConfiguration", tracking_members);
MEMBERS(put_policy_members) = {{"PolicyName", &policy_name, true},
                               ADDRESS,
                               {"PolicyType", &policy_type, false},
                               {"TargetTrackingScalingPolicyConfiguration", &tracking, false},
                               END};
REQUEST(put_policy_of_target, "PutScalingPolicyRequest", put_policy_members);
MEMBERS(delete_policy_members) = {{"PolicyName", &resource, true}, ADDRESS, END};
REQUEST(delete_policy_of_target, "DeleteScalingPolicyRequest", delete_policy_members);
MEMBERS(describe_policies_members) = {
    {"PolicyNames", &texts, false}, {"ResourceId", &resource, false}, PAGE};
REQUEST(describe_policies, "DescribeScalingPoliciesRequest", describe_policies_members);
MEMBERS(events_members) = {{"ResourceId", &resource, false}, PAGE};
REQUEST(describe_scaling_events, "DescribeScalingActivitiesRequest", events_members);

MEMBERS(tag_members) = {{"ResourceARN", &target_arn, true}, {"Tags", &tags, true}, END};
REQUEST(tag_target, "TagResourceRequest", tag_members);
MEMBERS(untag_members) = {{"ResourceARN", &target_arn, true}, {"TagKeys", &texts, true}, END};
REQUEST(untag_target, "UntagResourceRequest", untag_members);
MEMBERS(list_tags_members) = {{"ResourceARN", &target_arn, true}, END};
REQUEST(list_target_tags, "ListTagsForResourceRequest", list_tags_members);

/* ---- UpdateTableReplicaAutoScaling ---- */

MEMBERS(plain_tracking_members) = {TRACKING};
STRUCT(plain_tracking, "AutoScalingTargetTrackingScalingPolicyConfigurationUpdate",
       plain_tracking_members);
MEMBERS(policy_update_members) = {
    {"PolicyName", &policy_name, false},
    {"TargetTrackingScalingPolicyConfiguration", &plain_tracking, true},
    END};
STRUCT(policy_update, "AutoScalingPolicyUpdate", policy_update_members);
MEMBERS(settings_members) = {{"MinimumUnits", &units, false},
                             {"MaximumUnits", &units, false},
                             {"AutoScalingDisabled", &boolean, false},
                             {"AutoScalingRoleArn", &role, false},
                             {"ScalingPolicyUpdate", &policy_update, false},
                             END};
STRUCT(settings, "AutoScalingSettingsUpdate", settings_members);
MEMBERS(index_write_members) = {{"IndexName", &plain_name, true},
                                {"ProvisionedWriteCapacityAutoScalingUpdate", &settings, false},
                                END};
STRUCT(index_write, "GlobalSecondaryIndexAutoScalingUpdate", index_write_members);
LIST_BOUNDED(index_writes, index_write, 1, 0);
MEMBERS(index_read_members) = {{"IndexName", &plain_name, true},
                               {"ProvisionedReadCapacityAutoScalingUpdate", &settings, false},
                               END};
STRUCT(index_read, "ReplicaGlobalSecondaryIndexAutoScalingUpdate", index_read_members);
LIST(index_reads, index_read);
MEMBERS(replica_members) = {{"RegionName", &short_text, true},
                            {"ReplicaGlobalSecondaryIndexUpdates", &index_reads, false},
                            {"ReplicaProvisionedReadCapacityAutoScalingUpdate", &settings, false},
                            END};
STRUCT(replica, "ReplicaAutoScalingUpdate", replica_members);
LIST_BOUNDED(replicas, replica, 1, 0);
MEMBERS(update_members) = {{"GlobalSecondaryIndexUpdates", &index_writes, false},
                           {"TableName", &table_name, true},
                           {"ProvisionedWriteCapacityAutoScalingUpdate", &settings, false},
                           {"ReplicaUpdates", &replicas, false},
                           END};
REQUEST(update_replica_scaling, "UpdateTableReplicaAutoScalingInput", update_members);
