/* SPDX-License-Identifier: Apache-2.0 */
/* CloudWatch's calls on alarms. The Region itself checks an alarm's metrics, in a trial query. */

#include "chaos/aws/alarms/alarms.h"

#include <math.h>

#include "chaos/base/text/text.h"
#include "conflict/base/calendar.h"
#include "conflict/base/search.h"
#include "region/cloudwatch/wire.h"

#define STATES "OK ALARM INSUFFICIENT_DATA"
#define SETTINGS                                                                                   \
    "AlarmDescription ActionsEnabled? OKActions[ AlarmActions[ InsufficientDataActions[ "          \
    "MetricName Namespace Statistic ExtendedStatistic Dimensions[ Period# Unit Metrics[ Tags[ "    \
    "EvaluationPeriods#! DatapointsToAlarm# Threshold.! ComparisonOperator! TreatMissingData "     \
    "EvaluateLowSampleCountPercentile"

enum {
    NAME_BYTES_MAX = 255,
    TEXT_BYTES_MAX = 1024,
    DATA_BYTES_MAX = 4000,
    ACTIONS_MAX = 5,
    NAMES_MAX = 100,
    METRICS_MAX = 10, /* of an alarm's queries */
    EXPRESSIONS_MAX = 10
};

static const char *const action_lists[] = {"OKActions", "AlarmActions", "InsufficientDataActions"};

static bool check_length(struct aws_call *call, const json_t *object, const char *name, size_t low,
                         size_t high)
{
    size_t len = json_string_length(json_object_get(object, name));
    return (len >= low && len <= high) ||
           aws_refuse(call, NULL, "%s must have %zu to %zu bytes.", name, low, high);
}

static bool check_texts(struct aws_call *call, const char *name, size_t count_max)
{
    json_each(text, json_object_get(call->body, name))
        if (text_at == count_max || !json_is_string(text) ||
            json_string_length(text) > TEXT_BYTES_MAX)
            return aws_refuse(call, NULL, "%s must be at most %zu texts of up to %d bytes.", name,
                              count_max, TEXT_BYTES_MAX);
    return true;
}

/* ---- PutMetricAlarm ---- */

static bool check_metric(struct aws_call *call, const json_t *metric)
{
    json_each(dimension, json_object_get(metric, "Dimensions"))
        if (!aws_check(call, dimension, "Name! Value!"))
            return false;
    return check_length(call, metric, "Namespace", 1, NAME_BYTES_MAX);
}

static bool check_query(struct aws_call *call, json_t *query)
{
    if (!aws_check(call, query, "Id! MetricStat{ Expression Label ReturnData? Period#"))
        return false;
    json_t *stat = json_object_get(query, "MetricStat");
    return stat == NULL || (aws_check(call, stat, "Metric{! Period#! Stat! Unit") &&
                            aws_check_word(call, stat, "Unit", CLOUDWATCH_UNITS) &&
                            aws_check(call, json_object_get(stat, "Metric"),
                                      "Namespace! MetricName! Dimensions[") &&
                            check_metric(call, json_object_get(stat, "Metric")));
}

static bool check_source(struct aws_call *call)
{
    json_t *alarm = call->body, *queries = json_object_get(alarm, "Metrics");
    int statistics = (json_member(alarm, "Statistic") != NULL) +
                     (json_member(alarm, "ExtendedStatistic") != NULL);
    if (queries == NULL
            ? statistics != 1
            : statistics > 0 || json_member(alarm, "MetricName") || json_member(alarm, "Period"))
        return aws_refuse(call, NULL,
                          "An alarm has either Metrics, or a MetricName with a Period and "
                          "one of Statistic and ExtendedStatistic.");
    size_t metrics = 0;
    json_each(query, queries) {
        if (!check_query(call, query))
            return false;
        metrics += json_object_get(query, "MetricStat") != NULL;
    }
    if (metrics > METRICS_MAX)
        return aws_refuse(call, NULL, "Too many metrics in alarm, maximum is %d", METRICS_MAX);
    if (json_array_size(queries) - metrics > EXPRESSIONS_MAX)
        return aws_refuse(call, NULL, "Too many expressions in alarm, maximum is %d",
                          EXPRESSIONS_MAX);
    uint64_t period_s = alarm_period_s(alarm);
    json_each(query, queries) {
        const json_t *stat = json_object_get(query, "MetricStat");
        if (stat != NULL && json_get_whole(stat, "Period") != period_s)
            return aws_refuse(call, NULL, "All Metrics of an alarm must have the same Period.");
    }
    if (period_s % 60 != 0)
        return aws_refuse(call, NULL, "Tidemark supports only a Period that is a multiple of 60.");
    return (queries != NULL || check_metric(call, alarm)) &&
           aws_check_range(call, alarm, "EvaluationPeriods", 1,
                           (json_int_t)(ALARM_SPAN_S_MAX / (period_s < 3600 ? 7 : 1) / period_s));
}

static bool check_alarm(struct aws_call *call)
{
    const json_t *alarm = call->body;
    for (size_t i = 0; i < array_len(action_lists); i++)
        if (!check_texts(call, action_lists[i], ACTIONS_MAX))
            return false;
    return check_length(call, alarm, "AlarmName", 1, NAME_BYTES_MAX) &&
           check_length(call, alarm, "AlarmDescription", 0, TEXT_BYTES_MAX) && check_source(call) &&
           aws_check_range(call, alarm, "DatapointsToAlarm", 1,
                           json_get_integer(alarm, "EvaluationPeriods")) &&
           aws_check_word(call, alarm, "Statistic", "SampleCount Average Sum Minimum Maximum") &&
           aws_check_word(call, alarm, "Unit", CLOUDWATCH_UNITS) &&
           aws_check_word(call, alarm, "TreatMissingData",
                          "breaching notBreaching ignore missing") &&
           aws_check_word(call, alarm, "EvaluateLowSampleCountPercentile", "evaluate") &&
           aws_check_word(call, alarm, "ComparisonOperator",
                          "GreaterThanThreshold GreaterThanOrEqualToThreshold LessThanThreshold "
                          "LessThanOrEqualToThreshold");
}

static json_t *resource_of(const struct aws_call *call)
{
    const char *name = json_get_text_or(call->body, "AlarmName", "*");
    json_t *arn = json_object_get(call->body, "ResourceARN");
    return arn != NULL ? json_incref(arn) : aws_arn(call->region, "cloudwatch", "alarm:%s", name);
}

/* As on AWS, PutMetricAlarm gives its tags only to a new alarm. */
static json_t *store_alarm(struct aws_call *call)
{
    const char *name = json_get_text(call->body, "AlarmName");
    json_t *arn cleanup(json_release) = resource_of(call);
    bool is_new = aws_find(call->region, &alarm_kind, name) == NULL;
    const json_t *tags = json_object_get(call->body, "Tags");
    if (is_new ? !aws_tag(call, json_string_value(arn), tags, "Key", "Value")
               : call->logical_id != NULL && !aws_tag_anew(call, json_string_value(arn), tags))
        return NULL;
    json_t *alarm = json_copy(call->body);
    json_object_del(alarm, "Tags");
    if (alarm_put(call->region, alarm))
        return call->logical_id != NULL
                   ? json_pack("{s:s, s:O, s:o*, s:s*}", "Ref", name, "Arn", arn, "Note",
                               alarm_unmeasured(alarm), "Change",
                               is_new ? NULL : "has replaced an earlier alarm of its name")
                   : json_object();
    aws_untag(call->region, json_string_value(arn), NULL);
    return aws_refuse(call, alarm_kind.full, "A Region has at most %u alarms.",
                      alarm_kind.count_max);
}

static void on_tried(void *context, const struct aws_reply *reply)
{
    struct aws_call *call = context;
    if (reply->http->status == 0)
        call->status = 500;
    if (reply->json == NULL)
        aws_finish(call, aws_refuse(call, call->status == 500 ? "InternalFailure" : NULL, "%s",
                                    reply->message));
    else if (json_array_size(json_object_get(reply->json, "MetricDataResults")) != 1)
        aws_finish(call, aws_refuse(call, NULL,
                                    "Exactly one element of the metrics list should return data."));
    else
        (void)alarms_await(call, store_alarm);
}

static json_t *put_alarm(struct aws_call *call)
{
    if (json_object_get(call->body, "AlarmName") == NULL)
        json_object_set_new(call->body, "AlarmName", json_string(call->logical_id));
    if (!check_alarm(call))
        return NULL;
    aws_ask(call->region, "GetMetricData", alarm_query(call->body, aws_now_ms(call->region) / 1000),
            on_tried, call);
    return aws_later(call);
}

/* ---- Reading ---- */

static bool contains(const json_t *list, const json_t *value)
{
    json_each(element, list)
        if (json_equal(element, value))
            return true;
    return false;
}

/* Whether the request lacks this member, or has the same as `found`. */
static bool agrees(const json_t *request, const json_t *found, const char *name)
{
    const json_t *wanted = json_object_get(request, name);
    return wanted == NULL || json_equal(wanted, json_object_get(found, name));
}

static bool wants_metric_alarms(const json_t *request)
{
    json_t *type cleanup(json_release) = json_string("MetricAlarm");
    const json_t *types = json_object_get(request, "AlarmTypes");
    return json_array_size(types) == 0 || contains(types, type);
}

static bool is_wanted(const json_t *request, const json_t *alarm)
{
    static const char *const same[] = {"StateValue",        "MetricName", "Namespace", "Statistic",
                                       "ExtendedStatistic", "Period",     "Unit"};
    const json_t *names = json_object_get(request, "AlarmNames"),
                 *name = json_object_get(alarm, "AlarmName");
    const json_t *dimensions = json_object_get(request, "Dimensions"),
                 *own = json_object_get(alarm, "Dimensions");
    const char *action = json_get_text(request, "ActionPrefix");
    bool wanted = action == NULL;
    for (size_t i = 0; action != NULL && i < array_len(action_lists); i++)
        json_each(arn, json_object_get(alarm, action_lists[i]))
            wanted |= bytes_starts_with(json_text(arn), bytes_text(action));
    for (size_t i = 0; i < array_len(same); i++)
        wanted &= agrees(request, alarm, same[i]);
    if (json_object_get(request, "MetricName") != NULL) {
        wanted &= json_array_size(dimensions) == json_array_size(own);
        json_each(dimension, own)
            wanted = wanted && contains(dimensions, dimension);
    }
    return wanted && (json_array_size(names) == 0 || contains(names, name)) &&
           bytes_starts_with(json_text(name),
                             bytes_text(json_get_text_or(request, "AlarmNamePrefix", "")));
}

/* In the order of their names. */
static json_t *find_alarms(const struct aws_call *call)
{
    json_t *list = json_array();
    json_each_member(name, alarm,
                     wants_metric_alarms(call->body) ? aws_all(call->region, &alarm_kind) : NULL) {
        if (!is_wanted(call->body, alarm))
            continue;
        size_t at = partition_point(
            i, json_array_size(list),
            strcmp(json_get_text_or(json_array_get(list, i), "AlarmName", ""), name) < 0);
        json_array_insert(list, at, alarm);
    }
    return list;
}

/* A policy may allow an action for some alarms only. */
static bool check_names(struct aws_call *call)
{
    char *action cleanup(text_release) = text_new("cloudwatch:%s", call->operation->name);
    const json_t *names = json_object_get(call->body, "AlarmNames");
    bool good = check_texts(call, "AlarmNames", NAMES_MAX);
    for (size_t i = 0; good && (i == 0 || i < json_array_size(names)); i++) {
        const char *name = json_string_value(json_array_get(names, i));
        json_t *arn cleanup(json_release) =
            aws_arn(call->region, "cloudwatch", "alarm:%s", name != NULL ? name : "*");
        good = aws_allow(call, action, json_string_value(arn));
    }
    return good;
}

static json_t *describe_alarms(struct aws_call *call)
{
    static const struct aws_paging paging = {"MetricAlarms", "NextToken", "MaxRecords",
                                             "NextToken",    50,          100};
    if (!check_names(call) || !aws_check_word(call, call->body, "StateValue", STATES))
        return NULL;
    json_t *answer = aws_page(call, &paging, find_alarms(call));
    json_object_set_new(answer, "CompositeAlarms", json_array());
    return answer;
}

static json_t *describe_for_metric(struct aws_call *call)
{
    return json_pack("{s:o}", "MetricAlarms", find_alarms(call));
}

static double read_time(struct aws_call *call, const char *name, double otherwise)
{
    const json_t *time = json_object_get(call->body, name);
    uint64_t ms = 0;
    if (time == NULL || json_is_number(time))
        return time == NULL ? otherwise : json_number_value(time);
    if (!json_is_string(time) || !calendar_read(json_text(time), &ms))
        aws_refuse(call, NULL, "%s must be a time.", name);
    return (double)ms / 1000;
}

static json_t *describe_history(struct aws_call *call)
{
    static const struct aws_paging paging = {"AlarmHistoryItems", "NextToken", "MaxRecords",
                                             "NextToken",         100,         100};
    const json_t *request = call->body;
    double start = floor(read_time(call, "StartDate", 0)),
           end = read_time(call, "EndDate", INFINITY);
    bool ascending = json_has_text(request, "ScanBy", "TimestampAscending");
    if (!aws_check_word(call, request, "ScanBy", "TimestampAscending TimestampDescending") ||
        !aws_check_word(call, request, "HistoryItemType", "ConfigurationUpdate StateUpdate Action"))
        return NULL;
    const json_t *history = wants_metric_alarms(request) ? alarms_of(call->region)->history : NULL;
    json_t *list = json_array();
    json_each(item, history) {
        double at = json_get_number(item, "Timestamp");
        if (agrees(request, item, "AlarmName") && agrees(request, item, "HistoryItemType") &&
            at >= start && at <= end)
            json_array_insert(list, ascending ? json_array_size(list) : 0, item);
    }
    return aws_page(call, &paging, list);
}

/* ---- Changing ---- */

/* DeleteAlarms, EnableAlarmActions and DisableAlarmActions. All three ignore an unknown name. */
static json_t *change_alarms(struct aws_call *call)
{
    const char *operation = call->operation->name;
    if (!check_names(call))
        return NULL;
    json_each(name, json_object_get(call->body, "AlarmNames")) {
        if (strcmp(operation, "DeleteAlarms") == 0)
            alarm_delete(call->region, json_string_value(name));
        else
            json_object_set_new(aws_find(call->region, &alarm_kind, json_string_value(name)),
                                "ActionsEnabled",
                                json_boolean(strcmp(operation, "EnableAlarmActions") == 0));
    }
    aws_touch(call->region);
    return json_object();
}

/* AWS gives the statuses of the Query protocol in JSON and CBOR only to a client that asks. */
static bool wants_query_status(const struct aws_call *call)
{
    const struct http_request *request = exchange_request(call->exchange);
    bool is_form = http_request_header(request, "x-amz-target").len == 0 &&
                   !bytes_starts_with(request->path, bytes_literal("/service/"));
    return is_form || bytes_is(http_request_header(request, "x-amzn-query-mode"), "true");
}

static json_t *set_state(struct aws_call *call)
{
    const json_t *request = call->body;
    if (!aws_check_word(call, request, "StateValue", STATES) ||
        !check_length(call, request, "StateReason", 0, TEXT_BYTES_MAX) ||
        !check_length(call, request, "StateReasonData", 0, DATA_BYTES_MAX))
        return NULL;
    json_t *alarm = aws_need(call, &alarm_kind, json_get_text(request, "AlarmName"));
    if (alarm == NULL) {
        call->status = wants_query_status(call) ? 404 : 400;
        return NULL;
    }
    alarm_set_state(call->region, alarm, json_get_text(request, "StateValue"),
                    json_get_text(request, "StateReason"),
                    json_get_text(request, "StateReasonData"), aws_now_ms(call->region) / 1000);
    return json_object();
}

/* The members tell the three calls on tags apart. As on AWS, a missing alarm lists no tags. */
static json_t *serve_tags(struct aws_call *call)
{
    const char *arn = json_get_text(call->body, "ResourceARN"), *name = strstr(arn, ":alarm:");
    const json_t *tags = json_object_get(call->body, "Tags"),
                 *keys = json_object_get(call->body, "TagKeys");
    if (name != NULL && tags == NULL && keys == NULL)
        return json_pack("{s:o}", "Tags", aws_tags(call->region, arn, "Key", "Value"));
    if (name == NULL ||
        !json_has_text(aws_find(call->region, &alarm_kind, name + strlen(":alarm:")), "AlarmArn",
                       arn)) {
        call->status = 404;
        return aws_refuse(call, "ResourceNotFoundException", "There is no alarm %s.", arn);
    }
    if (tags != NULL)
        return aws_tag(call, arn, tags, "Key", "Value") ? json_object() : NULL;
    aws_untag(call->region, arn, keys);
    return json_object();
}

#define AWAITING(handler)                                                                          \
    static json_t *await_##handler(struct aws_call *call)                                          \
    {                                                                                              \
        return alarms_await(call, handler);                                                        \
    }
AWAITING(describe_alarms)
AWAITING(describe_for_metric)
AWAITING(describe_history)
AWAITING(change_alarms)
AWAITING(set_state)

#define NAMED(operation) .name = #operation, .action = "cloudwatch:" #operation
static const struct aws_operation operations[] = {
    {NAMED(PutMetricAlarm), .members = "AlarmName! " SETTINGS, put_alarm},
    {NAMED(DescribeAlarmsForMetric),
     .members = "MetricName! Namespace! Statistic ExtendedStatistic Dimensions[ Period# Unit",
     await_describe_for_metric},
    {NAMED(DescribeAlarmHistory),
     .members =
         "AlarmName AlarmTypes[ HistoryItemType StartDate* EndDate* MaxRecords# NextToken ScanBy",
     await_describe_history},
    {NAMED(SetAlarmState), .members = "AlarmName! StateValue! StateReason! StateReasonData",
     await_set_state},
    {NAMED(TagResource), .members = "ResourceARN! Tags[!", serve_tags},
    {NAMED(UntagResource), .members = "ResourceARN! TagKeys[!", serve_tags},
    {NAMED(ListTagsForResource), .members = "ResourceARN!", serve_tags},
    /* check_names authorizes these. */
    {"DescribeAlarms",
     "AlarmNames[ AlarmNamePrefix AlarmTypes[ StateValue ActionPrefix MaxRecords# NextToken",
     await_describe_alarms, .action = ""},
    {"DeleteAlarms", "AlarmNames[!", await_change_alarms, .action = ""},
    {"EnableAlarmActions", "AlarmNames[!", await_change_alarms, .action = ""},
    {"DisableAlarmActions", "AlarmNames[!", await_change_alarms, .action = ""},
    {0}};

static const struct aws_operation resources[] = {
    {"AWS::CloudWatch::Alarm", "AlarmName " SETTINGS, .run = put_alarm}, {0}};

static bool offer_metrics(struct cluster *cluster, struct buf *error)
{
    (void)error;
    cluster->ask_metric = alarms_ask_metric;
    return true;
}

const struct aws_service aws_alarms = {.signing_name = "monitoring",
                                       .title = "CloudWatch",
                                       .protocol = AWS_QUERY,
                                       .xml_namespace = CLOUDWATCH_XML_NAMESPACE,
                                       .invalid = "ValidationError",
                                       .shared = true,
                                       .operations = operations,
                                       .resources = resources,
                                       .resource_of = resource_of,
                                       .open = offer_metrics,
                                       .changed = alarms_changed,
                                       .is_behind = alarms_are_behind,
                                       .status = alarms_status,
                                       .report = alarms_report};
