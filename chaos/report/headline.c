/* SPDX-License-Identifier: Apache-2.0 */
/* The first line of a report: "Failover 2.1 s. Lost 24 writes (RPO 168 ms). Overwritten 3." Writes
 * that may still return, or are not overwritten yet, get sentences of their own. */

#include <math.h>

#include "chaos/base/text/text_output.h"
#include "chaos/history/items.h"
#include "chaos/report/facts.h"
#include "chaos/report/findings.h"
#include "chaos/report/lost.h"
#include "chaos/report/report.h"
#include "chaos/report/summary.h"
#include "conflict/base/alloc.h"

static void put_time(double ns, struct buf *to)
{
    if (ns < 999.5e6)
        buf_printf(to, ns > 0 && ns < 9.95e6 ? "%.1f ms" : "%.0f ms", ns / 1e6);
    else
        buf_printf(to, "%.1f s", ns / 1e9);
}

static void put_count(double count, struct buf *to)
{
    text_count((uint64_t)count, to);
}

/* False: it is unknown. */
static bool put_range(struct facts_range range, void (*put)(double, struct buf *), struct buf *to)
{
    bool exact = range.least == range.most, bounded = isfinite(range.most);
    if (!bounded && !(range.least > 0)) {
        buf_append_text(to, "unknown");
        return false;
    }
    buf_append_text(to, exact ? "" : bounded ? "between " : "at least ");
    put(range.least, to);
    if (!exact && bounded) {
        buf_append_text(to, " and ");
        put(range.most, to);
    }
    return true;
}

static uint32_t count_of(const struct outcome *outcome, uint32_t reasons)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < outcome->missing.count && outcome->ongoing; i++)
        count += lost_is_in(&outcome->missing.at[i], reasons);
    return count;
}

static struct facts_range without(const struct outcome *outcome, enum scenario_metric metric,
                                  uint32_t reasons)
{
    const struct facts_range all = facts_figure(outcome, metric, SCENARIO_REGION_ALL);
    double count = count_of(outcome, reasons);
    return (struct facts_range){all.least - count, all.most - count};
}

static void put_lost(const struct outcome *outcome, struct buf *to)
{
    const struct facts_range count = without(outcome, METRIC_RPO_COUNT, LOST_DOWN);
    struct facts_range age = facts_figure(outcome, METRIC_RPO_TIME, SCENARIO_REGION_ALL);
    uint64_t oldest_ns = 0;
    if (!put_range(count, put_count, to))
        return;
    buf_append_text(to,
                    (isfinite(count.most) ? count.most : count.least) == 1 ? " write" : " writes");
    if (count.least == 0 || isnan(age.least))
        return;
    for (uint32_t i = 0; i < outcome->missing.count; i++)
        if (lost_is_in(&outcome->missing.at[i], LOST_FOR_GOOD))
            numbers_raise(&oldest_ns, outcome->missing.at[i].age_ns);
    buf_append_text(to, age.least == age.most ? " (RPO " : " (RPO at least ");
    put_time(outcome->ongoing ? (double)oldest_ns : age.least, to);
    buf_append_u8(to, ')');
}

void report_figure(const struct outcome *outcome, enum report_figure figure, struct buf *to)
{
    const struct facts_range failover = facts_figure(outcome, METRIC_FAILOVER, SCENARIO_REGION_ALL);
    if (figure == REPORT_LOST)
        put_lost(outcome, to);
    else if (figure == REPORT_OVERWRITTEN)
        (void)put_range(without(outcome, METRIC_LOST_UPDATES, LOST_PENDING), put_count, to);
    else if (isinf(failover.least))
        buf_append_text(to, "did not end");
    else
        (void)put_range(failover, put_time, to);
}

static void say_count(uint32_t count, const char *one, const char *many, struct buf *to)
{
    if (count == 0)
        return;
    text_counted(count, "write", to);
    buf_printf(to, " %s. ", count == 1 ? one : many);
}

void report_remarks(const struct outcome *outcome, struct buf *to)
{
    struct buf text cleanup(buf_deinit) = {0};
    say_count(count_of(outcome, LOST_DOWN),
              "is in no serving Region, and is lost unless its Region comes back",
              "are in no serving Region, and are lost unless their Region comes back", &text);
    say_count(count_of(outcome, LOST_PENDING), "will be overwritten", "will be overwritten", &text);
    findings_say_tables(outcome, true, &text);
    findings_say(outcome, true, &text);
    summary_scope(outcome, &text);
    if (text.len > 0)
        text_line(bytes_make(text.at, text.len - 1), SIZE_MAX, to);
}

const char *report_figure_name(enum report_figure figure)
{
    static const char *const names[REPORT_FIGURE_COUNT] = {"Failover", "Lost", "Overwritten"};
    return names[figure];
}

void report_headline(const struct outcome *outcome, struct buf *to)
{
    for (enum report_figure figure = 0; figure < REPORT_FIGURE_COUNT; figure++) {
        buf_printf(to, "%s ", report_figure_name(figure));
        report_figure(outcome, figure, to);
        buf_append_text(to, ". ");
    }
    size_t len = to->len;
    report_remarks(outcome, to);
    to->len -= to->len == len;
}
