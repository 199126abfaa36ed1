/* SPDX-License-Identifier: Apache-2.0 */
/* The headings and cells that teams write: each is read rightly, or its row is unknown. */

#include "tests/lib/access/verdicts.h"

static void test_further_names_of_columns(void **state)
{
    (void)state;
    struct buf said cleanup(buf_deinit) = {0};
    struct bytes rows = bytes_literal(
        "|Pattern|Secondary index|Key condition|Post-filter|Consistency|\n|-|-|-|-|-|\n"
        "|a|by-status|status = :s||Eventual|\n|b|by-status|status = :s||Strong|\n"
        "|c|by-status|status = :s|total > 5||\n|d|GSI7|status = :s|||\n"
        "|e|by-status|status = :s||\u2705|\n|f|by-status|status = :s||latest|\n|g|by-status|status "
        "= [a, b]|||\n");
    assert_string_equal(verdicts(rows, shop, &said),
                        "key nothing! filter! nothing! nothing! unknown unknown");
    rows = bytes_literal(
        "|Pattern|Index|PK|SK|\n|-|-|-|-|\n|a|by-status|OPEN|none|\n|b|by-status|NONE||\n"
        "|c|by-status|all states||\n|d|by-status|NEW|not today|\n"
        "|e|by-status|prefix(A#)||\n|f|by-status|NEW|A# (suffix)|\n|g|by-status|<user id> (newest "
        "first)||\n");
    assert_string_equal(verdicts(rows, shop, &said),
                        "key unknown unknown unknown unknown unknown key");
}

/* The headings, a row, and its verdict. */
static const char *const cases[][3] = {
    {"Access pattern|Index|Query", "a|Table|email = :e", "nothing!"},
    {"Access pattern|Index|Query", "a|Table|customer = :c", "key"},
    {"Access pattern|Key condition|Query pattern", "a|customer = :c|Scan", "scan!"},
    {"Query|Key condition|Index", "scan a ticket|customer = :c|", "key"},
    {"Query pattern|Index|Key pattern", "a|Table|email = :e", "nothing!"},
    {"Pattern|PK pattern|SK pattern", "a|A#1|contains(SK, x)", "nothing!"},
    {"Pattern|PK|SK / Filter", "a|A#1|SK = META", "key"},
    {"Pattern|PK|SK / Filter", "a|A#1|total > 5", "filter!"},
    {"Pattern|PK|SK / Filter", "a|A#1|No SK filter", "key"},
    {"Pattern|PK|SK / Filter", "a|A#1|FilterExpression `total = 5`", "filter!"},
    {"Pattern|PK|SK / Filter", "a|A#1|attribute_exists(total)", "filter!"},
    {"Pattern|PK|SK", "a|A#1|where total = 5", "filter!"},
    {"Pattern|PK|SK", "a|A#1|ORDER#1 (total = 5)", "unknown"},
    {"Pattern|PK|SK", "a|A#1|ORDER#* + filter", "unknown"},
    {"Pattern|PK|SK", "a|A#1|ORDER#* (Limit=5)", "key"},
    {"Pattern|PK|SK", "a|(scan)|-", "scan!"},
    {"Pattern|PK|SK", "a|scan#1|FILTER", "key"},
    {"Pattern|PK|SK", "a|A#1 (GSI1)|-", "unknown"},
    {"Pattern|PK|SK", "a|A#1 (ByEmail)|-", "unknown"},
    {"Pattern|PK|SK", "a|A#1|begins_with B# [LSI]", "unknown"},
    {"Pattern|PK|SK", "a|Main: A#1|B#1", "unknown"},
    {"Pattern|Operation|Key", "a|Query|customer=gte(time)", "unknown"},
    {"Pattern|Operation|Key", "a|Query|customer = :c, aggregate", "unknown"},
    {"Pattern|Operation|Key", "a|Query|AP2 + filter total = 5", "filter!"},
    {"Pattern|Operation|Key", "a|Query|email", "nothing!"},
    {"Pattern|Operation|Key", "a|GetItem|id = a, id = b", "unknown"},
    {"Pattern|Operation|Key", "a|OpenSearch first|title = a", "unknown"},
    {"Pattern|Key / Index|Condition", "a|Table|status = :s", "nothing!"},
    {"Pattern|Which index|Condition", "a|ByName|status = :s", "unknown"},
    {"Pattern|Which index|Condition", "a|n/a|status = :s", "key"},
    {"Pattern|PK|GSI", "a|-|status = :s", "unknown"},
    {"Access pattern|Query|Notes", "a|email = :e|", "nothing!"},
    {"Pattern|PK|Filter/Sort", "a|A#1|ScanIndexForward=false", "key"},
    {"Pattern|PK|Filter", "a|A#1|Limit 1", "unknown"},
    {"Pattern|PK|Filter", "a|A#1|yes", "filter!"},
    {"Pattern|Index|PK", "a|by-status|customer", "unknown"},
    {"Pattern|Index|PK", "a|by-status|status", "key"},
    {"Pattern|Method|Key", "a|GET|customer = a", "unknown"},
    {"Pattern|Method|Key", "a|Query by-status (consistent)|status = a", "nothing!"},
    {"Pattern|Method|Key", "a|Query by-status (eventually consistent)|status = a", "key"},
    {"Operation|Index|Key", "Get orders by status|by-status|status = a", "unknown"},
    {"Operation|Index|Key", "Filter by status|by-status|status = a", "unknown"},
    {"Pattern|Operation|Key", "a|GetItem slug index|id = a", "unknown"},
    {"Pattern|Index|Key", "a|Table|customer = a (range scan)", "unknown"},
    {"Pattern|Index|Key", "a|Table|Scan where total = 5", "scan!"},
    {"Pattern|Table/Index|Key", "a|shop (PK)|status = a", "unknown"},
    {"Pattern|Key|Filter", "a|customer = a|contains(placed, b)", "nothing!"},
    {"Pattern|PK|SK", "a|customer|createdAt", "unknown"},
    {"Pattern|PK|Filter/GSI", "a|A#1|Using GSI1", "unknown"},
    {"Method|Table|Key", "QueryOrders|shop|customer = a", "unknown"},
    {"Pattern|PK|SK", "a|A#1|*(GSI filter by total)*", "unknown"},
    {"Pattern|PK|SK", "a|A#1|- (filter by total)", "unknown"},
    {"Pattern|PK|SK", "a|A#1|- (no filter)", "key"},
    {"Pattern|PK|Filter", "a|A#1|_(total > 5)_", "filter!"},
    {"Pattern|PK|Filter", "a|A#1|*(none)*", "key"},
    {"Pattern|Method|Keys", "a|PutItem|Conditional: attribute_not_exists(PK)", "unknown"},
    {"Need|Index|Key condition", "a|Table|PK = a, attribute_not_exists(PK)", "unknown"},
    {"Pattern|PK|Query type", "a|A#1|Query + filter", "filter!"},
    {"Pattern|PK|Query type", "a|A#1|Range", "key"},
    {"Pattern|PK|DynamoDB API", "a|A#1|Scan + filter", "scan!"},
    {"Pattern|PK|Afterwards", "a|A#1|total = 5", "unknown"},
    {"Pattern|PK|Where", "a|A#1|GSI9", "unknown"},
    {"Pattern|PK|Latency", "a|A#1|<= 10 ms, see #12", "key"},
    {"Pattern|PK|Notes", "a|A#1|replaces a scan", "key"},
};

static void test_no_column_is_dropped_silently(void **state)
{
    (void)state;
    struct buf text cleanup(buf_deinit) = {0}, said cleanup(buf_deinit) = {0};
    for (size_t i = 0; i < array_len(cases); i++) {
        buf_reset(&text);
        buf_printf(&text, "|%s|\n|-|-|-|\n|%s|\n", cases[i][0], cases[i][1]);
        if (strcmp(verdicts(buf_view(&text), shop, &said), cases[i][2]) != 0)
            fail_msg("%sgave %s", buf_text(&text), buf_text(&said));
    }
    struct access_patterns patterns cleanup(patterns_deinit) = {0};
    buf_append_text(&text, "\n|Endpoint|Key condition|\n|-|-|\n|a|Scan|\n");
    assert_true(patterns_read("f", buf_view(&text), &patterns, &said));
    assert_true(patterns.skipped_count == 1 && patterns.first_skipped_line == 5);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_further_names_of_columns),
        cmocka_unit_test(test_no_column_is_dropped_silently),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
