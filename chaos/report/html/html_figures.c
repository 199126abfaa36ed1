/* SPDX-License-Identifier: Apache-2.0 */
/* What was measured, against what was asked: first the lines of `expect`, then RPO, RTO and
 * staleness in full. */

#include <math.h>

#include "chaos/judge/measure.h"
#include "chaos/report/facts.h"
#include "chaos/report/html/page.h"
#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

static const char *range_text(struct page *page, enum scenario_metric metric,
                              struct facts_range range)
{
    struct buf text cleanup(buf_deinit) = {0};
    facts_range_print(metric, range, &text);
    return page_keep(page, &text);
}

static const char *time_text(struct page *page, bool measured, uint64_t ns)
{
    return measured && ns != RTO_UNKNOWN ? page_duration(page, ns) : "unknown";
}

/* ---- Expectations ---- */

static struct facts_range range_of(const struct outcome *outcome,
                                   const struct outcome_expect *found)
{
    enum scenario_metric metric = (enum scenario_metric)found->expect->metric;
    struct measure_bounds bounds = measure_bounds(outcome, found->expect);
    if (bounds.measured)
        return facts_times(bounds.least_ns, bounds.most_ns);
    if (measure_doubt(outcome, metric) > 0)
        return facts_figure(outcome, metric, found->expect->region);
    double actual = found->known ? found->actual : NAN;
    return (struct facts_range){actual, actual};
}

static void put_expects(struct page *page)
{
    static const char *const columns[] = {"Expected", "#Measured", "Result", NULL};
    const struct outcome *outcome = page->outcome;
    if (outcome->expect_count == 0)
        return;
    page_fold(page, "limits", "Limits", facts_any_limit_failed(outcome));
    page_table(page, "What the scenario expects", columns);
    for (uint32_t i = 0; i < outcome->expect_count; i++) {
        const struct outcome_expect *expect = &outcome->expects[i];
        page_put(page, "<tr><th scope=\"row\">%s</th>", expect->expect->text);
        page_number(page, range_text(page, expect->expect->metric, range_of(outcome, expect)));
        page_put(page, !expect->known  ? "<td class=\"nowrap doubt\">? unknown</td></tr>\n"
                       : expect->holds ? "<td class=\"nowrap good\">✓ kept</td></tr>\n"
                                       : "<td class=\"nowrap bad\">✗ broken</td></tr>\n");
    }
    page_table_end(page);
    page_put(page, "<p class=\"muted\">Figures that are measured by Region, such as error_rate, "
                   "rto, latency and staleness, are those of the worst Region, unless the limit "
                   "names one. Throughput is the sum.</p>\n");
    page_fold_end(page);
}

/* ---- Figures of the whole run ---- */

static const struct figure {
    enum scenario_metric metric;
    const char *name, *help;
} figures[] = {
    {METRIC_WRITES, "Acknowledged writes", "each item of a batch counts"},
    {METRIC_RPO_COUNT, "RPO in writes", "acknowledged writes that only a lost Region had"},
    {METRIC_RPO_ITEMS, "RPO in items", "their items, unless written or deleted again later"},
    {METRIC_RPO_TIME, "RPO in time", "from the oldest lost write to the loss"},
    {METRIC_RPO_BYTES, "RPO in bytes", "the size of the lost writes"},
    {METRIC_FAILOVER, "Failover", "the longest wait for a successful write, in any Region"},
    {METRIC_ITEM_FAILOVER, "Failover of an item",
     "the longest wait to write an item of a failed Region again"},
    {METRIC_LOST_UPDATES, "Overwritten writes", "by a write that had not seen them, or came late"},
    {METRIC_MISSING, "Missing writes", "lost or overwritten"},
    {METRIC_REPEATED_WRITES, "Repeated writes", "carried out again when they were sent again"},
    {METRIC_RESURRECTED, "Deleted items that came back", "the delete had not found them"},
    {METRIC_TORN, "Torn transactions", "only some of their items stand"},
    {METRIC_GRANTED_TWICE, "Granted twice",
     "items with two conditional writes that had not seen each other"},
    {METRIC_LOST_OTHER, "Lost without a reason", "always a bug in Tidemark"},
    {METRIC_PHANTOMS, "Phantoms", "values that nobody wrote"},
    {METRIC_ZOMBIES, "Zombies", "deleted items that came back"},
    {METRIC_CONVERGE, "Convergence",
     "from the end of the faults until all Regions are equal, including any time in which writes "
     "went on"},
};

static void put_figure(struct page *page, const struct figure *figure)
{
    page_put(page, "<tr><th scope=\"row\">%s<br/><span class=\"muted\">%s</span></th>",
             figure->name, figure->help);
    struct facts_range range = facts_figure(page->outcome, figure->metric, SCENARIO_REGION_ALL);
    page_numbers(page, range_text(page, figure->metric, range), NULL);
}

static void put_totals(struct page *page)
{
    static const char *const columns[] = {"Figure", "#Measured", NULL};
    const struct outcome *outcome = page->outcome;
    const struct failover_items *items = &outcome->failover.items;
    page_table(page, "Losses and failover", columns);
    for (size_t i = 0; i < array_len(figures); i++)
        if (scenario_never_measured(outcome->scenario, figures[i].metric) == NULL)
            put_figure(page, &figures[i]);
    page_table_end(page);
    if (items->count > 0) {
        page_put(page,
                 "<p>A write failed for %s of a failed Region. Items for which no later try "
                 "ended in a success or a failed condition: %s",
                 page_counted(page, items->count, "item"), page_count(page, items->never));
        if (items->never < items->count)
            page_put(page, ". Median wait of the others: %s",
                     page_duration(page, items->median_ns));
        page_put(page, ".</p>\n");
    }
    if (outcome->region_rpo_count != UINT64_MAX)
        page_put(page,
                 "<p>The logs of the Regions show %s. This count may include writes that no "
                 "client saw acknowledged.</p>\n",
                 page_counted(page, outcome->region_rpo_count, "lost write"));
}

/* ---- RTO ---- */

static void open_row(struct page *page, uint8_t region, const char *requests)
{
    page_put(page, "<tr><th scope=\"row\">%s %s</th>", page_region(page, region), requests);
}

static const char *const class_names[RTO_CLASS_COUNT] = {"writes", "strong reads",
                                                         "eventual reads"};

static void put_rto(struct page *page)
{
    static const char *const columns[] = {
        "Region and requests", "#p50 before", "#p99 before", "#First success", "#RTO",
        "#Unavailable",        NULL};
    const struct rto_table *table = &page->outcome->rto;
    page_put(page, "<h3>Recovery time (RTO) for clients that stay in one Region</h3>\n");
    if (table->count == 0) {
        page_put(page, "<p>No request was measured after a fault.</p>\n");
        return;
    }
    page_table(page, "Per Region and kind of request", columns);
    for (uint32_t i = 0; i < table->count; i++) {
        const struct rto_row *row = &table->rows[i];
        struct facts_range first = facts_times(row->first_success_least_ns, row->first_success_ns);
        open_row(page, row->region, class_names[row->class]);
        page_numbers(page, time_text(page, row->baseline_count > 0, row->baseline_p50_ns),
                     time_text(page, row->baseline_count > 0, row->baseline_p99_ns),
                     range_text(page, METRIC_FIRST_SUCCESS, first),
                     range_text(page, METRIC_RTO, facts_times(row->rto_least_ns, row->rto_ns)),
                     time_text(page, true, row->unavailable_ns), NULL);
    }
    page_table_end(page);
    page_put(page, "<p class=\"muted\">The RTO lasts from a fault until 99 %% of the requests "
                   "succeed quickly again, and do so for two seconds. It is unknown if no client "
                   "came back to the Region.</p>\n");
}

/* ---- Staleness and latency ---- */

static void put_staleness(struct page *page)
{
    static const char *const columns[] = {
        "Region and reads",    "#Reads", "#Stale", "#p50", "#p99", "#Max",
        "#Most writes behind", NULL};
    const struct staleness_table *table = &page->outcome->staleness;
    if (table->count == 0)
        return;
    page_put(page, "<h3>Stale reads</h3>\n");
    if (page->outcome->tally.sampled)
        page_put(page, "<p>Of Query, Scan and BatchGetItem only a sample is counted. There may be "
                       "more stale reads, and older ones.</p>\n");
    page_table(page, "Time since the newest write that the read should have seen", columns);
    for (uint32_t i = 0; i < table->count; i++) {
        const struct staleness_row *row = &table->rows[i];
        open_row(page, row->region, row->strong ? "strong" : "eventual");
        page_numbers(page, page_count(page, row->reads), page_count(page, row->stale),
                     page_duration(page, row->p50_ns), page_duration(page, row->p99_ns),
                     page_duration(page, row->max_ns), page_count(page, row->max_k), NULL);
    }
    page_table_end(page);
}

static void put_latency(struct page *page)
{
    static const char *const columns[] = {
        "Region and requests", "#Answered", "#Failed", "#Unknown", "#p50", "#p99", "#Max", NULL};
    const struct outcome *outcome = page->outcome;
    page_put(page, "<h3>All requests</h3>\n");
    if (outcome->history.count == 0) {
        page_put(page, "<p>No request was measured.</p>\n");
        return;
    }
    page_table(page, "Latency counts from the moment a request was due", columns);
    for (uint8_t i = 0; i < outcome->scenario->cluster.region_count; i++)
        for (uint32_t j = 0; j < RTO_CLASS_COUNT; j++) {
            const struct measures_class *class = &page->measures->class[i][j];
            if (class->answered + class->failed + class->info == 0)
                continue;
            open_row(page, i, class_names[j]);
            page_numbers(page, page_count(page, class->answered), page_count(page, class->failed),
                         page_count(page, class->info),
                         time_text(page, class->answered > 0, class->p50_ns),
                         time_text(page, class->answered > 0, class->p99_ns),
                         time_text(page, class->answered > 0, class->max_ns), NULL);
        }
    page_table_end(page);
}

void page_figures(struct page *page)
{
    put_expects(page);
    page_fold(page, "figures", "Figures", false);
    put_totals(page);
    put_rto(page);
    put_staleness(page);
    put_latency(page);
    page_fold_end(page);
}
