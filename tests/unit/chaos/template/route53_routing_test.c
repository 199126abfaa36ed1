/* SPDX-License-Identifier: Apache-2.0 */
/* The routing that files of tables give: its settings, their places, and what is refused. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chaos/base/text/json_get.h"
#include "chaos/template/route53_routing.h"
#include "chaos/template/sources.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "conflict/region_id.h"

#define FIXTURES "tests/fixtures/tables/routing/"

struct row {
    const char *text;     /* of the file f, or the path of a fixture */
    const char *given;    /* a key that the user has set, or NULL */
    const char *settings; /* the values that the files give; NULL: they are refused */
    const char *named[3]; /* parts of the report or of the refusal; it must lack those after ! */
};

static void read_files(const char *text, struct table_plans *plans)
{
    bool is_path = strncmp(text, FIXTURES, strlen(FIXTURES)) == 0;
    struct buf error cleanup(buf_deinit) = {0};
    struct table_sources sources cleanup(sources_deinit) = {
        .tables = is_path ? json_pack("[s]", text) : json_pack("[s, s]", "table", "f"),
        .texts = is_path ? NULL
                         : json_pack("{s:s, s:s}", "f", text, "table",
                                     "{TableName: dogs, BillingMode: PAY_PER_REQUEST, KeySchema: "
                                     "[{AttributeName: id, KeyType: HASH}], AttributeDefinitions: "
                                     "[{AttributeName: id, AttributeType: S}]}")};
    plans_init(plans, region_id_find(bytes_literal("us-east-1")), NULL);
    if (!sources_read(&sources, plans, &error))
        fail_msg("%s: %s", text, buf_text(&error));
    assert_string_equal(buf_text(&plans->notes), "");
}

static void assert_row(const struct row *row)
{
    struct table_plans plans cleanup(plans_deinit);
    struct buf report cleanup(buf_deinit) = {0}, error cleanup(buf_deinit) = {0};
    struct buf values cleanup(buf_deinit) = {0};
    json_t *given cleanup(json_release) =
        row->given != NULL ? json_pack("{s:s}", row->given, "mine") : json_object();
    read_files(row->text, &plans);
    json_t *settings cleanup(json_release) = route53_routing_choose(&plans, given, &report, &error);
    json_each_member(key, value, settings)
        buf_printf(&values, "%s%s", values.len > 0 ? " " : "", json_string_value(value));
    const char *lines = buf_text(settings != NULL ? &report : &error);
    bool good = (settings != NULL) == (row->settings != NULL) &&
                (settings == NULL || strcmp(buf_text(&values), row->settings) == 0);
    for (size_t i = 0; i < array_len(row->named) && row->named[i] != NULL; i++)
        good &= *row->named[i] == '!' ? strstr(lines, row->named[i] + 1) == NULL
                                      : strstr(lines, row->named[i]) != NULL;
    if (!good)
        fail_msg("%.600s\ngave '%s'\n%s", row->text, buf_text(&values), lines);
}

#define ASSERT_ROWS(rows)                                                                          \
    for (size_t i = 0; i < array_len(rows); i++)                                                   \
    assert_row(&(rows)[i])

/* Each resource has a line of its own, from line 2 on. */
#define STACK(resources) "Resources:\n" resources
#define CHECK(name, config)                                                                        \
    " " name ": {Type: AWS::Route53::HealthCheck, Properties: {HealthCheckConfig: {" config "}}}"  \
    "\n"
#define RECORD(name, properties)                                                                   \
    " " name ": {Type: AWS::Route53::RecordSet, Properties: {" properties "}}\n"
#define FAST "Type: HTTP, ResourcePath: /up, RequestInterval: 10, FailureThreshold: 1"
#define FAST_SETTINGS "failover /up 10s 1 5s"
#define PRIMARY(id) RECORD("Main", "Failover: PRIMARY, TTL: 5, HealthCheckId: " id)
#define CHECKED(config) STACK(CHECK("Probe", config) PRIMARY("!Ref Probe"))
#define ALIAS(evaluates) "AliasTarget: {DNSName: !GetAtt A.B, EvaluateTargetHealth: " evaluates "}"

static void the_output_of_real_tools_is_read(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {FIXTURES "cdk.out", NULL, "nearest /ready 10s 2 60s", {"Shared.template.json:", "!Web"}},
        {FIXTURES "terraform/plan.json", NULL, "failover /health?deep=1 10s 20s", {"!website"}},
        {FIXTURES "failover.yaml",
         NULL,
         "failover /get/live 10s 2 45s",
         {"yaml:25: Check", "yaml:38: Records"}},
    };
    ASSERT_ROWS(rows);
}

static void values_are_read_as_people_write_them(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {"Resources:\r\n Probe:\r\n  Type: AWS::Route53::HealthCheck\r\n  Properties:\r\n"
         "   HealthCheckConfig:\r\n    Type: HTTP\r\n    ResourcePath: up\r\n"
         "    RequestInterval: '10'\r\n    FailureThreshold: \"1\"\r\n    Inverted: 'false'\r\n" //
         RECORD("Main", "Failover: PRIMARY, TTL: '5', HealthCheckId: !GetAtt Probe.HealthCheckId"),
         NULL,
         FAST_SETTINGS,
         {"f:8: Probe"}},
        {CHECKED("<<: {" FAST "}"), NULL, FAST_SETTINGS, {0}},
        {CHECKED("Type: HTTPS"), NULL, "failover / 5s", {"interval=30s", "threshold=3"}},
        {CHECKED("Type: TCP, RequestInterval: 10.0"), NULL, "failover 10s 5s", {0}},
        {"service: shop\nprovider: {name: aws}\ncustom: {ttl: 5}\nresources:\n Resources:\n"
         " " CHECK("Probe", FAST) " " RECORD(
             "Main", "Failover: PRIMARY, TTL: '${self:custom.ttl}', HealthCheckId: {Ref: Probe}"),
         NULL,
         FAST_SETTINGS,
         {0}},
    };
    ASSERT_ROWS(rows);
}

#define TWO_CHECKS STACK(CHECK("Probe", FAST) CHECK("Other", "Type: TCP, Inverted: true"))
#define EXPORTED TWO_CHECKS "Outputs: {Id: {Value: !Ref Probe, Export: {Name: a.b}}}\n---\n"

static void only_routed_records_and_their_checks_count(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {TWO_CHECKS PRIMARY("!Ref Probe") RECORD("Plain", "TTL: 9, HealthCheckId: !Ref Other"),
         NULL,
         FAST_SETTINGS,
         {"!Other", "!Plain"}},
        {CHECKED(FAST) " Off: {Type: AWS::Route53::RecordSet, Condition: Never, Properties: "
                       "{Region: eu-west-1}}\nConditions: {Never: !Equals [a, b]}",
         NULL,
         FAST_SETTINGS,
         {"!Off"}},
        {EXPORTED STACK(PRIMARY("!ImportValue a.b")), NULL, FAST_SETTINGS, {0}},
        {EXPORTED STACK(PRIMARY("{'Fn::GetStackOutput': {StackName: s, OutputName: Id}}")),
         NULL,
         FAST_SETTINGS,
         {0}},
        {EXPORTED STACK(PRIMARY("!ImportValue c")), NULL, NULL, {"f:3: Other"}},
        {STACK(CHECK("Probe", FAST) PRIMARY("abc")), NULL, FAST_SETTINGS, {"f:3: Main: ", "count"}},
        {STACK(PRIMARY("abc")), NULL, "failover 5s", {"f:2: Main: ", "check"}},
    };
    ASSERT_ROWS(rows);
}

#define SECOND(properties) CHECKED(FAST) RECORD("Second", properties)

static void a_setting_settles_what_the_files_do_not(void **state)
{
    (void)state;
    static const struct {
        const char *text, *key, *place, *settings;
    } cases[] = {
        {SECOND("Failover: SECONDARY, TTL: 6"), "ttl", "f:4: Second", "failover /up 10s 1"},
        {SECOND("Failover: SECONDARY, " ALIAS("no")), "ttl", "f:3: Main", "failover /up 10s 1"},
        {SECOND("Failover: SECONDARY, TTL: 5m"), "ttl", "5m", "failover /up 10s 1"},
        {SECOND("Failover: SECONDARY, TTL: 5, TTL: 5"), "ttl", "f:4", "failover /up 10s 1"},
        {SECOND("Region: eu-west-1, TTL: 5, HealthCheckId: !Ref Probe"), "policy", "f:4: Second",
         "/up 10s 1 5s"},
        {SECOND("Failover: SECONDARY, TTL: 5, HealthCheckId: !Ref Slow")
             CHECK("Slow", "Type: HTTP, ResourcePath: /up, FailureThreshold: 1"),
         "interval", "f:5: Slow", "failover /up 1 5s"},
        {CHECKED("Type: HTTP, ResourcePath: !Sub '/${Api.Stage}'"), "health", "Api.Stage",
         "failover 5s"},
        {CHECKED("Type: HTTP, ResourcePath: \"/a\\r\\nHost: b\""), "health", "f:2", "failover 5s"},
        {CHECKED("Type: TCP, FailureThreshold: 0"), "threshold", "f:2", "failover 5s"},
        {STACK(RECORD("Main", "Region: eu-west-1, TTL: 86400, HealthCheckId: a")), "ttl", "86400",
         "nearest"},
        {CHECKED("Type: HTPS"), "policy", "f:2: Probe", "5s"},
        {CHECKED("Type: TCP, Inverted: True"), "policy", "f:2: Probe", "5s"},
        {CHECKED("Type: TCP, Disabled: 'true'"), "policy", "f:2: Probe", "5s"},
        {CHECKED("Type: TCP, Disabled: !ImportValue Off"), "policy", "Off", "5s"},
        {STACK(RECORD("Main", "Failover: PRIMARY, TTL: 5")), "policy", "f:2: Main", "5s"},
        {STACK(RECORD("Main", "Failover: SECONDARY, TTL: 5")), "policy", "f:2: Main", "5s"},
        {STACK(RECORD("Main", "Region: eu-west-1, " ALIAS("false"))), "policy", "f:2", "60s"},
        {CHECKED(FAST) " Group: {Type: AWS::Route53::RecordSetGroup, Properties: {RecordSets: !If "
                       "[Unknown, [], []]}}",
         "policy", "f:4: Group", "/up 10s 1 5s"},
        {CHECKED(FAST) " Fn::ForEach::A: [B, [c], {D: {Type: AWS::Route53::RecordSet}}]", "policy",
         "f:4", "/up 10s 1 5s"},
    };
    for (size_t i = 0; i < array_len(cases); i++) {
        assert_row(&(struct row){cases[i].text, NULL, NULL, {cases[i].key, cases[i].place, "!\r"}});
        assert_row(&(struct row){cases[i].text, cases[i].key, cases[i].settings, {"=mine"}});
    }
}

static void what_is_not_modelled_is_named(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {SECOND("Failover: SECONDARY, TTL: 5"), NULL, FAST_SETTINGS, {"!Probe: ", "!Main: "}},
        {CHECKED(FAST), NULL, FAST_SETTINGS, {"f:3: Main: ", "secondary"}},
        {CHECKED("Type: CLOUDWATCH_METRIC"), NULL, "failover 5s", {"f:2: Probe: "}},
        {CHECKED("Type: CALCULATED"), NULL, "failover 5s", {"f:2: Probe: "}},
        {CHECKED("Type: RECOVERY_CONTROL"), NULL, "failover 5s", {"f:2: Probe: ", "manual"}},
        {CHECKED("Type: HTTPS_STR_MATCH"), NULL, "failover / 5s", {"f:2: Probe: "}},
        {CHECKED(FAST ", Regions: [a, b, c]"), NULL, FAST_SETTINGS, {"f:2: Probe: ", "checkers"}},
        {CHECKED("Type: TCP, Inverted: true"), "policy", "5s", {"f:2: Probe: "}},
        {SECOND("SetIdentifier: a, Weight: 1, TTL: 9"), NULL, FAST_SETTINGS, {"f:4: Second: "}},
        {STACK(RECORD("Main", "Region: eu-west-1, " ALIAS("true"))),
         NULL,
         "nearest 60s",
         {"f:2: Main: "}},
        {STACK(RECORD("Main", "SetIdentifier: a, Weight: 1")), "policy", NULL, {"f:2: Main: "}},
        {STACK(CHECK("Probe", FAST) RECORD("Plain", "TTL: 9")), NULL, NULL, {"!Plain"}},
    };
    ASSERT_ROWS(rows);
}

#define TF_CHECK(address, values)                                                                  \
    "{address: '" address "', type: aws_route53_health_check, name: c, values: {" values "}}"
#define TF_FAST "type: HTTP, resource_path: /up, request_interval: 10, failure_threshold: 1"
#define TF_PRIMARY "ttl: 5, alias: [], failover_routing_policy: [{type: PRIMARY}]"
// clang-format off
/* A module has the record, and gets the ID as a variable. */
#define TF_PLAN(values, references, expressions)                                                   \
    "planned_values: {root_module: {resources: ["                                                  \
    TF_CHECK("aws_route53_health_check.c[0]", TF_FAST) ", "                                        \
    TF_CHECK("aws_route53_health_check.c[1]", "type: TCP") "], child_modules: [{resources: ["      \
    "{address: 'module.m[\"a.b\"].aws_route53_record.r', type: aws_route53_record, name: r, "      \
    "values: {" values "}}]}]}}\n"                                                                 \
    "configuration: {root_module: {module_calls: {m: {expressions: {id: {references: ["            \
    references "]}}, module: {resources: [{address: aws_route53_record.r, expressions: {"          \
    "health_check_id: {references: [var.id]}, " expressions "}}]}}}}}"
// clang-format on
#define TF_FIRST                                                                                   \
    "'aws_route53_health_check.c[0].id', 'aws_route53_health_check.c[0]', "                        \
    "aws_route53_health_check.c"

static void terraform_joins_by_id_or_by_reference(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {TF_PLAN(TF_PRIMARY, TF_FIRST, ""), NULL, FAST_SETTINGS, {"!c[1]"}},
        {TF_PLAN(TF_PRIMARY, "aws_route53_health_check.c", ""), NULL, NULL, {"c[0]", "c[1]"}},
        {TF_PLAN(TF_PRIMARY, "local.id", ""), NULL, NULL, {"c[0]", "c[1]"}},
        {TF_PLAN(TF_PRIMARY ", health_check_id: null", TF_FIRST, ""), NULL, NULL, {"policy"}},
        {TF_PLAN("failover_routing_policy: [{}]", TF_FIRST, "ttl: {references: [a.b]}"),
         NULL,
         NULL,
         {"ttl", "!policy"}},
        {"terraform_version: 1.9.0\nresources:\n"
         "- {type: aws_route53_health_check, name: c, instances: [{attributes: {id: a, regions: "
         "[], "
         "disabled: false, " TF_FAST "}}, {attributes: {id: b, type: TCP}}]}\n"
         "- {type: aws_route53_record, name: r, instances: [{attributes: {health_check_id: a, ttl: "
         "0, alias: [{evaluate_target_health: true}], failover_routing_policy: [], "
         "latency_routing_policy: [{region: eu-west-1}]}}]}",
         NULL,
         "nearest /up 10s 1 60s",
         {"!checkers="}},
    };
    ASSERT_ROWS(rows);
}

static void has_routing_needs_failover_or_latency(void **state)
{
    (void)state;
    static const char *const texts[] = {
        STACK(CHECK("Probe", FAST) RECORD("Main", "SetIdentifier: a, Weight: 1")),
        STACK(RECORD("Main", "Region: !Ref Unknown")), FIXTURES "terraform/plan.json"};
    for (size_t i = 0; i < array_len(texts); i++) {
        struct table_plans plans cleanup(plans_deinit);
        read_files(texts[i], &plans);
        assert_int_equal(plans.has_routing, i > 0);
    }
}

static void too_many_records_fail_only_the_routing(void **state)
{
    (void)state;
    for (uint32_t count = ROUTES_MAX; count <= ROUTES_MAX + 1; count++) {
        struct buf text cleanup(buf_deinit) = {0};
        buf_append_text(&text, STACK(" G:\n  Type: AWS::Route53::RecordSetGroup\n  Properties:\n"
                                     "   RecordSets:\n"));
        for (uint32_t i = 0; i < count; i++)
            buf_append_text(&text, "   - {Region: a, TTL: 5, HealthCheckId: b}\n   - {TTL: 9}\n");
        assert_row(count == ROUTES_MAX ? &(struct row){buf_text(&text), NULL, "nearest 5s", {0}}
                                       : &(struct row){buf_text(&text), NULL, NULL, {"1000"}});
    }
}

static void references_in_a_circle_end_at_the_limit(void **state)
{
    (void)state;
    assert_row(&(struct row){
        "planned_values: {root_module: {resources: [{address: aws_route53_record.r, type: "
        "aws_route53_record, values: {" TF_PRIMARY "}}]}}\n"
        "configuration: {root_module: {resources: [{address: aws_route53_record.r, expressions: "
        "{health_check_id: {references: [module.m.o]}}}], module_calls: {m: {expressions: {v: "
        "{references: [module.m.o]}}, module: {outputs: {o: {expression: {references: [var.v, "
        "var.v]}}}}}}}}",
        .named = {"1000"}});
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_output_of_real_tools_is_read),
        cmocka_unit_test(values_are_read_as_people_write_them),
        cmocka_unit_test(only_routed_records_and_their_checks_count),
        cmocka_unit_test(a_setting_settles_what_the_files_do_not),
        cmocka_unit_test(what_is_not_modelled_is_named),
        cmocka_unit_test(terraform_joins_by_id_or_by_reference),
        cmocka_unit_test(has_routing_needs_failover_or_latency),
        cmocka_unit_test(too_many_records_fail_only_the_routing),
        cmocka_unit_test(references_in_a_circle_end_at_the_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
