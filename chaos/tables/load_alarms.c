/* SPDX-License-Identifier: Apache-2.0 */
/* CloudWatch takes an alarm on any metric, and never says that the metric does not exist. Such an
 * alarm stays quiet through every fault, so the load says why. Programs publish their own
 * namespaces, and chaos/aws/alarms notes those of other services, so only DynamoDB's is judged. */

#include "chaos/tables/load_internal.h"

#include "chaos/base/text/json_get.h"
#include "chaos/base/text/text.h"
#include "conflict/base/alloc.h"
#include "conflict/region_id.h"
#include "region/monitor/monitor.h"
#include "region/monitor/series.h"
#include "region/op/op.h"

#define OF_TABLES "AWS/DynamoDB"
#define BIT(dimension) (1U << DIMENSION_##dimension)

enum { METRICS_MAX = 20 }; /* CloudWatch refuses an alarm with more */

struct dimensions {
    unsigned needed, optional; /* as bits */
};

/* The series that region/monitor makes. All other metrics are of a table or of one of its indexes.
 */
static struct dimensions dimensions_of(enum metric metric)
{
    static const struct {
        enum metric metric;
        struct dimensions dimensions;
    } rows[] = {
        {METRIC_CONSUMED_WRITES, {BIT(TABLE), BIT(INDEX) | BIT(SOURCE)}},
        {METRIC_THROTTLED_REQUESTS, {BIT(TABLE) | BIT(OPERATION), 0}},
        {METRIC_LATENCY, {BIT(TABLE) | BIT(OPERATION), BIT(STREAM)}},
        {METRIC_SYSTEM_ERRORS, {BIT(TABLE) | BIT(OPERATION), 0}},
        {METRIC_USER_ERRORS, {0, 0}},
        {METRIC_FAILED_CONDITIONS, {BIT(TABLE), 0}},
        {METRIC_TRANSACTION_CONFLICTS, {BIT(TABLE), 0}},
        {METRIC_RETURNED_ITEMS, {BIT(TABLE) | BIT(OPERATION), 0}},
        {METRIC_RETURNED_RECORDS, {BIT(TABLE) | BIT(OPERATION) | BIT(STREAM), 0}},
        {METRIC_RETURNED_BYTES, {BIT(TABLE) | BIT(OPERATION) | BIT(STREAM), 0}},
        {METRIC_EXPIRED_ITEMS, {BIT(TABLE), 0}},
        {METRIC_SKIPPED_CHANGES, {BIT(TABLE) | BIT(DELEGATED), 0}},
        {METRIC_REPLICATION_LATENCY, {BIT(TABLE) | BIT(RECEIVER), 0}},
    };
    for (size_t i = 0; i < array_len(rows); i++)
        if (rows[i].metric == metric)
            return rows[i].dimensions;
    return (struct dimensions){BIT(TABLE), BIT(INDEX)};
}

/* A list of objects with Namespace, MetricName, Dimensions and Unit. */
static json_t *metrics_of(json_t *request)
{
    json_t *alarm = json_object_get(request, "Properties"), *metrics = json_array();
    if (!json_has_text(request, "Type", "AWS::CloudWatch::Alarm"))
        return metrics;
    if (json_object_get(alarm, "MetricName") != NULL)
        json_array_append(metrics, alarm);
    json_each(query, json_object_get(alarm, "Metrics")) {
        const json_t *stat = json_object_get(query, "MetricStat");
        json_t *metric = query_at < METRICS_MAX ? json_copy(json_object_get(stat, "Metric")) : NULL;
        json_object_set(metric, "Unit", json_object_get(stat, "Unit"));
        json_array_append_new(metrics, metric);
    }
    return metrics;
}

static const char *find_dimension(const json_t *metric, enum dimension dimension)
{
    json_each(given, json_object_get(metric, "Dimensions"))
        if (json_has_text(given, "Name", dimension_name(dimension)))
            return json_get_text(given, "Value");
    return NULL;
}

const char *alarm_find_unasked_table(const struct table_load *load, uint16_t region,
                                     json_t *request)
{
    json_t *metrics cleanup(json_release) = metrics_of(request);
    json_each(metric, metrics) {
        const char *name = find_dimension(metric, DIMENSION_TABLE);
        if (name != NULL && json_has_text(metric, "Namespace", OF_TABLES) &&
            load_find_table(load, region, name) == NULL)
            return name; /* the copy of a metric shares its texts with the request */
    }
    return NULL;
}

/* For the dimensions whose values are the same for all tables. */
static bool is_possible(enum dimension dimension, struct bytes value)
{
    if (dimension == DIMENSION_SOURCE)
        return bytes_is(value, "Customer") || bytes_is(value, "GlobalTable");
    if (dimension == DIMENSION_DELEGATED)
        return bytes_is(value, "StreamRecords");
    return dimension != DIMENSION_OPERATION || monitor_measures(op_find(value));
}

/* Each check below is false if the metric gets no data, and then appends the reason. */

static bool check_series(const json_t *metric, struct buf *why)
{
    enum metric known = metric_find(json_text(json_object_get(metric, "MetricName")));
    if (known == METRIC_COUNT)
        return text_fail(why, "Tidemark does not publish it");
    const struct dimensions wanted = dimensions_of(known);
    json_each(given, json_object_get(metric, "Dimensions")) {
        const char *name = json_get_text_or(given, "Name", "");
        if (!((wanted.needed | wanted.optional) >> dimension_find(bytes_text(name)) & 1))
            return text_fail(why, "it has no dimension %.64s", name);
        const char *value = json_get_text_or(given, "Value", "");
        if (!is_possible(dimension_find(bytes_text(name)), bytes_text(value)))
            return text_fail(why, "its dimension %s is never '%.64s'", name, value);
    }
    for (enum dimension at = 0; at < DIMENSION_COUNT; at++)
        if ((wanted.needed >> at & 1) && find_dimension(metric, at) == NULL)
            return text_fail(why, "it needs the dimension %s", dimension_name(at));
    const char *unit = json_get_text(metric, "Unit");
    return unit == NULL || strcmp(unit, metric_unit(known)) == 0 ||
           text_fail(why, "its Unit is %s", metric_unit(known));
}

static bool lists(const json_t *table, const char *list, const char *key, const char *text)
{
    json_each(element, json_object_get(table, list))
        if (json_has_text(element, key, text))
            return true;
    return false;
}

static bool check_table(const struct table_load *load, uint16_t region, const json_t *metric,
                        struct buf *why)
{
    const char *name = find_dimension(metric, DIMENSION_TABLE);
    const char *index = find_dimension(metric, DIMENSION_INDEX);
    const char *receiver = find_dimension(metric, DIMENSION_RECEIVER);
    const json_t *table = load_find_table(load, region, name);
    if (json_is_null(table))
        load_explain_absence(load, region, name, why);
    if (!json_is_object(table))
        return !json_is_null(table);
    if (!json_has_text(table, "TableName", name))
        return text_fail(why, "the dimension TableName takes a name, and no ARN");
    if (index != NULL && !lists(table, "GlobalSecondaryIndexes", "IndexName", index))
        return text_fail(why, "table %s has no global index %.255s", name, index);
    if (receiver != NULL && strcmp(receiver, region_id_name(region)) == 0)
        return text_fail(why, "its ReceivingRegion is the stack's own Region, %s", receiver);
    if (receiver != NULL && !lists(table, "Replicas", "RegionName", receiver))
        return text_fail(why, "table %s has no replica in %.64s", name, receiver);
    if (receiver != NULL && json_has_text(table, "MultiRegionConsistency", "STRONG"))
        return text_fail(why, "a strong table does not have it");
    return true;
}

void alarm_explain_silence(const struct table_load *load, uint16_t region, json_t *request,
                           struct buf *to)
{
    json_t *metrics cleanup(json_release) = metrics_of(request);
    json_each(metric, metrics) {
        struct buf why cleanup(buf_deinit) = {0};
        if (!json_has_text(metric, "Namespace", OF_TABLES) ||
            (check_series(metric, &why) && check_table(load, region, metric, &why)))
            continue;
        buf_printf(to, "is made, but its metric %.255s gets no data: %s",
                   json_get_text_or(metric, "MetricName", ""), buf_text(&why));
        return;
    }
}
