/* SPDX-License-Identifier: Apache-2.0 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chaos/base/text/json_get.h"
#include "chaos/explore/planner.h"
#include "chaos/run/explore/results.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"
#include "region/api/json/json.h"

/* The text has ' for ". Gives the refusal, or the count of passed tests and the failed ones. */
static void read_into(const char *text, struct buf *to)
{
    struct buf file cleanup(buf_deinit) = {0};
    for (; *text != 0; text++)
        buf_append_u8(&file, *text == '\'' ? '"' : (uint8_t)*text);
    json_t *results cleanup(json_release) = results_read(buf_view(&file), "/app", to);
    if (results != NULL)
        buf_printf(to, "%lld", json_get_integer(results, "passed"));
    json_each(test, json_object_get(results, "tests"))
        buf_printf(to, "|%s: %s%s", json_get_text(test, "name"), json_get_text(test, "message"),
                   json_get_flag(test, "timed_out") ? " (slow)" : "");
}

#define JEST(tests) "{'testResults': [{'name': '/app/a.js', 'status': 'failed', " tests "}]}"
#define ONE(members) JEST("'assertionResults': [{'fullName': 'adds', " members "}]")

static void files_are_read_or_refused(void **state)
{
    (void)state;
    static const char *const rows[][2] = {
        {"\xef\xbb\xbf<?xml version='1.0'?><testsuites><testsuite><testcase name='a'/>"
         "<testcase name='b'><skipped/></testcase><testcase classname='m' name='c&lt;&#10;'>"
         "<failure message='4 != 3'>long</failure><error message='teardown'/></testcase>"
         "<testcase classname='d e' name='d e'><error><![CDATA[boom\n  at f (a.js:1:2)]]></error>"
         "<system-out>noise</system-out></testcase></testsuite></testsuites>",
         "1|m > c<\uFFFD: 4 != 3|d e: boom"},
        {"<testsuite><testcase name='a'><flakyFailure message='once'/></testcase><testcase>"
         "<failure message='Failed: Timeout &gt;2.0s'/></testcase></testsuite>",
         "0|a: once|(no name): Failed: Timeout >2.0s (slow)"},
        {ONE("'status': 'failed', 'failureMessages': ['\\u001b[31mError: \\ud83d \\\\ud83d "
             "\\ud83d\\ude00\\n    at x (a.js:1:2)']"),
         "0|a.js > adds: Error: \uFFFD \\ud83d \U0001F600"},
        {ONE("'status': 'passed', 'invocations': 2"), "0|a.js > adds: It passed only on a repeat."},
        {ONE("'status': 'passed', 'failureMessages': ['first try']"), "0|a.js > adds: first try"},
        {ONE("'status': 'failed', 'failureMessages': ['Error: thrown: \\'Exceeded timeout of 5000 "
             "ms']"),
         "0|a.js > adds: Error: thrown: \"Exceeded timeout of 5000 ms (slow)"},
        {ONE("'status': 'failed', 'failureMessages': ['got: no Timeout of 5ms exceeded']"),
         "0|a.js > adds: got: no Timeout of 5ms exceeded"},
        {JEST("'message': 'no such module', 'assertionResults': [{'fullName': 'b', 'status': "
              "'passed'}, "
              "{'fullName': 'c', 'status': 'pending'}]"),
         "1|a.js: no such module"},
        {"{'passes': [{'currentRetry': 0}, {'currentRetry': 1}], 'tests': [{'fullTitle': 'a'}, "
         "{'fullTitle': 'a', 'err': {'message': 'no'}}, {'fullTitle': 'b', 'currentRetry': 1}], "
         "'failures': [{'fullTitle': 'a'}, {'file': '/apps/a.js', 'fullTitle': 'hook', "
         "'err': {'message': 'Timeout of 2000ms exceeded.'}}]}",
         "1|a (2): no|b: It passed only on a repeat.|"
         "/apps/a.js > hook: Timeout of 2000ms exceeded. (slow)"},
        {"<testsuite><testcase name='a'><error message='x'/></testcase><testcase name='a'/>"
         "<testcase name='a'><error message='y'/></testcase></testsuite>",
         "1|a: x|a (3): y"},
        {JEST("'assertionResults': [{'fullName': 'b', 'status': 'passed'}, "
              "{'fullName': 'b', 'status': 'failed'}]"),
         "1|a.js > b (2): "},
        {"<!DOCTYPE a [<!ENTITY e SYSTEM 'secret.txt'>]><testsuite><testcase "
         "name='&e;'/></testsuite>",
         "it has a DOCTYPE, which JUnit's XML has not"},
        {"<testsuite>\n<testcase name='&e;'/></testsuite>",
         "its XML is broken in line 2: undefined entity"},
        {"<testsuite><testcase>", "its XML is broken in line 1: no element found"},
        {"<html/>", "its XML is not JUnit's"},
        {"{'testResults': [", "its JSON is broken in line 1"},
        {"{'name': 'app'}", "it is not the JSON of Jest, Vitest or Mocha"},
        {" \n", "it is empty"}};
    for (size_t i = 0; i < array_len(rows); i++) {
        struct buf told cleanup(buf_deinit) = {0};
        read_into(rows[i][0], &told);
        assert_string_equal(buf_text(&told), rows[i][1]);
    }
}

/* The control API takes 1 MiB. Quotes are the characters that grow most in JSON. */
static void the_most_failures_fit_into_one_request(void **state)
{
    (void)state;
    struct buf file cleanup(buf_deinit) = {0}, error cleanup(buf_deinit) = {0};
    char quotes[500] = "";
    memset(quotes, '"', sizeof(quotes) - 1);
    buf_append_text(&file, "<testsuite>");
    for (int i = 1; i <= PLANNER_TESTS_MAX + 1; i++) {
        buf_printf(&file, "<testcase name='%s'><failure message='%s'/></testcase>", quotes, quotes);
        if (i < PLANNER_TESTS_MAX)
            continue;
        buf_append_text(&file, "</testsuite>");
        json_t *results cleanup(json_release) = results_read(buf_view(&file), "", &error);
        assert_int_equal(results != NULL, i == PLANNER_TESTS_MAX);
        assert_true(json_dumpb(results, NULL, 0, JSON_COMPACT) < 1000 * 1000);
        file.len -= strlen("</testsuite>");
    }
    assert_string_equal(buf_text(&error), "it has more than 1000 failed tests");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(files_are_read_or_refused),
        cmocka_unit_test(the_most_failures_fit_into_one_request),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
