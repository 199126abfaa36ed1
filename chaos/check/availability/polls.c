/* SPDX-License-Identifier: Apache-2.0 */
/* The good reads by which a thread may wait for a write of a Region that has failed since. They are
 * repeated, and find an older version, a stale hit of DAX, or a page that lacks the item. */

#include "chaos/check/availability/failover_internal.h"

#include "chaos/history/items.h"
#include "chaos/history/versions.h"
#include "conflict/base/array.h"

enum { POLLS_MIN = 3 };

struct run {
    const struct history_op *first, *last;
    uint32_t count;
};

struct item {
    const struct history_op *written; /* last; or NULL */
    struct run polls;
    bool listed; /* by a page of another Region, since `written` */
};

struct table {
    const struct history_op *failed; /* the last page that did; or NULL */
    struct run pages;                /* its repeats in another Region */
};

struct sweep {
    const struct outage_search *search;
    struct item *items;
    struct table *tables;
    uint64_t known_ns, last_write_ns;
    uint64_t left_ns[HISTORY_REGIONS_MAX]; /* the last failure in each, or move away from it */
};

static void extend_run(struct run *run, const struct history_op *op)
{
    run->first = run->count++ > 0 ? run->first : op;
    run->last = op;
}

/* A backoff at most doubles the time so far. */
static bool lasts(struct run run, uint64_t at_ns)
{
    return run.count > 0 &&
           !failover_is_pause(2 * run.last->return_ns - run.first->intended_ns, at_ns);
}

/* `served` is NULL if no read has found the write. */
static void note_run(const struct sweep *sweep, struct run run, const struct history_op *served)
{
    if (run.count >= POLLS_MIN)
        misses_note(sweep->search, sweep->known_ns, run.first, served != NULL ? served : run.last,
                    served == NULL && lasts(run, sweep->last_write_ns));
}

static bool may_be_stranded(const struct sweep *sweep, const struct history_op *written,
                            const struct history_op *read)
{
    return written != NULL && written->region != read->region && rto_class_of(read) != RTO_WRITE &&
           sweep->left_ns[written->region] > written->intended_ns;
}

static bool lacks(const struct sweep *sweep, const struct history_op *written,
                  const struct history_op *read)
{
    const struct versions_entry *versions = sweep->search->history->versions->at;
    if (read->saw != HISTORY_SAW_VALUE)
        return read->saw == HISTORY_SAW_ABSENT && written->kind != HISTORY_DELETE;
    return version_compare(versions[read->value].version, versions[written->written].version) < 0;
}

/* A page shows that it lacked an item only when it grows by that item. */
static void take_listed(const struct sweep *sweep, struct item *item, const struct history_op *op)
{
    const struct run pages = sweep->tables[op->table].pages;
    if (!item->listed && pages.count > 0 && history_share_request(pages.last, op) &&
        op->returned > pages.first->returned &&
        item->written->intended_ns < pages.first->intended_ns)
        note_run(sweep, pages, op);
    item->listed = true;
}

static void take_item(const struct sweep *sweep, const struct history_op *op)
{
    if (op->outcome != HISTORY_OK || op->key == HISTORY_KEY_NONE || op->table == HISTORY_TABLE_NONE)
        return;
    struct item *item = &sweep->items[versions_named_item(sweep->search->history, op)];
    bool stranded = may_be_stranded(sweep, item->written, op);
    bool polls = stranded && lacks(sweep, item->written, op);
    bool over = !lasts(item->polls, op->intended_ns);
    if (over || (!polls && op->region == item->polls.last->region)) {
        note_run(sweep, item->polls, over ? NULL : op);
        item->polls.count = 0;
    }
    if (polls)
        extend_run(&item->polls, op);
    else if (stranded && op->of_many)
        take_listed(sweep, item, op);
    else if (op->written != 0)
        *item = (struct item){op, item->polls, false};
}

static void take_page(struct table *table, const struct history_op *op)
{
    bool again = table->failed != NULL && op->digest == table->failed->digest;
    if (!history_is_good(op) && !again)
        *table = (struct table){.failed = op};
    else if (history_is_good(op) && again && op->region != table->failed->region &&
             (table->pages.count == 0 || !history_share_request(table->pages.last, op)))
        extend_run(&table->pages, op);
}

static void take_event(struct sweep *sweep, const struct outage_event *event)
{
    const struct history_op *op = event->op;
    if (!history_is_good(op))
        sweep->left_ns[op->region] = op->return_ns;
    else if (event->moved_from != 0)
        sweep->left_ns[event->moved_from - 1] = op->return_ns;
    if (op->digest != 0 && op->table != HISTORY_TABLE_NONE && rto_class_of(op) != RTO_WRITE)
        take_page(&sweep->tables[op->table], op);
    take_item(sweep, op);
}

/* The events lack the hits of DAX. A program's history has them in the order of their ends. */
void polls_measure(const struct outage_search *search)
{
    const struct history *history = search->history;
    if (history->versions == NULL)
        return;
    struct item *items cleanup(array_free) = xcalloc(search->item_count, sizeof(*items));
    struct table *tables cleanup(array_free) = xcalloc(search->table_count, sizeof(*tables));
    struct sweep sweep = {search, items, tables, .known_ns = outage_known_ns(search)};
    const struct outage_event *at, *end = search->events + search->event_count;
    for (at = search->events; at < end; at++)
        if (at->done && failover_is_try(at->op))
            sweep.last_write_ns = at->op->return_ns;
    at = search->events;
    for (const struct history_op *hit = history->ops; hit < history->ops + history->count; hit++) {
        if (!hit->cached)
            continue;
        while (at < end && (at->done ? at->op->return_ns : at->op->intended_ns) <= hit->return_ns)
            take_event(&sweep, at++);
        take_item(&sweep, hit);
    }
    while (at < end)
        take_event(&sweep, at++);
    for (uint32_t i = 0; i < search->item_count; i++)
        note_run(&sweep, items[i].polls, NULL);
}
