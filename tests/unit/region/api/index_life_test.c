/* SPDX-License-Identifier: Apache-2.0 */
/* The life of a secondary index as clients see it: made with its table or added later, refused
 * changes in each phase, and what is left when it has gone. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "conflict/base/check.h"
#include "tests/lib/index_json.h"
#include "tests/lib/region_call.h"

enum { ALLOCATION_MS = 200 };

#define VALIDATION "{\"__type\":\"com.amazon.coral.validate#ValidationException\",\"message\":\""
#define INVALID "One or more parameter values were invalid: "
#define S(name, value) "\"" name "\":{\"S\":\"" value "\"}"
#define N(name, value) "\"" name "\":{\"N\":\"" value "\"}"
#define TAB "{\"TableName\":\"tab\""
#define PUT_TAB(attributes) TAB ",\"Item\":{" attributes "}}"
#define UPDATE(definitions, updates)                                                               \
    TAB ",\"AttributeDefinitions\":[" definitions "],\"GlobalSecondaryIndexUpdates\":[" updates "]}"
#define ADD(name, key) "{\"Create\":" INDEX(name, key, ALL) "}"
#define DROP(name) "{\"Delete\":{\"IndexName\":\"" name "\"}}"
#define SCAN(index) TAB ",\"IndexName\":\"" index "\"}"

/* Regions that take their time to allocate an index; the first has table "tab" on pk. */
static void begin(struct fixture *f, uint32_t count, const char *more)
{
    char body[2048];
    fixture_init(f, count);
    f->config.index_allocation_ms = ALLOCATION_MS;
    for (uint32_t i = 0; i < count; i++)
        fixture_restart(f, i);
    snprintf(body, sizeof(body), TAB ",\"KeySchema\":[" HASH("pk") "],%s}", more);
    assert_non_null(strstr(region_call(f, 0, "CreateTable", body), "TableDescription"));
}

#define ON_DEMAND "\"BillingMode\":\"PAY_PER_REQUEST\""
#define DEFINED(definitions) ",\"AttributeDefinitions\":[" definitions "]"
#define PROVISIONED UNITS("5", "5")

/* Appends the letters of a member that follows, led by a space if there is something before. */
static void add_member(char text[128], const char *from, const char *end, const char *name)
{
    const char *at = strstr(from, name);
    if (!at || (end && at > end))
        return;
    at += strlen(name);
    size_t len = strlen(text);
    snprintf(text + len, 128 - len, "%s%.*s", len > 0 ? " " : "", (int)strcspn(at, "\","), at);
}

/* What a client sees of the table and of its global index "gsi", such as "UPDATING CREATING false";
 * only the table's status if there is no such index. */
static const char *shown(const char *answer)
{
    static char text[128];
    const char *index = strstr(answer, "{\"IndexName\":\"gsi\"");
    text[0] = 0;
    add_member(text, answer, NULL, "\"TableStatus\":\"");
    if (index) {
        const char *next = strstr(index + 1, "{\"IndexName\"");
        add_member(text, index, next, "\"IndexStatus\":\"");
        add_member(text, index, next, "\"Backfilling\":");
    }
    return text;
}

static void expect_shown(struct fixture *f, const char *expected)
{
    assert_string_equal(shown(region_call(f, 0, "DescribeTable", TAB "}")), expected);
}

static void an_index_comes_with_its_table(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f, 1);
    const char *answer = region_call(&f, 0, "CreateTable",
                                     TAB "," ON_DEMAND ",\"KeySchema\":[" HASH("pk") "]" DEFINED(
                                         PK "," A) "," GLOBAL(INDEX("gsi", HASH("a"), ALL)) "}");
    assert_string_equal(shown(answer), "CREATING CREATING");
    expect_shown(&f, "ACTIVE ACTIVE");
    fixture_deinit(&f);
}

static void several_tables_are_made_at_once(void **state)
{
    (void)state;
    struct fixture f;
    struct op *ops[3];
    fixture_init(&f, 1);
    f.nodes[0].hold_disk = true;
    for (int i = 0; i < 3; i++) {
        char body[1024];
        snprintf(body, sizeof(body),
                 "{\"TableName\":\"tab%d\"," ON_DEMAND ",\"KeySchema\":[" HASH("pk") "]" DEFINED(
                     PK) "," GLOBAL(INDEX("gsi", HASH("pk"), ALL)) "}",
                 i);
        ops[i] = region_parse(&f, 0, "CreateTable", body);
        fixture_send(&f, 0, ops[i]);
    }
    fixture_run(&f);
    fixture_sync(&f, 0, UINT32_MAX);
    for (int i = 0; i < 3; i++)
        assert_int_equal(ops[i]->result.error, API_OK);
    f.nodes[0].hold_disk = false;
    fixture_deinit(&f);
}

#define SWITCH_STREAM                                                                              \
    TAB ",\"StreamSpecification\":{\"StreamEnabled\":true,\"StreamViewType\":\"KEYS_ONLY\"}}"
#define MORE_UNITS TAB "," UNITS("7", "7") "}"
#define IN_USE "#ResourceInUseException"

static void a_later_index_goes_through_all_phases(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 1, PROVISIONED DEFINED(PK));
    region_call(&f, 0, "PutItem", PUT_TAB(S("pk", "p") "," S("a", "x")));
    const char *create =
        UPDATE(A, "{\"Create\":" INDEX("gsi", HASH("a"), ALL "," UNITS("1", "1")) "}");
    assert_string_equal(shown(region_call(&f, 0, "UpdateTable", create)),
                        "UPDATING CREATING false");
    expect_shown(&f, "UPDATING CREATING false");
    region_expect(&f, 0, "UpdateTable", MORE_UNITS, IN_USE);
    region_expect(&f, 0, "UpdateTable", SWITCH_STREAM, IN_USE);
    region_expect(&f, 0, "UpdateTable", UPDATE("", DROP("gsi")), IN_USE);
    region_expect(&f, 0, "DeleteTable", TAB "}", IN_USE);
    /* It reads the items now, and gets no answer. */
    f.nodes[0].hold_reads = true;
    fixture_advance(&f, 2 * ALLOCATION_MS);
    expect_shown(&f, "ACTIVE CREATING true");
    region_expect(&f, 0, "UpdateTable",
                  UPDATE(A, "{\"Create\":" INDEX("two", HASH("a"), ALL "," UNITS("1", "1")) "}"),
                  "#LimitExceededException");
    region_expect(&f, 0, "DeleteTable", TAB "}", IN_USE);
    assert_non_null(strstr(region_call(&f, 0, "UpdateTable", MORE_UNITS), "TableDescription"));
    region_expect(&f, 0, "Scan", SCAN("gsi"),
                  "Cannot read from backfilling global secondary index: gsi");
    f.nodes[0].hold_reads = false;
    fixture_release_reads(&f, 0);
    fixture_run(&f);
    expect_shown(&f, "ACTIVE ACTIVE");
    assert_non_null(strstr(region_call(&f, 0, "Scan", SCAN("gsi")), "\"Count\":1"));
    /* Its entries are removed when nothing from before is on its way. */
    f.nodes[0].hold_reads = true;
    assert_string_equal(shown(region_call(&f, 0, "UpdateTable", UPDATE("", DROP("gsi")))),
                        "UPDATING DELETING");
    expect_shown(&f, "UPDATING DELETING");
    region_expect(&f, 0, "UpdateTable", TAB "," ON_DEMAND "}", IN_USE);
    region_expect(&f, 0, "UpdateTable", TAB "," UNITS("8", "8") "}", IN_USE);
    region_expect(&f, 0, "DeleteTable", TAB "}", IN_USE);
    f.nodes[0].hold_reads = false;
    fixture_release_reads(&f, 0);
    fixture_run(&f);
    expect_shown(&f, "ACTIVE");
    fixture_deinit(&f);
}

/* ---- What may come beside it ---- */

static void an_index_may_come_with_another_billing_mode(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 1, PROVISIONED DEFINED(PK));
    assert_string_equal(
        shown(region_call(&f, 0, "UpdateTable",
                          TAB "," ON_DEMAND DEFINED(PK) ",\"GlobalSecondaryIndexUpdates\":[" ADD(
                              "gsi", HASH("pk")) "]}")),
        "UPDATING CREATING false");
    fixture_deinit(&f);
}

/* ---- Items ---- */

static void the_build_passes_over_what_the_index_cannot_hold(void **state)
{
    (void)state;
    struct fixture f;
    char body[8192];
    begin(&f, 1, ON_DEMAND DEFINED(PK));
    static const char *const items[] = {
        PUT_TAB(S("pk", "missing")), PUT_TAB(S("pk", "empty") "," S("a", "")),
        PUT_TAB(S("pk", "number") "," N("a", "1")), PUT_TAB(S("pk", "good") "," S("a", "x"))};
    for (size_t i = 0; i < array_len(items); i++)
        assert_string_equal(region_call(&f, 0, "PutItem", items[i]), "{}");
    snprintf(body, sizeof(body), PUT_TAB(S("pk", "long") "," S("a", "%0*d")), 2049, 0);
    assert_string_equal(region_call(&f, 0, "PutItem", body), "{}");
    region_call(&f, 0, "UpdateTable", UPDATE(A, ADD("gsi", HASH("a"))));
    /* From now on such items are refused, although the index is not there yet. */
    assert_string_equal(region_call(&f, 0, "PutItem", items[2]),
                        VALIDATION INVALID "Type mismatch for Index Key a Expected: S Actual: N "
                                           "IndexName: gsi\"}");
    fixture_advance(&f, 2 * ALLOCATION_MS);
    assert_string_equal(region_call(&f, 0, "Scan", SCAN("gsi")),
                        "{\"Items\":[{" S("a", "x") "," S("pk", "good") "}],\"Count\":1,"
                                                                        "\"ScannedCount\":1}");
    const char *answer = region_call(&f, 0, "DescribeTable", TAB "}");
    assert_non_null(strstr(answer, "\"IndexSizeBytes\":8,\"ItemCount\":1,"));
    fixture_deinit(&f);
}

/* The types of attributes that only a deleted index used are free again. */
static void a_deleted_index_leaves_nothing(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 1,
          ON_DEMAND ",\"DeletionProtectionEnabled\":true" DEFINED(PK "," A "," B) "," GLOBAL(
              INDEX("gsi", HASH("a") "," RANGE("b"), ALL) "," INDEX("two", HASH("b"), ALL)));
    region_call(&f, 0, "UpdateTable", UPDATE("", DROP("gsi")));
    fixture_run(&f);
    const char *answer = region_call(&f, 0, "DescribeTable", TAB "}");
    assert_non_null(strstr(answer, "\"AttributeDefinitions\":[" B "," PK "]"));
    assert_null(strstr(answer, "gsi"));
    assert_string_equal(region_call(&f, 0, "PutItem", PUT_TAB(S("pk", "p") "," N("a", "1"))), "{}");
    /* An index of the same name may have another key. */
    region_call(&f, 0, "UpdateTable", UPDATE(DEFINE("a", "N"), ADD("gsi", HASH("a"))));
    fixture_advance(&f, 2 * ALLOCATION_MS);
    assert_non_null(strstr(region_call(&f, 0, "Scan", SCAN("gsi")), "\"Count\":1"));
    fixture_deinit(&f);
}

static void an_index_follows_the_keys_of_items(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 1, ON_DEMAND DEFINED(PK "," A) "," GLOBAL(INDEX("gsi", HASH("a"), KEYS_ONLY)));
    static const struct {
        const char *update, *scan;
    } steps[] = {
        {"SET a = pk", "{\"Items\":[{" S("a", "p") "," S("pk", "p") "}],\"Count\":1"},
        {"SET a = c", "{\"Items\":[{" S("a", "c") "," S("pk", "p") "}],\"Count\":1"},
        {"REMOVE a", "{\"Items\":[],\"Count\":0"},
    };
    region_call(&f, 0, "PutItem", PUT_TAB(S("pk", "p") "," S("c", "c")));
    for (size_t i = 0; i < array_len(steps); i++) {
        char body[256];
        snprintf(body, sizeof(body), TAB ",\"Key\":{" S("pk", "p") "},\"UpdateExpression\":\"%s\"}",
                 steps[i].update);
        assert_string_equal(region_call(&f, 0, "UpdateItem", body), "{}");
        assert_non_null(strstr(region_call(&f, 0, "Scan", SCAN("gsi")), steps[i].scan));
    }
    fixture_deinit(&f);
}

/* ---- Global tables ---- */

static void cut(struct fixture *f, bool cut)
{
    fixture_cut(f, 0, 1, cut);
    fixture_cut(f, 1, 0, cut);
}

/* Any member makes and removes an index for all. A write from where the index was not known yet is
 * applied, and left out of the index. */
static void every_region_has_the_index(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 2, ON_DEMAND DEFINED(PK "," B) "," GLOBAL(INDEX("old", HASH("b"), ALL)));
    region_call(&f, 0, "UpdateTable",
                TAB ",\"ReplicaUpdates\":[{\"Create\":{\"RegionName\":\"eu-west-1\"}}]}");
    fixture_advance(&f, 2000);
    assert_non_null(strstr(region_call(&f, 1, "DescribeTable", TAB "}"), "{\"IndexName\":\"old\""));
    cut(&f, true);
    assert_non_null(
        strstr(region_call(&f, 1, "UpdateTable", UPDATE(A, ADD("gsi", HASH("a")))), "CREATING"));
    fixture_advance(&f, 2 * ALLOCATION_MS);
    region_call(&f, 1, "PutItem", PUT_TAB(S("pk", "good") "," S("a", "x")));
    assert_string_equal(region_call(&f, 0, "PutItem", PUT_TAB(S("pk", "wrong") "," N("a", "1"))),
                        "{}");
    cut(&f, false);
    fixture_advance(&f, 5000);
    for (uint32_t node = 0; node < 2; node++) {
        assert_non_null(strstr(region_call(&f, node, "Scan", TAB "}"), "\"Count\":2"));
        assert_string_equal(region_call(&f, node, "Scan", SCAN("gsi")),
                            "{\"Items\":[{" S("a", "x") "," S("pk", "good") "}],\"Count\":1,"
                                                                            "\"ScannedCount\":1}");
    }
    region_call(&f, 0, "UpdateTable", UPDATE("", DROP("gsi")));
    fixture_advance(&f, 2000);
    assert_null(strstr(region_call(&f, 1, "DescribeTable", TAB "}"), "gsi"));
    fixture_deinit(&f);
}

/* The throughput of an index is the same everywhere. */
static void every_region_has_its_throughput(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 2, ON_DEMAND DEFINED(PK) "," GLOBAL(INDEX("gsi", HASH("pk"), ALL)));
    region_call(&f, 0, "UpdateTable",
                TAB ",\"ReplicaUpdates\":[{\"Create\":{\"RegionName\":\"eu-west-1\"}}]}");
    fixture_advance(&f, 2000);
    region_call(&f, 1, "UpdateTable",
                TAB ",\"BillingMode\":\"PROVISIONED\"," UNITS(
                    "5", "5") ",\"GlobalSecondaryIndexUpdates\":[{"
                              "\"Update\":{\"IndexName\":\"gsi\"," UNITS("6", "7") "}}]}");
    fixture_advance(&f, 2000);
    for (uint32_t node = 0; node < 2; node++)
        assert_non_null(strstr(region_call(&f, node, "DescribeTable", TAB "}"),
                               "\"IndexStatus\":\"ACTIVE\",\"ProvisionedThroughput\":{"
                               "\"NumberOfDecreasesToday\":0,\"ReadCapacityUnits\":6,"
                               "\"WriteCapacityUnits\":7}"));
    fixture_deinit(&f);
}

/* A strong table brings its indexes along, and gets more from any member. They are eventual. */
static void strong_tables_have_global_indexes(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 3, ON_DEMAND DEFINED(PK "," A) "," GLOBAL(INDEX("old", HASH("a"), ALL)));
    assert_non_null(strstr(
        region_call(
            &f, 0, "UpdateTable",
            TAB
            ",\"MultiRegionConsistency\":\"STRONG\",\"ReplicaUpdates\":[{\"Create\":{"
            "\"RegionName\":\"eu-west-1\"}},{\"Create\":{\"RegionName\":\"ap-northeast-1\"}}]}"),
        "TableDescription"));
    fixture_advance(&f, 5000);
    region_call(&f, 1, "UpdateTable", UPDATE(A, ADD("gsi", HASH("a"))));
    fixture_advance(&f, 5000);
    struct op *put = region_parse(&f, 2, "PutItem", PUT_TAB(S("pk", "p") "," S("a", "x")));
    fixture_send(&f, 2, put);
    fixture_advance(&f, 1000);
    assert_int_equal(put->result.error, API_OK);
    for (uint32_t node = 0; node < 3; node++) {
        assert_non_null(strstr(region_call(&f, node, "Scan", SCAN("old")), "\"Count\":1"));
        assert_non_null(strstr(region_call(&f, node, "Scan", SCAN("gsi")), "\"Count\":1"));
        assert_non_null(strstr(
            region_call(&f, node, "Scan", TAB ",\"IndexName\":\"gsi\",\"ConsistentRead\":true}"),
            "Consistent reads are not supported on global secondary indexes"));
    }
    fixture_deinit(&f);
}

static void an_index_may_lag_behind_a_strong_read(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 3, ON_DEMAND DEFINED(PK) "," GLOBAL(INDEX("gsi", HASH("pk"), ALL)));
    assert_int_equal(
        fixture_do(&f, 0, fixture_strong(&f, "tab", "eu-west-1", "ap-northeast-1", NULL)), API_OK);
    fixture_advance(&f, 5000);
    fixture_step(&f, 0, &(struct region_input){.kind = REGION_INDEX_DELAY, .ms = 1000});
    assert_string_equal(region_call(&f, 0, "PutItem", PUT_TAB(S("pk", "p"))), "{}");
    region_expect(&f, 0, "Scan", TAB ",\"ConsistentRead\":true}", "\"Count\":1");
    region_expect(&f, 0, "Scan", SCAN("gsi"), "\"Count\":0");
    fixture_advance(&f, 2000);
    region_expect(&f, 0, "Scan", SCAN("gsi"), "\"Count\":1");
    fixture_deinit(&f);
}

/* One Region has finished while the other still backfills. A deletion ends that backfill. */
static void each_region_builds_its_own_index(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 2, ON_DEMAND DEFINED(PK));
    region_call(&f, 0, "PutItem", PUT_TAB(S("pk", "p") "," S("a", "x")));
    assert_int_equal(fixture_do(&f, 0, fixture_replica(&f, "tab", true, "eu-west-1")), API_OK);
    fixture_advance(&f, 2000);
    f.nodes[0].hold_reads = true;
    region_call(&f, 1, "UpdateTable", UPDATE(A, ADD("gsi", HASH("a"))));
    fixture_advance(&f, 2000);
    assert_string_equal(shown(region_call(&f, 1, "DescribeTable", TAB "}")), "ACTIVE ACTIVE");
    expect_shown(&f, "ACTIVE CREATING true");

    region_expect(&f, 0, "UpdateTable", UPDATE("", DROP("gsi")), "DELETING");
    f.nodes[0].hold_reads = false;
    fixture_release_reads(&f, 0);
    fixture_advance(&f, 2000);
    for (uint32_t node = 0; node < 2; node++)
        assert_string_equal(shown(region_call(&f, node, "DescribeTable", TAB "}")), "ACTIVE");
    fixture_deinit(&f);
}

/* ---- Throughput ---- */

#define SMALL(name) INDEX(name, HASH("pk"), ALL "," UNITS("1", "1"))
#define RAISE(name, units) "{\"Update\":{\"IndexName\":\"" name "\"," UNITS(units, units) "}}"

static void the_table_stays_active_while_an_index_is_updated(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 1, PROVISIONED DEFINED(PK) "," GLOBAL(SMALL("gsi")));
    f.nodes[0].hold_disk = true;
    struct op *first = region_parse(&f, 0, "UpdateTable", UPDATE("", RAISE("gsi", "2")));
    fixture_send(&f, 0, first);
    fixture_run(&f);
    region_expect(&f, 0, "UpdateTable", UPDATE("", RAISE("gsi", "3")), IN_USE);
    f.nodes[0].hold_disk = false;
    fixture_sync(&f, 0, UINT32_MAX);
    assert_string_equal(shown(region_answer(first)), "ACTIVE UPDATING");
    expect_shown(&f, "ACTIVE ACTIVE");
    fixture_deinit(&f);
}

static void other_indexes_are_updated_beside_a_creation(void **state)
{
    (void)state;
    struct fixture f;
    begin(&f, 1, PROVISIONED DEFINED(PK) "," GLOBAL(SMALL("one") "," SMALL("two")));
    const char *body =
        UPDATE(PK, RAISE("one", "2") ",{\"Create\":" SMALL("gsi") "}," RAISE("two", "3"));
    assert_string_equal(shown(region_call(&f, 0, "UpdateTable", body)), "UPDATING CREATING false");
    fixture_advance(&f, 2 * ALLOCATION_MS);
    expect_shown(&f, "ACTIVE ACTIVE");
    region_expect(&f, 0, "DescribeTable", TAB "}", "\"WriteCapacityUnits\":2,");
    region_expect(&f, 0, "DescribeTable", TAB "}", "\"WriteCapacityUnits\":3,");
    fixture_deinit(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_index_comes_with_its_table),
        cmocka_unit_test(several_tables_are_made_at_once),
        cmocka_unit_test(a_later_index_goes_through_all_phases),
        cmocka_unit_test(an_index_may_come_with_another_billing_mode),
        cmocka_unit_test(the_build_passes_over_what_the_index_cannot_hold),
        cmocka_unit_test(a_deleted_index_leaves_nothing),
        cmocka_unit_test(an_index_follows_the_keys_of_items),
        cmocka_unit_test(every_region_has_the_index),
        cmocka_unit_test(every_region_has_its_throughput),
        cmocka_unit_test(strong_tables_have_global_indexes),
        cmocka_unit_test(an_index_may_lag_behind_a_strong_read),
        cmocka_unit_test(each_region_builds_its_own_index),
        cmocka_unit_test(the_table_stays_active_while_an_index_is_updated),
        cmocka_unit_test(other_indexes_are_updated_beside_a_creation),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
