/* SPDX-License-Identifier: Apache-2.0 */
#include "chaos/service/alarm_rule.h"

#include <math.h>
#include <string.h>

static bool breaches(const struct alarm_rule *rule, double value)
{
    if (value == rule->threshold)
        return strstr(rule->comparison, "OrEqual") != NULL;
    return (value > rule->threshold) == (strstr(rule->comparison, "Greater") != NULL);
}

static const char *state_of(const struct alarm_rule *rule, struct alarm_finding found)
{
    bool fills_breaching = strcmp(rule->missing, "breaching") == 0;
    if (found.breaching + (fills_breaching ? rule->periods - found.real : 0) >= rule->to_alarm)
        return "ALARM";
    if (found.breaching < found.real || strcmp(rule->missing, "notBreaching") == 0)
        return "OK";
    if (strcmp(rule->missing, "ignore") == 0)
        return NULL;
    if (found.real == 0)
        return "INSUFFICIENT_DATA";
    return found.age >= rule->to_alarm ? "ALARM" : NULL;
}

struct alarm_finding alarm_rule_apply(const struct alarm_rule *rule, const double *points)
{
    struct alarm_finding found = {0};
    for (uint32_t i = 0; i < rule->periods + ALARM_EXTRA_PERIODS && found.real < rule->periods;
         i++) {
        if (isnan(points[i]))
            continue;
        found.real++;
        found.breaching += breaches(rule, points[i]);
        found.age = i + 1;
    }
    found.state = state_of(rule, found);
    return found;
}
