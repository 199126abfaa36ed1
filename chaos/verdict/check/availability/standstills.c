/* SPDX-License-Identifier: Apache-2.0 */
/* Waits 2 and 3, and ranges 2 to 5. Each of them runs from a failure or a stop to something that
 * began later. So one sweep goes backwards through the beginnings, and knows at each of them what
 * comes next. */

#include "chaos/verdict/check/availability/failover_internal.h"

#include <stdlib.h>

#include "chaos/verdict/history/items.h"
#include "conflict/base/array.h"

/* Moments in order, each with a value. UINT64_MAX stands behind the last. */
struct timeline {
    uint64_t *at_ns, *values;
    uint32_t count;
};

/* What the sweep has passed, of one table or of the whole program. */
struct lane {
    const struct history_op *next;    /* the acknowledged write that ends first; or NULL */
    const struct history_op *failure; /* the one that ends last; or NULL */
    uint64_t good_ns;                 /* the start of the last good write in the history; or 0 */
    bool waiting;                     /* the client of a write still waits */
};

struct sweep {
    const struct survey *survey;
    struct timeline beginnings; /* values: operations, then the start and the end of each fault */
    struct timeline written;    /* the ends of the acknowledged writes; values: their operations */
    struct timeline failures;   /* their starts; values: the last end up to there */
    struct timeline faults;     /* their starts */
    struct lane program, *tables;
    struct failover_mark quiet; /* where the next second without a failure begins (range 2) */
    /* The start of the next write, or failure that no other Region serves (range 5). */
    uint64_t busy_ns;
    /* By Region: the last write without a retry before the next acknowledged one (range 3). */
    const struct history_op *unretried[HISTORY_REGIONS_MAX];
};

/* ---- Timelines ---- */

static struct timeline timeline_new(size_t room)
{
    return (struct timeline){xcalloc(room + 1, sizeof(uint64_t)),
                             xcalloc(room + 1, sizeof(uint64_t)), 0};
}

static void timeline_add(struct timeline *timeline, uint64_t at_ns, uint64_t value)
{
    timeline->at_ns[timeline->count] = at_ns;
    timeline->values[timeline->count++] = value;
}

static size_t count_before(const struct timeline *timeline, uint64_t at_ns)
{
    return numbers_below(timeline->at_ns, timeline->count, at_ns);
}

/* Requests that name no table share the lane behind the last table. */
static struct lane *lane_of(const struct sweep *sweep, const struct history_op *op)
{
    return &sweep->tables[op->table == HISTORY_TABLE_NONE ? sweep->survey->table_count : op->table];
}

/* Lets a bad request begin again with a stop that met it in flight. */
static void add_if_in_flight(struct sweep *sweep, uint32_t number)
{
    const struct history_op *op = &sweep->survey->history->ops[number];
    const struct stop *stop = stops_find(&sweep->survey->stops, op);
    if (stop == NULL || stop->from_ns <= op->intended_ns)
        return;
    timeline_add(&sweep->beginnings, stop->from_ns, number);
    timeline_add(&sweep->failures, stop->from_ns, op->return_ns);
}

static void fill_timelines(struct sweep *sweep)
{
    const struct history *history = sweep->survey->history;
    const struct failover_options *options = sweep->survey->options;
    for (uint32_t i = 0; i < history->count; i++) {
        const struct history_op *op = &history->ops[i];
        if (!failover_counts(op))
            continue;
        timeline_add(&sweep->beginnings, op->intended_ns, i);
        if (survey_is_acknowledged(op))
            timeline_add(&sweep->written, op->return_ns, i);
        if (!rto_was_available(op))
            timeline_add(&sweep->failures, op->intended_ns, op->return_ns);
        if (!history_is_good(op) && options->program)
            add_if_in_flight(sweep, i);
        if (failover_is_write(op) && history_is_good(op)) {
            numbers_raise(&sweep->program.good_ns, op->intended_ns);
            numbers_raise(&lane_of(sweep, op)->good_ns, op->intended_ns);
        }
        lane_of(sweep, op)->waiting |=
            failover_is_write(op) && survey_is_waiting(sweep->survey, op);
    }
    for (uint64_t i = 0; i < options->fault_count; i++) {
        const struct rto_fault *fault = &options->faults[i];
        timeline_add(&sweep->faults, fault->from_ns, i);
        if (fault->stops)
            timeline_add(&sweep->beginnings, fault->from_ns, history->count + 2 * i);
        if (fault->stops && fault->to_ns != UINT64_MAX)
            timeline_add(&sweep->beginnings, fault->to_ns, history->count + 2 * i + 1);
    }
}

/* ---- Questions about a moment ---- */

/* The last write that was acknowledged before it; or NULL. */
static const struct history_op *find_last_write(const struct sweep *sweep, uint64_t at_ns)
{
    size_t count = count_before(&sweep->written, at_ns);
    return count == 0 ? NULL : &sweep->survey->history->ops[sweep->written.values[count - 1]];
}

/* Whether no failure is under way in the second that it begins. */
static bool is_quiet(const struct sweep *sweep, uint64_t at_ns)
{
    size_t count = count_before(&sweep->failures, at_ns + RTO_HUNG_NS);
    return count == 0 || sweep->failures.values[count - 1] <= at_ns;
}

/* Whether the lane has had a good write since the latest fault before that moment began. A write
 * may slip through as a fault takes effect, so a table needs one since the first failure. */
static bool has_survived(const struct sweep *sweep, const struct lane *lane, uint64_t at_ns)
{
    size_t count = count_before(&sweep->faults, at_ns + 1);
    uint64_t since_ns = count == 0 ? 0 : sweep->faults.at_ns[count - 1];
    if (lane != &sweep->program)
        since_ns = sweep->failures.at_ns[count_before(&sweep->failures, since_ns)];
    return lane->good_ns > 0 && lane->good_ns >= since_ns;
}

/* Whether a wait from that moment, which no write ends, is only a brief error at the run's end. */
static bool is_brief(const struct sweep *sweep, const struct lane *lane, uint64_t at_ns)
{
    return (lane->failure == NULL || !failover_is_pause(at_ns, lane->failure->return_ns)) &&
           has_survived(sweep, lane, at_ns);
}

/* ---- Waits ---- */

static void note_standstill(const struct sweep *sweep, const struct lane *lane,
                            enum failover_kind kind, struct failover_mark from,
                            struct failover_mark quiet)
{
    const struct survey *survey = sweep->survey;
    struct failover_wait most = {.kind = kind, .from = from}, least = most;
    if (lane->next != NULL) {
        bool idle =
            survey->options->program && failover_is_pause(quiet.at_ns, lane->next->intended_ns);
        most.to = survey_end_of(lane->next);
        most.doubt = idle ? FAILOVER_PERHAPS_IDLE : FAILOVER_SURE;
        least.to = idle ? quiet : most.to;
    } else {
        least.to = lane->failure != NULL ? survey_end_of(lane->failure) : from;
        if (is_brief(sweep, lane, from.at_ns))
            return;
        least.to = quiet.at_ns < least.to.at_ns ? quiet : least.to;
        most.doubt = kind == FAILOVER_OF_PROGRAM ? FAILOVER_NO_WRITE
                     : lane->waiting             ? FAILOVER_WAITING
                                                 : FAILOVER_SURE;
        if (survey->options->until_ns != 0 || survey->options->cut_ns != 0)
            most.doubt = FAILOVER_ENDS_LATER;
        most.ns = most.doubt == FAILOVER_SURE ? RTO_NEVER : RTO_UNKNOWN;
    }
    survey_note(survey, least);
    survey_note(survey, most);
}

/* Notes range 4. In a history without writes, it notes each failure until it is served. */
static void begin_with_read(const struct sweep *sweep, struct failover_mark from)
{
    const struct survey *survey = sweep->survey;
    const struct lane *lane = lane_of(sweep, from.op);
    const struct history_op *last = survey_find_last_write(survey, from.op->table, from.at_ns);
    const struct history_op *end = survey_served_by(survey, from.op);
    bool held = last != NULL && last->region == from.op->region &&
                stops_find(&survey->stops, from.op) != NULL &&
                (lane->next != NULL || !is_brief(sweep, lane, from.at_ns));
    if (!held && survey->figures->writes > 0)
        return;
    if (end == NULL || (lane->next != NULL && lane->next->return_ns < end->return_ns))
        end = lane->next;
    struct failover_wait wait = {end == NULL ? RTO_UNKNOWN : 0,
                                 held ? FAILOVER_OF_TABLE : FAILOVER_OF_REQUEST,
                                 FAILOVER_PERHAPS_HELD, .from = from};
    if (end != NULL)
        wait.to = survey_end_of(end);
    survey_note(survey, wait);
}

/* Finds where the lower bound of the program's wait from this failure ends: ranges 2 and 5. */
static struct failover_mark find_idle(const struct sweep *sweep, const struct history_op *op)
{
    const struct history_op *served = survey_served_by(sweep->survey, op);
    return served != NULL && served->return_ns < sweep->quiet.at_ns &&
                   failover_is_pause(served->return_ns, sweep->busy_ns)
               ? survey_end_of(served)
               : sweep->quiet;
}

static void begin_with_failure(struct sweep *sweep, struct failover_mark from)
{
    const struct survey *survey = sweep->survey;
    const struct history_op *op = from.op;
    bool bad_write = failover_is_write(op) && !history_is_good(op);
    if (survey_is_acknowledged(op)) { /* a slow write ends its own wait at the latest */
        struct lane lane = *lane_of(sweep, op);
        if (lane.next == NULL || lane.next->return_ns > op->return_ns)
            lane.next = op;
        note_standstill(sweep, &lane, FAILOVER_OF_TABLE, from, sweep->quiet);
        return;
    }
    if (bad_write && op->table != HISTORY_TABLE_NONE)
        note_standstill(sweep, lane_of(sweep, op), FAILOVER_OF_TABLE, from, sweep->quiet);
    if (!survey->options->program)
        return;
    const struct history_op *last = find_last_write(sweep, from.at_ns);
    if (last != NULL ? last->region == op->region : bad_write)
        note_standstill(sweep, &sweep->program, FAILOVER_OF_PROGRAM, from, find_idle(sweep, op));
    if (!failover_is_write(op))
        begin_with_read(sweep, from);
    if (!survey->unretried[op - survey->history->ops] || from.at_ns != op->intended_ns)
        return;
    const struct history_op **end = &sweep->unretried[op->region % HISTORY_REGIONS_MAX];
    if (*end == NULL || (*end)->return_ns < op->return_ns)
        *end = op;
    survey_note(survey, (struct failover_wait){0, FAILOVER_OF_UNRETRIED, FAILOVER_PERHAPS_OUTAGE,
                                               from, .to = survey_end_of(*end)});
}

static void begin_with_stop(const struct sweep *sweep, const struct rto_fault *stop)
{
    const struct failover_mark from = {stop->from_ns, .stop = *stop};
    const struct history_op *last = find_last_write(sweep, from.at_ns), *next = sweep->program.next;
    uint64_t failure_ns = sweep->failures.at_ns[count_before(&sweep->failures, from.at_ns)];
    bool unnoticed = next == NULL ? failure_ns == UINT64_MAX
                                  : failure_ns > next->intended_ns && !rto_fault_covers(stop, next);
    if (sweep->survey->options->program && last != NULL && rto_fault_covers(stop, last) &&
        unnoticed)
        note_standstill(sweep, &sweep->program, FAILOVER_OF_PROGRAM, from,
                        is_quiet(sweep, from.at_ns) ? from : sweep->quiet);
}

/* ---- The sweep ---- */

static void pass_quiet(struct sweep *sweep, struct failover_mark mark)
{
    if (mark.at_ns < sweep->quiet.at_ns && is_quiet(sweep, mark.at_ns))
        sweep->quiet = mark;
}

static void pass_failure(struct lane *lane, const struct history_op *op)
{
    if (lane->failure == NULL || op->return_ns > lane->failure->return_ns)
        lane->failure = op;
}

static void pass_write(struct lane *lane, const struct history_op *op)
{
    if (lane->next == NULL || op->return_ns <= lane->next->return_ns)
        lane->next = op;
}

/* The items of a batch begin together. Its good answer lies within the wait of its bad item, but
 * its writes are not the next ones. So each moment takes three steps. */
enum step { ANSWERS, WAITS, WRITES, STEP_COUNT };

static void pass_request(struct sweep *sweep, enum step step, const struct history_op *op,
                         uint64_t at_ns)
{
    if (step == ANSWERS &&
        (failover_is_write(op) ||
         (!rto_was_available(op) && !survey_is_served_elsewhere(sweep->survey, op))))
        sweep->busy_ns = at_ns;
    if (step == ANSWERS && history_is_good(op))
        pass_quiet(sweep, survey_end_of(op));
    if (step == ANSWERS && !rto_was_available(op)) {
        pass_failure(&sweep->program, op);
        pass_failure(lane_of(sweep, op), op);
    }
    if (step == WAITS && !rto_was_available(op))
        begin_with_failure(sweep, (struct failover_mark){at_ns, .op = op});
    if (step == WRITES && survey_is_acknowledged(op)) {
        pass_write(&sweep->program, op);
        pass_write(lane_of(sweep, op), op);
        sweep->unretried[op->region % HISTORY_REGIONS_MAX] = NULL;
    }
}

static void pass(struct sweep *sweep, enum step step, uint64_t number, uint64_t at_ns)
{
    const struct history *history = sweep->survey->history;
    if (number < history->count) {
        pass_request(sweep, step, &history->ops[number], at_ns);
        return;
    }
    const struct rto_fault *stop = &sweep->survey->options->faults[(number - history->count) / 2];
    bool ends = (number - history->count) % 2 == 1;
    if (step == ANSWERS && ends)
        pass_quiet(sweep, (struct failover_mark){stop->to_ns, .stop = *stop});
    if (step == WAITS && !ends)
        begin_with_stop(sweep, stop);
}

void standstills_measure(const struct survey *survey)
{
    size_t faults = survey->options->fault_count, failures = survey->figures->failures;
    struct lane *tables cleanup(array_free) = xcalloc(survey->table_count + 1, sizeof(*tables));
    struct sweep sweep = {survey,
                          .beginnings =
                              timeline_new(survey->history->count + failures + 2 * faults),
                          .written = timeline_new(survey->figures->writes),
                          .failures = timeline_new(2 * failures),
                          .faults = timeline_new(faults),
                          .tables = tables,
                          .quiet.at_ns = UINT64_MAX,
                          .busy_ns = UINT64_MAX};
    struct timeline *all[] = {&sweep.beginnings, &sweep.written, &sweep.failures, &sweep.faults};
    fill_timelines(&sweep);
    for (size_t i = 0; i < array_len(all); i++)
        numbers_sort_together(all[i]->at_ns, all[i]->values, all[i]->count);
    for (uint32_t i = 1; i < sweep.failures.count; i++)
        numbers_raise(&sweep.failures.values[i], sweep.failures.values[i - 1]);
    for (uint32_t to = sweep.beginnings.count, from = to; to > 0; to = from) {
        while (from > 0 && sweep.beginnings.at_ns[from - 1] == sweep.beginnings.at_ns[to - 1])
            from--;
        for (enum step step = 0; step < STEP_COUNT; step++)
            for (uint32_t i = from; i < to; i++)
                pass(&sweep, step, sweep.beginnings.values[i], sweep.beginnings.at_ns[i]);
    }
    for (size_t i = 0; i < array_len(all); i++) {
        free(all[i]->at_ns);
        free(all[i]->values);
    }
}
