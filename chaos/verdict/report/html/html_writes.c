/* SPDX-License-Identifier: Apache-2.0 */
/* Draws the chart of the first screen: write requests over time, with a colour for each Region.
 * Good writes stand on the axis and failed ones hang below it, so the colour stays the Region's.
 * Each side has its own scale, because a few failures matter beside thousands of successes. */

#include <math.h>

#include "chaos/base/text/json_get.h"
#include "chaos/verdict/history/items.h"
#include "chaos/verdict/report/html/page.h"
#include "chaos/verdict/report/lost.h"
#include "chaos/verdict/report/overwrites.h"
#include "chaos/verdict/report/summary.h"
#include "conflict/base/array.h"
#include "conflict/base/check.h"

enum { STEPS_MIN = 20, STEPS_MAX = 120, WRITES_PER_STEP = 4, TICKS_MAX = 7 };
enum { LABEL_ROWS = 3, LABEL_BYTES_MAX = 56 };
enum { ROW = 14, TOP = LABEL_ROWS * ROW + 4, AXIS = TOP + 96, BOTTOM = AXIS + 36 }; /* pixels */
#define LETTER_PERCENT 0.85 /* of the chart's width on A4 */

enum side { SIDE_GOOD, SIDE_FAILED, SIDE_COUNT };

enum damage { DAMAGE_LOST, DAMAGE_STRANDED, DAMAGE_OVERWRITTEN, DAMAGE_COUNT };
static const struct {
    const char *name, *symbol;
} damages[DAMAGE_COUNT] = {{"lost", "✕"}, {"stranded", "○"}, {"overwritten", "▼"}};

struct chart {
    struct page *page;
    uint64_t from_ns, span_ns, step_ns, first_write_ns;
    uint64_t regions; /* bits: those that got a write */
    uint32_t counts[SIDE_COUNT][STEPS_MAX + 1][SCENARIO_REGIONS_MAX];
    uint64_t peaks[SIDE_COUNT], totals[SIDE_COUNT];
    uint32_t missing[DAMAGE_COUNT][STEPS_MAX + 1], missing_totals[DAMAGE_COUNT];
};

static bool is_write(const struct history_op *op)
{
    return history_is_request(op) && history_kind_writes(op->kind);
}

/* Rounds up to 100 ms, 200 ms, 500 ms, 1 s, 2 s and so on. */
static uint64_t round_step(uint64_t ns)
{
    uint64_t step = 100000000;
    for (uint32_t i = 0; step < ns; i++)
        step = i % 3 == 1 ? step / 2 * 5 : step * 2;
    return step;
}

static uint64_t offset_ns(const struct chart *chart, uint64_t at_ns)
{
    uint64_t ns = at_ns > chart->from_ns ? at_ns - chart->from_ns : 0;
    return ns < chart->span_ns ? ns : chart->span_ns;
}

static double percent(const struct chart *chart, uint64_t at_ns)
{
    return 100 * (double)offset_ns(chart, at_ns) / (double)chart->span_ns;
}

/* Chooses the span and the step. A cluster may idle long before and after a rehearsal, so the chart
 * keeps to the time of the writes and faults. */
static void lay_out(struct chart *chart)
{
    const struct outcome *outcome = chart->page->outcome;
    uint64_t writes = 0, last_ns = 0;
    for (uint32_t i = 0; i < outcome->history.count; i++) {
        const struct history_op *op = &outcome->history.ops[i];
        if (!is_write(op))
            continue;
        if (writes++ == 0 || op->invoke_ns < chart->first_write_ns)
            chart->first_write_ns = op->invoke_ns;
        numbers_raise(&last_ns, op->return_ns);
    }
    uint64_t first_ns = chart->first_write_ns;
    for (uint32_t i = 0; i < outcome->evidence->fault_count; i++) {
        const struct evidence_fault *fault = &outcome->evidence->faults[i];
        numbers_raise(&last_ns, fault->from_ns);
        if (fault->verb != VERB_LINK_DELAY)
            numbers_lower(&first_ns, fault->from_ns);
    }
    uint64_t idle_ns = offset_ns(chart, first_ns) / 1000000000 * 1000000000;
    chart->from_ns += idle_ns;
    chart->span_ns -= idle_ns;
    chart->span_ns = offset_ns(chart, last_ns + offset_ns(chart, last_ns) / 4) + 1;
    double steps = fmin(fmax((double)writes / WRITES_PER_STEP, STEPS_MIN), STEPS_MAX);
    chart->step_ns = round_step(chart->span_ns / (uint64_t)steps + 1);
}

static void count_writes(struct chart *chart, const struct history *history)
{
    uint32_t sums[SIDE_COUNT][STEPS_MAX + 1] = {0};
    for (uint32_t i = 0; i < history->count; i++) {
        const struct history_op *op = &history->ops[i];
        if (!is_write(op))
            continue;
        enum side side = history_is_good(op) ? SIDE_GOOD : SIDE_FAILED;
        uint64_t step = offset_ns(chart, op->return_ns) / chart->step_ns;
        check(step <= STEPS_MAX);
        chart->counts[side][step][op->region]++;
        chart->totals[side]++;
        chart->regions |= UINT64_C(1) << op->region;
        numbers_raise(&chart->peaks[side], ++sums[side][step]);
    }
}

/* Draws a value of the y axis, in the margin to the left, and its grid line. */
static void put_level(const struct chart *chart, uint64_t count, double y)
{
    page_put(
        chart->page,
        "<g class=\"level\"><line class=\"grid\" x1=\"-3\" x2=\"100%%\" y1=\"%.1f\" y2=\"%.1f\"/>"
        "<text class=\"quiet\" x=\"-6\" y=\"%.1f\" dy=\"4\">%s</text></g>\n",
        y, y, y, text_count(count).text);
}

static void put_bars(const struct chart *chart, enum side side)
{
    bool good = side == SIDE_GOOD;
    double width = 100 * (double)chart->step_ns / (double)chart->span_ns;
    double unit =
        (good ? AXIS - TOP - ROW : BOTTOM - AXIS - ROW) / fmax((double)chart->peaks[side], 1);
    uint64_t peak = chart->peaks[side], half = peak / 2;
    if (peak > 0)
        put_level(chart, peak, AXIS + (good ? -1 : 1) * (1 + (double)peak * unit));
    if (good && half > 0)
        put_level(chart, half, AXIS - 1 - (double)half * unit);
    for (uint32_t step = 0; step <= STEPS_MAX; step++) {
        double stacked = 1;
        for (uint8_t region = 0; region < SCENARIO_REGIONS_MAX; region++) {
            uint32_t count = chart->counts[side][step][region];
            if (count == 0)
                continue;
            double height = fmax(count * unit, 2);
            page_put(chart->page,
                     "<rect class=\"r%u\" x=\"%.2f%%\" width=\"%.2f%%\" y=\"%.1f\" height=\"%.1f\">"
                     "<title>%s: %u %s</title></rect>\n",
                     region, step * width, fmin(width * 0.9, 100 - step * width),
                     good ? AXIS - stacked - height : AXIS + stacked, height,
                     page_region(chart->page, region), count, good ? "good" : "failed");
            stacked += height;
        }
    }
    page_put(chart->page, "<text class=\"halo\" x=\"4\" y=\"%d\">%s %s</text>\n",
             good ? TOP + 9 : BOTTOM - 3, text_count(chart->totals[side]).text,
             good ? "good" : "failed or unanswered");
}

/* Shades the time from each lost write to its loss, in thousandths of the width. Returns whether
 * there is any. */
static bool put_lost(const struct chart *chart)
{
    enum { PARTS = 1000 };
    const struct outcome *outcome = chart->page->outcome;
    bool lost[PARTS + 2] = {0}, of_program = outcome_is_program(outcome);
    for (uint32_t i = 0; i < (of_program ? outcome->missing.count : outcome->losses.count); i++) {
        if (of_program ? !lost_is_in(&outcome->missing.at[i], LOST_RPO)
                       : outcome->losses.at[i].class != RPO_UNREPLICATED)
            continue;
        uint32_t op = of_program ? outcome->missing.at[i].op : outcome->losses.at[i].op;
        uint64_t age_ns = of_program ? outcome->missing.at[i].age_ns : outcome->losses.at[i].age_ns;
        uint64_t at_ns = outcome->history.ops[op].return_ns;
        size_t last = (size_t)(percent(chart, at_ns + age_ns) * 10);
        for (size_t part = (size_t)(percent(chart, at_ns) * 10); part <= last; part++)
            lost[part] = true;
    }
    for (uint32_t from = 0, to; from <= PARTS; from = to + 1) {
        for (to = from; lost[to];)
            to++;
        if (to > from)
            page_put(
                chart->page,
                "<rect class=\"lost\" x=\"%.1f%%\" width=\"%.1f%%\" y=\"%d\" height=\"%d\"/>\n",
                from / 10.0, (to - from) / 10.0, TOP - ROW, AXIS - TOP + ROW);
    }
    return memchr(lost, true, sizeof(lost)) != NULL;
}

static void add_missing(struct chart *chart, enum damage damage, uint64_t at_ns)
{
    chart->missing[damage][offset_ns(chart, at_ns) / chart->step_ns]++;
    chart->missing_totals[damage]++;
}

/* Counts a write when it was overwritten if that is known, and else when it was acknowledged. */
static void count_missing(struct chart *chart)
{
    const struct outcome *outcome = chart->page->outcome;
    const struct history_op *ops = outcome->history.ops;
    struct overwrite *overwrites cleanup(array_free) = overwrites_new(outcome);
    for (uint32_t i = 0; i < outcome->missing.count; i++) {
        const struct missing_write *loss = &outcome->missing.at[i];
        uint64_t at_ns = overwrites[i].at_ns != 0 ? overwrites[i].at_ns : ops[loss->op].return_ns;
        if (lost_is_in(loss, LOST_OVERWRITTEN))
            add_missing(chart, DAMAGE_OVERWRITTEN, at_ns);
        else if (lost_is_in(loss, LOST_DOWN) && outcome->evidence->unsettled)
            add_missing(chart, DAMAGE_STRANDED, at_ns);
        else if (lost_is_in(loss, LOST_RPO))
            add_missing(chart, DAMAGE_LOST, at_ns);
    }
    for (uint32_t i = 0; i < outcome->losses.count; i++)
        if (outcome->losses.at[i].class == RPO_UNREPLICATED)
            add_missing(chart, DAMAGE_LOST, ops[outcome->losses.at[i].op].return_ns);
    for (uint32_t i = 0; i < outcome->forks.count; i++)
        add_missing(chart, DAMAGE_OVERWRITTEN, ops[outcome->forks.at[i].rival].return_ns);
}

/* Marks each bar that has missing writes. Each kind has its own row. */
static void put_missing(const struct chart *chart, enum damage damage)
{
    for (uint32_t step = 0; step <= STEPS_MAX; step++)
        if (chart->missing[damage][step] > 0)
            page_put(
                chart->page,
                "<text class=\"halo damage\" x=\"%.2f%%\" y=\"%d\">%s<title>%u %s</title></text>\n",
                percent(chart, chart->from_ns + step * chart->step_ns + chart->step_ns / 2),
                AXIS - 6 - (int)damage * ROW, damages[damage].symbol, chart->missing[damage][step],
                damages[damage].name);
}

static void put_mark(const struct chart *chart, const char *class, double x, uint32_t top)
{
    page_put(chart->page, "<line class=\"%s\" x1=\"%.2f%%\" x2=\"%.2f%%\" y1=\"%u\" y2=\"%d\"/>",
             class, x, x, top, BOTTOM);
}

static uint64_t moment_of(const struct chart *chart, const json_t *note)
{
    return chart->page->outcome->evidence->began_ns + json_get_whole(note, "at_ns");
}

static bool is_standing_delay(const struct chart *chart, const json_t *note)
{
    return note_has(note, "code", "fault") &&
           note_has(note, "verb", scenario_verb_info(VERB_LINK_DELAY)->name) &&
           moment_of(chart, note) <= chart->first_write_ns;
}

/* Marks the faults that the timeline names, and their ends. A label without room is left out. */
static void put_faults(const struct chart *chart)
{
    double taken[LABEL_ROWS] = {0};
    json_each(note, chart->page->outcome->notes) {
        bool begins = note_has(note, "code", "fault") || note_has(note, "code", "home_moved");
        bool ends = note_has(note, "code", "back") || note_has(note, "code", "fault_ended");
        double x = percent(chart, moment_of(chart, note));
        if (!(begins || (ends && x < 100)) || is_standing_delay(chart, note))
            continue;
        struct buf label cleanup(buf_deinit) = {0};
        text_line(bytes_text(json_get_text(note, "text")), LABEL_BYTES_MAX, &label);
        double width = (double)label.len * LETTER_PERCENT;
        bool left = x + width > 100;
        uint32_t row = 0;
        while (row < LABEL_ROWS && taken[row] > (left ? x - width : x))
            row++;
        put_mark(chart, begins ? "began" : "phase", x, row * ROW + 3);
        if (row == LABEL_ROWS)
            continue;
        taken[row] = left ? x : x + width;
        page_put(chart->page,
                 "<text class=\"halo event\" x=\"%.2f%%\" y=\"%u\" dx=\"%d\" "
                 "text-anchor=\"%s\">%s</text>\n",
                 x, (row + 1) * ROW, left ? -5 : 5, left ? "end" : "start", buf_text(&label));
    }
}

static void put_axis(const struct chart *chart)
{
    uint64_t tick_ns = round_step(chart->span_ns / TICKS_MAX);
    for (uint64_t i = 0; i <= chart->span_ns / 100 * 94 / tick_ns; i++) {
        uint64_t at_ns = chart->from_ns + i * tick_ns;
        put_mark(chart, "grid", percent(chart, at_ns), TOP);
        page_put(chart->page,
                 "<text class=\"quiet tick\" x=\"%.2f%%\" y=\"%d\" text-anchor=\"%s\">%s</text>\n",
                 percent(chart, at_ns), BOTTOM + 13, i == 0 ? "start" : "middle",
                 summary_moment(chart->page->outcome, at_ns).text);
    }
    page_put(chart->page, "<rect class=\"below\" width=\"100%%\" y=\"%d\" height=\"%d\"/>\n", AXIS,
             BOTTOM - AXIS);
}

void page_writes(struct page *page)
{
    struct chart chart = {page, page->measures->from_ns, .span_ns = page->measures->span_ns};
    lay_out(&chart);
    count_writes(&chart, &page->outcome->history);
    if (chart.regions == 0 || page->points_max == 0)
        return;
    page_put(page, "<figure id=\"writes\">");
    page_svg(
        page, "plot", BOTTOM + 18, "Writes over time",
        "Each Region's good writes above the axis, and its failed ones below, with the faults.");
    put_axis(&chart);
    put_level(&chart, 0, AXIS);
    put_bars(&chart, SIDE_GOOD);
    put_bars(&chart, SIDE_FAILED);
    bool lost = put_lost(&chart);
    put_faults(&chart);
    count_missing(&chart);
    for (enum damage damage = 0; damage < DAMAGE_COUNT; damage++)
        put_missing(&chart, damage);
    page_put(page, "</svg><figcaption><b>Write requests per %s</b> ",
             facts_text(METRIC_FAILOVER, (double)chart.step_ns).text);
    for (uint8_t i = 0; i < SCENARIO_REGIONS_MAX; i++)
        if (chart.regions >> i & 1)
            page_legend(page, text_phrase("r%u", i).text, page_region(page, i));
    for (enum damage damage = 0; damage < DAMAGE_COUNT; damage++)
        if (chart.missing_totals[damage] > 0)
            page_put(page, "<span class=\"key\"><span class=\"bad\">%s</span> %s writes</span> ",
                     damages[damage].symbol, damages[damage].name);
    if (lost)
        page_legend(page, "lost", "span of the lost writes");
    json_each(note, page->outcome->notes)
        if (is_standing_delay(&chart, note))
            page_put(page, "<span>%s</span> ", json_get_text(note, "text"));
    page_put(page, "</figcaption></figure>\n");
}
