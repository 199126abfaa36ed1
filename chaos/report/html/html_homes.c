/* SPDX-License-Identifier: Apache-2.0 */
/* The section on home Regions: the counts, each outage of a home, and the first strays. */

#include "chaos/judge/measure.h"
#include "chaos/report/homes.h"
#include "chaos/report/html/page.h"

enum { SHOWN_MAX = 100 };

static uint32_t count_shown(const struct page *page, uint32_t count)
{
    uint32_t most = page->rows_max < SHOWN_MAX ? page->rows_max : SHOWN_MAX;
    return count < most ? count : most;
}

static void put_outages(struct page *page, const struct outcome_homes *homes)
{
    static const char *const columns[] = {"Home", "#Down", "#Takeover", "#Back", "#Failback", NULL};
    static const char next_cell[] = "</td><td class=\"n\">";
    uint32_t shown = count_shown(page, homes->outage_count);
    page_table(page,
               "Outages: the time to the first write elsewhere, and from the return to the last",
               columns);
    for (uint32_t i = 0; i < shown; i++) {
        page_put(page, "<tr><th scope=\"row\">");
        page_region(page, homes->outages[i].home);
        page_put(page, "</th><td class=\"n\">");
        page_moment(page, homes->outages[i].down_ns);
        page_put(page, next_cell);
        report_home_time(homes->times[i].takeover, &page->to);
        page_put(page, next_cell);
        if (homes->outages[i].back_ns == 0)
            page_put(page, "never");
        else
            page_moment(page, homes->outages[i].back_ns);
        page_put(page, next_cell);
        report_home_time(homes->times[i].failback, &page->to);
        page_put(page, "</td></tr>\n");
    }
    page_table_end(page);
    page_cut(page, "outages", shown, homes->outage_count);
}

static void put_strays(struct page *page, const struct outcome_homes *homes)
{
    static const char *const columns[] = {"#Time", "Write", NULL};
    uint32_t shown = count_shown(page, homes->stray_count);
    page_table(page, "Strays: writes in another Region while the home served", columns);
    for (uint32_t i = 0; i < shown; i++) {
        page_put(page, "<tr><td class=\"n\">");
        page_moment(page, homes->strays[i].at_ns);
        page_put(page, "</td><td>");
        page_text(page, homes->strays[i].text);
        page_put(page, "</td></tr>\n");
    }
    page_table_end(page);
    page_cut(page, "strays", shown, measure_home_writes(page->outcome, HOME_STRAY));
}

void page_homes(struct page *page)
{
    const struct outcome_homes *homes = &page->outcome->homes;
    if (!homes->counted)
        return;
    page_put(page, "<h2 id=\"homes\">Home Regions</h2>\n<p>");
    report_home_counts(page->outcome, &page->to);
    page_put(page, "</p>\n");
    if (homes->outage_count > 0)
        put_outages(page, homes);
    if (homes->stray_count > 0)
        put_strays(page, homes);
}
