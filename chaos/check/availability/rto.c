/* SPDX-License-Identifier: Apache-2.0 */
/* The requests of each Region and class are sorted by their start. A sliding window marks those
 * with which an outage can end. One more pass finds the outages, whatever the number of faults. */

#include "chaos/check/availability/rto_internal.h"

#include <stdlib.h>

#include "chaos/history/items.h"
#include "conflict/base/array.h"
#include "conflict/base/check.h"

enum { BIN_NS = 100000000, SERIES_COUNT = HISTORY_REGIONS_MAX * RTO_CLASS_COUNT };
/* While a fault holds, a window that the end of the load cuts short needs so many requests. */
enum { SHORT_WINDOW_MIN = 20 };
/* While a fault holds, a last failure is a stray one only after so many good requests in a row. */
enum { STRAY_AFTER_MIN = 99 };

const char *rto_class_text(enum rto_class class)
{
    static const char *const texts[] = {"write", "read_strong", "read_weak"};
    check(class < RTO_CLASS_COUNT);
    return texts[class];
}

enum rto_class rto_class_of(const struct history_op *op)
{
    if (history_kind_writes((enum history_kind)op->kind))
        return RTO_WRITE;
    return op->strong ? RTO_READ_STRONG : RTO_READ_WEAK;
}

void rto_fault_join(struct rto_fault *joined, struct rto_fault fault)
{
    if (joined->regions == 0 || fault.from_ns < joined->from_ns)
        joined->from_ns = fault.from_ns;
    numbers_raise(&joined->to_ns, fault.to_ns);
    joined->regions |= fault.regions;
}

void rto_table_deinit(struct rto_table *table)
{
    free(table->rows);
    *table = (struct rto_table){0};
}

/* ---- Unavailable time ---- */

/* The counts change only in bins where a request begins or is over, so all others are jumped. */
static uint64_t find_unavailable(const struct series *series)
{
    const struct point *points = series->points;
    uint64_t zero_ns = series->options->faults[0].from_ns, bins = 0, bin = 0, paused = 0;
    uint32_t count = series->row.count, begun = 0, over = 0, available = 0;
    uint64_t *ends cleanup(array_free) =
        xcalloc(count, sizeof(*ends)); /* twice the bin after it, 1 if available */
    bool down = false;
    for (uint32_t i = 0; i < count; i++)
        ends[i] = 2 * (numbers_since(zero_ns, points[i].end_ns) / BIN_NS + 1) + points[i].available;
    numbers_sort(ends, count);
    while (over < count) {
        uint64_t next = ends[over] / 2;
        if (begun < count)
            numbers_lower(&next, numbers_since(zero_ns, points[begun].start_ns) / BIN_NS);
        if (begun == over) {
            paused = down && next - bin <= RTO_BACKOFF_NS / BIN_NS ? next - bin : 0;
        } else {
            down = available < begun - over - available;
            bins += down ? paused + next - bin : 0;
            paused = 0;
        }
        bin = next;
        for (; begun < count && numbers_since(zero_ns, points[begun].start_ns) / BIN_NS == bin;
             begun++)
            available += points[begun].available;
        for (; over < count && ends[over] / 2 == bin; over++)
            available -= (uint32_t)(ends[over] % 2);
    }
    return bins * BIN_NS;
}

/* ---- Outages ---- */

static void mark_points(struct series *series, uint64_t fast_ns)
{
    const struct rto_options *options = series->options;
    struct point *points = series->points;
    uint64_t hurt = 0, healed_ns = 0;
    for (uint32_t i = 0; i < options->fault_count; i++)
        numbers_raise(&healed_ns, options->faults[i].to_ns);
    for (uint32_t i = 0, to = 0; i < series->row.count; i++) {
        uint64_t until_ns = points[i].start_ns + RTO_WINDOW_NS;
        for (; to < series->row.count && points[to].start_ns < until_ns; to++) {
            points[to].hurt = !points[to].good || points[to].end_ns - points[to].start_ns > fast_ns;
            hurt += points[to].hurt;
        }
        bool enough = until_ns <= options->to_ns || points[i].start_ns >= healed_ns ||
                      to - i >= SHORT_WINDOW_MIN;
        points[i].steady = !points[i].hurt && 100 * hurt <= to - i && enough;
        hurt -= points[i].hurt;
    }
}

/* The cause is the first fault since steady service that holds on this Region. Without one, it is
 * the first that has just begun elsewhere. A fault that a good request has followed gives way to
 * any later one. `first` is the outage's first point. */
static uint64_t find_beginning(struct series *series, uint64_t steady_ns, uint32_t first)
{
    const struct rto_options *options = series->options;
    uint64_t hurt_ns = series->points[first].start_ns;
    uint64_t good_ns = first > 0 ? series->points[first - 1].start_ns : 0;
    numbers_raise(&hurt_ns, options->faults[0].from_ns);
    uint64_t began_ns = hurt_ns;
    for (; series->next_fault < options->fault_count; series->next_fault++) {
        const struct rto_fault *fault = &options->faults[series->next_fault];
        if (fault->from_ns > hurt_ns)
            break;
        bool holds = fault->regions >> series->row.region & 1 && fault->to_ns >= hurt_ns;
        if (fault->from_ns < steady_ns || (!holds && hurt_ns - fault->from_ns > RTO_WINDOW_NS))
            continue;
        if (holds && fault->from_ns >= good_ns)
            return fault->from_ns;
        if (began_ns < good_ns || fault->from_ns < began_ns)
            began_ns = fault->from_ns;
    }
    return began_ns;
}

struct wait {
    uint64_t ns, least_ns;
};

/* Whether service may have been normal while nobody asked. */
static bool may_have_served(const struct rto_options *options, const struct point *before,
                            uint64_t from_ns, uint64_t to_ns)
{
    if (options->clients_stay || to_ns <= from_ns + RTO_WINDOW_NS)
        return false;
    for (uint32_t i = 0; i < options->fault_count && !before->good; i++)
        if (options->faults[i].from_ns <= from_ns && options->faults[i].to_ns >= to_ns)
            return false;
    return true;
}

/* The same between the start of a fault and the first request that it has hurt. */
static bool may_have_begun_late(const struct series *series, uint64_t from_ns, uint32_t first)
{
    const struct rto_options *options = series->options;
    uint64_t hurt_ns = series->points[first].start_ns;
    bool served = first > 0 && series->points[first - 1].start_ns > from_ns + BIN_NS;
    if (options->clients_stay || (hurt_ns <= from_ns + RTO_WINDOW_NS && !served))
        return false;
    for (uint32_t i = 0; i < options->fault_count; i++) {
        const struct rto_fault *fault = &options->faults[i];
        if (!fault->mild && fault->from_ns <= from_ns && fault->to_ns >= hurt_ns)
            return false;
    }
    return true;
}

/* Whether clients that may leave last saw a failure that a fault there may have caused. */
static bool ends_under_fault(const struct series *series, uint32_t first)
{
    uint32_t good = 0;
    while (good < first && good < STRAY_AFTER_MIN && series->points[first - 1 - good].good)
        good++;
    const struct rto_options *options = series->options;
    const struct point *last = &series->points[series->row.count - 1];
    for (uint32_t i = 0; i < options->fault_count && !options->clients_stay && !last->good; i++) {
        const struct rto_fault *fault = &options->faults[i];
        if (fault->regions >> series->row.region & 1 &&
            (fault->selective ||
             (fault->to_ns >= last->end_ns && (fault->scoped || good < STRAY_AFTER_MIN))))
            return true;
    }
    return false;
}

/* Whether the last request was good, and was fast or had to outlast a fault of its Region. Or
 * whether its fault ended later, while the load lasted. */
static bool may_have_recovered(const struct series *series)
{
    const struct rto_options *options = series->options;
    const struct point *last = &series->points[series->row.count - 1];
    for (uint32_t i = 0; i < options->fault_count; i++) {
        const struct rto_fault *fault = &options->faults[i];
        if (fault->regions >> series->row.region & 1 && fault->from_ns <= last->end_ns &&
            fault->to_ns >= last->start_ns && fault->to_ns <= options->to_ns &&
            (last->good || fault->to_ns + BIN_NS < options->to_ns))
            return true;
    }
    return !last->hurt;
}

/* From from_ns to the answer of point `to`, which may be beyond the last. The points from `first`
 * up to it were in vain. */
static struct wait wait_for(const struct series *series, uint64_t from_ns, uint32_t first,
                            uint32_t to)
{
    const struct rto_options *options = series->options;
    const struct point *points = series->points;
    uint64_t asked_ns = from_ns, stretch_ns = from_ns, surely_ns = 0, hurt_ns = 0;
    for (uint32_t i = first; i < to; i++) {
        if (i > first ? may_have_served(options, &points[i - 1], asked_ns, points[i].start_ns)
                      : may_have_begun_late(series, from_ns, first))
            stretch_ns = points[i].start_ns;
        numbers_raise(&asked_ns, points[i].end_ns);
        numbers_raise(&surely_ns, asked_ns - stretch_ns);
        hurt_ns = points[i].hurt ? surely_ns : hurt_ns;
    }
    uint64_t in_vain_ns = asked_ns - from_ns;
    if (to < series->row.count) {
        const struct point *answer = &series->points[to];
        bool backs_off = to > first || options->clients_stay;
        bool stayed = answer->start_ns <= asked_ns + (backs_off ? RTO_WINDOW_NS : options->slo_ns);
        uint64_t ns = numbers_since(from_ns, answer->end_ns);
        numbers_raise(&surely_ns, stayed ? numbers_since(stretch_ns, answer->end_ns) : 0);
        return (struct wait){ns, surely_ns < ns ? surely_ns : ns};
    }
    /* A stray failure among the last requests, long after any fault began, is no lasting outage. */
    uint64_t silent_ns = options->clients_stay ? 0 : numbers_since(asked_ns, options->to_ns);
    uint64_t struck_ns = options->faults[options->fault_count - 1].from_ns;
    bool has_served = first > 0 && series->points[first - 1].good &&
                      series->points[first - 1].start_ns >= struck_ns;
    if (has_served && in_vain_ns + silent_ns < RTO_WINDOW_NS && from_ns > struck_ns + RTO_WINDOW_NS)
        return (struct wait){ends_under_fault(series, first) ? RTO_UNKNOWN : in_vain_ns,
                             in_vain_ns};
    if (silent_ns <= RTO_WINDOW_NS && silent_ns <= in_vain_ns &&
        (options->clients_stay || !may_have_recovered(series)))
        return (struct wait){RTO_NEVER, RTO_NEVER};
    return (struct wait){RTO_UNKNOWN, hurt_ns};
}

static void note_first_success(struct series *series, uint64_t from_ns, uint32_t first,
                               uint32_t last)
{
    const struct point *points = series->points;
    uint32_t count = series->row.count, best = count;
    for (uint32_t i = first; i <= last && i < count; i++) {
        if (points[i].good && points[i].start_ns >= from_ns &&
            (best == count || points[i].end_ns < points[best].end_ns))
            best = i;
    }
    struct wait wait = wait_for(series, from_ns, first, best);
    numbers_raise(&series->row.first_success_ns, wait.ns);
    numbers_raise(&series->row.first_success_least_ns, wait.least_ns);
}

/* Good answers may interrupt an outage without ending it. Each later row of failures is a wait. */
static void note_relapses(struct series *series, uint32_t first, uint32_t to)
{
    const struct point *points = series->points;
    for (uint32_t i = first + 1; i < to; i++) {
        if (points[i].available || !points[i - 1].available)
            continue;
        uint32_t end = i;
        while (end < to && !points[end].available)
            end++;
        if (end < series->row.count || !series->options->clients_stay ||
            points[end - 1].end_ns > points[i].start_ns + RTO_HUNG_NS)
            note_first_success(series, points[i].start_ns, i, end);
    }
}

/* The point that ends the outage which begins with `first`; it may be beyond the last. An answer
 * for another key ends nothing while a bad or slow request is under way. */
static uint32_t find_recovery(const struct series *series, uint32_t first)
{
    uint64_t hurt_until_ns = 0;
    for (uint32_t i = first; i < series->row.count; i++) {
        const struct point *point = &series->points[i];
        if (point->hurt)
            numbers_raise(&hurt_until_ns, point->end_ns);
        else if (point->steady && point->end_ns >= hurt_until_ns)
            return i;
    }
    return series->row.count;
}

static void find_outages(struct series *series)
{
    const struct point *points = series->points;
    struct rto_row *row = &series->row;
    uint64_t steady_ns = 0, proof_ns = 0, zero_ns = series->options->faults[0].from_ns;
    note_first_success(series, zero_ns, 0, row->count);
    for (uint32_t first = 0, to; first < row->count; first = to) {
        to = first + 1;
        if (points[first].steady)
            steady_ns = points[first].start_ns;
        if (!points[first].hurt)
            continue;
        to = find_recovery(series, first);
        uint64_t hurt_ns = points[first].start_ns;
        uint64_t began_ns = find_beginning(series, steady_ns, first);
        struct wait wait = wait_for(series, began_ns, first, to);
        if (to < row->count && proof_ns != RTO_UNKNOWN) {
            proof_ns = rto_find_proof(series, first, to);
            row->spared |= proof_ns > points[to].end_ns;
            numbers_raise(&wait.ns, proof_ns == RTO_UNKNOWN ? RTO_UNKNOWN
                                                            : numbers_since(began_ns, proof_ns));
        }
        numbers_raise(&row->rto_ns, wait.ns);
        numbers_raise(&row->rto_least_ns, wait.least_ns);
        if (!points[first].available && hurt_ns >= zero_ns)
            note_first_success(series, hurt_ns, first, to);
        note_relapses(series, first, to);
    }
}

static struct rto_ending find_ending(const struct series *series)
{
    struct rto_ending ending = {0};
    for (uint32_t i = series->row.count; i-- > 0 && series->points[i].good;) {
        const struct point *point = &series->points[i];
        ending.good_count++;
        ending.slow_count += point->hurt;
        numbers_raise(&ending.slowest_ns, point->end_ns - point->start_ns);
    }
    return ending;
}

/* ---- All ---- */

static struct series *series_of(struct series *all, const struct rto_options *options,
                                const struct history_op *op)
{
    if (!history_is_request(op) || op->region >= HISTORY_REGIONS_MAX ||
        op->intended_ns < options->from_ns || op->intended_ns >= options->to_ns)
        return NULL;
    return &all[op->region * (size_t)RTO_CLASS_COUNT + rto_class_of(op)];
}

static void fill(struct series *all, const struct history *history,
                 const struct rto_options *options)
{
    for (uint32_t i = 0; i < history->count; i++) {
        struct series *series = series_of(all, options, &history->ops[i]);
        if (series != NULL)
            series->room++;
    }
    for (uint32_t i = 0; i < SERIES_COUNT; i++) {
        all[i].options = options;
        all[i].row.region = (uint8_t)(i / RTO_CLASS_COUNT);
        all[i].row.class = (enum rto_class)(i % RTO_CLASS_COUNT);
        all[i].points = xcalloc(all[i].room, sizeof(*all[i].points));
        all[i].latencies = xcalloc(all[i].room, sizeof(*all[i].latencies));
    }
    for (uint32_t i = 0; i < history->count; i++) {
        const struct history_op *op = &history->ops[i];
        struct series *series = series_of(all, options, op);
        if (series == NULL)
            continue;
        series->history = history;
        if (op->return_ns >= options->faults[0].from_ns)
            series->points[series->row.count++] =
                (struct point){.start_ns = op->intended_ns,
                               .end_ns = op->return_ns,
                               .op = i,
                               .cached = op->cached,
                               .partial = !options->clients_stay && history_is_good(op) &&
                                          rto_has_bad_item(history, i),
                               .good = history_is_good(op),
                               .available = rto_was_available(op)};
        else if (history_is_good(op))
            series->latencies[series->row.baseline_count++] = op->return_ns - op->intended_ns;
    }
}

static int point_order(const void *a, const void *b)
{
    const struct point *x = a, *y = b;
    if (x->start_ns != y->start_ns)
        return numbers_order(x->start_ns, y->start_ns);
    return x->end_ns != y->end_ns ? numbers_order(x->end_ns, y->end_ns) : x->good - y->good;
}

static bool raise_bound(uint64_t *most_ns, uint64_t ns)
{
    uint64_t before_ns = *most_ns;
    numbers_raise(most_ns, ns == RTO_NEVER ? RTO_UNKNOWN : ns);
    return *most_ns > before_ns;
}

/* For the upper bounds, a batch with a bad item is a bad request. This changes the points. */
static void count_partial_batches(struct series *series, uint64_t fast_ns)
{
    struct rto_row *row = &series->row;
    struct series strict = *series;
    bool any = false;
    for (struct point *at = series->points; at < series->points + row->count; at++) {
        any |= at->partial;
        if (at->partial)
            at->good = at->available = false;
    }
    if (!any)
        return;
    strict.next_fault = 0;
    mark_points(&strict, fast_ns);
    find_outages(&strict);
    row->partial |= raise_bound(&row->rto_ns, strict.row.rto_ns);
    row->partial |= raise_bound(&row->first_success_ns, strict.row.first_success_ns);
    row->partial |= raise_bound(&row->unavailable_most_ns, find_unavailable(&strict));
}

/* A Region that nobody asked before the fault is held to the slowest baseline of the others. */
static void measure_series(struct series *series, uint64_t others_p99_ns)
{
    struct rto_row *row = &series->row;
    uint64_t p99_ns = row->baseline_count > 0 ? row->baseline_p99_ns : others_p99_ns;
    uint64_t fast_ns = p99_ns > UINT64_MAX / 3 ? UINT64_MAX : 3 * p99_ns;
    numbers_raise(&fast_ns, series->options->slo_ns);
    qsort(series->points, row->count, sizeof(*series->points), point_order);
    mark_points(series, fast_ns);
    find_outages(series);
    row->unavailable_ns = row->unavailable_most_ns = find_unavailable(series);
    row->ending = find_ending(series);
    count_partial_batches(series, fast_ns);
}

void rto_measure(const struct history *history, const struct rto_options *options,
                 struct rto_table *ret)
{
    *ret = (struct rto_table){0};
    if (options->fault_count == 0)
        return;
    struct series *all cleanup(array_free) = xcalloc(SERIES_COUNT, sizeof(*all));
    uint64_t p99_ns[RTO_CLASS_COUNT] = {0};
    fill(all, history, options);
    for (uint32_t i = 0; i < SERIES_COUNT; i++) {
        struct rto_row *row = &all[i].row;
        numbers_sort(all[i].latencies, row->baseline_count);
        row->baseline_p50_ns = numbers_quantile(all[i].latencies, row->baseline_count, 500000);
        row->baseline_p99_ns = numbers_quantile(all[i].latencies, row->baseline_count, 990000);
        numbers_raise(&p99_ns[row->class], row->baseline_p99_ns);
        free(all[i].latencies);
    }
    ret->rows = xcalloc(SERIES_COUNT, sizeof(*ret->rows));
    for (uint32_t i = 0; i < SERIES_COUNT; i++) {
        if (all[i].row.count > 0 && !(options->down_regions >> all[i].row.region & 1)) {
            measure_series(&all[i], p99_ns[all[i].row.class]);
            ret->rows[ret->count++] = all[i].row;
        }
        free(all[i].points);
    }
}

static bool widen_bound(uint64_t *most_ns, uint64_t all_ns)
{
    return numbers_since(*most_ns, all_ns) > BIN_NS && raise_bound(most_ns, all_ns);
}

void rto_widen(struct rto_table *table, const struct rto_row *all)
{
    bool longer = all->rto_ns > 0;
    for (uint32_t i = 0; i < table->count; i++) {
        const struct rto_row *row = &table->rows[i];
        if (row->region == all->region && row->class == all->class)
            longer = numbers_since(row->rto_ns, all->rto_ns) > BIN_NS ||
                     numbers_since(row->unavailable_most_ns, all->unavailable_most_ns) > BIN_NS;
    }
    for (uint32_t i = 0; i < table->count && longer; i++) {
        struct rto_row *row = &table->rows[i];
        if (row->region != all->region)
            continue;
        row->unjudged |= widen_bound(&row->rto_ns, all->rto_ns);
        row->unjudged |= widen_bound(&row->first_success_ns, all->first_success_ns);
        row->unjudged |= widen_bound(&row->unavailable_most_ns, all->unavailable_most_ns);
    }
}
