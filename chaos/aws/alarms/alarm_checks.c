/* SPDX-License-Identifier: Apache-2.0 */
/* Reads a Region's metric for a health check of an alarm (chaos/service/alarm_check.h). */

#include <math.h>

#include "chaos/aws/alarms/alarms.h"
#include "chaos/service/instances.h"

static void on_data(void *context, const struct aws_reply *reply)
{
    const struct alarm_asker *asker = context;
    const json_t *result = json_array_get(json_object_get(reply->json, "MetricDataResults"), 0);
    const json_t *value = json_array_get(json_object_get(result, "Values"), 0);
    instances_note_metric(asker->cluster->instances, asker->index,
                          value != NULL ? json_number_value(value) : NAN);
}

static json_t *list_dimensions(struct scenario_texts pairs)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < pairs.count; i++) {
        const char *pair = pairs.at[i], *end = strchrnul(pair, '=');
        json_array_append_new(list, json_pack("{s:s%, s:s}", "Name", pair, (size_t)(end - pair),
                                              "Value", end + (*end != 0)));
    }
    return list;
}

bool alarms_ask_metric(struct region_process *process, const struct route_alarm *alarm,
                       uint8_t index)
{
    struct aws_region *region = aws_region_of(process);
    if (!region->started || region->paused)
        return false;
    const json_int_t end_s = (json_int_t)aws_now_ms(region) / 60000 * 60;
    const json_int_t period_s = ((json_int_t)(alarm->period_ns / 1000000) + 59999) / 60000 * 60;
    struct alarm_asker *asker = &alarms_of(region)->askers[index];
    *asker = (struct alarm_asker){region->cluster, index};
    aws_ask(region, "GetMetricData",
            json_pack("{s:[{s:s, s:{s:{s:s, s:s, s:o}, s:I, s:s}}], s:I, s:I}", "MetricDataQueries",
                      "Id", "m1", "MetricStat", "Metric", "Namespace", alarm->namespace,
                      "MetricName", alarm->metric, "Dimensions", list_dimensions(alarm->dimensions),
                      "Period", period_s, "Stat", alarm->statistic, "StartTime", end_s - period_s,
                      "EndTime", end_s),
            on_data, asker);
    return true;
}
