/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the page of a comparison. A screen of 1280 by 800 shows the verdict, eight rows, what was
 * assumed, and the first finding. So the warnings follow that finding. */

#include "chaos/run/compare/comparison.h"

#include "chaos/base/text/json_get.h"
#include "chaos/verdict/report/html/page.h"
#include "conflict/base/alloc.h"

static void put_row(struct page *page, const json_t *rows, const json_t *row, const char *base)
{
    struct buf url cleanup(buf_deinit) = {0};
    const char *name = json_get_text(row, "name");
    if (comparison_link(row, base, &url))
        page_put(page, "<tr><th scope=\"row\"><a href=\"%s\">%s</a>", buf_text(&url), name);
    else
        page_put(page, "<tr><th scope=\"row\">%s", name);
    page_put(page, " <span class=\"muted\">%s</span></th>", json_get_text(row, "about"));
    comparison_each_column(column, rows)
        if (strcmp(column->cell, "result") == 0)
            page_put(page, "<td class=\"nowrap %s\"><b>%s</b></td>", comparison_banner(row).tone,
                     comparison_cell(row, column));
        else if (strcmp(column->cell, "name") != 0)
            page_put(page, "<td>%s</td>", comparison_cell(row, column));
    page_put(page, "</tr>\n");
}

static void put_table(struct page *page, const char *label, const json_t *rows, const char *base)
{
    page_put(page,
             "<div class=\"wide outages\" tabindex=\"0\" role=\"region\" "
             "aria-label=\"%s\"><table><thead><tr>",
             label);
    comparison_each_column(column, rows)
        page_put(page, "<th scope=\"col\">%s</th>", column->heading);
    page_put(page, "</tr></thead><tbody>\n");
    json_each(row, rows)
        put_row(page, rows, row, base);
    page_table_end(page);
}

static void put_finding(struct page *page, const json_t *finding, const char *order)
{
    const json_t *output = json_object_get(finding, "output");
    page_put(page,
             "<section class=\"finding\"><h2>%s: <span class=\"%s\">%s</span></h2>\n<p>%s</p>\n",
             order, comparison_banner(finding).tone, json_get_text(finding, "name"),
             json_get_text(finding, "reason"));
    if (json_get_text(finding, "advice") != NULL)
        page_put(page, "<p><b>To do:</b> %s</p>\n", json_get_text(finding, "advice"));
    json_each(line, output)
        page_put(page, line_at == 0 ? "<pre>%s" : "\n%s", json_string_value(line));
    if (json_array_size(output) > 0)
        page_put(page, "</pre>\n");
    if (json_get_text(finding, "command") != NULL)
        page_put(page, "<p class=\"muted\">Repeat it: <code>%s</code></p>\n",
                 json_get_text(finding, "command"));
    page_put(page, "</section>\n");
}

static void put_remarks(struct page *page, const json_t *comparison, const char *tone)
{
    json_t *lines cleanup(json_decrefp) =
        note_select(json_object_get(comparison, "remarks"), "tone", tone);
    page_lines(page, tone, lines);
}

static void put_repeats(struct page *page, const json_t *rows, const char *base)
{
    json_t *all cleanup(json_decrefp) = json_array();
    json_each(row, rows)
        json_array_extend(all, json_object_get(row, "runs"));
    if (json_array_size(all) == 0)
        return;
    page_fold(page, "runs", "All runs", false);
    put_table(page, "All runs", all, base);
    page_fold_end(page);
}

void comparison_page(json_t *comparison, const char *base, struct buf *to)
{
    struct page page cleanup(page_deinit) = {0};
    const json_t *rows = json_object_get(comparison, "rows"),
                 *findings = json_object_get(comparison, "findings");
    const struct overview_verdict banner = comparison_banner(comparison);
    page_begin(&page, "Tidemark", json_get_text(comparison, "title"));
    page_put(&page,
             "<main class=\"overview\">\n<div class=\"title\"><h1>%s</h1><p "
             "class=\"muted\">%s</p></div>\n",
             json_get_text(comparison, "title"), json_get_text_or(comparison, "date", ""));
    if (findings != NULL)
        page_put(
            &page,
            "<p class=\"verdict %s\" role=\"status\"><strong>%s</strong> <span>%s</span></p>\n",
            banner.tone, banner.word, json_get_text(comparison, "verdict"));
    json_t *setup cleanup(json_decrefp) = comparison_setup_new(comparison);
    page_lines(&page, "setup", setup);
    put_table(&page, "Outages", rows, base);
    page_put(&page,
             "<p class=\"muted legend\">Failover: the time until the users' operations worked "
             "again, or their longest wait. Lost or stranded: "
             "writes that only a dead Region had, and the oldest one's age; they return unless its "
             "data is destroyed. Overwritten: replaced by a write that had not seen them. %s</p>\n",
             json_get_text_or(comparison, "footnote", ""));
    put_remarks(&page, comparison, "plain");
    if (json_array_size(findings) > 0)
        put_finding(&page, json_array_get(findings, 0), "Fix first");
    put_remarks(&page, comparison, "warning");
    json_each(finding, findings)
        if (finding_at > 0)
            put_finding(&page, finding, "Then");
    put_repeats(&page, rows, base);
    page_end(&page);
    buf_append_bytes(to, buf_view(&page.to));
}
