/* SPDX-License-Identifier: Apache-2.0 */
/* The files of other tools become plans. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chaos/tables/item_reader.h"
#include "chaos/template/table_file.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/region_id.h"
#include "region/item/item_json.h"

static bool read_text(const char *path, struct buf *to, struct buf *error)
{
    (void)error;
    static const char *const files[][2] = {
        {"dir/names.json", "{\"dev\": {\"table\": \"${self:service}-json\"}}"},
        {"dir/part.yml", "Resources: {Other: {Type: 'AWS::Serverless::SimpleTable'}}"},
        {"dir/broken.yml", "a: b: c"},
        {"dir/.env", "HIDDEN=1\n"},
    };
    for (size_t i = 0; i < array_len(files); i++)
        if (strcmp(path, files[i][0]) == 0)
            buf_append_text(to, files[i][1]);
    return to->len > 0;
}

static char *get_variable(const char *name)
{
    static char value[] = "outer";
    return strcmp(name, "SET") == 0 ? value : NULL;
}

static void print_plan(const struct table_plan *plan, struct buf *to)
{
    struct item_reader reader cleanup(item_reader_deinit);
    buf_printf(to, "<%s", plan->name);
    for (uint32_t i = 0; i < plan->replica_count; i++)
        buf_printf(to, " %s", region_id_name(plan->replicas[i].region));
    item_reader_init(&reader, plan);
    for (struct plan_item item; item_reader_next(&reader, &item, to) == ITEM_READ;)
        item_write_json(to, item.encoded);
    buf_printf(to, "> strong=%d expiry=%s ", plan->strong, plan->expiry ? plan->expiry : "");
    json_append(plan->create, to);
    for (uint32_t i = 0; i < plan->replica_count; i++) {
        buf_printf(to, " days=%u ", plan->replicas[i].recovery_days);
        json_append(plan->replicas[i].tags, to);
        json_append(plan->replicas[i].write_scaling, to);
    }
    for (uint32_t i = 0; i < plan->replica_count; i++)
        buf_printf(to, " stream=%d",
                   json_object_get(plan->replicas[i].settings, "StreamSpecification") != NULL);
}

/* `wanted` is a part of the errors, or of the notes and the plans. It has ' for ". */
static void assert_read(const char *text, const char *name, const char *value, const char *wanted)
{
    struct table_plans plans cleanup(plans_deinit);
    struct buf outcome cleanup(buf_deinit) = {0};
    plans_init(&plans, region_id_find(bytes_literal("us-east-1")), NULL);
    plans.read_text = read_text;
    plans.get_variable = get_variable;
    if (name != NULL)
        json_object_set_new(plans.parameters, name, json_string(value));
    if (table_file_read(&plans, "dir/f", bytes_text(text), NULL, &outcome)) {
        buf_append_bytes(&outcome, buf_view(&plans.notes));
        for (const struct table_plan *plan = plans.first; plan != NULL; plan = plan->next)
            print_plan(plan, &outcome);
    }
    buf_append_u8(&outcome, 0);
    for (char *at = (char *)outcome.at; (at = strchr(at, '"')) != NULL;)
        *at = '\'';
    if (strstr((const char *)outcome.at, wanted) == NULL)
        fail_msg("wanted %s, came %s", wanted, outcome.at);
}

#define SERVICE                                                                                    \
    "service: shop\nprovider: {name: aws, region: \"${opt:region, 'eu-west-1'}\"}\n"               \
    "params: {default: {p: any}, prod: {p: live}}\n"                                               \
    "custom: {base: &b {dev: small}, size: {<<: *b}, loop: '${self:custom.loop}', "                \
    "n: [1.0, 1.10, '1.0', 010], l: [aaa, "                                                        \
    "bbb]}\n"
#define NAMED(name)                                                                                \
    SERVICE "resources:\n  Resources:\n    Bell: {Properties: {Name: '${ssm:/bell}'}}\n"           \
            "    T:\n      Type: AWS::Serverless::SimpleTable\n"                                   \
            "      Properties:\n        TableName: " name "\n"

static void variables_of_the_serverless_framework_are_resolved(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {NAMED("${self:service}-${sls:stage}"), "<shop-dev eu-west-1>"},
        {NAMED("${opt:stage, self:provider.stage}-${aws:region}"), "<dev-eu-west-1 "},
        {NAMED("${self:custom.size.${sls:stage}}-${self:custom.l.1}"), "<small-bbb "},
        {NAMED("${env:SET, 'a'}-${env:UNSET, \"b\"}-${opt:n, 5}-${param:p}"), "<outer-b-5-any "},
        {NAMED("${file(names.json):${sls:stage}.table}"), "<shop-json "},
        {NAMED("!Sub ${AWS::StackName}-${self:service}"), "<shop-dev-shop "},
        {NAMED("${opt:stage, self:provider.stage, 'local'}"), "<local "},
        {NAMED("a-${opt:stage}"), "dir/f:11: Resources.T.Properties.TableName: ${opt:stage} has no "
                                  "value: give it with --parameters 'opt:stage=VALUE'"},
        {NAMED("${ssm:/name, 'aaa'}"), "only a deployment knows ${ssm:/name}"},
        {NAMED("${param:q}"), "${param:q} has no value"},
        {NAMED("${env:HIDDEN, 'aaa'}"), "does not read .env"},
        {"service: a\nprovider: {region: '${file(none.yml):r}'}\nresources: {}",
         "provider.region: the file none.yml cannot be read: add it, or give --parameters "
         "'file(none.yml):r=VALUE'"},
        {"Resources: {T: {Type: AWS::Serverless::SimpleTable, Properties: "
         "{PrimaryKey: {Name: '${self:custom.key}', Type: String}}}}",
         "Name: this is a variable of the Serverless Framework: give the serverless.yml"},
        {NAMED("${self:custom.n.0}-${self:custom.n.1}-${self:custom.n.2}-${self:custom.n.3}"),
         "<1-1.1-1.0-10 "},
        {NAMED("${self:custom.loop}"), "depends on itself"},
        {NAMED("a${self:custom}"), "${self:custom} is no text"},
        {NAMED("${self:service"), "is not closed"},
        {NAMED("${file(a\\b.yml):a, 'aaa'}"), "is a path of Windows"},
        {NAMED("${file(broken.yml):a, 'aaa'}"), "broken.yml:1: not YAML"},
        {SERVICE "resources: ['${file(part.yml)}', {Outputs: {}}]", "<Other eu-west-1>"},
        {NAMED("a-${strToBool(1)}-${strToBool('False')}-${strToBool(${opt:x, 'true'})}"),
         "<a-true-false-true "},
        {NAMED("${strToBool(yes)}"), "strToBool takes true, false, 1 or 0, not 'yes'"},
        {SERVICE "resources: ['${file(none.yml)}']", "resources[0]: the file none.yml cannot be"},
        {SERVICE "resources: {Resources: {T: '${file(t.js)}'}}", "t.js is neither YAML nor JSON"},
        {NAMED("aaa") "  extensions: {T: {}}", "does not extend tables"},
        {NAMED("aaa") "constructs: {c: {type: database/dynamodb-single-table}}", "c: left out"},
        {SERVICE "resources: {a: '${self:resources}', b: '${self:resources}'}", "too many steps"},
    };
    for (size_t i = 0; i < array_len(cases); i++)
        assert_read(cases[i][0], NULL, NULL, cases[i][1]);
    assert_read(NAMED("${sls:stage}-${param:p}"), "opt:stage", "prod", "<prod-live ");
    assert_read(NAMED("${ssm:/name}"), "ssm:/name", "given", "<given ");
    assert_read(NAMED("t-${aws:region}"), "AWS::Region", "us-west-2", "<t-us-west-2 us-west-2>");
    assert_read(NAMED("aaa"), "opt:region", "us-west-2", "<aaa us-west-2>");
}

#define SIMPLE(properties) "{Type: AWS::Serverless::SimpleTable, Properties: {" properties "}}"
#define PARTS(first, second)                                                                       \
    SERVICE "resources: [{Resources: {T: " first "}}, {Resources: {T: " second "}}]"

static void the_parts_of_resources_are_merged(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {PARTS(SIMPLE("TableName: aaa"), "{Properties: {TableName: !Sub '${AWS::Region}'}}"),
         "<eu-west-1 eu-west-1>"},
        {PARTS(SIMPLE("Tags: {a: b, c: d}"), "{Properties: {Tags: {a: e, f: g}}}"),
         "[{'Key':'a','Value':'e'},{'Key':'c','Value':'d'},{'Key':'f','Value':'g'}]"},
        {PARTS(SIMPLE("TableName: !Join [-, [a, b]]"), SIMPLE("TableName: !Join [., [c]]")),
         "<c.b "},
        {PARTS(SIMPLE("TableName: !Join [-, [a]]"), SIMPLE("TableName: !Join [-, [b, c, d]]")),
         "<b-c-d "},
        {PARTS(SIMPLE("PrimaryKey: '${ssm:/k}'"), SIMPLE("PrimaryKey: {Name: a, Type: String}")),
         "only a deployment knows ${ssm:/k}"},
        {PARTS(SIMPLE("PrimaryKey: {Name: a, Type: String}"), SIMPLE("PrimaryKey: '${ssm:/k}'")),
         "only a deployment knows ${ssm:/k}"},
        {PARTS(SIMPLE(""), SIMPLE("TableName: aaa, TableName: bbb")), "is here twice"},
        {PARTS(SIMPLE("") ", T: {Type: Queue}", "{}"), "is here twice"},
    };
    for (size_t i = 0; i < array_len(cases); i++)
        assert_read(cases[i][0], NULL, NULL, cases[i][1]);
}

#define PROVIDED(provider, name)                                                                   \
    "service: shop\nprovider: " provider "\nresources:\n"                                          \
    "  Parameters: {Env: {Type: String, Default: low, AllowedValues: [low, shop, high]}}\n"        \
    "  Resources: {T: " SIMPLE("TableName: !Ref " name) "}"
#define DEPLOYED(entry) PROVIDED("{stackParameters: [" entry "]}", "Env")

static void the_provider_describes_the_stack(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {DEPLOYED("{ParameterKey: Env, ParameterValue: '${self:service}'}"), "<shop "},
        {DEPLOYED("{ParameterKey: Other, ParameterValue: '${ssm:/a}'}"), "<low "},
        {DEPLOYED("{ParameterKey: Env, ParameterValue: '${ssm:/a}'}"), "knows ${ssm:/a}"},
        {DEPLOYED("{ParameterKey: Env, ParameterValue: odd}"), "not among the AllowedValues"},
        {DEPLOYED("{ParameterKey: Env, UsePreviousValue: true}"), "Env has no ParameterValue"},
        {DEPLOYED("{Env: high}"), "ParameterKey is missing"},
        {PROVIDED("{stackParameters: '${file(none.yml)}'}", "Env"), "none.yml cannot be read"},
        {PROVIDED("${file(none.yml)}", "Env"), "provider: the file none.yml cannot be read"},
        {PROVIDED("{stackTags: {a: b}}", "Env"), "dir/f:2: provider.stackTags: left out"},
        {PROVIDED("{stackName: own}", "AWS::StackName"), "<own "},
        {PROVIDED("{stackName: '${env:UNSET}'}", "AWS::StackName"), "AWS::StackName=VALUE"},
    };
    for (size_t i = 0; i < array_len(cases); i++)
        assert_read(cases[i][0], NULL, NULL, cases[i][1]);
    assert_read(cases[0][0], "Env", "high", "<high ");
}

#define TF_KEY "hash_key: id, attribute: [{name: id, type: S}], billing_mode: PAY_PER_REQUEST"
#define TF(type, values)                                                                           \
    "{address: 'module.m[0].aws_dynamodb_" type ".x', type: aws_dynamodb_" type                    \
    ", values: {" values "}},"
#define TF_TABLE(values) TF("table", "name: dogs, " TF_KEY ", " values)
#define TF_STATE(resources)                                                                        \
    "format_version: '1.0'\nvalues: {root_module: {child_modules: [{resources: [" resources "]}]}" \
    "}"
#define TF_PLAN(region, resources)                                                                 \
    "planned_values: {root_module: {child_modules: [{resources: [" resources "]}]}}\n"             \
    "variables: {r: {value: eu-west-1}}\nconfiguration:\n"                                         \
    "  provider_config: {aws: {expressions: {region: {references: [" region "]}}},\n"              \
    "    aws.far: {expressions: {region: {constant_value: us-west-2}}}}\n"                         \
    "  root_module: {module_calls: {m: {module: {resources: [\n"                                   \
    "    {address: aws_dynamodb_table.x, type: aws_dynamodb_table, provider_config_key: 'm:aws'}," \
    "    {address: aws_dynamodb_table_replica.x, type: aws_dynamodb_table_replica,\n"              \
    "     provider_config_key: aws.far, expressions: {global_table_arn:\n"                         \
    "       {references: [aws_dynamodb_table.x.arn, aws_dynamodb_table.x]}}}]}}}}\n"
#define TF_OWN_PROVIDER(inner, outer)                                                              \
    "planned_values: {root_module: {child_modules: [{resources: [" TF_TABLE(                       \
        "") "]}]}}\n"                                                                              \
            "variables: {r: {value: eu-west-1}}\nconfiguration:\n"                                 \
            "  provider_config: {p: {module_address: module.m.module.n,\n"                         \
            "    expressions: {region: {references: [var.r]}}}}\n"                                 \
            "  root_module: {module_calls: {m: {expressions: {s: " outer "}, module: {\n"          \
            "    resources: [{address: aws_dynamodb_table.x, type: aws_dynamodb_table,\n"          \
            "      provider_config_key: p}], module_calls: {n: {expressions: {" inner "},\n"       \
            "      module: {variables: {r: {default: us-east-2}}}}}}}}}\n"
#define TF_NAMESAKE(provider, region)                                                              \
    "{type: aws_dynamodb_table, provider: " provider ", instances: [{attributes: {name: dogs, "    \
    "arn: 'arn:aws:dynamodb:" region ":1:table/dogs', " TF_KEY "}}]}, "
#define TF_NAMESAKES(provider)                                                                     \
    "terraform_version: 1\nresources: [" TF_NAMESAKE("us", "us-east-1")                            \
        TF_NAMESAKE("eu", "eu-west-1") "{type: aws_dynamodb_table_item" provider                   \
                                       ", instances: [{attributes: "                               \
                                       "{table_name: dogs, item: '{\"id\": {\"S\": \"a\"}}'}}]}]"
#define TF_INDEXED                                                                                 \
    TF_STATE(TF("table",                                                                           \
                "name: dogs, hash_key: id, range_key: a, read_capacity: 2, write_capacity: 3, "    \
                "attribute: [{name: id, type: S}, {name: a, type: N}, {name: b, type: S}], "       \
                "local_secondary_index: [{name: near, range_key: b, projection_type: ALL}], "      \
                "global_secondary_index: [{name: far, hash_key: b, range_key: '', "                \
                "projection_type: ALL, non_key_attributes: [], read_capacity: 4, "                 \
                "write_capacity: 5}]"))

static const char *const terraform_cases[][2] = {
    {TF_STATE(TF_TABLE("arn: 'arn:aws:dynamodb:eu-west-1:1:table/dogs', range_key: null, "
                       "replica: [{region_name: us-west-2}], ttl: [{enabled: true, "
                       "attribute_name: t}]")),
     "<dogs eu-west-1 us-west-2> strong=0 expiry=t "},
    {TF_STATE(TF_TABLE("replica: [{region_name: us-east-2, consistency_mode: STRONG}], "
                       "global_table_witness: [{region_name: us-west-2}]")),
     "<dogs us-east-1 us-east-2> strong=1"},
    {TF_STATE(TF_TABLE("replica: [{region_name: us-east-2, consistency_mode: STRONG}], "
                       "global_table_witness: [{region_name: us-west-2}], "
                       "stream_enabled: true, stream_view_type: KEYS_ONLY")),
     "stream=1 stream=0"},
    {TF_STATE(TF_TABLE("tags: {a: b}, point_in_time_recovery: [{enabled: true}], "
                       "replica: [{region_name: us-east-2, propagate_tags: true}]")),
     "days=35 [{'Key':'a','Value':'b'}][] days=0 [{'Key':'a','Value':'b'}]"},
    {TF_INDEXED, "'near','KeySchema':[{'AttributeName':'id','KeyType':'HASH'},"
                 "{'AttributeName':'b','KeyType':'RANGE'}]"},
    {TF_INDEXED, "'WriteCapacityUnits':5,'ReadCapacityUnits':4"},
    {TF_STATE(TF("table_item", "table_name: dogs, item: '{\"id\": {\"S\": \"rex\"}}'")
                  TF_TABLE("")),
     "<dogs us-east-1{'id':{'S':'rex'}}>"},
    {TF_STATE(TF("table_item", "table_name: dogs, item: '{}'") TF_TABLE("")),
     "dir/f:2: an item of dogs: "},
    {TF_STATE(TF("table_item", "table_name: cats, item: '{}'") TF_TABLE("")),
     "left out: the file has no table of that name"},
    {TF_STATE(TF("global_table", "")), "aws_dynamodb_global_table.x: left out"},
    {TF_STATE("{address: a.x, type: awscc_dynamodb_table}"), "a.x: left out"},
    {"planned_values: {root_module: {resources: [{address: a.x, type: aws_dynamodb_table, "
     "values: {name: dogs, server_side_encryption: [{enabled: true}], " TF_KEY "}}]}}\n"
     "configuration: {root_module: {resources: [{address: a.x, type: aws_dynamodb_table, "
     "expressions: {server_side_encryption: [{kms_key_arn: {references: "
     "[aws_kms_key.k]}}]}}]}}",
     "a.x: left out: only an apply knows its kms_key_arn\n<dogs "},
    {TF_PLAN("var.r", TF("table_replica", "") TF_TABLE("")), "<dogs eu-west-1 us-west-2>"},
    {TF_OWN_PROVIDER("r: {references: [var.s]}", "{constant_value: us-west-2}"),
     "<dogs us-west-2>"},
    {TF_OWN_PROVIDER("r: {references: [var.s]}", "{references: [var.r]}"), "<dogs eu-west-1>"},
    {TF_OWN_PROVIDER("r: {references: [each.key]}", "{}"), "does not tell its region"},
    {TF_OWN_PROVIDER("r: {constant_value: prod}", "{}"), "does not tell its region"},
    {TF_STATE(TF_TABLE("restore_source_name: cats")), "left out: the items of the table"},
    {TF_STATE(TF_TABLE("import_table: [{input_format: CSV}]")), "the items of import_table"},
    {TF_PLAN("var.r", TF_TABLE("")) "resource_changes: [{type: aws_dynamodb_table, change: "
                                    "{after: {ttl: [{enabled: true}]}, after_unknown: {ttl: "
                                    "[{attribute_name: true}]}}}]",
     "only an apply knows the attribute of ttl"},
    {TF_OWN_PROVIDER("", "{}"), "<dogs us-east-2>"},
    {TF_PLAN("local.r", TF_TABLE("")), "'module.m[0].aws_dynamodb_table.x.region=VALUE'"},
    {TF_PLAN("var.r", TF("table", TF_KEY)), "does not tell its name"},
    {TF_PLAN("var.r", TF_TABLE("")) "resource_changes: [{type: aws_dynamodb_table, "
                                    "change: {after_unknown: {replica: true}}}]",
     "only an apply knows the replicas"},
    {TF_PLAN("var.r", TF_TABLE("")) "resource_changes: [{type: aws_dynamodb_table, change: "
                                    "{after: {attribute: [a, b], range_key: null}, "
                                    "after_unknown: {global_secondary_index: true}}}]",
     "only an apply knows the global indexes"},
    {TF_PLAN("var.r", TF_TABLE("")) "resource_changes: [{type: aws_dynamodb_table, change: "
                                    "{after_unknown: {ttl: [{enabled: true}]}}}]",
     "left out: what only an apply knows of ttl"},
    {TF_PLAN("var.r", TF_TABLE("")) "resource_changes: [{type: aws_dynamodb_table, change: "
                                    "{after_unknown: {range_key: true}}}]",
     "only an apply knows range_key"},
    {"terraform_version: 1\nresources: [{type: aws_dynamodb_table, mode: data, instances: "
     "[{}]},"
     "{type: aws_dynamodb_table, instances: [{deposed: a}, {attributes: {name: dogs, " TF_KEY
     "}}]}]",
     "<dogs us-east-1>"},
    {TF_NAMESAKES(", provider: eu"), "<dogs eu-west-1{'id':{'S':'a'}}>"},
    {TF_NAMESAKES(""), "left out: the file has no table of that name, or several"},
    {"resource: {aws_dynamodb_table: {}}", "this is Terraform's source"},
};

static void states_and_plans_of_terraform_are_read(void **state)
{
    (void)state;
    for (size_t i = 0; i < array_len(terraform_cases); i++)
        assert_read(terraform_cases[i][0], NULL, NULL, terraform_cases[i][1]);
    assert_read(TF_PLAN("var.r", TF("table", TF_KEY)), "module.m[0].aws_dynamodb_table.x.name",
                "cats", "<cats eu-west-1>");
}

#define MODEL(members)                                                                             \
    "ModelName: m\nDataModel:\n- {TableName: dogs, KeyAttributes: {PartitionKey: "                 \
    "{AttributeName: id, AttributeType: S}},\n" members "}"
#define MAP(value) MODEL("TableData: [{id: {S: a}, x: " value "}]")
#define PROVISIONED                                                                                \
    MODEL("GlobalSecondaryIndexes: [{IndexName: aged, Projection: {ProjectionType: ALL}, "         \
          "KeyAttributes: {PartitionKey: {AttributeName: age, AttributeType: N}, "                 \
          "SortKey: {AttributeName: id, AttributeType: S}}}], ProvisionedCapacitySettings: "       \
          "{ProvisionedThroughput: {ReadCapacityUnits: 2, WriteCapacityUnits: 3}, "                \
          "AutoScalingWrite: {ScalableTargetRequest: {MinCapacity: 1, MaxCapacity: 9}, "           \
          "ScalingPolicyConfiguration: {TargetValue: 60}}}")

static void a_model_of_workbench_is_read_with_its_items(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {MODEL("TableData: [{id: {S: a}, x: {BOOL: true}}], "
               "TableFacets: [{TableData: [{id: {S: 'true'}}]}]"),
         "<dogs us-east-1{'id':{'S':'a'},'x':{'BOOL':true}}{'id':{'S':'true'}}>"},
        {MODEL("TableData: [\n{x: {S: a}}]"), "dir/f:5: an item of dogs: "},
        {"{TableName: dogs, KeyAttributes: {PartitionKey: {AttributeName: id, AttributeType: N}}, "
         "TableData: [{id: {N: '1'}}]}",
         "<dogs us-east-1{'id':{'N':'1'}}>"},
        {MAP("{M: {lit: true, n: 12345678901234567890.5}}"),
         "'x':{'M':{'lit':{'BOOL':true},'n':{'N':'12345678901234567890.5'}}}"},
        {MAP("{M: {a: ['1', null, {b: c}]}}"),
         "'x':{'M':{'a':{'L':[{'S':'1'},{'NULL':true},{'M':{'b':{'S':'c'}}}]}}}"},
        {MAP("{M: {M: {level: {N: '3'}}}}"), "'x':{'M':{'level':{'N':'3'}}}"},
        {MAP("{M: {M: {level: 3}}}"), "'x':{'M':{'level':{'N':'3'}}}"},
        {MAP("{M: {M: {N: '3'}}}"), "'x':{'M':{'M':{'N':'3'}}}"},
        {MAP("{L: [1, a]}"), "'x':{'L':[{'N':'1'},{'S':'a'}]}"},
        {MAP("{L: {L: [{S: a}]}}"), "'x':{'L':[{'S':'a'}]}"},
        {MAP("{M: {a: {S: b}, c: 1}}"),
         "dir/f:4: dogs: a map or list of this item is partly plain"},
        {MAP("{M: a}"), "dir/f:4: an item of dogs: "},
        {"// saved\n{\"DataModel\":[]}",
         "dir/f:1: this is neither JSON nor YAML: remove the comment"},
        {"/* saved */{\"DataModel\": []}", "comment"},
        {"/* saved */\n{\n \"DataModel\": []\n}", "dir/f:1: not YAML: a comment begins with #"},
        {MODEL(""), "'BillingMode':'PAY_PER_REQUEST'"},
        {PROVISIONED, "'AttributeDefinitions':[{'AttributeName':'id','AttributeType':'S'},"
                      "{'AttributeName':'age','AttributeType':'N'}]"},
        {PROVISIONED, "'KeySchema':[{'AttributeName':'age','KeyType':'HASH'},"
                      "{'AttributeName':'id','KeyType':'RANGE'}]"},
        {PROVISIONED, "'MaxCapacity':9"},
        {PROVISIONED, "'TargetValue':60"},
    };
    for (size_t i = 0; i < array_len(cases); i++)
        assert_read(cases[i][0], NULL, NULL, cases[i][1]);
}

#define BARE "{Type: AWS::Serverless::SimpleTable}"
#define IF_MAKE(standard, word)                                                                    \
    "Parameters: {Make: {Default: " standard "}}\nConditions: {C: !Equals [!Ref Make, " word       \
    "]}\n"                                                                                         \
    "Resources: {Dogs: {Type: AWS::Serverless::SimpleTable, Properties: {TableName: !If [C, "      \
    "equal, other]}}}"

static void no_table_of_a_template_is_passed_over(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {IF_MAKE("True", "'true'"), "<equal "},
        {IF_MAKE("yes", "'true'"), "<equal "},
        {IF_MAKE("yes", "yes"), "<equal "},
        {IF_MAKE("'yes'", "'true'"), "<other "},
        {"Resources: {Dogs: " BARE "}\nCats: " BARE,
         "Cats: left out: this table belongs directly under"},
        {"Resources: {Bell: {Type: AWS::SNS::Topic, Cats: " BARE "}}",
         "Cats: left out: this table belongs"},
        {SERVICE "resources: [{Cats: " BARE "}]", "this table belongs"},
        {"Resources: {Db: {Type: AWS::CloudFormation::Stack}}",
         "Db: a nested stack is not followed"},
        {"Resources: {Fn::Transform: {Name: AWS::Include}}", "left out: Tidemark runs no macro"},
        {"Resources: {Cats: {Type: AWS::Serverless::SimpleTable, Properties: "
         "{TableName: cats, Fn::Transform: {Name: AWS::Include}}}}",
         "Tidemark runs no macros: write"},
    };
    for (size_t i = 0; i < array_len(cases); i++)
        assert_read(cases[i][0], NULL, NULL, cases[i][1]);
}

#define STATE_OF(type, attributes)                                                                 \
    "{terraform_version: 1, resources: [{type: " type                                              \
    ", name: a, instances: [{attributes: {" attributes "}}]}]}"

static void what_would_act_on_a_table_is_noted(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {NAMED("aaa") "functions: ${file(none.yml)}", "functions: left out: any `stream` event"},
        {STATE_OF("aws_backup_selection", "resources: ['arn:aws:dynamodb:eu-west-1:1:table/a']"),
         "selection.a: left out: it names a table"},
        {STATE_OF("aws_appautoscaling_policy", "service_namespace: dynamodb"),
         "policy.a: left out"},
        {"Resources: {P: {Type: AWS::Pipes::Pipe}}", "P: left out"},
        {STATE_OF("aws_lambda_event_source_mapping", ""), "mapping.a: left out"},
        {STATE_OF("aws_cloudwatch_metric_alarm", "namespace: AWS/DynamoDB"), "alarm.a: left out"},
        {STATE_OF("aws_dax_cluster", ""), "cluster.a: left out"},
    };
    for (size_t i = 0; i < array_len(cases); i++)
        assert_read(cases[i][0], NULL, NULL, cases[i][1]);
}

static void a_new_table_starts_with_its_minimum(void **state)
{
    (void)state;
    assert_read("Resources: {Dogs: {Type: 'AWS::DynamoDB::GlobalTable', Properties: {"
                "KeySchema: [{AttributeName: k, KeyType: HASH}], Replicas: [{Region: us-east-1}], "
                "AttributeDefinitions: [{AttributeName: k, AttributeType: S}], "
                "WriteProvisionedThroughputSettings: {WriteCapacityAutoScalingSettings: {"
                "MinCapacity: 2, MaxCapacity: 90, SeedCapacity: 40, "
                "TargetTrackingScalingPolicyConfiguration: {TargetValue: 70}}}}}}",
                NULL, NULL, "'WriteCapacityUnits':2");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_table_starts_with_its_minimum),
        cmocka_unit_test(no_table_of_a_template_is_passed_over),
        cmocka_unit_test(what_would_act_on_a_table_is_noted),
        cmocka_unit_test(variables_of_the_serverless_framework_are_resolved),
        cmocka_unit_test(the_parts_of_resources_are_merged),
        cmocka_unit_test(the_provider_describes_the_stack),
        cmocka_unit_test(states_and_plans_of_terraform_are_read),
        cmocka_unit_test(a_model_of_workbench_is_read_with_its_items),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
