/* SPDX-License-Identifier: Apache-2.0 */

#include "chaos/template/route53.h"

#include <string.h>

#include "chaos/base/text/text_output.h"
#include "conflict/base/alloc.h"
#include "conflict/base/array.h"

enum { TEXT_BYTES_MAX = 4096 }; /* more than any setting takes, so a text that is cut is refused */

const struct route53_path route53_paths[ROUTE53_FIELD_COUNT] = {
#define X(name, kind, in_template, in_terraform) {ROUTE53_##kind, in_template, in_terraform},
    ROUTE53_FIELD_MAP(X)
#undef X
};

#define ELB "AWS::ElasticLoadBalancingV2::"
#define GATEWAY "execute-api."

static const struct route53_type types[] = {
    {"AWS::Route53::RecordSet", "aws_route53_record", ROUTE53_RECORD, NULL},
    {"AWS::Route53::RecordSetGroup", NULL, ROUTE53_RECORD, NULL},
    {"AWS::Route53::HealthCheck", "aws_route53_health_check", ROUTE53_HEALTH_CHECK, NULL},
    {"AWS::CloudWatch::Alarm", "aws_cloudwatch_metric_alarm", ROUTE53_METRIC_ALARM, NULL},
    {"AWS::Route53RecoveryControl::RoutingControl",
     "aws_route53recoverycontrolconfig_routing_control", ROUTE53_ROUTING_CONTROL, NULL},
    {"AWS::Route53RecoveryControl::SafetyRule", "aws_route53recoverycontrolconfig_safety_rule",
     ROUTE53_SAFETY_RULE, NULL},
    {"AWS::ARCRegionSwitch::Plan", "aws_arcregionswitch_plan", ROUTE53_REGION_SWITCH, NULL},
    {ELB "TargetGroup", "aws_lb_target_group", ROUTE53_TARGET_GROUP, NULL},
    {ELB "TargetGroup", "aws_alb_target_group", ROUTE53_TARGET_GROUP, NULL},
    {ELB "Listener", "aws_lb_listener", ROUTE53_LISTENER, NULL},
    {ELB "Listener", "aws_alb_listener", ROUTE53_LISTENER, NULL},
    {ELB "ListenerRule", "aws_lb_listener_rule", ROUTE53_LISTENER_RULE, NULL},
    {ELB "ListenerRule", "aws_alb_listener_rule", ROUTE53_LISTENER_RULE, NULL},
    {ELB "LoadBalancer", "aws_lb", ROUTE53_LOAD_BALANCER, "elb."},
    {ELB "LoadBalancer", "aws_alb", ROUTE53_LOAD_BALANCER, "elb."},
    {"AWS::ApiGateway::Stage", "aws_api_gateway_stage", ROUTE53_STAGE, GATEWAY},
    {"AWS::ApiGateway::Deployment", "aws_api_gateway_deployment", ROUTE53_STAGE, GATEWAY},
    {"AWS::ApiGatewayV2::Stage", "aws_apigatewayv2_stage", ROUTE53_STAGE, GATEWAY},
    {"AWS::Serverless::Api", NULL, ROUTE53_STAGE, GATEWAY},
    {"AWS::Serverless::HttpApi", NULL, ROUTE53_STAGE, GATEWAY},
    {"AWS::ApiGateway::RestApi", "aws_api_gateway_rest_api", ROUTE53_API, GATEWAY},
    {"AWS::ApiGatewayV2::Api", "aws_apigatewayv2_api", ROUTE53_API, GATEWAY},
    {"AWS::ApiGateway::DomainName", "aws_api_gateway_domain_name", ROUTE53_DOMAIN, GATEWAY},
    {"AWS::ApiGatewayV2::DomainName", "aws_apigatewayv2_domain_name", ROUTE53_DOMAIN, GATEWAY},
    {"AWS::CloudFront::Distribution", "aws_cloudfront_distribution", ROUTE53_DISTRIBUTION,
     "cloudfront.net."},
    {"AWS::GlobalAccelerator::Accelerator", "aws_globalaccelerator_accelerator",
     ROUTE53_ACCELERATOR, "awsglobalaccelerator.com."},
};

const struct route53_type *route53_find_type(const char *name)
{
    for (const struct route53_type *type = types; type < types + array_len(types); type++)
        if (name != NULL && (strcmp(name, type->in_template) == 0 ||
                             (type->in_terraform != NULL && strcmp(name, type->in_terraform) == 0)))
            return type;
    return NULL;
}

/* A URL has its scheme, because templates cut the host out of it. */
void route53_make_up(const struct route53_type *type, const char *label, const char *attribute,
                     const char *region, struct buf *to)
{
    const bool is_url = strstr(attribute, "Url") != NULL || strstr(attribute, "Endpoint") != NULL;
    buf_printf(to, "%s%s%s" ROUTE53_STAND_IN ".%s%s%s", is_url ? "https://" : "",
               type != NULL && strstr(type->in_template, "::DomainName") != NULL ? "d-" : "", label,
               type != NULL && type->host != NULL ? type->host : "", region,
               strstr(attribute, "Url") != NULL ? "/" : "");
}

/* Copies the text as one line, because messages quote it. NULL stays NULL. */
static const char *copy_line(struct table_plans *plans, const char *text)
{
    struct buf line cleanup(buf_deinit) = {0};
    if (text == NULL)
        return NULL;
    text_line(bytes_text(text), TEXT_BYTES_MAX, &line);
    return bytes_copy_text(&plans->arena, buf_view(&line));
}

static bool leads_to_website(const struct route53_resource *route, enum route53_field field)
{
    return route->values[field].text != NULL &&
           strstr(route->values[field].text, ROUTE53_WEBSITE) != NULL;
}

void route53_add(struct table_plans *plans, const struct route53_resource *route)
{
    struct plan_routes *routes = &plans->routes;
    if (leads_to_website(route, ROUTE53_ALIAS) || leads_to_website(route, ROUTE53_VALUES))
        return;
    routes->lacks_some |= routes->count == ROUTES_MAX;
    if (routes->regions == 0 || routes->count == ROUTES_MAX)
        return;
    struct route53_resource *kept = arena_copy(&plans->arena, route, sizeof(*route));
    const char **texts[] = {&kept->file, &kept->name, &kept->id, &kept->absent, &kept->doubt};
    for (size_t i = 0; i < array_len(texts); i++)
        *texts[i] = copy_line(plans, *texts[i]);
    for (struct route53_value *at = kept->values; at < kept->values + ROUTE53_FIELD_COUNT; at++)
        *at = (struct route53_value){copy_line(plans, at->text), copy_line(plans, at->doubt),
                                     at->line > 0 ? at->line : route->line, at->list};
    *(routes->count++ > 0 ? &routes->last->next : &routes->first) = kept;
    routes->last = kept;
}
