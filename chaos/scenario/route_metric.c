/* SPDX-License-Identifier: Apache-2.0 */
/* The metrics of API Gateway and of an ALB that the load balancer measures for checks of alarms. */

#include <math.h>
#include <string.h>

#include "chaos/base/text/value.h"
#include "chaos/scenario/hosted_zone.h"
#include "conflict/base/check.h"

#define GATEWAY "AWS/ApiGateway"
#define ALB "AWS/ApplicationELB"

static const struct route_metric metrics[] = {
    {GATEWAY, "Count", ROUTE_REQUESTS, false, NULL},
    {GATEWAY, "4XXError", ROUTE_4XX, false, "ApiId="},
    {GATEWAY, "4xx", ROUTE_4XX, false, "ApiName="},
    {GATEWAY, "5XXError", ROUTE_5XX, false, "ApiId="},
    {GATEWAY, "5xx", ROUTE_5XX, false, "ApiName="},
    {GATEWAY, "Latency", ROUTE_MILLISECONDS, false, NULL},
    {GATEWAY, "IntegrationLatency", ROUTE_MILLISECONDS, false, NULL},
    {ALB, "RequestCount", ROUTE_REQUESTS, false, NULL},
    {ALB, "HTTPCode_Target_4XX_Count", ROUTE_4XX, true, NULL},
    {ALB, "HTTPCode_Target_5XX_Count", ROUTE_ANSWERED_5XX, true, NULL},
    {ALB, "HTTPCode_ELB_5XX_Count", ROUTE_UNANSWERED, true, NULL},
    {ALB, "TargetResponseTime", ROUTE_SECONDS, false, NULL},
};

const struct route_metric *route_metric_find(const struct route_alarm *alarm)
{
    static const struct route_metric none = {GATEWAY, "", ROUTE_NOTHING, true, NULL};
    for (const struct route_metric *at = metrics; at < metrics + array_len(metrics); at++) {
        if (strcmp(at->namespace, alarm->namespace) != 0 || strcmp(at->name, alarm->metric) != 0)
            continue;
        for (uint32_t i = 0; at->foreign != NULL && i < alarm->dimensions.count; i++)
            if (strncmp(alarm->dimensions.at[i], at->foreign, strlen(at->foreign)) == 0)
                return &none;
        return at;
    }
    return NULL;
}

double route_statistic_share(const char *statistic)
{
    static const char *const plain[] = {"Sum", "Average", "Minimum", "Maximum", "SampleCount"};
    double percent;
    for (size_t i = 0; i < array_len(plain); i++)
        if (strcmp(statistic, plain[i]) == 0)
            return 0;
    return *statistic == 'p' && value_number(bytes_text(statistic + 1), &percent) && percent > 0 &&
                   percent <= 100
               ? percent / 100
               : NAN;
}
