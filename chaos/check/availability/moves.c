/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the requests which show that clients have moved to another Region. Mostly that is a table's
 * first write there. But a program may write a table in several Regions all the time. Then only an
 * item shows a move: it failed in one Region, or was written only there, and is served in another.
 */

#include "chaos/check/availability/failover_internal.h"

#include "chaos/history/items.h"
#include "chaos/history/versions.h"
#include "conflict/base/array.h"

/* Fewer changes of the Region may be a planned move and the way back. */
enum { CHANGES_MAX = 2 };

struct table {
    const struct history_op *written; /* the last good write; or NULL */
    uint32_t changes, item_changes;   /* of the Region, without trouble */
};

struct sweep {
    const struct outage_search *search;
    struct table *tables;
    const struct history_op **items;         /* the last failure or good write of each; or NULL */
    uint64_t failed_ns[HISTORY_REGIONS_MAX]; /* the last end of a failure; or 0 */
    uint8_t uses[HISTORY_REGIONS_MAX];       /* enum outage_use */
};

static bool is_calm(const struct sweep *sweep, uint8_t region, const struct history_op *op)
{
    return (sweep->failed_ns[region] == 0 ||
            failover_is_pause(sweep->failed_ns[region], op->return_ns)) &&
           struck_until(&sweep->search->idle->stops, region, op->return_ns) <= op->intended_ns;
}

static bool is_move(const struct sweep *sweep, const struct history_op *before,
                    const struct history_op *op, uint32_t *changes)
{
    if (before == NULL || before->region == op->region)
        return false;
    if (!history_is_good(before))
        return true;
    if (!failover_is_try(op))
        return false;
    *changes += is_calm(sweep, before->region, op) && is_calm(sweep, op->region, op);
    return *changes <= CHANGES_MAX;
}

static void take_event(struct sweep *sweep, struct outage_event *event)
{
    const struct history_op *op = event->op, *none = NULL, **item = &none;
    struct table *table = &sweep->tables[op->table];
    if (op->key != HISTORY_KEY_NONE)
        item = &sweep->items[versions_named_item(sweep->search->history, op)];
    event->use = sweep->uses[op->region];
    if (!event->done) {
        if (!history_is_good(op)) {
            numbers_raise(&sweep->failed_ns[op->region], op->return_ns);
            *item = op;
        }
        return;
    }
    if (is_move(sweep, *item, op, &table->item_changes))
        event->moved_from = (uint8_t)((*item)->region + 1);
    if (!failover_is_try(op)) {
        *item = *item != NULL && history_is_good(*item) ? *item : NULL;
        return;
    }
    if (is_move(sweep, table->written, op, &table->changes))
        event->moved_from = (uint8_t)(table->written->region + 1);
    event->spread = table->changes > CHANGES_MAX;
    if (event->moved_from != 0)
        sweep->uses[event->moved_from - 1] = OUTAGE_LEFT;
    if (event->moved_from != 0 || event->spread || event->use == OUTAGE_UNUSED)
        sweep->uses[op->region] = OUTAGE_IN_USE;
    table->written = *item = op;
}

void moves_mark(const struct outage_search *search)
{
    struct table *tables cleanup(array_free) = xcalloc(search->table_count, sizeof(*tables));
    const struct history_op **items cleanup(array_free) =
        xcalloc(search->item_count, sizeof(const struct history_op *));
    struct sweep sweep = {.search = search, .tables = tables, .items = items};
    for (struct outage_event *at = search->events; at < search->events + search->event_count; at++)
        if (at->op->table != HISTORY_TABLE_NONE && !at->op->checks)
            take_event(&sweep, at);
    uint8_t moved_from = 0;
    for (size_t i = search->event_count; i-- > 0;) {
        struct outage_event *event = &search->events[i];
        event->before_move = moved_from == event->op->region + 1;
        if (event->done && failover_is_try(event->op))
            moved_from = event->moved_from;
    }
}
