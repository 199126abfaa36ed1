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
    {GATEWAY, "Count", ROUTE_REQUESTS, false},
    {GATEWAY, "4XXError", ROUTE_4XX, false},
    {GATEWAY, "4xx", ROUTE_4XX, false},
    {GATEWAY, "5XXError", ROUTE_5XX, false},
    {GATEWAY, "5xx", ROUTE_5XX, false},
    {GATEWAY, "Latency", ROUTE_MILLISECONDS, false},
    {GATEWAY, "IntegrationLatency", ROUTE_MILLISECONDS, false},
    {ALB, "RequestCount", ROUTE_REQUESTS, false},
    {ALB, "HTTPCode_Target_4XX_Count", ROUTE_4XX, true},
    {ALB, "HTTPCode_Target_5XX_Count", ROUTE_ANSWERED_5XX, true},
    {ALB, "HTTPCode_ELB_5XX_Count", ROUTE_UNANSWERED, true},
    {ALB, "TargetResponseTime", ROUTE_SECONDS, false},
};

const struct route_metric *route_metric_find(const struct route_alarm *alarm)
{
    for (size_t i = 0; i < array_len(metrics); i++)
        if (strcmp(metrics[i].namespace, alarm->namespace) == 0 &&
            strcmp(metrics[i].name, alarm->metric) == 0)
            return &metrics[i];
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
