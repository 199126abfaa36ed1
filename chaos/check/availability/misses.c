/* SPDX-License-Identifier: Apache-2.0 */
/* The waits for items that have not reached the new Region yet. They show in misses: failed
 * conditions, empty pages, and repeated reads of an absent item. Other threads may be served
 * meanwhile, so no good request ends such a wait. It ends when the next try is due and no miss has
 * come.
 *
 * A table's misses count if they follow a failure, and are new or much more frequent than before.
 * An item's misses count if another Region wrote it last, and a fault may have held that write up.
 */

#include "chaos/check/availability/failover_internal.h"

#include "chaos/history/items.h"
#include "chaos/history/versions.h"
#include "conflict/base/array.h"

enum kind { WRITES, ITEM_READS, PAGES, KIND_COUNT };
enum { BY_CHANCE = 3 }; /* so many more misses than usual mean nothing */

struct share {
    uint64_t misses, answers;
};

/* The requests of one kind to one table. */
struct series {
    struct share usual;              /* before the first failure */
    struct share run;                /* from the first miss of the present run on */
    bool unusual;                    /* its share of misses has been so */
    const struct history_op *last;   /* the last failure or miss of the present run; or NULL */
    const struct history_op *miss;   /* its last miss; or NULL */
    const struct history_op *served; /* the last request that may be the try after that */
    uint64_t from_ns, pause_ns;      /* of the run; the longest between two tries */
};

struct sweep {
    const struct outage_search *search;
    bool *wanted;                    /* by item: its last read failed or missed */
    const struct history_op *failed; /* the last failure; or NULL */
    uint64_t first_failure_ns, moved_ns, known_ns, last_write_ns;
};

struct item {
    const struct history_op *written;      /* last; or NULL */
    const struct history_op *first, *last; /* of its present run of misses; or NULL */
};

/* ---- Tables ---- */

static enum kind kind_of(const struct history_op *op)
{
    if (failover_is_try(op))
        return WRITES;
    return op->key != HISTORY_KEY_NONE && !op->of_many ? ITEM_READS : PAGES;
}

static bool is_miss(const struct sweep *sweep, const struct outage_event *event)
{
    const struct history_op *op = event->op;
    if (kind_of(op) != ITEM_READS)
        return kind_of(op) == WRITES ? op->reason == HISTORY_REASON_CONDITION : op->returned == 0;
    bool *wanted = &sweep->wanted[versions_named_item(sweep->search->history, op)];
    bool again = *wanted;
    *wanted = !event->done || op->saw == HISTORY_SAW_ABSENT;
    return again && *wanted;
}

/* A backoff at most doubles. */
static uint64_t due_ns(const struct series *series, const struct history_op *op)
{
    return op->return_ns + 2 * series->pause_ns + FAILOVER_JITTER_NS / 2;
}

static void end_run(const struct sweep *sweep, struct series *series)
{
    const struct history_op *miss = series->miss, *served = series->served;
    series->miss = NULL;
    if (miss == NULL || !series->unusual ||
        miss->return_ns <= series->from_ns + FAILOVER_JITTER_NS ||
        sweep->last_write_ns < series->from_ns)
        return;
    uint64_t ns = (served != NULL ? served : miss)->return_ns - series->from_ns;
    uint64_t write_ns = failover_is_try(miss) ? 0 : FAILOVER_PROMPT_NS; /* it follows the read */
    if (due_ns(series, miss) > sweep->last_write_ns && ns > sweep->known_ns + FAILOVER_PROMPT_NS)
        outage_note_unended(sweep->search, miss->table, WITHHELD_FOR_ITEMS);
    else if (ns > outage_known_ns(sweep->search) + FAILOVER_JITTER_NS)
        outage_note_wait(sweep->search,
                         (struct failover_stall){series->from_ns, ns + write_ns, 0, miss->table},
                         FAILOVER_MISSED);
}

static void extend_run(struct series *series, const struct history_op *op)
{
    if (series->last == NULL)
        series->pause_ns = 0;
    else
        numbers_raise(&series->pause_ns, numbers_since(series->last->return_ns, op->intended_ns));
    series->last = op;
}

static bool is_unusual(struct share run, struct share usual)
{
    if (usual.misses == 0)
        return usual.answers > 0 || run.misses > BY_CHANCE;
    return run.misses > BY_CHANCE + 2 * usual.misses * run.answers / usual.answers;
}

/* The wait before the first miss is part of the failover time so far. */
static void take_miss(const struct sweep *sweep, struct series *series, const struct history_op *op)
{
    if (series->miss == NULL) {
        bool follows = series->last != NULL && !history_answered(series->last);
        if (op->region == sweep->failed->region ||
            (!follows && failover_is_pause(sweep->moved_ns, op->intended_ns)))
            return;
        series->from_ns =
            numbers_since(sweep->known_ns, follows ? series->last->intended_ns : op->intended_ns);
        numbers_raise(&series->from_ns, sweep->first_failure_ns);
        series->run = (struct share){.answers = 1};
        series->unusual = false;
    }
    series->run.misses++;
    series->unusual |= is_unusual(series->run, series->usual);
    extend_run(series, op);
    series->miss = op;
    series->served = NULL;
}

static void take_event(struct sweep *sweep, struct series *series, const struct outage_event *event)
{
    const struct history_op *op = event->op;
    bool misses = is_miss(sweep, event);
    if (series->miss != NULL && failover_is_pause(due_ns(series, series->miss), op->intended_ns))
        end_run(sweep, series);
    if (series->last != NULL && failover_is_pause(due_ns(series, series->last), op->intended_ns))
        series->last = NULL;
    bool counts = event->done && (misses || !op->of_many || history_is_request(op));
    series->run.answers += counts;
    if (!event->done) {
        extend_run(series, op);
    } else if (sweep->failed == NULL) {
        series->usual.answers += counts;
        series->usual.misses += misses;
    } else if (misses) {
        take_miss(sweep, series, op);
    } else if (series->miss != NULL && op->region == series->miss->region &&
               (series->served == NULL || op->intended_ns <= due_ns(series, series->miss))) {
        series->served = op;
    }
}

/* ---- Items ---- */

void misses_note(const struct outage_search *search, uint64_t before_ns,
                 const struct history_op *first, const struct history_op *end, bool open)
{
    uint64_t ns = numbers_since(first->intended_ns, end->return_ns);
    uint64_t write_ns = rto_class_of(end) == RTO_WRITE ? 0 : FAILOVER_PROMPT_NS;
    const struct idle *idle = search->idle;
    if (idle->failure_count > 0 && idle->failure_starts[0] <= first->intended_ns)
        numbers_lower(&before_ns, first->intended_ns - idle->failure_starts[0]);
    const struct failover_stall wait = {first->intended_ns, before_ns + ns + write_ns, 0,
                                        end->table};
    if (open && ns > FAILOVER_PROMPT_NS)
        outage_note_unended(search, end->table, WITHHELD_FOR_ITEMS);
    else if (before_ns + ns > outage_known_ns(search) + FAILOVER_JITTER_NS)
        outage_note_wait(search, wait, FAILOVER_MISSED);
}

/* `served` is NULL if no such request came. */
static void end_item(const struct sweep *sweep, struct item *item, const struct history_op *served)
{
    if (item->first != item->last)
        misses_note(sweep->search, sweep->known_ns, item->first,
                    served != NULL ? served : item->last, served == NULL);
    item->first = item->last = NULL;
}

static bool may_be_held_up(const struct struck *faults, const struct history_op *written,
                           const struct history_op *op)
{
    if (written == NULL || written->region == op->region ||
        (written->kind == HISTORY_DELETE && op->outcome == HISTORY_OK))
        return false;
    return struck_until(faults, written->region, op->return_ns) > written->intended_ns ||
           struck_until(faults, op->region, op->return_ns) > written->intended_ns;
}

static void follow_items(const struct sweep *sweep)
{
    const struct outage_search *search = sweep->search;
    struct item *items cleanup(array_free) = xcalloc(search->item_count, sizeof(*items));
    struct struck faults cleanup(struck_deinit) =
        struck_index(search->options->faults, search->options->fault_count);
    for (size_t i = 0; i < search->event_count; i++) {
        const struct history_op *op = search->events[i].op;
        if (!history_answered(op) || op->key == HISTORY_KEY_NONE || op->table == HISTORY_TABLE_NONE)
            continue;
        struct item *item = &items[versions_named_item(search->history, op)];
        bool misses = op->reason == HISTORY_REASON_CONDITION ||
                      (rto_class_of(op) != RTO_WRITE && op->saw == HISTORY_SAW_ABSENT);
        if (item->last != NULL && op->intended_ns > item->last->return_ns + RTO_BACKOFF_NS)
            end_item(sweep, item, NULL);
        if (misses && may_be_held_up(&faults, item->written, op)) {
            item->first = item->first != NULL ? item->first : op;
            item->last = op;
        } else if (!misses && item->last != NULL &&
                   (rto_class_of(op) == RTO_WRITE || rto_class_of(item->last) != RTO_WRITE)) {
            end_item(sweep, item, op);
        }
        if (!misses && failover_is_try(op))
            item->written = op;
    }
    for (uint32_t i = 0; i < search->item_count; i++)
        end_item(sweep, &items[i], NULL);
}

/* ---- Both ---- */

void misses_measure(const struct outage_search *search)
{
    size_t count = (size_t)search->table_count * KIND_COUNT;
    struct series *all cleanup(array_free) = xcalloc(count, sizeof(*all));
    bool *wanted cleanup(array_free) = xcalloc(search->item_count, sizeof(*wanted));
    struct sweep sweep = {search, wanted, NULL, RTO_NEVER, .known_ns = outage_known_ns(search)};
    const struct outage_event *end = search->events + search->event_count;
    for (const struct outage_event *at = search->events; at < end; at++)
        if (at->done && failover_is_try(at->op))
            sweep.last_write_ns = at->op->return_ns;
    for (const struct outage_event *at = search->events; at < end; at++) {
        if (at->op->checks || (!at->done && rto_was_available(at->op)))
            continue;
        if (!at->done) {
            sweep.failed = at->op;
            numbers_lower(&sweep.first_failure_ns, at->op->intended_ns);
        }
        sweep.moved_ns = at->moved_from != 0 ? at->op->return_ns : sweep.moved_ns;
        if (at->op->table != HISTORY_TABLE_NONE)
            take_event(&sweep, &all[at->op->table * KIND_COUNT + kind_of(at->op)], at);
    }
    for (size_t i = 0; i < count; i++)
        end_run(&sweep, &all[i]);
    follow_items(&sweep);
}
