/* SPDX-License-Identifier: Apache-2.0 */
/* What surrounds the tables of a file: stacks in several Regions, triggers, and the notes on all
 * that is not made. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chaos/base/text/json_get.h"
#include "chaos/template/sources.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/region_id.h"

struct row {
    const char *text;
    const char *parameters; /* with spaces between them */
    const char *wanted;     /* a part of the outcome */
};

/* The errors; or "notes:", the notes, each table in <>, and each request after its Region. */
static void read_outcome(const struct row *row, struct buf *to)
{
    struct table_sources sources cleanup(sources_deinit) = {.tables = json_pack("[s]", "f"),
                                                            .parameters = json_array(),
                                                            .texts =
                                                                json_pack("{s:s}", "f", row->text)};
    for (const char *at = row->parameters; *at != 0; at += strspn(at, " ")) {
        json_array_append_new(sources.parameters, json_stringn(at, strcspn(at, " ")));
        at += strcspn(at, " ");
    }
    struct table_plans plans cleanup(plans_deinit);
    plans_init(&plans, region_id_find(bytes_literal("us-east-1")), NULL);
    assert_true(accounts_read(bytes_literal("us-west-2=111122223333"), &plans.accounts));
    if (!sources_read(&sources, &plans, to))
        return;
    buf_printf(to, "notes:%s", buf_text(&plans.notes));
    for (const struct table_plan *plan = plans.first; plan != NULL; plan = plan->next)
        buf_printf(to, "<%s %s>", plan->name, region_id_name(plan->replicas[0].region));
    for (const struct resource_plan *at = plans.resources;
         plans.resources != NULL && at < plans.resources + plans.resource_count; at++) {
        if (at->is_table)
            continue;
        buf_printf(to, " %s %s ", region_id_name(at->region), at->logical_id);
        json_append(json_object_get(at->request, "Properties"), to);
    }
}

/* The outcome has ' for ". */
static void assert_rows(const struct row *rows, size_t count)
{
    for (const struct row *row = rows; row < rows + count; row++) {
        struct buf outcome cleanup(buf_deinit) = {0};
        read_outcome(row, &outcome);
        for (size_t i = 0; i < outcome.len; i++)
            outcome.at[i] = outcome.at[i] == '"' ? '\'' : outcome.at[i];
        if (strstr(buf_text(&outcome), row->wanted) == NULL)
            fail_msg("wanted %s, came %s", row->wanted, buf_text(&outcome));
    }
}

#define KEY                                                                                        \
    "TableName: dogs, BillingMode: PAY_PER_REQUEST, KeySchema: [{AttributeName: id, KeyType: "     \
    "HASH}], AttributeDefinitions: [{AttributeName: id, AttributeType: S}]"
#define GLOBAL(beside, replicas)                                                                   \
    "Dogs: {Type: AWS::DynamoDB::GlobalTable, " beside "Properties: {" KEY ", " replicas "}}"
#define REPLICAS "Replicas: [{Region: us-east-1}, {Region: eu-west-1}]"
#define STACK(resources)                                                                           \
    "Parameters: {Role: {Default: main}}\n"                                                        \
    "Conditions: {First: !Equals [!Ref AWS::Region, us-east-1]}\nResources: {" resources "}"
#define ALARM(name) ", Bell: {Type: AWS::CloudWatch::Alarm, Properties: {AlarmName: " name "}}"
#define PAIR STACK(GLOBAL("Condition: First, ", REPLICAS) ALARM("!Ref Role"))
#define BOTH "AWS::Region=us-east-1,eu-west-1"
#define MAIN " us-east-1 Bell {'AlarmName':'main'}"

static void a_template_is_read_for_each_region(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {PAIR, BOTH, "notes:<dogs us-east-1>" MAIN " eu-west-1 Bell {'AlarmName':'main'}"},
        {PAIR, "AWS::Region=eu-west-1,us-east-1,eu-west-1",
         "notes:<dogs us-east-1> eu-west-1 Bell {'AlarmName':'main'}" MAIN},
        {PAIR, "AWS::Region=eu-west-1", "notes: eu-west-1 Bell"},
        {PAIR, BOTH " eu-west-1:Role=standby", MAIN " eu-west-1 Bell {'AlarmName':'standby'}"},
        {PAIR, "us-east-1:Role=main Role=other", MAIN},
        {PAIR, "eu-west-1:Role=standby", "eu-west-1:Role: no stack is in eu-west-1"},
        {PAIR, BOTH " eu-west-1:Rol=a", "has a parameter Rol: did you mean Role?"},
        {PAIR, "AWS::Region=us-east-1,eu-wset-1", "no AWS Region is named 'eu-wset-1'"},
        {STACK(GLOBAL("", REPLICAS) ALARM("!ImportValue 'eu-west-1:name'")), "eu-west-1:name=main",
         MAIN},
        {STACK(GLOBAL("Condition: First, ", REPLICAS) ALARM("!ImportValue name")),
         BOTH " us-east-1:name=a", "notes:f:3: Bell in eu-west-1: left out: only a deployment"},
        {STACK(GLOBAL("", REPLICAS)), BOTH,
         "notes:f:3: dogs in eu-west-1: left out: the stack in us-east-1 makes this table"},
        {STACK("Dogs: {Type: AWS::Serverless::SimpleTable}"), BOTH,
         "notes:<Dogs us-east-1><Dogs eu-west-1>"},
        {STACK("Dogs: {Type: AWS::Serverless::SimpleTable, Properties: {TableName: !Ref Role}}"),
         BOTH " eu-west-1:Role=a", " (in the stack for eu-west-1)\n"},
        {"[{" KEY "}]", BOTH, "notes:<dogs us-east-1>"},
        {"{service: a, resources: {Resources: {T: {Type: AWS::Serverless::SimpleTable, "
         "Properties: {TableName: '${opt:region}-${opt:stage}'}}}}}",
         BOTH " opt:stage=a eu-west-1:opt:stage=b",
         "<us-east-1-a us-east-1><eu-west-1-b eu-west-1>"},
        {STACK("Code: {Type: AWS::Lambda::Function}"), "", "f: defines no table"},
    };
    assert_rows(rows, array_len(rows));
}

#define TABLE "Dogs: {Type: AWS::DynamoDB::Table, Properties: {" KEY "}}"
#define OTHER(type, properties) STACK(TABLE ", X: {Type: " type ", Properties: {" properties "}}")
#define SILENT "notes:<dogs us-east-1>"
#define CUSTOM "f:3: X: left out: it names a table, but Tidemark runs no custom resource"
#define UNMADE "f:3: X: left out: it names a table, but Tidemark does not make the Type 'AWS::A::B'"
#define OWN_KEY "Replicas: [{Region: us-east-1, SSESpecification: {KMSMasterKeyId: alias/a}}"
#define PLUGGED(rest) "service: a\nplugins: [p]\nresources: {Resources: {" TABLE "}}\n" rest

static void what_names_a_table_and_is_not_made_gets_a_note(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {OTHER("Custom::Spread", "Name: !Ref Dogs"), "", CUSTOM},
        {OTHER("AWS::CloudFormation::CustomResource", "Tables: [dogs]"), "", CUSTOM},
        {OTHER("Custom::AWS", "Create: '{\"TableName\": \"cats\"}'"), "", CUSTOM},
        {OTHER("Custom::DynamoDBReplica", "TableName: cats, Region: eu-west-1"), "", CUSTOM},
        {OTHER("Custom::DynamoDBReplica", "TableName: !Ref Dogs, Region: eu-west-1"), "", SILENT},
        {OTHER("AWS::A::B", "A: [{Fn::GetAtt: [Dogs, Arn]}]"), "", UNMADE},
        {OTHER("AWS::A::B", "A: !GetAtt Dogs.Arn"), "", UNMADE},
        {OTHER("AWS::A::B", "A: !Sub 'a ${Role} ${Dogs.Arn}'"), "", UNMADE},
        {OTHER("AWS::A::B", "A: 'arn:aws:dynamodb:eu-west-1:1:table/cats'"), "", UNMADE},
        {OTHER("AWS::A::B", "TableName: !Ref Role"), "Role=dogs", UNMADE},
        {OTHER("AWS::A::B", "TableName: cats, PathPart: dogs, Name: Dogs"), "", SILENT},
        {OTHER("AWS::A::B", "A: [{Name: TableName, Value: !Ref Role}]"), "Role=dogs", UNMADE},
        {OTHER("AWS::A::B", "A: [{Name: QueueName, Value: dogs}]"), "", SILENT},
        {OTHER("AWS::Cloudwatch::Alarm", ""), "", "did you mean 'AWS::CloudWatch::Alarm'?\n<"},
        {OTHER("AWS::EKS::Cluster", ""), "", SILENT},
        {OTHER("AWS::IAM::Policy", "A: !Ref Dogs"), "", SILENT},
        {OTHER("AWS::Lambda::Function", "Environment: {TABLE: !Ref Dogs}"), "", SILENT},
        {OTHER("Custom::A, Condition: First", "A: !Ref Dogs"), "AWS::Region=eu-west-1", "notes:<"},
        {STACK(TABLE ", Fn::ForEach::A: [B, [c], {D: {Type: E, Properties: {F: !Ref Dogs}}}]"), "",
         "it names a table, but Tidemark expands no Fn::ForEach"},
        {STACK(GLOBAL("", OWN_KEY "]")), "", "AWS would refuse a key unless the table's SSESpec"},
        {STACK(GLOBAL("", OWN_KEY "], SSESpecification: {SSEEnabled: true}")), "", SILENT},
        {STACK(GLOBAL("", OWN_KEY ", {Region: eu-west-1}]")), "", "a key for every replica"},
        {STACK("Dogs: {Type: AWS::DynamoDB::Table, Properties: {" KEY
               ", ProvisionedThroughput: {ReadCapacityUnits: 1, WriteCapacityUnits: 1}}}"),
         "", "left out: ProvisionedThroughput: the table is on demand"},
        {PLUGGED("custom: {n: dogs, seed: {sources: [{table: '${self:custom.n}'}]}}"), "",
         "notes:f:4: seed: left out: it names a table, but Tidemark runs no plugin\n<"},
        {PLUGGED("custom: {own: {table: dogs}, a: '${self:custom.own.table}'}"), "", SILENT},
        {PLUGGED("custom: {scale: [{table: Dogs}]}"), "", "f:4: scale: left out: it names a table"},
        {PLUGGED("custom: {keep: {resources: [Dogs]}}"), "", "f:4: keep: left out: it names a"},
        {PLUGGED("scale: {Dogs: {read: 5}}"), "", "f:4: scale: left out: it names a table"},
        {PLUGGED("custom: {scale: [{table: Cats, file: Dogs.json}]}"), "", SILENT},
    };
    assert_rows(rows, array_len(rows));
}

#define YARN "yarn run v1.22.22\n$ cdk synth\n"
#define SKIPPED(line, where)                                                                       \
    "f:" #line ": the text " where " the document: left out: it is neither JSON nor YAML\n"

static void a_banner_around_a_document_is_skipped(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {YARN "Resources:\n  " TABLE "\n\nDone in 4.2s.\n", "",
         "notes:" SKIPPED(1, "above") SKIPPED(6, "below") "<dogs"},
        {"\r\n> shop@1.0.0 synth:prod\r\n> cdk synth\r\n\r\n{\r\n" KEY "\r\n}\r\n", "",
         "notes:" SKIPPED(2, "above") "<dogs"},
        {"[env@17] read .env -- tip: hide this\n\x1b[1mbuilt\n[{" KEY "}]", "", "<dogs"},
        {YARN "warning package.json: No license\n---\n{" KEY "}", "", "<dogs"},
        {YARN "Resources:\n  Dogs: {Type: AWS::DynamoDB::Tabel}", "", "f:4: Resources.Dogs.Type"},
        {YARN "error Command failed.\n", "", "f:1: expected the output of"},
        {"Parameters\n  A: {}\nResources: {" TABLE "}", "", "f:2: not YAML"},
        {"Resources: {" TABLE "}\nOutpu", "", "not YAML"},
        {"Transform:a\nResources: {" TABLE "}", "", "not YAML"},
        {"my type: &a b\nResources: {" TABLE "}\nc: *a", "", SILENT},
        {"[ # all\n{" KEY "}\n]", "", SILENT},
    };
    assert_rows(rows, array_len(rows));
}

#define TF_DOGS "address: aws_dynamodb_table.a, type: aws_dynamodb_table"
#define TF_PLAN(expressions, other, other_source)                                                  \
    "planned_values: {root_module: {resources: [{" TF_DOGS ", values: {name: dogs, hash_key: id, " \
    "attribute: [{name: id, type: S}], billing_mode: PAY_PER_REQUEST}}, " other "]}}\n"            \
    "resource_changes: [{" TF_DOGS ", change: {after: {attribute: [a]}, "                          \
    "after_unknown: {global_secondary_index: true}}}]\n"                                           \
    "configuration: {root_module: {resources: [{" TF_DOGS ", expressions: {" expressions           \
    "}}, " other_source "]}}"
#define TF_OTHER(type, values, reference)                                                          \
    TF_PLAN("", "{address: x.y, type: " type ", values: {" values "}}",                            \
            "{address: x.y, type: " type ", expressions: {a: {references: [" reference "]}}}")

static void the_same_holds_for_terraform(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {TF_PLAN("", "", ""), "", SILENT},
        {TF_PLAN("", "", ""), "AWS::Region=eu-west-1,us-east-1", "notes:<dogs eu-west-1>"},
        {TF_PLAN("global_secondary_index: [{}]", "", ""), "", "knows of global_secondary_index"},
        {TF_OTHER("null_resource", "", "aws_dynamodb_table.a.arn"), "", "x.y: left out: it names"},
        {TF_OTHER("aws_a", "config: [{table_name: dogs}]", "var.a"), "", "x.y: left out: it names"},
        {TF_OTHER("aws_s3_bucket", "bucket: dogs", "var.a"), "", SILENT},
        {TF_OTHER("aws_iam_policy", "", "aws_dynamodb_table.a.arn"), "", SILENT},
    };
    assert_rows(rows, array_len(rows));
}

#define SERVICE(functions, resources)                                                              \
    "service: shop\nfunctions: " functions "\nresources: {Resources: {" TABLE resources "}}"
#define EVENT(stream) SERVICE("{tell-us: {events: [{http: a}, {stream: " stream "}]}}", "")
#define OF_DOGS(settings) EVENT("{type: dynamodb, arn: !GetAtt Dogs.StreamArn, " settings "}")
#define REFERENCE(name) "'\\u001F" name "\\u001F'"
#define STREAM(region, label)                                                                      \
    "'arn:aws:dynamodb:" region ":000000000000:table/dogs/stream/" label "'"

static void a_stream_event_makes_a_mapping(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {OF_DOGS(""), "",
         SILENT " us-east-1 TellDashusLambdaFunction {'FunctionName':'shop-dev-tell-us'} us-east-1 "
                "TellDashusEventSourceMappingDynamodbDogs {'FunctionName':"},
        {OF_DOGS(""), "", REFERENCE("Dogs.StreamArn") ",'BatchSize':'10','StartingPosition':'TRIM"},
        {OF_DOGS("batchSize: 1, startingPosition: LATEST, batchWindow: 2, enabled: false"), "",
         "'BatchSize':'1','StartingPosition':'LATEST','MaximumBatchingWindowInSeconds':'2',"
         "'Enabled':'false'}"},
        {OF_DOGS("functionResponseType: A, destinations: {onFailure: {arn: b, type: sqs}}"), "",
         "'FunctionResponseTypes':['A'],'DestinationConfig':{'OnFailure':{'Destination':'b'}}"},
        {OF_DOGS("filterPatterns: [{a: [1, '1', true, '${self:service}']}]"), "",
         "'Filters':[{'Pattern':'{\\'a\\':[1,\\'1\\',true,\\'shop\\']}'}]"},
        {OF_DOGS("filterPatterns: [{a: ['${ssm:/a}']}]"), "", "left out: only a deployment knows"},
        {EVENT(STREAM("us-east-1", "1")), "", "'EventSourceArn':" STREAM("us-east-1", "1")},
        {EVENT(STREAM("us-east-1", "latest")), "", REFERENCE("table/dogs.StreamArn")},
        {EVENT(STREAM("eu-west-1", "latest")), "", STREAM("eu-west-1", "latest")},
        {EVENT("'${ssm:/a}'"), "", "f:2: TellDashusEventSourceMappingDynamodb: left out: only a"},
        {EVENT("{type: kinesis, arn: !ImportValue a}"), "", "f:2: tell-us: left out: only a `str"},
        {SERVICE("[{a: {name: own}}, {b: {events: ['${ssm:/a}']}}]", ""), "",
         "notes:f:2: b: left out: any `stream` event: only a deployment knows ${ssm:/a}"},
        {SERVICE("[{a: {name: own}}]", ALARM("!Ref ALambdaFunction")), "",
         "{'FunctionName':'own'} us-east-1 Bell {'AlarmName':" REFERENCE("ALambdaFunction.Ref")},
        {SERVICE("{a: {events: [{stream: {arn: {Fn::GetAtt: [Dogs, StreamArn]}}}]}}",
                 ", AEventSourceMappingDynamodbDogs: {Properties: {BatchSize: 7}}"),
         "", "'BatchSize':'7'"},
    };
    assert_rows(rows, array_len(rows));
}

#define SAM(properties) OTHER("AWS::Serverless::Function", properties)
#define CHANGES(beside) "{E: {Type: DynamoDB, Properties: {Stream: a}, " beside "}}"
#define FUNCTION(settings) SERVICE("{a: {" settings "}}", "")
#define PARTITION "PartitionKey: {AttributeName: id, AttributeType: S}"
#define MODEL(keys, rest)                                                                          \
    "DataModel: [{TableName: dogs, KeyAttributes: {" PARTITION keys "}, " rest "}]"
#define STRAY(key) "left out: Tidemark reads no key '" key "' at this level"

static void a_stray_key_gets_a_note(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {OTHER("AWS::CloudWatch::Alarm, Conditon: First", ""), "",
         "notes:f:3: X: " STRAY("Conditon") "; did you mean 'Condition'?\n<"},
        {STACK(GLOBAL("\"%s\\n and more\": a, ", REPLICAS)), "", STRAY("%s? and more") "\n<"},
        {OTHER("AWS::Serverless::Function, Connectors: {}, IgnoreGlobals: a, Metadata: {}", ""), "",
         SILENT},
        {OTHER("AWS::Serverless::Function, Events: " CHANGES(""), ""), "",
         "notes:f:3: X: left out: its events belong in Properties.Events\n<"},
        {SAM("Events: " CHANGES("Enabled: false")), "", "X.E: " STRAY("Enabled") "\n<"},
        {SAM("Triggers: " CHANGES("")), "", "'Triggers' belongs in Properties.Events\n<"},
        {SAM("Environment: {Variables: {Type: DynamoDB, Stream: a}}, Events: " CHANGES("")), "",
         SILENT},
        {EVENT("a, filterPatterns: []"), "", "tell-us: " STRAY("filterPatterns") "\n<"},
        {FUNCTION("event: [{stream: a}]"), "", "a: left out: 'event' makes no trigger"},
        {FUNCTION("stream: {arn: a}"), "", "'stream' makes no trigger"},
        {FUNCTION("events: [{streams: a}]"), "", "'streams' makes no trigger"},
        {FUNCTION("events: [{changes: {type: dynamodb, arn: a}}]"), "", "'changes' makes no"},
        {FUNCTION("environment: {stream: a}, warmup: [b], events: [{sqs: {arn: c}}, [d], e]"), "",
         SILENT},
        {MODEL("", "tableData: []"), "", STRAY("tableData") "; did you mean 'TableData'?\n<"},
        {MODEL("", "TableFacets: [{Rows: []}, [a]]"), "", STRAY("Rows")},
        {MODEL(", RangeKey: {}", ""), "", STRAY("RangeKey")},
        {MODEL("", "GlobalSecondaryIndexes: [{IndexName: own, Projection: {ProjectionType: ALL}, "
                   "KeyAttributes: {" PARTITION "}, SortKey: {}}]"),
         "", STRAY("SortKey")},
        {MODEL("", "DataAccess: {}, SampleDataFormats: {}, TableFacets: [{FacetName: a}]"), "",
         SILENT},
    };
    assert_rows(rows, array_len(rows));
}

static void notes_of_one_kind_are_one_line(void **state)
{
    (void)state;
    struct table_plans plans cleanup(plans_deinit);
    struct buf lines cleanup(buf_deinit) = {0};
    plans_init(&plans, 1, NULL);
    for (uint32_t i = 0; i <= PLAN_NOTES_MAX; i++)
        plans_note_at(&plans, "f", i, (char[]){(char)('A' + i % 26), 0},
                      i % 2 && i < 6 ? "rare" : "usual");
    buf_append_bytes(&lines, plans_summarize_notes(&plans));
    assert_string_equal(buf_text(&lines),
                        "f:0: A: usual (and 496 more: C, E, G, H, I, J, K, L, ...)\n"
                        "f:1: B: rare\nf:3: D: rare\nf:5: F: rare\n"
                        "and 1 more note: a load shows at most 500\n");
}

static void what_is_past_a_limit_is_told(void **state)
{
    (void)state;
    struct buf text cleanup(buf_deinit) = {0}, outcome cleanup(buf_deinit) = {0};
    buf_append_text(&text, "- {" KEY "}\n");
    for (int i = 0; i < PLAN_NOTES_MAX + 2; i++)
        buf_append_text(&text, "- Resources: {P: {Type: AWS::Pipes::Pipe}}\n");
    read_outcome(&(struct row){buf_text(&text), "", NULL}, &outcome);
    assert_string_equal(strstr(buf_text(&outcome), "f:501: "),
                        "f:501: P: left out: Tidemark runs no EventBridge pipe\n"
                        "and 2 more notes: a load shows at most 500\n<dogs us-east-1>");
    text.len = outcome.len = 0;
    buf_append_text(&text, "service: a\nresources: {Resources: {" TABLE "}}\nfunctions:\n");
    for (int i = 0; i <= 1000; i++)
        buf_printf(&text, "- f%d: {}\n", i);
    read_outcome(&(struct row){buf_text(&text), "", NULL}, &outcome);
    assert_non_null(strstr(buf_text(&outcome),
                           "notes:f:1004: F1000LambdaFunction: left out: a "
                           "service has at most 1000 functions and triggers\n<"));
}

#define OREGON "AWS::Region=us-west-2"
#define OWN_ALARM STACK(GLOBAL("", REPLICAS) ALARM("!Ref AWS::AccountId"))
#define MAPPING_OF(place)                                                                          \
    STACK("M: {Type: AWS::Lambda::EventSourceMapping, Properties: {EventSourceArn: "               \
          "'arn:aws:dynamodb:" place ":table/dogs/stream/a'}}")
#define JOINER(more)                                                                               \
    "{TableName: dogs, GlobalTableSourceArn: "                                                     \
    "'arn:aws:dynamodb:us-west-2:111122223333:table/dogs', " more "}"
#define MAY_JOIN                                                                                   \
    "GlobalTableSettingsReplicationMode: ENABLED, ResourcePolicy: {Statement: {Effect: Allow, "    \
    "Principal: {AWS: '111122223333'}, Action: '*', Resource: '*'}}"

static void a_stack_has_the_account_of_its_region(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {OWN_ALARM, OREGON, "{'AlarmName':'111122223333'}"},
        {OWN_ALARM, "", "{'AlarmName':'000000000000'}"},
        {OWN_ALARM, OREGON " AWS::AccountId=5", "{'AlarmName':'5'}"},
        {"{service: a, provider: {region: us-west-2}, resources: {Resources: {T: {Type: "
         "AWS::Serverless::SimpleTable, Properties: {TableName: '${aws:accountId}'}}}}}",
         "", "<111122223333 us-west-2>"},
        {MAPPING_OF("us-west-2:111122223333"), "", "notes: us-east-1 M"},
        {MAPPING_OF("us-east-1:111122223333"), OREGON, "`up --account` sets that account"},
        {JOINER(MAY_JOIN), "", "notes:<dogs us-east-1>"},
        {STACK(GLOBAL("", REPLICAS ", GlobalTableSourceArn: a")), "",
         "left out: GlobalTableSourceArn: a table that joins"},
        {JOINER(""), "", "GlobalTableSourceArn needs a ResourcePolicy"},
        {JOINER(MAY_JOIN ", BillingMode: PAY_PER_REQUEST"), "", "BillingMode cannot be given"},
        {JOINER(MAY_JOIN ", " REPLICAS), "", "adds one eventual replica"},
    };
    assert_rows(rows, array_len(rows));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_template_is_read_for_each_region),
        cmocka_unit_test(a_stack_has_the_account_of_its_region),
        cmocka_unit_test(what_names_a_table_and_is_not_made_gets_a_note),
        cmocka_unit_test(a_banner_around_a_document_is_skipped),
        cmocka_unit_test(the_same_holds_for_terraform),
        cmocka_unit_test(a_stream_event_makes_a_mapping),
        cmocka_unit_test(a_stray_key_gets_a_note),
        cmocka_unit_test(notes_of_one_kind_are_one_line),
        cmocka_unit_test(what_is_past_a_limit_is_told),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
