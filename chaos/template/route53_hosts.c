/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/template/route53_hosts.h"

#include <strings.h>

#include "chaos/base/text/json_get.h"
#include "chaos/template/route53_wiring.h"
#include "conflict/base/alloc.h"

/* A custom domain that APIs of several Regions have is the public name. */
static struct route53_host find_domain(const struct table_plans *plans, const char *host)
{
    struct route53_host found = {0};
    route53_each(route, plans) {
        const char *name =
            route->values[route->kind == ROUTE53_STAGE ? ROUTE53_STAGE_DOMAIN : ROUTE53_DOMAIN_NAME]
                .text;
        if (name == NULL || route->absent != NULL || strcasecmp(name, host) != 0)
            continue;
        found.is_public |= found.region != REGION_ID_NONE && found.region != route->region;
        found.region = route->region;
    }
    return found;
}

struct route53_host route53_find_host(const struct table_plans *plans, const json_t *given,
                                      const char *host)
{
    struct wiring wiring = {.plans = plans, .given = given};
    const struct wiring_target target = wiring_follow(&wiring, &(struct route53_resource){0}, host);
    const bool is_placed = json_object_get(json_object_get(given, "places"), host) != NULL;
    const bool is_ours = target.routed != NULL || strstr(target.host, ROUTE53_STAND_IN) != NULL ||
                         (strcasecmp(target.host, host) != 0 && target.region != REGION_ID_NONE);
    arena_deinit(&wiring.arena);
    return is_placed || is_ours
               ? (struct route53_host){target.routed != NULL && !is_placed, target.region}
               : find_domain(plans, host);
}

bool route53_has_stage(const struct table_plans *plans, struct bytes name)
{
    route53_each(route, plans)
        for (int field = ROUTE53_STAGE_NAME; field <= ROUTE53_STAGE_TITLE; field++)
            if (route->values[field].text != NULL && bytes_is(name, route->values[field].text))
                return true;
    return false;
}
