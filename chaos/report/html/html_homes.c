/* SPDX-License-Identifier: Apache-2.0 */
/* The section on home Regions: each outage of a home, and the first strays. */

#include "chaos/checker/measure/measure.h"
#include "chaos/report/facts.h"
#include "chaos/report/html/page.h"
#include "chaos/report/summary/summary.h"

static struct phrase time_of(struct takeover_time time)
{
    return time.measured
               ? facts_range_text(METRIC_TAKEOVER, range_of_times(time.least_ns, time.most_ns))
               : text_phrase("none");
}

static void put_outages(struct page *page, const struct evidence_homes *homes)
{
    uint32_t shown = page_shown(page, homes->outage_count);
    page_table(page,
               "Outages: the time to the first write elsewhere, and from the return to the last",
               "Home", "#Down", "#Takeover", "#Back", "#Failback", NULL);
    for (uint32_t i = 0; i < shown; i++) {
        uint64_t back_ns = homes->outages[i].back_ns;
        page_put(page, "<tr><th scope=\"row\">%s</th>", page_region(page, homes->outages[i].home));
        page_numbers(page, page_moment(page, homes->outages[i].down_ns).text,
                     time_of(page->outcome->home_times[i].takeover).text,
                     back_ns == 0 ? "never" : page_moment(page, back_ns).text,
                     time_of(page->outcome->home_times[i].failback).text, NULL);
    }
    page_table_end(page);
    page_cut(page, "outages", shown, homes->outage_count);
}

static void put_strays(struct page *page, const struct evidence_homes *homes)
{
    uint32_t shown = page_shown(page, homes->stray_count);
    page_table(page, "Strays: writes in another Region while the home served", "#Time", "Write",
               NULL);
    for (uint32_t i = 0; i < shown; i++) {
        const struct bytes line = summary_stray_view(page->outcome->evidence, i);
        page_put(page, "<tr><td class=\"n\">%s</td><td>%.*s</td></tr>\n",
                 page_moment(page, homes->strays[i].at_ns).text, (int)line.len,
                 (const char *)line.at);
    }
    page_table_end(page);
    page_cut(page, "strays", shown, measure_home_writes(page->outcome, HOME_STRAY));
}

void page_homes(struct page *page)
{
    const struct evidence_homes *homes = &page->outcome->evidence->homes;
    if (!homes->counted || homes->outage_count + homes->stray_count == 0)
        return;
    page_put(page, "<h2 id=\"homes\">Home Regions</h2>\n");
    if (homes->outage_count > 0)
        put_outages(page, homes);
    if (homes->stray_count > 0)
        put_strays(page, homes);
}
