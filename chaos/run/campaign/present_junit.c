/* SPDX-License-Identifier: Apache-2.0 */
/* Turns a campaign into JUnit's cases: one for each share and one for each failed run. A share's
 * case passes, as the share is whole. A run of unknown result is a failure: it fails the campaign,
 * too. */

#include "chaos/run/campaign/present.h"

#include "chaos/report/facts.h"
#include "chaos/report/junit.h"
#include "conflict/base/alloc.h"

static void add_share(struct junit *junit, const struct campaign *campaign, uint32_t index)
{
    const struct campaign_share *share = &campaign->shares[index - 1];
    struct buf output cleanup(buf_deinit) = {0};
    const struct phrase name = text_phrase("share %u of %u", index, campaign->plan.place.count);
    present_results(share->results, &output);
    junit_add_case(
        junit, (struct junit_case){
                   .kind = "share", .name = name.text, .ms = share->took_ms, .output = &output});
}

static void add_failure(struct junit *junit, const struct campaign *campaign,
                        const struct campaign_failure *failure)
{
    enum junit_result result = failure->result == OUTCOME_HARNESS ? JUNIT_ERROR : JUNIT_FAILURE;
    struct buf name cleanup(buf_deinit) = {0}, details cleanup(buf_deinit) = {0};
    present_run_name(campaign, failure, &name);
    buf_printf(&details, "%s\n", failure->verdict); /* GitLab shows the content, not the message */
    present_details(failure, "", &details);
    junit_add_case(junit, (struct junit_case){.kind = "run",
                                              .name = buf_text(&name),
                                              .ms = failure->took_ms,
                                              .result = result,
                                              .type = facts_exit(failure->result),
                                              .message = bytes_text(failure->verdict),
                                              .details = buf_view(&details)});
}

void present_junit(const struct campaign *campaign, struct buf *to)
{
    const struct share_plan *plan = &campaign->plan;
    struct junit junit = {
        .title = PRESENT_JUNIT_TITLE, .suite = plan->name, .ms = campaign->took_ms};
    struct buf text cleanup(buf_deinit) = {0};
    junit_add_property(&junit, "tidemark", plan->release);
    junit_add_property(&junit, "result", facts_exit(campaign_gravest(campaign->results)));
    present_results(campaign->results, &text);
    junit_add_property(&junit, "verdict", buf_text(&text));
    for (enum share_figure figure = 0; figure < SHARE_FIGURE_COUNT && plan->mode_count == 0;
         figure++) {
        buf_reset(&text);
        present_figure(campaign, figure, &text);
        junit_add_property(&junit, share_figure_key(figure), buf_text(&text));
    }
    for (uint32_t index = 1; index <= plan->place.count; index++)
        add_share(&junit, campaign, index);
    for (uint32_t i = 0; i < campaign->failure_count; i++)
        add_failure(&junit, campaign, &campaign->failures[i]);
    junit_finish(&junit, to);
}
