/* SPDX-License-Identifier: Apache-2.0 */
/* The first line of a report: "Failover 2.1 s. Lost 24 writes (RPO 168 ms). Overwritten 3." Writes
 * that may still return, or are not overwritten yet, get sentences of their own. */

#include <math.h>

#include "chaos/base/text/text_output.h"
#include "chaos/history/items.h"
#include "chaos/judge/measure.h"
#include "chaos/report/facts.h"
#include "chaos/report/findings.h"
#include "chaos/report/lost.h"
#include "chaos/report/report.h"
#include "chaos/report/summary.h"
#include "conflict/base/alloc.h"

struct phrase summary_rounded(enum scenario_metric metric, double value)
{
    if (scenario_metric_info(metric)->unit != METRIC_UNIT_TIME)
        return text_count((uint64_t)value);
    if (value < 999.5e6)
        return text_phrase(value > 0 && value < 9.95e6 ? "%.1f ms" : "%.0f ms", value / 1e6);
    return text_phrase("%.1f s", value / 1e9);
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

static struct phrase lost_text(const struct outcome *outcome)
{
    const struct facts_range count = without(outcome, METRIC_RPO_COUNT, LOST_DOWN);
    const struct facts_range age = facts_figure(outcome, METRIC_RPO_TIME, SCENARIO_REGION_ALL);
    const struct phrase number = facts_range_in(summary_rounded, METRIC_RPO_COUNT, count);
    const char *noun = (isfinite(count.most) ? count.most : count.least) == 1 ? "write" : "writes";
    uint64_t oldest_ns = 0;
    if (count.most == 0 && outcome->ongoing && findings_find_emptied(outcome) != NULL)
        return text_phrase("unknown");
    if (!isfinite(count.most) && !(count.least > 0))
        return number;
    if (count.least == 0 || isnan(age.least))
        return text_phrase("%s %s", number.text, noun);
    for (uint32_t i = 0; i < outcome->missing.count; i++)
        if (lost_is_in(&outcome->missing.at[i], LOST_FOR_GOOD))
            numbers_raise(&oldest_ns, outcome->missing.at[i].age_ns);
    return text_phrase(
        "%s %s (RPO %s%s)", number.text, noun, age.least == age.most ? "" : "at least ",
        summary_rounded(METRIC_RPO_TIME, outcome->ongoing ? (double)oldest_ns : age.least).text);
}

struct phrase report_figure(const struct outcome *outcome, enum report_figure figure)
{
    if (figure == REPORT_LOST)
        return lost_text(outcome);
    const struct failover_figures *waits = &outcome->failover;
    if (figure == REPORT_FAILOVER && waits->time.most.doubt == FAILOVER_NO_WRITE &&
        waits->failures == 0 && waits->standstill.least.ns == 0)
        return text_phrase("not measured");
    if (figure == REPORT_OVERWRITTEN)
        return facts_range_in(summary_rounded, METRIC_LOST_UPDATES,
                              without(outcome, METRIC_LOST_UPDATES, LOST_PENDING));
    const struct facts_range failover = facts_figure(outcome, METRIC_FAILOVER, SCENARIO_REGION_ALL);
    if (outcome_has_service(outcome) && outcome->users.bad == 0 && !outcome->users.moved &&
        failover.most < (double)USER_PATIENCE_NS)
        return text_phrase("none (slowest request %s)",
                           summary_rounded(METRIC_FAILOVER, failover.most).text);
    return isinf(failover.least) ? text_phrase("did not end")
                                 : facts_range_in(summary_rounded, METRIC_FAILOVER, failover);
}

static void say_count(uint32_t count, const char *one, const char *many, struct buf *to)
{
    if (count > 0)
        buf_printf(to, "%s %s. ", text_counted(count, "write").text, count == 1 ? one : many);
}

void report_remarks(const struct outcome *outcome, struct buf *to)
{
    struct buf text cleanup(buf_deinit) = {0};
    if (outcome_has_event(outcome, OUTCOME_AWS_KEY))
        say_count(count_of(outcome, LOST_DOWN), "is in no replica that serves",
                  "are in no replica that serves", &text);
    else
        say_count(count_of(outcome, LOST_DOWN),
                  "is in no serving Region, and is lost unless its Region comes back",
                  "are in no serving Region, and are lost unless their Region comes back", &text);
    if (count_of(outcome, LOST_DOWN) > 0 && count_of(outcome, LOST_FOR_GOOD) > 0)
        buf_printf(&text, "The RPO of both kinds is %s. ",
                   facts_range_in(summary_rounded, METRIC_RPO_TIME,
                                  facts_figure(outcome, METRIC_RPO_TIME, SCENARIO_REGION_ALL))
                       .text);
    say_count(count_of(outcome, LOST_PENDING), "will be overwritten", "will be overwritten", &text);
    findings_say_tables(outcome, true, &text);
    if (measure_has_forced_split(outcome))
        buf_append_text(&text, "A replica was forced out of its global table. ");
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
    for (enum report_figure figure = 0; figure < REPORT_FIGURE_COUNT; figure++)
        buf_printf(to, "%s %s. ", report_figure_name(figure), report_figure(outcome, figure).text);
    size_t len = to->len;
    report_remarks(outcome, to);
    to->len -= to->len == len;
}
