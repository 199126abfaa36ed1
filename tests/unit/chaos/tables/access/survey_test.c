/* SPDX-License-Identifier: Apache-2.0 */
/* The table of access patterns that a watch makes. */

#include "chaos/tables/access/survey.h"
#include "tests/lib/access/verdicts.h"

static void see(struct survey *survey, const char *members)
{
    struct buf line cleanup(buf_deinit) = {0};
    buf_printf(&line, "{'table':'shop',%s}", members);
    for (size_t i = 0; i < line.len; i++)
        line.at[i] = line.at[i] == '\'' ? '"' : line.at[i];
    survey_take(survey, "eu-west-1", buf_view(&line));
}

static const char *markdown_of(const struct survey *survey, json_type passes, struct buf *to)
{
    json_t *report cleanup(json_release) = survey_report(survey, 2);
    assert_int_equal(json_typeof(json_object_get(report, "passes")), passes);
    buf_reset(to);
    survey_write_markdown(report, to);
    *buf_reserve(to, 1) = 0;
    return (const char *)to->at;
}

static void test_a_survey(void **state)
{
    (void)state;
#define FILTERED "'operation':'Query','key':[['customer','=']],'filter':['total'],"
    struct buf text cleanup(buf_deinit) = {0}, said cleanup(buf_deinit) = {0};
    struct survey *survey = survey_new();
    assert_non_null(strstr(markdown_of(survey, JSON_NULL, &text), "No request was seen."));
    see(survey, "'index':'by-status','declared':true");
    see(survey, FILTERED "'read':60,'kept':0");
    see(survey, FILTERED "'read':40,'kept':10");
    assert_non_null(strstr(markdown_of(survey, JSON_FALSE, &text),
                           "- The index `by-status` of `shop` was never read.\n"));
    see(survey, "'index':'by-status','operation':'Query','partiql':true,"
                "'key':[['status','='],['due','begins_with']],'entity':'ORDER'");
    assert_non_null(
        strstr(markdown_of(survey, JSON_TRUE, &text),
               "| `Query shop by customer` | `shop` | `customer = ?` | read | 2 (1.0/s) "
               "| Query | `shop` |  | `total` | 10 of 100 |\n| `Query ORDER by status, "
               "due` | `ORDER` | `status = ? AND begins_with(due, ?)` |"));
    assert_string_equal(verdicts(buf_view(&text), shop, &said), "filter key");

    see(survey, FILTERED "'read':1,'kept':0");
    see(survey, "'operation':'Scan'");
    see(survey, "'hot':'{\\'S\\':\\'a|`b\\'}','units':900,'writes':true");
    see(survey, "'hot':'{\\'S\\':\\'a|`b\\'}','units':800,'writes':true");
    assert_non_null(strstr(
        markdown_of(survey, JSON_FALSE, &text),
        "- The table `shop` was queried with a filter on `total` that kept 10 of 101 items.\n"
        "- The table `shop` was scanned, in 1 request.\n"
        "- The table `shop` has a hot key: `{\"S\":\"a\\u007c\\u0060b\"}` took 900 write units in "
        "one second in eu-west-1."));
    assert_string_equal(verdicts(buf_view(&text), shop, &said), "filter! key scan!");
    json_t *report cleanup(json_release) = survey_report(survey, 2);
    buf_reset(&text);
    json_append(report, &text);
    assert_string_equal(verdicts(buf_view(&text), shop, &said), "filter! key scan!");
    survey_free(survey);
}

/* Each name is written so that it neither ends its cell nor changes the verdict. */
static void test_names_stay_text(void **state)
{
    (void)state;
    static const char *const names[] = {"a|b",   "`x` <script>", "line\\nbreak", "scan",  "OR",
                                        "a\\\\", "\\u202egnp",   "filter",       "limit", "no",
                                        "in",    "begins_with",  "**\\\"",       "\u00e4"};
    struct buf text cleanup(buf_deinit) = {0}, said cleanup(buf_deinit) = {0};
    for (size_t i = 0; i < array_len(names); i++) {
        char members[128], keys[128];
        struct survey *survey = survey_new();
        snprintf(members, sizeof(members), "'operation':'Query','key':[['%s','=']]", names[i]);
        snprintf(keys, sizeof(keys), "[{\"table\":\"shop\",\"partition\":[\"%s\"]}]", names[i]);
        see(survey, members);
        const char *row = strstr(markdown_of(survey, JSON_TRUE, &text), "| `Query");
        size_t pipes = 0, ticks = 0;
        for (; *row != '\n'; row++) {
            pipes += *row == '|';
            ticks += *row == '`';
            assert_int_not_equal((uint8_t)*row, 0xe2);
        }
        if (pipes != 11 || ticks != 8 || strcmp(verdicts(buf_view(&text), keys, &said), "key") != 0)
            fail_msg("%s: %s", names[i], (const char *)text.at);
        survey_free(survey);
    }
}

static void test_a_survey_is_bounded(void **state)
{
    (void)state;
    struct survey *survey = survey_new();
    struct buf text cleanup(buf_deinit) = {0};
    char members[128];
    for (int i = 0; i < SURVEY_PATTERNS_MAX; i++) {
        snprintf(members, sizeof(members), "'operation':'GetItem','entity':'E%d'", i);
        see(survey, members);
    }
    assert_non_null(strstr(markdown_of(survey, JSON_TRUE, &text), "| 1900 (950.0/s) |"));
    for (int i = 0; i < SURVEY_PATTERNS_MAX; i++) {
        snprintf(members, sizeof(members), "'index':'i%d','operation':'Query'", i);
        see(survey, members);
    }
    assert_non_null(strstr(markdown_of(survey, JSON_NULL, &text), "more than 2,000 patterns"));
    survey_free(survey);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_survey),
        cmocka_unit_test(test_names_stay_text),
        cmocka_unit_test(test_a_survey_is_bounded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
