/* SPDX-License-Identifier: Apache-2.0 */
/* Contributor Insights: its three operations, the counts of keys with their bounds, CloudWatch's
 * reports on them, and the sightings of a watch. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "conflict/base/rng.h"
#include "region/api/harness/faults.h"
#include "region/cloudwatch/key_report.h"
#include "tests/lib/monitored.h"

#define UPDATE "UpdateContributorInsights"
#define DESCRIBE "DescribeContributorInsights"
#define LIST "ListContributorInsights"
#define TABLE "{'TableName':'tbl'"
#define INDEX TABLE ",'IndexName':'gsi'"
#define ON ",'ContributorInsightsAction':'ENABLE'"
#define OFF ",'ContributorInsightsAction':'DISABLE'"
#define STATUS(word) ",'ContributorInsightsStatus':'" word "'"
#define ALL ",'ContributorInsightsMode':'ACCESSED_AND_THROTTLED_KEYS'"
#define THROTTLED ",'ContributorInsightsMode':'THROTTLED_KEYS'"
#define RULE "DynamoDBContributorInsights-"

struct step {
    const char *operation, *body, *part;
};

static void run(struct fixture *f, uint32_t node, const struct step *steps, size_t count)
{
    for (const struct step *step = steps; step < steps + count; step++)
        expect_part(f, step->body, ask(f, node, step->operation, step->body), step->part);
}

static void test_the_setting(void **state)
{
    (void)state;
    static const struct step steps[] = {
        {DESCRIBE, TABLE "}", TABLE STATUS("DISABLED") "}"},
        {LIST, "{}", "{'ContributorInsightsSummaries':[]}"},
        {UPDATE, TABLE OFF "}", TABLE STATUS("DISABLING") "}"},
        {UPDATE, TABLE ON "}", TABLE STATUS("ENABLING") ALL "}"},
        {UPDATE, TABLE ON "}", TABLE STATUS("ENABLING") ALL "}"},
        {DESCRIBE, TABLE "}", STATUS("ENABLED") ALL ",'LastUpdateDateTime':"},
        {DESCRIBE, TABLE "}", "'ContributorInsightsRuleList':['" RULE "PKC-tbl-"},
        {DESCRIBE, TABLE "}", "','" RULE "SKT-tbl-"},
        {DESCRIBE, INDEX "}", INDEX STATUS("DISABLED") "}"},
        {UPDATE, INDEX ON THROTTLED "}", INDEX STATUS("ENABLING") THROTTLED "}"},
        {DESCRIBE, INDEX "}", "RuleList':['" RULE "PKT-tbl-gsi-"},
        {LIST, TABLE "}", "[" TABLE STATUS("ENABLED") ALL "}," INDEX STATUS("ENABLED")},
        {LIST, "{'MaxResults':1}", ALL "}],'NextToken':'74626c2f'}"},
        {LIST, "{'NextToken':'74626c2f'}", "[" INDEX STATUS("ENABLED") THROTTLED "}]}"},
        {LIST, "{'NextToken':'zz'}", "ValidationException"},
        {LIST, "{'MaxResults':101}", "less than or equal to 100"},
        {LIST, "{'TableName':'nope'}", "ResourceNotFoundException"},
        {UPDATE, TABLE OFF "}", STATUS("DISABLING")},
        {DESCRIBE, TABLE "}", STATUS("DISABLED") ",'LastUpdateDateTime':"},
        {LIST, "{}", "[" INDEX},
        {UPDATE, TABLE ",'IndexName':'lsi'" ON "}", "ResourceNotFoundException"},
        {DESCRIBE, TABLE ",'IndexName':'nope'}", "ResourceNotFoundException"},
        {UPDATE, "{'TableName':'nope'" ON "}", "ResourceNotFoundException"},
        {UPDATE, TABLE "}", "must not be null"},
        {UPDATE, TABLE ON ",'ContributorInsightsMode':'X'}", "enum value set"},
        {"UpdateTable", TABLE ",'GlobalSecondaryIndexUpdates':[{'Delete':{'IndexName':'gsi'}}]}",
         "TableDescription"},
        {LIST, "{}", "[]"},
    };
    struct fixture f;
    monitored_init(&f, 1);
    create_indexed(&f);
    run(&f, 0, steps, array_len(steps));
    fixture_advance(&f, 1000);
    expect_part(&f, "the index again",
                ask(&f, 0, "UpdateTable",
                    TABLE ",'AttributeDefinitions':[" STRING("g") "," STRING(
                        "sk") "],'GlobalSecondaryIndexUpdates':[{'Create':" GSI "}]}"),
                "TableDescription");
    expect_part(&f, "a new index", ask(&f, 0, DESCRIBE, INDEX "}"), STATUS("DISABLED") "}");
    monitored_deinit(&f);
}

static void test_it_is_durable_and_local(void **state)
{
    (void)state;
    struct fixture f;
    monitored_init(&f, 2);
    fixture_global(&f);
    f.nodes[0].disk_full = true;
    expect_part(&f, "a full disk", ask(&f, 0, UPDATE, TABLE ON "}"), "__type");
    f.nodes[0].disk_full = false;
    expect_part(&f, "not kept", ask(&f, 0, DESCRIBE, TABLE "}"), STATUS("DISABLED"));
    ask(&f, 0, UPDATE, TABLE ON "}");
    const char *before = ask(&f, 0, DESCRIBE, TABLE "}");
    assert_null(strstr(before, "SKC")); /* the table has no sort key */
    ask(&f, 1, "UpdateTimeToLive",
        TABLE ",'TimeToLiveSpecification':{'AttributeName':'t','Enabled':true}}");
    fixture_restart(&f, 0);
    fixture_advance(&f, 1000);
    assert_string_equal(ask(&f, 0, DESCRIBE, TABLE "}"), before);
    expect_part(&f, "the other Region", ask(&f, 1, DESCRIBE, TABLE "}"), STATUS("DISABLED"));
    monitored_deinit(&f);
}

static void test_it_takes_time_with_transitions(void **state)
{
    (void)state;
    struct fixture f;
    monitored_init(&f, 1);
    create_indexed(&f);
    f.config.transitions_speed = 1;
    fixture_restart(&f, 0);
    fixture_run(&f);
    ask(&f, 0, UPDATE, TABLE ON "}");
    expect_part(&f, "at once", ask(&f, 0, DESCRIBE, TABLE "}"), STATUS("ENABLING"));
    fixture_advance(&f, 3000);
    expect_part(&f, "later", ask(&f, 0, DESCRIBE, TABLE "}"), STATUS("ENABLED"));
    monitored_deinit(&f);
}

static const char *counts(struct fixture *f, uint32_t node)
{
    struct buf text cleanup(buf_deinit) = {0};
    json_t *report cleanup(json_release) =
        key_report_counts(f->nodes[node].monitor, fixture_table(f, node, "tbl"), 10);
    json_append(report, &text);
    return quoted(f, "%.*s", (int)text.len, (const char *)text.at);
}

#define QUERY(more, value)                                                                         \
    TABLE more "'ExpressionAttributeValues':{':v':{'S':'" value "'}},'KeyConditionExpression':"
#define USE(value, reads, writes, read_units, write_units)                                         \
    "},'value':" value ",'reads':" reads ",'writes':" writes                                       \
    ",'replicated_writes':0,'read_units':" read_units ",'write_units':" write_units "}"

static void send_traffic(struct fixture *f)
{
    static const struct step steps[] = {
        {"PutItem", PUT(ITEM("before", "0")), "{}"},
        {UPDATE, TABLE ON "}", "ENABLING"},
        {UPDATE, INDEX ON "}", "ENABLING"},
        {"PutItem", PUT(ITEM("a", "1") ",'g':{'S':'x'},'l':{'S':'y'}"), "{}"},
        {"GetItem", GET(ITEM("a", "1")), "Item"},
        {"Query", QUERY(",", "a") "'pk = :v'}", "'Count':1"},
        {"Query", QUERY(",'IndexName':'gsi',", "x") "'g = :v'}", "'Count':1"},
        {"Scan", TABLE "}", "'Count':2"},
        {"BatchWriteItem",
         "{'RequestItems':{'tbl':[{'PutRequest':{'Item':{" ITEM(
             "b", "1") "}}},{'DeleteRequest':{'Key':{" ITEM("b", "2") "}}}]}}",
         "{"},
        {"TransactGetItems", "{'TransactItems':[{'Get':" GET(ITEM("b", "1")) "}]}", "Item"},
        {"ExecuteStatement",
         "{'Statement':'SELECT * FROM tbl WHERE pk IN [?, ?]','Parameters':[{'S':'b'},{'S':'c'}]}",
         "Items"},
    };
    run(f, 0, steps, array_len(steps));
    ask_throttled(f, "PutItem", PUT(ITEM("hot", "1")), THROTTLE_TABLE_WRITE_KEY_RANGE);
    ask_throttled(f, "GetItem", GET(ITEM("hot", "2")), THROTTLE_TABLE_READ_PROVISIONED);
    ask_throttled(f, "PutItem", PUT(ITEM("hot", "3") ",'g':{'S':'x'}"),
                  THROTTLE_INDEX_WRITE_PROVISIONED);
}

static void test_keys_are_counted(void **state)
{
    (void)state;
    static const char *const parts[] = {
        "'keys':[{'key':{'pk':{'S':'b'}" USE("8.5", "2", "2", "2.5", "2.0"),
        "{'pk':{'S':'a'}" USE("7.0", "2", "1", "1.0", "2.0"), /* with its local entry */
        "{'pk':{'S':'c'}" USE("0.5", "1", "0", "0.5", "0.0") "]",
        "{'pk':{'S':'b'},'sk':{'S':'1'}" USE("5.0", "1", "1", "2.0", "1.0"),
        "{'g':{'S':'x'}" USE("3.5", "1", "1", "0.5", "1.0"),
        "{'g':{'S':'x'},'sk':{'S':'1'}" USE("3.0", "0", "1", "0.0", "1.0"),
        "[{'key':{'pk':{'S':'hot'}},'value':2,'reads':1,'writes':1}]",
        "{'key':{'pk':{'S':'hot'},'sk':{'S':'2'}},'value':1,'reads':1,'writes':0}]",
    };
    struct fixture f;
    monitored_init(&f, 1);
    create_indexed(&f);
    send_traffic(&f);
    struct op *load = region_parse(&f, 0, "PutItem", quoted(&f, PUT(ITEM("loaded", "1"))));
    load->exempt = true;
    carry_out(&f, 0, load);
    for (size_t i = 0; i < array_len(parts); i++)
        expect_part(&f, "the counts", counts(&f, 0), parts[i]);
    assert_null(strstr(counts(&f, 0), "before"));
    assert_null(strstr(counts(&f, 0), "loaded"));

    ask(&f, 0, UPDATE, TABLE ON THROTTLED "}");
    expect_part(&f, "another mode", counts(&f, 0),
                "'THROTTLED_KEYS','throttled_partitions':{'exact':true,'counted_keys':1");
    ask(&f, 0, "DeleteTable", TABLE "}");
    fixture_advance(&f, 1000);
    create_indexed(&f);
    ask(&f, 0, UPDATE, TABLE ON "}");
    assert_null(strstr(counts(&f, 0), "hot"));
    monitored_deinit(&f);
}

static void test_keys_that_a_fault_throttles(void **state)
{
    (void)state;
    static const char *const requests[][2] = {
        {"BatchGetItem",
         "{'RequestItems':{'tbl':{'Keys':[{" ITEM("a", "1") "},{" ITEM("a", "2") "}]}}}"},
        {"TransactWriteItems", "{'TransactItems':[{'Put':" PUT(ITEM("a", "1")) "}]}"},
        {"Query", QUERY(",", "a") "'pk = :v'}"},
        {"GetItem", GET("'pk':{'N':'1'}")},
    };
    struct fixture f;
    struct faults faults;
    monitored_init(&f, 1);
    create_indexed(&f);
    ask(&f, 0, UPDATE, TABLE ON "}");
    faults_init(&faults, 1);
    faults.count = 1;
    faults.rules[0] = (struct fault_rule){
        .kind = FAULTS_ERROR, .error = API_THROTTLED, .table = "tbl", .share = 1};
    for (size_t i = 0; i < array_len(requests); i++) {
        struct op *op = region_parse(&f, 0, requests[i][0], quoted(&f, "%s", requests[i][1]));
        op->answered = !faults_admit(&faults, op);
        carry_out(&f, 0, op);
    }
    expect_part(&f, "the counts", counts(&f, 0),
                "'keys':[{'key':{'pk':{'S':'a'}},'value':4,'reads':3,'writes':1}]");
    monitored_deinit(&f);
}

static void test_replicated_writes_count_unless_the_table_is_strong(void **state)
{
    (void)state;
    for (int strong = 0; strong < 2; strong++) {
        struct fixture f;
        monitored_init(&f, 3);
        if (strong) {
            fixture_do(&f, 0, fixture_create(&f, "tbl"));
            fixture_send(&f, 0,
                         fixture_strong(&f, "tbl", region_id_name(f.nodes[1].region),
                                        region_id_name(f.nodes[2].region), NULL));
            fixture_advance(&f, 5000);
        } else {
            fixture_global(&f);
        }
        ask(&f, 0, UPDATE, TABLE ON "}");
        ask(&f, 1, UPDATE, TABLE ON "}");
        fixture_send(&f, 0, fixture_put(&f, "tbl", "k", "v"));
        fixture_advance(&f, 1000);
        expect_part(&f, "the origin", counts(&f, 0),
                    "{'S':'k'}" USE("3.0", "0", "1", "0.0", "1.0"));
        expect_part(&f, "a replica", counts(&f, 1),
                    strong ? "'used_partitions':{'exact':true,'counted_keys':0"
                           : "{'S':'k'}},'value':3.0,'reads':0,'writes':0,'replicated_writes':1");
        monitored_deinit(&f);
    }
}

static void test_rule_reports(void **state)
{
    (void)state;
    static const struct {
        const char *code, *more, *part;
    } cases[] = {
        {"PKC", ",'Period':60,'MaxContributorCount':1",
         "{'KeyLabels':['PartitionKey'],'AggregationStatistic':'Sum','AggregateValue':19.0,"
         "'ApproximateUniqueCount':3,'Contributors':[{'Keys':['a'],'ApproximateAggregateValue':10."
         "0,"
         "'Datapoints':[{'Timestamp':60000,'ApproximateValue':7.0},{'Timestamp':60060,"
         "'ApproximateValue':3.0}]}],"},
        {"PKC", ",'Period':300,'OrderBy':'Maximum'", "[{'Keys':['b'],"},
        {"PKC", ",'Period':300,'Metrics':['MaxContributorValue','Maximum','Sum','SampleCount']",
         "[{'Timestamp':60000,'MaxContributorValue':10.0,'SampleCount':4.0,'Sum':19.0,"
         "'Maximum':8.5}]"},
        {"SKT", ",'Period':60", "'Contributors':[{'Keys':['hot','1'],"},
        {"PKT", ",'Period':60,'MaxContributorCount':26", "at most 25"},
        {"PKT", ",'Period':60,'Metrics':['Median']", "InvalidParameterValue"},
        {"XYZ", ",'Period':60", "ResourceNotFoundException"},
    };
    struct fixture f;
    monitored_init(&f, 1);
    create_indexed(&f);
    send_traffic(&f);
    next_minute(&f, 1);
    ask(&f, 0, "PutItem", PUT(ITEM("a", "2")));
    unsigned long long since = insight_get(fixture_table(&f, 0, "tbl"), BYTES_NONE).enabled_ms;
    for (size_t i = 0; i < array_len(cases); i++) {
        const char *body =
            quoted(&f, "{'RuleName':'" RULE "%s-tbl-%llu','StartTime':60000,'EndTime':60300%s}",
                   cases[i].code, since, cases[i].more);
        expect_part(&f, body, ask_cloudwatch(&f, 0, "GetInsightRuleReport", body), cases[i].part);
    }
    const char *alarm = quoted(&f,
                               "{'StartTime':60000,'EndTime':60300,'MetricDataQueries':[{'Id':'e',"
                               "'Period':60,'Expression':'INSIGHT_RULE_METRIC(\\'" RULE
                               "PKC-tbl-%llu\\', \\'MaxContributorValue\\')'}]}",
                               since);
    expect_part(&f, alarm, ask_cloudwatch(&f, 0, "GetMetricData", alarm), "'Values':[3.0,8.5]");
    monitored_deinit(&f);
}

/* Beside plain counters: exact up to the limit, and within the stated bounds beyond it. */
static void check_tally(uint32_t key_count, uint64_t bytes_max, bool exact)
{
    struct key_budget budget = {.bytes_max = bytes_max};
    struct key_tally tally = {.budget = &budget};
    uint64_t *truth = xcalloc(key_count, sizeof(*truth));
    struct rng rng;
    rng_init(&rng, key_count);
    for (uint32_t i = 0; i < 2 * key_count; i++) {
        uint32_t key = i % 2 ? i / 2 : (uint32_t)rng_below(&rng, 1 + rng_below(&rng, 50));
        uint64_t weight = 1 + rng_below(&rng, 6);
        truth[key] += weight;
        key_tally_add(&tally, bytes_make(&key, sizeof(key)), &(struct key_use){.weight = weight});
        assert_true(HASH_COUNT(tally.keys) <= KEY_TALLY_MAX && budget.bytes <= bytes_max);
    }
    assert_int_equal(tally.floor == 0, exact);
    for (uint32_t key = 0; key < key_count; key++) {
        const struct key_count *found;
        HASH_FIND(hh, tally.keys, &key, sizeof(key), found);
        assert_in_range(truth[key], found ? found->use.weight : 0,
                        found ? found->use.weight + found->slack : tally.floor);
        if (key == 0 && bytes_max > 0)
            assert_true(found && found->slack == 0);
    }
    key_tally_clear(&tally);
    assert_int_equal(budget.bytes, 0);
    free(truth);
}

static void test_counts_are_exact_or_bounded(void **state)
{
    (void)state;
    check_tally(KEY_TALLY_MAX, MONITOR_KEY_BYTES_MAX, true);
    check_tally(KEY_TALLY_MAX + 1, MONITOR_KEY_BYTES_MAX, false);
    check_tally(3 * KEY_TALLY_MAX, MONITOR_KEY_BYTES_MAX, false);
    check_tally(3000, 50000, false);
    check_tally(100, 0, false);
}

static void test_past_minutes_are_bounded(void **state)
{
    (void)state;
    struct contributor_budgets budgets = {{.bytes_max = 1 << 20}, {.bytes_max = 1 << 30}};
    struct contributors rule;
    contributors_init(&rule, &budgets);
    for (uint32_t minute = 0; minute < CONTRIBUTOR_MINUTES_MAX + 2; minute++) {
        for (uint32_t key = 0; key < (minute == 5 ? 300 : 1); key++)
            contributors_add(&rule, minute, bytes_make(&key, 4), &(struct key_use){.weight = 1});
    }
    assert_int_equal(rule.minute_count, CONTRIBUTOR_MINUTES_MAX);
    assert_int_equal(rule.minutes[3].key_count, 300);
    assert_int_equal(HASH_COUNT(rule.minutes[3].tally.keys), CONTRIBUTORS_OF_MINUTE_MAX);
    budgets.past.bytes_max = 1000;
    contributors_add(&rule, 999, bytes_literal("k"), &(struct key_use){.weight = 1});
    assert_in_range(budgets.past.bytes, 1, 1000);
    contributors_clear(&rule);
    assert_int_equal(budgets.past.bytes + budgets.present.bytes, 0);
}

static const char *take_sightings(struct fixture *f)
{
    struct buf *lines = monitor_sightings(f->nodes[0].monitor);
    const char *text = bytes_copy_text(fixture_op(f, OP_GET_ITEM, "")->arena, buf_view(lines));
    buf_reset(lines);
    return text;
}

static void test_sightings(void **state)
{
    (void)state;
    static const struct step steps[] = {
        {"PutItem", PUT(ITEM("USER#1", "ORDER#2")),
         "access {'table':'tbl','index':'gsi','declared':true}\naccess {'table':'tbl','operation':"
         "'PutItem','writes':true,'key':[['pk','='],['sk','=']],'entity':'ORDER'}\n"},
        {"Query", QUERY(",'FilterExpression':'x = y',", "USER#1") "'sk < :v AND pk = :v'}",
         "'key':[['pk','='],['sk','<']],'entity':'USER','filter':['x','y'],'read':1,'kept':0}"},
        {"Scan", TABLE ",'IndexName':'lsi'}", "'index':'lsi','operation':'Scan'}"},
        {"ExecuteStatement", "{'Statement':'SELECT * FROM tbl WHERE x = 1'}",
         "'operation':'Scan','partiql':true,'filter':['x'],'read':1,'kept':0}"},
        {"ExecuteStatement",
         "{'Statement':'SELECT * FROM tbl.gsi WHERE g = ?','Parameters':[{'S':'17#x'}]}",
         "'index':'gsi','operation':'Query','partiql':true,'key':[['g','=']]}"},
    };
    struct fixture f;
    monitored_init(&f, 1);
    create_indexed(&f);
    ask(&f, 0, "Scan", TABLE "}");
    assert_string_equal(take_sightings(&f), "");
    monitor_set_watch(f.nodes[0].monitor, 1, 0);
    for (size_t i = 0; i < array_len(steps); i++) {
        ask(&f, 0, steps[i].operation, steps[i].body);
        expect_part(&f, steps[i].body, take_sightings(&f), steps[i].part);
    }
    /* Each write takes 10 units. 790 in each of two seconds are not hot, and 800 in one are. */
    const char *put = quoted(&f, PUT(ITEM("hot", "1") ",'v':{'S':'%010000d'}"), 0);
    for (uint64_t i = 0; i < 2 * 79 + 1; i++) {
        assert_null(strstr(take_sightings(&f), "\"hot\":"));
        monitor_set_watch(f.nodes[0].monitor, 1, i < 79 ? 1000000000 : 2000000000);
        carry_out(&f, 0, region_parse(&f, 0, "PutItem", put));
    }
    expect_part(&f, "a hot key", take_sightings(&f),
                "'hot':'{\\'S\\':\\'hot\\'}','units':800,'writes':true}");
    monitored_deinit(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_setting),
        cmocka_unit_test(test_it_is_durable_and_local),
        cmocka_unit_test(test_it_takes_time_with_transitions),
        cmocka_unit_test(test_keys_are_counted),
        cmocka_unit_test(test_replicated_writes_count_unless_the_table_is_strong),
        cmocka_unit_test(test_keys_that_a_fault_throttles),
        cmocka_unit_test(test_rule_reports),
        cmocka_unit_test(test_counts_are_exact_or_bounded),
        cmocka_unit_test(test_past_minutes_are_bounded),
        cmocka_unit_test(test_sightings),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
