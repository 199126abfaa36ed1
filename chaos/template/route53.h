/* SPDX-License-Identifier: Apache-2.0 */
#ifndef TEMPLATE_ROUTE53_H
#define TEMPLATE_ROUTE53_H

/* The resources that route a service's users, whichever kind of file described them. Every load
 * collects them, but none gives an error or a note there: a value that cannot be evaluated keeps
 * its reason for route53_routing.h.
 *
 * Only a deployment knows the IDs and host names by which resources refer to each other. So the
 * readers make up a *stand-in* for each, which has the form of the real one and names its Region.
 */

#include "chaos/tables/plan.h"

enum { ROUTES_MAX = 10000 }; /* of one load */

#define ROUTE53_STAND_IN "--made-up"             /* a part of each stand-in */
#define ROUTE53_IMPLICIT_API "ServerlessRestApi" /* that SAM makes of the events of functions */
#define ROUTE53_IMPLICIT_STAGE "Prod"
#define ROUTE53_REST_API "-rest" /* stands before that for a REST API, whose paths need a stage */
#define ROUTE53_WEBSITE "s3-website" /* a part of the host of a bucket's website */

enum route53_kind {
    ROUTE53_RECORD,
    ROUTE53_HEALTH_CHECK,
    ROUTE53_METRIC_ALARM,
    ROUTE53_ROUTING_CONTROL,
    ROUTE53_SAFETY_RULE,
    ROUTE53_REGION_SWITCH, /* a plan of ARC, which makes health checks of its own */
    ROUTE53_TARGET_GROUP,
    ROUTE53_LOAD_BALANCER,
    ROUTE53_LISTENER,
    ROUTE53_LISTENER_RULE,
    ROUTE53_API,
    ROUTE53_STAGE,
    ROUTE53_DISTRIBUTION,
    ROUTE53_ACCELERATOR,
    ROUTE53_DOMAIN /* a custom domain of API Gateway */
};

/* X(name, kind, its path in a template, its path in Terraform). A path takes a list's first value.
 * SWITCHED lists the values from all steps of a plan. A distribution has no ORIGIN_GROUP if its
 * groups have only buckets, because these serve no request of the service. */
#define ROUTE53_CONFIG "HealthCheckConfig."
#define ROUTE53_FIELD_MAP(X)                                                                       \
    X(NAME, RECORD, "Name", "name")                                                                \
    X(RECORD_TYPE, RECORD, "Type", "type")                                                         \
    X(ZONE, RECORD, "HostedZoneId", "zone_id")                                                     \
    X(SET, RECORD, "SetIdentifier", "set_identifier") /* each routing policy needs one */          \
    X(FAILOVER, RECORD, "Failover", "failover_routing_policy.type")                                \
    X(LATENCY, RECORD, "Region", "latency_routing_policy.region")                                  \
    X(WEIGHT, RECORD, "Weight", "weighted_routing_policy.weight")                                  \
    X(TTL, RECORD, "TTL", "ttl")                                                                   \
    X(VALUES, RECORD, "ResourceRecords", "records")                                                \
    X(ALIAS, RECORD, "AliasTarget.DNSName", "alias.name")                                          \
    X(TARGET_HEALTH, RECORD, "AliasTarget.EvaluateTargetHealth", "alias.evaluate_target_health")   \
    X(CHECK, RECORD, "HealthCheckId", "health_check_id")                                           \
    X(TYPE, HEALTH_CHECK, ROUTE53_CONFIG "Type", "type")                                           \
    X(HOST, HEALTH_CHECK, ROUTE53_CONFIG "FullyQualifiedDomainName", "fqdn")                       \
    X(ADDRESS, HEALTH_CHECK, ROUTE53_CONFIG "IPAddress", "ip_address")                             \
    X(ENDPOINT_TYPE, HEALTH_CHECK, ROUTE53_CONFIG "EndpointType", "endpoint_type")                 \
    X(PORT, HEALTH_CHECK, ROUTE53_CONFIG "Port", "port")                                           \
    X(PATH, HEALTH_CHECK, ROUTE53_CONFIG "ResourcePath", "resource_path")                          \
    X(SEARCH, HEALTH_CHECK, ROUTE53_CONFIG "SearchString", "search_string")                        \
    X(INTERVAL, HEALTH_CHECK, ROUTE53_CONFIG "RequestInterval", "request_interval")                \
    X(THRESHOLD, HEALTH_CHECK, ROUTE53_CONFIG "FailureThreshold", "failure_threshold")             \
    X(INVERTED, HEALTH_CHECK, ROUTE53_CONFIG "Inverted", "invert_healthcheck")                     \
    X(DISABLED, HEALTH_CHECK, ROUTE53_CONFIG "Disabled", "disabled")                               \
    X(CHECKERS, HEALTH_CHECK, ROUTE53_CONFIG "Regions", "regions")                                 \
    X(CHILDREN, HEALTH_CHECK, ROUTE53_CONFIG "ChildHealthChecks", "child_healthchecks")            \
    X(QUORUM, HEALTH_CHECK, ROUTE53_CONFIG "HealthThreshold", "child_health_threshold")            \
    X(ALARM, HEALTH_CHECK, ROUTE53_CONFIG "AlarmIdentifier.Name", "cloudwatch_alarm_name")         \
    X(ALARM_REGION, HEALTH_CHECK, ROUTE53_CONFIG "AlarmIdentifier.Region",                         \
      "cloudwatch_alarm_region")                                                                   \
    X(WITHOUT_DATA, HEALTH_CHECK, ROUTE53_CONFIG "InsufficientDataHealthStatus",                   \
      "insufficient_data_health_status")                                                           \
    X(CONTROL, HEALTH_CHECK, ROUTE53_CONFIG "RoutingControlArn", "routing_control_arn")            \
    X(ALARM_NAME, METRIC_ALARM, "AlarmName", "alarm_name")                                         \
    X(NAMESPACE, METRIC_ALARM, "Namespace", "namespace")                                           \
    X(METRIC, METRIC_ALARM, "MetricName", "metric_name")                                           \
    X(DIMENSIONS, METRIC_ALARM, "Dimensions", "dimensions")                                        \
    X(STATISTIC, METRIC_ALARM, "Statistic", "statistic")                                           \
    X(UNIT, METRIC_ALARM, "Unit", "unit")                                                          \
    X(PERCENTILE, METRIC_ALARM, "ExtendedStatistic", "extended_statistic")                         \
    X(PERIOD, METRIC_ALARM, "Period", "period")                                                    \
    X(PERIODS, METRIC_ALARM, "EvaluationPeriods", "evaluation_periods")                            \
    X(DATAPOINTS, METRIC_ALARM, "DatapointsToAlarm", "datapoints_to_alarm")                        \
    X(COMPARISON, METRIC_ALARM, "ComparisonOperator", "comparison_operator")                       \
    X(LIMIT, METRIC_ALARM, "Threshold", "threshold")                                               \
    X(MISSING, METRIC_ALARM, "TreatMissingData", "treat_missing_data")                             \
    X(CONTROL_NAME, ROUTING_CONTROL, "Name", "name")                                               \
    X(RULE_TYPE, SAFETY_RULE, "RuleConfig.Type", "rule_config.type")                               \
    X(RULE_LEAST, SAFETY_RULE, "RuleConfig.Threshold", "rule_config.threshold")                    \
    X(RULE_INVERTED, SAFETY_RULE, "RuleConfig.Inverted", "rule_config.inverted")                   \
    X(RULE_GATES, SAFETY_RULE, "GatingRule.GatingControls", "gating_controls")                     \
    X(SWITCHED, REGION_SWITCH, "Route53HealthCheckConfig.RecordName",                              \
      "route53_health_check_config.record_name")                                                   \
    X(GROUP_TYPE, TARGET_GROUP, "TargetType", "target_type")                                       \
    X(GROUP_PROTOCOL, TARGET_GROUP, "Protocol", "protocol")                                        \
    X(GROUP_ENABLED, TARGET_GROUP, "HealthCheckEnabled", "health_check.enabled")                   \
    X(GROUP_PATH, TARGET_GROUP, "HealthCheckPath", "health_check.path")                            \
    X(GROUP_INTERVAL, TARGET_GROUP, "HealthCheckIntervalSeconds", "health_check.interval")         \
    X(GROUP_TIMEOUT, TARGET_GROUP, "HealthCheckTimeoutSeconds", "health_check.timeout")            \
    X(GROUP_FAILURES, TARGET_GROUP, "UnhealthyThresholdCount", "health_check.unhealthy_threshold") \
    X(GROUP_PASSES, TARGET_GROUP, "HealthyThresholdCount", "health_check.healthy_threshold")       \
    X(GROUP_STATUSES, TARGET_GROUP, "Matcher.HttpCode", "health_check.matcher")                    \
    X(BALANCER, LISTENER, "LoadBalancerArn", "load_balancer_arn")                                  \
    X(LISTENS, LISTENER, "Port", "port")                                                           \
    X(ACTION, LISTENER, "DefaultActions.Type", "default_action.type")                              \
    X(FORWARDS, LISTENER, "DefaultActions.TargetGroupArn", "default_action.target_group_arn")      \
    X(RULE_LISTENER, LISTENER_RULE, "ListenerArn", "listener_arn")                                 \
    X(SCHEME, LOAD_BALANCER, "Scheme", "internal")                                                 \
    X(DNS_NAME, LOAD_BALANCER, "DNSName", "dns_name")                                              \
    X(API_CLOSED, API, "DisableExecuteApiEndpoint", "disable_execute_api_endpoint")                \
    X(STAGE_CLOSED, STAGE, "DisableExecuteApiEndpoint", "disable_execute_api_endpoint")            \
    X(API_REACH, API, "EndpointConfiguration.Types", "endpoint_configuration.types")               \
    X(STAGE_REACH, STAGE, "EndpointConfiguration.Type", "endpoint_configuration.types")            \
    X(STAGE_NAME, STAGE, "StageName", "stage_name")                                                \
    X(STAGE_TITLE, STAGE, "StageName", "name")                                                     \
    X(STAGE_DOMAIN, STAGE, "Domain.DomainName", "domain_name")                                     \
    X(STAGE_API, STAGE, "RestApiId", "rest_api_id")                                                \
    X(STAGE_CACHE, STAGE, "CacheClusterEnabled", "cache_cluster_enabled")                          \
    X(DEPLOYED_CACHE, STAGE, "StageDescription.CacheClusterEnabled", "cache_cluster_enabled")      \
    X(DOMAIN_NAME, DOMAIN, "DomainName", "domain_name")                                            \
    X(ORIGIN_GROUP, DISTRIBUTION, "DistributionConfig.OriginGroups.Items.Id",                      \
      "origin_group.origin_id")

enum route53_field {
#define X(name, kind, in_template, in_terraform) ROUTE53_##name,
    ROUTE53_FIELD_MAP(X)
#undef X
        ROUTE53_FIELD_COUNT
};

struct route53_path {
    enum route53_kind kind;
    const char *in_template, *in_terraform; /* keys, with dots between them */
};
extern const struct route53_path route53_paths[ROUTE53_FIELD_COUNT];

struct route53_type {
    const char *in_template, *in_terraform; /* the second may be NULL */
    enum route53_kind kind;
    const char *host; /* the end of its host's name; NULL: it has none */
};
/* NULL: the type has nothing to do with routing. */
const struct route53_type *route53_find_type(const char *name);
/* Appends the stand-in for an attribute of a resource. `type` may be NULL, and `label` is unique.
 */
void route53_make_up(const struct route53_type *type, const char *label, const char *attribute,
                     const char *region, struct buf *to);

/* With neither a text nor a doubt, the resource has no such value. */
struct route53_value {
    const char *text;  /* of a list: its first value */
    const char *doubt; /* why the value cannot be evaluated */
    uint32_t line;
    json_t *list; /* all its texts, which the plans own; NULL: it is no list */
};

struct route53_resource {
    struct route53_resource *next;
    enum route53_kind kind;
    const char *file, *name;
    uint32_t line;
    const char *id;     /* what a reference to it gives */
    uint32_t stack;     /* tells the evaluations of all templates apart */
    uint16_t region;    /* of that stack; may be REGION_ID_NONE */
    bool is_assumed;    /* the files do not tell in which Regions its template is deployed */
    bool is_of_service; /* of the Serverless Framework, and read for its default Region alone */
    bool is_relative;   /* its name may lack that of its zone */
    const char *absent; /* the Condition that leaves it out; or NULL */
    const char *doubt;  /* why it is not known whether the resource exists; or NULL */
    struct route53_value values[ROUTE53_FIELD_COUNT];
};

#define route53_each(each, plans)                                                                  \
    for (const struct route53_resource *each = (plans)->routes.first; each != NULL;                \
         each = each->next)

static inline bool route53_has(const struct route53_resource *route, enum route53_field field)
{
    return route->values[field].text != NULL || route->values[field].doubt != NULL;
}
/* Whether it is a record with failover, latency or weighted routing. */
static inline bool route53_is_routed(const struct route53_resource *route)
{
    return route53_has(route, ROUTE53_FAILOVER) || route53_has(route, ROUTE53_LATENCY) ||
           route53_has(route, ROUTE53_WEIGHT);
}

/* Keeps a copy of the resource, unless there are too many. Drops a record of a bucket's website,
 * because it leads no user to the service. */
void route53_add(struct table_plans *plans, const struct route53_resource *route);

#endif
