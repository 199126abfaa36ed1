/* SPDX-License-Identifier: Apache-2.0 */
/* PartiQL with the rest of a Region: replicas, strong tables, home rules, streams, faults, and what
 * the front door is told for its journal. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "region/api/harness/faults.h"
#include "region/api/harness/tail.h"
#include "region/op/statement.h"
#include "region/state/home_view.h"
#include "tests/lib/core/consumer.h"
#include "tests/lib/core/fixture_strong.h"
#include "tests/lib/partiql_call.h"

#define INSERT(pk, v) "INSERT INTO tbl VALUE {'pk': '" pk "', 'v': '" v "'}"
#define UPDATE(pk, v) "UPDATE tbl SET v = '" v "' WHERE pk = '" pk "'"
#define DUPLICATE "DuplicateItemException: Duplicate primary key exists in table"
#define DONE "{TableName:tbl}"

enum { US, EU, AP, NODES };

static struct fixture f;
static struct home_policy policy;
static struct home_view view;

static int begin(void **state)
{
    (void)state;
    fixture_init(&f, NODES);
    policy.rules = NULL;
    return 0;
}

static int end(void **state)
{
    (void)state;
    fixture_deinit(&f);
    home_rules_free(policy.rules);
    return 0;
}

static void writes_replicate_and_conflict(void **state)
{
    (void)state;
    fixture_global(&f);
    expect_at(&f, US, INSERT("a", "1"), NO_ITEMS);
    expect_at(&f, US, "BATCH " INSERT("b", "1") " | " INSERT("c", "1"),
              "{Responses:[" DONE "," DONE "]}");
    expect_at(&f, EU, "TRANSACTION " UPDATE("b", "2") " | DELETE FROM tbl WHERE pk = 'c'",
              "{Responses:[]}");
    fixture_advance(&f, 200);
    expect_at(&f, AP, "SELECT v FROM tbl WHERE pk IN ['a', 'b', 'c']", "{Items:[{v:'1'},{v:'2'}]}");

    /* An INSERT knows only its own Region's items, so both succeed and the later one wins. */
    for (uint32_t node = EU; node < NODES; node++)
        fixture_cut_both(&f, US, node, true);
    expect_at(&f, US, INSERT("d", "first"), NO_ITEMS);
    fixture_advance(&f, 10);
    expect_at(&f, EU, INSERT("d", "second"), NO_ITEMS);
    for (uint32_t node = EU; node < NODES; node++)
        fixture_cut_both(&f, US, node, false);
    fixture_advance(&f, 3000);
    struct fixture_loss loss;
    assert_string_equal(fixture_value(&f, US, "tbl", "d"), "second");
    assert_int_not_equal(fixture_ledger(&f, US, &loss, 1), 0);
    assert_string_equal(loss.loser, "first");
}

static void a_strong_table_takes_statements_but_no_transaction(void **state)
{
    (void)state;
    make(&f, true);
    expect_at(&f, US, INSERT("a", "1"), NO_ITEMS);
    expect_at(&f, EU, INSERT("a", "2"), DUPLICATE);
    expect_at(&f, EU, UPDATE("none", "2"), FAILED);
    expect_at(&f, EU,
              "UPDATE tbl SET s = set_add(s, <<1>>) WHERE pk = 'a' AND v <> '0' AND q IS NOT NULL "
              "RETURNING ALL NEW *",
              "{Items:[{pk:'a',s:{NS:[1]},v:'1'}]}");
    expect_at(&f, EU, "BATCH " INSERT("b", "2") " | DELETE FROM tbl WHERE pk = 'a' AND v = '0'",
              "~{Responses:[" DONE ",{Error:{Code:ConditionalCheckFailed");
    expect_at(&f, US, "SELECT v FROM tbl WHERE pk IN ['a', 'c', 'b']@`ConsistentRead`:true",
              "{Items:[{v:'1'},{v:'2'}]}");
    expect_at(&f, US, "TRANSACTION " UPDATE("a", "3"),
              VE "Transactional operations are not supported for global tables with "
                 "MultiRegionConsistency set to STRONG.");

    for (uint32_t node = EU; node < NODES; node++)
        fixture_cut_both(&f, US, node, true);
    expect_at(&f, US, "SELECT v FROM tbl WHERE pk IN ['a', 'b']@`ConsistentRead`:true",
              "~InternalServerError");
    expect_at(&f, US,
              "BATCH SELECT v FROM tbl WHERE pk = 'a' | SELECT v FROM tbl WHERE pk = "
              "'b'@`ConsistentRead`:true",
              "~{Responses:[{Item:{v:'1'},TableName:tbl},{Error:{Code:InternalServerError");
}

/* Two Regions write one item at once. Returns both answers. */
static const char *race(const char *statement)
{
    struct op *ops[2];
    for (uint32_t node = US; node <= EU; node++)
        fixture_send(&f, node, ops[node] = parse_statements(&f, node, statement, NULL));
    fixture_advance(&f, 1000);
    return text_of(&f, "%s %s", show_answer(&f, ops[US]), show_answer(&f, ops[EU]));
}

static void writes_of_two_regions_conflict_in_a_strong_table(void **state)
{
    (void)state;
    make(&f, false);
    expect_at(&f, US, INSERT("a", "1"), NO_ITEMS);
    assert_true(matches("single", race(UPDATE("a", "2")), "~ReplicatedWriteConflictException"));
    assert_true(matches("batch", race("BATCH " UPDATE("a", "3")), "~Code:TransactionConflict"));
}

static void a_transaction_keeps_statements_off_its_items(void **state)
{
    (void)state;
    create(&f, US, "tbl");
    fixture_step(&f, US, &(struct region_input){.kind = REGION_HOLD, .ms = 1000});
    fixture_send(&f, US, parse_statements(&f, US, "TRANSACTION " INSERT("a", "1"), NULL));
    expect_at(&f, US, INSERT("a", "2"), "~TransactionConflictException");
    expect_at(&f, US, "BATCH " INSERT("b", "2") " | " INSERT("a", "2"),
              "~{Responses:[" DONE ",{Error:{Code:TransactionConflict");
}

/* Keys that begin with "eu" belong to EU. */
static void set_homes(enum home_mode mode)
{
    fixture_global(&f);
    policy = (struct home_policy){"tbl", home_rules_new(0), .version = 1, .mode = mode};
    assert_null(home_rules_add(policy.rules, bytes_text("pk=eu*:eu-west-1")));
    assert_null(home_rules_add(policy.rules, bytes_text("us-east-1")));
    view = (struct home_view){.policies = &policy, .policy_count = 1};
    for (uint32_t node = 0; node < NODES; node++)
        fixture_step(&f, node, &(struct region_input){.kind = REGION_HOMES, .homes = &view});
}

static void a_stray_is_reported(void **state)
{
    (void)state;
    set_homes(HOME_OBSERVE);
    struct op *op = parse_statements(&f, US, INSERT("eu1", "1"), NULL);
    assert_string_equal(finish(&f, US, op), NO_ITEMS);
    assert_int_equal(op->stray_home, f.nodes[EU].region);
    assert_int_equal(op->keys->version.origin, f.nodes[US].region);
}

static void a_stray_is_rejected(void **state)
{
    (void)state;
    set_homes(HOME_REJECT);
    expect_at(&f, US, INSERT("eu1", "1"),
              "~HomeRegionException: tbl {\"pk\":\"eu1\"} has its home");
    expect_at(&f, US, "TRANSACTION " INSERT("eu1", "1"), "~HomeRegionException");
    expect_at(&f, US, "BATCH " INSERT("us1", "1") " | " INSERT("eu1", "1"),
              "~{Responses:[" DONE ",{Error:{Code:HomeRegion,");
    expect_at(&f, US, "SELECT pk FROM tbl", "{Items:[{pk:'us1'}]}");
}

static void a_stray_is_forwarded(void **state)
{
#define ONCE                                                                                       \
    "TRANSACTION UPDATE tbl SET n = n + 1 WHERE pk = 'eu1' | EXISTS(SELECT * FROM tbl WHERE pk = " \
    "'eu2' AND v = '1')"
    (void)state;
    set_homes(HOME_FORWARD);
    f.blocked = FIXTURE_LOGS; /* so US has no copy, and each answer must come from the home */
    expect_at(&f, US, INSERT("eu1", "1"), NO_ITEMS);
    expect_at(&f, US, INSERT("eu1", "2"), DUPLICATE);
    expect_at(&f, US, "UPDATE tbl SET n = 1 WHERE pk = 'eu1' RETURNING ALL NEW *",
              "{Items:[{n:1,pk:'eu1',v:'1'}]}");
    expect_at(&f, US, "BATCH " INSERT("eu2", "1") " | " INSERT("us1", "1") " | " INSERT("eu1", "1"),
              "~{Responses:[" DONE "," DONE ",{Error:{Code:DuplicateItem");
    expect_at(&f, US, "TRANSACTION " INSERT("eu3", "1") " | " INSERT("eu1", "1"),
              "~[None, DuplicateItem]");
    for (int i = 0; i < 2; i++)
        assert_string_equal(execute(&f, US, ONCE, "`ClientRequestToken`:`t`"), "{Responses:[]}");
    expect_at(&f, US, "SELECT pk FROM tbl", "{Items:[{pk:'us1'}]}");
    expect_at(&f, EU, "SELECT pk, n FROM tbl WHERE pk IN ['eu1', 'eu2', 'eu3']",
              "{Items:[{n:2,pk:'eu1'},{pk:'eu2'}]}");
}

static void each_write_gives_a_stream_record(void **state)
{
    (void)state;
    create(&f, US, "tbl");
    call(&f, "UpdateTable",
         "{`TableName`:`tbl`,`StreamSpecification`:{`StreamEnabled`:true,"
         "`StreamViewType`:`NEW_AND_OLD_IMAGES`}}");
    expect_at(&f, US, INSERT("a", "1"), NO_ITEMS);
    expect_at(&f, US, INSERT("a", "9"), DUPLICATE);
    expect_at(&f, US, "BATCH " UPDATE("a", "2"), "{Responses:[" DONE "]}");
    expect_at(&f, US, "TRANSACTION DELETE FROM tbl WHERE pk = 'a'", "{Responses:[]}");
    assert_string_equal(
        consumer_read_all(&f, US, "tbl", fixture_table(&f, US, "tbl")->stream_wall_ms),
        "a:-1 a:12 a:2-");
}

/* Runs the statements under one rule of kind error. */
static const char *under_fault(const char *members, const char *statements)
{
    static struct faults faults;
    struct buf error cleanup(buf_deinit) = {0};
    char *list = text_of(&f, "{`faults`:[{`id`:`f`,`kind`:`error`,%s}]}", members);
    faults_init(&faults, 1);
    assert_true(faults_set(&faults, bytes_text(with_quotes(list)), 0, &error));
    struct op *op = parse_statements(&f, US, statements, NULL);
    const char *target = text_of(&f, "DynamoDB_20120810.%s", op_name(op_called(op)));
    enum api_error early = faults_request(&faults, bytes_text(target), false);
    if (early != API_OK)
        return api_error_name(early);
    return faults_admit(&faults, op) ? finish(&f, US, op) : show_answer(&f, op);
}

static void faults_strike_requests_and_single_statements(void **state)
{
#define THROTTLE "`error`:`ProvisionedThroughputExceededException`"
#define BOTH "DELETE FROM tbl WHERE pk = 'a' | DELETE FROM other WHERE pk = 'a'"
    static const struct {
        const char *rule, *statements, *expected;
    } cases[] = {
        {THROTTLE, INSERT("a", "1"), "ProvisionedThroughputExceededException"},
        {THROTTLE ",`table`:`tbl`,`operations`:[`ExecuteStatement`]", "SELECT * FROM tbl",
         "~ProvisionedThroughputExceededException: "},
        {THROTTLE ",`table`:`tbl`,`operations`:[`Scan`]", "SELECT * FROM tbl", NO_ITEMS},
        {THROTTLE ",`table`:`other`", "BATCH " BOTH,
         "~{Responses:[" DONE ",{Error:{Code:ProvisionedThroughputExceeded,"},
        {"`error`:`ThrottlingException`", "BATCH " BOTH,
         "~{Responses:[{Error:{Code:ThrottlingError,"},
        {"`error`:`RequestLimitExceeded`", "BATCH " BOTH, "~{Error:{Code:RequestLimitExceeded,"},
        {"`error`:`InternalServerError`", "BATCH " INSERT("a", "1"),
         "{Responses:[{Error:{Code:InternalServerError,Message:Internal server "
         "error},TableName:tbl}]}"},
        {"`error`:`ItemCollectionSizeLimitExceededException`", "BATCH " BOTH,
         "~{Code:ItemCollectionSizeLimitExceeded,"},
        {"`error`:`AccessDeniedException`,`table`:`other`", "BATCH " BOTH,
         "~AccessDeniedException: "},
        {THROTTLE ",`table`:`other`", "TRANSACTION " BOTH,
         "~[None, ProvisionedThroughputExceeded]"},
        {"`error`:`InternalServerError`", "TRANSACTION " BOTH, "InternalServerError"},
    };
    (void)state;
    create(&f, US, "tbl");
    create(&f, US, "other");
    for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++)
        assert_true(matches(cases[i].rule, under_fault(cases[i].rule, cases[i].statements),
                            cases[i].expected));
    expect_at(&f, US, "SELECT * FROM tbl", NO_ITEMS);
}

/* access_test.c shows that a policy refuses single statements. */
static void a_denied_statement_has_its_own_code(void **state)
{
    (void)state;
    create(&f, US, "tbl");
    struct op *op =
        parse_statements(&f, US, "BATCH " INSERT("a", "1") " | " INSERT("b", "1"), NULL);
    op->statement->parts[1].error = API_ACCESS_DENIED;
    op->statement->parts[1].message = "no";
    assert_string_equal(finish(&f, US, op),
                        "{Responses:[" DONE
                        ",{Error:{Code:AccessDenied,Message:no},TableName:tbl}]}");
}

/* The tail after its way over the wire: "Kind outcome count: table effect error ...". */
static const char *tail_of(const char *statements)
{
    static const char *const outcomes[] = {"done", "not_done", "unknown"};
    static const char *const effects[] = {"none", "read", "check", "put", "delete"};
    struct op *op = parse_statements(&f, US, statements, NULL);
    op->detail = OP_DETAIL_SAMPLE;
    finish(&f, US, op);
    struct tail sent = tail_of_op(op), tail;
    struct buf wire cleanup(buf_deinit) = {0}, text = {0};
    tail_encode(&sent, &wire);
    assert_true(tail_decode(buf_view(&wire), op->arena, &tail));
    buf_printf(&text, "%s%s %s %u", tail.head.statement ? "as " : "", op_name(tail.head.kind),
               outcomes[tail.head.outcome], tail.count);
    for (uint32_t i = 0; i < tail.table_count; i++) {
        for (uint32_t j = 0; j < tail.tables[i].item_count; j++) {
            const struct tail_item *item = &tail.tables[i].items[j];
            buf_printf(&text, ", %s", effects[item->effect]);
            if (item->error != API_OK)
                buf_printf(&text, " %s%s", api_error_name(item->error), item->unknown ? "?" : "");
        }
    }
    return keep_text(&f, &text);
}

static void the_journal_learns_what_a_statement_did(void **state)
{
    static const struct row rows[] = {
        {INSERT("a", "1"), "as PutItem done 0, put"},
        {INSERT("a", "2"), "as PutItem done 0, read"},
        {UPDATE("a", "2"), "as UpdateItem done 0, put"},
        {"SELECT * FROM tbl WHERE pk = 'a'", "as GetItem done 0, read"},
        {"SELECT * FROM tbl", "as Scan done 1, read"},
        {"BATCH " INSERT("b", "1") " | nonsense | " UPDATE("c", "1"),
         "as BatchWriteItem done 0, put, read ConditionalCheckFailedException"},
        {"SELECT * FROM tbl WHERE pk IN ['a', 'b', 'c']", "as Query done 2, read, read"},
        {"BATCH SELECT * FROM tbl WHERE pk = 'a' | SELECT * FROM tbl WHERE pk = 'c'",
         "as BatchGetItem done 1, read, read"},
        {"TRANSACTION SELECT * FROM tbl WHERE pk = 'a'", "as TransactGetItems done 0, read"},
        {"TRANSACTION DELETE FROM tbl WHERE pk = 'a'", "as TransactWriteItems done 0, delete"},
        {"DELETE FROM tbl WHERE v = '1'", "as DeleteItem not_done 0"},
        {"BATCH DELETE FROM nothing WHERE pk = 'a'", "as BatchWriteItem not_done 0"},
        {"nonsense", "ExecuteStatement not_done 0"},
    };
    (void)state;
    set_homes(HOME_FORWARD);
    for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++)
        assert_true(matches(rows[i].text, tail_of(rows[i].text), rows[i].expected));
    fixture_cut(&f, EU, US, true); /* the home's answers are lost */
    assert_string_equal(tail_of("BATCH " INSERT("eu1", "1") " | " INSERT("us1", "1")),
                        "as BatchWriteItem done 0, none InternalServerError?, put");
    assert_string_equal(tail_of("BATCH " INSERT("eu1", "1")),
                        "as BatchWriteItem unknown 0, none InternalServerError?");
}

static void a_batch_is_answered_when_its_writes_are_durable(void **state)
{
    (void)state;
    create(&f, US, "tbl");
    f.nodes[US].hold_disk = true;
    struct op *op =
        parse_statements(&f, US, "BATCH " INSERT("a", "1") " | " INSERT("b", "1"), NULL);
    fixture_send(&f, US, op);
    fixture_run(&f);
    fixture_sync(&f, US, 1);
    fixture_run(&f);
    assert_int_equal(fixture_replied(&f, op), 0);
    fixture_fail(&f, US);
    fixture_run(&f);
    assert_int_not_equal(fixture_replied(&f, op), 0);
    assert_true(matches("full", show_answer(&f, op),
                        "~{Responses:[" DONE ",{Error:{Code:InternalServerError"));
    expect_at(&f, US, "SELECT pk FROM tbl", "{Items:[{pk:'a'}]}");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)
    const struct CMUnitTest tests[] = {
        TEST(writes_replicate_and_conflict),
        TEST(a_strong_table_takes_statements_but_no_transaction),
        TEST(writes_of_two_regions_conflict_in_a_strong_table),
        TEST(a_transaction_keeps_statements_off_its_items),
        TEST(a_stray_is_reported),
        TEST(a_stray_is_rejected),
        TEST(a_stray_is_forwarded),
        TEST(each_write_gives_a_stream_record),
        TEST(faults_strike_requests_and_single_statements),
        TEST(a_denied_statement_has_its_own_code),
        TEST(the_journal_learns_what_a_statement_did),
        TEST(a_batch_is_answered_when_its_writes_are_durable),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
