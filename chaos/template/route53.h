/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TEMPLATE_ROUTE53_H
#define TEMPLATE_ROUTE53_H

/* A route is a health check of Route 53, or a record with a routing policy, whichever kind of file
 * described it. Every load collects the routes, but none gives an error or a note there: a value
 * that cannot be evaluated keeps its reason for route53_routing.h. */

#include "chaos/tables/plan.h"

enum { ROUTES_MAX = 1000 }; /* of one load */

/* X(name, of a check, its path in a template, its path in Terraform) */
#define ROUTE53_FIELD_MAP(X)                                                                       \
    X(FAILOVER, false, "Failover", "failover_routing_policy.type")                                 \
    X(LATENCY, false, "Region", "latency_routing_policy.region")                                   \
    X(SET, false, "SetIdentifier", "set_identifier") /* each routing policy needs one */           \
    X(TTL, false, "TTL", "ttl")                                                                    \
    X(ALIAS, false, "AliasTarget", "alias")                                                        \
    X(TARGET_HEALTH, false, "AliasTarget.EvaluateTargetHealth", "alias.evaluate_target_health")    \
    X(CHECK, false, "HealthCheckId", "health_check_id")                                            \
    X(TYPE, true, "HealthCheckConfig.Type", "type")                                                \
    X(PATH, true, "HealthCheckConfig.ResourcePath", "resource_path")                               \
    X(INTERVAL, true, "HealthCheckConfig.RequestInterval", "request_interval")                     \
    X(THRESHOLD, true, "HealthCheckConfig.FailureThreshold", "failure_threshold")                  \
    X(INVERTED, true, "HealthCheckConfig.Inverted", "invert_healthcheck")                          \
    X(DISABLED, true, "HealthCheckConfig.Disabled", "disabled")                                    \
    X(CHECKERS, true, "HealthCheckConfig.Regions", "regions")

enum route53_field {
#define X(name, of_check, in_template, in_terraform) ROUTE53_##name,
    ROUTE53_FIELD_MAP(X)
#undef X
        ROUTE53_FIELD_COUNT
};

struct route53_path {
    bool of_check;
    const char *in_template, *in_terraform; /* keys, with dots between them */
};
extern const struct route53_path route53_paths[ROUTE53_FIELD_COUNT];

/* With neither a text nor a doubt, the resource has no such value. */
struct route53_value {
    const char *text;  /* ROUTE53_COLLECTION for a list or a mapping */
    const char *doubt; /* why the value cannot be evaluated */
    uint32_t line;
};
#define ROUTE53_COLLECTION "{...}"

struct route53_resource {
    const char *file, *name;
    uint32_t line;
    bool is_check;
    const char *doubt; /* why it is not known whether the resource exists; or NULL */
    /* Its keys are the names of the check, or those by which the record refers to its check. */
    json_t *check_names;
    struct route53_value values[ROUTE53_FIELD_COUNT];
};

static inline bool route53_has(const struct route53_resource *route, enum route53_field field)
{
    return route->values[field].text != NULL || route->values[field].doubt != NULL;
}
/* Whether it is a record with failover or latency routing. */
static inline bool route53_fails_over(const struct route53_resource *route)
{
    return route53_has(route, ROUTE53_FAILOVER) || route53_has(route, ROUTE53_LATENCY);
}

/* Keeps a copy of the route, with no check_names yet. NULL: it is a plain record, or one too many.
 * The result is valid until the next call. */
struct route53_resource *route53_add(struct table_plans *plans,
                                     const struct route53_resource *route);
void route53_add_name(struct route53_resource *route, const char *name);

#endif
