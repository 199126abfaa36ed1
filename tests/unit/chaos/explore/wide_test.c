/* SPDX-License-Identifier: Apache-2.0 */
/* Searches model suites. Each test makes a few calls on a table of its own, whose name is drawn
 * in each run, and the tests come in a new order in each run. */

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text_output.h"
#include "chaos/explore/report.h"
#include "chaos/explore/search.h"
#include "conflict/base/alloc.h"
#include "conflict/base/rng.h"
#include "region/api/json/json.h"

enum { TESTS = 40, CALLS = 8 };

struct test {
    uint64_t shapes[CALLS];
    unsigned bugs;     /* it fails if one of these calls is struck */
    unsigned together; /* or if all of these are */
    bool always;       /* it fails without a fault */
    bool slow;         /* it times out if two of its calls are struck */
    uint64_t flaky_run;
};

struct suite {
    struct test tests[TESTS];
    struct rng rng;
    bool unnamed;            /* the runner names no tests */
    uint64_t run, time_runs; /* the time is over after so many runs; 0: never */
};

static struct suite draw_suite(uint64_t seed, uint32_t shape_count)
{
    struct suite suite = {0};
    rng_init(&suite.rng, seed);
    for (uint32_t i = 0; i < TESTS * CALLS; i++)
        suite.tests[i / CALLS].shapes[i % CALLS] = 1 + rng_below(&suite.rng, shape_count);
    return suite;
}

/* Returns the calls that were struck. */
static unsigned play_test(struct suite *suite, const struct test *test, const struct story *story,
                          struct trace *trace, struct arena *arena)
{
    const struct phrase names[] = {text_phrase("#%u", trace->call_count / CALLS + 1),
                                   text_phrase("t%u-%u", (unsigned)suite->run, trace->call_count)};
    unsigned struck = 0;
    for (uint32_t i = 0; i < CALLS; i++) {
        struct call *call = &trace->calls[trace->call_count++];
        *call = (struct call){
            .point = {1, OP_UPDATE_ITEM, bytes_copy_text(arena, bytes_text(names[0].text)), i + 1},
            .named_shape = suite->run << 32 | trace->call_count,
            .keyed_shape = test->shapes[i],
            .table = bytes_copy_text(arena, bytes_text(names[1].text)),
            .index = "",
            .key = "",
            .detail = "",
            .fits = 1u << REQUEST_LOST_ANSWER};
        if (story->count > 0 && call_is_meant(call, story, 0)) {
            call->struck = &story->steps[0];
            trace->struck_count++;
            struck |= 1u << i;
        }
    }
    return struck;
}

static void play(struct suite *suite, struct planner *planner, const struct story *story)
{
    struct arena arena cleanup(arena_deinit) = {0};
    struct call calls[TESTS * CALLS];
    struct trace trace = {.calls = calls, .requests = 1, .single_tables = ""};
    json_t *failed cleanup(json_release) = json_array();
    uint64_t first = rng_below(&suite->rng, TESTS);
    suite->run++;
    for (uint32_t i = 0; i < TESTS; i++) {
        unsigned at = (unsigned)(first + i) % TESTS;
        const struct test *test = &suite->tests[at];
        unsigned struck = play_test(suite, test, story, &trace, &arena);
        bool slow = test->slow && (struck & (struck - 1)) != 0;
        if (slow || test->always || (struck & test->bugs) != 0 || suite->run == test->flaky_run ||
            (test->together != 0 && (struck & test->together) == test->together))
            json_array_append_new(failed,
                                  json_pack("{s:o, s:s, s:b}", "name", json_sprintf("test %u", at),
                                            "message", "4 != 3", "timed_out", slow));
    }
    planner_record(planner, &trace,
                   &(struct planner_result){
                       json_array_size(failed) > 0 ? PLANNER_FAILED : PLANNER_PASSED, "",
                       suite->unnamed ? NULL : failed, TESTS - json_array_size(failed), false});
}

static json_t *search(struct suite *suite, int runs, const char *accept)
{
    struct search asked cleanup(search_deinit);
    json_t *body cleanup(json_release) =
        json_pack("{s:[s], s:i, s:s}", "faults", "lost-answer", "runs", runs, "accept", accept);
    assert_true(search_read(body, NULL, &asked));
    struct planner *planner = planner_new(&asked.options);
    suite->run = 0;
    for (const struct story *story;
         (story = planner_next(planner, suite->time_runs > 0 && suite->run >= suite->time_runs));)
        play(suite, planner, story);
    json_t *report = planner_report(planner);
    planner_free(planner);
    return report;
}

static json_t *entry(const json_t *report, const char *list, size_t at)
{
    return json_array_get(json_object_get(report, list), at);
}

static struct phrase line_of(uint64_t shape, unsigned test)
{
    return text_phrase("lost-answer@%012x test %u", (unsigned)shape, test);
}

/* The lines that would accept the findings, as an object's keys. */
static json_t *found_lines(const json_t *report)
{
    json_t *lines = json_object();
    json_each(finding, json_object_get(report, "findings")) {
        const char *id = json_get_text(finding, "id");
        assert_string_equal(json_get_text(finding, "story"), id);
        if (entry(finding, "tests", 0) == NULL)
            json_object_set(lines, id, json_true());
        json_each(test, json_object_get(finding, "tests"))
            json_object_set(lines, text_phrase("%s %s", id, json_get_text(test, "name")).text,
                            json_true());
    }
    return lines;
}

static bool has_note(const json_t *report, const char *part)
{
    struct buf text cleanup(buf_deinit) = {0};
    explore_report_text(report, &text);
    return strstr(buf_text(&text), part) != NULL;
}

/* Bugs may share a test or a shape. Accepting them all passes, until one more test has a bug. */
static void each_bug_is_found_with_its_test_and_can_be_accepted(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 60; seed++) {
        struct suite suite = draw_suite(seed, seed % 2 ? 60 : 1 + (uint32_t)seed / 4);
        struct buf accept cleanup(buf_deinit) = {0};
        json_t *planted cleanup(json_release) = json_object();
        suite.unnamed = seed % 3 == 0;
        suite.tests[TESTS - 1].always = !suite.unnamed;
        buf_append_text(&accept, "- test 39\n");
        for (uint64_t bug = 0; bug <= seed % 5; bug++) {
            unsigned test = (unsigned)rng_below(&suite.rng, 6),
                     call = (unsigned)rng_below(&suite.rng, CALLS);
            struct phrase line = line_of(suite.tests[test].shapes[call], test);
            suite.tests[test].bugs |= 1u << call;
            if (suite.unnamed)
                *strchr(line.text, ' ') = 0;
            json_object_set(planted, line.text, json_true());
            buf_printf(&accept, "%s  # by design\n", line.text);
        }
        json_t *report cleanup(json_release) = search(&suite, 3, "");
        json_t *found cleanup(json_release) = found_lines(report);
        assert_true(json_equal(found, planted));
        assert_null(entry(report, "unsteady", 0));
        assert_int_equal(entry(report, "failing", 0) != NULL, !suite.unnamed);

        json_t *accepted cleanup(json_release) = search(&suite, 3, buf_text(&accept));
        assert_int_equal(explore_report_exit(accepted), EXPLORE_PASS);
        assert_true(suite.run <= 3 + json_object_size(planted));
        assert_int_equal(json_array_size(json_object_get(accepted, "accept_unmatched")),
                         suite.unnamed);
        if (suite.unnamed)
            continue;
        const char *id = json_get_text(entry(report, "findings", 0), "id");
        suite.tests[20].shapes[0] = strtoull(strchr(id, '@') + 1, NULL, 16);
        suite.tests[20].bugs = 1;
        json_t *later cleanup(json_release) = search(&suite, 3, buf_text(&accept));
        json_t *news cleanup(json_release) = found_lines(later);
        assert_int_equal(json_object_size(news), 1);
        assert_non_null(json_object_get(news, line_of(suite.tests[20].shapes[0], 20).text));
    }
}

static void named_tests_are_placed_in_a_few_runs(void **state)
{
    (void)state;
    struct suite suite = draw_suite(1, 60);
    for (unsigned test = 0; test < 5; test++) {
        suite.tests[test].shapes[0] = 100 + test;
        suite.tests[test].bugs = 1;
    }
    json_t *report cleanup(json_release) = search(&suite, 3, "");
    assert_int_equal(json_array_size(json_object_get(report, "findings")), 5);
    assert_in_range(suite.run, 1, 2 + 1 + 7 + 5 * 4 + 1);
}

static void timeouts_and_pairs_get_notes_and_hide_no_bug(void **state)
{
    (void)state;
    for (unsigned bugs = 0; bugs < 2; bugs++) {
        struct suite suite = draw_suite(2, 1000);
        suite.tests[0].slow = true;
        suite.tests[1].together = 3;
        suite.tests[2].bugs = bugs * 3;
        json_t *report cleanup(json_release) = search(&suite, 3, "");
        assert_int_equal(json_array_size(json_object_get(report, "findings")), 2 * bugs);
        assert_int_equal(explore_report_exit(report), bugs ? EXPLORE_FINDING : EXPLORE_PASS);
        assert_true(has_note(report, "time out, which is no finding: test 0."));
        assert_true(has_note(report, "no shape does alone: test 1. The story is lost-answer@all"));
    }
}

static void a_test_that_fails_once_is_unsteady(void **state)
{
    (void)state;
    struct suite suite = draw_suite(3, 20);
    suite.tests[7].flaky_run = 3;
    json_t *report cleanup(json_release) = search(&suite, 3, "");
    assert_int_equal(explore_report_exit(report), EXPLORE_NO_VERDICT);
    assert_string_equal(json_get_text(entry(entry(report, "unsteady", 0), "tests", 0), "name"),
                        "test 7");
}

static void a_failure_is_told_whenever_the_time_ends(void **state)
{
    (void)state;
    for (uint64_t runs = 2; runs < 16; runs++) {
        struct suite suite = draw_suite(4, 20);
        suite.tests[7].bugs = 1;
        suite.time_runs = runs;
        json_t *report cleanup(json_release) = search(&suite, 1000, "");
        const json_t *finding = entry(report, "findings", 0);
        assert_int_equal(explore_report_exit(report),
                         runs == 2 ? EXPLORE_NO_VERDICT : EXPLORE_FINDING);
        assert_true(runs == 2 || json_has_text(entry(finding, "tests", 0), "name", "test 7"));
        assert_null(entry(report, "findings", 1));
        assert_null(entry(report, "unsteady", 0));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_bug_is_found_with_its_test_and_can_be_accepted),
        cmocka_unit_test(named_tests_are_placed_in_a_few_runs),
        cmocka_unit_test(timeouts_and_pairs_get_notes_and_hide_no_bug),
        cmocka_unit_test(a_test_that_fails_once_is_unsteady),
        cmocka_unit_test(a_failure_is_told_whenever_the_time_ends),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
