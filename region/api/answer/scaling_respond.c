/* SPDX-License-Identifier: Apache-2.0 */
/* The answers of auto scaling, and the names that requests and answers share. */

#include <inttypes.h>

#include "conflict/base/alloc.h"
#include "conflict/region_id.h"
#include "region/api/answer/respond.h"
#include "region/item/item_json.h"
#include "region/table/throughput.h"

/* ---- Names ---- */

/* Names of tables and indexes need no escaping. */
void scaling_write_resource(struct buf *to, struct scaling_address address)
{
    buf_append_text(to, "table/");
    buf_append_bytes(to, address.table);
    if (address.index.len == 0)
        return;
    buf_append_text(to, "/index/");
    buf_append_bytes(to, address.index);
}

void scaling_write_arn_start(struct buf *to, struct arn_scope scope)
{
    arn_begin(to, "application-autoscaling", scope);
    buf_append_text(to, "scalable-target/" SCALING_ID_PREFIX);
}

static void write_target_arn(struct buf *to, const struct scaling_found *found,
                             struct arn_scope scope)
{
    buf_append_text(to, "\"");
    scaling_write_arn_start(to, scope);
    for (size_t i = 0; i < SCALING_ID_LEN; i++)
        buf_printf(to, "%02x", found->id[i]);
    buf_append_text(to, "\"");
}

static void write_policy_arn(struct buf *to, const struct scaling_found *found,
                             struct arn_scope scope)
{
    cleanup(buf_deinit) struct buf arn = {0};
    arn_begin(&arn, "autoscaling", scope);
    buf_append_text(&arn, "scalingPolicy:");
    describe_id(&arn, found->id);
    buf_append_text(&arn, ":resource/dynamodb/");
    scaling_write_resource(&arn, found->address);
    buf_append_text(&arn, ":policyName/");
    buf_append_bytes(&arn, found->target.policy.name);
    json_write_string(to, buf_view(&arn));
}

static void write_role(struct buf *to, const struct scaling_target *target, struct arn_scope scope)
{
    if (target->role.len > 0) {
        json_write_string(to, target->role);
        return;
    }
    buf_append_u8(to, '"');
    arn_begin_global(to, "iam", scope);
    buf_append_text(to, "role/aws-service-role/dynamodb.application-autoscaling.amazonaws.com/"
                        "AWSServiceRoleForApplicationAutoScaling_DynamoDBTable\"");
}

static const char *truth(bool value)
{
    return value ? "true" : "false";
}

/* The name and the configuration, whose object is left open. */
static void write_policy_start(struct buf *to, const struct scaling_policy *policy)
{
    buf_append_text(to, "\"PolicyName\":");
    json_write_string(to, policy->name);
    buf_printf(to, ",\"TargetTrackingScalingPolicyConfiguration\":{\"TargetValue\":%.15g%s",
               policy->utilization, policy->utilization == (int)policy->utilization ? ".0" : "");
    if (policy->out_cooldown.given)
        buf_printf(to, ",\"ScaleOutCooldown\":%" PRId64, policy->out_cooldown.value);
    if (policy->in_cooldown.given)
        buf_printf(to, ",\"ScaleInCooldown\":%" PRId64, policy->in_cooldown.value);
    if (policy->in_disabled.given)
        buf_printf(to, ",\"DisableScaleIn\":%s", truth(policy->in_disabled.value));
}

/* ---- Application Auto Scaling ---- */

void respond_no_members(struct answer *answer, const struct op *op)
{
    (void)answer;
    (void)op;
}

void respond_target_arn(struct answer *answer, const struct op *op)
{
    write_target_arn(answer_member(answer, "ScalableTargetARN"), op->control->scaling->found,
                     op_scope(op));
}

void respond_policy_arn(struct answer *answer, const struct op *op)
{
    write_policy_arn(answer_member(answer, "PolicyARN"), op->control->scaling->found, op_scope(op));
    buf_append_text(answer_member(answer, "Alarms"), "[]");
}

static void write_target(struct buf *to, const struct scaling_found *found, struct arn_scope scope)
{
    const struct scaling_target *target = &found->target;
    buf_printf(to, "\"MinCapacity\":%" PRIu64 ",\"MaxCapacity\":%" PRIu64 ",\"RoleARN\":",
               target->minimum, target->maximum);
    write_role(to, target, scope);
    buf_printf(to,
               ",\"SuspendedState\":{\"DynamicScalingInSuspended\":%s,"
               "\"DynamicScalingOutSuspended\":%s,\"ScheduledScalingSuspended\":%s},"
               "\"ScalableTargetARN\":",
               truth(target->suspended & SUSPENDED_IN), truth(target->suspended & SUSPENDED_OUT),
               truth(target->suspended & SUSPENDED_SCHEDULED));
    write_target_arn(to, found, scope);
    buf_append_text(to, ",\"CreationTime\":");
    describe_seconds(to, target->created_ms);
}

static void write_policy(struct buf *to, const struct scaling_found *found, struct arn_scope scope)
{
    write_policy_start(to, &found->target.policy);
    buf_printf(to,
               ",\"PredefinedMetricSpecification\":{\"PredefinedMetricType\":\"%s\"}},"
               "\"PolicyType\":\"TargetTrackingScaling\",\"Alarms\":[],\"PolicyARN\":",
               scaling_metric_name(found->address.writes));
    write_policy_arn(to, found, scope);
    buf_append_text(to, ",\"CreationTime\":");
    describe_seconds(to, found->target.policy.created_ms);
}

static void write_page(struct answer *answer, const struct op *op, const char *name,
                       void (*write)(struct buf *, const struct scaling_found *, struct arn_scope))
{
    const struct op_scaling *page = op->control->scaling;
    struct buf *to = answer_member(answer, name);
    buf_append_text(to, "[");
    for (uint32_t i = 0; i < page->found_count; i++) {
        struct scaling_address address = page->found[i].address;
        buf_printf(to, "%s{\"ServiceNamespace\":\"dynamodb\",\"ResourceId\":\"", i > 0 ? "," : "");
        scaling_write_resource(to, address);
        buf_printf(to, "\",\"ScalableDimension\":\"%s\",",
                   scaling_dimension_name(address.index.len > 0, address.writes));
        write(to, &page->found[i], op_scope(op));
        buf_append_text(to, "}");
    }
    buf_append_text(to, "]");
    if (!page->more)
        return;
    struct scaling_address last = page->found[page->found_count - 1].address;
    buf_append_text(answer_member(answer, "NextToken"), last.writes ? "\"W" : "\"R");
    scaling_write_resource(to, last);
    buf_append_text(to, "\"");
}

void respond_targets(struct answer *answer, const struct op *op)
{
    write_page(answer, op, "ScalableTargets", write_target);
}

void respond_scaling_policies(struct answer *answer, const struct op *op)
{
    write_page(answer, op, "ScalingPolicies", write_policy);
}

void respond_scaling_events(struct answer *answer, const struct op *op)
{
    bool scheduled = op->kind == OP_DESCRIBE_SCHEDULED_ACTIONS;
    buf_append_text(answer_member(answer, scheduled ? "ScheduledActions" : "ScalingActivities"),
                    "[]");
}

void respond_target_tags(struct answer *answer, const struct op *op)
{
    struct buf *to = answer_member(answer, "Tags");
    buf_append_text(to, "{");
    for (uint32_t i = 0; i < op->result.tag_count; i++) {
        buf_append_text(to, i > 0 ? "," : "");
        json_write_string(to, op->result.tags[i].key);
        buf_append_text(to, ":");
        json_write_string(to, op->result.tags[i].value);
    }
    buf_append_text(to, "}");
}

/* ---- DynamoDB's own operations ---- */

/* `owner` begins the names of the two members. A target without a policy counts as disabled. So
 * does each target of an on-demand table, but its limits and its policy are shown. */
static void write_settings(struct buf *to, const char *owner, const struct table *table,
                           struct bytes index, struct arn_scope scope)
{
    for (int writes = 0; writes < 2; writes++) {
        const struct scaling_target *target =
            throughput_scaling_in(table, index, writes, scope.region);
        buf_printf(to, ",\"%sProvisioned%sCapacityAutoScalingSettings\":{", owner,
                   writes ? "Write" : "Read");
        if (!target || target->policy.name.len == 0) {
            buf_append_text(to, "\"AutoScalingDisabled\":true,\"ScalingPolicies\":[]}");
            continue;
        }
        if (table->billing == BILLING_PAY_PER_REQUEST)
            buf_append_text(to, "\"AutoScalingDisabled\":true,");
        buf_printf(
            to, "\"MinimumUnits\":%" PRIu64 ",\"MaximumUnits\":%" PRIu64 ",\"AutoScalingRoleArn\":",
            target->minimum, target->maximum);
        write_role(to, target, scope);
        buf_append_text(to, ",\"ScalingPolicies\":[{");
        write_policy_start(to, &target->policy);
        buf_append_text(to, "}}]}");
    }
}

static void write_replica(struct buf *to, const struct table *table, struct arn_scope scope)
{
    const char *status = table_status_name(table->status);
    for (uint32_t i = 0; i < table->replica_count; i++) {
        if (table->replicas[i].region == scope.region)
            status = replica_status_name(table->replicas[i].status);
    }
    buf_printf(to, "{\"RegionName\":\"%s\",\"ReplicaStatus\":\"%s\"", region_id_name(scope.region),
               status);
    write_settings(to, "Replica", table, BYTES_NONE, scope);
    buf_append_text(to, ",\"GlobalSecondaryIndexes\":[");
    bool any = false;
    for (uint32_t at = THROUGHPUT_TABLE; throughput_next(table, &at); any = true) {
        buf_append_text(to, any ? ",{\"IndexName\":" : "{\"IndexName\":");
        json_write_string(to, throughput_subject(table, at));
        buf_printf(to, ",\"IndexStatus\":\"%s\"", index_status_name(table->indexes[at].status));
        write_settings(to, "", table, throughput_subject(table, at), scope);
        buf_append_text(to, "}");
    }
    buf_append_text(to, "]}");
}

static int by_name(const void *a, const void *b)
{
    return strcmp(region_id_name(*(const uint16_t *)a), region_id_name(*(const uint16_t *)b));
}

void respond_replica_scaling(struct answer *answer, const struct op *op)
{
    const struct table *table = op->result.table;
    uint16_t regions[VV_MAX + 1] = {table->region};
    for (uint32_t i = 0; i < table->replica_count; i++)
        regions[i + 1] = table->replicas[i].region;
    qsort(regions, table->replica_count + 1, sizeof(*regions), by_name);
    struct buf *to = answer_member(answer, "TableAutoScalingDescription");
    buf_printf(to, "{\"TableName\":\"%s\",\"TableStatus\":\"%s\",\"Replicas\":[", table->name,
               table_status_name(table->status));
    for (uint32_t i = 0; i <= table->replica_count; i++) {
        buf_append_text(to, i > 0 ? "," : "");
        write_replica(to, table, arn_scope_of(op->accounts, regions[i]));
    }
    buf_append_text(to, "]}");
}
