/* SPDX-License-Identifier: Apache-2.0 */
/* The outages that a program spends before it tries a write: in the read that comes first, or in a
 * health check. Each lies between two consecutive good writes, and ends with the second.
 *
 *   between writes of   it begins with
 *   one item            bad or hung reads of that item, if a good one and the write follow promptly
 *   one table           a bad or hung read of that table, in the Region of the first write
 *   any tables          a bad or hung read or probe, in the Region of the first write
 *   any tables          a fault that stops that Region, if no request to it failed and the second
 *                       write is in another Region: the health check may not pass the front door
 *
 * The whole time is the upper bound. The lower bound ends where the program may have been idle
 * (idle.c), or where it went on with other work before it sent such a write.
 *
 * A hit of DAX shows neither that a Region serves, nor that the program went on.
 *
 * One pass over the good writes, by their ends, and the failures, by their starts. Each table has
 * a series of writes, and one more series has the writes of all tables. */

#include "chaos/check/availability/failover_internal.h"

#include <stdlib.h>

#include "chaos/history/items.h"
#include "chaos/history/versions.h"
#include "conflict/base/array.h"

/* An outage that has begun. Idle times cut it into stretches in which the program surely waited. */
struct outage {
    const struct history_op *last; /* of its failures, the one that ends last; NULL: no outage */
    uint64_t from_ns, stretch_ns;  /* when it began, and its present stretch */
    uint64_t blocked_ns;           /* from here on, other work shows that the program went on */
    uint64_t surely_ns;            /* the longest stretch that is over */
};

struct series {
    const struct history_op *written;   /* the last good write; or NULL */
    const struct history_op *last_read; /* of the good reads in `work`; or NULL */
    /* Reads that have failed in other Regions since `written`: the first, and the last that may be
     * no health check. */
    const struct history_op *first_elsewhere, *last_elsewhere;
    uint64_t checked; /* bits: the Regions whose failed reads a write elsewhere has followed */
    struct outage outage;
    uint64_t recovered_ns; /* when an outage last ended in the Region in which it began; or 0 */
    uint16_t table;
    bool has_writes;
};

struct sweep {
    struct outage_search search;
    struct series all, *tables;
    /* The starts of all good writes, and of the good reads of tables that have writes. */
    uint64_t *work;
    uint32_t work_count;
    uint32_t next_stop;
    const struct rto_fault *stop[HISTORY_REGIONS_MAX]; /* the first one that may be news */
    uint64_t failed_ns[HISTORY_REGIONS_MAX];           /* the last end of a failure so far */
};

static struct series *series_of(const struct sweep *sweep, const struct history_op *op)
{
    struct series *series =
        op->table < sweep->search.table_count ? &sweep->tables[op->table] : NULL;
    return series != NULL && series->has_writes ? series : NULL;
}

void outage_note_wait(const struct outage_search *search, struct failover_stall wait,
                      enum failover_cause cause)
{
    struct failover_figures *figures = search->figures;
    numbers_raise(&figures->surely_ns, wait.surely_ns);
    numbers_raise(&figures->outage_ns, wait.ns);
    if (figures->stuck_tables > 0 && search->recovered_tables[wait.table])
        numbers_raise(&figures->others_ns, wait.ns);
    if (wait.ns <= figures->slowest_ns)
        return;
    figures->slowest_ns = wait.ns;
    figures->cause = cause;
    figures->cause_table = wait.table;
    figures->idle = wait.surely_ns < wait.ns;
}

void outage_note_unended(const struct outage_search *search, uint16_t table,
                         enum failover_withheld why)
{
    if (why <= search->figures->withheld)
        return;
    search->figures->withheld = why;
    search->figures->withheld_table = table;
}

uint64_t outage_known_ns(const struct outage_search *search)
{
    const struct failover_figures *figures = search->figures;
    return figures->slowest_ns == RTO_NEVER ? figures->others_ns : figures->slowest_ns;
}

static void note(struct sweep *sweep, struct failover_stall outage, enum failover_cause cause)
{
    failover_raise_stall(&sweep->search.figures->stall, outage);
    outage_note_wait(&sweep->search, outage, cause);
}

/* ---- Outages that begin with a request ---- */

static void begin_stretch(struct outage *outage, const struct history_op *op, uint64_t at_ns)
{
    outage->stretch_ns = at_ns;
    /* Requests of other threads may still succeed while the first one fails. */
    outage->blocked_ns = op->return_ns;
    numbers_lower(&outage->blocked_ns, at_ns + RTO_HUNG_NS);
}

static void begin_outage(struct series *series, const struct history_op *op, uint64_t at_ns)
{
    series->outage = (struct outage){.last = op, .from_ns = at_ns};
    begin_stretch(&series->outage, op, at_ns);
}

/* When the program first went on with other work in the present stretch; or RTO_NEVER. */
static uint64_t find_work(const struct sweep *sweep, const struct outage *outage)
{
    return sweep->work[numbers_below(sweep->work, sweep->work_count, outage->blocked_ns)];
}

/* Whether the program did other work from at_ns on, so that its request at next_ns need not have
 * been waiting. */
static bool went_on(const struct sweep *sweep, uint64_t at_ns, uint64_t next_ns)
{
    size_t first = numbers_below(sweep->work, sweep->work_count, at_ns);
    size_t end = numbers_below(sweep->work, sweep->work_count, next_ns);
    if (first >= end)
        return false;
    bool several = sweep->work[end - 1] > sweep->work[first];
    return next_ns - sweep->work[first] > (several ? FAILOVER_JITTER_NS : FAILOVER_PROMPT_NS);
}

/* When the present stretch ended, if it did before a request at next_ns; else RTO_NEVER. */
static uint64_t find_stretch_end(struct sweep *sweep, const struct outage *outage, uint64_t next_ns)
{
    uint64_t end_ns =
        idle_find(sweep->search.idle, outage->last->region, outage->stretch_ns, next_ns);
    uint64_t work_ns = find_work(sweep, outage);
    if (went_on(sweep, work_ns, next_ns))
        numbers_lower(&end_ns, idle_last_failure(sweep->search.idle, work_ns));
    return end_ns;
}

static void end_stretch(struct outage *outage, uint64_t end_ns)
{
    if (end_ns > outage->stretch_ns)
        numbers_raise(&outage->surely_ns, end_ns - outage->stretch_ns);
}

/* A failed write begins no outage, since failover.c follows it. But it carries one on. */
static void take_failure(struct sweep *sweep, struct series *series, const struct history_op *op)
{
    struct outage *outage = &series->outage;
    bool writes = rto_class_of(op) == RTO_WRITE;
    if (!writes && series->written != NULL && series->written->region != op->region) {
        if (series->first_elsewhere == NULL)
            series->first_elsewhere = op;
        else if (op->key != series->first_elsewhere->key || !(series->checked >> op->region & 1))
            series->last_elsewhere = op;
        return;
    }
    if (outage->last == NULL) {
        if (!writes)
            begin_outage(series, op, op->intended_ns);
        return;
    }
    uint64_t end_ns = find_stretch_end(sweep, outage, op->intended_ns);
    if (end_ns != RTO_NEVER) {
        end_stretch(outage, end_ns);
        begin_stretch(outage, op, op->intended_ns);
    }
    if (writes)
        numbers_raise(&outage->blocked_ns, op->return_ns);
    else if (op->return_ns >= outage->last->return_ns)
        outage->last = op;
}

static void take_write(struct sweep *sweep, struct series *series, const struct history_op *op)
{
    struct outage outage = series->outage;
    const struct history_op *before = series->written;
    if (series->first_elsewhere != NULL && series->first_elsewhere->region != op->region)
        series->checked |= UINT64_C(1) << series->first_elsewhere->region;
    series->written = op;
    series->outage.last = series->first_elsewhere = series->last_elsewhere = NULL;
    if (outage.last == NULL)
        return;
    uint64_t end_ns = find_stretch_end(sweep, &outage, op->intended_ns);
    end_stretch(&outage, end_ns == RTO_NEVER ? op->return_ns : end_ns);
    /* The table of this write may not even have existed. */
    bool met = outage.last->table == op->table || (before != NULL && before->table == op->table);
    note(sweep,
         (struct failover_stall){outage.from_ns, op->return_ns - outage.from_ns, outage.surely_ns,
                                 met ? op->table : HISTORY_TABLE_NONE},
         FAILOVER_READ);
    if (outage.last->region != op->region)
        return;
    /* This write may have got through just before the fault, while the read goes on hanging. */
    if (outage.last->return_ns > op->return_ns)
        begin_outage(series, outage.last, op->return_ns);
    else
        series->recovered_ns = op->return_ns;
}

/* The last read which shows that the program went on. Under a selective fault, another table's does
 * not. */
static const struct history_op *last_sign(const struct sweep *sweep, const struct series *series)
{
    const struct history_op *failed = series->outage.last;
    for (uint32_t i = 0; i < sweep->search.options->fault_count; i++) {
        const struct rto_fault *fault = &sweep->search.options->faults[i];
        if ((fault->selective || fault->scoped) && fault->regions >> failed->region & 1 &&
            fault->from_ns <= failed->return_ns && fault->to_ns >= failed->intended_ns)
            return series->last_read;
    }
    return sweep->all.last_read;
}

/* Whether the program may be stuck in an outage that no write has ended. */
static bool may_be_stuck(const struct sweep *sweep, const struct series *series)
{
    const struct outage *outage = &series->outage;
    const struct history_op *last = outage->last, *read = last_sign(sweep, series);
    if (failover_waits(sweep->search.options, last))
        return true;
    /* Under a fault that lasts to the end, the last read may fail by chance. */
    bool by_chance =
        series->recovered_ns != 0 && last->return_ns <= series->recovered_ns + FAILOVER_ENDING_NS;
    if (history_is_good(last) || by_chance)
        return false;
    return read == NULL || read->intended_ns <=
                               (read->region == last->region ? last->intended_ns : outage->from_ns);
}

static void end_series(struct sweep *sweep, struct series *series)
{
    struct outage *outage = &series->outage;
    struct failover_figures *figures = sweep->search.figures;
    if (outage->last == NULL || !may_be_stuck(sweep, series))
        return;
    uint64_t end_ns = find_stretch_end(sweep, outage, outage->last->return_ns);
    numbers_lower(&end_ns, idle_last_failure(sweep->search.idle, find_work(sweep, outage)));
    numbers_lower(&end_ns, outage->last->return_ns);
    end_stretch(outage, end_ns);
    const struct failover_stall known = {outage->from_ns, outage->surely_ns, outage->surely_ns,
                                         series->table};
    if (figures->slowest_ns != RTO_NEVER)
        note(sweep, known, FAILOVER_READ);
    if (!figures->unended || known.ns > figures->unended_outage.ns)
        figures->unended_outage = known;
    figures->unended = true;
}

/* The program may have moved to a Region whose reads fail. Health checks there would repeat one
 * item, and writes would have gone on beside them. */
static void end_elsewhere(struct sweep *sweep)
{
    const struct history_op *first = sweep->all.first_elsewhere, *last = sweep->all.last_elsewhere;
    const struct history_op *read = sweep->all.last_read;
    if (last == NULL || sweep->search.figures->unended || history_is_good(last) ||
        !failover_is_pause(first->intended_ns, last->return_ns) ||
        (read != NULL && read->intended_ns > first->intended_ns && read->table == last->table &&
         read->region != last->region))
        return;
    sweep->search.figures->unended = true;
    sweep->search.figures->unended_outage = (struct failover_stall){.table = HISTORY_TABLE_NONE};
}

/* ---- Outages that begin with a fault ---- */

/* A fault takes effect a little after its start, so a write may succeed in between. */
static bool is_news(const struct rto_fault *stop, const struct history_op *written)
{
    return stop != NULL && stop->to_ns > written->return_ns &&
           !failover_is_pause(stop->from_ns, written->return_ns);
}

static void take_move(struct sweep *sweep, const struct history_op *op)
{
    const struct failover_options *options = sweep->search.options;
    const struct history_op *written = sweep->all.written;
    const struct series *own = series_of(sweep, op);
    if (written == NULL || written->region == op->region)
        return;
    for (; sweep->next_stop < options->stop_count &&
           options->stops[sweep->next_stop].from_ns <= op->intended_ns;
         sweep->next_stop++) {
        const struct rto_fault *stop = &options->stops[sweep->next_stop];
        for (uint32_t region = 0; region < HISTORY_REGIONS_MAX; region++)
            if (stop->regions >> region & 1 && !is_news(sweep->stop[region], written))
                sweep->stop[region] = stop;
    }
    uint8_t region = written->region % HISTORY_REGIONS_MAX;
    if (!is_news(sweep->stop[region], written) || sweep->failed_ns[region] > written->return_ns)
        return;
    uint64_t from_ns = sweep->stop[region]->from_ns;
    numbers_raise(&from_ns, written->return_ns);
    uint64_t ns = op->return_ns - from_ns;
    bool stayed = own != NULL && own->written != NULL && own->written->region == op->region;
    bool sure = !stayed && !failover_is_pause(from_ns, op->intended_ns);
    note(sweep,
         (struct failover_stall){from_ns, ns, sure ? ns : 0,
                                 written->table == op->table ? op->table : HISTORY_TABLE_NONE},
         FAILOVER_FAULT);
}

/* ---- Waits of one item ---- */

struct reads {
    const struct history_op *last; /* NULL: no read of the item has failed */
    uint64_t from_ns, written_ns;  /* the start of the first of them, and of the last good write */
};

static bool follows(const struct history_op *last, const struct history_op *op)
{
    return last != NULL &&
           (!failover_is_pause(last->return_ns, op->intended_ns) || history_share_call(op, last));
}

static void take_read(struct sweep *sweep, struct reads *reads, const struct history_op *op)
{
    bool failed = idle_is_failure(sweep->search.idle, op);
    if (op->intended_ns < reads->written_ns) /* the history is in the order of the answers */
        return;
    if (follows(reads->last, op) && (failed || !history_is_good(reads->last)))
        reads->last = op;
    else if (failed)
        *reads = (struct reads){op, op->intended_ns, reads->written_ns};
}

static void end_reads(struct sweep *sweep, const struct reads *reads, const struct history_op *op)
{
    const struct history_op *read = reads->last;
    if (!follows(read, op) || !history_is_good(read) || op->intended_ns <= read->intended_ns)
        return;
    const struct history_op *sure = went_on(sweep, read->intended_ns, op->intended_ns) ? read : op;
    outage_note_wait(&sweep->search,
                     (struct failover_stall){reads->from_ns, op->return_ns - reads->from_ns,
                                             sure->return_ns - reads->from_ns, op->table},
                     FAILOVER_READ);
}

/* Other threads may go on writing meanwhile, so this is no outage of the table. */
static void follow_items(struct sweep *sweep)
{
    const struct history *history = sweep->search.history;
    struct reads *all cleanup(array_free) = xcalloc(sweep->search.item_count, sizeof(*all));
    for (uint32_t i = 0; i < history->count; i++) {
        const struct history_op *op = &history->ops[i];
        if (op->key == HISTORY_KEY_NONE || op->final || op->role == HISTORY_EVIDENCE)
            continue;
        struct reads *reads = &all[versions_named_item(history, op)];
        if (!failover_is_try(op)) {
            take_read(sweep, reads, op);
        } else if (history_answered(op)) {
            end_reads(sweep, reads, op);
            *reads = (struct reads){.written_ns = op->intended_ns};
        }
    }
}

/* ---- All ---- */

static void list_tables(struct sweep *sweep)
{
    struct outage_search *search = &sweep->search;
    const struct history_op *ops = search->history->ops, *end = ops + search->history->count;
    for (const struct history_op *op = ops; op < end; op++) {
        if (op->table != HISTORY_TABLE_NONE && op->table >= search->table_count)
            search->table_count = op->table + 1U;
        if (op->key != HISTORY_KEY_NONE && op->key >= search->item_count)
            search->item_count = op->key + 1;
    }
    sweep->tables = xcalloc(search->table_count, sizeof(*sweep->tables));
    for (const struct history_op *op = ops; op < end; op++)
        if (op->table != HISTORY_TABLE_NONE && failover_is_try(op))
            sweep->tables[op->table] = (struct series){.table = op->table, .has_writes = true};
}

static uint64_t time_of(const struct outage_event *event)
{
    return event->done || event->op->checks ? event->op->return_ns : event->op->intended_ns;
}

static int by_time(const void *a, const void *b)
{
    const struct outage_event *x = a, *y = b;
    return time_of(x) != time_of(y) ? numbers_order(time_of(x), time_of(y))
                                    : (x->op > y->op) - (x->op < y->op);
}

static void note_read(struct series *series, const struct history_op *op)
{
    if (series->last_read == NULL || op->intended_ns > series->last_read->intended_ns)
        series->last_read = op;
}

/* Fills `work` and `last_read`, too. */
static void list_events(struct sweep *sweep)
{
    struct outage_search *search = &sweep->search;
    struct outage_event *next = search->events =
        xcalloc((size_t)search->history->count + search->idle->failure_count, sizeof(*next));
    for (uint32_t i = 0; i < search->history->count; i++) {
        const struct history_op *op = &search->history->ops[i];
        if (failover_is_try(op) && (history_answered(op) || failover_waits(search->options, op))) {
            *next++ = (struct outage_event){op, .done = true};
            sweep->work[sweep->work_count++] = op->intended_ns;
        } else if (op->checks) {
            *next++ = (struct outage_event){op, .done = history_answered(op)};
        } else if (idle_is_failure(search->idle, op)) {
            *next++ = (struct outage_event){op, .done = false};
            if (history_answered(op) && !op->probe)
                *next++ = (struct outage_event){op, .done = true};
        } else if (!op->final && !op->cached && op->role != HISTORY_EVIDENCE) {
            *next++ = (struct outage_event){op, .done = true};
            if (series_of(sweep, op) == NULL)
                continue;
            sweep->work[sweep->work_count++] = op->intended_ns;
            note_read(&sweep->all, op);
            note_read(series_of(sweep, op), op);
        }
    }
    search->event_count = (size_t)(next - search->events);
    qsort(search->events, search->event_count, sizeof(*next), by_time);
    numbers_sort(sweep->work, sweep->work_count);
    sweep->work[sweep->work_count] = UINT64_MAX;
}

static void take_event(struct sweep *sweep, struct outage_event event)
{
    const struct history_op *op = event.op;
    struct series *series = series_of(sweep, op);
    if (op->checks || (event.done && !failover_is_try(op)))
        return;
    if (event.done)
        take_move(sweep, op);
    else
        numbers_raise(&sweep->failed_ns[op->region % HISTORY_REGIONS_MAX], op->return_ns);
    if (series != NULL)
        (event.done ? take_write : take_failure)(sweep, series, op);
    (event.done ? take_write : take_failure)(sweep, &sweep->all, op);
}

void outage_measure(const struct history *history, const struct failover_options *options,
                    struct idle *idle, const bool *recovered_tables,
                    struct failover_figures *figures)
{
    if (figures->tries == 0 ||
        (idle->failure_count == 0 && options->stop_count + options->fault_count == 0 &&
         options->keyless == NULL))
        return;
    struct sweep sweep = {.search = {history, options, idle, recovered_tables, .figures = figures},
                          .all = {.table = HISTORY_TABLE_NONE},
                          .work = xcalloc((size_t)history->count + 1, sizeof(*sweep.work))};
    list_tables(&sweep);
    list_events(&sweep);
    for (size_t i = 0; i < sweep.search.event_count; i++)
        take_event(&sweep, sweep.search.events[i]);
    for (uint32_t i = 0; i < sweep.search.table_count; i++)
        end_series(&sweep, &sweep.tables[i]);
    end_series(&sweep, &sweep.all);
    end_elsewhere(&sweep);
    follow_items(&sweep);
    moves_mark(&sweep.search);
    withheld_measure(&sweep.search);
    retries_measure(&sweep.search);
    misses_measure(&sweep.search);
    polls_measure(&sweep.search);
    free(sweep.search.events);
    free(sweep.tables);
    free(sweep.work);
}
