/* SPDX-License-Identifier: Apache-2.0 */
/* A Region with a spare must never have two processes that answer. The run has asked each old owner
 * that still lived (stores.c), and has noted the result as an event. */

#include "chaos/checker/judge.h"

#include <inttypes.h>

bool judge_owners(struct outcome *outcome, struct verdict *ret)
{
    uint64_t takeovers = 0, fenced = 0, answers = 0;
    verdict_init(ret);
    if (outcome->scenario->cluster.spares == 0)
        return false;
    for (uint32_t i = 0; i < outcome->evidence->event_count; i++) {
        const struct evidence_event *event = &outcome->evidence->events[i];
        takeovers += strcmp(event->kind, EVIDENCE_TAKEOVER) == 0;
        fenced += strcmp(event->kind, EVIDENCE_FENCED) == 0;
        if (strcmp(event->kind, EVIDENCE_TWO_OWNERS) != 0)
            continue;
        answers++;
        verdict_worsen(ret, VERDICT_WRONG, "%s had two owners: %s",
                       scenario_region_name(&outcome->scenario->cluster, event->region),
                       event->text);
    }
    verdict_figure(ret, "takeovers", takeovers);
    verdict_figure(ret, "old_owners_silent", fenced);
    verdict_figure(ret, "old_owners_answers", answers);
    verdict_conclude(ret, &outcome->history);
    return true;
}
