/* SPDX-License-Identifier: Apache-2.0 */
/* report.html: the summary, the verdict, the missing writes and the timeline. All further sections
 * are folded. A page that is larger than the budget is made again with fewer points and rows, and
 * says what it left out. */

#include "chaos/report/report.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "chaos/base/text/text_output.h"
#include "chaos/report/facts.h"
#include "chaos/report/html/page.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

/* ---- What all sections use ---- */

void page_put(struct page *page, const char *markup)
{
    buf_append_text(&page->to, markup);
}

void page_printf(struct page *page, const char *format, ...)
{
    char text[512];
    va_list arguments;
    va_start(arguments, format);
    int len = vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    check(len >= 0 && (size_t)len < sizeof(text)); /* markup is short; texts go another way */
    buf_append(&page->to, text, (size_t)len);
}

void page_text(struct page *page, const char *text)
{
    text_xml(bytes_text(text), &page->to);
}

void page_bytes(struct page *page, struct bytes text)
{
    text_xml(text, &page->to);
}

void page_region(struct page *page, uint8_t region)
{
    page_text(page, facts_region(page->outcome, region));
}

void page_duration(struct page *page, uint64_t ns)
{
    text_duration(ns, &page->to);
}

void page_moment(struct page *page, uint64_t at_ns)
{
    if (page->outcome->ongoing)
        text_clock(facts_wall_ms(page->outcome, at_ns), &page->to);
    else
        text_moment(at_ns, page->outcome->began_ns, &page->to);
}

void page_count(struct page *page, uint64_t count)
{
    text_count(count, &page->to);
}

/* The id is on the content: a browser unfolds the section when a link leads into it. */
void page_fold(struct page *page, const char *id, const char *heading, bool open)
{
    page_printf(page, "<details class=\"fold\"%s><summary><h2>%s</h2></summary><div id=\"%s\">\n",
                open ? " open=\"\"" : "", heading, id);
}

void page_fold_end(struct page *page)
{
    page_put(page, "</div></details>\n");
}

void page_table(struct page *page, const char *caption, const char *const *columns)
{
    page_put(page, "<div class=\"wide\" tabindex=\"0\" role=\"region\" aria-label=\"");
    page_text(page, caption);
    page_put(page, "\"><table><caption>");
    page_text(page, caption);
    page_put(page, "</caption><thead><tr>");
    for (; *columns != NULL; columns++) {
        bool numbers = **columns == '#';
        page_put(page, numbers ? "<th scope=\"col\" class=\"n\">" : "<th scope=\"col\">");
        page_text(page, *columns + numbers);
        page_put(page, "</th>");
    }
    page_put(page, "</tr></thead><tbody>\n");
}

void page_table_end(struct page *page)
{
    page_put(page, "</tbody></table></div>\n");
}

void page_cut(struct page *page, const char *what, uint64_t shown, uint64_t count)
{
    if (shown >= count)
        return;
    struct buf note cleanup(buf_deinit) = {0};
    buf_append_text(&note, "Of ");
    text_count(count, &note);
    buf_printf(&note, " %s, ", what);
    text_count(shown, &note);
    buf_append_text(&note, " are shown.");
    page_put(page, "<p class=\"muted\">");
    page_bytes(page, buf_view(&note));
    page_put(page, "</p>\n");
    buf_append_text(&page->left_out, "<li>");
    text_xml(buf_view(&note), &page->left_out);
    buf_append_text(&page->left_out, "</li>\n");
}

void page_svg(struct page *page, const char *class, uint32_t height, const char *title,
              const char *description)
{
    uint32_t id = page->ids++;
    page_printf(page,
                "<svg class=\"%s\" height=\"%" PRIu32 "\" role=\"img\" aria-labelledby=\"t%" PRIu32
                " d%" PRIu32 "\"><title id=\"t%" PRIu32 "\">",
                class, height, id, id, id);
    page_text(page, title);
    page_printf(page, "</title><desc id=\"d%" PRIu32 "\">", id);
    page_text(page, description);
    page_put(page, "</desc>");
}

void page_curves(struct page *page)
{
    page_printf(page,
                "<svg x=\"0\" y=\"0\" width=\"100%%\" height=\"100%%\" viewBox=\"0 0 %d %d\" "
                "preserveAspectRatio=\"none\">",
                PAGE_X_MAX, PAGE_Y_MAX);
}

void page_legend(struct page *page, const char *class, const char *name)
{
    bool line = strstr(class, "line") != NULL;
    page_put(page, "<span class=\"key\"><svg class=\"swatch\" width=\"22\" height=\"10\" "
                   "aria-hidden=\"true\">");
    page_printf(page,
                line ? "<path class=\"%s\" d=\"M0 5H22\"/>"
                     : "<rect class=\"%s\" x=\"1\" y=\"1\" width=\"20\" height=\"8\"/>",
                class);
    page_put(page, "</svg>");
    page_text(page, name);
    page_put(page, "</span> ");
}

double page_percent(const struct page *page, uint64_t at_ns)
{
    const struct measures *measures = page->measures;
    if (at_ns <= measures->from_ns)
        return 0;
    double part = (double)(at_ns - measures->from_ns) / (double)measures->span_ns;
    return part > 1 ? 100 : part * 100;
}

/* ---- Head ---- */

/* Patterns that stand for a meaning where there is no colour. */
static const char patterns[] =
    "<svg width=\"0\" height=\"0\" style=\"position:absolute\" aria-hidden=\"true\"><defs>"
    "<pattern id=\"lines\" width=\"7\" height=\"7\" patternUnits=\"userSpaceOnUse\" "
    "patternTransform=\"rotate(45)\"><path d=\"M0 0V7\" stroke=\"var(--band)\" "
    "stroke-width=\"2\"/></pattern>"
    "<pattern id=\"cross\" width=\"6\" height=\"6\" patternUnits=\"userSpaceOnUse\">"
    "<rect width=\"6\" height=\"6\" fill=\"var(--bad-fill)\"/><path d=\"M0 0L6 6M6 0L0 6\" "
    "stroke=\"var(--bad)\"/></pattern>"
    "<pattern id=\"dots\" width=\"5\" height=\"5\" patternUnits=\"userSpaceOnUse\">"
    "<rect width=\"5\" height=\"5\" fill=\"var(--bg)\"/><circle cx=\"2\" cy=\"2\" r=\"1.2\" "
    "fill=\"var(--info)\"/></pattern></defs></svg>\n";

void page_begin(struct page *page, const char *kind, const char *name)
{
    page_put(page, "<!DOCTYPE html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\"/>\n"
                   "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\"/>\n"
                   "<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; "
                   "style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'; "
                   "script-src 'sha256-");
    page_put(page, page_scripts->sha256);
    page_put(page, "'\"/>\n<title>");
    page_printf(page, "%s: ", kind);
    page_text(page, name);
    page_put(page, "</title>\n<style>");
    page_put(page, page_styles->text);
    page_put(page, "</style>\n</head>\n<body>\n");
    page_put(page, patterns);
}

void page_end(struct page *page)
{
    page_put(page, "</main>\n<p id=\"readout\" aria-hidden=\"true\"></p>\n<script>");
    page_put(page, page_scripts->text);
    page_put(page, "</script>\n</body>\n</html>\n");
}

void page_fact(struct page *page, const char *name, const char *text)
{
    page_put(page, "<div><dt>");
    page_put(page, name);
    page_put(page, "</dt><dd>");
    page_text(page, text);
    page_put(page, "</dd></div>\n");
}

static void put_facts(struct page *page)
{
    const struct outcome *outcome = page->outcome;
    const struct scenario *scenario = outcome->scenario;
    const struct scenario_cluster *cluster = &scenario->cluster;
    struct buf text cleanup(buf_deinit) = {0};
    page_put(page, "<dl class=\"facts\">\n");
    if (!outcome->ongoing)
        page_fact(page, "Consistency", cluster->mode == SCENARIO_STRONG ? "strong" : "eventual");
    for (uint8_t i = 0; i < cluster->region_count; i++)
        buf_printf(&text, "%s%s%s", i == 0 ? "" : ", ", cluster->region[i].name,
                   scenario_has_data(cluster, i) ? "" : " (witness)");
    buf_append_u8(&text, 0);
    page_fact(page, "Regions", (const char *)text.at);
    page_fact(page, "Workload",
              facts_is_program(outcome)
                  ? "your program"
                  : scenario_workload_name((enum scenario_workload_kind)scenario->workload.kind));
    buf_reset(&text);
    text_duration(outcome->ended_ns - outcome->began_ns, &text);
    buf_append_u8(&text, 0);
    page_fact(page, "Duration", (const char *)text.at);
    buf_reset(&text);
    buf_printf(&text, "%" PRIu64, outcome->seed);
    buf_append_u8(&text, 0);
    if (!outcome->ongoing)
        page_fact(page, "Seed", (const char *)text.at);
    buf_reset(&text);
    text_date(outcome->began_wall_ms, &text); /* without its fraction, and so that it can break */
    text.at[10] = ' ';
    text.len = 19;
    buf_append_text(&text, " UTC");
    buf_append_u8(&text, 0);
    page_fact(page, "Started", outcome->simulated ? "in virtual time" : (const char *)text.at);
    page_fact(page, "Tidemark", outcome->version);
    page_put(page, "</dl>\n");
}

/* Without the word that it begins with, which the banner says larger. */
static const char *sentence_of(const struct outcome *outcome)
{
    const char *word = facts_exit(outcome->exit);
    size_t len = strlen(word);
    bool told =
        strncmp(outcome->verdict, word, len) == 0 && strncmp(outcome->verdict + len, ": ", 2) == 0;
    return outcome->verdict + (told ? len + 2 : 0);
}

static void put_headline(struct page *page)
{
    struct buf text cleanup(buf_deinit) = {0};
    page_put(page, "<dl id=\"headline\">\n");
    for (enum report_figure figure = 0; figure < REPORT_FIGURE_COUNT; figure++) {
        report_figure(page->outcome, figure, &text);
        buf_append_u8(&text, 0);
        page_fact(page, report_figure_name(figure), (const char *)text.at);
        buf_reset(&text);
    }
    page_put(page, "</dl>\n");
    report_remarks(page->outcome, &text);
    if (text.len == 0)
        return;
    page_put(page, "<p id=\"remarks\">");
    page_bytes(page, buf_view(&text));
    page_put(page, "</p>\n");
}

static void put_summary(struct page *page)
{
    static const char *const headings[] = {[REPORT_FAULTS] = "What happened",
                                           [REPORT_SERVICE] = "What clients noticed",
                                           [REPORT_MISSING] = "What is missing"};
    page_put(page, "<dl id=\"summary\">\n");
    for (enum report_topic topic = 0; topic < REPORT_TOPIC_COUNT; topic++) {
        struct buf text cleanup(buf_deinit) = {0};
        report_sentence(page->outcome, topic, &text);
        page_fact(page, headings[topic], buf_text(&text));
    }
    page_put(page, "</dl>\n");
}

void page_verdict(struct page *page, enum outcome_exit exit, struct bytes sentence)
{
    static const struct {
        const char *class, *words;
    } banners[] = {
        [OUTCOME_PASS] = {"good", "✓ Pass: no limit of the scenario was broken"},
        [OUTCOME_WRONG] = {"bad", "✗ Wrong: a check of the data or a limit failed"},
        [OUTCOME_HARNESS] = {"doubt", "! Harness error: the test did not run as planned"},
        [OUTCOME_UNKNOWN] = {"doubt", "? Unknown: a part of the result could not be measured"},
        [OUTCOME_SLOW] = {"doubt", "◷ Too slow: a limit of time or service was broken"},
    };
    page_printf(page, "<p class=\"verdict %s\" role=\"status\"><strong>%s</strong><span>",
                banners[exit].class, banners[exit].words);
    page_bytes(page, sentence);
    page_put(page, "</span></p>\n");
}

static void put_verdict(struct page *page)
{
    const struct outcome *outcome = page->outcome;
    if (outcome->ongoing && outcome->exit == OUTCOME_PASS)
        return; /* a running cluster has no limits to pass */
    page_verdict(page, outcome->exit, bytes_text(sentence_of(outcome)));
    if (outcome->stopped != NULL) {
        page_put(page, "<p>The run ended early: ");
        page_text(page, outcome->stopped);
        page_put(page, "</p>\n");
    }
    if (outcome->harness != NULL) {
        page_put(page, "<p>The run itself failed: ");
        page_text(page, outcome->harness);
        page_put(page, "</p>\n");
    }
}

static void put_header(struct page *page)
{
    const struct outcome *outcome = page->outcome;
    page_put(page, "<header>\n<p class=\"muted\">");
    if (outcome->ongoing) {
        page_put(page, "Tidemark, a running cluster: the ");
        page_duration(page, outcome->ended_ns - outcome->began_ns);
        page_put(page, " up to ");
        page_moment(page, outcome->ended_ns);
    } else {
        page_put(page, outcome->simulated ? "Tidemark, simulated run" : "Tidemark chaos run");
    }
    page_put(page, "</p>\n<h1>");
    page_text(page, outcome->scenario->name);
    page_put(page, "</h1>\n<p>");
    page_text(page, outcome->scenario->about);
    page_put(page, "</p>\n");
    put_headline(page);
    put_summary(page);
    put_verdict(page);
    page_put(page, "</header>\n<nav aria-label=\"Contents\"><ul>"
                   "<li><a href=\"#timeline\">Timeline</a></li>");
    if (facts_any_check(outcome, VERDICT_WRONG))
        page_put(page, "<li><a href=\"#wrong\">What is wrong</a></li>");
    if (outcome->expect_count > 0)
        page_put(page, "<li><a href=\"#limits\">Limits</a></li>");
    page_put(page, "<li><a href=\"#figures\">Figures</a></li>"
                   "<li><a href=\"#faults\">Faults and events</a></li>"
                   "<li><a href=\"#checkers\">Checks</a></li>"
                   "<li><a href=\"#about\">About this report</a></li></ul></nav>\n<main>\n");
}

/* ---- Foot ---- */

static void put_command(struct page *page, struct bytes command)
{
    page_put(page, "<pre><code>");
    page_bytes(page, command);
    page_put(page, "</code></pre>\n");
}

static void put_again(struct page *page, bool whole)
{
    const struct outcome *outcome = page->outcome;
    struct buf command cleanup(buf_deinit) = {0};
    facts_command(outcome, &command);
    page_put(page, "<h3 id=\"again\">Run it again</h3>\n");
    if (outcome->simulated != NULL) {
        page_put(page, "<p>The same run, to the last event:</p>\n");
        put_command(page, bytes_text(outcome->simulated));
        page_put(page, "<p>The same scenario on processes:</p>\n");
        put_command(page, buf_view(&command));
    } else {
        page_put(page, "<p>This command injects the same faults under the same load. The figures "
                       "will differ a little, as the timing of processes and disks varies.</p>\n");
        put_command(page, buf_view(&command));
        page_put(page, "<p>Judge this run again, from the directory of this page:</p>\n");
        put_command(page, bytes_literal("tidemark chaos recheck ."));
    }
    if (*outcome->scenario_text == 0)
        return;
    if (!whole) {
        buf_append_text(&page->left_out, outcome->simulated
                                             ? "<li>The scenario.</li>\n"
                                             : "<li>The scenario; it is in scenario.yaml.</li>\n");
        return;
    }
    page_put(page, "<details><summary>The scenario</summary>\n<pre><code>");
    page_text(page, outcome->scenario_text);
    page_put(page, "</code></pre></details>\n");
}

static void put_left_out(struct page *page)
{
    const struct measures *measures = page->measures;
    if (page->points_max > 0 && measures->bin_ns > 100000000) {
        buf_append_text(&page->left_out, "<li>Rates and latencies are drawn in steps of ");
        text_duration(measures->bin_ns, &page->left_out);
        buf_append_text(&page->left_out, ", not of 100 ms.</li>\n");
    }
    if (page->left_out.len > 0) {
        page_put(page, "<h3>What is not on this page</h3>\n");
        if (page->outcome->simulated == NULL && !page->outcome->ongoing)
            page_put(page, "<p>The other files of the run have these details.</p>\n");
        page_put(page, "<ul class=\"plain\">\n");
        buf_append_bytes(&page->to, buf_view(&page->left_out));
        page_put(page, "</ul>\n");
    }
}

static void put_foot(struct page *page, bool with_scenario)
{
    page_fold(page, "about", "About this report", false);
    put_facts(page);
    if (!page->outcome->ongoing)
        put_again(page, with_scenario);
    put_left_out(page);
    page_fold_end(page);
    page_end(page);
}

/* Each level halves what the one before shows; the last draws nothing. */
enum { POINTS = 2000, ROWS = 200, LEVELS = 7, SCENARIO_SHOWN_MAX = 65536 };

static void make(const struct outcome *outcome, uint32_t level, struct page *page)
{
    struct measures measures;
    measures_init(&measures, outcome, POINTS >> level);
    *page = (struct page){.outcome = outcome,
                          .measures = &measures,
                          .points_max = level + 1 < LEVELS ? POINTS >> level : 0,
                          .rows_max = ROWS >> level};
    page_begin(page, outcome->ongoing ? "Tidemark" : facts_exit(outcome->exit),
               outcome->scenario->name);
    put_header(page);
    if (facts_is_program(outcome))
        page_missing(page);
    else
        page_lost_writes(page);
    page_homes(page);
    page_timeline(page);
    page_windows(page);
    page_figures(page);
    if (!facts_is_program(outcome))
        page_lost_updates(page);
    page_staleness(page);
    page_causes(page);
    put_foot(page, level < 2 && strlen(outcome->scenario_text) <= SCENARIO_SHOWN_MAX);
    page->measures = NULL;
    measures_deinit(&measures);
}

void report_html(const struct outcome *outcome, struct buf *to)
{
    struct page page = {0};
    for (uint32_t level = 0; level < LEVELS; level++) {
        buf_deinit(&page.to);
        buf_deinit(&page.left_out);
        make(outcome, level, &page);
        if (page.to.len <= outcome->scenario->budgets.report_bytes)
            break;
    }
    buf_append_bytes(to, buf_view(&page.to));
    buf_deinit(&page.to);
    buf_deinit(&page.left_out);
}
