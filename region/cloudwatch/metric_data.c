/* SPDX-License-Identifier: Apache-2.0 */
/* GetMetricData. Every page computes all curves, and returns the points of one stretch of time. The
 * token is the time at which the next stretch begins. */

#include <inttypes.h>

#include "conflict/base/alloc.h"
#include "conflict/base/search.h"
#include "region/cloudwatch/math.h"
#include "region/cloudwatch/metric_id.h"

enum { QUERIES_MAX = 500, ID_LEN_MAX = 255, LABEL_LEN_MAX = 1024, DATAPOINTS_MAX = 100800 };
enum { RESULTS_MAX = 2000 }; /* an expression may give many curves */

struct result {
    const json_t *query;
    const struct curve *curve;
    bool of_array;
};

struct results {
    struct result *at;
    uint32_t count;
    bool ascending;
};

/* ---- Queries ---- */

static void check_id(struct math_scope *scope, struct bytes id)
{
    struct cloudwatch_call *call = scope->call;
    const char *text = call_quote(call, id);
    if (id.len > ID_LEN_MAX || text[0] < 'a' || text[0] > 'z' ||
        strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_") != id.len)
        call_fail(call, CALL_ERROR_VALIDATION,
                  "The value '%s' for parameter Id is not matching the expected pattern "
                  "^[a-z][a-zA-Z0-9_]*$.",
                  text);
    for (uint32_t i = 0; i < scope->count; i++) {
        if (bytes_equal(scope->queries[i].id, id))
            call_fail(call, CALL_ERROR_VALIDATION,
                      "The values for parameter id in MetricDataQueries are not unique.");
    }
}

/* Units are not converted. Without a Unit, AWS takes the first one that has samples. */
static struct math_value read_metric(struct math_scope *scope, const json_t *stat)
{
    struct cloudwatch_call *call = scope->call;
    const json_t *metric = json_member(stat, call_require(call, stat, "Metric"));
    const struct metric_id id = metric_id_read(call, metric);
    const struct metric_series found = metric_id_find(call, &id, call_text(call, stat, "Unit"));
    struct statistic statistic;
    (void)statistic_read(call, call_text(call, stat, call_require(call, stat, "Stat")), &statistic);
    uint64_t period_s = metric_id_period(call, &id, stat);
    struct curve *curve = curve_of_series(call, found.at[0], statistic, period_s);
    for (uint32_t i = 1; curve && curve->count == 0 && i < found.count; i++)
        curve = curve_of_series(call, found.at[i], statistic, period_s);
    if (curve)
        curve->label = id.name;
    return math_of_curve(scope, curve);
}

static void read_query(struct math_scope *scope, const json_t *given)
{
    struct cloudwatch_call *call = scope->call;
    const json_t *stat = json_member(given, "MetricStat");
    struct math_query query = {.id = call_text(call, given, call_require(call, given, "Id")),
                               .expression = call_text(call, given, "Expression"),
                               .period_s =
                                   json_member(given, "Period") ? call_period(call, given) : 60};
    check_id(scope, query.id);
    if ((stat != NULL) == (query.expression.len > 0))
        call_fail(call, CALL_ERROR_VALIDATION,
                  "The query '%s' must have either MetricStat or Expression.",
                  call_quote(call, query.id));
    if (query.expression.len > MATH_LEN_MAX || call_text(call, given, "Label").len > LABEL_LEN_MAX)
        call_fail(call, CALL_ERROR_VALIDATION, "An Expression may have %d bytes, and a Label %d.",
                  MATH_LEN_MAX, LABEL_LEN_MAX);
    if (stat)
        query.value = read_metric(scope, stat);
    scope->queries[scope->count++] = query;
}

static void add_results(struct math_scope *scope, struct math_query *query, const json_t *given,
                        struct results *to)
{
    math_evaluate(scope, query);
    scope->current = query;
    if (!call_flag(scope->call, given, "ReturnData", true) || call_failed(scope->call))
        return;
    const struct math_value *value = &query->value;
    if (value->kind != MATH_CURVE && value->kind != MATH_ARRAY)
        (void)math_fail(scope, "The result must be a time series or an array of time series");
    else if (to->count + value->count > RESULTS_MAX)
        (void)math_fail(scope, "The request returns more than 2,000 time series");
    for (uint32_t i = 0; !call_failed(scope->call) && i < value->count; i++)
        to->at[to->count++] = (struct result){given, value->curves[i], value->kind == MATH_ARRAY};
}

/* ---- Pages ---- */

/* The index of the first point at this time or later. */
static uint32_t seek(const struct curve *curve, uint64_t time_s)
{
    return partition_point(i, curve->count, curve->points[i].time_s < time_s);
}

struct stretch {
    uint64_t from_s, until_s;
};

static uint64_t count_points(const struct results *results, struct stretch stretch)
{
    uint64_t count = 0;
    for (uint32_t i = 0; i < results->count; i++)
        count += seek(results->at[i].curve, stretch.until_s) -
                 seek(results->at[i].curve, stretch.from_s);
    return count;
}

static struct stretch first_part(const struct results *results, struct stretch whole, uint64_t len)
{
    return results->ascending ? (struct stretch){whole.from_s, whole.from_s + len}
                              : (struct stretch){whole.until_s - len, whole.until_s};
}

/* The longest part with at most `limit` points. The points of one time are not split, so a page
 * has more if a single time has. */
static struct stretch choose_page(const struct results *results, struct stretch rest,
                                  uint64_t limit)
{
    uint64_t whole_s = rest.until_s - rest.from_s;
    uint64_t fitting_s = partition_point(
        i, whole_s, count_points(results, first_part(results, rest, i + 1)) <= limit);
    bool empty = count_points(results, first_part(results, rest, fitting_s)) == 0;
    return first_part(results, rest, fitting_s + (empty && fitting_s < whole_s));
}

/* A curve of an array is told from the others by the name of its metric. */
static json_t *label_of(struct cloudwatch_call *call, const struct result *result)
{
    json_t *label = json_member(result->query, "Label");
    const char *metric = call_quote(call, result->curve->label);
    if (!label && json_member(result->query, "MetricStat"))
        return json_string(metric);
    label = label ? label : json_member(result->query, "Id");
    return result->of_array ? json_sprintf("%s %s", json_string_value(label), metric)
                            : json_incref(label);
}

static json_t *describe(struct cloudwatch_call *call, const struct result *result,
                        struct stretch page, bool ascending)
{
    const struct curve *curve = result->curve;
    uint32_t first = seek(curve, page.from_s), end = seek(curve, page.until_s);
    json_t *times = json_array(), *values = json_array();
    for (uint32_t i = first; i < end; i++) {
        const struct curve_point *point = &curve->points[ascending ? i : first + end - 1 - i];
        json_array_append_new(times, json_integer((json_int_t)point->time_s));
        json_array_append_new(values, json_real(point->value));
    }
    bool more = ascending ? end < curve->count : first > 0;
    return json_pack("{s:O, s:o, s:o, s:o, s:s}", "Id", json_member(result->query, "Id"), "Label",
                     label_of(call, result), "Timestamps", times, "Values", values, "StatusCode",
                     more ? "PartialData" : "Complete");
}

static json_t *answer_page(struct cloudwatch_call *call, const struct results *results)
{
    uint64_t limit = call_count(call, call->input, "MaxDatapoints", DATAPOINTS_MAX);
    uint64_t token = call_token(call);
    struct stretch rest = {call->start_s, call->end_s};
    if (token != 0 && (token < rest.from_s || token > rest.until_s))
        call_fail(call, CALL_ERROR_TOKEN, "The next token specified is invalid.");
    if (call_failed(call))
        return NULL;
    if (token != 0)
        *(results->ascending ? &rest.from_s : &rest.until_s) = token;
    struct stretch page =
        choose_page(results, rest, limit < DATAPOINTS_MAX ? limit : DATAPOINTS_MAX);
    json_t *list = json_array();
    for (uint32_t i = 0; i < results->count; i++)
        json_array_append_new(list, describe(call, &results->at[i], page, results->ascending));
    json_t *answer = json_pack("{s:o, s:[]}", "MetricDataResults", list, "Messages");
    if (count_points(results, page) < count_points(results, rest))
        json_object_set_new(
            answer, "NextToken",
            json_sprintf("%" PRIu64, results->ascending ? page.until_s : page.from_s));
    return answer;
}

json_t *get_metric_data(struct cloudwatch_call *call)
{
    const json_t *input = call->input;
    const json_t *given =
        call_list(call, input, call_require(call, input, "MetricDataQueries"), QUERIES_MAX);
    struct bytes order = call_text(call, input, "ScanBy");
    size_t count = json_array_size(given);
    struct math_scope scope = {.call = call,
                               .queries = arena_array(&call->arena, struct math_query, count)};
    struct results results = {.at = arena_array(&call->arena, struct result, RESULTS_MAX),
                              .ascending = bytes_is(order, "TimestampAscending")};
    call_read_times(call);
    if (order.len > 0 && !results.ascending && !bytes_is(order, "TimestampDescending"))
        call_fail(call, CALL_ERROR_VALIDATION,
                  "The parameter ScanBy must be TimestampDescending or TimestampAscending.");
    for (size_t i = 0; i < count && !call_failed(call); i++)
        read_query(&scope, json_array_get(given, i));
    for (size_t i = 0; i < count && !call_failed(call); i++)
        add_results(&scope, &scope.queries[i], json_array_get(given, i), &results);
    return answer_page(call, &results);
}
