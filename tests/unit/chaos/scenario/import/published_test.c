/* SPDX-License-Identifier: Apache-2.0 */
/* The forms in which FIS templates and Chaos Mesh manifests are published. Each case names a part
 * of the scenario that it becomes, and a part of the notes or of the refusal. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chaos/scenario/import/import.h"

/* scenario NULL: it is refused. told "": there is no message. */
static void expect_with(const struct import_options *options, const char *text, uint32_t faults,
                        const char *scenario, const char *told)
{
    struct buf to = {0}, messages = {0};
    bool good = (strstr(text, "apiVersion") ? scenario_import_chaos_mesh : scenario_import_fis)(
        "x", bytes_text(text), options, &to, &messages);
    buf_append_u8(&to, 0);
    buf_append_u8(&messages, 0);
    const char *made = (const char *)to.at, *said = (const char *)messages.at;
    for (const char *at = made; (at = strstr(at, "- {at:")) != NULL; at++)
        faults--;
    if (good != (scenario != NULL) || faults != 0 || (good && !strstr(made, scenario)) ||
        !strstr(said, told) || (*told == 0 && *said != 0))
        fail_msg("%s\ngave\n%s%s", text, said, made);
    buf_deinit(&to);
    buf_deinit(&messages);
}

static void expect(const char *text, uint32_t faults, const char *scenario, const char *told)
{
    expect_with(&(struct import_options){.region = "eu-west-1"}, text, faults, scenario, told);
}

#define PAUSE_ID "\"aws:dynamodb:global-table-pause-replication\""
#define PAUSE "\"actionId\": " PAUSE_ID ", \"parameters\": {\"duration\": \"PT1M\"}"
#define ACTION(id, parameters)                                                                     \
    "actionId: 'aws:" id "', parameters: {duration: PT2M, " parameters "}"
#define AIMED(action, target)                                                                      \
    "{actions: {a: {" action ", targets: {T: t}}}, targets: {t: {" target "}}}"
#define BEFORE_PAUSE(action) "{actions: {a: {" action "}, b: {" PAUSE ", startAfter: [a]}}}"
#define DESCRIBED(json) "{\"description\": " json ", \"actions\": {\"a\": {" PAUSE "}}}"

static void fis_targets(void **state)
{
    (void)state;
    expect(AIMED(ACTION("fis:inject-api-throttle-error", "service: dynamodb"),
                 "resourceArns: ['arn:aws:iam::1:role/shop']"),
           1, "api.throttle, id: a-1, region: \"eu-west-1\"", "");
    expect(AIMED(PAUSE, "resourceArns: ['arn:aws:dynamodb:<REGION>:1:table/t']"), 1,
           "region: \"eu-west-1\"", "note: this ARN names no Region");
    expect(AIMED(PAUSE, "resourceArns: ['arn:aws:dynamodb:us-west-2:1:table/t']"), 0, NULL,
           "--map us-west-2=eu-west-1");
    expect("{actions: {a: {" PAUSE "}}, stopConditions: [{source: 'aws:cloudwatch:alarm'}]}", 1, "",
           "--stop-if");
    expect(AIMED(PAUSE, "resourceArns: ['arn:::::table/cats', 'arn:::::table/dogs']"), 2,
           "id: a-2, region: \"eu-west-1\", table: \"dogs\"}", "");
    expect(AIMED(PAUSE, "resourceArns: ['arn:::::table/cats', 'arn:::::table/<NAME>']"), 1,
           "region: \"eu-west-1\"}", "so all are paused");
    expect(AIMED(PAUSE, "selectionMode: PERCENT(50)"), 1, "", "selectionMode: note: ");
}

static void fis_networks_hit_clients_and_not_replication(void **state)
{
    (void)state;
    expect(AIMED(ACTION("network:disrupt-connectivity", "scope: vpc"), ""), 1,
           "client.block, id: a-1, region: \"eu-west-1\"", "");
    expect(AIMED(ACTION("network:disrupt-connectivity", "scope: al"), ""), 0, NULL,
           "no scope 'al'");
}

static void fis_actions_that_are_left_out_keep_their_time(void **state)
{
    (void)state;
    expect(BEFORE_PAUSE(ACTION("s3:bucket-pause-replication", "prefixes: a")), 1, "{at: 2m,",
           "note: aws:s3:bucket-pause-replication is left out");
    expect(BEFORE_PAUSE(ACTION("fis:inject-api-internal-error", "service: ec2")), 1, "{at: 2m,",
           "its service is ec2");
    expect(BEFORE_PAUSE(ACTION("network:disrupt-connectivity", "scope: s3")), 1, "{at: 2m,",
           "scope: note: ");
    expect(
        BEFORE_PAUSE(ACTION("fis:inject-api-internal-error", "service: dynamodb, operations: Fly")),
        1, "{at: 2m,", "Fly is left out");
    expect(BEFORE_PAUSE("actionId: 'aws:ec2:reboot-instances'"), 1, "{at: 0s,", "takes no time");
}

#define ENDPOINT ACTION("network:disrupt-vpc-endpoint", "")
#define CROSS ACTION("network:route-table-disrupt-cross-region-connectivity", "region: us-east-1")

static void separated_regions_keep_their_clients(void **state)
{
    (void)state;
    expect("{actions: {a: {" ENDPOINT "}, b: {" CROSS "}, c: {" PAUSE "}}}", 1, "replication.pause",
           "actions.a: note: the action is left out");
    expect(BEFORE_PAUSE(CROSS), 1, "{at: 2m,", "a Region's own clients");
}

static void the_same_fault_is_written_once(void **state)
{
    (void)state;
    expect("{actions: {a: {" ENDPOINT "}, b: {" ENDPOINT "}}}", 1, "client.block", "");
    expect("{actions: {a: {" ENDPOINT "}, b: {" ENDPOINT ", startAfter: [a]}}}", 2, "", "");
}

#define TEN(text) text text text text text text text text text text

static void text_keeps_its_letters(void **state)
{
    (void)state;
    expect(DESCRIBED("\"Región 東京 🌊\""), 1, "\"Región 東京 🌊\"", "");
    expect(DESCRIBED("\"\\u00f3 \\ud83c\\uDF0A \\\\ud83c\""), 1, "\"ó 🌊 \\\\ud83c\"", "");
    expect(DESCRIBED("\"a\\n\\u009b\\u2028\\uffffb\""), 1, "\"a    b\"", "");
    expect(DESCRIBED("\"a" TEN(TEN("東")) "\""), 1, "東\"\n", "");
    expect(DESCRIBED("null"), 1, "fis-experiment\nseed", "");
    expect(DESCRIBED("\"\\ud83c\""), 0, NULL, "x:1: not YAML");
}

#define STACK(duration)                                                                            \
    "Parameters: {Time: {Default: PT5M}, Minutes: {Default: 7}, Open: {Type: String}}\n"           \
    "Resources: {Role: {Type: 'AWS::IAM::Role'}, Drill: {Type: 'AWS::FIS::ExperimentTemplate',\n"  \
    " Properties: {RoleArn: !GetAtt Role.Arn, StopConditions: [{Source: none}],\n"                 \
    " Targets: {Orders: {ResourceArns: [!Sub 'arn:${AWS::Partition}:dynamodb:us-east-1:1:t']}},\n" \
    " Actions: {Go: {ActionId: " PAUSE_ID ", Targets: {Tables: Orders},\n"                         \
    " Parameters: {duration: " duration "}}}}}}"

static void cloudformation(void **state)
{
    (void)state;
    expect(STACK("!Ref Time"), 1, "5m, do: replication.pause, id: Go-1, region: \"us-east-1\"",
           "CloudFormation");
    expect(STACK("{Ref: Time}"), 1, "for: 5m, do", "CloudFormation");
    expect(STACK("{'Fn::Sub': 'PT${Minutes}M'}"), 1, "for: 7m, do", "CloudFormation");
    expect(STACK("!Ref Open"), 0, NULL, "'${Open}' is no time");
    expect("Resources: {A: {Type: !Ref B}}", 0, NULL, "this CloudFormation file has 0 resources");
}

#define GIVEN(name, value)                                                                         \
    &(struct import_options)                                                                       \
    {                                                                                              \
        .parameters = {name "=" value}, .parameter_count = 1                                       \
    }
#define TARGETED(arns)                                                                             \
    "Parameters: {Arns: {Type: CommaDelimitedList}}\n"                                             \
    "Resources: {Table: {}, Drill: {Type: 'AWS::FIS::ExperimentTemplate', Properties: " AIMED(     \
        PAUSE, "ResourceArns: " arns) "}}"
#define TABLE_ARN "arn:aws:dynamodb:eu-west-1:1:table/"

static void cloudformation_parameters(void **state)
{
    (void)state;
    expect(STACK("!Ref Open"), 0, NULL, "--parameters NAME=VALUE");
    expect_with(GIVEN("Open", "PT3M"), STACK("!Ref Open"), 1, "for: 3m, do", "other parameters");
    expect_with(GIVEN("Minutes", "2"), STACK("!Sub 'PT${Minutes}M'"), 1, "for: 2m, do", "note");
    expect_with(GIVEN("Minutes", "2 Open=PT3M"), STACK("!Ref Open"), 1, "for: 3m, do", "note");
    expect_with(GIVEN("ParameterKey", "Open,ParameterValue=PT3M"), STACK("!Ref Open"), 1,
                "for: 3m, do", "note");
    expect_with(GIVEN("Minuts", "2"), STACK("PT1M"), 0, NULL, "did you mean Minutes?");
    expect_with(GIVEN("Time", "2"), DESCRIBED("a"), 0, NULL, "needs a CloudFormation file");
    expect_with(GIVEN("AWS::Region", "eu-west-1"), TARGETED("[]"), 1, "\"eu-west-1\"", "note");
    expect_with(GIVEN("Table", "cats"), TARGETED("[!Sub '" TABLE_ARN "${Table}']"), 1,
                "table: \"cats\"", "note");
    expect_with(GIVEN("Arns", TABLE_ARN "cats, " TABLE_ARN "dogs"), TARGETED("!Ref Arns"), 2,
                "\"eu-west-1\", table: \"dogs\"", "note");
    expect_with(GIVEN("Arns", TEN(TEN(TEN("a,")))), TARGETED("[" TEN(TEN("!Ref Arns, ")) "]"), 0,
                NULL, "more than 65536 values");
}

#define MESH(kind, spec) "{apiVersion: chaos-mesh.org/v1alpha1, kind: " kind ", spec: {" spec "}}"
#define EAST "mode: all, selector: {namespaces: [us-east-1]}, "
#define NETWORK(spec) MESH("NetworkChaos", EAST spec)
#define FAILURE EAST "action: pod-failure"

static void mesh_networks(void **state)
{
    (void)state;
    expect(NETWORK("action: partition"), 2, "client.block, id: experiment-2, region: \"us-east-1\"",
           "");
    expect(NETWORK("action: partition, target: {mode: all, selector: {nodes: [eu-west-1]}}"), 1,
           "link.blackhole", "");
    expect(
        NETWORK("action: partition, externalTargets: [dynamodb.eu-west-1.amazonaws.com, a.test]"),
        1, "client.block, id: experiment-1, region: \"eu-west-1\"", "[1]: note: ");
    expect(NETWORK("action: delay, delay: {latency: 5ms, correlation: '100', jitter: 0ms}"), 1,
           "delay: \"5ms\"}", "correlation: note: ");
    expect(NETWORK("action: bandwidth, device: eth1, bandwidth: {rate: 2Mbps, peakrate: 9}"), 1,
           "2MB/s", "peakrate: note: ");
    expect(NETWORK("action: netem, delay: {latency: 0ms, jitter: 5ms}, loss: {loss: '0'}"), 1,
           "link.jitter", "0 percent has no effect");
    expect(NETWORK("action: partition, taget: {}"), 0, NULL, "did you mean 'target'");
}

static void mesh_selectors(void **state)
{
    (void)state;
    expect(
        MESH("PodChaos",
             "action: pod-kill, mode: all, selector: {labelSelectors: {region: us-west, app: db}}"),
        0, NULL, "--map us-west=eu-west-1");
    expect(MESH("PodChaos", "action: pod-kill, mode: all, selector: {expressionSelectors: [{key: "
                            "r, operator: NotIn, values: [us-east-1]}]}"),
           0, NULL, "NotIn");
}

static void mesh_kinds(void **state)
{
    (void)state;
    expect(MESH("PodChaos", EAST "action: pod-kill"), 1, "{at: 0s, do: process.restart", "");
    expect(MESH("StressChaos", "") "\n---\n" MESH("PodChaos", FAILURE), 1, "process.kill",
           "StressChaos is left out");
    expect("{apiVersion: v1, kind: List, items: [{apiVersion: v1, kind: Pod}, " MESH("PodChaos",
                                                                                     FAILURE) "]}",
           1, "", "Pod is left out");
    expect(MESH("Schedule", "schedule: '@daily', type: PodChaos, podChaos: {" FAILURE "}"), 1, "",
           "runs once");
    expect(MESH("IoChaos", EAST "action: fault, errno: 2, path: /a.db, methods: [WRITE, OPEN]"), 1,
           "files: \"any\", calls: \"write\"", "5 (EIO) instead");
    expect(MESH("TimeChaos", EAST "timeOffset: 1s, clockIds: [CLOCK_MONOTONIC]"), 0, NULL,
           "this clock is left out");
    expect(MESH("IOChaos", EAST "action: latency, delay: 1s, methods: [read, write]"), 1,
           "calls: \"any\"", "several kinds");
    expect(MESH("NetworkChao", ""), 0, NULL, "is not known");
}

#define WORKFLOW(entry)                                                                            \
    MESH("Workflow",                                                                               \
         "entry: e, templates: [{name: e, " entry "}, "                                            \
         "{name: rest, templateType: Suspend, deadline: 4s}, "                                     \
         "{name: down, templateType: PodChaos, deadline: 9s, podChaos: &p {" FAILURE "}}, "        \
         "{name: again, templateType: PodChaos, deadline: 2s, podChaos: *p}]")

static void mesh_workflows(void **state)
{
    (void)state;
    expect(WORKFLOW("templateType: Serial, children: [down, rest, again]"), 2, "at: 13s, for: 2s",
           "");
    expect(WORKFLOW("templateType: Parallel, children: [rest, down]"), 1, "at: 0s, for: 9s", "");
    expect(WORKFLOW("templateType: Serial, deadline: 5s, children: [rest, down, again]"), 1,
           "at: 4s, for: 1s", "the deadline has passed");
    expect(WORKFLOW("templateType: Serial, children: [e, e]"), 0, NULL, "nested 16 deep");
    expect(MESH("Workflow",
                "entry: a, templates: [{name: a, templateType: Serial, children: [" TEN(
                    TEN("b,")) "]}, {name: b, templateType: Serial, children: [c, c, c, c, c, c]}, "
                               "{name: c, templateType: NetworkChaos, networkChaos: {" EAST
                               "action: partition}}]"),
           0, NULL, "more than 1024 faults");
    expect(WORKFLOW("templateType: Serial, children: [up]"), 0, NULL, "no such template");
}

static void aliases_are_bounded(void **state)
{
    (void)state;
    expect(
        "[&a [" TEN("1,") "], &b [" TEN("*a ,") "], &c [" TEN("*b ,") "], [" TEN(TEN("*c ,")) "]]",
        0, NULL, "too many values");
    expect("[&a " TEN(TEN("xx")) ", &b [" TEN(TEN("*a ,")) "], [" TEN(TEN("*b ,")) "]]", 0, NULL,
           "more than 1 MiB");
    expect("a: *b", 0, NULL, "no earlier value");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(fis_targets),
        cmocka_unit_test(fis_networks_hit_clients_and_not_replication),
        cmocka_unit_test(fis_actions_that_are_left_out_keep_their_time),
        cmocka_unit_test(separated_regions_keep_their_clients),
        cmocka_unit_test(the_same_fault_is_written_once),
        cmocka_unit_test(text_keeps_its_letters),
        cmocka_unit_test(cloudformation),
        cmocka_unit_test(cloudformation_parameters),
        cmocka_unit_test(mesh_networks),
        cmocka_unit_test(mesh_selectors),
        cmocka_unit_test(mesh_kinds),
        cmocka_unit_test(mesh_workflows),
        cmocka_unit_test(aliases_are_bounded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
