/* SPDX-License-Identifier: Apache-2.0 */
/* The table of a program's missing writes. Each table gets its share of the rows, and lost updates
 * and doubtful writes come last, so that thousands of other writes do not hide a few lost orders.
 */

#include "chaos/base/text/json_get.h"
#include "chaos/checker/measure/overwrites.h"
#include "chaos/report/html/page.h"
#include "chaos/report/lost.h"
#include "chaos/report/report.h"
#include "chaos/report/summary/summary.h"
#include "conflict/base/array.h"

enum { SHOWN_MAX = 100, IMAGE_SHOWN_MAX = 400 /* bytes */ };

static void put_why(struct page *page, struct missing_write loss, struct overwrite overwrite)
{
    struct buf line cleanup(buf_deinit) = {0};
    loss.image = NULL;
    loss.key = "null"; /* jansson refuses some keys */
    report_lost_entry(page->outcome, &loss, &line);
    json_t *write cleanup(json_decrefp) = json_loads(buf_text(&line), 0, NULL);
    json_t *why cleanup(json_decrefp) = lost_why(write);
    page_put(page, loss.doubtful ? "<td><b>not certain:</b> " : "<td>");
    page_put(page, "%s", json_get_text(why, "text"));
    if (overwrite.at_ns != 0)
        page_put(page, " <span class=\"muted nowrap\">(%s)</span>",
                 summary_moment(page->outcome, overwrite.at_ns).text);
    page_put(page, "</td>");
}

static const char *now_of(const struct missing_write *loss, bool unsettled)
{
    static const char *const states[MISSING_STATE_COUNT] = {
        [MISSING_GONE] = "gone",
        [MISSING_OLDER] = "has an older value",
        [MISSING_WRITTEN_AGAIN] = "has a later write, made without this one",
        [MISSING_DELETED_LATER] = "was deleted later",
        [MISSING_UNREAD] = "could not be read",
    };
    if (unsettled && loss->reason == MISSING_DOWN && loss->state == MISSING_GONE)
        return "in no serving Region";
    return loss->deletion && loss->state == MISSING_OLDER ? "the deleted item is back"
                                                          : states[loss->state];
}

static void put_work(struct page *page, const struct history_op *op)
{
    const struct lost_work work = lost_work(&page->outcome->history, op);
    if (work.unit != NULL && strcmp(work.unit, work.trace.text) != 0)
        page_put(page, "<br><span class=\"muted\">unit</span> <code>%s</code>", work.unit);
    if (work.trace.text[0] != 0)
        page_put(page, "<br><span class=\"muted\">trace</span> <code>%s</code>", work.trace.text);
}

static void put_row(struct page *page, const struct missing_write *loss, struct overwrite overwrite)
{
    const struct history_op *op = &page->outcome->history.ops[loss->op];
    struct buf text cleanup(buf_deinit) = {0};
    lost_key(page->outcome->versions, op->key, loss->key, &text);
    page_put(page, "<tr><th scope=\"row\">%s <span class=\"muted\">%s %s</span>",
             page_keep(page, &text), loss->deletion ? "deletion in" : "in", loss->table);
    put_work(page, op);
    page_put(page, "</th>");
    page_number(page, page_moment(page, op->return_ns).text);
    page_put(page, "<td class=\"nowrap\">%s</td>", page_region(page, history_writer(op)));
    put_why(page, *loss, overwrite);
    page_put(page, "<td>%s%s", now_of(loss, page->outcome->evidence->unsettled),
             loss->table_deleted ? "; then its table was deleted" : "");
    if (loss->image != NULL && !page->outcome->evidence->no_values) {
        text_line(bytes_text(loss->image), IMAGE_SHOWN_MAX, &text);
        page_put(page, "<details><summary>What was written</summary><code>%s</code></details>",
                 buf_text(&text));
    }
    page_put(page, "</td></tr>\n");
}

void page_missing(struct page *page)
{
    static const uint32_t order[] = {LOST_RPO | LOST_UNEXPLAINED, LOST_OVERWRITTEN, LOST_DOUBTFUL};
    const struct missing_writes *missing = &page->outcome->missing;
    uint32_t count = 0, most = page_shown(page, SHOWN_MAX);
    if (missing->count == 0)
        return;
    page_put(page, "<h2 id=\"missing\">Missing writes (%s)</h2>\n<div class=\"missing\">",
             text_count(missing->count).text);
    page_table(page, "The program was told that each of these writes had succeeded", "Item",
               "#Written", "In", "Why", "Item now", NULL);
    uint32_t *list cleanup(array_free) = xcalloc(missing->count, sizeof(*list));
    for (size_t group = 0; group < array_len(order); group++)
        for (uint32_t i = 0; i < missing->count; i++)
            if (lost_is_in(&missing->at[i], order[group]))
                list[count++] = i;
    struct overwrite *overwrites cleanup(array_free) = overwrites_new(page->outcome);
    uint32_t shown = lost_share(page->outcome, list, count, most);
    for (uint32_t i = 0; i < shown; i++)
        put_row(page, &missing->at[list[i]], overwrites[list[i]]);
    page_table_end(page);
    page_put(page, "</div>");
    page_cut(page, "missing writes", shown, missing->count);
    page_put(page, page->outcome->evidence->ongoing
                       ? "<p class=\"muted\"><code>GET /v1/lost</code>"
                       : "<p class=\"muted\">The file <code>" REPORT_LOST_NAME
                         "</code> of this run");
    page_put(page, " lists the writes with their exact keys.</p>\n");
}
