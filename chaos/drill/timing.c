/* SPDX-License-Identifier: Apache-2.0 */
/* Fits a drill's times to its thresholds, its runbook and its service's routing. An outage that
 * ends before the routing can move all users would show its own length as the failover time. */

#include "chaos/drill/plan.h"

#include <inttypes.h>

#include "chaos/base/text/text.h"
#include "chaos/base/text/value.h"
#include "conflict/base/check.h"
#include "conflict/base/time_units.h"

enum { DOWN_LEAST_MS = 20000, SPARE_MS = 5000 };

uint64_t drill_ms_of(const char *time)
{
    uint64_t ns;
    check(value_time(bytes_text(time), &ns));
    return ns / MS_NS;
}

static uint64_t longer(uint64_t a_ms, uint64_t b_ms)
{
    return a_ms > b_ms ? a_ms : b_ms;
}

static uint64_t beyond(uint64_t ms, uint64_t least_ms)
{
    return longer(ms, least_ms) - least_ms;
}

/* Returns the longest threshold that the outage must outlast, or it could not be broken: among
 * those that the users' recovery settles, or among the others. */
static uint64_t longest_wait_ms(const struct thresholds *thresholds, bool of_users)
{
    uint64_t longest_ms = 0, ns;
    for (uint32_t i = 0; i < thresholds->count; i++) {
        const enum scenario_metric metric = thresholds->at[i].metric;
        if (scenario_metric_info(metric)->timing && metric != METRIC_FAILBACK &&
            of_users == (metric == METRIC_FAILOVER || metric == METRIC_USER_OUTAGE ||
                         metric == METRIC_ERROR_SPAN) &&
            value_time(bytes_text(thresholds->at[i].value), &ns))
            longest_ms = longer(longest_ms, ns / MS_NS + SPARE_MS);
    }
    return longest_ms;
}

/* Returns the time and a fifth more, in whole seconds. */
static uint64_t room_ms(uint64_t ns)
{
    return (ns / MS_NS * 6 / 5 + 999) / 1000 * 1000;
}

static uint64_t needed_ns(const struct drill_plan *plan, const struct service_settings *service)
{
    return (service->regions != 0 ? service_outage_ns(service) : 0) +
           (plan->runbook.failover != NULL ? drill_ms_of(plan->runbook.delay) * MS_NS : 0);
}

void drill_fit_times(struct drill_plan *plan, const struct service_settings *service,
                     uint64_t settle_ms)
{
    struct drill_times *times = &plan->times;
    const uint64_t delay_ms = plan->runbook.failover != NULL ? drill_ms_of(plan->runbook.delay) : 0;
    const uint64_t wait_ms = scenario_longest_wait_ns(plan->journeys) / MS_NS;
    const uint64_t down_ms =
        longer(delay_ms + wait_ms + room_ms(needed_ns(plan, service) - delay_ms * MS_NS),
               longer(longest_wait_ms(&plan->thresholds, false),
                      longer(DOWN_LEAST_MS, delay_ms + SPARE_MS)));
    const uint64_t settled_ms = longer(settle_ms + SPARE_MS, DRILL_RETURNED_MS);
    const uint64_t after_ms =
        longer(service->regions != 0 ? room_ms(service_move_ns(service)) : 0, settled_ms);
    if (service->regions != 0)
        times->scale_out_ms = service->start_ns / MS_NS + SERVICE_TRIAL_MS_MAX + SPARE_MS;
    if (plan->down == NULL) {
        times->down = text_phrase("%.15gs", (double)down_ms / 1e3);
        times->overtime_ms = beyond(longest_wait_ms(&plan->thresholds, true), down_ms);
        plan->down = times->down.text;
    }
    if (plan->after == NULL) {
        times->after = text_phrase("%.15gs", (double)after_ms / 1e3);
        times->early_ms = after_ms - settled_ms;
        plan->after = times->after.text;
    }
}

void drill_note_short_outage(const struct drill_plan *plan, const struct service_settings *service)
{
    const uint64_t ns = needed_ns(plan, service);
    if (service->regions != 0 && drill_ms_of(plan->down) < ns / MS_NS)
        fprintf(stderr,
                "note: the routing needs up to %g s to move all users, but the outage lasts %s: "
                "to leave a margin, use --for %" PRIu64 "s\n",
                (double)ns / 1e9, plan->down, room_ms(ns) / 1000);
}
