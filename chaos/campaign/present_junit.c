/* SPDX-License-Identifier: Apache-2.0 */
/* junit.xml has a test case for each share and one for each failed run. A share's case passes, as
 * the share is whole. A run of unknown result is a failure: it fails the campaign, too. The file is
 * valid by junit-10.xsd of Jenkins' xUnit plugin. */

#include "chaos/campaign/present.h"

#include <inttypes.h>

#include "chaos/base/text/text_output.h"
#include "chaos/report/facts.h"
#include "conflict/base/alloc.h"

static void put_time(uint64_t ms, struct buf *to)
{
    buf_printf(to, " time=\"%" PRIu64 ".%03" PRIu64 "\"", ms / 1000, ms % 1000);
}

static void open_case(const struct campaign *campaign, const char *kind, struct bytes name,
                      uint64_t ms, struct buf *to)
{
    buf_append_text(to, "    <testcase classname=\"tidemark.");
    text_xml(bytes_text(campaign->plan.name), to);
    buf_printf(to, ".%s\" name=\"", kind);
    text_xml(name, to);
    buf_append_u8(to, '"');
    put_time(ms, to);
    buf_append_text(to, ">\n");
}

static void put_share(const struct campaign *campaign, uint32_t index, struct buf *to)
{
    const struct campaign_share *share = &campaign->shares[index - 1];
    struct buf name cleanup(buf_deinit) = {0};
    buf_printf(&name, "share %u of %u", index, campaign->plan.place.count);
    open_case(campaign, "share", buf_view(&name), share->took_ms, to);
    buf_append_text(to, "      <system-out>");
    present_results(share->results, to);
    buf_append_text(to, "</system-out>\n    </testcase>\n");
}

static void put_failure(const struct campaign *campaign, const struct campaign_failure *failure,
                        struct buf *to)
{
    const char *element = failure->result == OUTCOME_HARNESS ? "error" : "failure";
    struct buf text cleanup(buf_deinit) = {0};
    present_run_name(campaign, failure, &text);
    open_case(campaign, "run", buf_view(&text), failure->took_ms, to);
    buf_printf(to, "      <%s type=\"%s\" message=\"", element, facts_exit(failure->result));
    text_xml(bytes_text(failure->verdict), to);
    buf_append_text(to, "\">");
    buf_reset(&text);
    buf_printf(&text, "%s\n", failure->verdict); /* GitLab shows the content, not the message */
    present_details(failure, "", &text);
    text_xml(buf_view(&text), to);
    buf_printf(to, "</%s>\n    </testcase>\n", element);
}

static void put_totals(const struct campaign *campaign, struct buf *to)
{
    uint64_t errors = campaign->results[OUTCOME_HARNESS];
    buf_printf(to, " tests=\"%" PRIu64 "\" failures=\"%" PRIu64 "\" errors=\"%" PRIu64 "\"",
               (uint64_t)campaign->plan.place.count + campaign->failure_count,
               campaign->failure_count - errors, errors);
    put_time(campaign->took_ms, to);
    buf_append_text(to, ">\n");
}

static void put_property(const char *name, struct bytes value, struct buf *to)
{
    buf_printf(to, "      <property name=\"%s\" value=\"", name);
    text_xml(value, to);
    buf_append_text(to, "\"/>\n");
}

static void put_properties(const struct campaign *campaign, struct buf *to)
{
    const struct share_plan *plan = &campaign->plan;
    struct buf text cleanup(buf_deinit) = {0};
    buf_append_text(to, "    <properties>\n");
    put_property("tidemark", bytes_text(plan->release), to);
    put_property("result", bytes_text(facts_exit(campaign_gravest(campaign->results))), to);
    present_results(campaign->results, &text);
    put_property("verdict", buf_view(&text), to);
    for (enum share_figure figure = 0; figure < SHARE_FIGURE_COUNT && plan->mode_count == 0;
         figure++) {
        buf_reset(&text);
        present_figure(campaign, figure, &text);
        put_property(scenario_metric_name(share_figure_metric(figure)), buf_view(&text), to);
    }
    buf_append_text(to, "    </properties>\n");
}

void present_junit(const struct campaign *campaign, struct buf *to)
{
    buf_append_text(to, "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n" PRESENT_JUNIT_MARK);
    put_totals(campaign, to);
    buf_append_text(to, "  <testsuite name=\"");
    text_xml(bytes_text(campaign->plan.name), to);
    buf_append_text(to, "\" skipped=\"0\"");
    put_totals(campaign, to);
    put_properties(campaign, to);
    for (uint32_t index = 1; index <= campaign->plan.place.count; index++)
        put_share(campaign, index, to);
    for (uint32_t i = 0; i < campaign->failure_count; i++)
        put_failure(campaign, &campaign->failures[i], to);
    buf_append_text(to, "  </testsuite>\n</testsuites>\n");
}
