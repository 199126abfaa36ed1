/* SPDX-License-Identifier: Apache-2.0 */
/* Seeded random statements on table "one", each with its equal plain request on table "two". The
 * answers and the tables must stay equal. TIDEMARK_PARTIQL_SEEDS raises the number of seeds. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdlib.h>

#include "conflict/base/check.h"
#include "conflict/base/rng.h"
#include "region/op/statement.h"
#include "region/op/transact.h"
#include "tests/lib/partiql_call.h"

enum { SEEDS = 3, STEPS = 250, PARTITIONS = 3, SORT_KEYS = 5, ITEMS = PARTITIONS * SORT_KEYS };

/* One thing in both languages. */
struct pair {
    const char *statement, *plain;
};

static struct fixture f;
static struct rng rng;
static const char *values, *parameters; /* of the request that is being made */
static uint32_t value_count;
static struct {
    uint64_t pairs, failed_conditions, items, later_pages, overlaps;
} seen;

#define T(...) text_of(&f, __VA_ARGS__)
#define UNITS "`ReturnConsumedCapacity`:`INDEXES`"

static uint32_t below(uint32_t limit)
{
    return (uint32_t)rng_below(&rng, limit);
}

static const char *listed(const char *list, const char *element)
{
    return T("%s%s%s", list, *list ? "," : "", element);
}

/* ---- Requests ---- */

static void begin_request(void)
{
    values = parameters = "";
    value_count = 0;
    seen.pairs++;
}

/* Values must be drawn in the order in which the statement has them. */
static struct pair value(const char *literal, const char *json)
{
    const char *placeholder = T(":v%u", value_count++);
    values = listed(values, T("`%s`:%s", placeholder, json));
    if (below(2))
        return (struct pair){literal, placeholder};
    parameters = listed(parameters, json);
    return (struct pair){"?", placeholder};
}

static struct pair number(uint32_t n)
{
    return value(T("%u", n), T("{`N`:`%u`}", n));
}

static struct pair partition(uint32_t n)
{
    return value(T("'p%u'", n), T("{`S`:`p%u`}", n));
}

static const char *with_parameters(const char *statement)
{
    return *parameters ? T("%s@`Parameters`:[%s]", statement, parameters) : statement;
}

/* AWS refuses values that no expression uses, so only those in `members` are sent. */
static const char *plain_body(const char *members)
{
    const char *used = "";
    for (uint32_t i = 0; i < value_count; i++) {
        const char *start = strstr(values, T("`:v%u`", i)), *end = strstr(start, ",`:v");
        const char *use = strstr(members, T(":v%u", i));
        if (use && (use[strlen(T(":v%u", i))] < '0' || use[strlen(T(":v%u", i))] > '9'))
            used = listed(used, end ? T("%.*s", (int)(end - start), start) : start);
    }
    return T("{`TableName`:`two`,%s%s}", members,
             *used ? T(",`ExpressionAttributeValues`:{%s}", used) : "");
}

static struct pair operand_for(const char *name)
{
    return strcmp(name, "pk") == 0 ? partition(below(PARTITIONS)) : number(below(SORT_KEYS));
}

static struct pair comparison(const char *name)
{
    static const char *const signs[] = {"=", "=", "<", "<=", ">", ">=", "<>"};
    uint32_t form = below(10);
    if (form == 0)
        return (struct pair){T("%s IS MISSING", name), T("attribute_not_exists(%s)", name)};
    if (form == 1 && strcmp(name, "pk") != 0) {
        uint32_t from = below(SORT_KEYS);
        struct pair low = number(from), high = number(from + below(3));
        return (struct pair){T("%s BETWEEN %s AND %s", name, low.statement, high.statement),
                             T("%s BETWEEN %s AND %s", name, low.plain, high.plain)};
    }
    struct pair a = operand_for(name);
    if (form <= 3) {
        struct pair b = operand_for(name);
        return (struct pair){T("%s IN [%s, %s]", name, a.statement, b.statement),
                             T("%s IN (%s, %s)", name, a.plain, b.plain)};
    }
    const char *sign = signs[below(array_len(signs))];
    const char *plain = T("%s %s %s", name, sign, a.plain);
    return (struct pair){T("%s %s %s", name, sign, a.statement),
                         strcmp(sign, "<>") == 0 ? T("attribute_exists(%s) AND %s", name, plain)
                                                 : plain};
}

/* On the first `name_count` of the names. The key attributes come last. */
static struct pair condition(uint32_t depth, uint32_t name_count)
{
    static const char *const names[] = {"a", "h", "m.k", "sk", "sk", "pk", "pk"};
    uint32_t form = depth > 0 ? below(6) : 5;
    if (form >= 4)
        return comparison(names[below(name_count)]);
    struct pair left = condition(depth - 1, name_count);
    if (form == 0)
        return (struct pair){T("NOT (%s)", left.statement), T("NOT (%s)", left.plain)};
    struct pair right = condition(depth - 1, name_count);
    const char *word = form == 1 ? "AND" : "OR";
    return (struct pair){T("(%s) %s (%s)", left.statement, word, right.statement),
                         T("(%s) %s (%s)", left.plain, word, right.plain)};
}
enum { WITHOUT_KEY = 3, WITH_KEY = 7 };

static struct pair actions(void)
{
    uint32_t form = below(5);
    struct pair n = form == 3   ? value("[1]", "{`L`:[{`N`:`1`}]}")
                    : form == 4 ? value("<<2, 1>>", "{`NS`:[`1`,`2`]}")
                                : number(below(SORT_KEYS));
    switch (form) {
    case 0:
        return (struct pair){T("SET a = a + %s", n.statement), T("SET a = a + %s", n.plain)};
    case 1:
        return (struct pair){T("SET h = %s REMOVE a SET m.k = h", n.statement),
                             T("SET h = %s, m.k = h REMOVE a", n.plain)};
    case 2:
        return (struct pair){T("REMOVE h, l[0] SET a = %s", n.statement),
                             T("REMOVE h, l[0] SET a = %s", n.plain)};
    case 3:
        return (struct pair){T("SET l = list_append(l, %s)", n.statement),
                             T("SET l = list_append(l, %s)", n.plain)};
    default:
        return below(2)
                   ? (struct pair){T("SET s = set_add(s, %s)", n.statement), T("ADD s %s", n.plain)}
                   : (struct pair){T("SET s = set_delete(s, %s)", n.statement),
                                   T("DELETE s %s", n.plain)};
    }
}

struct write {
    const char *statement;
    const char *operation, *action, *members; /* PutItem, Put, and the members of either */
};

/* `n` chooses the item. */
static struct write draw_write(uint32_t n)
{
    uint32_t pk = n / SORT_KEYS, sk = n % SORT_KEYS, form = below(5), h = below(SORT_KEYS);
    const char *key = T("`pk`:{`S`:`p%u`},`sk`:{`N`:`%u`}", pk, sk);
    if (form < 2)
        return (struct write){
            T("INSERT INTO one VALUE {'pk':'p%u','sk':%u,'g':'G','h':%u,'a':1,'l':[0],'m':{}}", pk,
              sk, h),
            "PutItem", "Put",
            T("`Item`:{%s,`g`:{`S`:`G`},`h`:{`N`:`%u`},`a`:{`N`:`1`},`l`:{`L`:[{`N`:`0`}]},"
              "`m`:{`M`:{}}},`ConditionExpression`:`attribute_not_exists(pk)`",
              key, h)};
    struct pair change = form < 4 ? actions() : (struct pair){0};
    struct pair test = condition(1, WITHOUT_KEY);
    const char *where = T("WHERE sk = %u AND (%s) AND pk = 'p%u'", sk, test.statement, pk);
    if (form == 4)
        return (struct write){
            T("DELETE FROM one %s", where), "DeleteItem", "Delete",
            T("`Key`:{%s},`ConditionExpression`:`attribute_not_exists(pk) OR (%s)`", key,
              test.plain)};
    return (struct write){T("UPDATE one %s %s", change.statement, where), "UpdateItem", "Update",
                          T("`Key`:{%s},`UpdateExpression`:`%s`,`ConditionExpression`:"
                            "`attribute_exists(pk) AND (%s)`",
                            key, change.plain, test.plain)};
}

/* ---- Answers ---- */

static json_t *answer_of(struct op *op)
{
    finish(&f, 0, op);
    return json_loads(region_answer(op), 0, NULL);
}

static const char *shown(json_t *json)
{
    struct buf text = {0};
    if (json)
        show_json(&text, json);
    return keep_text(&f, &text);
}

static void expect_equal(const char *statement, const char *one, const char *two)
{
    if (strcmp(one, two) != 0)
        fail_msg("%s\n  statement %s\n  plain     %s", statement, one, two);
}

static void expect_same(const char *statement, json_t *one, json_t *two, const char *member)
{
    expect_equal(statement, shown(json_object_get(one, member)),
                 shown(json_object_get(two, member)));
}

/* The units without the table's name. */
static const char *units_of(json_t *answer)
{
    const char *units = strstr(shown(json_object_get(answer, "ConsumedCapacity")), "CapacityUnits");
    return units ? units : "";
}

static void compare_write(void)
{
    static const struct pair returns[] = {{"ALL OLD", "ALL_OLD"},
                                          {"ALL NEW", "ALL_NEW"},
                                          {"MODIFIED OLD", "UPDATED_OLD"},
                                          {"MODIFIED NEW", "UPDATED_NEW"}};
    begin_request();
    struct write write = draw_write(below(ITEMS));
    if (strcmp(write.action, "Put") != 0) {
        struct pair returning = returns[strcmp(write.action, "Update") == 0 ? below(4) : 0];
        write.statement = T("%s RETURNING %s *", write.statement, returning.statement);
        write.members = T("%s,`ReturnValues`:`%s`", write.members, returning.plain);
    }
    struct op *statement = parse_statements(&f, 0, with_parameters(write.statement), UNITS);
    struct op *plain =
        parse_request(&f, 0, write.operation, plain_body(T("%s," UNITS, write.members)));
    assert_false(statement->answered || plain->answered);
    json_t *one = answer_of(statement), *two = answer_of(plain);
    assert_int_equal(statement->result.error, plain->result.error);
    seen.failed_conditions += plain->result.error == API_CONDITION_FAILED;
    expect_equal(write.statement, shown(json_array_get(json_object_get(one, "Items"), 0)),
                 shown(json_object_get(two, "Attributes")));
    expect_equal(write.statement, units_of(one), units_of(two));
    json_decref(one);
    json_decref(two);
}

/* Two writes of different items, in a transaction or in a batch. */
static void compare_writes(bool transaction)
{
    uint32_t first = below(ITEMS);
    const char *statements = transaction ? "TRANSACTION " : "BATCH ", *items = "";
    enum api_error errors[2] = {API_OK, API_OK};
    for (uint32_t i = 0; i < 2; i++) {
        begin_request();
        struct write write = draw_write((first + i) % ITEMS);
        statements = T("%s%s%s", statements, i > 0 ? " | " : "", with_parameters(write.statement));
        items = listed(items, T("{`%s`:%s}", write.action, plain_body(write.members)));
        if (!transaction)
            errors[i] =
                fixture_do(&f, 0, parse_request(&f, 0, write.operation, plain_body(write.members)));
    }
    struct op *one = parse_statements(&f, 0, statements, UNITS);
    json_t *answer = answer_of(one);
    if (transaction) {
        struct op *two = parse_request(&f, 0, "TransactWriteItems",
                                       T("{`TransactItems`:[%s]," UNITS "}", items));
        json_t *plain = answer_of(two);
        expect_equal(statements, units_of(answer), units_of(plain));
        json_decref(plain);
        for (uint32_t i = 0; i < 2; i++)
            errors[i] = two->transaction->actions[i].op.result.error;
    }
    for (uint32_t i = 0; i < 2; i++) {
        const struct op *part =
            transaction ? &one->transaction->actions[i].op : one->statement->parts[i].op;
        assert_int_equal(part->result.error, errors[i]);
    }
    json_decref(answer);
}

/* Page by page, a SELECT of one partition equals a Query. */
static void compare_query(void)
{
    static const char *const signs[] = {"<", "<=", ">", ">="};
    begin_request();
    bool global = below(3) == 0, descending = below(2);
    const char *hash = global ? "g" : "pk", *sort = global ? "h" : "sk", *sign = signs[below(4)];
    struct pair key = global ? value("'G'", "{`S`:`G`}") : partition(below(PARTITIONS));
    uint32_t edge = below(SORT_KEYS);
    struct pair bound = number(edge), filter = condition(1, 1);
    const char *statement =
        with_parameters(T("SELECT * FROM one%s WHERE %s = %s AND %s %s %s AND (%s) ORDER BY %s %s",
                          global ? ".\"by-g\"" : "", hash, key.statement, sort, sign,
                          bound.statement, filter.statement, sort, descending ? "DESC" : "ASC"));
    const char *query =
        T("%s`KeyConditionExpression`:`%s = %s AND %s %s %s`,`FilterExpression`:`%s`,"
          "`ScanIndexForward`:%s",
          global ? "`IndexName`:`by-g`," : "", hash, key.plain, sort, sign, bound.plain,
          filter.plain, descending ? "false" : "true");
    const char *common = T(UNITS ",`Limit`:%u", 1 + below(4)), *token = "", *start = "";
    for (bool more = true; more; seen.later_pages += more) {
        json_t *one = answer_of(parse_statements(&f, 0, statement, T("%s%s", common, token)));
        json_t *two = answer_of(
            parse_request(&f, 0, "Query", plain_body(T("%s,%s%s", query, common, start))));
        assert_non_null(json_object_get(two, "Items"));
        expect_same(statement, one, two, "Items");
        /* Unlike a Query, a SELECT has no further page behind the bound of its range. */
        json_t *sk = json_object_get(json_object_get(two, "LastEvaluatedKey"), "sk");
        if (!global && sk && shown(sk)[0] == '0' + (int)edge &&
            strcmp(sign, descending ? ">=" : "<=") == 0)
            json_object_del(two, "LastEvaluatedKey");
        expect_same(statement, one, two, "LastEvaluatedKey");
        expect_equal(statement, units_of(one), units_of(two));
        char *last = json_dumps(json_object_get(two, "LastEvaluatedKey"), 0);
        more = last != NULL;
        if (more) {
            start = T(",`ExclusiveStartKey`:%s", last);
            token = T(",`NextToken`:`%s`", json_string_value(json_object_get(one, "NextToken")));
        }
        free(last);
        json_decref(one);
        json_decref(two);
    }
}

/* Files the page's items by their keys. No item may come twice. */
static void file_items(json_t *answer, const char *by_key[ITEMS])
{
    size_t i;
    json_t *item;
    json_array_foreach(json_object_get(answer, "Items"), i, item)
    {
        int pk = shown(json_object_get(item, "pk"))[2] - '0';
        int place = pk * SORT_KEYS + shown(json_object_get(item, "sk"))[0] - '0';
        assert_null(by_key[place]);
        by_key[place] = shown(item);
    }
}

/* However a SELECT is split into ranges and pages, it finds what a Scan with that filter finds. */
static void compare_select(void)
{
    begin_request();
    struct pair where = below(4) ? comparison("pk") : condition(2, WITH_KEY),
                rest = condition(2, WITH_KEY);
    const char *statement = with_parameters(
        T("SELECT * FROM one WHERE (%s) AND (%s)", where.statement, rest.statement));
    const char *selected[ITEMS] = {0}, *scanned[ITEMS] = {0};
    const char *limit = T("`Limit`:%u", 1 + below(6));
    for (const char *token = ""; token; seen.later_pages += token != NULL) {
        json_t *page = answer_of(parse_statements(&f, 0, statement, T("%s%s", limit, token)));
        const char *refusal = shown(json_object_get(page, "message"));
        const char *next = json_string_value(json_object_get(page, "NextToken"));
        token = next ? T(",`NextToken`:`%s`", next) : NULL;
        file_items(page, selected);
        json_decref(page);
        if (*refusal) {
            assert_true(matches(statement, refusal, "~Overlapping conditions"));
            seen.overlaps++;
            return;
        }
    }
    const char *filter = T("`FilterExpression`:`(%s) AND (%s)`", where.plain, rest.plain);
    json_t *all = answer_of(parse_request(&f, 0, "Scan", plain_body(filter)));
    assert_non_null(json_object_get(all, "Items"));
    file_items(all, scanned);
    json_decref(all);
    for (uint32_t i = 0; i < ITEMS; i++) {
        expect_equal(statement, selected[i] ? selected[i] : "", scanned[i] ? scanned[i] : "");
        seen.items += scanned[i] != NULL;
    }
}

static void play(uint64_t seed)
{
    rng_init(&rng, seed);
    fixture_init(&f, 1);
    create_ranged(&f, "one");
    create_ranged(&f, "two");
    for (uint32_t step = 1; step <= STEPS; step++) {
        uint32_t form = below(10);
        if (form < 3)
            compare_write();
        else if (form < 5)
            compare_writes(form == 3);
        else if (form < 6)
            compare_query();
        else
            compare_select();
        if (step % 25 == 0)
            expect_equal(T("seed %llu, step %u", (unsigned long long)seed, step),
                         call(&f, "Scan", "{`TableName`:`one`}"),
                         call(&f, "Scan", "{`TableName`:`two`}"));
    }
    fixture_deinit(&f);
}

static void statements_equal_their_plain_requests(void **state)
{
    (void)state;
    const char *asked = getenv("TIDEMARK_PARTIQL_SEEDS");
    uint64_t seeds = asked ? strtoull(asked, NULL, 10) : SEEDS;
    for (uint64_t seed = 1; seed <= seeds; seed++)
        play(seed);
    print_message("%llu pairs: %llu failed conditions, %llu selected items, %llu later pages, %llu "
                  "refused overlaps\n",
                  (unsigned long long)seen.pairs, (unsigned long long)seen.failed_conditions,
                  (unsigned long long)seen.items, (unsigned long long)seen.later_pages,
                  (unsigned long long)seen.overlaps);
    assert_true(seen.failed_conditions > 0 && seen.items > 0 && seen.later_pages > 0);
    assert_true(seen.overlaps < seen.pairs / 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(statements_equal_their_plain_requests)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
