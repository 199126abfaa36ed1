/* SPDX-License-Identifier: Apache-2.0 */
/* The grades, keys and digests in the journal's lines, and that the history has the same. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chaos/base/text/json_get.h"
#include "conflict/base/check.h"
#include "region/api/json/json.h"
#include "tests/lib/journal_listed.h"

struct fixture {
    struct journal_listing listing;
    struct history history;
    struct versions versions;
    struct journal_tally tally;
    struct journal_history builder;
    struct buf line;
};

static int begin(void **state)
{
    struct fixture *f = *state = xcalloc(1, sizeof(*f));
    f->builder = (struct journal_history){
        .history = &f->history, .versions = &f->versions, .tally = &f->tally};
    history_init(&f->history, 100, 0);
    versions_init(&f->versions);
    journal_listing_init(&f->listing);
    listed_add_table(&f->builder);
    listed_add_table(&f->listing.builder);
    return 0;
}

static int end(void **state)
{
    struct fixture *f = *state;
    journal_listing_deinit(&f->listing);
    journal_history_deinit(&f->builder);
    versions_deinit(&f->versions);
    history_deinit(&f->history);
    buf_deinit(&f->line);
    free(f);
    return 0;
}

static void take_row(void *context, const struct journal_row *row, const struct tail *tail)
{
    struct fixture *f = context;
    const struct line_notes notes = journal_listing_row(&f->listing, row, tail);
    bool has_bad = false;
    buf_reset(&f->line);
    journal_line_row(row, tail, &notes, 0, &f->line);
    buf_append_u8(&f->line, '}');
    f->history.count = 0;
    journal_history_row(&f->builder, row, tail);
    for (uint32_t i = 0; i < f->history.count; i++) {
        const struct history_op *op = &f->history.ops[i];
        has_bad |= (op->role != HISTORY_EVIDENCE || op->probe) && !history_is_good(op);
    }
    assert_int_equal(notes.has_bad, has_bad);
}

static void assert_item(const struct fixture *f, uint32_t index, const json_t *item,
                        const char *grade)
{
    const struct history_op *op = &f->history.ops[index];
    char *key = json_dumps(json_object_get(item, "key"), JSON_COMPACT);
    assert_string_equal(key, f->versions.items[op->key].key);
    free(key);
    assert_string_equal(grade, op->role == HISTORY_EVIDENCE ? "neither"
                               : history_is_good(op)        ? "good"
                                                            : "bad");
    assert_true(op->part == 0 || op->part == json_get_integer(item, "digest"));
}

/* In `members`, ' stands for a quote, and ` for one within a text. Returns the initials of the
 * grades: the line's, and after a blank each table's and its items'. */
static const char *list(struct fixture *f, const char *members)
{
    static char initials[32];
    struct buf text cleanup(buf_deinit) = {0};
    buf_append_text(&text,
                    "{\"type\":\"request\",\"start_ns\":1,\"end_ns\":2,\"region\":\"us-east-1\",");
    for (const char *c = members; *c != 0; c++)
        buf_append_bytes(&text, *c == '\''  ? bytes_literal("\"")
                                : *c == '`' ? bytes_literal("\\\"")
                                            : bytes_make(c, 1));
    buf_append_u8(&text, '}');
    json_t *in cleanup(json_release) = json_loads(buf_text(&text), 0, NULL);
    assert_true(journal_line_read(in, 0, &(struct journal_visitor){take_row, .context = f}, &text));
    json_t *out cleanup(json_release) = json_loads(buf_text(&f->line), 0, NULL);
    const char *grade = json_get_text(out, "grade");
    char *next = initials;
    uint32_t index = 0;
    *next++ = *grade;
    json_each(table, json_object_get(out, "tables")) {
        *next++ = ' ';
        *next++ = *json_get_text_or(table, "grade", grade);
        json_each(item, json_object_get(table, "items")) {
            *next++ = *json_get_text_or(item, "grade", grade);
            if (index < f->history.count)
                assert_item(f, index++, item, json_get_text_or(item, "grade", grade));
        }
    }
    *next = 0;
    return initials;
}

#define CALL(operation, outcome) "'operation':'" operation "','outcome':'" outcome "',"
#define BODY(text) "'request':'" text "','request_bytes':100000"
#define TABLE(members)                                                                             \
    "{'name':'t','id':'00000000000000000000000000000001','mode':'regional'," members "}"
#define SERVED(members) "'status':200,'tables':[" TABLE(members) "]"
#define ITEM(pk, members) "{'key':{'pk':{'S':'" pk "'}}," members "}"
#define ITEMS(...) "'items':[" __VA_ARGS__ "]"
#define FAILED(pk, error) ITEM(pk, "'action':'put','digest':7,'effect':'none','error':'" error "'")
#define KEY(pk) "{`pk`:{`S`:`" pk "`}}"
#define STATEMENTS CALL("BatchExecuteStatement", "done") "'stands_for':'BatchWriteItem','digest':5,"
#define NOT_FOUND                                                                                  \
    CALL("GetItem", "not_done")                                                                    \
    "'status':400,'error':'ResourceNotFoundException','tables':[{'name':'t'}]," BODY(              \
        "{`TableName`:`t`,`Key`:" KEY("a") "}")

static void a_line_has_the_grades_of_the_history(void **state)
{
    // clang-format off
    static const struct {
        const char *members, *grades;
    } rows[] = {
        {NOT_FOUND, "n nn"},
        {CALL("GetItem", "done") SERVED(ITEMS(ITEM("a", "'effect':'read'"))), "g gg"},
        {NOT_FOUND, "b bb"},
        {STATEMENTS "'status':200,'tables':[{'name':'t'},{'name':'other'}]", "g b n"},
        {CALL("DeleteTable", "done") SERVED("'consistent':true"), "n n"},
        {NOT_FOUND, "n nn"},
        {CALL("DescribeTable", "not_done") BODY("{`TableName`:`t`}"), "b b"},
        {CALL("DescribeTable", "not_done") "'loader':true", "n"},
        {CALL("BatchWriteItem", "done") "'digest':5," SERVED("'unprocessed':2," ITEMS(
             ITEM("a", "'action':'delete','effect':'read','digest':1") ","
             ITEM("b", "'action':'put','effect':'none','digest':8") ","
             FAILED("c", "TransactionConflictException"))), "g ggbg"},
        {STATEMENTS SERVED(ITEMS(
             FAILED("a", "ConditionalCheckFailedException") ","
             FAILED("b", "ValidationException") "," FAILED("c", "InternalServerError"))), "g ggnb"},
        {CALL("BatchGetItem", "done") SERVED("'unprocessed':2"), "g b"},
        {CALL("BatchGetItem", "not_done")
         BODY("{`RequestItems`:{`t`:{`Keys`:[" KEY("a") "," KEY("b") "]}}}"), "b bbb"},
        {CALL("TransactWriteItems", "done") "'digest':5," SERVED(ITEMS(
             ITEM("a", "'effect':'read'") ","
             ITEM("b", "'action':'delete','effect':'read'"))), "g gng"},
        {CALL("TransactWriteItems", "done") "'digest':5,"
         SERVED(ITEMS(ITEM("a", "'effect':'read'"))), "g gg"},
        {CALL("TransactWriteItems", "unknown") "'digest':5,"
         BODY("{`TransactItems`:[{`ConditionCheck`:{`TableName`:`t`,`Key`:" KEY("a") "}},"
              "{`Put`:{`TableName`:`t`,`Item`:" KEY("b") "}}]}"), "b bbn"},
    };
    // clang-format on
    for (size_t i = 0; i < array_len(rows); i++)
        assert_string_equal(list(*state, rows[i].members), rows[i].grades);
}

#define PUT(pk, value) "{`PutRequest`:{`Item`:{`v`:" value ",`pk`:{`S`:`" pk "`}}}}"
#define BATCH(writes) "{`RequestItems`:{`t`:[" writes "]}}"
#define DEAD_BATCH CALL("BatchWriteItem", "not_done") "'digest':5,"

static void a_write_of_a_batch_has_the_hash_of_its_own_part(void **state)
{
    struct fixture *f = *state;
    list(f, DEAD_BATCH BODY(BATCH(PUT("a", "{`N`:`1`}") "," PUT("b", "{`N`:`1`}"))));
    uint32_t part = f->history.ops[1].part;
    assert_true(part != 0 && part != f->history.ops[0].part);
    list(f, DEAD_BATCH BODY(BATCH(PUT("b", "{`N`:`1.0`}") "," PUT("b", "{`NULL`:true}"))));
    assert_int_equal(f->history.ops[0].part, part);
    assert_true(f->history.ops[1].part != 0 && f->history.ops[1].part != part);
    list(f, DEAD_BATCH BODY("{") ",'outline':'" BATCH(
                PUT("b", "{`N`:`1`}") "," PUT("c", "{`NULL`:true}")) "'");
    assert_int_equal(f->history.ops[0].part, part);
    assert_int_equal(f->history.ops[1].part, 0);
}

static void a_line_of_an_older_journal_tells_the_part_of_a_delete(void **state)
{
    struct fixture *f = *state;
    list(f, DEAD_BATCH BODY(BATCH("{`DeleteRequest`:{`Key`:" KEY("a") "}}")));
    uint32_t part = f->history.ops[0].part;
    json_t *line cleanup(json_release) = json_loads(
        "{\"type\":\"request\",\"start_ns\":1,\"end_ns\":2,\"region\":\"us-east-1\",\"operation\":"
        "\"BatchWriteItem\",\"outcome\":\"done\",\"digest\":5,\"tables\":[{\"name\":\"t\",\"id\":"
        "\"00000000000000000000000000000001\",\"mode\":\"regional\",\"items\":[{\"key\":{\"pk\":{"
        "\"S\":\"a\"}},\"action\":\"delete\",\"effect\":\"read\"},{\"key\":{\"pk\":{\"S\":\"b\"}},"
        "\"action\":\"put\",\"effect\":\"none\"}]}]}",
        0, NULL);
    assert_true(
        journal_line_read(line, 0, &(struct journal_visitor){take_row, .context = f}, NULL));
    assert_true(part != 0 && f->history.ops[0].part == part);
    assert_int_equal(f->history.ops[1].part, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_line_has_the_grades_of_the_history, begin, end),
        cmocka_unit_test_setup_teardown(a_write_of_a_batch_has_the_hash_of_its_own_part, begin,
                                        end),
        cmocka_unit_test_setup_teardown(a_line_of_an_older_journal_tells_the_part_of_a_delete,
                                        begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
