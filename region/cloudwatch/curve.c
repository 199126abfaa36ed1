/* SPDX-License-Identifier: Apache-2.0 */

#include "region/cloudwatch/curve.h"

#include <math.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

enum { PERCENT_LEN_MAX = 14 };

struct curve *curve_new(struct cloudwatch_call *call, uint64_t period_s, uint64_t room)
{
    enum { STEPS_OF_HEAD = sizeof(struct curve) / sizeof(struct curve_point) + 1 };
    if (!call_spend(call, room + STEPS_OF_HEAD))
        return NULL;
    struct curve *curve = arena_new(&call->arena, struct curve);
    curve->points = arena_alloc(&call->arena, room * sizeof(*curve->points));
    curve->period_s = period_s;
    return curve;
}

void curve_append(struct curve *curve, uint64_t time_s, double value)
{
    if (isfinite(value))
        curve->points[curve->count++] = (struct curve_point){time_s, value};
}

/* ---- What is asked for ---- */

static bool read_percentile(struct bytes text, double *ret)
{
    char digits[PERCENT_LEN_MAX + 1] = {0}, *end;
    if (text.len < 2 || text.len > PERCENT_LEN_MAX || (text.at[0] | 0x20) != 'p')
        return false;
    memcpy(digits, text.at + 1, text.len - 1);
    *ret = strtod(digits, &end);
    return strspn(digits, "0123456789.") == text.len - 1 && *end == 0 && *ret <= 100;
}

bool statistic_read(struct cloudwatch_call *call, struct bytes text, struct statistic *ret)
{
    static const char *const names[] = {"SampleCount", "Average", "Sum", "Minimum", "Maximum"};
    *ret = (struct statistic){STATISTIC_COUNT, 0};
    while (ret->kind < STATISTIC_PERCENTILE && !bytes_is(text, names[ret->kind]))
        ret->kind++;
    return ret->kind < STATISTIC_PERCENTILE || read_percentile(text, &ret->percent) ||
           call_fail(call, CALL_ERROR_VALUE,
                     "Tidemark does not know the statistic '%s'. It has SampleCount, Average, Sum, "
                     "Minimum, Maximum, and percentiles from p0 to p100.",
                     call_quote(call, text));
}

/* ---- One period ---- */

static double samples_of(const struct series_point *point)
{
    return point->count > 0 ? point->count : 1;
}

struct weighted {
    double value, count;
};

static int by_value(const void *one, const void *other)
{
    const struct weighted *a = one, *b = other;
    return (a->value > b->value) - (a->value < b->value);
}

/* The smallest sample that at least `percent` of all samples do not exceed. */
static double percentile(struct cloudwatch_call *call, const struct series_point *points,
                         uint32_t count, const struct series_point *all, double percent)
{
    size_t room = count, used = 0;
    for (uint32_t i = 0; i < count; i++)
        room += points[i].bucket_count;
    double rank = ceil(percent * all->count / 100 - 1e-9), value = all->max;
    if (rank <= 1 || rank >= all->count || !call_spend(call, room))
        return rank <= 1 ? all->min : all->max;
    struct weighted *samples = xmalloc(room * sizeof(*samples));
    for (const struct series_point *point = points; point < points + count; point++) {
        if (point->bucket_count == 0)
            samples[used++] = (struct weighted){point->min, samples_of(point)};
        for (uint32_t i = 0; i < point->bucket_count; i++)
            samples[used++] = (struct weighted){point->buckets[i].value, point->buckets[i].count};
    }
    qsort(samples, used, sizeof(*samples), by_value);
    for (size_t i = 0; i < used && rank > 0; i++) {
        rank -= samples[i].count;
        value = samples[i].value;
    }
    free(samples);
    return value < all->min ? all->min : value > all->max ? all->max : value;
}

static double compute(struct cloudwatch_call *call, const struct series_point *points,
                      uint32_t count, struct statistic statistic)
{
    struct series_point all = {.min = points->min, .max = points->max};
    for (const struct series_point *point = points; point < points + count; point++) {
        all.count += samples_of(point);
        all.sum += point->sum;
        all.summarized |= point->summarized;
        all.min = point->min < all.min ? point->min : all.min;
        all.max = point->max > all.max ? point->max : all.max;
    }
    switch (statistic.kind) {
    case STATISTIC_COUNT:
        return all.count;
    case STATISTIC_AVERAGE:
        return all.sum / all.count;
    case STATISTIC_SUM:
        return all.sum;
    case STATISTIC_MINIMUM:
        return all.min;
    case STATISTIC_MAXIMUM:
        return all.max;
    case STATISTIC_PERCENTILE:
        return all.summarized ? NAN : percentile(call, points, count, &all, statistic.percent);
    }
    check_unreachable();
}

struct curve *curve_of_series(struct cloudwatch_call *call, const struct series *series,
                              struct statistic statistic, uint64_t period_s)
{
    uint32_t at = series ? series_seek(series, call_first_period(call, period_s)) : 0;
    uint32_t end = series ? series_seek(series, call->end_s) : 0;
    struct curve *curve = curve_new(call, period_s, at < end ? end - at : 0);
    while (at < end && !call_failed(call)) {
        uint64_t time_s = call_period_start(call, series->points[at].time_s, period_s);
        uint32_t first = at;
        while (at < end && series->points[at].time_s < time_s + period_s)
            at++;
        curve_append(curve, time_s, compute(call, series->points + first, at - first, statistic));
    }
    return call_failed(call) ? NULL : curve;
}
