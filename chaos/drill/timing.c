/* SPDX-License-Identifier: Apache-2.0 */
/* Fits a drill's times to its thresholds and to its service's routing. An outage that ends before
 * the routing can move all users would show its own length as the failover time. */

#include "chaos/drill/plan.h"

#include <inttypes.h>

#include "chaos/base/os/option.h"
#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "chaos/base/text/value.h"
#include "conflict/base/check.h"

#define MS_NS UINT64_C(1000000)
enum { DOWN_DEFAULT_MS = 20000, DOWN_SPARE_MS = 5000, AFTER_DEFAULT_MS = 15000 };

/* Returns the longest threshold that the outage must outlast, or it could not be broken. */
static uint64_t longest_wait_ms(const struct thresholds *thresholds)
{
    uint64_t longest_ns = 0, ns;
    for (uint32_t i = 0; i < thresholds->count; i++) {
        enum scenario_metric metric = thresholds->at[i].metric;
        if (scenario_metric_info(metric)->timing && metric != METRIC_FAILBACK &&
            value_time(bytes_text(thresholds->at[i].value), &ns) && ns > longest_ns)
            longest_ns = ns;
    }
    return longest_ns / MS_NS;
}

/* Returns the routing's longest move and a fifth more, in whole seconds. */
static uint64_t room_for_move_ms(const struct service_settings *service)
{
    return service->regions == 0 ? 0
                                 : (service_move_ns(service) / MS_NS * 6 / 5 + 999) / 1000 * 1000;
}

static struct phrase longer_of(uint64_t a_ms, uint64_t b_ms)
{
    return text_phrase("%.15gs", (double)(a_ms > b_ms ? a_ms : b_ms) / 1e3);
}

void drill_fit_times(struct drill_plan *plan, const struct service_settings *service)
{
    uint64_t move_ms = room_for_move_ms(service);
    uint64_t wait_ms = longest_wait_ms(&plan->thresholds) + DOWN_SPARE_MS;
    plan->default_down = longer_of(wait_ms > move_ms ? wait_ms : move_ms, DOWN_DEFAULT_MS);
    plan->default_after = longer_of(move_ms, AFTER_DEFAULT_MS);
    plan->down = plan->down != NULL ? plan->down : plan->default_down.text;
    plan->after = plan->after != NULL ? plan->after : plan->default_after.text;
}

void drill_note_short_outage(const struct drill_plan *plan, const struct service_settings *service)
{
    uint64_t down_ns;
    check(value_time(bytes_text(plan->down), &down_ns));
    if (service->regions != 0 && down_ns < service_move_ns(service))
        fprintf(stderr,
                "note: the routing needs up to %g s to move all users, but the outage lasts %s: "
                "use --for %" PRIu64 "s\n",
                (double)service_move_ns(service) / 1e9, plan->down,
                room_for_move_ms(service) / 1000);
}

static bool judges_time(const struct thresholds *thresholds)
{
    for (uint32_t i = 0; i < thresholds->count; i++)
        if (scenario_metric_info(thresholds->at[i].metric)->timing)
            return true;
    return false;
}

char *drill_routing_warning_new(const struct drill_plan *plan, const struct config_service *service)
{
    const struct service_settings *quick = &service->settings, usual = service_with_route53(*quick);
    if (quick->regions == 0 || !judges_time(&plan->thresholds))
        return NULL;
    json_each_member(key, ignored, service->mapping)
        if (option_is_among(key, bytes_literal("preset|interval|threshold|ttl")))
            return NULL;
    return text_new("The thresholds are judged with the quick default routing, which moves all "
                    "users within %g s. Route 53's usual settings would add up to %g s. %s",
                    (double)service_move_ns(quick) / 1e9,
                    (double)(service_move_ns(&usual) - service_move_ns(quick)) / 1e9,
                    plan->files_have_routing
                        ? "Your templates have their own routing: add --routing template."
                        : "Add --routing route53, or --routing quick to keep the default.");
}
