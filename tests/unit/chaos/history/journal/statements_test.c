/* SPDX-License-Identifier: Apache-2.0 */
/* PartiQL in the journal: requests that no Region has told of, and batches whose statements end in
 * different ways. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chaos/history/journal/body.h"
#include "chaos/history/journal/history.h"
#include "chaos/history/journal/line.h"
#include "chaos/history/journal/quality.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "tests/lib/journal_listed.h"

#define STATEMENT(text) "{\"Statement\":\"" text "\"}"

static void a_body_tells_whether_its_statements_write(void **state)
{
    static const struct {
        const char *body;
        enum op_kind called, plain;
    } cases[] = {
        {STATEMENT("select * from t"), OP_EXECUTE_STATEMENT, OP_QUERY},
        {STATEMENT("/* SELECT */ delete from t"), OP_EXECUTE_STATEMENT, OP_DELETE_ITEM},
        {STATEMENT("nonsense"), OP_EXECUTE_STATEMENT, OP_EXECUTE_STATEMENT},
        {"{\"Statement\":1,\"Parameters\":[{\"S\":1}]}", OP_EXECUTE_STATEMENT,
         OP_EXECUTE_STATEMENT},
        {"{\"Statements\":[{}," STATEMENT("select * from t") "]}", OP_BATCH_EXECUTE,
         OP_BATCH_GET_ITEM},
        {"{\"TransactStatements\":[" STATEMENT("exists(select * from t)") "]}",
         OP_EXECUTE_TRANSACTION, OP_TRANSACT_WRITE_ITEMS},
        {"{\"Statements\":[", OP_BATCH_EXECUTE, OP_BATCH_EXECUTE},
    };
    (void)state;
    for (size_t i = 0; i < array_len(cases); i++)
        assert_int_equal(body_plain_kind(cases[i].called, bytes_text(cases[i].body)),
                         cases[i].plain);
}

static void a_body_tells_the_keys_of_its_writes(void **state)
{
    static const char body[] = "{\"Statements\":[" STATEMENT(
        "insert into t value {'pk': 'a', 'v': 1}") ","
                                                   "{\"Statement\":\"delete from t where v = 1 and "
                                                   "pk = ?\",\"Parameters\":[{\"S\":\"b\"}]}]}";
    (void)state;
    struct body_targets targets cleanup(body_targets_deinit);
    struct buf keys cleanup(buf_deinit) = {0};
    body_targets_init(&targets, OP_BATCH_EXECUTE, bytes_text(body));
    assert_int_equal(targets.count, 2);
    for (uint32_t i = 0; i < targets.count; i++) {
        assert_true(bytes_is(targets.at[i].table, "t"));
        assert_int_equal(targets.at[i].action == TAIL_ACTION_DELETE, i == 1);
        assert_true(body_target_key(&targets.at[i], (const char *[]){"pk", NULL}, &keys));
    }
    assert_true(bytes_is(buf_view(&keys), "{\"pk\":{\"S\":\"a\"}}{\"pk\":{\"S\":\"b\"}}"));
}

static void take_row(void *builder, const struct journal_row *row, const struct tail *tail)
{
    struct buf line cleanup(buf_deinit) = {0};
    listed_line(row, tail, 0, &line);
    buf_append_u8(&line, 0);
    assert_non_null(
        strstr((char *)line.at, "\"BatchExecuteStatement\",\"stands_for\":\"BatchWriteItem\""));
    assert_non_null(strstr((char *)line.at, "\"error\":\"InternalServerError\",\"unknown\":true"));
    journal_tally_row(((struct journal_history *)builder)->tally, row, tail);
    journal_history_row(builder, row, tail);
}

static void each_statement_of_a_batch_has_its_own_outcome(void **state)
{
#define ITEM(pk, members) "{'key':{'pk':{'S':'" pk "'}}," members "}"
    char text[] =
        "{'type':'request','start_ns':1,'end_ns':2,'region':'us-east-1','status':200,"
        "'operation':'BatchExecuteStatement','stands_for':'BatchWriteItem','outcome':'done',"
        "'tables':[{'name':'t','id':'00000000000000000000000000000001','mode':'regional','items':"
        "[" ITEM("a", "'effect':'read'") "," ITEM(
            "b",
            "'effect':'read','error':'"
            "ConditionalCheckFailedException'") "," ITEM("c", "'effect':'none','error':'"
                                                              "InternalServerError','unknown':"
                                                              "true") "," ITEM("d", "'effect':'"
                                                                                    "none','error'"
                                                                                    ":'"
                                                                                    "TransactionCo"
                                                                                    "nflictExcepti"
                                                                                    "on'") "]}]}";
    static const struct history_op expected[] = {
        {.kind = HISTORY_DELETE, .outcome = HISTORY_OK},
        {.kind = HISTORY_PUT, .outcome = HISTORY_FAILED, .reason = HISTORY_REASON_CONDITION},
        {.kind = HISTORY_PUT, .outcome = HISTORY_INFO, .reason = HISTORY_REASON_SERVER},
        {.kind = HISTORY_PUT, .outcome = HISTORY_FAILED, .reason = HISTORY_REASON_CONFLICT}};
    (void)state;
    for (char *c = text; (c = strchr(c, '\'')) != NULL;)
        *c = '"';
    struct history history;
    struct versions versions;
    struct journal_tally tally = {0};
    struct journal_history builder = {
        .history = &history, .versions = &versions, .tally = &tally, .region_ids = {1}};
    struct buf why cleanup(buf_deinit) = {0};
    history_init(&history, 10, 10);
    versions_init(&versions);
    json_t *line = json_loads(text, 0, NULL);
    assert_true(journal_line_read(
        line, 0, &(struct journal_visitor){.row = take_row, .context = &builder}, &why));
    assert_int_equal(history.count, array_len(expected));
    for (uint32_t i = 0; i < history.count; i++) {
        assert_int_equal(history.ops[i].kind, expected[i].kind);
        assert_int_equal(history.ops[i].outcome, expected[i].outcome);
        assert_int_equal(history.ops[i].reason, expected[i].reason);
        assert_int_equal(versions.items[history.ops[i].key].unanswered_delete, i == 2);
    }
    assert_int_equal(tally.doubtful, 1);
    json_decref(line);
    journal_history_deinit(&builder);
    versions_deinit(&versions);
    history_deinit(&history);
}

static void a_batch_whose_statements_all_failed_is_bad_service(void **state)
{
    (void)state;
    const struct journal_row row = {.region = 1,
                                    .kind = OP_BATCH_GET_ITEM,
                                    .statement = true,
                                    .outcome = JOURNAL_NOT_DONE,
                                    .status = 200};
    const struct tail tail = tail_of_refusal(API_INTERNAL, "no majority");
    assert_int_equal(quality_of(&row, &tail, (struct quality_context){0}).grade, QUALITY_BAD);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_body_tells_whether_its_statements_write),
        cmocka_unit_test(a_body_tells_the_keys_of_its_writes),
        cmocka_unit_test(each_statement_of_a_batch_has_its_own_outcome),
        cmocka_unit_test(a_batch_whose_statements_all_failed_is_bad_service),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
