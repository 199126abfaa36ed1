/* SPDX-License-Identifier: Apache-2.0 */
/* Application Auto Scaling, and DynamoDB's two operations on the auto scaling of replicas. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/lib/settings_json.h"

#define REGISTER_TARGET(node, body, parts) CALL(node, "RegisterScalableTarget", body, parts)
#define PUT_POLICY(body, parts) CALL(0, "PutScalingPolicy", body, parts)
#define TARGETS(node, members, parts)                                                              \
    CALL(node, "DescribeScalableTargets", NAMESPACE members, parts)
#define POLICIES(members, parts) CALL(0, "DescribeScalingPolicies", NAMESPACE members, parts)
#define MISSING "ObjectNotFoundException|"
#define UNSUPPORTED REFUSED "Unsupported service namespace, resource type or scalable dimension"

/* clang-format off */

static const struct script_step targets[] = {
    REGISTER_TARGET(0, OF_TABLE("Read") "," RANGE(1, 2),
           REFUSED "DynamoDB table does not exist: table/tab"),
    CREATE(UNITS(5, 5) "," GSI("," UNITS(1, 1)), ""),
    REGISTER_TARGET(0, NAMESPACE ",`ResourceId`:`tab`,`ScalableDimension`:`dynamodb:table:"
           "ReadCapacityUnits`", UNSUPPORTED),
    REGISTER_TARGET(0, NAMESPACE ",`ResourceId`:`table/tab`,`ScalableDimension`:`dynamodb:index:"
           "ReadCapacityUnits`", UNSUPPORTED),
    CALL(0, "DescribeScalableTargets", "`ServiceNamespace`:`ecs`", UNSUPPORTED),
    REGISTER_TARGET(0, OF_TABLE("Read") ",`MinCapacity`:1",
           REFUSED "MinCapacity and MaxCapacity are required"),
    REGISTER_TARGET(0, OF_TABLE("Read") "," RANGE(3, 2),
           REFUSED "Maximum capacity cannot be less than minimum"),
    PUT_POLICY(OF_TABLE("Read") "," POLICY("p", "Read", "70"),
           MISSING "No scalable target registered for service "
               "namespace: dynamodb, resource ID: table/tab, scalable dimension: dynamodb:table:"
               "ReadCapacityUnits"),
    REGISTER_TARGET(0, OF_TABLE("Read") "," RANGE(1,
           2) ",`SuspendedState`:{`DynamicScalingOutSuspended`:true}",
                    "`arn:aws:application-autoscaling:us-east-1:000000000000:scalable-target/0d26"),
    REGISTER_TARGET(0, OF_TABLE("Read") ",`MaxCapacity`:9", ""),
    PUT_POLICY(OF_TABLE("Read") "," POLICY("p", "Write", "70"),
           REFUSED "DynamoDBReadCapacityUtilization"),
    PUT_POLICY(OF_TABLE("Read") "," POLICY("p", "Read", "100"),
           REFUSED "between '10.0' and '90.0', but was '100.0'."),
    PUT_POLICY(OF_TABLE("Read") "," POLICY("a\\`b", "Read",
           "19.9,`ScaleInCooldown`:60,`DisableScaleIn`:false"),
               ":resource/dynamodb/table/tab:policyName/a\\`b`"),
    PUT_POLICY(OF_TABLE("Read") "," POLICY("q", "Read", "70"),
           REFUSED "Only one TargetTrackingScaling policy"),
    SCALE(0, OF_INDEX, "Write"),
    SCALE(0, OF_TABLE, "Write"),
    RESTART(0),
    TARGETS(0, ",`MaxResults`:2", OF_TABLE("Read") "," RANGE(1,
           9) "|AWSServiceRoleForApplicationAutoScaling_DynamoDBTable"
            "|InSuspended`:false,`DynamicScalingOutSuspended`:true|" OF_TABLE("Write")
            "|`NextToken`:`Wtable/tab`|!gsi"),
    TARGETS(0, ",`MaxResults`:1,`NextToken`:`Wtable/tab`",
           OF_INDEX("Write") "|!NextToken|!dynamodb:table"),
    TARGETS(0, ",`NextToken`:`?`", "InvalidNextTokenException"),
    TARGETS(0, ",`ResourceIds`:[`table/tab/index/gsi`]", OF_INDEX("Write") "|!dynamodb:table"),
    TARGETS(0, ",`ResourceIds`:[`nonsense`]", "[]"),
    TARGETS(0, ",`ScalableDimension`:`dynamodb:table:WriteCapacityUnits`",
           OF_TABLE("Write") "|!Read|!gsi"),
    POLICIES(",`PolicyNames`:[`a\\`b`]",
           "`TargetValue`:19.9,`ScaleInCooldown`:60,`DisableScaleIn`:false,|!Write"),
    POLICIES(",`ResourceId`:`table/tab/index/gsi`", "`TargetValue`:70.0,|!dynamodb:table"),
    CALL(0, "DeleteScalingPolicy", OF_TABLE("Write") ",`PolicyName`:`q`",
           MISSING "No scaling policy found"),
    CALL(0, "DeleteScalingPolicy", OF_TABLE("Write") ",`PolicyName`:`p`", "{}"),
    CALL(0, "DeregisterScalableTarget", OF_TABLE("Read"), "{}"),
    CALL(0, "DeregisterScalableTarget", OF_TABLE("Read"), MISSING "No scalable target found"),
    UPDATE(0, GSI_ACTION("Delete", GSI_NAME), ""),
    POLICIES("", "[]"),
    REGISTER_TARGET(0, OF_INDEX("Read") "," RANGE(1, 2), REFUSED "DynamoDB index does not exist"),
    DESCRIBE(0, SHOWN(5, 5)),
    CALL(0, "DescribeScalingActivities", NAMESPACE, "{`ScalingActivities`:[]}"),
    CALL(0, "DescribeScheduledActions", NAMESPACE, "{`ScheduledActions`:[]}"),
    UPDATE(0, ON_DEMAND, ""),
    REGISTER_TARGET(0, OF_TABLE("Read") "," RANGE(1, 2),
           REFUSED "PAY_PER_REQUEST table mode is not scalable."),
    CALL(0, "DeleteTable", TAB, ""),
    TARGETS(0, "", "[]"),
};

#define SHOW(node, parts) CALL(node, "DescribeTableReplicaAutoScaling", TAB, parts)
#define SET(node, members, parts) \
    CALL(node, "UpdateTableReplicaAutoScaling", TAB "," members, parts)
#define LIMITS(low, high) "`MinimumUnits`:" #low ",`MaximumUnits`:" #high
#define TRACK \
    "`ScalingPolicyUpdate`:{`TargetTrackingScalingPolicyConfiguration`:{`TargetValue`:40}}"
#define WRITES(members) "`ProvisionedWriteCapacityAutoScalingUpdate`:{" members "}"
#define READS(region, members) \
    "`ReplicaUpdates`:[{`RegionName`:`" region "`," \
    "`ReplicaProvisionedReadCapacityAutoScalingUpdate`:{" members "}}]"
#define OFF "`AutoScalingDisabled`:true"
#define READ_IS "ReadCapacityAutoScalingSettings`:{"
#define WRITE_IS "WriteCapacityAutoScalingSettings`:{"

static const struct script_step replicas[] = {
    SET(0, WRITES(LIMITS(1, 2)),
           REFUSED "Failed to update settings for global table with name: ‘tab’: "
        "Parameters 'ScalingPolicyUpdate' are required unless auto scaling is being disabled."),
    SET(0, WRITES(TRACK), REFUSED "Parameters 'MaximumUnits', 'MinimumUnits' are required unless"),
    SET(0, WRITES(OFF "," TRACK),
           REFUSED "Parameters 'ScalingPolicyUpdate' must be left blank when"),
    SET(0, "`ReplicaUpdates`:[{`RegionName`:`eu-west-1`}]",
           REFUSED "at least one update parameter"),
    CREATE(UNITS(5, 5) "," GSI("," UNITS(1, 1)), ""),
    SHOW(0, "ResourceNotFoundException|Global table with name: 'tab' does not exist."),
    SET(0, WRITES(OFF), "ResourceNotFoundException|Global table with name: 'tab' does not exist."),
    SCALE(0, OF_TABLE, "Write"), SCALE(0, OF_INDEX, "Write"), SCALE(0, OF_TABLE, "Read"),
    UPDATE(0, REPLICA("Create", "eu-west-1", ""), ""),
    WAIT(2000),
    SHOW(0, "`RegionName`:`eu-west-1`,`ReplicaStatus`:`ACTIVE`|" READ_IS LIMITS(5,
           50) "|" WRITE_IS LIMITS(5, 50)
            "|" GSI_NAME ",`IndexStatus`:`ACTIVE`|" READ_IS OFF ",`ScalingPolicies`:[]}|"
            WRITE_IS LIMITS(5, 50)
            "|`RegionName`:`us-east-1`"),
    SET(0, READS("us-west-2", OFF), "ResourceNotFoundException"),
    SET(0, "`GlobalSecondaryIndexUpdates`:[{`IndexName`:`nope`," WRITES(OFF) "}]",
           "ResourceNotFoundException"),
    SET(0, WRITES(LIMITS(2, 20) "," TRACK) "," READS("eu-west-1", LIMITS(3, 30) "," TRACK), ""),
    SET(0, "`GlobalSecondaryIndexUpdates`:[{" GSI_NAME "," WRITES(LIMITS(4,
           40) "," TRACK) "}],`ReplicaUpdates`:[{"
           "`RegionName`:`us-east-1`,`ReplicaGlobalSecondaryIndexUpdates`:[{" GSI_NAME
           ",`ProvisionedReadCapacityAutoScalingUpdate`:{" LIMITS(6, 60) "," TRACK "}}]}]", ""),
    WAIT(100),
    SHOW(1, "eu-west-1|" READ_IS LIMITS(3,
           30) "|`PolicyName`:`DynamoDBReadCapacityUtilization:table/tab`|"
            WRITE_IS LIMITS(2, 20) "|" READ_IS OFF "|" WRITE_IS LIMITS(4,
            40) "|`RegionName`:`us-east-1`|"
            READ_IS LIMITS(5, 50) "|" WRITE_IS LIMITS(2, 20) "|" READ_IS LIMITS(6, 60)),
    TARGETS(1, "", OF_TABLE("Read") "," RANGE(3,
           30) "|:eu-west-1:|" OF_TABLE("Write") "," RANGE(2, 20)),
    REGISTER_TARGET(0, OF_TABLE("Read") "," RANGE(7, 70), ""),
    REGISTER_TARGET(1, OF_TABLE("Write") "," RANGE(8, 80), ""),
    WAIT(100),
    SHOW(0, READ_IS LIMITS(3, 30) "|`RegionName`:`us-east-1`|" READ_IS LIMITS(7,
           70) "|" WRITE_IS LIMITS(8, 80)),
    SET(1, READS("eu-west-1", OFF), ""),
    TARGETS(1, "", "!table:Read"),
    /* A new index is scaled like its table, so a further replica passes the check of scaling. */
    UPDATE(0, GSI_ACTION("Delete", GSI_NAME), ""), WAIT(2000),
    UPDATE(1, DEFINED "," GSI_ACTION("Create", GSI_DEFINITION "," UNITS(1, 1)), ""), WAIT(2000),
    TARGETS(0, ",`ResourceIds`:[`table/tab/index/gsi`]",
           OF_INDEX("Write") "," RANGE(8, 80) "|!index:Read"),
    POLICIES(",`ResourceId`:`table/tab/index/gsi`",
           "`DynamoDBWriteCapacityUtilization:table/tab/index/gsi`|`TargetValue`:40.0"),
    UPDATE(0, REPLICA("Create", "ap-northeast-1", ""), ""), WAIT(2000),
    SHOW(0, "ap-northeast-1|" WRITE_IS LIMITS(8, 80) "|" GSI_NAME "|" WRITE_IS LIMITS(8, 80)),
    UPDATE(0, REPLICA("Delete", "ap-northeast-1", ""), ""), WAIT(2000),
    UPDATE(0, ON_DEMAND, ""),
    SHOW(0, WRITE_IS OFF "," LIMITS(8, 80) "|`TargetValue`:40.0|" GSI_NAME "|"
           WRITE_IS OFF "," LIMITS(8, 80)),
    SET(0, WRITES(LIMITS(1, 2) "," TRACK),
           REFUSED "Failed to update global table with name ‘tab‘. Replicas "
        "'us-east-1', 'eu-west-1' BillingMode is PayPerRequest. You must convert table's "
        "BillingMode to PROVISIONED"),
    SET(0, WRITES(OFF), ""),
};

/* clang-format on */

static void targets_and_policies(void **state)
{
    (void)state;
    script_play(1, 0, targets, array_len(targets));
}

static void scaling_of_replicas(void **state)
{
    (void)state;
    script_play(3, 0, replicas, array_len(replicas));
}

static void call_on(struct fixture *f, const char *operation, const char *arn, const char *members,
                    const char *part)
{
    char body[256];
    snprintf(body, sizeof(body), "{\"ResourceARN\":%s%s}", arn, members);
    region_expect(f, 0, operation, body, part);
}

static void tags_go_with_their_target(void **state)
{
    (void)state;
    static const struct script_step begin[] = {
        CREATE(UNITS(5, 5), ""),
        REGISTER_TARGET(0, OF_TABLE("Read") "," RANGE(1, 2) ",`Tags`:{`b`:`1`,`c`:`2`}", ""),
        REGISTER_TARGET(0, OF_TABLE("Read") ",`Tags`:{`d`:`3`}", REFUSED "already exists")};
    static const struct script_step end[] = {
        CALL(0, "DeregisterScalableTarget", OF_TABLE("Read"), "")};
    struct fixture f;
    fixture_init(&f, 1);
    script_run(&f, begin, array_len(begin));
    const char *found =
        strstr(region_call(&f, 0, "DescribeScalableTargets", "{\"ServiceNamespace\":\"dynamodb\"}"),
               "\"arn:aws:application-autoscaling");
    char arn[128];
    snprintf(arn, sizeof(arn), "%.*s", (int)strcspn(found, ","), found);
    call_on(&f, "TagScalableTarget", arn, ",\"Tags\":{\"a\":\"\",\"c\":\"4\"}", "{}");
    call_on(&f, "TagScalableTarget", arn, ",\"Tags\":{\"aws:a\":\"\"}", "ValidationException");
    call_on(&f, "UntagScalableTarget", arn, ",\"TagKeys\":[\"b\"]", "{}");
    fixture_restart(&f, 0);
    call_on(&f, "ListTagsForResource", arn, "", "{\"Tags\":{\"a\":\"\",\"c\":\"4\"}}");
    for (int i = 2; i <= TAGS_MAX; i++) {
        char tag[32];
        snprintf(tag, sizeof(tag), ",\"Tags\":{\"%d\":\"\"}", i);
        call_on(&f, "TagScalableTarget", arn, tag, i < TAGS_MAX ? "{}" : "TooManyTagsException");
    }
    script_run(&f, end, array_len(end));
    call_on(&f, "ListTagsForResource", arn, "", "ResourceNotFoundException");
    fixture_deinit(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(targets_and_policies),
        cmocka_unit_test(scaling_of_replicas),
        cmocka_unit_test(tags_go_with_their_target),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
