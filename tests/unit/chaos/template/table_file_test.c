/* SPDX-License-Identifier: Apache-2.0 */
/* Files of tables become plans: each form, CloudFormation's functions, and what is refused. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chaos/template/table_file.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/region_id.h"

#define KEYS                                                                                       \
    "AttributeDefinitions: [{AttributeName: pk, AttributeType: S}], "                              \
    "KeySchema: [{AttributeName: pk, KeyType: HASH}]"
#define ON_DEMAND KEYS ", BillingMode: PAY_PER_REQUEST"
#define REQUEST(members) "{TableName: orders, " ON_DEMAND ", " members "}"
#define RESOURCE(type, members)                                                                    \
    "Resources:\n  Orders:\n    Type: AWS::DynamoDB::" type "\n    Properties: {" ON_DEMAND        \
    ",\n      " members "}\n"
#define NAMED(value) RESOURCE("Table", "TableName: " value)
#define SECTIONS                                                                                   \
    "Parameters: {Stage: {Type: String, Default: dev, AllowedValues: [dev, prod]},\n"              \
    "  Open: {Type: String}, Many: {Type: CommaDelimitedList, Default: 'aaa, bbb'},\n"             \
    "  Flag: {Type: String, Default: 'true'},\n"                                                   \
    "  Stored: {Type: 'AWS::SSM::Parameter::Value<String>', Default: /path}}\n"                    \
    "Mappings: {Names: {dev: {Table: mapped}}}\n"                                                  \
    "Conditions: {Dev: !Equals [!Ref Stage, dev], Prod: {'Fn::Not': [{Condition: Dev}]},\n"        \
    "  Both: !And [!Condition Dev, !Condition Prod], One: !Or [!Condition Prod, !Condition Dev],"  \
    "  Flagged: !Equals [!Ref Flag, True], Loop: !Not [!Condition Loop]}\n"

struct reading {
    struct table_plans plans;
    struct buf error;
    bool good;
};

static void reading_deinit(struct reading *reading)
{
    plans_deinit(&reading->plans);
    buf_deinit(&reading->error);
}

static void read_with(struct reading *reading, const char *text, const char *name,
                      const char *value)
{
    *reading = (struct reading){0};
    plans_init(&reading->plans, region_id_find(bytes_literal("us-east-1")), NULL);
    if (name != NULL)
        json_object_set_new(reading->plans.parameters, name, json_string(value));
    reading->good =
        table_file_read(&reading->plans, "dir/f", bytes_text(text), NULL, &reading->error);
    buf_append_u8(&reading->error, 0);
    buf_append_u8(&reading->plans.notes, 0);
}

static const struct table_plan *read_good(struct reading *reading, const char *text)
{
    read_with(reading, text, NULL, NULL);
    assert_string_equal((const char *)reading->error.at, "");
    assert_true(reading->good);
    return reading->plans.first;
}

/* `wanted` has ' for ". */
static void assert_json(const json_t *json, const char *wanted)
{
    char *text = json_dumps(json, JSON_COMPACT | JSON_SORT_KEYS | JSON_ENCODE_ANY);
    assert_non_null(text);
    for (char *at = text; (at = strchr(at, '"')) != NULL;)
        *at = '\'';
    assert_string_equal(text, wanted);
    free(text);
}

static void assert_regions(const struct table_plan *plan, const char *wanted)
{
    struct buf names cleanup(buf_deinit) = {0};
    for (uint32_t i = 0; i < plan->replica_count; i++)
        buf_printf(&names, "%s ", region_id_name(plan->replicas[i].region));
    names.at[names.len - 1] = 0;
    assert_string_equal((const char *)names.at, wanted);
}

static void a_description_becomes_a_request(void **state)
{
    (void)state;
    struct reading reading cleanup(reading_deinit);
    const struct table_plan *plan = read_good(
        &reading,
        "Table: {TableName: orders, " KEYS ", TableStatus: ACTIVE, ItemCount: 7,\n"
        "  TableArn: 'arn:aws:dynamodb:eu-west-1:123456789012:table/orders',\n"
        "  CreationDateTime: '2024-01-01T00:00:00+00:00', WarmThroughput: {Status: ACTIVE},\n"
        "  ProvisionedThroughput: {NumberOfDecreasesToday: 0, ReadCapacityUnits: 0,\n"
        "    WriteCapacityUnits: 0}, TableClassSummary: {TableClass: STANDARD},\n"
        "  GlobalSecondaryIndexes: [{IndexName: again, IndexStatus: ACTIVE,\n"
        "    KeySchema: [{AttributeName: pk, KeyType: HASH}], Projection: {ProjectionType: ALL},\n"
        "    ProvisionedThroughput: {ReadCapacityUnits: 0, WriteCapacityUnits: 0}}],\n"
        "  Replicas: [{RegionName: us-east-2, ReplicaStatus: ACTIVE}, {RegionName: eu-west-1}]}\n"
        "TimeToLiveDescription: {TimeToLiveStatus: ENABLED, AttributeName: until}\n"
        "Tags: [{Key: team, Value: '7'}]\nItemsPath: items/o.json\n");
    assert_json(plan->create,
                "{'AttributeDefinitions':[{'AttributeName':'pk','AttributeType':'S'}],"
                "'BillingMode':'PAY_PER_REQUEST','GlobalSecondaryIndexes':[{'IndexName':'again',"
                "'KeySchema':[{'AttributeName':'pk','KeyType':'HASH'}],'Projection':{"
                "'ProjectionType':'ALL'}}],'KeySchema':[{'AttributeName':'pk','KeyType':'HASH'}],"
                "'TableClass':'STANDARD','TableName':'orders'}");
    assert_regions(plan, "eu-west-1 us-east-2");
    assert_string_equal(plan->expiry, "until");
    assert_json(plan->replicas[0].tags, "[{'Key':'team','Value':'7'}]");
    assert_json(plan->item_paths, "['dir/items/o.json']");
    assert_string_equal((const char *)reading.plans.notes.at, "");
}

#define SEEN_IN(own, other, tag)                                                                   \
    "{Tags: [{Key: k, Value: " tag "}], Table: {TableName: orders, " ON_DEMAND                     \
    ", TableArn: 'arn:aws:dynamodb:" own ":1:table/orders', Replicas: [" other "]}}\n"

static void descriptions_of_replicas_are_one_table(void **state)
{
    (void)state;
    struct reading reading cleanup(reading_deinit);
    const struct table_plan *plan =
        read_good(&reading, "- " SEEN_IN("us-east-2", "{RegionName: us-west-2}", "a") //
                  "- " SEEN_IN("us-west-2", "{RegionName: us-east-2}", "b")           //
                  "---\n" SEEN_IN("ddblocal", "", "c"));
    assert_int_equal(reading.plans.count, 2);
    assert_json(plan->replicas[1].tags, "[{'Key':'k','Value':'b'}]");
    assert_regions(plan->next, "us-east-1");
}

static void functions_are_evaluated(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {NAMED("!Ref AWS::NoValue"), "Orders"},
        {NAMED("{Ref: Stage}") SECTIONS, "dev"},
        {NAMED("!Sub '${AWS::StackName}.${AWS::Region}.${Stage}'") SECTIONS,
         "tidemark.us-east-1.dev"},
        {NAMED("!Sub ['${A}-${AWS::Partition}', {A: !Ref AWS::AccountId}]"), "000000000000-aws"},
        {NAMED("!Join ['-', [a, !Ref AWS::NoValue, !Join ['_', !Ref Many]]]") SECTIONS,
         "a-aaa_bbb"},
        {NAMED("!Select ['2', !Split ['::', 'a::::third']]"), "third"},
        {NAMED("!FindInMap [Names, !Ref Stage, Table]") SECTIONS, "mapped"},
        {NAMED("!FindInMap [Names, qa, Table, {DefaultValue: other}]") SECTIONS, "other"},
        {NAMED("!If [Prod, !Ref Open, !If [One, !If [Both, both, one], none]]") SECTIONS, "one"},
        {NAMED("!If [Flagged, yes, not]") SECTIONS, "yes"},
    };
    for (size_t i = 0; i < array_len(cases); i++) {
        struct reading reading cleanup(reading_deinit);
        assert_string_equal(read_good(&reading, cases[i][0])->name, cases[i][1]);
    }
}

static void given_values_win(void **state)
{
    (void)state;
    static const char *const cases[][4] = {
        {NAMED("!If [Prod, live, test]") SECTIONS, "Stage", "prod", "live"},
        {NAMED("!Ref Stored") SECTIONS, "Stored", "given", "given"},
        {NAMED("!ImportValue shared"), "shared", "given", "given"},
        {NAMED("!GetAtt [Bucket, Name]"), "Bucket.Name", "given", "given"},
        {NAMED("!Ref AWS::Partition"), "AWS::Region", "cn-north-1", "aws-cn"},
    };
    for (size_t i = 0; i < array_len(cases); i++) {
        struct reading reading cleanup(reading_deinit);
        read_with(&reading, cases[i][0], cases[i][1], cases[i][2]);
        assert_string_equal((const char *)reading.error.at, "");
        assert_string_equal(reading.plans.first->name, cases[i][3]);
    }
    struct reading reading cleanup(reading_deinit);
    read_with(&reading, NAMED("!Ref Stage, TableClass: !Ref Stage") SECTIONS, "Stage", "qa");
    assert_string_equal(
        (const char *)reading.error.at,
        "dir/f:6: Parameters.Stage: 'qa' is not among the AllowedValues: dev, prod\n");
}

static void what_tidemark_lacks_is_noted(void **state)
{
    (void)state;
    struct reading reading cleanup(reading_deinit);
    const struct table_plan *plan = read_good(
        &reading,
        RESOURCE("Table", "SSESpecification: {SSEEnabled: 'True', KMSMasterKeyId: !GetAtt K.Arn},"
                          "Tags: [{Key: a, Value: !Ref Queue}, {Key: b, Value: 2}],"
                          "KinesisStreamSpecification: {StreamArn: !GetAtt S.Arn},"
                          "ContributorInsightsSpecification: {Enabled: false}"));
    assert_json(json_object_get(plan->create, "SSESpecification"),
                "{'Enabled':true,'SSEType':'KMS'}");
    assert_json(plan->replicas[0].tags, "[{'Key':'b','Value':'2'}]");
    assert_string_equal(
        (const char *)reading.plans.notes.at,
        "dir/f:2: Orders: left out: a tag: only a deployment knows its value\n"
        "dir/f:2: Orders: left out: KMSMasterKeyId: only a deployment knows K.Arn: give it with "
        "--parameters K.Arn=VALUE\n"
        "dir/f:3: Orders.KinesisStreamSpecification: left out: only a deployment knows S.Arn: give "
        "it with --parameters S.Arn=VALUE\n");
}

static void recovery_is_read_with_its_period(void **state)
{
    (void)state;
    struct reading reading cleanup(reading_deinit), wrong cleanup(reading_deinit);
    const struct table_plan *plan = read_good(
        &reading,
        RESOURCE("Table", "PointInTimeRecoverySpecification: {PointInTimeRecoveryEnabled: true}"));
    assert_int_equal(plan->replicas[0].recovery_days, 35);
    read_with(&wrong,
              RESOURCE("Table",
                       "PointInTimeRecoverySpecification: {PointInTimeRecoveryEnabled: true, "
                       "RecoveryPeriodInDays: 36}"),
              NULL, NULL);
    assert_non_null(strstr((const char *)wrong.error.at, "RecoveryPeriodInDays of 1 to 35"));
}

static void other_resources_make_tables_and_replicas(void **state)
{
    (void)state;
    struct reading reading cleanup(reading_deinit);
    const struct table_plan *plan = read_good(
        &reading,
        NAMED(
            "old") "  A: {Type: 'Custom::DynamoDBReplica', Condition: Dev,\n"
                   "    Properties: {TableName: !Ref Orders, Region: eu-west-2}}\n"
                   "  B: {Type: 'Custom::DynamoDBReplica', Condition: Prod,\n"
                   "    Properties: {TableName: !Ref Orders, Region: eu-west-3}}\n"
                   "  Simple: {Type: 'AWS::Serverless::SimpleTable'}\n"
                   "  Absent: {Type: 'AWS::Serverless::SimpleTable', Condition: Prod}\n" SECTIONS);
    assert_regions(plan, "us-east-1 eu-west-2");
    assert_int_equal(reading.plans.count, 2);
    assert_json(plan->next->create,
                "{'AttributeDefinitions':[{'AttributeName':'id','AttributeType':'S'}],"
                "'BillingMode':'PAY_PER_REQUEST','KeySchema':[{'AttributeName':'id','KeyType':"
                "'HASH'}],'TableName':'Simple'}");
}

#define STRONG                                                                                     \
    "MultiRegionConsistency: STRONG, Replicas: [{Region: us-east-2}, {Region: us-west-2}]"

static void a_strong_table_has_its_witness(void **state)
{
    (void)state;
    struct reading reading cleanup(reading_deinit);
    const struct table_plan *plan = read_good(
        &reading, RESOURCE("GlobalTable", STRONG ", GlobalTableWitnesses: [{Region: us-east-1}]"));
    assert_regions(plan, "us-east-2 us-west-2");
    assert_true(plan->strong);
    assert_string_equal(region_id_name(plan->witness), "us-east-1");
}

#define SCALED(members)                                                                            \
    "Resources:\n  Orders: {Type: 'AWS::DynamoDB::Table', Properties: {" KEYS                      \
    ", ProvisionedThroughput: {ReadCapacityUnits: 1, WriteCapacityUnits: 2}}}\n"                   \
    "  Target: {Type: 'AWS::ApplicationAutoScaling::ScalableTarget', Properties: {"                \
    "ResourceId: !Sub 'table/${Orders}', MinCapacity: 2, MaxCapacity: 9, RoleARN: !GetAtt R.Arn,"  \
    " ScalableDimension: 'dynamodb:table:WriteCapacityUnits'}}\n"                                  \
    "  Policy: {Type: 'AWS::ApplicationAutoScaling::ScalingPolicy', Properties: {PolicyName: p, "  \
    "ScalingTargetId: !Ref Target, TargetTrackingScalingPolicyConfiguration: {" members "}}}\n"

static void auto_scaling_comes_from_resources_or_is_supplied(void **state)
{
    (void)state;
    struct reading cdk cleanup(reading_deinit), bare cleanup(reading_deinit);
    const json_t *calls = read_good(&cdk, SCALED("TargetValue: 50"))->replicas[0].write_scaling;
    assert_json(json_array_get(calls, 0),
                "{'MaxCapacity':9,'MinCapacity':2,'ResourceId':'table/Orders','ScalableDimension':"
                "'dynamodb:table:WriteCapacityUnits','ServiceNamespace':'dynamodb',"
                "'SuspendedState':{}}");
    assert_json(json_object_get(json_array_get(calls, 1), "PolicyName"), "'p'");
    calls =
        read_good(&bare, "{TableName: orders, " KEYS ", Replicas: [{RegionName: eu-west-1}], "
                         "ProvisionedThroughput: {ReadCapacityUnits: 1, WriteCapacityUnits: 7}}")
            ->replicas[0]
            .write_scaling;
    assert_json(json_object_get(json_array_get(calls, 0), "MaxCapacity"), "7");
    assert_int_equal(json_array_size(calls), 2);
    assert_non_null(strstr((const char *)bare.plans.notes.at, "gets auto scaling"));
}

static void mistakes_are_told_with_their_place(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {NAMED("!Ref Open") SECTIONS, "dir/f:5: Resources.Orders.Properties.TableName: parameter "
                                      "Open has no default: give it with --parameters Open=VALUE"},
        {NAMED("!Ref Stored") SECTIONS, "is stored in Systems Manager"},
        {NAMED("!Sub '${Bucket.Arn}'"), "only a deployment knows Bucket.Arn"},
        {NAMED("'{{resolve:ssm:name}}'"), "dynamic reference"},
        {NAMED("!If [Loop, aaa, bbb]") SECTIONS, "depends on itself"},
        {NAMED("!Ref Orders"), "depends on itself"},
        {NAMED("!If [Nope, aaa, bbb]"), "there is no condition Nope"},
        {NAMED("!Select [2, [a, b]]"), "a list of 2 has no element '2'"},
        {NAMED("!Join [a]"), "Join takes a list of 2 values"},
        {NAMED("!Base64 abc"), "does not evaluate Base64"},
        {NAMED("a b c"), "dir/f:2: Resources.Orders: 1 validation error"},
        {RESOURCE("GlobalTable", "Replicas: []"), "at least one Region"},
        {RESOURCE("GlobalTable", "Replicas: [{Region: !Ref AWS::Region}, {Region: us-east-1}]"),
         "us-east-1 is listed twice"},
        {RESOURCE(
             "GlobalTable",
             "Replicas: [{Region: us-east-1, GlobalSecondaryIndexes: [{IndexName: by-shop}]}]"),
         "by-shop"},
        {SCALED("TargetValue: 95"), "target value must be between"},
        {SCALED("TargetValue: high"), "expected a number"},
        {RESOURCE("GlobalTable", STRONG), "needs three Regions"},
        {"Resources: {'Fn::ForEach::T': [N, [a], {T: {Type: 'AWS::DynamoDB::Table'}}]}", "ForEach"},
        {REQUEST(STRONG ", TimeToLiveSpecification: {Enabled: true, AttributeName: t}"),
         "neither TTL"},
        {REQUEST("Replicas: [{RegionName: mars-1}]"), "no AWS Region is named 'mars-1'"},
        {REQUEST("Replicas: [{RegionName: cn-north-1}]"), "different partitions"},
        {REQUEST("GlobalSecondaryIndex: [{}]"), "did you mean 'GlobalSecondaryIndexes'?"},
        {REQUEST("DeletionProtectionEnabled: maybe"), "expected true or false"},
        {REQUEST("ProvisionedThroughput: {ReadCapacityUnits: 1.5}"), "expected a whole number"},
        {"{TableName: orders, " KEYS ", ProvisionedThroughput: {WriteCapacityUnits: 5.0}}",
         "readCapacityUnits"},
        {"{TableName: !Ref Name, " ON_DEMAND "}", "TableName: !Ref needs a whole template"},
        {REQUEST("Tags: [{Key: 'a!', Value: b}]"), "The Tag Key provided is invalid"},
        {"[" REQUEST("") ",\n" REQUEST("") "]",
         "f:2: [1]: table orders is also defined at dir/f:1"},
        {"{\"Item\": {}}\n{\"Item\": {}}\n", "dir/f:2: [1]: these are items"},
        {"{\"a\": 1}\n\n{\"b\": 1 \"c\": 2}\n", "dir/f:3: not YAML"},
        {"port: 8000", "expected the output of"},
    };
    for (size_t i = 0; i < array_len(cases); i++) {
        struct reading reading cleanup(reading_deinit);
        read_with(&reading, cases[i][0], NULL, NULL);
        assert_false(reading.good);
        if (strstr((const char *)reading.error.at, cases[i][1]) == NULL)
            fail_msg("wanted '%s', came '%s'", cases[i][1], reading.error.at);
    }
}

static void misspellings_are_refused(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {REQUEST("TimeToLiveSpecifcation: {}"), "mean 'TimeToLiveSpecification'?"},
        {REQUEST("TimetoLiveSpecification: {}"), "mean 'TimeToLiveSpecification'?"},
        {REQUEST("GlobalSecondaryIndices: []"), "mean 'GlobalSecondaryIndexes'?"},
        {REQUEST("SSESpecification: {Enabeld: true}"), "mean 'Enabled'?"},
        {RESOURCE("Table", "TabelName: orders"), "mean 'TableName'?"},
        {NAMED("orders") "    StreamSpecification: {}\n", "belongs under Properties"},
        {NAMED("orders") "    Conditon: Prod\n", "mean 'Condition'?"},
        {"{Table: " REQUEST("") ", ItemPath: i}", "mean 'ItemsPath'?"},
        {RESOURCE("Globaltabel", ""), "f:3: Resources.Orders.Type: there is no type "
                                      "'AWS::DynamoDB::Globaltabel': did you mean "
                                      "'AWS::DynamoDB::GlobalTable'?"},
        {"Resources: {T: {Type: 'AWS::DynamoDb::Table'}}", "mean 'AWS::DynamoDB::Table'?"},
        {"Resources: {T: {Tpye: x, Properties: {" KEYS "}}}", "the key 'Type' is missing"},
    };
    for (size_t i = 0; i < array_len(cases); i++) {
        struct reading reading cleanup(reading_deinit);
        read_with(&reading, cases[i][0], NULL, NULL);
        if (reading.good || strstr((const char *)reading.error.at, cases[i][1]) == NULL)
            fail_msg("wanted '%s', came '%s'", cases[i][1], reading.error.at);
    }
}

#define POLICY(principal)                                                                          \
    "ResourcePolicy: {PolicyDocument: {Statement: [{Effect: Allow, Action: '*', Resource: '*', "   \
    "Principal: {AWS: " principal "}}]}}"

static void policies_are_evaluated_and_checked(void **state)
{
    (void)state;
    struct reading known cleanup(reading_deinit), unknown cleanup(reading_deinit);
    struct reading open cleanup(reading_deinit);
    const struct table_plan *plan = read_good(
        &known, RESOURCE("Table", "StreamSpecification: {StreamViewType: KEYS_ONLY, " POLICY(
                                      "!Ref 'AWS::AccountId'") "}"));
    assert_null(plan->replicas[0].policies.of_table);
    assert_non_null(strstr(plan->replicas[0].policies.of_stream, "{\"AWS\":\"000000000000\"}"));
    plan = read_good(&unknown, RESOURCE("Table", POLICY("!GetAtt Role.Arn")));
    assert_null(plan->replicas[0].policies.of_table);
    assert_non_null(strstr((const char *)unknown.plans.notes.at, "left out: a ResourcePolicy"));
    read_with(&open, RESOURCE("Table", POLICY("'*'")), NULL, NULL);
    assert_non_null(
        strstr((const char *)open.error.at, "ResourcePolicy: Resource-based policy grants"));
}

/* The names of CloudFormation and of the API that Tidemark lacks, at each level of a table. */
#define LACKED                                                                                     \
    "ContributorInsightsSpecification: {}, GlobalTableSourceArn: a, "                              \
    "ImportSourceSpecification: a, "                                                               \
    "KinesisStreamSpecification: a, OnDemandThroughput: {}, OnDemandThroughputOverride: {}, "      \
    "ProvisionedThroughputOverride: {}, "                                                          \
    "ReadOnDemandThroughputSettings: {}, ReadProvisionedThroughputSettings: {}, "                  \
    "WarmThroughput: {}, WriteOnDemandThroughputSettings: {}, "                                    \
    "WriteProvisionedThroughputSettings: {}"

static void names_of_aws_are_no_misspellings(void **state)
{
    (void)state;
    struct reading reading cleanup(reading_deinit);
    read_good(
        &reading,
        RESOURCE("GlobalTable", LACKED
                 ", SSESpecification: {SSEEnabled: true, SSEType: KMS},"
                 "StreamSpecification: {StreamViewType: KEYS_ONLY, Tags: a, " LACKED "},"
                 "GlobalSecondaryIndexes: [{IndexName: again, Projection: {ProjectionType: "
                 "ALL}, KeySchema: [{AttributeName: pk, KeyType: HASH}], " LACKED "}],"
                 "Replicas: [{Region: us-east-1, " LACKED
                 "}]") "    DependsOn: a\n    Metadata: a\n    DeletionPolicy: a\n"
                       "  A: {Type: 'AWS::Glue::Table'}\n  B: {Type: 'AWS::Serverless::Api'}\n");
    assert_non_null(strstr((const char *)reading.plans.notes.at, "KinesisStreamSpecification"));
}

/* Each condition asks the next one twice, which would take 2^25 steps. */
static void the_work_on_a_template_is_bounded(void **state)
{
    (void)state;
    struct buf text cleanup(buf_deinit) = {0};
    struct reading reading cleanup(reading_deinit);
    buf_append_text(&text, NAMED("!If [C0, aaa, bbb]") "Conditions:\n  C25: !Equals [a, a]\n");
    for (int i = 0; i < 25; i++)
        buf_printf(&text, "  C%d: !And [!Condition C%d, !Condition C%d]\n", i, i + 1, i + 1);
    buf_append_u8(&text, 0);
    read_with(&reading, (const char *)text.at, NULL, NULL);
    assert_non_null(strstr((const char *)reading.error.at, "too many steps"));
}

static void another_resource_may_be_deep(void **state)
{
    (void)state;
    struct reading reading cleanup(reading_deinit);
    assert_non_null(read_good(&reading, NAMED("orders") "  Rules: [[[[[[[[[[[[[[[[[[[[[[[[[[[[[[ "
                                                        "]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]\n"));
}

static void a_key_may_repeat_where_no_table_reads_it(void **state)
{
    (void)state;
    static const char *const refused[] = {
        NAMED("aaa, TableName: bbb"),
        NAMED("aaa") "  Orders: {Type: 'AWS::SNS::Topic'}\n",
        NAMED("aaa") "  B: {Type: 'AWS::SNS::Topic', Type: 'AWS::DynamoDB::Table'}\n",
        NAMED("aaa") "Mappings: {a: 1, a: 2}\n",
        "Resources: {}\n" NAMED("aaa"),
        REQUEST("TableName: again"),
    };
    struct reading good cleanup(reading_deinit);
    assert_non_null(read_good(&good, NAMED("aaa") "  B: {Properties: {a: 1, a: 2}}\n  B: {}\n"
                                                  "Outputs: {a: 1, a: 2}\n"));
    for (size_t i = 0; i < array_len(refused); i++) {
        struct reading reading cleanup(reading_deinit);
        read_with(&reading, refused[i], NULL, NULL);
        assert_non_null(strstr((const char *)reading.error.at, "the key is here twice"));
    }
}

static void a_short_logical_id_makes_a_valid_name(void **state)
{
    (void)state;
    struct reading reading cleanup(reading_deinit);
    const struct table_plan *plan =
        read_good(&reading, NAMED("!Sub '${Db}-log'") "  Db: {Type: AWS::Serverless::SimpleTable}");
    assert_string_equal(plan->name, "Db-table-log");
    assert_string_equal(plan->next->name, "Db-table");
    assert_string_equal(plan->next->logical_id, "Db");
}

static void a_simple_table_takes_its_encryption_from_the_globals(void **state)
{
    (void)state;
    struct reading reading cleanup(reading_deinit);
    const struct table_plan *plan =
        read_good(&reading, "Globals: {SimpleTable: {SSESpecification: {SSEEnabled: true}}}\n"
                            "Resources: {Simple: {Type: 'AWS::Serverless::SimpleTable'}}\n");
    assert_json(json_object_get(plan->create, "SSESpecification"),
                "{'Enabled':true,'SSEType':'KMS'}");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_simple_table_takes_its_encryption_from_the_globals),
        cmocka_unit_test(a_description_becomes_a_request),
        cmocka_unit_test(descriptions_of_replicas_are_one_table),
        cmocka_unit_test(functions_are_evaluated),
        cmocka_unit_test(given_values_win),
        cmocka_unit_test(what_tidemark_lacks_is_noted),
        cmocka_unit_test(recovery_is_read_with_its_period),
        cmocka_unit_test(other_resources_make_tables_and_replicas),
        cmocka_unit_test(a_strong_table_has_its_witness),
        cmocka_unit_test(auto_scaling_comes_from_resources_or_is_supplied),
        cmocka_unit_test(mistakes_are_told_with_their_place),
        cmocka_unit_test(misspellings_are_refused),
        cmocka_unit_test(policies_are_evaluated_and_checked),
        cmocka_unit_test(names_of_aws_are_no_misspellings),
        cmocka_unit_test(the_work_on_a_template_is_bounded),
        cmocka_unit_test(another_resource_may_be_deep),
        cmocka_unit_test(a_key_may_repeat_where_no_table_reads_it),
        cmocka_unit_test(a_short_logical_id_makes_a_valid_name),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
