/* SPDX-License-Identifier: Apache-2.0 */
/* Tables of access patterns: how they are read, and what serves each row. */

#include "tests/lib/access/verdicts.h"

static void test_a_strong_table_takes_no_transaction(void **state)
{
    (void)state;
    static const char keys[] =
        "[{\"table\":\"seats\",\"strong\":true,\"partition\":[\"seat\"],\"sort\":[]},"
        "{\"table\":\"carts\",\"strong\":false,\"partition\":[\"cart\"],\"sort\":[]}]";
    struct buf said cleanup(buf_deinit) = {0};
    struct bytes rows = bytes_literal("|Pattern|Key condition|Served by|\n|-|-|-|\n"
                                      "|a|seat = :s|TransactWriteItems|\n"
                                      "|b|seat = :s|BatchWriteItem|\n"
                                      "|c|cart = :c|TransactWriteItems|\n");
    assert_string_equal(verdicts(rows, keys, &said), "nothing! key key");
}

static void test_the_column_index_may_name_the_table(void **state)
{
    (void)state;
    struct buf said cleanup(buf_deinit) = {0};
    struct bytes rows = bytes_literal("|Pattern|Operation|Index|Key condition|\n|-|-|-|-|\n"
                                      "|a|Query|shop|customer = :c|\n|b|Query|shop|status = :s|\n");
    assert_string_equal(verdicts(rows, shop, &said), "key nothing!");
}

static void test_sk_may_be_the_table_s_key_beside_an_index(void **state)
{
    (void)state;
    static const char keys[] =
        "[{\"table\":\"t\",\"partition\":[\"pk\"],\"sort\":[\"sk\"]},"
        "{\"table\":\"t\",\"index\":\"g\",\"partition\":[\"m\"],\"sort\":[\"n\"]},"
        "{\"table\":\"t\",\"index\":\"i\",\"type\":\"local\","
        "\"partition\":[\"pk\"],\"sort\":[\"n\"]}]";
    struct buf said cleanup(buf_deinit) = {0};
    struct bytes rows = bytes_literal("|Pattern|Index|Key|\n|-|-|-|\n"
                                      "|a|LSI|pk = a, sk = b|\n|b|LSI|pk = a, n = b|\n"
                                      "|c|GSI|m = a, sk = b|\n|d|GSI|pk = a, sk = b|\n");
    assert_string_equal(verdicts(rows, keys, &said), "unknown key unknown key");
}

static void test_what_serves_a_row(void **state)
{
    (void)state;
    static const struct {
        const char *condition, *served_by, *alone, *with_keys;
    } cases[] = {
        {"customer = :c", "Query", "key", "key"},
        {"customer = :c AND placed BETWEEN :a AND :b", "Table", "key", "key"},
        {"`#customer = :c and begins_with(placed, :p)`", "Query on shop", "key", "key"},
        {"PK=USER#<user id>, SK begins with ORDER#", "base table", "key", "key"},
        {"PK: SCAN#{id}<br>SK: FILTER#1", "GetItem", "key", "key"},
        {"customer, placed", "PutItem", "key", "key"},
        {"status = 'NEW' AND due < now (desc), Limit=10", "GSI by-status", "key", "key"},
        {"customer = x AND placed >= a AND placed <= b", "Query", "nothing!", "nothing!"},
        {"status = :s", "Query, no scan", "key", "key"},
        {"status = :s", "~~Scan~~ Query with ScanIndexForward", "key", "key"},
        {"a = 1 AND b = 2 AND c = 3 AND d > 4", "Query index wide", "key", "key"},
        {"-", "GetItem", "key", "key"},
        {"", "DynamoDB Streams", "other", "other"},
        {"-", "Scan", "scan!", "scan!"},
        {"status = :s", "**full table scan** + filter", "scan!", "scan!"},
        {"none (Scan)", "Table", "scan!", "scan!"},
        {"customer = :c", "Query + FilterExpression", "filter!", "filter!"},
        {"customer = :c; filter: total > 5", "Query", "filter!", "filter!"},
        {"customer = :c AND contains(note, :x)", "Query", "filter!", "filter!"},
        {"customer = :c AND total > :t", "Query", "key", "filter!"},
        {"a = 1 AND b = 2 AND d = 4", "wide", "key", "nothing!"},
        {"customer = :c", "", "nothing!", "nothing!"},
        {"customer = :c", "TBD", "nothing!", "nothing!"},
        {"\xe2\x80\x94", "Query", "nothing!", "nothing!"},
        {"begins_with(customer, :c)", "Query", "nothing!", "nothing!"},
        {"customer = :a OR customer = :b", "Query", "nothing!", "nothing!"},
        {"email = :e", "Query", "key", "nothing!"},
        {"status = :s", "Query on the table", "key", "nothing!"},
        {"status = :s", "GSI2", "key", "nothing!"},
        {"a = 1", "wide", "key", "nothing!"},
        {"customer = :c", "GetItem shop", "key", "nothing!"},
        {"status = :s AND due = :d", "GetItem on by-status", "key", "nothing!"},
        {"id = :i", "Query shop", "key", "nothing!"},
        {"customer = Town;Street;<n>, placed > 1", "Query", "key", "key"},
        {"customer=a;total>5", "Query", "key", "filter!"},
        {"customer=a;contains(note, b)", "Query", "filter!", "filter!"},
        {"customer = :c AND limit = :l", "Query", "key", "filter!"},
        {"customer = :c, Limit = :n, Select = COUNT", "Query", "key", "key"},
        {"USER#id", "Query", "unknown", "unknown"},
        {"whatever the user has typed", "Query", "unknown", "unknown"},
    };
    struct buf text cleanup(buf_deinit) = {0}, said cleanup(buf_deinit) = {0};
    for (size_t i = 0; i < 2 * array_len(cases); i++) {
        buf_reset(&text);
        buf_printf(&text, "| Pattern | Key condition | Served by |\n|-|-|-|\n| scan it | %s | %s |",
                   cases[i / 2].condition, cases[i / 2].served_by);
        const char *got = verdicts(buf_view(&text), i % 2 ? shop : NULL, &said);
        if (strcmp(got, i % 2 ? cases[i / 2].with_keys : cases[i / 2].alone) != 0)
            fail_msg("%s | %s: %s %s keys", cases[i / 2].condition, cases[i / 2].served_by, got,
                     i % 2 ? "with" : "without");
    }
}

/* The cells Served by, Key condition, Filter and Items kept; then the verdict's beginning. */
static const char *const reasons[][2] = {
    {"Query | PK IN (:a, :b)", "nothing A key condition cannot test PK with IN"},
    {"Table | PK IN (:a, :b)", "unknown Only PartiQL and batches"},
    {"Query (PartiQL) | PK IN [?, ?] AND SK > ? AND SK < ?", "key"},
    {"BatchGetItem | id IN (:a, :b)", "key"},
    {"GetItem | id IN (:a, :b)", "nothing"},
    {"GetItem | id = 1 AND price > 2", "nothing products: GetItem takes only"},
    {"GetItem | PK = CUST#1", "nothing shop: One item needs the sort key SK"},
    {"PutItem | attribute_not_exists(id), id = 1", "key"},
    {"TransactGetItems | PK = a, SK = b; id = c", "key"},
    {"Query | PK = :a AND SK > :b AND SK < :c", "nothing A key condition can test SK only once"},
    {"ExecuteStatement | SELECT * FROM shop WHERE total > 5", "scan"},
    {"ExecuteStatement | SELECT a, b FROM \"shop\".\"GSI1\" WHERE GSI1PK = ?", "key"},
    {"ExecuteStatement | SELECT * FROM shop WHERE GSI1PK = ?", "scan"},
    {"Query euc | kind = :c", "nothing Only SearchVectors can read the vector index euc."},
    {"SearchVectors GSI1 | -", "nothing The index GSI1 is no vector index."},
    {"SearchVectors shop | -", "nothing There is no vector index."},
    {"SearchVectors euc | price < :p", "nothing products, index euc: A search must test"},
    {"SearchVectors euc | kind = :c AND price < :p", "other"},
    {"SearchVectors euc | kind = :c | colour = :d", "nothing products, index euc: The Search"},
    {"ByStatsu | status = OPEN", "nothing There is no table or index ByStatsu."},
    {"Query on ByStatsu | status = OPEN", "nothing There is no table or index ByStatsu."},
    {"Query via OrderService | status = OPEN", "unknown No operation, table or index is named"},
    {"Query ByStatus | #s = :s", "unknown The alias #s "},
    {"Query ByStatus | #s = :s | total | 9 of 10", "unknown The alias #s "},
    {"Query ByStatus | #status = :s", "key"},
    {"Query GSI1 | PK = :p", "key"},
    {"Query GSI 1 | GSI1PK = :p", "key"},
    {"Query GSI 2 | PK = :p", "nothing There is no index GSI2."},
    {"Query GSI1, GSI9 | PK = :p", "unknown No operation, table or index is named GSI9;"},
    {"Query GSI 1 or GSI 9 | PK = :p", "unknown No operation, table or index is named GSI9;"},
    {"Fetch from the table | PK = :p", "unknown No operation, table or index is named Fetch;"},
    {"Query | PK = :p AND !begins_with(SK, :s)", "unknown The key condition is not understood at"},
    {"Query | PK = :p AND \xe2\x88\xa8 SK = :s", "unknown The key condition is not"},
    {"Query | PK = :p AND begins_with(SK, :s) = false", "unknown The key condition is not"},
    {"Query | PK = :p AND begins_with(:s, SK)", "unknown The key condition is not"},
    {"Query | PK = :p AND begins_with(SK)", "unknown The key condition is not"},
    {"Query | PK = :p AND SK BETWEEN :a", "unknown The key condition is not"},
    {"Query | KeyConditionExpression = {PK = :p} \xe2\x80\x94 newest first", "key"},
    {"Query | PK = :p | None, sorted by date", "key"},
    {"Query | PK = :p | no filter needed", "key"},
    {"Query | PK = :p | none of status = gone", "filter"},
    {"ScanCommand | PK = :p", "scan"},
    {"paginateScan | PK = :p", "scan"},
    {"GetItemAsync | PK = :p", "nothing shop: One item needs the sort key SK"},
    {"Query, Scan Index Forward = false | PK = :p", "key"},
    {"Query (reverse scan) | PK = :p", "unknown The row names both"},
    {"Query, newest first | PK = :p (newest first), Limit 5", "key"},
    {"PutItem | PK = :p AND SK = :s | attribute_not_exists(PK)", "key"},
    {"Query | PK = :p ORDER BY price", "unknown The key condition is not understood at ORDER;"},
    {"Query | Key('PK').eq(x) & Key('SK').eq(y)", "unknown The key condition is not"},
    {"Query | PK = :p AND SK.startsWith(x)", "unknown The key condition is not"},
    {"PartiQL | DELETE FROM shop WHERE PK = ?", "unknown The key condition is not"},
    {"PartiQL | SELECT * FROM shop WHERE PK = ? LIMIT 5", "unknown The key condition is not"},
    {"PartiQL | SELECT COUNT(*) FROM shop WHERE PK = ?", "unknown The key condition is not"},
    {"Query GSI1, ByStatus | status = :s", "unknown The row also names GSI1,"},
    {"Query GSI1, ByStatus | PK = :p", "key"},
    {"Query GSI1 on GSI1PK | GSI1PK = :p", "key"},
    {"Query products, shop | id = 1", "unknown The row also names shop,"},
    {"Query LSI | PK = :p, ConsistentRead = true", "key"},
    {"Query products, LSI | id = 1", "nothing There is no local secondary index."},
    {"Query GSI ByDay | PK = :p", "nothing The index ByDay is local, not global."},
    {"Query | PK = ? | total | 0 of 8", "filter Too few items were read"},
    {"Query | PK = ? | total | 1 of 10", "filter The filter keeps enough"},
    {"Table | PK = CUST#<id> AND contains(SK, \"2024\")", "nothing shop: The key cannot test SK"},
    {"Table | GSI1PK = x", "nothing shop, index GSI1: The key GSI1PK belongs to this index"},
    {"Table | email = x", "nothing The condition tests the partition key of no table"},
};

static void test_reasons(void **state)
{
    (void)state;
    static const char tables[] =
        "[{\"table\":\"products\",\"partition\":[\"id\"]},"
        "{\"table\":\"products\",\"index\":\"euc\",\"partition\":[\"kind\"],"
        "\"filters\":[\"price\"],\"numbers\":[\"price\"]},"
        "{\"table\":\"shop\",\"partition\":[\"PK\"],\"sort\":[\"SK\"]},"
        "{\"table\":\"shop\",\"index\":\"GSI1\",\"partition\":[\"GSI1PK\"]},"
        "{\"table\":\"shop\",\"index\":\"ByDay\",\"type\":\"local\",\"partition\":[\"PK\"],"
        "\"sort\":[\"day\"]},"
        "{\"table\":\"shop\",\"index\":\"ByStatus\",\"partition\":[\"status\"]}]";
    json_t *targets cleanup(json_release) = json_loads(tables, 0, NULL);
    int wrong = 0;
    for (size_t i = 0; i < array_len(reasons); i++) {
        struct access_patterns patterns cleanup(patterns_deinit) = {0};
        struct buf text cleanup(buf_deinit) = {0}, said cleanup(buf_deinit) = {0};
        buf_printf(&text, "|Served by|Key condition|Filter|Items kept|\n|-|-|-|-|\n|%s|",
                   reasons[i][0]);
        assert_true(patterns_read("f", buf_view(&text), &patterns, &said));
        json_t *verdict cleanup(json_release) = verdict_of_patterns(&patterns, targets);
        const json_t *row = json_array_get(json_object_get(verdict, "patterns"), 0);
        const char *reason = json_string_value(json_object_get(row, "reason"));
        buf_printf(&said, "%s %s", json_string_value(json_object_get(row, "served_by")),
                   reason ? reason : "");
        if (!bytes_starts_with(buf_view(&said), bytes_text(reasons[i][1]))) {
            print_error("%s: %.*s\n", reasons[i][0], (int)said.len, (const char *)said.at);
            wrong++;
        }
    }
    assert_int_equal(wrong, 0);
}

static const char *const rows_by_key[][2] = {
    {"Base table | Query | PK=<owner> | SK begins_with \u201cdog#\u201d", "key"},
    {"Base table | GetItem | Owner:17 | DOG#<id>#TAG<tag>", "key"},
    {"Base table | GetItem | PK=owner | SK=\"dog\" + name", "key"},
    {"Base table | Query | OWNER<id> | between(a, b)", "key"},
    {"Base table | Query | PK=owner | \u2014 (all)", "key"},
    {"Base table | Query | email=address", "nothing!"},
    {"Base table | Query | SK=dog", "nothing!"},
    {"Base table | Query | begins_with(PK, a)", "nothing!"},
    {"Base table | Query | PK=owner | age > 3", "filter!"},
    {"Base table | Query | PK=owner | begins_with(name, a)", "filter!"},
    {"GSI-1 | Query | vet=name | Ward#Day begins_with \"a#\"", "key"},
    {"GSI-1 | Query | vet=name | begins_with(Ward#Day, a)", "key"},
    {"inverse | Query | <dog> | begins_with(owner)", "key"},
    {"inverse | Query | SK=<dog> | <owner>", "key"},
    {"Base table | Query | PK=owner | | filter-expression:<br>\"age = :a\"", "filter!"},
    {"Base table | Query | PK=owner | | age > 3", "filter!"},
    {"Base table | Query | PK=owner | | Limit 10 & ScanIndexForward = false", "key"},
    {"Base table | Query | PK=owner | | No filter, newest first", "key"},
    {"Base table | Query | PK=owner | | \u2014 (from the cache)", "key"},
    {"Base table | Query | PK=owner | | only puppies", "unknown"},
    {"GSI | GetItem | a | b", "nothing!"},
    {"Primary index | GetItem | a | b", "key"},
    {"GSI | Query | vet=a", "key"},
    {"LSI | Query | a", "nothing!"},
    {"LSI inverse | Query | a", "nothing!"},
    {"GSI | Query | vet=a | | ConsistentRead=true", "nothing!"},
    {"inverse | Query | a | | strongly consistent", "nothing!"},
    {"inverse | Query | a | | ConsistentRead=false", "key"},
    {"inverse | Query | a | | eventually consistent read", "key"},
    {"Base table | Query | a | | ConsistentRead=true", "key"},
    {"Base table | Query | a | not begins_with X", "nothing!"},
    {"Base table | Query | a | SK not between a and b", "nothing!"},
    {"Base table | Query | a | does not start with X", "nothing!"},
    {"Base table | Query | a | | limit >= :amount", "filter!"},
    {"Base table | Query | a | | limit = :amount", "unknown"},
    {"Base table | Query | a | | desc = :text", "filter!"},
    {"Base table | Query | a | | order = :desc", "filter!"},
    {"Base table | Query | a | | Limit <= 10", "unknown"},
    {"Base table | Query | a | | Limit <n>", "key"},
    {"Base table | Query | a | | Scan index forward: false, Page size = 20", "key"},
    {"Base table | Query | a | | Without a filter", "key"},
    {"Base table | Query | a | | page = 20", "filter!"},
    {"Base table | Query | a | Any", "key"},
    {"Base table | GetItem | a | Any", "nothing!"},
    {"Base table | Query | All values", "nothing!"},
    {"Base table | Query | ALL", "key"},
    {"Base table | Query | PK LIKE 'c%'", "unknown"},
    {"Base table | Query | a | %c", "unknown"},
    {"Base table | Query | a | after <date>", "unknown"},
    {"Base table | GetItem | a | SK is not null", "unknown"},
    {"Base table | GetItem | POST#<id> | LIKE", "key"},
    {"Base table | Query | OPEN or CLOSED", "nothing!"},
    {"Base table | Query | <cat or dog> | \"this is it\"", "key"},
    {"Base table | Query | a | SK > :from AND < :to", "unknown"},
    {"Base table | Query | a | between <from> and <to>", "key"},
    {"Base table | Query | a | SK begins_with A# and ends with X", "unknown"},
    {"Base table | GetItem | PK=a | SK=N/A", "unknown"},
    {"Base table | Query | PK = any", "unknown"},
    {"Base table | Query | PK=IN PROGRESS", "key"},
    {"GSI-1 | GetItem | a | b", "nothing!"},
    {"Base table | Query | a | SK = ORDER#*#2024", "unknown"},
    {"Base table | GetItem | IN#<id> | META", "key"},
    {"GSI-1 | DeleteItem | a | b", "unknown"},
    {"Base table | Query | a | | Select=COUNT, PageSize=20, Order = DESC", "key"},
    {"Base table | Query | a | | Select: ALL_ATTRIBUTES", "key"},
    {"Base table | Query | a | | OrderBy = price", "unknown"},
    {"Base table | Query | a | | FilterExpression: none", "key"},
    {"Base table | Query, filter: none | a", "key"},
    {"Base table | Query | a | | Filter: none; age > 3", "filter!"},
    {"Base table | Query | a | | Filter: no puppies", "filter!"},
    {"Base table | DeleteItem | PK=owner | SK=dog | keeper=<user>", "key"},
};

static void test_a_column_for_each_key(void **state)
{
    (void)state;
    static const char keys[] =
        "[{\"table\":\"dogs\",\"partition\":[\"PK\"],\"sort\":[\"SK\"]},"
        "{\"table\":\"dogs\",\"index\":\"inverse\",\"partition\":[\"SK\"],\"sort\":[\"PK\"]},"
        "{\"table\":\"dogs\",\"index\":\"GSI-1\",\"partition\":[\"vet\"],\"sort\":[\"Ward#Day\"]}]";
    struct buf text cleanup(buf_deinit) = {0}, said cleanup(buf_deinit) = {0};
    for (size_t i = 0; i < array_len(rows_by_key); i++) {
        buf_reset(&text);
        buf_printf(&text,
                   "| Base table/GSI/LSI | Operation | Partition key value | Sort key value | "
                   "Other conditions/filters |\n|-|-|-|-|-|\n| %s |",
                   rows_by_key[i][0]);
        if (strcmp(verdicts(buf_view(&text), keys, &said), rows_by_key[i][1]) != 0)
            fail_msg("%s: %s", rows_by_key[i][0], (const char *)said.at);
    }
    struct bytes filters = bytes_literal("|Pattern|Key|Filter|\n|-|-|-|\n|a|PK = 1|- (backwards)|\n"
                                         "|b|PK = 1|(age > 3)|\n|c|PK = 1|size(name) > 3|\n"
                                         "|d|PK = 1|No filter|\n|e|PK = 1 where dog is old||");
    assert_string_equal(verdicts(filters, keys, &said), "key filter! filter! key unknown");
    filters = bytes_literal("|Pattern|Operation|Key|Filter|Items kept|\n|-|-|-|-|-|\n"
                            "|a|Query the table|PK = 1|contains(SK, :b)|30 of 40|\n"
                            "|b|Query GSI-1|vet = 1|contains(SK, :b)|30 of 40|");
    assert_string_equal(verdicts(filters, keys, &said), "nothing! filter");
    struct bytes plain = bytes_literal(
        "|Operation|Partition key value|Sort key condition|\n|-|-|-|\n|GetItem|a|PROFILE|");
    assert_string_equal(verdicts(plain, keys, &said), "key");
}

static void test_a_row_meets_few_of_many_tables(void **state)
{
    (void)state;
    enum { TABLES = 1000 };
    json_t *targets cleanup(json_release) = json_array();
    for (int i = 0; i < TABLES; i++) {
        json_array_append_new(targets,
                              json_pack("{s:o, s:[s], s:[o]}", "table", json_sprintf("t%d", i),
                                        "partition", "id", "sort", json_sprintf("s%d", i)));
        json_array_append_new(targets,
                              json_pack("{s:o, s:s, s:[o]}", "table", json_sprintf("t%d", i),
                                        "index", "GSI1", "partition", json_sprintf("g%d", i)));
    }
    struct catalog catalog cleanup(catalog_deinit) = catalog_make(targets);
    struct claim claim = {
        .index = "gsi1",
        .condition = {.terms = {{.name = "id"}, {.name = "s700"}, {.name = "g800"}}, .count = 3}};
    json_t *selected cleanup(json_release) = catalog_select(&catalog, &claim);
    assert_int_equal(json_array_size(selected), 6);

    struct buf keys cleanup(buf_deinit) = {0}, said cleanup(buf_deinit) = {0};
    json_append(targets, &keys);
    buf_append_u8(&keys, 0);
    struct bytes rows =
        bytes_literal("|Key|Served by|\n|-|-|\n|id = 1, s700 = 2|GetItem|\n"
                      "|g800 = 1|GSI1|\n|g800 = 1|Query T799|\n|id = 1, x = 2|Query|");
    assert_string_equal(verdicts(rows, (const char *)keys.at, &said), "key key nothing! filter!");

    bool near;
    catalog.spellings = CATALOG_SPELLINGS_MAX - 2 * TABLES;
    assert_true(catalog_is_near(&catalog, "OrderService", &near) && !near);
    assert_true(catalog_is_near(&catalog, "OrderService", &near));
    assert_false(catalog_is_near(&catalog, "UserService", &near));
}

static void test_forms_of_files(void **state)
{
    (void)state;
#define HEAD "| Pattern | Key condition | Served by |\n|---|---|---|\n"
    static const char *const cases[][2] = {
        {"# T\r\n\r\n**Access Pattern** | Table/GSI/LSI | Key Conditions (PK, SK)\r\n:-|:-:|-:\r\n"
         "a | Table | id = 1\r\nb | Scan | -\r\n\r\nProse with a | in it.",
         "key scan!"},
        {"| # | Use case | Operation | Index | PK | SK | Filter |\n|-|-|-|-|-|-|-|\n"
         "| 1 | a | Query | by-status | <status> | begins_with(2026) | n/a |\n"
         "| 2 | b | Query | - | USER#1 | | total > 5 |\n| 3 | c | Query | | > 5 | | |",
         "key filter! nothing!"},
        {HEAD "| **Orders** | | |\n| | | |\n| a | id = `x|y` | Query |\n\n| b | - | Scan |",
         "key scan!"},
        {HEAD "| a | id = 1 |\n\n| Index | Partition key |\n|-|-|\n| scan | x |\n\n> " HEAD
              "> | b | | Scan |\n```\n| c | | Scan |\n```",
         "nothing! scan!"},
        {"| Pattern | Key condition | Served by |\n| a\xff | id = 1 | Query |", "key"},
        {"| Pattern | Key condition | Zugriff |\n|-|-|-|\n| a | id = 1 | Scan |", "scan!"},
        {"| Pattern | Served by | Filter | Items kept |\n|-|-|-|-|\n| a | Query | x | 10 of 100 |\n"
         "| b | Query | x | 9 of 100 |\n| c | Query | x | 40 % |\n| d | Query | x | 0 of 9 |",
         "filter filter! filter filter"},
        {"[{\"name\":\"a\",\"keyCondition\":\"id = 1\",\"servedBy\":\"Query\",\"filter\":null},"
         "{\"name\":\"b\",\"keyCondition\":\"id = 1\"}]",
         "key nothing!"},
        {"{\"v\":1,\"design\":{\"accessPatterns\":[{\"pattern\":\"a\",\"served_by\":"
         "{\"operation\":\"Scan\",\"filter\":false}}]}}",
         "scan!"},
        {"\033[32m" HEAD "| a | x | Scan |", "f:1: the row begins with a terminal's colour code"},
        {HEAD "| a | x | y | Scan |", "f:3: the row has more cells"},
        {"[{\"pattern\":\"a\",\"operation\":\"Query\"}, 7]", "f: pattern 2: expected an object"},
        {"[{\"pattern\":\n\"a\",}]", "f:2: not JSON"},
        {"```csv\npattern,served by\na,Scan\n```", "scan!"},
        {"Orders;;\r\n\r\nPattern;Key (PK, SK);Served by;\r\n;;\r\n"
         "\"a;\r\nb\";\"id = \"\"x;y\"\"\";Query;\r\nc;email = 1;Query",
         "key nothing!"},
        {"Pattern\tPK\tOperation\ra, b\tid=\"x\"\tGetItem\rPattern\tOperation\tPK\rc\tScan",
         "key scan!"},
        {"pattern,served by\r\n\"a\r\n\",Query\r\nb,c,Scan", "f:4: the row has more cells"},
        {"pattern,served by\n\"a,Query\nb,Scan", "f:2: a double quote is not closed"},
        {"pattern\tserved by\na\tScan\n\n## Goals\n\nSpeed\nb\tScan\nc", "scan! scan! nothing!"},
        {"name,age\na,7\n", "f: no access patterns were found"},
        {"", "f: no access patterns were found"},
    };
    struct buf said cleanup(buf_deinit) = {0}, text cleanup(buf_deinit) = {0};
    for (size_t i = 0; i < array_len(cases); i++) {
        const char *got = verdicts(bytes_text(cases[i][0]), shop, &said);
        if (got[0] == 'f' && got[1] == ':' ? strncmp(got, cases[i][1], strlen(cases[i][1])) != 0
                                           : strcmp(got, cases[i][1]) != 0)
            fail_msg("%s\ngave %s", cases[i][0], got);
    }
    buf_append_text(&text, HEAD);
    for (int i = 0; i <= PATTERNS_MAX; i++)
        buf_append_text(&text, "|a|\n");
    assert_non_null(strstr(verdicts(buf_view(&text), NULL, &said), "more than 10,000 patterns"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_column_index_may_name_the_table),
        cmocka_unit_test(test_sk_may_be_the_table_s_key_beside_an_index),
        cmocka_unit_test(test_what_serves_a_row),
        cmocka_unit_test(test_reasons),
        cmocka_unit_test(test_a_column_for_each_key),
        cmocka_unit_test(test_a_row_meets_few_of_many_tables),
        cmocka_unit_test(test_forms_of_files),
        cmocka_unit_test(test_a_strong_table_takes_no_transaction),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
