/* SPDX-License-Identifier: Apache-2.0 */
/* The section on home Regions: the counts, each outage of a home, and the first strays. */

#include "chaos/judge/measure.h"
#include "chaos/report/homes.h"
#include "chaos/report/html/page.h"
#include "conflict/base/alloc.h"

enum { SHOWN_MAX = 100 };

static uint32_t count_shown(const struct page *page, uint32_t count)
{
    uint32_t most = page->rows_max < SHOWN_MAX ? page->rows_max : SHOWN_MAX;
    return count < most ? count : most;
}

static const char *time_text(struct page *page, struct takeover_time time)
{
    struct buf text cleanup(buf_deinit) = {0};
    report_home_time(time, &text);
    return page_keep(page, &text);
}

static void put_outages(struct page *page, const struct outcome_homes *homes)
{
    static const char *const columns[] = {"Home", "#Down", "#Takeover", "#Back", "#Failback", NULL};
    uint32_t shown = count_shown(page, homes->outage_count);
    page_table(page,
               "Outages: the time to the first write elsewhere, and from the return to the last",
               columns);
    for (uint32_t i = 0; i < shown; i++) {
        uint64_t back_ns = homes->outages[i].back_ns;
        page_put(page, "<tr><th scope=\"row\">%s</th>", page_region(page, homes->outages[i].home));
        page_numbers(page, page_moment(page, homes->outages[i].down_ns),
                     time_text(page, homes->times[i].takeover),
                     back_ns == 0 ? "never" : page_moment(page, back_ns),
                     time_text(page, homes->times[i].failback), NULL);
    }
    page_table_end(page);
    page_cut(page, "outages", shown, homes->outage_count);
}

static void put_strays(struct page *page, const struct outcome_homes *homes)
{
    static const char *const columns[] = {"#Time", "Write", NULL};
    uint32_t shown = count_shown(page, homes->stray_count);
    page_table(page, "Strays: writes in another Region while the home served", columns);
    for (uint32_t i = 0; i < shown; i++)
        page_put(page, "<tr><td class=\"n\">%s</td><td>%s</td></tr>\n",
                 page_moment(page, homes->strays[i].at_ns), homes->strays[i].text);
    page_table_end(page);
    page_cut(page, "strays", shown, measure_home_writes(page->outcome, HOME_STRAY));
}

void page_homes(struct page *page)
{
    const struct outcome_homes *homes = &page->outcome->homes;
    if (!homes->counted)
        return;
    struct buf counts cleanup(buf_deinit) = {0};
    report_home_counts(page->outcome, &counts);
    page_put(page, "<h2 id=\"homes\">Home Regions</h2>\n<p>%s</p>\n", buf_text(&counts));
    if (homes->outage_count > 0)
        put_outages(page, homes);
    if (homes->stray_count > 0)
        put_strays(page, homes);
}
