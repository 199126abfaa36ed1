/* SPDX-License-Identifier: Apache-2.0 */
/* Gathers the properties and the cases, because their counts come first in the file. */

#include "chaos/report/junit.h"

#include <inttypes.h>

#include "chaos/base/text/markup.h"

static void put_time(uint64_t ms, struct buf *to)
{
    markup_put(to, " time=\"%" PRIu64 ".%.3" PRIu64 "\"", ms / 1000, ms % 1000);
}

void junit_add_property(struct junit *junit, const char *name, const char *value)
{
    markup_put(&junit->properties, "      <property name=\"%s\" value=\"%s\"/>\n", name, value);
}

void junit_add_case(struct junit *junit, struct junit_case one)
{
    static const char *const elements[] = {
        [JUNIT_FAILURE] = "failure", [JUNIT_ERROR] = "error", [JUNIT_SKIPPED] = "skipped"};
    struct buf *to = &junit->cases;
    junit->counts[one.result]++;
    markup_put(to, "    <testcase classname=\"tidemark.%s.%s\" name=\"%s\"", junit->suite, one.kind,
               one.name);
    put_time(one.ms, to);
    markup_put(to, ">\n");
    if (one.result != JUNIT_PASSED) {
        markup_put(to, "      <%s", elements[one.result]);
        if (one.result != JUNIT_SKIPPED)
            markup_put(to, " type=\"%s\"", one.type);
        markup_put(to, " message=\"%.*s\">%.*s</%s>\n", MARKUP_BYTES(one.message),
                   MARKUP_BYTES(one.details), elements[one.result]);
    }
    if (one.output != NULL)
        markup_put(to, "      <system-out>%.*s</system-out>\n", MARKUP_BYTES(*one.output));
    markup_put(to, "    </testcase>\n");
}

/* The schema allows these on <testsuites> and <testsuite>, and `skipped` only on the second. */
static void put_totals(const struct junit *junit, struct buf *to)
{
    uint32_t tests = 0;
    for (enum junit_result result = 0; result < JUNIT_RESULT_COUNT; result++)
        tests += junit->counts[result];
    markup_put(to, " tests=\"%u\" failures=\"%u\" errors=\"%u\"", tests,
               junit->counts[JUNIT_FAILURE], junit->counts[JUNIT_ERROR]);
    put_time(junit->ms, to);
}

void junit_finish(struct junit *junit, struct buf *to)
{
    markup_put(to, "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites name=\"%s\"",
               junit->title);
    put_totals(junit, to);
    markup_put(to, ">\n  <testsuite name=\"%s\" skipped=\"%u\"", junit->suite,
               junit->counts[JUNIT_SKIPPED]);
    put_totals(junit, to);
    if (junit->date != NULL) /* JUnit knows no fractions and no zone */
        markup_put(to, " timestamp=\"%.19s\"", junit->date);
    markup_put(to, ">\n    <properties>\n");
    buf_append_bytes(to, buf_view(&junit->properties));
    markup_put(to, "    </properties>\n");
    buf_append_bytes(to, buf_view(&junit->cases));
    markup_put(to, "  </testsuite>\n</testsuites>\n");
    buf_deinit(&junit->properties);
    buf_deinit(&junit->cases);
}

enum junit_result junit_result_of(enum outcome_exit exit)
{
    static const enum junit_result results[] = {[OUTCOME_PASS] = JUNIT_PASSED,
                                                [OUTCOME_WRONG] = JUNIT_FAILURE,
                                                [OUTCOME_HARNESS] = JUNIT_ERROR,
                                                [OUTCOME_UNKNOWN] = JUNIT_SKIPPED,
                                                [OUTCOME_SLOW] = JUNIT_FAILURE};
    return results[exit];
}
