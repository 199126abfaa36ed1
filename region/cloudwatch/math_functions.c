/* SPDX-License-Identifier: Apache-2.0 */
/* Operators and functions of metric math, as CloudWatch's user guide defines them in "Using math
 * expressions with CloudWatch metrics". In arithmetic a missing value counts as 0. */

#include "region/cloudwatch/math.h"

#include <math.h>

#include "conflict/base/alloc.h"
#include "conflict/base/check.h"

static struct math_value scalar(double number)
{
    return (struct math_value){.kind = MATH_SCALAR, .scalar = number};
}

static bool has_curves(struct math_value value)
{
    return value.kind == MATH_CURVE || value.kind == MATH_ARRAY;
}

static bool is_single(struct math_value value)
{
    return value.kind == MATH_SCALAR || value.kind == MATH_CURVE;
}

/* A scalar or a curve, read in the order of time. */
struct cursor {
    const struct curve *curve; /* NULL: a scalar */
    double scalar;
    uint32_t at;
};

/* Of an array: its element `index`. */
static struct cursor cursor_of(struct math_value value, uint32_t index)
{
    if (!has_curves(value))
        return (struct cursor){.scalar = value.scalar};
    return (struct cursor){.curve = value.curves[value.kind == MATH_ARRAY ? index : 0]};
}

static uint64_t next_time(const struct cursor *cursor)
{
    return cursor->curve && cursor->at < cursor->curve->count
               ? cursor->curve->points[cursor->at].time_s
               : UINT64_MAX;
}

/* Moves past this time, and returns the value there. */
static double take_at(struct cursor *cursor, uint64_t time_s, double missing)
{
    if (!cursor->curve)
        return cursor->scalar;
    while (next_time(cursor) < time_s)
        cursor->at++;
    return next_time(cursor) == time_s ? cursor->curve->points[cursor->at++].value : missing;
}

static uint32_t length_of(struct cursor cursor)
{
    return cursor.curve ? cursor.curve->count : 0;
}

/* A curve that continues another's period and label. */
static struct curve *derive(struct math_scope *scope, const struct curve *from, uint64_t room)
{
    struct curve *curve = curve_new(scope->call, from->period_s, room);
    if (curve)
        curve->label = from->label;
    return curve;
}

/* A value of the same kind and size, whose curves are yet to be set. */
static struct math_value shaped_like(struct math_scope *scope, struct math_value model)
{
    struct math_value value = math_array(scope, model.count);
    if (value.kind != MATH_FAILED) {
        value.kind = model.kind;
        value.count = model.count;
    }
    return value;
}

static struct math_value unless_failed(const struct math_scope *scope, struct math_value value)
{
    return call_failed(scope->call) ? (struct math_value){.kind = MATH_FAILED} : value;
}

/* ---- Operators ---- */

static double operate(enum math_operator how, double a, double b)
{
    switch (how) {
    case MATH_OR:
        return a != 0 || b != 0;
    case MATH_AND:
        return a != 0 && b != 0;
    case MATH_EQUAL:
        return a == b;
    case MATH_UNEQUAL:
        return a != b;
    case MATH_AT_MOST:
        return a <= b;
    case MATH_AT_LEAST:
        return a >= b;
    case MATH_LESS:
        return a < b;
    case MATH_MORE:
        return a > b;
    case MATH_PLUS:
        return a + b;
    case MATH_MINUS:
        return a - b;
    case MATH_TIMES:
        return a * b;
    case MATH_OVER:
        return b != 0 ? a / b : NAN;
    case MATH_POWER:
        return pow(a, b);
    }
    check_unreachable();
}

static const struct curve *combine(struct math_scope *scope, enum math_operator how,
                                   const struct curve *model, struct cursor a, struct cursor b)
{
    struct curve *curve = derive(scope, model, (uint64_t)length_of(a) + length_of(b));
    while (curve && (next_time(&a) != UINT64_MAX || next_time(&b) != UINT64_MAX)) {
        uint64_t time_s = next_time(&a) < next_time(&b) ? next_time(&a) : next_time(&b);
        curve_append(curve, time_s, operate(how, take_at(&a, time_s, 0), take_at(&b, time_s, 0)));
    }
    return curve;
}

struct math_value math_operate(struct math_scope *scope, enum math_operator how,
                               struct math_value left, struct math_value right)
{
    if (!(is_single(left) && (is_single(right) || right.kind == MATH_ARRAY)) &&
        !(left.kind == MATH_ARRAY && is_single(right)))
        return math_fail(scope, "An operator takes numbers, time series, and at most one array");
    struct math_value model = right.kind > left.kind ? right : left;
    if (model.kind == MATH_SCALAR)
        return scalar(operate(how, left.scalar, right.scalar));
    struct math_value value = shaped_like(scope, model);
    for (uint32_t i = 0; i < value.count; i++)
        value.curves[i] =
            combine(scope, how, model.curves[i], cursor_of(left, i), cursor_of(right, i));
    return unless_failed(scope, value);
}

/* ---- Functions ---- */

enum variant {
    NO_VARIANT,
    MAP_ABS,
    MAP_CEIL,
    MAP_FLOOR,
    MAP_DIFF,
    MAP_DIFF_TIME,
    MAP_RATE,
    MAP_RUNNING_SUM,
    FOLD_SUM,
    FOLD_AVG,
    FOLD_MIN,
    FOLD_MAX,
    FOLD_COUNT
};

struct invocation {
    struct math_scope *scope;
    enum variant variant;
    const struct math_value *arguments;
    uint32_t count;
};

/* `at`: a point of the curve. `sum`: of the points up to it. */
static double map_point(enum variant variant, const struct curve_point *at, bool first, double sum)
{
    if (variant == MAP_ABS)
        return fabs(at->value);
    if (variant == MAP_CEIL || variant == MAP_FLOOR)
        return variant == MAP_CEIL ? ceil(at->value) : floor(at->value);
    if (variant == MAP_RUNNING_SUM || first)
        return variant == MAP_RUNNING_SUM ? sum : NAN;
    double rise = at->value - at[-1].value, run = (double)(at->time_s - at[-1].time_s);
    return variant == MAP_DIFF ? rise : variant == MAP_DIFF_TIME ? run : rise / run;
}

static struct math_value call_map(const struct invocation *call)
{
    struct math_value value = shaped_like(call->scope, call->arguments[0]);
    for (uint32_t i = 0; i < value.count; i++) {
        const struct curve *from = call->arguments[0].curves[i];
        struct curve *curve = derive(call->scope, from, from->count);
        double sum = 0;
        for (uint32_t j = 0; curve && j < from->count; j++) {
            sum += from->points[j].value;
            curve_append(curve, from->points[j].time_s,
                         map_point(call->variant, &from->points[j], j == 0, sum));
        }
        value.curves[i] = curve;
    }
    return value;
}

/* `parts`: by how many an average divides. */
static double fold(enum variant variant, const struct curve_point *points, size_t count,
                   size_t parts)
{
    double sum = 0, min = count > 0 ? points->value : NAN, max = min;
    for (size_t i = 0; i < count; i++) {
        sum += points[i].value;
        min = points[i].value < min ? points[i].value : min;
        max = points[i].value > max ? points[i].value : max;
    }
    if (variant == FOLD_MIN || variant == FOLD_MAX)
        return variant == FOLD_MIN ? min : max;
    if (variant == FOLD_AVG)
        return operate(MATH_OVER, sum, (double)parts);
    return variant == FOLD_SUM ? sum : (double)count;
}

static int by_time(const void *one, const void *other)
{
    const struct curve_point *a = one, *b = other;
    return a->time_s != b->time_s ? (a->time_s < b->time_s ? -1 : 1)
                                  : (a->value > b->value) - (a->value < b->value);
}

/* Of one curve a scalar; of an array a curve. */
static struct math_value call_fold(const struct invocation *call)
{
    struct math_scope *scope = call->scope;
    struct math_value from = call->arguments[0];
    size_t total = 0, used = 0;
    for (uint32_t i = 0; i < from.count; i++)
        total += from.curves[i]->count;
    struct curve *curve = curve_new(
        scope->call, from.count > 0 ? from.curves[0]->period_s : scope->current->period_s, total);
    if (!curve)
        return (struct math_value){.kind = MATH_FAILED};
    if (from.kind == MATH_CURVE)
        return scalar(fold(call->variant, from.curves[0]->points, total, total));
    struct curve_point *all = curve->points; /* the result overwrites points that have been read */
    for (uint32_t i = 0; i < from.count; used += from.curves[i++]->count)
        memcpy(all + used, from.curves[i]->points, from.curves[i]->count * sizeof(*all));
    qsort(all, total, sizeof(*all), by_time);
    for (size_t first = 0, end = 0; first < total; first = end) {
        while (end < total && all[end].time_s == all[first].time_s)
            end++;
        curve_append(curve, all[first].time_s,
                     fold(call->variant, all + first, end - first, from.count));
    }
    return math_of_curve(scope, curve);
}

/* The value of REPEAT or LINEAR at a time before the cursor's next point. */
static double bridge(const struct cursor *cursor, uint64_t time_s, bool linear)
{
    const struct curve_point *after = cursor->curve->points + cursor->at;
    if (cursor->at == 0 || (linear && cursor->at == cursor->curve->count))
        return NAN;
    const struct curve_point *before = after - 1;
    if (!linear)
        return before->value;
    return before->value + (after->value - before->value) * (double)(time_s - before->time_s) /
                               (double)(after->time_s - before->time_s);
}

static const struct curve *fill(struct math_scope *scope, const struct curve *from,
                                struct math_value with)
{
    const struct cloudwatch_call *call = scope->call;
    struct cursor own = {.curve = from}, filler = cursor_of(with, 0);
    struct curve *curve = derive(scope, from,
                                 (call->end_s - call->start_s) / from->period_s + 1 + from->count +
                                     length_of(filler));
    for (uint64_t period_s = call->start_s; curve;) {
        uint64_t time_s = next_time(&own) < period_s ? next_time(&own) : period_s;
        if (time_s >= call->end_s)
            break;
        double missing = with.kind == MATH_TEXT
                             ? bridge(&own, time_s, bytes_is(with.text, "LINEAR"))
                             : take_at(&filler, time_s, NAN);
        curve_append(curve, time_s, take_at(&own, time_s, missing));
        period_s += time_s == period_s ? from->period_s : 0;
    }
    return curve;
}

static struct math_value call_fill(const struct invocation *call)
{
    struct math_value with = call->arguments[1];
    if (!is_single(with) && !bytes_is(with.text, "REPEAT") && !bytes_is(with.text, "LINEAR"))
        return math_fail(call->scope, "FILL fills with a number, a time series, REPEAT or LINEAR");
    struct math_value value = shaped_like(call->scope, call->arguments[0]);
    for (uint32_t i = 0; i < value.count; i++)
        value.curves[i] = fill(call->scope, call->arguments[0].curves[i], with);
    return value;
}

static struct math_value call_time_series(const struct invocation *call)
{
    const struct curve none = {.period_s = call->scope->current->period_s};
    return math_of_curve(call->scope, fill(call->scope, &none, call->arguments[0]));
}

/* A point that the second argument lacks is 0. A point that the third lacks is dropped. */
static struct math_value call_if(const struct invocation *call)
{
    struct math_value otherwise = call->count == 3 ? call->arguments[2] : scalar(NAN);
    if (call->arguments[0].kind == MATH_SCALAR)
        return call->arguments[0].scalar != 0 ? call->arguments[1] : otherwise;
    const struct curve *condition = call->arguments[0].curves[0];
    struct cursor yes = cursor_of(call->arguments[1], 0), no = cursor_of(otherwise, 0);
    struct curve *curve =
        derive(call->scope, condition, (uint64_t)condition->count + length_of(yes) + length_of(no));
    for (uint32_t i = 0; curve && i < condition->count; i++) {
        uint64_t time_s = condition->points[i].time_s;
        curve_append(curve, time_s,
                     condition->points[i].value != 0 ? take_at(&yes, time_s, 0)
                                                     : take_at(&no, time_s, NAN));
    }
    return math_of_curve(call->scope, curve);
}

static struct math_value call_metrics(const struct invocation *call)
{
    const struct math_scope *scope = call->scope;
    struct bytes part = call->count > 0 ? call->arguments[0].text : BYTES_NONE;
    struct math_value value = math_array(call->scope, scope->count);
    for (uint32_t i = 0; value.kind != MATH_FAILED && i < scope->count; i++) {
        const struct math_query *query = &scope->queries[i];
        if (query->expression.len == 0 &&
            (part.len == 0 || memmem(query->id.at, query->id.len, part.at, part.len)))
            value.curves[value.count++] = query->value.curves[0];
    }
    return value;
}

static struct math_value call_metric_count(const struct invocation *call)
{
    return scalar(call->arguments[0].count);
}

static struct math_value call_period_of(const struct invocation *call)
{
    return scalar((double)call->arguments[0].curves[0]->period_s);
}

static struct math_value call_rule(const struct invocation *call)
{
    struct math_scope *scope = call->scope;
    return math_of_curve(scope, curve_of_rule(scope->call, call->arguments[0].text,
                                              call->arguments[1].text, scope->current->period_s));
}

/* Sets of enum math_kind. */
enum {
    SCALAR = 1 << MATH_SCALAR,
    CURVE = 1 << MATH_CURVE,
    ARRAY = 1 << MATH_ARRAY,
    TEXT = 1 << MATH_TEXT
};

static const struct math_function {
    const char *name;
    struct math_value (*run)(const struct invocation *call);
    enum variant variant;
    uint32_t required;
    unsigned takes[MATH_ARGUMENTS_MAX];
} functions[] = {
    {"ABS", call_map, MAP_ABS, 1, {CURVE | ARRAY}},
    {"AVG", call_fold, FOLD_AVG, 1, {CURVE | ARRAY}},
    {"CEIL", call_map, MAP_CEIL, 1, {CURVE | ARRAY}},
    {"DATAPOINT_COUNT", call_fold, FOLD_COUNT, 1, {CURVE | ARRAY}},
    {"DIFF", call_map, MAP_DIFF, 1, {CURVE | ARRAY}},
    {"DIFF_TIME", call_map, MAP_DIFF_TIME, 1, {CURVE | ARRAY}},
    {"FILL", call_fill, NO_VARIANT, 2, {CURVE | ARRAY, SCALAR | CURVE | TEXT}},
    {"FLOOR", call_map, MAP_FLOOR, 1, {CURVE | ARRAY}},
    {"IF", call_if, NO_VARIANT, 2, {SCALAR | CURVE, SCALAR | CURVE, SCALAR | CURVE}},
    {"INSIGHT_RULE_METRIC", call_rule, NO_VARIANT, 2, {TEXT, TEXT}},
    {"MAX", call_fold, FOLD_MAX, 1, {CURVE | ARRAY}},
    {"METRIC_COUNT", call_metric_count, NO_VARIANT, 1, {ARRAY}},
    {"METRICS", call_metrics, NO_VARIANT, 0, {TEXT}},
    {"MIN", call_fold, FOLD_MIN, 1, {CURVE | ARRAY}},
    {"PERIOD", call_period_of, NO_VARIANT, 1, {CURVE}},
    {"RATE", call_map, MAP_RATE, 1, {CURVE | ARRAY}},
    {"RUNNING_SUM", call_map, MAP_RUNNING_SUM, 1, {CURVE | ARRAY}},
    {"SUM", call_fold, FOLD_SUM, 1, {CURVE | ARRAY}},
    {"TIME_SERIES", call_time_series, NO_VARIANT, 1, {SCALAR}},
};

const struct math_function *math_find_function(struct math_scope *scope, struct bytes name)
{
    struct buf reason cleanup(buf_deinit) = {0};
    for (size_t i = 0; i < array_len(functions); i++) {
        if (bytes_is(name, functions[i].name))
            return &functions[i];
    }
    buf_printf(&reason, "Tidemark does not have the function '%s'. It has",
               call_quote(scope->call, name));
    for (size_t i = 0; i < array_len(functions); i++)
        buf_printf(&reason, "%s %s", i > 0 ? "," : "", functions[i].name);
    buf_append_u8(&reason, 0);
    (void)math_fail(scope, (const char *)reason.at);
    return NULL;
}

struct math_value math_call(struct math_scope *scope, const struct math_function *function,
                            const struct math_value *arguments, uint32_t count)
{
    bool fits = count >= function->required;
    for (uint32_t i = 0; i < count; i++)
        fits &= function->takes[i] >> arguments[i].kind & 1;
    if (fits)
        return unless_failed(
            scope, function->run(&(struct invocation){scope, function->variant, arguments, count}));
    struct buf reason cleanup(buf_deinit) = {0};
    buf_printf(&reason, "Unsupported operand type(s) for %s%c", function->name, 0);
    return math_fail(scope, (const char *)reason.at);
}
